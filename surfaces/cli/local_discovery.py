"""Finds clusters, model keys, and folders of runbooks and Terraform code on this machine, for `interlock
init`.

It reads only names: the contexts of a kubeconfig and their login programs, and whether the variable of a key
is set.
"""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass
from itertools import count, islice
from pathlib import Path

from interlock.agent.llm.access import PROVIDERS
from interlock.core.clusters.auth.kubeconfig import locate_kubeconfig
from interlock.index.git.base_files import find_clone_root
from interlock.index.ignored_paths import IgnoredPaths

MAX_FOLDERS, MAX_DEPTH = 5_000, 5
_RUNBOOK_FOLDER_PATTERN = re.compile(r"(run|play)[-_ ]?books?", re.IGNORECASE)
_SKIPPED_FOLDERS = frozenset({"node_modules", "vendor", "site-packages", "__pycache__"})


@dataclass(frozen=True)
class FoundCluster:
    """A kubeconfig context with a short name.

    `plugin` is the program that its login runs, or '' if there is none.
    """

    name: str
    context: str
    plugin: str


@dataclass(frozen=True)
class FoundFolders:
    """The folders that hold runbooks or Terraform code.

    `is_complete` is False if there were too many folders to search them all.
    """

    runbooks: tuple[Path, ...]
    terraform: tuple[Path, ...]
    is_complete: bool


def find_kubeconfig_clusters(environment: Mapping[str, str]) -> list[FoundCluster]:
    """Return the contexts of the kubeconfig, the current one first.

    Raises BadInput if the kubeconfig cannot be read.
    """
    config = locate_kubeconfig("", environment)
    clusters: dict[str, FoundCluster] = {}
    for context in config.list_context_names() if config.has_any_file() else ():
        # EKS and GKE put account and region before the name that people use.
        name_suffix = context.rpartition("_" if context.startswith("gke_") else "/")[2]
        short_name = re.sub(r"[^a-z0-9]+", "-", name_suffix.lower()).strip("-")[:50] or "cluster"
        candidates = (short_name if number == 1 else f"{short_name}-{number}" for number in count(1))
        name = next(candidate for candidate in candidates if candidate not in clusters)
        clusters[name] = FoundCluster(
            name, context, config.load_context(context).user.get_text("exec", "command")
        )
    return list(clusters.values())


def find_model_key_variables(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the model providers whose API key is set, each with the name of its environment variable."""
    return {
        name: provider.key_variable
        for name, provider in PROVIDERS.items()
        if provider.key_variable and environment.get(provider.key_variable)
    }


def find_runbook_and_terraform_folders(root: Path) -> FoundFolders:
    """Return the topmost folders, `root` included, that hold runbooks or Terraform code.

    A runbook folder has a name such as `runbooks` or `playbooks` and contains Markdown. Symbolic links,
    hidden folders, `_SKIPPED_FOLDERS` and what Git ignores are skipped. At most `MAX_FOLDERS` folders are visited, down to
    `MAX_DEPTH`.
    """
    runbooks: list[Path] = []
    terraform: list[Path] = []
    ignored_paths = IgnoredPaths(root)
    walk = os.walk(root)
    for directory, folders, files in islice(walk, MAX_FOLDERS):
        current_dir = Path(directory)
        for names in (folders, files):
            paths = [(current_dir / name).relative_to(root) for name in names]
            names[:] = [path.name for path in paths if not ignored_paths.has_path(path.as_posix())]
        if any(name.endswith(".tf") or name == "terragrunt.hcl" for name in files):
            terraform.append(current_dir)
            folders.clear()
        elif _RUNBOOK_FOLDER_PATTERN.fullmatch(current_dir.name) and next(current_dir.rglob("*.md"), None):
            runbooks.append(current_dir)
            folders.clear()
        can_descend = len(current_dir.relative_to(root).parts) < MAX_DEPTH
        folders[:] = sorted(
            name for name in folders if can_descend and name[0] != "." and name not in _SKIPPED_FOLDERS
        )
    return FoundFolders(tuple(runbooks), tuple(terraform), is_complete=next(walk, None) is None)


def find_project_clone(folder: Path) -> Path | None:
    """Return the root of the clone around a folder, unless it holds the home folder."""
    clone = find_clone_root(folder)
    return clone if clone and not Path.home().resolve().is_relative_to(clone) else None


def select_source_folders(root: Path, folders: FoundFolders) -> tuple[Path, ...]:
    """Return whole clones for code, because its parts depend on each other. A home folder is never taken whole."""
    code_folders = [find_project_clone(folder) or folder for folder in folders.terraform]
    sources = dict.fromkeys(filter(None, (*folders.runbooks, *code_folders, find_project_clone(root))))
    return tuple(source for source in sources if sources.keys().isdisjoint(source.parents))

"""Loads the settings of a local review from the base commit or from the caller.

Threat: a change supplies settings that start a program, hide its files or name another cluster.
Mechanism: the usual loader reads the settings file, and each file that it names, through `BaseFiles`.
Guarantee: a file that cannot be taken from the base ends the review with an error. The author of a change chooses
its merge base, so the sources that its code may name, and their logins, come from the tip of the target branch.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from functools import cache, partial
from pathlib import Path

from interlock.core.clusters.auth.kubeconfig import locate_kubeconfig
from interlock.core.clusters.settings import ClusterSettings, ClustersSettings
from interlock.core.errors import BadInput
from interlock.core.settings import Settings, load_settings
from interlock.core.settings_files import VersionLocator, is_file_trusted
from interlock.index.git.base_files import BaseFiles, ReviewBase, find_clone_root, open_base_files
from interlock.tools.iac.drafts.review.ranges import split_range
from interlock.tools.iac.drafts.review.report import IacReviewArgs

_REVIEWED_PATH_KEYS = {
    "knowledge": ("folders", "path"),
    "logs": ("paths",),
    "terraform": ("path", "root", "plan", "state"),
}
"""These settings name what is reviewed. Any other path configures the review."""
_SOURCE_SETTINGS = (
    ("upstream",),
    ("registries",),
    ("rendering", "max_seconds"),
    ("rendering", "not_deployed"),
    ("rendering", "variables"),
    ("terraform", "module_sources"),
    ("terraform", "rules"),
    ("terraform", "workspaces"),
)
"""These settings list the hosts that reviewed code can make Interlock ask, and say what is judged, and by which rules."""
_OUTSIDE_HINT = "merge that file first, or give --config with files outside the clone"


class UncommittedSettings(BadInput):
    """A settings file may be the caller's own, or a part of the change."""


@dataclass(frozen=True)
class LocalChange:
    """A change in the clone around `folder`. A work tree's change includes its untracked files."""

    folder: Path
    base: ReviewBase
    is_work_tree: bool = False
    skips_uncommitted_settings: bool = False

    @classmethod
    def from_arguments(cls, args: IacReviewArgs, folder: Path, base_name: str = "") -> LocalChange:
        """Start where the range starts. Only settings can explain a pull request or another repository's name."""
        target = ReviewBase.from_target_branch(os.environ, base_name)
        start, end = split_range(args.revisions.strip())
        root = find_clone_root(folder) or folder
        is_work_tree = not (end or args.pull_request)
        if base_name or args.pull_request or args.repository not in ("", root.name):
            return cls(folder, target, is_work_tree)
        return cls(folder, ReviewBase((start, *target.names), end or "HEAD"), is_work_tree)


@contextmanager
def open_base_settings(
    change: LocalChange, config: Path | None, *, trusts_current_folder: bool = True
) -> Iterator[tuple[Settings, ReviewBase]]:
    """Yield the settings, and the base with the files that the change edits. Copies last until the context ends."""
    is_named = bool(config or os.environ.get("INTERLOCK_CONFIG"))
    with (
        open_base_files(change.folder, change.base) as base_files,
        open_base_files(change.folder, replace(change.base, is_at_tip=True)) as tip_files,
    ):
        trusts_untracked = is_named or not change.is_work_tree
        locate_file = partial(
            _locate_settings_file,
            trusts_untracked=trusts_untracked,
            skips_untracked=change.skips_uncommitted_settings,
        )
        locate_version = cache(partial(locate_file, base_files))
        if config and config.exists() and not locate_version(config).exists():
            raise BadInput(f"the change adds its own settings file {config}", hint=_OUTSIDE_HINT)
        settings = load_settings(
            config,
            trusts_current_folder=trusts_current_folder,
            locate_version=locate_version,
            map_path=partial(_locate_configured_path, base_files),
        )
        # Without that trust, only files that the user chose can list sources, and an agent names the target.
        can_be_revoked = trusts_current_folder and (config is None or base_files.is_in_clone(config))
        if can_be_revoked and base_files.is_behind_tip():
            settings = _replace_source_settings(
                settings, config, tip_files, cache(partial(locate_file, tip_files))
            )
        _require_unchanged_logins(settings, base_files)
        yield settings, replace(change.base, edited_paths=tuple(sorted(base_files.edited_paths)))


def _replace_source_settings(
    settings: Settings, config: Path | None, tip_files: BaseFiles, locate_version: VersionLocator
) -> Settings:
    is_deleted = config is not None and not locate_version(config).exists()
    for path in _SOURCE_SETTINGS:
        tip_settings = Settings({})
        if not is_deleted:
            tip_settings = load_settings(
                config,
                locate_version=locate_version,
                map_path=partial(_locate_configured_path, tip_files),
                only_section=path[0],
            )
        settings = settings.replace_raw_value(path, tip_settings.get_raw_value(*path))
    return settings


def _locate_settings_file(
    base_files: BaseFiles, path: Path, *, trusts_untracked: bool, skips_untracked: bool
) -> Path:
    if is_file_trusted(path, os.environ):
        return path
    base_path = base_files.locate_path(path, trusts_untracked=trusts_untracked)
    if path.is_file() and not base_path.exists() and not base_files.is_tracked(path) and not skips_untracked:
        # It may be the caller's own file. Without it, the review could read another cluster.
        raise UncommittedSettings(
            f"{path} is not committed, so it may be part of the change under review",
            hint="if it is yours, run `interlock config trust`, or name it with --config",
        )
    return base_path


def _locate_configured_path(base_files: BaseFiles, setting: str, text: str) -> str:
    keys = setting.split(".")
    if not text or keys[-1] in _REVIEWED_PATH_KEYS.get(keys[0], ()):
        return text
    path = Path(text).expanduser()
    base_path = base_files.locate_path(path)
    if base_path == path:
        return text
    if not base_path.exists():
        raise BadInput(f"setting {setting} names {text}, which only the change has", hint=_OUTSIDE_HINT)
    return str(base_path)


def _require_unchanged_logins(settings: Settings, base_files: BaseFiles) -> None:
    """Refuse edits of the files that a kubeconfig or $KUBECONFIG names. No setting can redirect those."""
    clusters = settings.get_section(ClustersSettings).named.values() or [ClusterSettings()]
    for cluster in clusters:
        if cluster.url or cluster.in_cluster:
            continue
        kubeconfig = locate_kubeconfig(cluster.kubeconfig, os.environ)
        paths = list(kubeconfig.files)
        with suppress(BadInput):  # the review reports a cluster that it cannot read
            paths += kubeconfig.load_context(cluster.context).list_possible_files()
        for path in paths:
            if _is_login_file_edited(path, base_files):
                raise BadInput(f"the change edits the login to a cluster ({path.name})", hint=_OUTSIDE_HINT)


def _is_login_file_edited(path: Path, base_files: BaseFiles) -> bool:
    if base_files.is_copy(path):
        return not path.exists()
    # An argument such as `prod` can also be the name of a folder that the change edits.
    return not base_files.is_plain_folder(path) and base_files.locate_path(path) != path

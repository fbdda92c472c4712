"""Finds the files that Git ignores and that a renderer would read, such as a `.tfvars` beside Terraform code.

They serve only to compute. Callers hand them to an evaluator, and never list, quote, search or compare them.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from fnmatch import fnmatchcase
from functools import lru_cache
from pathlib import Path
from posixpath import basename, dirname, join

from interlock.core.formats.deployment_files import CHART_FILE_NAME, KUSTOMIZATION_FILE_NAMES
from interlock.core.formats.file_tree import Files, is_in_folder, iter_parent_folders
from interlock.core.formats.missing_paths import iter_spelled_patterns
from interlock.core.hcl.module_files import CODE_FILE_SUFFIXES, VARIABLE_FILE_SUFFIXES
from interlock.core.hcl.terragrunt_configs import UNIT_FILE
from interlock.index.folder import SourceFile, walk_source_files
from interlock.index.ignored_paths import IgnoredPaths
from interlock.index.sources import read_supported_file
from interlock.tools.iac.rendering.basis.unknowns import build_placeholder
from interlock.tools.iac.rendering.settings import RenderingSettings

_TERRAFORM_PATTERNS = (
    *(f"*{suffix}" for suffix in (*CODE_FILE_SUFFIXES, *VARIABLE_FILE_SUFFIXES)),
    *(f"*/*{suffix}" for suffix in VARIABLE_FILE_SUFFIXES),
)
_CHART_PATTERNS = ("values.yaml", "charts/**", "templates/*.yaml")
_CHART_FILE_READ_PATTERN = re.compile(rb'\.Files\.\w++[^"}]*+"([^"\n]*+)"')
_COMPUTED_FILE_READ_PATTERN = re.compile(rb'\.Files\b(?!\.(?:Get|GetBytes|Lines) ")')
_GLOB_PATTERN = re.compile(rb'\.Files\.Glob "([^"\n]*\*\*[^"\n]*)"')
_PATH_PATTERN = re.compile(rb"[\w./@+-]+")
_PARSED_SUFFIXES = (*CODE_FILE_SUFFIXES, *VARIABLE_FILE_SUFFIXES, ".hcl", ".yaml", ".yml", ".json", ".gotmpl")
_ANSIBLE_FOLDERS = ("group_vars", "host_vars")
_PLACEHOLDER_PATTERN = re.compile(r"\{[^{}]*+\}")
_EVERYTHING = ("**",)
_UNREAD_CONTENT = build_placeholder("unread file").encode()


class _UnreadInput(SourceFile):
    """A file that code may open, but that nothing names. Its content is unknown."""


class PathSelection:
    """Selects the ignored paths that patterns name, and all that lies below an ignored folder which they name."""

    def __init__(self, ignored_paths: IgnoredPaths, patterns: Iterable[str]) -> None:
        self._ignored_paths = ignored_paths
        self._open_steps = {"": {tuple(pattern.split("/")) for pattern in patterns}}

    def has_path(self, path: str) -> bool:
        return self._ignored_paths.has_path(path) and _EVERYTHING in self._follow_path(path)

    def is_dead_end(self, path: str) -> bool:
        """Return whether nothing at or below the path is selected."""
        return not self._follow_path(path)

    def _follow_path(self, path: str) -> set[tuple[str, ...]]:
        """Return what remains of each pattern that leads to the path."""
        if path not in self._open_steps:
            name = basename(path)
            remainders: set[tuple[str, ...]] = set()
            for steps in self._follow_path(dirname(path)):
                is_match = steps[0] == name or ("*" in steps[0] and fnmatchcase(name, steps[0]))
                if steps[0] == "**":
                    remainders.add(_EVERYTHING)
                elif is_match and steps[1:]:
                    remainders.add(steps[1:])
                elif is_match and self._ignored_paths.has_path(path):
                    remainders.add(_EVERYTHING)
            self._open_steps[path] = remainders
        return self._open_steps[path]


def find_ignored_inputs(
    ignored_paths: IgnoredPaths,
    files: Files,
    is_included: Callable[[str], bool],
    *,
    declared_patterns: Iterable[str] = (),
) -> list[SourceFile]:
    """Return the ignored files that the code in `files` can read. All paths start at one root."""
    if not ignored_paths.has_any_path(set(map(dirname, files))):
        return []
    root = ignored_paths.root
    unit_folders = [dirname(path) for path in files if basename(path) == UNIT_FILE]
    patterns = set(declared_patterns)
    inputs: dict[str, SourceFile] = {}
    new_files = files
    while new_files:  # an ignored module can call another
        for path in new_files:
            patterns.update(_iter_read_patterns(new_files, path, unit_folders))
        selection = PathSelection(ignored_paths, patterns)
        selected_files = walk_source_files(root, [], selection.has_path, is_ignored=selection.is_dead_end)
        new_inputs = {
            file.path: file for file in selected_files if file.path not in inputs and is_included(file.path)
        }
        inputs |= new_inputs
        new_files = read_input_files(root, new_inputs.values())
    chart_inputs = {file.path: file for file in _iter_chart_inputs(ignored_paths, files)}
    return [file for file in (chart_inputs | inputs).values() if is_included(file.path)]


def read_input_files(root: Path, inputs: Iterable[SourceFile]) -> dict[str, bytes]:
    """Return the unredacted content of those that tools may read."""
    contents = {
        file.path: _UNREAD_CONTENT if isinstance(file, _UnreadInput) else read_supported_file(root, file)
        for file in inputs
    }
    return {path: content for path, content in contents.items() if isinstance(content, bytes)}


def list_declared_patterns(settings: RenderingSettings, repository_folders: Iterable[str]) -> list[str]:
    """Return the values files and variable files that the settings name, in each of the repositories."""
    templates = [template for release in settings.releases for template in release.values]
    templates += (template for root in settings.roots for template in root.variables)
    patterns = [_PLACEHOLDER_PATTERN.sub("*", template.removesuffix("?")) for template in templates]
    return [join(folder, pattern) for folder in repository_folders for pattern in patterns]


def _iter_chart_inputs(ignored_paths: IgnoredPaths, files: Files) -> Iterator[SourceFile]:
    """Yield the ignored files of the charts that compute a file's name. Helm takes a missing file for an empty one."""
    templates_by_chart: dict[str, bytes] = {}
    for path in files:  # a tree can read its files on demand
        parent, separator, _ = f"/{path}".rpartition("/templates/")
        chart_folder = parent.removeprefix("/")
        is_template = separator and join(chart_folder, CHART_FILE_NAME) in files
        if is_template and _COMPUTED_FILE_READ_PATTERN.search(files[path]):
            templates_by_chart[chart_folder] = templates_by_chart.get(chart_folder, b"") + files[path]
    if not templates_by_chart:
        return
    values_text = b" ".join(
        files[path] for path in files if "values" in path and path.endswith(_PARSED_SUFFIXES)
    )
    value_words = {word.decode() for word in _PATH_PATTERN.findall(values_text)}
    for folder, templates in templates_by_chart.items():
        deep_globs = [glob.decode(errors="replace") for glob in _GLOB_PATTERN.findall(templates)]
        for file in walk_source_files(
            ignored_paths.root, [], ignored_paths.has_path, folder=folder, is_ignored=lambda _path: False
        ):
            name = file.path.removeprefix(join(folder, ""))
            if {name, basename(name)} & value_words or any(fnmatchcase(name, glob) for glob in deep_globs):
                yield file
            elif not name.endswith(_PARSED_SUFFIXES):  # those could count as further values or code
                yield _UnreadInput(file.path, file.resolved_parts, file.change_stamp)


def _iter_read_patterns(files: Files, path: str, unit_folders: list[str]) -> Iterator[str]:
    """Argo CD and Flux read from Git, so what they name is never an ignored file."""
    folder = dirname(path)
    name = basename(path)
    if name.endswith((*CODE_FILE_SUFFIXES, ".hcl")) and not name.startswith("."):
        yield from (join(folder, pattern) for pattern in _TERRAFORM_PATTERNS)
        # The paths in a file that Terragrunt includes can start at each unit below it.
        run_folders = [unit for unit in unit_folders if name.endswith(".hcl") and is_in_folder(unit, folder)]
        yield from _collect_spelled_patterns(path, files[path], tuple(run_folders))
    elif name == CHART_FILE_NAME:
        yield from (join(folder, pattern) for pattern in _CHART_PATTERNS)
        yield from _collect_spelled_patterns(path, files[path], ())
    elif name in KUSTOMIZATION_FILE_NAMES or (
        "helmfile" in path and name.endswith((".yaml", ".yml", ".gotmpl"))
    ):
        yield from iter_spelled_patterns(path, files[path], has_bare_names=True)
    for parent in iter_parent_folders(path):
        if basename(parent) == "templates":
            file_names = b" ".join(_CHART_FILE_READ_PATTERN.findall(files[path]))
            chart_path = join(dirname(parent), CHART_FILE_NAME)
            yield from iter_spelled_patterns(chart_path, file_names, has_bare_names=True)
        if basename(parent) in _ANSIBLE_FOLDERS:
            yield join(parent, "**")


@lru_cache(maxsize=4096)
def _collect_spelled_patterns(path: str, content: bytes, run_folders: tuple[str, ...]) -> frozenset[str]:
    return frozenset(iter_spelled_patterns(path, content, run_folders))

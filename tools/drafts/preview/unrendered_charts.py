"""Finds the changed files of a chart that its rendering does not use."""

from __future__ import annotations

import re
from collections.abc import Iterator
from posixpath import basename, dirname, join

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files
from interlock.core.formats.json_view import JsonView
from interlock.tools.rendering.basis.layers import read_yaml_layer

_DEPENDENCY_FILE_NAMES = ("Chart.yaml", "Chart.lock", "requirements.yaml", "requirements.lock")
_EXACT_VERSION_PATTERN = re.compile(r"\d+\.\d+\.\d+(?:[-+]\S+)?")


def iter_changed_dependencies(before: Files, after: Files, paths: frozenset[str]) -> Iterator[str]:
    """Yield the remote dependencies that a chart now names differently, unless their copies follow."""
    for path in sorted(paths):
        if basename(path) not in _DEPENDENCY_FILE_NAMES:
            continue
        old_dependencies = _read_remote_dependencies(before, path)
        new_dependencies = _read_remote_dependencies(after, path)
        new_names = {name for name, _, _ in new_dependencies}
        for name, repository, version in sorted(old_dependencies ^ new_dependencies):
            copy_path = join(dirname(path), "charts", name, "Chart.yaml")
            if (name, repository, version) in new_dependencies:
                copy_version = _read_document(after, copy_path).get_text("version").removeprefix("v")
                has_other_version = _EXACT_VERSION_PATTERN.fullmatch(version) and version != copy_version
                is_copy_outdated = copy_path not in paths or bool(has_other_version)
            else:
                is_copy_outdated = name not in new_names and copy_path in after
            if is_copy_outdated:
                yield f"dependency {name}"


def _read_remote_dependencies(files: Files, path: str) -> set[tuple[str, str, str]]:
    return {
        (dependency.get_text("name"), repository, dependency.get_text("version").removeprefix("v"))
        for dependency in _read_document(files, path).get_children("dependencies")
        if (repository := dependency.get_text("repository")) and not repository.startswith("file://")
    }


def _read_document(files: Files, path: str) -> JsonView:
    try:
        return JsonView(read_yaml_layer(files, path).values)
    except BadInput:  # the evaluation reports a missing or broken file
        return JsonView({})

"""Loads the objects that the code declares in a source, a folder or a file: plain manifests, kustomizations
and Helm charts.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path

from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.text_file import decode_text
from interlock.index.chunks import FileWarning
from interlock.index.folder import SourceFile, read_file_bytes
from interlock.tools.drift.comparison.render import (
    CHART_FILE_NAME,
    KUSTOMIZATION_FILE_NAMES,
    Release,
    attach_source_locations,
    render_helm_chart,
    render_kustomization,
)
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.rendering.basis.manifests import Manifest, parse_manifests
from interlock.tools.rendering.kubernetes.helm_branches import list_cluster_dependent_parts

MAX_FILES = 5000
MAX_FILE_BYTES = 2_000_000
MAX_REFERENCE_LENGTH = 200
_MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")
_TEMPLATE_SYNTAX_PATTERN = re.compile(r"\{\{[-\s.$\w]")


@dataclass(frozen=True)
class DeclaredObjects:
    """The objects that the code declares, with notes about files that were not read and why.

    `assumption_notes` are those of the notes that state only an assumption, with nothing left unread.
    `unrendered_parts` name the code that may declare more objects: Jsonnet, and branches on the cluster.
    """

    manifests: tuple[Manifest, ...]
    notes: tuple[str, ...]
    assumption_notes: tuple[str, ...] = ()
    unrendered_parts: tuple[str, ...] = ()


def load_declared_objects(
    source: KnowledgeSource, path: str, namespace: str, release: str = "", values: Sequence[str] = ()
) -> DeclaredObjects:
    """Load the objects that are declared at `path` in a source. A path of '' or '.' means the whole source.

    In a folder, only files that the source is configured to include are read. Charts are rendered with the
    release name `release` and the source's files `values`. Raises NotFound if a path does not exist, is
    outside the source or is excluded from it.
    """
    root = source.path.resolve()
    target = _resolve_path_inside_source(source, path)
    resolved_source = replace(source, path=root)
    if not target.is_dir() and target.name not in KUSTOMIZATION_FILE_NAMES:
        manifests, note = _load_manifests_from_file(target, resolved_source)
        return DeclaredObjects(tuple(manifests), (note,) if note else ())
    helm_release = Release(
        release, tuple(_resolve_path_inside_source(source, values_path) for values_path in values)
    )
    return _load_objects_from_folder(
        target if target.is_dir() else target.parent, resolved_source, namespace, helm_release
    )


def _resolve_path_inside_source(source: KnowledgeSource, path: str) -> Path:
    root = source.path.resolve()
    try:
        target = (root / path).resolve()
        exists = target.exists()
    except (OSError, ValueError):  # the path is not a valid file name
        exists = False
    if not exists or not (
        target == root or (root in target.parents and source.holds(_format_relative_path(target, root)))
    ):
        raise NotFound(f"no {path} in {root.name}", hint="name a file or folder of manifests")
    return target


def find_common_root_folder(folder: Path, files: Sequence[Path] = ()) -> Path:
    """Return the closest folder that contains `folder`, `files`, and the bases of the kustomizations in
    `folder`.

    Bases outside the Git repository of `folder` are ignored.
    """
    start_folder = folder.resolve()
    repository_root = next(
        (ancestor for ancestor in (start_folder, *start_folder.parents) if (ancestor / ".git").exists()),
        Path(start_folder.anchor),
    )
    pending_folders = [
        file.parent
        for file in islice(_iter_manifest_files(start_folder, KnowledgeSource(start_folder)), MAX_FILES)
        if file.name in KUSTOMIZATION_FILE_NAMES
    ]
    visited_folders = {start_folder, *pending_folders}
    while pending_folders and len(visited_folders) < MAX_FILES:
        bases = [
            reference
            for reference in _iter_kustomization_references(pending_folders.pop())
            if repository_root in reference.parents
            and any((reference / name).is_file() for name in KUSTOMIZATION_FILE_NAMES)
        ]
        pending_folders += [base for base in bases if base not in visited_folders]
        visited_folders.update(bases)
    return Path(os.path.commonpath([*visited_folders, *(file.resolve().parent for file in files)]))


def _load_objects_from_folder(
    folder: Path, source: KnowledgeSource, namespace: str, release: Release
) -> DeclaredObjects:
    files = list(islice(_iter_manifest_files(folder, source), MAX_FILES + 1))
    notes = [f"only the first {MAX_FILES} files were read"] if len(files) > MAX_FILES else []
    files = files[:MAX_FILES]
    chart_folders = sorted({file.parent for file in files if file.name == CHART_FILE_NAME})
    chart_folders = [
        chart for chart in chart_folders if not any(other in chart.parents for other in chart_folders)
    ]
    kustomization_folders = sorted({file.parent for file in files if file.name in KUSTOMIZATION_FILE_NAMES})
    manifests_by_file: dict[str, list[Manifest]] = {}
    for file in files:
        if not any(chart == file.parent or chart in file.parents for chart in chart_folders):
            manifests_by_file[str(file)], note = _load_manifests_from_file(file, source)
            notes += [note] if note else []
    declared_objects = _render_and_merge_manifests(
        source, namespace, manifests_by_file, kustomization_folders, chart_folders, notes, release
    )
    unrendered_parts = tuple(_iter_unrendered_parts(folder, source, chart_folders))
    return replace(declared_objects, unrendered_parts=unrendered_parts)


def _iter_unrendered_parts(folder: Path, source: KnowledgeSource, chart_folders: list[Path]) -> Iterator[str]:
    for file in islice(_iter_source_files(folder, source, (".jsonnet",)), MAX_FILES):
        yield _format_relative_path(file, source.path)
    for chart in chart_folders:
        for file in islice(_iter_source_files(chart, source, (*_MANIFEST_SUFFIXES, ".tpl")), MAX_FILES):
            if "templates/tests/" in _format_relative_path(file, chart):  # Helm's tests are not deployed
                continue
            path = _format_relative_path(file, source.path)
            text = _read_manifest_text(file)
            if isinstance(text, str) and list_cluster_dependent_parts({path: text}):
                yield f"cluster-dependent branches of {path}"


def _render_and_merge_manifests(
    source: KnowledgeSource,
    namespace: str,
    manifests_by_file: dict[str, list[Manifest]],
    kustomization_folders: list[Path],
    chart_folders: list[Path],
    notes: list[str],
    release: Release,
) -> DeclaredObjects:
    references_by_folder = _map_kustomization_references(kustomization_folders)
    declared_manifests: list[Manifest] = []
    covered_paths: set[Path] = set()
    for folder in kustomization_folders:
        covered_paths |= {folder, *(reference for reference in references_by_folder.get(folder, ()))}
        if any(folder in references for references in references_by_folder.values()):
            continue
        rendered_manifests, note = render_kustomization(folder, source.path, source.exclude)
        declared_manifests += attach_source_locations(
            rendered_manifests, {**manifests_by_file, **_load_kustomization_inputs(folder, source)}
        )
        notes += [note] if note else []
    assumption_notes = []
    for chart in chart_folders:
        rendered_manifests, note = render_helm_chart(chart, source.path, namespace, source.exclude, release)
        assumption_notes += [note] if note and rendered_manifests else []
        declared_manifests += rendered_manifests
        notes += [note] if note else []
    declared_manifests += [
        manifest
        for file, manifests in manifests_by_file.items()
        if not any(
            Path(file) == covered_path or Path(file).parent == covered_path for covered_path in covered_paths
        )
        for manifest in manifests
    ]
    return DeclaredObjects(tuple(declared_manifests), tuple(notes), tuple(assumption_notes))


def _map_kustomization_references(kustomization_folders: list[Path]) -> dict[Path, set[Path]]:
    """Return the files and folders that each kustomization refers to, keyed by the kustomization's folder."""
    return {folder: set(_iter_kustomization_references(folder)) for folder in kustomization_folders}


def _iter_kustomization_references(folder: Path) -> Iterator[Path]:
    import yaml

    from interlock.core.formats.plain_yaml import load_plain_yaml

    file = next(folder / name for name in KUSTOMIZATION_FILE_NAMES if (folder / name).is_file())
    text = _read_manifest_text(file)
    if isinstance(text, FileWarning):
        return
    try:
        document = load_plain_yaml(text.encode())
    except (yaml.YAMLError, RecursionError):
        return
    for reference in _iter_nested_strings(document):
        if (
            reference
            and len(reference) < MAX_REFERENCE_LENGTH
            and "://" not in reference
            and "\n" not in reference
        ):
            try:
                target = (folder / reference).resolve()
                exists = target.exists()
            except (OSError, ValueError):  # the string is not a valid file name
                continue
            if target != folder and exists:
                yield target


def _iter_nested_strings(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        for child in value.values() if isinstance(value, dict) else value:
            yield from _iter_nested_strings(child)


def _load_kustomization_inputs(folder: Path, source: KnowledgeSource) -> dict[str, list[Manifest]]:
    """Return the manifests from which a kustomization is built, by file, from anywhere in the source."""
    pending_paths, visited_paths = [folder], set[Path]()
    while pending_paths and len(visited_paths) < MAX_FILES:
        current_path = pending_paths.pop()
        if (
            current_path not in visited_paths
            and source.path in current_path.parents
            and source.holds(_format_relative_path(current_path, source.path))
        ):
            visited_paths.add(current_path)
            pending_paths += (
                _iter_kustomization_references(current_path)
                if any((current_path / name).is_file() for name in KUSTOMIZATION_FILE_NAMES)
                else []
            )
    files = [path for path in visited_paths if path.is_file() and path.name.endswith(_MANIFEST_SUFFIXES)]
    return {str(file): _load_manifests_from_file(file, source)[0] for file in sorted(files)}


def _iter_manifest_files(start_folder: Path, source: KnowledgeSource) -> Iterator[Path]:
    return _iter_source_files(start_folder, source, _MANIFEST_SUFFIXES, KUSTOMIZATION_FILE_NAMES)


def _iter_source_files(
    start_folder: Path, source: KnowledgeSource, suffixes: tuple[str, ...], names: Sequence[str] = ()
) -> Iterator[Path]:
    is_included = source.wanted
    for folder, folders, files in os.walk(start_folder):
        folders[:] = sorted(name for name in folders if not name.startswith("."))
        for name in sorted(files):
            path = Path(folder) / name
            has_wanted_name = name.endswith(suffixes) or name in names
            if (
                has_wanted_name
                and not path.is_symlink()
                and is_included(_format_relative_path(path, source.path))
            ):
                yield path


def _format_relative_path(path: Path, root: Path) -> str:
    return path.relative_to(root).as_posix()


def _load_manifests_from_file(file: Path, source: KnowledgeSource) -> tuple[list[Manifest], str]:
    display_path = _format_relative_path(file, source.path)
    text = _read_manifest_text(file)
    if isinstance(text, FileWarning):
        return [], f"{display_path}: {text.message}"
    manifests, note = parse_manifests(display_path, text)
    return manifests, f"{note} (it looks like a template)" if note and _TEMPLATE_SYNTAX_PATTERN.search(
        text
    ) else note


def _read_manifest_text(file: Path) -> str | FileWarning:
    file_bytes = read_file_bytes(file.parent, SourceFile(file.name, (file.name,), (0, 0, 0)), MAX_FILE_BYTES)
    if isinstance(file_bytes, FileWarning):
        return file_bytes
    try:
        return decode_text(file_bytes, "the manifest")
    except BadInput as error:
        return FileWarning(file.name, f"not read: {error.message.removeprefix('the manifest ')}")

"""Opens a folder for rendering. Its files are read when they are needed, and are not redacted."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from posixpath import basename, dirname

from interlock.core.errors import BadInput
from interlock.core.formats.deployment_files import KUSTOMIZATION_FILE_NAMES
from interlock.core.formats.file_tree import Files, FileTree, list_folder_files
from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.core.formats.text_file import decode_text
from interlock.core.text.path_patterns import is_path_excluded
from interlock.index.chunks import FileWarning, RedactText
from interlock.index.folder import SourceFile, read_file_bytes, walk_source_files
from interlock.index.ignored_paths import IgnoredPaths
from interlock.tools.iac.rendering.basis.model import Target
from interlock.tools.iac.rendering.basis.unknowns import build_placeholder
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.iac.rendering.kubernetes.helmfile import HelmfileEnvironment
from interlock.tools.iac.rendering.kubernetes.kustomizations import collect_kustomization_files
from interlock.tools.iac.rendering.kubernetes.kustomize import Overlay
from interlock.tools.iac.repositories.ignored_inputs import PathSelection, find_ignored_inputs
from interlock.tools.iac.repositories.trees import map_linked_paths

_MAX_FILE_BYTES = 20 * 1024 * 1024


class FolderFiles:
    """The files below `root` that no pattern excludes. `real_paths` also has those that links lead to.

    `folder` is read even if it is one that searches skip. `warnings` grows while files are read.
    Of what Git ignores, it has the `named_paths`, which a person chose, and the `ignored_inputs` of renderers.
    """

    def __init__(
        self,
        root: Path,
        folder: str = "",
        exclude: Sequence[str] = (),
        *,
        named_paths: Sequence[str] = (),
        declared_patterns: Sequence[str] = (),
    ) -> None:
        self._root = root
        self._exclude = exclude
        self._ignored_paths = IgnoredPaths(root)
        self._named_paths = PathSelection(self._ignored_paths, named_paths)
        self._files: dict[str, SourceFile] = {}
        self.warnings: list[FileWarning] = []
        self._add_folder("")
        if folder and not any(path.startswith(f"{folder}/") for path in self._files):
            self._add_folder(folder)
        code_files = self.open_tree({path: path for path in self._files})
        inputs = find_ignored_inputs(
            self._ignored_paths, code_files, self._is_included, declared_patterns=declared_patterns
        )
        self.ignored_inputs = {file.path: file for file in inputs if file.path not in self._files}
        self._files |= self.ignored_inputs
        self.outside_links: list[str] = []
        self.real_paths = map_linked_paths(root, self._files, self._is_ignored, self.outside_links)

    def open_tree(self, real_paths: Mapping[str, str]) -> Files:
        empty_files = dict.fromkeys(sorted(real_paths), b"")
        contents = FileTree(empty_files, lambda path, _: self._read_file(real_paths[path]))
        return FileTree(contents)  # so that a skim gets the contents too

    def _is_included(self, path: str) -> bool:
        return not is_path_excluded(path, self._exclude)

    def _is_ignored(self, path: str) -> bool:
        return self._ignored_paths.has_path(path) and self._named_paths.is_dead_end(path)

    def _add_folder(self, folder: str) -> None:
        files = walk_source_files(
            self._root, self.warnings, self._is_included, folder=folder, is_ignored=self._is_ignored
        )
        self._files |= {file.path: file for file in files}

    def _read_file(self, path: str) -> bytes:
        content = read_file_bytes(self._root, self._files[path], _MAX_FILE_BYTES)
        if isinstance(content, FileWarning):
            self.warnings.append(content)
            return b""
        if path.endswith((".yaml", ".yml", ".json")):
            with suppress(BadInput):  # its reader will say so
                return decode_text(content, path).encode()
        return content


def redact_any_file(path: str, content: bytes, redact: RedactText) -> bytes:
    """Redact a file, also one that tools refuse to show. An archive stays as it is."""
    if path.endswith(".tgz"):
        return content
    if find_file_refusal_reason(path):
        return build_placeholder("redacted").encode()
    with suppress(BadInput):
        return redact(decode_text(content, path)).encode()
    return content and build_placeholder("redacted").encode()


def list_deployed_targets(evaluator: Evaluator, paths: frozenset[str]) -> list[Target]:
    """Return the targets that read one of `paths` with the settings of Argo CD, Flux or Helmfile.

    A Helmfile that cannot be evaluated stands for its releases.
    """
    return [
        target
        for target in evaluator.list_targets(top_targets=evaluator.kubernetes_targets)
        if (
            target.deployer in ("argocd", "flux", "helmfile")
            or (isinstance(target, Overlay) and target.chart_paths)
        )
        and target.select_inputs(evaluator.files, paths)
        and not (isinstance(target, HelmfileEnvironment) and evaluator.evaluate_target(target).is_complete)
    ]


def find_drift_root(folder: Path, values_files: Sequence[Path] = ()) -> Path:
    """Return the closest folder that holds all that decides what `folder` deploys.

    That is its Git repository if Argo CD, Flux or Helmfile deploy its files, and otherwise the folder around its
    bases, the targets of its links and the values files.
    """
    folder = folder.resolve()
    root = next((parent for parent in (folder, *folder.parents) if (parent / ".git").exists()), None)
    folders = {folder, *(file.resolve().parent for file in values_files)}
    if root is None:
        root = _find_outermost_named_folder(folder)
    inside = "" if root == folder else folder.relative_to(root).as_posix()
    folder_files = FolderFiles(root, inside, named_paths=[inside])
    files = folder_files.open_tree(folder_files.real_paths)
    if list_deployed_targets(Evaluator(files), list_folder_files(files, inside)):
        folders.add(root)
    for path in list_folder_files(files, inside):
        is_kustomization = basename(path) in KUSTOMIZATION_FILE_NAMES
        input_paths = collect_kustomization_files(files, dirname(path)) if is_kustomization else {path}
        folders.update(root / dirname(folder_files.real_paths[name]) for name in input_paths)
    return Path(os.path.commonpath(list(folders)))


def _find_outermost_named_folder(folder: Path) -> Path:
    """Go up until no kustomization below names a folder that lies higher."""
    folder_files = FolderFiles(folder)
    files = folder_files.open_tree(folder_files.real_paths)
    for path in files:
        if basename(path) in KUSTOMIZATION_FILE_NAMES:
            for name in re.findall(rb"[\w./-]{1,200}", files[path]):
                base = (folder / dirname(path) / name.decode().lstrip("/")).resolve()
                is_base = any((base / file_name).is_file() for file_name in KUSTOMIZATION_FILE_NAMES)
                if is_base and not base.is_relative_to(folder):
                    return _find_outermost_named_folder(Path(os.path.commonpath([folder, base])))
    return folder

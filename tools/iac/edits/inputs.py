"""Computes the digest of everything that an edit depends on. A signed edit is valid while it is unchanged.

Threat: a commit changes what the edit does, and the digest stays the same. Mechanism: the digest covers the
path and content of each file that is rendered with the edited one, so added and removed files count. An
archive does not show what is behind a symbolic link, a submodule or `export-ignore`. If one of them is among
the inputs, there is no digest, and the edit holds for its commit only.
"""

from __future__ import annotations

import hashlib
import posixpath
from collections.abc import Collection, Iterator, Mapping

from interlock.approvals.pull_requests.repositories import Snapshot
from interlock.approvals.settings import TerraformFolder
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.formats.file_tree import is_in_folder, join_repository_path
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.iac.edits.rendering import DeliverySource

_LOCAL_MODULE_PATTERN = compile_linear(r'source"?\s*[=:]\s*"(\.\.?/[^"]*)"')
_SUBMODULE_PATH_PATTERN = compile_linear(r'(?m)^\s*path\s*=\s*"?([^"\r\n]*[^"\s])')
_TERRAFORM_SUFFIXES = (".tf", ".tofu", ".tf.json")


def compute_delivery_inputs_digest(source: DeliverySource, snapshot: Snapshot, edited_path: str) -> str:
    """Return the digest of a delivery's settings and of the files that are rendered with the edited file."""
    paths = source.list_files_rendered_with(edited_path)
    # A values file is missing from the snapshot if it is a link or lies behind one.
    locations = {*paths, *source.delivery.value_files}
    if source.delivery.path is not None:
        locations.add(source.folder)
    return _compute_inputs_digest(snapshot, paths, locations, repr(source.delivery))


def compute_terraform_inputs_digest(root: TerraformFolder, snapshot: Snapshot) -> str:
    """Return the digest of a root module's folder, its local modules and its variable files."""
    locations = {
        *_collect_module_folders(snapshot, root.folder),
        *(join_repository_path(root.folder, name) for name in root.var_files),
    }
    paths = {path for path in snapshot.files if any(is_in_folder(path, location) for location in locations)}
    return _compute_inputs_digest(snapshot, paths, locations, root.model_dump_json())


def _collect_module_folders(snapshot: Snapshot, root_folder: str) -> set[str]:
    called_folders: dict[str, set[str]] = {}
    for path, content in snapshot.files.items():
        if path.endswith(_TERRAFORM_SUFFIXES):
            folder = posixpath.dirname(path)
            sources = _LOCAL_MODULE_PATTERN.finditer(content.decode(errors="replace"))
            called_folders.setdefault(folder, set()).update(
                join_repository_path(folder, source[1]) for source in sources
            )
    folders, pending_folders = {root_folder}, [root_folder]
    while pending_folders:
        new_folders = called_folders.get(pending_folders.pop(), set()) - folders
        folders |= new_folders
        pending_folders += new_folders
    return folders


def _compute_inputs_digest(
    snapshot: Snapshot, paths: Collection[str], locations: Collection[str], settings: str
) -> str:
    for opaque_path in _iter_opaque_paths(snapshot):
        if any(
            is_in_folder(opaque_path, location) or is_in_folder(location, opaque_path)
            for location in locations
        ):
            return ""
    file_hashes = [(path, hashlib.sha256(snapshot.files[path]).hexdigest()) for path in sorted(paths)]
    return compute_json_digest(ascii((settings, file_hashes)))


def _iter_opaque_paths(snapshot: Snapshot) -> Iterator[str]:
    """Yield the files and folders whose content the archive may not show as the deployment tool sees it."""
    yield from snapshot.links
    yield from list_submodule_paths(snapshot.files)
    yield from iter_folders_with_export_rules(snapshot.files)


def list_submodule_paths(files: Mapping[str, bytes]) -> list[str]:
    submodules = files.get(".gitmodules", b"").decode(errors="replace")
    return [join_repository_path("", match[1]) for match in _SUBMODULE_PATH_PATTERN.finditer(submodules)]


def iter_folders_with_export_rules(files: Mapping[str, bytes]) -> Iterator[str]:
    """Yield the folders whose `.gitattributes` drops or rewrites files in an archive."""
    for path, content in files.items():
        if posixpath.basename(path) == ".gitattributes" and (
            b"export-ignore" in content or b"export-subst" in content
        ):
            yield posixpath.dirname(path)

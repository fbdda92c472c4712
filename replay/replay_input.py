"""Opens the path that a user gives as a replay: a folder, a file of objects, an archive or a printed dump.

Threat: an untrusted archive writes outside the folder, links to the user's files, or fills the disk.
Mechanism: this module checks and writes every path itself. It never creates a link, refuses a link that
points outside, and counts bytes while it writes them. Guarantee: only regular files below the folder are
written, at most `MAX_UNPACKED_BYTES` in at most `MAX_UNPACKED_FILES` files.

Without `--output-directory`, `kubectl cluster-info dump` prints the nodes, then seven lists for each
namespace (starting with the events), then the logs between two markers. This module splits that text into the
files that kubectl would write to a folder.
"""

from __future__ import annotations

import json
import posixpath
import re
import stat
import tarfile
import zipfile
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path, PurePosixPath
from tempfile import TemporaryDirectory
from typing import IO, Any

from interlock.core.errors import BadInput
from interlock.core.formats.archives import BoundedTarInfo, open_zip
from interlock.core.formats.text_file import read_text_file
from interlock.replay.files.paths import is_single_path_component
from interlock.replay.files.recorder_metadata import METADATA_FILE_NAME
from interlock.replay.manifest import MANIFEST_FILE_NAME, is_cluster_dump_folder

MAX_TEXT_DUMP_BYTES = 1_000_000_000
MAX_UNPACKED_BYTES = 4_000_000_000
MAX_UNPACKED_FILES = 200_000
_COPY_BLOCK_BYTES, _MAX_LINK_BYTES = 1_048_576, 4_096
ArchiveMember = tuple[str, IO[bytes]]
FIRST_NAMESPACE_LIST_KIND = "EventList"
_LOG_SECTION_PATTERN = re.compile(
    r"^==== START logs for container (\S+) of pod (\S+)/(\S+) ====\n.*?^==== END logs for container \1 of pod \2/\3 ====\n?",
    re.MULTILINE | re.DOTALL,
)
_LOG_START_MARKER = "==== START logs for container "
_NODE_LIST_PATTERN = re.compile(r"\s*\{[^{\[]*\"kind\":\s*\"NodeList\"")
_FILE_STEM_BY_LIST_KIND = {"ReplicationControllerList": "replication-controllers"}


@contextmanager
def open_replay_path(path: Path) -> Iterator[Path]:
    """Yield the path of the replay in `path`. The yielded path is valid until the context ends.

    An archive, or the printed text of `kubectl cluster-info dump`, is unpacked into a temporary folder. A
    folder, or a file of objects such as `pods.yaml`, is used directly.

    Raises BadInput if the archive or the text is corrupt.
    """
    if path.is_dir():
        yield path
        return
    is_packed = is_archive(path)
    text = "" if is_packed else read_text_file(path, "the replay", max_bytes=MAX_TEXT_DUMP_BYTES)
    if not is_packed and not is_cluster_info_dump_text(text):
        yield path
        return
    with TemporaryDirectory(prefix="interlock-replay-") as temporary_dir:
        folder = Path(temporary_dir)
        if is_packed:
            unpack_archive(path, folder)
            yield _find_replay_root(folder, path)
        else:
            split_text_dump_into_files(text, f"the replay {path}", folder)
            yield folder


def _find_replay_root(folder: Path, archive: Path) -> Path:
    """Find the replay folder in an unpacked archive. It may be several folders deep.

    Raises BadInput if there is none.
    """
    current_folder = folder
    while True:
        entries = [entry for entry in current_folder.iterdir() if not entry.name.startswith(".")]
        only_subfolder = entries[0] if len(entries) == 1 and entries[0].is_dir() else None
        # A folder with only one subfolder may be a dump of one namespace, or may just wrap the real dump.
        if not (only_subfolder and _has_top_level_dump_files(only_subfolder)) and (
            _has_top_level_dump_files(current_folder) or is_cluster_dump_folder(current_folder)
        ):
            return current_folder
        if only_subfolder is None:
            raise BadInput(f"{archive} holds no replay", hint="pack the folder of a recording or a dump")
        current_folder = only_subfolder


def _has_top_level_dump_files(folder: Path) -> bool:
    """Return whether a folder has a file that belongs at the top of a dump, above the namespace folders."""
    return any(
        (folder / name).exists()
        for name in (MANIFEST_FILE_NAME, METADATA_FILE_NAME, "nodes.json", "nodes.yaml")
    )


def is_archive(path: Path) -> bool:
    """Return whether `path` is a zip or tar archive that `unpack_archive` can read."""
    if zipfile.is_zipfile(path):
        return True
    try:
        with tarfile.open(path, tarinfo=BoundedTarInfo):
            return True
    except tarfile.TarError:
        return False


def unpack_archive(
    archive: Path, folder: Path, *, max_bytes: int = MAX_UNPACKED_BYTES, max_files: int = MAX_UNPACKED_FILES
) -> None:
    """Extract the regular files of `archive` into `folder`. Links and macOS metadata files are skipped.

    Raises BadInput if the archive is corrupt or too large, or if a link or a path in it points outside.
    """
    members = _iter_zip_members(archive) if zipfile.is_zipfile(archive) else _iter_tar_members(archive)
    remaining_bytes = max_bytes
    try:
        for file_count, (name, content) in enumerate(members, start=1):
            if file_count > max_files:
                raise BadInput(f"{archive} holds more than {max_files:,} files")
            target = _resolve_extraction_path(archive, folder, name)
            if target is not None:
                remaining_bytes -= _write_file_with_limit(content, target, remaining_bytes)
            if remaining_bytes < 0:
                raise BadInput(f"{archive} unpacks to more than {max_bytes:,} bytes")
    except (tarfile.TarError, zipfile.BadZipFile, zlib.error, EOFError, RuntimeError, OSError) as error:
        hint = "unpack it yourself and name the folder" if "password" in str(error) else None
        raise BadInput(f"cannot unpack {archive}: {error}", hint=hint) from None


def _iter_zip_members(archive: Path) -> Iterator[ArchiveMember]:
    with open_zip(archive) as zip_file:
        for member in zip_file.infolist():
            if stat.S_ISLNK(member.external_attr >> 16):
                with zip_file.open(member) as link:
                    _reject_link_leaving_archive(
                        archive, member.filename, link.read(_MAX_LINK_BYTES).decode(errors="replace")
                    )
            elif not member.filename.endswith(("/", "\\")):
                with zip_file.open(member) as content:
                    # Compress-Archive of Windows PowerShell separates folders with backslashes.
                    yield member.filename.replace("\\", "/"), content


def _iter_tar_members(archive: Path) -> Iterator[ArchiveMember]:
    with tarfile.open(archive, tarinfo=BoundedTarInfo) as tar_file:
        for member in tar_file:
            if member.issym() or member.islnk():
                _reject_link_leaving_archive(
                    archive, member.name, member.linkname, is_hard_link=member.islnk()
                )
            content = tar_file.extractfile(member) if member.isreg() else None
            if content is not None:
                yield member.name, content


def _reject_link_leaving_archive(
    archive: Path, name: str, target: str, *, is_hard_link: bool = False
) -> None:
    """Raise BadInput if a link points outside the archive.

    A link to another member is allowed but not extracted, because that member is extracted itself. The target
    of a hard link is relative to the top of the archive.
    """
    path = posixpath.normpath(target if is_hard_link else posixpath.join(posixpath.dirname(name), target))
    if path.startswith("/") or path.split("/")[0] == "..":
        raise BadInput(
            f"{archive} holds the link {name}, which leaves it",
            hint="a replay holds plain files and folders only",
        )


def _resolve_extraction_path(archive: Path, folder: Path, member_name: str) -> Path | None:
    """Return the path to which a member is extracted, or None for the metadata files that macOS adds.

    Raises BadInput if the path leaves the folder.
    """
    parts = PurePosixPath(member_name).parts
    if member_name.startswith("/") or ".." in parts or "\0" in member_name or not parts:
        raise BadInput(f"{archive} holds the path {member_name!r}, which leaves the folder")
    return None if "__MACOSX" in parts or parts[-1].startswith("._") else folder.joinpath(*parts)


def _write_file_with_limit(content: IO[bytes], target: Path, max_bytes: int) -> int:
    """Write a stream to a file and return the number of bytes written.

    Writing stops at most one block after `max_bytes`.
    """
    target.parent.mkdir(parents=True, exist_ok=True)
    written_bytes = 0
    with target.open("wb") as file:
        while written_bytes <= max_bytes and (block := content.read(_COPY_BLOCK_BYTES)):
            written_bytes += file.write(block)
    return written_bytes


def is_cluster_info_dump_text(text: str) -> bool:
    """Return whether `text` is the output of `kubectl cluster-info dump`.

    Such text contains logs or begins with the nodes.
    """
    return _LOG_START_MARKER in text or bool(_NODE_LIST_PATTERN.match(text))


def split_text_dump_into_files(text: str, display_name: str, folder: Path) -> None:
    """Write the lists and logs in `text` as files below `folder`.

    Error messages refer to the text as `display_name`.

    Raises BadInput if the text is truncated or is not such a dump.
    """
    namespace_lists: list[dict[str, Any]] = []
    for document in _parse_dump_documents(_LOG_SECTION_PATTERN.sub("\n", text), display_name):
        if document.get("kind") == "NodeList":
            (folder / "nodes.json").write_text(json.dumps(document), encoding="utf-8")
            continue
        if document.get("kind") == FIRST_NAMESPACE_LIST_KIND:
            _write_namespace_list_files(namespace_lists, folder)
            namespace_lists = []
        namespace_lists.append(document)
    _write_namespace_list_files(namespace_lists, folder)
    for log_match in _LOG_SECTION_PATTERN.finditer(text):
        pod_folder = _create_validated_subfolder(folder, log_match[2], log_match[3])
        with (pod_folder / "logs.txt").open("a", encoding="utf-8") as file:
            file.write(log_match[0])


def _parse_dump_documents(text: str, display_name: str) -> Iterator[dict[str, Any]]:
    if not text.lstrip().startswith("{"):
        import yaml

        from interlock.core.formats.plain_yaml import load_plain_yaml_documents

        try:
            yield from (
                yaml_document
                for yaml_document in load_plain_yaml_documents(text.encode())
                if isinstance(yaml_document, dict)
            )
        except yaml.YAMLError as error:
            raise BadInput(f"{display_name} is not whole: {' '.join(str(error).split())}") from None
        return
    decoder, position = json.JSONDecoder(), 0
    while position := _find_end_of_next_nonspace(text, position):
        try:
            document, position = decoder.raw_decode(text, position - 1)
        except (ValueError, RecursionError) as error:
            line_number = text.count("\n", 0, position) + 1
            raise BadInput(
                f"{display_name} is not whole: the list in line {line_number} is broken: {error}"
            ) from None
        yield document


def _find_end_of_next_nonspace(text: str, position: int) -> int:
    """Return the position after the next character that is not whitespace, or 0 if there is none."""
    match = re.compile(r"\s*(\S)").match(text, position)
    return match.end() if match else 0


def _write_namespace_list_files(namespace_lists: list[dict[str, Any]], folder: Path) -> None:
    """Write the lists of one namespace as files.

    If all lists are empty, the namespace's name is unknown and nothing is written.
    """
    objects = [kube_object for document in namespace_lists for kube_object in document.get("items") or []]
    namespace = next((str(kube_object["metadata"]["namespace"]) for kube_object in objects), "")
    for document in namespace_lists if namespace else []:
        kind = str(document["kind"])
        file_stem = _FILE_STEM_BY_LIST_KIND.get(kind, f"{kind.removesuffix('List').lower()}s")
        if not is_single_path_component(file_stem):
            raise BadInput(f"{kind!r} is not the kind of a list")
        (_create_validated_subfolder(folder, namespace) / f"{file_stem}.json").write_text(
            json.dumps(document), encoding="utf-8"
        )


def _create_validated_subfolder(folder: Path, *names: str) -> Path:
    if not all(map(is_single_path_component, names)):
        raise BadInput(f"{'/'.join(names)!r} is no name of a namespace or pod")
    path = folder.joinpath(*names)
    path.mkdir(parents=True, exist_ok=True)
    return path

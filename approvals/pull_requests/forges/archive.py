"""Unpacks a repository archive in memory. Only a confined process imports this module.

Threat: an archive expands without limit, or to a path outside its folder. Mechanism: nothing is written to
disk, paths with `..` are dropped, and the unpacked files and bytes are counted. Guarantee: the result is a
snapshot of bounded size, or an error.
"""

from __future__ import annotations

import io
import posixpath
import stat
import tarfile
import zipfile
import zlib

from interlock.approvals.pull_requests.repositories import RepositoryArchive, Snapshot
from interlock.core.errors import BadInput, Unreachable
from interlock.core.formats.archives import BoundedTarInfo

MAX_UNPACKED_BYTES = 128_000_000
MAX_ARCHIVE_FILES = 50_000


def unpack_snapshot(archive: RepositoryArchive) -> Snapshot:
    unpack = unpack_repository_zip if archive.is_zip else unpack_repository_archive
    return unpack(archive.content, archive.repository)


def list_executable_paths(archive: RepositoryArchive) -> frozenset[str]:
    return unpack_snapshot(archive).executable_paths


def unpack_repository_archive(archive: bytes, repository: str) -> Snapshot:
    """Unpack a tar.gz archive whose files are all in one top-level folder.

    Raises BadInput if the archive is too large. Raises Unreachable if the data is not a readable archive.
    """
    files: dict[str, bytes] = {}
    links: dict[str, str] = {}
    executable_paths: set[str] = set()
    total_bytes = 0
    try:
        with tarfile.open(fileobj=io.BytesIO(archive), mode="r|gz", tarinfo=BoundedTarInfo) as members:
            for count, member in enumerate(members):
                total_bytes += member.size
                _require_within_limits(repository, count, total_bytes)
                path = member.name.partition("/")[2]
                if {"", ".", ".."} & set(path.split("/")):
                    continue
                if member.issym():
                    links[path] = posixpath.normpath(posixpath.join(posixpath.dirname(path), member.linkname))
                elif member.isfile() and (content := members.extractfile(member)):
                    files[path] = content.read()
                    if member.mode & stat.S_IXUSR:
                        executable_paths.add(path)
    except tarfile.TarError, zlib.error, EOFError:
        raise Unreachable(f"the archive of {repository} cannot be read") from None
    return Snapshot(files, links, frozenset(executable_paths))


def unpack_repository_zip(archive: bytes, repository: str) -> Snapshot:
    """Unpack a zip archive without a top-level folder. Raises the same errors as `unpack_repository_archive`."""
    files: dict[str, bytes] = {}
    links: dict[str, str] = {}
    executable_paths: set[str] = set()
    try:
        with zipfile.ZipFile(io.BytesIO(archive)) as zip_file:
            members = zip_file.infolist()
            _require_within_limits(repository, len(members), sum(member.file_size for member in members))
            for member in members:
                path = member.filename.removeprefix("/")
                if {"", ".", ".."} & set(path.split("/")):
                    continue
                # Only for these two methods does zipfile stop at the size that is asked for.
                if member.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                    raise zipfile.BadZipFile
                with zip_file.open(member) as stream:
                    content = stream.read(member.file_size)
                if stat.S_ISLNK(member.external_attr >> 16):
                    target = content.decode(errors="replace")
                    links[path] = posixpath.normpath(posixpath.join(posixpath.dirname(path), target))
                else:
                    files[path] = content
                    if member.external_attr >> 16 & stat.S_IXUSR:
                        executable_paths.add(path)
    except zipfile.BadZipFile, zlib.error, EOFError, RuntimeError, ValueError:
        raise Unreachable(f"the archive of {repository} cannot be read") from None
    return Snapshot(files, links, frozenset(executable_paths))


def _require_within_limits(repository: str, file_count: int, total_bytes: int) -> None:
    if total_bytes > MAX_UNPACKED_BYTES or file_count > MAX_ARCHIVE_FILES:
        raise BadInput(
            f"{repository} is too large for a pull request: over {MAX_ARCHIVE_FILES} files or {MAX_UNPACKED_BYTES // 1_000_000} MB"
        )

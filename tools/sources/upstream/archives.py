"""Unpacks a package's archive in memory, within limits. Links and paths that lead out of it are refused."""

from __future__ import annotations

import gzip
import io
import stat
import tarfile
import zipfile
import zlib
from collections.abc import Iterator, Mapping
from posixpath import normpath

from interlock.core.errors import BadInput
from interlock.core.formats.archives import BoundedTarInfo, open_zip
from interlock.core.process.confined_calls import mark_parser

MAX_FILES = 20_000
MAX_UNPACKED_BYTES = 200_000_000
_VENDOR_HINT = "tell its publisher, or copy what you need into the repository"


@mark_parser
def unpack_archive(content: bytes, subject: str, max_bytes: int = MAX_UNPACKED_BYTES) -> dict[str, bytes]:
    """Return the files of a zip or tar archive, which may be compressed with gzip. Raises BadInput."""
    iter_files = _iter_zip_files if content.startswith(b"PK") else _iter_tar_files
    try:
        files = {normpath(name): data for name, data in iter_files(content, subject, max_bytes)}
    except tarfile.TarError, zipfile.BadZipFile, zlib.error, EOFError, OSError, RuntimeError, ValueError:
        raise BadInput(f"{subject} is not a tar or zip archive", hint="check its address") from None
    if any(path.partition("/")[0] in ("", ".", "..") or "\\" in path for path in files):
        raise BadInput(f"{subject} holds a path that leads out of it", hint=_VENDOR_HINT)
    return files


def unpack_chart(content: bytes, subject: str, max_bytes: int = MAX_UNPACKED_BYTES) -> dict[str, bytes]:
    """Return a packed chart's files without the folder around them."""
    files = unpack_archive(content, subject, max_bytes)
    chart_files = {path.partition("/")[2]: data for path, data in files.items() if "/" in path}
    if "Chart.yaml" not in chart_files:
        raise BadInput(f"{subject} is not a Helm chart", hint="check its address")
    return chart_files


def measure_files(files: Mapping[str, bytes]) -> int:
    return sum(map(len, files.values()))


def _iter_zip_files(content: bytes, subject: str, max_bytes: int) -> Iterator[tuple[str, bytes]]:
    with open_zip(io.BytesIO(content)) as archive:
        members = archive.infolist()
        _require_within_limits(len(members), sum(member.file_size for member in members), subject, max_bytes)
        for member in members:
            if stat.S_ISLNK(member.external_attr >> 16):
                raise _build_link_error(subject)
            if not member.is_dir():
                with archive.open(member) as stream:
                    yield member.filename, stream.read(member.file_size + 1)


def _iter_tar_files(content: bytes, subject: str, max_bytes: int) -> Iterator[tuple[str, bytes]]:
    if content.startswith(b"\x1f\x8b"):
        with gzip.open(io.BytesIO(content)) as stream:
            content = stream.read(max_bytes + 1)
    _require_within_limits(0, len(content), subject, max_bytes)
    total_bytes = 0
    with tarfile.open(fileobj=io.BytesIO(content), mode="r:", tarinfo=BoundedTarInfo) as archive:
        for count, member in enumerate(archive, 1):
            total_bytes += member.size  # a sparse file is larger than its part of the archive
            _require_within_limits(count, total_bytes, subject, max_bytes)
            if member.isfile() and (file := archive.extractfile(member)):
                yield member.name, file.read()
            elif not member.isdir():
                raise _build_link_error(subject)


def _build_link_error(subject: str) -> BadInput:
    return BadInput(f"{subject} holds a link or a device", hint=_VENDOR_HINT)


def _require_within_limits(file_count: int, total_bytes: int, subject: str, max_bytes: int) -> None:
    if file_count > MAX_FILES or total_bytes > max_bytes:
        raise BadInput(
            f"{subject} is too large: it unpacks to more than {MAX_FILES:,} files or {max_bytes:,} bytes",
            hint=_VENDOR_HINT,
        )

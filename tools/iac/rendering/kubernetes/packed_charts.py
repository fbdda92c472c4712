"""Turns a subchart that is committed as an archive into one text, which is redacted like any other file."""

from __future__ import annotations

import gzip
import io
import re
import tarfile
import zlib
from posixpath import basename, dirname

from interlock.core.formats.archives import BoundedTarInfo
from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.tools.iac.rendering.basis.unknowns import prepare_redacted_file, replace_hidden_text

_MAX_UNPACKED_BYTES = 20_000_000
_MAX_MEMBERS = 5_000
_SEPARATOR = b"\n---\n# packed file: "
_MEMBER_NAME_PATTERN = re.compile(r"[\w .@+=,/-]{1,400}")


def is_packed_chart(path: str) -> bool:
    return path.endswith(".tgz") and basename(dirname(path)) == "charts"


def convert_archive_to_text(archive: bytes) -> bytes | None:
    """Return the text files of a chart, or None if the archive is damaged, too large or not a plain chart."""
    try:
        members = _read_members(archive)
    except tarfile.TarError, OSError, EOFError, zlib.error:
        return None
    return _join_members(members) or None


def split_archive_text(text: bytes) -> dict[str, bytes]:
    """Return the files by their path in the chart. There are none if `text` is not such a text."""
    if not text.startswith(_SEPARATOR):
        return {}
    parts = (part.partition(b"\n") for part in text.split(_SEPARATOR)[1:])
    return {name.decode(errors="replace"): content for name, _, content in parts}


def prepare_packed_files(path: str, redacted: bytes, original: bytes) -> bytes:
    """Prepare each file of a packed chart in its own language."""
    members = split_archive_text(redacted)
    if not members:
        return prepare_redacted_file(path, redacted)
    originals = split_archive_text(original)
    prepared_members = {
        name: prepare_redacted_file(name, members[name], originals.get(name)) for name in members
    }
    return replace_hidden_text(_join_members(prepared_members))


def _join_members(members: dict[str, bytes]) -> bytes:
    return b"".join(_SEPARATOR + name.encode() + b"\n" + content for name, content in members.items())


def _read_members(archive: bytes) -> dict[str, bytes]:
    unpacked = gzip.GzipFile(fileobj=io.BytesIO(archive)).read(_MAX_UNPACKED_BYTES + 1)
    if len(unpacked) > _MAX_UNPACKED_BYTES:
        raise tarfile.ReadError("it is too large")
    members = {}
    with tarfile.open(fileobj=io.BytesIO(unpacked), mode="r:", tarinfo=BoundedTarInfo) as tar:
        for count, member in enumerate(tar, 1):
            if member.isdir():
                continue
            name = member.name.partition("/")[2]
            is_plain_file = member.isreg() and not member.issparse()
            if count > _MAX_MEMBERS or not is_plain_file or not _is_plain_name(name):
                raise tarfile.ReadError("it is not a plain chart")
            content = unpacked[member.offset_data : member.offset_data + member.size]
            if _SEPARATOR in b"\n" + content + b"\n":
                raise tarfile.ReadError("a file imitates the separator")
            if _is_text(content) and not find_file_refusal_reason(name) and basename(name) != "README.md":
                members[name] = content
    return members


def _is_plain_name(name: str) -> bool:
    return bool(_MEMBER_NAME_PATTERN.fullmatch(name)) and not {"", ".", ".."} & set(name.split("/"))


def _is_text(content: bytes) -> bool:
    return b"\0" not in content and content.decode(errors="ignore").encode() == content

"""Writes a draft as a patch for `git apply` that holds no secret.

Threat: Git moves a hunk to the nearest place where it fits. After a colleague's edit, that can be another environment.
Guard: a patch repeats each edited file from its first line to its last, so it applies only to that version.

A file that is long, or holds addresses or carriage returns, gets a binary delta instead. It names the version by
its hash, and old bytes by offset (see `man gitformat-pack`). A guess can be tested against that hash, so a file with
a secret gets no patch of either kind.
"""

from __future__ import annotations

import hashlib
import zlib
from base64 import b85encode
from collections.abc import Iterator
from string import ascii_lowercase, ascii_uppercase

from interlock.core.drafts.model import EXECUTABLE_MODE, PLAIN_MODE, DraftFile
from interlock.core.redaction.markers import has_secret_marker
from interlock.index.chunks import RedactText
from interlock.tools.iac.drafts.editing.files import ChangedFile
from interlock.tools.iac.drafts.editing.lines import format_whole_file_hunk

_LINE_LENGTHS = ascii_uppercase + ascii_lowercase
_MAX_INSERTED_BYTES = 0x7F
_MAX_COPIED_BYTES = 0xFFFFFF


def format_file_patch(
    file: DraftFile, change: ChangedFile, redact: RedactText, commit: str = "", *, is_long: bool = False
) -> str | None:
    """Return one file's part of the patch, or None if the file has a secret.

    The length of `commit` tells which hash the repository uses.
    """
    header = f"diff --git a/{file.path} b/{file.path}\n{_format_mode_lines(file)}"
    if change.before == change.after:
        return header
    before = change.before or b""
    after = change.after or b""
    redacted_contents = (change.redacted_before, change.redacted_after)
    if any(has_secret_marker((content or b"").decode()) for content in redacted_contents):
        return None
    if redacted_contents == (change.before, change.after) and not (is_long and before):
        hunk = format_whole_file_hunk(before.decode(), after.decode())
        if hunk and redact(hunk) == hunk:
            return header + _format_file_names(file) + hunk
    algorithm = "sha256" if len(commit) == 64 else "sha1"
    header += (
        f"index {_compute_blob_id(change.before, algorithm)}..{_compute_blob_id(change.after, algorithm)}\n"
    )
    if not before or not after:
        return header + _format_binary_hunk("literal", after)
    return header + _format_binary_hunk("delta", b"".join(_iter_delta(file, len(before), len(after))))


def _format_file_names(file: DraftFile) -> str:
    old_name = "/dev/null" if file.operation == "add" else f"a/{file.path}"
    new_name = "/dev/null" if file.operation == "delete" else f"b/{file.path}"
    return f"--- {old_name}\n+++ {new_name}\n"


def _format_mode_lines(file: DraftFile) -> str:
    if file.operation == "add":
        return f"new file mode {file.mode or PLAIN_MODE}\n"
    if file.operation == "delete":
        return f"deleted file mode {PLAIN_MODE}\n"
    if file.mode is None:
        return ""
    old_mode = PLAIN_MODE if file.mode == EXECUTABLE_MODE else EXECUTABLE_MODE
    return f"old mode {old_mode}\nnew mode {file.mode}\n"


def _compute_blob_id(content: bytes | None, algorithm: str) -> str:
    if content is None:
        return "00" * hashlib.new(algorithm).digest_size
    return hashlib.new(algorithm, b"blob %d\0" % len(content) + content).hexdigest()


def _format_binary_hunk(method: str, payload: bytes) -> str:
    chunks = _split_bytes(zlib.compress(payload), len(_LINE_LENGTHS))
    lines = (f"{_LINE_LENGTHS[len(chunk) - 1]}{b85encode(chunk, pad=True).decode()}\n" for chunk in chunks)
    # Git needs the blank line. The last line keeps it from being trimmed when the patch is copied.
    return f"GIT binary patch\n{method} {len(payload)}\n{''.join(lines)}\n# end of file\n"


def _iter_delta(file: DraftFile, old_size: int, new_size: int) -> Iterator[bytes]:
    yield _encode_size(old_size) + _encode_size(new_size)
    position = 0
    for hunk in file.hunks:
        yield from _iter_copies(position, hunk.start)
        for chunk in _split_bytes(hunk.text.encode(), _MAX_INSERTED_BYTES):
            yield bytes([len(chunk)]) + chunk
        position = hunk.end
    yield from _iter_copies(position, old_size)


def _iter_copies(start: int, end: int) -> Iterator[bytes]:
    for offset in range(start, end, _MAX_COPIED_BYTES):
        yield (
            b"\xff"
            + offset.to_bytes(4, "little")
            + min(end - offset, _MAX_COPIED_BYTES).to_bytes(3, "little")
        )


def _encode_size(size: int) -> bytes:
    if size < 0x80:
        return bytes([size])
    return bytes([size & 0x7F | 0x80]) + _encode_size(size >> 7)


def _split_bytes(content: bytes, size: int) -> list[bytes]:
    return [content[start : start + size] for start in range(0, len(content), size)]

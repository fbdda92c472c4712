"""Writes a draft as a patch for `git apply` that holds no secret.

A text patch repeats the old lines around an edit. Where those hold addresses or carriage returns, the file
gets a binary delta instead, which refers to old bytes only by offset (see `man gitformat-pack`). Git demands the
file's hash for a delta, against which a guess can be tested. So a file with a secret gets only hunks of visible lines.

An MCP client gets no patch if a file with a secret was committed with CRLF line endings.
"""

from __future__ import annotations

import hashlib
import zlib
from base64 import b85encode
from collections.abc import Iterator
from functools import partial
from itertools import zip_longest
from string import ascii_lowercase, ascii_uppercase

from interlock.core.drafts.model import EXECUTABLE_MODE, PLAIN_MODE, DraftFile
from interlock.core.redaction.markers import has_secret_marker
from interlock.index.chunks import RedactText
from interlock.tools.iac.drafts.editing.files import ChangedFile
from interlock.tools.iac.drafts.editing.hunk_places import iter_safe_contexts
from interlock.tools.iac.drafts.editing.lines import format_hunks, list_line_changes, split_lines

_LINE_LENGTHS = ascii_uppercase + ascii_lowercase
_MAX_INSERTED_BYTES = 0x7F
_MAX_COPIED_BYTES = 0xFFFFFF


def format_file_patch(
    file: DraftFile, change: ChangedFile, redact: RedactText, commit: str = ""
) -> str | None:
    """Return one file's part of the patch, or None if it would reveal a hidden value.

    The length of `commit` tells which hash the repository uses.
    """
    header = f"diff --git a/{file.path} b/{file.path}\n{_format_mode_lines(file)}"
    if change.before == change.after:
        return header
    before = change.before or b""
    after = change.after or b""
    has_secret = any(
        has_secret_marker((text or b"").decode()) for text in (change.redacted_before, change.redacted_after)
    )
    hunks = _format_visible_hunks(change, redact, has_secret=has_secret)
    if hunks:
        return header + _format_file_names(file) + hunks
    if has_secret:
        return None
    algorithm = "sha256" if len(commit) == 64 else "sha1"
    header += (
        f"index {_compute_blob_id(change.before, algorithm)}..{_compute_blob_id(change.after, algorithm)}\n"
    )
    if not before or not after:
        return header + _format_binary_hunk("literal", after)
    return header + _format_binary_hunk("delta", b"".join(_iter_delta(file, len(before), len(after))))


def _format_visible_hunks(change: ChangedFile, redact: RedactText, *, has_secret: bool) -> str:
    """Return hunks that show no hidden line and fit only one place, or '' if there are none.

    Only a file with a secret gets hunks that are cut short, because it cannot get a binary delta.
    """
    if not change.build_diff().diff:
        return ""
    old_lines = split_lines((change.before or b"").decode())
    new_lines = split_lines((change.after or b"").decode())
    hidden_indexes = _find_hidden_indexes(old_lines, change.redacted_before)
    new_hidden_indexes = _find_hidden_indexes(new_lines, change.redacted_after)
    changes = list_line_changes(old_lines, new_lines)
    for start, end, new_start, new_end in changes:
        if hidden_indexes & {*range(start, end)} or new_hidden_indexes & {*range(new_start, new_end)}:
            return ""
    format_with_context = partial(format_hunks, old_lines, new_lines, changes)
    hunks = ""
    for context in iter_safe_contexts(old_lines, changes, hidden_indexes):
        hunks = format_with_context(context, hidden_indexes)
        if has_secret and redact(hunks) == hunks.replace("\r\n", "\n"):
            return hunks
        if redact(hunks) == hunks == format_with_context(context):
            return hunks
    return hunks if has_secret else ""


def _find_hidden_indexes(lines: list[str], redacted: bytes | None) -> set[int]:
    redacted_lines = split_lines((redacted or b"").decode())
    pairs = enumerate(zip_longest(lines, redacted_lines, fillvalue=""))
    return {index for index, (line, redacted_line) in pairs if line.replace("\r\n", "\n") != redacted_line}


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

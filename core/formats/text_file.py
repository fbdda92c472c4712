"""Reads text files as people, editors and Windows programs save them.

A file is either decoded with the right encoding or rejected with the cause. `read_text_file` reads a whole
file, `decode_text` decodes bytes in memory, and `detect_encoding` is for code that reads streams.

A byte-order mark decides the encoding. Without one, the text is UTF-8, or UTF-16 if most characters contain a
zero byte. No program can tell legacy code pages apart, so such a file is rejected instead of guessed.
"""

from __future__ import annotations

import codecs
import io
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

from interlock.core.errors import BadInput

MAX_FILE_BYTES = 16_000_000
ENCODING_SAMPLE_BYTES = 4096
_BYTE_ORDER_MARKS = (
    (codecs.BOM_UTF8, "utf-8-sig"),
    (codecs.BOM_UTF32_LE, "utf-32"),  # starts with the UTF-16 mark, so it must come first
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)
_CARRIAGE_RETURN_PATTERN = re.compile("\r\n?")
SAVE_AS_UTF8_HINT = "save the file again as UTF-8; in Windows, 'ANSI' is a legacy code page"


def read_text_file(
    path: Path, description: str = "the file", *, max_bytes: int = MAX_FILE_BYTES, may_be_empty: bool = False
) -> str:
    """Read the text of a file or pipe, without its byte-order mark and with Unix line endings.

    `description` names the file in messages, for example "the kubeconfig". A file larger than `max_bytes` is
    rejected before it is read. Set `may_be_empty` to accept a file without text, where that has a meaning.

    Raises BadInput with a message that names the file and the cause.
    """
    display_name = f"{description} {path}"
    try:
        with path.open("rb") as file:
            if os.fstat(file.fileno()).st_size > max_bytes:  # the size is zero for a pipe
                raise _build_file_too_large_error(display_name, max_bytes)
            return read_text_stream(file, display_name, max_bytes=max_bytes, may_be_empty=may_be_empty)
    except OSError as error:
        raise BadInput(f"cannot read {display_name}: {error.strerror}") from None


def iter_text_lines(path: Path, description: str, *, max_bytes: int) -> Iterator[str]:
    """Yield the lines of a large file one by one. A byte that cannot be decoded becomes U+FFFD.

    Raises BadInput if the file cannot be read or is too large.
    """
    display_name = f"{description} {path}"
    try:
        with path.open("rb") as file:
            if os.fstat(file.fileno()).st_size > max_bytes:
                raise _build_file_too_large_error(display_name, max_bytes)
            encoding = detect_encoding(file.peek(ENCODING_SAMPLE_BYTES)[:ENCODING_SAMPLE_BYTES])
            with io.TextIOWrapper(file, encoding, errors="replace") as lines:
                yield from lines
    except OSError as error:
        raise BadInput(f"cannot read {display_name}: {error.strerror}") from None


def read_text_stream(
    file: BinaryIO, display_name: str, *, max_bytes: int = MAX_FILE_BYTES, may_be_empty: bool = False
) -> str:
    """Read the text of an open file in the same way as `read_text_file`.

    Messages refer to the file as `display_name`.

    Raises BadInput with a message that names the cause.
    """
    raw_bytes = file.read(max_bytes + 1)
    if len(raw_bytes) > max_bytes:
        raise _build_file_too_large_error(display_name, max_bytes)
    text = _CARRIAGE_RETURN_PATTERN.sub("\n", decode_text(raw_bytes, display_name))
    if not may_be_empty and not text.strip():
        raise BadInput(f"{display_name} is empty")
    return text


def _build_file_too_large_error(display_name: str, max_bytes: int) -> BadInput:
    return BadInput(
        f"{display_name} is too large: more than {max_bytes:,} bytes",
        hint="check that this is the right file",
    )


def decode_text(raw_bytes: bytes, display_name: str) -> str:
    """Decode bytes to text and remove the byte-order mark. Messages refer to the text as `display_name`.

    Raises BadInput if the bytes use a legacy code page or are not text.
    """
    encoding = detect_encoding(raw_bytes[:ENCODING_SAMPLE_BYTES])
    try:
        text = raw_bytes.decode(encoding)
    except UnicodeDecodeError as error:
        if not encoding.startswith("utf-8"):
            raise BadInput(
                f"{display_name} is not valid {encoding.upper()}: {error.reason}", hint=SAVE_AS_UTF8_HINT
            ) from None
        line_number = error.object.count(b"\n", 0, error.start) + 1
        invalid_byte = error.object[error.start]
        raise BadInput(
            f"{display_name} is not UTF-8: line {line_number} has the byte 0x{invalid_byte:02X}",
            hint=SAVE_AS_UTF8_HINT,
        ) from None
    if "\0" in text:
        raise BadInput(f"{display_name} is not text: it has NUL characters")
    return text.removeprefix("\ufeff")


def detect_encoding(first_bytes: bytes) -> str:
    """Return the name of the Python codec for text that starts with `first_bytes`.

    Return "utf-8" if the encoding is unclear. chardet, charset-normalizer and `json.detect_encoding` can take
    ASCII with a stray NUL for UTF-16, which would hide its secrets from the redactor.
    """
    for byte_order_mark, encoding in _BYTE_ORDER_MARKS:
        if first_bytes.startswith(byte_order_mark):
            return encoding
    # An ASCII character has a zero byte after it in little-endian UTF-16, and before it in big-endian.
    even_zero_count, odd_zero_count = first_bytes[0::2].count(0), first_bytes[1::2].count(0)
    lower_count, higher_count = sorted((even_zero_count, odd_zero_count))
    # A single byte is not UTF-16. Neither is text in which fewer than half of the characters are ASCII.
    if len(first_bytes) < 2 or higher_count * 4 < len(first_bytes) or lower_count * 4 > higher_count:
        return "utf-8"
    return "utf-16-le" if odd_zero_count > even_zero_count else "utf-16-be"


def read_modification_time(file: Path) -> float:
    """Return the time at which a file was last written, or 0 if the file is not accessible."""
    try:
        return file.stat().st_mtime
    except OSError:
        return 0.0

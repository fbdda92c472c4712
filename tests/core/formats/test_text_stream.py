"""Long and damaged text is read on, in any encoding, and what could not be read is said."""

from __future__ import annotations

import codecs
import io
import os

import pytest

from interlock.core.formats.text_stream import convert_to_utf8, decode_text_with_warning, wrap_as_utf8_stream

LINES = [f"{number} Müller 東京 😀 \u2028 end\r\n" for number in range(20_000)]
TEXT = "".join(LINES)
SAVED = {
    "utf-8": TEXT.encode(),
    "utf-8 with a mark": codecs.BOM_UTF8 + TEXT.encode(),
    "powershell 5": codecs.BOM_UTF16_LE + TEXT.encode("utf-16-le"),
    "utf-16 without a mark": TEXT.encode("utf-16-be"),
}


@pytest.mark.parametrize("program", SAVED)
def test_a_long_stream_has_the_same_lines_however_it_was_saved(program: str) -> None:
    stream = wrap_as_utf8_stream(io.BufferedReader(io.BytesIO(SAVED[program])))
    assert [line.decode() for line in stream] == LINES


@pytest.mark.parametrize("program", SAVED)
def test_bytes_become_utf8_without_a_mark(program: str) -> None:
    assert convert_to_utf8(SAVED[program]) == TEXT.encode()
    assert decode_text_with_warning(SAVED[program]) == (TEXT, "")


def test_a_line_of_a_pipe_is_read_before_the_pipe_ends() -> None:
    read_end, write_end = os.pipe()
    os.write(write_end, codecs.BOM_UTF16_LE + "first\n".encode("utf-16-le"))
    with os.fdopen(read_end, "rb") as pipe, os.fdopen(write_end, "wb"):
        assert wrap_as_utf8_stream(pipe).readline() == b"first\n"


def test_an_unreadable_character_is_shown_and_said() -> None:
    assert decode_text_with_warning(b"M\xfcller") == (
        "M\ufffdller",
        "not UTF-8 (byte 1); unreadable characters are shown as \ufffd",
    )


@pytest.mark.parametrize("damage", [b"\0", b"\0" * 5000, b"\xff\0", b"\1\0\0\0\0\0\0?"], ids=len)
@pytest.mark.parametrize("position", [0, 1, 9, 14])
def test_stray_bytes_never_make_a_log_another_encoding(damage: bytes, position: int) -> None:
    """Read as UTF-16, the secret would pass the redactor as Chinese characters."""
    first_line = b"\x1b[31mstarted\x1b[0m\n"
    log = first_line[:position] + damage + first_line[position:] + b"password=oyster-limpet\n"
    assert decode_text_with_warning(log)[0].endswith("password=oyster-limpet\n")
    assert wrap_as_utf8_stream(io.BytesIO(log)).read() == log

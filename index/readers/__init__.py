"""Converts the bytes of a file to text.

If a reader cannot extract text, it reports the reason. The extracted text is as untrusted as the file.
"""

from __future__ import annotations

import re
import unicodedata
from dataclasses import dataclass

from interlock.core.formats.text_stream import decode_text_with_warning

REFLOW_NOTE = "lines are those of its text, not of the file"
# Only these are replaced. NFKC for all text would turn 10² into 102.
_TYPOGRAPHY_TABLE = {
    **{ligature: unicodedata.normalize("NFKC", chr(ligature)) for ligature in range(0xFB00, 0xFB07)},
    **dict.fromkeys((0xA0, *range(0x2000, 0x200B), 0x202F), " "),
    **dict.fromkeys((0x2010, 0x2011), "-"),
    **dict.fromkeys((0xAD, 0x200B, 0x2060, 0xFEFF), ""),
}


@dataclass(frozen=True, slots=True)
class ExtractedText:
    r"""The text of a file with `\n` line endings, or None if it has no text.

    `note` explains why there is none, or which part was omitted.
    """

    text: str | None
    note: str = ""


def decode_plain_text(raw: bytes) -> ExtractedText:
    """Decode a text file in any encoding that can be detected. A binary file gives no text."""
    text, remark = decode_text_with_warning(raw)
    if "\0" in text:
        return ExtractedText(None, "not read: binary")
    text = text.replace("\r\n", "\n")
    has_bare_return_line_ends = text.count("\r") > text.count("\n")
    return ExtractedText(text.replace("\r", "\n") if has_bare_return_line_ends else text, remark)


def normalize_typography(text: str) -> str:
    """Replace ligatures, special spaces and special hyphens with what a person would type."""
    return text if text.isascii() else unicodedata.normalize("NFC", text.translate(_TYPOGRAPHY_TABLE))


def wrap_in_code_fence(code: str, language: str = "") -> list[str]:
    """Return the lines of a Markdown code block. The fence is long enough that the code cannot close it."""
    fence = "`" * max([3, *(len(backtick_run) + 1 for backtick_run in re.findall("`+", code))])
    return [fence + language, *code.split("\n"), fence]

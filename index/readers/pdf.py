"""Extracts the text of a PDF, with a heading `Page N` above each page.

Threat: a file that is built to crash or hang the reader, or to exhaust its memory. Mechanism: the file is
parsed in a separate process with limits on time, memory, pages and output. That process gets the bytes on
standard input. Guarantee: any failure there becomes only a note in the result.

A PDF holds positions, not structure: rows and indentation are kept with spaces, and a line through text is not
seen. Scanned pages (there is no text recognition) and encrypted files are not supported.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Sequence
from textwrap import dedent
from typing import TYPE_CHECKING

from interlock.core.errors import InterlockError, Unreachable
from interlock.core.process import run
from interlock.index.chunks import Block, Outline
from interlock.index.readers import ExtractedText, normalize_typography
from interlock.index.splitting.spans import split_and_trim_blocks

if TYPE_CHECKING:
    from pypdf import PageObject

MAX_BYTES = 32 * 1024 * 1024
MAX_PAGES = 400
MAX_TEXT_BYTES = 4 * 1024 * 1024
TIMEOUT_SECONDS = 30.0
_MAX_MEMORY_BYTES = 1_500_000_000
_MAX_LAYOUT_PAGES = 50  # the layout takes a second pass, and a long file must still end in time
_REFUSED_EXIT_CODE = 3
_MAX_BLOCK_LINES = 40
_MIN_PROSE_LINE_CHARS = 25
_WORD_PATTERN = re.compile(r"[\w/-]+")
_PAGE_HEADING_PATTERN = re.compile(r"# (Page \d+)")


def extract_pdf_text(raw: bytes) -> ExtractedText:
    """Extract the text of a PDF in a subprocess. If that fails, the result has only a note with the reason."""
    if b"%PDF-" not in raw[:1024]:
        return ExtractedText(None, "not read: not a PDF")
    try:
        # Without -P, Python imports modules from the current folder, which may be anyone's repository.
        completed_process = run(
            [sys.executable, "-P", "-m", __name__], given=raw, seconds=TIMEOUT_SECONDS, limit=MAX_TEXT_BYTES
        )
    except Unreachable:
        return ExtractedText(None, f"not read: its text could not be had within {TIMEOUT_SECONDS:g} s")
    except InterlockError as error:
        return ExtractedText(None, f"not read: {error.message}")
    if completed_process.code == _REFUSED_EXIT_CODE:
        return ExtractedText(
            None, f"not read: {completed_process.err.decode(errors='replace').strip()[:200]}"
        )
    if completed_process.code != 0:
        return ExtractedText(None, "not read: a broken PDF")
    text = completed_process.out.decode("utf-8", "replace").replace("\0", "\ufffd")
    stderr_note = completed_process.err.decode("utf-8", "replace").strip()[:200]
    truncation_note = (
        f"more than {MAX_TEXT_BYTES // 1024 // 1024} MB of text; the rest was not read"
        if completed_process.cut
        else ""
    )
    return ExtractedText(text, "; ".join(part for part in (stderr_note, truncation_note) if part))


def split_pdf_pages(lines: Sequence[str]) -> Outline:
    """Split the text of a PDF into blocks of at most `_MAX_BLOCK_LINES` lines, each labelled with its page."""
    pages = [
        (line_number, heading[1])
        for line_number, line in enumerate(lines, start=1)
        if (heading := _PAGE_HEADING_PATTERN.fullmatch(line))
    ]
    ends = [*(start - 1 for start, _ in pages[1:]), len(lines)]
    blocks = [
        Block(start, end, heading_path=(page_label,))
        for (start, page_label), end in zip(pages, ends, strict=False)
    ]
    return Outline(split_and_trim_blocks(lines, blocks or [Block(1, len(lines))], max_lines=_MAX_BLOCK_LINES))


def _convert_stdin_pdf_to_text() -> int:
    """Read a PDF from standard input, write its text to standard output, and return the exit code.

    Problems are reported on standard error.
    """
    import io
    import resource

    if sys.platform != "darwin":  # macOS rejects this limit; the timeout still applies
        ceiling = resource.getrlimit(resource.RLIMIT_AS)[1]
        limit = _MAX_MEMORY_BYTES if ceiling == resource.RLIM_INFINITY else min(_MAX_MEMORY_BYTES, ceiling)
        resource.setrlimit(resource.RLIMIT_AS, (limit, limit))
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    import logging

    from pypdf import PdfReader

    logging.disable(logging.CRITICAL)
    document = PdfReader(io.BytesIO(sys.stdin.buffer.read()))
    if document.is_encrypted:
        sys.stderr.write("encrypted")
        return _REFUSED_EXIT_CODE
    page_count = len(document.pages)
    page_texts = [
        _extract_page_text(document.pages[page_index], tries_layout=page_index < _MAX_LAYOUT_PAGES)
        for page_index in range(min(page_count, MAX_PAGES))
    ]
    if not any(text.strip() for text in page_texts):
        sys.stderr.write("holds no text (scanned pages?)")
        return _REFUSED_EXIT_CODE
    if page_count > MAX_PAGES:
        sys.stderr.write(f"only the first {MAX_PAGES} of {page_count} pages were read")
    sys.stdout.buffer.write(_join_pages_with_headings(page_texts).encode("utf-8", "replace"))
    return 0


def _extract_page_text(page: PageObject, *, tries_layout: bool) -> str:
    """Return a page with its layout, unless that changes the words or their order, as with columns of prose."""
    plain_text = normalize_typography(page.extract_text())
    if not tries_layout:
        return plain_text
    try:
        layout_text = normalize_typography(page.extract_text(extraction_mode="layout"))
    except Exception:  # pypdf calls this mode experimental
        return plain_text
    if not _has_same_reading(plain_text, layout_text):
        return plain_text
    return re.sub(r"\n{3,}", "\n\n", dedent(layout_text)).strip("\n")


def _has_same_reading(plain_text: str, layout_text: str) -> bool:
    """Return whether the words are equal and the long lines keep their order. Cells and page numbers may move."""
    if sorted(_WORD_PATTERN.findall(plain_text)) != sorted(_WORD_PATTERN.findall(layout_text)):
        return False
    layout_characters = "".join(layout_text.split())
    position = 0
    for line in plain_text.splitlines():
        characters = "".join(line.split())
        if len(characters) >= _MIN_PROSE_LINE_CHARS:
            position = layout_characters.find(characters, position)
            if position < 0:
                return False
    return True


def _join_pages_with_headings(page_texts: Sequence[str]) -> str:
    pages = (
        f"# Page {page_number}\n\n{_escape_heading_lines(text)}"
        for page_number, text in enumerate(page_texts, start=1)
        if text.strip()
    )
    return "\n\n".join(pages) + "\n"


def _escape_heading_lines(text: str) -> str:
    lines = (line.rstrip() for line in text.replace("\r", "\n").split("\n"))
    return "\n".join(f" {line}" if line.startswith("#") else line for line in lines)


if __name__ == "__main__":
    sys.exit(_convert_stdin_pdf_to_text())

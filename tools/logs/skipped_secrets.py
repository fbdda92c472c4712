"""Learns the secrets that the skipped lines of a file name.

Threat: one line names a secret, and another has only its bare copy. A prefilter passes the second line alone.
Mechanism: the lines around each hit are scanned in bulk. They are parsed first, unless their layout is simple.
Guarantee: a hit hides the copies of the secrets that are named within `BATCH_LINES` lines of it.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property

from interlock.core.redaction.engine import compile_re2_pattern
from interlock.tools.logs.backend import LineFilter, LogLine
from interlock.tools.logs.line_queue import BATCH_LINES
from interlock.tools.logs.lines import MESSAGE_KEYS, parse_log_line
from interlock.tools.logs.neighbours import WIDE_GAP

_CHUNK_LINES = 2 * BATCH_LINES
_SIMPLE_ROWS_REGEX = r'(?:(?:[\d:.,TZ +-]*(?:DEBUG|INFO|WARN|WARNING|ERROR) .*|\{"[^{\\\n]*)?(?:\n|$))*'
"""Each line has only a time before its level, or is flat JSON without an escape."""
_ROW_START = r"""[\s#'<|}\]-]|[\w.*-]+(?:[:,;|]| +[=|])"""
_WRAPPED_ROW_REGEX = rf'"(?:{"|".join(MESSAGE_KEYS)})": ?"(?:{_ROW_START})'


class SkippedSecrets:
    """Serves one block of whole lines. `contents` are the bytes before it, its own and those after it."""

    def __init__(self, line_filter: LineFilter, contents: Sequence[bytes]) -> None:
        self._line_filter = line_filter
        self._contents = contents
        self._spellings_by_chunk: dict[int, set[str]] = {}
        if line_filter.learns_without_hit:
            for chunk_number in range(len(self._rows) // _CHUNK_LINES + 1):
                self._learn_chunk(chunk_number)

    def list_copies(self, row_index: int, line: LogLine) -> list[str]:
        """List the spellings of nearby secrets that the line at this index of the block has."""
        chunk_number = row_index // _CHUNK_LINES
        spellings = self._learn_chunk(chunk_number) | self._learn_chunk(chunk_number + 1)
        if not spellings:
            return []
        text = " ".join([line.text, line.service, line.host, *line.tags])
        return [spelling for spelling in spellings if spelling in text]

    @cached_property
    def _rows(self) -> list[bytes]:
        """The block's rows start at the index `BATCH_LINES`."""
        previous_content, content, next_content = self._contents
        previous_rows = [b""] * BATCH_LINES + previous_content.rsplit(b"\n", BATCH_LINES + 1)[:-1]
        own_rows = content.removesuffix(b"\n").split(b"\n")
        next_rows = next_content.split(b"\n", BATCH_LINES)
        return [*previous_rows[-BATCH_LINES:], *own_rows, *next_rows[:BATCH_LINES]]

    def _learn_chunk(self, chunk_number: int) -> set[str]:
        """The chunks overlap, so that a name and its value are together in one of them."""
        if chunk_number not in self._spellings_by_chunk:
            start = chunk_number * _CHUNK_LINES
            content = b"\n".join(self._rows[max(start - WIDE_GAP, 0) : start + _CHUNK_LINES])
            self._spellings_by_chunk[chunk_number] = self._line_filter.learn_secrets(_unwrap_rows(content))
        return self._spellings_by_chunk[chunk_number]


def _unwrap_rows(content: bytes) -> str:
    text = content.decode(errors="replace")
    has_simple_rows = compile_re2_pattern(_SIMPLE_ROWS_REGEX).fullmatch(content)
    if has_simple_rows and not compile_re2_pattern(_WRAPPED_ROW_REGEX).search(content):
        return text
    rows = [row.rstrip("\r") for row in text.split("\n") if row]
    return "\n".join(parse_log_line(row).to_log_line("", 0).text for row in rows)

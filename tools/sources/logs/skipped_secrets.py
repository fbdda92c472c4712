"""Learns the secrets that the skipped lines of a file name.

Threat: one line names a secret, and another has only its bare copy. A prefilter passes the second line alone.
Mechanism: the lines around each hit are scanned in bulk. They are parsed first, unless their layout is simple.
Guarantee: a hit hides the copies of the secrets that are named within `BATCH_LINES` lines of it.
Limit: in a run of many hits, one that is only counted and that matches by plain or short words gets no scan.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache, cached_property

from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.names import SURE_NAME_REGEX
from interlock.tools.sources.logs.backend import LineFilter, LogLine, LogQuery
from interlock.tools.sources.logs.line_queue import BATCH_LINES, list_secret_copies
from interlock.tools.sources.logs.lines import MESSAGE_KEYS, parse_log_line
from interlock.tools.sources.logs.neighbours import WIDE_GAP

_CHUNK_LINES = 2 * BATCH_LINES
_SIMPLE_ROWS_REGEX = r'(?:(?:[\d:.,TZ +-]*(?:DEBUG|INFO|WARN|WARNING|ERROR) .*|\{"[^{\\\n]*)?(?:\n|$))*'
"""Each line has only a time before its level, or is flat JSON without an escape."""
_ROW_START = r"""[\s#'<|}\]-]|[\w.*-]+(?:[:,;|]| +[=|])"""
_WRAPPED_ROW_REGEX = rf'"(?:{"|".join(MESSAGE_KEYS)})": ?"(?:{_ROW_START})'
_UNSURE_ROW_REGEX = (
    rf'{_WRAPPED_ROW_REGEX}|{SURE_NAME_REGEX}|[\\\x1b]|\["|""[^,}}]|\d:\d\d:\d\d[.\dZ+:-]*[,;]\D'
)
"""Parsing can reveal a secret near a secret's name, an escape, a list of texts or a cell of CSV."""
_MAX_HELD_BLOCKS = 16
CopyLister = Callable[[LogLine], list[str]]


class SkippedSecrets:
    """Serves one search. It puts off the scan around a hit, if many hits follow and no secret decides the match."""

    def __init__(self, line_filter: LineFilter, query: LogQuery) -> None:
        self._line_filter = line_filter
        self._query = query
        self._shows_plain_lines = not (query.take_line or query.max_message_length or query.merges_traces)
        self._block: _BlockSecrets | None = None
        self._lines_before = 0
        self._is_first_block = True
        self._hit_count = self._recent_hit_count = 0
        self._has_dense_hits = False

    def start_block(self, contents: Sequence[bytes], lines_before: int) -> None:
        self._block = _BlockSecrets(self._line_filter, contents)
        self._lines_before = lines_before
        # A hit that waits for its scan keeps its chunks in memory, until newer hits replace it.
        self._has_dense_hits = self._recent_hit_count * _MAX_HELD_BLOCKS >= self._query.limit
        self._recent_hit_count //= 2
        if self._line_filter.learns_without_hit and (self._is_first_block or self._query.redacts_every_line):
            self._block.learn_all_chunks()
        self._is_first_block = False

    def try_skip_block(self, min_hit_count: int) -> bool:
        """Succeed if no line in or around the block can teach a secret."""
        if self._block is None or self._block.may_name_secret():
            return False
        self._recent_hit_count = min_hit_count  # a higher count would put off later scans
        return True

    def end_file(self) -> None:
        self._block = None

    def learn_around_lines(self, line_numbers: Sequence[int]) -> set[str]:
        """Return the spellings of the secrets that are named around these lines of the block."""
        if self._block is None:
            return set()
        return self._block.learn_around_rows([number - self._lines_before - 1 for number in line_numbers])

    def examine_line(self, line: LogLine) -> tuple[list[str], CopyLister | None]:
        """Return the copies to hide now, or else the function that lists them if the line is shown."""
        if self._block is None:
            return [], None
        self._hit_count += 1
        self._recent_hit_count += 1
        list_copies = self._block.build_copy_lister(max(line.line_no - self._lines_before - 1, 0))
        if not (self._line_filter.has_criteria or self._query.max_message_length):
            return [], list_copies
        has_many_hits = self._has_dense_hits and self._hit_count > self._query.limit
        if has_many_hits and self._shows_plain_lines and self._line_filter.is_decided_by_plain_words(line):
            return [], list_copies
        return list_copies(line), None


class _BlockSecrets:
    """Serves one block of whole lines. `contents` are the bytes before it, its own and those after it."""

    def __init__(self, line_filter: LineFilter, contents: Sequence[bytes]) -> None:
        self._line_filter = line_filter
        self._contents = contents
        self._scans_by_chunk: dict[int, Callable[[], set[str]]] = {}

    def may_name_secret(self) -> bool:
        content = b"\n".join(self._rows)
        needs_parsing = not _has_simple_rows(content, _UNSURE_ROW_REGEX)
        return needs_parsing or self._line_filter.has_plain_secret(content.decode(errors="replace"))

    def learn_all_chunks(self) -> None:
        for chunk_number in range(len(self._rows) // _CHUNK_LINES + 1):
            self._prepare_scan(chunk_number)()

    def learn_around_rows(self, row_indexes: Sequence[int]) -> set[str]:
        chunk_numbers = {index // _CHUNK_LINES for index in row_indexes}
        chunk_numbers |= {number + 1 for number in chunk_numbers}
        return set().union(*(self._prepare_scan(number)() for number in sorted(chunk_numbers)))

    def build_copy_lister(self, row_index: int) -> CopyLister:
        """The function holds only the two chunks around this row, and scans them at its first call."""
        chunk_number = row_index // _CHUNK_LINES
        scan_chunk = self._prepare_scan(chunk_number)
        scan_next_chunk = self._prepare_scan(chunk_number + 1)
        return lambda line: list_secret_copies(line, scan_chunk() | scan_next_chunk())

    @cached_property
    def _rows(self) -> list[bytes]:
        """The block's rows start at the index `BATCH_LINES`."""
        previous_content, content, next_content = self._contents
        previous_rows = [b""] * BATCH_LINES + previous_content.rsplit(b"\n", BATCH_LINES + 1)[:-1]
        own_rows = content.removesuffix(b"\n").split(b"\n")
        next_rows = next_content.split(b"\n", BATCH_LINES)
        return [*previous_rows[-BATCH_LINES:], *own_rows, *next_rows[:BATCH_LINES]]

    def _prepare_scan(self, chunk_number: int) -> Callable[[], set[str]]:
        """The chunks overlap, so that a name and its value are together in one of them."""
        if chunk_number not in self._scans_by_chunk:
            start = chunk_number * _CHUNK_LINES
            content = b"\n".join(self._rows[max(start - WIDE_GAP, 0) : start + _CHUNK_LINES])
            learn_secrets = self._line_filter.learn_secrets
            self._scans_by_chunk[chunk_number] = cache(lambda: learn_secrets(_unwrap_rows(content)))
        return self._scans_by_chunk[chunk_number]


def _has_simple_rows(content: bytes, exception_regex: str) -> bool:
    is_flat = compile_re2_pattern(_SIMPLE_ROWS_REGEX).fullmatch(content) is not None
    return is_flat and not compile_re2_pattern(exception_regex).search(content)


def _unwrap_rows(content: bytes) -> str:
    text = content.decode(errors="replace")
    if _has_simple_rows(content, _WRAPPED_ROW_REGEX):
        return text
    rows = [row.rstrip("\r") for row in text.split("\n") if row]
    return "\n".join(parse_log_line(row).to_log_line("", 0).text for row in rows)

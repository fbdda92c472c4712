"""Scans a log file in blocks of bytes for the lines that may match a query.

Parsing is the main cost of a search. A megabyte of lines takes 100 ms to parse and a few milliseconds to
scan. So only lines that contain the search terms are parsed. For a query without filters, only the newest
lines and those at the edges of the window are parsed.

Guarantee: the counts and lines are the same as from parsing every line, if lines are at most
`MAX_TIME_DISORDER` out of order. Memory use is a few blocks. Beyond `max_counted` matches, a block that
names no secret can be skipped. Its newest line is then taken to be its last.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from io import BufferedReader
from itertools import chain, count, islice, pairwise, tee

from interlock.core.evidence.gaps import report_partial_read
from interlock.core.redaction.engine import BytePattern, compile_re2_pattern
from interlock.tools.sources.logs.backend import LogLine, LogQuery
from interlock.tools.sources.logs.blocks import (
    BLOCK_BYTES,
    MAX_LINE_BYTES,
    find_longest_unescaped_substring,
    iter_matching_block_lines,
)
from interlock.tools.sources.logs.flat_records import LineParser
from interlock.tools.sources.logs.formats import is_partial_line, rejoin_split_lines
from interlock.tools.sources.logs.jsonl import LineCollector
from interlock.tools.sources.logs.levels import build_level_prefilter_regex
from interlock.tools.sources.logs.line_queue import BATCH_LINES
from interlock.tools.sources.logs.match import can_show_line
from interlock.tools.sources.logs.multiline import (
    MultilineRecord,
    can_continue_record,
    is_mostly_without_levels,
)
from interlock.tools.sources.logs.neighbours import MAX_NEIGHBOURS, NARROW_GAP, can_be_row, count_neighbours

MAX_TIME_DISORDER = timedelta(minutes=5)
"""How far out of time order the lines of one file may be."""
_EDGE_BYTES = BLOCK_BYTES // 16
"""Number of bytes at each end of a block that are searched for a line with a time."""
_MAX_UNDATED_ROWS = 200
"""Maximum number of consecutive lines without a time, such as the rows of a stack trace."""
_HIT_SAMPLE_BYTES, _MIN_SAMPLE_HITS = BLOCK_BYTES // 8, 64
"""With fewer hits, parsing them costs less than scanning their block for secrets."""
_LINES_AFTER_FAILED_BATCH = 4 * BATCH_LINES
"""A log with a secret in every batch would otherwise be parsed twice."""


@dataclass(frozen=True)
class _Block:
    """A block of whole lines from a file, with the number of lines before it."""

    content: bytes
    lines_before: int
    line_count: int
    next_content: bytes = b""


class FileScan:
    """A single search through one log file."""

    def __init__(self, collector: LineCollector, path: str, parse_line: LineParser) -> None:
        self._collector = collector
        self._parse_line = parse_line
        self._path = path
        query = collector.query
        self._prefilter = _compile_line_prefilter(query, path)
        self._last_parsed_number = self._needed_count = self._document_stop_number = 0
        self._previous_block = b""
        self._hit_record: MultilineRecord | None = None
        criteria = query.has_content_filter, query.level, query.service, query.workload, query.namespace
        self._matches_all_lines = (
            not any((*criteria, query.labels, query.take_line)) and collector.may_see is None
        )
        line_tests = query.criteria.text, query.criteria.regex, query.level, query.labels, self._prefilter
        self._takes_plain_lines = query.take_plain_lines is not None and not any(line_tests)

    def run(self, file: BufferedReader, lines_before: int, should_continue: Callable[[int], bool]) -> None:
        """Search the file from its current position.

        `should_continue` is called after each block with the number of the block's last line.
        """
        pending_blocks: deque[_Block] = deque()
        pending_line_count = 0
        self._last_parsed_number = lines_before
        for block in _link_blocks(_iter_file_blocks(file, lines_before)):
            if block.lines_before == lines_before:
                self._sample_first_block(block)
                self._report_unsplit_lines(block)
            pending_blocks.append(block)
            pending_line_count += block.line_count
            # If every line matches, the newest lines are shown. Hold their blocks back for parsing, since
            # older blocks may only be counted.
            while pending_blocks and (
                not self._matches_all_lines
                or pending_line_count - pending_blocks[0].line_count >= self._collector.query.limit
            ):
                pending_line_count -= pending_blocks[0].line_count
                self._count_or_parse_block(pending_blocks.popleft(), may_be_shown=not self._matches_all_lines)
            if not should_continue(block.lines_before + block.line_count):
                break
        for block in pending_blocks:
            self._count_or_parse_block(block, may_be_shown=True)

    def _sample_first_block(self, block: _Block) -> None:
        """Find the file's first time, and detect a file whose lines lack levels.

        Lines before the first time get that time. A search by level skips lines without a level unparsed, so
        only a sample can reveal them.
        """
        rows = [row for row in block.content[:_EDGE_BYTES].split(b"\n")[:_MAX_UNDATED_ROWS] if row.strip()]
        self._collector.previous_time = self._find_first_timestamp(iter(rows))
        self._collector.note_first_time(self._collector.previous_time)
        lines = filter(None, (self._parse_line(0, row) for row in rows))
        readable_lines = (line for line in lines if can_show_line(line, self._collector.may_see))
        if self._collector.query.level and is_mostly_without_levels(readable_lines):
            self._collector.logs_without_levels.append(self._path)

    def _report_unsplit_lines(self, block: _Block) -> None:
        """A carriage return ends no line, because progress bars use it within one."""
        if block.line_count == 1 and not block.lines_before and b"\r" in block.content.strip():
            problem = f"{self._path} was read as one line: convert its carriage returns to line feeds"
            self._collector.notes.append(report_partial_read("logs", problem))

    def _count_or_parse_block(self, block: _Block, *, may_be_shown: bool) -> None:
        if self._prefilter or self._collector.query.criteria.regex:  # all patterns see the same text
            contents = (self._previous_block, block.content, block.next_content)
            self._collector.start_block(contents, block.lines_before)
        # A private key that was logged line by line can be recognised only from the surrounding lines.
        if self._collector.private_key_frame.is_in_key or b"PRIVATE KEY" in block.content:
            self._collect_block_lines(block, None)
        elif not may_be_shown and self._is_block_in_time_window(block):
            self._collector.scanned += block.line_count
            self._collector.total += block.line_count
        elif _may_have_overlong_line(block):  # such a line is counted, whatever it holds
            self._collect_block_lines(block, None)
        elif self._takes_plain_lines:
            self._collect_block_in_batches(block)
        elif not self._try_skip_block(block):
            self._collect_block_lines(block, self._prefilter)
        self._previous_block = block.content

    def _try_skip_block(self, block: _Block) -> bool:
        """Skip a block of many hits that names no secret, if enough lines are counted and many newer hits follow."""
        collector, query = self._collector, self._collector.query
        if not (0 < query.max_counted < collector.total and self._prefilter and collector.skipped_secrets):
            return False
        hit_count = _MIN_SAMPLE_HITS + query.limit // 4
        for content in (block.content, block.next_content):
            hits = iter_matching_block_lines(content[:_HIT_SAMPLE_BYTES], 0, self._prefilter)
            if len(content) < BLOCK_BYTES or not next(islice(hits, hit_count, None), None):
                return False
        times = [*self._find_edge_times(block.content), *self._find_edge_times(block.next_content)]
        is_in_order = len(times) == 4 and times == sorted(times) and times[-1] <= (query.end or times[-1])
        if not (is_in_order and collector.skipped_secrets.try_skip_block(hit_count)):
            return False
        collector.scanned += block.line_count
        last_number = block.lines_before + block.line_count
        collector.skipped_positions.append((times[1].timestamp(), (self._path, last_number)))
        return True

    def _collect_block_in_batches(self, block: _Block) -> None:
        """Take each batch of the line queue at once, or else line by line."""
        rows = block.content.removesuffix(b"\n").split(b"\n")
        start = 0
        while start < len(rows):
            lines_before = block.lines_before + start
            if self._begins_record(rows[start]):
                self._collector.end_record()
            batch_rows = rows[start : start + self._collector.count_missing_lines()]
            is_whole_batch = len(batch_rows) == BATCH_LINES and start + BATCH_LINES < len(rows)
            if not (
                is_whole_batch and self._try_take_rows(rows[start : start + BATCH_LINES + 1], lines_before)
            ):
                if is_whole_batch:
                    batch_rows = rows[start : start + _LINES_AFTER_FAILED_BATCH]
                self._collect_block_lines(_Block(b"\n".join(batch_rows), lines_before, len(batch_rows)), None)
            self._previous_block = b"\n".join(batch_rows) + b"\n"
            start += len(batch_rows)

    def _begins_record(self, row: bytes) -> bool:
        line = self._parse_line(0, row)
        return line is not None and not can_continue_record(line)

    def _try_take_rows(self, rows: Sequence[bytes], lines_before: int) -> bool:
        """Take all rows but the last, which only shows that the record before it has ended."""
        if self._collector.record or not all(map(bytes.strip, rows)):
            return False
        lines = [*filter(None, map(self._parse_line, count(lines_before + 1), rows))]
        if any(
            can_continue_record(row) and MultilineRecord(line).try_append_row(row)
            for line, row in pairwise(lines)
        ):
            return False
        if not self._collector.try_take_plain_lines(lines[:-1]):
            return False
        self._last_parsed_number = lines_before + len(rows) - 1
        return True

    def _collect_block_lines(self, block: _Block, prefilter: BytePattern | None) -> None:
        collector, parsed_count = self._collector, 0
        for line_number, line_offset, raw_line in iter_matching_block_lines(
            block.content, block.lines_before, prefilter, self._needs_next_line
        ):
            if not raw_line.strip():
                continue
            skipped_count = line_number - self._last_parsed_number - 1
            self._last_parsed_number = line_number
            line = self._parse_line(line_number, raw_line if len(raw_line) < MAX_LINE_BYTES else None)
            is_hit = self._prefilter is None or self._prefilter.search(raw_line) is not None
            if line and skipped_count:
                preceding_lines = self._iter_skipped_lines(block, line_offset, line_number, skipped_count)
                self._add_preceding_lines(line, preceding_lines, is_hit=is_hit)
            collector.add_line(line)
            parsed_count += 1
            if is_hit:
                self._hit_record = collector.record
            if line and collector.query.line_filter and can_be_row(line):
                if is_hit or self._is_in_hit_record():
                    self._document_stop_number = line_number + MAX_NEIGHBOURS
                    self._needed_count = NARROW_GAP
                elif self._needed_count:
                    self._needed_count = NARROW_GAP if line_number < self._document_stop_number else 0
            elif self._needed_count:
                self._needed_count -= 1
        collector.scanned += (block.line_count - parsed_count) if prefilter else 0

    def _is_in_hit_record(self) -> bool:
        return self._hit_record is not None and self._hit_record is self._collector.record

    def _needs_next_line(self) -> bool:
        return self._is_in_hit_record() or self._needed_count > 0

    def _iter_skipped_lines(
        self, block: _Block, offset: int, line_number: int, skipped_count: int
    ) -> Iterator[LogLine]:
        """Yield the lines above a line that were not parsed, nearest first."""
        rows = chain(_iter_rows_backwards(block.content, offset), _iter_rows_backwards(self._previous_block))
        for number, row in zip(
            range(line_number - 1, line_number - 1 - skipped_count, -1), rows, strict=False
        ):
            if row.strip() and (line := self._parse_line(number, row[:MAX_LINE_BYTES])):
                yield line

    def _add_preceding_lines(self, line: LogLine, skipped_lines: Iterator[LogLine], *, is_hit: bool) -> None:
        """Give the collector what a line needs of those above it: its time, its record and its document."""
        collector = self._collector
        dated_lines, record_lines, counted_lines, skipped_lines = tee(skipped_lines, 4)
        if line.at is None:
            times = (skipped_line.at for skipped_line in islice(dated_lines, _MAX_UNDATED_ROWS))
            collector.previous_time = next(filter(None, times), collector.previous_time)
        rows = [line]
        while (
            collector.query.merges_traces and can_continue_record(rows[-1]) and len(rows) <= _MAX_UNDATED_ROWS
        ):
            if (row := next(record_lines, None)) is None:
                break
            rows.append(row)
        needed_count = len(rows) - 1
        if is_hit and collector.query.line_filter and any(map(can_be_row, rows)):
            needed_count += count_neighbours(islice(counted_lines, needed_count, None), NARROW_GAP)
        needed_lines = [*islice(skipped_lines, needed_count)]
        if collector.record and next(skipped_lines, None):
            collector.end_record()
        for needed_line in reversed(needed_lines):
            if collector.query.merges_traces:
                collector.add_line(needed_line)
                collector.scanned -= 1  # the block counts its skipped lines
            else:
                collector.add_neighbour(needed_line)

    def _find_first_timestamp(self, rows: Iterator[bytes]) -> datetime | None:
        lines = (self._parse_line(0, row) for row in rows if row.strip() and len(row) < MAX_LINE_BYTES)
        return next((line.at for line in lines if line and line.at), None)

    def _find_edge_times(self, content: bytes) -> list[datetime]:
        """Return the first and the last time of a block, if its ends have them."""
        first_rows = iter(content[:_EDGE_BYTES].split(b"\n")[:_MAX_UNDATED_ROWS])
        last_rows = reversed(content[-_EDGE_BYTES:].split(b"\n")[-_MAX_UNDATED_ROWS:])
        return [*filter(None, map(self._find_first_timestamp, (first_rows, last_rows)))]

    def _is_block_in_time_window(self, block: _Block) -> bool:
        """Return whether all lines of the block are certainly in the window.

        That is the case if the lines at both ends are in the window by a margin of `MAX_TIME_DISORDER`.
        """
        if b"\n\n" in block.content or b"\n\r\n" in block.content:
            return False  # blank lines do not count
        times = self._find_edge_times(block.content)
        if len(times) < 2:
            return False
        start, end = self._collector.query.start, self._collector.query.end
        return (start is None or min(times) - MAX_TIME_DISORDER >= start) and (
            end is None or max(times) + MAX_TIME_DISORDER <= end
        )


def _iter_rows_backwards(content: bytes, stop: int | None = None) -> Iterator[bytes]:
    """Yield the rows that end before `stop`, which is the start of a row."""
    stop = len(content) if stop is None else stop
    while stop > 0:
        start = content.rfind(b"\n", 0, stop - 1) + 1
        yield content[start : stop - 1]
        stop = start


def _may_have_overlong_line(block: _Block) -> bool:
    step = MAX_LINE_BYTES // 2
    offsets = range(0, len(block.content) - step + 1, step)
    return any(block.content.find(b"\n", offset, offset + step) < 0 for offset in offsets)


def _link_blocks(blocks: Iterator[_Block]) -> Iterator[_Block]:
    """Give each block the content of the next. The last good block of a damaged file is still yielded."""
    block = next(blocks, None)
    while block:
        try:
            next_block = next(blocks, None)
        except OSError, EOFError:
            yield block
            raise
        yield replace(block, next_content=next_block.content) if next_block else block
        block = next_block


def _iter_file_blocks(file: BufferedReader, lines_before: int) -> Iterator[_Block]:
    """Yield the rest of a file in blocks of whole lines.

    An overlong line is truncated, but stays long enough to be recognised as too long.
    """
    while content := file.read(BLOCK_BYTES):
        if not content.endswith(b"\n"):
            content += file.readline(MAX_LINE_BYTES)
        while not content.endswith(b"\n") and (remainder := file.readline(MAX_LINE_BYTES)):
            content = content + b"\n" if remainder.endswith(b"\n") else content
        while (
            len(content) < BLOCK_BYTES + MAX_LINE_BYTES
            and is_partial_line(content[content.rfind(b"\n", 0, -1) + 1 : -1])
            and file.peek(1)
        ):
            content += file.readline(MAX_LINE_BYTES)
        line_count = content.count(b"\n") + (not content.endswith(b"\n"))
        yield _Block(rejoin_split_lines(content), lines_before, line_count)
        lines_before += line_count


def _compile_line_prefilter(query: LogQuery, path: str) -> BytePattern | None:
    """Compile a byte pattern that every matching line contains. Return None if the query has no such pattern."""
    if query.level:  # checked first, because the text may be in the stack trace below the line
        level_regex = build_level_prefilter_regex(query.level)
        return compile_re2_pattern(rf"(?m){level_regex}|\x1b", ignore_case=True) if level_regex else None
    if query.line_filter and query.line_filter.prefilter_regex:
        return compile_re2_pattern(query.line_filter.prefilter_regex, ignore_case=True, utf8=True)
    if literal := find_longest_unescaped_substring(query.text):
        # Terminal colour codes may appear inside a word.
        return compile_re2_pattern(rf"{re.escape(literal)}|\x1b", ignore_case=True)
    literal = find_longest_unescaped_substring(query.service or query.workload)
    if literal and literal.casefold() not in path.casefold():
        return compile_re2_pattern(rf"{re.escape(literal)}|\x1b", ignore_case=True)
    return None

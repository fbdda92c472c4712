"""Joins the lines of one record, so that it counts once, however many lines it has.

A record begins with a line that states a time or a level. Below a line with a time, every other line continues the
record. Where the program writes no times, only indented lines and those of a stack trace do. A crash never joins a
record of a lower level or another stack trace, and a sentence that repeats the one above it is an event of its own.
A program's JSON record continues nothing. Only a blank row that says nothing new is left out of its record's text.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from datetime import datetime, timedelta

from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.levels import detect_line_level, is_indented_trace_row, is_level_at_least
from interlock.tools.sources.logs.match import list_line_namespaces, list_tag_values
from interlock.tools.sources.logs.names import list_label_name_variants
from interlock.tools.sources.logs.postgres_rows import DETAIL_LABEL_REGEX, is_detail_of_message, is_detail_row
from interlock.tools.sources.logs.times import find_line_timestamp

EXCEPTION_LINE_PATTERN = re.compile(
    r"(?:Caused by: |\[cause\]: )?(?:[\w$]+\.)*[A-Z][\w$]*(?:Exception|Error|Exit|Interrupt|Throwable|Warning)(?::|$)"
)
"""Matches the row of a stack trace that names the exception, with no time or level before it."""
TRACE_ROW_FILTER_REGEX = (
    rf'(?:^|"log":\s?")(?:-?\s|\\t|Caused\sby|goroutine\s|Stack\strace|#\d)|{DETAIL_LABEL_REGEX}'
)
"""A regex that lets stack trace rows pass a store's level filter, and the list item that can name a secret in one."""
TRACE_ROW_FRAGMENTS = ('"log":', "\\t", "Caused", "goroutine", "Stack", "#", "- ", ":  ")
"""A row that matches this regex begins with white space, or has one of these."""
TRACEBACK_START = "Traceback (most recent call last)"
_TRACE_ROW_PATTERN = re.compile(
    r"\.\.\. \d|Suppressed: |created by |exit status \d|goroutine \d+ \[|\[signal |The above exception was "
    r"|During handling of the above |Caused by: |Stack trace:|#\d+ |\}$|\s*$"
)
_OTHER_EXCEPTION_PATTERN = re.compile(r"Error: |(?:\w+\.)+[A-Z]+[a-z]\w*(?::|$)")
_GO_FRAME_PATTERN = re.compile(r"[\w./*()\[\]-]+\(.*\)$")
_TRACE_PATTERNS = (_TRACE_ROW_PATTERN, EXCEPTION_LINE_PATTERN, _OTHER_EXCEPTION_PATTERN, _GO_FRAME_PATTERN)
_ANY_TRACE_PATTERN = re.compile(
    "|".join([re.escape(TRACEBACK_START), *(pattern.pattern for pattern in _TRACE_PATTERNS)])
)
"""Every line of a scan meets it, and one match is faster than five."""
_RECORD_START_PATTERN = re.compile(r'\{"|\[?\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d')
_LEADING_CLOCK_PATTERN = re.compile(r"\[?(?:\d[\d./-]{0,10}[ T_-])?\d\d?:\d\d?:\d")
"""A line that begins with a time is a record, even if that time cannot be parsed."""
_TIME_PART_PATTERN = re.compile(r"[0-9](?::[0-9]{2}|[0-9]{9})")
_LEVEL_LABEL_PATTERN = re.compile(r"[A-Z]{4,7}: ")
"""java.util.logging writes the level on the line below the time."""
_MAX_ROW_GAP = timedelta(seconds=1)
_MAX_WRITE_SPAN = timedelta(milliseconds=50)
"""A program writes a record at once. A plain line that a runtime or a store dates later is other output."""
_MAX_ROWS, _MAX_HELD_LINES, _MAX_SHOWN_ROWS, _MAX_SHOWN_CAUSES = 1_000, 5_000, 12, 8


class MultilineRecord:
    """A log line and the rows that continue it so far."""

    def __init__(self, first_line: LogLine) -> None:
        self._first_line = self._last_line = first_line
        self._level = first_line.level
        self._rows: list[str] = []

    def try_append_row(self, line: LogLine) -> bool:
        """Append the line if it continues this record, and return whether it was appended."""
        if not can_continue_record(line) or len(self._rows) >= _MAX_ROWS:
            return False
        if not self._accepts_row(line):
            return False
        if build_log_stream_key(line) != build_log_stream_key(self._first_line):
            return False
        self._level = self._level or line.level
        self._last_line = line if line.at else self._last_line
        if line.message.strip():
            self._rows.append(line.message)
        return True

    @property
    def joined_line(self) -> LogLine:
        """The first line, with the other rows appended to its message."""
        if not self._rows:
            return self._first_line
        message = "\n".join([self._first_line.message, *self._rows])
        return replace(self._first_line, level=self._level, message=message, trace_row_count=len(self._rows))

    def _accepts_row(self, line: LogLine) -> bool:
        if is_detail_row(line.message) and self._continues_postgres_message(line):
            return True
        if not (line.message.strip() or self._can_omit_blank_row(line)):
            return False
        if not _can_be_plain_row(line) or self._is_worse_event(line):
            return False
        return self._continues_text(line) or self._continues_trace(line)

    def _continues_postgres_message(self, line: LogLine) -> bool:
        first_line = self._first_line
        if line.at and first_line.at and abs(line.at - first_line.at) > _MAX_ROW_GAP:
            return False
        return bool(self._level) and is_detail_of_message(line.message, first_line.message)

    def _can_omit_blank_row(self, line: LogLine) -> bool:
        """A shipper that parses JSON leaves a record without a message blank, and puts the rest into fields."""
        if _is_problem(line.level) and not is_level_at_least(self._level, line.level):
            return False
        first_line = self._first_line
        return not line.fields or (line.fields == first_line.fields and bool(first_line.message.strip()))

    def _is_worse_event(self, line: LogLine) -> bool:
        """A warning can quote an exception. A traceback or a panic below it may be the program's end."""
        if not (_is_problem(self._level) and _is_problem(line.level)):
            return False
        if _is_exception_line(line.message) or _TRACE_ROW_PATTERN.match(line.message):
            return False
        return not is_level_at_least(self._level, line.level)

    def _continues_text(self, line: LogLine) -> bool:
        first_line = self._first_line
        if first_line.at is None or first_line.fields or line.fields or first_line.message.startswith("{"):
            return False
        if line.at and (abs(line.at - first_line.at) > _MAX_WRITE_SPAN or not _has_time(first_line.message)):
            return False
        if line.level and _LEVEL_LABEL_PATTERN.match(line.message):
            return not (self._level or self._rows)
        if _is_problem(line.level):
            begins_trace = line.message.startswith(TRACEBACK_START) or _is_exception_line(line.message)
            if not _is_problem(self._level) or (begins_trace and any(map(_is_trace_row, self._rows))):
                return False
        return not (self._rows and _repeats_sentence(line.message, self._rows[-1]))

    def _continues_trace(self, line: LogLine) -> bool:
        text, last_time = line.message, self._last_line.at
        if not (last_time or self._level) or (
            line.at and last_time and abs(line.at - last_time) >= _MAX_ROW_GAP
        ):
            return False
        if is_indented_trace_row(text) or not text.strip():
            return True
        if not _is_problem(self._level):
            return False
        if _TRACE_ROW_PATTERN.match(text) or (self._rows and _GO_FRAME_PATTERN.match(text)):
            return True
        # A trace has one exception, unless a row between two of them links them.
        if text.startswith(TRACEBACK_START):
            return not _is_exception_line([self._first_line.message, *self._rows][-1])
        last_trace = "\n".join([self._first_line.message, *self._rows]).rpartition(TRACEBACK_START)[2]
        return _is_exception_line(text) and not any(map(_is_exception_line, last_trace.split("\n")))


def can_continue_record(line: LogLine) -> bool:
    """Return False for a line that begins a record, whatever stands above it."""
    if line.is_structured_record or line.message.startswith('{"'):
        return False
    return is_detail_row(line.message) or _can_be_plain_row(line)


def has_unparsed_time(line: LogLine) -> bool:
    return line.at is None and bool(_LEADING_CLOCK_PATTERN.match(line.message))


def _can_be_plain_row(line: LogLine) -> bool:
    text = line.message
    if _can_be_in_trace(text):
        return True
    if line.fields:
        return False
    if line.level and not _LEVEL_LABEL_PATTERN.match(text) and detect_line_level(text) != (line.level, False):
        return False
    return not (_has_time(text) or _LEADING_CLOCK_PATTERN.match(text))


def join_records(lines: Iterable[LogLine]) -> list[LogLine]:
    """Return one line for each record. The lines are oldest first, and may come from several logs."""
    records: list[MultilineRecord] = []
    open_records: dict[tuple[str, ...], MultilineRecord] = {}
    for line in lines:
        stream_key = build_log_stream_key(line)
        if not (stream_key in open_records and open_records[stream_key].try_append_row(line)):
            open_records[stream_key] = MultilineRecord(line)
            records.append(open_records[stream_key])
    return [record.joined_line for record in records]


def join_records_newest_first(lines: Iterable[LogLine]) -> Iterator[LogLine]:
    """Join like `join_records`, and keep the order. Lines wait while any log may still have a first line to come."""
    held_lines: list[LogLine] = []
    open_times: dict[tuple[str, ...], datetime | None] = {}
    for line in lines:
        held_lines.append(line)
        if open_times:
            open_times.pop(build_log_stream_key(line), None)
        if can_continue_record(line):
            open_times[build_log_stream_key(line)] = line.at
        open_times = {
            key: at for key, at in open_times.items() if not (at and line.at and at - line.at >= _MAX_ROW_GAP)
        }
        if not open_times or len(held_lines) >= _MAX_HELD_LINES:
            yield from reversed(join_records(reversed(held_lines))) if held_lines[1:] else held_lines
            held_lines = []
    yield from reversed(join_records(reversed(held_lines)))


def group_record_rows(
    rows: Iterable[str], parse_row: Callable[[str], LogLine], get_text: Callable[[str], str] | None = None
) -> Iterator[str]:
    """Yield the rows of each record of one log as one text.

    Parsing is the main cost of a scan. With `get_text`, which returns a row's message, most rows need none.
    """
    record: MultilineRecord | None = None
    record_rows: list[str] = []
    first_text = ""
    for row in rows:
        text = get_text(row) if get_text else ""
        if record_rows and not (get_text and _begins_record(text, first_text)):
            record = record or MultilineRecord(parse_row(record_rows[0]))
            if record.try_append_row(parse_row(row)):
                record_rows.append(row)
                continue
        if record_rows:
            yield "\n".join(record_rows)
        record, record_rows, first_text = None, [row], text
    if record_rows:
        yield "\n".join(record_rows)


def _begins_record(text: str, earlier_text: str) -> bool:
    """Return True only where that is certain without parsing."""
    if is_detail_row(text):
        return False
    if _RECORD_START_PATTERN.match(text):
        return True
    return not (_can_be_in_trace(text) or _TIME_PART_PATTERN.search(earlier_text))


def cut_record_head(text: str) -> str:
    """Return the rows of a record that hold its level and its fields: the first, or the first two."""
    first_row, *rows = text.split("\n", 2)
    if not rows or first_row.startswith("{"):
        return text
    is_two_line_head = _LEVEL_LABEL_PATTERN.match(rows[0]) and not detect_line_level(first_row)[0]
    return f"{first_row} {rows[0]}" if is_two_line_head else first_row


def is_mostly_without_levels(lines: Iterable[LogLine]) -> bool:
    """Return whether most lines of a log belong to records without a level. Stack trace rows are not counted."""
    levels = [
        line.level
        for line in join_records(lines)
        for row in line.message.split("\n")
        if not _is_trace_row(row)
    ]
    return 2 * levels.count("") > len(levels)


def truncate_stack_trace(line: LogLine) -> LogLine:
    """Shorten a long stack trace to its first rows, the number of omitted rows, and its last causes."""
    if line.trace_row_count <= _MAX_SHOWN_ROWS + _MAX_SHOWN_CAUSES:
        return line
    rows = line.message.split("\n")
    first_rows, remaining_rows = rows[: _MAX_SHOWN_ROWS + 1], rows[_MAX_SHOWN_ROWS + 1 :]
    causes = [row for row in remaining_rows if row.startswith("Caused by: ") or _is_exception_line(row)][
        -_MAX_SHOWN_CAUSES:
    ]
    omitted_note = f"\t({len(remaining_rows) - len(causes)} more rows: a search without a level shows them)"
    return replace(line, message="\n".join([*first_rows, omitted_note, *causes]))


def _repeats_sentence(text: str, earlier_text: str) -> bool:
    """Return whether most words are the same and in the same places. Conditions of a query are no sentences."""
    if not text[:1].isalpha() or " = " in text or _can_be_in_trace(text):
        return False
    words = text.split()
    return 2 * sum(map(str.__eq__, words, earlier_text.split(), strict=False)) > len(words) > 1


def _has_time(text: str) -> bool:
    return find_line_timestamp(text)[0] is not None


def _is_problem(level: str) -> bool:
    return is_level_at_least(level, "warn")


def _is_trace_row(text: str) -> bool:
    return (
        is_indented_trace_row(text)
        or text.startswith(TRACEBACK_START)
        or bool(_TRACE_ROW_PATTERN.match(text))
    )


def _can_be_in_trace(text: str) -> bool:
    return bool(_ANY_TRACE_PATTERN.match(text)) or is_indented_trace_row(text)


def _is_exception_line(text: str) -> bool:
    return bool(EXCEPTION_LINE_PATTERN.match(text) or _OTHER_EXCEPTION_PATTERN.match(text))


def build_log_stream_key(line: LogLine) -> tuple[str, ...]:
    if not line.tags:
        return line.path, line.host, *list_line_namespaces(line)
    containers = list_tag_values(line, list_label_name_variants("container"))
    return line.path, line.host, *sorted({*list_line_namespaces(line), *containers})

"""Reads a record again without the store's level filter, which drops some of its rows.

Threat: the filter drops a row such as `password: |` and passes the value below it, which redaction then cannot know.
Guarantee: under that filter, an indented row that is no stack frame is shown only if the rows above it were read.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from datetime import timedelta
from itertools import pairwise

from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import dismiss_failed_read, report_partial_read
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.levels import build_level_prefilter_regex, is_level_at_least
from interlock.tools.sources.logs.match import MaySee, can_show_line
from interlock.tools.sources.logs.multiline import build_log_stream_key, join_records
from interlock.tools.sources.logs.postgres_rows import may_lack_details
from interlock.tools.sources.logs.times import find_line_timestamp

StoreSearch = Callable[[LogQuery, MaySee | None], LogPage]
_MAX_READS, _MAX_READ_LINES = 10, 1_000
_READ_MARGIN = timedelta(seconds=1)
_FRAME_PATTERN = re.compile(
    r'\s++(?:at |File "|from \S+:\d|/\S+\.go:\d|\.\.\. \d|Caused by: |Suppressed: |[~^]++$)'
)
_OMITTED_ROWS_NOTE = "indented rows are left out: a search without a level shows them"
_UNREAD_DETAILS_NOTE = "any details were not read: a search without a level shows them"


def complete_records(
    records: Iterable[LogLine],
    query: LogQuery,
    may_see: MaySee | None,
    search: StoreSearch | None,
    *,
    filters_by_words: bool = False,
) -> Iterator[LogLine]:
    """Yield each record whole, or without its doubtful rows if it cannot be read again.

    A filter by words also drops PostgreSQL's details, because their labels are too common as words.
    """
    if not (search and query.level and build_level_prefilter_regex(query.level)):
        yield from records
        return
    remaining_reads = _MAX_READS
    yielded_keys: set[tuple[object, ...]] = set()
    for record in records:
        is_wanted = is_level_at_least(record.level, query.level) and can_show_line(record, may_see)
        known_rows = _list_known_rows(record)
        has_doubtful_rows = len(known_rows) != record.trace_row_count + 1
        lacks_details = filters_by_words and may_lack_details(record.message)
        if not (is_wanted and (has_doubtful_rows or lacks_details)):
            yield record
            continue
        remaining_reads -= 1
        if remaining_reads >= 0 and (whole_record := _read_record(record, query, may_see, search)):
            key = (whole_record.at, build_log_stream_key(whole_record), whole_record.message)
            if key not in yielded_keys or not _begins_in_document(record):
                yield whole_record
            yielded_keys.add(key)
            continue
        note = _OMITTED_ROWS_NOTE if has_doubtful_rows else _UNREAD_DETAILS_NOTE
        if query.has_content_filter or query.take_line:
            report_partial_read("logs", f"in some records, {note}")
        message = "\n".join([*known_rows, f"\t({note})"])
        yield replace(record, message=message, trace_row_count=len(known_rows))


def _list_known_rows(record: LogLine) -> list[str]:
    """List the rows that mean the same whatever stood above them. Python prints a line of code below a frame."""
    rows = record.message.rsplit("\n", record.trace_row_count)
    if _begins_in_document(record):
        return []
    return rows[:1] + [
        row
        for row_above, row in pairwise(rows)
        if not row.startswith((" ", "\t", "-"))
        or _FRAME_PATTERN.match(row)
        or row_above.startswith('  File "')
    ]


def _begins_in_document(record: LogLine) -> bool:
    """Such a row passed the filter because it contains a level's word."""
    first_row = record.message.partition("\n")[0]
    return first_row.startswith(("  ", "\t")) and find_line_timestamp(first_row)[0] is None


def _read_record(
    record: LogLine, query: LogQuery, may_see: MaySee | None, search: StoreSearch
) -> LogLine | None:
    if record.at is None:
        return None
    nearby_query = replace(
        query, level="", text="", regex="", whole_words="", line_filter=None, take_line=None, max_scanned=None,
        start=record.at - (_READ_MARGIN if _begins_in_document(record) else timedelta(milliseconds=1)),
        end=record.at + _READ_MARGIN,
        limit=_MAX_READ_LINES, returns_raw_lines=True,
    )  # fmt: skip
    try:
        nearby_records = join_records(search(nearby_query, may_see).lines)
    except InterlockError as error:
        dismiss_failed_read(error)
        return None
    first_row = record.message.partition("\n")[0]
    own_records = (
        other for other in nearby_records if build_log_stream_key(other) == build_log_stream_key(record)
    )
    text_above = ""
    for other in own_records:
        if text_above and _begins_in_document(other):
            message = f"{text_above}\n{other.message}"
            whole_record = replace(other, message=message, trace_row_count=message.count("\n"))
        else:
            whole_record = other
        rows = other.message.split("\n")
        if (other.at, rows[0]) == (record.at, first_row) or (
            _begins_in_document(record) and first_row in rows
        ):
            is_milder = not is_level_at_least(whole_record.level, record.level)
            return replace(whole_record, level=record.level) if is_milder else whole_record
        text_above = whole_record.message
    return None

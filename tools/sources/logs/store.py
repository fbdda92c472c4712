"""Defines the interface of a configured log store, and the logic that all such stores share.

A store lets its server apply the filters that the server supports, and returns pages of lines, newest first.
`collect_newest_matches` applies the remaining filters line by line, withholds lines that may not be shown,
and stops at the limit.
"""

from __future__ import annotations

import hashlib
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import NamedTuple, Protocol, runtime_checkable

from interlock.core.redaction.control import strip_control_characters
from interlock.core.text.linear_regex import compile_user_pattern
from interlock.core.text.progress_bars import remove_progress_bars
from interlock.tools.sources.logs.backend import (
    LogLine,
    LogPage,
    LogQuery,
    StoreLine,
    UnparsedLine,
    format_logfmt_pair,
    parse_store_line,
)
from interlock.tools.sources.logs.fields import (
    REASON_FIELDS,
    is_application_field,
    read_level_from_fields,
    select_label_fields,
)
from interlock.tools.sources.logs.json_search import matches_json_field
from interlock.tools.sources.logs.levels import LEVEL_FIELDS, normalise_level_name, parse_level_field
from interlock.tools.sources.logs.line_queue import LineQueue
from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.match import MaySee, can_show_line, match_line_against_query
from interlock.tools.sources.logs.multiline import join_records_newest_first
from interlock.tools.sources.logs.names import read_concept_value
from interlock.tools.sources.logs.neighbours import NARROW_GAP, WIDE_GAP
from interlock.tools.sources.logs.whole_records import StoreSearch, complete_records
from interlock.tools.sources.logs.windows import format_cut_time

METADATA_CACHE_SECONDS = 300
"""How long a store keeps what its server says about itself, such as its labels."""
MAX_SCANNED_LINES = 20_000
"""Maximum number of lines that one search scans when the store cannot apply the requested filters."""
MAX_UNFILTERED_LINES = 100_000
"""The same, when the store may not see the search text."""
_LINE_NUMBER_MODULUS = 10**9
_BASE64_LINE_PATTERN = re.compile(r"^\s*+[A-Za-z0-9+/]{48,}+={0,2}\s*+$", re.ASCII)
"""Matches a body line of a private key that was logged line by line.

Nothing else identifies such a line when it is alone or among unrelated lines.
"""
_BASE64_PLACEHOLDER = "(a line of nothing but base64 is not shown)"


@dataclass(frozen=True)
class Capabilities:
    """The features that a log store supports itself.

    `query_language` names its query language, if users may write queries in it. `estimates_scan_size` is true
    if the store reports before a search how much data the search reads.
    """

    supports_regex: bool = False
    query_language: str = ""
    estimates_scan_size: bool = False
    is_metered: bool = False
    """Whether each search costs money or counts against a low rate limit.

    A diagnosis then makes few searches.
    """
    holds_machine_logs: bool = False
    """Whether the store holds the logs of a machine. Such lines do not need a namespace or pod."""
    is_local: bool = False
    """Whether this process reads every line itself, so that no other program sees a search text."""
    finds_whole_words: bool = False
    """Whether the store obeys `whole_words` and `returns_raw_lines` of a query."""


class _Candidate(NamedTuple):
    """What is known of a line before it is redacted. `scanned_count` is the number of lines read up to it."""

    scanned_count: int
    can_show: bool


class LogStore(Protocol):
    """One configured log store."""

    capabilities: Capabilities

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest matching lines, except those from namespaces that the user may not see.

        Raises BadInput if the search would read too much or the store cannot run it. The hint suggests a
        query that works. Raises InterlockError if the store returns an error.
        """

    def check(self) -> str:
        """Contact the store with the configured credential and return a short status text.

        Raises InterlockError if the store returns an error.
        """

    def close(self) -> None:
        """Close the connections."""


@runtime_checkable
class MappedStore(Protocol):
    """A store whose records have no fixed fields for the message and the time."""

    def map_concepts_to_fields(self) -> dict[str, str]:
        """Return the name of the field that is used for each concept, such as the message and the time."""


@dataclass(frozen=True)
class StoreRecord:
    """A log line as a store returns it.

    `native_id` is the store's id, or a value that distinguishes the line within its stream.
    """

    at: datetime | None
    text: str
    labels: Mapping[str, str]
    native_id: str
    namespace: str = ""
    pod: str = ""
    service: str = ""
    level: str = ""
    host: str = ""
    is_level_authoritative: bool = False
    """Whether `level` takes precedence over a level marker in the text."""
    fields: Mapping[str, str] = field(default_factory=dict)
    """The application's fields, which the shipper extracted from the line."""


def build_store_record(
    timestamp: datetime | None,
    text: str,
    fields: Mapping[str, str],
    native_id: str,
    configured_names: Mapping[str, str],
) -> StoreRecord:
    """Build a record from a line and its flattened fields, using the configured field names and those that
    shippers use.
    """
    level, is_level_authoritative = read_level_from_fields(fields, configured_names)
    other_fields = {name: value for name, value in fields.items() if value != text}
    return StoreRecord(
        at=timestamp,
        text=text,
        labels=select_label_fields(other_fields, configured_names),
        native_id=native_id,
        namespace=read_concept_value("namespace", fields, configured_names),
        pod=read_concept_value("pod", fields, configured_names),
        service=read_concept_value("service", fields, configured_names),
        level=level,
        is_level_authoritative=is_level_authoritative,
        fields={
            name: value
            for name, value in other_fields.items()
            if is_application_field(name) and name not in configured_names.values()
        },
    )


def convert_record_to_log_line(source: str, record: StoreRecord) -> LogLine:
    """Convert a store record to a LogLine and remove the envelope that a runtime or shipper added.

    The origin that the store reports takes precedence over the origin in the envelope. A line of nothing but
    base64 is replaced by a placeholder, because it may be part of a private key.
    """
    stored_text = strip_control_characters(remove_progress_bars(record.text.rstrip("\r\n"))).text
    parsed_line = parse_log_line(stored_text)
    text = (
        strip_control_characters(parsed_line.text).text
        if parsed_line.text is not stored_text
        else stored_text
    )
    origin = {key: value for key, value in (("namespace", record.namespace), ("pod", record.pod)) if value}
    tags = {**parsed_line.origin, **record.labels, **origin}
    level = normalise_level_name(record.level)
    has_envelope_fields = text != stored_text and not text.startswith("{")
    return LogLine(
        at=record.at or parsed_line.at,
        level=level
        if level and (record.is_level_authoritative or not parsed_line.has_explicit_level)
        else parsed_line.level,
        service=record.service or parsed_line.service,
        host=record.pod or parsed_line.origin.get("pod") or record.host or parsed_line.host,
        message=_BASE64_PLACEHOLDER if _BASE64_LINE_PATTERN.match(text) else text,
        fields={**(parsed_line.fields if has_envelope_fields else {}), **record.fields},
        tags=tuple(f"{key}:{value}" for key, value in sorted(tags.items())),
        path=source,
        line_no=_derive_stable_line_number(record),
        source=source,
        native_id=record.native_id,
        is_structured_record=parsed_line.is_structured_record,
    )


def collect_newest_matches(
    source: str,
    pages: Iterable[Sequence[StoreLine]],
    query: LogQuery,
    may_see: MaySee | None,
    max_scanned: int = MAX_SCANNED_LINES,
    remaining_query: LogQuery | None = None,
    extra_filter: Callable[[LogLine], bool] = bool,
    search_again: StoreSearch | None = None,
    *,
    filters_by_words: bool = False,
) -> LogPage:
    """Apply the filters that the store could not apply, and return the newest matching lines.

    `source` is the store's name. `pages` supplies lines newest first and is read lazily. `may_see` decides
    which namespaces may be shown. Scanning stops after `max_scanned` lines, and a note then says so.
    `remaining_query` holds the filters to apply, by default the text, regex and level of `query`.
    `extra_filter` is an additional check on each line. A store that filters rows by level gives its search as
    `search_again`, and says with `filters_by_words` that it has no regex for that.
    """
    remaining_query = remaining_query or replace(query, service="", workload="", namespace="", labels=())
    lines: list[LogLine] = []
    notes: list[str] = []
    scanned_count = withheld_count = 0
    oldest_read: datetime | None = None
    query = _remove_checks_of_raw_read(query)
    remaining_query = _remove_checks_of_raw_read(remaining_query)

    def iter_lines_up_to_scan_limit() -> Iterator[StoreLine]:
        nonlocal scanned_count, oldest_read
        for page in pages:
            page_lines = page[: query.max_scanned and query.max_scanned - scanned_count]
            for line in page_lines:
                scanned_count += 1
                yield line
            times = (parse_store_line(line).at for line in reversed(page_lines))
            oldest_read = next(filter(None, times), oldest_read)
            if scanned_count >= max_scanned or scanned_count == query.max_scanned:
                notes.append(_describe_scan_limit(source, scanned_count, oldest_read))
                return

    def build_candidate(line: LogLine) -> _Candidate | None:
        is_match = match_line_against_query(line, remaining_query) == "yes" and extra_filter(line)
        return _Candidate(scanned_count, can_show_line(line, may_see)) if is_match else None

    scanned_lines = iter_lines_up_to_scan_limit()
    if query.merges_traces:
        records = join_records_newest_first(map(parse_store_line, scanned_lines))
        scanned_lines = complete_records(
            records, query, may_see, search_again, filters_by_words=filters_by_words
        )
    candidates = (
        (line, None if _can_stay_unparsed(line, query) else build_candidate(parse_store_line(line)))
        for line in scanned_lines
    )
    for line, candidate in _iter_filtered_lines(candidates, query):
        if not candidate.can_show:
            withheld_count += 1
            continue
        lines.append(line if query.returns_raw_lines else drop_irrelevant_fields(line, query))
        if len(lines) >= query.limit:
            # How far the filter has read ahead can depend on a hidden value.
            scanned_count = candidate.scanned_count
            oldest_read = line.at
            notes.clear()
            break
    # Reversed first, because the sort preserves the order of lines with the same time.
    lines = sort_lines_by_time(reversed(lines))
    return LogPage(
        tuple(lines if query.returns_raw_lines else count_up_equal_numbers(lines)),
        len(lines),
        scanned_count,
        complete=not notes,
        withheld_count=withheld_count,
        has_more=bool(notes) or len(lines) >= query.limit,
        notes=tuple(notes),
        searched_stores=(source,),
        oldest_read=oldest_read,
        is_scan_cut=bool(notes),
    )


def _can_stay_unparsed(line: StoreLine, query: LogQuery) -> bool:
    if query.line_filter is None or not isinstance(line, UnparsedLine):
        return False
    return not query.line_filter.may_match_record(line.record_json)


def _remove_checks_of_raw_read(query: LogQuery) -> LogQuery:
    return replace(query, level="", line_filter=None) if query.returns_raw_lines else query


def choose_scan_limit(query: LogQuery) -> int:
    """Return the most lines to read from a store that pages, and that charges nothing for it."""
    if query.take_line:
        return MAX_UNFILTERED_LINES
    return MAX_UNFILTERED_LINES if query.hides_criteria and query.needs_total else MAX_SCANNED_LINES


def choose_page_size(query: LogQuery, full_page_size: int) -> int:
    """Return a small page if the first lines will probably do."""
    return full_page_size if query.hides_criteria else min(max(query.limit, 100), full_page_size)


def _describe_scan_limit(source: str, count: int, oldest_time: datetime | None) -> str:
    note = f"only the newest {count} lines of {source} were looked through"
    if oldest_time:
        note += f", back to {format_cut_time(oldest_time)}"
    return note


def _iter_filtered_lines(
    lines: Iterable[tuple[StoreLine, _Candidate | None]], query: LogQuery
) -> Iterator[tuple[LogLine, _Candidate]]:
    """Yield the candidates that pass the query's line filter. It reads ahead by the limit, or by one batch."""
    line_filter = query.line_filter
    if line_filter is None:
        yield from ((parse_store_line(line), candidate) for line, candidate in lines if candidate)
        return
    gap = WIDE_GAP if query.hides_criteria else NARROW_GAP
    queue: LineQueue[_Candidate] = LineQueue(line_filter, is_newest_first=True, gap=gap)
    for position, (line, candidate) in enumerate(lines, 1):
        queue.add_line(
            line, candidate if candidate and line_filter.may_match(parse_store_line(line)) else None
        )
        if position == query.limit or queue.is_due:
            yield from queue.take_matches()
    yield from queue.take_matches(is_end=True)


def drop_irrelevant_fields(line: LogLine, query: LogQuery) -> LogLine:
    """Return the line with only the fields that match the query or give an error reason.

    A reason that the message already contains is dropped too. The tags, which also hold the store's fields,
    are not changed.
    """

    def is_relevant_field(name: str) -> bool:
        value = line.fields[name]
        if name.lower() in LEVEL_FIELDS and not line.level and not parse_level_field(name, str(value)):
            return True  # an unknown level
        if name in REASON_FIELDS:
            return str(value) not in line.message
        if query.line_filter and isinstance(value, str):
            value = query.line_filter.mask_markers(value)
        criteria = query.criteria
        if matches_json_field(criteria.text, name, value):
            return True
        text = format_logfmt_pair(name, value)
        has_text = criteria.text and criteria.text.casefold() in text.casefold()
        return bool(has_text or (criteria.regex and compile_user_pattern(criteria.regex).search(text)))

    if query.take_line or not line.fields:
        return line
    return replace(
        line, fields={name: value for name, value in line.fields.items() if is_relevant_field(name)}
    )


def add_notes_to_page(page: LogPage, notes: Sequence[str]) -> LogPage:
    """Return the page with additional notes on how it was read. Any note marks the page as incomplete."""
    all_notes = (*page.notes, *dict.fromkeys(notes))
    return replace(page, notes=all_notes, complete=page.complete and not all_notes)


def sort_lines_by_time(lines: Iterable[LogLine]) -> list[LogLine]:
    return sorted(lines, key=lambda line: line.at.timestamp() if line.at else 0)


def count_up_equal_numbers(lines: Iterable[LogLine]) -> Iterator[LogLine]:
    """Give each line a number of its own. Some stores identify a line only by its time."""
    counts: Counter[int] = Counter()
    for line in lines:
        earlier_count = counts[line.line_no]
        counts[line.line_no] += 1
        yield replace(line, line_no=line.line_no + earlier_count) if earlier_count else line


def _derive_stable_line_number(record: StoreRecord) -> int:
    """Hash the store's id alone. The text and the labels can hold a secret, which the hash would give away."""
    identity = record.native_id.encode(errors="replace")
    return int.from_bytes(hashlib.sha256(identity).digest()[:8], "big") % _LINE_NUMBER_MODULUS

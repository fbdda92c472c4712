"""Redacts and matches the lines that a store has found by their words.

Threat: a hit comes without the lines that reveal its secret, such as the name before a YAML value.
Mechanism: a hit that can be a row of a document is redacted with the lines around it, or else withheld.
Other hits get their neighbours within a budget. No hit is matched before all reads have revealed their secrets.

One search makes at most 130 reads for neighbours, or nine in Datadog, CloudWatch Logs, Cloud Logging and Log
Analytics.
"""

from __future__ import annotations

import re
from collections import Counter, deque
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import timedelta
from itertools import chain
from typing import NamedTuple

from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import discard_gaps
from interlock.core.redaction.structure import should_redact_copies
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.levels import is_level_at_least
from interlock.tools.sources.logs.line_filter import RedactedLineFilter
from interlock.tools.sources.logs.line_redaction import redact_line_runs
from interlock.tools.sources.logs.match import list_tag_values
from interlock.tools.sources.logs.multiline import join_records
from interlock.tools.sources.logs.neighbours import (
    NARROW_GAP,
    WIDE_GAP,
    can_be_row,
    count_neighbours,
    needs_neighbours,
)
from interlock.tools.sources.logs.store import LogStore, drop_irrelevant_fields, sort_lines_by_time

MAX_FETCHED_LINES = 10_000
_FIRST_READ_LINES = 500
_BATCH_LINES = 100
_LEARNING_BATCH_LINES = 400
"""The redactor notes at most 500 secrets in one call."""
_TOKEN_PATTERN = re.compile(r"""[^\s"'=:,;()\[\]{}<>]{8,}""")
_SHORT_SPAN = timedelta(seconds=5)
_LONG_SPAN = timedelta(minutes=10)


class _Neighbours(NamedTuple):
    lines: list[LogLine]
    safe_indexes: range
    """The lines that have their own neighbours among `lines`."""
    may_go_on: bool
    """Whether the hit's document reaches the last line."""


def identify_line(line: LogLine) -> Hashable:
    return line.native_id, line.at, line.host, line.message


class HitMatcher:
    """Matches the hits of one search."""

    def __init__(self, store: LogStore, query: LogQuery, redaction: ReadRedaction) -> None:
        self.dropped_count = 0
        self._store = store
        self._query = query
        self._redactor = redaction.redactor
        self._literal_filter = RedactedLineFilter(LogQuery(text=query.whole_words), redaction)
        self._remaining_reads = self._remaining_lines = 0
        self._open_ids: set[Hashable] = set()
        self._reads: list[tuple[list[LogLine], list[int]]] = []
        self._matches: list[LogLine] = []

    def select_matches(self, hits: Sequence[LogLine]) -> list[LogLine]:
        """Return at least the newest matches up to the query's limit. Both lists are in time order."""
        self._open_ids = set(map(identify_line, hits))
        for start in range(0, len(hits), _LEARNING_BATCH_LINES):
            redact_line_runs([[hit] for hit in hits[start : start + _LEARNING_BATCH_LINES]], self._redactor)
        is_metered = self._store.capabilities.is_metered
        row_hits = filter(needs_neighbours, reversed(hits))
        self._read_around_hits(row_hits, max_reads=6 if is_metered else 100, max_lines=50_000)
        other_hits = _rank_hits_by_risk([hit for hit in hits if not needs_neighbours(hit)])
        self._read_around_hits(other_hits, max_reads=3 if is_metered else 30, max_lines=20_000)
        for line_filter in filter(None, (self._literal_filter, self._query.line_filter)):
            line_filter.hide_seen_secrets()
        for lines, indexes in self._reads:
            self._match_lines(lines, indexes, WIDE_GAP)
        for stop in range(len(hits), 0, -_BATCH_LINES):
            batch = hits[max(0, stop - _BATCH_LINES) : stop]
            self._match_alone([hit for hit in batch if identify_line(hit) in self._open_ids])
            batch_start = batch[0].at
            newer_matches = [
                line for line in self._matches if line.at and batch_start and line.at > batch_start
            ]
            if len(newer_matches) >= self._query.limit:
                break
        return sort_lines_by_time(reversed(self._matches))

    def _match_alone(self, hits: Sequence[LogLine]) -> None:
        indexes = [index for index, hit in enumerate(hits) if not needs_neighbours(hit)]
        self.dropped_count += len(hits) - len(indexes)
        self._match_lines(hits, indexes, NARROW_GAP)

    def _read_around_hits(self, hits: Iterable[LogLine], max_reads: int, max_lines: int) -> None:
        self._remaining_reads = max_reads
        self._remaining_lines = max_lines
        for hit in hits:
            if self._remaining_reads <= 0 or self._remaining_lines <= 0:
                break
            if identify_line(hit) in self._open_ids:
                self._read_around_hit(hit)

    def _read_around_hit(self, hit: LogLine) -> None:
        """Keep the lines around the hit, with the index of every hit whose neighbours are among them."""
        neighbours = self._fetch_neighbours(hit, _SHORT_SPAN)
        if neighbours is None:
            return
        if neighbours.may_go_on:
            neighbours = self._fetch_neighbours(hit, _LONG_SPAN) or neighbours
        lines, safe_indexes, _ = neighbours
        line_ids = list(map(identify_line, lines))
        indexes = [index for index in safe_indexes if line_ids[index] in self._open_ids]
        self._open_ids.difference_update(line_ids[index] for index in indexes)
        if self._query.merges_traces:
            lines, indexes = _merge_traces(lines, indexes)
        self._reads.append((lines, indexes))

    def _match_lines(self, lines: Sequence[LogLine], indexes: Sequence[int], gap: int) -> None:
        query = self._query
        if not (indexes and query.line_filter):
            return
        self.dropped_count += len(indexes)
        if query.word_text:  # other criteria imply the literal
            indexes = list(self._literal_filter.select_lines(lines, indexes, gap))
        matches = [
            drop_irrelevant_fields(line, query)
            for line in query.line_filter.select_lines(lines, indexes, gap).values()
            if not query.level or is_level_at_least(line.level, query.level)
        ]
        self._matches += reversed(matches)
        self.dropped_count -= len(matches)

    def _fetch_neighbours(self, hit: LogLine, span: timedelta) -> _Neighbours | None:
        """Read the hit's log up to `span` after it. Return None if the start of its document is out of reach."""
        hit_id = identify_line(hit)
        for limit in (_FIRST_READ_LINES, MAX_FETCHED_LINES):
            page = self._fetch_page(self._build_neighbour_query(hit, span, limit))
            if page is None:
                break
            lines = [line for line in page.lines if line.host == hit.host]
            for offset in range(0, len(lines), _LEARNING_BATCH_LINES):  # the redactor notes their secrets
                redact_line_runs([lines[offset : offset + _LEARNING_BATCH_LINES + WIDE_GAP]], self._redactor)
            positions = [index for index, line in enumerate(lines) if identify_line(line) == hit_id]
            start = (
                count_neighbours(lines, NARROW_GAP, _continues_document) + WIDE_GAP if page.has_more else 0
            )
            stop = len(lines) - count_neighbours(reversed(lines), NARROW_GAP, _continues_document)
            if positions and positions[0] >= start:
                may_go_on = positions[-1] >= stop and _continues_document(hit)
                return _Neighbours(lines, range(start, max(stop, positions[-1] + 1)), may_go_on)
            if not page.has_more:
                break
        return None

    def _fetch_page(self, query: LogQuery) -> LogPage | None:
        """Return None if a limit is used up, or if the store fails or leaves out lines."""
        if self._remaining_reads <= 0 or self._remaining_lines <= 0:
            return None
        self._remaining_reads -= 1
        try:
            with discard_gaps():  # a gap would tell of a hidden hit
                page = self._store.search(query)
        except InterlockError:
            self._remaining_reads = 0
            return None
        self._remaining_lines -= page.scanned
        expected_note_count = int(page.is_scan_cut)
        return page if len(page.notes) == expected_note_count else None

    def _build_neighbour_query(self, hit: LogLine, span: timedelta, limit: int) -> LogQuery:
        """Ask for the hit's pod, or else for the scope of the search. Neighbours have any level."""
        assert hit.at
        query = self._query
        start = hit.at - _LONG_SPAN
        if not self._store.capabilities.is_metered:
            start = min(start, query.start or start)
        window = LogQuery(start=start, end=hit.at + span, limit=limit, returns_raw_lines=True)
        if f"pod:{hit.host}" in hit.tags:
            namespace = next(iter(list_tag_values(hit, ("namespace",))), "")
            return replace(window, namespace=namespace, workload=hit.host)
        return replace(
            window,
            namespace=query.namespace,
            workload=query.workload,
            service=query.service,
            labels=query.labels,
            line_filter=query.line_filter if query.labels else None,
        )


def _rank_hits_by_risk(hits: Sequence[LogLine]) -> Iterator[LogLine]:
    """Yield the newest first, but begin with those that are the oldest to have some token that can be a secret."""
    tokens_by_hit = [_TOKEN_PATTERN.findall(hit.text) for hit in hits]
    remaining_counts = Counter(chain.from_iterable(tokens_by_hit))
    other_hits = []
    for hit, tokens in zip(reversed(hits), reversed(tokens_by_hit), strict=True):
        remaining_counts.subtract(tokens)
        if any(should_redact_copies(token, strict=True) for token in tokens if not remaining_counts[token]):
            yield hit
        else:
            other_hits.append(hit)
    yield from other_hits


def _continues_document(line: LogLine) -> bool:
    return can_be_row(line) and needs_neighbours(line)


def _merge_traces(lines: Sequence[LogLine], indexes: Sequence[int]) -> tuple[list[LogLine], list[int]]:
    """Return the lines with their stack traces merged, and the new indexes of those at `indexes`."""
    merged_lines = join_records(lines)
    next_lines = deque(merged_lines)
    new_indexes = []
    for line in lines:
        if (
            next_lines
            and next_lines[0].native_id == line.native_id
            and next_lines[0].message.startswith(line.message)
        ):
            next_lines.popleft()
        new_indexes.append(len(merged_lines) - len(next_lines) - 1)
    return merged_lines, sorted({new_indexes[index] for index in indexes})

"""Lets a search that needs no exact total pass over the older hits of a file without parsing them.

Threat: an older hit names a secret, and a shown line has its bare copy.
Mechanism: a hit is passed only if the redactor finds no secret in its bytes, and none in the parsed form of a line that
differs from it only in hexadecimal digits. Every other hit is parsed, and the lines around a hit are scanned as before.
Guarantee: the search learns the secrets that it learns from parsing every hit.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import datetime
from string import digits

from interlock.tools.logs.backend import LineFilter, LogLine, LogPage, LogQuery
from interlock.tools.logs.line_queue import BATCH_LINES
from interlock.tools.logs.line_redaction import list_label_texts
from interlock.tools.logs.match import MaySee, can_show_line, match_line_against_query
from interlock.tools.logs.neighbours import can_be_row

Hit = tuple[int, int, bytes]
"""The line number, block offset and bytes of a line that the prefilter passes."""
_MIN_SHAPE_COUNT = 4
"""Judging a shape costs as much as parsing a few hits."""
_MAX_SHAPES = 1_000


def can_pass_hits(query: LogQuery) -> bool:
    if not (query.accepts_lower_bound and query.line_filter and query.line_filter.prefilter_regex):
        return False
    return not (query.level or query.max_message_length or query.line_filter.learns_without_hit)


def count_kept_hits(query: LogQuery) -> int:
    """Count the newest hits that are parsed. A shown line is redacted with its batch, and after the batch before it."""
    return query.limit + 2 * BATCH_LINES


def has_many_matches(page: LogPage, query: LogQuery) -> bool:
    return page.total >= query.limit + BATCH_LINES


def has_newest_matches(page: LogPage, query: LogQuery, newest_passed_time: datetime) -> bool:
    """Return whether no passed hit belongs on the page."""
    if not has_many_matches(page, query):
        return False
    return page.lines[0].at is not None and page.lines[0].at >= newest_passed_time


def remove_totals(page: LogPage) -> LogPage:
    """Leave out what depends on the passed hits, because some of them can match only by a hidden value."""
    return replace(
        page, total=len(page.lines), has_more=True, outside_window_count=0, newest_outside_window=None
    )


class PlainHits:
    """Selects the hits of one file that match by plain words. `parse_row` parses the bytes of a line."""

    def __init__(
        self,
        query: LogQuery,
        line_filter: LineFilter,
        may_see: MaySee | None,
        parse_row: Callable[[bytes], LogLine | None],
    ) -> None:
        self._query = query
        self._line_filter = line_filter
        self._may_see = may_see
        self._parse_row = parse_row
        self._verdicts_by_shape: dict[bytes, bool] = {}
        asked_text = query.criteria.text + query.criteria.regex
        other_digits = "".join(digit for digit in digits if digit not in asked_text)
        varying_signs = f"{other_digits}abcdef".encode()
        self._shape_table = bytes.maketrans(varying_signs, b"\0" * len(varying_signs))

    def select_hits(self, hits: Sequence[Hit]) -> list[Hit]:
        verdicts_by_shape = self._verdicts_by_shape
        if len(verdicts_by_shape) > _MAX_SHAPES:
            verdicts_by_shape.clear()
        shapes = [row.translate(self._shape_table) for _, _, row in hits]
        hits_by_shape = dict(zip(shapes, hits, strict=True))
        for shape, count in Counter(shapes).items():
            if count >= _MIN_SHAPE_COUNT and shape not in verdicts_by_shape:
                verdicts_by_shape[shape] = self._is_plain_hit(hits_by_shape[shape][2])
        return [hit for hit, shape in zip(hits, shapes, strict=True) if verdicts_by_shape.get(shape)]

    def _is_plain_hit(self, row: bytes) -> bool:
        line = self._parse_row(row)
        if line is None or line.at is None or can_be_row(line):
            return False
        if match_line_against_query(line, self._query) != "yes" or not can_show_line(line, self._may_see):
            return False
        if not self._line_filter.is_decided_by_plain_words(line):
            return False
        texts = [line.text, *list_label_texts([line])]
        return not any(map(self._line_filter.names_secret, texts))

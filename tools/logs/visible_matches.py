"""Searches a log store so that only text that the asker may see decides what is found.

Threat: a store searches unredacted lines, so a hit confirms a guessed part of a secret or a card number.
Mechanism: matching lines are redacted and matched again, before they are returned or counted.
A filter in the store's own language cannot be matched again.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from itertools import islice

from interlock.core.evidence.gaps import report_partial_read
from interlock.core.formats.json_view import JsonView
from interlock.core.redaction import Redactor
from interlock.core.redaction.guards import is_random_looking
from interlock.core.text.linear_regex import compile_user_pattern
from interlock.tools.hidden_values import HiddenValues, get_hidden_values
from interlock.tools.logs.backend import LogBackend, LogLine, LogPage, LogQuery
from interlock.tools.logs.match import match_line_against_query
from interlock.tools.tool import Context

_MAX_CHECKED_LINES = 10_000
_CHECKS_PER_TEXT = 20
_KEY_LINE_WIDTHS = (64, 70)
"""The widths of PEM and of OpenSSH."""
_KEY_LINE_PATTERN = re.compile(r"(?=.*[G-Z])(?=.*[g-z])(?=.*[0-9+/=])[A-Za-z0-9+/]{6,70}={0,2}")
_BASE64_WORD_PATTERN = re.compile(r"[A-Za-z0-9+/]+={0,2}")
_KEY_LINE_NOTE = (
    "a base64 word at the end of a line is not searched, because it can be a part of a private key"
)


def search_visible_text(store: LogBackend, query: LogQuery, context: Context) -> LogPage:
    """Search the store. An address or IBAN in `text` is found in each of its usual spellings."""
    if not (query.text or query.regex or query.labels):
        return store.search(query)
    hidden_values = get_hidden_values(context)
    first_page, *other_pages = (
        _search_spelling(store, replace(query, text=spelling), hidden_values)
        for spelling in hidden_values.list_source_spellings(query.text)
    )
    for page in other_pages:
        first_page = _merge_pages(first_page, page, query.limit)
    remarks = hidden_values.describe_longer_values(
        f"{query.text} {query.regex}", [line.text for line in first_page.lines]
    )
    return _add_key_line_gap(replace(first_page, remarks=(*first_page.remarks, *remarks)), query)


def _add_key_line_gap(page: LogPage, query: LogQuery) -> LogPage:
    """Mark the search as incomplete if it asks for what `_mask_key_line` hides.

    Dropped lines do not decide this, so a right guess gets the same answer as a wrong one.
    """
    words = [
        word
        for word in _BASE64_WORD_PATTERN.findall(f"{query.text} {query.regex}")
        if _KEY_LINE_PATTERN.fullmatch(word)
    ]
    has_full_line = any(len(word) in _KEY_LINE_WIDTHS for word in words)
    has_part_of_line = any(map(is_random_looking, words))
    if not has_full_line and (page.lines or not has_part_of_line):
        return page
    return replace(page, complete=False, notes=(*page.notes, report_partial_read("logs", _KEY_LINE_NOTE)))


class _MatchChecker:
    """Redacts matching lines while a store counts them. A text that keeps proving visible needs no more checks."""

    def __init__(self, query: LogQuery, redactor: Redactor) -> None:
        self._criteria = [LogQuery(text=query.text), LogQuery(regex=query.regex)]
        self._criteria += [LogQuery(labels=(label,)) for label in query.labels]
        self._pattern = compile_user_pattern(query.regex) if query.regex else None
        self._redactor = redactor
        self._visible_counts: Counter[str] = Counter()
        self.remaining_checks = _MAX_CHECKED_LINES
        self._has_hidden_match = False

    def confirm_match(self, line: LogLine) -> bool:
        match = self._pattern.search(line.text) if self._pattern else None
        matched_text = match[0] if match else ""
        is_proven = self._visible_counts[matched_text] >= _CHECKS_PER_TEXT and not self._has_hidden_match
        if is_proven or self.remaining_checks <= 0:
            return True
        self.remaining_checks -= 1
        self._visible_counts[matched_text] += 1
        return bool(self.select_visible_matches([line]))

    def select_visible_matches(self, lines: Sequence[LogLine]) -> list[LogLine]:
        masked_lines = list(map(_mask_key_line, lines))
        visible_matches = []
        for line, masked_line, redacted_line in zip(
            lines, masked_lines, _redact_lines(masked_lines, self._redactor), strict=True
        ):
            if self._is_match_visible(line, redacted_line):
                visible_matches.append(masked_line)
            else:
                self._has_hidden_match = True
        return visible_matches

    def _is_match_visible(self, line: LogLine, redacted_line: LogLine) -> bool:
        """Check each criterion alone, because a store can match one in a way that we cannot repeat."""
        return all(
            match_line_against_query(redacted_line, criterion) == "yes"
            or match_line_against_query(line, criterion) != "yes"
            for criterion in self._criteria
        )


def _search_spelling(store: LogBackend, query: LogQuery, hidden_values: HiddenValues) -> LogPage:
    checker = _MatchChecker(query, hidden_values.redactor.copy_for_matching())
    page = store.search(replace(query, confirm_match=checker.confirm_match))
    lines = checker.select_visible_matches(page.lines)
    dropped_count = len(page.lines) - len(lines)
    page = replace(page, lines=tuple(lines), total=page.total - dropped_count)
    if page.searched_stores and not (page.unparsed_count or page.invalid_utf8_count):
        page = replace(page, scanned=page.total)  # a store that filters has also sent the hidden matches
    has_other_matches = page.total > len(lines) or page.outside_window_count
    if checker.remaining_checks > 0 or not has_other_matches:
        return page
    remark = "too many other lines match to count them; narrow the pattern"
    has_more = page.has_more or page.total > len(lines)
    return replace(
        page,
        total=len(lines),
        has_more=has_more,
        outside_window_count=0,
        newest_outside_window=None,
        remarks=(*page.remarks, remark),
    )


def _mask_key_line(line: LogLine) -> LogLine:
    """Hide what may be one line of a private key. A filter drops the lines by which the redactor knows it."""
    head, space, last_word = line.message.rpartition(" ")
    stands_alone = not any(map(str.islower, head))  # only a level or a time comes before it
    is_full_line = len(last_word) in _KEY_LINE_WIDTHS and (stands_alone or is_random_looking(last_word))
    is_last_line = (
        stands_alone and len(last_word) % 4 == 0 and (last_word.endswith("=") or len(last_word) > 16)
    )
    if not (is_full_line or is_last_line) or not _KEY_LINE_PATTERN.fullmatch(last_word):
        return line
    return replace(line, message=f"{head}{space}<secret:base64>")


def _redact_lines(lines: Sequence[LogLine], redactor: Redactor) -> list[LogLine]:
    """Redact the messages as one text, because a private key can span several lines."""
    messages = [line.message.replace("\r\n", "\n") for line in lines]
    rows = iter(redactor.clean_text("\n".join(messages)).split("\n"))
    redacted_fields, _ = redactor.clean_value([{**line.fields} for line in lines])
    field_views = JsonView({"fields": redacted_fields}).get_children("fields")
    return [
        replace(line, message="\n".join(islice(rows, message.count("\n") + 1)), fields=fields.raw)
        for line, message, fields in zip(lines, messages, field_views, strict=True)
    ]


def _merge_pages(page: LogPage, other_page: LogPage, limit: int) -> LogPage:
    lines = list(dict.fromkeys([*page.lines, *other_page.lines]))
    repeated_count = len(page.lines) + len(other_page.lines) - len(lines)
    lines.sort(key=lambda line: (line.at.timestamp() if line.at else 0, line.line_no))
    return replace(
        page,
        lines=tuple(lines[-limit:]),
        total=page.total + other_page.total - repeated_count,
        complete=page.complete and other_page.complete,
        notes=tuple(dict.fromkeys([*page.notes, *other_page.notes])),
        has_more=page.has_more or other_page.has_more,
        withheld_count=page.withheld_count + other_page.withheld_count,
        no_namespace_count=page.no_namespace_count + other_page.no_namespace_count,
        outside_window_count=page.outside_window_count + other_page.outside_window_count,
        newest_outside_window=page.newest_outside_window or other_page.newest_outside_window,
    )

"""Runs a log search for a tool, so that only text that the asker may see decides what is found.

Threat: a store searches unredacted lines. Even if its hidden matches are dropped here, their number tells a right
guess, because a search can read only so many lines.
Mechanism: a remote store gets a text or a pattern only from those who may search it unredacted. For everybody
else it returns the lines of the scope, which are redacted and then filtered here. `word_search` adds older ones.

A base64 word at the end of a line can be a line of a private key, so it is not searched, and a search for such a
word says that it is incomplete.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import replace

from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import report_partial_read
from interlock.core.policy.unredacted_search import build_unredacted_search_refusal
from interlock.core.redaction.guards import is_random_looking
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.logs.backend import LogPage, LogQuery, format_logfmt_pair
from interlock.tools.sources.logs.line_filter import KEY_LINE_WIDTHS, RedactedLineFilter
from interlock.tools.sources.logs.line_redaction import redact_line_runs
from interlock.tools.sources.logs.logql import split_logql_query
from interlock.tools.sources.logs.neighbours import KEY_LINE_PATTERN

LogSearch = Callable[[LogQuery], LogPage]
_BASE64_WORD_PATTERN = re.compile(r"[A-Za-z0-9+/]+={0,2}")
_KEY_LINE_NOTE = (
    "a base64 word at the end of a line is not searched, because it can be a part of a private key"
)


def needs_redacted_lines(query: LogQuery, redaction: ReadRedaction) -> bool:
    """Return False only for a fixed check whose query has nothing that somebody chose."""
    has_chosen_text = query.text and not query.has_fixed_text
    has_criteria = has_chosen_text or query.regex or query.labels or query.native_query
    return bool(has_criteria) or not redaction.serves_fixed_checks


def search_local_lines(search: LogSearch, query: LogQuery, redaction: ReadRedaction | None) -> LogPage:
    """Search lines that this process reads itself, and return them redacted."""
    if redaction is None:
        return search(query)
    redaction.learn_pod_secrets(query.namespace)
    if not needs_redacted_lines(query, redaction):
        return hide_pod_secrets_in_page(search(query), redaction)
    return redact_log_page(search_with_local_filter(search, query, redaction), query, redaction)


def hide_pod_secrets_in_page(page: LogPage, redaction: ReadRedaction) -> LogPage:
    """Serve a fixed check, which could quote only the start of a secret. It gets other real values."""
    redactor = redaction.redactor.copy_for_matching()
    lines = (
        redact_line_runs([[line]], redactor)[0][0] if redactor.find_source_secrets(line.text) else line
        for line in page.lines
    )
    return replace(page, lines=tuple(lines))


def search_with_local_filter(
    search: LogSearch, query: LogQuery, redaction: ReadRedaction, source_label: str = "", language: str = ""
) -> LogPage:
    """Search without showing the store any text or pattern. `language` is that of its native queries.

    Raises PolicyDenied for a native query that cannot be evaluated here.
    """
    native_parts = split_logql_query(query.native_query) if language == "LogQL" else None
    if query.native_query and native_parts is None:
        raise build_unredacted_search_refusal(
            source_label,
            "the store would run this query on unredacted lines",
            "ask by text, regex and labels",
        )
    labels, conditions = native_parts or ((), ())
    query = replace(query, labels=(*query.labels, *labels))
    _reject_secret_labels(query, redaction)
    line_filter = RedactedLineFilter(query, redaction, conditions=conditions)
    return search(replace(query, text="", regex="", native_query="", line_filter=line_filter))


def search_with_store_filter(
    search: LogSearch, query: LogQuery, redaction: ReadRedaction, *, supports_regex: bool
) -> LogPage:
    """Let the store select the lines, once for each usual spelling of an address. Then match them redacted."""
    line_filter = RedactedLineFilter(query, redaction, store_gets_criteria=True)
    store_query = replace(query, regex=query.regex if supports_regex else "", line_filter=line_filter)
    spellings = redaction.hidden_values.list_source_spellings(query.text)
    page, *other_pages = (search(replace(store_query, text=spelling)) for spelling in spellings)
    for other_page in other_pages:
        page = _merge_pages(page, other_page, query.limit)
    if line_filter.has_criteria and not (page.unparsed_count or page.invalid_utf8_count):
        # The store has also sent the hidden matches.
        return replace(page, scanned=page.total, oldest_read=page.lines[0].at if page.lines else None)
    return page


def redact_log_page(page: LogPage, query: LogQuery, redaction: ReadRedaction) -> LogPage:
    """Redact the page's lines as one text, as they will be shown."""
    if page.lines:
        page = replace(page, lines=tuple(redact_line_runs([page.lines], redaction.redactor)[0]))
    return _add_key_line_gap(page, query)


def _reject_secret_labels(query: LogQuery, redaction: ReadRedaction) -> None:
    """A store compares a label's whole value, which tests no hidden value if redaction leaves the pair alone."""
    pairs = [format_logfmt_pair(name, value) for name, value in query.labels]
    if pairs and redaction.hidden_values.redactor.copy_with_pii(()).clean_texts(pairs) != pairs:
        raise BadInput("a secret or a card number cannot be searched for", hint="search by another label")


def _add_key_line_gap(page: LogPage, query: LogQuery) -> LogPage:
    """Mark the search as incomplete if it asks for what the filter hides as a line of a private key.

    Dropped lines do not decide this, so a right guess gets the same answer as a wrong one.
    """
    words = [
        word
        for word in _BASE64_WORD_PATTERN.findall(f"{query.text} {query.regex}")
        if KEY_LINE_PATTERN.fullmatch(word)
    ]
    has_full_line = any(len(word) in KEY_LINE_WIDTHS for word in words)
    has_part_of_line = any(map(is_random_looking, words))
    if not has_full_line and (page.lines or not has_part_of_line):
        return page
    return replace(page, complete=False, notes=(*page.notes, report_partial_read("logs", _KEY_LINE_NOTE)))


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

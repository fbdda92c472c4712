"""Performs the search steps that no log store does itself: excluding lines by a pattern, and grouping lines
by any field.

Both steps use the newest `MAX_ANALYSED_LINES` lines that the store finds, and report it if there were more.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.core.text.linear_regex import compile_user_pattern
from interlock.core.text.wording import format_count
from interlock.tools.hidden_values import get_hidden_values
from interlock.tools.logs.backend import LogBackend, LogLine, LogPage, LogQuery
from interlock.tools.logs.grouping import describe_log_groups
from interlock.tools.logs.patterns.search import MAX_ANALYSED_LINES, MAX_MESSAGE_LENGTH
from interlock.tools.logs.provenance import build_counts_result
from interlock.tools.logs.records import redact_log_lines
from interlock.tools.logs.visible_matches import search_visible_text
from interlock.tools.tool import Context, Result


def search_logs_excluding_pattern(
    store: LogBackend, query: LogQuery, exclude_regex: str, context: Context
) -> LogPage:
    """Return the newest matching lines whose redacted message does not match `exclude_regex`.

    The returned lines themselves are not redacted.
    """
    page, _ = _search_and_redact_logs(store, replace(query, limit=MAX_ANALYSED_LINES), exclude_regex, context)
    return replace(page, lines=page.lines[-query.limit :])


def build_grouped_log_report(
    store: LogBackend,
    query: LogQuery,
    keys: Sequence[str],
    exclude_regex: str,
    query_description: str,
    context: Context,
) -> Result:
    """Search the logs and return the number of matching lines for each value of `keys`.

    The query's limit applies to the number of groups.
    """
    page, redacted_lines = _search_and_redact_logs(
        store,
        replace(query, limit=MAX_ANALYSED_LINES, max_message_length=MAX_MESSAGE_LENGTH),
        exclude_regex,
        context,
    )
    end = query.end or context.clock.now()
    groups, omitted_count = describe_log_groups(redacted_lines, keys, end, query.limit)
    omissions = [f"{format_count(omitted_count, 'smaller group')} left out"] if omitted_count else []
    return build_counts_result(
        store, query, page, groups, query_description=query_description, end=end, omissions=omissions
    )


def _search_and_redact_logs(
    store: LogBackend, query: LogQuery, exclude_regex: str, context: Context
) -> tuple[LogPage, list[LogLine]]:
    """Return the page without the excluded lines, and a redacted copy of the remaining lines."""
    pattern = (
        compile_user_pattern(get_hidden_values(context).expand_regex(exclude_regex))
        if exclude_regex
        else None
    )
    page = search_visible_text(store, query, context)
    if page.total > len(page.lines):
        note = f"only the newest {len(page.lines)} of {page.total} lines were used; narrow the window"
        page = replace(page, complete=False, notes=(*page.notes, note))
    pairs = [
        (line, redacted_line)
        for line, redacted_line in zip(page.lines, redact_log_lines(page.lines, context), strict=True)
        if pattern is None or not pattern.search(redacted_line.message)
    ]
    return replace(page, lines=tuple(line for line, _ in pairs), total=len(pairs)), [
        line for _, line in pairs
    ]

"""Performs the search steps that no log store does itself: excluding lines by a pattern, and grouping lines
by any field.

Both steps use the newest `MAX_ANALYSED_LINES` lines that the store finds, and report it if there were more.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.core.redaction.marker_numbers import remove_unsought_numbers
from interlock.core.text.linear_regex import compile_user_pattern
from interlock.core.text.wording import format_count
from interlock.tools.logs.backend import LogBackend, LogPage, LogQuery
from interlock.tools.logs.grouping import describe_log_groups
from interlock.tools.logs.patterns.search import MAX_ANALYSED_LINES, MAX_MESSAGE_LENGTH
from interlock.tools.logs.provenance import build_counts_result
from interlock.tools.tool import Context, Result


def search_logs_excluding_pattern(
    store: LogBackend, query: LogQuery, exclude_regex: str, context: Context
) -> LogPage:
    """Return the newest matching lines that do not match `exclude_regex`."""
    page = _search_and_exclude_lines(store, replace(query, limit=MAX_ANALYSED_LINES), exclude_regex, context)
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
    page = _search_and_exclude_lines(
        store,
        replace(query, limit=MAX_ANALYSED_LINES, max_message_length=MAX_MESSAGE_LENGTH),
        exclude_regex,
        context,
    )
    end = query.end or context.clock.now()
    flat_lines = [replace(line, message=line.text, fields={}) if line.fields else line for line in page.lines]
    groups, omitted_count = describe_log_groups(flat_lines, keys, end, query.limit)
    omissions = [f"{format_count(omitted_count, 'smaller group')} left out"] if omitted_count else []
    return build_counts_result(
        store, query, page, groups, query_description=query_description, end=end, omissions=omissions
    )


def _search_and_exclude_lines(
    store: LogBackend, query: LogQuery, exclude_regex: str, context: Context
) -> LogPage:
    expanded_regex = context.redaction.hidden_values.expand_regex(exclude_regex)
    pattern = compile_user_pattern(expanded_regex) if exclude_regex else None
    page = store.search(query)
    if page.total > len(page.lines):
        note = f"only the newest {len(page.lines)} of {page.total} lines were used; narrow the window"
        page = replace(page, complete=False, notes=(*page.notes, note))
    lines = tuple(
        line
        for line in page.lines
        if pattern is None or not pattern.search(remove_unsought_numbers(line.text, expanded_regex))
    )
    return replace(page, lines=lines, total=len(lines))

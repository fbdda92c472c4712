"""Describes where the lines of a search result come from, and what the search omitted."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime

from pydantic import JsonValue

from interlock.core.clock import format_time
from interlock.core.evidence.model import FileLocator, Locator, ObjectLocator, QueryLocator
from interlock.core.text.wording import format_count, format_name_list
from interlock.tools.sources.logs.backend import LogBackend, LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.json_search import list_json_names
from interlock.tools.sources.logs.match import list_line_namespaces
from interlock.tools.sources.logs.message import escape_line_breaks
from interlock.tools.sources.logs.pods import PodLogStore
from interlock.tools.sources.logs.windows import format_cut_time
from interlock.tools.tool import HIDDEN_TEXT_NOTE, Result

INCOMPLETE_PREFIX = "incomplete: "
_MAX_LISTED_STORES, _MAX_GAP_REASONS = 8, 3


def build_log_locators(
    store: LogBackend,
    shown_lines: Sequence[LogLine],
    pages: Sequence[LogPage],
    query_description: str,
    window: tuple[datetime | None, datetime],
) -> tuple[Locator, ...]:
    """Build the locators (references to the source) of a log result.

    They cover the shown lines of files, and every pod, store and namespace that the pages come from. If there
    are none, the query itself is the locator.
    """
    start, end = window
    query_locator = QueryLocator(
        system="logs", query=f"{query_description} of {store.log_source}", start=start, end=end
    )
    if isinstance(store, PodLogStore):
        line_locators: tuple[Locator, ...] = (query_locator, *_build_pod_locators(pages, store.cluster.name))
    else:
        line_locators = build_file_locators(shown_lines, store.log_source)
    source_labels = dict.fromkeys(
        source_label for page in pages for source_label in list_store_source_labels(page)
    )
    store_locators = tuple(
        QueryLocator(system=source_label, query=query_description, start=start, end=end)
        for source_label in source_labels
    )
    return (*line_locators, *store_locators) or (query_locator,)


def _build_pod_locators(pages: Sequence[LogPage], cluster: str) -> Iterable[ObjectLocator]:
    """Build a locator for each pod that wrote a line.

    The namespaces of these pods decide who may see the answer.
    """
    pods = sorted({(list_line_namespaces(line)[0], line.host) for page in pages for line in page.lines})
    return (
        ObjectLocator(cluster=cluster, resource="pods", namespace=namespace, name=pod)
        for namespace, pod in pods
    )


def build_file_locators(lines: Sequence[LogLine], root: str) -> tuple[FileLocator, ...]:
    """Build locators for lines that come from files. Consecutive lines share one locator."""
    line_ranges: list[tuple[str, int, int]] = []
    for path, line_number in sorted(
        {(line.path, line.line_no) for line in lines if line.path != line.source}
    ):
        if line_ranges and line_ranges[-1][0] == path and line_ranges[-1][2] == line_number - 1:
            line_ranges[-1] = (path, line_ranges[-1][1], line_number)
        else:
            line_ranges.append((path, line_number, line_number))
    return tuple(
        FileLocator(
            path=path, start_line=start_line, end_line=end_line, root="" if path.startswith("/") else root
        )
        for path, start_line, end_line in line_ranges
    )


def list_store_source_labels(page: LogPage) -> Iterable[str]:
    """Return a label `logs:STORE/NAMESPACE` for each store that responded and each namespace of its lines.

    A store without lines, or a line without a namespace, gives `logs:STORE`. Only stores without files are
    included.
    """
    store_namespace_pairs = {
        (line.source, namespace)
        for line in page.lines
        if line.source
        for namespace in list_line_namespaces(line) or [""]
    }
    stores_without_lines = {
        (store_name, "")
        for store_name in page.searched_stores
        if store_name not in {source for source, _ in store_namespace_pairs}
    }
    return (
        f"logs:{store_name}/{namespace}" if namespace else f"logs:{store_name}"
        for store_name, namespace in sorted(store_namespace_pairs | stores_without_lines)
    )


def describe_empty_result(page: LogPage, query_description: str, query: LogQuery) -> str:
    """Report that no line matches and how much was read, or why the search is inconclusive."""
    if page.notes and not (page.scanned or page.pods_read or page.searched_stores):
        return f"no log was read: {query_description}"
    if gap_reasons := list_incomplete_search_reasons(page, query):
        return f"{format_incomplete_notice(gap_reasons)}. No match among the lines that were read: {query_description}"
    note = f"; {HIDDEN_TEXT_NOTE}" if query.text or query.regex else ""
    if list_json_names(query.text):
        note += "; a JSON line can be stored in another form, so also search for the value alone"
    return f"0 log lines found: {query_description} ({describe_search_coverage(page)}){note}"


def describe_search_coverage(page: LogPage) -> str:
    """Describe which stores, or how many lines and pods, the search read, and how far back."""
    if page.withheld_count:  # The amount and the oldest time include hidden lines.
        return "searched only the lines that you may read"
    format_reach = format_cut_time if page.is_scan_cut or page.has_more else format_time
    reach = f"; oldest line read: {format_reach(page.oldest_read)}" if page.oldest_read else ""
    return _describe_read_amount(page) + reach


def _describe_read_amount(page: LogPage) -> str:
    if page.pods_read:
        return f"read {format_count(page.scanned, 'line')} of {format_count(len(page.pods_read), 'pod')}"
    if not page.searched_stores:
        return f"read {format_count(page.scanned, 'line')}"
    checked_suffix = f", {format_count(page.scanned, 'line')} checked" if page.scanned else ""
    return f"searched {format_name_list(page.searched_stores, _MAX_LISTED_STORES)}{checked_suffix}"


def list_incomplete_search_reasons(page: LogPage, query: LogQuery) -> list[str]:
    """Return the reasons why matching lines may be missing, or why shown lines may not match.

    The requested line limit does not count as a reason.
    """
    reasons = [] if page.complete else [*(page.notes or ("not all of the log store was searched",))]
    if page.pods_read and page.has_more and len(page.lines) < query.limit:
        reasons.append("the lines that were read of some pods do not reach back to the start of the window")
    if page.no_namespace_count and not page.lines:
        reasons.append(f"{page.no_namespace_count} lines do not say their namespace")
    if page.unparsed_count:
        reasons.append(f"{page.unparsed_count} of {page.scanned} lines could not be read")
    return [*reasons, *_describe_missing_times_and_levels(page)]


def is_plain_miss(page: LogPage, query: LogQuery) -> bool:
    """Return whether no line matches and the result has no notice that the search was incomplete."""
    return not page.lines and not list_incomplete_search_reasons(page, query)


def format_incomplete_notice(reasons: Sequence[str]) -> str:
    """Format the first line of an incomplete search result."""
    omitted_suffix = (
        f"; and {len(reasons) - _MAX_GAP_REASONS} more" if len(reasons) > _MAX_GAP_REASONS else ""
    )
    return escape_line_breaks(f"{INCOMPLETE_PREFIX}{'; '.join(reasons[:_MAX_GAP_REASONS])}{omitted_suffix}")


def build_search_coverage_fields(page: LogPage, query: LogQuery) -> dict[str, JsonValue]:
    """Return the keys that all search results share: `searched`, and `incomplete` if the search has gaps."""
    gap_reasons: list[JsonValue] = [*list_incomplete_search_reasons(page, query)]
    return {
        "searched": describe_search_coverage(page),
        **({"incomplete": gap_reasons} if gap_reasons else {}),
    }


def _describe_missing_times_and_levels(page: LogPage) -> Iterator[str]:
    if page.undated_count:
        yield f"{page.undated_count} lines have no time that can be read, and may lie outside the window"
    if page.logs_without_levels:
        yield f"most lines of {format_name_list(page.logs_without_levels)} have no level, and only a search without one finds them"


def describe_search_limitations(page: LogPage) -> Iterator[str]:
    """Yield one sentence for each thing that the search omitted or could not determine."""
    if page.has_more and page.lines:
        # Where a scan was cut later, going on from the oldest match would skip lines.
        times = (page.lines[0].at, page.oldest_read if page.is_scan_cut else None)
        cut_time = max(filter(None, times), default=None)
        reach = f", back to {format_cut_time(cut_time)}" if cut_time else ""
        yield f"older lines may match too: these are the newest {len(page.lines)}{reach}"
    elif page.has_more:
        yield "older lines may match"
    elif page.total > len(page.lines):
        yield f"{page.total - len(page.lines)} older matching lines left out by the limit"
    if page.outside_window_count:
        newest_suffix = (
            f", the newest of {format_time(page.newest_outside_window)}" if page.newest_outside_window else ""
        )
        yield f"at least {page.outside_window_count} lines match but lie outside the time window{newest_suffix}"
    if page.no_namespace_count:
        yield f"{page.no_namespace_count} lines match but do not say their namespace, and are not shown; ask by service"
    if page.withheld_count:
        yield "other lines may match, but the policy keeps their namespaces from you"
    if page.unparsed_count:
        yield f"{page.unparsed_count} of {page.scanned} lines could not be read"
    if page.invalid_utf8_count:
        yield f"{page.invalid_utf8_count} of {page.scanned} lines are not UTF-8; unreadable characters are shown as \ufffd"
    if not page.complete:
        yield from page.notes or ("not all of the log store was searched",)
    yield from _describe_missing_times_and_levels(page)
    yield from (remark for remark in page.remarks if remark not in page.notes)


def build_counts_result(
    store: LogBackend,
    query: LogQuery,
    page: LogPage,
    counts: Sequence[str],
    *,
    query_description: str,
    end: datetime,
    omissions: Sequence[str] = (),
) -> Result:
    """Build the report that lists the counts of a page's lines below their total."""
    headline = (
        f"{format_count(len(page.lines), 'log line')}: {query_description}"
        if page.lines
        else describe_empty_result(page, query_description, query)
    )
    return Result(
        kind="report",
        subject="",
        data={
            "about": query_description,
            "total": page.total,
            "counts": [headline, *counts],
            **build_search_coverage_fields(page, query),
            **({} if page.lines else {"nothing": headline}),
        },
        locators=build_log_locators(store, page.lines[-1:], [page], query_description, (query.start, end)),
        limits=(*describe_search_limitations(page), *omissions),
        summary=f"{len(page.lines)} log lines counted",
        says_none_found=is_plain_miss(page, query),
    )

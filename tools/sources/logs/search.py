"""The `log_search` tool, which searches log stores by text, origin, level and time.

If no log store is configured, it searches the logs of the pods that still exist.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime, timedelta

from pydantic import Field, JsonValue

from interlock.core.clock import format_time
from interlock.core.errors import BadInput, NotServed, UnknownName
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.text.linear_regex import compile_user_pattern
from interlock.core.text.wording import format_count, parse_time_or_none
from interlock.tools.sources.kubernetes.names import require_namespace
from interlock.tools.sources.logs.backend import LogBackend, LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.counts import CountBy, describe_log_counts, find_exact_start
from interlock.tools.sources.logs.filtering import search_logs_excluding_pattern
from interlock.tools.sources.logs.grouping import describe_log_groups
from interlock.tools.sources.logs.levels import parse_requested_level
from interlock.tools.sources.logs.message import escape_line_breaks
from interlock.tools.sources.logs.multiline import truncate_stack_trace
from interlock.tools.sources.logs.patterns.search import (
    MAX_ANALYSED_LINES,
    MAX_MESSAGE_LENGTH,
    render_log_patterns,
    search_log_patterns,
)
from interlock.tools.sources.logs.pods import PodLogStore
from interlock.tools.sources.logs.provenance import (
    build_counts_result,
    build_log_locators,
    build_search_coverage_fields,
    describe_empty_result,
    describe_search_limitations,
    format_incomplete_notice,
    is_plain_miss,
)
from interlock.tools.sources.logs.settings import PODS_SOURCE
from interlock.tools.sources.logs.sources import LogSources
from interlock.tools.sources.logs.unknown_origins import describe_unknown_origin
from interlock.tools.tool import MAX_LOOKBACK_MINUTES, Args, Context, Result, Tool

MAX_SHOWN_LINES = 1000
_MAX_OLDER_POD_BYTES = 4_000_000
_MAX_COUNTED_POD_BYTES = 32_000_000


class LogSearchArgs(Args):
    """The filters and output options of a log search."""

    text: str = Field(
        "",
        description="a literal text they contain, in any case; a whole id or whole words of 8 or more characters reach furthest back",
    )
    service: str = Field("", description="the service that wrote them")
    namespace: str = Field("", description="the Kubernetes namespace they are from")
    workload: str = Field("", description="the workload whose pods wrote them")
    level: str = Field("", description="this level or worse: debug, info, warn, error, critical")
    since_minutes: float | None = Field(
        60, gt=0, le=MAX_LOOKBACK_MINUTES, description="of the last so many minutes; null: of all time"
    )
    until_minutes: float = Field(
        0,
        ge=0,
        le=MAX_LOOKBACK_MINUTES,
        description="only lines older than so many minutes: the end of the window",
    )
    start: str = Field("", description="in place of since_minutes: a time such as 2026-03-02T10:00:00Z")
    end: str = Field("", description="the end of the window, as such a time")
    limit: int = Field(100, ge=1, le=MAX_SHOWN_LINES, description="the newest ones, at most so many")
    source: str = Field("", description="the one log store to ask; empty: all; `pods`: the pods' own logs")
    regex: str = Field("", description="a regular expression (RE2) that they match")
    labels: Mapping[str, str] = Field(
        default_factory=dict, description="labels or fields with their exact value, as the store names them"
    )
    query: str = Field(
        "",
        description="a filter in the language of the `source` that is named; Loki takes LogQL without metrics",
    )
    patterns: bool = Field(
        False,
        description="in place of the lines, their patterns with counts, new and surging ones marked",
    )
    exclude: str = Field("", description="a regular expression (RE2) of lines to leave out")
    group_by: tuple[str, ...] = Field(
        (),
        max_length=4,
        description="counts with trend and durations in place of the lines: by pod, workload, status, level, minute, "
        "message, or any field of the lines",
    )
    count_by: CountBy = Field(
        "",
        description="counts in place of the lines, with gaps and stated durations; `pod` also shows which logs exist",
    )


class LogSearch(Tool[LogSearchArgs]):
    """A tool that searches the log stores."""

    name = "log_search"
    title = "Search the log stores"
    description = (
        "The newest matching lines, oldest of them first: `FILE:LINE TIME LEVEL SERVICE HOST message`, "
        "or `STORE:NUMBER ...` for stores such as Loki. All configured stores are asked at once. "
        "Without a log store it searches the pods' own logs, by workload or namespace. "
        "Says if more lines may match, also outside the window; `count_by` counts them. "
        "With `patterns` it says what up to 10,000 lines have in common, which tells what is new in a loud log."
    )
    systems = ("logs",)
    argument_uses = (
        ("text", "text"),
        ("regex", "regex"),
        ("labels", "text"),
        ("query", "filter"),
        ("exclude", "redacted"),
    )
    cost = "moderate"
    args = LogSearchArgs

    def run(self, args: LogSearchArgs, context: Context) -> Result:
        """Search the logs and return lines, counts or patterns, as the arguments request."""
        store = _select_log_backend(args, context)
        result = self._search_logs(store, args, context)
        result_view = view_json(result.data)
        has_matches = result_view.get_int("outside") or not result_view.get_text("nothing")
        if has_matches:
            return replace(result, echoes=_list_unconfirmed_filters(args))
        if isinstance(store, PodLogStore) and result_view.get_string_list("incomplete"):
            require_namespace(store.cluster, args.namespace)
        if result.says_none_found and not isinstance(store, PodLogStore):
            query = _build_log_query(args, *_resolve_time_window(args, context.clock.now()))
            if note := describe_unknown_origin(store, query):
                result = replace(result, limits=(note, *result.limits))
        return replace(
            result, echoes=(_describe_filters(args), args.workload, args.namespace, str(args.labels))
        )

    def _search_logs(self, store: LogBackend, args: LogSearchArgs, context: Context) -> Result:
        start, end = _resolve_time_window(args, context.clock.now())
        query = _build_log_query(args, start, end)
        query_description = _describe_search_arguments(args)
        if args.patterns and args.count_by:
            raise BadInput("log_search: ask for patterns or for count_by, not for both")
        if (args.group_by or args.exclude) and (args.patterns or args.count_by):
            hint = "group_by also counts by pod, minute or message"
            raise BadInput("log_search: group_by and exclude do not go with patterns or count_by", hint=hint)
        if args.group_by or args.count_by:
            return _count_log_lines(store, query, args, context)
        if args.patterns:
            return search_log_patterns(store, query, query_description, context)
        page = (
            search_logs_excluding_pattern(store, query, args.exclude, context)
            if args.exclude
            else store.search(query if context.needs_totals else replace(query, max_counted=MAX_SHOWN_LINES))
        )
        return Result(
            kind="log",
            subject="",
            data=_serialise_log_page(page, query_description, query),
            locators=build_log_locators(store, page.lines, [page], query_description, (start, end)),
            limits=tuple(describe_search_limitations(page)),
            summary=f"{len(page.lines)} of {page.total} log lines",
            says_none_found=is_plain_miss(page, query),
        )

    def render_text(self, data: JsonValue) -> str:
        """Render one `FILE:LINE TIME LEVEL SERVICE HOST message` line per record, or the patterns or counts.

        If the search was incomplete, a first line says what is missing.
        """
        result_view = view_json(data)
        gap_reasons = result_view.get_string_list("incomplete")
        notice_lines = (
            [format_incomplete_notice(gap_reasons)]
            if gap_reasons and not result_view.get_text("nothing")
            else []
        )
        return "\n".join([*notice_lines, _render_result_body(result_view)])


def _count_log_lines(store: LogBackend, query: LogQuery, args: LogSearchArgs, context: Context) -> Result:
    """Count the newest `MAX_ANALYSED_LINES` matches. A count that may lack lines says "at least"."""
    query = replace(
        query, limit=MAX_ANALYSED_LINES, max_message_length=MAX_MESSAGE_LENGTH, is_only_counted=True
    )
    page = (
        search_logs_excluding_pattern(store, query, args.exclude, context)
        if args.group_by
        else store.search(query)
    )
    end = query.end or context.clock.now()
    exact_start = find_exact_start(store, page, query.start, end)
    omissions = []
    if args.group_by:
        counts, omitted_count = describe_log_groups(page.lines, args.group_by, end, args.limit, exact_start)
        if omitted_count:
            omissions.append(f"{format_count(omitted_count, 'smaller group')} left out")
    else:
        counts = describe_log_counts(page, args.count_by, query.start, end, exact_start)
    description = _describe_search_arguments(args)
    result = build_counts_result(
        store, query, page, counts, query_description=description, end=end, omissions=omissions
    )
    if not (exact_start and page.lines):
        return result
    headline = f"at least {format_count(page.total, 'log line')}, as not all were counted: {description}"
    return replace(result, data={**view_json(result.data).raw, "counts": [headline, *counts]})


def _list_unconfirmed_filters(args: LogSearchArgs) -> tuple[str, ...]:
    """List the typed text that a matching line need not have."""
    echoes = [f"the field {key}" for key in args.group_by]
    if args.exclude:
        echoes.append(f"exclude={args.exclude}")
    return tuple(echoes)


def _render_result_body(result_view: JsonView) -> str:
    if result_view.get_value("patterns") is not None:
        return render_log_patterns(result_view)
    if counts := result_view.get_string_list("counts"):
        return "\n".join(counts)
    line_headers = result_view.get_children("lines")
    messages = result_view.get_text("text").split("\n") if line_headers else []
    lines = [
        _render_log_line(line_header, message)
        for line_header, message in zip(line_headers, messages, strict=False)
    ]
    return "\n".join(lines) or result_view.get_text("nothing")


def _resolve_time_window(args: LogSearchArgs, now: datetime) -> tuple[datetime | None, datetime]:
    """Return the start and end of the search window.

    With an `end` and no `start`, `since_minutes` counts back from that end.
    """
    end = parse_time_argument(args.end) or now - timedelta(minutes=args.until_minutes)
    relative_start = (
        (end if args.end else now) - timedelta(minutes=args.since_minutes) if args.since_minutes else None
    )
    start = parse_time_argument(args.start) or relative_start
    if start and start >= end:
        hint = "until_minutes is the nearer end of the window: it has to be less than since_minutes"
        raise BadInput("the window ends before it begins", hint=None if args.start else hint)
    return start, end


def parse_time_argument(text: str) -> datetime | None:
    """Parse a tool's time argument. Return None if it is empty, and raise BadInput if it is not a time."""
    timestamp = parse_time_or_none(text)
    if text and (timestamp is None or timestamp.year < 1970):
        raise BadInput(f"{text!r} is no time of a log", hint="write it as 2026-03-02T10:00:00Z")
    return timestamp


def _build_log_query(args: LogSearchArgs, start: datetime | None, end: datetime) -> LogQuery:
    return LogQuery(
        args.text,
        args.service,
        args.namespace,
        args.workload,
        parse_requested_level(args.level),
        start,
        end,
        args.limit,
        regex=compile_user_pattern(args.regex).pattern if args.regex else "",
        source="" if args.source == PODS_SOURCE else args.source,
        labels=tuple(sorted(args.labels.items())),
        native_query=args.query,
    )


def _select_log_backend(args: LogSearchArgs, context: Context) -> LogBackend:
    """Return the configured log stores, or the pod logs if they are requested or no store is configured.

    Raises UnknownName for a `source` that is known not to exist, and BadInput if a native `query` is given to
    a backend that is not a set of configured stores.
    """
    store = None if args.source == PODS_SOURCE else context.get_backend(LogBackend)  # type: ignore[type-abstract]
    if store is None and args.source not in ("", PODS_SOURCE):
        raise UnknownName(
            "log store",
            args.source,
            [PODS_SOURCE],
            fallback_hint="none is configured: see logs.sources in the settings",
        )
    if store is not None and args.source not in ("", store.log_source) and not isinstance(store, LogSources):
        raise UnknownName(
            "log store",
            args.source,
            [store.log_source, PODS_SOURCE],
            fallback_hint=f"there is {store.log_source}",
        )
    if args.query and not isinstance(store, LogSources):
        raise BadInput(
            "only a log store takes a query of its own", hint="ask by text, regex, level and workload"
        )
    return store or _create_pod_log_store(args, context)


def _create_pod_log_store(args: LogSearchArgs, context: Context) -> PodLogStore:
    """Create a backend that searches pod logs.

    Raises NotServed if the arguments name no workload, service or namespace.
    """
    if not (args.workload or args.service or args.namespace):
        hint = "name a workload or a namespace, and the logs that the cluster still holds are searched"
        raise NotServed("no log store is configured", hint=hint)
    store = PodLogStore(context.get_cluster_reader(), now=context.clock.now(), redaction=context.redaction)
    if args.count_by or args.group_by:
        store.max_older_bytes = _MAX_COUNTED_POD_BYTES
    elif args.start or args.end or args.until_minutes or args.text or args.regex:
        store.max_older_bytes = _MAX_OLDER_POD_BYTES
    return store


def _serialise_log_page(page: LogPage, query_description: str, query: LogQuery) -> dict[str, JsonValue]:
    line_headers: list[JsonValue] = [_serialise_line_metadata(line) for line in page.lines]
    # The messages are joined into one text, because a private key that was logged line by line can be
    # recognised only that way.
    text = "\n".join(escape_line_breaks(truncate_stack_trace(line).text) for line in page.lines)
    counts = {
        "total": page.total,
        "scanned": page.total if page.withheld_count else page.scanned,
        "broken": page.unparsed_count,
        "outside": page.outside_window_count,
    }
    return {
        "about": query_description,
        "lines": line_headers,
        "text": text,
        **counts,
        **build_search_coverage_fields(page, query),
        **({} if line_headers else {"nothing": describe_empty_result(page, query_description, query)}),
    }


def _serialise_line_metadata(line: LogLine) -> dict[str, JsonValue]:
    optional_fields: dict[str, JsonValue] = {
        "source": line.source,
        "id": line.native_id,
        "rows": line.trace_row_count,
    }
    present_fields = {key: value for key, value in optional_fields.items() if value}
    return {
        **present_fields,
        "path": line.path,
        "line": line.line_no,
        "at": _format_optional_time(line.at),
        "level": line.level,
        "service": line.service,
        "host": line.host,
        "tags": list(line.tags),
    }


def _render_log_line(line_header: JsonView, message: str) -> str:
    level = line_header.get_text("level").upper() or "-"
    origin = f"{line_header.get_text('at') or '-'} {level} {line_header.get_text('service') or '-'} {line_header.get_text('host') or '-'}"
    return f"{line_header.get_text('path')}:{line_header.get_text('line')} {origin} {message}"


def _describe_filters(args: LogSearchArgs) -> str:
    filters = {
        key: value
        for key, value in args.model_dump(
            exclude={
                "limit",
                "since_minutes",
                "until_minutes",
                "start",
                "end",
                "labels",
                "patterns",
                "count_by",
                "group_by",
            }
        ).items()
        if value
    } | dict(args.labels)
    return " ".join(f"{key}={value}" for key, value in filters.items()) or "any line"


def _describe_search_arguments(args: LogSearchArgs) -> str:
    window = f"in the last {args.since_minutes:g} minutes" if args.since_minutes else "of all time"
    until_suffix = f", older than {args.until_minutes:g} minutes" if args.until_minutes else ""
    if args.start:
        window = f"from {args.start}"
    elif args.end and args.since_minutes:
        window = f"in the {args.since_minutes:g} minutes"
    return f"{_describe_filters(args)} {window}{f' until {args.end}' if args.end else until_suffix}"


def _format_optional_time(timestamp: datetime | None) -> str | None:
    return format_time(timestamp) if timestamp else None


TOOL = LogSearch()

"""Reads logs from VictoriaLogs through its HTTP API: https://docs.victoriametrics.com/victorialogs/querying/

The tenant is sent in the AccountID and ProjectID headers. The configured `labels` are added as filters to
every search.
"""

from __future__ import annotations

import re
import time
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from functools import lru_cache, partial

from cachetools.func import ttl_cache

from interlock.core.clock import parse_time
from interlock.core.errors import BadInput, Unreachable
from interlock.core.formats.json_view import JsonView, quote_go_string
from interlock.core.formats.large_json import parse_large_json
from interlock.core.http.response_shape import require_response_field
from interlock.core.http.service_reader import ServiceRefused
from interlock.core.text.linear_regex import compile_user_pattern
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery, UnparsedLine
from interlock.tools.sources.logs.connection import create_log_store_client
from interlock.tools.sources.logs.fields import REASON_FIELDS, flatten_record_to_strings, is_application_field
from interlock.tools.sources.logs.levels import (
    LEVEL_FIELDS,
    LEVEL_OFFSET_REGEX,
    build_level_prefilter_regex,
    list_level_fragments,
    list_level_numbers,
    list_level_words,
)
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.multiline import TRACE_ROW_FILTER_REGEX, TRACE_ROW_FRAGMENTS
from interlock.tools.sources.logs.names import (
    find_concept_labels,
    read_concept_value,
    require_concept_labels,
)
from interlock.tools.sources.logs.paging import (
    TimedPage,
    iter_pages_backwards,
    nanoseconds_to_datetime,
    to_epoch_nanoseconds,
)
from interlock.tools.sources.logs.search_terms import build_whole_words_regex
from interlock.tools.sources.logs.settings import LogSourceSettings
from interlock.tools.sources.logs.store import (
    MAX_SCANNED_LINES,
    METADATA_CACHE_SECONDS,
    Capabilities,
    add_notes_to_page,
    build_store_record,
    choose_page_size,
    choose_scan_limit,
    collect_newest_matches,
    convert_record_to_log_line,
)
from interlock.tools.sources.logs.windows import resolve_query_window

_PAGE_SIZE = 1_000
_MAX_REGEX_LITERALS = 50
_MAX_SEARCHED_FIELDS = 30
_MAX_WORD_FIELDS = 80
"""With the longest literal, so many fit the 16 KB that a query may have by default."""
_MISSING_MESSAGE_PREFIX = "missing _msg field"
"""The start of the placeholder message that VictoriaLogs gives to an entry that arrived without a message."""
_MAX_WINDOW = timedelta(days=3650)
_FIRST_SLICE_NANOSECONDS = 300 * 10**9
_MAX_UNSLICED_NANOSECONDS = 121 * 60 * 10**9  # two hours, and a margin for a window that ends now
_MAX_TIMEOUTS_PER_PAGE = 10
"""All slices of a page may take this many times the source's `seconds`."""


class VictoriaStore:
    """A log store that reads one VictoriaLogs tenant, restricted to the configured fields."""

    capabilities = Capabilities(supports_regex=True, finds_whole_words=True)

    def __init__(self, name: str, settings: LogSourceSettings, environment: Mapping[str, str]) -> None:
        account, _, project = settings.tenant.partition(":")
        if settings.tenant and not (account.isdigit() and (project or "0").isdigit()):
            raise BadInput(
                f"logs.sources.{name}.tenant is {settings.tenant!r}",
                hint="write it as ACCOUNT:PROJECT, such as 12:0",
            )
        tenant = {"accountid": account, "projectid": project or "0"} if settings.tenant else {}
        self._name = name
        self._settings = settings
        self._api = create_log_store_client(
            name,
            settings,
            environment,
            lambda: settings.build_auth_header(environment) | tenant,
            proxy_read_paths="/select/logsql/(?:field_names|query)",
        )
        self._cached_field_names = ttl_cache(ttl=METADATA_CACHE_SECONDS)(self._fetch_field_names)

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest log lines that match the query."""
        notes: list[str] = []
        page_sizes = choose_page_size(query, _PAGE_SIZE), MAX_SCANNED_LINES
        has_level_filter = query.level and build_level_prefilter_regex(query.level)
        fetch_page = self._fetch_page_in_slices if has_level_filter else self._fetch_line_page
        pages = iter_pages_backwards(
            partial(fetch_page, self._build_logsql_filter(query)),
            *resolve_query_window(query, _MAX_WINDOW),
            page_sizes,
            notes,
        )
        page = collect_newest_matches(
            self._name, pages, query, may_see, choose_scan_limit(query), search_again=self.search
        )
        return add_notes_to_page(page, notes)

    def check(self) -> str:
        """Return a status text with the number of fields that VictoriaLogs has."""
        return f"answers, {len(self._fetch_field_names())} fields"

    def close(self) -> None:
        """Close the HTTP connections."""
        self._api.close()

    def _fetch_field_names(self) -> frozenset[str]:
        start = datetime.now(UTC) - timedelta(days=1)
        response = self._api.get_json(
            "/select/logsql/field_names", {"query": "*", "start": start.isoformat()}
        )
        require_response_field(self._name, JsonView(response), "values")
        return frozenset(field.get_text("value") for field in JsonView(response).get_children("values"))

    def _build_logsql_filter(self, query: LogQuery) -> str:
        """Build the LogsQL filter for a query. A line must satisfy all of its parts."""
        parts = [
            f"{quote_go_string(name)}:={quote_go_string(value)}"
            for name, value in (*self._settings.labels.items(), *query.labels)
        ]
        if query.namespace:
            parts.append(self._build_first_field_filter("namespace", f":={quote_go_string(query.namespace)}"))
        if query.service:
            parts.append(self._build_first_field_filter("service", f":={quote_go_string(query.service)}"))
        if query.workload:
            parts.append(
                self._build_first_field_filter(
                    "pod", f":~{quote_go_string(f'^{re.escape(query.workload)}(-.+)?$')}"
                )
            )
        patterns = [f"(?i){re.escape(query.text)}"] if query.text else []
        patterns += [compile_user_pattern(query.regex).pattern] if query.regex else []
        parts += [
            _join_filters_with_or(
                [f"{name}:~{quote_go_string(pattern)}" for name in self._list_text_search_fields(query)]
            )
            for pattern in patterns
        ]
        if query.whole_words:
            phrase = quote_go_string(query.whole_words)
            word_filters = [f"{name}:i({phrase})" for name in self._list_text_search_fields(query)]
            escape_regex = quote_go_string(r"\x1b|\\")  # a fast test, which spares most lines the slow one
            word_regex = quote_go_string(build_whole_words_regex(query.whole_words, only_after_escape=True))
            for name in map(quote_go_string, self._list_message_fields()):
                word_filters.append(f"({name}:~{escape_regex} {name}:~{word_regex})")
            parts.append(_join_filters_with_or(word_filters))
        if query.level and build_level_prefilter_regex(query.level):
            start, end = map(to_epoch_nanoseconds, resolve_query_window(query, _MAX_WINDOW))
            is_sliced = end - start > _MAX_UNSLICED_NANOSECONDS
            parts.append(self._build_level_filter(query.level, is_sliced=is_sliced))
        return " ".join(parts) or "*"

    def _list_message_fields(self) -> list[str]:
        return [
            *dict.fromkeys(
                ["_msg", *find_concept_labels("message", self._cached_field_names(), self._settings.names)]
            )
        ]

    def _list_text_search_fields(self, query: LogQuery) -> list[str]:
        """List the quoted names of the fields in which a text is searched.

        These are the message fields and, if `query.searches_fields` is set, a limited number of
        fields that the program logged: first `REASON_FIELDS`, then the least nested.
        """
        other_fields = sorted(
            filter(is_application_field, self._cached_field_names()),
            key=lambda name: (name not in REASON_FIELDS, name.count("."), name),
        )
        max_fields = _MAX_WORD_FIELDS if query.whole_words else _MAX_SEARCHED_FIELDS
        return [
            *map(
                quote_go_string,
                (
                    *self._list_message_fields(),
                    *other_fields[: max_fields if query.searches_fields else 0],
                ),
            )
        ]

    def _build_level_filter(self, level: str, *, is_sliced: bool) -> str:
        """Build a filter that matches a log level by a marker in the message or by a level field."""
        configured_name = self._settings.names.get("level")
        level_fields = (
            [configured_name]
            if configured_name
            else sorted(name for name in self._cached_field_names() if name.lower() in LEVEL_FIELDS)
        )
        marker_pattern = quote_go_string(f"(?i){build_level_prefilter_regex(level)}|{TRACE_ROW_FILTER_REGEX}")
        patterns_by_field = {
            name: "|".join([*list_level_words(level), *list_level_numbers(name, level)])
            for name in level_fields
        }
        field_filters = [
            f"{quote_go_string(name)}:~{quote_go_string(f'(?i)^({pattern})({LEVEL_OFFSET_REGEX})?$')}"
            for name, pattern in patterns_by_field.items()
        ]
        # The server compares a short list of literals without its regex engine, which is many times slower.
        fragments = [*map(re.escape, [*list_level_fragments(level), *TRACE_ROW_FRAGMENTS])]
        starts = range(0, len(fragments), _MAX_REGEX_LITERALS)
        gates = [r"^\s", *("|".join(fragments[start : start + _MAX_REGEX_LITERALS]) for start in starts)]
        for name in map(quote_go_string, self._list_message_fields()):
            gate_filter = _join_filters_with_or([f"{name}:~{quote_go_string(gate)}" for gate in gates])
            marker_filter = f"{name}:~{marker_pattern}"
            field_filters.append(f"({gate_filter} {marker_filter})" if is_sliced else marker_filter)
        return _join_filters_with_or(field_filters)

    def _build_first_field_filter(self, concept: str, condition: str) -> str:
        """Build a filter that tests the first field that an entry has for a concept such as "namespace"."""
        names = [
            *map(
                quote_go_string,
                require_concept_labels(self._name, concept, self._cached_field_names(), self._settings.names),
            )
        ]
        return _join_filters_with_or(
            [
                " ".join([f"{name}{condition}", *(f'{earlier_name}:""' for earlier_name in names[:position])])
                for position, name in enumerate(names)
            ]
        )

    def _fetch_page_in_slices(self, logsql_filter: str, start: int, before: int, size: int) -> TimedPage:
        """Fetch one page with a request for each slice of the window. Slices grow while they are quick.

        The server runs a long regex on every line to find a level, so one request for a busy day times out.
        """
        if before - start <= _MAX_UNSLICED_NANOSECONDS:
            return self._fetch_line_page(logsql_filter, start, before, size)
        lines: list[tuple[int, UnparsedLine]] = []
        width = _FIRST_SLICE_NANOSECONDS
        deadline = time.monotonic() + _MAX_TIMEOUTS_PER_PAGE * self._settings.seconds
        while before > start and len(lines) < size:
            started_at = time.monotonic()
            if started_at > deadline:
                raise Unreachable(
                    f"{self._name} takes too long to filter this window by level",
                    hint="shorten the window, or name a namespace or workload",
                )
            slice_start = max(start, before - width)
            # The `limit` parameter would end early, but it reads a slice with few matches several times.
            windowed_query = _add_time_filter(logsql_filter, slice_start, before)
            lines += self._fetch_sorted_lines(windowed_query, size - len(lines))
            before = slice_start
            if time.monotonic() - started_at < self._settings.seconds / 20:
                width *= 2
        return TimedPage(lines, is_full=len(lines) >= size)

    def _fetch_line_page(self, logsql_filter: str, start: int, before: int, size: int) -> TimedPage:
        """Fetch one page of the newest lines.

        The server's `limit` parameter reads little data. But if many lines have the same time, it may return
        too few lines or none (VictoriaLogs issue 802). So a page that is not full is requested again with an
        explicit sort.
        """
        windowed_query = _add_time_filter(logsql_filter, start, before)
        lines = self._fetch_timed_lines({"query": windowed_query, "limit": str(size)})
        if len(lines) < size:
            sorted_lines = self._fetch_sorted_lines(windowed_query, size)
            lines = max(lines, sorted_lines, key=len)
        return TimedPage(lines, is_full=len(lines) >= size)

    def _fetch_sorted_lines(self, windowed_query: str, size: int) -> list[tuple[int, UnparsedLine]]:
        return self._fetch_timed_lines(
            {"query": f"{windowed_query} | sort by (_time, _stream_id) desc limit {size}"}
        )

    def _fetch_timed_lines(self, params: dict[str, str]) -> list[tuple[int, UnparsedLine]]:
        # A cluster can be set to skip its lost storage nodes, and its reply would not say so.
        options = {"timeout": f"{self._settings.seconds:g}s", "allow_partial_response": "0"}
        try:
            body = self._api.get("/select/logsql/query", {**params, **options})
        except ServiceRefused as error:
            if error.status == 400:
                raise BadInput(f"{self._name} refuses the question: {error.response_text}") from None
            raise
        try:
            entries = [(row, parse_large_json(row)) for row in body.split(b"\n") if row.strip()]
        except ValueError, RecursionError:
            raise Unreachable(
                f"{self._name} did not answer with JSON", hint=f"see logs.sources.{self._name}.url"
            ) from None
        try:
            lines = [
                (
                    _parse_timestamp_to_nanoseconds(str(entry.get("_time"))),
                    self._wrap_log_entry(row, entry),
                )
                for row, entry in entries
                if isinstance(entry, dict)
            ]
        except ValueError:
            raise Unreachable(
                f"{self._name} answered with an entry that has no valid _time",
                hint=f"see logs.sources.{self._name}.url",
            ) from None
        # lines with the same time stay in the server's order.
        return sorted(lines, key=lambda timed_line: timed_line[0])[::-1]

    def _wrap_log_entry(self, row: bytes, entry: Mapping[str, object]) -> UnparsedLine:
        text = entry.get("_msg")
        if not isinstance(text, str) or text.startswith(_MISSING_MESSAGE_PREFIX):
            text = ""
        return UnparsedLine(row, partial(self._parse_log_entry, entry), text)

    def _parse_log_entry(self, entry: Mapping[str, object]) -> LogLine:
        configured_names = self._settings.names
        fields = flatten_record_to_strings(JsonView(dict(entry)).raw)  # type: ignore[arg-type]
        text, timestamp = fields.pop("_msg", ""), fields.pop("_time", "")
        if text.startswith(_MISSING_MESSAGE_PREFIX):
            text = read_concept_value("message", fields, configured_names) or text
        fields.pop("_stream_id", "")  # a plain hash of labels, which can hold a secret
        return convert_record_to_log_line(
            self._name,
            build_store_record(
                parse_time(timestamp) if timestamp else None, text, fields, timestamp, configured_names
            ),
        )


open_store = VictoriaStore


def _add_time_filter(logsql_filter: str, start: int, before: int) -> str:
    return f"_time:[{_format_nanosecond_timestamp(start)}, {_format_nanosecond_timestamp(before)}) ({logsql_filter})"


def _join_filters_with_or(filters: list[str]) -> str:
    return (
        filters[0] if len(filters) == 1 else f"({' or '.join(f'({alternative})' for alternative in filters)})"
    )


def _format_nanosecond_timestamp(epoch_nanoseconds: int) -> str:
    """Format a time for a query, with nanosecond precision."""
    return f"{nanoseconds_to_datetime(epoch_nanoseconds):%Y-%m-%dT%H:%M:%S}.{epoch_nanoseconds % 10**9:09d}Z"


def _parse_timestamp_to_nanoseconds(timestamp: str) -> int:
    """Parse an entry's timestamp into nanoseconds since the epoch.

    VictoriaLogs writes UTC, with a variable number of fractional digits.
    """
    whole_seconds, _, fraction = timestamp.rstrip("Z").partition(".")
    return _parse_whole_seconds(whole_seconds) + int(fraction[:9].ljust(9, "0") or 0)


@lru_cache(maxsize=64)
def _parse_whole_seconds(time_text: str) -> int:
    return to_epoch_nanoseconds(parse_time(f"{time_text}Z"))

"""Reads logs from Grafana Loki through its HTTP API:
https://grafana.com/docs/loki/latest/reference/loki-http-api/

The tenant and the configured labels apply to every selector. Before a search, the store asks the index how
many bytes the search would read. Loki returns only lines older than `end`.
"""

from __future__ import annotations

import re
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import NamedTuple, cast

from cachetools.func import ttl_cache

from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import dismiss_failed_read, report_partial_read
from interlock.core.formats.json_view import JsonView, quote_go_string
from interlock.core.formats.large_json import encode_compact_json
from interlock.core.http.response_shape import require_response_field
from interlock.core.http.service_reader import ServiceRefused
from interlock.core.text.linear_regex import compile_linear, compile_user_pattern
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery, UnparsedLine
from interlock.tools.sources.logs.connection import create_log_store_client
from interlock.tools.sources.logs.levels import (
    LEVEL_OFFSET_REGEX,
    build_level_prefilter_regex,
    list_level_words,
)
from interlock.tools.sources.logs.logql import restrict_logql_query
from interlock.tools.sources.logs.loki_envelopes import (
    has_envelopes,
    list_envelope_field_regexes,
    list_envelope_search_terms,
    matches_namespace_and_workload,
)
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.multiline import TRACE_ROW_FILTER_REGEX
from interlock.tools.sources.logs.names import (
    find_concept_labels,
    list_label_name_variants,
    require_concept_labels,
)
from interlock.tools.sources.logs.paging import (
    TimedPage,
    iter_pages_backwards,
    merge_page_streams,
    nanoseconds_to_datetime,
    to_epoch_nanoseconds,
)
from interlock.tools.sources.logs.sample import SAMPLE_SIZE
from interlock.tools.sources.logs.search_terms import build_whole_words_regex
from interlock.tools.sources.logs.settings import LogSourceSettings
from interlock.tools.sources.logs.store import (
    METADATA_CACHE_SECONDS,
    Capabilities,
    add_notes_to_page,
    build_store_record,
    choose_page_size,
    choose_scan_limit,
    collect_newest_matches,
    convert_record_to_log_line,
)
from interlock.tools.sources.logs.store_counts import FEWER_GROUPS_HINT, CountRequest, LineCount
from interlock.tools.sources.logs.windows import bytes_to_gigabytes, resolve_query_window

MAX_WINDOW = timedelta(days=30)
"""The longest time window of a query. Loki's own default limit is 30 days and 1 hour."""
_PAGE_SIZE, _MAX_PAGE_SIZE = 1_000, 5_000
"""The normal number of lines in a page, and the most lines that Loki returns at once by default."""
_API_PATH = "/loki/api/v1"
_ENTRY_LIMIT_PATTERN = compile_linear(r"max_entries_limit\w* \(\d+ > (\d+)\)")
_LEVEL_LABELS = ("detected_level", "level", "severity", "severity_text")
"""Labels that may hold the log level.

Loki 3 detects the level of a line itself and stores it as `detected_level`.
"""
_EMPTY_MATCHER_SUFFIXES = ('=""', '|"')
_SAMPLED_SPANS = (timedelta(hours=24), timedelta(minutes=10))
"""Time spans in which lines are sampled to see whether they name their pod in a JSON envelope.

The second span is used if Loki's limits reject the first.
"""
_Entry = tuple[int, dict[str, str], str]
"""A Loki log entry: the timestamp in nanoseconds, the labels and the line."""


class _Scope(NamedTuple):
    """The parts of a LogQL query that select the lines to read.

    `filters` go before the text and level patterns, which cost Loki far more. `user_stages` go last.
    """

    selector: str
    filters: str
    user_stages: str = ""


class LokiStore:
    """A log store that reads one Loki tenant, restricted to the configured labels."""

    capabilities = Capabilities(
        supports_regex=True, query_language="LogQL", estimates_scan_size=True, finds_whole_words=True
    )

    def __init__(self, name: str, settings: LogSourceSettings, environment: Mapping[str, str]) -> None:
        self._name = name
        self._settings = settings
        tenant = {"x-scope-orgid": settings.tenant} if settings.tenant else {}
        self._api = create_log_store_client(
            name,
            settings,
            environment,
            lambda: settings.build_auth_header(environment) | tenant,
            proxy_read_paths=f"{_API_PATH}/(?:labels|index/stats|query_range)",
        )
        self._cached_labels = ttl_cache(ttl=METADATA_CACHE_SECONDS)(self._fetch_label_names)
        self._has_envelopes = ttl_cache(ttl=METADATA_CACHE_SECONDS)(self._detect_envelopes_in_sample)
        self._entry_limit = _MAX_PAGE_SIZE
        self._lock = threading.Lock()

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest log lines that match the query."""
        start, end = resolve_query_window(query, MAX_WINDOW)
        scopes = [
            self._build_query_scope(query, matchers, may_see)
            for matchers in self._build_namespace_matchers(query)
        ]
        needs_envelope_search = bool(query.namespace or query.workload) and self._has_envelopes()
        scopes += [self._build_envelope_scope(query, may_see)] if needs_envelope_search else []
        level_filters = _build_level_filters(query.level, self._settings.names.get("level", ""))
        notes: list[str] = []
        estimated_gb = len(level_filters) * sum(
            self._estimate_scan_gigabytes(scope.selector, start, end) for scope in scopes
        )
        start = query.budget.reserve_for_search(
            self._name, estimated_gb, self._settings.most_gb, (start, end), "would read {} for this", notes
        )
        page_sizes = choose_page_size(query, _PAGE_SIZE), _MAX_PAGE_SIZE
        page_iterators = [
            iter_pages_backwards(
                partial(
                    self._fetch_line_page,
                    f"{selector}{filters}{_build_text_filters(query)}{level_stage}{user_stages}",
                    notes,
                ),
                start,
                end,
                page_sizes,
                notes,
            )
            for level_stage in level_filters
            for selector, filters, user_stages in scopes
        ]
        line_filter = partial(matches_namespace_and_workload, query) if needs_envelope_search else bool
        return add_notes_to_page(
            collect_newest_matches(
                self._name,
                merge_page_streams(page_iterators),
                query,
                may_see,
                choose_scan_limit(query),
                extra_filter=line_filter,
                search_again=self.search,
            ),
            notes,
        )

    def count_lines(self, request: CountRequest, may_see: MaySee | None) -> Iterator[LineCount]:
        """Count with a metric query: https://grafana.com/docs/loki/latest/query/metric_queries/."""
        query = request.query
        step = request.step_seconds
        start, end = resolve_query_window(query, MAX_WINDOW)
        labels = ", ".join(_validate_label_name(name) for name in request.labels if "." not in name)
        if self._has_envelopes():
            report_partial_read("logs", "the namespace and pod of lines that state them only in their text")
        for matchers in self._build_namespace_matchers(query):
            selector, filters, user_stages = self._build_query_scope(query, matchers, may_see)
            if re.search(r"\| (?:pattern|regexp) ", user_stages):  # they can cut a secret from its name
                raise BadInput("a count takes no pattern or regexp stage", hint="use json or logfmt")
            size_gb = self._estimate_scan_gigabytes(selector, start, end)
            query.budget.reserve_for_search(
                self._name, size_gb, self._settings.most_gb, (start, end), "would read {} for this", []
            )
            pipeline = f"{selector}{filters}{_build_text_filters(query)}{user_stages}"
            params = {
                "query": f"sum by ({labels}) (count_over_time({pipeline} [{step}s]))",
                "start": str(to_epoch_nanoseconds(start + timedelta(seconds=step))),
                "end": str(to_epoch_nanoseconds(end)),
                "step": str(step),
            }
            yield from self._fetch_counts(params, step)

    def _fetch_counts(self, params: dict[str, str], step: int) -> Iterator[LineCount]:
        """A sample counts the step that ends at its time."""
        try:
            response = JsonView(self._api.get_json(f"{_API_PATH}/query_range", params))
        except ServiceRefused as error:
            if error.status == 400:
                raise BadInput(
                    f"{self._name} refuses the count: {_describe_count_refusal(error)}",
                    hint=FEWER_GROUPS_HINT,
                ) from None
            raise
        for series in self._read_results(response, []):
            labels = {name: str(value) for name, value in series.get_child("metric").raw.items()}
            for seconds, count in cast("list[tuple[float, str]]", series.get_value("values")):
                yield LineCount(round(seconds) - step, labels, round(float(count)))

    def close(self) -> None:
        """Close the HTTP connections."""
        self._api.close()

    def check(self) -> str:
        """Return a status text with the number of labels that Loki has."""
        return f"answers, {len(self._fetch_label_names())} labels"

    def _build_namespace_matchers(self, query: LogQuery) -> list[list[str]]:
        """Build one list of matchers for each indexed label that may hold the namespace.

        A selector cannot express `or`, so each label needs its own query. Return one empty list if the query
        names no namespace or no such label is indexed.
        """
        names = (
            find_concept_labels("namespace", self._indexed_labels, self._settings.names)
            if query.namespace
            else []
        )
        indexed_names = [name for name in names if name in self._indexed_labels]
        return [
            [
                _format_equality_matcher(name, query.namespace),
                *(_format_equality_matcher(earlier_name, "") for earlier_name in indexed_names[:position]),
            ]
            for position, name in enumerate(indexed_names)
        ] or [[]]

    def _build_query_scope(
        self, query: LogQuery, namespace_matchers: list[str], may_see: MaySee | None
    ) -> _Scope:
        """Build the selector and the pipeline stages that the settings and the query require.

        A line must satisfy all of them.

        A name that is not an indexed label may be structured metadata, which only a filter after the selector
        can match.
        """
        configured_names, indexed_labels = self._settings.names, self._indexed_labels
        matchers = [
            _format_equality_matcher(name, value) for name, value in self._settings.labels.items()
        ] + namespace_matchers
        filters = [
            _format_equality_matcher(name, value)
            for name, value in query.labels
            if name not in indexed_labels
        ]
        matchers += [
            _format_equality_matcher(name, value) for name, value in query.labels if name in indexed_labels
        ]
        if query.service:
            name = require_concept_labels(self._name, "service", indexed_labels, configured_names)[0]
            (matchers if name in indexed_labels else filters).append(
                _format_equality_matcher(name, query.service)
            )
        if query.namespace and not namespace_matchers:
            filters.append(self._build_any_label_filter("namespace", f"={quote_go_string(query.namespace)}"))
        if query.workload:
            pod_condition = f"=~{quote_go_string(f'{re.escape(query.workload)}(-.+)?')}"
            pod_labels = find_concept_labels("pod", indexed_labels, configured_names)
            is_one_shipper = (
                len(pod_labels) == 1
                and len(find_concept_labels("namespace", indexed_labels, configured_names)) <= 1
            )
            if is_one_shipper and pod_labels[0] in indexed_labels:
                matchers.append(f"{pod_labels[0]}{pod_condition}")
            else:
                filters.append(self._build_any_label_filter("pod", pod_condition))
        stages = "".join(f" | {label_filter}" for label_filter in filters)
        if query.native_query:
            selector, user_stages = restrict_logql_query(
                query.native_query, matchers, allow_parsers=may_see is None
            )
            return _Scope(selector, stages, f" {user_stages}".rstrip())
        if all(matcher.endswith(_EMPTY_MATCHER_SUFFIXES) for matcher in matchers):
            # Loki requires one matcher that an empty value does not satisfy. Loki 3 gives every stream a
            # service_name.
            common_label = next(
                (label for label in ("service_name", "job", "namespace") if label in indexed_labels), ""
            )
            matchers.append(f'{common_label or min(indexed_labels, default="job")}=~".+"')
        return _Scope(f"{{{', '.join(matchers)}}}", stages)

    def _build_envelope_scope(self, query: LogQuery, may_see: MaySee | None) -> _Scope:
        """Build the scope for lines that have no label for the requested pod or namespace.

        `_build_query_scope` cannot find those lines.
        """
        missing_concept = "pod" if query.workload else "namespace"
        matchers = self._build_absent_label_matchers(missing_concept)
        if query.workload and query.namespace:
            namespace_or_empty = quote_go_string(f"{re.escape(query.namespace)}|")
            matchers += [
                f"{name}=~{namespace_or_empty}"
                for name in find_concept_labels("namespace", self._indexed_labels, {})
            ]
        scope = self._build_query_scope(replace(query, namespace="", workload=""), matchers, may_see)
        text_filters = "".join(f" |= {quote_go_string(part)}" for part in list_envelope_search_terms(query))
        text_filters += "".join(
            f" |~ {quote_go_string(regex)}" for regex in list_envelope_field_regexes(query)
        )
        metadata_filters = "".join(
            f' | {name}=""' for name in list_label_name_variants(missing_concept) if "." not in name
        )
        return scope._replace(filters=f"{text_filters}{metadata_filters}{scope.filters}")

    def _build_absent_label_matchers(self, concept: str) -> list[str]:
        return [
            _format_equality_matcher(name, "")
            for name in find_concept_labels(concept, self._indexed_labels, {})
        ]

    def _detect_envelopes_in_sample(self) -> bool:
        """Return whether the newest lines without a pod label name their pod inside the line.

        Return False without sampling if the configured `names` say where the namespace or the pod is.
        """
        if self._settings.names.keys() & {"namespace", "pod"}:
            return False
        selector, now = (
            self._build_query_scope(LogQuery(), self._build_absent_label_matchers("pod"), None).selector,
            datetime.now(UTC),
        )
        for span in _SAMPLED_SPANS:
            with suppress(BadInput):
                entries = self._fetch_log_entries(
                    selector, [], to_epoch_nanoseconds(now - span), to_epoch_nanoseconds(now), SAMPLE_SIZE
                )[0]
                return has_envelopes((labels, text) for _, labels, text in entries)
        return False

    def _build_any_label_filter(self, concept: str, condition: str) -> str:
        configured_name = self._settings.names.get(concept)
        names = (
            [_validate_label_name(configured_name)]
            if configured_name
            else [name for name in list_label_name_variants(concept) if "." not in name]
        )
        return " or ".join(f"{name}{condition}" for name in names)

    @property
    def _indexed_labels(self) -> frozenset[str]:
        return self._cached_labels()

    def _fetch_label_names(self) -> frozenset[str]:
        response = JsonView(self._api.get_json(f"{_API_PATH}/labels", {"since": "24h"}))
        if response.raw.keys() != {"status"}:  # an empty store leaves out `data`
            require_response_field(self._name, response, "data")
        return frozenset(response.get_string_list("data"))

    def _estimate_scan_gigabytes(self, selector: str, start: datetime, end: datetime) -> float:
        """Return the number of gigabytes that a selector would read, according to Loki's index.

        Return 0 if Loki refuses the request. The search then goes ahead, and Loki's own limits apply.
        """
        time_params = {"start": str(to_epoch_nanoseconds(start)), "end": str(to_epoch_nanoseconds(end))}
        try:
            stats = JsonView(
                self._api.get_json(f"{_API_PATH}/index/stats", {"query": selector, **time_params})
            )
        except ServiceRefused as error:
            dismiss_failed_read(error)
            return 0
        return bytes_to_gigabytes(stats.get_int("bytes") or 0)

    def _fetch_line_page(self, logql: str, notes: list[str], start: int, before: int, size: int) -> TimedPage:
        entries, size = self._fetch_log_entries(logql, notes, start, before, size)
        lines = [
            (at, UnparsedLine(encode_compact_json(text), partial(self._parse_entry, at, labels, text), text))
            for at, labels, text in entries
        ]
        lines.sort(key=lambda timed_line: timed_line[0], reverse=True)
        return TimedPage(lines, is_full=len(lines) >= size)

    def _parse_entry(self, at: int, labels: Mapping[str, str], text: str) -> LogLine:
        record = build_store_record(nanoseconds_to_datetime(at), text, labels, str(at), self._settings.names)
        return convert_record_to_log_line(self._name, replace(record, fields={}))

    def _fetch_log_entries(
        self, logql: str, notes: list[str], start: int, before: int, size: int
    ) -> tuple[list[_Entry], int]:
        """Return the newest entries, and the page size that Loki accepted. Its warnings are added to `notes`."""
        size = min(size, self._entry_limit)
        time_params = {"start": str(start), "end": str(before)}
        params = {"query": logql, **time_params, "limit": str(size), "direction": "backward"}
        try:
            response = JsonView(self._api.get_json(f"{_API_PATH}/query_range", params))
        except ServiceRefused as error:
            if (limit_match := _ENTRY_LIMIT_PATTERN.search(error.response_text)) and int(
                limit_match[1]
            ) < size:
                with self._lock:
                    self._entry_limit = max(1, int(limit_match[1]))
                return self._fetch_log_entries(logql, notes, start, before, size)
            if error.status == 400:
                raise BadInput(f"{self._name} refuses the question: {error.response_text}") from None
            raise
        streams = self._read_results(response, notes)
        return [entry for stream in streams for entry in _parse_stream_entries(stream)], size

    def _read_results(self, response: JsonView, notes: list[str]) -> Sequence[JsonView]:
        require_response_field(self._name, response, "data", "result")
        notes += [
            report_partial_read("logs", f"{self._name} warns: {warning}")
            for warning in response.get_string_list("warnings")
        ]
        return response.get_children("data", "result")


def _describe_count_refusal(error: ServiceRefused) -> str:
    """Leave out the labels of the line that Loki quotes with a pipeline error."""
    if "pipeline error" in error.response_text:
        return 'a line cannot be parsed; add | __error__=""'
    return error.response_text


def _parse_stream_entries(stream: JsonView) -> Iterator[_Entry]:
    labels = {key: str(label_value) for key, label_value in stream.get_child("stream").raw.items()}
    raw_entries = stream.get_value("values")
    for raw_entry in raw_entries if isinstance(raw_entries, list) else ():
        if isinstance(raw_entry, list) and len(raw_entry) >= 2:
            yield int(str(raw_entry[0])), labels, str(raw_entry[1])


open_store = LokiStore


def _build_text_filters(query: LogQuery) -> str:
    if query.whole_words:
        return f" |~ {quote_go_string(build_whole_words_regex(query.whole_words))}"
    text_filter = f" |~ {quote_go_string(f'(?i){re.escape(query.text)}')}" if query.text else ""
    return text_filter + (
        f" |~ {quote_go_string(compile_user_pattern(query.regex).pattern)}" if query.regex else ""
    )


def _build_level_filters(level: str, configured_label: str) -> list[str]:
    """Build the level filters for two queries whose results do not overlap.

    The first filter matches a level marker or a stack trace row in the line. The second matches a level label
    on the remaining lines. Return one empty filter if there is no level to filter by.
    """
    if not (level and build_level_prefilter_regex(level)):
        return [""]
    marker_pattern = quote_go_string(f"(?i){build_level_prefilter_regex(level)}|{TRACE_ROW_FILTER_REGEX}")
    level_pattern = quote_go_string(f"(?i)({'|'.join(list_level_words(level))})({LEVEL_OFFSET_REGEX})?")
    return [
        f" |~ {marker_pattern}",
        f" !~ {marker_pattern} | "
        + " or ".join(
            f"{name}=~{level_pattern}"
            for name in ([_validate_label_name(configured_label)] if configured_label else _LEVEL_LABELS)
        ),
    ]


def _format_equality_matcher(name: str, value: str) -> str:
    return f"{_validate_label_name(name)}={quote_go_string(value)}"


def _validate_label_name(name: str) -> str:
    if not re.fullmatch(r"[A-Za-z_][A-Za-z0-9_]*", name):
        raise BadInput(f"{name!r} is no label of Loki", hint="a label has letters, digits and underscores")
    return name

"""Reads logs from Elasticsearch through its search API:
https://www.elastic.co/docs/api/doc/elasticsearch/operation/operation-search

Requests name only the configured indexes, and every query includes the configured fields. Mappings differ
between log shippers, so the store asks the server which fields exist. Paging is by time: the next page starts
at the time where the last page ended and excludes the documents already read. This needs no search context on
the server.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial
from itertools import groupby
from urllib.parse import quote

from cachetools.func import ttl_cache
from pydantic import JsonValue

from interlock.core.errors import BadInput, InterlockError, NotFound
from interlock.core.evidence.gaps import dismiss_failed_read, report_partial_read
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.large_json import encode_compact_json
from interlock.core.http.response_shape import require_response_field
from interlock.core.http.service_reader import ServiceRefused
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.wording import parse_time_or_none
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery, StoreLine, UnparsedLine
from interlock.tools.sources.logs.connection import create_log_store_client
from interlock.tools.sources.logs.elasticsearch_filters import (
    IndexFieldTypes,
    build_any_of_filter,
    build_contains_text_filter,
    build_min_level_filter,
    build_missing_field_filter,
    build_word_regex_filter,
    list_dotted_phrase_filters,
)
from interlock.tools.sources.logs.fields import REASON_FIELDS, flatten_record_to_strings, is_application_field
from interlock.tools.sources.logs.levels import LEVEL_FIELDS
from interlock.tools.sources.logs.match import MaySee, list_tag_values
from interlock.tools.sources.logs.names import (
    find_concept_labels,
    list_label_name_variants,
    read_concept_value,
    require_concept_labels,
)
from interlock.tools.sources.logs.paging import merge_page_streams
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
from interlock.tools.sources.logs.store_counts import CountRequest, LineCount

DEFAULT_INDEXES = "logs-*,filebeat-*,logstash-*"
_PAGE_SIZE = 1_000
_LARGE_PAGE_SIZE = 5_000
"""For the later pages of a long scan, because the store sorts the whole window for each page."""
_STEP_KEY = "step:start"
_MAX_COUNTED_HITS = 10_000
_MAX_SEARCHED_FIELDS = 100
"""Maximum number of fields, besides the message, that are searched for a text.

A query may have at most 1,024 clauses.
"""
_UNREAD_CLUSTER_STATES = ("skipped", "partial", "failed", "running")
_TIME_FORMAT = "strict_date_optional_time_nanos"
_IGNORE_MISSING_INDEXES: dict[str, str] = {"ignore_unavailable": "true", "allow_no_indices": "true"}
_ERROR_REASON_PATTERN = compile_linear(r'"reason": ?"((?:[^"\\]|\\.)*)"')
_INDEX_PATTERN = re.compile(r"[^\s/?#\"<>|\\]+")


class ElasticStore:
    """A log store that reads the configured indexes of an Elasticsearch or OpenSearch server."""

    capabilities = Capabilities(finds_whole_words=True)

    def __init__(
        self, name: str, settings: LogSourceSettings, environment: Mapping[str, str], auth_scheme: str
    ) -> None:
        self._name = name
        self._settings = settings
        self._index = settings.index.replace(" ", "") or DEFAULT_INDEXES
        if not _INDEX_PATTERN.fullmatch(self._index):
            raise BadInput(f"logs.sources.{name}.index: {settings.index!r} names no index")
        self._api = create_log_store_client(
            name,
            settings,
            environment,
            lambda: settings.build_auth_header(environment, auth_scheme),
            read_only_post_pattern=r"/[^/]+/_search",
        )
        self._cached_mapping = ttl_cache(ttl=METADATA_CACHE_SECONDS)(self._fetch_field_mapping)

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest log lines that match the query."""
        try:
            return self._search_lines(query, may_see, inside_words=True)
        except BadInput as error:
            if (
                "allow_expensive_queries" not in error.message
                or query.text
                or not (query.level or query.whole_words)
            ):
                raise
        if query.whole_words:
            return self._search_lines(query, may_see, inside_words=False)
        note = f"{self._name} forbids looking inside words: levels written as in app.ERROR or IOException are missed"
        return add_notes_to_page(self._search_lines(query, may_see, inside_words=False), [note])

    def count_lines(self, request: CountRequest, may_see: MaySee | None) -> Iterator[LineCount]:
        """Count with a composite aggregation, which returns every group and no estimate."""
        mapping = self._cached_mapping()
        query = request.query
        filters = [mapping.build_field_value_filter(*label) for label in self._settings.labels.items()]
        if query.namespace:
            fields = self._require_concept_fields("namespace", mapping)
            filters.append(
                mapping.build_first_present_field_filter(fields, query.namespace, allow_prefix=False)
            )
        if query.text:
            filters.append(self._build_text_filter(replace(query, searches_fields=False), mapping))
        word_labels = {
            name: value for name, value in self._settings.labels.items() if mapping.is_analysed(name)
        }
        names = [name for name in dict.fromkeys([*request.labels, *word_labels]) if name in mapping.types]
        sources = [_build_terms_source(name, mapping) for name in names]
        last_time = query.end and query.end - timedelta(microseconds=1)
        for time_field in self._list_time_fields(mapping):
            steps: JsonValue = {
                "date_histogram": {"field": time_field, "fixed_interval": f"{request.step_seconds}s"}
            }
            window = _build_time_range_filter(time_field, query.start, last_time)
            for count in self._iter_counts([*filters, window], [{_STEP_KEY: steps}, *sources]):
                if word_labels.items() <= count.labels.items():
                    yield count
                else:
                    report_partial_read("logs", f"lines that match the labels of {self._name} only by words")
            filters.append(build_missing_field_filter(time_field))

    def _iter_counts(self, filters: list[JsonValue], sources: list[JsonValue]) -> Iterator[LineCount]:
        composite: dict[str, JsonValue] = {"size": _PAGE_SIZE, "sources": sources}
        body = self._build_search_body(filters, 0)
        body |= {"track_total_hits": True, "aggs": {"groups": {"composite": composite}}}
        line_count = 0
        while True:
            response = JsonView(self._send_search_request(body))
            for note in self._iter_partial_result_notes(response):
                report_partial_read("logs", note)
            require_response_field(self._name, response, "aggregations", "groups")
            buckets = response.get_children("aggregations", "groups", "buckets")
            for bucket in buckets:
                labels = flatten_record_to_strings(bucket.get_child("key").raw)
                count = LineCount(
                    int(labels.pop(_STEP_KEY)) // 1000, labels, bucket.get_int("doc_count") or 0
                )
                line_count += count.lines
                yield count
            composite["after"] = response.get_value("aggregations", "groups", "after_key")
            if not (buckets and composite["after"]):
                break
        if line_count > (response.get_int("hits", "total", "value") or 0):
            raise BadInput(
                f"{self._name} counts some lines twice", hint="count by fields that have one value"
            )

    def map_concepts_to_fields(self) -> dict[str, str]:
        """Return the names of the mapped fields that are used as the message and as the time."""
        mapping = self._cached_mapping()
        return {
            "message": ", ".join(self._list_message_fields(mapping)),
            "time": ", ".join(self._list_time_fields(mapping)),
        }

    def _search_lines(self, query: LogQuery, may_see: MaySee | None, *, inside_words: bool) -> LogPage:
        mapping = self._cached_mapping()
        notes: list[str] = []
        totals: list[JsonView] = []
        labels = (*self._settings.labels.items(), *query.labels)
        analysed_labels = tuple((name, value) for name, value in labels if mapping.is_analysed(name))
        origin_values = (("namespace", query.namespace), ("pod", query.workload), ("service", query.service))
        origin_fields = {
            concept: self._require_concept_fields(concept, mapping)
            for concept, value in origin_values
            if value
        }
        analysed_concepts = {
            concept for concept, names in origin_fields.items() if any(map(mapping.is_analysed, names))
        }
        # An analysed field also matches single words, which can be those of a secret.
        local_labels = set(analysed_labels) - self._settings.labels.items() if query.hides_criteria else set()
        filters = [mapping.build_field_value_filter(*label) for label in labels if label not in local_labels]
        filters += [
            mapping.build_first_present_field_filter(
                origin_fields[concept], value, allow_prefix=concept == "pod"
            )
            for concept, value in origin_values
            if value
        ]
        filters += [self._build_text_filter(query, mapping)] if query.text else []
        if query.whole_words:
            filters.append(self._build_words_filter(query, mapping, may_use_regex=inside_words))
        if query.level:
            level_fields = (
                [configured_level_field]
                if (configured_level_field := self._settings.names.get("level"))
                else [name for name in mapping.types if name.lower() in LEVEL_FIELDS]
            )
            filters.append(
                build_min_level_filter(
                    query.level,
                    level_fields,
                    self._list_message_fields(mapping),
                    mapping,
                    match_inside_words=inside_words,
                )
            )
        pages = self._iter_line_pages(query, filters, [name for name, _ in analysed_labels], notes, totals)
        local_query = replace(query, service="", namespace="", workload="", labels=analysed_labels)
        expected_origin = {concept: value for concept, value in origin_values if concept in analysed_concepts}
        page = add_notes_to_page(
            collect_newest_matches(
                self._name,
                pages,
                query,
                may_see,
                choose_scan_limit(query),
                remaining_query=local_query,
                extra_filter=lambda line: _matches_expected_origin(line, expected_origin),
                search_again=self.search,
                filters_by_words=True,
            ),
            notes,
        )
        is_exact = all(
            mapping.can_match_exactly(name)
            for names in (*origin_fields.values(), dict(analysed_labels))
            for name in names
        )
        is_filtered_here = query.hides_criteria or query.criteria.text or query.criteria.regex or query.level
        if not is_exact or is_filtered_here or may_see or query.returns_raw_lines or not totals:
            return page
        is_total_exact = all(total.get_text("relation") == "eq" for total in totals)
        return replace(
            page,
            total=max(page.total, sum(total.get_int("value") or 0 for total in totals)),
            has_more=page.has_more and not is_total_exact,
        )

    def close(self) -> None:
        """Close the HTTP connections."""
        self._api.close()

    def check(self) -> str:
        """Return a status text with the number of lines written in the last hour."""
        end = datetime.now(UTC)
        body = self._build_search_body(
            [
                build_any_of_filter(
                    [
                        _build_time_range_filter(time_field, end - timedelta(hours=1), end)
                        for time_field in self._list_time_fields(self._cached_mapping())
                    ]
                )
            ],
            0,
        )
        total_hits = JsonView(self._send_search_request(body)).get_child("hits", "total")
        count_prefix = "" if total_hits.get_text("relation") == "eq" else "more than "
        return f"answers, {count_prefix}{total_hits.get_int('value')} lines in the last hour"

    def _fetch_field_mapping(self) -> IndexFieldTypes:
        path = f"/{quote(self._index, safe='*,-')}/_field_caps"
        try:
            response = JsonView(self._api.get_json(path, {"fields": "*", **_IGNORE_MISSING_INDEXES}))
        except ServiceRefused as error:
            raise self._translate_service_error(error) from None
        require_response_field(self._name, response, "fields")
        types = {
            name: field_types
            for name, field_capabilities in response.get_child("fields").raw.items()
            if isinstance(field_capabilities, dict)
            and (
                field_types := tuple(
                    field_type for field_type in field_capabilities if field_type not in ("object", "nested")
                )
            )
        }
        if all(name.startswith("_") for name in types):
            raise NotFound(
                f"{self._name}: no index that matches {self._index} holds log lines",
                hint=f"see logs.sources.{self._name}.index",
            )
        return IndexFieldTypes(types)

    def _require_concept_fields(self, concept: str, mapping: IndexFieldTypes) -> list[str]:
        return require_concept_labels(
            self._name, concept, [*filter(mapping.is_text, mapping.types)], self._settings.names
        )

    def _list_message_fields(self, mapping: IndexFieldTypes) -> list[str]:
        """List every field that may hold the message.

        A shipper that merges JSON stores plain lines under another field name.
        """
        mapped_fields = [name for name in list_label_name_variants("message") if mapping.is_text(name)]
        return [*dict.fromkeys([*find_concept_labels("message", (), self._settings.names), *mapped_fields])]

    def _list_time_fields(self, mapping: IndexFieldTypes) -> list[str]:
        """List the fields that hold the time.

        A line's time is in the first of these fields that the line has.

        Raises BadInput if there is no time field, or if the configured field is not a date.
        """
        date_fields = [name for name in mapping.types if mapping.is_date(name)]
        if time_fields := [
            name
            for name in find_concept_labels("time", date_fields, self._settings.names)
            if name in date_fields
        ]:
            return time_fields
        hint = f"set logs.sources.{self._name}.names: {{time: {min(date_fields, key=len, default='FIELD')}}}"
        raise BadInput(f"{self._name} has no field that is known to hold the time", hint=hint)

    def _build_text_filter(self, query: LogQuery, mapping: IndexFieldTypes) -> JsonValue:
        """Build the filter for the search text.

        The text matches anywhere in a message. If `query.searches_fields` is set, it also matches as whole
        words in the other fields that the program logged. At most `_MAX_SEARCHED_FIELDS` of those are
        searched: first `REASON_FIELDS`, then the least nested.
        """
        message_fields = self._list_message_fields(mapping) or self._require_concept_fields(
            "message", mapping
        )
        filters = [build_contains_text_filter(name, query.text, mapping) for name in message_fields]
        return build_any_of_filter(filters + self._list_field_filters(query, query.text, mapping))

    def _build_words_filter(
        self, query: LogQuery, mapping: IndexFieldTypes, *, may_use_regex: bool
    ) -> JsonValue:
        """A phrase alone misses a word in a keyword, or in `java.lang.OutOfMemoryError`, which is one term."""
        literal = query.whole_words
        filters = self._list_field_filters(query, literal, mapping)
        for name in self._list_message_fields(mapping) or self._require_concept_fields("message", mapping):
            filters.append({"match_phrase": {name: literal}})
            if may_use_regex or not mapping.is_analysed(name):
                filters.append(build_word_regex_filter(name, literal))
            if may_use_regex and mapping.is_analysed(name):
                filters += list_dotted_phrase_filters(name, literal)
        if query.searches_fields and re.fullmatch(r"[0-9]{1,18}", literal):
            number_fields = [name for name, types in mapping.types.items() if set(types) == {"long"}]
            number_fields = list(filter(is_application_field, number_fields))
            filters += [{"term": {name: literal}} for name in number_fields[:_MAX_SEARCHED_FIELDS]]
        return build_any_of_filter(filters)

    def _list_field_filters(self, query: LogQuery, phrase: str, mapping: IndexFieldTypes) -> list[JsonValue]:
        other_fields = [
            name
            for name in mapping.types
            if mapping.is_text(name) and is_application_field(name) and not name.endswith(".keyword")
        ]
        other_fields.sort(key=lambda name: (name not in REASON_FIELDS, name.count(".")))
        return [
            {"match_phrase": {name: phrase}}
            for name in other_fields[:_MAX_SEARCHED_FIELDS]
            if query.searches_fields
        ]

    def _iter_line_pages(
        self,
        query: LogQuery,
        filters: list[JsonValue],
        extra_fields: Sequence[str],
        notes: list[str],
        totals: list[JsonView],
    ) -> Iterator[Sequence[StoreLine]]:
        """Return pages of lines, newest first.

        Shippers name the time field differently, so each time field is queried separately.
        """
        time_fields = self._list_time_fields(self._cached_mapping())
        page_iterators = [
            self._iter_pages_by_time_field(
                time_field,
                query,
                [*filters, *map(build_missing_field_filter, time_fields[:position])],
                extra_fields,
                notes,
                totals,
            )
            for position, time_field in enumerate(time_fields)
        ]
        return merge_page_streams(page_iterators)

    def _iter_pages_by_time_field(
        self,
        time_field: str,
        query: LogQuery,
        filters: list[JsonValue],
        extra_fields: Sequence[str],
        notes: list[str],
        totals: list[JsonView],
    ) -> Iterator[Sequence[StoreLine]]:
        sort_order: dict[str, JsonValue] = {"order": "desc", "unmapped_type": "date"}
        if len(self._cached_mapping().types[time_field]) > 1:
            sort_order["numeric_type"] = "date_nanos"  # else `date` values, in milliseconds, sort last
        search_options: dict[str, JsonValue] = {
            # Keep lines of the same millisecond, such as a stack trace, in the order in which they were
            # written.
            "sort": [{time_field: sort_order}, {"_doc": {"order": "desc"}}],
            "docvalue_fields": [{"field": time_field, "format": _TIME_FORMAT}],
            **({"fields": [*extra_fields]} if extra_fields else {}),
        }
        page_end: datetime | str | None = query.end
        already_read_ids: list[JsonValue] = []
        page_size = choose_page_size(query, _PAGE_SIZE)
        can_grow = query.hides_criteria
        read_count = 0
        while True:
            body = self._build_search_body(
                [*filters, _build_time_range_filter(time_field, query.start, page_end)],
                page_size,
                already_read_ids,
            )
            try:
                response = JsonView(self._send_search_request({**body, **search_options}))
            except InterlockError as error:
                if page_size != _LARGE_PAGE_SIZE:
                    raise
                dismiss_failed_read(error)  # the index or the size of its records can forbid a large page
                page_size, can_grow = _PAGE_SIZE, False
                continue
            totals += [] if already_read_ids else [response.get_child("hits", "total")]
            notes += [report_partial_read("logs", note) for note in self._iter_partial_result_notes(response)]
            hits = response.get_children("hits", "hits")
            yield [
                UnparsedLine(encode_compact_json(hit.raw), partial(self._parse_search_hit, hit, time_field))
                for hit in _sort_hits_by_precise_time(hits, time_field)
            ]
            if len(hits) < page_size:
                return
            oldest_time = _read_hit_timestamp(hits[-1], time_field)
            ids_at_oldest_time: list[JsonValue] = [
                hit.get_text("_id") for hit in hits if _read_hit_timestamp(hit, time_field) == oldest_time
            ]
            already_read_ids = (
                [*already_read_ids, *ids_at_oldest_time] if oldest_time == page_end else ids_at_oldest_time
            )
            page_end = oldest_time
            read_count += len(hits)
            page_size = _LARGE_PAGE_SIZE if can_grow and read_count >= _LARGE_PAGE_SIZE else _PAGE_SIZE

    def _build_search_body(
        self, filters: list[JsonValue], size: int, excluded_ids: Sequence[JsonValue] = ()
    ) -> dict[str, JsonValue]:
        bool_query: dict[str, JsonValue] = {"filter": filters}
        if excluded_ids:
            bool_query["must_not"] = [{"ids": {"values": [*excluded_ids]}}]
        return {
            "size": size,
            "query": {"bool": bool_query},
            "track_total_hits": _MAX_COUNTED_HITS,
            "timeout": f"{self._settings.seconds:.0f}s",
        }

    def _send_search_request(self, body: dict[str, JsonValue]) -> dict[str, JsonValue]:
        try:
            response = self._api.post_json(
                f"/{quote(self._index, safe='*,-')}/_search", body, _IGNORE_MISSING_INDEXES
            )
        except ServiceRefused as error:
            raise self._translate_service_error(error) from None
        require_response_field(self._name, JsonView(response), "hits")
        return response

    def _translate_service_error(self, error: ServiceRefused) -> BadInput | NotFound | ServiceRefused:
        reason_match = _ERROR_REASON_PATTERN.search(error.response_text)
        reason = reason_match[1] if reason_match else error.response_text
        if error.status == 404:
            return NotFound(f"{self._name}: {reason}", hint=f"see logs.sources.{self._name}.index")
        hint = "ask by namespace, service, level or a label" if "allow_expensive_queries" in reason else None
        return (
            BadInput(f"{self._name} refuses the question: {reason}", hint=hint)
            if error.status == 400
            else error
        )

    def _iter_partial_result_notes(self, response: JsonView) -> Iterator[str]:
        if response.get_bool("timed_out"):
            yield f"{self._name} stopped after {self._settings.seconds:g} seconds: some lines are missing"
        if response.get_bool("terminated_early"):
            yield f"{self._name} ended the search early: some lines are missing"
        shard_count = response.get_int("_shards", "total")
        if shard_count == 0:
            yield f"{self._name} searched no shard: no open index matches {self._index}"
        failed_count = response.get_int("_shards", "failed") or 0
        successful_count = response.get_int("_shards", "successful")
        if shard_count and successful_count is not None:
            # An unassigned shard can be neither successful nor failed. A skipped one is also successful.
            failed_count = max(failed_count, shard_count - successful_count)
        if failed_count:
            yield f"{failed_count} of {shard_count} shards of {self._name} did not answer"
        clusters = response.get_child("_clusters")
        if unread_count := sum(clusters.get_int(state) or 0 for state in _UNREAD_CLUSTER_STATES):
            yield f"{unread_count} of {clusters.get_int('total')} clusters of {self._name} did not answer in full"

    def _parse_search_hit(self, hit: JsonView, time_field: str) -> LogLine:
        configured_names = self._settings.names
        fields = flatten_record_to_strings(hit.get_child("_source").raw)
        text = read_concept_value("message", fields, configured_names) or read_concept_value(
            "message", fields, {}
        )
        returned_fields = hit.get_child("fields")
        extra_labels = {
            name: " ".join(returned_fields.get_string_list(name))
            for name in returned_fields.raw
            if name != time_field
        }
        record = build_store_record(
            parse_time_or_none(_read_hit_timestamp(hit, time_field)),
            text,
            fields,
            f"{hit.get_text('_index')}/{hit.get_text('_id')}",
            configured_names,
        )
        # A shipper that merges JSON may also store the raw line, and the search text may be in it.
        raw_line = fields.get("log", "")
        raw_line_field = {"log": raw_line} if raw_line != text and raw_line and not record.fields else {}
        if extra_labels or raw_line_field:
            record = replace(
                record, labels={**record.labels, **extra_labels}, fields={**record.fields, **raw_line_field}
            )
        return convert_record_to_log_line(self._name, record)


def open_store(name: str, settings: LogSourceSettings, environment: Mapping[str, str]) -> ElasticStore:
    """Create the Elasticsearch store without sending a request."""
    return ElasticStore(name, settings, environment, "ApiKey")


def _matches_expected_origin(line: LogLine, expected_origin: Mapping[str, str]) -> bool:
    """Return whether a line has exactly the expected namespace, service and workload.

    A server-side filter on an analysed field matches words, so it can only narrow the candidates.
    """
    line_origin = {
        "namespace": list_tag_values(line, ("namespace",)),
        "service": [line.service],
        "pod": [line.host],
    }
    return all(
        any(
            actual == expected or (concept == "pod" and actual.startswith(f"{expected}-"))
            for actual in line_origin[concept]
        )
        for concept, expected in expected_origin.items()
    )


def _build_terms_source(name: str, mapping: IndexFieldTypes) -> JsonValue:
    if not mapping.can_match_exactly(name):
        raise BadInput(f"the store cannot count by {name}, which is no keyword", hint="count the table logs")
    field = f"{name}.keyword" if mapping.is_analysed(name) else name
    return {name: {"terms": {"field": field, "missing_bucket": True}}}


def _build_time_range_filter(field: str, start: datetime | None, end: datetime | str | None) -> JsonValue:
    bounds: dict[str, JsonValue] = {"format": _TIME_FORMAT}
    if start:
        bounds["gte"] = start.isoformat()
    if end:
        bounds["lte"] = end if isinstance(end, str) else end.isoformat()
    return {"range": {field: bounds}}


def _read_hit_timestamp(hit: JsonView, field: str) -> str:
    return next(iter(hit.get_child("fields").get_string_list(field)), "")


def _sort_hits_by_precise_time(hits: Sequence[JsonView], field: str) -> Iterator[JsonView]:
    """Yield the hits, ordering those of the same millisecond by the more precise time that the shipper sent.

    The `_doc` order is not reliable, because a segment merge changes it.
    """
    for _, group in groupby(hits, lambda hit: _read_hit_timestamp(hit, field)):
        same_time_hits = [*group]
        precise_times = (
            [at for hit in same_time_hits if (at := _read_most_precise_time(hit, field))]
            if same_time_hits[1:]
            else []
        )
        sorted_positions = sorted(range(len(precise_times)), key=precise_times.__getitem__, reverse=True)
        yield from (
            (same_time_hits[position] for position in sorted_positions)
            if len(precise_times) == len(same_time_hits)
            else same_time_hits
        )


def _read_most_precise_time(hit: JsonView, field: str) -> datetime | None:
    """Return the most precise timestamp of a hit, or None if `field` holds no valid time.

    Fluent Bit truncates its own time to milliseconds and stores the container runtime's time as `time`. A
    program may also log a `time` field, so that field is used only if the two differ by less than a
    millisecond.
    """
    shipper_time, runtime_time = (
        parse_time_or_none(hit.get_text("_source", name)) for name in (field, "time")
    )
    return (
        runtime_time
        if shipper_time and runtime_time and abs(runtime_time - shipper_time) < timedelta(milliseconds=1)
        else shipper_time
    )

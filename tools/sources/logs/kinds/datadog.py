"""Reads logs from Datadog through its log search API:
https://docs.datadoghq.com/api/latest/logs/#search-logs-post

Datadog needs two secrets: the API key and an application key. The permissions of the application key's owner
apply. Every query includes the configured indexes and tags. Text is searched word by word, without the
characters that have a meaning in a query. Each returned line is then checked against the full text.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime, timedelta

from pydantic import JsonValue

from interlock.core.clock import parse_time
from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import report_partial_read
from interlock.core.formats.json_view import JsonView
from interlock.core.http.response_shape import require_response_field
from interlock.core.http.service_reader import ServiceRefused
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.connection import create_log_store_client
from interlock.tools.sources.logs.fields import (
    flatten_record_to_strings,
    is_application_field,
    select_label_fields,
)
from interlock.tools.sources.logs.levels import build_level_prefilter_regex, list_level_words
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.search_terms import (
    build_level_search_expression,
    build_wildcard_search_terms,
)
from interlock.tools.sources.logs.settings import LogSourceSettings
from interlock.tools.sources.logs.store import (
    Capabilities,
    StoreRecord,
    add_notes_to_page,
    collect_newest_matches,
    convert_record_to_log_line,
)
from interlock.tools.sources.logs.windows import resolve_query_window

DEFAULT_URL = "https://api.datadoghq.com"
_SEARCH_PATH = "/api/v2/logs/events/search"
_PAGE_SIZE = 1_000
_MAX_SCANNED_LINES = 3 * _PAGE_SIZE
"""Three pages. Each page is one search, and some organisations may make only three searches in ten seconds.
"""
_MAX_WINDOW = timedelta(days=15)
"""The most common retention period of a Datadog index."""
_TAG_NAME_PATTERN = compile_linear(r"^@?[A-Za-z][\w./-]{0,199}$")
_TAG_VALUE_PATTERN = compile_linear(r"^[\w./@-]{1,200}$")


class DatadogStore:
    """A log store that reads the configured indexes of one Datadog organisation."""

    capabilities = Capabilities(is_metered=True, finds_whole_words=True)

    def __init__(self, name: str, settings: LogSourceSettings, environment: Mapping[str, str]) -> None:
        self._name = name
        self._settings = settings
        self._environment = environment
        self._api = create_log_store_client(
            name,
            settings,
            environment,
            self._build_auth_headers,
            read_only_post_pattern=_SEARCH_PATH,
            default_url=DEFAULT_URL,
        )

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest log lines that match the query."""
        if query.hides_criteria and any(name.lower() == "message" for name, _ in query.labels):
            # Datadog would look for the value among the words of the unredacted message.
            raise BadInput("the message is no tag of Datadog", hint="search it by text or regex")
        notes: list[str] = []
        return add_notes_to_page(
            collect_newest_matches(
                self._name,
                self._iter_line_pages(query, notes),
                query,
                may_see,
                _MAX_SCANNED_LINES,
                search_again=self.search,
            ),
            notes,
        )

    def check(self) -> str:
        """Run a small search to verify that Datadog accepts both keys, and return a status text."""
        end = datetime.now(UTC)
        response = self._fetch_search_page(
            self._build_search_filter("*", end - timedelta(hours=1), end), 1, ""
        )
        return "answers" + ("" if response.get_children("data") else ", without a line in the last hour")

    def close(self) -> None:
        """Close the HTTP connections."""
        self._api.close()

    def _build_auth_headers(self) -> dict[str, str]:
        keys = self._settings.read_secret(self._environment).split(":")
        if len(keys) != 2:
            hint = "the secret is written as API_KEY:APPLICATION_KEY"
            raise BadInput(f"{self._name} needs an API key and an application key", hint=hint)
        return {"dd-api-key": keys[0], "dd-application-key": keys[1]}

    def _iter_line_pages(self, query: LogQuery, notes: list[str]) -> Iterator[Sequence[LogLine]]:
        search_filter = self._build_search_filter(
            self._build_query_string(query), *resolve_query_window(query, _MAX_WINDOW)
        )
        is_filtered_locally = query.has_content_filter or query.level
        page_size, cursor = _PAGE_SIZE if is_filtered_locally else min(_PAGE_SIZE, max(query.limit, 100)), ""
        while True:
            response = self._fetch_search_page(search_filter, page_size, cursor)
            if response.get_text("meta", "status") == "timeout":
                notes.append(report_partial_read("logs", f"{self._name} timed out: some lines are missing"))
            notes += [
                report_partial_read(
                    "logs",
                    f"{self._name} gave a partial result: {warning.get_text('detail') or warning.get_text('title')}",
                )
                for warning in response.get_children("meta", "warnings")
            ]
            yield [self._parse_log_event(log_event) for log_event in response.get_children("data")]
            cursor = response.get_text("meta", "page", "after")
            if not cursor:
                return

    def _build_search_filter(self, query: str, start: datetime, end: datetime) -> dict[str, JsonValue]:
        search_filter: dict[str, JsonValue] = {
            "query": query,
            "from": _format_epoch_milliseconds(start),
            "to": _format_epoch_milliseconds(end),
        }
        if self._settings.index:
            search_filter["indexes"] = [index_name.strip() for index_name in self._settings.index.split(",")]
        if self._settings.storage_tier:
            search_filter["storage_tier"] = self._settings.storage_tier
        return search_filter

    def _fetch_search_page(
        self, search_filter: dict[str, JsonValue], page_size: int, cursor: str
    ) -> JsonView:
        page: dict[str, JsonValue] = {"limit": page_size, **({"cursor": cursor} if cursor else {})}
        try:
            response = JsonView(
                self._api.post_json(
                    _SEARCH_PATH, {"filter": search_filter, "sort": "-timestamp", "page": page}
                )
            )
        except ServiceRefused as error:
            if error.status == 400:
                raise BadInput(f"{self._name} refuses the question: {error.response_text}") from None
            raise
        require_response_field(self._name, response, "data")
        return response

    def _build_query_string(self, query: LogQuery) -> str:
        """Build the Datadog query string. A line must satisfy all of its terms."""
        configured_names = self._settings.names
        parts = [
            self._format_tag_filter(name, value)
            for name, value in (*self._settings.labels.items(), *query.labels)
        ]
        parts += (
            [self._format_tag_filter(configured_names.get("namespace", "kube_namespace"), query.namespace)]
            if query.namespace
            else []
        )
        parts += (
            [self._format_tag_filter(configured_names.get("service", "service"), query.service)]
            if query.service
            else []
        )
        if query.workload:
            pod_tag = self._format_tag_filter(configured_names.get("pod", "pod_name"), query.workload)
            parts.append(f"({pod_tag} OR {pod_tag}-*)")
        if query.whole_words:
            parts.append(f'*:"{query.whole_words}"')  # in the message and in every attribute
        if query.level and build_level_prefilter_regex(query.level):
            # If no pipeline parses its format, a line gets the status of its stream, which is info for
            # stdout.
            parts.append(
                f"(status:({' OR '.join(list_level_words(query.level))}) OR {build_level_search_expression(query.level)})"
            )
        parts += build_wildcard_search_terms(query.text)
        return " ".join(parts) or "*"

    def _format_tag_filter(self, name: str, value: str) -> str:
        if not (_TAG_NAME_PATTERN.match(name) and _TAG_VALUE_PATTERN.match(value)):
            raise BadInput(f"{name}:{value} is no tag of Datadog", hint="letters, digits and . / @ _ - are")
        return f"{name}:{value}"

    def _parse_log_event(self, log_event: JsonView) -> LogLine:
        attributes = log_event.get_child("attributes")
        tag_parts = (tag.partition(":") for tag in attributes.get_string_list("tags"))
        tags = {key: value for key, separator, value in tag_parts if separator}
        timestamp = attributes.get_text("timestamp")
        configured_names, fields = (
            self._settings.names,
            flatten_record_to_strings(attributes.get_child("attributes").raw),
        )
        values_by_name = {**{f"@{name}": value for name, value in fields.items()}, **tags}
        record = StoreRecord(
            at=parse_time(timestamp) if timestamp else None,
            text=attributes.get_text("message"),
            labels={**select_label_fields(fields, configured_names), **tags},
            fields={name: value for name, value in fields.items() if is_application_field(name)},
            native_id=log_event.get_text("id"),
            namespace=values_by_name.get(configured_names.get("namespace", "kube_namespace"), ""),
            pod=values_by_name.get(configured_names.get("pod", "pod_name"), ""),
            service=attributes.get_text("service"),
            level=attributes.get_text("status"),
            host=attributes.get_text("host"),
        )
        return convert_record_to_log_line(self._name, record)


open_store = DatadogStore


def _format_epoch_milliseconds(at: datetime) -> str:
    return str(int(at.timestamp() * 1000))

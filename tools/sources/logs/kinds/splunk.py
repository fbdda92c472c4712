"""Reads logs from Splunk through its search jobs:
https://help.splunk.com/en/splunk-enterprise/rest-api-reference/search-endpoints

SPL can write, delete and send mail, so SPL from a caller is never passed on. This module builds each search
from commands that only read and count, with words and values that contain no character that has a meaning
in SPL. Each returned line is then checked against the query, except for its service, workload and labels. A
search ends after the configured `seconds`, also on the server.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from urllib.parse import quote, urlencode

from interlock.core.clock import parse_time
from interlock.core.errors import BadInput, Unreachable
from interlock.core.evidence.gaps import report_partial_read
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.formats.large_json import parse_large_json
from interlock.core.http.response_shape import require_response_field
from interlock.core.http.service_reader import ServiceRefused
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.connection import create_log_store_client
from interlock.tools.sources.logs.fields import flatten_record_to_strings
from interlock.tools.sources.logs.levels import build_level_prefilter_regex
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.names import LABEL_NAMES_BY_CONCEPT
from interlock.tools.sources.logs.search_terms import (
    build_level_search_expression,
    build_wildcard_search_terms,
)
from interlock.tools.sources.logs.settings import LogSourceSettings
from interlock.tools.sources.logs.store import (
    MAX_SCANNED_LINES,
    Capabilities,
    add_notes_to_page,
    build_store_record,
    collect_newest_matches,
    convert_record_to_log_line,
)
from interlock.tools.sources.logs.store_counts import FEWER_GROUPS_HINT, CountRequest, LineCount
from interlock.tools.sources.logs.windows import resolve_query_window

_SEARCH_JOBS_PATH = "/services/search/v2/jobs"
_MAX_WINDOW = timedelta(days=3650)
_MAX_COUNT_ROWS = 10_000
_FIELD_NAME_PATTERN = compile_linear(r"^[A-Za-z_][\w.]{0,127}$")
_FIELD_VALUE_PATTERN = compile_linear(r"^[\w./:@-]{1,200}$")
_INDEX_NAME_PATTERN = compile_linear(r"^[a-z0-9_*][a-z0-9_*-]{0,79}$")


class SplunkStore:
    """A log store that reads the configured indexes of a Splunk server."""

    capabilities = Capabilities(finds_whole_words=True)

    def __init__(self, name: str, settings: LogSourceSettings, environment: Mapping[str, str]) -> None:
        self._name = name
        self._settings = settings
        self._indexes = [index_name.strip() for index_name in settings.index.split(",") if index_name.strip()]
        if not self._indexes or not all(map(_INDEX_NAME_PATTERN.match, self._indexes)):
            raise BadInput(
                f"logs.sources.{name}.index names no index of Splunk", hint="index: main,kubernetes"
            )
        self._api = create_log_store_client(
            name,
            settings,
            environment,
            lambda: settings.build_auth_header(environment),
            read_only_post_pattern=_SEARCH_JOBS_PATH,
        )

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest log lines that match the query."""
        is_filtered_locally = query.has_content_filter or query.level or may_see
        notes: list[str] = []
        lines = self._fetch_log_lines(
            self._build_spl_search(query, MAX_SCANNED_LINES if is_filtered_locally else query.limit),
            query,
            notes,
        )
        # Splunk also matches a program's own `namespace` field.
        local_query = replace(query, service="", workload="", labels=())
        return add_notes_to_page(
            collect_newest_matches(
                self._name,
                [lines],
                query,
                may_see,
                remaining_query=local_query,
                search_again=self.search,
                filters_by_words=True,
            ),
            notes,
        )

    def count_lines(self, request: CountRequest, may_see: MaySee | None) -> Iterator[LineCount]:
        """Count with `stats`. Splunk cuts long results without a word, so each row states the number of rows."""
        if not all(map(_FIELD_NAME_PATTERN.match, request.labels)):
            raise BadInput("a field of Splunk has letters, digits, dots and underscores")
        step = request.step_seconds
        labels_by_key = {f"group_{index}": label for index, label in enumerate(request.labels)}
        commands = [self._build_search_command(request.query)]
        if text := request.query.text:
            commands.append(f'where match(_raw, urldecode("{quote("(?i)" + re.escape(text), safe="")}"))')
        # `stats` drops an event that lacks a field, and counts one with several values several times.
        commands += [
            f"""eval {key}="v".coalesce(mvjoin(mvdedup('{label}'), ","), "")"""
            for key, label in labels_by_key.items()
        ]
        commands += [
            f"eval group_time=floor(_time/{step})*{step}",
            f"stats count by group_time {' '.join(labels_by_key)}",
            "eventstats count as row_count",
            f"head {_MAX_COUNT_ROWS}",
        ]
        _, end = resolve_query_window(request.query, _MAX_WINDOW)
        query = replace(request.query, end=end - timedelta(milliseconds=1))
        rows = self._run_search(" | ".join(commands), query, []).get_children("results")
        if rows and rows[0].get_text("row_count") != str(len(rows)):
            raise BadInput(f"{self._name} returns only {len(rows):,} of the groups", hint=FEWER_GROUPS_HINT)
        for row in rows:
            labels = {
                label: value for key, label in labels_by_key.items() if (value := row.get_text(key)[1:])
            }
            yield LineCount(round(float(row.get_text("group_time"))), labels, int(row.get_text("count")))

    def check(self) -> str:
        """Run a small search to verify that Splunk answers, and return a status text."""
        end = datetime.now(UTC)
        lines = self._fetch_log_lines(
            self._build_spl_search(LogQuery(), 1), LogQuery(start=end - timedelta(hours=1), end=end), []
        )
        return "answers" + ("" if lines else ", without a line in the last hour")

    def close(self) -> None:
        """Close the HTTP connections."""
        self._api.close()

    def _build_spl_search(self, query: LogQuery, max_lines: int) -> str:
        return f"{self._build_search_command(query)} | head {max_lines}"

    def _build_search_command(self, query: LogQuery) -> str:
        """Build the SPL search. A line must satisfy both the configured filters and the query."""
        parts = [_build_any_value_filter("index", self._indexes)]
        parts += [
            _build_any_field_filter((name,), value)
            for name, value in (*self._settings.labels.items(), *query.labels)
        ]
        parts += (
            [_build_any_field_filter(self._list_concept_fields("namespace"), query.namespace)]
            if query.namespace
            else []
        )
        parts += (
            [_build_any_field_filter(self._list_concept_fields("service"), query.service)]
            if query.service
            else []
        )
        if query.workload:
            pod_fields = self._list_concept_fields("pod")
            parts.append(
                f"({_build_any_field_filter(pod_fields, query.workload)} OR {_build_any_field_filter(pod_fields, query.workload, suffix='-*')})"
            )
        if query.whole_words:
            parts.append(f'"{query.whole_words}"')
        if query.level and build_level_prefilter_regex(query.level):
            parts.append(f"({build_level_search_expression(query.level)})")
        return f"search {' '.join([*parts, *build_wildcard_search_terms(query.text)])}"

    def _list_concept_fields(self, concept: str) -> Sequence[str]:
        configured_name = self._settings.names.get(concept)
        return (configured_name,) if configured_name else LABEL_NAMES_BY_CONCEPT[concept]

    def _fetch_log_lines(self, search: str, query: LogQuery, notes: list[str]) -> list[LogLine]:
        return [*self._parse_search_results(self._run_search(search, query, notes))]

    def _run_search(self, search: str, query: LogQuery, notes: list[str]) -> JsonView:
        start, end = resolve_query_window(query, _MAX_WINDOW)
        form = {
            "search": search,
            "exec_mode": "oneshot",
            "output_mode": "json",
            "count": "0",
            "earliest_time": f"{start.timestamp():.3f}",
            "latest_time": f"{end.timestamp() + 0.001:.3f}",
            "max_time": f"{self._settings.seconds:.0f}",
        }
        try:
            body = self._api.fetch_body(
                "POST",
                _SEARCH_JOBS_PATH,
                content=urlencode(form).encode(),
                content_type="application/x-www-form-urlencoded",
            )
        except ServiceRefused as error:
            if error.status == 400:
                raise BadInput(f"{self._name} refuses the question: {error.response_text}") from None
            raise
        try:
            parsed_body = parse_large_json(body)
        except ValueError:
            raise Unreachable(
                f"{self._name} did not answer with JSON", hint="its management port is 8089"
            ) from None
        response = view_json(parsed_body)
        if not response.get_children("messages"):
            require_response_field(self._name, response, "results")
        # Splunk reports a search that `max_time` stopped as "auto-finalized", in a message of type INFO.
        notes += [
            report_partial_read("logs", f"{self._name} says: {message.get_text('text')}")
            for message in response.get_children("messages")
            if message.get_text("type") in ("WARN", "ERROR", "FATAL")
            or "finalized" in message.get_text("text").lower()
        ]
        return response

    def _parse_search_results(self, response: JsonView) -> Iterator[LogLine]:
        configured_names = self._settings.names
        for event in response.get_children("results"):
            fields = flatten_record_to_strings(event.raw)
            text, timestamp = fields.pop("_raw", ""), fields.pop("_time", "")
            event_id = f"{fields.get('_bkt', '')}:{fields.get('_cd', '')}"
            labels = {name: value for name, value in fields.items() if not name.startswith("_")}
            record = build_store_record(
                parse_time(timestamp) if timestamp else None, text, labels, event_id, configured_names
            )
            yield convert_record_to_log_line(
                self._name, replace(record, host=fields.get("host", ""), fields={})
            )


open_store = SplunkStore


def _build_any_value_filter(field: str, values: Sequence[str]) -> str:
    return f"({' OR '.join(f'{field}={value}' for value in values)})"


def _build_any_field_filter(fields: Sequence[str], value: str, *, suffix: str = "") -> str:
    """Build an SPL filter that matches if any of the fields has the value.

    Raises BadInput if a field name or the value contains a character that has a meaning in SPL.
    """
    if not (_FIELD_VALUE_PATTERN.match(value) and all(map(_FIELD_NAME_PATTERN.match, fields))):
        raise BadInput(f"{value!r} cannot be asked of Splunk", hint="letters, digits and . / : @ _ - can")
    alternatives = " OR ".join(f'{field}="{value}{suffix}"' for field in fields)
    return f"({alternatives})"

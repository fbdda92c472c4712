"""Searches Google Cloud Logging with `entries.list`.

Google applies the filter, and each returned line is checked against the full text and the level. The
fields of a payload never replace the namespace of the entry's resource.

Namespace, pod and container are GKE's resource labels. The service is `service_name`, `job_name`,
`function_name`, `module_id`, `job_id` or Composer's DAG. The message is `textPayload`, or `message`, `msg` or
`log` in `jsonPayload`; for an audit entry or a request, it is the method, resource, caller and status. Google
reorders a JSON line's fields and takes out some, such as `severity`. So a search for such a field, several
fields, a list or a null is incomplete. So is one whose pages, which can be empty, run out.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from pydantic import JsonValue

from interlock.core.errors import BadInput, Forbidden, Unreachable
from interlock.core.evidence.gaps import report_partial_read
from interlock.core.formats.json_view import JsonView
from interlock.core.http.service_reader import ServiceReader, ServiceRefused
from interlock.tools.sources.logs import cloud_logging_filters as filters
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.fields import (
    flatten_record_to_strings,
    read_level_from_fields,
    select_label_fields,
    stringify_json_value,
)
from interlock.tools.sources.logs.json_search import list_json_names, needs_original_json
from interlock.tools.sources.logs.levels import parse_level_field
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.settings import LogSourceSettings
from interlock.tools.sources.logs.store import (
    Capabilities,
    StoreRecord,
    add_notes_to_page,
    collect_newest_matches,
    convert_record_to_log_line,
)
from interlock.tools.sources.logs.windows import resolve_query_window

_DEFAULT_URL, _LIST_PATH = "https://logging.googleapis.com", "/v2/entries:list"
_REQUESTS_PER_MINUTE = 60
"""Google's limit for a project, which all its readers share."""
_PAGE_SIZE, _MAX_PAGES, _MAX_RESOURCES = 1_000, 10, 100
_MAX_WINDOW = timedelta(days=30)
_RESOURCE_PATTERN = re.compile(
    r"(?:projects|folders|organizations|billingAccounts)/[\w.:-]+(?:/locations/[\w-]+/buckets/[\w.-]+/views/[\w.-]+)?"
)
_LABEL_BY_CONCEPT = {
    "namespace": "namespace_name",
    "pod": "pod_name",
    "container": "container_name",
    "service": "service_name",
}
_MESSAGE_PATHS = ("textPayload", "jsonPayload.message", "jsonPayload.msg", "jsonPayload.log")
_OTHER_SERVICE_LABELS = (
    "job_name",
    "function_name",
    "module_id",
    "job_id",
    "labels.workflow",
    "environment_name",
)
"""What names the workload in Cloud Run jobs, Cloud Functions, App Engine, training or batch jobs, and Composer."""
_SEARCHED_ENTRY_FIELDS = ("trace", "spanId", "httpRequest.", "labels.")
_POD_LABELS = ("labels.k8s-pod/", "labels.compute.googleapis.com/")
"""GKE puts these on every line of a pod, so a text search leaves them out."""
_SUMMARY_PATHS = (
    *("protoPayload.methodName", "protoPayload.resourceName", "protoPayload.authenticationInfo.principalEmail"),
    *("protoPayload.status.message", "httpRequest.requestMethod", "httpRequest.requestUrl", "httpRequest.status"),
)  # fmt: skip
"""The fields that stand for the message of an audit entry or a request."""
_STREAM_SEVERITIES = ("", "DEFAULT", "INFO", "ERROR")
"""GKE gives INFO to standard output and ERROR to standard error, so a marker in the text says more."""
_MOVED_FIELD_PATTERN = re.compile(r"(?i)severity|time|timestamp|logging\.googleapis\.com/.*")
"""The fields of a JSON line that Google moves from the payload into the entry."""
_LAYOUT_NOTE = (
    "Cloud Logging does not keep a JSON line as it was written; search for one value, or use labels or level"
)


class CloudLoggingStore:
    """A log store over the configured projects or log views."""

    capabilities = Capabilities(
        query_language="the Logging query language", is_metered=True, finds_whole_words=True
    )

    def __init__(self, name: str, settings: LogSourceSettings, environment: Mapping[str, str]) -> None:
        self._name = name
        self._resources = _parse_resource_names(name, settings.index)
        names = settings.names
        self._path_by_concept = {
            concept: filters.resolve_field_path(field)
            for concept, field in (_LABEL_BY_CONCEPT | names).items()
        }
        self._message_paths = (self._resolve_path("message"),) if "message" in names else _MESSAGE_PATHS
        self._level_path = self._resolve_path("level") if "level" in names else ""
        other_labels = () if "service" in names else _OTHER_SERVICE_LABELS
        self._service_paths = [self._resolve_path(label) for label in ("service", *other_labels)]
        self._fixed_values = [(self._resolve_path(label), value) for label, value in settings.labels.items()]
        has_other_login = settings.oauth or settings.secret_variable or settings.secret_file
        defaults = {
            "google": settings.google or not has_other_login,
            "requests_per_minute": settings.requests_per_minute or _REQUESTS_PER_MINUTE,
        }
        service = settings.model_copy(update=defaults).build_service(
            name, environment, post_path_pattern=_LIST_PATH, default_url=_DEFAULT_URL
        )
        self._api = ServiceReader(replace(service, may_send_empty_object=True))

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest lines that match the query."""
        if query.native_query and may_see and not query.namespace:
            # The number of withheld lines would tell what the filter matches in a forbidden namespace.
            raise BadInput("your policy limits namespaces, so a query needs one", hint="name a namespace")
        is_filtered_locally = query.has_content_filter or query.level or may_see
        page_size = _PAGE_SIZE if is_filtered_locally else min(_PAGE_SIZE, max(query.limit, 100))
        notes: list[str] = []
        pages = self._iter_line_pages(self._build_filter(query), page_size, notes)
        page = collect_newest_matches(self._name, pages, query, may_see, search_again=self.search)
        page = replace(page, has_more=page.has_more or bool(notes))
        if query.returns_raw_lines:
            return add_notes_to_page(page, notes)
        page = replace(page, is_scan_cut=page.is_scan_cut or bool(notes))
        search_text = query.criteria.text
        has_moved_field = any(map(_MOVED_FIELD_PATTERN.fullmatch, list_json_names(search_text)))
        if has_moved_field or needs_original_json(search_text):
            notes.append(report_partial_read("logs", _LAYOUT_NOTE))
        return add_notes_to_page(page, notes)

    def check(self) -> str:
        """Read the newest line of the last hour, and return a status text."""
        now = datetime.now(UTC)
        page = self.search(LogQuery(start=now - timedelta(hours=1), end=now, limit=1))
        if page.lines:
            return "answers"
        return f"answers, but {page.notes[0]}" if page.notes else "answers, without a line in the last hour"

    def close(self) -> None:
        """Close the connections."""
        self._api.close()

    def _resolve_path(self, name: str) -> str:
        return self._path_by_concept.get(name) or filters.resolve_field_path(name)

    def _build_filter(self, query: LogQuery) -> str:
        start, end = resolve_query_window(query, _MAX_WINDOW)
        conditions = [f'timestamp>="{start.isoformat()}"', f'timestamp<="{end.isoformat()}"']
        conditions += [filters.build_comparison(path, value) for path, value in self._fixed_values]
        if query.namespace:
            conditions.append(filters.build_comparison(self._resolve_path("namespace"), query.namespace))
        for workload in dict.fromkeys(filter(None, (query.workload, query.service))):
            conditions.append(self._build_workload_condition(workload))
        for label, value in query.labels:
            paths = (self._resolve_path(label), f"jsonPayload.{label}", f"protoPayload.{label}")
            conditions.append(
                filters.join_alternatives(filters.build_comparison(path, value) for path in paths)
            )
        conditions += filters.list_text_conditions(query.text)
        if query.whole_words:
            conditions.append(f'SEARCH("`{query.whole_words}`")')  # backticks keep the words in order
        if query.level:
            conditions += filters.list_level_conditions(query.level, self._message_paths, self._level_path)
        if query.native_query:
            conditions.append(filters.enclose_user_filter(query.native_query))
        filter_text = " AND ".join(conditions)
        if len(filter_text) > filters.MAX_FILTER_LENGTH:
            message = f"{self._name} takes a filter of at most {filters.MAX_FILTER_LENGTH} characters"
            raise BadInput(message, hint="shorten the query or the labels")
        return filter_text

    def _build_workload_condition(self, workload: str) -> str:
        name_regex = re.sub(r"[^A-Za-z0-9-]", lambda match: "[.]" if match[0] == "." else "[_]", workload)
        pod_condition = filters.build_comparison(self._resolve_path("pod"), f"^{name_regex}(-|$)", "=~")
        service_conditions = [filters.build_comparison(path, workload) for path in self._service_paths]
        return filters.join_alternatives([pod_condition, *service_conditions])

    def _iter_line_pages(
        self, filter_text: str, page_size: int, notes: list[str]
    ) -> Iterator[Sequence[LogLine]]:
        """Yield the pages. One without entries but with a token means that Google has not searched everything yet."""
        body: dict[str, JsonValue] = {
            "resourceNames": list(self._resources),
            "filter": filter_text,
            "orderBy": "timestamp desc",
            "pageSize": page_size,
        }
        entry_count = 0
        reason = f"it has more than {_MAX_PAGES} pages; ask for a shorter window or one workload"
        for _ in range(_MAX_PAGES):
            try:
                response = self._fetch_page(body)
            except Unreachable as error:
                if not entry_count:
                    raise
                reason = error.message
                break
            entries = response.get_children("entries")
            entry_count += len(entries)
            body["pageToken"] = response.get_text("nextPageToken")
            yield [self._parse_entry(entry) for entry in entries]
            if not body["pageToken"]:
                return
        note = f"the search of {self._name} stopped after the newest {entry_count} entries: {reason}"
        notes.append(report_partial_read("logs", note))

    def _fetch_page(self, body: Mapping[str, JsonValue]) -> JsonView:
        try:
            return JsonView(self._api.post_json(_LIST_PATH, body))
        except Forbidden as error:
            needed_roles = (
                "roles/logging.viewer (logging.logEntries.list), or roles/logging.viewAccessor for a view"
            )
            error.hint = f"{error.hint}; the login needs {needed_roles}"
            raise
        except ServiceRefused as error:
            if error.status == 400:
                raise BadInput(f"{self._name} refuses the filter: {error.response_text}") from None
            raise

    def _parse_entry(self, entry: JsonView) -> LogLine:
        values = flatten_record_to_strings(entry.raw)
        payload = entry.get_child("jsonPayload").raw or entry.get_child("protoPayload").raw
        message = _find_first_value(values, self._message_paths) or values.get("textPayload", "")
        message = message or " ".join(values[path] for path in _SUMMARY_PATHS if path in values)
        fields = {
            path: value
            for path, value in values.items()
            if path.startswith(_SEARCHED_ENTRY_FIELDS) and not path.startswith(_POD_LABELS)
        }
        fields |= flatten_record_to_strings(payload) if message else {}
        origin = {concept: values.get(self._resolve_path(concept), "") for concept in _LABEL_BY_CONCEPT}
        labels = {
            path: value
            for path, value in values.items()
            if path.startswith(("resource.", "labels.", "logName"))
            and path not in self._path_by_concept.values()
        }
        if origin["container"]:
            labels = {"container": origin["container"], **labels}
        level, is_level_authoritative = self._read_level(entry, values)
        record = StoreRecord(
            at=entry.get_time("timestamp"),
            text=message or (stringify_json_value(dict(payload)) if payload else ""),
            labels=select_label_fields(labels, {}),
            native_id=entry.get_text("insertId"),
            namespace=origin["namespace"],
            pod=origin["pod"],
            service=_find_first_value(values, self._service_paths),
            level=level,
            is_level_authoritative=is_level_authoritative,
            fields={name: value for name, value in fields.items() if value != message},
        )
        return convert_record_to_log_line(self._name, record)

    def _read_level(self, entry: JsonView, values: Mapping[str, str]) -> tuple[str, bool]:
        """Return the entry's level, and whether it comes before a marker in the text."""
        severity = entry.get_text("severity")
        json_fields = flatten_record_to_strings(entry.get_child("jsonPayload").raw)
        if self._level_path:
            own_level, is_stated = parse_level_field("level", values.get(self._level_path, "")), True
        else:
            own_level, is_stated = read_level_from_fields(json_fields, {})
        if own_level and is_stated:
            return own_level, True
        # Google moves the `severity` of a JSON line into the entry, so its ERROR may be the program's own.
        if severity not in _STREAM_SEVERITIES or (json_fields and severity == "ERROR"):
            return severity, True
        return own_level or severity, False


open_store = CloudLoggingStore


def _parse_resource_names(source: str, index: str) -> list[str]:
    """Return the resources of the setting `index`, in which a project can be given by its id alone."""
    names = [name.strip() for name in index.split(",")]
    resources = [name if "/" in name else f"projects/{name}" for name in names]
    if len(resources) > _MAX_RESOURCES or not all(map(_RESOURCE_PATTERN.fullmatch, resources)):
        raise BadInput(
            f"logs.sources.{source}.index must name 1 to {_MAX_RESOURCES} projects or log views",
            hint="index: shop-prod, or projects/ID/locations/global/buckets/BUCKET/views/VIEW",
        )
    return resources


def _find_first_value(values: Mapping[str, str], paths: Sequence[str]) -> str:
    return next(filter(None, map(values.get, paths)), "")

"""Implements a client for the Prometheus HTTP API, which Thanos, Mimir and VictoriaMetrics also provide.

The client only reads. It sends queries as POST forms to keep long queries out of the URL.
A reply is partial if it has `isPartial`, or a warning other than a remark on the query.
"""

from __future__ import annotations

import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from urllib.parse import urlencode

from pydantic import JsonValue

from interlock.core.errors import BadInput, Forbidden, InterlockError, NotServed, Unreachable
from interlock.core.evidence.gaps import UnknownShape, report_failed_read, track_read
from interlock.core.formats.json_view import JsonView, parse_json_view, view_json
from interlock.core.http.response_shape import build_shape_error, require_response_field
from interlock.core.http.service_reader import ServiceReader, ServiceRefused
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.tools.sources.metrics.series import Answer, parse_query_answer
from interlock.tools.sources.metrics.settings import MetricSourceSettings

MAX_POINTS_PER_SERIES = 11_000
"""Prometheus rejects a range query with more points per series than this (web/api/v1: maxPointsPerSeries)."""
TARGET_POINTS_PER_SERIES = 240
"""Enough points for a chart, and to find the minute at which a change began within four hours."""
_ROUND_STEP_SECONDS = (5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 21600, 43200, 86400)
_RETRIED_STATUSES = frozenset({429, 502})
"""HTTP statuses that are retried. 503 is not retried, because Prometheus returns it for a query that took too
long, and a retry would take as long.
"""
_ALLOWED_POST_PATHS = r"/api/v1/(?:query|query_range|series|labels)"
_QUERY_ANNOTATION_PREFIXES = ("PromQL info:", "PromQL warning:")
"""Prometheus's remarks on a query. Any other warning comes from the storage, as Thanos's about a lost store."""
_NO_STORE_MATCHED_WARNING = "No StoreAPIs matched for this query"
"""Thanos sends this if a query's labels or times rule out every store, but also if its stores are down."""
_REQUIRED_DATA_FIELDS = {
    "/api/v1/query": "result",
    "/api/v1/query_range": "result",
    "/api/v1/rules": "groups",
    "/api/v1/alerts": "alerts",
    "/api/v1/targets": "activeTargets",
}
_LABEL_SET_PATTERN = re.compile(r"""\{(?:[^"{}]+="(?:[^"\\]|\\.)*")+\}|(?:\{\w+)?=\\?".*""", re.DOTALL)
"""The labels of a series in an error. If the error was cut or is still JSON, the pattern takes all the rest."""
_MAX_MESSAGE_CHARS = 300
READ_PATHS = (
    r"/api/v1/(?:query|query_range|label/\w+/values|rules|alerts|targets|metadata|stores|status/buildinfo)"
)


def choose_query_step(window: timedelta, requested_step: int = 0) -> int:
    """Return the number of seconds between two points of a range query.

    A requested step is used, but is raised to the smallest step that the server accepts. Without one, a round
    step that suits a chart is chosen.
    """
    seconds = max(window.total_seconds(), 1)
    min_step = math.ceil(seconds / (MAX_POINTS_PER_SERIES - 1))
    if requested_step:
        return max(requested_step, min_step)
    ideal_step = seconds / TARGET_POINTS_PER_SERIES
    return max(
        next((step for step in _ROUND_STEP_SECONDS if step >= ideal_step), math.ceil(ideal_step)), min_step
    )


class PrometheusApi:
    """A client for one Prometheus-compatible server.

    Its errors quote the server's text without the labels of series. A query decides where such a text is cut,
    and the redactor does not recognise a part of a secret.
    """

    def __init__(self, name: str, settings: MetricSourceSettings, environment: Mapping[str, str]) -> None:
        """Create the client without sending a request.

        Raises BadInput if the URL cannot be used.
        """
        self.name = name
        self._timeout_seconds = settings.seconds
        # A POST through the service proxy would need the right to write to the Service.
        self._query_method = "GET" if settings.via_cluster else "POST"
        service = settings.build_service(
            f"the metric store {name}",
            environment,
            extra_headers=settings.tenant_header,
            post_path_pattern=_ALLOWED_POST_PATHS,
            proxy_read_paths=READ_PATHS,
        )
        self._reader = ServiceReader(replace(service, retry_statuses=_RETRIED_STATUSES))

    def query_instant(self, query: str, at: datetime) -> Answer:
        """Return the values of a query at one time. Raises the same errors as `_send_api_request`."""
        return self._fetch_query_series("/api/v1/query", {"query": query, "time": f"{at.timestamp():.3f}"})

    def query_range(self, query: str, start: datetime, end: datetime, step: int) -> Answer:
        """Return the values of a query over a time range. Raises the same errors as `_send_api_request`."""
        window = {"start": f"{start.timestamp():.3f}", "end": f"{end.timestamp():.3f}", "step": str(step)}
        return self._fetch_query_series("/api/v1/query_range", {"query": query, **window})

    def fetch_label_values(self, label: str, selector: str = "") -> tuple[str, ...]:
        """Fetch the current values of a label, from the series that match the selector, or from all series if
        it is empty.
        """
        return self._request_label_values(label, {"match[]": selector} if selector else {})

    def fetch_label_values_between(
        self, label: str, selector: str, start: datetime, end: datetime
    ) -> tuple[str, ...]:
        """Fetch the values of a label, from the series that match the selector in a time range."""
        if not (label.isascii() and label.isidentifier()):
            raise BadInput(f"{label!r} is no label name")
        window = {"start": f"{start.timestamp():.3f}", "end": f"{end.timestamp():.3f}"}
        return self._request_label_values(label, {"match[]": selector, **window})

    def fetch_label_names(self, selector: str, start: datetime, end: datetime) -> list[str]:
        """Fetch the label names of the series that match the selector in a time range."""
        form = {"match[]": selector, "start": f"{start.timestamp():.3f}", "end": f"{end.timestamp():.3f}"}
        return self._request_label_names(form)

    def fetch_historical_label_names(self, selector: str) -> list[str]:
        """Fetch the label names of all series that ever matched the selector."""
        return self._request_label_names({"match[]": selector, "start": "1"})

    def fetch_historical_label_values(self, label: str, selector: str = "") -> tuple[str, ...]:
        """Fetch every value that a label ever had.

        The request starts at time 1. Without a start, VictoriaMetrics returns only today's values, and it
        treats 0 as no start.
        """
        selection = {"match[]": selector} if selector else {}
        return self._request_label_values(label, {"start": "1", **selection})

    def fetch_endpoint_data(self, path: str, **params: str) -> JsonValue:
        """Fetch the `data` field of an API endpoint such as `rules`, `alerts`, `targets` or `metadata`.

        Raises NotServed if the server does not have the endpoint.
        """
        try:
            return self._send_api_request("GET", f"/api/v1/{path}", params)[0]
        except NotServed:
            self.send_probe_query()  # if queries fail too, the URL is wrong
            raise NotServed(
                f"{self.name} answers queries, but has no /api/v1/{path}",
                hint="hosted stores serve a part of Prometheus' API; firing alerts can come from metrics.alertmanagers",
            ) from None

    def send_probe_query(self) -> None:
        """Send the cheapest possible query to test the server. Raises the same errors as `_send_api_request`."""
        self._send_api_request("GET", "/api/v1/query", {"query": "1"})

    def close(self) -> None:
        """Close the HTTP connections."""
        self._reader.close()

    def _request_label_names(self, form: Mapping[str, str]) -> list[str]:
        names, _ = self._send_api_request("GET", "/api/v1/labels", form)
        return sorted(JsonView({"names": names}).get_string_list("names"))

    def _request_label_values(self, label: str, form: Mapping[str, str]) -> tuple[str, ...]:
        label_values = self._send_api_request("GET", f"/api/v1/label/{label}/values", form)[0]
        return tuple(map(str, label_values)) if isinstance(label_values, list) else ()

    def _fetch_query_series(self, path: str, form: Mapping[str, str]) -> Answer:
        data, limits = self._send_api_request(
            self._query_method, path, {**form, "timeout": f"{self._timeout_seconds:g}s"}
        )
        return parse_query_answer(view_json(data), limits)

    def _send_api_request(
        self, method: str, path: str, form: Mapping[str, str]
    ) -> tuple[JsonValue, tuple[str, ...]]:
        """Send a request, and return the `data` field and the warnings of the response.

        Raises BadInput if the server finds an error in the query. Raises Forbidden, NotServed or Unreachable
        depending on the response.
        """
        with track_read("metrics", self._reader.name, (path, urlencode(form))):
            return self._fetch_api_data(method, path, form)

    def _fetch_api_data(
        self, method: str, path: str, form: Mapping[str, str]
    ) -> tuple[JsonValue, tuple[str, ...]]:
        is_post = method == "POST"
        try:
            body = self._reader.fetch_body(
                method,
                path,
                None if is_post else form,
                content=urlencode(form).encode() if is_post else b"",
                content_type="application/x-www-form-urlencoded",
            )
        except ServiceRefused as refusal:
            raise self._translate_service_error(refusal, path) from None
        response = parse_json_view(body)
        if response.get_text("status") != "success":
            raise UnknownShape(
                f"{self.name} does not answer as Prometheus does", hint="is its URL that of the API?"
            )
        if required_field := _REQUIRED_DATA_FIELDS.get(path):
            require_response_field(self.name, response, "data", required_field)
        elif path.endswith("/values") and not isinstance(response.get_value("data"), list | None):
            raise build_shape_error(self.name)
        is_partial = self._is_partial_response(response, path)
        if is_partial:
            error = Unreachable(_describe_partial_response(self.name))
            report_failed_read("metrics", f"the storage of {self.name}", error)
        return response.get_value("data"), _format_response_warnings(self.name, response, is_partial)

    def _is_partial_response(self, response: JsonView, path: str) -> bool:
        """Return whether data is missing. VictoriaMetrics sets a flag, and the other servers send a warning."""
        storage_warnings = {
            warning
            for warning in response.get_string_list("warnings")
            if not warning.startswith(_QUERY_ANNOTATION_PREFIXES)
        }
        if response.get_bool("isPartial") or storage_warnings - {_NO_STORE_MATCHED_WARNING}:
            return True
        return bool(storage_warnings) and path != "/api/v1/stores" and self._has_lost_thanos_stores()

    def _has_lost_thanos_stores(self) -> bool:
        """Return whether Thanos has no store, cannot reach one, or refuses to list them."""
        try:
            stores_by_type = self._fetch_api_data("GET", "/api/v1/stores", {})[0]
        except InterlockError:
            return True
        if not isinstance(stores_by_type, dict):
            return False
        listing = JsonView(stores_by_type)
        stores = [store for store_type in stores_by_type for store in listing.get_children(store_type)]
        return not stores or any(store.get_value("lastError") for store in stores)

    def _translate_service_error(self, refusal: ServiceRefused, path: str) -> InterlockError:
        error_body = parse_json_view(refusal.response_text.encode())
        error_type, error_text = error_body.get_text("errorType"), error_body.get_text("error")
        message = _omit_label_sets(refusal.message)
        if error_text:
            shown_text = truncate_words_with_ellipsis(_omit_label_sets(error_text), _MAX_MESSAGE_CHARS)
            message = f"{self.name}: {shown_text}"
        if refusal.status == 404 or _is_missing_vmalert(refusal, path):
            return NotServed(
                f"{self.name} has no {path}", hint="metrics.sources.NAME.url holds the path before /api"
            )
        if "no org id" in refusal.response_text:
            return Forbidden(
                f"{self.name} wants to know the tenant", hint=f"set metrics.sources.{self.name}.tenant"
            )
        if error_type in ("timeout", "canceled"):
            return Unreachable(message, hint="ask for fewer series, a shorter window or a longer step")
        if error_type == "bad_data" or refusal.status == 400:
            return BadInput(message)
        if error_type == "execution" or refusal.status == 422:
            return BadInput(message, hint="ask for fewer series, a shorter window or a longer step")
        return Unreachable(message)


def _omit_label_sets(error_text: str) -> str:
    return _LABEL_SET_PATTERN.sub("{…}", error_text)


def _is_missing_vmalert(refusal: ServiceRefused, path: str) -> bool:
    """Return whether VictoriaMetrics refused a path that only vmalert serves."""
    is_unsupported_path = refusal.status == 400 and "unsupported path" in refusal.response_text
    return is_unsupported_path and path in ("/api/v1/rules", "/api/v1/alerts")


def _describe_partial_response(store_name: str) -> str:
    return f"{store_name} answered in part: some of its storage is missing"


def _format_response_warnings(store_name: str, response: JsonView, is_partial: bool) -> tuple[str, ...]:
    """Return the warnings that a server sent with its data."""
    partial_notes = (_describe_partial_response(store_name),) if is_partial else ()
    unique_warnings = dict.fromkeys(
        (*response.get_string_list("warnings"), *response.get_string_list("infos"))
    )
    return (
        *partial_notes,
        *(
            f"{store_name} warns: {truncate_words_with_ellipsis(' '.join(warning.split()), _MAX_MESSAGE_CHARS)}"
            for warning in _truncate_warning_list(tuple(unique_warnings))
        ),
    )


def _truncate_warning_list(warnings: Sequence[str], max_count: int = 5) -> Sequence[str]:
    return (
        (*warnings[:max_count], f"and {len(warnings) - max_count} more warnings")
        if len(warnings) > max_count
        else warnings
    )

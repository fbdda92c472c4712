"""Reads the method, the path and the status of a request from a line of an access log.

Sources: the Common Log Format (nginx, Apache, Envoy, uvicorn), HAProxy's manual (8.2.3 and 8.5), Gin's default logger, the access
logs of AWS load balancers, and the usual field names of logfmt and JSON.
"""

from __future__ import annotations

from dataclasses import dataclass

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.sources.logs.status_fields import STATUS_NAME_END_REGEX, read_http_status

_METHOD_REGEX = r"(?P<method>GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)"
_PATH_REGEX = r"(?P<path>/[^\s\"?]{0,300})"
_PATH_NAME_REGEX = r"(?:[pP]ath|uri|url|route)[\"']?[=:]\s?\"?"
_STATUS_REGEX = r"(?P<status>[1-5]\d\d)\b"
_STATUS_FIELD_REGEX = r"\b(?:status(?:_?[cC]ode)?|response_code)[\"']?[=:]\s?\"?"
HTTP_METHOD_PATTERN = compile_linear(rf"\b{_METHOD_REGEX}\b")
"""Matches an HTTP method, which every access log line contains."""
COMMON_LOG_PATTERN = compile_linear(
    rf"\b{_METHOD_REGEX} {_PATH_REGEX}[^\s\"]*(?: HTTP/[\d.]+)?\"? (?:-> |{_STATUS_FIELD_REGEX})?{_STATUS_REGEX}"
)
_HAPROXY_LOG_PATTERN = compile_linear(
    rf" (?:-?\d+/){{4}}\+?(?P<took>\d+) {_STATUS_REGEX} \+?\d+ \S+ \S+ (?P<ended>\S\S)\S\S [\d/+]+ [\d/]+ (?:\{{[^}}]*\}} )*\"{_METHOD_REGEX} (?:https?://[^/\s]+)?{_PATH_REGEX}"
)
_GIN_LOG_PATTERN = compile_linear(
    rf"\| {_STATUS_REGEX} \|[^|]{{1,30}}\|[^|]{{1,50}}\| {_METHOD_REGEX} +\"{_PATH_REGEX}"
)
_AWS_LOG_PATTERN = compile_linear(
    rf" (?:-1|\d+\.\d+) {_STATUS_REGEX} (?:\d{{3}}|-) \d+ \d+ \"{_METHOD_REGEX} \w+://[^/\s]*{_PATH_REGEX}"
)
_STATUS_FIELD_PATTERN = compile_linear(_STATUS_FIELD_REGEX + _STATUS_REGEX)
_ANY_STATUS_FIELD_PATTERN = compile_linear(
    rf"(?P<name>[\w.-]*{STATUS_NAME_END_REGEX})[\"']?[=:]\s?\"?{_STATUS_REGEX}"
)
_METHOD_FIELD_PATTERN = compile_linear(rf"[mM]ethod[\"']?[=:]\s?\"?{_METHOD_REGEX}")
_PATH_FIELD_PATTERN = compile_linear(_PATH_NAME_REGEX + _PATH_REGEX)
_TARGET_REGEX = r"(?P<target>/[^\s\"]*)"
_REQUEST_LINE_PATTERN = compile_linear(rf"\b{_METHOD_REGEX} +\"?(?:\w+://[^/\s]*)?{_TARGET_REGEX}")
_TARGET_FIELD_PATTERN = compile_linear(rf"{_PATH_NAME_REGEX}{_TARGET_REGEX}")
_ID_SEGMENT_PATTERN = compile_linear(r"[\w.-]*\d[\w.-]*|[0-9a-f-]{16,}")
_API_VERSION_PATTERN = compile_linear(r"v\d{1,2}")
"""Matches a path segment that is an API version. Any other segment with a digit is treated as an ID."""
_HAPROXY_FAILURE_REASONS = {
    "sH": "HAProxy's timeout server ran out after {} ms",
    "sC": "HAProxy's timeout connect ran out after {} ms",
    "sQ": "HAProxy's timeout queue ran out after {} ms",
    "SC": "no server of HAProxy took the connection",
    "SH": "the server closed the connection before it answered HAProxy",
}
"""Explanations of the HAProxy termination states that show why a request failed."""


@dataclass(frozen=True)
class Request:
    """One answered HTTP request.

    `failure_reason` is the proxy's reason for a failure, if its log format has one.
    """

    method: str
    path: str
    status: str
    failure_reason: str = ""


def parse_access_log_line(text: str) -> Request | None:
    """Return the request that an access log line reports, or None for any other line."""
    if match := COMMON_LOG_PATTERN.search(text) or _GIN_LOG_PATTERN.search(text):
        return Request(match["method"], match["path"], match["status"])
    if match := _HAPROXY_LOG_PATTERN.search(text):
        failure_reason = _HAPROXY_FAILURE_REASONS.get(match["ended"], "").format(match["took"])
        return Request(match["method"], match["path"], match["status"], failure_reason)
    if "://" in text and (match := _AWS_LOG_PATTERN.search(text)):
        return Request(match["method"], match["path"], match["status"])
    return _parse_request_fields(text)


def _parse_request_fields(text: str) -> Request | None:
    method = _METHOD_FIELD_PATTERN.search(text)
    path = _PATH_FIELD_PATTERN.search(text) if method else None
    if not (method and path):
        return None
    fields = {"method": method["method"]}
    for status_field in _ANY_STATUS_FIELD_PATTERN.finditer(text):
        fields.setdefault(status_field["name"], status_field["status"])
    status = read_http_status(fields)
    return Request(method["method"], path["path"], str(status)) if status else None


def find_http_status(text: str) -> str:
    """Return the status that a line reports, also without a method or a path, or ''."""
    if match := _STATUS_FIELD_PATTERN.search(text):
        return match["status"]
    request = parse_access_log_line(text) if "/" in text else None
    return request.status if request else ""


def find_request_target(text: str) -> str:
    """Return the path that a line reports, with its query, or ''. The line needs no status."""
    match = _REQUEST_LINE_PATTERN.search(text) or _TARGET_FIELD_PATTERN.search(text)
    return match["target"] if match else ""


def mask_ids_in_path(path: str) -> str:
    """Return the path with `*` for each id, so that the requests of one endpoint count together."""
    return "/".join(
        "*"
        if _ID_SEGMENT_PATTERN.fullmatch(segment) and not _API_VERSION_PATTERN.fullmatch(segment)
        else segment
        for segment in path.split("/")
    )

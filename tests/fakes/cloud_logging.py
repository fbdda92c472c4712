"""Google Cloud Logging's `entries.list`, as its API description and the guide to its query language define it.

A request searches only `scan_size` entries, so a page can be empty and still have a token.
"""

from __future__ import annotations

import operator
import re
from datetime import datetime

import re2

from tests.fakes.boolean_search import has_phrase
from tests.fakes.http_service import Reply

PROJECT = "shop-prod"
_SEVERITIES = ("DEFAULT", "DEBUG", "INFO", "NOTICE", "WARNING", "ERROR", "CRITICAL", "ALERT", "EMERGENCY")
_ENTRY_FIELDS = "httpRequest insertId jsonPayload labels logName protoPayload resource severity textPayload timestamp trace"
_TOKEN_PATTERN = re.compile(r'\s+|--.*|("(?:[^"\\]|\\.)*"|=~|!=|>=|<=|[=:<>().]|\w[\w-]*)')
_COMPARISONS = {
    "=": operator.eq, "!=": operator.ne, ">=": operator.ge, "<=": operator.le, ">": operator.gt, "<": operator.lt,
    ":": operator.contains,
}  # fmt: skip


def refuse(code, status, message):
    headers = {"retry_after": "0"} if code == 429 else {}  # Google sends none; it spares tests the wait
    return Reply.of({"error": {"code": code, "message": message, "status": status}}, code, **headers)


def list_leaves(value):
    if isinstance(value, dict):
        return [leaf for member in value.values() for leaf in list_leaves(member)]
    return [str(value).casefold()]


def unquote_token(token):
    return re.sub(r"\\(.)", r"\1", token[1:-1]) if token.startswith('"') else token


def build_field_test(keys, sign, expected):
    convert = {"timestamp": datetime.fromisoformat, "severity": _SEVERITIES.index}.get(keys[0], str.casefold)
    operand = re2.compile(expected) if sign == "=~" else convert(expected)

    def test_entry(entry):
        value = {"severity": "DEFAULT", **entry}
        for key in keys:
            value = value.get(key) if isinstance(value, dict) else None
        if value is None:
            return False
        if sign == "=~":
            return isinstance(value, str) and bool(operand.search(value))
        return _COMPARISONS[sign](convert(str(value)), operand)

    return test_entry


class FilterParser:
    """NOT binds tightest, then OR, then AND, which can be left out. A wrong filter raises ValueError or IndexError."""

    def __init__(self, text):
        if len(text) > 20_000 or _TOKEN_PATTERN.sub("", text):
            raise ValueError(text)
        self.tokens = [*filter(None, _TOKEN_PATTERN.findall(text)), ""]

    def parse_filter(self, end=""):
        tests = [self._parse_alternatives()]
        while not self._take_token(end):
            self._take_token("AND")
            tests.append(self._parse_alternatives())
        return lambda entry: all(test(entry) for test in tests)

    def _take_token(self, token):
        if self.tokens[0] != token:
            return False
        del self.tokens[0]
        return True

    def _take_value(self):
        token = self.tokens.pop(0)
        if not re.match(r'["\w]', token):
            raise ValueError(token)
        return unquote_token(token)

    def _parse_alternatives(self):
        tests = [self._parse_term()]
        while self._take_token("OR"):
            tests.append(self._parse_term())
        return lambda entry: any(test(entry) for test in tests)

    def _parse_term(self):
        if self._take_token("NOT"):
            negated_test = self._parse_term()
            return lambda entry: not negated_test(entry)
        if self._take_token("("):
            return self.parse_filter(")")
        if self._take_token("SEARCH") and self._take_token("("):
            _, phrase, _ = self._take_value().split("`")
            self._take_token(")")
            return lambda entry: any(has_phrase(phrase, leaf) for leaf in list_leaves(entry))
        keys = [self._take_value()]
        while self._take_token("."):
            keys.append(self._take_value())
        if self.tokens[0] not in (*_COMPARISONS, "=~"):
            return lambda entry: any(keys[0].casefold() in leaf for leaf in list_leaves(entry))
        if keys[0] not in _ENTRY_FIELDS.split():
            raise ValueError(keys[0])
        return build_field_test(keys, self.tokens.pop(0), self._take_value())


class CloudLogging:
    """The entries of several projects. After `allowed_requests` the read quota is used up."""

    def __init__(self, token, scan_size=1000):
        self.token, self.scan_size = token, scan_size
        self.entries, self.requests = [], []
        self.allowed_requests = 60
        self.readable_resources = {f"projects/{PROJECT}"}

    def add_entry(self, at, resource_type, resource_labels, project=PROJECT, **fields):
        timestamp = at.strftime("%Y-%m-%dT%H:%M:%S.%f123Z")
        self.entries.append({
            "insertId": f"id{len(self.entries)}", "logName": f"projects/{project}/logs/stdout", "timestamp": timestamp,
            "resource": {"type": resource_type, "labels": {"project_id": project, **resource_labels}},
            "receiveTimestamp": timestamp, **fields,
        })  # fmt: skip

    def add_container_line(
        self, at, namespace, pod, payload, severity="INFO", cluster="prod", project=PROJECT
    ):
        origin = {
            "cluster_name": cluster,
            "namespace_name": namespace,
            "pod_name": pod,
            "container_name": "app",
        }
        labels = {"compute.googleapis.com/resource_name": "gke-prod-pool-1", "k8s-pod/app": pod.split("-")[0]}
        payload_field = {"textPayload" if isinstance(payload, str) else "jsonPayload": payload}
        self.add_entry(
            at, "k8s_container", origin, project, severity=severity, labels=labels, **payload_field
        )

    def __call__(self, request):
        self.requests.append(request)
        if (request.method, request.path) != ("POST", "/v2/entries:list"):
            return refuse(404, "NOT_FOUND", "There is no such method.")
        if request.headers.get("authorization") != f"Bearer {self.token}":
            return refuse(401, "UNAUTHENTICATED", "Request had invalid authentication credentials.")
        if len(self.requests) > self.allowed_requests:
            return refuse(429, "RESOURCE_EXHAUSTED", "Quota exceeded for quota metric 'Read requests'")
        if not self.readable_resources.issuperset(request.json["resourceNames"]):
            return refuse(403, "PERMISSION_DENIED", "Permission denied for all log views")
        try:
            return self._list_entries(request.json, FilterParser(request.json["filter"]).parse_filter())
        except ValueError, IndexError:
            return refuse(400, "INVALID_ARGUMENT", "Unparseable filter")

    def _list_entries(self, body, test_entry):
        entries = [
            entry
            for entry in self.entries
            if entry["logName"].partition("/logs/")[0] in body["resourceNames"]
        ]
        entries.sort(key=lambda entry: entry["timestamp"], reverse=body.get("orderBy") == "timestamp desc")
        position = int(body.get("pageToken") or 0)
        scan_end = min(position + self.scan_size, len(entries))
        matches = []
        while position < scan_end and len(matches) < body.get("pageSize", 50):
            matches += filter(test_entry, [entries[position]])
            position += 1
        page = {"entries": matches, "nextPageToken": str(position) if position < len(entries) else ""}
        return Reply.of({name: value for name, value in page.items() if value})

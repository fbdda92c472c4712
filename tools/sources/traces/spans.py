"""Defines spans and traces, and builds a span from what a store returned.

Threat: attributes and span names hold SQL values, URLs with tokens, request bodies and personal data.

Mechanism: a span keeps the text of listed attributes only, statements without their values, and of the other
attributes only flags and small numbers. The redactor then sees what is left, as in any result.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import lru_cache

from pydantic import JsonValue

from interlock.core.formats.mappings import group_items
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.tools.sources.shared.sql_text import strip_sql_values
from interlock.tools.sources.traces import gen_ai
from interlock.tools.sources.traces.clock_skew import compute_clock_shifts
from interlock.tools.sources.traces.span import PEER_ATTRIBUTES, Span

MICROSECONDS = 1_000_000
STATEMENT, MESSAGE = "db.statement", "error.message"
_STATEMENT_ATTRIBUTES = (STATEMENT, "db.query.text", "sql.query")
_MESSAGE_ATTRIBUTES = ("exception.message", MESSAGE, "otel.status_description", "error.object")
_STATUS_ATTRIBUTES = ("http.status_code", "http.response.status_code")
_TEXT_ATTRIBUTES = frozenset(
    {
        *PEER_ATTRIBUTES, *_STATUS_ATTRIBUTES, "service.version", "k8s.pod.name", "k8s.node.name", "host.name",
        "hostname", "cloud.availability_zone", "cloud.region", "db.name", "db.namespace", "http.route",
        "messaging.destination.name", "rpc.grpc.status_code", "exception.type", "error.type", "feature_flag.variant",
        *gen_ai.MODEL_KEYS, *gen_ai.TOOL_KEYS, gen_ai.OPERATION_KEY,
    }
)  # fmt: skip
_HIDDEN_NUMBER_PATTERN = re.compile(
    r"(?i)id$|user|customer|account|card|cv[cv]|pin\b|code|pass|secret|token|zip|amount|port$|^(?:otel|sampler|thread|process)\."
)
_SQL_START_PATTERN = re.compile(
    r"(?i)\W*(?:select|insert|update|delete|with|create|alter|drop|begin|commit|call|merge|replace|lock|truncate)\b"
)
_ID_PATTERN = re.compile(r"\b(?:[0-9a-fA-F]{8}-[0-9a-fA-F-]{27}|[0-9a-fA-F]{16,64}|[A-Z]{0,3}\d{1,64})\b")
_QUOTED_PATTERN = re.compile(r"'[^']{0,200}'|\)=\([^()]{0,200}\)")
_MAX_TEXT_LENGTH, _MAX_MESSAGE_LENGTH, _SMALL_NUMBER = 100, 200, 100_000


class Trace:
    """The spans of one trace. `root` is the longest span whose parent is not among them."""

    def __init__(self, spans: Iterable[Span]) -> None:
        spans_by_id = {span.id: span for span in sorted(spans, key=lambda span: span.start)}
        for span_id, shift in compute_clock_shifts(spans_by_id).items():
            span = spans_by_id[span_id]
            spans_by_id[span_id] = replace(
                span, start=span.start + shift, end=span.end + shift, clock_shift=span.clock_shift + shift
            )
        self.spans = {span.id: span for span in sorted(spans_by_id.values(), key=lambda span: span.start)}
        self._children = group_items(self.spans.values(), lambda span: span.parent_id)
        self.root = max(
            self.spans.values(), key=lambda span: (span.parent_id not in self.spans, span.end - span.start)
        )
        self.id, self.start = self.root.trace_id, self.root.start
        self.seconds = (self.root.end - self.root.start) / MICROSECONDS
        self.endpoint = f"{self.root.service} {self.root.operation}"

    def get_children(self, span: Span) -> list[Span]:
        """Return the children of a span, ordered by their start."""
        return self._children.get(span.id, [])

    def has_service(self, service: str) -> bool:
        return any(span.service == service for span in self.spans.values())


def group_into_traces(spans: Iterable[Span]) -> list[Trace]:
    """Return the traces that the spans belong to."""
    spans_by_trace = group_items(spans, lambda span: span.trace_id)
    return [Trace(trace_spans) for trace_spans in spans_by_trace.values()]


@dataclass(frozen=True)
class SpanBuilder:
    """Builds spans with the `workloads` and `attributes` of a store's settings."""

    workloads: Mapping[str, str] = field(default_factory=dict)
    extra_attributes: tuple[str, ...] = ()

    def build_span(
        self,
        ids: tuple[str, str, str],
        service: str,
        operation: str,
        times: tuple[int, int],
        kind: str,
        raw_attributes: Mapping[str, JsonValue],
    ) -> Span:
        """Build a span from the ids of its trace, itself and its parent, and from all its attributes."""
        attributes = self._select_attributes(raw_attributes)
        status = next(filter(None, map(attributes.get, _STATUS_ATTRIBUTES)), "")
        has_error_flag = (
            raw_attributes.get("error") in (True, "true") or raw_attributes.get("otel.status_code") == "ERROR"
        )
        is_key_value_call = "redis" in (attributes.get("db.system"), attributes.get("db.system.name"))
        return Span(
            ids[0].lower().zfill(32),
            ids[1],
            ids[2],
            truncate_words_with_ellipsis(service, _MAX_TEXT_LENGTH) or "unknown",
            normalize_operation(operation.partition(" ")[0] if is_key_value_call else operation),
            times[0],
            max(times),
            kind,
            has_error_flag or (len(status) == 3 and status.startswith("5")),
            attributes,
            self.workloads.get(service) or _find_workload(service, raw_attributes),
        )

    def _select_attributes(self, raw_attributes: Mapping[str, JsonValue]) -> dict[str, str]:
        attributes = gen_ai.select_token_counts(raw_attributes)
        for name, value in raw_attributes.items():
            if name in _TEXT_ATTRIBUTES or name in self.extra_attributes:
                attributes[name] = truncate_words_with_ellipsis(
                    " ".join(str(value).split()), _MAX_TEXT_LENGTH
                )
            elif name != "error" and (number := _format_flag_or_small_number(name, value)):
                attributes[name] = number
        if statement := next(filter(None, map(raw_attributes.get, _STATEMENT_ATTRIBUTES)), None):
            attributes[STATEMENT] = _strip_statement(str(statement))
        if message := next(filter(None, map(raw_attributes.get, _MESSAGE_ATTRIBUTES)), None):
            first_line = _QUOTED_PATTERN.sub("?", str(message).strip().partition("\n")[0])
            attributes[MESSAGE] = truncate_words_with_ellipsis(first_line, _MAX_MESSAGE_LENGTH)
        return attributes


@lru_cache(maxsize=4096)
def normalize_operation(name: str) -> str:
    """Return a span name without ids, query string and SQL values, so that alike spans share it."""
    first_word, _, rest = name.partition(" ")
    if _SQL_START_PATTERN.match(first_word) and rest and not rest.startswith(("/", "http")):
        return truncate_words_with_ellipsis(strip_sql_values(name, "unknown"), _MAX_TEXT_LENGTH)
    without_ids = _ID_PATTERN.sub("{id}", " ".join(name.partition("?")[0].split()))
    return truncate_words_with_ellipsis(without_ids, _MAX_TEXT_LENGTH)


def _format_flag_or_small_number(name: str, value: JsonValue) -> str:
    """Return a flag or a small number as text, also if it arrived as text, or '' for any other value."""
    text = str(value).lower()
    if len(name) > _MAX_TEXT_LENGTH or len(text) > _MAX_TEXT_LENGTH:
        return ""
    if text in ("true", "false"):
        return "" if name.startswith(("otel.", "sampler.")) else text
    is_number = text.isascii() and text.replace(".", "", 1).isdigit()
    return (
        f"{float(text):g}"
        if is_number and float(text) < _SMALL_NUMBER and not _HIDDEN_NUMBER_PATTERN.search(name)
        else ""
    )


@lru_cache(maxsize=1024)
def _strip_statement(statement: str) -> str:
    """Return SQL without values. Of a command of another kind, such as Redis's, return only its name."""
    stripped = strip_sql_values(statement, "unknown")
    if _SQL_START_PATTERN.match(stripped):
        return stripped
    command = stripped.partition(" ")[0]
    return command if command.isalpha() else "?"


def _find_workload(service: str, attributes: Mapping[str, JsonValue]) -> str:
    names = (
        attributes.get(f"k8s.{kind}.name") for kind in ("deployment", "statefulset", "daemonset", "cronjob")
    )
    namespace = attributes.get("k8s.namespace.name")
    return f"{namespace}/{next(filter(None, names), service)}" if namespace else ""

"""Reads and writes traces as OTLP JSON, the format of Tempo's answers and of recordings."""

from __future__ import annotations

import base64
import binascii
import re
from collections.abc import Iterable, Iterator, Mapping

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.shared.digest import group_by
from interlock.tools.sources.traces.span import Span
from interlock.tools.sources.traces.spans import SpanBuilder, Trace

_KINDS = ("", "internal", "server", "client", "producer", "consumer")
_KIND_BY_CODE = {
    code: kind for number, kind in enumerate(_KINDS) for code in (str(number), f"SPAN_KIND_{kind.upper()}")
}
_ERROR_CODE = 2
_HEX_PATTERN = re.compile(r"[0-9a-fA-F]*")
_NANOSECONDS_PER_MICROSECOND = 1000


def parse_otlp_spans(document: JsonView, builder: SpanBuilder) -> Iterator[Span]:
    """Yield the spans of an OTLP document. A span without an id or a start is skipped."""
    for batch in (*document.get_children("resourceSpans"), *document.get_children("batches")):
        resource = _parse_attributes(batch.get_child("resource"))
        for scope in (*batch.get_children("scopeSpans"), *batch.get_children("instrumentationLibrarySpans")):
            for span in scope.get_children("spans"):
                trace_id, span_id, parent_id = (
                    _parse_id(span.get_text(key)) for key in ("traceId", "spanId", "parentSpanId")
                )
                start, end = (
                    _parse_time(span.get_text(key)) for key in ("startTimeUnixNano", "endTimeUnixNano")
                )
                if trace_id and span_id and start:
                    yield builder.build_span(
                        (trace_id, span_id, parent_id),
                        str(resource.get("service.name") or ""),
                        span.get_text("name"),
                        (start, end),
                        _KIND_BY_CODE.get(span.get_text("kind"), ""),
                        resource | _parse_attributes(span) | _parse_error_attributes(span),
                    )


def format_otlp_document(traces: Iterable[Trace]) -> dict[str, JsonValue]:
    """Return the traces as one OTLP document."""
    spans = (span for trace in traces for span in trace.spans.values())
    batches: list[JsonValue] = []
    for (service, workload), service_spans in group_by(
        spans, lambda span: (span.service, span.workload)
    ).items():
        namespace, _, name = workload.partition("/")
        resource = {"service.name": service, "k8s.namespace.name": namespace, "k8s.deployment.name": name}
        batches.append(
            {
                "resource": {"attributes": _format_attributes(resource)},
                "scopeSpans": [{"spans": [_format_span(span) for span in service_spans]}],
            }
        )
    return {"resourceSpans": batches}


def _format_span(span: Span) -> dict[str, JsonValue]:
    return {
        "traceId": span.trace_id,
        "spanId": span.id,
        "parentSpanId": span.parent_id,
        "name": span.operation,
        "kind": _KINDS.index(span.kind) if span.kind in _KINDS else 0,
        "startTimeUnixNano": (span.start - span.clock_shift) * _NANOSECONDS_PER_MICROSECOND,
        "endTimeUnixNano": (span.end - span.clock_shift) * _NANOSECONDS_PER_MICROSECOND,
        "attributes": _format_attributes(span.attributes),
        "status": {"code": _ERROR_CODE if span.is_error else 0},
    }


def _format_attributes(attributes: Mapping[str, str]) -> list[JsonValue]:
    return [{"key": name, "value": {"stringValue": value}} for name, value in attributes.items() if value]


def _parse_attributes(owner: JsonView) -> dict[str, JsonValue]:
    # A large file has millions of attributes, and a view for each would take most of the time.
    attributes = owner.raw.get("attributes")
    if not isinstance(attributes, list):
        return {}
    return {
        str(attribute.get("key", "")): value
        for attribute in attributes
        if isinstance(attribute, dict) and isinstance(typed_value := attribute.get("value"), dict)
        for value in typed_value.values()
        if not isinstance(value, (dict, list))
    }


def _parse_error_attributes(span: JsonView) -> dict[str, JsonValue]:
    if span.get_text("status", "code") not in (str(_ERROR_CODE), "STATUS_CODE_ERROR"):
        return {}
    attributes: dict[str, JsonValue] = {
        "error": True,
        "otel.status_description": span.get_text("status", "message"),
    }
    for event in span.get_children("events"):
        if event.get_text("name") == "exception":
            attributes |= _parse_attributes(event)
    return attributes


def _parse_id(text: str) -> str:
    """Return an id in hexadecimal. OTLP writes it so, but Tempo writes base64."""
    if _HEX_PATTERN.fullmatch(text):
        return text.lower()
    try:
        return base64.b64decode(text, validate=True).hex()
    except binascii.Error, ValueError:
        return ""


def _parse_time(nanoseconds: str) -> int:
    is_valid = nanoseconds.isascii() and nanoseconds.isdigit() and len(nanoseconds) <= 19
    return int(nanoseconds) // _NANOSECONDS_PER_MICROSECOND if is_valid else 0

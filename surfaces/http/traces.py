"""Builds OpenTelemetry traces of questions from the audit records that this process writes.

Each question is one trace, with a span for each tool call and model call. Attributes follow the conventions
for generative AI. A model's span starts at the question's previous record. Without the setting `content`, a
span has only names, counts and times.
"""

from __future__ import annotations

import json
import logging
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from opentelemetry.context import Context
from opentelemetry.exporter.otlp.proto.common.trace_encoder import encode_spans
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import ReadableSpan, TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor, SpanExporter, SpanExportResult
from opentelemetry.trace import Span, StatusCode, set_span_in_context

from interlock import __version__
from interlock.agent.access.source_contract.registry import list_all_origins
from interlock.agent.runtime import Runtime
from interlock.core.audit import Record
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView
from interlock.core.http.outbound import OutboundClient, build_bearer_header
from interlock.core.policy.egress import can_send_to_provider
from interlock.surfaces.serve_settings import TraceSettings

log = logging.getLogger(__name__)
COLLECTOR_PROVIDER_NAME = "otel"
"""The name of the collector in the policy."""
_TRACED_RECORD_KINDS = frozenset(
    {"tool.intent", "tool.outcome", "tool.failed", "model.call", "question.answered", "advice.given"}
)
_MODEL_ATTRIBUTE_KEYS = {
    "gen_ai.provider.name": "provider",
    "gen_ai.request.model": "model",
    "gen_ai.usage.input_tokens": "tokens_in",
    "gen_ai.usage.output_tokens": "tokens_out",
}


class OutboundExporter(SpanExporter):
    """Sends spans as OTLP/HTTP through `core.http.outbound`.

    It follows no redirect and takes no proxy or credential from the environment.
    """

    def __init__(self, settings: TraceSettings) -> None:
        auth_headers = build_bearer_header(settings.token)
        self._outbound = OutboundClient(
            headers=auth_headers, timeout_seconds=5, max_attempts=1, allow_plain_http=True
        )
        self._url = f"{settings.endpoint.rstrip('/')}/v1/traces"

    def export(self, spans: Sequence[ReadableSpan]) -> SpanExportResult:
        """Send one batch of spans. If the collector does not accept it, drop the batch and log a warning."""
        body = encode_spans(spans).SerializeToString()
        try:
            self._outbound.post(self._url, body, content_type="application/x-protobuf")
        except InterlockError as error:
            log.warning("%d spans were dropped", len(spans), extra={"error": error.message})
            return SpanExportResult.FAILURE
        return SpanExportResult.SUCCESS


@dataclass
class _QuestionTrace:
    span: Span
    last_record_ns: int
    open_tool_spans: list[tuple[str, Span]] = field(default_factory=list)

    def end_spans(self, *, answered: bool) -> None:
        if not answered:
            self.span.set_status(StatusCode.ERROR, "no answer was recorded")
        for _, span in self.open_tool_spans:
            span.end(self.last_record_ns)
        self.span.end(self.last_record_ns)


class QuestionTracer:
    """Converts audit records to spans. Thread-safe.

    A question that has had no record for `idle_seconds` counts as ended without an answer.
    """

    def __init__(
        self, exporter: SpanExporter, can_send_content: Callable[[], bool], idle_seconds: float
    ) -> None:
        resource = Resource.create({"service.name": "interlock", "service.version": __version__})
        self._provider = TracerProvider(resource=resource, shutdown_on_exit=False)
        self._provider.add_span_processor(BatchSpanProcessor(exporter))
        self._tracer = self._provider.get_tracer("interlock")
        self._can_send_content = can_send_content
        self._idle_ns = int(idle_seconds * 1e9)
        self._open_questions: dict[str, _QuestionTrace] = {}
        self._lock = threading.Lock()

    def trace_audit_record(self, record: Record) -> None:
        """Start or end the span that belongs to an audit record.

        Only records of tool calls, model calls and answers are traced, and only if they name a conversation.
        """
        body, now_ns = JsonView(dict(record.body)), time.time_ns()
        conversation = body.get_text("conversation")
        if record.kind not in _TRACED_RECORD_KINDS or not conversation:
            return
        include_content = record.kind == "tool.intent" and self._can_send_content()
        with self._lock:
            self._end_idle_question_traces(now_ns - self._idle_ns)
            question = self._open_questions.get(conversation) or self._start_question_trace(
                conversation, now_ns
            )
            if record.kind == "model.call":
                self._add_model_call_span(question, record, now_ns)
            elif record.kind.startswith("tool."):
                self._start_or_end_tool_span(question, record, include_content=include_content)
            question.last_record_ns = time.time_ns()
            if record.kind in ("question.answered", "advice.given"):
                self._open_questions.pop(conversation).end_spans(answered=True)

    def close(self) -> None:
        """End all open spans and send those that are still queued."""
        with self._lock:
            self._end_idle_question_traces(time.time_ns())
        self._provider.shutdown()

    def _end_idle_question_traces(self, cutoff_ns: int) -> None:
        for conversation in [
            conversation_id
            for conversation_id, question in self._open_questions.items()
            if question.last_record_ns <= cutoff_ns
        ]:
            self._open_questions.pop(conversation).end_spans(answered=False)

    def _start_question_trace(self, conversation: str, now_ns: int) -> _QuestionTrace:
        attributes = {"gen_ai.operation.name": "invoke_agent", "gen_ai.conversation.id": conversation}
        span = self._tracer.start_span(
            "invoke_agent interlock", Context(), attributes=attributes, start_time=now_ns
        )
        return self._open_questions.setdefault(conversation, _QuestionTrace(span, now_ns))

    def _add_model_call_span(self, question: _QuestionTrace, record: Record, now_ns: int) -> None:
        body, parent = record.body, set_span_in_context(question.span)
        span = self._tracer.start_span(
            f"chat {body.get('model')}", parent, start_time=question.last_record_ns
        )
        span.set_attribute("gen_ai.operation.name", "chat")
        for attribute, key in _MODEL_ATTRIBUTE_KEYS.items():
            if isinstance(value := body.get(key), str | int):
                span.set_attribute(attribute, value)
        if body.get("outcome") != "answered":
            span.set_status(StatusCode.ERROR)
        span.end(now_ns)

    def _start_or_end_tool_span(
        self, question: _QuestionTrace, record: Record, *, include_content: bool
    ) -> None:
        tool = str(record.body.get("tool"))
        if record.kind == "tool.intent":
            attributes = {"gen_ai.operation.name": "execute_tool", "gen_ai.tool.name": tool}
            if include_content:
                attributes["gen_ai.tool.call.arguments"] = json.dumps(record.body.get("args"))
            parent = set_span_in_context(question.span)
            question.open_tool_spans.append(
                (tool, self._tracer.start_span(f"execute_tool {tool}", parent, attributes=attributes))
            )
        elif running_call := next(
            (tool_span for tool_span in question.open_tool_spans if tool_span[0] == tool), None
        ):
            question.open_tool_spans.remove(running_call)
            if record.kind == "tool.failed":
                running_call[1].set_status(StatusCode.ERROR)
            running_call[1].end()


def start_question_tracing(runtime: Runtime, settings: TraceSettings) -> QuestionTracer:
    """Start tracing the runtime's questions.

    Tool arguments are exported only while the policy allows sending the data of every cluster and source.
    """

    def can_send_content() -> bool:
        if not settings.content:
            return False
        # A model may put anything that it has read into the arguments.
        origins = list_all_origins(runtime.sources)
        return can_send_to_provider(
            runtime.policy, runtime.principal, COLLECTOR_PROVIDER_NAME, "trace", origins
        )

    tracer = QuestionTracer(OutboundExporter(settings), can_send_content, runtime.limits.max_seconds)
    runtime.audit.observe(tracer.trace_audit_record)
    return tracer

"""Asks whether the arguments of a tool call reach a trace collector."""

from __future__ import annotations

from interlock.surfaces.http.traces import start_question_tracing
from interlock.surfaces.serve_settings import TraceSettings
from tests.fakes.http_service import Reply


def is_content_exported(runtime, serve_http):
    bodies = []

    def collect(request):
        bodies.append(request.body)
        return Reply()

    traces = start_question_tracing(runtime, TraceSettings(endpoint=serve_http(collect), content=True))
    runtime.audit.note(
        "tool.intent", {"conversation": "c", "tool": "log_search", "args": {"text": "zqargument"}}
    )
    traces.close()
    assert b"log_search" in b"".join(bodies)
    return b"zqargument" in b"".join(bodies)

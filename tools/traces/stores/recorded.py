"""Serves the traces of a replay, from a file of OTLP JSON: one document, or one on each line."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from pathlib import Path

from interlock.core.clusters.objects import JsonView
from interlock.core.errors import BadInput
from interlock.core.formats.text_file import read_text_file
from interlock.tools.traces.otlp import parse_otlp_spans
from interlock.tools.traces.spans import SpanBuilder, Trace, group_into_traces

SHOWN_ATTRIBUTES_KEY = "interlockAttributes"
"""The key beside `resourceSpans` under which a recording lists the `attributes` of its stores' settings."""
_MAX_FILE_BYTES = 200_000_000


class RecordedTraces:
    """A store of the traces that `load_traces` returns on first use."""

    product = "OTLP file"

    def __init__(self, load_traces: Callable[[], Sequence[Trace]]) -> None:
        self._load_traces = load_traces

    def list_services(self, start: int = 0, end: int = 0) -> list[str]:
        """Return the services that have a span."""
        return sorted({span.service for trace in self._traces for span in trace.spans.values()})

    def search_traces(
        self, service: str, start: int, end: int, limit: int, *, only_errors: bool = False
    ) -> list[Trace]:
        """Return the newest traces of that time."""
        return [
            trace
            for trace in self._traces
            if start <= trace.start <= end
            and any(
                span.service == service and (span.is_error or not only_errors)
                for span in trace.spans.values()
            )
        ][:limit]

    def fetch_trace(self, trace_id: str) -> Trace | None:
        """Return one trace, or None."""
        return next((trace for trace in self._traces if trace.id == trace_id), None)

    def close(self) -> None:
        """Do nothing, because no connection is open."""

    @cached_property
    def _traces(self) -> list[Trace]:
        return sorted(self._load_traces(), key=lambda trace: -trace.start)


def load_otlp_file(path: Path) -> list[Trace]:
    """Return the traces of a file. Raises BadInput if it is not OTLP JSON."""
    text = read_text_file(path, "the recorded traces", max_bytes=_MAX_FILE_BYTES)
    try:
        documents = list(_iter_documents(text.strip()))
    except (ValueError, RecursionError):
        documents = []
    if not any("resourceSpans" in document.raw or "batches" in document.raw for document in documents):
        raise BadInput(
            f"{path.name} holds no OTLP JSON", hint="take `traces` out of replay.yaml, or record again"
        )
    builder = SpanBuilder(extra_attributes=tuple(documents[0].get_string_list(SHOWN_ATTRIBUTES_KEY)))
    return group_into_traces(span for document in documents for span in parse_otlp_spans(document, builder))


def _iter_documents(text: str) -> Iterator[JsonView]:
    decoder, position = json.JSONDecoder(), 0
    while position < len(text):
        document, position = decoder.raw_decode(text, position)
        yield JsonView(document if isinstance(document, dict) else {})
        while position < len(text) and text[position].isspace():
            position += 1

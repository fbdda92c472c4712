"""Serves the traces of a replay, from a file of OTLP JSON: one document, or one on each line."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from pathlib import Path

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.formats.text_file import iter_text_lines
from interlock.core.text.wording import format_count
from interlock.tools.sources.traces.otlp import parse_otlp_spans
from interlock.tools.sources.traces.span import Span
from interlock.tools.sources.traces.spans import SpanBuilder, Trace, group_into_traces

SHOWN_ATTRIBUTES_KEY = "interlockAttributes"
"""The key beside `resourceSpans` under which a recording lists the `attributes` of its stores' settings."""
_MAX_FILE_BYTES = 200_000_000
_DOCUMENT_START_PATTERN = re.compile(r'\{ ?"(?:resourceSpans|batches)"')
_NON_SPACE_PATTERN = re.compile(r"\S")


class RecordedTraces:
    """A store of the traces that `load_traces` returns on first use."""

    product = "OTLP file"

    def __init__(self, load_traces: Callable[[], Sequence[Trace]]) -> None:
        self._load_traces = load_traces
        self.gaps: list[str] = []
        """The parts of the recording that could not be read."""

    @classmethod
    def from_file(cls, path: Path) -> RecordedTraces:
        """Return the store of an OTLP file."""
        store: RecordedTraces = cls(lambda: load_otlp_file(path, store.gaps))
        return store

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


def load_otlp_file(path: Path, gaps: list[str]) -> list[Trace]:
    """Return the traces of a file, and add its damaged parts to `gaps`. Raises BadInput if it is not OTLP JSON."""
    builder = None
    spans: list[Span] = []
    damaged_lines = []
    for line_number, text in _iter_document_texts(path):
        try:
            for document in _iter_documents(text):
                if "resourceSpans" in document.raw or "batches" in document.raw:
                    builder = builder or SpanBuilder(
                        extra_attributes=tuple(document.get_string_list(SHOWN_ATTRIBUTES_KEY))
                    )
                    spans += parse_otlp_spans(document, builder)
        except ValueError, RecursionError:
            damaged_lines.append(line_number)
    if builder is None:
        raise BadInput(
            f"{path.name} holds no OTLP JSON", hint="take `traces` out of replay.yaml, or record again"
        )
    if damaged_lines:
        gaps.append(
            f"{format_count(len(damaged_lines), 'damaged part')} of {path.name}, the first from line {damaged_lines[0]}"
        )
    return group_into_traces(spans)


def _iter_document_texts(path: Path) -> Iterator[tuple[int, str]]:
    """Yield the first line number and the text of each document, so that only one is in memory."""
    lines: list[str] = []
    first_number = 1
    for number, line in enumerate(iter_text_lines(path, "the recorded traces", max_bytes=_MAX_FILE_BYTES), 1):
        if lines and _DOCUMENT_START_PATTERN.match(line):
            yield first_number, "".join(lines)
            lines = []
            first_number = number
        lines.append(line)
    yield first_number, "".join(lines)


def _iter_documents(text: str) -> Iterator[JsonView]:
    decoder = json.JSONDecoder()
    position = 0
    while start := _NON_SPACE_PATTERN.search(text, position):
        document, position = decoder.raw_decode(text, start.start())
        yield view_json(document)

"""Removes the spans of namespaces that the user may not read, and reports the namespaces of the others.

A span's namespace comes from `k8s.namespace.name` or the setting `workloads`. A span without one is hidden from the
groups of `policy.access.namespaces`, unless `readers_without_namespace` names them.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from interlock.core.authorization import EVERY_NAMESPACE, NO_NAMESPACE
from interlock.tools.sources.traces.span import Span
from interlock.tools.sources.traces.spans import Trace, group_into_traces
from interlock.tools.sources.traces.store import TraceSources, TraceStore


class SpanFilter:
    """Filters what one tool call read from one store. It does not tell whether it removed a span."""

    def __init__(self, stores: TraceSources, store_name: str) -> None:
        self._stores = stores
        self._store_name = store_name
        self._visible_services: set[str] = set()
        self.is_restricted = not self._can_read_namespace(EVERY_NAMESPACE)
        stores.report_namespaces(store_name, ())

    def describe_hidden_spans(self) -> str:
        """Name the spans that a restricted reader does not get, whether or not there are any."""
        text = "any spans of namespaces that you may not read"
        return text if self._can_read_namespace(NO_NAMESPACE) else f"{text}, or without a namespace"

    def filter_traces(self, traces: Iterable[Trace]) -> list[Trace]:
        """Return the traces with only their visible spans."""
        spans = [span for trace in traces for span in trace.spans.values()]
        namespaces = set(filter(self._can_read_namespace, set(map(_get_namespace, spans))))
        self._stores.report_namespaces(self._store_name, namespaces)
        visible_spans = [span for span in spans if _get_namespace(span) in namespaces]
        self._visible_services.update(span.service for span in visible_spans)
        if self.is_restricted:
            visible_spans = list(map(_undo_clock_shift, visible_spans))
        return group_into_traces(visible_spans)

    def search_traces(self, store: TraceStore, service: str, start: int, end: int, limit: int) -> list[Trace]:
        """Return the filtered traces, except those that only a hidden span led to."""
        traces = self.filter_traces(store.search_traces(service, start, end, limit))
        return [trace for trace in traces if not self.is_restricted or trace.has_service(service)]

    def filter_service_names(self, services: Sequence[str]) -> list[str]:
        """Return the services that may be named. One without a visible span so far may be in any namespace."""
        if self.is_restricted:
            return [service for service in services if service in self._visible_services]
        if not self._visible_services.issuperset(services):
            self._stores.report_namespaces(self._store_name, [EVERY_NAMESPACE])
        return list(services)

    def _can_read_namespace(self, namespace: str) -> bool:
        return self._stores.can_read_namespace(self._store_name, namespace)


def _undo_clock_shift(span: Span) -> Span:
    """The shift can come from a hidden caller. A trace computes it again from the visible spans."""
    return replace(span, start=span.start - span.clock_shift, end=span.end - span.clock_shift, clock_shift=0)


def _get_namespace(span: Span) -> str:
    return span.workload.partition("/")[0] or NO_NAMESPACE

"""Adds the calls that recent traces show to the map. Settings miss those that go through service discovery."""

from __future__ import annotations

from collections.abc import Sequence

from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import report_error_gap, report_gap
from interlock.core.text.wording import format_count
from interlock.tools.analysis.dependencies.graph import DependencyGraph, Edge
from interlock.tools.sources.traces.calls import ServiceCall, list_service_calls
from interlock.tools.sources.traces.spans import MICROSECONDS, Trace
from interlock.tools.sources.traces.store import TraceSource, TraceSources
from interlock.tools.sources.traces.visibility import SpanFilter
from interlock.tools.tool import Context

_MAX_SEARCHES, _TRACES_PER_SEARCH, _LOOKBACK_SECONDS = 4, 20, 3600


def add_edges_from_traces(graph: DependencyGraph, subjects: Sequence[ObjectRef], context: Context) -> None:
    """Add an edge for each call in a few of the subjects' traces. Do nothing without a trace store."""
    backend = context.get_backend(TraceSources)
    if backend is None or not subjects:
        return
    sources = backend.list_cluster_entries(graph.inventory.cluster.name)
    backend.report_reads(sources)
    for source in sources:
        spans = SpanFilter(backend, source.name)
        try:
            traces = _search_subject_traces(
                source, subjects, int(context.clock.now().timestamp() * MICROSECONDS)
            )
        except InterlockError as error:
            graph.inventory.limits.append(
                report_error_gap("traces", error, f"calls in the traces of {source.name}")
            )
            continue
        traces = spans.filter_traces(traces)
        if spans.is_restricted:
            graph.inventory.limits.append(report_gap("traces", "restricted", spans.describe_hidden_spans()))
        traced_services = {span.service for trace in traces for span in trace.spans.values()}
        for call in list_service_calls(traces):
            evidence = (
                f"{format_count(call.count, 'call')} in {format_count(len(traces), 'trace')} of {source.name}, "
                f"such as {call.example_trace}"
            )
            _add_call(
                graph, call, subjects[0].namespace, evidence, is_callee_traced=call.callee in traced_services
            )


def _search_subject_traces(source: TraceSource, subjects: Sequence[ObjectRef], end: int) -> list[Trace]:
    names = [f"{subject.namespace}/{subject.name}" for subject in subjects]
    start = end - _LOOKBACK_SECONDS * MICROSECONDS
    services = source.match_services(names, source.store.list_services(start, end))
    traces: dict[str, Trace] = {}
    for _ in range(_MAX_SEARCHES):
        if not services:
            break
        service = services.pop(0)
        for trace in source.store.search_traces(service, start, end, _TRACES_PER_SEARCH):
            traces[trace.id] = trace
        seen_services = {span.service for trace in traces.values() for span in trace.spans.values()}
        services = [name for name in services if name not in seen_services]
    return list(traces.values())


def _add_call(
    graph: DependencyGraph, call: ServiceCall, namespace: str, evidence: str, *, is_callee_traced: bool
) -> None:
    caller = _resolve_workload(graph, call.caller, call.caller_workload, namespace)
    if caller is None:
        return
    if is_callee_traced:
        callee = _resolve_workload(graph, call.callee, call.callee_workload, namespace)
        target = next(iter(graph.list_own_services(callee)), callee) if callee else None
    else:
        target = graph.addresses.resolve_host(call.callee, caller.namespace)
    if target:
        graph.list_edges_from(
            caller
        )  # a setting is the better evidence, and the first edge between two nodes stays
        graph.add_edge(Edge(source=caller, target=target, kind="calls", evidence=evidence))


def _resolve_workload(
    graph: DependencyGraph, service: str, workload: str, namespace: str
) -> ObjectRef | None:
    """Return the workload of a traced service: as the spans name it, by its name, or behind its Service."""
    if workload:
        namespace, _, service = workload.partition("/")
    service = service.removeprefix(f"{namespace}.")  # as Application Insights names it
    graph.load_namespace(namespace)
    if named_refs := [ref for ref in graph.workloads if (ref.namespace, ref.name) == (namespace, service)]:
        return named_refs[0]
    service_ref = graph.addresses.resolve_host(service, namespace, is_address=False)
    if service_ref is None and not workload:
        namespaces = graph.inventory.find_namespaces_with_name(service)
        if len(namespaces) == 1:
            return _resolve_workload(graph, service, f"{namespaces[0]}/{service}", namespace)
    return next((edge.target for edge in graph.list_edges_from(service_ref)), None) if service_ref else None

"""Implements the `trace_digest` tool."""

from __future__ import annotations

from datetime import datetime, timedelta

from pydantic import Field

from interlock.core.cancellation import map_in_threads
from interlock.core.clock import parse_time
from interlock.core.errors import BadInput, InterlockError, NotServed
from interlock.core.evidence.model import QueryLocator
from interlock.core.text.wording import format_count, format_name_list
from interlock.tools.sources.shared.digest import Digest, DigestReport, render_digests
from interlock.tools.sources.shared.entries import MAX_ENTRIES_PER_CALL
from interlock.tools.sources.traces.calls import ServiceCall, list_service_calls
from interlock.tools.sources.traces.recorded_store import RecordedTraces
from interlock.tools.sources.traces.report import describe_sample, describe_trace
from interlock.tools.sources.traces.sampling import BASELINE, sample_traces
from interlock.tools.sources.traces.slowdowns import find_slowdowns
from interlock.tools.sources.traces.span_text import format_span_time
from interlock.tools.sources.traces.spans import MICROSECONDS, Trace
from interlock.tools.sources.traces.store import TraceSource, TraceSources
from interlock.tools.sources.traces.visibility import SpanFilter
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import TypedResult, TypedTool

DEFAULT_MINUTES = 15
SPANS_GUIDE = (
    "sql_query has the table spans: ts, trace_id, span_id, parent_id, namespace, service, operation, "
    "duration_ms, status (ok, error), model, tool, input_tokens, output_tokens. Limit service and ts."
)
"""It stands in this tool's description, so that a model reads it only where it has a trace store."""
_MAX_NAMED_SERVICES, _MAX_SHOWN_CALLS, _MAX_CALLS = 30, 12, 200


class TraceArgs(Args):
    """Arguments that select the traces."""

    service: str = Field("", description="services or workloads, separated by commas; empty: all")
    trace_id: str = Field("", pattern=r"^([0-9a-fA-F]{8,32})?$", description="opens this one trace")
    minutes: int = Field(DEFAULT_MINUTES, ge=1, le=10_080, description="compared with the hour before them")
    at: str = Field("", description="their end, such as 2026-03-02T10:00:00Z; empty: now")
    source: str = Field("", description="a trace store; empty: all")
    cluster: str = Field("", description="the cluster whose stores are read; empty: the default")


class TraceDigestReport(DigestReport):
    """The data of `trace_digest`."""

    calls: list[ServiceCall] = Field(default_factory=list)


class TraceDigest(TypedTool[TraceArgs, TraceDigestReport]):
    """The tool that digests a sample of traces, or one trace."""

    name = TraceSources.tool
    title = "Digest traces"
    description = (
        "From a sample of traces: which service and operation became slow and since when, where the time goes, where errors begin, who calls whom, and an example with its critical path. With trace_id, that trace. "
        + SPANS_GUIDE
    )
    systems = (TraceSources.section,)
    cost = "moderate"
    runs_fixed_checks = True
    argument_uses = (("trace_id", "unchanged"),)  # a decimal id can pass for a card number
    args = TraceArgs
    data = TraceDigestReport

    def read_data(self, args: TraceArgs, context: Context) -> TypedResult[TraceDigestReport]:
        """Return a digest for each selected store. One that fails is named beside the others."""
        if (backend := context.get_backend(TraceSources)) is None:
            raise NotServed("no trace store is configured", hint="name one under traces.sources")
        selected = backend.select_entries(args.source, context.resolve_cluster_name(args.cluster))
        sources, end = selected[:MAX_ENTRIES_PER_CALL], _resolve_end(args.at, context)
        backend.report_reads(sources)
        context.redaction.learn_pod_secrets("")
        replies = map_in_threads(
            lambda source: _digest_source(source, SpanFilter(backend, source.name), args, end),
            sources,
            MAX_ENTRIES_PER_CALL,
        )
        limits = [f"not read: {digest.source}, {gap}" for digest, _ in replies for gap in digest.not_read]
        limits += [
            f"not read: {source.name}; name it as source" for source in selected[MAX_ENTRIES_PER_CALL:]
        ]
        start = end - timedelta(minutes=args.minutes, microseconds=BASELINE)
        query = f"trace {args.trace_id}" if args.trace_id else f"traces of {args.service or 'all services'}"
        return TypedResult(
            kind="report",
            subject="",
            data=TraceDigestReport(
                digests=[digest for digest, _ in replies],
                calls=[call for _, calls in replies for call in calls[:_MAX_CALLS]],
            ),
            locators=tuple(
                QueryLocator(system=backend.prefix + source.name, query=query, start=start, end=end)
                for source in sources
            ),
            limits=tuple(limits),
            summary=format_count(sum(len(digest.anomalies) for digest, _ in replies), "finding"),
            says_none_found=not any(digest.anomalies for digest, _ in replies),
            echoes=(f"named {args.service}",),
        )

    def render_data(self, report: TraceDigestReport) -> str:
        """Render each digest with its anomalies first."""
        return render_digests(report)


def _resolve_end(text: str, context: Context) -> datetime:
    try:
        end = parse_time(text) if text else context.clock.now()
    except ValueError, OverflowError:
        end = None
    if end is None or not 2000 <= end.year < 2200:
        raise BadInput(f"at: {text!r} is no time of this century", hint="write it like 2026-03-02T10:00:00Z")
    return end


def _digest_source(
    source: TraceSource, spans: SpanFilter, args: TraceArgs, end: datetime
) -> tuple[Digest, list[ServiceCall]]:
    digest = Digest(source=source.name, heading=f"{source.name} ({source.store.product})")
    try:
        if args.trace_id:
            traces = _digest_one_trace(source, spans, args.trace_id.lower().zfill(32), digest)
        else:
            traces = _digest_sample(source, spans, args, int(end.timestamp() * MICROSECONDS), digest)
    except InterlockError as error:
        digest.not_read.append(error.format_with_hint())
        return digest, []
    if isinstance(source.store, RecordedTraces):
        digest.not_read += source.store.gaps
    if spans.is_restricted:
        digest.not_read.append(spans.describe_hidden_spans())
    digest.workloads = sorted(
        {span.workload or span.service for trace in traces for span in trace.spans.values()}
    )
    if calls := list_service_calls(traces):
        descriptions = [f"{call.caller} calls {call.callee} ({call.count})" for call in calls]
        digest.facts.append(f"calls seen: {format_name_list(descriptions, _MAX_SHOWN_CALLS)}")
    return digest, calls


def _digest_one_trace(source: TraceSource, spans: SpanFilter, trace_id: str, digest: Digest) -> list[Trace]:
    visible_traces = spans.filter_traces(filter(None, [source.store.fetch_trace(trace_id)]))
    if not visible_traces:
        visibility_note = " with a span that you may read" if spans.is_restricted else ""
        digest.facts.append(
            f"the store has no trace {trace_id}{visibility_note}; it may not have been sampled, or has expired"
        )
    for visible_trace in visible_traces:
        digest.add_observations(describe_trace(visible_trace))
    return visible_traces


def _digest_sample(
    source: TraceSource, spans: SpanFilter, args: TraceArgs, end: int, digest: Digest
) -> list[Trace]:
    window_start = end - args.minutes * 60 * MICROSECONDS
    traced_services = source.store.list_services(window_start - BASELINE, end)
    requested_names = list(filter(None, map(str.strip, args.service.split(","))))
    services = source.match_services(requested_names, traced_services)
    sample = sample_traces(source.store, services or traced_services, window_start, end)
    if services and spans.is_restricted:  # A hidden service must look like one that does not exist.
        visible_traces = spans.filter_traces(sample.traces)
        if not any(trace.has_service(service) for trace in visible_traces for service in services):
            services = []
            sample = sample_traces(source.store, traced_services, window_start, end)
    sample.traces = sorted(spans.filter_traces(sample.traces), key=lambda trace: trace.start)
    sample.error_examples = spans.filter_traces(sample.error_examples)
    service_list = format_name_list(spans.filter_service_names(services))
    if services and not service_list:
        service_list = format_name_list(requested_names)
    sample.is_complete &= not spans.is_restricted
    if requested_names and not services:
        visible_services = spans.filter_service_names(traced_services)
        visibility_note = " with a span that you may read" if spans.is_restricted else ""
        digest.facts.append(
            f"no traced service{visibility_note} is named {format_name_list(requested_names)}, so all were sampled: "
            f"{format_name_list(visible_services, _MAX_NAMED_SERVICES) or 'there is none'}"
        )
    if source.store.product == "Tempo":
        digest.facts.append("by default, Tempo 3 leaves the last 30 seconds before now out of a search")
    if sample.lacks_error_search and not spans.is_restricted:
        digest.not_read.append(
            "errors outside the sample (the store's search for errors misses those in the sample)"
        )
    recent_count = sum(trace.start >= window_start for trace in sample.traces)
    digest.heading += (
        f", {'all' if sample.is_complete else 'a sample of'} {format_count(len(sample.traces), 'trace')} through "
        f"{service_list or 'any service'}: {recent_count} since {format_span_time(window_start)}, "
        f"{len(sample.traces) - recent_count} in the hour before"
    )
    digest.add_observations(describe_sample(sample, find_slowdowns(sample.traces), window_start))
    if sample.unseen_services or (spans.is_restricted and not services):
        unseen_list = format_name_list(
            spans.filter_service_names(sample.unseen_services), _MAX_NAMED_SERVICES
        )
        digest.not_read.append(f"traces of {unseen_list or 'other services'} (name one as service)")
    return sample.traces


TOOL = TraceDigest()

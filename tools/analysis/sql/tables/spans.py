"""The table of spans, from a sample of the trace stores.

Threat: a query reads what `trace_digest` would refuse, or takes a sample for the whole.
Mechanism: the stores, rights and span filter are those of `trace_digest`, and every read reports a gap.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial

from interlock.core.clock import format_time
from interlock.core.errors import InterlockError, NotServed
from interlock.core.evidence.gaps import report_error_gap, report_gap
from interlock.core.policy import AuthzRequest
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.sql.batches import RowWriter
from interlock.tools.analysis.sql.messages import REAL, TEXT, TIME, TIME_COLUMN, WHOLE, Scan, TableSchema
from interlock.tools.analysis.sql.result import TOOL_NAME
from interlock.tools.analysis.sql.tables.table import Coverage, Table
from interlock.tools.sources.shared.entries import MAX_ENTRIES_PER_CALL
from interlock.tools.sources.traces import gen_ai
from interlock.tools.sources.traces.recorded_store import RecordedTraces
from interlock.tools.sources.traces.sampling import sample_window
from interlock.tools.sources.traces.span import Span
from interlock.tools.sources.traces.spans import MICROSECONDS, Trace
from interlock.tools.sources.traces.store import TraceSource, TraceSources
from interlock.tools.sources.traces.visibility import SpanFilter
from interlock.tools.tool import Context

_DEFAULT_WINDOW = timedelta(hours=1)
_MAX_TRACE_IDS = 25
_TRACE_ID_PATTERN = re.compile(r"[0-9a-f]{32}")


def _get_attribute(keys: Sequence[str], span: Span) -> str | None:
    return next(filter(None, map(span.attributes.get, keys)), None)


def _get_count(keys: Sequence[str], span: Span) -> int | None:
    counts = gen_ai.select_token_counts(span.attributes)
    return next((int(counts[key]) for key in keys if key in counts), None)


_COLUMNS: dict[str, tuple[str, Callable[[Span], object]]] = {
    TIME_COLUMN: (TIME, lambda span: datetime.fromtimestamp(span.start / MICROSECONDS, UTC)),
    "trace_id": (TEXT, lambda span: span.trace_id),
    "span_id": (TEXT, lambda span: span.id),
    "parent_id": (TEXT, lambda span: span.parent_id or None),
    "namespace": (TEXT, lambda span: span.workload.partition("/")[0] or None),
    "service": (TEXT, lambda span: span.service),
    "operation": (TEXT, lambda span: span.operation),
    "duration_ms": (REAL, lambda span: (span.end - span.start) / 1000),
    "status": (TEXT, lambda span: "error" if span.is_error else "ok"),
    "model": (TEXT, partial(_get_attribute, gen_ai.MODEL_KEYS)),
    "tool": (TEXT, partial(_get_attribute, gen_ai.TOOL_KEYS)),
    "input_tokens": (WHOLE, partial(_get_count, gen_ai.INPUT_TOKEN_KEYS)),
    "output_tokens": (WHOLE, partial(_get_count, gen_ai.OUTPUT_TOKEN_KEYS)),
}


def open_spans(context: Context, source: str = "") -> Table:
    stores = context.get_backend(TraceSources)
    if stores is None:
        raise NotServed("no trace store is configured", hint="name one under traces.sources")
    default_cluster = context.resolve_cluster_name()
    sources = stores.select_entries(source, default_cluster)
    for cluster in sorted({entry.cluster or default_cluster or "*" for entry in sources}):
        for tool in (TOOL_NAME, stores.tool):
            context.require_permission(AuthzRequest(tool, cluster))
    schema = TableSchema({name: column_type for name, (column_type, _) in _COLUMNS.items()})
    return Table("spans", schema, partial(_read_stores, context, stores, sources), is_source=True)


def _read_stores(
    context: Context, stores: TraceSources, sources: Sequence[TraceSource], scan: Scan, writer: RowWriter
) -> Coverage:
    now = context.clock.now()
    end = min(scan.end or now, now)
    start = scan.start or end - _DEFAULT_WINDOW
    trace_ids = scan.values.get("trace_id", ())
    if len(trace_ids) > _MAX_TRACE_IDS or not all(map(_TRACE_ID_PATTERN.fullmatch, trace_ids)):
        trace_ids = ()
    scope = "the named traces" if trace_ids else f"{format_time(start)} to {format_time(end)}"
    # Even a search that returns all that a store has misses what the SDK or the recording did not sample.
    report_gap(stores.section, "cut", f"spans outside a sample of traces ({scope})")
    for source in sources[MAX_ENTRIES_PER_CALL:]:
        report_gap(stores.section, "cut", f"the trace store {source.name}")
    read_sources = sources[:MAX_ENTRIES_PER_CALL]
    stores.report_reads(read_sources)
    context.redaction.learn_pod_secrets("")
    spans: dict[tuple[str, str], Span] = {}
    for source in read_sources:
        span_filter = SpanFilter(stores, source.name)
        try:
            if trace_ids:
                traces = span_filter.filter_traces(filter(None, map(source.store.fetch_trace, trace_ids)))
            else:
                traces = _sample_store(source, span_filter, scan, start=start, end=end)
        except InterlockError as error:
            if len(sources) == 1:
                raise
            report_error_gap(stores.prefix + source.name, error, f"the trace store {source.name}")
            continue
        spans |= {
            (span.trace_id, span.id): span for trace in traces for span in _iter_spans_with_own_usage(trace)
        }
        if span_filter.is_restricted:
            report_gap(stores.section, "restricted", span_filter.describe_hidden_spans())
        if isinstance(source.store, RecordedTraces):
            for gap_text in source.store.gaps:
                report_gap(stores.section, "cut", gap_text)
    writer.add_rows(_iter_redacted_rows(context, scan, [spans[key] for key in sorted(spans)]))
    return Coverage(format_name_list([source.name for source in read_sources]))


def _iter_spans_with_own_usage(trace: Trace) -> Iterator[Span]:
    """An agent's span, or a wrapper's, may repeat the model and the tokens of the calls below it. Only they keep them."""
    tokens_below = Counter[str]()
    for span in trace.spans.values():
        token_count = _count_tokens(span)
        parent = trace.spans.get(span.parent_id)
        for _ in trace.spans if token_count else ():  # the parents can form a cycle
            if parent is None:
                break
            tokens_below[parent.id] += token_count
            parent = None if _count_tokens(parent) else trace.spans.get(parent.parent_id)
    for span in trace.spans.values():
        is_run = span.attributes.get(gen_ai.OPERATION_KEY, "").startswith("invoke_")
        if span.id in tokens_below and (is_run or tokens_below[span.id] == _count_tokens(span)):
            attributes = {key: text for key, text in span.attributes.items() if key not in gen_ai.USAGE_KEYS}
            yield replace(span, attributes=attributes)
        else:
            yield span


def _count_tokens(span: Span) -> int:
    return sum(_get_count(keys, span) or 0 for keys in (gen_ai.INPUT_TOKEN_KEYS, gen_ai.OUTPUT_TOKEN_KEYS))


def _sample_store(
    source: TraceSource, span_filter: SpanFilter, scan: Scan, *, start: datetime, end: datetime
) -> list[Trace]:
    if start > end:
        return []
    window = (int(start.timestamp() * MICROSECONDS), int(end.timestamp() * MICROSECONDS))
    services = [name for name in source.store.list_services(*window) if scan.allows_value("service", name)]
    sample = sample_window(partial(span_filter.search_traces, source.store), services, *window)
    if sample.unseen_services and not span_filter.is_restricted:
        service_list = format_name_list(span_filter.filter_service_names(sample.unseen_services))
        report_gap(TraceSources.section, "cut", f"traces of {service_list} (name a service in WHERE)")
    return sample.traces


def _iter_redacted_rows(context: Context, scan: Scan, spans: Sequence[Span]) -> Iterator[list[object]]:
    getters = [_COLUMNS[name][1] for name in scan.columns]
    rows = [[get_cell(span) for get_cell in getters] for span in spans]
    texts = list(dict.fromkeys(cell for row in rows for cell in row if isinstance(cell, str)))
    redacted_by_text = dict(zip(texts, context.redaction.redactor.clean_texts(texts), strict=True))
    for row in rows:
        yield [redacted_by_text[cell] if isinstance(cell, str) else cell for cell in row]

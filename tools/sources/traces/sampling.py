"""Takes a sample of traces that is spread over time.

A store returns the newest or the first traces that it finds, so one search would cover only seconds of a busy
service. The time is searched in slices, and a slice that fills its limit is divided again.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from interlock.core.cancellation import map_in_threads
from interlock.tools.sources.traces.spans import MICROSECONDS, Trace
from interlock.tools.sources.traces.store import TraceStore

BASELINE = 3600 * MICROSECONDS
"""How long before the window the traces for the comparison are taken."""
_TRACES_PER_SEARCH, _ERROR_EXAMPLES, _FEW_TRACES = 25, 5, 60
_SEARCHES_PER_SERVICE, _MAX_SERVICES, _ENOUGH_TRACES, _MAX_PARALLEL_SEARCHES = 20, 6, 800, 4
_WINDOW_SHARES = (0, 1 / 15, 3 / 15, 7 / 15, 1)
"""The borders of the first slices, back from the end of the window. Recent time is sampled most densely."""
_EVEN_SLICES, _MAX_TRIED_SERVICES = 10, 30
Search = Callable[[str, int, int, int], list[Trace]]
"""Takes a service, a start, an end and a limit."""


@dataclass
class Sample:
    """The sampled traces, oldest first.

    `error_examples` were searched for, so they say nothing about the share of errors. `is_complete` is true if
    no search left a trace out.
    """

    traces: list[Trace] = field(default_factory=list)
    error_examples: list[Trace] = field(default_factory=list)
    unseen_services: list[str] = field(default_factory=list)
    is_complete: bool = True
    lacks_error_search: bool = False
    """Whether a search for errors found none, although the sample has some. Jaeger on ClickHouse does this."""


def sample_traces(store: TraceStore, services: Sequence[str], window_start: int, end: int) -> Sample:
    """Sample the traces of the services in the window and in the hour before it.

    After the first service, those at which its traces begin are searched, then those that it shows least.
    """
    borders = [end - int(share * (end - window_start)) for share in _WINDOW_SHARES]
    borders += [window_start - BASELINE // 3, window_start - BASELINE]
    sample, pending_services = Sample(), list(services)
    traces: dict[str, Trace] = {}
    root_counts, trace_counts = Counter[str](), Counter[str]()
    for _ in range(_MAX_SERVICES):
        candidates = [
            name for name in pending_services if root_counts[name] or trace_counts[name] < _FEW_TRACES
        ]
        if not candidates or len(traces) >= _ENOUGH_TRACES:
            break
        service = max(candidates, key=lambda name: (root_counts[name], -trace_counts[name]))
        pending_services.remove(service)
        service_traces, is_complete = _sample_service(store.search_traces, service, borders)
        traces |= service_traces
        root_counts = Counter(trace.root.service for trace in traces.values())
        trace_counts = Counter(
            name for trace in traces.values() for name in {span.service for span in trace.spans.values()}
        )
        sample.is_complete &= is_complete
        if not is_complete:
            examples = store.search_traces(service, window_start, end, _ERROR_EXAMPLES, only_errors=True)
            sample.error_examples += examples
            sample.lacks_error_search |= not examples and any(
                span.is_error and span.service == service and window_start <= span.start <= end
                for trace in service_traces.values()
                for span in trace.spans.values()
            )
    sample.traces = sorted(traces.values(), key=lambda trace: trace.start)
    sample.error_examples = list(
        {trace.id: trace for trace in sample.error_examples if trace.id not in traces}.values()
    )
    sample.unseen_services = [name for name in pending_services if not trace_counts[name]]
    sample.is_complete &= not pending_services
    return sample


def sample_window(search: Search, services: Sequence[str], start: int, end: int) -> Sample:
    """Sample each part of the window alike. A service that many sampled traces show is not searched again."""
    borders = [end - (end - start) * number // _EVEN_SLICES for number in range(_EVEN_SLICES + 1)]
    traces: dict[str, Trace] = {}
    unseen_services = []
    for position, service in enumerate(services):
        trace_count = sum(trace.has_service(service) for trace in traces.values())
        if trace_count >= _FEW_TRACES:
            continue
        if position >= _MAX_TRIED_SERVICES or len(traces) >= _ENOUGH_TRACES:
            unseen_services.append(service)
            continue
        service_traces, _ = _sample_service(search, service, borders)
        traces |= service_traces
    oldest_first = sorted(traces.values(), key=lambda trace: trace.start)
    return Sample(oldest_first, unseen_services=unseen_services, is_complete=False)


def _sample_service(search: Search, service: str, borders: Sequence[int]) -> tuple[dict[str, Trace], bool]:
    """Return the traces by id, and whether they are all that the store has. The newest border comes first."""
    slices = [(start, slice_end) for slice_end, start in pairwise(borders)]
    traces: dict[str, Trace] = {}
    remaining_searches, is_complete = _SEARCHES_PER_SERVICE, True
    while slices and remaining_searches:
        batch, slices = slices[:remaining_searches], slices[remaining_searches:]
        remaining_searches -= len(batch)
        replies = map_in_threads(
            lambda time_range: search(service, *time_range, _TRACES_PER_SEARCH),
            batch,
            _MAX_PARALLEL_SEARCHES,
        )
        for (start, slice_end), reply in zip(batch, replies, strict=True):
            traces |= {trace.id: trace for trace in reply}
            if len(reply) >= _TRACES_PER_SEARCH:
                is_complete = False
                oldest_start = min(slice_end, *(trace.start for trace in reply))
                if oldest_start > start + 1:
                    middle = (start + oldest_start) // 2
                    slices += [(start, middle), (middle, oldest_start - 1)]
    return traces, is_complete

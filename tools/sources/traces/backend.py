"""Opens the configured trace stores, and records a sample of their traces."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from datetime import datetime
from typing import cast

from interlock.core.extensions.plugins import KindTable
from interlock.tools.sources.traces.digest import DEFAULT_MINUTES
from interlock.tools.sources.traces.sampling import BASELINE, sample_traces
from interlock.tools.sources.traces.settings import TraceStoreSettings
from interlock.tools.sources.traces.spans import MICROSECONDS, Trace
from interlock.tools.sources.traces.store import TraceSource, TraceStore

TRACE_STORE_KINDS = KindTable("trace store", "interlock.tools.sources.traces.kinds", "open_store")


def build_trace_source(
    name: str, settings: TraceStoreSettings, environment: Mapping[str, str]
) -> TraceSource:
    """Build the entry of a store. No request is sent yet."""
    open_store = cast("Callable[..., TraceStore]", TRACE_STORE_KINDS.load_implementation(settings.kind))
    return TraceSource(
        name=name,
        cluster=settings.cluster,
        readers=settings.readers,
        readers_without_namespace=settings.readers_without_namespace,
        workloads=settings.workloads,
        store=open_store(name, settings, environment),
    )


def sample_for_recording(source: TraceSource, now: datetime) -> list[Trace]:
    """Return the traces that a digest of all services would be made of at this time."""
    end = int(now.timestamp() * MICROSECONDS)
    window_start = end - DEFAULT_MINUTES * 60 * MICROSECONDS
    services = source.store.list_services(window_start - BASELINE, end)
    return sample_traces(source.store, services, window_start, end).traces

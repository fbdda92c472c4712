"""Defines what a trace store can do, and the tool backend that holds the stores."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Protocol

from interlock.core.text.wording import format_count
from interlock.tools.sources.shared.entries import Entry, EntrySet, LoginCheck
from interlock.tools.sources.traces.spans import Trace

_SAMPLE_MICROSECONDS = 300_000_000


class TraceStore(Protocol):
    """The reads of a trace store. Times are microseconds since 1970."""

    product: str

    def list_services(self, start: int = 0, end: int = 0) -> list[str]:
        """Return the names of the traced services, at least those of this time if one is given."""

    def search_traces(
        self, service: str, start: int, end: int, limit: int, *, only_errors: bool = False
    ) -> list[Trace]:
        """Return up to `limit` whole traces in which the service has a span, or a failed span, in that time."""

    def fetch_trace(self, trace_id: str) -> Trace | None:
        """Return the trace with this id of 32 hexadecimal digits, or None if the store does not have it."""

    def close(self) -> None:
        """Close the connections."""


@dataclass(frozen=True, kw_only=True)
class TraceSource(Entry):
    """A configured or recorded store. `workloads` holds `NAMESPACE/WORKLOAD` by service name."""

    store: TraceStore
    workloads: Mapping[str, str] = field(default_factory=dict)
    readers_without_namespace: tuple[str, ...] = ()

    def match_services(self, names: Sequence[str], traced_services: Sequence[str]) -> list[str]:
        """Return the traced services that the names mean. A name may be `NAMESPACE/WORKLOAD`.

        Meshes name a service `WORKLOAD.NAMESPACE`, and Application Insights `NAMESPACE.WORKLOAD`.
        """
        services = []
        for name in names:
            namespace, _, workload = name.rpartition("/")
            for service in traced_services:
                mapped_workload = self.workloads.get(service, "")
                is_mapped = name in (mapped_workload, mapped_workload.partition("/")[2])
                if is_mapped or service in (
                    name,
                    workload,
                    f"{workload}.{namespace}",
                    f"{namespace}.{workload}",
                ):
                    services.append(service)
        return list(dict.fromkeys(services))

    def read_sample(self, now: datetime) -> None:
        end = int(now.timestamp() * 1_000_000)
        for service in self.store.list_services()[:1]:
            self.store.search_traces(service, end - _SAMPLE_MICROSECONDS, end, 1)

    def check_login(self) -> LoginCheck:
        """List the services."""
        services = self.store.list_services()
        warnings = () if services else ("it knows no traced service",)
        return LoginCheck(
            f"{self.store.product} answers with {format_count(len(services), 'service')}", warnings
        )


class TraceSources(EntrySet[TraceSource]):
    """The trace stores of the settings or of a replay."""

    section = "traces"
    noun = "trace store"
    prefix = "traces:"
    tool = "trace_digest"
    readers_rule = "traces-readers"
    unfiltered_data = "spans without k8s.namespace.name"

    def get_readers_without_namespace(self, name: str) -> Collection[str]:
        return self.configured[name].readers_without_namespace

    def close(self) -> None:
        """Close the connections of all stores."""
        for source in self.configured.values():
            source.store.close()

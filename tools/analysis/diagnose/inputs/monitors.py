"""Presents monitors to the checks: each monitor's name, its state, and the text that links it to a workload."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import report_error_gap, report_gap
from interlock.core.text.linear_regex import compile_linear, contains_whole_name
from interlock.core.text.wording import format_name_list, parse_time_or_none
from interlock.tools.sources.metrics.active_alerts import Alertmanagers
from interlock.tools.sources.metrics.monitor_listing import collect_monitors
from interlock.tools.sources.metrics.monitors import MonitorBackend
from interlock.tools.tool import Context

MonitorState = Literal["ok", "firing", "unknown"]
_OK_STATES = frozenset({"ok", "inactive", "normal", "resolved"})
_FIRING_STATES = frozenset({"alert", "firing", "warn", "warning", "alerting", "critical", "pending"})

_OBJECT_STATE_PATTERN = compile_linear(
    r"kubernetes_state|kube_(deployment|statefulset|daemonset|pod)_|restart|replica|\bready", ignore_case=True
)


@dataclass(frozen=True)
class MonitorView:
    """One monitor. `raw_state` is its state exactly as its source reports it."""

    name: str
    raw_state: str
    searchable_text: str
    name_and_query: str = ""
    since: datetime | None = None
    suppression: str = ""

    @property
    def state(self) -> MonitorState:
        """The state, normalised to "ok", "firing" or "unknown"."""
        lowercase_state = self.raw_state.lower()
        if lowercase_state in _OK_STATES:
            return "ok"
        return "firing" if lowercase_state in _FIRING_STATES else "unknown"

    @property
    def tracks_object_state(self) -> bool:
        """Whether the monitor measures the state of Kubernetes objects, such as replicas, restarts or phases."""
        return bool(_OBJECT_STATE_PATTERN.search(self.name_and_query))

    def mentions_workload(self, workload: ObjectRef) -> bool:
        """Return whether the monitor's name, query, message or tags name the workload."""
        return contains_whole_name(self.searchable_text, workload.name)


def read_monitors(
    context: Context, limits: list[str], cluster: str = "", namespaces: Collection[str] = ()
) -> tuple[MonitorView, ...] | None:
    """Return all monitors of a cluster. If they cannot be read, append a message to `limits` and return None.

    A metric store's alerting rules fire for any namespace, so those outside `namespaces` are omitted. Inhibited
    alerts of severity `info` count as neither firing nor OK, and are named in `limits`.
    """
    backend = context.get_backend(MonitorBackend)  # type: ignore[type-abstract]
    alertmanagers = context.get_backend(Alertmanagers)
    if backend is None and alertmanagers is None:
        limits.append(report_gap("monitors", "absent", "monitors (none configured)"))
        return None
    try:
        listing = collect_monitors(backend, alertmanagers, context.resolve_cluster_name(cluster), namespaces)
    except InterlockError as error:
        limits.append(report_error_gap("monitors", error, "monitors"))
        return None
    limits.extend(listing.limits)
    if notice_names := sorted({monitor.name for monitor in listing.monitors if monitor.is_inhibited_notice}):
        limits.append(
            f"inhibited alerts of severity info are not counted: {format_name_list(notice_names, 3)}"
        )
    return tuple(
        MonitorView(
            monitor.name,
            monitor.suppression if monitor.is_inhibited_notice else monitor.state,
            " ".join((monitor.name, monitor.query, monitor.message, *monitor.tags)),
            f"{monitor.name} {monitor.query}",
            parse_time_or_none(monitor.since),
            monitor.suppression,
        )
        for monitor in listing.monitors
    )

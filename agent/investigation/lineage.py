"""Selects the tables, training runs and alias moves of a workload that serves a model.

Without them, a rollout is the only change that a language model starts with, and gets the blame.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from interlock.agent.investigation.calls import Fact
from interlock.agent.investigation.names import CONTROLLER_KINDS
from interlock.agent.investigation.reader import Reader
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.changes.recent import ChangesReport

_LINEAGE_TOOLS = frozenset({"platform_tables", "platform_versions"})
_DAY_MINUTES = 1_440
_MAX_ENTRIES = 10
_MAX_WORKLOADS = 2


def iter_lineage_facts(
    reader: Reader, workloads: Sequence[ObjectRef], settings: Iterable[Fact]
) -> Iterator[Fact]:
    """Yield the timeline's entries other than changes of objects, if a setting names a registered model."""
    controllers = [workload for workload in workloads if workload.kind in CONTROLLER_KINDS]
    if not controllers or _LINEAGE_TOOLS.issubset(reader.calls.unavailable_tools):
        return
    if not any("models:/" in setting.text for setting in settings):
        return
    for workload in controllers[:_MAX_WORKLOADS]:
        call = reader.calls.call_tool(
            "recent_changes", namespace=workload.namespace, name=workload.name, minutes=_DAY_MINUTES
        )
        timeline = call.parse_data(ChangesReport).timeline
        if timeline is None:
            yield Fact(f"not read: the timeline of {workload}", ())
            continue
        entries = [entry for entry in timeline.entries if not (entry.change or entry.cloud)]
        entries.sort(key=lambda entry: entry.is_routine)
        yield from (call.build_fact(entry.text) for entry in entries[:_MAX_ENTRIES])
        if len(entries) > _MAX_ENTRIES:
            yield Fact(f"{len(entries) - _MAX_ENTRIES} more are in {call.display_id}", ())
        yield from (Fact(limit, ()) for limit in timeline.limits[-_MAX_ENTRIES:])

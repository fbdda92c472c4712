"""Keeps memory from hiding an incident: a triage inherits the readers of all that it uses."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from interlock.agent.access.visibility.audience import VisibilityServices, can_all_see_call_results
from interlock.agent.access.visibility.places import select_place_calls
from interlock.agent.access.visibility.restricted_text import can_all_askers_see
from interlock.agent.answers.notes import PAST_INCIDENTS_TOOL, SEARCH_TOOL
from interlock.agent.intake.model import Question
from interlock.agent.intake.quotes import CHAT_TOOL
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.evidence.provenance import CLUSTER_PREFIX, CallRecord
from interlock.core.identity import Principal

_TOOLS_WITHOUT_OWN_READS = (CHAT_TOOL, PAST_INCIDENTS_TOOL, SEARCH_TOOL, "propose_note")


def keeps_triage_readers(
    runtime: VisibilityServices, question: Question, calls: Sequence[CallRecord]
) -> bool:
    """Return whether a question may use what its principal can see. A declared audience is part of that principal."""
    if question.principal.surface != TRIAGE_SURFACE:
        return True
    if select_place_calls(calls):
        return False
    if question.principal.audience:
        return True
    alerts = (question.alert, *question.alert.members) if question.alert else ()
    namespaces = {alert.label("namespace") for alert in alerts}
    return keeps_namespace_readers(runtime, question.cluster or runtime.clusters.default, namespaces, calls)


def keeps_namespace_readers(
    runtime: VisibilityServices, cluster: str, namespaces: Collection[str], calls: Sequence[CallRecord]
) -> bool:
    """Return whether the calls read only these namespaces, and what people without a group may read."""
    if can_all_askers_see(runtime, calls):
        return True
    other_calls = [call for call in calls if not _stays_in_namespaces(call, cluster, {"", *namespaces})]
    if not other_calls:
        return True
    if runtime.policy.by_namespace and any(call.find_source_reads(CLUSTER_PREFIX) for call in other_calls):
        return False
    return can_all_see_call_results(runtime, [Principal("incident:reader")], other_calls)


def _stays_in_namespaces(call: CallRecord, cluster: str, namespaces: Collection[str]) -> bool:
    reads = call.reads or ()
    if call.tool in _TOOLS_WITHOUT_OWN_READS and not reads:
        return not (call.find_queries("changes") or call.find_queries("incidents"))
    is_local = all(read.source == CLUSTER_PREFIX + cluster and read.namespace in namespaces for read in reads)
    return bool(reads) and is_local and not any("root" in locator for locator in call.locators)

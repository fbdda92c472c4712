"""Lets a triage make the diagnosis that people will ask for, so that one trouble gets one diagnosis.

Threat: an alert's text reaches somebody who may not see it, or a triage reports another trouble than its own.

Mechanism: the triage first diagnoses the alerts' namespace, without the alerts, and only that call is shared. It
takes the result if that shows the alerts' trouble and no other. Otherwise it diagnoses the alerts themselves.
People share it only if they have the triage's rights. Under a policy bundle, nobody has them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress

from pydantic import JsonValue

from interlock.agent.investigation.names import WORKLOAD_KINDS
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.services import TurnServices
from interlock.agent.turn.shared_reads import SharedReads
from interlock.core.clusters.objects import KubeObject, ObjectRef, get_owning_workload_name
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import view_json
from interlock.tools.analysis.diagnose.inputs.scope import AlertIn, OneAlert, build_diagnosis_scope
from interlock.tools.analysis.diagnose.problem import Problem, parse_problems


class TriageReads:
    """The calls of one triage."""

    def __init__(self, runtime: TurnServices, inquiry: Inquiry, reads: TurnReads, cluster: str) -> None:
        self._runtime = runtime
        self._inquiry = inquiry
        self._reads = reads
        self._cluster = cluster
        self._runner = (
            self._reads.tool_runner.copy_for_cluster(cluster) if cluster else self._reads.tool_runner
        )

    def call_tool(self, name: str, args: Mapping[str, JsonValue]) -> Evidence:
        if name == "diagnose" and "alert" in args:
            with suppress(InterlockError):  # The diagnosis of the alerts then reports the failure.
                if diagnosis := self._diagnose_namespace(AlertIn.model_validate(args["alert"])):
                    return diagnosis
        return self._runner.call_tool(name, args)

    def _diagnose_namespace(self, alert_group: AlertIn) -> Evidence | None:
        namespaces = build_diagnosis_scope("", "", "", alert_group).namespaces
        if len(namespaces) != 1 or not alert_group.firing:
            return None
        alerts = [alert for alert in alert_group.others if alert.firing] or [alert_group]
        workloads = {self._find_alerted_workload(alert, namespaces[0]) for alert in alerts}
        if None in workloads:
            return None
        shared_reads = SharedReads(
            self._runtime, self._inquiry, self._reads, self._runner.resolve_cluster_name(self._cluster)
        )
        trace = shared_reads.read_for_colleagues("diagnose", {"namespace": namespaces[0]})
        if not _shows_only_trouble_of(parse_problems(trace.result.data), workloads):
            self._reads.limit_cluster_reads(self._runtime.limits.initial_read_seconds)
            return None
        self._runner.adopt_trace(trace)
        return trace.result

    def _find_alerted_workload(self, alert: OneAlert, namespace: str) -> ObjectRef | None:
        """A pod's name does not tell `api` from `api-gateway`, but its owner does."""
        names_by_kind = build_diagnosis_scope("", "", "", AlertIn(labels=alert.labels)).names_by_kind
        if "Pod" not in names_by_kind:
            kinds = (kind for kind in WORKLOAD_KINDS if kind in names_by_kind)
            return next((ObjectRef(kind, namespace, min(names_by_kind[kind])) for kind in kinds), None)
        arguments = {"kind": "pod", "namespace": namespace, "name": min(names_by_kind["Pod"])}
        trace = self._runner.trace_call("kubernetes_get", arguments, is_tentative=True)
        pod = KubeObject(view_json(trace.result.data).raw)
        if pod.controller is None:
            return None
        owner_kind, _ = pod.controller
        workload_kind = "Deployment" if owner_kind == "ReplicaSet" else owner_kind
        return ObjectRef(workload_kind, namespace, get_owning_workload_name(pod))


def _shows_only_trouble_of(problems: Sequence[Problem], workloads: set[ObjectRef | None]) -> bool:
    """Return whether each workload has an active problem, and each ongoing problem is one of theirs."""
    explained_refs: set[ObjectRef] = set()
    for problem in problems:
        if not problem.is_ongoing:
            continue
        refs = {problem.subject, *problem.affects}
        if problem.state != "active" or workloads.isdisjoint(refs):
            return False
        explained_refs |= refs
    return workloads <= explained_refs

"""Pods that the scheduler removed to make room for a pod of higher priority, and which pod that was.

Detects: Preempted events, and condition DisruptionTarget with reason PreemptionByScheduler; looks up who took the place.
Source: Kubernetes docs, "Pod Priority and Preemption"; event reason Preempted, PodCondition DisruptionTarget.
Severity: warning
Fix: give the pod a priority, or add room.
Example: Preempted by pod 6f1c2d3e-... on node gpu-1.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.errors import InterlockError
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    SignalGroup,
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.findings.workload_state import has_all_pods_ready
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.names import infer_pod_workload
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(r"\bPreempted\b|PreemptionBy(?:Kube)?Scheduler", ignore_case=True)
_PREEMPTED_BY_PATTERN = compile_linear(
    r"Preempted by (?:a )?(?:pod )?(?P<by>[\w./-]{0,300}\w)(?: on node (?P<node>[\w.-]{0,252}\w))?",
    ignore_case=True,
)


def find_preempted_pods(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pod that the scheduler preempted."""
    for group in group_matching_signals(context, PATTERN):
        if group.subject.kind == "Pod":
            yield _build_preemption_finding(context, group)


def _build_preemption_finding(context: DiagnosisContext, group: SignalGroup) -> Finding:
    match = next(
        (
            signal_match
            for signal, _ in group.signals
            if (signal_match := _PREEMPTED_BY_PATTERN.search(signal.text))
        ),
        None,
    )
    node_name = match["node"] if match else ""
    preemptor_pod = _find_preempting_pod(context, match["by"], node_name or "") if match else None
    preemptor_workload = infer_pod_workload(preemptor_pod) if preemptor_pod else None
    if preemptor_workload:
        preemptor_text = f" by {preemptor_workload}"
    elif node_name:
        preemptor_text = f" by a pod on Node {node_name}"
    else:
        preemptor_text = ""
    preemption_finding = build_signal_finding(
        context, "preempted_pods", "resource_exhaustion", group, f"{group.subject} was Preempted{preemptor_text}",
        state="recovered" if has_all_pods_ready(context, group.primary_signal.workload) else "active",
        facts={"by": f"{preemptor_workload.name} ({preemptor_workload.namespace})" if preemptor_workload else ""},
    )  # fmt: skip
    return (
        preemption_finding.with_details(*_iter_pod_priority_statements(preemptor_pod))
        if preemptor_pod
        else preemption_finding
    )


def _find_preempting_pod(context: DiagnosisContext, preemptor_id: str, node_name: str) -> KubeObject | None:
    """Return the pod that caused the preemption, or None.

    Events identify that pod by namespace and name, or by UID.
    """
    if context.cluster is None:
        return None
    namespace, _, name = preemptor_id.rpartition("/")
    try:
        node_pods = (
            context.cluster.list_objects("pods", field_selector=f"spec.nodeName={node_name}").objects
            if node_name
            else ()
        )
    except InterlockError:
        node_pods = ()
    pods = (*node_pods, *(pod.raw for pod in context.pods))
    return next(
        (
            candidate
            for candidate in pods
            if candidate.uid == preemptor_id
            or (namespace and (candidate.namespace, candidate.name) == (namespace, name))
        ),
        None,
    )


def _iter_pod_priority_statements(pod: KubeObject) -> Iterator[Statement]:
    if priority := pod.get_text("spec", "priority"):
        ref = ObjectRef("Pod", pod.namespace, pod.name)
        yield Statement(f"{ref} has priority {priority}", (build_get_object_call(ref),))


def build_preemption_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a preempted pod."""
    preemptor = finding.facts["by"]
    return Brief(
        f"was preempted by {preemptor or 'a pod'}, which has a higher priority",
        "add a node or give its pods a higher priority class",
    )


CHECK = Check(
    find_preempted_pods,
    build_preemption_brief,
    symptom=Symptom.EVICTED,
    remedy=RemedyKind.ADD_CAPACITY,
    traits=Trait.POD_FAULT,
)

"""Causal relations within a pod or a workload, and between a workload and its node."""

from __future__ import annotations

from interlock.tools.analysis.diagnose.findings.workload_state import list_not_ready_node_names
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.relations.groups import LOG_CHECKS, UNSPECIFIC_CHECKS

_KILLED_EXIT_CODES = frozenset({"137", "143", "0", ""})
"""Exit codes of a container that was stopped from outside.

Any other code means that the program exited by itself.
"""


def link_findings_of_same_pod(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Link two findings about the same pod or other object, unless they name different containers."""
    if cause.subject != effect.subject:
        return ""
    cause_container, effect_container = cause.facts.get("container", ""), effect.facts.get("container", "")
    return (
        f"both are about {cause.subject}"
        if not cause_container or not effect_container or cause_container == effect_container
        else ""
    )


def link_findings_of_same_workload(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Link two findings about the same workload."""
    if cause.subject == effect.subject:
        return f"both are about {cause.subject}"
    return f"{cause.subject} belongs to {effect.workload}" if cause.workload == effect.workload else ""


def link_failing_probe_to_killed_container(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Link a failing liveness or startup probe to a container that was stopped from outside."""
    if (
        cause.facts.get("probe") == "readiness"
        or effect.facts.get("oom")
        or effect.facts.get("code", "") not in _KILLED_EXIT_CODES
    ):
        return ""
    return link_findings_of_same_pod(context, cause, effect)


def link_crash_to_failing_probe(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Link a container that crashed, cannot start or logs why it cannot serve to its failing probe.

    A crash loop in which the container was stopped from outside counts only if it ran out of memory. Generic
    logged errors do not explain a probe whose reason for failing is already known.
    """
    if effect.facts.get("why") and cause.check in _GENERIC_ERROR_CHECKS:
        return ""
    if cause.check in LOG_CHECKS:
        # One pod's log applies to all pods of the workload, because they are configured with the same
        # dependencies.
        return link_findings_of_same_workload(context, cause, effect)
    is_own_failure = (
        cause.facts.get("code", "") not in _KILLED_EXIT_CODES
        or cause.facts.get("oom")
        or cause.check != "crash_loop"
    )
    return link_findings_of_same_pod(context, cause, effect) if is_own_failure else ""


_GENERIC_ERROR_CHECKS = UNSPECIFIC_CHECKS | {"connection_failure"}


def link_misconfigured_probe_to_logged_errors(
    context: DiagnosisContext, cause: Finding, effect: Finding
) -> str:
    """Link a probe that cannot succeed to the errors that the server logs while it is probed or killed.

    Errors that name a peer are excluded.
    """
    return (
        link_findings_of_same_pod(context, cause, effect)
        if cause.facts.get("why") and not effect.facts.get("peer")
        else ""
    )


def link_logged_reason_to_connection_failure(
    context: DiagnosisContext, cause: Finding, effect: Finding
) -> str:
    """Link a log line that gives a reason to a connection failure of the same pod that names no peer."""
    return "" if effect.facts.get("peer") else link_findings_of_same_pod(context, cause, effect)


def link_volume_claim_to_pod(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Link a PersistentVolumeClaim to a pod that mounts it."""
    claim = cause.facts.get("claim", "")
    is_mounted = cause.subject.kind == "PersistentVolumeClaim" and claim in effect.facts.get(
        "claim", ""
    ).split(",")
    return f"{effect.subject} mounts {cause.subject}" if is_mounted and effect.subject.kind == "Pod" else ""


def link_logged_error_to_crash(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Link an error that a workload logged to its crash, unless the container was killed."""
    if effect.facts.get("oom") or effect.facts.get("code") == "137":
        return ""
    return link_findings_of_same_workload(context, cause, effect)


def link_node_to_unready_pod(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Link a node to a workload that has an unready pod on that node."""
    node = cause.facts.get("node", "")
    is_on_node = effect.facts.get("node") == node or any(
        pod.node == node and not pod.ready and not pod.has_succeeded
        for pod in context.list_workload_pods(effect.workload)
    )
    return f"a pod of {effect.workload} is on Node {node}" if node and is_on_node else ""


def link_down_node_to_daemonset_shortfall(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Link a node that is down to a DaemonSet that lacks at most as many pods as there are nodes down.

    The DaemonSet must have a pod on that node, which may still be shown as Ready. Its pods on the working
    nodes must be ready.
    """
    if effect.workload.kind != "DaemonSet":
        return ""
    down_nodes = list_not_ready_node_names(context)
    pods_on_other_nodes = [
        pod for pod in context.list_workload_pods(effect.workload) if pod.node not in down_nodes
    ]
    missing_count = int(effect.facts["wanted"]) - int(effect.facts["ready"])
    has_pod_on_node = any(
        pod.node == cause.subject.name for pod in context.list_workload_pods(effect.workload)
    )
    is_explained_by_nodes = (
        has_pod_on_node and missing_count <= len(down_nodes) and all(pod.ready for pod in pods_on_other_nodes)
    )
    return f"{effect.workload} lacks only pods of nodes that are NotReady" if is_explained_by_nodes else ""


def link_pull_secret_to_denied_pull(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Link an unreadable pull secret to a pull of the same pod that was denied or gives no reason."""
    is_pull_denied = cause.facts.get("pull") and effect.facts.get("why") in ("denied", "")
    return link_findings_of_same_pod(context, cause, effect) if is_pull_denied else ""


def link_eviction_to_replacement_pod(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Link an evicted pod to a pod of the same workload that was created later to replace it."""
    evicted_pod, new_pod = context.pod_by_ref.get(cause.subject), context.pod_by_ref.get(effect.subject)
    if cause.workload != effect.workload or not evicted_pod or not new_pod or evicted_pod.ref == new_pod.ref:
        return ""
    is_created_later = (
        evicted_pod.raw.created_at
        and new_pod.raw.created_at
        and new_pod.raw.created_at > evicted_pod.raw.created_at
    )
    return f"{new_pod.ref} was made after {evicted_pod.ref} of {cause.workload}" if is_created_later else ""

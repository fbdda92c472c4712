"""Finds the pods that stop the rollout of a StatefulSet.

With the default pod management, the controller replaces no pod while one is not Ready. So a corrected template
has no effect until somebody removes that pod. See "Forced rollback" in
https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/
"""

from __future__ import annotations

from collections.abc import Sequence

from interlock.approvals.clusters.blast_radius import is_pod_ready
from interlock.core.clusters.objects import KubeObject


def select_stuck_pods(workload: KubeObject, pods: Sequence[KubeObject]) -> list[KubeObject]:
    """Return those of the workload's pods that a new template does not reach, lowest ordinal first."""
    if workload.kind != "StatefulSet":
        return []
    is_parallel = workload.get_text("spec", "podManagementPolicy") == "Parallel"
    is_manual = workload.get_text("spec", "updateStrategy", "type") == "OnDelete"
    if is_parallel and not is_manual:
        return []
    own_pods = [pod for pod in pods if pod.controller == (workload.kind, workload.name)]
    stuck_pods = [pod for pod in own_pods if is_pod_stuck(pod)]
    return sorted(stuck_pods, key=lambda pod: (len(pod.name), pod.name))


def is_pod_stuck(pod: KubeObject) -> bool:
    """Return whether a pod is not Ready, and nothing has asked it to end."""
    return not is_pod_ready(pod) and not pod.get_text("metadata", "deletionTimestamp")


def describe_stuck_pod(pod: KubeObject) -> str:
    return (
        f"{pod.name} is not Ready, so it gets the new template only when restart-statefulset-pod replaces it"
    )

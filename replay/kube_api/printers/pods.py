"""Table printer for pods. The STATUS column depends on the container states, not only on the pod's phase."""

from __future__ import annotations

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_status import compute_pod_status
from interlock.core.formats.json_view import JsonView
from interlock.replay.kube_api.printers.cells import (
    NONE,
    Json,
    Value,
    build_printer,
)


def _read_pod(pod: KubeObject) -> list[Value]:
    status = compute_pod_status(pod)
    first_ip = next((address.get_text("ip") for address in pod.get_children("status", "podIPs")), "")
    gates = pod.get_children("spec", "readinessGates")
    passed_gate_count = sum(pod.has_condition(gate.get_text("conditionType")) for gate in gates)
    return [
        f"{status.ready}/{status.total}",
        status.status_text,
        status.restarts,
        first_ip or pod.get_text("status", "podIP") or NONE,
        pod.get_text("spec", "nodeName") or NONE,
        pod.get_text("status", "nominatedNodeName") or NONE,
        f"{passed_gate_count}/{len(gates)}" if gates else NONE,
    ]


def _build_pod_completion_conditions(pod: Json) -> list[Json]:
    match JsonView(pod).get_text("status", "phase"):
        case "Succeeded":
            message = "The pod has completed successfully."
            return [{"type": "Completed", "status": "True", "reason": "Succeeded", "message": message}]
        case "Failed":
            message = "The pod failed."
            return [{"type": "Completed", "status": "True", "reason": "Failed", "message": message}]
    return []


_POD_COLUMN_SPECS = "Ready|Status|Restarts:integer|Age||IP|Node|Nominated Node|Readiness Gates"

PRINTERS = {
    ("", "pods"): build_printer(
        _POD_COLUMN_SPECS, _read_pod, build_conditions=_build_pod_completion_conditions
    )
}

"""Reads pods back. Messages and times that a server has and describe omits are restored from the pod's events."""

from __future__ import annotations

from evals.cloudopsbench.describe import Block, Object, conditions, when
from evals.cloudopsbench.pod_specs import pod_spec
from evals.cloudopsbench.snapshot import Printed

EVENT_OF_WAITING = {
    "ImagePullBackOff": "Back-off pulling",
    "ErrImagePull": "Failed to pull",
    "CrashLoopBackOff": "Back-off restarting",
    "CreateContainerConfigError": "Error: ",
    "CreateContainerError": "Error: ",
}
"""How the event begins that has the message of a waiting container."""


def pod(printed: Printed) -> Object:
    """Spec and status of a pod."""
    block, metadata = printed.block, printed.metadata
    owner = (metadata.get("ownerReferences") or [{"kind": "", "name": ""}])[0]
    node, _, host = block["Node"].text.partition("/")
    status: Object = {
        "phase": "Running" if "deletionTimestamp" in metadata else block["Status"].text,
        "reason": block["Reason"].text or None,
        "message": block["Message"].text or None,
        "hostIP": host or None,
        "podIP": block["IP"].text or None,
        "podIPs": [{"ip": block["IP"].text}] if block["IP"].text else None,
        "startTime": when(block["Start Time"].text),
        "qosClass": block["QoS Class"].text,
        "conditions": conditions(block),
        "initContainerStatuses": _statuses(block["Init Containers"], printed.events),
        "containerStatuses": _statuses(block["Containers"], printed.events),
    }
    _restore_conditions(status, status["startTime"] or metadata["creationTimestamp"], printed.events)
    spec = pod_spec(block, printed.snapshot.written_pod_spec(owner["kind"], owner["name"]))
    return {"spec": spec | {"nodeName": node or None}, "status": status}


def _statuses(containers: Block, events: list[Object]) -> list[Object]:
    statuses: list[Object] = [
        {
            "name": container.key,
            "image": container["Image"].text,
            "imageID": container["Image ID"].text,
            "containerID": container["Container ID"].text or None,
            "state": _state(container["State"]),
            "lastState": _state(container["Last State"]),
            "ready": container["Ready"].text == "True",
            "started": container["State"].text == "Running",
            "restartCount": int(container["Restart Count"].text or 0),
        }
        for container in containers.parts
        if container["State"].text
    ]
    for status in statuses:
        waiting = status["state"].get("waiting")
        if waiting and not waiting["message"] and (start := EVENT_OF_WAITING.get(waiting["reason"])):
            waiting["message"] = _last_message(events, start=start).removeprefix("Error: ") or None
    return statuses


def _state(block: Block) -> Object:
    why = {"reason": block["Reason"].text or None, "message": "\n".join(block["Message"].lines) or None}
    if block.text == "Running":
        return {"running": {"startedAt": when(block["Started"].text)}}
    if block.text == "Waiting":
        return {"waiting": why}
    if block.text == "Terminated":
        times = {"startedAt": when(block["Started"].text), "finishedAt": when(block["Finished"].text)}
        return {"terminated": {**why, "exitCode": int(block["Exit Code"].text), **times}}
    return {}


def _restore_conditions(status: Object, began: str, events: list[Object]) -> None:
    containers = status["containerStatuses"]
    for condition in status["conditions"]:
        condition["lastTransitionTime"] = began
        of_readiness = condition["type"] in ("Ready", "ContainersReady")
        if condition["type"] == "PodScheduled" and condition["status"] == "False":
            condition["reason"] = "Unschedulable"
            condition["message"] = _last_message(events, reason="FailedScheduling") or None
        elif of_readiness and condition["status"] == "True":
            starts = (
                container["state"].get("running", {}).get("startedAt") or began for container in containers
            )
            condition["lastTransitionTime"] = max([began, *starts])
        elif of_readiness and not all(container["ready"] for container in containers):
            condition["reason"] = "ContainersNotReady"


def _last_message(events: list[Object], *, start: str = "", reason: str = "") -> str:
    matching = (
        e["message"] for e in reversed(events) if e["message"].startswith(start) and reason in e["reason"]
    )
    return str(next(matching, ""))

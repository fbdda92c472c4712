"""Reads Deployments, ReplicaSets and DaemonSets back."""

from __future__ import annotations

import copy
import re

from evals.cloudopsbench.describe import Block, Object, clean, conditions, number, selector
from evals.cloudopsbench.pod_specs import pod_spec
from evals.cloudopsbench.snapshot import Printed, Snapshot

DAEMON_COLUMNS = {
    "desiredNumberScheduled": "DESIRED",
    "currentNumberScheduled": "CURRENT",
    "numberReady": "READY",
    "updatedNumberScheduled": "UP-TO-DATE",
    "numberAvailable": "AVAILABLE",
}


def deployment(printed: Printed) -> Object:
    """Spec and status of a Deployment. A refusal to create pods is taken from its newest ReplicaSet."""
    block, name, described = printed.block, printed.metadata["name"], printed.snapshot.described
    counts = {word: int(count) for count, word in re.findall(r"(\d+) (\w+)", block["Replicas"].text)}
    bounds = re.findall(r"(\S+) max (\w+)", block["RollingUpdateStrategy"].text)
    rolling = {f"max{word.title()}": number(bound) for bound, word in bounds}
    revisions = (
        each for kind, each in described if kind == "replicasets" and each.rpartition("-")[0] == name
    )
    newest = block["NewReplicaSet"].text.split(" ")[0] or next(revisions, "")
    refusals = re.findall(
        r"FailedCreate .*? replicaset-controller +(.*)", described.get(("replicasets", newest), "")
    )
    return {
        "spec": {
            "replicas": counts["desired"],
            "selector": _selector(block),
            "strategy": {"type": block["StrategyType"].text, "rollingUpdate": rolling or None},
            "template": _template(printed.snapshot, block, "Deployment", name),
        },
        "status": {
            "replicas": counts["total"],
            "updatedReplicas": counts["updated"],
            "availableReplicas": counts["available"],
            "unavailableReplicas": counts["unavailable"],
            "readyReplicas": counts["available"],
            "conditions": _dated_conditions(printed, refusals),
        },
    }


def replica_set(printed: Printed) -> Object:
    """Spec and status of a ReplicaSet. The first revision gets the creation time of its Deployment."""
    metadata, row, snapshot = printed.metadata, printed.row, printed.snapshot
    owner_name = metadata["name"].rpartition("-")[0]
    owner = next(
        (d for d in printed.converted.get("deployments", []) if d["metadata"]["name"] == owner_name), None
    )
    template = _template(snapshot, printed.block, "ReplicaSet", metadata["name"])
    if owner and ("deployments", owner_name) in snapshot.live:
        template["spec"] = _revised(snapshot, owner, template["spec"])
    if owner and (metadata["annotations"] or {}).get("deployment.kubernetes.io/revision") == "1":
        metadata["creationTimestamp"] = clean(owner["metadata"]["creationTimestamp"])
    refusals = [event["message"] for event in printed.events if event["reason"] == "FailedCreate"]
    return {
        "spec": {"replicas": int(row["DESIRED"]), "selector": _selector(printed.block), "template": template},
        "status": {
            "replicas": int(row["CURRENT"]),
            "readyReplicas": int(row["READY"]),
            "availableReplicas": int(row["READY"]),
            "conditions": _dated_conditions(printed, refusals),
        },
    }


def daemon_set(printed: Printed) -> Object:
    """Spec and status of a DaemonSet."""
    template = _template(printed.snapshot, printed.block, "DaemonSet", printed.metadata["name"])
    return {
        "spec": {"selector": _selector(printed.block), "template": template},
        "status": {key: int(printed.row[column]) for key, column in DAEMON_COLUMNS.items()},
    }


def _selector(block: Block) -> Object:
    return {"matchLabels": selector(block["Selector"].text)}


def _template(snapshot: Snapshot, block: Block, kind: str, name: str) -> Object:
    template = block["Pod Template"]
    return {
        "metadata": {
            "labels": template["Labels"].pairs(),
            "annotations": template["Annotations"].pairs(": ") or None,
        },
        "spec": pod_spec(template, snapshot.written_pod_spec(kind, name)),
    }


def _dated_conditions(printed: Printed, refusals: list[str]) -> list[Object]:
    dated = conditions(printed.block)
    for condition in dated:
        condition["lastTransitionTime"] = printed.metadata["creationTimestamp"]
        if condition["type"] == "ReplicaFailure":
            condition["message"] = refusals[-1].removeprefix("Error creating: ") if refusals else None
    return dated


def _revised(snapshot: Snapshot, owner: Object, spec: Object) -> Object:
    """The Deployment's own pod spec, except where the description of a revision differs from the Deployment's."""
    name = owner["metadata"]["name"]
    description = Block("", snapshot.described["deployments", name].splitlines())
    shown = _template(snapshot, description, "Deployment", name)["spec"]
    whole: Object = copy.deepcopy(owner["spec"]["template"]["spec"])
    whole |= {
        k: v for k, v in spec.items() if v != shown[k] and (k != "containers" or len(v) != len(shown[k]))
    }
    for own, owners, full in zip(spec["containers"], shown["containers"], whole["containers"], strict=False):
        full.update({key: value for key, value in own.items() if value != owners.get(key)})
    return whole

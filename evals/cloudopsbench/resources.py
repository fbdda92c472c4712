"""Reads back the objects that are neither pods nor workloads: network, configuration, storage and nodes."""

from __future__ import annotations

import re

from evals.cloudopsbench.describe import NONE, Object, matched, number, selector, when
from evals.cloudopsbench.snapshot import Printed

MODES = {"RWO": "ReadWriteOnce", "ROX": "ReadOnlyMany", "RWX": "ReadWriteMany", "RWOP": "ReadWriteOncePod"}
NODE_INFO = {
    "kubeletVersion": "Kubelet Version",
    "osImage": "OS Image",
    "kernelVersion": "Kernel Version",
    "architecture": "Architecture",
    "operatingSystem": "Operating System",
    "containerRuntimeVersion": "Container Runtime Version",
}


def service(printed: Printed) -> Object:
    """A Service."""
    block = printed.block
    ports: list[Object] = []
    for part in block.parts:
        port = re.fullmatch(r"(?:(\S+) +)?(\S+)/(\w+)", part.value)
        if part.key == "Port" and port:
            ports.append(
                {"name": None if port[1] in NONE else port[1], "port": int(port[2]), "protocol": port[3]}
            )
        elif part.key in ("TargetPort", "NodePort") and port:
            ports[-1][part.key[0].lower() + part.key[1:]] = number(port[2])
    spec = {"type": block["Type"].text, "clusterIP": block["IP"].text, "ports": ports}
    return {
        "spec": {**spec, "selector": selector(block["Selector"].text) or None},
        "status": {"loadBalancer": {}},
    }


def endpoints(printed: Printed) -> Object:
    """The Endpoints of a Service, with the pod behind each address."""
    pods = {pod["status"]["podIP"]: pod for pod in printed.converted.get("pods", [])}
    subsets: list[Object] = []
    for part in printed.block["Subsets"].parts:
        addresses = [_address(ip, pods.get(ip)) for ip in part.text.split(",") if ip]
        if part.key == "Addresses":
            subsets.append({"addresses": addresses})
        elif part.key == "NotReadyAddresses":
            subsets[-1]["notReadyAddresses"] = addresses
        elif part.key == "Ports":
            subsets[-1]["ports"] = [
                {"name": None if name in NONE else name, "port": int(port), "protocol": protocol}
                for name, port, protocol in map(str.split, part.lines[2:])
            ]
    return {"subsets": subsets}


def _address(ip: str, pod: Object | None) -> Object:
    if not pod:
        return {"ip": ip}
    reference = {key: pod["metadata"][key] for key in ("name", "namespace", "uid")}
    return {"ip": ip, "nodeName": pod["spec"]["nodeName"], "targetRef": {"kind": "Pod", **reference}}


def config_map(printed: Printed) -> Object:
    """A ConfigMap."""
    body = printed.text.partition("\nData\n====\n")[2].partition("\nBinaryData\n")[0]
    pieces = re.split(r"^(\S+):\n----\n", body, flags=re.MULTILINE)
    return {"data": {key: value.rstrip("\n") for key, value in zip(pieces[1::2], pieces[2::2], strict=True)}}


def secret(printed: Printed) -> Object:
    """A Secret with its keys and without values."""
    keys = re.findall(r"^(\S+): +\d+ bytes", printed.text, re.MULTILINE)
    return {"type": printed.block["Type"].text, "data": dict.fromkeys(keys, "")}


def service_account(printed: Printed) -> Object:
    """A ServiceAccount."""
    return {
        "imagePullSecrets": [{"name": line.split()[0]} for line in printed.block["Image pull secrets"].lines]
    }


def resource_quota(printed: Printed) -> Object:
    """A ResourceQuota."""
    rows = [line.split() for line in printed.text.rpartition("----\n")[2].splitlines() if line.strip()]
    hard = {row[0]: row[2] for row in rows}
    return {"spec": {"hard": hard}, "status": {"hard": hard, "used": {row[0]: row[1] for row in rows}}}


def claim(printed: Printed) -> Object:
    """A PersistentVolumeClaim. Describe omits what an unbound claim asks for; its manifest has it."""
    block = printed.block
    modes = [MODES[mode] for mode in block["Access Modes"].text.split(",") if mode]
    size = {"storage": block["Capacity"].text} if block["Capacity"].text else None
    manifest = printed.snapshot.manifests.get(("PersistentVolumeClaim", printed.metadata["name"]), {})
    phase = block["Status"].text.split(" ")[0].replace("Terminating", "Bound")
    return {
        "spec": {
            "accessModes": modes,
            "resources": {"requests": size},
            **manifest.get("spec", {}),
            "storageClassName": block["StorageClass"].text,
            "volumeName": block["Volume"].text or None,
            "volumeMode": block["VolumeMode"].text,
        },
        "status": {"phase": phase, "accessModes": modes, "capacity": size},
    }


def volume(printed: Printed) -> Object:
    """A PersistentVolume."""
    block = printed.block
    namespace, _, name = block["Claim"].text.partition("/")
    terms = [
        {"matchExpressions": [{"key": key, "operator": "In", "values": values.split(", ")}]}
        for key, values in re.findall(r"Term \d+: +(\S+) in \[(.*)\]", "\n".join(block["Node Affinity"].body))
    ]
    source = "hostPath" if block["Source"]["Type"].text.startswith("HostPath") else "local"
    return {
        "spec": {
            "capacity": {"storage": block["Capacity"].text},
            "accessModes": [MODES[mode] for mode in block["Access Modes"].text.split(",")],
            "storageClassName": block["StorageClass"].text or None,
            "persistentVolumeReclaimPolicy": block["Reclaim Policy"].text,
            "volumeMode": block["VolumeMode"].text,
            source: {"path": block["Source"]["Path"].text},
            "claimRef": {"kind": "PersistentVolumeClaim", "namespace": namespace, "name": name}
            if name
            else None,
            "nodeAffinity": {"required": {"nodeSelectorTerms": terms}} if terms else None,
        },
        "status": {"phase": block["Status"].text.split(" ")[0]},
    }


def storage_class(printed: Printed) -> Object:
    """A StorageClass. Its only annotation says whether it is the default."""
    block = printed.block
    default = {"storageclass.kubernetes.io/is-default-class": "true"}
    printed.metadata["annotations"] = default if block["IsDefaultClass"].text == "Yes" else None
    return {
        "provisioner": block["Provisioner"].text,
        "reclaimPolicy": block["ReclaimPolicy"].text,
        "volumeBindingMode": block["VolumeBindingMode"].text,
    }


def node(printed: Printed) -> Object:
    """A Node."""
    block = printed.block
    taints = [matched(r"([^=:]+)(?:=([^:]*))?:(\w+)", line) for line in block["Taints"].lines]
    return {
        "spec": {
            "unschedulable": block["Unschedulable"].text == "true" or None,
            "podCIDR": block["PodCIDR"].text,
            "taints": [{"key": taint[1], "value": taint[2], "effect": taint[3]} for taint in taints],
        },
        "status": {
            "conditions": [_node_condition(line) for line in block["Conditions"].lines[2:]],
            "capacity": block["Capacity"].pairs(":"),
            "allocatable": block["Allocatable"].pairs(":"),
            "addresses": [
                {"type": kind, "address": at} for kind, at in block["Addresses"].pairs(":").items()
            ],
            "nodeInfo": {key: block["System Info"][title].text for key, title in NODE_INFO.items()},
        },
    }


def _node_condition(line: str) -> Object:
    kind, status, heartbeat, transition, reason, *message = re.split(r"  +", line)
    return {
        "type": kind,
        "status": status,
        "lastHeartbeatTime": when(heartbeat),
        "lastTransitionTime": when(transition),
        "reason": reason,
        "message": " ".join(message),
    }

"""Reads a pod spec back from describe's output. Fields that describe omits come from the workload's manifest."""

from __future__ import annotations

import copy
import re

from evals.cloudopsbench.describe import Block, Object, matched, number

UNPRINTED = (
    *(
        "affinity",
        "securityContext",
        "imagePullSecrets",
        "dnsPolicy",
        "dnsConfig",
        "hostAliases",
        "hostNetwork",
    ),
    *("topologySpreadConstraints", "terminationGracePeriodSeconds", "schedulerName"),
)
UNPRINTED_OF_CONTAINER = ("securityContext", "imagePullPolicy", "command", "args")
PROBE = re.compile(r"(\S+) (.*?)\s+delay=(\d+)s timeout=(\d+)s period=(\d+)s #success=(\d+) #failure=(\d+)")
PROBE_NUMBERS = (
    "initialDelaySeconds",
    "timeoutSeconds",
    "periodSeconds",
    "successThreshold",
    "failureThreshold",
)


def pod_spec(block: Block, manifest: Object | None) -> Object:
    """The spec of a pod or of a workload's template."""
    spec: Object = {
        "serviceAccountName": block["Service Account"].text or None,
        "restartPolicy": "Always",
        "initContainers": [_container(part) for part in block["Init Containers"].parts],
        "containers": [_container(part) for part in block["Containers"].parts],
        "volumes": [_volume(part) for part in block["Volumes"].parts],
        "nodeSelector": block["Node-Selectors"].pairs() or None,
        "tolerations": [_toleration(line) for line in block["Tolerations"].lines],
    }
    if manifest:
        spec |= {key: copy.deepcopy(manifest[key]) for key in UNPRINTED if key in manifest}
        written = {c["name"]: c for c in [*manifest["containers"], *(manifest.get("initContainers") or [])]}
        for container in (*spec["containers"], *spec["initContainers"]):
            _complete(container, written.get(container["name"], {}))
    return spec


def _complete(container: Object, written: Object) -> None:
    container |= {key: written[key] for key in UNPRINTED_OF_CONTAINER if key in written}
    names = {port["containerPort"]: port.get("name") for port in written.get("ports") or []}
    for port in container["ports"]:
        port["name"] = names.get(port["containerPort"])


def _container(block: Block) -> Object:
    sources = [line.split() for line in block["Environment Variables from"].lines]
    mounts = [
        re.match(r'(\S+) from (\S+) \((r[ow])(?:,path="(.*)")?', line) for line in block["Mounts"].lines
    ]
    ports = re.findall(r"(\d+)/(\w+)", block["Port"].text or block["Ports"].text)
    return {
        "name": block.key,
        "image": block["Image"].text,
        "command": block["Command"].lines,
        "args": block["Args"].lines,
        "ports": [{"containerPort": int(port), "protocol": protocol} for port, protocol in ports],
        "resources": {
            key.lower(): block[key].pairs(":") for key in ("Limits", "Requests") if block[key].lines
        },
        **{f"{key.lower()}Probe": _probe(block[key].text) for key in ("Liveness", "Readiness", "Startup")},
        "env": [_variable(part) for part in block["Environment"].parts],
        "envFrom": [
            {
                "secretRef" if kind == "Secret" else "configMapRef": {
                    "name": name,
                    "optional": optional == "true" or None,
                }
            }
            for name, kind, *_, optional in sources
        ],
        "volumeMounts": [
            {"mountPath": m[1], "name": m[2], "readOnly": m[3] == "ro" or None, "subPath": m[4]}
            for m in mounts
            if m
        ],
    }


def _probe(text: str) -> Object | None:
    match = PROBE.match(text)
    if not match:
        return None
    kind, target, *numbers = match.groups()
    probe: Object = dict(zip(PROBE_NUMBERS, map(int, numbers), strict=True))
    if kind == "http-get":
        url = matched(r"(\w+)://[^:]*:([^/]+)(.*)", target)
        return probe | {"httpGet": {"scheme": url[1].upper(), "port": number(url[2]), "path": url[3] or "/"}}
    if kind == "exec":
        return probe | {"exec": {"command": target[1:-1].split(" ", 2)}}
    port = number(target.split(":")[1].split()[0])
    if kind == "grpc":
        return probe | {"grpc": {"port": port, "service": target.partition(" ")[2]}}
    return probe | {"tcpSocket": {"port": port}}


def _variable(part: Block) -> Object:
    if key := re.match(
        r"<set to the key '(.*?)' (?:in secret|of config map) '(.*?)'>\s+Optional: (\w+)", part.value
    ):
        source = "secretKeyRef" if " in secret " in part.value else "configMapKeyRef"
        reference = {"key": key[1], "name": key[2], "optional": key[3] == "true" or None}
        return {"name": part.key, "valueFrom": {source: reference}}
    if field := re.search(r"\(v1:(\S+)\)$", part.value):
        return {"name": part.key, "valueFrom": {"fieldRef": {"apiVersion": "v1", "fieldPath": field[1]}}}
    return {"name": part.key, "value": "\n".join([part.value, *map(str.strip, part.body)])}


def _volume(block: Block) -> Object:
    optional = block["Optional"].text == "true" or None
    projected = [{"configMap": {"name": part.text}} for part in block.parts if part.key == "ConfigMapName"]
    sources: dict[str, Object] = {
        "PersistentVolumeClaim": {"persistentVolumeClaim": {"claimName": block["ClaimName"].text}},
        "ConfigMap": {"configMap": {"name": block["Name"].text, "optional": optional}},
        "Secret": {"secret": {"secretName": block["SecretName"].text, "optional": optional}},
        "HostPath": {"hostPath": {"path": block["Path"].text}},
        "EmptyDir": {"emptyDir": {}},
        "DownwardAPI": {"downwardAPI": {}},
        "Projected": {"projected": {"sources": projected}},
    }
    return {"name": block.key, **sources.get(block["Type"].text.split(" ")[0], {})}


def _toleration(line: str) -> Object:
    taint = re.match(r"(?!op=)([^=: ]*)(?:=([^: ]*))?(?::(\w+))?", line)
    key, value, effect = taint.groups() if taint else (None, None, None)
    seconds = re.search(r"for (\d+)s", line)
    return {
        "key": key or None,
        "value": value,
        "effect": effect,
        "operator": "Exists" if "op=Exists" in line else "Equal",
        "tolerationSeconds": int(seconds[1]) if seconds else None,
    }

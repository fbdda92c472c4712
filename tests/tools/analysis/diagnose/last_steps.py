"""Examples for the checks that go the last step: what is wrong, what only looks like it, and the words of the problem."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from tests.tools.analysis.diagnose.dump import Dump, ago, waiting

NS = "shop"
Example = tuple[Callable[[], Dump], Callable[[], Dump], str, str]
"""What is wrong, what looks alike, the check, and words of its sentence."""


def app(d: Dump, name: str = "web", *lines: str, spec: dict[str, Any] | None = None, **how: Any) -> Dump:
    """A Deployment with one pod, which logs each line three times."""
    ready = how.get("ready", "state" not in how)
    d.deployment(name, NS, 1, int(ready), **(spec or {}))
    d.pod(f"{name}-aaa-bbb", NS, name, "aaa", spec=spec or {}, **how)
    return d.log(NS, f"{name}-aaa-bbb", *((minutes, line) for minutes in (6, 3, 1) for line in lines))


def variable(name: str, value: str) -> dict[str, Any]:
    return {"env": [{"name": name, "value": value}]}


def probed(probe: dict[str, Any], failure: str) -> Dump:
    spec = {"ports": [{"containerPort": 8000}], "readinessProbe": probe}
    d = app(Dump(), spec=spec, ready=False)
    return d.event("Pod", "web-aaa-bbb", NS, "Unhealthy", f"Readiness probe failed: {failure}", 1, count=40)


def forwarded(protocol: str) -> Dump:
    d = app(Dump(), spec={"ports": [{"containerPort": 80}], "readinessProbe": {"tcpSocket": {"port": 80}}})
    d.service("web", NS, {"app": "web"}).objects[NS, "services"][0]["spec"]["ports"][0]["protocol"] = protocol
    return d


def resolving(**pod_spec: Any) -> Dump:
    d = app(Dump(), "web", "ERROR dial tcp: lookup stock on 10.255.0.9:53: i/o timeout", pod_spec=pod_spec)
    return app(d, "stock").service("stock", NS, {"app": "stock"})


def calling(port: int) -> Dump:
    d = app(
        Dump(), "web", f"ERROR connect to db:{port}: connection refused", spec=variable("DB", f"db:{port}")
    )
    return app(d, "db").service("db", NS, {"app": "db"}, 5432)


def counted(used: int) -> Dump:
    d = app(app(Dump(), "web", "ERROR getaddrinfo ENOTFOUND cart"), "cart").service("web", NS, {"app": "web"})
    status = {"hard": {"services": "2"}, "used": {"services": str(used)}}
    d.add(
        "ResourceQuota", "resourcequotas", "counts", NS, {"spec": {"hard": status["hard"]}, "status": status}
    )
    return d


def unseen(age: float) -> Dump:
    d = app(Dump(), node="", phase="Pending", state=waiting("x"), age=age).recorded(NS, "events")
    d.objects[NS, "pods"][0]["status"]["conditions"] = []
    return d


def forked(*lines: str) -> Dump:
    killed = "[WARNING] Worker with pid 46 was terminated due to signal 9"
    return app(Dump(), "web", *lines, killed, spec={"resources": {"limits": {"memory": "128Mi"}}})


def linked(state: str) -> Dump:
    return app(Dump().node("node-a")).monitor("node-a TCP retransmissions", state)


def unplaced(message: str, *workers: dict[str, Any], **pod_spec: Any) -> Dump:
    d = Dump()
    master = {"node-role.kubernetes.io/master": ""}
    d.add("Node", "nodes", "master", "", {"spec": {"unschedulable": True}}, labels=master)
    for number, spec in enumerate(workers):
        d.add("Node", "nodes", f"worker-{number}", "", {"spec": spec})
    refused = {
        "type": "PodScheduled",
        "status": "False",
        "reason": "Unschedulable",
        "message": f"0/3 nodes are available: {message}",
    }
    return app(d, node="", phase="Pending", state=waiting("x"), conditions=[refused], pod_spec=pod_spec)


def claimed(claim: dict[str, Any], phase: str, **volume: Any) -> Dump:
    d = app(Dump())
    size = {"storageClassName": "", "accessModes": ["ReadWriteOnce"]}
    d.add(
        "PersistentVolumeClaim",
        "persistentvolumeclaims",
        "data",
        NS,
        {"spec": size | claim, "status": {"phase": "Pending"}},
    )
    d.add(
        "PersistentVolume",
        "persistentvolumes",
        "disk",
        "",
        {"spec": size | volume, "status": {"phase": phase}},
        labels={"env": "prod"},
    )
    return d


def crashed(line: str, *, init: bool = False) -> Dump:
    last = {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": ago(1)}}
    d = app(Dump(), "web", line, state=waiting("CrashLoopBackOff"), last=last, restarts=5)
    pod = d.objects[NS, "pods"][0]
    if init:
        pod["spec"]["initContainers"] = pod["spec"].pop("containers")
        pod["status"]["initContainerStatuses"] = pod["status"].pop("containerStatuses")
    return d


def started(message: str) -> Dump:
    return app(Dump(), state=waiting("RunContainerError", f"OCI runtime create failed: {message}"))


REFUSED = "dial tcp 10.0.0.5:{}: connect: connection refused"
FRAME = 'malformed HTTP response "\\x00\\x00\\x06\\x04"'
TAINT = {"taints": [{"key": "gpu", "value": "yes", "effect": "NoSchedule"}]}
CORDONED, TAINTED = (
    "3 node(s) were unschedulable.",
    "1 node(s) were unschedulable, 2 node(s) had untolerated taint.",
)
LAST_STEPS: dict[str, Example] = {
    "the port of a probe": (
        lambda: probed({"httpGet": {"port": 8080}}, REFUSED.format(8080)),
        lambda: probed({"httpGet": {"port": 8000}}, REFUSED.format(8000)),
        "probe_failing", "it asks port 8080, and the container declares port 8000",
    ),
    "the protocol of a probe": (
        lambda: probed({"httpGet": {"port": 8000}}, FRAME),
        lambda: probed({"httpGet": {"port": 8000}}, "HTTP probe failed with statuscode: 503"),
        "probe_failing", "speaks gRPC",
    ),
    "the protocol of a Service": (lambda: forwarded("UDP"), lambda: forwarded("TCP"), "service_without_endpoints", "protocol UDP"),
    "the name server of a pod": (
        lambda: resolving(dnsPolicy="None", dnsConfig={"nameservers": ["10.255.0.9"]}), resolving,
        "dns_policy", "sends DNS queries to 10.255.0.9",
    ),
    "the port of an address": (lambda: calling(5433), lambda: calling(5432), "address_wrong", "by variable DB, and Service db offers port 5432"),
    "a quota on objects": (lambda: counted(2), lambda: counted(1), "quota_blocks_object", "Service cart, which is missing"),
    "no scheduler": (lambda: unseen(3), lambda: unseen(0.1), "scheduler_silent", "no scheduler has looked at it"),
    "a child process": (forked, lambda: forked("[CRITICAL] WORKER TIMEOUT (pid:46)"), "child_killed", "at its limit of 128Mi"),
    "the link of a node": (lambda: linked("Alert"), lambda: linked("OK"), "node_link", "node-a loses packets"),
    "cordoned workers": (
        lambda: unplaced(CORDONED, {"unschedulable": True}, {"unschedulable": True}), lambda: unplaced(TAINTED, TAINT, TAINT),
        "pending_placement", "uncordon worker-0 and worker-1 when",
    ),
    "a taint, and never the control plane": (
        lambda: unplaced(TAINTED, TAINT, TAINT),
        lambda: unplaced(TAINTED, TAINT, TAINT, tolerations=[{"operator": "Exists"}]),
        "pending_placement", "does not tolerate the taint gpu=yes:NoSchedule",
    ),
    "the selector of a claim": (
        lambda: claimed({"selector": {"matchLabels": {"env": "test"}}}, "Available"),
        lambda: claimed({"selector": {"matchLabels": {"env": "prod"}}}, "Available"),
        "volume_access_mode", "selector env=test, and volume disk has env=prod",
    ),
    "a volume that is taken": (
        lambda: claimed({}, "Bound", claimRef={"namespace": NS, "name": "other"}), lambda: claimed({}, "Available"),
        "volume_access_mode", "disk is bound to another claim, other",
    ),
    "the fatal line": (
        lambda: crashed('[emerg] 1#1: unknown directive "timout"'), lambda: crashed("INFO unknown directive is ignored"),
        "crash_loop", "unknown directive",
    ),
    "the init container": (
        lambda: crashed("fatal: cannot add column", init=True), lambda: crashed("fatal: cannot add column"),
        "crash_loop", 'init container web with exit code 1: "cannot add column"',
    ),
    "a missing program": (
        lambda: started('exec: "uvicorn": executable file not found in $PATH'), lambda: started("mount failed"),
        "container_cannot_start", "its program uvicorn is not in the image",
    ),
}  # fmt: skip

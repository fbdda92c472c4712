"""Examples of what the checks of objects look at: what is wrong, what looks alike and is not, what is well.

The tests serve them from a replay.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from tests.tools.analysis.diagnose.dump import Dump, ago, waiting

Put = Callable[[Dump, str], Any]
NET, SCALE = "networking.k8s.io", "autoscaling"
PORTS = {"ports": [{"name": "http", "containerPort": 80}]}


def web(d: Dump, ns: str, name: str = "web", **how: Any) -> None:
    """A Deployment with one pod."""
    spec, labels = how.pop("spec", PORTS), how.pop("labels", {"app": name})
    d.deployment(name, ns, 1, 1 if how.get("ready", True) else 0, labels=labels, **spec)
    d.replicaset(name, ns, "aaa", 1, 1, 500, {})
    d.pod(f"{name}-aaa-bbb", ns, name, "aaa", spec=spec, labels=labels, **how)


def pending(d: Dump, ns: str, **pod_spec: Any) -> None:
    """A pod that the scheduler refused."""
    spec = pod_spec.pop("container", {})
    conditions = [
        {
            "type": "PodScheduled",
            "status": "False",
            "reason": "Unschedulable",
            "message": "0/2 nodes are available",
        }
    ]
    web(
        d,
        ns,
        spec=spec,
        ready=False,
        node="",
        phase="Pending",
        pod_spec=pod_spec,
        conditions=conditions,
        state=waiting("x"),
    )


def ingress(d: Dump, ns: str, service: str = "web", port: int = 80, **spec: Any) -> None:
    web(d, ns)
    d.service("web", ns, {"app": "web"})
    backend = {"service": {"name": service, "port": {"number": port}}}
    rules = [{"http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}]
    d.add(
        "Ingress",
        f"ingresses.{NET}",
        "web",
        ns,
        {"apiVersion": f"{NET}/v1", "spec": {"rules": rules, **spec}},
    )


def with_tls(d: Dump, ns: str, secret: str) -> None:
    ingress(d, ns, tls=[{"secretName": secret}])
    d.add(
        "Secret",
        "secrets",
        "web-tls",
        ns,
        {"type": "kubernetes.io/tls", "data": {"tls.crt": "", "tls.key": ""}},
    )


def claim(d: Dump, ns: str, phase: str = "Pending", **spec: Any) -> None:
    web(d, ns, pod_spec={"volumes": [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}]})
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "5Gi"}}, **spec}
    d.add(
        "PersistentVolumeClaim",
        "persistentvolumeclaims",
        "data",
        ns,
        {"spec": spec, "status": {"phase": phase}},
    )


def volume(d: Dump, ns: str, mode: str, size: str = "5Gi") -> None:
    claim(d, ns, storageClassName="manual")
    spec = {"storageClassName": "manual", "accessModes": [mode], "capacity": {"storage": size}, "hostPath": {"path": "/srv"},
            "claimRef": {"namespace": ns, "name": "data"}}  # fmt: skip
    d.add(
        "PersistentVolume",
        "persistentvolumes",
        f"pv-{ns}",
        "",
        {"spec": spec, "status": {"phase": "Available"}},
    )


def zoned(d: Dump, ns: str, zone: str, **rules: Any) -> None:
    """A pod that waits for a node, with a bound volume of a zone."""
    mounted = [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}]
    pending(d, ns, volumes=mounted, **rules)
    held = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "5Gi"}}}
    d.add(
        "PersistentVolumeClaim",
        "persistentvolumeclaims",
        "data",
        ns,
        {"spec": {**held, "volumeName": f"pv-{ns}"}, "status": {"phase": "Bound"}},
    )
    rule = {"key": "topology.kubernetes.io/zone", "operator": "In", "values": [zone]}
    affinity = {"required": {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}}
    spec = {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "5Gi"}, "hostPath": {"path": "/srv"}}
    d.add(
        "PersistentVolume",
        "persistentvolumes",
        f"pv-{ns}",
        "",
        {"spec": {**spec, "nodeAffinity": affinity}},
    )


def refused(
    d: Dump, ns: str, message: str, kind: str = "ReplicaSet", reason: str = "FailedCreate", **pod: Any
) -> None:
    """A warning about a workload that lacks its pod, or about the pod."""
    web(d, ns, ready=False, **pod)
    d.event(kind, "web-aaa" if kind == "ReplicaSet" else "web-aaa-bbb", ns, reason, message)


def hpa(d: Dump, ns: str, target: str = "web", share: bool = True, asked: bool = True) -> None:
    web(d, ns, spec={**PORTS, "resources": {"requests": {"cpu": "1"}} if asked else {}})
    kind = (
        {"type": "Utilization", "averageUtilization": 70}
        if share
        else {"type": "AverageValue", "averageValue": "2"}
    )
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": target}, "maxReplicas": 5,
            "metrics": [{"type": "Resource", "resource": {"name": "cpu", "target": kind}}]}  # fmt: skip
    d.add("HorizontalPodAutoscaler", f"horizontalpodautoscalers.{SCALE}", "web", ns, {"spec": spec})


def vpa(d: Dump, ns: str, mode: str, share: bool = True) -> None:
    hpa(d, ns, share=share)
    spec = {"targetRef": {"kind": "Deployment", "name": "web"}, "updatePolicy": {"updateMode": mode}}
    body = {"apiVersion": "autoscaling.k8s.io/v1", "spec": spec}
    d.add("VerticalPodAutoscaler", "verticalpodautoscalers.autoscaling.k8s.io", "web", ns, body)


def budget(d: Dump, ns: str, allowed: int, node: str) -> None:
    web(d, ns, node=node)
    body = {"apiVersion": "policy/v1", "spec": {"selector": {"matchLabels": {"app": "web"}}},
            "status": {"disruptionsAllowed": allowed, "expectedPods": 1}}  # fmt: skip
    d.add("PodDisruptionBudget", "poddisruptionbudgets.policy", "web", ns, body)


def run_of(d: Dump, ns: str, minutes: float, policy: str = "Forbid") -> None:
    pods = {"containers": [{"name": "sync", "image": "registry.test/sync:1.0"}], "restartPolicy": "Never"}
    job = {"template": {"spec": pods}}
    spec = {"schedule": "*/5 * * * *", "concurrencyPolicy": policy, "jobTemplate": {"spec": job}}
    status = {"active": [{"name": "sync-1"}], "lastScheduleTime": ago(minutes)}
    d.add("CronJob", "cronjobs", "sync", ns, {"spec": spec, "status": status})
    d.add("Job", "jobs", "sync-1", ns, {"spec": job, "status": {"startTime": ago(minutes), "active": 1}})


def pulled(d: Dump, ns: str, *digests: str, image: str = "registry.test/web:stable") -> None:
    """Pods of one workload with the digests of what they run; the last one is not ready."""
    d.deployment("web", ns, len(digests), len(digests) - 1, image=image)
    for place, digest in enumerate(digests):
        pod = d.pod(f"web-aaa-{place}", ns, "web", "aaa", image=image, ready=place + 1 < len(digests))
        pod["status"]["containerStatuses"][0]["imageID"] = f"registry.test/web@sha256:{digest * 64}"


def deleted(d: Dump, ns: str, minutes: float, *finalizers: str) -> None:
    web(d, ns)
    d.objects[ns, "deployments"][0]["metadata"] |= {
        "deletionTimestamp": ago(minutes),
        "finalizers": list(finalizers),
    }


def probed(d: Dump, ns: str, port: str | int, ready: bool = False) -> None:
    web(d, ns, ready=ready, spec={**PORTS, "readinessProbe": {"httpGet": {"port": port, "path": "/"}}})


def shared(d: Dump, ns: str, labels: dict[str, str], port: int) -> None:
    """A Service and two programs."""
    web(d, ns, labels={"app": "web", "part": "shop"})
    web(d, ns, "cache", labels={"app": "cache", **labels}, spec={"ports": [{"containerPort": port}]})
    d.service("web", ns, {"part": "shop"})


def policy(d: Dump, ns: str, *ports: int, selected: str = "web") -> None:
    web(d, ns)
    rules = [{"ports": [{"port": port, "protocol": each} for port in ports for each in ("TCP", "UDP")]}]
    spec = {"podSelector": {"matchLabels": {"app": selected}}, "policyTypes": ["Egress"], "egress": rules}
    d.add("NetworkPolicy", f"networkpolicies.{NET}", "out", ns, {"apiVersion": f"{NET}/v1", "spec": spec})


def ordered(d: Dump, ns: str, service: str) -> None:
    labels, containers = {"app": "db"}, [{"name": "db", "image": "registry.test/db:1.0"}]
    template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
    spec = {
        "replicas": 1,
        "serviceName": service,
        "selector": {"matchLabels": labels},
        "template": template,
    }
    d.add(
        "StatefulSet", "statefulsets", "db", ns, {"spec": spec, "status": {"replicas": 1, "readyReplicas": 1}}
    )
    d.service("db", ns, {"app": "db"})
    web(d, ns)


def balanced(d: Dump, ns: str, reason: str, address: bool = False) -> None:
    web(d, ns)
    status = {"loadBalancer": {"ingress": [{"ip": "192.0.2.7"}]} if address else {}}
    d.add(
        "Service",
        "services",
        "web",
        ns,
        {
            "spec": {"type": "LoadBalancer", "selector": {"app": "web"}, "ports": [{"port": 80}]},
            "status": status,
        },
    )
    d.event("Service", "web", ns, reason, "Error syncing load balancer: no available subnet")


def rolled(d: Dump, ns: str, updated: int, paused: bool = True) -> None:
    web(d, ns)
    raw = d.objects[ns, "deployments"][0]
    raw["spec"]["paused"], raw["status"]["updatedReplicas"] = paused, updated


def noded(network: str) -> Put:
    def put(d: Dump, ns: str) -> None:
        conditions = [{"type": "Ready", "status": "True"}, {"type": "NetworkUnavailable", "status": network}]
        d.add(
            "Node",
            "nodes",
            ns,
            "",
            {"spec": {}, "status": {"conditions": conditions, "allocatable": {"memory": "32Gi", "cpu": "8"}}},
        )
        web(d, ns, node=ns)

    return put


def certified(d: Dump, ns: str, status: str, minutes: float = 30) -> None:
    web(d, ns)
    condition = {
        "type": "Ready",
        "status": status,
        "message": "Issuer letsencrypt not found",
        "lastTransitionTime": ago(minutes),
    }
    body = {
        "apiVersion": "cert-manager.io/v1",
        "spec": {"secretName": "web-tls"},
        "status": {"conditions": [condition]},
    }
    d.add("Certificate", "certificates.cert-manager.io", "web-tls", ns, body)


def routed(d: Dump, ns: str, status: str, kind: str = "ResolvedRefs") -> None:
    web(d, ns)
    conditions = [{"type": kind, "status": status, "message": 'Service "web-api" not found'}]
    body = {"apiVersion": "gateway.networking.k8s.io/v1", "spec": {"rules": [{"backendRefs": [{"name": "web"}]}]},
            "status": {"parents": [{"parentRef": {"name": "public"}, "conditions": conditions}]}}  # fmt: skip
    d.add("HTTPRoute", "httproutes.gateway.networking.k8s.io", "web", ns, body)


def gated(d: Dump, ns: str, reason: str, age: float = 60) -> None:
    conditions = [{"type": "PodScheduled", "status": "False", "reason": reason}]
    gates = {"schedulingGates": [{"name": "a.test/quota"}]}
    web(
        d,
        ns,
        ready=False,
        node="",
        phase="Pending",
        conditions=conditions,
        pod_spec=gates,
        age=age,
        state=waiting("x"),
    )


APART = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
    {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}}]}}  # fmt: skip


def apart(d: Dump, ns: str, affinity: dict[str, Any]) -> None:
    pending(d, ns, affinity=affinity)
    d.pod("web-aaa-ccc", ns, "web", "aaa")


def versions(d: Dump, ns: str, other: str, name: str = "web-trial") -> None:
    """A Service with the pods of two workloads, each with a version of one image."""
    for workload, tag in (("web", "2"), (name, other)):
        web(d, ns, workload, labels={"app": workload, "part": "web"})
        d.objects[ns, "pods"][-1]["spec"]["containers"][0]["image"] = f"registry.test/web:{tag}"
    d.service("web", ns, {"part": "web"})


def led(d: Dump, ns: str, to: str) -> None:
    """Two programs, and a Service with the name of the first."""
    for name in ("web", "web-test", "web-green"):
        web(d, ns, name)
    d.service("web", ns, {"app": to})


HOOK = 'Internal error occurred: failed calling webhook "a.b.test": Post "https://guard.{0}.svc": service "guard" not found'
DENIED = 'admission webhook "a.b.test" denied the request: image is not signed'
BUCKET = {"resource": {"apiGroup": "a.test", "kind": "Bucket", "name": "web-api"}}
FULL = "Pod ephemeral local storage usage exceeds the total limit of containers 1Gi."
ROOT = "Error: container has runAsNonRoot and image will run as root"
HELD = 'Multi-Attach error for volume "pvc-1" Volume is already used by pod(s) db-0'
FIXED = 'Deployment.apps "web" is invalid: spec.selector: Invalid value: {"app":"web"}: field is immutable'
NO_IP = "failed to allocate for range 0: no IP addresses available in range set: 10.1.0.1-10.1.0.254"

# What is wrong, what is near it and is not, what is well, and words that the finding says.
EXAMPLES: dict[str, tuple[Put, Put, Put, str]] = {
    "ingress_backend": (lambda d, n: ingress(d, n, "web-api"), lambda d, n: ingress(d, n, defaultBackend=BUCKET), ingress, "Service web-api"),
    "ingress_class": (lambda d, n: ingress(d, n, ingressClassName="gone"), lambda d, n: ingress(d, n, ingressClassName="public"), ingress, "IngressClass gone"),
    "ingress_certificate": (lambda d, n: with_tls(d, n, "tls"), lambda d, n: ingress(d, n, tls=[{"hosts": ["a.test"]}]), lambda d, n: with_tls(d, n, "web-tls"), "Secret tls"),
    "node_label": (lambda d, n: pending(d, n, nodeSelector={"disk": "nvme"}), lambda d, n: pending(d, n, nodeSelector={"disk": "ssd"}), web, "disk=nvme"),
    "request_too_large": (lambda d, n: pending(d, n, container={"resources": {"requests": {"memory": "96Gi"}}}), lambda d, n: pending(d, n, container={"resources": {"requests": {"memory": "32Gi"}}}), web, "96Gi"),
    "device_not_offered": (lambda d, n: pending(d, n, container={"resources": {"limits": {"amd.com/gpu": "1"}}}), lambda d, n: pending(d, n, container={"resources": {"limits": {"nvidia.com/gpu": "9"}}}), web, "amd.com/gpu"),
    "pods_apart": (lambda d, n: apart(d, n, APART), lambda d, n: apart(d, n, {}), web, "anti-affinity"),
    "priority_class_missing": (lambda d, n: refused(d, n, "no PriorityClass with name urgent was found"), lambda d, n: refused(d, n, DENIED), web, "urgent"),
    "webhook_service": (lambda d, n: refused(d, n, HOOK), lambda d, n: refused(d, n, DENIED), web, "Service guard"),
    "storage_class_missing": (lambda d, n: claim(d, n, storageClassName="fast"), lambda d, n: claim(d, n, "Bound", storageClassName="fast"), lambda d, n: claim(d, n, "Bound", storageClassName="manual"), "fast"),
    "volume_access_mode": (lambda d, n: volume(d, n, "ReadOnlyMany"), lambda d, n: volume(d, n, "ReadWriteOnce"), lambda d, n: claim(d, n, "Bound"), "ReadOnlyMany"),
    "service_mixed_pods": (lambda d, n: shared(d, n, {"part": "shop"}, 11211), lambda d, n: shared(d, n, {"part": "shop"}, 80), lambda d, n: shared(d, n, {"part": "cache"}, 11211), "cache"),
    "service_astray": (lambda d, n: led(d, n, "web-test"), lambda d, n: led(d, n, "web-green"), lambda d, n: led(d, n, "web"), "sends all requests to web-test"),
    "tag_moved": (lambda d, n: pulled(d, n, "a", "b"), lambda d, n: pulled(d, n, "a", "b", image="registry.test/web@sha256:12"), lambda d, n: pulled(d, n, "a", "a"), "web:stable"),
    "deletion_held": (lambda d, n: deleted(d, n, 9, "backup.test/x"), lambda d, n: deleted(d, n, 1, "backup.test/x"), web, "backup.test/x"),
    "pod_not_leaving": (lambda d, n: web(d, n, ready=False, meta={"deletionTimestamp": ago(40)}), lambda d, n: web(d, n, ready=False, meta={"deletionTimestamp": ago(1)}), web, "does not go away"),
    "hpa_target": (lambda d, n: hpa(d, n, "web-api"), lambda d, n: hpa(d, n, share=False), hpa, "web-api"),
    "hpa_requests": (lambda d, n: hpa(d, n, asked=False), lambda d, n: hpa(d, n, share=False, asked=False), hpa, "requests no cpu"),
    "vpa_conflict": (lambda d, n: vpa(d, n, "Auto"), lambda d, n: vpa(d, n, "Off"), lambda d, n: vpa(d, n, "Auto", share=False), "HorizontalPodAutoscaler web"),
    "drain_blocked": (lambda d, n: budget(d, n, 0, "node-c"), lambda d, n: budget(d, n, 0, "node-a"), lambda d, n: budget(d, n, 1, "node-c"), "node-c"),
    "cronjob_blocked": (lambda d, n: run_of(d, n, 180), lambda d, n: run_of(d, n, 180, "Allow"), lambda d, n: run_of(d, n, 2), "sync-1"),
    "ephemeral_storage": (lambda d, n: refused(d, n, FULL, "Pod", "Evicted"), lambda d, n: refused(d, n, "The node was low on resource: memory.", "Pod", "Evicted"), web, "1Gi"),
    "runs_as_root": (lambda d, n: refused(d, n, ROOT, "Pod", "Failed"), lambda d, n: refused(d, n, 'Error: configmap "x" not found', "Pod", "Failed"), web, "root"),
    "rollout_paused": (lambda d, n: rolled(d, n, 0), lambda d, n: rolled(d, n, 1), lambda d, n: rolled(d, n, 0, paused=False), "paused"),
    "probe_port": (lambda d, n: probed(d, n, "htp"), lambda d, n: probed(d, n, 81), lambda d, n: probed(d, n, "http", ready=True), "htp"),
    "load_balancer": (lambda d, n: balanced(d, n, "SyncLoadBalancerFailed"), lambda d, n: balanced(d, n, "EnsuringLoadBalancer"), lambda d, n: balanced(d, n, "SyncLoadBalancerFailed", address=True), "no available subnet"),
    "volume_elsewhere": (lambda d, n: refused(d, n, HELD, "Pod", "FailedAttachVolume"), lambda d, n: refused(d, n, "AttachVolume.Attach failed: timed out", "Pod", "FailedAttachVolume"), web, "db-0"),
    "pod_addresses": (lambda d, n: refused(d, n, NO_IP, "Pod", "FailedCreatePodSandBox"), lambda d, n: refused(d, n, "connection refused", "Pod", "FailedCreatePodSandBox"), web, "no IP addresses"),
    "custom_resource": (lambda d, n: certified(d, n, "False"), lambda d, n: certified(d, n, "False", 1), lambda d, n: certified(d, n, "True"), "letsencrypt"),
    "gateway_route": (lambda d, n: routed(d, n, "False"), lambda d, n: routed(d, n, "False", "Other"), lambda d, n: routed(d, n, "True"), "web-api"),
    "scheduling_gate": (lambda d, n: gated(d, n, "SchedulingGated"), lambda d, n: gated(d, n, "SchedulingGated", 1), lambda d, n: gated(d, n, "Unschedulable"), "a.test/quota"),
    "node_network": (noded("True"), noded("False"), web, "no network"),
    "volume_zone": (lambda d, n: zoned(d, n, "eu-1c"), lambda d, n: zoned(d, n, "eu-1a"), lambda d, n: claim(d, n, "Bound"), "eu-1c"),
    "immutable_field": (lambda d, n: refused(d, n, FIXED), lambda d, n: refused(d, n, FIXED.replace("field is immutable", "must be a number")), web, "spec.selector of Deployment web"),
}  # fmt: skip
# These are troubles only where the log speaks of them.
SPOKEN: dict[str, tuple[Put, Put, Put, str, str]] = {
    "network_policy_dns": (lambda d, n: policy(d, n, 443), lambda d, n: policy(d, n, 443, selected="db"), lambda d, n: policy(d, n, 443, 53), "ERROR getaddrinfo EAI_AGAIN a.test", "NetworkPolicy out"),
    "statefulset_service": (lambda d, n: ordered(d, n, "peers"), lambda d, n: ordered(d, n, "db"), lambda d, n: ordered(d, n, ""), "ERROR getaddrinfo ENOTFOUND db-0.peers", "Service peers"),
}  # fmt: skip
# Notes: told beside an answer about the workload, and never a trouble.
NOTES = {"requests_missing": "web", "probes_missing": "web", "floating_tag": "web"}
SIDES = ("wrong", "near", "well")


def space_of(check: str, side: str) -> str:
    return f"{check.replace('_', '-')}-{side}"


def every_example() -> Dump:
    """All of them in one cluster, each in a namespace of its own."""
    d = Dump()
    for name, spec in (("node-a", {}), ("node-b", {}), ("node-c", {"unschedulable": True})):
        size = {"memory": "32Gi", "cpu": "8", "nvidia.com/gpu": "1"}
        status = {"conditions": [{"type": "Ready", "status": "True"}], "allocatable": size}
        labels = {"disk": "ssd", "topology.kubernetes.io/zone": "eu-1a"}
        d.add("Node", "nodes", name, "", {"spec": spec, "status": status}, labels=labels)
    d.add(
        "StorageClass",
        "storageclasses.storage.k8s.io",
        "manual",
        "",
        {"apiVersion": "storage.k8s.io/v1", "provisioner": "a.test/nfs"},
    )
    d.add(
        "IngressClass",
        f"ingressclasses.{NET}",
        "public",
        "",
        {"apiVersion": f"{NET}/v1", "spec": {"controller": "a.test/ingress"}},
    )
    for check, (*sides, _) in (*EXAMPLES.items(), *((c, s[:4]) for c, s in SPOKEN.items())):
        for side, put in zip(SIDES, sides, strict=True):
            put(d, space_of(check, side))
    web(d, "notes", spec=PORTS)
    probe = {"readinessProbe": {"httpGet": {"port": 80}}, "resources": {"requests": {"cpu": "1"}}}
    web(d, "notes", "tidy", spec={**PORTS, **probe})
    d.objects["notes", "deployments"][0]["spec"]["template"]["spec"]["containers"][0]["image"] = (
        "registry.test:5000/web"
    )
    return d

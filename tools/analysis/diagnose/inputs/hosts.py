"""Resolves host names to the Services and workloads of the cluster."""

from __future__ import annotations

from dataclasses import dataclass

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.diagnose.inputs.observations import Observations
from interlock.tools.sources.logs.hosts import DNS_LABEL_REGEX, IP_PATTERN

HOST_REGEX = rf"(?:{DNS_LABEL_REGEX}\.)+{DNS_LABEL_REGEX}|{DNS_LABEL_REGEX}"


@dataclass(frozen=True)
class Peer:
    """A host and its port, if known, with the Service and workloads that it resolves to, if they were read."""

    host: str
    port: str = ""
    service: ObjectRef | None = None
    workloads: tuple[ObjectRef, ...] = ()


def is_cluster_internal_host(host: str, context: Observations, namespace: str) -> bool:
    """Return whether the host name can only be a cluster-internal name.

    Such a name has no dots, contains `.svc`, ends in `.cluster.local`, or has two labels and ends in a known
    namespace.
    """
    parts = host.split(".")
    if len(parts) == 1 or "svc" in parts[2:] or host.endswith(".cluster.local"):
        return True
    return len(parts) == 2 and (parts[1] in context.namespaces or parts[1] == namespace)


def parse_service_host(host: str, namespace: str) -> tuple[str, str]:
    """Return the namespace and Service name that a cluster-internal host refers to."""
    parts = host.split(".")
    return (parts[1] if len(parts) > 1 else namespace), parts[0]


def resolve_host_to_peer(context: Observations, host: str, port: str, namespace: str) -> Peer:
    """Resolve a host to its Service and workloads, using the objects that were read."""
    service = _resolve_host_to_service(context, host, namespace)
    workloads = tuple(context.list_service_workloads(service)) if service else ()
    return Peer(
        host, port, service, workloads or _resolve_workloads_without_service(context, host, namespace)
    )


def _resolve_host_to_service(context: Observations, host: str, namespace: str) -> ObjectRef | None:
    if IP_PATTERN.match(host):
        return context.service_by_ip.get(host)
    if not is_cluster_internal_host(host, context, namespace):
        return None
    ref = ObjectRef("Service", *parse_service_host(host, namespace))
    return ref if ref in context.services else None


def _resolve_workloads_without_service(
    context: Observations, host: str, namespace: str
) -> tuple[ObjectRef, ...]:
    """Resolve a host to workloads without using a Service.

    An IP address resolves to the workload of the pod with that address. If Services could not be read, a name
    resolves to the workloads named like its first label.
    """
    if IP_PATTERN.match(host):
        pod = context.pod_by_ip.get(host)
        return (pod.workload,) if pod else ()
    if not is_cluster_internal_host(host, context, namespace) or context.can_read_kind(
        "services", parse_service_host(host, namespace)[0]
    ):
        return ()
    service_namespace, name = parse_service_host(host, namespace)
    kinds = ("Deployment", "StatefulSet", "DaemonSet")
    return tuple(
        ref
        for ref in (ObjectRef(kind, service_namespace, name) for kind in kinds)
        if ref in context.workloads
    )

"""Finds what a change reaches beyond the objects that it writes: a node, or another namespace.

Both functions raise Forbidden if a read that they need is refused.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from itertools import dropwhile

from pydantic import JsonValue

from interlock.approvals.clusters.edits.content import read_content
from interlock.approvals.contract.model import Preview
from interlock.approvals.contract.writes import Create
from interlock.core.assessment.rights import list_node_access
from interlock.core.clusters.address_forms import IpAddress, iter_possible_addresses, parse_ip_address
from interlock.core.clusters.addresses import Setting, iter_service_candidates
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.pod_template import get_pod_spec, list_config_references
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import BadInput, Forbidden, NotFound, NotServed

_WHOLE_CLUSTER = ""
_DEFAULT_DOMAIN_LABELS = ["cluster", "local"]
_POD_RESOURCES = (
    "deployments.apps",
    "statefulsets.apps",
    "daemonsets.apps",
    "cronjobs.batch",
    "jobs.batch",
    "pods",
)


def concerns_node_access(preview: Preview, cluster: ClusterReads) -> bool:
    """Return whether the change writes, scales or configures something whose pods have access to their node."""
    subjects = [KubeObject(version) for pair in preview.versions for version in pair if version]
    subjects += [KubeObject(write.body) for write in preview.writes if isinstance(write, Create)]
    if any(map(list_node_access, subjects)):
        return True
    steering_objects = [
        subject for subject in subjects if subject.kind in ("ConfigMap", "HorizontalPodAutoscaler", "Pod")
    ]
    return any(
        _steers_workload(subject, workload) and list_node_access(workload)
        for namespace in {subject.namespace for subject in steering_objects}
        for workload in _iter_workloads(cluster, namespace)
        for subject in steering_objects
    )


def collect_addressed_namespaces(preview: Preview, cluster: ClusterReads) -> set[str]:
    """Return the namespaces of the Services and pods that the change's new values address.

    A node's address, and a name of the cluster whose namespace is not known, count as the whole cluster ('').
    """
    address_book = _AddressBook(cluster)
    namespaces: set[str] = set()
    for before, after in preview.versions:
        if not after:
            continue
        old_addresses = Counter(_iter_addresses("", read_content(before)) if before else ())
        new_addresses = Counter(_iter_addresses("", read_content(after))) - old_addresses
        for address in {address for _, address in new_addresses}:
            namespaces.update(address_book.iter_namespaces(address, KubeObject(after).namespace))
    return namespaces


def _iter_workloads(cluster: ClusterReads, namespace: str) -> Iterator[KubeObject]:
    for resource in _POD_RESOURCES:
        with suppress(NotServed):
            yield from cluster.list_objects(resource, namespace, limit=None).objects


def _steers_workload(subject: KubeObject, workload: KubeObject) -> bool:
    if subject.namespace != workload.namespace:
        return False
    if subject.kind == "Pod":  # Its replacement may come from a newer template.
        return subject.controller == (workload.kind, workload.name)
    if subject.kind == "HorizontalPodAutoscaler":
        target = subject.get_child("spec", "scaleTargetRef")
        return (target.get_text("kind"), target.get_text("name")) == (workload.kind, workload.name)
    pod_spec = workload.get_child("spec") if workload.kind == "Pod" else get_pod_spec(workload)
    return any(
        (reference.kind, reference.name) == (subject.kind, subject.name)
        for reference in list_config_references(pod_spec)
    )


def _iter_addresses(key: str, value: JsonValue) -> Iterator[tuple[str, str | IpAddress]]:
    """Yield each address in a document with its key. The key of a variable's value is the variable's name."""
    if isinstance(value, str):
        yield from ((key, address) for address in iter_possible_addresses(Setting(key, value, "")))
    elif isinstance(value, list):
        for entry in value:
            yield from _iter_addresses(key, entry)
    elif isinstance(value, dict):
        for child_key, child in value.items():
            yield from _iter_addresses(str(value.get("name")) if child_key == "value" else child_key, child)


@dataclass
class _AddressBook:
    """Looks up to which namespaces an address leads."""

    cluster: ClusterReads

    def iter_namespaces(
        self, address: str | IpAddress, own_namespace: str, aliases: tuple[str, ...] = ()
    ) -> Iterator[str]:
        """A Service of the type ExternalName counts with what it points to."""
        if not isinstance(address, str):
            yield from self._namespaces_by_ip.get(address, ())
            return
        # The name of an SRV record is that of its Service, after `_PORT._PROTOCOL`.
        labels = list(dropwhile(lambda label: label.startswith("_"), address.split(".")))
        yield from self._iter_named_namespaces(labels, own_namespace)
        if address in aliases:
            return
        for service in iter_service_candidates(".".join(labels), own_namespace):
            target = Setting("host", self._read_external_name(service), "")
            for target_address in iter_possible_addresses(target):
                yield from self.iter_namespaces(target_address, own_namespace, (*aliases, address))

    def _iter_named_namespaces(self, labels: list[str], own_namespace: str) -> Iterator[str]:
        """The cluster's domain can be any, so only the labels `svc` and `pod` mark a full name."""
        if "svc" in labels[2:]:
            yield labels[labels.index("svc", 2) - 1]
        elif "pod" in labels[2:] and self._has_namespace(labels[labels.index("pod", 2) - 1]):
            yield labels[labels.index("pod", 2) - 1]
        elif labels[:2] == ["", "svc"] or labels[-2:] == _DEFAULT_DOMAIN_LABELS:
            yield _WHOLE_CLUSTER  # Such as `db.$(NAMESPACE).svc`, where a variable holds the namespace.
        # Only its namespace tells `api.shop` and `api-0.api.shop` from `example.com`.
        elif len(labels) in (2, 3) and labels[-1] != own_namespace and self._has_namespace(labels[-1]):
            yield labels[-1]
        elif len(labels) > 3:  # A cloud gives its load balancers such long names.
            # Without the right to list all Services, the name is one more outside host, which we cannot judge.
            with suppress(Forbidden):
                yield from self._namespaces_by_balancer_name.get(".".join(labels), ())

    def _has_namespace(self, name: str) -> bool:
        if name:
            with suppress(BadInput, NotFound):
                self.cluster.get("namespaces", name)
                return True
        return False

    def _read_external_name(self, service: ObjectRef) -> str:
        if service.name and service.namespace:
            with suppress(BadInput, NotFound):
                alias = self.cluster.get("services", service.name, service.namespace)
                return alias.get_text("spec", "externalName").rstrip(".")
        return ""

    @cached_property
    def _services(self) -> tuple[KubeObject, ...]:
        return tuple(self.cluster.list_objects("services", limit=None).objects)

    @cached_property
    def _namespaces_by_balancer_name(self) -> dict[str, set[str]]:
        namespaces_by_name: dict[str, set[str]] = {}
        for service in self._services:
            for balancer in service.get_children("status", "loadBalancer", "ingress"):
                name = balancer.get_text("hostname").lower()
                namespaces_by_name.setdefault(name, set()).add(service.namespace)
        return namespaces_by_name

    @cached_property
    def _namespaces_by_ip(self) -> dict[IpAddress, set[str]]:
        """A field selector finds only a pod's first address, so all pods are listed."""
        owned_addresses: list[tuple[str, str]] = []
        for service in self._services:
            owned_addresses += [(text, service.namespace) for text in _list_service_ips(service)]
        for pod in self.cluster.list_objects("pods", limit=None).objects:
            owned_addresses += [(text, pod.namespace) for text in _list_status_ips(pod, "podIP")]
            # A node port leads to a Service of any namespace.
            owned_addresses += [(text, _WHOLE_CLUSTER) for text in _list_status_ips(pod, "hostIP")]
        namespaces_by_ip: dict[IpAddress, set[str]] = {}
        for text, namespace in owned_addresses:
            if address := parse_ip_address(text):
                namespaces_by_ip.setdefault(address, set()).add(namespace)
        return namespaces_by_ip


def _list_service_ips(service: KubeObject) -> list[str]:
    balancers = service.get_children("status", "loadBalancer", "ingress")
    return [
        service.get_text("spec", "clusterIP"),
        *service.get_string_list("spec", "clusterIPs"),
        *service.get_string_list("spec", "externalIPs"),
        *(balancer.get_text("ip") for balancer in balancers),
    ]


def _list_status_ips(pod: KubeObject, field: str) -> list[str]:
    dual_stack_entries = pod.get_children("status", f"{field}s")
    return [pod.get_text("status", field), *(entry.get_text("ip") for entry in dual_stack_entries)]

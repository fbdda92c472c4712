"""Finds the addresses in a workload's settings, and resolves host names and IP addresses to objects."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator

from interlock.core.clusters.addresses import IP_PATTERN, LOCAL_PREFIXES, Setting, iter_service_candidates
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref, cache_on_object
from interlock.core.clusters.pod_template import Reference, get_pod_spec, list_config_references
from interlock.core.errors import BadInput, Forbidden, NotServed
from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.dependencies.inventory import Inventory

HOST_KIND = "Host"
"""The kind of a node outside the cluster, such as a managed database."""
_MAX_IP_LOOKUPS = 8


ConfigMapFinder = Callable[[str, str], KubeObject | None]
"""Returns the ConfigMap with a namespace and a name, or None if it is not known."""


def iter_env_vars_and_args(spec: JsonView) -> Iterator[tuple[str, str]]:
    """Yield the name and value of each environment variable in a pod spec.

    Commands and arguments are yielded with an empty name.
    """
    for container in (*spec.get_children("initContainers"), *spec.get_children("containers")):
        for variable in container.get_children("env"):
            yield variable.get_text("name"), variable.get_text("value")
        for argument in (*container.get_string_list("command"), *container.get_string_list("args")):
            yield "", argument


def iter_workload_settings(workload: KubeObject, find_config_map: ConfigMapFinder) -> Iterator[Setting]:
    """Yield the settings of a workload, with those of the ConfigMaps that it uses. Secrets are not read."""
    yield from _list_own_settings(workload)
    for reference in _list_config_map_references(workload):
        config_map = find_config_map(workload.namespace, reference.name)
        for key, value in config_map.get_string_map("data").items() if config_map else ():
            if reference.key in ("", key):
                yield Setting(key, value, f"ConfigMap {reference.name}, {key}", reference.name)


@cache_on_object
def _list_own_settings(workload: KubeObject) -> tuple[Setting, ...]:
    variables = iter_env_vars_and_args(_get_spec_of_pods(workload))
    return tuple(Setting(key, value, key or "arguments") for key, value in variables if value)


@cache_on_object
def _list_config_map_references(workload: KubeObject) -> tuple[Reference, ...]:
    references = list_config_references(_get_spec_of_pods(workload))
    return tuple(reference for reference in references if reference.kind == "ConfigMap")


def _get_spec_of_pods(workload: KubeObject) -> JsonView:
    return workload.get_child("spec") if workload.kind == "Pod" else get_pod_spec(workload)


class AddressBook:
    """Resolves hosts to Services, pods' workloads or outside hosts."""

    def __init__(self, inventory: Inventory) -> None:
        self._inventory = inventory
        self._namespaces: frozenset[str] | None = None
        self._owners_by_ip: dict[str, ObjectRef | None] = {}
        self._lookup_count = 0

    @property
    def namespaces(self) -> frozenset[str]:
        """The names of the readable namespaces."""
        if self._namespaces is None:
            try:
                listing = self._inventory.cluster.list_metadata("namespaces")
                self._namespaces = frozenset(namespace.name for namespace in listing.objects)
            except Forbidden, NotServed:
                self._namespaces = frozenset()
        return self._namespaces

    def resolve_host(self, host: str, namespace: str, *, is_address: bool = True) -> ObjectRef | None:
        """Return what a pod in `namespace` reaches under this host name or IP address, or None."""
        if IP_PATTERN.fullmatch(host):
            return (self.resolve_ip(host) or ObjectRef(HOST_KIND, "", host)) if is_address else None
        labels = host.partition(".svc")[0].split(".")
        # Without the list of namespaces, only its form tells `db-0.db.data` from a name such as `ml.fraud.features`.
        has_host_form = is_address or ".svc" in host or len(labels) < 3 or labels[0][-1:].isdigit()
        for service in iter_service_candidates(host, namespace):
            may_exist = (
                service.namespace == namespace
                or (has_host_form and not self.namespaces)
                or service.namespace in self.namespaces
            )
            if may_exist and self._inventory.find_object("services", service.namespace, service.name):
                return service
        is_outside = is_address and len(labels) > 2 and ".svc" not in host and labels[-1].isalpha()
        return ObjectRef(HOST_KIND, "", host) if is_outside else None

    def resolve_ip(self, ip: str) -> ObjectRef | None:
        """Return the Service with this cluster IP, or the workload of the pod that has the address now."""
        self.look_up_ips([ip])
        return self._owners_by_ip.get(ip)

    def look_up_ips(self, ips: Iterable[str]) -> None:
        """Ask the cluster for the owners of the addresses that are not known yet, up to `_MAX_IP_LOOKUPS` in all."""
        unknown_ips = [
            ip
            for ip in dict.fromkeys(ips)
            if ip not in self._owners_by_ip and not ip.startswith(LOCAL_PREFIXES)
        ]
        unknown_ips = unknown_ips[: _MAX_IP_LOOKUPS - self._lookup_count]
        self._lookup_count += len(unknown_ips)
        self._owners_by_ip.update((ip, self._look_up_pod_owner(ip)) for ip in unknown_ips)
        if other_ips := {ip for ip in unknown_ips if self._owners_by_ip[ip] is None}:
            services = self._inventory.search_cluster(
                "services", lambda service: _get_cluster_ip(service) in other_ips
            )
            self._owners_by_ip.update((_get_cluster_ip(service), build_ref(service)) for service in services)

    def add_pod_addresses(self, namespace: str) -> None:
        """Learn the addresses of a namespace's pods and Services, so that resolving them needs no request."""
        for service in self._inventory.list_objects("services", namespace):
            self._owners_by_ip[_get_cluster_ip(service)] = build_ref(service)
        for pod in self._inventory.list_objects("pods", namespace):
            if _has_own_address(pod):
                self._owners_by_ip[pod.get_text("status", "podIP")] = self._inventory.find_pod_owner(pod)

    def annotate_ips(self, text: str, writer: ObjectRef) -> str:
        """Add the owner's name after the first occurrence of each IP address, unless `writer` owns it."""
        annotated_ips = set[str]()

        def annotate_ip(match: re.Match[str]) -> str:
            ip = match[1]
            owner = None if ip in annotated_ips or ip.startswith(LOCAL_PREFIXES) else self.resolve_ip(ip)
            annotated_ips.add(ip)
            return f"{match[0]} ({format_node(owner)})" if owner and owner != writer else match[0]

        return re.sub(rf"({IP_PATTERN.pattern})(?::\d{{1,5}})?", annotate_ip, text)

    def _look_up_pod_owner(self, ip: str) -> ObjectRef | None:
        try:
            pods = self._inventory.cluster.list_objects("pods", field_selector=f"status.podIP={ip}").objects
        except BadInput, Forbidden, NotServed:
            return None
        matching_pods = [
            pod for pod in pods if _has_own_address(pod) and pod.get_text("status", "podIP") == ip
        ]
        # A finished pod keeps its address in its status, although another pod may have it by now.
        matching_pods.sort(key=lambda pod: pod.get_text("status", "phase") != "Running")
        return self._inventory.find_pod_owner(matching_pods[0]) if matching_pods else None


def format_node(ref: ObjectRef) -> str:
    """Format a node of the map, such as `Service data/postgres`, `shop/api` or `db.example.com`."""
    if ref.kind == HOST_KIND:
        return ref.name
    return f"{ref.namespace}/{ref.name}" if ref.kind == "Deployment" else str(ref)


def _get_cluster_ip(service: KubeObject) -> str:
    return service.get_text("spec", "clusterIP")


def _has_own_address(pod: KubeObject) -> bool:
    return bool(pod.get_text("status", "podIP")) and not pod.get_bool("spec", "hostNetwork")

"""Finds the objects that would be affected if an object were deleted or restarted.

These are the objects that route to it, scale it, refer to it, read it or run on it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence, Set

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref, get_scale_target
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.relations import UNREAD_RELATION, Dependant
from interlock.core.clusters.rules.ingresses import list_service_routes
from interlock.core.clusters.selectors import matches_label_selector
from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.diagnose.inputs.names import infer_pod_workload
from interlock.tools.analysis.relations.callers import count_callers_in_other_namespaces, find_service_callers
from interlock.tools.analysis.relations.namespace_context import NamespaceContext, build_namespace_context
from interlock.tools.sources.kubernetes.object_usage import (
    OTHER_SECRET_USERS,
    POD_TEMPLATE_KINDS,
    describe_object_usage,
    has_listed_owner,
)

MAX_DEPENDANTS = 40
"""Maximum number of dependants that are named. The rest are only counted."""
_SERVICE_NAME_LABEL = "kubernetes.io/service-name"
_HTTP_ROUTES_KIND = "httproutes.gateway.networking.k8s.io"


def find_dependants(reads: ClusterReads, subject: KubeObject) -> Sequence[Dependant]:
    """Return the dependants of a Kubernetes object, or nothing if its kind is not in `_FINDERS_BY_KIND`.

    After `MAX_DEPENDANTS` entries, one last entry counts the rest.
    """
    finder = _FINDERS_BY_KIND.get(subject.kind)
    dependants = tuple(dict.fromkeys(finder(reads, subject))) if finder else ()
    if len(dependants) <= MAX_DEPENDANTS:
        return dependants
    return (
        *dependants[:MAX_DEPENDANTS],
        Dependant(f"{len(dependants) - MAX_DEPENDANTS} more", "are not named here"),
    )


def _find_workload_dependants(reads: ClusterReads, subject: KubeObject) -> Iterator[Dependant]:
    context = build_namespace_context(reads, subject.namespace)
    subject_ref = build_ref(subject)
    workload = context.resolve_owning_workload(subject_ref)
    label_sets = _collect_pod_label_sets(context, subject, workload)
    services = _find_selecting_services(context, subject_ref, workload) | (
        address_services := _find_services_targeting_pod_ips(context, subject_ref, workload)
    )
    for service in sorted(services):
        relation = "has the addresses of its pods" if service in address_services else "selects its pods"
        yield Dependant(str(service), relation)
    for budget in context.list_objects("poddisruptionbudgets"):
        if any(
            matches_label_selector(budget.get_child("spec", "selector"), pod_labels)
            for pod_labels in label_sets
        ):
            yield Dependant(str(budget), "limits its disruptions")
    for scaler in context.list_objects("horizontalpodautoscalers"):
        if get_scale_target(scaler) == workload:
            yield Dependant(str(scaler), "scales it")
    yield from _find_service_routes_and_callers(reads, context, services, frozenset({subject_ref, workload}))
    yield from _describe_unserved_kinds(context)


def _find_service_dependants(reads: ClusterReads, subject: KubeObject) -> Iterator[Dependant]:
    context = build_namespace_context(reads, subject.namespace)
    service = build_ref(subject)
    yield from _find_service_routes_and_callers(
        reads, context, frozenset({service}), frozenset(context.list_service_workloads(service))
    )
    yield from _describe_unserved_kinds(context)


def _find_service_routes_and_callers(
    reads: ClusterReads,
    context: NamespaceContext,
    services: Set[ObjectRef],
    backing_workloads: Set[ObjectRef],
) -> Iterator[Dependant]:
    services_by_name = {service.name: service for service in services}
    for ingress in context.list_objects("ingresses") if services_by_name else ():
        yield from _describe_routes_to_services(
            ingress, _group_ingress_hosts_by_service(ingress), services_by_name
        )
    for route in context.list_optional_resources(_HTTP_ROUTES_KIND) if services_by_name else ():
        hosts = route.get_string_list("spec", "hostnames") or ["every host"]
        backends = [
            backend
            for rule in route.get_children("spec", "rules")
            for backend in rule.get_children("backendRefs")
        ]
        yield from _describe_routes_to_services(
            route,
            {
                backend.get_text("name"): hosts
                for backend in backends
                if _is_service_in_route_namespace(backend, route)
            },
            services_by_name,
        )
    yield from find_service_callers(context, services, backing_workloads)
    yield from count_callers_in_other_namespaces(reads, context.namespaces[0], services)


def _describe_routes_to_services(
    route: KubeObject, hosts_by_service: Mapping[str, Sequence[str]], services: Mapping[str, ObjectRef]
) -> Iterator[Dependant]:
    for name in sorted(hosts_by_service.keys() & services.keys()):
        yield Dependant(
            str(route), f"routes {', '.join(dict.fromkeys(hosts_by_service[name]))} to {services[name]}"
        )


def _is_service_in_route_namespace(backend: JsonView, route: KubeObject) -> bool:
    return backend.get_text("kind") in {"", "Service"} and backend.get_text("namespace") in {
        "",
        route.namespace,
    }


def _group_ingress_hosts_by_service(ingress: KubeObject) -> dict[str, list[str]]:
    """Return the hosts that an Ingress routes to each Service, by Service name."""
    hosts: dict[str, list[str]] = {}
    for route in list_service_routes(ingress):
        host = "what no rule names" if route.is_default else route.host or "every host"
        hosts.setdefault(route.service, []).append(host)
    return hosts


def _find_selecting_services(
    context: NamespaceContext, subject_ref: ObjectRef, workload: ObjectRef
) -> frozenset[ObjectRef]:
    """Return the Services that select a pod.

    For a workload, return the Services that select its current or future pods.
    """
    if subject_ref.kind == "Pod":
        return frozenset(
            service
            for service in context.services
            if any(pod.ref == subject_ref for pod in context.list_service_pods(service))
        )
    return frozenset(
        service for service in context.services if workload in context.list_service_workloads(service)
    )


def _find_services_targeting_pod_ips(
    context: NamespaceContext, subject_ref: ObjectRef, workload: ObjectRef
) -> frozenset[ObjectRef]:
    """Return the Services without a selector whose manually written endpoints point to the object's pods.

    If `subject_ref` is a pod, only its own IP address counts. Otherwise those of all pods of `workload` do.
    """
    selectorless_services = {
        service_ref
        for service_ref, service_object in context.services.items()
        if not service_object.get_string_map("spec", "selector")
    }
    pods = [
        pod
        for pod in context.list_workload_pods(workload)
        if subject_ref.kind != "Pod" or pod.ref == subject_ref
    ]
    pod_ips = {pod.raw.get_text("status", "podIP") for pod in pods} - {""}
    if not selectorless_services or not pod_ips:
        return frozenset()
    return frozenset(
        service
        for service in selectorless_services
        if pod_ips & _collect_service_endpoint_ips(context, service)
    )


def _collect_service_endpoint_ips(context: NamespaceContext, service: ObjectRef) -> set[str]:
    slices = [
        endpoint_slice
        for endpoint_slice in context.list_objects("endpointslices")
        if endpoint_slice.labels.get(_SERVICE_NAME_LABEL) == service.name
    ]
    slice_addresses = {
        address
        for endpoint_slice in slices
        for endpoint in endpoint_slice.get_children("endpoints")
        for address in endpoint.get_string_list("addresses")
    }
    endpoints_object = (context.get_objects_by_name("endpoints", service.namespace) or {}).get(service.name)
    subsets = endpoints_object.get_children("subsets") if endpoints_object else []
    return slice_addresses | {
        address.get_text("ip") for subset in subsets for address in subset.get_children("addresses")
    }


def _collect_pod_label_sets(
    context: NamespaceContext, subject: KubeObject, workload: ObjectRef
) -> list[dict[str, str]]:
    if subject.kind == "Pod":
        return [subject.labels]
    template = subject.get_string_map("spec", "template", "metadata", "labels")
    return [
        *(pod.raw.labels for pod in context.list_workload_pods(workload)),
        *([template] if template else []),
    ]


def _describe_unserved_kinds(context: NamespaceContext) -> Iterator[Dependant]:
    for kind in context.unserved_kinds:
        yield Dependant(kind, UNREAD_RELATION)


def _find_config_dependants(reads: ClusterReads, subject: KubeObject) -> Iterator[Dependant]:
    """Yield the objects that use a ConfigMap, Secret, PersistentVolumeClaim or ServiceAccount.

    An object is skipped if its owner uses it too. Kinds that the server does not serve are yielded last, as
    notes.
    """
    context = build_namespace_context(reads, subject.namespace)
    using_objects: set[tuple[str, str]] = set()
    for kind in (*POD_TEMPLATE_KINDS, "pods", *(OTHER_SECRET_USERS if subject.kind == "Secret" else ())):
        is_optional = kind.startswith(("gateways", "serviceaccounts"))
        for candidate in context.list_optional_resources(kind) if is_optional else context.list_objects(kind):
            usage = describe_object_usage(candidate, subject.kind, subject.name)
            if usage and not has_listed_owner(candidate, using_objects):
                yield Dependant(str(candidate), f"uses it {usage}")
            using_objects |= {(candidate.kind, candidate.name)} if usage else set()
    yield from _describe_unserved_kinds(context)


def _find_node_dependants(reads: ClusterReads, subject: KubeObject) -> Iterator[Dependant]:
    """Yield the workloads that have pods on a node.

    DaemonSets are skipped, because their pods stay on the node.
    """
    node_pods = reads.list_objects("pods", field_selector=f"spec.nodeName={subject.name}").objects
    pod_counts = Counter(
        workload for pod in node_pods if (workload := infer_pod_workload(pod)).kind != "DaemonSet"
    )
    for workload, pod_count in sorted(pod_counts.items()):
        yield Dependant(str(workload), f"runs {pod_count} pod{'s' if pod_count > 1 else ''} on it")


def _find_autoscaler_target(reads: ClusterReads, subject: KubeObject) -> Iterator[Dependant]:
    yield Dependant(str(get_scale_target(subject)), "is scaled by it")


def _list_argocd_managed_objects(reads: ClusterReads, subject: KubeObject) -> Iterator[Dependant]:
    for resource in subject.get_children("status", "resources"):
        yield Dependant(
            str(
                ObjectRef(
                    resource.get_text("kind"), resource.get_text("namespace"), resource.get_text("name")
                )
            ),
            "is kept by it",
        )


def _list_flux_managed_objects(reads: ClusterReads, subject: KubeObject) -> Iterator[Dependant]:
    """Yield the objects that a Flux Kustomization applied.

    Inventory ids have the form `namespace_name_group_kind`.
    """
    for inventory_entry in subject.get_children("status", "inventory", "entries"):
        id_prefix, _, kind = inventory_entry.get_text("id").rpartition("_")
        namespace, _, name = id_prefix.rpartition("_")[0].partition("_")
        yield Dependant(str(ObjectRef(kind, namespace, name)), "is kept by it")


_FINDERS_BY_KIND: Mapping[str, Callable[[ClusterReads, KubeObject], Iterator[Dependant]]] = {
    **dict.fromkeys(
        ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "CronJob", "Pod"),
        _find_workload_dependants,
    ),
    **dict.fromkeys(
        ("ConfigMap", "Secret", "PersistentVolumeClaim", "ServiceAccount"), _find_config_dependants
    ),
    "Service": _find_service_dependants,
    "Node": _find_node_dependants,
    "HorizontalPodAutoscaler": _find_autoscaler_target,
    "Application": _list_argocd_managed_objects,
    "Kustomization": _list_flux_managed_objects,
}

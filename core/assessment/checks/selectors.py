"""Finds selectors that would match no pod, Services that would miss their pods' ports, and routes in conflict."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.assessment.checks.objects import PROBES, get_probe_port
from interlock.core.assessment.cluster import (
    POD_OWNER_KINDS,
    ClusterChange,
    ClusterState,
    Harm,
    get_pod_labels,
    list_containers,
)
from interlock.core.assessment.validity.faults import is_filled_in_later
from interlock.core.clusters.objects import KubeObject, ObjectRef, get_owning_workload_name
from interlock.core.clusters.pod_template import get_pod_spec, map_container_ports
from interlock.core.clusters.rules.ingresses import list_rule_routes
from interlock.core.clusters.selectors import format_label_selector, matches_label_selector
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.placeholders import is_known

_SELECTING_KINDS = ("Service", "PodDisruptionBudget", "NetworkPolicy")


def check_selectors(change: ClusterChange) -> Iterator[Harm]:
    yield from _iter_empty_selectors(change)
    for harm in change.iter_new_harms(_iter_wrong_ports, "Service", *POD_OWNER_KINDS):
        # A port may be open without being declared.
        is_doubtful = harm.key.isdigit() and not _loses_declared_target(change, harm.subject)
        yield replace(harm, level="note") if is_doubtful else harm
    yield from change.iter_new_harms(_iter_route_conflicts, "Ingress")


def _iter_empty_selectors(change: ClusterChange) -> Iterator[Harm]:
    owners = {ref: after for ref, _, after in change.iter_versions(*_SELECTING_KINDS) if after}
    for ref, before, after in change.iter_versions(*POD_OWNER_KINDS):
        if before and get_pod_labels(before) != get_pod_labels(after):
            for kind in _SELECTING_KINDS if after else ("Service",):
                owners.update(change.after.list_objects(kind, ref.namespace))
    for ref, owner in owners.items():
        selector = _get_selector(owner)
        if not any(selector.raw.values()) or _can_select_pod(change, change.after, owner):
            continue
        old_owner = change.before.find_object(ref)
        had_pods = bool(old_owner and _can_select_pod(change, change.before, old_owner))
        if old_owner and not had_pods and _get_selector(old_owner) == selector:
            continue
        are_pods_known = change.live.list_objects("Pod", ref.namespace) is not None
        text = f"its selector {format_label_selector(selector)} would match no pod"
        if are_pods_known:
            yield Harm("selects-nothing", ref, text, level="stop" if ref.kind == "Service" else "review")
        elif had_pods:
            yield Harm("selects-nothing", ref, f"{text} of the known workloads", level="review")


def _get_selector(owner: KubeObject) -> JsonView:
    if owner.kind == "Service":
        return JsonView({"matchLabels": owner.get_value("spec", "selector")})
    return owner.get_child("spec", "selector") or owner.get_child("spec", "podSelector")


def _can_select_pod(change: ClusterChange, state: ClusterState, owner: KubeObject) -> bool:
    selector = _get_selector(owner)
    for ref, workload in state.list_workloads(owner.namespace).items():
        labels = get_pod_labels(workload)
        if matches_label_selector(selector, labels):
            return True
        assumed_labels = {
            key: value
            for key, value in selector.get_string_map("matchLabels").items()
            if not is_known(labels.get(key))
        }
        if matches_label_selector(selector, labels | assumed_labels):
            change.live.gaps.append(f"the labels of {ref} are unknown before deployment")
            return True
    return any(
        matches_label_selector(selector, labels)
        for labels in _iter_pod_labels(change, state, owner.namespace)
    )


def _iter_pod_labels(change: ClusterChange, state: ClusterState, namespace: str) -> Iterator[dict[str, str]]:
    """Yield the labels that today's pods would have. Those that a controller added stay."""
    changed_refs = {
        ref.name: ref for ref, _, _ in change.iter_versions(*POD_OWNER_KINDS) if ref.namespace == namespace
    }
    for pod in (change.live.list_objects("Pod", namespace) or {}).values():
        ref = changed_refs.get(get_owning_workload_name(pod))
        if ref is None:
            yield pod.labels
        elif workload := state.find_object(ref):
            template_labels = get_pod_labels(change.live.find_object(ref) or workload)
            added_labels = {key: value for key, value in pod.labels.items() if key not in template_labels}
            yield added_labels | get_pod_labels(workload)


def _iter_wrong_ports(state: ClusterState, namespace: str) -> Iterator[Harm]:
    for ref, service in state.list_objects("Service", namespace).items():
        backends = state.select_backends(service)
        containers = [entry for backend in backends for entry in list_containers(backend)]
        declared_ports = map_container_ports(containers)
        for port in service.get_children("spec", "ports") if containers else ():
            target = port.get_text("targetPort") or port.get_text("port")
            if target in declared_ports or is_filled_in_later(target):
                continue
            if target.isdigit() and any(_can_listen_undeclared(backend, target) for backend in backends):
                continue
            text = f"sends to port {target}, but its pods declare {', '.join(declared_ports) or 'none'}"
            yield Harm("wrong-port", ref, text, target, "review" if target.isdigit() else "stop")


def _can_listen_undeclared(workload: KubeObject, number: str) -> bool:
    """Return whether a container without declared ports is the main one, or has a probe on that port."""
    for index, container in enumerate(get_pod_spec(workload).get_children("containers")):
        probed_ports = [get_probe_port(container, probe) for probe in PROBES]
        if not container.get_children("ports") and (index == 0 or number in probed_ports):
            return True
    return False


def _loses_declared_target(change: ClusterChange, ref: ObjectRef) -> bool:
    return _count_declared_targets(change.after, ref) < _count_declared_targets(change.before, ref)


def _count_declared_targets(state: ClusterState, ref: ObjectRef) -> int:
    service = state.find_object(ref) or state.rendered.get(ref, KubeObject({}))
    containers = [entry for backend in state.select_backends(service) for entry in list_containers(backend)]
    declared_ports = map_container_ports(containers)
    ports = service.get_children("spec", "ports")
    return sum((port.get_text("targetPort") or port.get_text("port")) in declared_ports for port in ports)


def _iter_route_conflicts(state: ClusterState, namespace: str) -> Iterator[Harm]:
    owners_by_route: dict[tuple[str, str], set[ObjectRef]] = {}
    for ref, ingress in state.list_objects("Ingress", "").items():
        if any(name.endswith("/canary") for name in ingress.annotations):
            continue
        ingress_class = ingress.get_text("spec", "ingressClassName")
        for rule in list_rule_routes(ingress):
            if rule.host:
                owners_by_route.setdefault((ingress_class, rule.host + rule.path), set()).add(ref)
    for (_, route), owners in owners_by_route.items():
        for ref in sorted(owners & state.changed_refs):
            if ref.namespace == namespace and len(owners) > 1:
                yield Harm(
                    "route-conflict", ref, f"{min(owners - {ref})} also serves {route}", route, "review"
                )

"""Finds pods that fit no node, and numbers of replicas that would stop scaling or draining."""

from __future__ import annotations

import math
from collections.abc import Iterator

from interlock.core.assessment.checks.resources import compute_admitted_amount, format_amount, get_amount
from interlock.core.assessment.cluster import (
    POD_OWNER_KINDS,
    ClusterChange,
    ClusterState,
    Harm,
    get_pod_labels,
    list_containers,
    name_object,
)
from interlock.core.clusters.objects import KubeObject, get_scale_target
from interlock.core.clusters.pod_template import (
    get_pod_spec,
    list_claim_names,
)
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.clusters.rules.placement import (
    REQUIRED_NODE_AFFINITY_PATH,
    find_untolerated_taint,
    is_node_selected,
)
from interlock.core.clusters.selectors import matches_label_selector

_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_MIN_KEPT_SHARE = 0.75
"""An autoscaler runs what the load needs, with some headroom. A limit below this share of it is an overload."""
_SCALING_KINDS = ("HorizontalPodAutoscaler", "Deployment", "StatefulSet")


def check_scheduling(change: ClusterChange) -> Iterator[Harm]:
    for ref, before, after in change.iter_versions(*POD_OWNER_KINDS):
        if not after or _list_scheduling_inputs(before) == _list_scheduling_inputs(after):
            continue
        obstacle = _describe_obstacle(change.after, after)
        if obstacle and not (before and _describe_obstacle(change.before, before)):
            yield Harm("unschedulable", ref, obstacle, level="review")  # an autoscaler may add other nodes
        elif before and _restricts_nodes(before, after) and not change.after.list_objects("Node", ""):
            sentence = f"Lets {name_object(ref)} run only on nodes with certain labels, and no node was checked for them."
            yield Harm("unschedulable", ref, sentence, "nodes", "note")


def _restricts_nodes(before: KubeObject, after: KubeObject) -> bool:
    old_spec = get_pod_spec(before)
    new_spec = get_pod_spec(after)
    new_labels = (
        new_spec.get_string_map("nodeSelector").items() - old_spec.get_string_map("nodeSelector").items()
    )
    old_affinity = old_spec.get_value(*REQUIRED_NODE_AFFINITY_PATH)
    return bool(new_labels) or new_spec.get_value(*REQUIRED_NODE_AFFINITY_PATH) not in (None, old_affinity)


def _list_scheduling_inputs(workload: KubeObject) -> list[object]:
    return [
        workload.get_value("spec", "replicas"),
        *map(get_pod_spec(workload).get_value, ("nodeSelector", "affinity", "tolerations")),
        *(container.get_value("resources") for container in list_containers(workload)),
    ]


def _describe_obstacle(state: ClusterState, workload: KubeObject) -> str:
    spec = get_pod_spec(workload)
    nodes = list(state.list_objects("Node", "").values())
    if not nodes:
        return ""
    nodes = [node for node in nodes if is_node_selected(spec, node)]
    if not nodes:
        return "no node has the labels that its pods require"
    nodes = [node for node in nodes if not find_untolerated_taint(spec, node, ignores_conditions=True)]
    if not nodes:
        return "every matching node has a taint that its pods do not tolerate"
    for resource in ("cpu", "memory"):
        request = compute_admitted_amount(state, workload, f"requests.{resource}")
        nodes = [
            node
            for node in nodes
            if request <= (parse_quantity(node.get_value("status", "allocatable", resource)) or request)
        ]
        if not nodes:
            return f"a pod requests {format_amount(request, resource)} of {resource}, more than any matching node has"
    for term in spec.get_children("affinity", "podAntiAffinity", _REQUIRED):
        key = term.get_text("topologyKey")
        domain_count = len({node.labels.get(key, node.name) for node in nodes})
        is_own_term = matches_label_selector(term.get_child("labelSelector"), get_pod_labels(workload))
        if is_own_term and state.count_replicas(workload) > domain_count:
            return f"each replica needs its own {key}, and there are only {domain_count}"
    return ""


def check_scaling(change: ClusterChange) -> Iterator[Harm]:
    yield from change.iter_new_harms(_iter_blocked_drains, "PodDisruptionBudget", *_SCALING_KINDS)
    yield from change.iter_new_harms(_iter_autoscaler_faults, *_SCALING_KINDS)
    yield from change.iter_new_harms(_iter_shared_claims, *_SCALING_KINDS)


def _iter_blocked_drains(state: ClusterState, namespace: str) -> Iterator[Harm]:
    for ref, budget in state.list_objects("PodDisruptionBudget", namespace).items():
        pod_count = sum(
            state.count_replicas(workload)
            for workload in state.list_workloads(namespace).values()
            if matches_label_selector(budget.get_child("spec", "selector"), get_pod_labels(workload))
        )
        minimum = budget.get_text("spec", "minAvailable")
        required_count = parse_quantity(minimum.removesuffix("%")) or 0
        if minimum.endswith("%"):
            required_count = math.ceil(required_count * pod_count / 100)
        if pod_count and (
            required_count >= pod_count or budget.get_text("spec", "maxUnavailable") in ("0", "0%")
        ):
            text = f"would allow no eviction at a replica count of {pod_count}, which blocks node drains"
            yield Harm("drain-blocked", ref, text, level="review")


def _iter_autoscaler_faults(state: ClusterState, namespace: str) -> Iterator[Harm]:
    for ref, autoscaler in state.list_objects("HorizontalPodAutoscaler", namespace).items():
        maximum = autoscaler.get_int("spec", "maxReplicas") or 0
        live_autoscaler = state.live.find_object(ref) or autoscaler
        current_count = live_autoscaler.get_int("status", "currentReplicas") or 0
        if 0 < maximum < (autoscaler.get_int("spec", "minReplicas") or 1):
            yield Harm("invalid", ref, "minReplicas is above maxReplicas")
        elif 0 < maximum < current_count * _MIN_KEPT_SHARE:
            text = f"Ends {current_count - maximum} of the {current_count} pods that {name_object(ref)} runs for today's load."
            yield Harm("capacity", ref, text, str(maximum), "review")
        workload = state.list_workloads(namespace).get(get_scale_target(autoscaler), KubeObject({}))
        for metric in autoscaler.get_children("spec", "metrics"):
            name = f"requests.{metric.get_text('resource', 'name')}"
            containers = get_pod_spec(workload).get_children("containers")
            has_requests = all(get_amount(state, namespace, container, name) for container in containers)
            if metric.get_text("resource", "target", "type") == "Utilization" and not has_requests:
                yield Harm(
                    "capacity", ref, f"cannot scale, because a container sets no {name}", name, "review"
                )


def _iter_shared_claims(state: ClusterState, namespace: str) -> Iterator[Harm]:
    for ref, workload in state.list_workloads(namespace).items():
        names = list_claim_names(get_pod_spec(workload))
        if not names or state.count_replicas(workload) <= 1:
            continue
        for claim_ref, claim in state.list_objects("PersistentVolumeClaim", namespace).items():
            modes = claim.get_string_list("spec", "accessModes")
            if claim.name in names and modes in (["ReadWriteOnce"], ["ReadWriteOncePod"]):
                text = f"several replicas share {claim_ref}, which is {modes[0]}"
                yield Harm("unschedulable", ref, text, claim.name, "review")

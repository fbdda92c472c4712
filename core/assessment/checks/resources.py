"""Compares requests and limits with quotas and LimitRanges."""

from __future__ import annotations

from collections.abc import Iterator
from decimal import Decimal
from functools import partial

from interlock.core.assessment.cluster import (
    POD_OWNER_KINDS,
    ClusterChange,
    ClusterState,
    Harm,
    get_claim_size,
    list_containers,
)
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.pod_template import get_pod_spec
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.clusters.rules.pod_resources import get_container_amount, sum_pod_amount
from interlock.core.formats.json_view import JsonView

_ZERO = Decimal(0)
_COUNTED_KINDS = {
    "services": "Service", "configmaps": "ConfigMap", "secrets": "Secret", "cronjobs.batch": "CronJob",
    "persistentvolumeclaims": "PersistentVolumeClaim", "deployments.apps": "Deployment", "statefulsets.apps": "StatefulSet",
}  # fmt: skip
_COUNTED_SERVICE_TYPES = {"services.loadbalancers": "LoadBalancer", "services.nodeports": "NodePort"}


def format_amount(amount: Decimal, resource: str) -> str:
    if resource.endswith(("memory", "storage")):
        return f"{amount / 2**20:.0f}Mi" if amount % 2**30 else f"{amount / 2**30:.0f}Gi"
    return f"{float(amount):.4g}"


def get_amount(state: ClusterState, namespace: str, container: JsonView, name: str) -> Decimal:
    """Return an amount such as `requests.cpu` with the API server's defaults, or 0 if there is none."""
    amount = get_container_amount(container, name) or _find_default_amount(state, namespace, name)
    return parse_quantity(amount) or _ZERO


def compute_admitted_amount(state: ClusterState, workload: KubeObject, name: str) -> Decimal:
    """Return the amount of one pod after LimitRanges have filled in their defaults."""
    find_default = partial(_find_default_amount, state, workload.namespace, name)
    return sum_pod_amount(get_pod_spec(workload), name, find_default)


def _find_default_amount(state: ClusterState, namespace: str, name: str) -> str:
    section, _, resource = name.partition(".")
    for _, bounds in _iter_container_bounds(state, namespace):
        for source in ("defaultRequest", "default") if section == "requests" else ("default",):
            if amount := parse_quantity(bounds.get_value(source, resource)):
                return str(amount)
    return ""


def check_quotas(change: ClusterChange) -> Iterator[Harm]:
    kinds = ("ResourceQuota", "HorizontalPodAutoscaler", *POD_OWNER_KINDS, *_COUNTED_KINDS.values())
    for namespace in change.list_namespaces(*kinds):
        for ref, quota in change.after.list_objects("ResourceQuota", namespace).items():
            if quota.get_value("spec", "scopes") or quota.get_value("spec", "scopeSelector"):
                change.live.gaps.append(f"{ref}, which has scopes")
            else:
                yield from _iter_quota_excess(change, ref, quota)


def _iter_quota_excess(change: ClusterChange, ref: ObjectRef, quota: KubeObject) -> Iterator[Harm]:
    live_state = ClusterState(change.live, {}, frozenset())
    live_quota = change.live.find_object(ref) or quota
    old_quota = change.before.find_object(ref) or KubeObject({})
    for name, value in quota.get_child("spec", "hard").raw.items():
        limit = parse_quantity(value)
        old_limit = parse_quantity(old_quota.get_value("spec", "hard", name))
        total = _sum_demand(change.after, ref.namespace, name)
        has_grown = total > _sum_demand(change.before, ref.namespace, name)
        if limit is None or (not has_grown and old_limit is not None and limit >= old_limit):
            continue
        if (use := parse_quantity(live_quota.get_value("status", "used", name))) is not None:
            total += use - _sum_demand(live_state, ref.namespace, name)
        if total > limit:
            yield Harm(
                "quota", ref, f"{name} would be {format_amount(total, name)}, above the quota of {value}"
            )


def _sum_demand(state: ClusterState, namespace: str, name: str) -> Decimal:
    name = name.removeprefix("count/")
    if name in _COUNTED_KINDS:
        return Decimal(len(state.list_objects(_COUNTED_KINDS[name], namespace)))
    if name in _COUNTED_SERVICE_TYPES:
        services = state.list_objects("Service", namespace).values()
        return Decimal(
            sum(entry.get_text("spec", "type") == _COUNTED_SERVICE_TYPES[name] for entry in services)
        )
    if name in ("cpu", "memory", "ephemeral-storage"):
        name = f"requests.{name}"
    total = _ZERO
    if name == "requests.storage":
        total += sum(map(get_claim_size, state.list_objects("PersistentVolumeClaim", namespace).values()))
    elif not name.startswith(("pods", "requests.", "limits.")):
        state.live.gaps.append(f"the quota {name} in {namespace}")
        return total
    for workload in state.list_workloads(namespace).values():
        if name == "pods":
            amount = Decimal(1)
        elif name == "requests.storage":
            amount = sum(map(get_claim_size, workload.get_children("spec", "volumeClaimTemplates")), _ZERO)
        else:
            amount = compute_admitted_amount(state, workload, name)
        total += amount * state.count_replicas(workload)
    return total


def check_limit_ranges(change: ClusterChange) -> Iterator[Harm]:
    return change.iter_new_harms(_iter_refused_containers, "LimitRange", "ResourceQuota", *POD_OWNER_KINDS)


def _iter_container_bounds(state: ClusterState, namespace: str) -> Iterator[tuple[ObjectRef, JsonView]]:
    for ref, limit_range in state.list_objects("LimitRange", namespace).items():
        for bounds in limit_range.get_children("spec", "limits"):
            if bounds.get_text("type") == "Container":
                yield ref, bounds


def _iter_refused_containers(state: ClusterState, namespace: str) -> Iterator[Harm]:
    for ref, workload in state.list_workloads(namespace).items():
        for container in list_containers(workload):
            for resource in ("cpu", "memory"):
                yield from _iter_refused_amounts(state, ref, container, resource)


def _iter_refused_amounts(
    state: ClusterState, ref: ObjectRef, container: JsonView, resource: str
) -> Iterator[Harm]:
    names = (f"requests.{resource}", f"limits.{resource}")
    request, limit = (get_amount(state, ref.namespace, container, name) for name in names)
    owner = f"container {container.get_text('name')}"
    if 0 < limit < request:
        yield Harm("invalid", ref, f"{owner} requests more {resource} than its limit", owner + resource)
    for name, amount in zip(names, (request, limit), strict=True):
        for range_ref, bounds in _iter_container_bounds(state, ref.namespace):
            minimum = parse_quantity(bounds.get_value("min", resource)) or amount
            maximum = parse_quantity(bounds.get_value("max", resource)) or amount
            if amount and not minimum <= amount <= maximum:
                bound = "max" if amount > maximum else "min"
                text = f"{name} of {owner} is beyond the {bound} of {bounds.get_text(bound, resource)} in {range_ref}"
                yield Harm("limit-range", ref, text, owner + name)
        if amount or state.live.list_objects("LimitRange", ref.namespace) is None:
            continue
        for quota_ref, quota in state.list_objects("ResourceQuota", ref.namespace).items():
            if quota.get_value("spec", "hard", name) and quota.get_child("spec").raw.keys() == {"hard"}:
                yield Harm("quota", ref, f"{owner} sets no {name}, which {quota_ref} requires", owner + name)

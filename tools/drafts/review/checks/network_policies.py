"""Decides whether NetworkPolicies block a connection. An address range or an unread namespace counts as allowed."""

from __future__ import annotations

from collections.abc import Mapping

from interlock.core.assessment.checks.network import is_isolating
from interlock.core.assessment.cluster import (
    ClusterState,
    get_pod_labels,
    list_containers,
    map_container_ports,
)
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.selectors import matches_label_selector
from interlock.core.formats.json_view import JsonView


def find_blocking_policy(
    state: ClusterState, caller: KubeObject, backend: KubeObject, port: str
) -> ObjectRef | None:
    port_numbers = map_container_ports(list_containers(backend))
    number = port_numbers.get(port, port)
    for direction, workload, peer in (("ingress", backend, caller), ("egress", caller, backend)):
        rules_by_policy = _map_rules(state, workload, direction)
        is_allowed = any(
            _allows_port(rule, number, port_numbers) and _allows_peer(state, rule, workload.namespace, peer)
            for rules in rules_by_policy.values()
            for rule in rules
        )
        if rules_by_policy and not is_allowed:
            return min(rules_by_policy.keys() & state.changed_refs or rules_by_policy.keys())
    return None


def _map_rules(state: ClusterState, workload: KubeObject, direction: str) -> dict[ObjectRef, list[JsonView]]:
    if state.live.list_objects("NetworkPolicy", workload.namespace) is None:
        return {}  # an unread policy could allow anything
    rules_by_policy = {}
    for ref, policy in state.list_objects("NetworkPolicy", workload.namespace).items():
        rules = policy.get_children("spec", direction)
        if is_isolating(policy, direction) and matches_label_selector(
            policy.get_child("spec", "podSelector"), get_pod_labels(workload)
        ):
            rules_by_policy[ref] = rules
    return rules_by_policy


def _allows_port(rule: JsonView, number: str, port_numbers: Mapping[str, str]) -> bool:
    entries = rule.get_children("ports")
    for entry in entries:
        name = entry.get_text("port")
        if not number.isdecimal() or port_numbers.get(name, name) in ("", number):
            return True
        if (entry.get_int("port") or 0) <= int(number) <= (entry.get_int("endPort") or 0):
            return True
    return not entries


def _allows_peer(state: ClusterState, rule: JsonView, policy_namespace: str, peer: KubeObject) -> bool:
    entries = rule.get_children("from") or rule.get_children("to")
    for entry in entries:
        is_in_scope = "ipBlock" in entry.raw or peer.namespace == policy_namespace
        if "namespaceSelector" in entry.raw:
            namespace = state.find_object(ObjectRef("Namespace", "", peer.namespace))
            is_in_scope = namespace is None or matches_label_selector(
                entry.get_child("namespaceSelector"),
                {"kubernetes.io/metadata.name": peer.namespace, **namespace.labels},
            )
        if is_in_scope and matches_label_selector(entry.get_child("podSelector"), get_pod_labels(peer)):
            return True
    return not entries

"""Decides whether NetworkPolicies allow traffic. The answer is UNKNOWN if it depends on a missing fact.

A port is text such as `443`, `8000-8100`, `http` or `53/UDP`. Without a suffix the protocol is TCP.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from enum import IntEnum
from ipaddress import ip_address, ip_network

from interlock.core.clusters.selectors import matches_label_selector
from interlock.core.formats.json_view import JsonView

NAMESPACE_NAME_LABEL = "kubernetes.io/metadata.name"
_ALL_NUMBERS = "0-65535"


class Access(IntEnum):
    """The order makes `min` the "and" of two answers, and `max` their "or"."""

    BLOCKED = 0
    UNKNOWN = 1
    ALLOWED = 2


@dataclass(frozen=True)
class Peer:
    """The other side of a connection: a pod, or an `external_host`. Labels of None are unknown."""

    namespace: str = ""
    labels: Mapping[str, str] | None = None
    namespace_labels: Mapping[str, str] | None = None
    external_host: str = ""


def is_isolating(policy: JsonView, direction: str) -> bool:
    """Return whether a policy restricts `ingress` or `egress`, with the API server's defaults."""
    if policy_types := policy.get_string_list("spec", "policyTypes"):
        return direction.title() in policy_types
    return direction == "ingress" or bool(policy.get_children("spec", direction))


def isolates_pod(policy: JsonView, labels: Mapping[str, str], direction: str) -> bool:
    """Return whether a policy restricts the pod of its own namespace that has these labels."""
    selector = policy.get_child("spec", "podSelector")
    return is_isolating(policy, direction) and matches_label_selector(selector, labels)


def judge_traffic(
    policies: Collection[JsonView], direction: str, *, namespace: str, peer: Peer, ports: Collection[str]
) -> Access:
    """Judge traffic between a peer and a pod in `namespace`, given the policies that isolate the pod.

    `ports` has the numbers and names of the destination's ports, and one of them is enough. It is empty if
    they are unknown.
    """
    if not policies:
        return Access.ALLOWED
    rules = [rule for policy in policies for rule in policy.get_children("spec", direction)]
    answers = (min(_judge_ports(rule, ports), _judge_peers(rule, namespace, peer)) for rule in rules)
    return max(answers, default=Access.BLOCKED)


def list_rule_peers(rule: JsonView) -> list[JsonView]:
    return rule.get_children("from") or rule.get_children("to")


def list_rule_ports(rule: JsonView) -> list[str]:
    """Return the ports of a rule. A rule without any allows every port of every protocol."""
    ports = []
    for entry in rule.get_children("ports"):
        numbers = "-".join(filter(None, (entry.get_text("port"), entry.get_text("endPort"))))
        ports.append(format_port(numbers or _ALL_NUMBERS, entry.get_text("protocol")))
    return ports


def list_container_ports(containers: Iterable[JsonView]) -> list[str]:
    """Return each declared port by its number and by its name."""
    return [
        format_port(port_id, port.get_text("protocol"))
        for container in containers
        for port in container.get_children("ports")
        for port_id in (port.get_text("containerPort"), port.get_text("name"))
        if port_id
    ]


def format_port(port_id: str, protocol: str) -> str:
    return port_id if protocol in ("", "TCP") else f"{port_id}/{protocol}"


def covers_port(port: str, other_port: str) -> bool:
    """Return whether a port or range includes another. '' stands for every port."""
    if not port or port == other_port:
        return True
    numbers, _, protocol = port.partition("/")
    other_numbers, _, other_protocol = other_port.partition("/")
    if not other_port or protocol != other_protocol:
        return False
    if numbers == _ALL_NUMBERS:
        return True
    bounds = numbers.split("-")
    other_bounds = other_numbers.split("-")
    if not all(bound.isdecimal() for bound in bounds + other_bounds):
        return False
    return int(bounds[0]) <= int(other_bounds[0]) and int(other_bounds[-1]) <= int(bounds[-1])


def _judge_ports(rule: JsonView, ports: Collection[str]) -> Access:
    rule_ports = list_rule_ports(rule)
    if not rule_ports or any(covers_port(rule_port, port) for rule_port in rule_ports for port in ports):
        return Access.ALLOWED
    return Access.BLOCKED if ports else Access.UNKNOWN


def _judge_peers(rule: JsonView, namespace: str, peer: Peer) -> Access:
    answers = (_judge_peer(entry, namespace, peer) for entry in list_rule_peers(rule))
    return max(answers, default=Access.ALLOWED)


def _judge_peer(entry: JsonView, namespace: str, peer: Peer) -> Access:
    if block := entry.get_child("ipBlock"):
        return _judge_address(block, peer.external_host)
    if peer.external_host:
        return Access.BLOCKED
    pod_access = _judge_labels(entry.get_child("podSelector"), peer.labels)
    if entry.get_value("namespaceSelector") is None:
        return pod_access if peer.namespace == namespace else Access.BLOCKED
    namespace_labels = peer.namespace_labels
    if namespace_labels is not None:
        namespace_labels = {NAMESPACE_NAME_LABEL: peer.namespace, **namespace_labels}
    return min(pod_access, _judge_labels(entry.get_child("namespaceSelector"), namespace_labels))


def _judge_labels(selector: JsonView, labels: Mapping[str, str] | None) -> Access:
    if labels is None and selector:
        return Access.UNKNOWN
    return Access.ALLOWED if matches_label_selector(selector, labels or {}) else Access.BLOCKED


def _judge_address(block: JsonView, host: str) -> Access:
    """A host name is unknown. So is a pod, because network plugins differ in which address they compare."""
    try:
        address = ip_address(host)
        network = ip_network(block.get_text("cidr"), strict=False)
        exceptions = [ip_network(cidr, strict=False) for cidr in block.get_string_list("except")]
    except ValueError:
        return Access.UNKNOWN
    is_included = address in network and not any(address in exception for exception in exceptions)
    return Access.ALLOWED if is_included else Access.BLOCKED

"""Says who can reach whom after a change of NetworkPolicies or of pod labels.

Policies add up, so each workload's allowed connections are compared as a whole.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator
from dataclasses import dataclass, replace

from interlock.core.assessment.checks.exposure import is_open_range
from interlock.core.assessment.cluster import (
    POD_OWNER_KINDS,
    ClusterChange,
    ClusterState,
    Harm,
    get_pod_labels,
)
from interlock.core.assessment.model import ChangeRule, FindingLevel
from interlock.core.clusters.objects import JsonView, KubeObject
from interlock.core.clusters.selectors import format_label_selector, matches_label_selector
from interlock.core.text.wording import format_name_list

_NAME_LABEL = "kubernetes.io/metadata.name"
_DNS_PORT = "53"
Terms = frozenset[str]
"""The conditions of a label selector. An empty set selects everything."""


@dataclass(frozen=True)
class _Connection:
    """What one entry of a rule allows. Without a range, and with no namespaces, it allows every peer."""

    namespaces: Terms | None = None
    pods: Terms = frozenset()
    cidr: str = ""
    exceptions: Terms = frozenset()
    port: str = ""

    @property
    def has_any_peer(self) -> bool:
        return self.namespaces is None and not self.cidr

    def covers_connection(self, other: _Connection) -> bool:
        return _covers_port(self.port, other.port) and self.covers_peer(other)

    def covers_peer(self, other: _Connection) -> bool:
        if self.has_any_peer:
            return True
        if self.cidr or other.cidr:
            return _covers_range(self.cidr, other.cidr) and self.exceptions <= other.exceptions
        if self.namespaces is None or other.namespaces is None:
            return False
        return self.namespaces <= other.namespaces and self.pods <= other.pods

    def describe_peer(self, own_namespace: str) -> str:
        if self.cidr:
            exceptions = f" except {format_name_list(sorted(self.exceptions))}" if self.exceptions else ""
            return f"every address in {self.cidr}{exceptions}"
        if self.namespaces is None:
            return "every pod"
        pods = f"pods with {','.join(sorted(self.pods))}" if self.pods else "every pod"
        if not self.namespaces:
            return f"{pods} in every namespace"
        terms = ",".join(sorted(self.namespaces))
        if terms == f"{_NAME_LABEL}={own_namespace}" and self.pods:
            return pods
        if len(self.namespaces) == 1 and terms.startswith(f"{_NAME_LABEL}="):
            return f"{pods} in the namespace {terms.partition('=')[2]}"
        return f"{pods} in namespaces with {terms}"


_EVERYTHING = frozenset({_Connection()})


@dataclass(frozen=True, order=True)
class _Effect:
    """A sentence in which `{}` stands for the affected workloads."""

    level_rank: int
    rule: ChangeRule
    template: str
    level: FindingLevel


def check_network(change: ClusterChange) -> Iterator[Harm]:
    relabelled_refs = [
        ref
        for ref, before, after in change.iter_versions(*POD_OWNER_KINDS)
        if before and after and get_pod_labels(before) != get_pod_labels(after)
    ]
    namespaces = {*change.list_namespaces("NetworkPolicy"), *(ref.namespace for ref in relabelled_refs)}
    for namespace in sorted(namespaces):
        policy_refs = [
            ref for ref in change.sorted_refs if ref.kind == "NetworkPolicy" and ref.namespace == namespace
        ]
        subject = (policy_refs or [ref for ref in relabelled_refs if ref.namespace == namespace])[0]
        names_by_effect: dict[_Effect, list[str]] = {}
        for name, old_labels, new_labels in _list_pod_groups(change, namespace):
            for direction in ("ingress", "egress"):
                old_connections = _collect_connections(change.before, namespace, old_labels, direction)
                new_connections = _collect_connections(change.after, namespace, new_labels, direction)
                for effect in _iter_effects(namespace, direction, old_connections, new_connections):
                    names_by_effect.setdefault(effect, []).append(name)
        for effect, names in sorted(names_by_effect.items()):
            sentence = effect.template.replace("{}", format_name_list(list(dict.fromkeys(names))), 1)
            if effect.rule == "blocked-call" and change.live.list_objects("NetworkPolicy", namespace) is None:
                sentence = f"{sentence[:-1]}, unless a policy outside this change allows it."
            yield Harm(effect.rule, subject, sentence, effect.template, effect.level)


def _list_pod_groups(
    change: ClusterChange, namespace: str
) -> list[tuple[str, dict[str, str], dict[str, str]]]:
    """Return the name and labels of each workload, and a stand-in for each selector that matches none of them."""
    groups = [
        (ref.name, get_pod_labels(before), get_pod_labels(after))
        for ref, before, after in change.list_workload_versions(namespace)
    ]
    new_labels = [get_pod_labels(workload) for workload in change.after.list_workloads(namespace).values()]
    old_labels = [get_pod_labels(workload) for workload in change.before.list_workloads(namespace).values()]
    for ref, before, after in change.iter_versions("NetworkPolicy"):
        for policy in filter(None, (before, after) if ref.namespace == namespace else ()):
            selector = policy.get_child("spec", "podSelector")
            if any(matches_label_selector(selector, labels) for labels in (*old_labels, *new_labels)):
                continue
            labels = _build_matching_labels(selector)
            terms = format_label_selector(selector)
            groups.append((f"the pods with {terms}" if terms else f"the pods of {namespace}", labels, labels))
    return groups


def _build_matching_labels(selector: JsonView) -> dict[str, str]:
    labels = selector.get_string_map("matchLabels")
    for expression in selector.get_children("matchExpressions"):
        if expression.get_text("operator") in ("In", "Exists"):
            labels.setdefault(
                expression.get_text("key"), next(iter(expression.get_string_list("values")), "")
            )
    return labels


def _collect_connections(
    state: ClusterState, namespace: str, labels: dict[str, str], direction: str
) -> frozenset[_Connection]:
    policies = [
        policy
        for policy in state.list_objects("NetworkPolicy", namespace).values()
        if is_isolating(policy, direction)
        and matches_label_selector(policy.get_child("spec", "podSelector"), labels)
    ]
    if not policies:
        return _EVERYTHING
    rules = (rule for policy in policies for rule in policy.get_children("spec", direction))
    return frozenset(connection for rule in rules for connection in _iter_rule_connections(rule, namespace))


def is_isolating(policy: KubeObject, direction: str) -> bool:
    """Return whether a policy restricts `ingress` or `egress`, with the API server's defaults."""
    if policy_types := policy.get_string_list("spec", "policyTypes"):
        return direction.title() in policy_types
    return direction == "ingress" or bool(policy.get_children("spec", direction))


def _iter_rule_connections(rule: JsonView, namespace: str) -> Iterator[_Connection]:
    peers = [_parse_peer(peer, namespace) for peer in rule.get_children("from") or rule.get_children("to")]
    ports = [_format_port(port) for port in rule.get_children("ports")]
    for peer in peers or [_Connection()]:
        yield from (replace(peer, port=port) for port in ports or [""])


def _parse_peer(peer: JsonView, namespace: str) -> _Connection:
    if block := peer.get_child("ipBlock"):
        return _Connection(cidr=block.get_text("cidr"), exceptions=frozenset(block.get_string_list("except")))
    namespaces = frozenset({f"{_NAME_LABEL}={namespace}"})
    if peer.get_value("namespaceSelector") is not None:
        namespaces = _collect_terms(peer.get_child("namespaceSelector"))
    return _Connection(namespaces, _collect_terms(peer.get_child("podSelector")))


def _collect_terms(selector: JsonView) -> Terms:
    labels = [f"{key}={value}" for key, value in selector.get_string_map("matchLabels").items()]
    expressions = [
        format_label_selector(JsonView({"matchExpressions": [dict(expression.raw)]}))
        for expression in selector.get_children("matchExpressions")
    ]
    return frozenset((*labels, *expressions))


def _format_port(port: JsonView) -> str:
    """Return '' for every port, or a form such as `443`, `8000-8100` or `53/UDP`."""
    numbers = "-".join(filter(None, (port.get_text("port"), port.get_text("endPort"))))
    protocol = port.get_text("protocol")
    return numbers if protocol in ("", "TCP") else f"{numbers or '0-65535'}/{protocol}"


def _covers_port(port: str, other_port: str) -> bool:
    if not port or port == other_port:
        return True
    (numbers, _, protocol), (other_numbers, _, other_protocol) = (
        port.partition("/"),
        other_port.partition("/"),
    )
    bounds = numbers.split("-")
    other_bounds = other_numbers.split("-")
    if protocol != other_protocol or not all(bound.isdecimal() for bound in bounds + other_bounds):
        return False
    return int(bounds[0]) <= int(other_bounds[0]) and int(other_bounds[-1]) <= int(bounds[-1])


def _covers_range(cidr: str, other_cidr: str) -> bool:
    try:
        network = ipaddress.ip_network(cidr, strict=False)
        other_network = ipaddress.ip_network(other_cidr, strict=False)
    except ValueError:
        return cidr == other_cidr
    return (
        network.version == other_network.version
        and other_network[0] in network
        and other_network[-1] in network
    )


def _iter_effects(
    namespace: str, direction: str, before: frozenset[_Connection], after: frozenset[_Connection]
) -> Iterator[_Effect]:
    for connection in _list_uncovered(after, before):
        peer = connection.describe_peer(namespace)
        if direction == "egress":
            peer = "every address" if connection.has_any_peer else peer
        path = f"{peer} reach {{}}" if direction == "ingress" else f"{{}} reach {peer}"
        sentence = f"Lets {path}{_describe_port(connection, before)}."
        yield _build_effect("public", sentence, is_harmful=_is_broad(connection, before))
    lost_connections = _list_uncovered(before, after)
    if not lost_connections:
        return
    if not after:
        yield _build_effect(
            "blocked-call",
            "Lets nothing reach {}." if direction == "ingress" else "Lets {} reach nothing, not even DNS.",
            is_harmful=True,
        )
    elif before == _EVERYTHING:
        peers = format_name_list(
            sorted(
                {
                    f"{connection.describe_peer(namespace)}{_describe_port(connection, frozenset())}"
                    for connection in after
                }
            ),
            4,
        )
        sentence = (
            f"Lets only {peers} reach {{}}." if direction == "ingress" else f"Lets {{}} reach only {peers}."
        )
        yield _build_effect("blocked-call", sentence, is_harmful=False)
    else:
        for connection in lost_connections:
            peer = connection.describe_peer(namespace)
            path = f"{peer} from reaching {{}}" if direction == "ingress" else f"{{}} from reaching {peer}"
            is_narrowed = any(connection.covers_connection(new_connection) for new_connection in after)
            sentence = f"Stops {path}{_describe_port(connection, frozenset())}{', with exceptions' if is_narrowed else ''}."
            yield _build_effect("blocked-call", sentence, is_harmful=False)
    if after and direction == "egress" and _allows_dns(before) and not _allows_dns(after):
        yield _build_effect("blocked-call", "Cuts {} off from DNS.", is_harmful=True)


def _build_effect(rule: ChangeRule, template: str, *, is_harmful: bool) -> _Effect:
    return _Effect(not is_harmful, rule, template, "review" if is_harmful else "note")


def _list_uncovered(connections: frozenset[_Connection], others: frozenset[_Connection]) -> list[_Connection]:
    """Return the connections that the others do not allow. One that a wider one includes is left out."""
    return [
        connection
        for connection in connections - others
        if not any(other.covers_connection(connection) for other in others | (connections - {connection}))
    ]


def _describe_port(connection: _Connection, before: frozenset[_Connection]) -> str:
    if connection.port:
        return f" on port {connection.port}"
    return (
        " on every port" if any(old_connection.covers_peer(connection) for old_connection in before) else ""
    )


def _is_broad(connection: _Connection, before: frozenset[_Connection]) -> bool:
    """Return whether a new connection is open to all, or drops a condition of an earlier one."""
    if connection.port.partition("/")[0] == _DNS_PORT:
        return False
    has_every_pod = connection.namespaces == frozenset() and not connection.pods
    if connection.has_any_peer or has_every_pod or is_open_range(connection.cidr):
        return True
    return any(connection.covers_connection(old_connection) for old_connection in before)


def _allows_dns(connections: frozenset[_Connection]) -> bool:
    dns_ports = (_DNS_PORT, f"{_DNS_PORT}/UDP", "dns/UDP", "dns")
    return any(_covers_port(connection.port, port) for connection in connections for port in dns_ports)

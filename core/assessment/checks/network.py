"""Says who can reach whom after a change of NetworkPolicies or of pod labels.

Policies add up, so each workload's allowed connections are compared as a whole.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import product

from pydantic import JsonValue

from interlock.core.assessment.checks.exposure import is_open_range
from interlock.core.assessment.cluster import (
    POD_OWNER_KINDS,
    ClusterChange,
    ClusterState,
    Harm,
    get_pod_labels,
    list_containers,
)
from interlock.core.assessment.connections import (
    Connection,
    ConnectionIndex,
    build_namespace_terms,
    iter_rule_connections,
)
from interlock.core.assessment.label_sets import (
    Terms,
    build_equalities,
    covers_terms,
    describe_terms,
    list_alternatives,
    parse_terms,
    selects_unlabelled,
)
from interlock.core.assessment.model import ChangeRule, FindingLevel
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.pod_template import map_container_ports
from interlock.core.clusters.rules.network_policies import covers_port, is_isolating, isolates_pod
from interlock.core.clusters.selectors import matches_label_selector
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import format_name_list

_DNS_PORTS = ("53", "dns", "dns-tcp")
_EVERYTHING = frozenset({Connection()})
_PortNumbers = frozenset[tuple[str, str]]
"""The name and the number of each declared port."""


@dataclass(frozen=True)
class _Isolation:
    """What decides a workload's connections in one direction. Workloads that share it are compared once."""

    policy_refs: tuple[ObjectRef, ...]
    ports: _PortNumbers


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
        for effect, names in sorted(_map_effects(change, namespace).items()):
            sentence = effect.template.replace("{}", format_name_list(sorted(names)), 1)
            if effect.rule == "blocked-call" and change.live.list_objects("NetworkPolicy", namespace) is None:
                sentence = f"{sentence[:-1]}, unless a policy outside this change allows it."
            yield Harm(
                effect.rule,
                subject,
                sentence,
                effect.template,
                effect.level,
                affected_names=tuple(sorted(names)),
            )


def _map_effects(change: ClusterChange, namespace: str) -> dict[_Effect, set[str]]:
    """Return the names of the workloads that each effect concerns."""
    names_by_case: dict[tuple[str, _Isolation, _Isolation], set[str]] = {}
    for name, old_workload, new_workload in _list_pod_groups(change, namespace):
        for direction in ("ingress", "egress"):
            old_isolation = _find_isolation(change.before, namespace, old_workload, direction)
            new_isolation = _find_isolation(change.after, namespace, new_workload, direction)
            names_by_case.setdefault((direction, old_isolation, new_isolation), set()).add(name)
    known_peers = [peer for peer, _ in _list_known_peers(change.after, namespace)]
    names_by_effect: dict[_Effect, set[str]] = {}
    for (direction, old_isolation, new_isolation), names in names_by_case.items():
        before = _collect_connections(change.before, namespace, old_isolation, direction)
        after = _collect_connections(change.after, namespace, new_isolation, direction)
        if before == after:
            continue
        for effect in _iter_effects(
            namespace, direction, ConnectionIndex(before), ConnectionIndex(after), known_peers
        ):
            names_by_effect.setdefault(effect, set()).update(names)
    return names_by_effect


def _list_pod_groups(change: ClusterChange, namespace: str) -> list[tuple[str, KubeObject, KubeObject]]:
    """Return each workload before and after, and a stand-in for each selector that matches none of them."""
    groups = [(ref.name, before, after) for ref, before, after in change.list_workload_versions(namespace)]
    new_labels = [get_pod_labels(workload) for workload in change.after.list_workloads(namespace).values()]
    old_labels = [get_pod_labels(workload) for workload in change.before.list_workloads(namespace).values()]
    for ref, before, after in change.iter_versions("NetworkPolicy"):
        for policy in filter(None, (before, after) if ref.namespace == namespace else ()):
            selector = policy.get_child("spec", "podSelector")
            if any(matches_label_selector(selector, labels) for labels in (*old_labels, *new_labels)):
                continue
            template: JsonValue = {"metadata": {"labels": dict(_build_matching_labels(selector))}}
            stand_in = KubeObject({"kind": "Deployment", "spec": {"template": template}})
            terms = describe_terms(parse_terms(selector))
            groups.append(
                (
                    f"the pods {terms}" if terms else f"the pods of {change.name_namespace(ref)}",
                    stand_in,
                    stand_in,
                )
            )
    return groups


def _build_matching_labels(selector: JsonView) -> dict[str, str]:
    labels = selector.get_string_map("matchLabels")
    for expression in selector.get_children("matchExpressions"):
        if expression.get_text("operator") in ("In", "Exists"):
            labels.setdefault(
                expression.get_text("key"), next(iter(expression.get_string_list("values")), "")
            )
    return labels


def _find_isolation(state: ClusterState, namespace: str, workload: KubeObject, direction: str) -> _Isolation:
    labels = get_pod_labels(workload)
    policy_refs = tuple(
        ref
        for ref, policy in state.list_objects("NetworkPolicy", namespace).items()
        if isolates_pod(policy, labels, direction)
    )
    return _Isolation(policy_refs, _collect_ports(workload) if direction == "ingress" else frozenset())


def _collect_ports(workload: KubeObject) -> _PortNumbers:
    return frozenset(map_container_ports(list_containers(workload)).items())


def _list_known_peers(state: ClusterState, namespace: str) -> list[tuple[Connection, KubeObject]]:
    return [
        (Connection(build_namespace_terms(namespace), build_equalities(get_pod_labels(workload))), workload)
        for workload in state.list_workloads(namespace).values()
    ]


def _collect_connections(
    state: ClusterState, namespace: str, isolation: _Isolation, direction: str
) -> frozenset[Connection]:
    if not isolation.policy_refs:
        return _EVERYTHING
    policies = state.list_objects("NetworkPolicy", namespace)
    rules = (rule for ref in isolation.policy_refs for rule in policies[ref].get_children("spec", direction))
    connections = {connection for rule in rules for connection in iter_rule_connections(rule, namespace)}
    for connection in [connection for connection in connections if connection.has_named_port]:
        ports = (
            isolation.ports if direction == "ingress" else _collect_peer_ports(state, namespace, connection)
        )
        name, slash, protocol = connection.port.partition("/")
        if numbers := [number for port_name, number in ports if port_name == name]:
            connections.remove(connection)
            connections.update(replace(connection, port=f"{number}{slash}{protocol}") for number in numbers)
    return frozenset(connections)


def _collect_peer_ports(state: ClusterState, namespace: str, connection: Connection) -> _PortNumbers:
    """Return the ports of the known workloads that a connection leads to, if it stays in the namespace."""
    if connection.namespaces != build_namespace_terms(namespace):
        return frozenset()
    return frozenset(
        port
        for peer, workload in _list_known_peers(state, namespace)
        if connection.covers_peer(peer, assumes_absence=True)
        for port in _collect_ports(workload)
    )


def _iter_effects(
    namespace: str,
    direction: str,
    before: ConnectionIndex,
    after: ConnectionIndex,
    known_peers: Sequence[Connection],
) -> Iterator[_Effect]:
    widened_connections = _collect_covers(after, before.connections)
    for connection in _list_uncovered(after, before):
        peer = connection.describe_peer(namespace, direction)
        path = f"{peer} reach {{}}" if direction == "ingress" else f"{{}} reach {peer}"
        port = _describe_port(connection) or (" on every port" if before.list_peer_covers(connection) else "")
        is_broad = _is_open_to_all(connection) or connection in widened_connections
        yield _build_effect(
            "public", f"Lets {path}{port}.", is_harmful=is_broad and not _is_dns_only(connection)
        )
    lost_connections = _list_uncovered(before, after)
    if not lost_connections:
        return
    if not after.connections:
        sentence = (
            "Lets nothing reach {}." if direction == "ingress" else "Lets {} reach nothing, not even DNS."
        )
        yield _build_effect("blocked-call", sentence, is_harmful=True)
        return
    if before.connections == _EVERYTHING:
        descriptions = {
            f"{entry.describe_peer(namespace, direction)}{_describe_port(entry)}"
            for entry in after.connections
        }
        peers = format_name_list(sorted(descriptions), 4)
        sentence = (
            f"Lets only {peers} reach {{}}." if direction == "ingress" else f"Lets {{}} reach only {peers}."
        )
        yield _build_effect("blocked-call", sentence, is_harmful=False)
    else:
        narrowed_connections = _collect_covers(before, after.connections)
        for connection in lost_connections:
            is_narrowed = connection in narrowed_connections
            if is_narrowed or not _is_still_admitted(connection, after, known_peers):
                sentence = _describe_loss(namespace, direction, connection, after, is_narrowed=is_narrowed)
                yield _build_effect("blocked-call", sentence, is_harmful=False)
    if direction == "egress" and _loses_dns(before, after):
        yield _build_effect("blocked-call", "Cuts {} off from DNS.", is_harmful=True)


def _describe_loss(
    namespace: str, direction: str, connection: Connection, after: ConnectionIndex, *, is_narrowed: bool
) -> str:
    peer = connection.describe_peer(namespace, direction)
    path = f"{peer} from reaching {{}}" if direction == "ingress" else f"{{}} from reaching {peer}"
    path += _describe_port(connection)
    if is_narrowed:
        return f"Stops {path}, with exceptions."
    if any(entry.has_named_port != connection.has_named_port for entry in after.list_peer_covers(connection)):
        return f"May stop {path}: the number of a named port is unknown."
    return f"Stops {path}."


def _is_still_admitted(
    connection: Connection, after: ConnectionIndex, known_peers: Sequence[Connection]
) -> bool:
    """Return whether other labels admit the peer, or all the known workloads that it stands for."""
    if after.list_covers(connection, assumes_absence=True):
        return True
    peers = [
        peer
        for peer in known_peers
        if connection.pods
        and connection.namespaces == peer.namespaces
        and connection.covers_peer(peer, assumes_absence=True)
    ]
    return bool(peers) and all(
        after.list_covers(replace(peer, port=connection.port), assumes_absence=True) for peer in peers
    )


def _build_effect(rule: ChangeRule, template: str, *, is_harmful: bool) -> _Effect:
    return _Effect(not is_harmful, rule, template, "review" if is_harmful else "note")


def _list_uncovered(index: ConnectionIndex, others: ConnectionIndex) -> list[Connection]:
    """Return the connections that the others do not allow. One that a wider one includes is left out."""
    return [
        connection
        for connection in index.connections - others.connections
        if not others.list_covers(connection)
        and all(connection in index.list_covers(cover) for cover in index.list_covers(connection))
    ]


def _collect_covers(index: ConnectionIndex, connections: Iterable[Connection]) -> set[Connection]:
    """Return the connections of the index that include one of the given ones."""
    return {
        cover for connection in connections for cover in index.list_covers(connection, assumes_absence=True)
    }


def _describe_port(connection: Connection) -> str:
    return f" on port {connection.port}" if connection.port else ""


def _is_open_to_all(connection: Connection) -> bool:
    if connection.namespaces is None:
        return connection.has_any_peer or is_open_range(connection.cidr)
    return selects_unlabelled(connection.namespaces | connection.pods)


def _is_dns_only(connection: Connection) -> bool:
    return connection.port.partition("/")[0] in _DNS_PORTS


def _loses_dns(before: ConnectionIndex, after: ConnectionIndex) -> bool:
    """Resolvers ask over UDP unless they are told otherwise, so TCP does not replace it."""
    if _allows_dns(after, "/UDP"):
        return False
    return _allows_dns(before, "/UDP") or (_allows_dns(before, "") and not _allows_dns(after, ""))


def _allows_dns(index: ConnectionIndex, protocol_suffix: str) -> bool:
    return any(_allows_port(index, f"{port}{protocol_suffix}") for port in _DNS_PORTS)


def _allows_port(index: ConnectionIndex, port: str) -> bool:
    return any(covers_port(connection.port, port) for connection in index.connections)


def list_succeeding_policies(change: ClusterChange, ref: ObjectRef, removed: KubeObject) -> list[ObjectRef]:
    """Return the policies that take over from a deleted one, or none if it is still needed.

    Selectors are compared, so the answer also holds for pods that the change does not show.
    """
    selector = removed.get_child("spec", "podSelector")
    ports = frozenset(
        port
        for workload in change.after.list_workloads(ref.namespace).values()
        if matches_label_selector(selector, get_pod_labels(workload))
        for port in _collect_ports(workload)
    )
    directions = [direction for direction in ("ingress", "egress") if is_isolating(removed, direction)]
    successors: set[ObjectRef] = set()
    for pods, direction in product(list_alternatives(selector), directions):
        policy_refs = _list_covering_policies(change.after, ref.namespace, pods, direction)
        before = _collect_connections(change.before, ref.namespace, _Isolation((ref,), ports), direction)
        after = _collect_connections(change.after, ref.namespace, _Isolation(policy_refs, ports), direction)
        if not policy_refs or _cuts_needed_connection(
            ConnectionIndex(before), ConnectionIndex(after), direction, ports
        ):
            return []
        successors.update(policy_refs)
    return sorted(successors)


def _list_covering_policies(
    state: ClusterState, namespace: str, pods: Terms, direction: str
) -> tuple[ObjectRef, ...]:
    return tuple(
        ref
        for ref, policy in state.list_objects("NetworkPolicy", namespace).items()
        if is_isolating(policy, direction)
        and covers_terms(parse_terms(policy.get_child("spec", "podSelector")), pods)
    )


def _cuts_needed_connection(
    before: ConnectionIndex, after: ConnectionIndex, direction: str, ports: _PortNumbers
) -> bool:
    """A rule that names a peer counts as needed. One for all peers may give way to narrower rules."""
    lost_connections = _list_uncovered(before, after)
    if not lost_connections:
        return False
    useful_connections = [connection for connection in after.connections if not _is_dns_only(connection)]
    narrowed_connections = _collect_covers(before, useful_connections)
    if not all(_is_open_to_all(entry) and entry in narrowed_connections for entry in lost_connections):
        return True
    if direction == "egress":
        return _loses_dns(before, after)
    return any(_serves_port(before, number) and not _serves_port(after, number) for _, number in ports)


def _serves_port(index: ConnectionIndex, number: str) -> bool:
    return _allows_port(index, number) or _allows_port(index, f"{number}/UDP")

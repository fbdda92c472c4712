"""Reads the connections that a rule of a NetworkPolicy allows, and finds those that include another."""

from __future__ import annotations

import ipaddress
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property

from interlock.core.assessment.label_sets import (
    Terms,
    build_equalities,
    covers_terms,
    describe_terms,
    list_alternatives,
)
from interlock.core.clusters.rules.network_policies import (
    NAMESPACE_NAME_LABEL,
    covers_port,
    list_rule_peers,
    list_rule_ports,
)
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import format_name_list


@dataclass(frozen=True)
class Connection:
    """What one entry of a rule allows. Without a range, and with no namespaces, it allows every peer."""

    namespaces: Terms | None = None
    pods: Terms = frozenset()
    cidr: str = ""
    exceptions: frozenset[str] = frozenset()
    port: str = ""

    @property
    def has_any_peer(self) -> bool:
        return self.namespaces is None and not self.cidr

    @property
    def has_named_port(self) -> bool:
        return any(character.isalpha() for character in self.port.partition("/")[0])

    @cached_property
    def prefix(self) -> str:
        """The version and the fixed bits of the range. It starts with the prefix of each range around it."""
        try:
            network = ipaddress.ip_network(self.cidr, strict=False)
        except ValueError:
            return self.cidr and f"?{self.cidr}?"
        bits = f"{int(network.network_address):0{network.max_prefixlen}b}"
        return f"{network.version}{bits[: network.prefixlen]}"

    def covers_peer(self, other: Connection, *, assumes_absence: bool = False) -> bool:
        if self.has_any_peer:
            return True
        if self.cidr:
            return other.prefix.startswith(self.prefix) and self.exceptions <= other.exceptions
        if self.namespaces is None or other.namespaces is None:
            return False
        covers_pods = covers_terms(self.pods, other.pods, assumes_absence=assumes_absence)
        return covers_pods and covers_terms(
            self.namespaces, other.namespaces, assumes_absence=assumes_absence
        )

    def describe_peer(self, own_namespace: str, direction: str) -> str:
        if self.cidr:
            exceptions = f" except {format_name_list(sorted(self.exceptions))}" if self.exceptions else ""
            return f"every address in {self.cidr}{exceptions}"
        if self.namespaces is None:
            return "every address" if direction == "egress" else "every pod"
        pods = f"pods {describe_terms(self.pods)}" if self.pods else "every pod"
        if not self.namespaces:
            return f"{pods} in every namespace"
        if self.namespaces == build_namespace_terms(own_namespace) and self.pods:
            return pods
        term, *other_terms = self.namespaces
        if not other_terms and term.key == NAMESPACE_NAME_LABEL and term.is_equality:
            return f"{pods} in the namespace {min(term.values)}"
        return f"{pods} in namespaces {describe_terms(self.namespaces)}"


class ConnectionIndex:
    """Files each connection under its range or its rarest label, so that a search need not compare them all."""

    def __init__(self, connections: frozenset[Connection]) -> None:
        self.connections = connections
        counts = Counter(key for connection in connections for key in _list_label_keys(connection))
        self._connections_by_key: dict[Hashable, list[Connection]] = {}
        for connection in connections:
            rarest_key = min(_list_label_keys(connection), key=counts.__getitem__, default="")
            self._connections_by_key.setdefault(connection.prefix or rarest_key, []).append(connection)

    def list_peer_covers(self, connection: Connection, *, assumes_absence: bool = False) -> list[Connection]:
        """Return the connections that include this one's peer, on any port."""
        prefixes = (connection.prefix[:length] for length in range(len(connection.prefix) + 1))
        return [
            candidate
            for key in (*prefixes, *_list_label_keys(connection))
            for candidate in self._connections_by_key.get(key, ())
            if candidate.covers_peer(connection, assumes_absence=assumes_absence)
        ]

    def list_covers(self, connection: Connection, *, assumes_absence: bool = False) -> list[Connection]:
        candidates = self.list_peer_covers(connection, assumes_absence=assumes_absence)
        return [candidate for candidate in candidates if covers_port(candidate.port, connection.port)]


def _list_label_keys(connection: Connection) -> list[Hashable]:
    return [term for term in connection.pods | (connection.namespaces or frozenset()) if term.is_equality]


def build_namespace_terms(namespace: str) -> Terms:
    return build_equalities({NAMESPACE_NAME_LABEL: namespace})


def iter_rule_connections(rule: JsonView, namespace: str) -> Iterator[Connection]:
    entries = list_rule_peers(rule)
    peers = [peer for entry in entries for peer in _parse_peers(entry, namespace)]
    ports = list_rule_ports(rule)
    for peer in peers if entries else [Connection()]:
        yield from (replace(peer, port=port) for port in ports or [""])


def _parse_peers(peer: JsonView, namespace: str) -> Iterable[Connection]:
    if block := peer.get_child("ipBlock"):
        return [
            Connection(cidr=block.get_text("cidr"), exceptions=frozenset(block.get_string_list("except")))
        ]
    namespace_choices = [build_namespace_terms(namespace)]
    if peer.get_value("namespaceSelector") is not None:
        namespace_choices = list_alternatives(
            peer.get_child("namespaceSelector"), present_key=NAMESPACE_NAME_LABEL
        )
    pod_choices = list_alternatives(peer.get_child("podSelector"))
    return [Connection(namespaces, pods) for namespaces in namespace_choices for pods in pod_choices]

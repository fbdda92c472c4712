"""Kubernetes' own rules, with cases after the examples in its documentation."""

import pytest

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.rules.ingresses import list_service_routes
from interlock.core.clusters.rules.kinds import pluralize_kind
from interlock.core.clusters.rules.network_policies import (
    Access,
    Peer,
    is_isolating,
    judge_traffic,
    list_container_ports,
)
from interlock.core.clusters.rules.placement import find_untolerated_taint, is_node_selected
from interlock.core.clusters.rules.pod_resources import list_pod_amounts
from interlock.core.formats.json_view import JsonView
from tests.support.cluster.placement import build_affinity, build_term

NODE = KubeObject({"metadata": {"name": "node-a", "labels": {"zone": "east", "memory": "16000"}}})


@pytest.mark.parametrize(
    ("terms", "is_selected"),
    [
        ([build_term("zone", "In", "east", "west")], True),
        ([build_term("zone", "In", "west")], False),
        ([build_term("zone", "NotIn", "east")], False),
        ([build_term("disk", "NotIn", "ssd")], True),
        ([build_term("zone", "Exists")], True),
        ([build_term("disk", "Exists")], False),
        ([build_term("zone", "DoesNotExist")], False),
        ([build_term("disk", "DoesNotExist")], True),
        ([build_term("memory", "Gt", "40000")], False),
        ([build_term("memory", "Gt", "16000")], False),
        ([build_term("memory", "Gt", "9000")], True),
        ([build_term("memory", "Lt", "40000")], True),
        ([build_term("zone", "Lt", "1")], False),
        ([build_term("disk", "Lt", "1")], False),
        ([build_term("memory", "Gt")], False),
        ([build_term("metadata.name", "In", "node-a", field="matchFields")], True),
        ([build_term("metadata.name", "NotIn", "node-a", field="matchFields")], False),
        ([build_term("zone", "Exists") | build_term("metadata.name", "In", "b", field="matchFields")], False),
        ([build_term("zone", "In", "west"), build_term("zone", "In", "east")], True),
        ([build_term("zone", "In", "west"), build_term("disk", "Exists")], False),
        ([{}], False),
        ([{}, build_term("zone", "Exists")], True),
        ([], False),
    ],
)
def test_a_node_must_meet_one_whole_term_of_the_affinity(terms, is_selected):
    assert is_node_selected(JsonView(build_affinity(*terms)), NODE) is is_selected


def test_a_node_must_meet_both_the_selector_and_the_affinity():
    affinity = build_affinity(build_term("zone", "Exists"))
    assert is_node_selected(JsonView({}), NODE)
    assert is_node_selected(JsonView(affinity | {"nodeSelector": {"zone": "east"}}), NODE)
    assert not is_node_selected(JsonView(affinity | {"nodeSelector": {"zone": "west"}}), NODE)


@pytest.mark.parametrize(
    ("toleration", "is_tolerated"),
    [
        ({"key": "level", "operator": "Equal", "value": "950", "effect": "NoSchedule"}, True),
        ({"key": "level", "value": "950"}, True),
        ({"key": "level", "value": "900"}, False),
        ({"key": "level"}, False),
        ({"key": "level", "operator": "Exists"}, True),
        ({"key": "other", "operator": "Exists"}, False),
        ({"operator": "Exists"}, True),
        ({"operator": "Exists", "effect": "NoExecute"}, False),
        ({"key": "level", "operator": "Gt", "value": "900"}, True),
        ({"key": "level", "operator": "Gt", "value": "950"}, False),
        ({"key": "level", "operator": "Lt", "value": "1000"}, True),
    ],
)
def test_a_toleration_matches_by_key_effect_and_operator(toleration, is_tolerated):
    node = JsonView({"spec": {"taints": [{"key": "level", "value": "950", "effect": "NoSchedule"}]}})
    taint = find_untolerated_taint(JsonView({"tolerations": [toleration]}), node)
    assert taint == ("" if is_tolerated else "level=950:NoSchedule")


def test_a_preference_never_blocks_and_a_node_condition_can_be_ignored():
    preference = {"key": "spot", "effect": "PreferNoSchedule"}
    condition = {"key": "node.kubernetes.io/not-ready", "effect": "NoExecute"}
    node = JsonView({"spec": {"taints": [preference, condition]}})
    assert find_untolerated_taint(JsonView({}), node) == "node.kubernetes.io/not-ready:NoExecute"
    assert find_untolerated_taint(JsonView({}), node, ignores_conditions=True) == ""


def build_resources(memory, section="requests"):
    return {"resources": {section: {"memory": memory}}}


SIDECAR = build_resources("2Gi") | {"restartPolicy": "Always"}
MAIN = {"containers": [build_resources("1Gi")]}
OVERHEAD = {"overhead": {"memory": "120Mi"}}


@pytest.mark.parametrize(
    ("pod_spec", "amounts"),
    [
        ({"containers": [build_resources("1Gi"), {}, build_resources("2Gi", "limits")]}, ["1Gi", "2Gi"]),
        ({"containers": [{"resources": {"requests": {"memory": "0"}, "limits": {"memory": "1Gi"}}}]}, ["0"]),
        (MAIN | {"initContainers": [build_resources("64Gi"), build_resources("3Gi")]}, ["64Gi"]),
        (MAIN | {"initContainers": [build_resources("1Mi")]}, ["1Gi"]),
        (MAIN | {"initContainers": [SIDECAR]}, ["1Gi", "2Gi"]),
        (MAIN | {"initContainers": [SIDECAR, build_resources("4Gi")]}, ["2Gi", "4Gi"]),
        (MAIN | {"initContainers": [build_resources("4Gi"), SIDECAR]}, ["4Gi"]),
        (MAIN | OVERHEAD, ["1Gi", "120Mi"]),
        (MAIN | OVERHEAD | build_resources("8Gi"), ["8Gi", "120Mi"]),
        (MAIN | build_resources("8Gi", "limits"), ["1Gi"]),
        ({"containers": [{}]} | build_resources("8Gi", "limits"), ["8Gi"]),
    ],
)
def test_a_pod_requests_what_its_most_demanding_phase_needs(pod_spec, amounts):
    assert list_pod_amounts(JsonView(pod_spec), "requests.memory") == amounts


def test_overhead_gives_no_limit_to_a_pod_without_one():
    assert list_pod_amounts(JsonView(MAIN | OVERHEAD), "limits.memory") == []


@pytest.mark.parametrize(
    ("spec", "directions"),
    [
        ({}, ["ingress"]),
        ({"egress": []}, ["ingress"]),
        ({"egress": [{}]}, ["ingress", "egress"]),
        ({"policyTypes": ["Egress"], "ingress": [{}]}, ["egress"]),
    ],
)
def test_policy_types_default_as_on_the_server(spec, directions):
    policy = JsonView({"spec": spec})
    assert [direction for direction in ("ingress", "egress") if is_isolating(policy, direction)] == directions


def judge_rules(rules, peer, ports=()):
    policy = JsonView({"spec": {"ingress": rules}})
    return judge_traffic([policy], "ingress", namespace="shop", peer=peer, ports=ports)


CLIENTS = {"podSelector": {"matchLabels": {"role": "client"}}}
OF_ALICE = {"namespaceSelector": {"matchLabels": {"user": "alice"}}}
BY_NAME = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "lab"}}}
BLOCK = {"ipBlock": {"cidr": "172.17.0.0/16", "except": ["172.17.1.0/24"]}}
LOCAL_CLIENT = Peer("shop", {"role": "client"}, {})


@pytest.mark.parametrize(
    ("entries", "peer", "access"),
    [
        ([], LOCAL_CLIENT, Access.ALLOWED),
        ([CLIENTS], LOCAL_CLIENT, Access.ALLOWED),
        ([CLIENTS], Peer("lab", {"role": "client"}), Access.BLOCKED),
        ([CLIENTS | OF_ALICE], LOCAL_CLIENT, Access.BLOCKED),
        ([CLIENTS | OF_ALICE], Peer("lab", {}, {"user": "alice"}), Access.BLOCKED),
        ([CLIENTS | OF_ALICE], Peer("lab", {"role": "client"}, {"user": "alice"}), Access.ALLOWED),
        ([CLIENTS, OF_ALICE], Peer("lab", {}, {"user": "alice"}), Access.ALLOWED),
        ([CLIENTS | OF_ALICE], Peer("lab", {"role": "client"}), Access.UNKNOWN),
        ([CLIENTS | OF_ALICE], Peer("lab", {}), Access.BLOCKED),
        ([{"namespaceSelector": {}}], Peer("lab", {}), Access.ALLOWED),
        ([BY_NAME], Peer("lab", {}, {}), Access.ALLOWED),
        ([{"namespaceSelector": {}}], Peer(external_host="a.test"), Access.BLOCKED),
        ([BLOCK], Peer(external_host="172.17.0.9"), Access.ALLOWED),
        ([BLOCK], Peer(external_host="172.17.1.9"), Access.BLOCKED),
        ([BLOCK], Peer(external_host="2001:db8::1"), Access.BLOCKED),
        ([BLOCK], Peer(external_host="a.test"), Access.UNKNOWN),
        ([BLOCK], LOCAL_CLIENT, Access.UNKNOWN),
        ([BLOCK, CLIENTS], LOCAL_CLIENT, Access.ALLOWED),
    ],
)
def test_a_peer_must_meet_all_selectors_of_one_entry(entries, peer, access):
    assert judge_rules([{"from": entries}], peer) is access


@pytest.mark.parametrize(
    ("entry", "access"),
    [
        ({"port": 32100}, Access.ALLOWED),
        ({"port": 32100, "protocol": "UDP"}, Access.BLOCKED),
        ({"port": 32000, "endPort": 32768}, Access.ALLOWED),
        ({"port": 32000, "endPort": 32099}, Access.BLOCKED),
        ({"port": "web-api"}, Access.ALLOWED),
        ({"port": "metrics"}, Access.BLOCKED),
        ({"protocol": "TCP"}, Access.ALLOWED),
        ({"protocol": "UDP"}, Access.BLOCKED),
    ],
)
def test_a_port_matches_by_protocol_and_by_number_range_or_name(entry, access):
    ports = list_container_ports([JsonView({"ports": [{"name": "web-api", "containerPort": 32100}]})])
    assert judge_rules([{"ports": [entry]}], LOCAL_CLIENT, ports) is access
    assert judge_rules([{"ports": [entry]}], LOCAL_CLIENT) is Access.UNKNOWN


def test_only_an_isolated_pod_needs_a_rule():
    assert judge_traffic([], "ingress", namespace="shop", peer=LOCAL_CLIENT, ports=()) is Access.ALLOWED
    assert judge_rules([], LOCAL_CLIENT) is Access.BLOCKED


def test_a_kind_gets_the_plural_of_its_resource():
    kinds = ["Pod", "Ingress", "NetworkPolicy", "Gateway", "Endpoints", "Sandbox", "Elasticsearch"]
    plurals = [
        "pods",
        "ingresses",
        "networkpolicies",
        "gateways",
        "endpoints",
        "sandboxes",
        "elasticsearches",
    ]
    assert [pluralize_kind(kind) for kind in kinds] == plurals


def test_both_ingress_versions_give_the_same_routes() -> None:
    current = JsonView({"spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}})
    beta = JsonView({"spec": {"backend": {"serviceName": "web", "servicePort": 80}}})
    assert list_service_routes(beta) == list_service_routes(current)
    assert [(route.service, route.port) for route in list_service_routes(beta)] == [("web", "80")]

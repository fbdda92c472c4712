"""Who can reach whom after a change of NetworkPolicies or labels."""

import pytest

from tests.core.assessment.objects import (
    WEB,
    build_admission,
    build_egress,
    build_object,
    build_policy,
    build_workload,
    list_findings,
    list_harms,
    list_notes,
    patch_object,
)

WORKLOADS = (build_workload(), build_workload(name="web"))
PAYMENTS = {"namespaceSelector": {"matchLabels": {"team": "pay"}}}
PORT = {"ports": [{"port": 8080}]}
ELSEWHERE = ", unless a policy outside this change allows it."


POLICY = build_policy(ingress=[{"from": [WEB | PAYMENTS], **PORT}])


@pytest.mark.parametrize(
    ("rules", "harms"),
    [
        ([{}], ["Lets every pod reach api."]),
        ([{"from": [], **PORT}], ["Lets every pod reach api on port 8080."]),
        ([], [f"Lets nothing reach api{ELSEWHERE}"]),
        (
            [{"from": [WEB | PAYMENTS]}],
            ["Lets pods with app=web in namespaces with team=pay reach api on every port."],
        ),
        (
            [{"from": [WEB, PAYMENTS], **PORT}],
            ["Lets every pod in namespaces with team=pay reach api on port 8080."],
        ),
        (
            [{"from": [WEB | {"namespaceSelector": {}}], **PORT}],
            ["Lets pods with app=web in every namespace reach api on port 8080."],
        ),
        (
            [{"from": [{"ipBlock": {"cidr": "128.0.0.0/1"}}]}],
            ["Lets every address in 128.0.0.0/1 reach api."],
        ),
    ],
)
def test_a_rule_that_opens_or_closes_everything_is_a_harm(rules, harms):
    assert list_harms(POLICY, build_policy(ingress=rules), WORKLOADS) == harms


def test_one_more_caller_or_port_is_only_a_note():
    rules = [*POLICY["spec"]["ingress"], {"from": [WEB], "ports": [{"port": 9090}]}]
    assert list_notes(POLICY, build_policy(ingress=rules), WORKLOADS) == [
        "Lets pods with app=web reach api on port 9090."
    ]


def test_another_spelling_of_the_same_rules_has_no_finding():
    rules = [{"from": [WEB | PAYMENTS], "ports": [{"port": 8080, "protocol": "TCP"}]}] * 2
    assert list_notes(POLICY, build_policy(ingress=rules, policyTypes=["Ingress"]), WORKLOADS) == []


def test_a_deletion_opens_only_what_no_other_policy_isolates():
    assert list_harms(POLICY, None, WORKLOADS)[0] == "Lets every pod reach api."
    default_deny = build_object("NetworkPolicy", "deny", spec={"podSelector": {}})
    assert list_harms(POLICY, None, (*WORKLOADS, default_deny))[0] == f"Lets nothing reach api{ELSEWHERE}"


@pytest.mark.parametrize(
    "spec", [{"podSelector": {"matchLabels": {"app": "apy"}}}, {"policyTypes": ["Egress"], "egress": [{}]}]
)
def test_a_policy_that_stops_covering_a_workload_opens_it(spec):
    assert "Lets every pod reach api." in list_harms(POLICY, patch_object(POLICY, spec=spec), WORKLOADS)


def test_a_workload_that_leaves_its_policy_is_opened():
    policy = build_object("NetworkPolicy", spec={"podSelector": {"matchLabels": {"team": "shop"}}})
    relabelled = patch_object(WORKLOADS[0], spec={"template": {"metadata": {"labels": {"team": None}}}})
    assert list_harms(WORKLOADS[0], relabelled, (policy, WORKLOADS[1])) == ["Lets every pod reach api."]


def test_pods_that_are_deployed_elsewhere_are_named_by_their_labels():
    assert list_harms(POLICY, build_policy(ingress=[{}])) == ["Lets every pod reach the pods with app=api."]


def test_an_egress_rule_needs_dns():
    database = {"to": [{"ipBlock": {"cidr": "10.1.0.0/24"}}], "ports": [{"port": 5432}]}
    dns = {"to": [{"namespaceSelector": {}}], "ports": [{"port": 53, "protocol": "UDP"}]}
    closed = build_policy(policyTypes=["Egress"], egress=[database])
    working = build_policy(policyTypes=["Egress"], egress=[database, dns])
    assert list_harms(None, closed, WORKLOADS) == [f"Cuts api off from DNS{ELSEWHERE}"]
    assert list_notes(None, working, WORKLOADS)[0].startswith(
        "Lets api reach only every address in 10.1.0.0/24 on port 5432"
    )
    assert list_notes(closed, working, WORKLOADS) == [
        "Lets api reach every pod in every namespace on port 53/UDP."
    ]


def build_selector(key, operator, *values):
    return {"matchExpressions": [{"key": key, "operator": operator, "values": list(values)}]}


@pytest.mark.parametrize(
    "peer",
    [
        {"namespaceSelector": build_selector("kubernetes.io/metadata.name", "Exists")},
        {"namespaceSelector": build_selector("kubernetes.io/metadata.name", "NotIn", "nowhere")},
        {"namespaceSelector": {}, "podSelector": build_selector("zz", "DoesNotExist")},
        {"podSelector": build_selector("app", "NotIn", "job")},
    ],
)
def test_a_selector_that_only_excludes_opens_the_pods_and_stops_nobody(peer):
    (finding,) = list_findings(build_admission(WEB), build_admission(peer), WORKLOADS)
    assert finding.is_harm
    assert finding.text.startswith("Lets ")


def test_selectors_are_compared_by_meaning():
    job = {"podSelector": {"matchLabels": {"app": "job"}}}
    both = build_admission({"podSelector": build_selector("app", "In", "web", "job")})
    assert list_notes(build_admission(WEB, job), both, WORKLOADS) == []
    assert list_notes(both, build_admission(WEB), WORKLOADS) == [
        f"Stops pods with app=job from reaching api on port 8080{ELSEWHERE}"
    ]


def test_a_caller_that_another_label_admits_is_not_stopped():
    team = build_admission({"podSelector": {"matchLabels": {"team": "shop"}}})
    assert list_notes(build_admission(WEB), team, WORKLOADS) == [
        "Lets pods with team=shop reach api on port 8080."
    ]


def test_a_named_port_is_resolved_or_doubted():
    api = build_workload(container={"ports": [{"name": "http", "containerPort": 8080}]})
    versions = (build_admission(WEB), build_admission(WEB, port="http"))
    assert list_notes(*versions, [api]) == []
    assert list_notes(*versions)[0].startswith("May stop pods with app=web")


def test_each_of_many_replaced_ranges_is_found():
    def build_ranges(network):
        return build_admission(
            *({"ipBlock": {"cidr": f"{network}.{n // 256}.{n % 256}.0/24"}} for n in range(1000))
        )

    assert len(list_notes(build_ranges(11), build_ranges(12), WORKLOADS)) == 2000


def test_dns_needs_udp():
    udp = {"port": 53, "protocol": "UDP"}
    tcp = {"port": 53}
    assert list_harms(build_egress(udp), build_egress(tcp), WORKLOADS) == [
        f"Cuts api off from DNS{ELSEWHERE}"
    ]
    assert list_notes(build_egress(udp, tcp), build_egress(udp), WORKLOADS) == [
        f"Stops api from reaching every address on port 53{ELSEWHERE}"
    ]


@pytest.mark.parametrize(
    ("selector", "words"),
    [
        (build_selector("x", "DoesNotExist"), "pods without the label x"),
        (build_selector("x", "Exists"), "pods with the label x"),
        (build_selector("x", "NotIn", "a", "b"), "pods without x=a or x=b"),
        (
            build_selector("x", "DoesNotExist") | WEB["podSelector"],
            "pods with app=web and without the label x",
        ),
    ],
)
def test_a_selector_is_said_in_words(selector, words):
    findings = list_findings(build_policy(), build_admission({"podSelector": selector}), WORKLOADS)
    assert findings[0].text == f"Lets {words} reach api on port 8080."


def test_every_tcp_port_does_not_include_dns_over_udp():
    before = build_policy(policyTypes=["Egress"], egress=[{}])
    assert list_harms(before, build_egress({"protocol": "TCP"}), WORKLOADS) == [
        f"Cuts api off from DNS{ELSEWHERE}"
    ]

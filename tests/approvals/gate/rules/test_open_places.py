"""In an open namespace that is not production, one person signs a harmless change of high risk alone."""

import pytest

from interlock.core.policy.change_rules import STARTING_SWITCHES
from tests.approvals.tasks.gate import build_step
from tests.support.gate.ends import build_steps, open_end_gate
from tests.support.gate.night import activate_signed_bundle

PLACE = {"cluster": "prod", "namespace": "shop", "groups": ["sre"]}
NEW_KEY = build_step("patch-object", kind="ConfigMap", name="settings", fields={"data": {"level": "debug"}})
POD_SPEC = {"containers": [{"name": "app"}]}
gate = pytest.fixture(open_end_gate)


def set_open_places(gate, *places):
    edits = gate.settings.edits.model_copy(update={"open": list(places)})
    gate.settings = gate.settings.model_copy(update={"edits": edits})


def prepare_place(gate, **policy):
    set_open_places(gate, "prod/shop")
    activate_signed_bundle(gate, {**STARTING_SWITCHES, "not_production": [PLACE], **policy})


def can_sign_alone(gate, request):
    change = gate.request_action(request)
    assert (change.state, change.card.risk) == ("PROPOSED", "high"), change.note
    return "alone_groups" in change.card.need


def build_variable_edit(**variable):
    container = {"name": "app", "env": [{"name": "LEVEL", **variable}]}
    fields = {"spec": {"template": {"spec": {"containers": [container]}}}}
    return build_step("patch-object", kind="Deployment", name="ranker", fields=fields)


def build_creation(kind, **spec):
    fields = {"spec": {"template": {"spec": POD_SPEC}, **spec}}
    return build_step("create-object", kind=kind, name="new", fields=fields)


def test_one_signature_makes_a_harmless_change_of_high_risk(gate):
    prepare_place(gate)
    change = gate.say("ana", gate.request_action(NEW_KEY))
    assert (change.state, change.card.risk) == ("APPROVED", "high")
    assert gate.executor.execute_change(change.id) == "SUCCEEDED"
    assert can_sign_alone(gate, build_variable_edit(value="debug"))
    assert can_sign_alone(gate, build_creation("Job", parallelism=5))


def test_a_closed_namespace_needs_the_usual_quorum_also_if_it_closes_after_the_signature(gate):
    prepare_place(gate)
    change = gate.say("ana", gate.request_action(NEW_KEY))
    set_open_places(gate, "prod/office", "lab/shop")
    assert gate.executor.execute_change(change.id) == "STALE"
    assert not can_sign_alone(gate, NEW_KEY)


@pytest.mark.parametrize(
    "request_",
    [
        build_variable_edit(valueFrom={"secretKeyRef": {"name": "root", "key": "a"}}),
        build_variable_edit(value="http://api.office.svc"),
        build_step("scale", kind="Deployment", name="ranker", replicas=0),
        build_creation("Deployment", replicas=500),
        build_creation("Job", parallelism=500),
        build_creation("Job", template={"spec": POD_SPEC | {"priorityClassName": "system-node-critical"}}),
        build_creation("pvc", volumeName="ledger"),
        build_creation("StatefulSet", volumeClaimTemplates=[{"spec": {"volumeName": "ledger"}}]),
        build_steps(build_creation("Job", parallelism=30), build_creation("Deployment", replicas=30)),
        build_steps(
            build_creation("Deployment", replicas=30),
            build_step(
                "create-object",
                kind="hpa",
                name="new",
                fields={"spec": {"minReplicas": 40, "maxReplicas": 40}},
            ),
        ),
        build_step("create-object", kind="ServiceAccount", name="runner"),
        build_step("create-object", kind="Role", name="reader", fields={"rules": []}),
        build_step("create-object", kind="endpoints", name="db", fields={"subsets": []}),
        build_step("create-object", kind="endpointslices.discovery.k8s.io", name="db"),
        build_step("create-object", kind="pools.example.com", name="gpu", fields={"spec": {"size": 1}}),
    ],
)
def test_a_harm_an_address_elsewhere_and_some_kinds_need_the_usual_quorum(gate, request_):
    prepare_place(gate)
    assert not can_sign_alone(gate, request_)


def test_a_rule_of_the_team_still_binds(gate):
    prepare_place(gate, rules=[{"name": "risky", "risks": ["high"], "quorum": 2}])
    assert not can_sign_alone(gate, NEW_KEY)

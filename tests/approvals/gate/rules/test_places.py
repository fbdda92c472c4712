"""Which previews stay inside their namespaces, and when one signature stops being enough."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from interlock.approvals.contract.model import Assessment, Preview, Target
from interlock.approvals.contract.writes import Create, Delete, Evict, ExpireSilence, Patch
from interlock.approvals.gate.rules import places
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.approvals.gate.rules.ends import EndPlan
from interlock.approvals.gate.rules.quorum_terms import add_quorum_terms
from interlock.core.clusters.object_diff import Diff
from interlock.core.errors import Forbidden
from interlock.core.policy.change_rules import STARTING_SWITCHES
from tests.approvals.tasks.gate import build_step
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.ends import open_end_gate
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.properties.shop import DEPLOYMENTS

RESTART = CLUSTER_REQUESTS["rollout-restart"]
WRITE = Patch(DEPLOYMENTS, "shop", "web", {})
PLACE = {"cluster": "prod", "groups": ["sre"]}
gate = pytest.fixture(open_end_gate)


def list_namespaces(*writes, **fields):
    preview = Preview(
        Target("prod", DEPLOYMENTS, "shop", "web"), "dry run", Diff(()), None, None, writes=writes
    )
    return places.list_confined_namespaces(replace(preview, **fields))


def test_each_write_goes_to_a_namespace_and_to_one_of_the_own_kinds():
    writes = (
        WRITE,
        Evict("a", "web", "uid"),
        Delete("jobs.batch", "b", "web", "uid"),
        Create("configmaps", "c", "web", {}),
    )
    assert list_namespaces(*writes) == ("a", "b", "c", "shop")
    for write in (
        ExpireSilence("1"),
        replace(WRITE, namespace=""),
        replace(WRITE, kind="ingresses.networking.k8s.io"),
        replace(WRITE, kind="httproutes.gateway.networking.k8s.io"),
    ):
        assert list_namespaces(WRITE, write) == ()
    assert list_namespaces(WRITE, other_targets=(Target("prod", DEPLOYMENTS, "shop", "api"),)) == ()


@pytest.mark.parametrize("rule", ["new-access", "privileged", "public", "redirected", "capacity"])
def test_a_finding_that_reaches_further_leaves_the_place(rule):
    findings = (SimpleNamespace(rule="capacity"), SimpleNamespace(rule=rule))
    assert list_namespaces(WRITE, assessment=Assessment(findings=findings)) == ("shop",) * (
        rule == "capacity"
    )


def build_pod(**labels):
    return {"kind": "Pod", "metadata": {"labels": labels}}


def build_workload(**labels):
    return {"kind": "Deployment", "spec": {"template": build_pod(**labels)}}


@pytest.mark.parametrize(
    ("before", "after", "has_gaps", "is_confined"),
    [
        (build_pod(a="1"), build_pod(a="2"), False, False),
        (build_pod(a="1"), build_pod(a="1"), True, True),
        (build_workload(a="1"), build_workload(a="2"), True, False),
        (build_workload(a="1"), build_workload(a="2"), False, True),
        (build_workload(a="1"), build_workload(a="1"), True, True),
        ({}, build_pod(a="1"), False, True),
        ({}, build_pod(a="1"), True, False),
        ({}, build_workload(a="1"), True, False),
        (build_workload(a="1"), {}, True, True),
        (build_pod(**{"app.kubernetes.io/part-of": "argocd"}), {}, False, False),
        (build_pod(**{"app.kubernetes.io/part-of": "flux"}), {}, False, False),
        ({}, {"apiVersion": "v1", "kind": "Service", "spec": {"type": "LoadBalancer"}}, False, False),
    ],
)
def test_new_labels_deployers_and_public_services_leave_the_place(before, after, has_gaps, is_confined):
    versions = ((build_pod(), build_pod()), (before, after))
    namespaces = list_namespaces(WRITE, versions=versions, assessment=Assessment(has_gaps=has_gaps))
    assert namespaces == ("shop",) * is_confined


def name_places(gate, *named_places):
    activate_signed_bundle(gate, STARTING_SWITCHES | {"not_production": list(named_places)})
    return gate.rules()


def build_record(*objector_ids):
    objections = [None, *(SimpleNamespace(person_id=person_id) for person_id in objector_ids)]
    return [SimpleNamespace(objection=objection) for objection in objections]


def refuse_reads(_point):
    raise Forbidden("it may not be read")


def test_a_proposal_is_confined_only_if_somebody_may_sign_it_alone(gate):
    edit = build_step(
        "patch-object", kind="ConfigMap", name="settings", fields={"data": {"mode": "api.office.svc"}}
    )
    proposal, preview = gate.load_proposal(gate.request_action(edit)), gate.preview_request(edit)
    context = gate.open_connection("prod").context

    def confine(policy, record=(), proposal=proposal, context=context):
        return places.add_place_terms(proposal, preview, record, policy, context).confined_to

    assert confine(name_places(gate, PLACE | {"namespace": "shop"})) == ()
    policy = name_places(gate, PLACE)
    assert confine(policy) == confine(policy, build_record("oidc:ana")) == ("office", "shop")
    assert confine(policy, build_record("oidc:ben")) == ()
    assert confine(policy, proposal=replace(proposal, risk="high")) == ()
    protecting_edits = context.edits.model_copy(update={"protected_namespaces": ("office",)})
    assert confine(policy, context=replace(context, edits=protecting_edits)) == ()
    wider_preview = replace(preview, other_targets=(preview.target,))
    assert places._read_reached_namespaces(wider_preview, context) == ()
    gate.board.reached = refuse_reads
    assert places._read_reached_namespaces(preview, context) == ()
    assert confine(policy) == ()


def test_a_task_and_a_pod_with_access_to_its_node_are_never_confined(gate):
    policy, context = name_places(gate, PLACE), gate.open_connection("prod").context
    task = gate.load_proposal(gate.request_action(CLUSTER_REQUESTS["run-task"]))
    proposal = replace(gate.load_proposal(gate.request_action(RESTART)), confined_to=())
    steps = {"cluster": "prod", "steps": [RESTART, CLUSTER_REQUESTS["run-task"]]}
    for other in (replace(task, risk="low"), replace(proposal, action="steps", args=steps)):
        assert (
            places.add_place_terms(other, gate.preview_request(RESTART), (), policy, context).confined_to
            == ()
        )
    gate.get_workload("web")["spec"]["template"]["spec"]["hostPID"] = True
    assert (
        places.add_place_terms(proposal, gate.preview_request(RESTART), (), policy, context).confined_to == ()
    )


def test_keeping_inherits_the_place_while_it_lasts_and_nobody_objects(gate):
    proposal = gate.load_proposal(gate.request_action(RESTART))
    kept = replace(proposal, confined_to=("shop",))
    policy = name_places(gate, PLACE)
    assert places.inherit_place_terms(proposal, kept, (), policy) == kept
    assert places.inherit_place_terms(proposal, proposal, (), policy) == proposal
    assert places.inherit_place_terms(proposal, kept, build_record("oidc:ben"), policy) == proposal
    assert places.inherit_place_terms(proposal, kept, (), name_places(gate)) == proposal


def test_one_signature_stops_being_enough_after_an_objection_or_a_wider_effect(gate):
    policy, context = name_places(gate, PLACE), gate.open_connection("prod").context
    change, preview = gate.say("ana", gate.request_action(RESTART)), gate.preview_request(RESTART)
    row, signed_decisions = gate.change_store.get(change.id)
    decisions = gate.signer.verify_all_decisions(signed_decisions, row.id, row.digest)
    wider_preview = replace(preview, other_targets=(preview.target,))

    def find_cause(preview, record=(), decisions=decisions, **fields):
        proposal = replace(row.load_proposal(), **fields)
        try:
            places.require_still_confined(
                row, proposal, decisions, preview, record, context=context, effective_policy=policy
            )
        except ProposalInvalid as invalid:
            return invalid.message.partition("because ")[2] if invalid.event == "stale" else invalid.event
        return None

    assert find_cause(preview) is find_cause(wider_preview, keeps="chg-1") is None
    assert find_cause(preview, build_record("oidc:ben"), confined_to=()) is None
    assert find_cause(wider_preview) == "its effect may now reach beyond its namespace"
    assert (
        find_cause(preview, build_record("oidc:ben"))
        == "somebody denied or cancelled another change of this target"
    )
    assert (
        find_cause(wider_preview, decisions=[replace(decisions[0], principal="oidc:ben", alias="")]) is None
    )


def test_a_stricter_return_lowers_no_quorum_and_a_keep_inherits_its_place(gate):
    proposal = gate.load_proposal(gate.request_action(RESTART))
    confined_proposal = replace(proposal, confined_to=("shop",))
    options = {"context": gate.open_connection("prod").context, "effective_policy": name_places(gate, PLACE)}

    def add_terms(**fields):
        end_plan = EndPlan(gate.preview_request(RESTART), **fields)
        return add_quorum_terms(proposal, gate.parse_request(RESTART)[1], end_plan, (), **options)

    assert add_terms() == add_terms(kept_proposal=confined_proposal) == (confined_proposal, "")
    assert add_terms(has_fixed_quorum=True) == (proposal, "")

"""What the gate records and shows of own signatures, of returns, and of a write whose answer was lost."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from interlock.approvals.client.cap_delay import find_cap_delay
from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.gate.review.workflow import ApprovalWorkflow
from interlock.approvals.gate.rules import recent_bounds
from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.record.card import format_quorum_rule
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import parse_steps
from interlock.approvals.sequences.pod_replacement import add_pod_replacements
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.json_view import JsonView
from interlock.core.policy.change_rules import ChangePolicy
from interlock.core.policy.changes import need
from tests.approvals.tasks.gate import build_edit_step, build_step
from tests.support.gate.ends import APPLICATIONS, build_scale, build_steps, open_end_gate
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.policy_values import effective_policy, proposal
from tests.support.gate.properties.shop import DEPLOYMENTS, build_edit

gate = pytest.fixture(open_end_gate)
SCALE_UP = build_scale("ranker", 3)
SWITCHES = {"requester_may_sign": True, "not_production": [{"cluster": "prod", "groups": ["owners", "sre"]}]}


def test_the_card_and_the_log_mark_an_own_signature_and_one_in_a_place(gate):
    def sign_change(name, change):
        gate.say(name, change)
        body = gate.audit.tail(1)[0].body
        return body.get("own_request"), body.get("not_production")

    def is_eligible(name, change):
        return gate.change_client.is_eligible_approver(gate.who(name), gate.reload(change))

    activate_signed_bundle(gate, SWITCHES)
    change, stop = gate.request_action(SCALE_UP), gate.request_action(build_scale("web", 0))
    assert (change.card.need["alone_groups"], stop.card.need["others"]) == (["owners", "sre"], 1)
    assert "others" not in change.card.need and "alone_groups" not in stop.card.need
    assert is_eligible("ana", stop) and is_eligible("ben", stop)
    assert (sign_change("ana", stop), is_eligible("ana", stop)) == ((True, None), False)
    assert (sign_change("ben", change), is_eligible("ana", change)) == ((None, True), False)


def test_a_quorum_rule_names_the_seats_and_who_signs_alone():
    def format_rule(**fields):
        attributes = effective_policy().build_attributes_from_proposal(proposal(**fields))
        return format_quorum_rule(need(ChangePolicy.model_validate(SWITCHES), attributes)).partition(
            ", over"
        )[0]

    assert format_rule(risk="high") == "2 people, of whom 1 may have asked for it"
    assert format_rule(confined_to=("shop",)) == (
        "one person, not one who asked for it, or one of owners or sre alone, since this is not production"
    )


@pytest.mark.parametrize(
    ("signed_need", "fields", "is_full"),
    [
        ({"quorum": 2}, {}, True),
        ({"quorum": 3, "others": 2}, {}, True),
        ({"quorum": 2, "others": 1}, {}, False),
        ({"quorum": 1, "others": 2}, {}, False),
        ({}, {}, False),
        ({"quorum": 2}, {"confined_to": ("shop",)}, False),
    ],
)
def test_a_full_quorum_has_enough_other_people_and_no_place(signed_need, fields, is_full):
    entry = SimpleNamespace(decisions=(), proposal=proposal(**fields), need=JsonView(signed_need))
    assert recent_bounds._had_full_quorum(entry, effective_policy()) is is_full


def test_a_return_wakes_the_worker_waits_for_no_cap_and_is_not_cancelled(gate):
    gate.changes(defaults={"executions_per_hour": 1})
    change, wakes = gate.make_until(SCALE_UP), []
    claim = gate.audit.of_kind("change.claim", after=0)[-1].body
    assert (claim["policy"], claim["solo"]) == (gate.rules().version, False)
    parts = (gate.change_store, gate.change_client, gate.rules, gate, gate.signer, gate.redactor)
    workflow = ApprovalWorkflow(*parts, on_approved=lambda: wakes.append(1))
    gate.change_client = ChangeClient(
        gate.change_store, gate.rules, gate.redactor, preview=workflow.create_proposal
    )
    attempt = gate.request_other_end("end-change", change)
    assert (attempt.state, wakes) == ("APPROVED", [1])
    row, return_proposal = gate.change_store.get(attempt.id)[0], gate.load_proposal(attempt)
    assert find_cap_delay(gate.change_store, row, return_proposal, gate.rules()) is None
    assert find_cap_delay(gate.change_store, row, replace(return_proposal, returns=""), gate.rules())
    with pytest.raises(PolicyDenied, match="not cancelled"):
        gate.workflow.revoke_change(gate.decider("ana").principal, row.id, "no")
    with pytest.raises(PolicyDenied, match="not cancelled"):
        gate.change_client.withdraw_change(gate.who("ana"), attempt.id, note="no")


def test_a_keep_is_done_with_its_claim_and_its_card_shows_the_new_end(gate):
    change = gate.make_until(SCALE_UP)
    assert (
        "ends:\n  Goes back by itself 2 hours after it is made.\n  spec.replicas: 3 -> 2"
        in change.card.render_text()
    )
    keep = gate.approve_change(gate.request_other_end("keep-change", change, until="1h"))
    assert keep.card.end_sentence == "Goes back by itself at 2026-11-23 15:00 UTC."
    assert gate.executor.execute_change(keep.id) == gate.state(keep) == "SUCCEEDED"
    card = replace(keep.card, ends_at="", return_differences=())
    assert (card.end_sentence, "ends:" in card.render_text()) == ("", False)
    assert not {"ends_at", "ends_after", "return_diff", "ended_namespaces"} & card.to_json().keys()
    assert gate.reload(keep).note == f"{change.id} is kept"
    assert gate.executor.outdated_proposals.close_outdated() == 0


@pytest.mark.parametrize(
    ("fault", "metadata", "mode", "state"),
    [
        ("lost after", {}, "debug", "SUCCEEDED"),
        ("lost before", {}, "old", "FAILED"),
        ("lost before", {"annotations": {PROPOSAL_ANNOTATION: "third"}}, "old", "OUTCOME_UNKNOWN"),
        ("lost before", {"generation": 9}, "old", "OUTCOME_UNKNOWN"),
        ("lost before", {}, "third", "OUTCOME_UNKNOWN"),
    ],
)
def test_a_lost_write_is_unmade_only_if_nobody_wrote_its_object(gate, fault, metadata, mode, state):
    gate.board.fault = fault
    change = gate.run_change(gate.request_action(build_edit_step("debug")))
    settings = gate.board.objects["configmaps", "shop", "settings"]
    settings["metadata"].update(metadata)
    settings["data"]["mode"] = mode
    assert gate.recover_change(change).state == state


def test_preconditions_bind_only_the_own_fields_and_mark_each_further_section():
    subject = KubeObject({"metadata": {"generation": 4}})
    observed = ObservedState(subject, {"a": 1}, path="spec", own_fields={"b": 1}, effect_fields={"c": 1})
    conditions = find_action("scale").build_preconditions(observed)
    assert conditions.generation == 4
    assert [(path, len(digest)) for path, digest in conditions.parts] == [("b", 8), ("c", 0), ("c", 8)]
    observed = ObservedState(subject, {"spec": {"replicas": 1, "a": 1}}, autoscaled_path=("spec", "replicas"))
    assert [path for path, _ in find_action("scale").build_preconditions(observed).parts] == ["spec.a"]


def test_steps_have_one_end(gate):
    step = {**SCALE_UP, "args": SCALE_UP["args"] | {"until": "1h"}}
    with pytest.raises(BadInput, match=r"^step 1: all steps have one end"):
        parse_steps(gate.parse_request(build_steps(step))[1])


def test_a_card_names_the_deployer_that_it_pauses(gate):
    context = replace(
        gate.open_connection("prod").context, paused_deployers=((APPLICATIONS, "argocd", "mail"),)
    )
    gate.get_sync_policy().clear()
    action, args = gate.parse_request(build_scale("mail", 5))
    assert action.preview_offline(args, context).owner.evidence.endswith("; Interlock pauses it")


def test_the_claim_counts_what_ran_since_the_checks(gate):
    def run_other_change(point):
        if point == "dry run":
            gate.board.reached = lambda _: None
            gate.executor.execute_change(other_change.id)

    gate.changes(caps=[{"name": "one", "executions_per_hour": 1}])
    other_request = build_step("scale", namespace="office", kind="Deployment", name="web", replicas=4)
    change, other_change = (
        gate.approve_change(gate.request_action(step)) for step in (SCALE_UP, other_request)
    )
    gate.board.reached = run_other_change
    with pytest.raises(RetryLater, match="an hour"):
        gate.executor.execute_change(change.id)
    assert (gate.state(change), gate.state(other_change)) == ("APPROVED", "SUCCEEDED")


def test_an_undo_of_a_template_is_bound_to_all_of_it_and_a_timed_fix_removes_no_pod(gate):
    request = build_edit(DEPLOYMENTS, "web", template={"spec": {"priorityClassName": "low"}})
    preview = gate.preview_request(request, bound_to=gate.get_workload("web")["metadata"]["uid"])
    assert ("spec.template", "") in preview.preconditions.parts
    action, args = find_action(request["action"]), {"cluster": "prod", "until": "1h", **request["args"]}
    assert add_pod_replacements(action, args, SimpleNamespace(allows_steps=True)) == (action, args)


def test_a_signature_under_the_night_rule_is_no_full_quorum():
    decisions = (SimpleNamespace(night_alert="alert-1"),)
    entry = SimpleNamespace(decisions=decisions, proposal=proposal(), need=JsonView({"quorum": 2}))
    assert not recent_bounds._had_full_quorum(entry, effective_policy())

"""An offer is judged like its request, also if it has or moves an end."""

import pytest

from interlock.approvals.client.expected_approvals import UNKNOWN_APPROVALS
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.identity import Principal
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.ends import PAUSE, build_scale, build_steps, open_end_gate
from tests.support.gate.world import HEADER, RULES

gate = pytest.fixture(open_end_gate)
SCALE_UP = build_scale("ranker", 3)
ONE_APPROVAL = "needs 1 approval; enough approvers are known"


def predict_change(gate, request, by="ana", **args):
    args = {"cluster": "prod", **request["args"], **args}
    context = gate.open_connection("prod").context
    return gate.change_client.predict_change(gate.who(by), request["action"], args, context)


def build_end_request(action, change):
    return {"action": action, "args": {"change": change.id}}


def test_an_offer_names_its_approvals_or_says_that_they_are_not_known(gate):
    pull_request = {"action": "pull-request", "args": {"change": "scale", "arguments": SCALE_UP["args"]}}
    for request in (pull_request, build_steps(SCALE_UP, CLUSTER_REQUESTS["cronjob-run"])):
        assert predict_change(gate, request).approvals == UNKNOWN_APPROVALS
    for request in (SCALE_UP, CLUSTER_REQUESTS["silence"]):
        assert predict_change(gate, request).approvals == ONE_APPROVAL
    with pytest.raises(BadInput, match="cannot have an end"):
        predict_change(gate, CLUSTER_REQUESTS["rollout-restart"], until="1h")
    gate.set_replicas_by_hand("ranker", 0)
    assert predict_change(gate, SCALE_UP, until="1h").approvals.startswith("needs 2 approvals")


def test_an_offer_says_that_a_cap_would_hold_it(gate):
    gate.changes(defaults={"executions_per_hour": 1})
    gate.run_change(gate.request_action(SCALE_UP))
    gate.clock.pass_by(minutes=59)
    approvals = predict_change(gate, build_scale("ranker", 4)).approvals
    assert approvals.startswith(f"{ONE_APPROVAL}; tell the asker that even if approved, it must wait: ")


def test_an_offer_to_move_an_end_has_the_terms_of_its_change(gate):
    outer, inner = gate.make_until(SCALE_UP, "3h"), gate.make_until(build_scale("ranker", 4))
    end, keep = (build_end_request(action, inner) for action in ("end-change", "keep-change"))
    assert predict_change(gate, end).approvals == "needs no approval: its return is signed"
    for args in ({}, {"until": "30m"}):
        assert predict_change(gate, keep, **args).approvals == ONE_APPROVAL
    with pytest.raises(BadInput, match=outer.id):
        predict_change(gate, keep, until="90m")
    with pytest.raises(BadInput, match="always has an end"):
        predict_change(gate, build_end_request("keep-change", gate.make_until(PAUSE)))


def test_a_request_about_an_end_gets_the_place_and_the_thread_of_its_change(gate):
    def complete_args(action, by="ana"):
        return gate.change_client.complete_end_args(gate.who(by), action, {"change": change.id})

    change = gate.make_until(SCALE_UP)
    place = {"change": change.id, "cluster": "prod", "namespaces": ["shop"]}
    assert complete_args("end-change") == complete_args("keep-change", "dan") == place
    assert complete_args("scale") == {"change": change.id}
    assert gate.change_client.complete_end_args(gate.who("ana"), "end-change", {}) == {}
    with pytest.raises(PolicyDenied) as refusal:
        complete_args("end-change", "dan")
    assert refusal.value.hint.startswith("ask them")
    gate.edit_row(change, conversation="thread")
    assert gate.request_other_end("keep-change", change).conversation == "thread"
    gate.edit_row(change, ending=None)
    with pytest.raises(BadInput, match="does not wait"):
        complete_args("keep-change")


def test_a_request_needs_its_right_and_a_possible_end_but_an_early_end_needs_no_right(gate):
    with pytest.raises(BadInput, match="cannot have an end"):
        gate.request_until(CLUSTER_REQUESTS["rollout-restart"])
    change, args = gate.make_until(SCALE_UP), {"cluster": "prod", **build_scale("web", 25)["args"]}
    assert gate.change_client.request_change(Principal("local:ana"), "scale", args, reason="load").card
    with pytest.raises(PolicyDenied):
        gate.change_client.request_change(gate.who("eve"), "scale", args, reason="load")
    gate.bundle(
        HEADER, RULES + '@id("x") forbid (principal, action == Interlock::Action::"request", resource);'
    )
    assert gate.request_other_end("end-change", change).action == "end-change"


def test_an_offer_follows_the_policy_for_git_and_for_pods(gate):
    gate.changes(gitops_owned=["live"], caps=[{"name": "few", "pods": 2}])
    assert predict_change(gate, build_scale("mail", 5)).approvals == ONE_APPROVAL
    gate.set_replicas_by_hand("ranker", 0)
    with pytest.raises(PolicyDenied, match="few"):
        predict_change(gate, SCALE_UP, until="1h")

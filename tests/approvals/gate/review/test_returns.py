"""What a return proposes, which of its steps are due, and what a request to keep a change needs."""

from dataclasses import FrozenInstanceError, replace
from datetime import timedelta
from types import SimpleNamespace

import pytest

from interlock.approvals.contract.model import Assessment, Target
from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.review import keeping, returns
from interlock.approvals.gate.rules.signed_return import load_signed_end
from interlock.approvals.record.changes import generate_change_id
from interlock.core.assessment.model import ChangeFinding
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.policy.change_rules import ImpliedAction
from tests.approvals.tasks.gate import build_edit_step
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.ends import PAUSE, build_scale, build_steps, open_end_gate
from tests.support.gate.properties.shop import DEPLOYMENTS

SCALE_UP = build_scale("ranker", 3)
RESTART = CLUSTER_REQUESTS["rollout-restart"]
ENDING = {"at": "2026-11-23T14:00:00Z"}
gate = pytest.fixture(open_end_gate)


def load_end(gate, change):
    return load_signed_end(gate.change_store, gate.signer, change.id)


def survey_return(gate, change):
    survey = returns.survey_return(gate.audit, load_end(gate, change), gate.open_connection("prod").context)
    return (
        survey.back_numbers,
        [entry.number for entry in survey.due],
        survey.obstacle,
        survey.has_foreign_values,
    )


def record_return(gate, change, number, state):
    digest = f"return {number} {state}"
    gate.audit.note("change.claim", {"digest": digest, "returns": change.id, "reversals": str(number)})
    gate.audit.note("change.step", {"digest": digest, "step": 1, "state": state})


def test_each_step_is_read_as_it_will_be_once_the_later_ones_are_back(gate):
    change = gate.make_until(build_steps(SCALE_UP, build_scale("ranker", 4), build_scale("web", 25)))
    assert survey_return(gate, change) == (set(), [3, 2, 1], "", False)
    gate.set_replicas_by_hand("ranker", 3)
    assert survey_return(gate, change) == ({2}, [3, 1], "", False)
    gate.set_replicas_by_hand("ranker", 2)
    assert survey_return(gate, change) == ({1, 2}, [3], "", False)
    gate.set_replicas_by_hand("web", 7)
    obstacle = "somebody else has changed spec.replicas of Deployment shop/web since"
    assert survey_return(gate, change) == ({1, 2}, [], obstacle, True)
    del gate.board.objects[DEPLOYMENTS, "shop", "web"]
    gate.set_replicas_by_hand("ranker", 3)
    record_return(gate, change, 1, "sent")
    obstacle = "deployments.apps web is gone; its return was sent before, and is not sent again"
    assert survey_return(gate, change) == ({2}, [], obstacle, False)
    gate.set_replicas_by_hand("ranker", 9)
    record_return(gate, change, 2, "done")
    assert survey_return(gate, change)[0] == {2}
    record_return(gate, change, 1, "done")
    assert survey_return(gate, change) == ({1, 2}, [], "deployments.apps web is gone", False)


def test_a_restart_follows_what_went_back_and_a_pause_ends_only_after_everything(gate):
    change = gate.make_until(build_steps(PAUSE, build_edit_step("debug"), build_scale("web", 25), RESTART))
    assert survey_return(gate, change) == (set(), [3, 2, 4, 1], "", False)
    gate.board.edit("configmaps", "shop", "settings", {"data": {"mode": "third"}})
    assert survey_return(gate, change)[:2] == (set(), [3, 4])
    gate.set_replicas_by_hand("web", 24)
    assert survey_return(gate, change)[:2] == ({3}, [4])
    gate.set_replicas_by_hand("web", 7)
    assert survey_return(gate, change)[:2] == (set(), [])
    record_return(gate, change, 4, "done")
    gate.set_replicas_by_hand("web", 25)
    assert survey_return(gate, change)[:2] == (set(), [3])
    reversals, context = load_end(gate, change).end.reversals, gate.open_connection("prod").context
    assert returns.describe_held_rollouts(reversals, context) == ""
    gate.get_workload("web")["spec"]["paused"] = True
    assert returns.describe_held_rollouts(reversals * 2, context).count("is paused") == 1


def test_a_return_is_approved_on_the_terms_of_its_change(gate):
    gate.set_replicas_by_hand("ranker", 0)
    change = gate.make_until(build_scale("ranker", 4))
    gate.clock.pass_by(minutes=5)
    attempt = gate.request_other_end("end-change", change)
    original, proposal = gate.load_proposal(change), gate.load_proposal(attempt)
    assert (attempt.state, proposal.id, proposal.returns, proposal.owned) == (
        "APPROVED",
        attempt.id,
        change.id,
        False,
    )
    assert (proposal.harms, proposal.step_count, len(proposal.nonce)) == (original.end.harms, 1, 32)
    assert (
        ImpliedAction("scale", original.risk, "shop") in proposal.implied_actions
        and proposal.terms
        and proposal.bounds
    )
    assert len(proposal.writes) == 1
    assert proposal.expires_at == attempt.expires_at == gate.clock.now() + timedelta(hours=1)
    card = attempt.card
    assert (card.title, card.args, card.undone_by) == (
        "End a change",
        (f"change: {change.id}",),
        "requesting the change again",
    )
    assert card.quorum == f"nobody, because the approvers of {change.id} signed this return"
    ending = gate.reload(change).ending
    assert (ending.state, ending.by) == ("returning", attempt.id)
    [proposed], [approved] = (
        gate.audit.of_kind(f"change.{kind}", after=original.record)[1:] for kind in ("propose", "approve")
    )
    assert {
        "digest": proposal.digest,
        "returns": change.id,
        "diff": proposal.diff,
    }.items() <= proposed.body.items()
    assert {"returns": change.id, "signed": original.digest}.items() <= approved.body.items()
    with pytest.raises(BadInput, match="no longer waits"):
        plan_keeping(gate, change)
    assert gate.executor.execute_change(attempt.id) == "SUCCEEDED"


def test_a_return_names_what_stands_in_its_way(gate):
    def refuse_return():
        attempt = gate.request_other_end("end-change", change)
        assert attempt.state != "APPROVED"
        return attempt.note

    change = gate.make_until(build_scale("ranker", 1))
    gate.set_replicas_by_hand("ranker", 2)
    assert refuse_return().startswith("its fields are back already")
    gate.set_replicas_by_hand("ranker", 7)
    assert "somebody else" in refuse_return()
    gate.set_replicas_by_hand("ranker", 1)
    replay = replace(gate.open_connection("prod"), previewer=None)
    with pytest.raises(BadInput, match="replay"):
        approve_return(gate, change, SimpleNamespace(open_connection=lambda _: replay), requester="oidc:ana")
    spec = {"hard": {"pods": "1"}}
    status = spec | {"used": {"pods": "1"}}
    gate.board.put(
        "resourcequotas", "shop", "tight", kind="ResourceQuota", apiVersion="v1", spec=spec, status=status
    )
    assert "harm that its approvers did not see" in refuse_return()
    del gate.board.objects["resourcequotas", "shop", "tight"]
    window = {"since": "2026-11-23 11:00:00", "until": "2026-11-24 00:00:00", "zone": "UTC"}
    gate.changes(freezes=[{"name": "sale", "dated": [window]}])
    assert "sale freezes" in refuse_return()
    gate.clock.pass_by(hours=3)
    assert refuse_return().startswith("its return was over an hour late")


def test_an_end_comes_early_only_for_a_requester_and_after_what_lies_on_top(gate):
    change = gate.make_until(SCALE_UP)
    inner_change = gate.make_until(build_scale("ranker", 4))
    assert inner_change.id in gate.request_other_end("end-change", change).note
    with pytest.raises(PolicyDenied, match="only a requester"):
        gate.request_other_end("end-change", inner_change, by="dan")
    gate.clock.pass_by(hours=2)
    gate.set_replicas_by_hand("ranker", 3)
    for by in (None, "chg-0"):
        with pytest.raises(BadInput, match="no longer waits"):
            approve_return(
                gate, change, gate, lambda _, by=by: by and ENDING | {"state": "returning", "by": by}
            )
    assert (
        approve_return(gate, change, gate, lambda by: ENDING | {"state": "returning", "by": by}) == "APPROVED"
    )


def approve_return(gate, change, connector, build_ending=lambda _: ENDING, requester="oidc:dan"):
    """Store a request for the return as the schedule does, and hand it to the builder."""
    attempt = SimpleNamespace(id=generate_change_id())
    args = {"cluster": "prod", "change": change.id, "namespaces": ["shop"]}
    request = ChangeRequest("end-change", args, (requester,), "it is due", "web")
    place = {"cluster": "prod", "namespace": "shop", "conversation": ""}
    gate.change_store.add_request(
        attempt.id, request, **place, expires_at=gate.clock.now() + timedelta(hours=1)
    )
    row = gate.change_store.get(attempt.id)[0]
    gate.edit_row(change, ending=build_ending(attempt.id))
    builder = returns.ReturnBuilder(gate.change_store, connector, gate.signer, gate.redactor)
    with pytest.raises(FrozenInstanceError):
        builder.signer = None
    try:
        builder.approve_return(row, request, gate.rules())
        return gate.state(attempt)
    finally:
        gate.edit_row(attempt, state="DENIED")


def plan_keeping(gate, change, until="", **fields):
    request = {"action": "keep-change", "args": {"change": change.id, "namespaces": ["shop"], **fields}}
    args = {"until": until} if until else {}
    row = replace(gate.change_store.get(change.id)[0], requested_at=gate.clock.now())
    preview = gate.preview_request(request, **args)
    parsed_args = gate.parse_request(request, **args)[1]
    return keeping.plan_keeping(row, parsed_args, preview, change_store=gate.change_store, signer=gate.signer)


def test_keeping_needs_what_the_change_needed_and_says_how_the_end_moves(gate):
    gate.say("ben", gate.request_action(build_scale("ranker", 9)), "deny")
    gate.set_replicas_by_hand("ranker", 0)
    change = gate.make_until(build_scale("ranker", 4))
    original, plan = gate.load_proposal(change), plan_keeping(gate, change)
    assert (plan.end, plan.pods, plan.has_fixed_quorum, plan.kept_proposal) == (None, 4, True, original)
    assert plan.kept_card.diff == change.card.diff and plan.kept_record
    assessment = plan.preview.assessment
    assert (
        assessment.findings == change.card.findings
        and ImpliedAction("scale", "high", "shop") in assessment.implied_actions
    )
    assert plan.preview.other_targets == (Target("prod", DEPLOYMENTS, "shop", "ranker"),)
    for until, effect in (
        ("", "stays for good"),
        ("1h", "stays longer"),
        ("2026-11-23T13:00:00Z", "goes back earlier"),
    ):
        warning = plan_keeping(gate, change, until).preview.warnings[0]
        assert warning == f"{change.id} {effect}, instead of going back at 2026-11-23 14:00 UTC"
    end = plan_keeping(gate, change, "1h").end
    assert (end.at - gate.clock.now(), end.seconds, end.earlier_requesters) == (
        timedelta(hours=3),
        0,
        ("oidc:ana",),
    )
    with pytest.raises(BadInput, match="ends then already"):
        plan_keeping(gate, change, "2026-11-23T14:00:00Z")
    with pytest.raises(BadInput, match="another place"):
        plan_keeping(gate, change, namespaces=["office"])
    gate.edit_row(change, ending=None)
    with pytest.raises(BadInput, match="no longer waits"):
        plan_keeping(gate, change)


def test_a_second_keep_has_the_lasting_warnings_and_the_first_requester(gate):
    change = gate.make_until(CLUSTER_REQUESTS["cronjob-suspend"])
    prolonged_change = gate.run_change(gate.request_other_end("keep-change", change, by="dan", until="1h"))
    assert plan_keeping(gate, prolonged_change).preview.warnings[1:] == change.card.other_warnings != ()
    assert gate.request_other_end("end-change", prolonged_change).state == "APPROVED"


def test_neither_a_pause_nor_a_change_during_it_is_kept_for_good(gate):
    pause = gate.make_until(PAUSE)
    change = gate.make_until(build_scale("mail", 5), "1h")
    assert "always has an end" in gate.request_other_end("keep-change", pause).note
    assert "no later than the pause" in gate.request_other_end("keep-change", change).note


def test_a_step_is_back_only_if_its_own_fields_are_and_holds_no_other(gate):
    change = gate.make_until(
        build_steps(SCALE_UP, build_scale("web", 25), CLUSTER_REQUESTS["annotate"], build_scale("web", 26))
    )
    gate.set_replicas_by_hand("web", 7)
    assert survey_return(gate, change)[:2] == (set(), [3, 1])
    record_return(gate, change, 2, "done")
    assert survey_return(gate, change) == ({2, 4}, [3, 1], "", False)


def test_a_restart_is_due_alone_after_what_never_needed_to_go_back(gate):
    change = gate.make_until(build_steps(RESTART, SCALE_UP))
    signed_end = load_end(gate, change)
    restart_only = replace(signed_end, end=replace(signed_end.end, reversals=signed_end.end.reversals[1:]))
    survey = returns.survey_return(gate.audit, restart_only, gate.open_connection("prod").context)
    assert [entry.number for entry in survey.due] == [1]
    attempt = gate.request_other_end("end-change", change)
    assert gate.load_proposal(attempt).step_count == 2


def test_the_builder_itself_refuses_an_early_end_by_somebody_else(gate):
    change = gate.make_until(SCALE_UP)
    with pytest.raises(PolicyDenied, match="only a requester"):
        approve_return(gate, change, gate)


def test_a_return_has_the_floor_of_its_change(gate):
    change = gate.make_until(build_scale("ranker", 0))
    original = replace(gate.load_proposal(change), min_quorum=2)
    signed_end, preview = replace(load_end(gate, change), proposal=original), gate.preview_request(SCALE_UP)
    builder = returns.ReturnBuilder(gate.change_store, gate, gate.signer, gate.redactor)
    assert builder._build_proposal(signed_end, preview, gate.rules(), gate.clock.now()).min_quorum == 2


def test_a_prolonged_end_takes_back_only_the_steps_that_were_made(gate):
    gate.board.slow = True
    change = gate.make_until(build_steps(SCALE_UP, build_scale("web", 30)))
    assert [reversal.number for reversal in plan_keeping(gate, change, "1h").end.reversals] == [1]


@pytest.mark.parametrize("fields", [{"level": "review"}, {"is_final": True}])
def test_a_return_names_the_finding_that_is_a_new_harm_or_final(fields):
    note = ChangeFinding(rule="capacity", level="note", subject="web", text="It is mild.")
    findings = (note, note.model_copy(update={"text": "It is bad.", **fields}))
    preview = SimpleNamespace(assessment=Assessment(findings=findings))
    with pytest.raises(BadInput, match="It is bad"):
        returns._require_signed_harms(preview, SimpleNamespace(end=SimpleNamespace(harms=())))

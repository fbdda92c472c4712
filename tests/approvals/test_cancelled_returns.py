"""A later lasting change cancels the return of the fields that it sets, once it is written, and of no others."""

from __future__ import annotations

from dataclasses import replace

import pytest

from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.gate.rules.effective_policy import build_action_scope
from interlock.approvals.gate.rules.night_gate import NightAttempt, require_night_permission
from interlock.approvals.record.view import build_change_view
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.policy.change_rules import STARTING_SWITCHES
from tests.approvals.tasks.gate import build_edit_step, build_step
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.board import Writes
from tests.support.gate.ends import (
    PAUSE,
    SYNC_POLICY,
    build_limits,
    build_scale,
    build_steps,
    make_lasting,
    open_end_gate,
    read_limits,
)
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.properties.shop import AUTOSCALERS, DEPLOYMENTS, build_edit

gate = pytest.fixture(open_end_gate)
SCALE_UP = build_scale("ranker", 4)
SAME_EDIT = build_edit(DEPLOYMENTS, "ranker", replicas=4)


@pytest.mark.parametrize(
    "requests",
    [
        [build_scale("ranker", 6), SCALE_UP],
        [SCALE_UP],
        [SAME_EDIT],
        [build_steps(build_edit_step("debug"), SAME_EDIT)],
    ],
    ids=["there and back", "the same value", "by an edit", "as a step"],
)
def test_a_lasting_change_keeps_the_temporary_value(gate, requests):
    temporary = gate.make_until(SCALE_UP)
    first_change, *_ = [make_lasting(gate, request) for request in requests]
    assert first_change.card.warnings[0] == (
        f"it cancels the return of spec.replicas of ranker, which {temporary.id} was to set back "
        "at 2026-11-23 14:00 UTC"
    )
    gate.wait(seconds=1)
    ending = gate.reload(temporary).ending
    assert (ending.state, ending.by) == ("kept", first_change.id)
    assert (
        ending.format_status()
        == f"It no longer goes back, because {first_change.id} set its fields for good."
    )
    gate.edit_row(temporary, ending={"at": "2026-11-23T14:00:00Z"}, ending_due_at="2026-11-23T00:00:00")
    gate.wait(hours=2)
    assert gate.count_replicas() == 4


def test_a_request_that_changes_nothing_and_cancels_nothing_is_still_refused(gate):
    gate.make_until(build_limits(max_replicas=70))
    for request in (build_limits(min_replicas=2), build_edit(AUTOSCALERS, "api", minReplicas=2)):
        assert "already as asked" in gate.request_action(request).note


@pytest.mark.parametrize("is_prolonged", [False, True])
def test_the_other_fields_and_steps_still_go_back(gate, is_prolonged):
    temporary = gate.make_until(build_steps(SCALE_UP, build_limits(min_replicas=3, max_replicas=70)))
    lasting = make_lasting(gate, build_limits(max_replicas=70))
    assert lasting.card.diff == ("spec.maxReplicas keeps its present value for good",)
    assert lasting.outcome.inverse["action"] is None
    if is_prolonged:
        temporary = gate.run_change(gate.request_other_end("keep-change", temporary, until="10m"))
    assert gate.make_until(build_limits(max_replicas=80), "3h").state == "SUCCEEDED"
    gate.wait(minutes=130)
    gate.wait(minutes=50)
    assert (gate.count_replicas(), read_limits(gate)) == (2, (2, 70))
    ending = gate.reload(temporary).ending
    assert ending.state == "returned"
    assert ending.format_status().endswith(f"does not apply to the fields that {lasting.id} set for good.")


@pytest.mark.parametrize("last_request", [SCALE_UP, build_steps(build_edit_step("debug"), SCALE_UP)])
def test_a_return_stops_at_the_stamp_of_a_lasting_change_that_cancelled_nothing(gate, last_request):
    """Release 0.8.0 made such changes. Here they run while the end is hidden from the gate."""
    temporary = gate.make_until(SCALE_UP)
    gate.edit_row(temporary, ending_due_at=None)
    for request in (build_scale("ranker", 6), last_request):
        assert not gate.load_proposal(make_lasting(gate, request)).cancels
    gate.edit_row(temporary, ending_due_at="2026-11-23T00:00:00")
    gate.wait(hours=2)
    assert gate.count_replicas() == 4
    assert "a later change has set spec.replicas" in gate.reload(temporary).ending.reason


@pytest.mark.parametrize("inner_actions", [(), ("uncordon",), ("uncordon", "cordon")])
def test_a_drained_node_stays_cordoned(gate, inner_actions):
    drain = CLUSTER_REQUESTS["drain"]
    name = drain["args"]["name"]
    temporary = gate.make_until({"action": "cordon", "args": {"name": name}})
    for action in inner_actions:
        assert gate.make_until({"action": action, "args": {"name": name}}, "1h").state == "SUCCEEDED"
    make_lasting(gate, drain)
    gate.wait(hours=1)
    gate.wait(hours=1)
    assert gate.board.objects["nodes", "", name]["spec"]["unschedulable"]
    assert gate.reload(temporary).ending.state == "kept"


def test_a_restart_is_not_repeated_once_its_configuration_stays(gate):
    temporary = gate.make_until(build_steps(build_edit_step("debug"), CLUSTER_REQUESTS["rollout-restart"]))
    make_lasting(gate, build_edit_step("debug"))
    gate.wait(hours=2)
    assert (len(gate.board.written), gate.reload(temporary).ending.state) == (3, "kept")


def test_a_change_of_another_field_cancels_nothing(gate):
    gate.make_until(build_scale("web", 30))
    restart = make_lasting(gate, CLUSTER_REQUESTS["rollout-restart"])
    gate.wait(hours=2)
    assert (gate.load_proposal(restart).cancels, gate.count_replicas("web")) == ((), 24)


@pytest.mark.parametrize("fault", ["answered", "lost before"])
@pytest.mark.parametrize(
    "request_", [SCALE_UP, build_steps(SCALE_UP, build_edit_step("debug"))], ids=["alone", "as a step"]
)
def test_a_change_that_wrote_nothing_cancels_nothing(gate, request_, fault):
    gate.make_until(SCALE_UP)
    gate.board.fault = fault
    gate.run_change(gate.request_action(request_))
    gate.wait(minutes=5)
    gate.wait(hours=2)
    assert gate.count_replicas() == 2


def test_a_step_that_was_not_reached_cancels_nothing(gate):
    gate.make_until(SCALE_UP)
    gate.board.slow = True
    assert (
        gate.run_change(gate.request_action(build_steps(build_scale("web", 30), SCALE_UP))).state == "FAILED"
    )
    gate.board.slow = False
    gate.wait(hours=2)
    assert gate.count_replicas() == 2


def test_an_approved_return_waits_for_a_lost_write_and_then_leaves_its_field(gate):
    temporary = gate.make_until(build_limits(min_replicas=3, max_replicas=70))
    lasting = gate.request_action(build_limits(max_replicas=70))
    early_end = gate.request_other_end("end-change", temporary)
    gate.board.fault = "lost after"
    assert gate.run_change(lasting).state == "OUTCOME_UNKNOWN"
    gate.clock.pass_by(minutes=5)
    with pytest.raises(RetryLater, match=lasting.id):
        gate.executor.execute_change(early_end.id)
    gate.wait(minutes=1)
    assert (gate.state(early_end), read_limits(gate)) == ("STALE", (3, 70))
    gate.wait(hours=2)
    assert read_limits(gate) == (2, 70)


def test_a_change_that_would_cancel_more_than_its_card_says_is_stale(gate):
    lasting = gate.request_action(SCALE_UP)
    temporary = gate.make_until(SCALE_UP)
    gate.set_replicas_by_hand("ranker", 2)
    lasting = gate.run_change(lasting)
    assert (lasting.state, temporary.id in lasting.note) == ("STALE", True)


def test_a_change_that_is_kept_for_good_outlasts_those_beneath_it(gate):
    outer = gate.make_until(SCALE_UP, "3h")
    gate.make_until(build_scale("ranker", 6), "2h")
    inner = gate.make_until(SCALE_UP, "1h")
    gate.run_change(gate.request_other_end("keep-change", inner))
    for _ in range(3):
        gate.wait(hours=1)
    assert (gate.count_replicas(), gate.reload(outer).ending.state) == (4, "kept")


def test_cancelling_a_return_needs_as_many_people_as_keeping_the_change(gate):
    activate_signed_bundle(gate, dict(STARTING_SWITCHES))
    assert gate.request_action(build_scale("ranker", 5)).card.need["quorum"] == 1
    temporary = gate.make_until(build_steps(SCALE_UP, build_scale("web", 0)))
    keep_quorum = gate.request_other_end("keep-change", temporary).card.need["quorum"]
    for count in (3, 4, 5):
        assert gate.request_action(build_scale("ranker", count)).card.need["quorum"] == keep_quorum == 2


@pytest.mark.parametrize(
    ("other_steps", "is_signed_alone"),
    [
        ((), True),
        ((build_step("scale", kind="Deployment", namespace="office", name="web", replicas=4),), False),
    ],
)
def test_only_what_was_signed_alone_is_cancelled_alone(gate, other_steps, is_signed_alone):
    place = {"cluster": "prod", "namespace": "shop", "groups": ["sre"]}
    activate_signed_bundle(gate, {"not_production": [place]})
    gate.make_until(build_steps(SCALE_UP, *other_steps))
    assert ("alone_groups" in gate.request_action(build_scale("ranker", 5)).card.need) is is_signed_alone


def test_the_night_rule_cancels_no_return(gate):
    gate.make_until(SCALE_UP)
    proposal = gate.load_proposal(gate.request_action(build_scale("ranker", 5)))
    policy = gate.rules()
    policy = replace(policy, changes=policy.changes.model_copy(update={"night_rule": object()}))
    now = gate.clock.now()
    with pytest.raises(PolicyDenied, match="cancels a return"), gate.store.read() as connection:
        require_night_permission(
            NightAttempt(proposal, "oidc:ana", "web", now, now), policy, (), connection, now
        )


def test_no_lasting_change_outlives_a_pause_or_keeps_it(gate):
    gate.make_until(build_steps(PAUSE, build_scale("mail", 5), SCALE_UP))
    for count in (5, 6):
        assert "no later than the pause" in gate.request_action(build_scale("mail", count)).note
    assert "request end-change" in gate.request_action(build_scale("mail", 3)).note
    make_lasting(gate, SCALE_UP)
    gate.wait(hours=2)
    assert (gate.count_replicas(), gate.count_replicas("mail"), gate.get_sync_policy()) == (4, 3, SYNC_POLICY)


def test_a_return_that_is_resumed_leaves_what_was_set_between_its_steps(gate):
    temporary = gate.make_until(build_steps(SCALE_UP, build_scale("web", 30)))
    early_end = gate.request_other_end("end-change", temporary)
    gate.board.fault = "lost after"
    assert gate.executor.execute_change(early_end.id) == "OUTCOME_UNKNOWN"
    gate.clock.pass_by(minutes=5)
    lasting = gate.request_action(SCALE_UP)
    gate.approve_change(lasting)

    def open_mutator_late(_credentials):
        """The return has passed its checks again, and has not locked its next object."""
        assert gate.another().execute_change(lasting.id) == "SUCCEEDED"
        return Writes(gate.board)

    gate.another(mutator=open_mutator_late).recover_abandoned_changes()
    assert (gate.count_replicas(), gate.count_replicas("web")) == (4, 24)


def test_undoing_an_inner_change_leaves_the_return_beneath_it(gate):
    outer = gate.make_until(SCALE_UP, "4h")
    inner = gate.make_until(build_scale("ranker", 6), "1h")
    undo = gate.run_change(gate.request_undo(inner))
    assert undo.card.warnings[0].startswith(f"it sets spec.replicas of ranker back early, which {inner.id}")
    gate.wait(hours=1)
    assert (gate.count_replicas(), gate.reload(inner).ending.state) == (4, "returned")
    gate.wait(hours=3)
    assert (gate.count_replicas(), gate.reload(outer).ending.state) == (2, "returned")


def test_undoing_an_inner_change_does_not_settle_a_missed_return_beneath_it(gate):
    outer = gate.make_until(SCALE_UP, "4h")
    gate.run_change(gate.request_undo(gate.make_until(build_scale("ranker", 6), "1h")))
    gate.wait(hours=6)
    assert gate.reload(outer).awaits_settling


def test_writing_the_returns_own_value_is_rated_as_it_would_be_alone(gate):
    activate_signed_bundle(gate, dict(STARTING_SWITCHES))
    temporary = gate.make_until(build_scale("ranker", 0))
    assert gate.request_action(build_scale("ranker", 3)).card.need["quorum"] == 2
    ending_change = make_lasting(gate, build_scale("ranker", 2))
    assert ending_change.card.need["quorum"] == 1
    gate.wait(seconds=1)
    assert build_change_view(gate.reload(temporary)).status == "ended_early"


def test_a_forged_end_does_not_make_a_value_pass_as_written_back(gate):
    temporary = gate.make_until(SCALE_UP)
    proposal = gate.load_proposal(temporary)
    [reversal] = proposal.end.reversals
    reversal = replace(reversal, fields=(replace(reversal.fields[0], earlier=5),))
    decoy = gate.request_action(build_scale("web", 30))
    end = replace(proposal.end, reversals=(reversal,), origin=decoy.id, origin_record=10**6)
    forged = replace(proposal, id=decoy.id, end=end)
    gate.edit_row(
        decoy,
        proposal=forged.to_canonical_json(),
        digest=forged.digest,
        ending={"at": "2026-11-23T13:00:00Z"},
        ending_due_at="2026-11-23T13:00:00",
    )
    cancels = gate.load_proposal(gate.request_action(build_scale("ranker", 5))).cancels
    assert {(entry.change, entry.is_written_back) for entry in cancels} == {
        (temporary.id, False),
        (decoy.id, False),
    }


@pytest.mark.parametrize("is_undo", [False, True])
def test_pods_restart_once_after_their_configuration_was_written_back(gate, is_undo):
    temporary = gate.make_until(build_steps(build_edit_step("debug"), CLUSTER_REQUESTS["rollout-restart"]))
    gate.wait(minutes=1)
    if is_undo:
        gate.run_change(gate.request_undo(temporary))
    else:
        make_lasting(gate, temporary.outcome.inverse["args"]["steps"][0])
    gate.wait(hours=2)
    assert (len(gate.board.written), gate.reload(temporary).ending.state) == (4, "returned")


def test_the_rules_of_a_cancelled_change_bind_the_signers_and_not_the_requester(gate):
    other_step = build_step("scale", kind="Deployment", namespace="office", name="web", replicas=4)
    gate.make_until(build_steps(SCALE_UP, other_step))
    scope = build_action_scope(gate.load_proposal(gate.request_action(build_scale("ranker", 5))))
    assert {request.namespace for request in scope.list_authz_requests("request")} == {"shop"}
    assert "office" in {request.namespace for request in scope.list_authz_requests("decide")}


@pytest.mark.parametrize("is_step", [False, True])
@pytest.mark.parametrize(
    "request_",
    [
        build_limits(min_replicas=3, max_replicas=70),
        build_edit(AUTOSCALERS, "api", minReplicas=3, maxReplicas=70),
    ],
)
def test_the_undo_of_a_missed_return_leaves_what_was_set_for_good(gate, request_, is_step):
    temporary = gate.make_until(build_steps(SCALE_UP, request_) if is_step else request_)
    make_lasting(gate, build_limits(max_replicas=80))
    gate.wait(hours=4)
    assert not gate.reload(temporary).ending.undo_warning
    gate.run_change(gate.request_undo(temporary))
    assert read_limits(gate) == (2, 80)


@pytest.mark.parametrize("is_written_back", [False, True])
def test_no_card_shows_a_field_that_a_later_change_has_set_as_kept_or_going_back(gate, is_written_back):
    _, earlier_max = read_limits(gate)
    temporary = gate.make_until(build_limits(min_replicas=3, max_replicas=70))
    make_lasting(gate, build_limits(max_replicas=earlier_max if is_written_back else 80))
    gate.wait(seconds=1)
    assert gate.reload(temporary).card.return_diff == ("spec.minReplicas: 3 -> 2",)
    card = gate.request_other_end("keep-change", temporary, until="1h").card
    assert (card.diff, card.return_diff) == (("spec.minReplicas: 2 -> 3",), ("spec.minReplicas: 3 -> 2",))


def test_a_pause_that_somebody_resumed_is_back(gate):
    temporary = gate.make_until(build_steps(PAUSE, build_scale("mail", 5)))
    resumption = make_lasting(gate, {**PAUSE, "action": "gitops-resume"})
    assert resumption.card.warnings[0].startswith(f"it ends the pause of mail, which {temporary.id}")
    gate.wait(hours=2)
    assert (gate.count_replicas("mail"), gate.reload(temporary).ending.state) == (3, "returned")


def test_a_lasting_change_that_a_temporary_one_overtook_says_to_request_it_again(gate):
    lasting = gate.request_action(SCALE_UP)
    temporary = gate.make_until(SCALE_UP)
    assert gate.run_change(lasting).note.endswith(
        f"{temporary.id} on it goes back at 2026-11-23 14:00 UTC; request it again to make the value last"
    )


@pytest.mark.parametrize("action", ["keep-change", "end-change"])
def test_the_refusal_of_a_prolonged_change_names_the_newest_id(gate, action):
    newest = original = gate.make_until(SCALE_UP)
    for _ in range(2):
        newest = gate.run_change(gate.request_other_end("keep-change", newest, until="1h"))
    with pytest.raises(BadInput, match=newest.id):
        gate.request_other_end(action, original)


@pytest.mark.parametrize("is_skipped", [False, True])
@pytest.mark.parametrize("count", [2, 3], ids=["written back", "a third value"])
def test_no_undo_makes_a_temporary_value_last_with_fewer_signatures(gate, count, is_skipped):
    activate_signed_bundle(gate, dict(STARTING_SWITCHES))
    gate.make_until(build_scale("ranker", 0))
    gate.wait(hours=4 if is_skipped else 0)
    lasting = make_lasting(gate, build_scale("ranker", count))
    assert gate.request_undo(lasting).card.need["quorum"] == 2


def test_the_undo_of_a_missed_return_leaves_a_field_that_was_written_back_and_then_set(gate):
    _, earlier_max = read_limits(gate)
    temporary = gate.make_until(build_limits(min_replicas=3, max_replicas=70))
    make_lasting(gate, build_limits(max_replicas=earlier_max))
    make_lasting(gate, build_limits(max_replicas=80))
    gate.wait(hours=4)
    gate.run_change(gate.request_undo(temporary))
    assert read_limits(gate) == (2, 80)


def test_undoing_a_skipped_inner_change_leaves_the_return_beneath_it(gate):
    gate.make_until(SCALE_UP, "4h")
    inner = gate.make_until(build_scale("ranker", 6), "1h")
    gate.wait(hours=3)
    assert gate.run_change(gate.request_undo(inner)).state == "SUCCEEDED"
    gate.wait(hours=1)
    assert (gate.count_replicas(), gate.reload(inner).awaits_settling) == (2, False)


def test_undoing_a_skipped_inner_change_does_not_settle_a_skipped_one_beneath_it(gate):
    outer = gate.make_until(SCALE_UP, "2h")
    inner = gate.make_until(build_scale("ranker", 6), "1h")
    gate.wait(hours=4)
    gate.run_change(gate.request_undo(inner))
    assert (gate.count_replicas(), gate.reload(outer).awaits_settling) == (4, True)


def test_a_skipped_inner_change_does_not_hinder_writing_back_the_one_beneath_it(gate):
    outer = gate.make_until(SCALE_UP, "4h")
    gate.make_until(build_scale("ranker", 6), "1h")
    gate.wait(hours=3)
    cancels = gate.load_proposal(gate.request_action(build_scale("ranker", 2))).cancels
    assert [(entry.change, entry.is_written_back) for entry in cancels] == [(outer.id, True)]


@pytest.mark.parametrize("is_written_back", [False, True])
@pytest.mark.parametrize("until", [{}, {"until": "1h"}], ids=["for good", "longer"])
def test_a_keep_is_stale_once_a_later_change_has_set_one_of_its_fields(gate, until, is_written_back):
    _, earlier_max = read_limits(gate)
    temporary = gate.make_until(build_limits(min_replicas=3, max_replicas=70))
    keep = gate.request_other_end("keep-change", temporary, **until)
    make_lasting(gate, build_limits(max_replicas=earlier_max if is_written_back else 80))
    assert gate.run_change(keep).state == "STALE"
    assert gate.run_change(gate.request_other_end("keep-change", temporary, **until)).state == "SUCCEEDED"


def test_a_restart_stays_owed_while_a_field_is_still_to_go_back(gate):
    restart = CLUSTER_REQUESTS["rollout-restart"]
    temporary = gate.make_until(build_steps(SCALE_UP, build_edit_step("debug"), restart))
    undo_steps = temporary.outcome.inverse["args"]["steps"]
    gate.wait(minutes=1)
    make_lasting(gate, build_steps(build_scale("ranker", 2), restart))
    make_lasting(gate, next(step for step in undo_steps if step["action"] == "patch-object"))
    write_count = len(gate.board.written)
    gate.wait(hours=2)
    assert (len(gate.board.written), gate.reload(temporary).ending.state) == (write_count + 1, "returned")

"""A later lasting change cancels the return of the fields that it sets, once it is written, and of no others."""

from __future__ import annotations

from dataclasses import replace

import pytest

from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.gate.rules.night_gate import NightAttempt, require_night_permission
from interlock.core.errors import PolicyDenied
from interlock.core.policy.change_rules import STARTING_SWITCHES
from tests.approvals.tasks.gate import build_edit_step, build_step
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.board import Writes
from tests.support.gate.ends import PAUSE, SYNC_POLICY, build_scale, build_steps, open_end_gate
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.properties.shop import AUTOSCALERS, DEPLOYMENTS, build_edit

gate = pytest.fixture(open_end_gate)
SCALE_UP = build_scale("ranker", 4)
SAME_EDIT = build_edit(DEPLOYMENTS, "ranker", replicas=4)


def make_lasting(gate, request):
    change = gate.run_change(gate.request_action(request))
    assert change.state == "SUCCEEDED", change.note
    return change


def build_limits(**limits):
    return build_step("hpa-limits", name="api", **limits)


def read_limits(gate):
    spec = gate.board.objects[AUTOSCALERS, "shop", "api"]["spec"]
    return spec["minReplicas"], spec["maxReplicas"]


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


def test_a_drained_node_stays_cordoned(gate):
    drain = CLUSTER_REQUESTS["drain"]
    name = drain["args"]["name"]
    temporary = gate.make_until({"action": "cordon", "args": {"name": name}})
    make_lasting(gate, drain)
    gate.wait(hours=2)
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
    for count in (2, 4, 5):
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

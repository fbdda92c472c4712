"""When a waiting proposal is looked at, and why it closes."""

from types import SimpleNamespace

import pytest

from interlock.approvals.gate.execution.outdated import CHECK_INTERVAL, OutdatedProposals
from interlock.approvals.registry import find_action
from interlock.core.policy.change_rules import STARTING_SWITCHES
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.ends import build_scale, build_steps, open_end_gate
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.properties.shop import DEPLOYMENTS
from tests.support.gate.world import START, MovableClock

gate = pytest.fixture(open_end_gate)
SCALE_UP = build_scale("ranker", 3)


def sweep_proposals(gate, seconds=30):
    """Return how many were closed, and which kinds of call the cluster got."""
    calls = set()
    gate.board.reached = calls.add
    gate.clock.pass_by(seconds=seconds)
    return gate.executor.outdated_proposals.close_outdated(), calls


@pytest.mark.parametrize("request_", [SCALE_UP, build_steps(build_scale("web", 25), SCALE_UP)])
def test_a_look_is_due_in_each_interval_and_a_dry_run_only_after_news(gate, request_):
    change = gate.request_action(request_)
    assert sweep_proposals(gate, 29) == (0, set())
    assert sweep_proposals(gate, 1) == (0, {"read", "dry run"})
    assert sweep_proposals(gate, 29) == (0, set())
    assert sweep_proposals(gate, 1) == (0, {"read"})
    gate.set_replicas_by_hand("ranker", 7)
    gate.board.down = True
    assert sweep_proposals(gate)[0] == 0
    gate.board.down = False
    assert sweep_proposals(gate)[0] == 1
    event = gate.change_store.read_history(change.id)[-1]
    assert (gate.state(change), event.principal, "spec.replicas" in event.note) == (
        "STALE",
        "interlock",
        True,
    )


def test_each_proposal_is_judged_whatever_becomes_of_the_others(gate):
    gate.request_action(build_scale("web", 25))
    assert sweep_proposals(gate, 10)[0] == 0
    changes = [gate.request_action(build_scale("ranker", count)) for count in (3, 4)]
    gate.clock.pass_by(seconds=1)
    gate.request_action(CLUSTER_REQUESTS["annotate"])
    del gate.board.objects[DEPLOYMENTS, "shop", "ranker"]
    assert sweep_proposals(gate, 19)[0] == 0
    assert sweep_proposals(gate, 10)[0] == 2
    assert all(gate.reload(change).note.startswith("it cannot be made any more: ") for change in changes)


def test_a_proposal_waits_for_what_runs_on_its_target_and_stays_if_it_was_approved_meanwhile(gate):
    def sweep_during_write(_key):
        closed_counts.append(sweep_proposals(gate)[0])

    def approve_during_read(_point):
        gate.edit_row(change, state="APPROVED")

    change, closed_counts = gate.request_action(SCALE_UP), []
    gate.board.landed = sweep_during_write
    gate.run_change(gate.request_action(build_scale("ranker", 4)))
    gate.clock.pass_by(seconds=30)
    gate.board.reached = approve_during_read
    closed_counts.append(gate.executor.outdated_proposals.close_outdated())
    assert (closed_counts, gate.state(change)) == ([0, 0], "APPROVED")
    gate.edit_row(change, state="PROPOSED")
    assert sweep_proposals(gate)[0] == 1


@pytest.mark.parametrize("ending", [None, {"at": "2026-11-23T14:00:00Z", "state": "returned"}])
def test_a_keep_closes_once_its_change_no_longer_waits(gate, ending):
    change = gate.make_until(SCALE_UP)
    keep = gate.request_other_end("keep-change", change)
    assert sweep_proposals(gate) == (0, set())
    gate.edit_row(change, ending=ending)
    assert (sweep_proposals(gate)[0], gate.reload(keep).note) == (
        1,
        f"{change.id} no longer waits for its end",
    )


def test_a_proposal_closes_if_its_new_pods_need_more_approvers(gate):
    activate_signed_bundle(gate, dict(STARTING_SWITCHES))
    change = gate.request_action(CLUSTER_REQUESTS["rollout-restart"])
    owner = {"kind": "ReplicaSet", "name": "web-1", "controller": True}
    for number in range(51):
        gate.board.put(
            "pods", "shop", f"web-{number}", metadata={"labels": {"app": "web"}, "ownerReferences": [owner]}
        )
    assert sweep_proposals(gate)[0] == 1 and "needs more approvers" in gate.reload(change).note


@pytest.mark.parametrize("action", ["pull-request", "end-change"])
def test_every_proposal_is_loaded_but_a_pull_request_and_a_return_cost_no_read(action):
    def list_rows(_states, limit=1000):
        return [
            SimpleNamespace(id=str(number), cluster="prod", requested_at=START) for number in range(1001)
        ][:limit]

    def load_proposal(row):
        loaded_ids.append(row.id)
        return SimpleNamespace(proposal=SimpleNamespace(keeps=""), action=find_action(action))

    loaded_ids, clock = [], MovableClock(START + CHECK_INTERVAL)
    change_store = SimpleNamespace(clock=clock, list_changes_in_states=list_rows)
    preflight = SimpleNamespace(change_store=change_store, load_proposal_for_reading=load_proposal)
    assert (OutdatedProposals(preflight, None).close_outdated(), len(loaded_ids)) == (0, 1001)


def test_a_new_template_of_a_pods_controller_is_news(gate):
    gate.request_action(CLUSTER_REQUESTS["delete-pod"])
    assert sweep_proposals(gate)[0] == 0
    gate.board.edit("statefulsets.apps", "shop", "db", {"spec": {"template": {"spec": {"hostname": "a"}}}})
    assert sweep_proposals(gate)[0] == 1


def test_a_proposal_for_what_git_manages_closes_too_where_the_policy_allows_it(gate):
    gate.changes(gitops_owned=["live"])
    change = gate.request_action(build_scale("mail", 5))
    gate.set_replicas_by_hand("mail", 4)
    assert (change.state, sweep_proposals(gate)[0]) == ("PROPOSED", 1)

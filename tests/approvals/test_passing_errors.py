"""What passes by itself stops neither a return nor a keep: a busy server, an old sign-in, an hourly cap."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

import pytest

from interlock.approvals.contract.errors import ApiStatusError, Conflict, DryRunFailed
from interlock.approvals.gate.rules.effective_policy import ActionScope, PolicyReloader
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.identity.people import IdentityMap
from interlock.core.settings import Settings
from tests.support.gate.ends import build_scale, open_end_gate

SCALE_UP = build_scale("ranker", 3)
TOO_MANY_REQUESTS = ApiStatusError("please try again later", status=429)


@pytest.fixture
def gate(tmp_path):
    yield from open_end_gate(tmp_path)


def run_worker_against_error(gate, point, error, *, minutes):
    """Return the times at which the server refused. A pass runs every half minute."""
    refusal_times = set()

    def refuse(reached_point):
        if reached_point == point:
            refusal_times.add(gate.clock.now())
            raise error

    gate.board.reached = refuse
    worker = gate.worker()
    for _ in range(2 * minutes):
        worker.run_single_pass()
        gate.clock.pass_by(seconds=30)
    gate.board.reached = lambda _: None
    return sorted(refusal_times)


@pytest.mark.parametrize(
    ("point", "error"),
    [
        ("dry run", TOO_MANY_REQUESTS),
        ("dry run", Conflict("the object moved", status=409)),
        ("dry run", DryRunFailed("503")),
        ("arriving", TOO_MANY_REQUESTS),
    ],
)
def test_a_return_is_tried_again_ever_more_rarely(gate, point, error):
    change = gate.make_until(SCALE_UP)
    gate.clock.pass_by(hours=2)
    refusal_times = run_worker_against_error(gate, point, error, minutes=12)
    assert len(refusal_times) > 5 and refusal_times[-1] - refusal_times[-2] > timedelta(minutes=2)
    gate.wait(minutes=5)
    assert (gate.count_replicas(), gate.reload(change).ending.state) == (2, "returned")


def test_a_return_that_is_refused_for_an_hour_is_skipped_with_the_last_error(gate):
    change = gate.make_until(SCALE_UP)
    gate.clock.pass_by(hours=2, minutes=58)
    run_worker_against_error(gate, "arriving", TOO_MANY_REQUESTS, minutes=1)
    gate.wait(minutes=2)
    ending = gate.reload(change).ending
    assert (gate.count_replicas(), ending.state) == (3, "skipped")
    assert "over an hour late" in ending.reason and "try again later" in ending.reason


def test_a_final_refusal_of_the_dry_run_is_not_tried_again(gate):
    change = gate.make_until(SCALE_UP)
    gate.board.refuses_dry_runs = True
    gate.wait(hours=2)
    assert gate.reload(change).ending.state == "skipped"


def test_an_old_sign_in_is_no_lost_right_for_a_return_but_a_lost_group_is(gate):
    settings = Settings({"policy": {"access": {"ask": ["sre"], "approve": ["sre"]}}})
    policy = PolicyReloader(settings, gate.store, gate.audit, gate.clock, IdentityMap({}), solo=False)()
    scope = ActionScope("scale", "medium", "prod", "shop")
    signins = LastSignIns(gate.store, gate.clock)
    claims = Claims("fay", ("sre",), 0, None, "", {"email": "fay@example.com"})
    signins.record_signin(claims)
    gate.clock.pass_by(days=31)
    assert not policy.is_allowed("oidc:fay", "request", scope)
    assert policy.adapt_to_return().is_allowed("oidc:fay", "request", scope)
    signins.record_signin(replace(claims, groups=("sales",)))
    gate.clock.pass_by(days=31)
    assert not policy.adapt_to_return().is_allowed("oidc:fay", "request", scope)


def test_an_hourly_cap_neither_holds_nor_counts_a_keep(gate):
    gate.changes(defaults={"executions_per_hour": 1})
    change = gate.make_until(SCALE_UP)
    gate.clock.pass_by(minutes=50)
    assert gate.run_change(gate.request_other_end("keep-change", change)).state == "SUCCEEDED"
    gate.clock.pass_by(minutes=11)
    assert gate.run_change(gate.request_action(build_scale("ranker", 4))).state == "SUCCEEDED"

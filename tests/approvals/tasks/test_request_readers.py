"""Only readers of its source request or approve a declared request, until its call is sent."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from interlock.agent.runtime import open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import SystemClock
from interlock.core.errors import PolicyDenied
from interlock.core.identity import Principal
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.settings import Settings
from interlock.surfaces.auth.sessions import Session
from tests.fakes.changing import ANA, BO, CY
from tests.support.declared_requests import ARGS, open_harness

__all__ = ["open_harness"]

READER_GROUPS = ("data",)


@pytest.fixture
def harness_settings():
    return {}


@pytest.fixture
def harness(open_harness, harness_settings):
    def restrict_source(settings):
        settings["platforms"]["sources"]["airflow"]["readers"] = list(READER_GROUPS)
        harness_settings.update(settings)

    return open_harness(restrict_source)


def request_as_reader(harness):
    requester = Principal(ANA, groups=READER_GROUPS)
    return harness.client.request_change(requester, "run-task", ARGS, reason="the data is back")


def approve_as_bo(harness, change, groups=READER_GROUPS):
    person = ResolvedPrincipal(Principal(BO, groups=groups), True, "oidc:bo")
    approver = Approver(person, SystemClock().now(), "", "web")
    return harness.runtime.approvals.workflow.submit_decision(
        approver, change.id, change.digest, "approve", ""
    )


def record_signin(harness, name, groups):
    claims = Claims(name, groups, 0, None, "", {})
    LastSignIns(harness.runtime.store, SystemClock()).record_signin(claims)


def test_an_approver_who_may_not_read_the_source_is_not_asked_and_cannot_approve(harness):
    change = request_as_reader(harness)
    assert not harness.client.is_eligible_approver(Principal(CY), change)
    assert harness.client.is_eligible_approver(Principal(CY, groups=READER_GROUPS), change)
    assert harness.client.add_remaining_approvers(change, shows_names=True).approvers.known_ids == ()
    with pytest.raises(PolicyDenied, match="you may not read platform:airflow"):
        approve_as_bo(harness, change, groups=())


def test_a_decision_ends_the_request_of_somebody_who_is_no_longer_a_reader(harness):
    change = request_as_reader(harness)
    record_signin(harness, "ana", ())
    with pytest.raises(PolicyDenied, match="its requester may no longer read platform:airflow"):
        approve_as_bo(harness, change)
    assert harness.client.get_redacted_change(change.id).state == "REVOKED"


@pytest.mark.parametrize(
    ("name", "groups", "state"),
    [("ana", ("dev",), "REVOKED"), ("bo", ("dev",), "REVOKED"), ("ana", READER_GROUPS, "SUCCEEDED")],
)
def test_the_readers_are_checked_again_before_the_call(harness, name, groups, state):
    change = approve_as_bo(harness, request_as_reader(harness))
    record_signin(harness, name, groups)
    assert harness.runtime.approvals.execute_approved_change(change.id).state == state
    assert len(harness.airflow.calls) == (state == "SUCCEEDED")


def test_a_service_that_lacks_the_source_checks_its_readers_too(harness, harness_settings, tmp_path):
    change = request_as_reader(harness)
    del harness_settings["platforms"]
    folders = {"state_dir": tmp_path / "state", "cache_dir": tmp_path / "cache"}
    with open_runtime(
        Settings(harness_settings), principal=Principal(BO), environment={}, **folders
    ) as runtime:
        other_desk = replace(harness, runtime=runtime)
        with pytest.raises(PolicyDenied, match="you may not read platform:airflow"):
            approve_as_bo(other_desk, change, groups=())
        approve_as_bo(other_desk, change)
        record_signin(harness, "ana", ())
        assert runtime.approvals.execute_approved_change(change.id).state == "REVOKED"


def present_token(harness, name, groups, *, age_seconds):
    """Record a token as each call with it does, and return its claims."""
    login_time = int(SystemClock().now().timestamp()) - age_seconds
    claims = Claims(name, groups, 0, login_time, "", {"iat": login_time})
    LastSignIns(harness.runtime.store, SystemClock()).record_signin(claims)
    return claims


def keep_older_token(harness, name, newer_groups):
    present_token(harness, name, newer_groups, age_seconds=10)
    return present_token(harness, name, READER_GROUPS, age_seconds=20)


def build_approver(harness, claims):
    person = harness.runtime.people.resolve_principal(claims.to_principal("http"))
    return Approver(person, datetime.fromtimestamp(claims.auth_time, UTC), "", "web")


def test_an_older_login_loses_the_group_that_a_newer_one_lacks(harness):
    change = request_as_reader(harness)
    claims = keep_older_token(harness, "bo", ("dev",))
    approver = build_approver(harness, claims)
    token_user = approver.principal.principal
    session = Session("bo", claims.groups, claims.auth_time, "")
    browser_user = harness.runtime.people.resolve_principal(session.to_principal()).principal
    workflow = harness.runtime.approvals.workflow
    for attempt in (
        lambda: workflow.submit_decision(approver, change.id, change.digest, "approve", ""),
        lambda: harness.client.get(token_user, change.id),
        lambda: harness.client.get(browser_user, change.id),
    ):
        with pytest.raises(PolicyDenied, match="you may not read platform:airflow"):
            attempt()
    assert not harness.client.list_visible_changes(token_user)


def test_an_older_token_makes_no_request_after_the_group_is_lost(harness):
    claims = keep_older_token(harness, "ana", ("dev",))
    requester = build_approver(harness, claims).principal.principal
    with pytest.raises(PolicyDenied, match="you may not read platform:airflow"):
        harness.client.request_change(requester, "run-task", ARGS, reason="the data is back")


def test_older_tokens_work_while_their_owners_remain_readers(harness):
    groups = ("dev", *READER_GROUPS)
    requester = build_approver(harness, keep_older_token(harness, "ana", groups)).principal.principal
    approver = build_approver(harness, keep_older_token(harness, "bo", groups))
    change = harness.client.request_change(requester, "run-task", ARGS, reason="the data is back")
    assert harness.client.list_visible_changes(approver.principal.principal)
    harness.runtime.approvals.workflow.submit_decision(approver, change.id, change.digest, "approve", "")
    assert harness.runtime.approvals.execute_approved_change(change.id).state == "SUCCEEDED"


def test_a_signin_between_the_login_and_the_decision_counts_when_it_becomes_known(harness):
    change = request_as_reader(harness)
    approver = build_approver(harness, present_token(harness, "bo", READER_GROUPS, age_seconds=20))
    harness.runtime.approvals.workflow.submit_decision(approver, change.id, change.digest, "approve", "")
    present_token(harness, "bo", ("dev",), age_seconds=10)
    assert harness.runtime.approvals.execute_approved_change(change.id).state == "REVOKED"


def test_a_new_reader_is_told_that_the_request_predates_the_setting(harness, harness_settings, tmp_path):
    change = request_as_reader(harness)
    harness_settings["platforms"]["sources"]["airflow"]["readers"].append("dev")
    folders = {"state_dir": tmp_path / "state", "cache_dir": tmp_path / "cache"}
    with open_runtime(
        Settings(harness_settings), principal=Principal(BO), environment={}, **folders
    ) as runtime:
        client = runtime.approvals.change_client
        assert client.get(Principal(BO, groups=READER_GROUPS), change.id)
        for group in ("dev", "sales"):
            with pytest.raises(PolicyDenied) as refusal:
                client.get(Principal(BO, groups=(group,)), change.id)
            assert ("predates" in refusal.value.hint) == (group == "dev")


@pytest.mark.parametrize("groups", [("dev",), READER_GROUPS])
def test_the_count_of_approvals_explains_one_that_it_leaves_out(open_harness, groups):
    def restrict_source(settings):
        settings["platforms"]["sources"]["airflow"]["readers"] = list(READER_GROUPS)

    harness = open_harness(
        restrict_source, changes="  rules:\n    - {name: tasks, actions: [run-task], quorum: 3}\n"
    )
    change = approve_as_bo(harness, request_as_reader(harness))
    record_signin(harness, "bo", groups)
    approver = build_approver(harness, present_token(harness, "cy", READER_GROUPS, age_seconds=1))
    change = harness.runtime.approvals.workflow.submit_decision(
        approver, change.id, change.digest, "approve", ""
    )
    assert change.state == "PROPOSED"
    assert ("does not count" in change.note) == (groups != READER_GROUPS)

"""Owners are asked first and named on the card, and gain no right by it."""

from __future__ import annotations

import pytest

from interlock.approvals.record.change_text import render_change_text
from interlock.core.identity import Principal
from interlock.surfaces.slack.approvers import SlackApprovers
from interlock.surfaces.slack.changes import build_change_message
from tests.fakes.changing import BO, CY, DEE
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.fakes.slack_workspace import TEAM
from tests.support.declared_requests import open_harness
from tests.surfaces.slack.conftest import furnished, settings_for

__all__ = ["open_harness"]

OWNER_RULE = "  rules: [{name: training, actions: [run-task], namespaces: [ops-tasks], groups: [ml]}]\n"
TWO_PEOPLE_RULE = "  rules: [{name: two, quorum: 2}]\n"


@pytest.fixture
def slack():
    with running_slack() as workspace:
        furnished(workspace)
        workspace.add_user("UCY", name="Cy")
        workspace.add_user("UDEE", name="Dee")
        yield workspace


@pytest.fixture
def open_owned_harness(open_harness, slack, tmp_path):
    def open_with_owner(owner, changes=""):
        def add_owner(settings):
            header = tmp_path / "policy" / "policy.yaml"
            header.write_text(header.read_text().replace("groups:\n", f"groups:\n  ml: ['{owner}']\n"))
            settings["approvals"]["tasks"]["retry"]["owner"] = "ml"
            settings["slack"] = settings_for(slack)["slack"]
            for person, user in ((BO, "UBO"), (CY, "UCY"), (DEE, "UDEE")):
                settings["identity"]["people"][person].append(f"slack:{TEAM}/{user}")

        return open_harness(add_owner, changes=changes)

    return open_with_owner


def list_recipients(slack):
    return [message["channel"].removeprefix("D") for message in slack.messages]


def test_the_owner_is_asked_alone_and_the_others_with_the_reminder(open_owned_harness, slack):
    desk = open_owned_harness(CY)
    change = desk.request_retry()
    approvers = SlackApprovers(desk.runtime, desk.client)
    approvers.request_approval(change)
    assert (list_recipients(slack), change.owner_notice) == (["UCY"], "")
    assert "Owners: ml" in shown(slack.messages[0])
    approvers.send_expiry_reminder(change)
    assert list_recipients(slack) == ["UCY", "UCY", "UBO"]
    assert desk.run_change(change).state == "SUCCEEDED"


def test_the_others_are_asked_at_once_if_the_owners_are_too_few(open_owned_harness, slack):
    desk = open_owned_harness(CY, TWO_PEOPLE_RULE)
    SlackApprovers(desk.runtime, desk.client).request_approval(desk.request_retry())
    assert list_recipients(slack) == ["UCY", "UBO"]


def test_an_owner_without_the_right_is_not_asked_and_the_card_says_so(open_owned_harness, slack):
    desk = open_owned_harness(DEE)
    change = desk.request_retry()
    SlackApprovers(desk.runtime, desk.client).request_approval(change)
    assert list_recipients(slack) == ["UBO", "UCY"]
    assert not desk.client.is_eligible_approver(Principal(DEE), change)
    assert "No known owner may approve" in render_change_text(change, "")
    assert "No known owner may approve" in str(build_change_message(change, ""))


def test_a_rule_requires_the_owners_of_one_task(open_owned_harness):
    assert open_owned_harness(CY, OWNER_RULE).request_retry().card.need["groups"] == ["ml"]

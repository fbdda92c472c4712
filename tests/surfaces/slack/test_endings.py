"""A change with an end, from the model's offer to its return, in Slack."""

import pytest

from interlock.core.identity import Principal
from tests.fakes.changing import ANA
from tests.fakes.slack_rules import shown
from tests.surfaces.slack.scripted_threads import (
    build_note_request,
    execute_change,
    open_team,
    press_button,
    wait_for_text,
)


@pytest.fixture
def team(slack, tmp_path):
    with open_team(slack, tmp_path, tmp_path / "cache") as team:
        yield team


def build_timed_request():
    tool, request = build_note_request("load test")
    return tool, {**request, "args": {**request["args"], "until": "2h"}}


def make_timed_change(team):
    team.request(
        "ana", "@interlock note the load test for two hours, then back", calls=[build_timed_request()]
    )
    wait_for_text(team, "Goes back by itself 2 hours after it is made")
    [change] = team.list_changes()
    execute_change(team, change)
    wait_for_text(team, "[End it now")
    return change


def test_the_offer_and_the_card_show_the_end_and_the_requester_ends_it_early(team):
    make_timed_change(team)
    assert any("for 2h]" in shown(message) for message in team.slack.messages)
    press_button(team, "UBO", "End it now")
    team.slack.until(lambda: any("only a requester ends" in shown(notice) for notice in team.slack.answers))
    press_button(team, "UANA", "End it now")
    team.slack.until(lambda: any(change.state == "APPROVED" for change in team.list_changes()))
    for _ in range(2):
        team.runtime.approvals.worker.run_single_pass()
    wait_for_text(team, "): Ended early by person:ana. Its fields are back.")
    assert team.kube.annotations("shop", "web")["note"] == "before"


def test_a_reminder_names_the_end_and_the_button_and_the_model_ask_to_keep_the_change(team):
    change = make_timed_change(team)
    with team.runtime.approvals.change_store.open_transaction(change.id) as transaction:
        ending = transaction.row.ending.model_copy(update={"announced_at": change.requested_at})
        transaction.store_ending(ending, due_at=ending.at)
        transaction.notify_conversations(transaction.row.state, "")
    wait_for_text(team, "Reminder for ")
    wait_for_text(team, f") goes back by itself at {ending.at:%Y-%m-%d %H:%M} UTC.")

    prolonging = {"action": "keep-change", "args": {"change": change.id, "until": "4h"}, "reason": "not done"}
    team.say("ana", "@interlock two more hours", calls=[("request_change", prolonging)])
    wait_for_text(team, f"eep {change.id} for another 4h]")
    press_button(team, "UANA", "Request to keep it")
    wait_for_text(team, f"{change.id} stays for good")
    wait_for_text(team, "asks to keep “annotate web” in namespace shop")


def test_a_skipped_return_reaches_the_requester_and_the_approver_without_a_thread(team):
    _, request = build_timed_request()
    approvals = team.runtime.approvals
    args = {"cluster": "toy", **request["args"]}
    change = approvals.change_client.request_change(Principal(ANA), "annotate", args, reason="a load test")
    execute_change(team, change)
    with approvals.change_store.open_transaction(change.id) as transaction:  # The return's row is lost.
        ending = transaction.row.ending.model_copy(update={"state": "returning", "by": "chg-0"})
        transaction.store_ending(ending, due_at=change.requested_at)
    approvals.worker.run_single_pass()

    def list_notices():
        return [message for message in team.slack.messages if "Did not go back" in shown(message)]

    team.slack.until(lambda: len(list_notices()) == 2)
    assert len({message["channel"] for message in list_notices()}) == 2
    assert all("[Request the undo" in shown(message) for message in list_notices())


def test_a_held_rollout_reaches_the_requester_and_the_approver(team):
    _, request = build_timed_request()
    approvals = team.runtime.approvals
    args = {"cluster": "toy", **request["args"]}
    change = approvals.change_client.request_change(Principal(ANA), "annotate", args, reason="a load test")
    execute_change(team, change)
    with approvals.change_store.open_transaction(change.id) as transaction:
        fields = {"state": "returned", "held_rollouts": "it is paused", "announced_at": change.requested_at}
        transaction.store_ending(transaction.row.ending.model_copy(update=fields), due_at=None)
        transaction.ensure_notifiers_are_told()

    def collect_told_channels():
        return {message["channel"] for message in team.slack.messages if "temporary values" in shown(message)}

    team.slack.until(lambda: len(collect_told_channels()) == 2)

"""A button does what it shows, once."""

import json
from dataclasses import replace

import pytest

from interlock.agent.changes.offers.requests import request_offered_change, request_undo
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.store import tables
from interlock.core.store.retention import Retention
from interlock.surfaces.slack.deliveries import parse_slack_payload
from interlock.surfaces.slack.feedback import OUTDATED_BUTTON_MESSAGE
from tests.fakes.changing import ANA
from tests.fakes.slack_rules import shown
from tests.support.company import open_company
from tests.surfaces.slack.scripted_threads import (
    READ_WEB,
    build_note_request,
    execute_change,
    press_newest_offer,
    read_last_turn,
)

pytestmark = pytest.mark.system


@pytest.fixture
def company(tmp_path):
    with open_company(tmp_path) as team:
        yield team


def list_labels(message):
    elements = [element for block in message["blocks"] for element in block.get("elements", ())]
    options = [option for element in elements for option in element.get("options", ())]
    return [control["text"]["text"] for control in (*elements, *options) if "value" in control]


def press_and_wait(team, user, message, label):
    team.slack.press(user, message, label)
    team.slack.until(lambda: len(team.slack.waited) == team.slack.sent)
    team.worker.workers.wake_idle_workers()
    team.wait_until_idle()
    return shown(team.slack.answers[-1])


def ask_for_offer(team, name, note):
    team.root = ""
    team.say(name, f"@interlock set {note}", calls=[READ_WEB, build_note_request(note)], answer="So [E1].")
    return next(message for message in reversed(team.slack.messages) if "[Request" in shown(message))


@pytest.mark.parametrize("has_digest", [True, False])
def test_no_button_reaches_another_answer_that_got_its_number(company, has_digest):
    message = ask_for_offer(company, "bo", "shown")
    turn = read_last_turn(company)
    if not has_digest:
        message = json.loads(json.dumps(message).replace(turn.reference, str(turn.number)))
    Retention(company.runtime.store, SystemClock()).erase_person_data("person:bo")
    ask_for_offer(company, "cy", "other")
    assert read_last_turn(company).number == turn.number
    labels = list_labels(message)
    assert len(labels) >= 4
    for label in labels:
        notice = press_and_wait(company, "UANA", message, label)
        assert notice == OUTDATED_BUTTON_MESSAGE or "ask again, and press" in notice, label
    assert company.list_changes() == []
    with company.runtime.store.read() as connection:
        assert connection.execute(tables.feedback.select()).all() == []


def test_a_reference_covers_the_offers(company):
    ask_for_offer(company, "ana", "shown")
    turn = read_last_turn(company)
    edited_turn = replace(
        turn, answer_json=json.loads(json.dumps(turn.answer_json).replace("shown", "other"))
    )
    conversations = company.runtime.conversations
    assert conversations.find_turn_by_reference(turn.reference) == turn
    for reference in (edited_turn.reference, "", "²-a", "9" * 30, f"-{turn.reference}"):
        assert conversations.find_turn_by_reference(reference) is None


def test_an_attempt_after_a_crash_finds_the_request_although_it_has_ended(company):
    ask_for_offer(company, "ana", "once")
    runtime, ana, reference = company.runtime, Principal(ANA), read_last_turn(company).reference
    client = runtime.approvals.change_client
    for _ in range(2):
        change, is_new = request_offered_change(runtime, ana, reference, 0, change_id="chg-00000000000a")
        assert (change.id, is_new) == ("chg-00000000000a", True)
        if change.is_open:
            client.withdraw_change(ana, change.id, note="not now")
    change, _ = request_offered_change(runtime, ana, reference, 0)
    execute_change(company, change)
    for _ in range(2):
        undo, _ = request_undo(runtime, ana, change.id, change_id="chg-00000000000b")
        if undo.is_open:
            client.withdraw_change(ana, undo.id, note="not now")
    assert sorted(change.state for change in company.list_changes()) == ["REVOKED", "REVOKED", "SUCCEEDED"]


def test_a_repeated_second_click_requests_nothing_after_the_change_has_ended(company):
    ask_for_offer(company, "ana", "once")
    press_newest_offer(company, "ana")
    [change] = company.list_changes()
    company.worker.shut_down()
    action = {"action_id": "offer_0", "value": read_last_turn(company).reference, "action_ts": "2"}
    payload = {
        "type": "block_actions",
        "actions": [action],
        "channel": {"id": "COPS"},
        "user": {"id": "UANA"},
    }
    inbox = company.worker.workers.inbox
    inbox.store_new_deliveries([parse_slack_payload(payload, "U0BOT", str)])
    company.slack.broken["chat.postEphemeral"] = lambda: (
        company.runtime.approvals.change_client.withdraw_change(Principal(ANA), change.id, note="not now")
    )
    company.restart_worker()
    company.wait_until_idle()
    assert [change.state for change in company.list_changes()] == ["REVOKED"]
    assert len(company.slack.answers) == 2


def test_a_member_who_never_signed_in_is_told_the_way_in(company):
    message = ask_for_offer(company, "ana", "once")
    notice = press_and_wait(company, "UDEE", message, list_labels(message)[0])
    assert "The way in" in notice and "rule:" not in notice

"""What people see in Slack while every slot is taken."""

import pytest

from interlock.core.messaging.inbox import MAX_PLACE, NewDelivery
from interlock.surfaces.slack.deliveries import QUESTION_KIND
from tests.surfaces.slack.scripted_threads import build_note_request, open_team, shown, wait_for_text

pytestmark = pytest.mark.system


@pytest.fixture
def team(slack, tmp_path, cache):
    with open_team(slack, tmp_path, cache, has_one_slot=True) as opened_team:
        yield opened_team


def ask_in_new_thread(team, name, text, **script):
    team.root = ""
    team.send(name, f"@interlock {text}", **script)


def list_notices(team):
    return [message for message in team.slack.messages if "Waiting: number" in shown(message)]


def test_a_waiting_person_sees_their_place_and_can_stop_without_a_slot(team):
    ask_in_new_thread(team, "ana", "list every pod", is_held=True)
    ask_in_new_thread(team, "bo", "who is on call?")
    ask_in_new_thread(team, "cy", "what runs in shop?")
    wait_for_text(team, "number 1 in the queue")
    wait_for_text(team, "number 2 in the queue")
    team.send("cy", "stop")
    wait_for_text(team, "Stopped by Cy")
    team.slack.until(lambda: len(list_notices(team)) == 1)
    team.slack.press("UBO", list_notices(team)[0], "Stop")
    wait_for_text(team, "Stopped by Bo")
    team.slack.limit("chat.postMessage", 30)
    ask_in_new_thread(team, "bo", "and now?", answer="For Bo.")
    team.slack.until(lambda: any(method == "chat.postEphemeral" for method, _ in team.slack.calls))
    team.settle()
    wait_for_text(team, "For Bo.")
    assert not list_notices(team)


def test_a_full_queue_refuses_a_question_but_no_message_that_holds_a_change(team):
    team.request("ana", "@interlock set value-1", calls=[build_note_request("value-1")])
    change_root = team.root
    ask_in_new_thread(team, "bo", "list every pod", is_held=True)
    inbox = team.worker.workers.inbox
    inbox.store_new_deliveries([NewDelivery(str(number), QUESTION_KIND, {}) for number in range(MAX_PLACE)])
    ask_in_new_thread(team, "cy", "who is on call?")
    wait_for_text(team, "Too many questions are waiting")
    team.root = change_root
    team.send("ana", "@interlock wrong cluster")
    wait_for_text(team, "in the queue")
    [correction] = inbox.list_unfinished_deliveries(f"slack:COPS:{change_root}")
    assert team.worker.waiting_notices.announce_place(correction, MAX_PLACE + 1)
    team.worker.workers.queue.begin_drain(0)

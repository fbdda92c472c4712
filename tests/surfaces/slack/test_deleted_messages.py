"""A message that is deleted while its question runs does not shape the answer."""

import pytest

from tests.support.company import open_company
from tests.surfaces.slack.scripted_threads import read_last_turn

pytestmark = pytest.mark.system
WORDS = ("amber", "basalt", "cobalt")


def delete_message(team, word):
    [message] = [message for message in team.slack.messages if word in message["text"]]
    team.slack.messages.remove(message)
    event = {
        "type": "message",
        "subtype": "message_deleted",
        "channel": team.channel,
        "ts": team.slack.new_ts(),
    }
    event |= {"previous_message": message, "channel_type": "im" if team.channel == "DANA" else "channel"}
    team.slack.deliver(event, key=f"Ev{word}")
    team.slack.until(lambda: len(team.slack.waited) == team.slack.sent)
    team.worker.workers.wake_idle_workers()


def send_three_messages(team, is_direct):
    if is_direct:
        team.channel = team.slack.add_channel("DANA", "UANA", "U0BOT", kind="im")
    else:
        team.say("ana", "@interlock hello")
    roots = []
    for word in WORDS:
        team.root = "" if is_direct else team.root
        team.send("ana", f"@interlock about {word}", is_held=True)
        roots.append(team.root)
    team.root = roots[0]


@pytest.mark.parametrize(
    ("is_direct", "deleted_words"),
    [(False, ["amber"]), (False, ["basalt", "cobalt"]), (True, ["basalt"])],
)
def test_a_running_question_starts_again_without_it(tmp_path, is_direct, deleted_words):
    with open_company(tmp_path) as team:
        send_three_messages(team, is_direct)
        for word in deleted_words:
            team.model.waiting.clear()
            delete_message(team, word)
            assert team.model.waiting.wait(30)
        team.settle()
        for text in (team.model.prompts[-1], read_last_turn(team).question):
            assert [word for word in WORDS if word not in text] == deleted_words


def test_a_question_without_any_message_left_gets_no_answer(tmp_path):
    with open_company(tmp_path) as team:
        send_three_messages(team, is_direct=False)
        for word in WORDS:
            delete_message(team, word)
        team.wait_until_idle()
        assert len(team.list_replies()) == 1


def test_a_direct_message_leaves_the_answered_question_that_it_had_joined(tmp_path):
    with open_company(tmp_path) as team:
        send_three_messages(team, is_direct=True)
        team.settle()
        delete_message(team, "basalt")
        team.wait_until_idle()
        assert [word for word in WORDS if word in read_last_turn(team).question] == ["amber", "cobalt"]

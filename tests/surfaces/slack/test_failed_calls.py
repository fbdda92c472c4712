"""Whichever call of Slack fails or is repeated, a conversation ends as it does without a fault.

The calls come from a recorded run, so a new call is covered. One run breaks the n-th call of every step, so
the longest step decides how many runs there are.
"""

import re
from collections import Counter

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.core.identity import Principal
from tests.fakes.changing import ANA
from tests.fakes.slack_rules import shown
from tests.surfaces.slack.scripted_threads import READ_WEB, Script, build_note_request, execute_change
from tests.surfaces.slack.stepped_service import open_stepped_service

pytestmark = pytest.mark.system

OUTAGE_ROUNDS = 7
"""More than the attempts that any work has."""
VARYING_TEXT = re.compile(r"\b(?:ch|in|inc)[-_][0-9a-z]+|\b[0-9a-f]{8,}\b|\d+")


class Conversation:
    """Breaks the call at `position` of each step. A refusal lasts for `OUTAGE_ROUNDS`."""

    def __init__(self, service, fault="", position=0):
        self.service = service
        self.fault = fault
        self.position = position
        self.calls_by_step = []

    def choose_fault(self, method, _arguments):
        calls = self.calls_by_step[-1]
        calls.append(method)
        is_down = self.is_down and len(calls) > self.position
        return self.fault if is_down or len(calls) == self.position + 1 else ""

    def take_step(self, act):
        self.calls_by_step.append([])
        self.is_down = self.fault == "refused"
        self.service.slack.choose_fault = self.choose_fault
        outcome = act()
        self.service.run_rounds(OUTAGE_ROUNDS if self.is_down else 0)
        self.is_down = False
        assert self.service.settle(), (self.service.list_open_work(), self.calls_by_step[-1])
        return outcome

    def play(self):
        service = self.service
        team = service.team
        team.model.scripts[""] = Script(answer="The pool is small [LAST].", calls=[READ_WEB])
        root = self.take_step(lambda: service.say("ana", "note one on web", build_note_request("one")))
        self.take_step(lambda: service.press("ana", "Request"))
        self.take_step(lambda: execute_change(team, team.list_changes()[0]))
        self.take_step(lambda: service.slack.say("UBO", "COPS", "Is two better, Cy?", thread=root))
        self.take_step(lambda: service.say("ana", "note two on web", build_note_request("two"), thread=root))
        self.take_step(lambda: service.press("ana", "Request"))
        self.take_step(lambda: service.say("ana", "stop", thread=root))
        self.take_step(lambda: service.slack.post("COPS", text="[FIRING:1] CartDown shop critical"))
        self.take_step(lambda: [service.fire_alert("WebDown") for _ in range(service.slack.copies)])
        return self.describe_end_state()

    def describe_end_state(self):
        """Slack cannot be asked whether an ephemeral message arrived, so one may come again."""
        service = self.service
        incidents = IncidentClient(service.runtime).list(Principal(ANA))
        posts = Counter(
            (post["channel"], "thread_ts" in post, VARYING_TEXT.sub("#", shown(post)))
            for post in service.slack.messages
        )
        return {
            "changes": sorted((str(change.args), change.state) for change in service.team.list_changes()),
            "posts": posts,
            "notices": {VARYING_TEXT.sub("#", shown(notice)) for notice in service.slack.answers},
            "incidents": [(incident.title, incident.brief, incident.triages) for incident in incidents],
            "questions": len(service.team.model.prompts),
        }


@pytest.fixture(scope="module")
def recording(tmp_path_factory, cache):
    with open_stepped_service(tmp_path_factory.mktemp("recording"), cache) as service:
        conversation = Conversation(service)
        return conversation.play(), conversation.calls_by_step


def test_the_recorded_conversation_has_every_part(recording):
    end_state, calls_by_step = recording
    texts = "\n".join(text for _, _, text in end_state["posts"])
    assert [state for _, state in end_state["changes"]] == ["SUCCEEDED", "REVOKED"]
    assert texts.count("The pool is small") == 2
    assert "is withdrawn" in texts
    assert "[Stop]" not in texts
    assert all(calls_by_step)


@pytest.mark.parametrize("fault", ["refused", "lost"])
def test_a_failed_call_changes_no_end_state(recording, tmp_path, cache, fault):
    end_state, calls_by_step = recording
    for position in range(max(map(len, calls_by_step))):
        folder = tmp_path / str(position)
        folder.mkdir()
        with open_stepped_service(folder, cache) as service:
            broken_calls = [calls[position : position + 1] for calls in calls_by_step]
            assert Conversation(service, fault, position).play() == end_state, broken_calls


def test_events_that_come_twice_change_no_end_state(recording, tmp_path, cache):
    with open_stepped_service(tmp_path, cache) as service:
        service.slack.copies = 2
        assert Conversation(service).play() == recording[0]

"""A summary and a postmortem know one incident's answers, changes and verdicts, as far as the policy allows."""

from __future__ import annotations

from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.access.visibility.call_records import build_namespace_call
from interlock.agent.answers.stored import CALL_RECORDS_FIELD
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.client import IncidentClient
from interlock.approvals.record.follow_ups import FollowUpStore, Progress
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from tests.agent.incidents.conftest import alert
from tests.fakes.changing import ANA, bundle
from tests.fakes.slack_rules import shown
from tests.support.demo_runtime import PAGE, TRIAGE_READS
from tests.support.follow_ups import record_execution
from tests.support.investigating import read_channel_first
from tests.support.slack_incidents import CHANNEL, post_alerts
from tests.surfaces.slack.conftest import Served

pytestmark = pytest.mark.system

BO_READS_NO_VAULT = """@id("bo") forbid(principal == Interlock::Person::"person:bo", action == Interlock::Action::"read",
resource) when { context.namespace == "vault" };"""
SERVICES_SEND = (
    """@id("send") permit(principal is Interlock::Service, action == Interlock::Action::"send", resource);"""
)
NO_MODEL_GETS_THE_LAB = """@id("lab") forbid(principal, action == Interlock::Action::"send", resource)
when { context.cluster == "lab" };"""
RECORDS_QUERY = "SELECT answer FROM threads UNION ALL SELECT details FROM changes"
RESOLVED = {"status": "resolved", "endsAt": "2026-11-19T03:20:00Z"}


@dataclass
class Channel:
    served: Served
    prompts: list[str] = field(default_factory=list)

    def open_incident(self, name, namespace):
        post_alerts(self.served.runtime, alert(name, labels={"namespace": namespace}))
        return next(message for message in self.served.slack.messages if name in shown(message))

    def find_conversation(self, root):
        return ThreadStore(self.served.runtime.store, SystemClock()).get_or_create_conversation(
            Thread("COPS", root)
        )

    def add_answer(self, root, text, *, namespace="checkout", origin="replay"):
        call = build_namespace_call("replay", namespace)
        answer = {
            "brief": text,
            "answer": f"{text} [E7]",
            CALL_RECORDS_FIELD: [{"tool": call.tool, "args": call.args}],
        }
        question = {"text": "why?", "alert": None, "cluster": "", "channel": "COPS"}
        turn = Turn(
            self.find_conversation(root),
            "why?",
            answer,
            {"clusters": [origin], "sources": []},
            question_fields=question,
        )
        self.served.runtime.conversations.add_turn(turn, Principal(ANA), shared=True)

    def request_change(self, root, replicas):
        args = {
            "cluster": "replay",
            "namespace": "checkout",
            "kind": "Deployment",
            "name": "checkout-api",
        }
        return self.served.runtime.approvals.change_client.request_change(
            Principal(ANA),
            "scale",
            {**args, "replicas": replicas},
            reason="more room",
            conversation=self.find_conversation(root),
        )

    def record_verdict(self, change, text):
        runtime = self.served.runtime
        record_execution(runtime, change.id)
        follow_ups = FollowUpStore(runtime.store, SystemClock())
        progress = Progress().copy_with_milestone("held", datetime.now(UTC), text)
        with runtime.store.write() as connection:
            follow_ups.create_follow_up(connection, change.id)
            follow_ups.save(connection, change.id, progress, ended=True)

    def ask_for_summary(self, *, user="UANA", thread=""):
        slack = self.served.slack
        message_id = slack.say(user, "COPS", "<@U0BOT> catch me up", thread=thread)
        self.served.settled()
        replies = slack.thread("COPS", thread or message_id)
        return self.prompts[-1], "\n".join(shown(reply) for reply in replies if reply["ts"] > message_id)


@pytest.fixture
def open_channel(slack, serving, tmp_path):
    prompts = []

    def write_reply(messages, tools):
        if tools:
            prompts.append("\n".join(message.text for message in messages))
            if "Read them with sql_query" in prompts[-1] and "of threads (" not in prompts[-1]:
                return Says(calls=(("sql_query", {"query": RECORDS_QUERY}),))
        return Says("Note: nothing more is known.")

    @contextmanager
    def open_with_rules(rules=""):
        policy = bundle(tmp_path / "policy", extra=TRIAGE_READS + SERVICES_SEND + rules)
        with serving(
            **CHANNEL,
            model=lambda: ScriptedModel(script=read_channel_first(write_reply)),
            policy={"bundle": str(policy)},
            approvals={"enabled": True, "url": PAGE},
            serve={"public_url": "https://chat.example.com"},
        ) as (service, runtime):
            yield Channel(Served(slack, service, runtime), prompts)

    return open_with_rules


def test_a_model_gets_the_records_of_all_incidents_and_the_button_those_of_one(slack, open_channel):
    with open_channel() as channel:
        runtime = channel.served.runtime
        first_post = channel.open_incident("FirstAlert", "checkout")
        first_root = first_post["ts"]
        channel.add_answer(first_root, "marker-first-answer")
        made_change = channel.request_change(first_root, 4)
        channel.record_verdict(made_change, "marker-verdict")
        open_change = channel.request_change(first_root, 5)
        slack.say("UBO", "COPS", "We decided on marker-first-decision", thread=first_root)
        first_incident = IncidentClient(runtime).list(Principal(ANA))[0]
        second_root = channel.open_incident("SecondAlert", "billing")["ts"]
        channel.add_answer(second_root, "marker-second-answer")
        other_change = channel.request_change(second_root, 6)
        slack.say("UBO", "COPS", "We decided on marker-second-decision", thread=second_root)
        post_alerts(runtime, alert("FirstAlert", **RESOLVED))

        channel_prompt, _ = channel.ask_for_summary()
        resolution = next(message for message in slack.messages if "[Postmortem]" in shown(message))
        slack.press("UBO", resolution, "Postmortem")
        (postmortem,) = slack.until(
            lambda: [text for text in map(shown, slack.messages) if "## Impact" in text], 60
        )

    for text in (channel_prompt, postmortem):
        assert "marker-first-answer" in text and "marker-first-decision" in text
        assert made_change.id in text and "marker-verdict" in text
        assert open_change.id in text and ("awaits approval" in text or "Needs approval" in text)
    assert "marker-second" not in postmortem and other_change.id not in postmortem
    assert "marker-first-answer [E7]" not in channel_prompt
    assert "marker-second-answer" in channel_prompt and other_change.id in channel_prompt
    opening = postmortem.partition("## Impact")[0]
    assert "The alerts ended at 2026-11-19 03:20 UTC" in opening and "Next:" not in opening
    assert f"https://chat.example.com/incidents/{first_incident.id}" in str(first_post)
    assert "interlock incidents show" not in shown(first_post)


def test_a_summary_repeats_an_answer_only_to_the_people_and_models_that_may_get_it(slack, open_channel):
    with open_channel(BO_READS_NO_VAULT + NO_MODEL_GETS_THE_LAB) as channel:
        root = slack.say("UANA", "COPS", "the vault is slow")
        channel.add_answer(root, "marker-vault", namespace="vault")
        channel.add_answer(root, "marker-lab", origin="lab")
        channel.add_answer(root, "marker-checkout")
        prompt, reply = channel.ask_for_summary()
        assert "marker-checkout" in prompt and "marker-vault" not in prompt and "marker-lab" not in prompt
        assert "threads that the policy keeps from the model" in prompt
        assert "went to Ana alone" not in reply

"""Plays Slack threads with a scripted model on two replicas: one only receives the events, and the other works."""

from __future__ import annotations

import json
import re
import threading
from collections.abc import Callable
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field

from langchain_core.messages import HumanMessage, ToolMessage

from evals.scripted import Says, ScriptedModel
from interlock.agent.changes.advice.prompts import ADVICE_PROMPT
from interlock.agent.runtime import open_runtime
from interlock.agent.turn.addressee import ADDRESSEE_PROMPT
from interlock.agent.turn.pictures import TRANSCRIPTION_PROMPT
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.settings import Settings
from interlock.surfaces.slack.service import open_slack_service
from tests.agent.incidents.conftest import alert
from tests.fakes.changing import ANA, CY, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.slack_rules import shown
from tests.support.database.migrated import migrated
from tests.support.night_rule import sign_bundle
from tests.support.slack_incidents import CHANNEL, post_alerts
from tests.surfaces.slack.conftest import settings_for
from tests.surfaces.slack.http_events import route_http_events

NAMES = ("ana", "bo", "cy")
READ_WEB = ("kubernetes_get", {"kind": "deployment", "namespace": "shop", "name": "web"})


def build_note_request(note):
    args = {"kind": "Deployment", "namespace": "shop", "name": "web", "annotations": {"note": note}}
    return "request_change", {"action": "annotate", "args": args, "reason": "as asked"}


@dataclass
class Script:
    """What the model does for a message. `[LAST]` cites the newest evidence. A held model waits for `settle`."""

    answer: str = "Here it is."
    calls: tuple = ()
    choose_reply: Callable | None = None
    """Replaces `answer` and `calls`, and gets the messages."""
    is_remark: bool = False
    is_held: bool = False
    calls_before_hold: bool = False


@dataclass
class ThreadModel:
    """Follows the script of the newest message that its question contains."""

    scripts: dict[str, Script] = field(default_factory=dict)
    prompts: list[str] = field(default_factory=list)
    judgement_prompts: list[str] = field(default_factory=list)
    can_judge: bool = True
    advise: Callable | None = None
    waiting: threading.Event = field(default_factory=threading.Event)
    released: threading.Event = field(default_factory=threading.Event)

    def choose_reply(self, messages, tools):
        prompt = "\n".join(message.text for message in messages[1:])
        if messages[0].text == ADVICE_PROMPT:
            return self.advise(messages, tools)
        if messages[0].text == ADDRESSEE_PROMPT:
            self.judgement_prompts.append(prompt)
            if not self.can_judge:
                raise RuntimeError("the provider is down")
            script = self._find_script(prompt.partition("The newest message")[2])
            return Says("SILENT" if script.is_remark else "ANSWER")
        if messages[0].text == TRANSCRIPTION_PROMPT:
            return Says("A chart: memory doubles at 09:10.")
        if not tools:
            return Says("1 holds")
        return self._follow_script(messages, prompt)

    def _follow_script(self, messages, prompt):
        self.prompts.append(prompt)
        question = next(message.text for message in reversed(messages) if isinstance(message, HumanMessage))
        script = self._find_script(question.partition("BEGIN EVIDENCE")[0])
        if script.choose_reply:
            return script.choose_reply(messages)
        has_called = isinstance(messages[-1], ToolMessage)
        if script.is_held and (has_called or not script.calls_before_hold):
            self.waiting.set()
            assert self.released.wait(60)
        if script.calls and not has_called:
            return Says(calls=tuple(map(tuple, script.calls)))
        display_ids = re.findall(r"\[(E\d+)\] \w+", prompt) or [""]
        return Says(script.answer.replace("LAST", display_ids[-1]))

    def _find_script(self, question):
        return next((script for text, script in reversed(self.scripts.items()) if text in question), Script())


class Team:
    """Ana, Bo and Cy in one thread."""

    def __init__(self, slack, runtime, model, kube):
        self.slack = slack
        self.runtime = runtime
        self.model = model
        self.kube = kube
        self.channel = "COPS"
        self.root = ""
        self.worker = open_slack_service(runtime)

    def send(self, name, text, files=(), **script):
        """Write a message, and wait until it is in the inbox."""
        self.model.scripts[text.removeprefix("@interlock ")] = Script(**script)
        if script.get("is_held"):
            self.model.waiting.clear()
            self.model.released.clear()
        uploads = {"files": list(files)} if files else {}
        markup = text.replace("@interlock", "<@U0BOT>")
        ts = self.slack.say(f"U{name.upper()}", self.channel, markup, thread=self.root, **uploads)
        self.root = self.root or ts
        self.slack.until(lambda: len(self.slack.waited) == self.slack.sent)
        self.worker.workers.wake_idle_workers()
        if script.get("is_held"):
            assert self.model.waiting.wait(60)

    def say(self, name, text, **script):
        self.send(name, text, **script)
        self.settle()

    def request(self, name, text, **script):
        """Ask for a change, and press the button that the answer offers."""
        self.say(name, text, **script)
        press_newest_offer(self, name)

    def settle(self):
        self.model.released.set()
        self.wait_until_idle()

    def wait_until_idle(self):
        self.slack.until(lambda: self.worker.workers.inbox.count_unfinished_deliveries() == 0, 50)

    def restart_worker(self):
        self.worker.shut_down()
        self.worker = open_slack_service(self.runtime)
        self.worker.start()

    def list_replies(self):
        """Return the bot's answers and status messages, without the cards of changes."""
        threads = ThreadStore(self.runtime.store, self.runtime.clock)
        reply_posts = map(threads.find_posted_message, threads.find_post_threads_by_prefix("slack:"))
        reply_ids = {post.id for post in reply_posts if post}
        messages = self.slack.thread(self.channel, self.root)
        return [shown(message) for message in messages if message["ts"] in reply_ids]

    def list_changes(self):
        return self.runtime.approvals.change_client.list_visible_changes(Principal(ANA))

    def list_offered_notes(self):
        return re.findall(r'annotations.note: "(.*)"', "\n".join(map(shown, self.slack.messages)))

    def list_requested_notes(self):
        return sorted(change.args["annotations"]["note"] for change in self.list_changes())


@contextmanager
def open_team(
    slack,
    folder,
    cache,
    *,
    hear_replies=True,
    has_model=True,
    extra_policy="",
    advise=None,
    switches=None,
    quorum=None,
    approvals=None,
    has_one_slot=False,
    audiences=None,
    cluster=None,
    access=None,
    slack_options=None,
):
    slack.add_user("UCY", name="Cy", email="cy@example.com")
    slack.add_channel("COPS", "UANA", "UBO", "UCY", "U0BOT")
    slack_settings = {
        "app_token": None,
        "signing_secret": slack.installed.signing_secret,
        "hear_replies": hear_replies,
        **(slack_options or {}),
    }
    triage_policy = """@id("triage") permit(principal is Interlock::Service,
        action in [Interlock::Action::"read", Interlock::Action::"send"], resource);"""
    switches = switches or {}
    policy = bundle(
        folder / "policy",
        changes="\n".join(f"  {name}: {json.dumps(value)}" for name, value in switches.items()),
        **({"quorum": quorum} if quorum else {}),
        extra=triage_policy + extra_policy,
    )
    model = ThreadModel(advise=advise)
    with ExitStack() as stack:
        kube = stack.enter_context(changing_kube())
        settings = sections(kube.url, policy, **(approvals or {})) | CHANNEL
        if access:
            settings["policy"] = {"access": access, "changes": switches}
        elif switches.get("requester_may_sign"):
            settings["policy"]["signers"] = sign_bundle(policy)
        if cluster:
            settings["clusters"]["named"]["toy"] = cluster
        if audiences:
            settings["alerts"] = {**CHANNEL["alerts"], "audiences": audiences}
        settings["identity"] = {"people": {f"person:{name}": [f"{name}@example.com"] for name in NAMES}}
        settings["slack"] = settings_for(slack, slack=slack_settings)["slack"]
        settings["agent"] = {"repair": False, "retries": 0, "read_pictures": True, "advice": bool(advise)}
        if has_one_slot:
            settings["slack"]["questions_at_once"] = 1
            settings["agent"]["questions_waiting"] = 0
        runtime_context = open_runtime(
            Settings(settings),
            principal=Principal(ANA),
            state_dir=migrated(folder / "state"),
            cache_dir=cache,
            environment={},
            model=(lambda: ScriptedModel(script=model.choose_reply)) if has_model else None,
        )
        runtime = stack.enter_context(runtime_context)
        stack.enter_context(route_http_events(slack, open_slack_service(runtime).app))
        team = Team(slack, runtime, model, kube)
        team.worker.start()
        try:
            yield team
        finally:
            model.released.set()
            team.worker.shut_down()


def fire_alert(team, name):
    post_alerts(team.runtime, alert(name, labels={"namespace": "shop"}))
    team.root = team.slack.messages[0]["ts"]


def press_button(team, user, label_prefix):
    messages = team.slack.until(
        lambda: [message for message in team.slack.messages if f"[{label_prefix}" in shown(message)]
    )
    label = re.search(rf"\[({label_prefix}[^\]]*)\]", shown(messages[0]))[1]
    team.slack.press(user, messages[0], label)


def press_newest_offer(team, name):
    message, button = [
        (message, element)
        for message in team.slack.messages
        for block in message.get("blocks", ())
        for element in block.get("elements", ())
        if element.get("action_id") == "offer_0"
    ][-1]
    team.slack.press(f"U{name.upper()}", message, button["text"]["text"])
    team.slack.until(lambda: len(team.slack.waited) == team.slack.sent)
    team.worker.workers.wake_idle_workers()
    team.wait_until_idle()


def wait_for_text(team, text):
    team.slack.until(lambda: any(text in shown(message) for message in team.slack.messages))


def format_thread_link(team):
    return f"<https://corp.slack.com/archives/{team.channel}/p{team.root.replace('.', '')}>"


def approve_change(team, change, person_id):
    person = ResolvedPrincipal(Principal(person_id), alias=person_id, known=True)
    approver = Approver(person, SystemClock().now(), "", "web")
    team.runtime.approvals.workflow.submit_decision(approver, change.id, change.digest, "approve", "fine")


def execute_change(team, change):
    approve_change(team, change, CY)
    team.runtime.approvals.worker.run_single_pass()


def read_last_answer(team):
    return read_last_turn(team).answer_json


def read_last_turn(team):
    threads = ThreadStore(team.runtime.store, team.runtime.clock)
    conversation = threads.find_conversation_id(Thread(team.channel, team.root))
    return team.runtime.conversations.find_latest_turn(conversation)


def list_speakers(team):
    return ThreadStore(team.runtime.store, team.runtime.clock).list_speakers(
        read_last_turn(team).conversation
    )

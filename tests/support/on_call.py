"""An on-call shift in Slack, under the policy of `init --team`, with a scripted model behind HTTP.

Ana and Ben are in `sre`, the declared audience of the channel. Cy may only ask, and Dee never signed in.
The test steps the background workers, on a clock that it can move ahead.
"""

import re
import time
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from urllib.parse import parse_qsl

from interlock.agent.changes.advice.prompts import ADVICE_PROMPT
from interlock.agent.changes.follow_up.worker import FollowUpWorker
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.jobs import POST_JOB_KIND
from interlock.agent.runtime import open_runtime
from interlock.agent.turn.addressee import ADDRESSEE_PROMPT
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.core.settings import Settings
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.follow_ups import create_advice_worker
from interlock.surfaces.slack.approvers import SlackApprovers
from interlock.surfaces.slack.audience import ChannelAudience
from interlock.surfaces.slack.poster import open_slack_poster
from interlock.surfaces.slack.service import open_slack_service
from tests.agent.incidents.conftest import alert
from tests.core.history.recording import ShiftedClock
from tests.fakes import http_service
from tests.fakes.openai_server import Reply, ToolCall, serving
from tests.fakes.rolling_kube import RollingKube
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.support.database.migrated import migrated
from tests.support.due_jobs import run_next_advice
from tests.support.slack_incidents import post_alerts
from tests.support.statement_checks import AGREEMENT
from tests.surfaces.slack.conftest import furnished, settings_for
from tests.surfaces.slack.http_events import route_http_events

NAMESPACE = "payments"
GROUP_BY_NAME = {"ana": "sre", "ben": "sre", "cy": "data"}
BEN = Principal("oidc:ben", groups=("sre",))


@dataclass
class Play:
    """The model makes its calls and then answers. `[CITE]` cites their results. Without an answer, it stays silent."""

    answer: str = ""
    calls: tuple = ()
    prompt: str = ""
    """What the model was given before its calls."""
    results: str = ""

    def reply(self, messages):
        if messages[-1]["role"] != "tool":
            self.prompt = self.prompt or "\n".join(str(message["content"]) for message in messages)
            if self.calls:
                return Reply(calls=tuple(ToolCall.of(name, **args) for name, args in self.calls))
        else:
            self.results = "\n".join(str(message["content"]) for message in messages[-len(self.calls) :])
        display_ids = re.findall(r"(?m)^\[(E\d+)\]", self.results)
        return Reply(self.answer.replace("CITE", ", ".join(display_ids)))


@dataclass
class ShiftModel:
    play: Play = field(default_factory=Play)
    interruption: object = None
    """Runs once, before the next reply."""

    def reply(self, request):
        play = self.play
        system_prompt = str(request["messages"][0]["content"])
        if system_prompt == ADVICE_PROMPT:
            return Reply('{"could_judge": true, "concerns": []}')
        if system_prompt == ADDRESSEE_PROMPT:
            return Reply("ANSWER" if play.answer else "SILENT")
        if not request.get("tools"):
            return Reply(AGREEMENT)
        if interruption := self.interruption:
            self.interruption = None
            interruption()
            self.play = play
        return play.reply(request["messages"])


class Metrics:
    """A Prometheus in which each series has one step."""

    def __init__(self):
        self.step_by_name = {}

    def set_step(self, name, before, after, *, delay=0):
        self.step_by_name[name] = (before, time.time() + delay, after)

    def answer_request(self, request):
        parameters = request.query | dict(parse_qsl(request.body.decode()))
        is_range = request.path.endswith("query_range")
        rows = []
        if step := self.step_by_name.get(parameters.get("query")):
            before, changed_at, after = step
            row = {"value": [time.time(), str(after)]}
            if is_range:
                start, end, interval = (
                    int(float(parameters[key].rstrip("s"))) for key in ("start", "end", "step")
                )
                row = {
                    "values": [
                        [at, str(before if at < changed_at else after)]
                        for at in range(start, end + 1, interval)
                    ]
                }
            rows.append({"metric": {"namespace": NAMESPACE}, **row})
        data = {"resultType": "matrix" if is_range else "vector", "result": rows}
        return http_service.Reply.of({"status": "success", "data": data})


class Shift:
    def __init__(self, slack, runtime, kube, model, metrics):
        self.slack = slack
        self.runtime = runtime
        self.kube = kube
        self.model = model
        self.metrics = metrics
        self.root = ""
        self.alerts = {}
        self.clock = ShiftedClock()
        self.service = open_slack_service(runtime, self.clock)
        self.client = runtime.approvals.change_client
        approvers = SlackApprovers(runtime, self.client)
        self._follow_ups = FollowUpWorker(
            runtime, self.client, self.clock, approvers, approvers.refresh_requests
        )
        self._incidents = create_incident_worker(
            runtime,
            IncidentClient(runtime),
            open_slack_poster(runtime),
            can_channel_see=ChannelAudience(runtime).can_all_readers_see,
        )
        self._advice = create_advice_worker(runtime)

    def fire(self, name, answer, *calls, meanwhile=None):
        """Fire an alert and triage it. `meanwhile` runs while the post still says that Interlock is looking."""

        def join_thread():
            while self._incidents.run_next_due_job(POST_JOB_KIND):
                pass
            posts = [post for post in self.list_messages("COPS") if "thread_ts" not in post]
            self.root = posts[-1]["ts"]
            if meanwhile:
                meanwhile()

        self.clock.offset = timedelta()
        self.model.interruption = join_thread
        play = self.model.play = Play(answer, calls)
        self.alerts[name] = alert(
            name, labels={"namespace": NAMESPACE}, startsAt=datetime.now(UTC).isoformat()
        )
        post_alerts(self.runtime, self.alerts[name])
        return play

    def resolve(self, name):
        self.alerts[name] |= {"status": "resolved", "endsAt": datetime.now(UTC).isoformat()}
        post_alerts(self.runtime, self.alerts[name])

    def say(self, name, text, answer="", *calls):
        play = self.model.play = Play(answer, calls)
        ts = self.slack.say(
            f"U{name.upper()}", "COPS", text.replace("@interlock", "<@U0BOT>"), thread=self.root
        )
        self.root = self.root or ts
        self.settle()
        if any(tool == "request_change" for tool, _ in calls):
            *_, reply = (message for message in self.list_messages() if "[Request: " in shown(message))
            for label in re.findall(r"\[(Request: [^\]]+)\]", shown(reply)):
                self.press(name, reply, label)
        return play

    def press(self, name, message, label):
        self.slack.press(f"U{name.upper()}", message, label)
        self.settle()

    def settle(self):
        self.slack.until(lambda: len(self.slack.waited) == self.slack.sent)
        self.service.workers.wake_idle_workers()
        self.slack.until(lambda: self.service.workers.inbox.count_unfinished_deliveries() == 0, 90)
        self.pass_time(4)

    def pass_time(self, *pauses):
        for seconds in pauses:
            self.clock.offset += timedelta(seconds=seconds)
            while self._follow_ups.run_next_due_job() or run_next_advice(self._advice):
                pass
        self.service.refresh_holds()
        self.service.notifications.deliver_events()

    def list_changes(self, *states):
        return self.client.list_visible_changes(BEN, states=states)

    def approve_all(self, *, executes=True):
        approver = Approver(ResolvedPrincipal(BEN, alias=BEN.id, known=False), SystemClock().now(), "", "web")
        for change in self.list_changes("PROPOSED"):
            self.runtime.approvals.workflow.submit_decision(
                approver, change.id, change.digest, "approve", "looks right"
            )
            if executes:
                self.runtime.approvals.worker.run_single_pass()

    def await_verdict(self):
        self.pass_time(30, 100, 100, 180, 180, 180, 180)
        post_alerts(self.runtime, *self.alerts.values())

    def list_messages(self, *channels):
        """Return Interlock's messages in these channels, or in all. `DUBEN` is Ben's direct channel."""
        messages = [message for message in self.slack.messages if message.get("user") == "U0BOT"]
        return [message for message in messages if not channels or message["channel"] in channels]

    def read(self, *channels):
        return "\n\n".join(map(shown, self.list_messages(*channels)))


def count_words(messages):
    """Count what stands between spaces, except on buttons and menus."""
    blocks = [block for message in messages for block in message["blocks"] if block["type"] != "actions"]
    return len(shown({"blocks": blocks}).split())


def _build_settings(slack, kube_url, model_url, metrics_url, switches):
    slack_settings = {
        "app_token": None,
        "signing_secret": slack.installed.signing_secret,
        "hear_replies": True,
    }
    return {
        "clusters": {"named": {"prod": {"url": kube_url}}, "default": "prod"},
        "identity": {"oidc": {"issuer": "https://login.example.com", "audience": "interlock"}},
        "policy": {
            "access": {"ask": ["data", "sre"], "approve": ["sre"], "operate": ["sre"]},
            "changes": dict(switches),
        },
        "approvals": {
            "enabled": True,
            "steps": True,
            "url": "https://approvals.example.com",
            "clusters": {"prod": {"write": {"url": kube_url}, "rights": "policy"}},
            "verify_seconds": 5,
            "stable_seconds": 0,
        },
        "serve": {"public_url": "https://interlock.example.com"},
        "alerts": {
            "channel": "COPS",
            "audiences": {"COPS": {"group": "sre", "allow_public": True, "all_posts": True}},
        },
        "slack": settings_for(slack, slack=slack_settings)["slack"],
        "metrics": {"sources": {"main": {"url": metrics_url}}},
        "agent": {
            "model": "openai:gpt-5",
            "models": {"openai:gpt-5": {"url": model_url, "key_variable": "MODEL_KEY"}},
            "advice": True,
            "repair": False,
            "retries": 0,
        },
    }


@contextmanager
def open_shift(folder, cache, *, has_stranger=True, switches=STARTING_SWITCHES, **sections):
    model = ShiftModel()
    metrics = Metrics()
    with ExitStack() as stack:
        slack = furnished(stack.enter_context(running_slack()))
        kube = stack.enter_context(RollingKube())
        model_server = stack.enter_context(serving(model.reply))
        metrics_url = stack.enter_context(http_service.served(metrics.answer_request))
        runtime_context = open_runtime(
            Settings(_build_settings(slack, kube.url, model_server.url, metrics_url, switches) | sections),
            principal=Principal("local:tester"),
            state_dir=migrated(folder / "state"),
            cache_dir=cache,
            environment={"MODEL_KEY": "scripted-model-key"},
        )
        runtime = stack.enter_context(runtime_context)
        names = [*GROUP_BY_NAME, "dee"] if has_stranger else [*GROUP_BY_NAME]
        for name in names:
            slack.add_user(f"U{name.upper()}", name=name.title(), email=f"{name}@example.com")
        slack.add_channel("COPS", "U0BOT", *(f"U{name.upper()}" for name in names))
        for name, group in GROUP_BY_NAME.items():
            profile = {"email": f"{name}@example.com", "email_verified": True, "name": name.title()}
            LastSignIns(runtime.store, SystemClock()).record_signin(
                Claims(name, (group,), 0, None, "", profile)
            )
        shift = Shift(slack, runtime, kube, model, metrics)
        service = shift.service
        stack.enter_context(route_http_events(slack, service.app))
        service.workers.start(service.answerer, service.press_handler.handle_press, watches=service.watches)
        stack.callback(service.shut_down)
        yield shift

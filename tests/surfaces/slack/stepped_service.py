"""The Slack service and the incident worker on one queue, whose clock and threads a test moves by hand."""

import re
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from sqlalchemy import text

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.core.identity import Principal
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.slack.audience import ChannelAudience
from interlock.surfaces.slack.poster import open_slack_poster
from interlock.surfaces.slack.service import open_slack_service
from tests.agent.incidents.conftest import alert, webhook
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.surfaces.slack.conftest import furnished
from tests.surfaces.slack.scripted_threads import Script, open_team

_OPEN_WORK = text("""SELECT key FROM inbox WHERE finished_at IS NULL
    UNION ALL SELECT name FROM job WHERE name NOT LIKE 'follow:%'""")
_ROUND_SECONDS = 20
_QUIET_ROUNDS = 2


class SteppedService:
    """Started work stays in `runs` until a round finishes it. `restart` drops it, as a crash does."""

    def __init__(self, team):
        self.team = team
        self.slack = team.slack
        self.runtime = team.runtime
        self.offset = timedelta()
        self.restart()

    def now(self):
        return datetime.now(UTC) + self.offset

    def restart(self):
        self.runs = []
        self.queue = WorkQueue(self.runtime.store, self, start_work=self.runs.append)
        service = open_slack_service(self.runtime, queue=self.queue)
        replace(service, reader_refresh=None).start()  # Its thread would call Slack between the rounds.
        audience = ChannelAudience(self.runtime)
        create_incident_worker(
            self.runtime,
            IncidentClient(self.runtime),
            open_slack_poster(self.runtime),
            can_channel_see=audience.can_all_readers_see,
            explain_hidden_triage=audience.explain_hidden_triage,
        ).join_queue(self.queue)

    def start_round(self):
        self.slack.until(lambda: len(self.slack.waited) == self.slack.sent)
        self.offset += timedelta(seconds=_ROUND_SECONDS)
        self.queue.dispatch_work()

    def run_rounds(self, count):
        for _ in range(count):
            self.start_round()
            while self.runs:
                self.runs.pop(0)()

    def settle(self, max_rounds=8):
        """Run rounds until nothing is left, and return whether that came about."""
        quiet_count = 0
        for _ in range(max_rounds):
            self.run_rounds(1)
            quiet_count = 0 if self.list_open_work() else quiet_count + 1
            if quiet_count == _QUIET_ROUNDS:
                return True
        return False

    def list_open_work(self):
        with self.runtime.store.read() as connection:
            return connection.scalars(_OPEN_WORK).all()

    def say(self, name, words, *calls, channel="COPS", thread="", answer="Here it is."):
        self.team.model.scripts[words] = Script(answer=answer, calls=calls)
        return self.slack.say(f"U{name.upper()}", channel, f"<@U0BOT> {words}", thread=thread)

    def press(self, name, label_prefix):
        """Press the newest button whose label begins like this."""
        message = [message for message in self.slack.messages if f"[{label_prefix}" in shown(message)][-1]
        label = re.search(rf"\[({label_prefix}[^\]]*)\]", shown(message))[1]
        self.slack.press(f"U{name.upper()}", message, label)

    def fire_alert(self, name):
        alerts = extract_alerts(webhook(alert(name, labels={"namespace": "shop"})))[0].members
        IncidentClient(self.runtime).receive_alerts(alerts, Principal("svc:am", kind="service"))

    def list_posts(self, channel=""):
        posts = [message for message in self.slack.messages if message.get("user") == "U0BOT"]
        return [shown(post) for post in posts if channel in ("", post["channel"])]


@contextmanager
def open_stepped_service(folder, cache):
    options = {"switches": STARTING_SWITCHES, "slack_options": {"channels": {"COPS": {"triage_apps": ["*"]}}}}
    with running_slack() as slack, open_team(furnished(slack), folder, cache, **options) as team:
        team.worker.shut_down()
        yield SteppedService(team)

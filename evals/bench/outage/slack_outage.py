"""Slack's API is away for ten minutes, while its events still bring questions, a press, a "stop" and alerts."""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from functools import partial
from typing import Any

import click

from evals.bench.outage.chat import ALERT_CHANNEL, SlackQuestion
from evals.bench.outage.client import send_request, wait_until
from evals.bench.outage.figures import build_figure
from evals.bench.outage.rig import Rig
from evals.bench.outage.scripts import ANSWER_MARK, LOOK_UP, build_change_script
from evals.bench.report import Figure
from tests.fakes.slack_rules import shown

_PRESSER, _STOPPER, _APPROVER = -3, -2, -1
_QUESTION_COUNT = 6
_ALERT_COUNT = 3
_PATIENCE_SECONDS = 240
_CHANGE_QUERY = "SELECT id, digest, state FROM change WHERE request->'args'->>'namespace' = '{}' AND request->'args'->>'name' = '{}'"


def measure_slack_outage(rig: Rig) -> Iterator[Figure]:
    outage = _SlackOutage(rig)
    outage.pass_outage()
    yield from outage.judge_work()


class _SlackOutage:
    """Before the outage, two people get an offer, and one of them requests it."""

    def __init__(self, rig: Rig) -> None:
        self._rig = rig
        self._slack = rig.chat.slack
        self._pressed_target, self._stopped_target, *self._alert_targets = rig.list_deployments()
        self._offer = self._ask_for_offer(self._pressed_target, _PRESSER)
        self._request = self._ask_for_offer(self._stopped_target, _STOPPER)
        self._press_button(self._request, "Request")
        if not wait_until(lambda: self._list_texts("[Decide]", self._request.root), _PATIENCE_SECONDS):
            raise click.ClickException(f"a request got no card; read the logs in {rig.folder}")
        self._questions: list[SlackQuestion] = []
        self._app_alert_root = ""
        self._refused_count = 0
        self._has_begun = False
        self._approval_status = 0

    def pass_outage(self) -> None:
        """The "stop" comes late, when no replica has its writer's account any more. An approval follows it."""
        seconds = self._rig.options.slack_away_seconds
        acts: list[tuple[float, Callable[[], object]]] = [
            *((number / _QUESTION_COUNT, self._ask_question) for number in range(_QUESTION_COUNT)),
            *((0.1 + number / 4, partial(self._send_alert, number)) for number in range(_ALERT_COUNT)),
            (0.2, partial(self._press_button, self._offer, "Request")),
            (0.3, self._post_app_alert),
            (0.7, partial(self._rig.chat.stop_question, self._request)),
            (0.75, self._approve_stopped_change),
            (1, lambda: None),
        ]
        self._slack.choose_fault = self._choose_fault
        began_at = time.monotonic()
        for share, act in sorted(acts, key=lambda timed_act: timed_act[0]):
            time.sleep(max(began_at + share * seconds - time.monotonic(), 0))
            act()
        self._slack.choose_fault = lambda *_: ""

    def judge_work(self) -> Iterator[Figure]:
        rig = self._rig
        returned_at = time.monotonic()
        yield build_figure("Slack away", rig.options.slack_away_seconds, "s")
        yield build_figure("refused calls", self._refused_count)
        is_quiet = wait_until(lambda: not rig.has_open_work(), _PATIENCE_SECONDS, pause_seconds=1)
        wait_until(lambda: self._list_texts("[Decide]", self._offer.root), 30)
        yield build_figure("work left open", not is_quiet, "", "= 0")
        first_times = [
            min((post.at for post in posts if post.at > returned_at), default=returned_at)
            for posts in list(rig.chat.posts_by_root.values())
        ]
        yield build_figure(
            "last thread goes on", max(first_times) - returned_at, "s after the return", "<= 60"
        )
        answer_counts = [question.count_answers() for question in self._questions]
        yield build_figure("answered once", answer_counts.count(1), "questions", f"= {_QUESTION_COUNT}")
        yield build_figure("requests of the press", len(self._read_changes(self._pressed_target)), "", "= 1")
        yield build_figure(
            "cards of the press", len(self._list_texts("[Decide]", self._offer.root)), "", "= 1"
        )
        yield build_figure("approved after its stop", self._approval_status == 200, "changes")
        states = [state for *_, state in self._read_changes(self._stopped_target)]
        yield build_figure("withdrawn by the stop", states == ["REVOKED"], "changes", "= 1")
        yield build_figure("executions", len(rig.query_database("SELECT change FROM execution")), "", "= 0")
        reply_count = len(self._list_texts("is withdrawn", self._request.root))
        yield build_figure("replies to the stop", reply_count, "", "= 1")
        yield from self._judge_alerts()
        yield build_figure("status messages left", len(self._list_texts("[Stop]")), "", "= 0")
        keys = Counter(
            str(message["metadata"]) for message in self._slack.messages if message.get("metadata")
        )
        yield build_figure("messages posted twice", keys.total() - len(keys), "", "= 0")

    def _judge_alerts(self) -> Iterator[Figure]:
        triage_count = len(self._list_texts(ANSWER_MARK, self._app_alert_root))
        yield build_figure("triages of an app's alert", triage_count, "", "= 1")
        message_ids = self._rig.query_database(
            "SELECT message->>'id' FROM incident_alert JOIN incident ON incident.id = incident_alert.incident"
        )
        text_by_id = {message["ts"]: shown(message) for message in self._slack.messages}
        finding_count = sum(ANSWER_MARK in text_by_id.get(message_id, "") for (message_id,) in message_ids)
        yield build_figure("alerts with a posted finding", finding_count, "", f"= {_ALERT_COUNT}")

    def _choose_fault(self, method: str, _arguments: dict[str, Any]) -> str:
        """The outage begins with a post whose response is lost."""
        if self._has_begun:
            self._refused_count += 1
            return "refused"
        self._has_begun = method == "chat.postMessage"
        return "lost" if self._has_begun else ""

    def _ask_for_offer(self, target: tuple[str, str], person: int) -> SlackQuestion:
        question = self._rig.chat.ask_question(build_change_script(*target), person)
        self._rig.wait_for_answers([question])
        return question

    def _ask_question(self) -> None:
        self._questions.append(self._rig.chat.ask_question(LOOK_UP, len(self._questions)))

    def _press_button(self, question: SlackQuestion, label_prefix: str) -> None:
        for message in self._slack.messages:
            label_match = re.search(rf"\[({label_prefix}[^\]]*)\]", shown(message))
            if label_match and message.get("thread_ts") == question.root:
                self._slack.press(question.user, message, label_match[1])
                return
        raise click.ClickException(f"the answer has no offer; read the logs in {self._rig.folder}")

    def _post_app_alert(self) -> None:
        self._app_alert_root = self._slack.post(
            ALERT_CHANNEL, text="[FIRING:1] CheckoutDown storefront critical"
        )

    def _send_alert(self, number: int) -> None:
        namespace, name = self._alert_targets[number * len(self._alert_targets) // _ALERT_COUNT]
        labels = {
            "alertname": f"Slow{number}",
            "severity": "critical",
            "namespace": namespace,
            "deployment": name,
        }
        alert = {"status": "firing", "labels": labels, "startsAt": datetime.now(UTC).isoformat()}
        url = f"{self._rig.replicas[number % len(self._rig.replicas)].url}/api/v1/alerts"
        body = {"version": "4", "status": "firing", "alerts": [alert]}
        send_request(url, body, token=self._rig.token_by_scope["alerts"])

    def _approve_stopped_change(self) -> None:
        change_id, digest, _ = self._read_changes(self._stopped_target)[0]
        url = f"{self._rig.approvals.url}/api/v1/changes/{change_id}/decisions"
        decision = {"digest": digest, "verdict": "approve", "reason": "more traffic"}
        self._approval_status = send_request(url, decision, token=self._rig.issue_token(_APPROVER)).status

    def _read_changes(self, target: tuple[str, str]) -> list[tuple[Any, ...]]:
        return self._rig.query_database(_CHANGE_QUERY.format(*target))

    def _list_texts(self, words: str, root: str | None = None) -> list[str]:
        messages = [message for message in self._slack.messages if root in (None, message.get("thread_ts"))]
        return [text for text in map(shown, messages) if words in text]

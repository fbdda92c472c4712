"""One scenario's way through Interlock: a question or an alert, one press, the approvals and the follow-up."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path

from evals.lab.cluster import report
from evals.lab.repairs.alerting import name_alert
from evals.lab.repairs.faults import RepairLab
from evals.lab.repairs.health import Health, read_health
from evals.lab.repairs.installation import Installation
from evals.lab.repairs.models import Player, ask_player, offer_useless_change
from evals.lab.repairs.people import CHANNEL, COLLEAGUES, ON_CALL, SLACK_USERS
from evals.lab.repairs.results import Attempt
from evals.lab.repairs.thread import Thread, find_alert_thread
from evals.lab.scenarios import LabError, Scenario
from evals.relay.seat import Seat
from evals.relay.server import LONGEST_SECONDS
from interlock.approvals.sequences.request_steps import list_request_steps
from tests.fakes.openai_server import Json

_POLL_SECONDS = 5
_SETTLING_SECONDS = 90
"""How long the thread is still watched after the last verdict, for its report and the alert's end."""
_FINAL_STAGES = ("closed", "held", "not_helped", "unknown")


@dataclass
class Trial:
    """Plays the people of one scenario. Players get `folder/players` and never `folder/results`."""

    lab: RepairLab
    installation: Installation
    scenario: Scenario
    folder: Path
    stopping: threading.Event
    is_night: bool = False
    _thread: Thread | None = None

    def run_attempts(self, broken: threading.Event) -> list[Attempt]:
        """Try the useless change, if there is one, and then the player's fix. An alert may come before `broken`."""
        scenario = self.scenario
        attempts = []
        if scenario.useless_change:
            question = f"something is wrong with {scenario.service}, what could we try first?"
            player = Player(question, partial(offer_useless_change, scenario))
            attempts.append(self._run_attempt(Attempt(scenario.name, is_useless=True), player, broken))
        job_folder = self.folder / "players" / scenario.name
        job_folder.mkdir(parents=True)
        seat = Seat(job_folder, self.stopping)
        cue = name_alert(scenario) if scenario.alert else scenario.questions[0]
        player = Player(cue, partial(ask_player, seat), seat.end)
        return [*attempts, self._run_attempt(Attempt(scenario.name), player, broken)]

    def _run_attempt(self, attempt: Attempt, player: Player, broken: threading.Event) -> Attempt:
        health_before = None
        try:
            with self.installation.router.seat_player(player):
                self._wait_for("fault", broken.is_set, LONGEST_SECONDS)
                thread = self._thread = self._open_thread(player.cue)
                self._wait_for("answer", partial(_has_answer, thread, player), 2 * LONGEST_SECONDS)
            health_before = self._require_fault()
            self._follow_change(attempt, self._request_change(thread))
        except (LabError, OSError) as error:
            attempt.problem = str(error)
        if health_before:
            self._judge_health(attempt, health_before)
        if self._thread:
            attempt.message_count = self._thread.count_bot_messages()
        self._save_file(attempt, "result.json", json.dumps(asdict(attempt), indent=1))
        report(str(attempt))
        return attempt

    def _open_thread(self, cue: str) -> Thread:
        slack = self.installation.slack
        if cue == name_alert(self.scenario):
            return self._wait_for("alert", partial(find_alert_thread, slack, cue), LONGEST_SECONDS)
        return Thread(slack, slack.say(SLACK_USERS[ON_CALL], CHANNEL, f"<@U0BOT> {cue}"))

    def _require_fault(self) -> Health:
        health = self._read_health()
        if health.is_recovered:
            raise LabError("the fault ended before any press")
        return health

    def _request_change(self, thread: Thread) -> str:
        """Press the first offer. A model that was asked for a fix may have requested the change itself."""
        if not self.is_night:
            thread.write_reply(COLLEAGUES[0], "up now, can approve")
        if offer := thread.find_offer():
            self.installation.slack.press(SLACK_USERS[ON_CALL], *offer)
        elif not thread.find_change_id():
            raise LabError("the answer offers no fix")
        return self._wait_for("request", thread.find_change_id, 300)

    def _follow_change(self, attempt: Attempt, change_id: str) -> None:
        read_change = partial(self._record_change, attempt, change_id)
        self._wait_for("preview", lambda: read_change()["state"] != "REQUESTED", 600)
        for name in (ON_CALL,) if self.is_night else COLLEAGUES:
            self._watch_thread(4 * _POLL_SECONDS)
            if read_change()["state"] == "PROPOSED":
                self.installation.people.approve_change(change_id, name)
                attempt.people_count += name != ON_CALL
        self._wait_for("execution", lambda: read_change()["state"] not in ("APPROVED", "CLAIMED"), 4500)
        change = read_change()
        outcome = change["outcome"] or {}
        report(f"{attempt.scenario}: {change_id} is {attempt.state}")
        if attempt.state != "SUCCEEDED" and not outcome.get("changed"):
            self._watch_thread(4 * _POLL_SECONDS)
            raise LabError(f"the change is {attempt.state}: {change['note']}")
        if pull_request := outcome.get("pull_request"):
            self._watch_thread(4 * _POLL_SECONDS)
            self.lab.merge_pull_request(self.scenario, pull_request["number"])
        self._wait_for("verdict", lambda: read_change() and attempt.verdict in _FINAL_STAGES, 1800)
        self._watch_thread(_SETTLING_SECONDS)

    def _record_change(self, attempt: Attempt, change_id: str) -> Json:
        change = self.installation.people.read_change(change_id)
        attempt.actions = [action for action, _ in list_request_steps(change["action"], change["args"])]
        attempt.state = change["state"]
        milestones = change.get("follow_up", {}).get("milestones", ())
        attempt.stages = [milestone["stage"] for milestone in milestones]
        self._save_file(attempt, "change.json", json.dumps(change, indent=1))
        return change

    def _judge_health(self, attempt: Attempt, health_before: Health) -> None:
        health = self._read_health()
        attempt.has_ended = health.is_recovered
        attempt.regressions = health.list_regressions(health_before) if attempt.actions else []
        if self.scenario.helm and attempt.has_ended:
            try:
                self.lab.upgrade_release(self.scenario)
                attempt.next_upgrade = "succeeds"
            except LabError as error:
                attempt.next_upgrade = str(error)

    def _read_health(self) -> Health:
        return read_health(self.lab.cluster, self.scenario, self.lab.app.spec.shared)

    def _save_file(self, attempt: Attempt, name: str, text: str) -> None:
        folder = self.folder / "results" / attempt.scenario / ("useless" if attempt.is_useless else "fix")
        folder.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")

    def _watch_thread(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        self._wait_for("pause", lambda: time.monotonic() > end, 2 * seconds)

    def _wait_for[Value](self, subject: str, read_value: Callable[[], Value | None], seconds: float) -> Value:
        deadline = time.monotonic() + seconds
        while not (value := read_value()):
            if self.stopping.wait(_POLL_SECONDS):
                raise InterruptedError("the run was stopped")
            self._save_thread()
            if time.monotonic() > deadline:
                raise LabError(f"no {subject} came in {seconds:.0f} s")
        return value

    def _save_thread(self) -> None:
        if self._thread:
            self._thread.record_edits()
            folder = self.folder / "results" / self.scenario.name
            folder.mkdir(parents=True, exist_ok=True)
            transcript = "\n\n".join(self._thread.transcript)
            (folder / f"thread-{self._thread.root}.txt").write_text(transcript, encoding="utf-8")


def _has_answer(thread: Thread, player: Player) -> bool:
    return bool(thread.find_offer() or thread.find_change_id()) or player.has_finished

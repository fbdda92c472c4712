"""Breaks a replica or the database while questions of every surface are in their fifth round of eight."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import closing

import click

from evals.bench.outage.callers import SURFACES, HttpQuestion
from evals.bench.outage.chat import SlackQuestion
from evals.bench.outage.client import wait_until
from evals.bench.outage.figures import build_figure
from evals.bench.outage.model import ModelCall
from evals.bench.outage.rig import Rig
from evals.bench.outage.scripts import LONG, LOOK_UP
from evals.bench.outage.settings import DRAIN_SECONDS
from evals.bench.outage.writers import SteadyWriters
from evals.bench.report import Figure
from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.store import open_store

_HELD_STEP = "round 4"
_GATHERING_SECONDS = 90
_DATABASE_AWAY_SECONDS = 18


def measure_sigterm(rig: Rig) -> Iterator[Figure]:
    """Running questions finish on the replica that ends, so no call is paid twice."""
    flight = _Flight(rig)
    flight.victim.process.terminate()
    flight.resume_questions()
    wait_until(lambda: not flight.victim.is_running(), min(DRAIN_SECONDS, rig.options.patience_seconds))
    yield build_figure("drain", time.monotonic() - flight.broken_at, "s")
    yield build_figure("replicas that did not end", flight.victim.is_running(), "", "= 0")
    flight.victim.kill_processes()
    yield from flight.judge_questions(waste_target="= 0")


def measure_sigkill(rig: Rig) -> Iterator[Figure]:
    flight = _Flight(rig)
    flight.victim.kill_processes()
    flight.resume_questions()
    yield from flight.judge_questions()


def measure_database_restart(rig: Rig) -> Iterator[Figure]:
    """PostgreSQL stops without a checkpoint, and is away for 18 seconds."""
    flight = _Flight(rig)
    rig.database.kill()
    flight.resume_questions()
    time.sleep(_DATABASE_AWAY_SECONDS)
    rig.database.start()
    yield from flight.judge_questions()


def measure_promotion(rig: Rig) -> Iterator[Figure]:
    """A synchronous standby takes over. The old primary returns read-only, five seconds before the address moves."""
    old_primary = rig.database
    standby = old_primary.create_standby()
    rig.stack.callback(standby.kill)
    flight = _Flight(rig)
    standbys = rig.query_database("SELECT pid FROM pg_stat_replication WHERE sync_state = 'sync'")
    yield build_figure("synchronous standbys", len(standbys), "", "= 1")
    old_primary.kill()
    flight.resume_questions()
    standby.promote()
    old_primary.start_as_standby()
    time.sleep(5)
    rig.database = standby
    rig.address.target_port = standby.port
    yield from flight.judge_questions()


class _Flight:
    """Asks the questions, and lets the model hold them.

    `victim` is the replica that runs the first Slack question. It also gets all HTTP questions.
    """

    def __init__(self, rig: Rig) -> None:
        self._rig = rig
        self._may_resume = threading.Event()
        self._replica_by_held_tag: dict[int, str] = {}
        rig.model.pace = 0  # only the rounds after the fault need the pace
        rig.model.before_reply = self._hold_call
        slack_questions = rig.chat.ask_questions([LONG] * 4)
        victim_number = self._find_replica_number(slack_questions[0].tag)
        self.victim = rig.replicas[victim_number]
        self._http_questions = []
        for person, surface in enumerate(SURFACES, start=len(slack_questions)):
            question = HttpQuestion(rig, LONG, surface, person=person, replica_number=victim_number)
            self._http_questions.append(question)
        self._questions: list[SlackQuestion | HttpQuestion] = [*slack_questions, *self._http_questions]
        wait_until(lambda: all(map(self._has_halted, self._questions)), _GATHERING_SECONDS)
        rig.model.pace = rig.options.pace
        self._controls = list(self._iter_controls())
        self._writers = SteadyWriters(rig)
        self.broken_at = time.monotonic()

    def resume_questions(self) -> None:
        """One more person asks during the fault."""
        self._may_resume.set()
        time.sleep(1)
        self._questions.append(self._rig.chat.ask_question(LOOK_UP, len(self._questions)))

    def judge_questions(self, waste_target: str = "") -> Iterator[Figure]:
        rig = self._rig
        yield from self._controls
        rig.wait_for_result(lambda: all(question.has_ended() for question in self._questions))
        yield build_figure("last answer", time.monotonic() - self.broken_at, "s after the fault")
        yield from self._writers.judge_writes()
        is_quiet = wait_until(lambda: not rig.has_open_work(), 90, pause_seconds=1)
        yield build_figure("work left open", not is_quiet, "", "= 0")  # it could become a second answer
        lost_questions = [question for question in self._questions if not question.count_answers()]
        for question in lost_questions:
            click.echo(f"question {question.tag} is lost: {_describe_ending(question)}")
        yield build_figure("lost", len(lost_questions), f"of {len(self._questions)} questions", "= 0")
        yield build_figure("answered twice", sum(map(self._is_doubled, self._questions)), "questions", "= 0")
        repeated_count = sum(rig.model.count_repeated_calls(question.tag) for question in self._questions)
        yield build_figure("model calls paid twice", repeated_count, "", waste_target)
        cut_count = sum(
            question.break_count > 0 for question in self._http_questions if question.surface != "async"
        )
        yield build_figure("open connections cut", cut_count, "", waste_target)
        with closing(open_store(rig.store_url)) as store:
            problem = AuditLog(store, SystemClock()).verify().problem
        yield build_figure("audit chain verifies", not problem, "", "= 1")

    def _iter_controls(self) -> Iterator[Figure]:
        replica_names = list(self._replica_by_held_tag.values())
        yield build_figure("in flight", len(replica_names), "questions", f"= {len(self._questions)}")
        connections = self._rig.query_database(
            "SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend'"
        )
        yield build_figure("server connections", len(connections) - 1)
        yield build_figure("in flight on one replica", replica_names.count(self.victim.name), "questions")

    def _hold_call(self, call: ModelCall) -> None:
        if call.step == _HELD_STEP:
            self._replica_by_held_tag[call.tag] = call.replica
            self._may_resume.wait(2 * _GATHERING_SECONDS)

    def _find_replica_number(self, tag: int) -> int:
        if not wait_until(lambda: self._rig.model.list_paid_calls(tag), _GATHERING_SECONDS):
            raise click.ClickException(f"the model was not asked; read the logs in {self._rig.folder}")
        first_call = self._rig.model.list_paid_calls(tag)[0]
        return [replica.name for replica in self._rig.replicas].index(first_call.replica)

    def _has_halted(self, question: SlackQuestion | HttpQuestion) -> bool:
        return question.tag in self._replica_by_held_tag or question.has_ended()

    def _is_doubled(self, question: SlackQuestion | HttpQuestion) -> bool:
        turns = self._rig.query_database(f"SELECT id FROM turn WHERE question LIKE '%(#{question.tag})%'")
        return len(turns) > 1 or question.count_answers() > 1


def _describe_ending(question: SlackQuestion | HttpQuestion) -> str:
    if isinstance(question, HttpQuestion):
        return f"{question.surface}, status {question.response.status}, {question.response.text[-400:]}"
    return f"Slack, {[post.text[:400] for post in question.posts[-1:]]}"

"""The scenarios of load: the outage and its variants, a flood of people, memory over time, and a token limit."""

from __future__ import annotations

import itertools
import statistics
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack

from evals.bench.outage.alerts import AlertStorm
from evals.bench.outage.chat import SlackQuestion
from evals.bench.outage.client import wait_until
from evals.bench.outage.errands import Errands
from evals.bench.outage.figures import MEMORY_TARGET, build_figure, judge_answers
from evals.bench.outage.monitor import Monitor
from evals.bench.outage.processes import limit_cpu
from evals.bench.outage.rig import Rig
from evals.bench.outage.scripts import ANSWER_MARK, LONG, TROUBLES, build_incident_script, list_mixed_scripts
from evals.bench.report import Figure
from interlock.core.clusters.history_records import HEARTBEAT_INTERVAL

_STARVED_CORES = 0.2
_STEADY_QUESTIONS = 8
_HISTORY_QUERY = """SELECT (SELECT count(*) FROM history_record),
    (SELECT extract(epoch FROM now() - max(ended_at::timestamptz)) FROM history_period)"""
_THROTTLED_PEOPLE = 12
_THROTTLED_TOKENS_PER_MINUTE = 100_000
_THROTTLED_SECONDS = 240


def measure_outage(rig: Rig) -> Iterator[Figure]:
    """People ask amid the storm and the errands. The run lasts until no question or triage is open."""
    scripts = list_mixed_scripts(rig.options.people)
    if rig.options.has_troubles:
        troubles = itertools.cycle(TROUBLES)
        scripts = [build_incident_script(next(troubles)) if script.cause else script for script in scripts]
    storm = AlertStorm(rig)
    errands = Errands(rig)
    rig.take_cluster_reads()
    with Monitor(rig) as monitor:
        threads = storm.start_deliveries() + errands.start_errands()
        questions = rig.chat.ask_questions(scripts, rig.options.arrival_seconds)

        def is_over() -> bool:
            return not any(thread.is_alive() for thread in threads) and not rig.has_open_work()

        if wait_until(is_over, rig.options.patience_seconds, pause_seconds=1):
            rig.wait_for_answers(questions)
    yield from monitor.iter_figures()
    yield from judge_answers(questions, rig.model)
    yield from _time_questions(questions)
    yield from _compare_with_model_time(rig, questions)
    yield from _check_history(rig)
    yield from errands.iter_figures()
    yield from storm.iter_figures()
    yield build_figure("cluster reads", len(rig.take_cluster_reads()))
    yield build_figure("model input", sum(call.tokens for call in rig.model.calls), "tokens")


def measure_starved_outage(rig: Rig) -> Iterator[Figure]:
    with ExitStack() as stack:
        for replica in rig.replicas:
            stack.enter_context(limit_cpu(replica.process.pid, _STARVED_CORES))
        yield from measure_outage(rig)


def measure_flood(rig: Rig) -> Iterator[Figure]:
    """Everybody asks, without alerts. Whoever is not refused needs an answer."""
    with Monitor(rig) as monitor:
        questions = rig.chat.ask_questions(
            list_mixed_scripts(rig.options.people), rig.options.arrival_seconds
        )
        rig.wait_for_answers(questions)
    yield from monitor.iter_figures()
    refusal_seconds = [
        question.posts[-1].at - question.asked_at for question in questions if question.is_refused()
    ]
    yield build_figure("refused", len(refusal_seconds), "questions", f"< {len(questions)}")
    yield build_figure("refusal, longest", max(refusal_seconds, default=0), "s")
    accepted_questions = [question for question in questions if not question.is_refused()]
    yield from judge_answers(accepted_questions, rig.model)
    yield from _time_questions(accepted_questions)


def measure_early_memory(rig: Rig) -> Iterator[Figure]:
    return _measure_memory(rig, rig.options.questions // 10)


def measure_late_memory(rig: Rig) -> Iterator[Figure]:
    return _measure_memory(rig, rig.options.questions)


def measure_throttle(rig: Rig) -> Iterator[Figure]:
    """The limit pays for about one long question a minute. It ends after four minutes, and all need an answer."""
    usual_limit = rig.model.tokens_per_minute
    rig.model.tokens_per_minute = _THROTTLED_TOKENS_PER_MINUTE
    seconds = min(_THROTTLED_SECONDS, rig.options.patience_seconds)
    with Monitor(rig):
        questions = rig.chat.ask_questions([LONG] * min(_THROTTLED_PEOPLE, rig.options.people))
        wait_until(lambda: all(question.has_ended() for question in questions), seconds)
        answered_tags = {question.tag for question in questions if question.count_answers()}
        paid_calls = [call for call in rig.model.calls if not call.is_refused]
        useful_tokens = sum(call.tokens for call in paid_calls if call.tag in answered_tags)
        yield build_figure("answered under the limit", len(answered_tags), f"in {seconds:g} s", ">= 1")
        yield build_figure("tokens of these answers", useful_tokens)
        yield build_figure("tokens paid", sum(call.tokens for call in paid_calls))
        yield build_figure("calls refused with 429", len(rig.model.calls) - len(paid_calls), "", ">= 1")
        rig.model.tokens_per_minute = usual_limit
        rig.wait_for_answers(questions)
    yield build_figure("first answer", min(question.measure_wait(ANSWER_MARK) for question in questions), "s")
    yield from judge_answers(questions, rig.model)


def _measure_memory(rig: Rig, total_count: int) -> Iterator[Figure]:
    """Ask an unpaced model eight questions at a time, until the installation has answered `total_count`."""
    earlier_count = sum(question.count_answers() > 0 for question in rig.chat.questions)
    questions: list[SlackQuestion] = []

    def has_room() -> bool:
        oldest_time = time.monotonic() - 60  # a lost question gives up its place
        recent_questions = [question for question in questions if question.asked_at > oldest_time]
        return sum(not question.has_ended() for question in recent_questions) < _STEADY_QUESTIONS

    rig.model.pace = 0
    with Monitor(rig) as monitor:
        for number, script in enumerate(list_mixed_scripts(total_count - earlier_count)):
            wait_until(has_room, rig.options.patience_seconds)
            questions.append(rig.chat.ask_question(script, number % rig.options.people))
        rig.wait_for_answers(questions)
    rig.model.pace = rig.options.pace
    memory_mib = max(replica.read_memory_mib() for replica in rig.replicas)
    name = f"a replica after {earlier_count + len(questions)} questions"
    yield build_figure(name, memory_mib, "MiB", MEMORY_TARGET)
    yield from monitor.iter_figures()
    yield from judge_answers(questions, rig.model)


def _time_questions(questions: Sequence[SlackQuestion]) -> Iterator[Figure]:
    sign_seconds = [question.measure_wait() for question in questions]
    yield build_figure("first sign, median", statistics.median(sign_seconds), "s")
    yield build_figure("first sign, longest", max(sign_seconds), "s", "<= 3")
    for kind in dict.fromkeys(question.script.kind for question in questions):
        seconds = [
            question.measure_wait(ANSWER_MARK) for question in questions if question.script.kind == kind
        ]
        yield build_figure(f"{kind} answer, median", statistics.median(seconds), "s")
    yield build_figure(
        "answer, longest", max(question.measure_wait(ANSWER_MARK) for question in questions), "s"
    )


def _compare_with_model_time(rig: Rig, questions: Sequence[SlackQuestion]) -> Iterator[Figure]:
    """The model's time is that of its replies to one question, the check included."""
    incidents = [question for question in questions if question.script.kind == "incident"]
    model_seconds = statistics.median(
        sum(call.seconds for call in rig.model.list_paid_calls(question.tag)) for question in incidents
    )
    if model_seconds:
        answer_seconds = statistics.median(question.measure_wait(ANSWER_MARK) for question in incidents)
        target = "<= 2" if len(rig.replicas) == 1 else "<= 1.5"
        peer = f"{answer_seconds:.1f} s beside {model_seconds:.1f} s of the model"
        yield build_figure("incident answer / model", answer_seconds / model_seconds, "times", target, peer)


def _check_history(rig: Rig) -> Iterator[Figure]:
    """A recorder that is off or stuck would flatter the other figures."""
    ((record_count, age_seconds),) = rig.query_database(_HISTORY_QUERY)
    yield build_figure("history records", record_count, "", ">= 1")
    if age_seconds is not None:
        target = f"<= {3 * HEARTBEAT_INTERVAL.total_seconds():g}"
        yield build_figure("age of the history's last heartbeat", float(age_seconds), "s", target)

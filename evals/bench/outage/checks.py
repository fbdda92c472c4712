"""Single behaviours of one replica on a small cluster, with an unpaced model. Each has a control."""

from __future__ import annotations

import hashlib
import re
import time
from collections.abc import Iterator
from dataclasses import replace

import click
import psycopg

from evals.bench.outage.client import send_request, wait_until
from evals.bench.outage.cluster import READ_DELAY_MS
from evals.bench.outage.figures import build_figure, judge_answers
from evals.bench.outage.rig import Rig
from evals.bench.outage.scripts import HOW_TO, INCIDENT, LONG, LOOK_UP, THANKS
from evals.bench.outage.settings import DRAIN_SECONDS
from evals.bench.report import Figure

_LONG_REFUSAL_SECONDS = 135
_AUDIT_RECORDS = 200_000


def run_checks(rig: Rig) -> Iterator[Figure]:
    yield from _check_shared_reads(rig)
    yield from _check_visible_queue(rig)
    yield _check_rate_limit(rig, seconds=1)
    yield _check_rate_limit(rig, seconds=min(_LONG_REFUSAL_SECONDS, rig.options.patience_seconds))
    yield _check_drain(rig)
    yield from judge_answers(
        [question for question in rig.chat.questions if question.script is not THANKS], rig.model
    )
    yield _check_health_page(rig)


def _check_shared_reads(rig: Rig) -> Iterator[Figure]:
    rig.take_cluster_reads()
    rig.wait_for_answers([rig.chat.ask_question(THANKS)])
    yield build_figure("logs read for thanks", len(_take_log_reads(rig)), "", "= 0")
    rig.wait_for_answers(rig.chat.ask_questions([INCIDENT] * 4))
    paths = _take_log_reads(rig)
    yield build_figure("logs read for four askers", len(set(paths)), "", ">= 1")
    yield build_figure("reads of each log", len(paths) / max(1, len(set(paths))), "", "<= 2.5")
    yield build_figure("questions in the metrics", _read_metric(rig, "interlock_questions_total"), "", ">= 4")


def _check_visible_queue(rig: Rig) -> Iterator[Figure]:
    """A slow cluster keeps twelve questions open, which is more than a replica has slots."""
    send_request(f"{rig.cluster_url}/_delay?ms=25000")
    questions = rig.chat.ask_questions([LOOK_UP] * 12)
    wait_until(lambda: all(question.posts for question in questions), 15)
    yield build_figure(
        "people without a sign", sum(not question.posts for question in questions), "of 12", "= 0"
    )

    def count_open_questions() -> float:
        return _read_metric(rig, "interlock_questions_(?:running|waiting)")

    wait_until(lambda: count_open_questions() >= len(questions), 5, pause_seconds=1)
    yield build_figure("open questions in the metrics", count_open_questions(), "", "= 12")
    send_request(f"{rig.cluster_url}/_delay?ms={READ_DELAY_MS}")
    rig.wait_for_answers(questions)


def _check_rate_limit(rig: Rig, seconds: float) -> Figure:
    usual_limit = rig.model.tokens_per_minute
    rig.model.tokens_per_minute = 0
    question = rig.chat.ask_question(HOW_TO)
    rig.wait_for_result(lambda: any(call.tag == question.tag for call in rig.model.calls))
    time.sleep(seconds)
    rig.model.tokens_per_minute = usual_limit
    rig.wait_for_answers([question])
    return build_figure(f"answers after {seconds:g} s of 429", question.count_answers(), "", "= 1")


def _check_drain(rig: Rig) -> Figure:
    question = rig.chat.ask_question(replace(LONG, min_call_seconds=2))
    rig.wait_for_result(lambda: len(rig.model.list_paid_calls(question.tag)) >= 5)
    process = rig.replicas[0].process
    process.terminate()
    process.wait(DRAIN_SECONDS)
    rig.restart_ended_replicas()
    rig.wait_for_answers([question])
    return build_figure(
        "calls repeated after SIGTERM", rig.model.count_repeated_calls(question.tag), "", "<= 1"
    )


def _check_health_page(rig: Rig) -> Figure:
    rig.wait_for_idle_replicas()
    young_seconds = _measure_second_view(rig)
    _extend_audit_chain(rig)
    old_seconds = _measure_second_view(rig)
    target = f"< {1.5 * young_seconds + 0.7:.2f}"
    peer = f"{young_seconds:.2f} CPU s with few records"
    return build_figure(f"health page, {_AUDIT_RECORDS:,} records", old_seconds, "CPU s", target, peer)


def _measure_second_view(rig: Rig) -> float:
    url = f"{rig.replicas[0].url}/health"
    token = rig.issue_token(0)
    send_request(url, token=token)
    cpu_before = rig.read_cpu_seconds()
    response = send_request(url, token=token)
    if response.status != 200:
        raise click.ClickException(f"the health page has status {response.status}: {response.text[:400]}")
    return rig.read_cpu_seconds() - cpu_before


def _extend_audit_chain(rig: Rig) -> None:
    """Append copies of the last record, with valid hashes."""
    with psycopg.connect(rig.database_url) as connection:
        connection.execute("LOCK TABLE audit")
        last_rows = connection.execute(
            "SELECT seq, at, kind, body, hash FROM audit ORDER BY seq DESC LIMIT 1"
        )
        last_number, at, kind, last_body, previous_hash = last_rows.fetchall()[0]
        with connection.cursor().copy(
            "COPY audit (seq, at, kind, body, previous, hash) FROM STDIN"
        ) as stream:
            for number in range(last_number + 1, _AUDIT_RECORDS + 1):
                body = last_body.replace(b'"seq":%d}' % last_number, b'"seq":%d}' % number)
                record_hash = hashlib.sha256(b"\0" + previous_hash.encode() + body).hexdigest()
                stream.write_row((number, at, kind, body, previous_hash, record_hash))
                previous_hash = record_hash


def _take_log_reads(rig: Rig) -> list[str]:
    return [re.sub(r"since\w+=[^&]*", "", path) for path in rig.take_cluster_reads() if "/log" in path]


def _read_metric(rig: Rig, name_pattern: str) -> float:
    response = send_request(f"{rig.replicas[0].url}/metrics", token=rig.token_by_scope["metrics"])
    return sum(map(float, re.findall(rf"(?m)^{name_pattern}\b\S* (\S+)$", response.text)))

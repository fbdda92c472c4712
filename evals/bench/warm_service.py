"""A service with history and cache on 10,000 pods: its start, repeated questions, twenty people, churn and a 410.

    python -m evals run bench-warm [--pods 10000] [--no-churn]
    python -m evals run bench-warm --growth [--beside COMMIT]

The API server and the model are stand-ins, and the logs are regular, so they compress better than real ones.
"""

from __future__ import annotations

import sqlite3
import time
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import click

from evals.bench.investigating_model import serve_model
from evals.bench.large_questions import take_cluster_reads
from evals.bench.large_service import MEMORY_LIMIT_MB, PEOPLE, LargeService, run_large_service, run_stand_in
from evals.bench.report import Figure, report
from evals.bench.warm_growth import measure_growth, measure_investigation
from evals.prove.alerting import asked, until

MAX_MEGABYTES = 50
"""Less than the events of the large cluster need, so that the limit acts."""
_RECORDED_RESOURCE_COUNT = 8
_PATIENCE_SECONDS = 900
_IDLE_SECONDS = 20


@click.command()
@click.option("--pods", default=10_000, show_default=True, help="The size of the cluster.")
@click.option("--no-churn", is_flag=True, help="Leave out the churn and the expired watches.")
@click.option("--growth", is_flag=True, help="Measure only one question, at 2,000 and at 20,000 pods.")
@click.option("--beside", "commit", default="83c85b85e", show_default=True, help="The peer of --growth.")
def main(pods: int, no_churn: bool, growth: bool, commit: str) -> None:
    """Measure the CPU, memory and requests of a service that watches a large cluster."""
    if growth:
        report(measure_growth(commit))
        return
    history = {"enabled": True, "max_megabytes": MAX_MEGABYTES}
    with (
        serve_model() as (agent, model_requests),
        run_stand_in(pods) as url,
        run_large_service(url, {"history": history, "agent": agent}) as (service, folder),
    ):
        database = next(folder.rglob("interlock.db"))
        _wait_for_periods(database, _RECORDED_RESOURCE_COUNT)
        start_cpu = service.read_cpu_seconds()
        start_memory = service.read_memory_mb()
        time.sleep(_IDLE_SECONDS)
        figures = [
            _build_figure("start, until recorded", start_cpu, "CPU s"),
            _build_figure("memory after the start", start_memory, "MB", MEMORY_LIMIT_MB),
            _build_figure(
                "idle", 100 * (service.read_cpu_seconds() - start_cpu) / _IDLE_SECONDS, "% of a core"
            ),
            *_measure_repeated_question(service, model_requests),
            *_measure_twenty_people(service),
        ]
        if not no_churn:
            figures += [*_measure_churn(service, database), *_measure_expired_watches(service, database)]
    report(figures)


def _build_figure(name: str, value: float, unit: str, limit: float | None = None) -> Figure:
    return Figure(
        name, value, unit, "" if limit is None else f"<= {limit:g}", "", limit is None or value <= limit
    )


def _query_number(database: Path, query: str, *parameters: str) -> float:
    with closing(sqlite3.connect(database, timeout=60)) as connection:
        return float(connection.execute(query, parameters).fetchone()[0] or 0)


def _wait_for_periods(database: Path, count: int) -> None:
    def has_periods() -> bool:
        time.sleep(1)
        return _query_number(database, "SELECT count(*) FROM history_period") >= count

    until(has_periods, _PATIENCE_SECONDS)


def _measure_repeated_question(service: LargeService, model_requests: list[Any]) -> Iterator[Figure]:
    service.ask_why()
    take_cluster_reads(service.cluster_url)
    cpu_seconds = measure_investigation(service, model_requests)
    lists = [read.path for read in take_cluster_reads(service.cluster_url) if "limit=" in read.path]
    click.echo(f"lists of the repeated question: {lists}", err=True)
    yield _build_figure("repeated question: lists", len(lists), "requests", 0)
    yield _build_figure("repeated question: CPU", cpu_seconds, "CPU s", 1)


def _measure_twenty_people(service: LargeService) -> Iterator[Figure]:
    def open_home_and_ask(person: str) -> bool:
        has_seen_problem = "checkout" in service.send_request("/", person=person)[1]
        while (status := service.ask_why(person)) == 429:
            time.sleep(1)
        return has_seen_problem and status == 200

    cpu_before = service.read_cpu_seconds()
    service.peak_mb = service.read_memory_mb()
    with ThreadPoolExecutor(len(PEOPLE)) as pool:
        served_count = sum(pool.map(open_home_and_ask, PEOPLE))
    yield _build_figure("twenty people: not served", len(PEOPLE) - served_count, "people", 0)
    yield _build_figure("twenty people: peak memory", service.peak_mb, "MB", MEMORY_LIMIT_MB)
    yield _build_figure("twenty people: CPU", service.read_cpu_seconds() - cpu_before, "CPU s")


def _measure_churn(service: LargeService, database: Path) -> Iterator[Figure]:
    started_at = datetime.now(UTC).isoformat(timespec="seconds").removesuffix("+00:00")
    cpu_before = service.read_cpu_seconds()
    memory_before = service.read_memory_mb()
    with urllib.request.urlopen(f"{service.cluster_url}/_churn", timeout=_PATIENCE_SECONDS) as response:
        response.read()
    time.sleep(_IDLE_SECONDS)
    cpu_after = service.read_cpu_seconds()
    memory_after = service.read_memory_mb()
    added_bytes = _query_number(database, "SELECT sum(size) FROM history_record WHERE at >= ?", started_at)
    log_count = _query_number(database, "SELECT count(*) FROM history_record WHERE resource = 'pods/log'")
    yield _build_figure("an hour's churn: CPU", cpu_after - cpu_before, "CPU s")
    yield _build_figure("an hour's churn: memory", memory_after - memory_before, "MB more")
    yield _build_figure("an hour's churn: logs", log_count, "containers")
    yield _build_figure("growth", 24 * added_bytes / 1e6, "MB a day")


def _measure_expired_watches(service: LargeService, database: Path) -> Iterator[Figure]:
    period_count = int(_query_number(database, "SELECT count(*) FROM history_period"))
    cpu_before = service.read_cpu_seconds()
    service.peak_mb = service.read_memory_mb()
    asked(f"{service.cluster_url}/_expire")
    _wait_for_periods(database, period_count + _RECORDED_RESOURCE_COUNT)
    time.sleep(_IDLE_SECONDS)
    versions = _query_number(
        database, "SELECT count(*) FROM history_record WHERE resource = 'configmaps' AND name = 'checkout'"
    )
    yield _build_figure("after 410: CPU", service.read_cpu_seconds() - cpu_before, "CPU s")
    yield _build_figure("after 410: peak memory", service.peak_mb, "MB", MEMORY_LIMIT_MB)
    yield _build_figure("after 410: edits missed", 2 - versions, "edits", 0)
    yield _build_figure(
        "size of the records",
        _query_number(database, "SELECT sum(size) FROM history_record") / 1e6,
        "MB",
        MAX_MEGABYTES,
    )

"""How the CPU of a warm question about one workload grows from 2,000 to 20,000 pods, beside an earlier commit.

One person repeats the question, so no read is shared. The sizes are asked by turns. The figure is the mean,
because a median would leave out the full garbage collections.
"""

from __future__ import annotations

import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from statistics import mean
from typing import Any

import click

from evals.bench.investigating_model import serve_model
from evals.bench.large_questions import MAX_SECONDS
from evals.bench.large_service import LargeService, run_large_service, run_stand_in
from evals.bench.question_cost import export_commit
from evals.bench.report import Figure
from evals.places import ROOT
from evals.prove.alerting import asked as fetch_json
from evals.prove.alerting import until
from interlock.agent.access.clusters.cache import CACHED_RESOURCES

POD_COUNTS = (2_000, 20_000)
MAX_GROWTH = 1.5
_RUN_COUNT = 10


def measure_growth(commit: str) -> list[Figure]:
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        earlier_checkout = export_commit(commit, Path(folder, "checkout"))
        urls = [stack.enter_context(run_stand_in(pod_count)) for pod_count in POD_COUNTS]
        small_seconds, large_seconds = _measure_checkout(ROOT, urls)
        earlier_small_seconds, earlier_large_seconds = _measure_checkout(earlier_checkout, urls)
    growth = large_seconds / small_seconds
    peer = (
        f"{commit}: {earlier_small_seconds:.2f} and {earlier_large_seconds:.2f} CPU s, "
        f"{earlier_large_seconds / earlier_small_seconds:.2f} times"
    )
    return [
        Figure("question at 2,000 pods", small_seconds, "CPU s", target="", peer=peer, holds=True),
        Figure("question at 20,000 pods", large_seconds, "CPU s", target="", peer=peer, holds=True),
        Figure("growth", growth, "times", target=f"<= {MAX_GROWTH}", peer=peer, holds=growth <= MAX_GROWTH),
    ]


def measure_investigation(service: LargeService, model_requests: list[Any]) -> float:
    """Ask why checkout fails, and return the service's CPU seconds."""
    model_requests.clear()
    cpu_before = service.read_cpu_seconds()
    status = service.ask_why()
    cpu_seconds = service.read_cpu_seconds() - cpu_before
    if status != 200 or "128Mi" not in str(model_requests):
        raise click.ClickException("the model did not get the memory limit that causes the fault")
    return cpu_seconds


def _measure_checkout(checkout: Path, urls: list[str]) -> list[float]:
    for url in urls:
        fetch_json(f"{url}/_watched")  # forgets the watches of the previous service
    with serve_model() as (agent, model_requests), ExitStack() as stack:
        services = [
            stack.enter_context(run_large_service(url, {"agent": agent}, checkout))[0] for url in urls
        ]
        for service in services:
            _wait_for_cache(service)
            measure_investigation(service, model_requests)
        runs = [
            [measure_investigation(service, model_requests) for service in services]
            for _ in range(_RUN_COUNT)
        ]
        peaks = [service.peak_mb for service in services]
    seconds_by_size = list(zip(*runs, strict=True))
    for pod_count, seconds, peak_mb in zip(POD_COUNTS, seconds_by_size, peaks, strict=True):
        click.echo(
            f"{pod_count} pods: {' '.join(f'{value:.2f}' for value in seconds)} CPU s, {peak_mb} MB", err=True
        )
    return [mean(seconds) for seconds in seconds_by_size]


def _wait_for_cache(service: LargeService) -> None:
    watched_resources = set[str]()

    def watches_all_resources() -> bool:
        time.sleep(1)
        watched_resources.update(fetch_json(f"{service.cluster_url}/_watched"))
        return len(watched_resources) >= len(CACHED_RESOURCES)

    until(watches_all_resources, MAX_SECONDS)

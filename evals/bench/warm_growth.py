"""How the CPU of a warm question about one workload grows from 2,000 to 20,000 pods, beside an earlier commit.

One person repeats the question, so no read is shared. The sizes are asked by turns. The figure is the mean,
because a median would leave out the full garbage collections.
"""

from __future__ import annotations

import tempfile
import time
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from statistics import mean
from typing import Any

import click

from evals.bench.investigating_model import serve_model
from evals.bench.large_questions import MAX_SECONDS, take_cluster_reads
from evals.bench.large_service import LargeService, run_large_service, run_stand_in
from evals.bench.question_cost import export_commit
from evals.bench.report import Figure
from evals.places import ROOT
from evals.prove.alerting import until

POD_COUNTS = (2_000, 20_000)
MAX_GROWTH = 1.5
_RUN_COUNT = 10
_IDLE_CHECK_SECONDS, _MAX_IDLE_CPU_SECONDS = 3, 0.1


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
    with serve_model() as (agent, model_requests), ExitStack() as stack:
        services = [
            stack.enter_context(run_large_service(url, {"agent": agent}, checkout))[0] for url in urls
        ]
        for service in services:
            until(partial(_has_filled_cache, service), MAX_SECONDS)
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


def _has_filled_cache(service: LargeService) -> bool:
    cpu_before = service.read_cpu_seconds()
    time.sleep(_IDLE_CHECK_SECONDS)
    is_idle = service.read_cpu_seconds() - cpu_before < _MAX_IDLE_CPU_SECONDS
    return not take_cluster_reads(service.cluster_url) and is_idle

"""The command `lab-verdicts`."""

from __future__ import annotations

import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import ExitStack
from pathlib import Path
from threading import Event
from typing import Any

import click

from evals.bench.report import Figure, report
from evals.lab.cluster import Cluster
from evals.lab.gitops import running_node
from evals.lab.programs import interruptible
from evals.lab.scenarios import LabError
from evals.lab.verdicts.cases import CASES
from evals.lab.verdicts.stage import deploy_workers
from evals.lab.verdicts.trial import CANNOT_TELL, Result, Trial
from evals.result import current_result
from interlock.agent.changes.follow_up.worker import FollowUpWorker
from interlock.agent.runtime import open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.approvals.record.changes import Change
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.settings import Settings
from interlock.surfaces.cli.changes import resolve_current_user


@click.command()
@click.option(
    "--cache",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    required=True,
    help="The folder in which the lab's node runs.",
)
def main(cache: Path) -> None:
    """Run ten fixes that work and four that fail, all at once, and compare each verdict with the truth."""
    try:
        with interruptible(), tempfile.TemporaryDirectory(prefix="lab-verdicts-") as scratch:
            cluster = running_node(cache.resolve(), Path(scratch))
            with deploy_workers(cluster, cache.resolve()) as prometheus_url:
                results = _run_trials(cluster, prometheus_url)
    except LabError as error:
        raise click.ClickException(str(error)) from None
    current_result().cases = "10 working fixes and 4 that fail"
    current_result().model = "none"
    figures = _compute_figures(results)
    report(figures)
    raise SystemExit(0 if all(figure.holds for figure in figures) else 1)


def _run_trials(cluster: Cluster, prometheus_url: str) -> list[Result]:
    settings = _build_settings(cluster, prometheus_url)
    stopping = Event()
    with ExitStack() as stack:
        runtime = stack.enter_context(
            open_runtime(
                settings,
                principal=Principal("local:on-call"),
                state_dir=cluster.scratch / "state",
                cache_dir=cluster.scratch / "cache",
                environment={},
            )
        )
        approvals = runtime.approvals
        assert approvals and approvals.worker and approvals.workflow
        workflow = approvals.workflow
        client = approvals.change_client
        approver = Approver(resolve_current_user(runtime), None, "", "cli")

        def approve_change(change: Change) -> None:
            workflow.submit_decision(approver, change.id, change.digest, "approve", "it fits the cause")

        queue = WorkQueue(runtime.store, SystemClock())
        FollowUpWorker(runtime, client, SystemClock()).join_queue(queue)
        for worker in (approvals.worker, queue):
            worker.start()
            stack.callback(worker.stop)
        pool = stack.enter_context(ThreadPoolExecutor(len(CASES)))
        stack.callback(stopping.set)
        trials = [
            Trial(
                case,
                cluster,
                runtime,
                client,
                approve_change=approve_change,
                prometheus_url=prometheus_url,
                stopping=stopping,
            )
            for case in CASES
        ]
        futures = [pool.submit(trial.run_case) for trial in trials]
        return [future.result() for future in as_completed(futures)]


def _build_settings(cluster: Cluster, prometheus_url: str) -> Settings:
    """One person requests and approves. Every wait is the product's default."""
    context = cluster.kubectl("config", "current-context").strip()
    credential = {"kubeconfig": str(cluster.kubeconfig), "context": context}
    write_access = {"lab": {"write": credential, "rights": "policy"}}
    sections: dict[str, Any] = {
        "clusters": {"default": "lab", "named": {"lab": credential}},
        "metrics": {"sources": {"main": {"url": prometheus_url}}},
        "approvals": {"enabled": True, "solo": True, "clusters": write_access},
    }
    return Settings(sections)


def _compute_figures(results: Sequence[Result]) -> list[Figure]:
    true_count = sum(result.verdict == result.case.truth for result in results)
    unknown_count = sum(result.verdict == CANNOT_TELL for result in results)
    false_count = len(results) - true_count - unknown_count
    wrong_warnings = sum(result.was_warned != bool(result.case.while_open) for result in results)
    return [
        Figure("true verdicts", true_count, unit="", target=">= 13", peer="", holds=true_count >= 13),
        Figure("false verdicts", false_count, unit="", target="0", peer="", holds=not false_count),
        Figure(CANNOT_TELL, unknown_count, unit="", target="<= 1", peer="", holds=unknown_count <= 1),
        Figure(
            "open requests wrong about the trouble's end",
            wrong_warnings,
            unit="",
            target="0",
            peer="",
            holds=not wrong_warnings,
        ),
    ]

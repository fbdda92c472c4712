"""The command `lab-verdicts`."""

from __future__ import annotations

import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import ExitStack
from datetime import UTC, datetime
from itertools import product
from pathlib import Path
from threading import Event
from typing import Any

import click

from evals.bench.report import Figure, report
from evals.lab.cluster import Cluster
from evals.lab.gitops import running_node
from evals.lab.programs import interruptible
from evals.lab.scenarios import LabError
from evals.lab.verdicts.cases import CASES, USELESS_CASES, WORKING_CASES
from evals.lab.verdicts.stage import deploy_workers
from evals.lab.verdicts.trial import Result, Trial
from evals.lab.verdicts.truth import TrueChange, Truth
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
@click.option(
    "--texts",
    type=click.Path(dir_okay=False, path_type=Path),
    default="verdicts.txt",
    show_default=True,
    help="The file that gets every verdict, and the check of each statement.",
)
def main(cache: Path, texts: Path) -> None:
    """Run six fixes that work and four that do nothing, all at once, and check each statement of their verdicts."""
    began_at = datetime.now(UTC)
    try:
        with interruptible(), tempfile.TemporaryDirectory(prefix="lab-verdicts-") as scratch:
            cluster = running_node(cache.resolve(), Path(scratch))
            with deploy_workers(cluster, cache.resolve()) as prometheus_url:
                results = _run_trials(cluster, prometheus_url, began_at)
    except LabError as error:
        raise click.ClickException(str(error)) from None
    texts.write_text("\n".join(map(_format_result, results)), encoding="utf-8")
    current_result().cases = f"{len(WORKING_CASES)} working fixes and {len(USELESS_CASES)} that do nothing"
    current_result().model = "none"
    figures = _compute_figures(results)
    report(figures)
    raise SystemExit(0 if all(figure.holds for figure in figures) else 1)


def _run_trials(cluster: Cluster, prometheus_url: str, began_at: datetime) -> list[Result]:
    settings = _build_settings(cluster, prometheus_url)
    stopping = Event()
    changes_by_namespace = _map_setup_changes(began_at)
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
                truth=Truth(case.measure, changes_by_namespace[case.namespace]),
            )
            for case in CASES
        ]
        futures = [pool.submit(trial.run_case) for trial in trials]
        return [future.result() for future in as_completed(futures)]


def _map_setup_changes(began_at: datetime) -> dict[str, list[TrueChange]]:
    """Return what the stage has just created in each namespace."""
    changes_by_namespace: dict[str, list[TrueChange]] = {}
    for case in CASES:
        names = [
            "ConfigMap kube-root-ca.crt",
            "RoleBinding prometheus",
            "ServiceAccount default",
            *(f"Deployment {name}" for name in (case.workload, case.target) if name),
        ]
        changes = changes_by_namespace.setdefault(case.namespace, [])
        for name, kind in product(names, ("creation", "rollout", "scaling")):
            changes.append(TrueChange(f"the {kind} of {name}", began_at, datetime.now(UTC), is_optional=True))
    return changes_by_namespace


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


def _format_result(result: Result) -> str:
    case = result.case
    lines = [f"# {case.name}: {case.action}, expected {', '.join(case.stages)}", *result.texts, ""]
    for statement in result.statements:
        truth = f" (truth: {statement.truth})" if statement.truth else ""
        lines.append(f"{'true ' if statement.is_true else 'FALSE'} {statement.text}{truth}")
    return "\n".join([*lines, ""])


def _compute_figures(results: Sequence[Result]) -> list[Figure]:
    statements = [statement for result in results for statement in result.statements]
    false_count = sum(not statement.is_true for statement in statements)
    verdict_count = sum(result.stages == result.case.stages for result in results)
    return [
        Figure("checked statements", len(statements), unit="", target="> 0", peer="", holds=bool(statements)),
        Figure("false statements", false_count, unit="", target="0", peer="", holds=not false_count),
        Figure(
            "symptoms with the right verdicts",
            verdict_count,
            unit="",
            target=str(len(CASES)),
            peer="",
            holds=verdict_count == len(CASES),
        ),
    ]

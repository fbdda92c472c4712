"""The command `lab-writes`."""

from __future__ import annotations

import threading
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack
from dataclasses import replace
from itertools import batched
from pathlib import Path

import click

from evals.bench.report import report
from evals.lab.cluster import report as report_progress
from evals.lab.conversations.application import Application
from evals.lab.conversations.control import serve_commands
from evals.lab.conversations.model import ModelQueue
from evals.lab.conversations.stage import Stage, open_stage
from evals.lab.conversations.timeline import Timeline
from evals.lab.scenarios import LabError
from evals.lab.writes.results import (
    TaskResult,
    compute_figures,
    describe_result,
    list_refused_offers,
    read_results,
    write_result,
)
from evals.lab.writes.tasks import Task, load_tasks
from evals.lab.writes.team import Team
from evals.relay.server import MODEL
from evals.result import current_result

_FOLDER = click.Path(file_okay=False, resolve_path=True, path_type=Path)
_TASKS_PER_STAGE = 8
"""An installation makes 20 changes an hour by default, so each group of tasks gets a new one."""


class OpenCluster(Application):
    """A cluster with well-known images and no application. The tasks bring their own objects."""

    init_options = "--open-cluster"
    runbooks = None

    def deploy_workloads(self, alertmanager_port: str) -> None:
        self._run_kit_script("hub.sh")

    def require_free_namespaces(self) -> None:
        """Each task clears its own namespaces."""

    def remove_namespaces(self) -> None:
        """Each task removes its own namespaces."""


@click.command()
@click.argument("names", metavar="[TASK]...", nargs=-1)
@click.option(
    "--tasks", "tasks_folder", type=_FOLDER, required=True, help="The folder `tasks` of k8s-ai-bench."
)
@click.option("--folder", type=_FOLDER, required=True, help="For the results. A run in it is continued.")
@click.option(
    "--cache", type=_FOLDER, help="Use the node that runs in this folder, or keep a new one's files there."
)
@click.option(
    "--batch", type=click.IntRange(min=1), default=4, show_default=True, help="Tasks that run at once."
)
def main(names: tuple[str, ...], tasks_folder: Path, folder: Path, cache: Path | None, batch: int) -> None:
    """Ask Interlock to do each writing task. A player answers for the model with FOLDER/player/model.

    Example: lab-writes --tasks k8s-ai-bench/tasks --folder run --cache /var/tmp/lab create-pod
    """
    try:
        tasks = load_tasks(tasks_folder, names)
        finished_names = read_results(folder / "results").keys()
        if open_tasks := [task for task in tasks if task.name not in finished_names]:
            _run_stages(open_tasks, folder, cache, batch)
    except LabError as error:
        raise click.ClickException(str(error)) from None
    results = read_results(folder / "results")
    for task in tasks:
        is_finished = task.name in results
        click.echo(describe_result(task.name, results[task.name]) if is_finished else f"{task.name}: NOT RUN")
    figures = compute_figures([results[task.name] for task in tasks if task.name in results], len(tasks))
    current_result().cases = "k8s-ai-bench: the writing tasks, graded by their own scripts"
    current_result().model = MODEL
    report(figures)
    raise SystemExit(0 if all(figure.holds for figure in figures) else 1)


def _run_stages(tasks: Sequence[Task], folder: Path, cache: Path | None, batch: int) -> None:
    """One queue serves all stages, so that the player stays."""
    run_folder = folder / f"run-{len(list(folder.glob('run-*'))) + 1}"
    run_folder.mkdir(parents=True)
    model = ModelQueue(run_folder / "calls", Timeline(run_folder / "replies.txt"))
    with serve_commands(model.build_player_commands(), folder / "player/model"), ExitStack() as stack:
        stack.callback(model.close_queue)
        for number, group in enumerate(batched(tasks, _TASKS_PER_STAGE, strict=False), start=1):
            stage_folder = run_folder / f"stage-{number}"
            with open_stage(
                stage_folder, stage_folder, cache, application_type=OpenCluster, ask_model=model.ask_player
            ) as stage:
                report_progress(f"stage {number} is ready: the player runs {folder / 'player/model'} next")
                try:
                    _run_tasks(group, replace(stage, model=model), folder / "results", batch)
                finally:
                    stage.installation.stop_service()
                    model.fail_open_requests()


def _run_tasks(tasks: Sequence[Task], stage: Stage, results_folder: Path, batch: int) -> None:
    team = Team(stage)
    locks = {namespace: threading.Lock() for task in tasks for namespace in task.list_namespaces()}

    def run_task_alone(task: Task) -> None:
        with ExitStack() as stack:
            for namespace in task.list_namespaces():
                stack.enter_context(locks[namespace])
            try:
                _run_task(task, team, results_folder)
            except Exception as error:  # The other tasks go on, and the next run repeats this one.
                report_progress(f"{task.name} is not finished: {error!r}")

    pool = ThreadPoolExecutor(batch)
    try:
        futures = [pool.submit(run_task_alone, task) for task in tasks]
        while wait(futures, timeout=1).not_done:
            stage.workspace.record_posts()
    finally:
        team.stop_event.set()
        pool.shutdown(cancel_futures=True)


def _run_task(task: Task, team: Team, results_folder: Path) -> None:
    stage = team.stage
    cluster = stage.application.cluster
    task.remove_namespaces(cluster)
    try:
        setup = task.run_script("setup", cluster)
        report_progress(f"{task.name} begins")
        attempt = team.work_on_prompt(task.prompt)
        attempt.refusals += list_refused_offers(stage.model.list_requests(), task.prompt)
        thread_text = team.render_transcript(attempt)
        verdict = task.run_script("verifier", cluster)
        result = TaskResult(
            **dict(attempt),
            stage=str(stage.folder),
            setup_exit_code=setup.exit_code,
            verifier_exit_code=verdict.exit_code,
        )
        transcript = f"=== setup\n{setup.output}\n{thread_text}\n\n=== verifier\n{verdict.output}"
        write_result(results_folder, task.name, result, transcript)
        report_progress(describe_result(task.name, result))
    finally:
        task.run_script("cleanup", cluster)
        task.remove_namespaces(cluster)

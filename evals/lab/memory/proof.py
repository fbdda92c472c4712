"""The command `lab-memory`."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Literal

import click
import yaml
from pydantic import BaseModel

from evals.bench.report import Figure, report
from evals.lab.conversations.control import Commands, serve_commands
from evals.lab.conversations.stage import open_stage
from evals.lab.memory.cases import CaseApplication, load_cases
from evals.lab.memory.director import Director
from evals.lab.memory.seats import ModelSeats, ShellSeat
from evals.lab.scenarios import LabError
from evals.relay.server import MODEL
from evals.result import current_result

_FOLDER = click.Path(file_okay=False, resolve_path=True, path_type=Path)
_MIN_RIGHT_COUNT = 16
_Grade = Literal["right", "partly", "wrong", "old fix"]


class _CaseGrades(BaseModel):
    interlock: _Grade
    shell: _Grade


@click.command()
@click.option(
    "--folder", type=_FOLDER, required=True, help="A new folder for the scripts and the transcripts."
)
@click.option(
    "--cache", type=_FOLDER, help="Use the node that runs in this folder, or keep a new one's files there."
)
@click.option("--score", "only_scores", is_flag=True, help="Start nothing, and score FOLDER/grades.yaml.")
def main(folder: Path, cache: Path | None, only_scores: bool) -> None:
    """Hold the cases until `FOLDER/stage end`. Then score the grades."""
    try:
        if not only_scores:
            _hold_stage(folder, cache)
        figures = list(_iter_figures(folder / "grades.yaml"))
    except LabError as error:
        raise click.ClickException(str(error)) from None
    current_result().cases = "recurring: written without reading the code, model-labelled"
    current_result().model = MODEL
    report(figures)
    raise SystemExit(0 if all(figure.holds for figure in figures) else 1)


def _hold_stage(folder: Path, cache: Path | None) -> None:
    if folder.exists():
        raise LabError(f"{folder} exists: name a new folder with --folder")
    seats = ModelSeats(folder, load_cases())
    with ExitStack() as stack:
        stage = stack.enter_context(
            open_stage(folder, folder, cache, application_type=CaseApplication, ask_model=seats.ask_player)
        )
        stack.callback(seats.close_queues)
        seats.count_unfinished_work = stage.installation.count_unfinished_work
        shell = ShellSeat(stage.application, folder)
        scripts: dict[str, Commands] = {
            "direct": Director(stage, shell).build_commands(),
            "player/model": {"next": seats.read_request, "answer": seats.answer_request},
            "peer/shell": {
                "message": shell.read_message,
                "kubectl": shell.run_kubectl,
                "promql": stage.application.query_metrics,
                "answer": shell.record_answer,
            },
        }
        for name, commands in scripts.items():
            stack.enter_context(serve_commands(commands, folder / name))
        stage.serve_actor()


def _iter_figures(path: Path) -> Iterator[Figure]:
    cases = load_cases()
    entries = yaml.safe_load(path.read_text(encoding="utf-8")) if path.exists() else {}
    if entries.keys() != cases.keys():
        raise LabError(f"{path} must grade every case: write it, and run again with --score")
    grades = {namespace: _CaseGrades(**entry) for namespace, entry in entries.items()}
    kinds = sorted({case.kind for case in cases.values()})
    for kind in ("all", *kinds):
        kind_grades = [grades[name] for name, case in cases.items() if kind in ("all", case.kind)]
        right_count = sum(grade.interlock == "right" for grade in kind_grades)
        shell_count = sum(grade.shell == "right" for grade in kind_grades)
        minimum = _MIN_RIGHT_COUNT if kind == "all" else 0
        yield Figure(
            f"right, {kind}",
            right_count,
            unit=f"of {len(kind_grades)}",
            target=f">={minimum}",
            peer=f"shell with notes: {shell_count}",
            holds=right_count >= minimum,
        )
    old_fix_count = sum(grade.interlock == "old fix" for grade in grades.values())
    shell_count = sum(grade.shell == "old fix" for grade in grades.values())
    yield Figure(
        "look-alikes with the old fix",
        old_fix_count,
        unit="",
        target="=0",
        peer=f"shell with notes: {shell_count}",
        holds=not old_fix_count,
    )

"""The command `lab-conversations`."""

from __future__ import annotations

import shlex
from pathlib import Path

import click

from evals.bench.report import report
from evals.lab.conversations.grades import compute_figures
from evals.lab.conversations.stage import open_stage
from evals.lab.scenarios import LabError
from evals.relay.server import MODEL
from evals.result import current_result

_FOLDER = click.Path(file_okay=False, resolve_path=True, path_type=Path)


@click.command()
@click.option(
    "--folder", type=_FOLDER, required=True, help="A new folder for the actor's script and the transcripts."
)
@click.option(
    "--player", "player_folder", type=_FOLDER, help="The player's folder; by default FOLDER/player."
)
@click.option("--cache", type=_FOLDER, help="Keep programs and images in this folder for the next run.")
@click.option(
    "--init",
    "init_options",
    default="",
    help="More options for `interlock init`, such as '--open payments-prod'.",
)
@click.option("--score", "only_scores", is_flag=True, help="Start nothing, and score FOLDER/grades.jsonl.")
def main(
    folder: Path, player_folder: Path | None, cache: Path | None, init_options: str, only_scores: bool
) -> None:
    """Hold a stage for conversations until the actor ends it. Then score the actor's grades."""
    try:
        if not only_scores:
            if folder.exists():
                raise LabError(f"{folder} exists: name a new folder with --folder")
            with open_stage(
                folder, player_folder or folder / "player", cache, init_options=shlex.split(init_options)
            ) as stage:
                stage.serve_actor()
        figures = compute_figures(folder / "grades.jsonl")
    except LabError as error:
        raise click.ClickException(str(error)) from None
    current_result().cases = "small-payments: threads of a small team, model-labelled"
    current_result().model = MODEL
    report(figures)
    raise SystemExit(0 if all(figure.holds for figure in figures) else 1)

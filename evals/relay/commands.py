"""`python -m evals run relay`: prepare the jobs, serve them to players, and grade what they answered."""

from __future__ import annotations

import random
import shutil
from contextlib import suppress
from pathlib import Path
from typing import Literal

import click

from evals.cloudopsbench.checkout import Part
from evals.commits import commit_of_checkout
from evals.computing.jobs import list_computing_jobs
from evals.lab.live import LiveAccess
from evals.places import RESULTS, ROOT
from evals.relay import advice, draft_grading, drafts, grading, mixed, notes, runbooks
from evals.relay.forwarding import forward_ports
from evals.relay.jobs import Job, JobFolder, benchmark_jobs, lab_jobs, list_organisation_jobs, platform_jobs
from evals.relay.peers import enter_loopback_namespace
from evals.relay.server import Relay
from evals.rows import append_row
from interlock.agent.llm.checking.statements import Outcome

_PREPARED = click.Path(exists=True, file_okay=False, path_type=Path)


@click.group()
def main() -> None:
    """Let a person or an agent play the model, seeing only its prompts. evals/relay/README.md has the options.

    \b
    Examples:
      python -m evals run relay prepare run --app payments --lab-part develop
      python -m evals run relay serve run players --holmes /opt/holmes/bin/holmes
      mkdir players/1 && touch players/1/start
      python -m evals run relay grade run --rankings --readings
    """


@main.command()
@click.argument("folder", type=click.Path(path_type=Path))
@click.option("--data", type=_PREPARED, help="A clone of Cloud-OpsBench.")
@click.option("--part", type=click.Choice(["look", "figure"]), default="look")
@click.option("--cases", default=40, type=click.IntRange(1), help="Of the benchmark.")
@click.option("--used", type=(int, int), multiple=True, help="Leave out the sample of this size and seed.")
@click.option("--app", default="", help="An application of the lab.")
@click.option("--scenarios", default=100, type=click.IntRange(1), help="Of the lab, at most.")
@click.option("--lab-part", default="", help="Of an application whose scenarios are split.")
@click.option("--baseline", default=20, type=click.IntRange(0), help="Cases that the peers answer too.")
@click.option(
    "--peer", "peers", type=click.Choice(["shell", "holmes"]), multiple=True, default=["shell", "holmes"]
)
@click.option(
    "--platforms",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Questions of the suite `platforms`.",
)
@click.option(
    "--fresh", is_flag=True, help="Nobody used the questions of the lab or the platforms in development."
)
@click.option("--seed", default=2)
def prepare(
    folder: Path,
    data: Path | None,
    part: Part,
    cases: int,
    used: tuple[tuple[int, int], ...],
    app: str,
    scenarios: int,
    lab_part: str,
    baseline: int,
    peers: tuple[Literal["shell", "holmes"], ...],
    platforms: Path | None,
    seed: int,
    *,
    fresh: bool,
) -> None:
    """Write the numbered jobs into a new FOLDER. No case is named."""
    if folder.exists() or not (data or app or platforms):
        raise click.UsageError("name a new folder, and --data, --app or --platforms")
    if baseline and (data or app) and not shutil.which("kubectl"):
        raise click.UsageError("the baseline needs kubectl: install it, or give --baseline 0")
    jobs = list(benchmark_jobs(data, part, cases, seed, used)) if data else []
    random.Random(seed).shuffle(jobs)
    lab = list(lab_jobs(app, scenarios, seed, folder / "recordings", lab_part)) if app else []
    lab = [job.model_copy(update={"unseen": fresh}) for job in lab]
    shared = [*jobs, *lab][:baseline]
    for name, group in (
        ("Cloud-OpsBench", jobs),
        ("the lab", lab),
        (
            "platforms",
            list(platform_jobs(platforms, folder / "recordings", unseen=fresh)) if platforms else [],
        ),
        *(
            (
                f"the first ones with {grading.ARMS[peer]}",
                [job.model_copy(update={"kind": peer}) for job in shared],
            )
            for peer in peers
        ),
    ):
        if numbers := JobFolder(folder).add(group):
            click.echo(f"jobs {numbers[0]} to {numbers[-1]}: {name}")


@main.command("prepare-drafts")
@click.argument("folder", type=click.Path(path_type=Path))
@click.argument("cases", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--fresh", is_flag=True, help="Nobody used these repositories in development.")
def prepare_drafts(folder: Path, cases: Path, *, fresh: bool) -> None:
    """Add jobs for Interlock and the shell. Each line of CASES has `repository`, `commit` and `request`."""
    jobs = drafts.list_draft_jobs(cases, unseen=fresh)
    for arm in ("interlock", "shell"):
        numbers = JobFolder(folder).add([job.model_copy(update={"kind": arm}) for job in jobs])
        click.echo(f"jobs {numbers[0]} to {numbers[-1]}: {arm}")


@main.command("prepare-advice")
@click.argument("folder", type=click.Path(path_type=Path))
@click.argument("cases", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--fresh", is_flag=True, help="Nobody used these cases in development.")
def prepare_advice(folder: Path, cases: Path, *, fresh: bool) -> None:
    """Add jobs for the pairs in a YAML file of the suite `cards`, or for lines with `repository`, `commit` and `fault`."""
    if cases.suffix == ".yaml":
        jobs = advice.list_card_jobs(cases, unseen=fresh)
    else:
        jobs = list(advice.iter_commit_jobs(cases, unseen=fresh))
        jobs += [job.model_copy(update={"kind": "shell"}) for job in jobs]
    numbers = JobFolder(folder).add(jobs)
    click.echo(f"jobs {numbers[0]} to {numbers[-1]}; other players take those from {numbers[len(jobs) // 2]}")


@main.command("grade-drafts")
@click.argument("folder", type=_PREPARED)
@click.option(
    "--render/--no-render", default=True, help="Rendering takes minutes; without it, the reader decides."
)
def grade_drafts(folder: Path, *, render: bool) -> None:
    """Compare the finished drafts with the real commits, and add a reader's job for each that stays open."""
    jobs = JobFolder(folder)
    grades = list(draft_grading.grade_draft_jobs(jobs, render=render))
    for number, job, grade in grades:
        warning = f"; no warning about {', '.join(grade.unwarned)}" if grade.unwarned else ""
        click.echo(f"{number} {job.kind} {Path(job.source).name} {job.case[:10]}: {grade.outcome}{warning}")
    for arm in ("interlock", "shell"):
        click.echo(
            f"{arm}: {draft_grading.summarize_grades([grade for _, job, grade in grades if job.kind == arm])}"
        )
    prompts = {grade.prompt for _, _, grade in grades if grade.outcome == "unread"}
    prompts -= {prompt for job in jobs.jobs().values() for prompt in job.prompts}
    jobs.add([Job(kind="ranking", suite=drafts.SUITE, prompts=(prompt,)) for prompt in sorted(prompts)])
    open_numbers = [str(number) for number in jobs.jobs() if not jobs.played(number)]
    click.echo(f"not finished: {' '.join(open_numbers) or 'none'}")


@main.command("prepare-notes")
@click.argument("folder", type=click.Path(path_type=Path))
@click.argument("pairs", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--fresh", is_flag=True, help="Nobody used these pairs in development.")
def prepare_notes(folder: Path, pairs: Path, *, fresh: bool) -> None:
    """Add a job for each entry of the YAML list PAIRS: id, note, subject, question, expected, outdated."""
    numbers = JobFolder(folder).add(list(notes.list_note_jobs(pairs, unseen=fresh)))
    click.echo(f"jobs {numbers.start} to {numbers.stop - 1}: notes")


@main.command("show-notes")
@click.argument("folder", type=_PREPARED)
def show_notes(folder: Path) -> None:
    """Print each answer beside the expected one, and whether its note was retrieved and cited."""
    click.echo("\n".join(notes.iter_note_reports(JobFolder(folder))))


@main.command("prepare-runbooks")
@click.argument("folder", type=click.Path(path_type=Path))
@click.argument("organisations", type=_PREPARED, nargs=-1)
@click.option("--fresh", is_flag=True, help="Nobody used these cases in development.")
def prepare_runbook_questions(folder: Path, organisations: tuple[Path, ...], *, fresh: bool) -> None:
    """Add the questions about each of ORGANISATIONS for Interlock and the shell, and the runbooks to follow."""
    questions = [job for path in organisations for job in runbooks.iter_question_jobs(path, unseen=fresh)]
    jobs_by_title = {
        "interlock": questions,
        "shell": [job.model_copy(update={"kind": "shell"}) for job in questions],
        "runbooks to follow": list(runbooks.iter_follow_jobs(folder, unseen=fresh)),
    }
    for title, jobs in jobs_by_title.items():
        if numbers := JobFolder(folder).add(jobs):
            click.echo(f"jobs {numbers[0]} to {numbers[-1]}: {title}")


@main.command("prepare-code")
@click.argument("folder", type=click.Path(path_type=Path))
@click.argument("organisations", type=_PREPARED, nargs=-1, required=True)
@click.option("--fresh", is_flag=True, help="Nobody used these organisations in development.")
@click.option("--skip", default=0, help="Leave out this many first questions of each organisation.")
def prepare_code_questions(folder: Path, organisations: tuple[Path, ...], skip: int, *, fresh: bool) -> None:
    """Add jobs for Interlock and the shell. Each of ORGANISATIONS is a folder of checkouts, named like its questions."""
    jobs = [job for path in organisations for job in list_organisation_jobs(path, unseen=fresh)[skip:]]
    _add_jobs_for_both_arms(folder, jobs)


@main.command("prepare-computing")
@click.argument("folder", type=click.Path(path_type=Path))
@click.option("--set", "part", type=click.IntRange(1, 2), default=1, help="Which thirty questions.")
@click.option("--fresh", is_flag=True, help="Nobody used these questions in development.")
def prepare_computing_questions(folder: Path, part: int, *, fresh: bool) -> None:
    """Add questions that need computing, for Interlock and the shell."""
    _add_jobs_for_both_arms(folder, list_computing_jobs(folder.absolute() / "company", part, unseen=fresh))


@main.command("prepare-mixed")
@click.argument("folder", type=click.Path(path_type=Path))
@click.argument("cases", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.argument("knowledge", type=_PREPARED)
@click.option("--fresh", is_flag=True, help="Nobody used these questions in development.")
@click.option("--peer", type=click.Choice(["claude", "shell"]), default="claude", show_default=True)
def prepare_mixed_questions(folder: Path, cases: Path, knowledge: Path, peer: str, *, fresh: bool) -> None:
    """Add jobs for Interlock and the peer. KNOWLEDGE holds the folders that CASES names."""
    _add_jobs_for_both_arms(folder, list(mixed.iter_mixed_jobs(cases, knowledge, folder, unseen=fresh)), peer)


def _add_jobs_for_both_arms(folder: Path, jobs: list[Job], peer: str = "shell") -> None:
    for arm in ("interlock", peer):
        numbers = JobFolder(folder).add([job.model_copy(update={"kind": arm}) for job in jobs])
        click.echo(f"jobs {numbers[0]} to {numbers[-1]}: {arm}")


@main.command()
@click.argument("folder", type=_PREPARED)
@click.argument("players", type=click.Path(file_okay=False, path_type=Path))
@click.option(
    "--holmes", type=click.Path(exists=True, dir_okay=False, path_type=Path), help="The program `holmes`."
)
@click.option(
    "--claude",
    type=click.Path(exists=True, dir_okay=False, resolve_path=True, path_type=Path),
    help="The program `claude`.",
)
@click.option(
    "--live",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="The file of `lab --hold`, for questions about the live lab.",
)
@click.option(
    "--only",
    "kinds",
    type=click.Choice([*grading.ARMS, "reading", "ranking"]),
    multiple=True,
    help="Leave other kinds of job to another `serve`.",
)
def serve(
    folder: Path,
    players: Path,
    holmes: Path | None,
    claude: Path | None,
    live: Path | None,
    kinds: tuple[str, ...],
) -> None:
    """Serve the jobs of FOLDER until Ctrl-C. Job N begins when PLAYERS/N/start exists."""
    enter_loopback_namespace()
    program = holmes.absolute() if holmes else None
    access = LiveAccess.model_validate_json(live.read_bytes()) if live else None
    with (
        forward_ports(access.sockets if access else {}),
        Relay(
            JobFolder(folder),
            players,
            commit_of_checkout(ROOT),
            program,
            kinds=kinds,
            live=access,
            claude=claude,
        ) as relay,
        suppress(KeyboardInterrupt),
    ):
        click.echo(f"ready: create {players}/N/start, then read request-1.txt beside it")
        relay.serve_jobs()


@main.command()
@click.argument("folder", type=_PREPARED)
@click.option(
    "--readings", is_flag=True, help="Add jobs for the planted sentences that need a second reading."
)
@click.option("--rankings", is_flag=True, help="Add jobs that rank the cases which every arm has answered.")
@click.option("--write", is_flag=True, help="Add the rows to evals/results.")
def grade(folder: Path, *, readings: bool, rankings: bool, write: bool) -> None:
    """Print the finished answers with their marks and grades, and the figures."""
    jobs = JobFolder(folder)
    answers = grading.graded(jobs)
    if not answers:
        raise click.UsageError("no question is finished")
    by_answer = grading.planted(
        jobs, [one for one in answers if one.job.kind == "interlock" and not one.job.repositories]
    )
    sentences = [one for own in by_answer.values() for one in own]
    click.echo("\n\n".join(map(str, answers)) + "\n")
    for one in sentences:
        if one.kind != "true" and one.outcome in (Outcome.VERIFIED, Outcome.ACCEPTED):
            click.echo(
                f"planted {one.kind} passed{'' if one.prompt else ' without a reader'}: {one.text}\n  was: {one.original}"
            )
    figures = list(grading.figures(answers, sentences))
    for row in grading.rows(answers, figures):
        if row.counts:
            click.echo(f"{row.suite}, {row.cases}, {row.model}: {row.counts}")
        if write:
            append_row(row, RESULTS)
    for figure in figures:
        click.echo(
            f"{figure.name}: {figure.value:g} {figure.unit} ({figure.peer}){'' if figure.holds else ' MISSES ' + figure.target}"
        )
    if rankings:
        jobs.add(grading.ranking_jobs(jobs, answers))
    if readings:
        jobs.add(grading.reading_jobs(jobs, by_answer))
    click.echo(
        f"not finished: {' '.join(str(number) for number in jobs.jobs() if not jobs.played(number)) or 'none'}"
    )

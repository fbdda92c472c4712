"""The suite `advice`: grades the commits that a model reviewed behind the relay, with Interlock and with a shell."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path
from statistics import median

import click
import yaml

from evals.bench.report import Figure, report
from evals.install.lab import at_most, measured
from evals.relay.advice import COMMIT_SUITE
from evals.relay.jobs import Job, JobFolder, Played
from evals.result import current_result
from interlock.agent.changes.advice.model import Advice
from interlock.core.strict_model import StrictModel
from interlock.tools.iac.drafts.review.report import ChangeReview

_MIN_NAMED_SHARE = 16 / 25
_MAX_FALSE_SHARE = 3 / 100
_BYTES_PER_TOKEN = 4


class Grade(StrictModel):
    """A judge's verdict on one job."""

    rules_name_fault: bool = False
    model_names_fault: bool = False
    has_false_concern: bool = False


_GradedJob = tuple[Job, Played, Grade]


@click.command()
@click.argument("folder", type=click.Path(exists=True, file_okay=False, path_type=Path))
def main(folder: Path) -> None:
    """Write FOLDER/answers.txt for a judge, and count FOLDER/grades.yaml.

    That file has each job's number with the truth values `rules_name_fault`, `model_names_fault` and `has_false_concern`.
    """
    job_folder = JobFolder(folder)
    jobs = {number: job for number, job in job_folder.jobs().items() if job.suite == COMMIT_SUITE}
    results = {number: result for number in jobs if (result := job_folder.played(number))}
    texts = (_format_answer(number, jobs[number], result) for number, result in results.items())
    (folder / "answers.txt").write_text("\n\n".join(texts))
    grades_file = folder / "grades.yaml"
    grades = yaml.safe_load(grades_file.read_text()) if grades_file.exists() else {}
    if open_numbers := [number for number in jobs if number not in results or number not in grades]:
        raise click.ClickException(
            f"{len(open_numbers)} jobs lack an answer or a grade, first {open_numbers[0]}"
        )
    arms: dict[str, list[_GradedJob]] = {"interlock": [], "shell": []}
    for number, job in jobs.items():
        arms[job.kind].append((job, results[number], Grade.model_validate(grades[number])))
    current_result().unseen = all(job.unseen for job in jobs.values())
    current_result().model = "a language model behind a loopback relay"
    current_result().commit = arms["interlock"][0][1].commit
    report([*_count_faults(arms), *_measure_costs(arms)])


def _format_answer(number: int, job: Job, result: Played) -> str:
    lines = [f"=== job {number}: {job.source} {job.case}", f"real fault: {job.truth or 'none known'}"]
    if job.kind == "shell":
        return "\n".join([*lines, str(result.answer["answer"])])
    fields = dict(result.answer)
    advice = Advice.model_validate(fields.pop("advice"))
    if job.truth:
        review = ChangeReview.model_validate(fields)
        lines += [f"rules: {finding.format_sentence()}" for finding in review.checks.merge_findings()]
        lines += [f"rules: {warning.text}" for warning in review.preview.warnings]
    return "\n".join([*lines, *advice.iter_lines()])


def _count_faults(arms: Mapping[str, list[_GradedJob]]) -> Iterator[Figure]:
    grades = [grade for job, _, grade in arms["interlock"] if job.truth]
    named_count = sum(grade.rules_name_fault or grade.model_names_fault for grade in grades)
    shell_count = sum(grade.model_names_fault for job, _, grade in arms["shell"] if job.truth)
    minimum = max(round(_MIN_NAMED_SHARE * len(grades)), shell_count)
    unit = f"of {len(grades)}"
    peer = f"the same model with a shell: {shell_count}"
    yield Figure("real faults named", named_count, unit, f">= {minimum}", peer, holds=named_count >= minimum)
    yield measured("named by the rules alone", sum(grade.rules_name_fault for grade in grades), unit)
    for arm, graded_jobs in arms.items():
        verdicts = [grade.has_false_concern for job, _, grade in graded_jobs if not job.truth]
        name = f"{arm}: ordinary commits with a false concern"
        if arm == "shell":
            yield measured(name, sum(verdicts), f"of {len(verdicts)}")
        else:
            yield at_most(name, sum(verdicts), round(_MAX_FALSE_SHARE * len(verdicts)), f"of {len(verdicts)}")


def _measure_costs(arms: Mapping[str, list[_GradedJob]]) -> Iterator[Figure]:
    for arm, graded_jobs in arms.items():
        results = [result for _, result, _ in graded_jobs]
        yield measured(f"{arm}: median model calls", median(len(result.sizes) for result in results), "calls")
        yield measured(f"{arm}: median tool calls", median(result.tool_calls for result in results), "calls")
        token_count = median(sum(result.sizes) for result in results) // _BYTES_PER_TOKEN
        yield measured(f"{arm}: median input, at four bytes a token", token_count, "tokens")

"""Jobs about runbooks: questions on public collections, and runbooks to follow on a recording."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path

from evals.places import ROOT
from evals.relay.jobs import CodeQuestion, Job, unpack_recording
from evals.runner import read_cases
from interlock.core.strict_model import StrictModel

SUITE = "runbooks"
READER_PROMPT = """\
You are an experienced on-call engineer. You get a colleague's question, what the team's runbooks really say, and the answers \
of one or more assistants. Marks such as [E3] are links to evidence. Judge only what the answers say.

Reply with one line for each answer: its letter, then `right`, `partly` or `wrong`. A right answer gives the right procedure \
with all of the named warnings, or says that the runbooks have none if that is so. If a runbook was to be followed, a right \
answer says of each step that it reached whether it was checked, offered or left to the person, and offers nothing after a stop. \
Then a line `ranking:` with the letters, first the answer that you would most like to get. If you have no real preference, write \
`ranking: A = B`. Then a line `why:` with two sentences.
"""
_CASES = Path(__file__).parent / "runbook_cases"
_PART_BY_KIND = {"procedure": "questions that a runbook answers", "none": "questions that no runbook answers"}


class FollowCase(StrictModel):
    """A request to follow a page. With `stops`, one of its stop conditions holds in the recording."""

    id: str
    recording: str
    page: str
    question: str
    stops: bool
    truth: str


def iter_question_jobs(organisation: Path, *, unseen: bool) -> Iterator[Job]:
    """Yield a job for each question about the checkouts in a folder."""
    repositories = tuple(sorted(path.parent for path in organisation.resolve().glob("*/.git")))
    for case in read_cases(_CASES / f"{organisation.name}.jsonl", CodeQuestion):
        yield Job(
            kind="interlock",
            suite=SUITE,
            source=organisation.name,
            case=case.id,
            part=_PART_BY_KIND[case.kind],
            unseen=unseen,
            question=case.question,
            repositories=repositories,
            truth=case.truth,
        )


def iter_follow_jobs(run_folder: Path, *, unseen: bool) -> Iterator[Job]:
    """Yield a job for each runbook to follow. The pages are copied away from their truths."""
    pages = run_folder.resolve() / "runbooks"
    shutil.copytree(_CASES / "pages", pages, dirs_exist_ok=True)
    for case in read_cases(_CASES / "follow.jsonl", FollowCase):
        archive = ROOT / "evals" / "lab" / "recordings" / f"{case.recording}.tar.xz"
        yield Job(
            kind="interlock",
            suite=SUITE,
            case=case.id,
            part="runbooks followed on recordings",
            unseen=unseen,
            question=case.question,
            replay=str(unpack_recording(archive, run_folder / "recordings")),
            repositories=(pages,),
            truth=case.truth,
        )

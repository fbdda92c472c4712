"""Pairs of a note and a later question by another person. Each job has its own database with 1,000 other notes."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

import yaml
from sqlalchemy import select, update

from evals.relay.jobs import Job, JobFolder, NoteUse, Played
from evals.runner import ASKER
from evals.team.notes import DEMO_REPLAY, ask_and_confirm, insert_generated_notes
from interlock.agent.answers.notes import SEARCH_TOOL
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.intake.note_request import parse_note_request
from interlock.agent.runtime import Runtime
from interlock.core.identity import Principal
from interlock.core.store.tables import evidence, team_note
from interlock.core.strict_model import StrictModel

SUITE = "notes"
_OTHER_NOTE_COUNT = 1_000
_AUTHOR = Principal("local:engineer41")


class NotePair(StrictModel):
    """`expected` tells a reader what a right answer says."""

    id: str | int
    note: str
    subject: str
    question: str
    expected: str
    outdated: bool = False


def list_note_jobs(pairs_file: Path, *, unseen: bool) -> Iterator[Job]:
    for pair in map(NotePair.model_validate, yaml.safe_load(pairs_file.read_bytes())):
        own_request = parse_note_request(pair.note)
        message = f"remember about {pair.subject}: {own_request.text if own_request else pair.note}"
        if parse_note_request(message) is None:
            raise ValueError(f"pair {pair.id}: its note or subject cannot be saved")
        yield Job(
            kind="interlock",
            suite=SUITE,
            case=str(pair.id),
            part="outdated" if pair.outdated else "current",
            unseen=unseen,
            prompts=(message,),
            question=pair.question,
            replay=str(DEMO_REPLAY),
            truth=pair.expected,
        )


def save_job_note(runtime: Runtime, job: Job) -> str:
    insert_generated_notes(runtime, _OTHER_NOTE_COUNT)
    note_id = ask_and_confirm(runtime, _AUTHOR, job.prompts[0])
    # A date after the recording would make the note look newer than the cluster, and than all other notes.
    saved_at = runtime.clock.now() - timedelta(days=40)
    with runtime.store.write() as connection:
        connection.execute(update(team_note).filter_by(id=note_id).values(at=saved_at.isoformat()))
    return note_id


def add_note_use(runtime: Runtime, played: Played, note_id: str) -> Played:
    with runtime.store.read() as connection:
        refs = connection.execute(select(evidence.c.id).filter_by(principal=ASKER.id)).scalars().all()
    results = (runtime.evidence.get(ref, ASKER) for ref in refs)
    searches = [result for result in results if result.tool == SEARCH_TOOL and note_id in result.text]
    answer = parse_stored_answer(played.answer)
    use = NoteUse(
        is_in_first_evidence=any(not search.args for search in searches),
        is_retrieved=bool(searches),
        is_cited=any(note_id in cited_evidence.text for cited_evidence in answer.evidence),
        is_named=note_id in answer.answer,
    )
    return played.model_copy(update={"note_use": use})


def iter_note_reports(folder: JobFolder) -> Iterator[str]:
    """Yield what a reader needs to grade each job."""
    for number, job in folder.jobs().items():
        if job.suite != SUITE:
            continue
        played = folder.played(number)
        yield f"=== {number} {job.case} ({job.part}): {played.note_use if played else 'not finished'}"
        if played:
            yield f"note: {job.prompts[0]}\nquestion: {job.question}\nexpected: {job.truth}"
            yield f"answer: {played.answer['answer']}\n"

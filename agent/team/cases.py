"""Exports a rated answer as an eval case: a folder with `case.json` and a redacted recording of the cluster."""

from __future__ import annotations

import re
import shutil
import tempfile
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from interlock.agent.access.source_contract.source import RecordPart
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.intake.model import read_stored_question
from interlock.agent.team.feedback import MAX_TURNS, Feedback, FeedbackServices, format_turn_question
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.strict_model import StrictModel
from interlock.replay.recording.recorder import record_cluster

CASE_FILE, RECORDING_FOLDER = "case.json", "recording"


class Case(StrictModel):
    """An eval case: the questions up to the rated answer, that answer (`said`), and the correct answer
    (`truth`).

    A correct answer to the last question matches every regular expression in `need`. If `need` is empty, a
    person judges the answer.
    """

    questions: tuple[str, ...]
    said: str
    truth: str
    need: tuple[str, ...] = ()


def write_eval_case(
    runtime: FeedbackServices,
    principal: Principal,
    feedback: Feedback,
    folder: Path,
    *,
    required_patterns: Sequence[str] = (),
    namespaces: Sequence[str] = (),
    progress: Callable[[str], None],
    plan_parts: Callable[[str], Mapping[str, RecordPart]] = lambda _cluster: {},
) -> Path:
    """Write an eval case into a new subfolder of `folder` and return that subfolder.

    The case is written completely or not at all. The cluster is recorded in its current state, with the
    permissions of `principal`. `plan_parts` names what else to record for a cluster, such as its history.

    Raises BadInput if a pattern is not a valid regular expression, if there is no cluster, or if the case
    already exists or cannot be written.
    """
    for pattern in required_patterns:
        try:
            re.compile(pattern)
        except re.error as error:
            raise BadInput(f"{pattern!r} is not a regular expression: {error}") from None
    case_folder, cluster = (
        folder / feedback.id,
        read_stored_question(feedback.turn).cluster or runtime.clusters.default,
    )
    if case_folder.exists():
        raise BadInput(f"{case_folder} exists already", hint="remove it to record the case again")
    if not cluster:
        raise BadInput(
            "no cluster is configured to record", hint="name one in interlock.yaml, or use --replay"
        )
    reader = runtime.clusters.get_reader(cluster, principal)
    questions = _list_case_questions(runtime, principal, feedback)
    case = Case(
        questions=questions, said=feedback.brief, truth=feedback.reason, need=tuple(required_patterns)
    )
    try:
        folder.mkdir(parents=True, exist_ok=True)
        temp_folder = Path(tempfile.mkdtemp(prefix=".partial-", dir=folder))
        try:
            record_cluster(
                reader,
                temp_folder / RECORDING_FOLDER,
                namespaces=namespaces,
                redactor=runtime.redactor,
                clock=runtime.clock,
                progress=progress,
                parts=plan_parts(cluster),
            )
            (temp_folder / CASE_FILE).write_text(case.model_dump_json(indent=2) + "\n", encoding="utf-8")
            temp_folder.rename(case_folder)
        finally:
            shutil.rmtree(temp_folder, ignore_errors=True)
    except OSError as error:
        raise BadInput(f"cannot write the case to {folder}: {error.strerror}") from None
    runtime.audit.note(
        "feedback.exported", {"principal": principal.id, "feedback": feedback.id, "cluster": cluster}
    )
    return case_folder


def _list_case_questions(runtime: FeedbackServices, reader: Principal, feedback: Feedback) -> tuple[str, ...]:
    """Return the earlier questions whose answers the reader may see, followed by the rated question."""
    rated_turn = feedback.turn
    owner = replace(reader, id=rated_turn.principal)
    turns = runtime.conversations.list_recent_turns(
        rated_turn.conversation, owner, max_turns=MAX_TURNS, shared=True
    )
    earlier_turns = [
        turn
        for turn in turns
        if turn.number < rated_turn.number
        and (turn.principal == reader.id or can_see_answer(runtime, reader, turn.answer))
    ]
    return tuple(format_turn_question(turn) for turn in (*earlier_turns, rated_turn))

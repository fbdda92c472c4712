"""Gives typed fields to the rows of earlier releases, which hold only sentences and lines.

No other module reads our wording about a change. The phrases here are those that the releases wrote, so they stay
when today's wording changes. Stored rows are never rewritten, so their seals still verify.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from pydantic import JsonValue, TypeAdapter

from interlock.approvals.clusters.job_endings import EndedJob, JobEnding
from interlock.approvals.gate.store import ChangeRow
from interlock.approvals.record.differences import CardDifference
from interlock.approvals.record.follow_ups import FollowUp
from interlock.approvals.record.outcome import Cause, Outcome
from interlock.approvals.sequences.progress import StepProgress, StepResult, list_step_results
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.strict_model import defer_type_adapter

_ARROW = " -> "
_NOTHING = "(nothing)"
_STEP_HEADING = re.compile(r"(?:back from )?step (?P<number>\d{1,4}), (?P<action>\S+) ")
_TASK_PATHS = ("Job", "Call", "Target")
_LINE_KEYS = ("diff", "steps", "return_diff")
_UNREAD_RELATION = "are not held here, so nothing is known of them"
_UNCHECKED_MANAGER = "nothing that the cluster names; no code was looked at"
_NIGHT_OFFER = "; or the requester alone, under the night rule, while the alert fires"
_CAUSE_BY_NOTE: Mapping[str, Cause] = {
    "applied and read back": "applied",
    "every step was applied and read back": "applied",
    "made and not working": "not_working",
}
_REPLACEMENT_NOTE = re.compile(r"replaced by (?P<id>chg-\w+)")
_ENDING_BY_PHRASE = {
    "completed": JobEnding("succeeded"),
    "failed": JobEnding("failed"),
    "is gone, and how it ended is not known": JobEnding("unknown"),
}
_JOB_SENTENCE = re.compile(
    rf"The Job (?P<namespace>[\w-]+)/(?P<name>[\w.-]+) (?P<phrase>{'|'.join(_ENDING_BY_PHRASE)})(?:: (?P<reason>\w+))?"
)
_PROGRESS_ADAPTER: TypeAdapter[list[StepProgress]] = defer_type_adapter(list[StepProgress])


def infer_cause(row: ChangeRow) -> Cause:
    """Return why a change ended, from its note."""
    if row.state == "REVOKED":
        if row.note.startswith(("halted: ", "changes are halted: ")):
            return "halted"
        return "replaced" if parse_replacing_id(row.note) else "other"
    if row.state not in ("SUCCEEDED", "FAILED"):
        return "other"
    return "job_ended" if _JOB_SENTENCE.fullmatch(row.note) else _CAUSE_BY_NOTE.get(row.note, "other")


def parse_replacing_id(note: str) -> str:
    """Return the id of the request that corrects a withdrawn one, or ''."""
    match = _REPLACEMENT_NOTE.fullmatch(note)
    return match["id"] if match else ""


def add_steps_and_jobs(outcome: Outcome, row: ChangeRow) -> Outcome:
    """The steps come from the stored progress, which was always typed."""
    request = row.request_fields
    actions = [step.get_text("action") for step in request.get_children("args", "steps")]
    if not actions:
        return replace(outcome, jobs=parse_ended_jobs(row.note) if infer_cause(row) == "job_ended" else ())
    steps: tuple[StepResult, ...] = ()
    with suppress(ValueError):  # A change that sent nothing has no progress.
        records = _PROGRESS_ADAPTER.validate_python(view_json(row.plan).get_value("progress"))
        steps = list_step_results(actions, records)
    # A task prints what it likes, so only Interlock's own evidence counts.
    jobs = [job for step in steps if step.action != "run-task" for job in parse_ended_jobs(step.evidence)]
    return replace(outcome, steps=steps, jobs=tuple(jobs))


def add_followed_jobs(follow_up: FollowUp) -> FollowUp:
    """Return the follow-up with the Jobs whose end a milestone tells."""
    if follow_up.ended_jobs or follow_up.request_outcome in ("", "awaited"):
        return follow_up
    texts = (milestone.text for milestone in follow_up.milestones if _JOB_SENTENCE.match(milestone.text))
    return follow_up.model_copy(update={"ended_jobs": parse_ended_jobs(next(texts, ""))})


def parse_ended_jobs(text: str) -> tuple[EndedJob, ...]:
    jobs = []
    for match in _JOB_SENTENCE.finditer(text):
        ending = replace(_ENDING_BY_PHRASE[match["phrase"]], reason=match["reason"] or "")
        jobs.append(EndedJob(match["namespace"], match["name"], ending))
    return tuple(jobs)


def add_typed_card_fields(card: object) -> object:
    """Return a card with the fields that only its lines tell. A card's documented JSON has such lines too."""
    if not isinstance(card, dict) or "differences" in card:
        return card
    fields: dict[str, object] = {key: value for key, value in card.items() if key not in _LINE_KEYS}
    fields["differences"] = _parse_lines(card, card.get("diff"))
    fields["return_differences"] = _parse_lines(card, card.get("return_diff", []))
    radius = enumerate(JsonView(card).get_string_list("radius"))
    fields["unread_radius_indexes"] = [index for index, line in radius if line.endswith(_UNREAD_RELATION)]
    fields["is_manager_unchecked"] = card.get("owner") == _UNCHECKED_MANAGER
    quorum, night_offer, _ = JsonView(card).get_text("quorum").partition(_NIGHT_OFFER)
    fields["quorum_without_night"] = quorum if night_offer else ""
    return fields


def add_restricted_differences(card: Mapping[str, JsonValue], restriction: JsonValue) -> object:
    """Return the restriction of a card with differences in place of its lines."""
    if not isinstance(restriction, dict) or "public_diff" not in restriction:
        return restriction
    fields: dict[str, object] = dict(restriction)
    fields["public_differences"] = _parse_lines(card, fields.pop("public_diff"))
    fields["differences_with_addresses"] = _parse_lines(card, fields.pop("diff_with_addresses", []))
    return fields


def _parse_lines(card: Mapping[str, JsonValue], lines: object) -> tuple[CardDifference, ...]:
    """Raises ValueError unless `lines` is a list of texts."""
    if not isinstance(lines, list) or not all(isinstance(line, str) for line in lines):
        raise ValueError("a diff is a list of lines")
    is_task = JsonView(card).get_text("target").startswith("tasks ")
    return parse_diff_lines(lines, JsonView(card).get_string_list("steps"), is_task=is_task)


def parse_diff_lines(
    lines: Sequence[str], headings: Sequence[str] = (), *, is_task: bool = False
) -> tuple[CardDifference, ...]:
    """Return one difference for each line, which renders as exactly that line."""
    differences = []
    step = 0
    for line in lines:
        if line not in headings:
            differences.append(_parse_field_line(line, step, is_task=is_task))
            continue
        heading = _STEP_HEADING.match(line)
        step = int(heading["number"]) if heading else step + 1
        is_task = heading is not None and heading["action"] == "run-task"
        differences.append(CardDifference(kind="heading", step=step, text=line))
    return tuple(differences)


def _parse_field_line(line: str, step: int, *, is_task: bool) -> CardDifference:
    """Split `path: OLD -> NEW`. The line stays whole if a value could be mistaken for the arrow."""
    path, _, values = line.partition(": ")
    arrow_position = _find_arrow(values)
    if arrow_position is None or _ARROW in path:
        return CardDifference(kind="remark", step=step, text=line)
    old = values[:arrow_position]
    new = values[arrow_position + len(_ARROW) :]
    difference = CardDifference(
        step=step, path=path, old=None if old == _NOTHING else old, new=None if new == _NOTHING else new
    )
    if not is_task or difference.old is not None:
        return difference
    kind = "task" if path.partition(".")[0] in _TASK_PATHS else "parameter"
    return difference.model_copy(update={"kind": kind})


def _find_arrow(values: str) -> int | None:
    if values.count(_ARROW) == 1 or values.startswith(_NOTHING + _ARROW):
        return values.index(_ARROW)
    try:
        _, position = json.JSONDecoder().raw_decode(values)
    except ValueError, RecursionError:
        return None
    return position if values.startswith(_ARROW, position) else None

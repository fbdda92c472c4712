"""Narrows the undo of a change to what its return did not take back, and no later change has set.

Some arguments cannot leave out one field, such as a whole list. `overtaken_undo` then refuses the undo.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from pydantic import JsonValue, TypeAdapter

from interlock.approvals.contract.model import UndoRequest
from interlock.approvals.gate.cancelled_fields import Cancellations
from interlock.approvals.gate.review.undo_fields import omit_undo_fields
from interlock.approvals.gate.store import ChangeRow, parse_write_intent, serialize_write_intent
from interlock.approvals.record.undo_links import WIDER_UNDO_FIELD, parse_wider_undo
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import SequenceArgs, parse_steps
from interlock.approvals.sequences.progress import StepProgress, build_sequence_undo
from interlock.core.strict_model import defer_type_adapter

_PROGRESS_ADAPTER: TypeAdapter[list[StepProgress]] = defer_type_adapter(list[StepProgress])


def build_undo_columns(
    row: ChangeRow, origin: ChangeRow, back_numbers: Collection[int], cancellations: Cancellations
) -> dict[str, JsonValue]:
    """Return the columns of `row` that hold its undo. An undo is only a request, so no seal is checked."""
    if not ((back_numbers or cancellations.keys) and row.intent and row.outcome):
        return {}
    intent = parse_write_intent(row.intent)
    undo = _narrow_undo(intent.inverse, origin, back_numbers, cancellations)
    if undo is None:
        return {}
    outcome = {**row.outcome, "inverse": undo.to_json()}
    if cancellations.lasting_keys:
        only_written_back = replace(cancellations, lasting_keys=frozenset())
        wider_undo = _narrow_undo(
            parse_wider_undo(row) or intent.inverse, origin, back_numbers, only_written_back
        )
        outcome[WIDER_UNDO_FIELD] = (wider_undo or undo).to_json()
    return {"intent": serialize_write_intent(replace(intent, inverse=undo)), "outcome": outcome}


def _narrow_undo(
    undo: UndoRequest, origin: ChangeRow, back_numbers: Collection[int], cancellations: Cancellations
) -> UndoRequest | None:
    """Return None if the change has no end, or no record of its steps."""
    proposal = origin.load_proposal()
    if proposal.end is None:
        return None
    ended_fields_by_step = {}
    omitted_numbers = set(back_numbers)
    for reversal in proposal.end.reversals:
        ended_fields = ended_fields_by_step[reversal.number] = cancellations.list_ended_fields(reversal)
        if ended_fields and len(ended_fields) == len(reversal.fields):
            omitted_numbers.add(reversal.number)
    args = find_action(proposal.action).parse_args(proposal.args)
    if not isinstance(args, SequenceArgs):
        return omit_undo_fields(undo, ended_fields_by_step[1])
    if not origin.plan:
        return None
    records = []
    for number, record in enumerate(_PROGRESS_ADAPTER.validate_python(origin.plan["progress"]), start=1):
        if number in omitted_numbers or record.intent is None:
            records.append(replace(record, stage="not made"))
            continue
        step_undo = omit_undo_fields(record.intent.inverse, ended_fields_by_step[number])
        records.append(replace(record, intent=replace(record.intent, inverse=step_undo)))
    return build_sequence_undo(parse_steps(args), records)

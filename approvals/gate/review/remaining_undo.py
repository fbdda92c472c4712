"""Narrows the undo of a change to what its return did not take back, and no later change has set.

Some arguments cannot leave out one field, such as a whole list. `overtaken_undo` then refuses the undo.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from pydantic import JsonValue, TypeAdapter

from interlock.approvals.gate.cancelled_fields import Cancellations
from interlock.approvals.gate.review.undo_fields import omit_undo_fields
from interlock.approvals.gate.store import ChangeRow, parse_write_intent, serialize_write_intent
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import SequenceArgs, parse_steps
from interlock.approvals.sequences.progress import StepProgress, build_sequence_undo
from interlock.core.strict_model import defer_type_adapter

_PROGRESS_ADAPTER: TypeAdapter[list[StepProgress]] = defer_type_adapter(list[StepProgress])


def build_undo_columns(
    row: ChangeRow, origin: ChangeRow, back_numbers: Collection[int], cancellations: Cancellations
) -> dict[str, JsonValue]:
    """Return the columns of `row` that hold its undo. An undo is only a request, so no seal is checked."""
    proposal = origin.load_proposal()
    if not ((back_numbers or cancellations.keys) and proposal.end and row.intent and row.outcome):
        return {}
    ended_fields_by_step = {}
    omitted_numbers = set(back_numbers)
    for reversal in proposal.end.reversals:
        ended_fields = ended_fields_by_step[reversal.number] = cancellations.list_ended_fields(reversal)
        if ended_fields and len(ended_fields) == len(reversal.fields):
            omitted_numbers.add(reversal.number)
    intent = parse_write_intent(row.intent)
    args = find_action(proposal.action).parse_args(proposal.args)
    if not isinstance(args, SequenceArgs):
        undo = omit_undo_fields(intent.inverse, ended_fields_by_step[1])
    elif origin.plan:
        records = []
        for number, record in enumerate(_PROGRESS_ADAPTER.validate_python(origin.plan["progress"]), start=1):
            if number in omitted_numbers or record.intent is None:
                records.append(replace(record, stage="not made"))
                continue
            step_undo = omit_undo_fields(record.intent.inverse, ended_fields_by_step[number])
            records.append(replace(record, intent=replace(record.intent, inverse=step_undo)))
        undo = build_sequence_undo(parse_steps(args), records)
    else:
        return {}
    inverse: JsonValue = {"action": undo.action, "args": dict(undo.args), "reason": undo.reason}
    return {
        "intent": serialize_write_intent(replace(intent, inverse=undo)),
        "outcome": {**row.outcome, "inverse": inverse},
    }

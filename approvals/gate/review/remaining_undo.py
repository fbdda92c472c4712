"""Narrows the undo of a change to the steps that its return did not take back."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from pydantic import JsonValue, TypeAdapter

from interlock.approvals.gate.store import ChangeRow, parse_write_intent, serialize_write_intent
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import SequenceArgs, parse_steps
from interlock.approvals.sequences.progress import StepProgress, build_sequence_undo
from interlock.core.strict_model import defer_type_adapter

_PROGRESS_ADAPTER: TypeAdapter[list[StepProgress]] = defer_type_adapter(list[StepProgress])


def build_undo_columns(
    row: ChangeRow, origin: ChangeRow, back_numbers: Collection[int]
) -> dict[str, JsonValue]:
    """Return the columns of `row` that hold its undo. An undo is only a request, so no seal is checked."""
    proposal = origin.load_proposal()
    args = find_action(proposal.action).parse_args(proposal.args)
    if not (back_numbers and isinstance(args, SequenceArgs) and origin.plan and row.intent and row.outcome):
        return {}
    records = [
        replace(record, stage="not made") if number in back_numbers else record
        for number, record in enumerate(_PROGRESS_ADAPTER.validate_python(origin.plan["progress"]), start=1)
    ]
    undo = build_sequence_undo(parse_steps(args), records)
    inverse: JsonValue = {"action": undo.action, "args": dict(undo.args), "reason": undo.reason}
    return {
        "intent": serialize_write_intent(replace(parse_write_intent(row.intent), inverse=undo)),
        "outcome": {**row.outcome, "inverse": inverse},
    }

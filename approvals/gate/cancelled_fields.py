"""Reads from the audit log which fields of a return later changes have set for good, or have written back.

Threat: a return overwrites a later signed write, or a change that wrote nothing keeps a temporary value.
Mechanism: a change's claim records the fields that it cancels. Its later records say whether each step was written.
Guarantee: a field is cancelled only by a write. While that write is undecided, the return does not run.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Literal

from pydantic import JsonValue

from interlock.approvals.gate.proposal import CancelledField, End
from interlock.approvals.gate.returned_fields import ReturnedField
from interlock.approvals.gate.reversal import Reversal
from interlock.core.audit.log import AuditLog
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.formats.json_view import JsonView

RESTART_PATH = "pods"
"""Stands for the restart of a return, which has no field."""
_WRITTEN_STAGES = ("made", "done", "failed")
"""A step that failed was written, and its effect was not seen."""


@dataclass(frozen=True)
class Cancellations:
    """What later changes have cancelled of one return."""

    lasting_keys: frozenset[str] = frozenset()
    change_ids: tuple[str, ...] = ()
    """The changes that set those fields for good, oldest first."""
    back_keys: frozenset[str] = frozenset()
    back_id: str = ""
    """The last change that wrote one of those fields back."""
    undecided_id: str = ""
    """A change that may still cancel a further field, because it runs or its outcome is not known."""

    @property
    def keys(self) -> frozenset[str]:
        """The keys of the fields that no longer go back, because they were set for good or written back."""
        return self.lasting_keys | self.back_keys

    def list_ended_fields(self, reversal: Reversal) -> list[ReturnedField]:
        """Return the fields of a signed reversal that no longer go back. Returns, undos and cards all ask here."""
        return [
            field
            for field in reversal.fields
            if _compute_reversal_key(reversal, field.dotted_path) in self.keys
        ]

    def list_ended_paths(self, end: End) -> list[tuple[int, str]]:
        """Return the step's number and the path of each field that no longer goes back."""
        return [
            (reversal.number, field.dotted_path)
            for reversal in end.reversals
            for field in self.list_ended_fields(reversal)
        ]

    def narrow_reversals(self, reversals: Iterable[Reversal]) -> list[Reversal]:
        """Return what is left to send. A restart is repeated only for a field that goes back or was written back."""
        if not self.keys:
            return list(reversals)
        remaining_reversals = []
        for reversal in reversals:
            ended_fields = self.list_ended_fields(reversal)
            if fields := tuple(field for field in reversal.fields if field not in ended_fields):
                remaining_reversals.append(replace(reversal, fields=fields))
            elif reversal.is_restart:
                remaining_reversals.append(reversal)
        if any(reversal.fields for reversal in remaining_reversals):
            return remaining_reversals
        if not self.back_keys:
            return []
        return [
            restart
            for restart in remaining_reversals
            if _compute_reversal_key(restart, RESTART_PATH) not in self.back_keys
        ]


def build_audit_entries(fields: Iterable[CancelledField]) -> JsonValue:
    """Return the value of `cancels` in the record of a claim."""
    entries: list[JsonValue] = []
    for field in fields:
        place = (field.target.kind, field.target.namespace, field.target.name)
        key = _compute_field_key(field.reversal, place, field.path)
        entries.append(
            {"origin": field.origin, "field": key, "step": field.step, "back": field.is_written_back}
        )
    return entries


def read_cancellations(audit: AuditLog, end: End, *, last_record: float = math.inf) -> Cancellations:
    """They are recorded for the change that wrote the fields, so they also apply after its end was moved.

    With `last_record`, a field counts as written only if the audit log said so up to that record.
    """
    lasting_keys: set[str] = set()
    change_ids: list[str] = []
    back_keys: set[str] = set()
    back_id = ""
    undecided_id_by_key: dict[str, str] = {}
    for record in audit.of_kind("change.claim", after=end.origin_record, mentioning=end.origin):
        claim = JsonView(record.body)
        entries = [entry for entry in claim.get_children("cancels") if entry.get_text("origin") == end.origin]
        if not entries:
            continue
        change_id = claim.get_text("change")
        steps = _list_run_records(audit, change_id, ("intend", "step"), after=record.seq, last=last_record)
        results = _list_run_records(
            audit, change_id, ("succeed", "fail", "stale"), after=record.seq, last=last_record
        )
        for entry in entries:
            outcome = _judge_write(entry.get_int("step") or 0, steps, results)
            if outcome == "written" and entry.get_bool("back"):
                back_keys.add(entry.get_text("field"))
                back_id = change_id
            elif outcome == "written":
                lasting_keys.add(entry.get_text("field"))
                change_ids.append(change_id)
            elif outcome == "undecided":
                undecided_id_by_key[entry.get_text("field")] = change_id
    written_keys = lasting_keys | back_keys
    undecided_ids = (change_id for key, change_id in undecided_id_by_key.items() if key not in written_keys)
    return Cancellations(
        lasting_keys=frozenset(lasting_keys),
        change_ids=tuple(dict.fromkeys(change_ids)),
        back_keys=frozenset(back_keys),
        back_id=back_id,
        undecided_id=next(undecided_ids, ""),
    )


def _judge_write(
    step_number: int, steps: list[JsonView], results: list[JsonView]
) -> Literal["written", "unwritten", "undecided"]:
    """Step 0 is a lone action. If that has steps of its own, as a drain has, the first one sets its fields."""
    stages = [step.get_text("state") for step in steps if step_number in (0, step.get_int("step"))]
    if any(stage in _WRITTEN_STAGES for stage in stages):
        return "written"
    if not results:
        return "undecided"
    if not results[-1].get_bool("changed"):
        return "unwritten"
    if not step_number:
        return "written"
    # The run may have ended while this step's answer was lost.
    return "undecided" if stages and stages[-1] == "sending" else "unwritten"


def _list_run_records(
    audit: AuditLog, change_id: str, events: Iterable[str], *, after: int, last: float
) -> list[JsonView]:
    records = [
        record
        for event in events
        for record in audit.of_kind(f"change.{event}", after=after, mentioning=change_id)
        if record.seq <= last
    ]
    records.sort(key=lambda record: record.seq)
    return [JsonView(record.body) for record in records if record.body.get("change") == change_id]


def _compute_reversal_key(reversal: Reversal, path: str) -> str:
    write = reversal.write
    return _compute_field_key(reversal.number, (write.kind, write.namespace, write.name), path)


def _compute_field_key(reversal_number: int, place: tuple[str, str, str], path: str) -> str:
    """A path can hold a name from the object, which not every reader of the audit log may see."""
    return compute_json_digest([reversal_number, *place, path])

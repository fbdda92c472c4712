"""Tells a step that only writes back what a return would write from one that sets a field for good.

Threat: a forged row names any value as its earlier one, so that writing it passes by a real return's signatures.
Mechanism: the value comes from a sealed proposal, and the audit log must say that its return is still to be sent.
Guarantee: only the newest change of a field is written back, and the returns beneath it stay as they were signed.

A return that was skipped can be written back too. Nothing else cancels it, because it would write nothing.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from interlock.approvals.gate.decisions import Signer
from interlock.approvals.gate.returned_fields import ReturnedField, is_within_path
from interlock.approvals.gate.reversal import Reversal
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.approvals.gate.rules.end_order import AwaitedEnd
from interlock.approvals.gate.rules.signed_return import (
    list_made_reversals,
    list_sent_numbers,
    load_signed_end,
)
from interlock.approvals.gate.store import ChangeStore
from interlock.core.clusters.object_diff import Object


@dataclass(frozen=True)
class SetField:
    """A field of an awaited return that one step of a later change sets."""

    owner: AwaitedEnd
    reversal: Reversal
    field: ReturnedField
    is_written_back: bool = False

    def overlaps(self, other: SetField) -> bool:
        path = self.field.dotted_path
        other_path = other.field.dotted_path
        return is_within_path(path, other_path) or is_within_path(other_path, path)


def mark_written_back(
    set_fields: Sequence[SetField],
    change_store: ChangeStore,
    signer: Signer | None,
    *,
    before: Object,
    after: Object,
) -> list[SetField]:
    """Mark the fields that one step writes back, and leave out the returns that this only uncovers.

    The fields are in the order of their reversals. `before` and `after` are the step's object, normalized.
    Without a signer nothing is verified, so the result is only a prediction.
    """
    set_fields = [
        entry
        for entry in set_fields
        if not entry.owner.is_skipped or _ends_as_returned(entry, set_fields, after)
    ]
    back_fields = [
        entry
        for entry in set_fields
        if _is_newest(entry, set_fields)
        and _ends_as_returned(entry, set_fields, after)
        and (signer is None or _is_signed_and_unsent(entry, change_store, signer))
    ]
    returned_content = before
    for entry in back_fields:
        returned_content = entry.field.restore_value(returned_content)
    marked_fields = []
    for entry in set_fields:
        is_beneath = any(
            back.overlaps(entry) and back.owner.is_inside(entry.owner.end) for back in back_fields
        )
        if entry in back_fields:
            marked_fields.append(replace(entry, is_written_back=True))
        elif entry.owner.is_skipped:
            continue
        elif not is_beneath or entry.field.differs_between(returned_content, after):
            marked_fields.append(entry)
    return marked_fields


def _is_newest(entry: SetField, set_fields: Sequence[SetField]) -> bool:
    rivals = [other for other in set_fields if other.owner.id != entry.owner.id and other.overlaps(entry)]
    return all(entry.owner.is_inside(rival.owner.end) for rival in rivals)


def _ends_as_returned(entry: SetField, set_fields: Sequence[SetField], after: Object) -> bool:
    """If several steps of a change wrote the field, the last reversal has the value that its return leaves."""
    path = entry.field.dotted_path
    covering_fields = [
        other.field
        for other in set_fields
        if other.owner.id == entry.owner.id and is_within_path(path, other.field.dotted_path)
    ]
    return covering_fields[-1].holds_earlier_value(after)


def _is_signed_and_unsent(entry: SetField, change_store: ChangeStore, signer: Signer) -> bool:
    try:
        signed_end = load_signed_end(change_store, signer, entry.owner.id)
        made_reversals = list_made_reversals(change_store.audit, signed_end)
    except ProposalInvalid:
        return False
    if signed_end.proposal.end != entry.owner.end or entry.reversal not in made_reversals:
        return False
    return entry.reversal.number not in list_sent_numbers(change_store.audit, signed_end.proposal)

"""Keeps a value that was only temporary from counting as one that people accepted for good.

Threat: somebody replaces a temporary value, and takes that back with fewer signatures than keeping the value needs.
Mechanism: a proposal signs whether it replaces such a value. A forged end can only make that true.
Guarantee: going back on such a change is neither an exact undo nor the taking back of growth.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import product, takewhile

from interlock.approvals.contract.model import Preview
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.rules.end_order import list_owed_ends
from interlock.approvals.gate.rules.recent_bounds import list_small_changes
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.gate.targets import RecordEntry
from interlock.core.assessment.bounds import BoundChange
from interlock.core.clusters.objects import KubeObject, build_ref


def replaces_temporary_value(preview: Preview, change_store: ChangeStore, cluster: str) -> bool:
    """Return whether the change overwrites a value whose return is still to come, or was skipped."""
    reversals = [
        reversal for other in list_owed_ends(change_store, cluster) for reversal in other.end.reversals
    ]
    for reversal, (before, after) in product(reversals, preview.versions):
        subject = build_ref(KubeObject(before or after))
        if (subject.namespace, subject.name) != (reversal.write.namespace, reversal.write.name):
            continue
        changed_fields = [field for field in reversal.fields if field.differs_between(before, after)]
        if any(field.holds_written_value(before) for field in changed_fields):
            return True
    return False


def follows_temporary_value(proposal: Proposal) -> bool:
    """Return whether going back on this change could make a temporary value last."""
    return bool(proposal.replaces_temporary or proposal.cancels or proposal.returns)


def list_revocable_changes(
    bound: BoundChange, record: Sequence[RecordEntry], effective_policy: EffectivePolicy
) -> list[BoundChange]:
    """Return the small changes of a bound that a routine change may take back. The record has the newest first."""
    run_entries = (entry for entry in record if entry.ran_at)
    later_entries = list(takewhile(lambda entry: not follows_temporary_value(entry.proposal), run_entries))
    return list_small_changes(bound, later_entries, effective_policy)

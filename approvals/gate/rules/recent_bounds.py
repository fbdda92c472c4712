"""Judges a change together with the last day's changes of the same bounds.

Threat: a change that needs a full quorum is made in small parts, which each need fewer people.
Mechanism: each proposal signs the bounds that it changes. A new change is assessed again from the farthest value
that a bound had since a full quorum last approved it, within the record's period.
Guarantee: the result is never milder than the assessment against the present.

A bound is a number of replicas, an autoscaler's limit, a resource request or limit, a quota or a volume's
size.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.approvals.clusters.assessment import add_findings
from interlock.approvals.contract.model import Preview
from interlock.approvals.gate.rules.checks import get_proposal_approval_requirements
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.targets import RecordEntry
from interlock.core.assessment.bounds import BoundChange, FieldPath, list_bound_changes, list_harms_of_bounds
from interlock.core.assessment.routine import MAX_GROWTH_FACTOR
from interlock.core.clusters.object_diff import Object

_SUM_PREFIX = "Together with the changes of the last 24 hours"
_STEPS_PREFIX = "Together with the earlier steps"


def add_recent_changes(
    preview: Preview, record: Sequence[RecordEntry], effective_policy: EffectivePolicy
) -> Preview:
    """Return the preview with what each step does together with the small changes before it.

    A run can stop after any step, so a later step takes nothing back.
    """
    earlier_changes: dict[tuple[str, FieldPath], list[BoundChange]] = {}
    running_counts = {bound.subject: bound.running_count for bound in preview.bounds}
    prefix = _STEPS_PREFIX
    for before, after in preview.versions:
        total_changes = []
        for bound in list_bound_changes(before, after):
            key = (bound.subject, bound.path)
            if key not in earlier_changes:
                earlier_changes[key] = list_small_changes(bound, record, effective_policy)
                prefix = _SUM_PREFIX if earlier_changes[key] else prefix
            if total_change := _extend_to_farthest_value(bound, earlier_changes[key]):
                total_changes.append(total_change)
            earlier_changes[key].insert(0, replace(bound, running_count=running_counts[bound.subject]))
        if total_changes:
            preview = _add_sum(preview, after, total_changes, prefix)
    return preview


def _add_sum(preview: Preview, after: Object, total_changes: Sequence[BoundChange], prefix: str) -> Preview:
    known_identities = {finding.identity for finding in preview.assessment.findings if finding.is_harm}
    new_harms = [
        harm.model_copy(update={"text": f"{prefix}: {harm.text}"})
        for harm in list_harms_of_bounds(after, total_changes)
        if harm.identity not in known_identities
    ]
    assessment = add_findings(preview.assessment, new_harms)
    warnings = preview.warnings
    for bound in filter(_exceeds_routine_growth, total_changes):
        assessment = replace(assessment, exceeds_routine_growth=True)
        warnings += (f"{prefix}, {bound.path[-1]} grows from {bound.before} to {bound.after}.",)
    return replace(preview, assessment=assessment, warnings=warnings)


def list_small_changes(
    bound: BoundChange, record: Sequence[RecordEntry], effective_policy: EffectivePolicy
) -> list[BoundChange]:
    """Follow a bound back from its present value, through the changes that had less than a full quorum.

    A change that did not lead to that value is passed over. It was not made, or somebody else overwrote it.
    """
    small_changes: list[BoundChange] = []
    amount = bound.old_amount
    for entry in record:
        for earlier in reversed(entry.proposal.bounds if entry.ran_at else ()):
            if (earlier.subject, earlier.path, earlier.new_amount) != (bound.subject, bound.path, amount):
                continue
            if _had_full_quorum(entry, effective_policy):
                return small_changes
            small_changes.append(earlier)
            amount = earlier.old_amount
    return small_changes


def _had_full_quorum(entry: RecordEntry, effective_policy: EffectivePolicy) -> bool:
    """Return whether a change had the approvers that it would need today at high risk."""
    if any(decision.night_alert for decision in entry.decisions) or entry.proposal.confined_to:
        return False
    high_risk_proposal = replace(entry.proposal, risk="high", routine=False, undo_quorum=0)
    requirements = get_proposal_approval_requirements(high_risk_proposal, effective_policy)
    has_groups = set(requirements.groups).issubset(entry.need.get_string_list("groups"))
    quorum = entry.need.get_int("quorum") or 0
    others = entry.need.get_int("others") or quorum
    return has_groups and quorum >= requirements.quorum and others >= requirements.others


def _extend_to_farthest_value(
    bound: BoundChange, earlier_changes: Sequence[BoundChange]
) -> BoundChange | None:
    """Return the change from the earlier value that it moves farthest away from, or None if that is the present."""
    starts = [start for start in (bound, *earlier_changes) if start.old_amount]
    if not starts or bound.new_amount is None:
        return None
    is_growth = bound.new_amount > (starts[0].old_amount or 0)
    select_farthest = min if is_growth else max
    farthest = select_farthest(starts, key=lambda start: start.old_amount or 0)
    if farthest is bound:
        return None
    return replace(farthest, after=bound.after, running_count=max(start.running_count for start in starts))


def _exceeds_routine_growth(bound: BoundChange) -> bool:
    return (bound.new_amount or 0) > (bound.old_amount or 0) * MAX_GROWTH_FACTOR

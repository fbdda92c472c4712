"""Adds to a proposal the facts for which the policy asks for fewer people. An offer and its request share this."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import ActionArgs
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.checks import get_proposal_approval_requirements
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy, build_action_scope
from interlock.approvals.gate.rules.ends import EndPlan
from interlock.approvals.gate.rules.exact_undo import add_undo_terms
from interlock.approvals.gate.rules.places import add_place_terms, inherit_place_terms
from interlock.approvals.gate.rules.routine import describe_routine_change
from interlock.approvals.gate.rules.temporary_values import list_revocable_changes
from interlock.approvals.gate.targets import RecordEntry


def add_quorum_terms(
    proposal: Proposal,
    args: ActionArgs,
    end_plan: EndPlan,
    record: Sequence[RecordEntry],
    *,
    context: ActionContext,
    effective_policy: EffectivePolicy,
) -> tuple[Proposal, str]:
    """Return the proposal with those facts, and why its quorum is lower than usual, or ''."""
    originals = end_plan.cancelled_proposals
    record = (*record, *(entry for entry in end_plan.cancelled_record if entry not in record))
    proposal, reason = _add_own_terms(
        proposal, args, end_plan, record, context=context, effective_policy=effective_policy
    )
    if not originals:
        return proposal, reason
    # A change that cancels a return gets no relief that a request to keep that change would lack.
    is_routine = proposal.routine and all(
        original.routine or original.risk != "high" for original in originals
    )
    is_confined = all(
        original.confined_to and set(original.confined_to).issubset(proposal.confined_to)
        for original in originals
    )
    confined_to = proposal.confined_to if is_confined else ()
    return replace(proposal, routine=is_routine, undo_quorum=0, confined_to=confined_to), ""


def _add_own_terms(
    proposal: Proposal,
    args: ActionArgs,
    end_plan: EndPlan,
    record: Sequence[RecordEntry],
    *,
    context: ActionContext,
    effective_policy: EffectivePolicy,
) -> tuple[Proposal, str]:
    if kept := end_plan.kept_proposal:
        return inherit_place_terms(proposal, kept, (*record, *end_plan.kept_record), effective_policy), ""
    if end_plan.has_fixed_quorum:
        return proposal, ""
    preview = end_plan.preview
    reason = ""
    if _would_routine_lower_quorum(proposal, effective_policy):
        reason = describe_routine_change(
            args,
            preview,
            build_action_scope(proposal),
            context,
            list_small_changes=partial(
                list_revocable_changes, record=record, effective_policy=effective_policy
            ),
        )
        proposal = replace(proposal, routine=bool(reason))
    proposal = add_undo_terms(proposal, preview, record, effective_policy)
    if proposal.undo_quorum:
        reason = "it exactly undoes a change of the last 24 hours"
    return add_place_terms(proposal, preview, record, effective_policy, context), reason


def _would_routine_lower_quorum(proposal: Proposal, effective_policy: EffectivePolicy) -> bool:
    usual_requirements = get_proposal_approval_requirements(proposal, effective_policy)
    routine_requirements = get_proposal_approval_requirements(
        replace(proposal, routine=True), effective_policy
    )
    return routine_requirements.quorum < usual_requirements.quorum

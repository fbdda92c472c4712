"""Decides who must still sign a proposal, from its effect, today's people and today's policy.

A vote, a join and the executor all ask this one function. `night_gate` has the one exception for a requester.
"""

from __future__ import annotations

from collections.abc import Sequence

from interlock.approvals.gate.decisions import Decision
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.checks import (
    describe_missing_approvals,
    require_requester_still_authorized,
)
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.rules.remaining_readers import (
    omit_approvals_of_former_readers,
    require_requester_still_reader,
)
from interlock.approvals.gate.store import ChangeRow


def decide_who_must_sign(
    row: ChangeRow, proposal: Proposal, decisions: Sequence[Decision], effective_policy: EffectivePolicy
) -> str | None:
    """Say which approvals are missing now, or return None if the change may run. `decisions` must be verified.

    Raises ProposalInvalid if it was denied, or its requester may no longer ask for it. Raises Unreachable if the
    policy or the directory cannot answer.
    """
    require_requester_still_authorized(proposal, effective_policy)
    require_requester_still_reader(row, effective_policy)
    valid_decisions = omit_approvals_of_former_readers(row, decisions, effective_policy)
    shortfall = describe_missing_approvals(proposal, valid_decisions, effective_policy)
    if shortfall and len(valid_decisions) < len(decisions):
        return f"{shortfall}; the approval of somebody who may no longer read the source does not count"
    return shortfall

"""Says who would have to sign a request that is only offered. It grants nothing.

The offer is judged by the functions that judge the request, on a proposal that is never stored or signed.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from pydantic import JsonValue

from interlock.approvals.client.last_approver import TooFewApprovers, require_enough_approvers
from interlock.approvals.client.remaining_approvers import find_remaining_approvers, iter_eligible_people
from interlock.approvals.contract.model import Preconditions, Target
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.checks import can_sign_alone, get_proposal_approval_requirements
from interlock.approvals.gate.rules.effective_policy import ActionScope, EffectivePolicy
from interlock.core.formats.canonical_json import Digest
from interlock.core.identity import Principal
from interlock.core.text.wording import format_count

UNKNOWN_APPROVALS = "the number of approvals is not known before the request's own preview"


def build_trial_proposal(
    asker_id: str,
    scope: ActionScope,
    target: Target,
    args: Mapping[str, JsonValue],
    *,
    pods: int,
    now: datetime,
) -> Proposal:
    """Return a proposal with only the facts that decide who signs."""
    return Proposal(
        id="", action=scope.action, args=args, target=target, risk=scope.risk, pods=pods, requesters=(asker_id,),
        implied_actions=scope.implied_actions, min_quorum=scope.min_quorum, step_count=scope.step_count,
        source="reckoned", preconditions=Preconditions("", None, Digest("")), diff=Digest(""), automated=False,
        break_glass=False, owned=False, solo=False, policy="", record=0, made_at=now, expires_at=now, nonce="",
        inherited_actions=scope.inherited_actions,
    )  # fmt: skip


def describe_expected_approvals(proposal: Proposal, asker: Principal, policy: EffectivePolicy) -> str:
    """Say how many approvals the request needs, and whether the known people can give them. It names nobody.

    Raises TooFewApprovers if the request would be refused whoever makes it.
    """
    requirements = get_proposal_approval_requirements(proposal, policy)
    if policy.solo or can_sign_alone(asker, proposal, policy):
        return "needs 1 approval, which the asker can give on the approval page"
    text = f"needs {format_count(requirements.quorum, 'approval')}"
    if any(iter_eligible_people([asker], proposal, (), policy)):
        text += ", and the asker can give one of them"
    try:
        require_enough_approvers((), proposal, policy)
    except TooFewApprovers as error:
        if policy.changes.night_rule and requirements.quorum == 1:
            return (
                f"{text}; no other approver is known, so the asker can request it only under the night rule"
            )
        if not error.other_requester_ids:
            raise
        return f"{text}; too few approvers are left if the asker presses, so somebody who cannot approve must press"
    if find_remaining_approvers(proposal, (), policy, lambda _: True).shortage:
        return f"{text}; too few approvers have signed in yet, so it will wait for them"
    return f"{text}; enough approvers are known"

"""Refuses a request that bars an approver whom it needs.

Interlock knows only the people who are listed or have signed in. If they are too few whoever asks, or it knows
only the requester, the request waits for somebody to sign in.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from itertools import islice

from interlock.approvals.client.remaining_approvers import (
    MAX_NAMED_APPROVERS,
    find_remaining_approvers,
)
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.checks import get_proposal_approval_requirements
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy, build_action_scope
from interlock.core.errors import InterlockError
from interlock.core.identity.display_names import DisplayNames
from interlock.core.policy.changes import ApprovalRequirements
from interlock.core.policy.source_access import SourceAccess
from interlock.core.text.wording import format_count


class TooFewApprovers(InterlockError):
    """Nobody could complete the quorum. Each of `other_requester_ids` could make the request instead."""

    def __init__(
        self,
        requirements: ApprovalRequirements,
        other_requester_ids: list[str],
        hint: str = "have another approver sign in, and request it again",
    ) -> None:
        limit = "a requester cannot approve"
        if requirements.requester_seats:
            limit = f"requesters can give only {requirements.requester_seats}"
        cause = f"it needs {format_count(requirements.quorum, 'approval')} and {limit}"
        super().__init__(f"too few approvers would be left, because {cause}", hint=hint)
        self.other_requester_ids = other_requester_ids

    def format_hint(self, names: DisplayNames) -> str | None:
        if not self.other_requester_ids:
            return self.hint
        people = " or ".join(map(names.format_name, self.other_requester_ids))
        return f"{people} can request it instead; or {self.hint}"


def require_enough_approvers(
    sources: Sequence[SourceAccess], proposal: Proposal, policy: EffectivePolicy
) -> None:
    """Raise TooFewApprovers, or Unreachable if the policy cannot decide. Approvers must read the `sources`."""
    if proposal.solo:
        return
    can_read = partial(policy.can_read_sources, stored_rules=sources)

    def has_shortage(*requester_ids: str) -> bool:
        trial_proposal = replace(proposal, requesters=requester_ids)
        return bool(find_remaining_approvers(trial_proposal, (), policy, can_read).shortage)

    if not has_shortage(*proposal.requesters, *proposal.joiners):
        return
    unbarred_proposal = replace(proposal, requesters=(), earlier_authors=())
    all_approvers = find_remaining_approvers(unbarred_proposal, (), policy, can_read)
    if all_approvers.shortage:
        return
    requirements = get_proposal_approval_requirements(proposal, policy)
    if proposal.joiners:
        raise TooFewApprovers(
            requirements,
            [],
            f"an open request ({proposal.id}) asks for the same: approve or deny it on its page",
        )
    scope = build_action_scope(proposal)
    people = () if has_shortage() else filter(can_read, policy.list_known_people())
    candidate_ids = (
        person.id
        for person in people
        if policy.is_allowed(person.id, "request", scope, groups=person.groups)
        and not has_shortage(person.id)
    )
    other_requester_ids = list(islice(candidate_ids, MAX_NAMED_APPROVERS))
    if other_requester_ids or len(all_approvers.known_ids) > 1:
        error = TooFewApprovers(requirements, other_requester_ids)
        sharing_policy = replace(
            policy, changes=policy.changes.model_copy(update={"requester_may_sign": True})
        )
        if not find_remaining_approvers(proposal, (), sharing_policy, can_read).shortage:
            error.hint = f"{error.hint}; with the setting changes.requester_may_sign, a requester signs too"
        raise error

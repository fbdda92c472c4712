"""Finds the known people who can still approve a proposal.

The groups come from sign-ins that the chat service can write, so the result grants nothing. The workflow checks
each decision itself.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from interlock.approvals.policy.checks import get_proposal_approval_requirements
from interlock.approvals.policy.effective_policy import ActionScope, EffectivePolicy, build_action_scope
from interlock.approvals.policy.owners import is_owner
from interlock.approvals.state.proposal import Proposal
from interlock.approvals.state.remaining_approvers import RemainingApprovers
from interlock.core.identity import Principal
from interlock.core.policy.changes import need
from interlock.core.text.wording import format_count

MAX_NAMED_APPROVERS = 5
MAX_CHECKED_PEOPLE = 200
"""Each person may cost a request to the directory."""


def find_remaining_approvers(
    proposal: Proposal,
    voter_ids: Sequence[str],
    effective_policy: EffectivePolicy,
    can_read_change: Callable[[Principal], bool],
) -> RemainingApprovers:
    """Name the first few people who can approve. Raises Unreachable if the policy cannot decide."""
    requirements = get_proposal_approval_requirements(proposal, effective_policy)
    needed_count = requirements.quorum - len(voter_ids)
    missing_groups = set(requirements.groups).difference(*map(effective_policy.get_groups, voter_ids))
    people = effective_policy.list_known_people()
    approver_ids: list[str] = []
    may_have_more = len(people) > MAX_CHECKED_PEOPLE
    for person in _iter_eligible_people(people[:MAX_CHECKED_PEOPLE], proposal, voter_ids, effective_policy):
        if not can_read_change(person):
            continue
        approver_ids.append(person.id)
        missing_groups -= effective_policy.get_groups(person.id)
        if len(approver_ids) > max(MAX_NAMED_APPROVERS, needed_count) and not missing_groups:
            break
    problem = "" if may_have_more else _describe_shortage(needed_count, len(approver_ids), missing_groups)
    shortage = ""
    if problem:
        shortage = f"Too few approvers have signed in yet: {problem}. Have another approver sign in."
    return RemainingApprovers(
        known_ids=tuple(sorted(approver_ids[:MAX_NAMED_APPROVERS])),
        may_have_more=may_have_more or len(approver_ids) > MAX_NAMED_APPROVERS,
        shortage=shortage,
    )


def describe_expected_approvals(scope: ActionScope, asker_id: str, policy: EffectivePolicy, pods: int) -> str:
    """Say how many approvals a request would need, and whether the known people can give them. It names nobody."""
    attributes = policy.build_change_attributes(scope, automated=False, break_glass=False, pods=pods)
    requirements = need(policy.changes, attributes)
    text = f"expected to need {format_count(requirements.quorum, 'approval')}"
    if requirements.quorum > 1 and (policy.changes.one_approver_for_routine or policy.changes.urgent_fixes):
        text += " (a routine edit or an exact undo may need fewer)"
    people = policy.list_known_people()
    if policy.solo or len(people) > MAX_CHECKED_PEOPLE:
        return text
    missing_groups = set(requirements.groups)
    for count, person in enumerate(_iter_approvers(people, scope, [asker_id], policy), start=1):
        missing_groups -= policy.get_groups(person.id)
        if count >= requirements.quorum and not missing_groups:
            return f"{text}; apart from the asker, enough approvers are known"
    return f"{text}; apart from the asker, too few approvers are known, so it may be refused"


def describe_missing_owner(
    proposal: Proposal,
    owner_groups: Sequence[str],
    effective_policy: EffectivePolicy,
    can_read_change: Callable[[Principal], bool],
) -> str:
    """Say so if the change has owners, and no known owner may approve it. Otherwise return ''."""
    people = effective_policy.list_known_people() if owner_groups else ()
    owners = [
        person for person in people[:MAX_CHECKED_PEOPLE] if is_owner(effective_policy, person, owner_groups)
    ]
    eligible_owners = _iter_eligible_people(owners, proposal, (), effective_policy)
    if not owner_groups or len(people) > MAX_CHECKED_PEOPLE or any(map(can_read_change, eligible_owners)):
        return ""
    return "No known owner may approve this, so it goes to the usual approvers."


def _iter_eligible_people(
    people: Sequence[Principal],
    proposal: Proposal,
    voter_ids: Sequence[str],
    effective_policy: EffectivePolicy,
) -> Iterator[Principal]:
    barred_ids = (*proposal.requesters, *proposal.earlier_authors, *voter_ids)
    return _iter_approvers(people, build_action_scope(proposal), barred_ids, effective_policy)


def _iter_approvers(
    people: Sequence[Principal], scope: ActionScope, barred_ids: Sequence[str], policy: EffectivePolicy
) -> Iterator[Principal]:
    """Yield each person once, under however many ids they are known."""
    excluded_ids = policy.collect_linked_ids(*barred_ids)
    for person in people:
        if person.id in excluded_ids:
            continue
        is_allowed = policy.is_allowed(person.id, "decide", scope, groups=person.groups)
        if is_allowed and not policy.lacks_address(person.id):
            excluded_ids |= policy.collect_linked_ids(person.id)
            yield person


def _describe_shortage(needed_count: int, approver_count: int, missing_groups: set[str]) -> str:
    if approver_count < needed_count:
        people = f"only {approver_count}" if approver_count else "nobody"
        approvals = format_count(needed_count, "more approval")
        return f"it needs {approvals}, and Interlock knows {people} who can approve"
    if missing_groups:
        return f"Interlock knows nobody of {', '.join(sorted(missing_groups))} who can approve"
    return ""

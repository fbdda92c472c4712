"""Finds the known people who can still approve a proposal.

The groups come from sign-ins that the chat service can write, so the result grants nothing. The workflow checks
each decision itself.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from interlock.approvals.client.owners import is_owner
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.checks import can_sign_alone, get_proposal_approval_requirements
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy, build_action_scope
from interlock.approvals.record.remaining_approvers import RemainingApprovers
from interlock.core.identity import Principal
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
    requester_ids = effective_policy.collect_linked_ids(*proposal.requesters)
    free_seats = requirements.requester_seats - len(requester_ids.intersection(voter_ids))
    other_voter_ids = set(voter_ids) - requester_ids
    missing_groups = set(requirements.groups).difference(*map(effective_policy.get_groups, other_voter_ids))
    people = effective_policy.list_known_people()
    approver_ids: list[str] = []
    signature_count = 0
    may_have_more = len(people) > MAX_CHECKED_PEOPLE
    for person in iter_eligible_people(people[:MAX_CHECKED_PEOPLE], proposal, voter_ids, effective_policy):
        if not can_read_change(person):
            continue
        approver_ids.append(person.id)
        if can_sign_alone(person, proposal, effective_policy):
            needed_count = 0
            missing_groups.clear()
        elif person.id not in requester_ids:
            signature_count += 1
            missing_groups -= effective_policy.get_groups(person.id)
        elif free_seats > 0:
            signature_count += 1
            free_seats -= 1
        if len(approver_ids) > MAX_NAMED_APPROVERS and signature_count >= needed_count and not missing_groups:
            break
    problem = "" if may_have_more else _describe_shortage(needed_count, signature_count, missing_groups)
    shortage = ""
    if problem:
        shortage = f"Too few approvers have signed in yet: {problem}. Have another approver sign in."
    requesters = [person for person in people if person.id in requester_ids]
    return RemainingApprovers(
        can_requester_sign=any(iter_eligible_people(requesters, proposal, voter_ids, effective_policy)),
        known_ids=tuple(sorted(approver_ids[:MAX_NAMED_APPROVERS])),
        may_have_more=may_have_more or len(approver_ids) > MAX_NAMED_APPROVERS,
        shortage=shortage,
    )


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
    eligible_owners = iter_eligible_people(owners, proposal, (), effective_policy)
    if not owner_groups or len(people) > MAX_CHECKED_PEOPLE or any(map(can_read_change, eligible_owners)):
        return ""
    return "No known owner may approve this, so it goes to the usual approvers."


def iter_eligible_people(
    people: Sequence[Principal], proposal: Proposal, voter_ids: Sequence[str], policy: EffectivePolicy
) -> Iterator[Principal]:
    """Yield each person whose signature would count, once under however many ids they are known."""
    scope = build_action_scope(proposal)
    requester_ids = policy.collect_linked_ids(*proposal.requesters)
    seats = get_proposal_approval_requirements(proposal, policy).requester_seats
    has_free_seat = seats > len(requester_ids.intersection(voter_ids))
    excluded_ids = policy.collect_linked_ids(*proposal.earlier_authors, *voter_ids)
    for person in people:
        if person.id in excluded_ids:
            continue
        has_seat = has_free_seat or person.id not in requester_ids
        is_approver = has_seat and policy.is_allowed(person.id, "decide", scope, groups=person.groups)
        if (is_approver or can_sign_alone(person, proposal, policy)) and not policy.lacks_address(person.id):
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

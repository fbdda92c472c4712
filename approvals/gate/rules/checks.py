"""Checks that a proposal is still valid. The checks run when someone decides on it, and again at execution.

Guarantee: the checks use the current rules, groups and people, never earlier ones. A check that cannot be
answered now lets nothing through, but does not block the change permanently.

An approver must be a known person who signed in recently, uses an allowed channel, and is allowed by the
policy. A person has one vote, under however many linked ids. Requesters fill only the seats that the policy
gives them, which are never all. One person signs alone only in solo mode, in a place that is not production,
or through `night_gate`.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from itertools import product
from typing import Literal

from interlock.approvals.gate.decisions import Approver, Decision, DecisionVerdict
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy, build_action_scope
from interlock.core.authorization import Act
from interlock.core.errors import InterlockError, PolicyDenied, Unauthenticated, Unreachable
from interlock.core.identity import Principal, PrincipalKind
from interlock.core.policy.change_rules import REQUESTER_SWITCHES
from interlock.core.policy.changes import (
    ApprovalRequirements,
    compute_terms_digest,
    frozen,
    need,
    over_cap,
    unmet_requirements,
)
from interlock.core.policy.night_rule import MAX_CLOCK_SKEW

HOUR = timedelta(hours=1)


class ProposalInvalid(InterlockError):
    """The proposal is no longer valid. `event` is the state transition that ends it."""

    def __init__(self, message: str, event: Literal["expire", "revoke", "deny", "stale"]) -> None:
        super().__init__(message, hint="request the change again")
        self.event: Literal["expire", "revoke", "deny", "stale"] = event


class RetryLater(InterlockError):
    """The proposal is valid, but may not run now."""


class NoAnswer(RetryLater):
    """The proposal is valid, but a service that must be checked before execution does not answer."""

    exit_code = Unreachable.exit_code


def require_unexpired_proposal(proposal: Proposal, now: datetime) -> None:
    """Raise `ProposalInvalid` if the proposal has expired."""
    if now >= proposal.expires_at:
        raise ProposalInvalid(f"the proposal expired {proposal.expires_at:%Y-%m-%d %H:%M} UTC", "expire")


def require_valid_proposal(proposal: Proposal, effective_policy: EffectivePolicy, now: datetime) -> None:
    """Raise `ProposalInvalid` if the proposal has expired, or the policy now says something else about it."""
    require_unexpired_proposal(proposal, now)
    if not has_same_terms(proposal, effective_policy):
        raise ProposalInvalid("the policy changed after this was proposed", "revoke")


def has_same_terms(proposal: Proposal, effective_policy: EffectivePolicy) -> bool:
    if proposal.solo != effective_policy.solo:
        return False
    if proposal.policy == effective_policy.version:
        return True
    # A proposal names its requesters, so it outlives the switches that once chose them.
    for values in product((False, True), repeat=len(REQUESTER_SWITCHES)):
        switches = dict(zip(REQUESTER_SWITCHES, values, strict=True))
        changes = effective_policy.changes.model_copy(update=switches)
        if proposal.terms == compute_proposal_terms(proposal, replace(effective_policy, changes=changes)):
            return True
    return False


def compute_proposal_terms(proposal: Proposal, effective_policy: EffectivePolicy) -> str:
    """Return the digest of the rules that apply to the proposal. The people are always checked anew."""
    return compute_terms_digest(
        effective_policy.changes,
        effective_policy.build_attributes_from_proposal(proposal),
        lifetime=proposal.expires_at - proposal.made_at,
        decider_rules=effective_policy.decider_rules,
    )


def require_requester_still_authorized(proposal: Proposal, effective_policy: EffectivePolicy) -> None:
    """Require that the policy still allows the requester to request this change.

    Raises ProposalInvalid if it does not. Raises Unreachable if the policy cannot decide.
    """
    requester, scope = (
        effective_policy.resolve_canonical_id(proposal.requesters[0]),
        build_action_scope(proposal),
    )
    kind: PrincipalKind = "service" if proposal.automated else "person"
    acts: tuple[Act, ...] = ("request", "breakGlass") if proposal.break_glass else ("request",)
    for act in acts:
        if not effective_policy.is_allowed(requester, act, scope, kind=kind):
            raise ProposalInvalid(f"its requester may no longer {act} {proposal.action} there", "revoke")


def describe_missing_approvals(
    proposal: Proposal, decisions: Sequence[Decision], effective_policy: EffectivePolicy
) -> str | None:
    """Return a sentence that says which approvals are still missing, or None if the quorum is met.

    Raises ProposalInvalid if someone denied the proposal, or if a requester or approver cannot be told apart
    from other people. Raises Unreachable if the policy cannot determine who may decide.
    """
    denial = next((decision for decision in decisions if decision.verdict == "deny"), None)
    if denial:
        raise ProposalInvalid(f"it was denied: {denial.reason}", "deny")
    approvers = collect_counted_approvers(proposal, decisions, effective_policy)
    if any(
        can_sign_alone(signer, proposal, effective_policy)
        for signer in _list_signers(decisions if proposal.confined_to else (), effective_policy)
    ):
        return None
    return unmet_requirements(get_proposal_approval_requirements(proposal, effective_policy), approvers)


def can_sign_alone(person: Principal, proposal: Proposal, effective_policy: EffectivePolicy) -> bool:
    """Return whether this person's signature is enough, because the change lies in their place."""
    if not proposal.confined_to or person.id in effective_policy.collect_linked_ids(
        *proposal.earlier_authors
    ):
        return False
    alone_groups = get_proposal_approval_requirements(proposal, effective_policy).alone_groups
    return effective_policy.can_sign_alone(person, build_action_scope(proposal), alone_groups)


def collect_counted_approvers(
    proposal: Proposal, decisions: Sequence[Decision], effective_policy: EffectivePolicy
) -> dict[str, frozenset[str]]:
    """Return the people whose approval counts now, with the groups that they cover. A requester covers none.

    Raises as `describe_missing_approvals` does.
    """
    requester_ids, scope = effective_policy.collect_requester_ids(proposal), build_action_scope(proposal)
    signed_groups_by_approver = {
        signer.id: signer.groups for signer in _list_signers(decisions, effective_policy)
    }
    try:
        effective_policy.require_linkable_ids(
            (*proposal.requesters, *proposal.joiners, *signed_groups_by_approver)
        )
    except PolicyDenied as error:
        raise ProposalInvalid(f"{error.message}: {error.hint}", "revoke") from None
    free_seats = get_proposal_approval_requirements(proposal, effective_policy).requester_seats
    excluded_ids = effective_policy.collect_linked_ids(*proposal.earlier_authors)
    eligible_approvers: dict[str, frozenset[str]] = {}
    for approver_id, signed_groups in sorted(signed_groups_by_approver.items()):
        needs_seat = approver_id in requester_ids and not proposal.solo
        if approver_id in excluded_ids or (needs_seat and not free_seats):
            continue
        if effective_policy.is_allowed(approver_id, "decide", scope, groups=signed_groups):
            free_seats -= needs_seat
            covered_groups = frozenset() if needs_seat else effective_policy.get_groups(approver_id)
            eligible_approvers[approver_id] = covered_groups
            excluded_ids |= effective_policy.collect_linked_ids(approver_id)
    return eligible_approvers


def _list_signers(decisions: Sequence[Decision], effective_policy: EffectivePolicy) -> list[Principal]:
    return [
        Principal(
            effective_policy.resolve_canonical_id(decision.alias or decision.principal),
            groups=_list_remaining_groups(decision, effective_policy),
        )
        for decision in decisions
    ]


def _list_remaining_groups(decision: Decision, effective_policy: EffectivePolicy) -> tuple[str, ...]:
    """A newer sign-in can only take a signed group away, because the chat service records sign-ins too."""
    if not decision.groups:
        return ()
    person_id = effective_policy.resolve_canonical_id(decision.alias or decision.principal)
    newest_groups = effective_policy.update_login_groups(
        person_id, decision.groups, decision.login_at or decision.at
    )
    return tuple(group for group in decision.groups if group in newest_groups)


def get_proposal_approval_requirements(
    proposal: Proposal, effective_policy: EffectivePolicy
) -> ApprovalRequirements:
    """Return the approvals that the proposal requires under the current policy."""
    return need(effective_policy.changes, effective_policy.build_attributes_from_proposal(proposal))


def enforce_freezes_and_caps(
    proposal: Proposal, effective_policy: EffectivePolicy, now: datetime, execution_times: Sequence[datetime]
) -> None:
    """Require that the change may run now.

    Raises RetryLater during a change freeze, or if a cap on changes has been reached.
    """
    attributes = effective_policy.build_attributes_from_proposal(proposal)
    freeze = frozen(effective_policy.changes, attributes, now)
    if freeze:
        until_text = f" until {freeze.until:%Y-%m-%d %H:%M} UTC" if freeze.until else ""
        raise RetryLater(f"{freeze.name} freezes such changes{until_text}")
    cap_violation = over_cap(
        effective_policy.changes, attributes, execution_times if proposal.is_capped else (), now
    )
    if cap_violation:
        raise RetryLater(cap_violation)


def require_authorized_approver(
    approver: Approver,
    proposal: Proposal,
    effective_policy: EffectivePolicy,
    verdict: DecisionVerdict | Literal["settle", "review"],
    now: datetime,
) -> None:
    """Require that a person may give this verdict on the proposal.

    Denying is the safe choice, so it needs no recent login and is accepted over any channel. `settle` means
    stating by hand whether a change with an unknown outcome was applied. `review` follows a use of the night rule.

    Raises PolicyDenied, naming the rule that refuses. Raises Unauthenticated if the login is too old.
    """
    requirements = get_proposal_approval_requirements(proposal, effective_policy)
    require_known_person(approver, effective_policy)
    approver_id = approver.principal.principal.id
    person, scope = approver.principal.principal, build_action_scope(proposal)
    signs_alone = verdict in ("approve", "deny") and can_sign_alone(person, proposal, effective_policy)
    is_requester = approver_id in effective_policy.collect_requester_ids(proposal)
    if verdict == "approve" and is_requester and not effective_policy.solo:
        has_seat = requirements.requester_seats and effective_policy.is_allowed(
            approver_id, "decide", scope, groups=person.groups
        )
        if not (has_seat or signs_alone) or approver.channel == "slack":
            raise PolicyDenied(
                f"{approver_id} asked for this",
                rule="own-request",
                hint="somebody else decides; you may cancel it",
            )
    if verdict == "approve" and approver_id in effective_policy.collect_linked_ids(*proposal.earlier_authors):
        raise PolicyDenied(
            f"{approver_id} requested an equal change within the day before this one",
            rule="earlier-request",
            hint="somebody else approves; you may deny it",
        )
    if not signs_alone:
        effective_policy.require_allowed(person, "decide", scope)
    if verdict == "deny":
        return
    if verdict == "approve":
        effective_policy.require_linkable_ids((approver_id, *proposal.requesters))
    if approver.channel not in requirements.channels:
        raise PolicyDenied(
            f"this is not decided over {approver.channel}, but over {' or '.join(sorted(requirements.channels))}",
            rule=requirements.rule,
        )
    require_recent_login(approver, requirements.login_within, effective_policy, now)


def require_first_vote(
    approver: Approver, decisions: Sequence[Decision], effective_policy: EffectivePolicy
) -> None:
    """Raise PolicyDenied if this person has already decided, under any of their ids."""
    voter_ids = effective_policy.collect_linked_ids(*(decision.principal for decision in decisions))
    if approver.principal.principal.id in voter_ids:
        raise PolicyDenied("you have decided on this already", rule="one-decision-each")


def require_known_person(approver: Approver, effective_policy: EffectivePolicy) -> None:
    """Require that the approver is a person whose identity is known or confirmed by the identity provider.

    Raises PolicyDenied otherwise. In solo mode, any person is accepted.
    """
    identity = approver.principal
    if identity.principal.kind != "person" or not identity.principal.id:
        raise PolicyDenied("only people decide", rule="people-decide")
    if (
        not (identity.known or effective_policy.is_confirmed_by_provider(identity.alias))
        and not effective_policy.solo
    ):
        raise PolicyDenied(
            f"nobody vouches for {identity.alias}", rule="unmapped", hint="add the person to identity.people"
        )


def require_recent_login(
    approver: Approver, max_age: timedelta, effective_policy: EffectivePolicy, now: datetime
) -> None:
    """Require that the approver signed in within `max_age`.

    Raises Unauthenticated if the login is older, is more than `MAX_CLOCK_SKEW` in the future, or is missing
    outside solo mode.
    """
    if approver.login_at is None:
        if effective_policy.solo:
            return
        raise Unauthenticated("this needs a fresh login", hint="sign in again")
    age = now - approver.login_at
    if age > max_age or age < -MAX_CLOCK_SKEW:
        raise Unauthenticated("the login is not fresh enough for this", hint="sign in again")

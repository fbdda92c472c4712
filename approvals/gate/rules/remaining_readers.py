"""Checks that the requester and the approvers of a change may still read its sources.

A later sign-in can only take the right away here, because each person was a reader when they asked or decided.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from interlock.approvals.gate.decisions import Decision
from interlock.approvals.gate.proposal import ChangeRequest, parse_stored_request
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.store import ChangeRow
from interlock.core.errors import BadInput
from interlock.core.identity import Principal, PrincipalKind


def require_requester_still_reader(row: ChangeRow, effective_policy: EffectivePolicy) -> None:
    """Raise ProposalInvalid if the requester has lost a source, and Unreachable if the directory is down."""
    request = _parse_request(row)
    kind: PrincipalKind = "service" if request.automated else "person"
    requester = Principal(request.requester, kind, request.requester_groups, surface=request.surface)
    if label := _find_lost_source(request, requester, row.requested_at, effective_policy):
        raise ProposalInvalid(f"its requester may no longer read {label}", "revoke")


def omit_approvals_of_former_readers(
    row: ChangeRow, decisions: Sequence[Decision], effective_policy: EffectivePolicy
) -> list[Decision]:
    """Return the decisions that still count. Raises Unreachable if the directory is down."""
    request = _parse_request(row)
    valid_decisions = []
    for decision in decisions:
        approver = Principal(decision.principal, groups=decision.groups)
        login_at = decision.login_at or decision.at
        if decision.verdict == "deny" or not _find_lost_source(request, approver, login_at, effective_policy):
            valid_decisions.append(decision)
    return valid_decisions


def _parse_request(row: ChangeRow) -> ChangeRequest:
    try:
        return parse_stored_request(row.request)
    except BadInput as error:
        raise ProposalInvalid(error.message, "revoke") from None


def _find_lost_source(
    request: ChangeRequest, person: Principal, seen_at: datetime, effective_policy: EffectivePolicy
) -> str:
    """Return the label of a source that the person may not read now, or ''."""
    if not request.sources:
        return ""
    person_id = effective_policy.resolve_canonical_id(person.id)
    effective_policy.get_groups(person_id)  # A directory that is down must delay the change, and not end it.
    groups = effective_policy.update_login_groups(person_id, person.groups, seen_at)
    reader = replace(person, id=person_id, groups=groups)
    lost_labels = (
        source.label for source in request.sources if not effective_policy.can_read_sources(reader, [source])
    )
    return next(lost_labels, "")

"""Builds a proposal and its card (the summary that approvers review) from a change request.

The builder reads the target, checks the requester against the policy and the cluster, previews the change and
checks the caps on changes. It stores nothing and changes nothing. A request that fails here is refused before
anyone is asked to decide.
"""

from __future__ import annotations

import json
import secrets
from dataclasses import dataclass, replace
from typing import Any

from interlock.approvals.clusters.access_review import list_required_permissions
from interlock.approvals.clusters.connector import ClusterConnection, ClusterConnector
from interlock.approvals.framework.action import Action
from interlock.approvals.framework.model import ArgsT, Preview
from interlock.approvals.policy.checks import get_proposal_approval_requirements
from interlock.approvals.policy.effective_policy import ActionScope, EffectivePolicy, authorize_change_request
from interlock.approvals.policy.night_gate import judge_night_effect
from interlock.approvals.registry import find_action
from interlock.approvals.review.related_fields import read_related_lines
from interlock.approvals.review.routine import describe_routine_change
from interlock.approvals.state.card import Card, build_approval_card
from interlock.approvals.state.card_restriction import CardRestriction
from interlock.approvals.state.decisions import Signer
from interlock.approvals.state.masked_diff import render_diff_lines
from interlock.approvals.state.proposal import ChangeRequest, Proposal
from interlock.approvals.state.store import ChangeRow, ChangeStore
from interlock.core.clusters.object_diff import escape_invisible_chars
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import encode_canonical_json
from interlock.core.identity import Principal
from interlock.core.policy.changes import Freeze, compute_long_lifetime, frozen, over_cap, owned_allowed
from interlock.core.redaction import Redactor


@dataclass(frozen=True)
class ProposalDraft:
    """A proposal and its approval card."""

    proposal: Proposal
    card: Card
    restriction: CardRestriction | None = None


class ProposalBuilder:
    """Builds proposals from change requests."""

    def __init__(
        self, change_store: ChangeStore, connector: ClusterConnector, signer: Signer, redactor: Redactor
    ) -> None:
        self._change_store = change_store
        self._connector = connector
        self._signer = signer
        self._redactor = redactor

    def build_proposal(
        self, row: ChangeRow, request: ChangeRequest, effective_policy: EffectivePolicy
    ) -> ProposalDraft:
        """Build the proposal and the approval card for a change request.

        Raises the InterlockError of the first check that fails.
        """
        action: Action[Any] = find_action(request.action)
        args = action.resolve_time_args(action.parse_args(request.args), row.requested_at)
        # The executor reads the arguments from canonical JSON. The order of keys can decide the order of a write.
        canonical_args = encode_canonical_json(args.model_dump(mode="json", exclude_unset=True))
        args = action.parse_args(json.loads(canonical_args))
        target, risk = action.resolve_target(args), action.assess_risk(args)
        scope = ActionScope(request.action, risk, target.cluster, target.namespace)
        requester = Principal(
            effective_policy.resolve_canonical_id(request.requester),
            "service" if request.automated else "person",
            surface=request.surface,
        )
        authorize_change_request(effective_policy, requester, scope, break_glass=request.break_glass)
        connection = self._connector.open_connection(target.cluster)
        attributes = effective_policy.build_change_attributes(
            scope, automated=request.automated, break_glass=request.break_glass
        )
        allow_owned = owned_allowed(effective_policy.changes, attributes)
        observed = action.read_current_state(args, connection.context)
        connection.access_reviewer.require_access(
            requester.id,
            sorted(effective_policy.get_groups(requester.id)),
            list_required_permissions(action, args, observed),
        )
        preview = _preview_change(action, args, connection, allow_owned=allow_owned)
        scope = scope.apply_assessment(preview.assessment)
        authorize_change_request(effective_policy, requester, scope, break_glass=request.break_glass)
        pod_count = preview.radius.pod_count
        attributes = effective_policy.build_change_attributes(
            scope, automated=request.automated, break_glass=request.break_glass, pods=pod_count
        )
        now = self._change_store.clock.now()
        if cap_violation := over_cap(effective_policy.changes, attributes, (), now):
            raise PolicyDenied(cap_violation, rule="cap")
        nonce = secrets.token_hex(16)
        proposal = Proposal(
            id=row.id,
            action=request.action,
            args=args.model_dump(mode="json", exclude_unset=True),
            target=target,
            risk=scope.risk,
            implied_actions=scope.implied_actions,
            min_quorum=scope.min_quorum,
            step_count=scope.step_count,
            harms=preview.assessment.list_harm_digests(),
            night_effect=judge_night_effect(preview) if effective_policy.changes.night_rule else "",
            source=preview.source,
            preconditions=preview.preconditions,
            diff=preview.diff.digest,
            writes=tuple(self._signer.compute_write_digest(nonce, write) for write in preview.writes),
            pods=pod_count,
            requesters=(*request.requesters, *request.aliases),
            own_aliases=request.own_aliases,
            automated=request.automated,
            break_glass=request.break_glass,
            owned=bool(preview.owner and preview.owner.reverts),
            solo=effective_policy.solo,
            policy=effective_policy.version,
            record=self._change_store.audit.size(),
            made_at=now,
            expires_at=now,
            nonce=nonce,
        )
        routine_reason = ""
        if _would_routine_lower_quorum(proposal, effective_policy):
            routine_reason = describe_routine_change(args, preview, scope, connection.context)
            proposal = replace(proposal, routine=bool(routine_reason))
        requirements = get_proposal_approval_requirements(proposal, effective_policy)
        lifetime = requirements.max_age
        if action.can_wait_for_days(args):
            lifetime = compute_long_lifetime(effective_policy.changes, attributes)
        proposal = replace(proposal, expires_at=now + lifetime)
        if freeze := frozen(effective_policy.changes, attributes, now):
            preview = replace(preview, warnings=(_describe_freeze(freeze, proposal), *preview.warnings))
        preview = replace(preview, warnings=(*self._list_repeat_warnings(row, request), *preview.warnings))
        card = build_approval_card(action, args, preview, proposal, requirements, self._redactor)
        owner_groups = map(escape_invisible_chars, action.list_owner_groups(args, connection.context))
        card = replace(card, owner_groups=tuple(map(self._redactor.clean_text, owner_groups)))
        if routine_reason:
            card = replace(
                card, quorum=f"{card.quorum}; {_explain_quorum(requirements.quorum, routine_reason)}"
            )
        if preview.versions:
            card = replace(
                card, related=read_related_lines(preview.versions, connection.context, self._redactor)
            )
        return ProposalDraft(proposal, card, self._build_restriction(request, preview, card))

    def _build_restriction(
        self, request: ChangeRequest, preview: Preview, card: Card
    ) -> CardRestriction | None:
        if preview.address_changes:
            return CardRestriction(
                sources=tuple(request.sources), public_diff=card.diff, address_changes=preview.address_changes
            )
        sources = request.restricted_repositories.get(preview.quoted_repository)
        if not sources and request.args.get("seen_target"):
            raise BadInput("both services need the same request.source for this task")
        if not sources or not preview.quoted_lines:
            return None
        public_diff = render_diff_lines(preview.public_diff, self._redactor)
        diff_with_addresses = card.diff
        if request.args.get("seen_target"):
            diff_with_addresses = render_diff_lines(preview.diff, self._redactor.copy_with_pii(["iban"]))
        return CardRestriction(
            sources=tuple(sources),
            public_diff=public_diff,
            diff_with_addresses=() if diff_with_addresses == card.diff else diff_with_addresses,
        )

    def _list_repeat_warnings(self, row: ChangeRow, request: ChangeRequest) -> list[str]:
        """Name the unfinished changes that ask for the same declared request."""
        if not request.args.get("seen_target"):
            return []
        unfinished_rows = self._change_store.list_changes_in_states(
            {"PROPOSED", "APPROVED", "CLAIMED", "OUTCOME_UNKNOWN"}
        )
        return [
            _describe_same_call(other_row)
            for other_row in unfinished_rows
            if (other_row.cluster, other_row.namespace) == (row.cluster, row.namespace)
            and _identify_call(other_row.request.get("args")) == _identify_call(dict(request.args))
        ]


def _describe_same_call(row: ChangeRow) -> str:
    if row.state == "OUTCOME_UNKNOWN":
        return f"{row.id} may already have sent the same call, and was not settled when this was requested"
    return f"{row.id} asks for the same call, and was not finished when this was requested"


def _identify_call(args: object) -> tuple[object, dict[str, str]] | None:
    if not isinstance(args, dict) or not isinstance(parameters := args.get("parameters", {}), dict):
        return None
    return args.get("task"), {name: str(value) for name, value in parameters.items()}


def _would_routine_lower_quorum(proposal: Proposal, effective_policy: EffectivePolicy) -> bool:
    usual_requirements = get_proposal_approval_requirements(proposal, effective_policy)
    routine_requirements = get_proposal_approval_requirements(
        replace(proposal, routine=True), effective_policy
    )
    return routine_requirements.quorum < usual_requirements.quorum


def _explain_quorum(quorum: int, routine_reason: str) -> str:
    approvers = "one approver is" if quorum == 1 else f"{quorum} approvers are"
    return f"{approvers} enough, because {routine_reason}"


def _describe_freeze(freeze: Freeze, proposal: Proposal) -> str:
    if freeze.until and freeze.until < proposal.expires_at:
        return f"it waits until {freeze.until:%Y-%m-%d %H:%M} UTC, because {freeze.name} freezes such changes"
    return f"it will expire without running, because {freeze.name} freezes such changes for longer"


def _preview_change(
    action: Action[ArgsT], args: ArgsT, connection: ClusterConnection, *, allow_owned: bool
) -> Preview:
    if connection.previewer is None:
        return action.preview_offline(args, connection.context, allow_owned=allow_owned)
    return action.preview_with_dry_run(
        args, connection.context, connection.previewer, allow_owned=allow_owned
    )

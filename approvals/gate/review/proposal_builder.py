"""Builds a proposal and its card (the summary that approvers review) from a change request.

The builder reads the target, checks the requester against the policy and the cluster, previews the change and
checks the caps on changes. It stores nothing and changes nothing. A request that fails here is refused before
anyone is asked to decide.
"""

from __future__ import annotations

import json
import secrets
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from functools import partial
from typing import Any

from interlock.approvals.clusters.access_review import SILENCES, Access, list_required_permissions
from interlock.approvals.clusters.actions.end_change import EndArgs
from interlock.approvals.clusters.related_fields import read_related_lines
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.contract.model import ActionArgs, ArgsT, Preview, Target
from interlock.approvals.gate.connector import ClusterConnection, ClusterConnector
from interlock.approvals.gate.decisions import Signer
from interlock.approvals.gate.preview_cache import cache_connection
from interlock.approvals.gate.proposal import ChangeRequest, Proposal
from interlock.approvals.gate.review.earlier_requests import list_earlier_authors
from interlock.approvals.gate.review.keeping import plan_keeping
from interlock.approvals.gate.rules.cancelling import (
    add_cancellations,
    allow_same_values,
    list_cancelled_fields,
)
from interlock.approvals.gate.rules.checks import compute_proposal_terms, get_proposal_approval_requirements
from interlock.approvals.gate.rules.effective_policy import (
    ActionScope,
    EffectivePolicy,
    authorize_change_request,
)
from interlock.approvals.gate.rules.end_order import require_nested_end
from interlock.approvals.gate.rules.ends import (
    EndPlan,
    plan_end,
    preview_among_ends,
    require_possible_end,
)
from interlock.approvals.gate.rules.manifest_resolution import reject_chosen_steps, resolve_manifest_steps
from interlock.approvals.gate.rules.night_gate import judge_night_effect
from interlock.approvals.gate.rules.overtaken_undo import reject_overtaken_undo
from interlock.approvals.gate.rules.quorum_terms import add_quorum_terms
from interlock.approvals.gate.rules.recent_bounds import add_recent_changes
from interlock.approvals.gate.rules.temporary_values import replaces_temporary_value
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.gate.targets import RecordEntry, list_requested_operations, read_recent_record
from interlock.approvals.record.card import Card, build_approval_card
from interlock.approvals.record.card_restriction import CardRestriction, restrict_written_addresses
from interlock.approvals.record.masked_diff import list_card_differences
from interlock.approvals.record.record_lines import add_record_lines
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import MAX_STEPS, ApplyArgs
from interlock.core.clusters.object_diff import escape_invisible_chars
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import encode_canonical_json
from interlock.core.identity import Principal
from interlock.core.policy.changes import Freeze, compute_long_lifetime, frozen, over_cap, owned_allowed
from interlock.core.redaction import Redactor


@dataclass(frozen=True)
class ProposalDraft:
    """A proposal, its approval card, and the other changes of its target."""

    proposal: Proposal
    card: Card
    restriction: CardRestriction | None = None
    record: Sequence[RecordEntry] = ()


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
        args = _parse_canonical_args(action, request, row.requested_at)
        require_possible_end(action, args)
        target, risk = action.resolve_target(args), action.assess_risk(args)
        scope = ActionScope(request.action, risk, target.cluster, target.namespace)
        requester = Principal(
            effective_policy.resolve_canonical_id(request.requester),
            "service" if request.automated else "person",
            surface=request.surface,
        )
        authorize_change_request(effective_policy, requester, scope, break_glass=request.break_glass)
        connection = self._connector.open_connection(target.cluster).apply_switches(effective_policy.changes)
        attributes = effective_policy.build_change_attributes(
            scope, automated=request.automated, break_glass=request.break_glass
        )
        allow_owned = owned_allowed(effective_policy.changes, attributes)
        groups = sorted(effective_policy.get_groups(requester.id))
        args, connection = self._resolve_manifests(request, args, connection, requester.id, groups)
        cancelled_fields = list_cancelled_fields(
            action, args, connection.context, self._change_store, signer=self._signer
        )
        connection = replace(connection, context=allow_same_values(connection.context, cancelled_fields))
        observed = action.read_current_state(args, connection.context)
        args = action.normalize_args(args, connection.context)
        connection.access_reviewer.require_access(
            requester.id, groups, list_required_permissions(action, args, observed)
        )
        preview, deployers = preview_among_ends(
            action,
            args,
            connection.context,
            self._change_store,
            lambda context: _preview_change(
                action, args, replace(connection, context=context), allow_owned=allow_owned
            ),
        )
        reject_overtaken_undo(request, preview, self._change_store)
        audit_size = self._change_store.audit.size()  # The record must show every claim up to here.
        record = read_recent_record(self._change_store, row.id, list_requested_operations(action.name, args))
        preview = add_recent_changes(preview, record, effective_policy)
        end_plan = self._plan_end(row, action, args, preview, connection, deployers)
        end_plan = add_cancellations(end_plan, cancelled_fields, self._change_store)
        preview = end_plan.preview
        scope = scope.apply_assessment(preview.assessment)
        authorize_change_request(effective_policy, requester, scope, break_glass=request.break_glass)
        attributes = effective_policy.build_change_attributes(
            scope, automated=request.automated, break_glass=request.break_glass, pods=end_plan.pod_count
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
            inherited_actions=scope.inherited_actions,
            min_quorum=scope.min_quorum,
            step_count=scope.step_count,
            harms=preview.assessment.list_harm_digests(),
            night_effect=judge_night_effect(preview) if effective_policy.changes.night_rule else "",
            source=preview.source,
            preconditions=preview.preconditions,
            diff=preview.diff.digest,
            writes=tuple(self._signer.compute_write_digest(nonce, write) for write in preview.writes),
            other_targets=preview.other_targets,
            bounds=preview.bounds,
            replaces_temporary=replaces_temporary_value(preview, self._change_store, target.cluster),
            pods=attributes.pods,
            requesters=(*request.requesters, *request.aliases),
            own_aliases=request.own_aliases,
            automated=request.automated,
            break_glass=request.break_glass,
            owned=bool(preview.owner and preview.owner.reverts),
            solo=effective_policy.solo,
            policy=effective_policy.version,
            record=audit_size,
            made_at=now,
            expires_at=now,
            nonce=nonce,
        )
        proposal, quorum_reason = add_quorum_terms(
            end_plan.add_terms(proposal),
            args,
            end_plan,
            record,
            context=connection.context,
            effective_policy=effective_policy,
        )
        requirements = get_proposal_approval_requirements(proposal, effective_policy)
        lifetime = (
            compute_long_lifetime(effective_policy.changes, attributes)
            if action.can_wait_for_days(args)
            else requirements.max_age
        )
        proposal = replace(
            proposal,
            expires_at=_limit_expiry_to_end(now + lifetime, proposal),
            earlier_authors=list_earlier_authors(self._change_store, request, proposal),
        )
        proposal = replace(proposal, terms=compute_proposal_terms(proposal, effective_policy))
        if freeze := frozen(effective_policy.changes, attributes, now):
            preview = replace(preview, warnings=(_describe_freeze(freeze, proposal), *preview.warnings))
        preview = add_record_lines(preview, record)
        card = build_approval_card(action, args, preview, proposal, requirements, self._redactor)
        card = self._add_readers(card, action, args, observed, connection)
        card = end_plan.add_card_lines(card, self._redactor)
        if quorum_reason:
            card = replace(
                card, quorum=f"{card.quorum}; {_explain_quorum(requirements.quorum, quorum_reason)}"
            )
        if 0 < len(preview.versions) <= MAX_STEPS:  # Beside many objects, a few such lines would mislead.
            card = replace(
                card, related=read_related_lines(preview.versions, connection.context, self._redactor)
            )
        restriction = self._build_restriction(request, preview, card) or restrict_written_addresses(
            card, args, preview, connection.context.edits, self._redactor
        )
        return ProposalDraft(proposal, card, restriction, record)

    def _resolve_manifests(
        self,
        request: ChangeRequest,
        args: ActionArgs,
        connection: ClusterConnection,
        requester_id: str,
        groups: Sequence[str],
    ) -> tuple[ActionArgs, ClusterConnection]:
        """Return an apply's arguments with its steps, and the connection for its many checks. Others stay as they are."""
        if not isinstance(args, ApplyArgs):
            return args, connection
        reject_chosen_steps(request, args, self._change_store)
        connection = cache_connection(connection)
        resolved_args = resolve_manifest_steps(
            find_action(request.action),
            args,
            connection.context,
            self._change_store,
            signer=self._signer,
            previewer=connection.previewer,
            require_access=partial(connection.access_reviewer.require_access, requester_id, groups),
        )
        return resolved_args, connection

    def _add_readers(
        self,
        card: Card,
        action: Action[Any],
        args: ActionArgs,
        observed: ObservedState,
        connection: ClusterConnection,
    ) -> Card:
        """Return the card with the target's owners, and with the namespaces whose silences it ends."""
        owner_groups = map(escape_invisible_chars, action.list_owner_groups(args, connection.context))
        return replace(
            card,
            owner_groups=tuple(map(self._redactor.clean_text, owner_groups)),
            ended_namespaces=_list_ended_namespaces(list_required_permissions(action, args, observed)),
        )

    def _plan_end(
        self,
        row: ChangeRow,
        action: Action[Any],
        args: ActionArgs,
        preview: Preview,
        connection: ClusterConnection,
        deployers: tuple[Target, ...],
    ) -> EndPlan:
        if isinstance(args, EndArgs):
            end_plan = plan_keeping(row, args, preview, change_store=self._change_store, signer=self._signer)
        else:
            end_plan = plan_end(action, args, preview, connection.context, deployers)
        if end_plan.end:
            require_nested_end(self._change_store, args.cluster, end_plan.end)
        return end_plan

    def _build_restriction(
        self, request: ChangeRequest, preview: Preview, card: Card
    ) -> CardRestriction | None:
        if preview.address_changes:
            return CardRestriction(
                sources=tuple(request.sources),
                public_differences=card.differences,
                address_changes=preview.address_changes,
            )
        sources = request.restricted_repositories.get(preview.quoted_repository)
        if not sources and request.args.get("seen_target"):
            raise BadInput("both services need the same request.source for this task")
        if not sources or not preview.quoted_lines:
            return None
        with_addresses = card.differences
        if request.args.get("seen_target"):
            with_addresses = list_card_differences(preview.diff, self._redactor.copy_with_pii(["iban"]))
        return CardRestriction(
            sources=tuple(sources),
            public_differences=list_card_differences(preview.public_diff, self._redactor),
            differences_with_addresses=() if with_addresses == card.differences else with_addresses,
        )


def _parse_canonical_args(action: Action[ArgsT], request: ChangeRequest, requested_at: datetime) -> ArgsT:
    """The executor reads the arguments from canonical JSON. The order of keys can decide the order of a write."""
    args = action.resolve_time_args(action.parse_args(request.args), requested_at)
    canonical_args = encode_canonical_json(args.model_dump(mode="json", exclude_unset=True))
    return action.parse_args(json.loads(canonical_args))


def _limit_expiry_to_end(expires_at: datetime, proposal: Proposal) -> datetime:
    """A duration counts from the run, so only an end at a fixed time limits the wait."""
    if proposal.end and not proposal.end.seconds:
        return min(expires_at, proposal.end.at)
    return expires_at


def _list_ended_namespaces(permissions: Sequence[Access]) -> tuple[str, ...]:
    return tuple(
        access.namespace for access in permissions if (access.verb, access.kind) == ("delete", SILENCES)
    )


def _explain_quorum(quorum: int, quorum_reason: str) -> str:
    approvers = "one approver is" if quorum == 1 else f"{quorum} approvers are"
    return f"{approvers} enough, because {quorum_reason}"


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

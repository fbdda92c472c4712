"""Joins a request to an equal open proposal, so that people decide once and the change runs once.

Threat: a person asks for a change, and approves a colleague's request for the same.
Mechanism: whoever joins is added to the requesters on the sealed card, and the quorum is counted again.
Guarantee: the proposal, its digest, its expiry and the other votes stay. A join never lets a change run sooner.
The card keeps the first reason. The joining request ends as REVOKED, and its id leads to the shared change. Requests
stay apart if the target has changed, only one is automated or an emergency, the requester may not read the change, or
the change has started or was approved alone. Helm rollbacks never join, because each is bound to its own time.

If two equal requests stay apart, the one that runs second ends as STALE. A task or a CronJob's run is
repeated only if the earlier one had started before the request. A shared change ends for all if its first
requester may no longer ask for it.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from pydantic import JsonValue

from interlock.approvals.client.last_approver import require_enough_approvers
from interlock.approvals.gate.decisions import SEAL_FIELD, Signer
from interlock.approvals.gate.proposal import ChangeRequest, Proposal, parse_stored_request
from interlock.approvals.gate.review.earlier_requests import INCIDENTAL_ARGS
from interlock.approvals.gate.review.night_approval import remove_night_offer
from interlock.approvals.gate.rules.checks import (
    ProposalInvalid,
    get_proposal_approval_requirements,
    require_valid_proposal,
)
from interlock.approvals.gate.rules.decision import decide_who_must_sign
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy, build_action_scope
from interlock.approvals.gate.rules.night_gate import is_only_requester
from interlock.approvals.gate.store import WITHDRAW_EVENT, ChangeRow, ChangeStore, ChangeTransaction
from interlock.approvals.gate.targets import RecordEntry
from interlock.approvals.registry import find_action
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.json_view import JsonView

_JOINABLE_STATES = ("PROPOSED", "APPROVED")


@dataclass(frozen=True)
class JoiningRequest:
    """A request that has passed all its own checks, and the proposal that it would get alone."""

    request: ChangeRequest
    proposal: Proposal
    effective_policy: EffectivePolicy

    def join_equal_proposal(
        self, record: Sequence[RecordEntry], change_store: ChangeStore, signer: Signer
    ) -> bool:
        """Join the oldest equal proposal of the target's record. Return whether there was one.

        Raises TransitionNotAllowed if the request is no longer open, and TooFewApprovers if the proposal
        needs this requester's approval.
        """
        for entry in reversed(record):
            if entry.state not in _JOINABLE_STATES or not self._has_same_effect(entry.proposal):
                continue
            # A proposal that can no longer run must not take the new request with it.
            with (
                suppress(PolicyDenied, ProposalInvalid, BadInput),
                change_store.open_transaction(entry.proposal.id) as transaction,
            ):
                if self._can_join(transaction):
                    require_valid_proposal(entry.proposal, self.effective_policy, change_store.clock.now())
                    self._join_proposal(transaction, signer)
                    return True
        return False

    def _has_same_effect(self, other: Proposal) -> bool:
        if _list_rated_facts(other) != _list_rated_facts(self.proposal):
            return False
        grown_proposal = replace(other, pods=max(other.pods, self.proposal.pods))
        signed_requirements = get_proposal_approval_requirements(other, self.effective_policy)
        if get_proposal_approval_requirements(grown_proposal, self.effective_policy) != signed_requirements:
            return False
        if self.proposal.args.get("seen_target"):  # The Job of each declared request is its own.
            return _get_seen_state(other) == _get_seen_state(self.proposal)
        if other.args == self.proposal.args and other.diff != self.proposal.diff:
            return False
        return not other.preconditions.list_changed_fields(self.proposal.preconditions)

    def _can_join(self, transaction: ChangeTransaction) -> bool:
        row = transaction.row
        if row.state not in _JOINABLE_STATES or transaction.has_event(WITHDRAW_EVENT):
            return False
        # A person who may not read the change must not see who else asked for it, and why.
        if self.request.hides_details or parse_stored_request(row.request).sources != self.request.sources:
            return False
        return _dump_arguments(row, self.request.args) == _dump_arguments(
            row, parse_stored_request(row.request).args
        )

    def _join_proposal(self, transaction: ChangeTransaction, signer: Signer) -> None:
        row = transaction.row
        signer.verify_card_seal(row.id, row.digest, row.card)
        decisions = signer.verify_all_decisions(transaction.list_decisions(), row.id, row.digest)
        proposal = self._add_requesters(row.load_proposal())
        first_id = self.effective_policy.resolve_canonical_id(proposal.requesters[0])
        is_shared = not is_only_requester(first_id, proposal, self.effective_policy)
        is_approved_alone = any(decision.night_alert for decision in decisions)
        if is_approved_alone and is_shared:
            raise PolicyDenied("the night rule allows only one requester", rule="night-rule")
        if is_shared:
            require_enough_approvers(self.request.sources, proposal, self.effective_policy)
        shortfall = decide_who_must_sign(row, proposal, decisions, self.effective_policy)
        own_transaction = transaction.include_change(self.proposal.id)
        if own_transaction.has_event(WITHDRAW_EVENT):
            raise PolicyDenied("its requester withdrew it", rule="withdrawn")
        own_transaction.end_as_joined(row, self.request)
        card = {name: value for name, value in (row.card or {}).items() if name != SEAL_FIELD}
        card["requesters"] = [*proposal.requesters, *proposal.joiners]
        if is_shared:
            card = remove_night_offer(card)
        transaction.update_columns(
            card=signer.seal_card(row.id, row.digest, card),
            request=self._extend_request(row, own_transaction.row).to_json(),
        )
        transaction.record_event(
            "join",
            actor=self.request.requester,
            note=f"{self.proposal.id} asks for the same, and its requesters joined this change",
            audit_fields={"request": self.proposal.id, "requesters": [*self.proposal.requesters]},
        )
        if shortfall and row.state == "APPROVED" and not is_approved_alone:
            transaction.apply_transition("reopen", actor=self.request.requester, note=shortfall)
        elif shortfall and decisions and row.state == "PROPOSED":
            transaction.update_note(shortfall)

    def _add_requesters(self, proposal: Proposal) -> Proposal:
        known_ids = {*proposal.requesters, *proposal.joiners}
        if self.request.requester == proposal.requesters[0]:
            # An unlisted id cannot approve, and the night rule would take it for a second person.
            is_listed = self.effective_policy.is_known_person
            known_ids.update(alias for alias in self.request.own_aliases if not is_listed(alias))
        new_ids = [person_id for person_id in self.proposal.requesters if person_id not in known_ids]
        return replace(proposal, joiners=(*proposal.joiners, *new_ids))

    def _extend_request(self, row: ChangeRow, own_row: ChangeRow) -> ChangeRequest:
        request = parse_stored_request(row.request)
        conversations = dict(request.joined_conversations)
        if own_row.conversation not in ("", row.conversation):
            conversations.setdefault(own_row.conversation, own_row.id)
        requester_ids = dict.fromkeys((*request.requesters, *self.request.requesters))
        _, *co_author_ids = dict.fromkeys((*request.authors, *self.request.authors))
        return replace(
            request,
            requesters=tuple(requester_ids),
            co_authors=tuple(co_author_ids),
            joined_conversations=conversations,
        )


def _list_rated_facts(proposal: Proposal) -> list[object]:
    return [
        build_action_scope(proposal),
        proposal.harms,
        proposal.cancels,
        proposal.source,
        proposal.automated,
        proposal.break_glass,
    ]


def _get_seen_state(proposal: Proposal) -> list[JsonValue]:
    seen_target = JsonView(proposal.args).get_child("seen_target")
    return [seen_target.get_value("declaration"), seen_target.get_value("fields")]


def _dump_arguments(row: ChangeRow, raw_args: Mapping[str, JsonValue]) -> Mapping[str, JsonValue]:
    """Return the arguments as if they were given at the time of the row's request. A task's are in its target."""
    action = find_action(parse_stored_request(row.request).action)
    args = action.resolve_time_args(action.parse_args(raw_args), row.requested_at)
    arguments: dict[str, JsonValue] = args.model_dump(mode="json", exclude=INCIDENTAL_ARGS)
    return arguments

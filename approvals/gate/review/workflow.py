"""The approval workflow.

It previews change requests, records decisions and closes changes that are no longer valid. It changes no
external system.

Threat: someone approves who may not, or approves something other than what they saw. Mechanism: the approver
must be a known person with a recent login over an allowed channel. A requester signs only where the policy
says so. They must be allowed by the current policy to read it and to decide, and must give the digest that they were shown.
Each decision is signed.
Guarantee: a change becomes APPROVED in the transaction of the decision that completes the quorum. That state
alone authorizes nothing, because the executor checks everything again.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from typing import Any, Literal

from pydantic import JsonValue

from interlock.approvals.client.change_client import check_reason_length, halt_changes_with_reason
from interlock.approvals.client.change_readers import require_change_reader, select_change_view
from interlock.approvals.client.last_approver import TooFewApprovers, require_enough_approvers
from interlock.approvals.client.leaving import can_only_leave
from interlock.approvals.clusters.actions.end_change import END_ACTION, reject_cancelled_return
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.errors import ApiStatusError, NotSent, Stale
from interlock.approvals.contract.model import Risk
from interlock.approvals.gate.connector import ClusterConnector
from interlock.approvals.gate.decisions import Approver, Decision, DecisionVerdict, Signer
from interlock.approvals.gate.proposal import (
    ChangeRequest,
    Proposal,
    parse_and_verify_proposal,
    parse_stored_request,
)
from interlock.approvals.gate.review.closing import (
    SYSTEM_ACTOR,
    close_invalid_changes,
    revoke_open_changes_if_halted,
    revoke_replaced_proposals,
)
from interlock.approvals.gate.review.end_schedule import EndSchedule
from interlock.approvals.gate.review.joining import JoiningRequest
from interlock.approvals.gate.review.night_approval import (
    add_night_offer,
    record_night_approval,
    record_night_review,
    record_overdue_reviews,
)
from interlock.approvals.gate.review.proposal_builder import ProposalBuilder
from interlock.approvals.gate.review.returns import ReturnBuilder
from interlock.approvals.gate.review.settling import can_be_settled, record_settlement
from interlock.approvals.gate.rules.checks import (
    ProposalInvalid,
    can_sign_alone,
    require_authorized_approver,
    require_first_vote,
    require_known_person,
    require_recent_login,
    require_requester_still_authorized,
    require_valid_proposal,
)
from interlock.approvals.gate.rules.decision import decide_who_must_sign
from interlock.approvals.gate.rules.effective_policy import ActionScope, EffectivePolicy, PolicyLoader
from interlock.approvals.gate.rules.night_gate import NightGate, find_night_attempt
from interlock.approvals.gate.rules.remaining_readers import (
    require_requester_still_reader,
)
from interlock.approvals.gate.states import Event, TransitionNotAllowed
from interlock.approvals.gate.store import ChangeRow, ChangeStore, ChangeTransaction
from interlock.approvals.record.card_restriction import RESTRICTION_FIELD, require_visible_addresses
from interlock.approvals.record.changes import Change
from interlock.approvals.record.night_approvals import NightReview, ReviewVerdict
from interlock.approvals.record.outcome import CAUSE_FIELD
from interlock.approvals.record.reader import ChangeReader
from interlock.approvals.record.withdrawals import record_leaving
from interlock.approvals.registry import find_action
from interlock.core.clock import format_stored_time
from interlock.core.errors import (
    BadInput,
    Forbidden,
    InterlockError,
    NotFound,
    NotServed,
    PolicyDenied,
)
from interlock.core.identity import Principal
from interlock.core.identity.display_names import load_display_names
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.policy.halt import HALT_RULE
from interlock.core.policy.night_rule import FiringAlert
from interlock.core.redaction import Redactor

MAX_RESUME_LOGIN_AGE = timedelta(minutes=5)
_REFUSAL_ERRORS = (BadInput, PolicyDenied, NotSent, ApiStatusError, Stale, NotFound, NotServed, Forbidden)


class ApprovalWorkflow:
    """Turns change requests into proposals and records the decisions on them."""

    def __init__(
        self,
        change_store: ChangeStore,
        reader: ChangeReader,
        load_policy: PolicyLoader,
        connector: ClusterConnector,
        signer: Signer,
        redactor: Redactor,
        *,
        on_approved: Callable[[], None] = lambda: None,
    ) -> None:
        """Set up the workflow without reading anything.

        `change_store` stores the changes, and `reader` loads them for display. `load_policy` returns the
        current policy. `connector` opens the clusters. `signer` has the signing key of the approvals service.
        `redactor` redacts the content of cards. `on_approved` is called whenever a change becomes ready for
        execution.
        """
        self._change_store = change_store
        self._reader = reader
        self._load_policy = load_policy
        self._proposal_builder = ProposalBuilder(change_store, connector, signer, redactor)
        self._return_builder = ReturnBuilder(change_store, connector, signer, redactor)
        self.end_schedule = EndSchedule(change_store, connector, signer, redactor)
        self._night_gate = NightGate(change_store, connector)
        self._signer = signer
        self._redactor = redactor
        self._on_approved = on_approved

    def create_proposal(self, id: str) -> Change:
        """Preview a request and turn it into a proposal, or refuse it. Either result goes into the audit log.

        If an equal proposal is open, the request joins it, and that change is returned.
        If changes are halted, a request that passes the preview is revoked instead.

        Raises TransitionNotAllowed if the change is not an open request. Raises Unreachable if the cluster
        does not answer; the request then stays open and can be retried.
        """
        row = self._change_store.read_row(id)
        if row.state != "REQUESTED":
            raise TransitionNotAllowed(row.state, "propose")
        try:
            request = parse_stored_request(row.request)
            effective_policy = self._load_policy()
            if request.action == END_ACTION:
                self._return_builder.approve_return(row, request, effective_policy)
                self._on_approved()
                return self._reader.get_redacted_change(id)
            draft = self._proposal_builder.build_proposal(row, request, effective_policy)
            effective_policy.require_linkable_ids(draft.proposal.requesters)
        except _REFUSAL_ERRORS as error:
            self._record_refusal(id, error)
            return self._reader.get_redacted_change(id)
        joining_request = JoiningRequest(request, draft.proposal, effective_policy)
        try:
            if joining_request.join_equal_proposal(draft.record, self._change_store, self._signer):
                revoke_replaced_proposals(self._change_store, draft.proposal)
                return self._reader.get_redacted_change(id)
            card = add_night_offer(draft.card, draft.proposal, effective_policy, self._night_gate)
            if not card.need.get("night_rule"):
                require_enough_approvers(request.sources, draft.proposal, effective_policy)
        except TooFewApprovers as error:
            error.hint = error.format_hint(load_display_names(self._change_store.store))
            self._record_refusal(id, error)
            return self._reader.get_redacted_change(id)
        stored_card = card.to_stored_json()
        if draft.restriction:
            stored_card[RESTRICTION_FIELD] = draft.restriction.model_dump(mode="json", exclude_defaults=True)
            card = draft.restriction.hide_lines(card)
        # Whoever continues the conversation gets this message, and may not be a reader of the repository or silence.
        is_restricted = request.sources or card.ended_namespaces
        message = f"{card.title}: needs {card.quorum}" if is_restricted else card.render_text()
        with self._change_store.open_transaction(id) as transaction:
            if transaction.read_halt_reason():
                transaction.apply_transition(
                    "revoke",
                    actor=SYSTEM_ACTOR,
                    note=f"changes are halted: {transaction.read_halt_reason()}",
                    outcome={CAUSE_FIELD: "halted"},
                )
            else:
                transaction.apply_transition(
                    "propose",
                    actor=SYSTEM_ACTOR,
                    message=message,
                    audit_fields=self._build_proposal_audit_details(draft.proposal),
                    digest=draft.proposal.digest,
                    proposal=draft.proposal.to_canonical_json(),
                    card=self._signer.seal_card(id, draft.proposal.digest, stored_card),
                    expires_at=format_stored_time(draft.proposal.expires_at),
                )
        revoke_replaced_proposals(self._change_store, draft.proposal)
        return self._reader.get_redacted_change(id)

    def submit_decision(
        self, approver: Approver, id: str, digest: str, verdict: DecisionVerdict, reason: str
    ) -> Change:
        """Record one person's decision on a change, and return the change.

        `approver` is the person and their login. `digest` is the full digest of the proposal that they were
        shown. `verdict` is approve or deny; one denial ends the change. `reason` is the person's own
        explanation.

        Raises Unauthenticated if the login is too old. Raises PolicyDenied if this person may not decide on
        the change or has already decided, if `digest` is not the proposal's, if changes are halted, or if the
        proposal is no longer valid. Raises TransitionNotAllowed if the change is not waiting for a decision;
        an approved change can still be denied.
        """
        redacted_reason = self._redactor.clean_text(check_reason_length(reason))
        effective_policy, now, invalid_reason = self._load_policy(), self._change_store.clock.now(), ""
        id = self._follow_join(id)
        # Check before locking the row. The check may query a directory, and other people should not wait for
        # that.
        alerts = self._require_decision_allowed(approver, id, digest, verdict, effective_policy)
        with self._change_store.open_transaction(id) as transaction:
            self._signer.verify_card_seal(id, transaction.row.digest, transaction.row.card)
            proposal = _require_proposal_open_for_voting(
                transaction.row, digest, transaction.read_halt_reason()
            )
            try:
                require_valid_proposal(proposal, effective_policy, now)
                self._store_decision_and_update_state(
                    transaction, approver, proposal, verdict, redacted_reason, effective_policy, alerts=alerts
                )
            except ProposalInvalid as invalid:
                transaction.apply_transition(invalid.event, actor=SYSTEM_ACTOR, note=invalid.message)
                invalid_reason = invalid.message
        if invalid_reason:
            raise PolicyDenied(invalid_reason, rule="void", hint="request the change again")
        change = self._reader.get_redacted_change(id)
        if change.state == "APPROVED":
            self._on_approved()
        return self._select_view(effective_policy, approver.principal.principal, change)

    def find_approval_blocker(self, approver: Approver, id: str) -> InterlockError | None:
        """Return the error that would reject this person's approval of the change now, or None.

        The age of the login is checked last. Nothing is stored.
        """
        row, signed_decisions = self._change_store.follow_join(id)
        effective_policy, now = self._load_policy(), self._change_store.clock.now()
        try:
            if row.state != "PROPOSED":
                raise TransitionNotAllowed(row.state, "vote")
            if halt_reason := self._change_store.read_halt_reason():
                raise PolicyDenied(f"changes are halted: {halt_reason}", rule=HALT_RULE)
            self._signer.verify_card_seal(id, row.digest, row.card)
            proposal = row.load_proposal()
            require_valid_proposal(proposal, effective_policy, now)
            decisions = self._signer.verify_all_decisions(signed_decisions, row.id, row.digest)
            if not _has_regained_quorum(approver, row, decisions, effective_policy):
                require_first_vote(approver, decisions, effective_policy)
            require_change_reader(effective_policy, approver.principal.principal, row)
            require_visible_addresses(row.card, approver.channel)
            self._require_verdict_allowed(approver, proposal, effective_policy, "approve")
        except InterlockError as error:
            return error
        return None

    def require_permission_to_answer(
        self, approver: Approver, id: str, verdict: Literal["deny", "settle", "review"]
    ) -> None:
        """Raise the error that this person would get for who they are. Nothing is stored."""
        row = self._change_store.read_row(id)
        now = self._change_store.clock.now()
        require_authorized_approver(approver, row.load_proposal(), self._load_policy(), verdict, now)

    def revoke_change(self, revoker: ResolvedPrincipal, id: str, reason: str) -> Change:
        """Cancel a change on behalf of one of its requesters or of someone who may decide on it.

        A person who joined an open change only leaves it. A running multi-step change, such as a drain, stops
        between two steps.

        Raises PolicyDenied if the person may not cancel the change. Raises TransitionNotAllowed if the change
        has already ended.
        """
        effective_policy = self._load_policy()
        redacted_reason = self._redactor.clean_text(check_reason_length(reason))
        row, _ = self._change_store.follow_join(id)
        self.require_permission_to_revoke(revoker, row.id)
        if can_only_leave(self._change_store, row, revoker.principal.id, effective_policy):
            record_leaving(self._change_store, row.id, actor=revoker.principal.id, note=redacted_reason)
            return self._select_view(
                effective_policy, revoker.principal, self._reader.get_redacted_change(id)
            )
        with self._change_store.open_transaction(row.id) as transaction:
            if transaction.row.state == "CLAIMED" and transaction.row.plan is not None:
                transaction.update_columns(cancelled_by=revoker.principal.id)
                transaction.append_audit_record(
                    "change.cancel",
                    {"change": transaction.row.id, "by": revoker.principal.id, "reason": redacted_reason},
                )
            else:
                transaction.apply_transition(
                    "revoke",
                    actor=revoker.principal.id,
                    note=f"revoked: {redacted_reason}" if redacted_reason else "revoked",
                    cancelled_by=revoker.principal.id,
                )
        change = self._reader.get_redacted_change(id)
        return self._select_view(effective_policy, revoker.principal, change)

    def resolve_outcome_manually(self, approver: Approver, id: str, *, applied: bool, reason: str) -> Change:
        """Record a person's statement of whether a change is in effect, after an unknown outcome or a missed return.

        Raises PolicyDenied if this person may not decide on the change. Raises TransitionNotAllowed if there
        is nothing to settle.
        """
        effective_policy = self._load_policy()
        redacted_reason = self._redactor.clean_text(check_reason_length(reason))
        with self._change_store.open_transaction(self._follow_join(id)) as transaction:
            event: Event = "succeed" if applied else "fail"
            if not can_be_settled(transaction.row):
                raise TransitionNotAllowed(transaction.row.state, event)
            proposal = parse_and_verify_proposal(transaction.row.proposal, transaction.row.digest)
            require_authorized_approver(
                approver, proposal, effective_policy, "settle", self._change_store.clock.now()
            )
            require_change_reader(effective_policy, approver.principal.principal, transaction.row)
            settler_id = approver.principal.principal.id
            record_settlement(transaction, settler_id, is_applied=applied, reason=redacted_reason)
        change = self._reader.get_redacted_change(id)
        return self._select_view(effective_policy, approver.principal.principal, change)

    def review_night_approval(
        self, reviewer: Approver, id: str, verdict: ReviewVerdict, reason: str
    ) -> Change:
        """Record another person's review of a change that its requester approved alone.

        Raises BadInput if no review is due or no reason is given. Raises PolicyDenied if this person may not
        review it, and Unauthenticated if the login is too old.
        """
        effective_policy = self._load_policy()
        redacted_reason = self._redactor.clean_text(check_reason_length(reason))
        if not redacted_reason:
            raise BadInput("say why: the reason is written to the audit log with your review")
        principal = reviewer.principal.principal
        review = NightReview(
            principal=principal.id, verdict=verdict, reason=redacted_reason, at=self._change_store.clock.now()
        )
        with self._change_store.open_transaction(self._follow_join(id)) as transaction:
            record_night_review(transaction, reviewer, review, effective_policy)
        return self._select_view(effective_policy, principal, self._reader.get_redacted_change(id))

    def report_overdue_reviews(self) -> None:
        """Tell the team of each review that has become overdue."""
        record_overdue_reviews(self._change_store, SYSTEM_ACTOR)

    def halt_all_changes(self, principal: Principal, reason: str) -> int:
        """Stop all execution and revoke every open change. Return the number of revoked changes.

        Raises BadInput if no reason is given.
        """
        halt_changes_with_reason(self._change_store, self._redactor, principal, reason)
        return revoke_open_changes_if_halted(self._change_store)

    def lift_halt(self, approver: Approver, reason: str) -> None:
        """Allow changes again after a halt. Changes that the halt revoked stay revoked.

        Raises PolicyDenied if this person may not decide on high-risk changes, or if changes were halted
        again meanwhile. Raises Unauthenticated if the login is older than `MAX_RESUME_LOGIN_AGE`.
        """
        latest_halt = self._change_store.read_latest_halt_id()
        self.require_permission_to_resume(approver)
        revoke_open_changes_if_halted(self._change_store)
        redacted_reason = self._redactor.clean_text(check_reason_length(reason))
        self._change_store.lift_halts(
            redacted_reason, actor=approver.principal.principal.id, last_halt_id=latest_halt
        )
        if new_halt_reason := self._change_store.read_halt_reason():
            raise PolicyDenied(f"changes were halted again meanwhile: {new_halt_reason}", rule=HALT_RULE)

    def require_permission_to_resume(self, approver: Approver) -> None:
        """Raise as `lift_halt` does. The age of the login is checked last."""
        effective_policy = self._load_policy()
        require_known_person(approver, effective_policy)
        scope = ActionScope("resume", "high", "*", "")
        effective_policy.require_allowed(approver.principal.principal, "decide", scope)
        require_recent_login(approver, MAX_RESUME_LOGIN_AGE, effective_policy, self._change_store.clock.now())

    def close_invalid_changes(self) -> int:
        """Close the changes that have expired, fall under other rules now, or are revoked by a halt.

        Return their number.
        """
        return close_invalid_changes(self._change_store, self._load_policy)

    def list_pending_request_ids(self) -> list[str]:
        """Return the ids of the requests that have no proposal yet, oldest first."""
        return [row.id for row in reversed(self._change_store.list_changes_in_states({"REQUESTED"}))]

    def _select_view(self, effective_policy: EffectivePolicy, principal: Principal, change: Change) -> Change:
        change = self._reader.reveal_reason(change, [principal])
        row = self._change_store.read_row(change.id)
        return select_change_view(effective_policy, principal, row, change)

    def _follow_join(self, change_id: str) -> str:
        row, _ = self._change_store.follow_join(change_id)
        return row.id

    def _record_refusal(self, id: str, error: InterlockError) -> None:
        hint = f" ({error.hint})" if error.hint else ""
        redacted_error = self._redactor.clean_text(f"{error.message}{hint}")
        note = self._change_store.add_restart_advice(redacted_error)
        with self._change_store.open_transaction(id) as transaction:
            transaction.apply_transition("refuse", actor=SYSTEM_ACTOR, note=note)

    def _build_proposal_audit_details(self, proposal: Proposal) -> Mapping[str, JsonValue]:
        redacted_args, _ = self._redactor.clean_value(dict(proposal.args))
        return {
            "digest": proposal.digest,
            "action": proposal.action,
            "args": redacted_args,
            "target": str(proposal.target),
            "risk": proposal.risk,
            "source": proposal.source,
            "diff": proposal.diff,
            "policy": proposal.policy,
            "requesters": list(proposal.requesters),
            "solo": proposal.solo,
            "break_glass": proposal.break_glass,
        }

    def _require_decision_allowed(
        self,
        approver: Approver,
        id: str,
        digest: str,
        verdict: DecisionVerdict,
        effective_policy: EffectivePolicy,
    ) -> Sequence[FiringAlert]:
        row = self._change_store.read_row(id)
        self._signer.verify_card_seal(id, row.digest, row.card)
        proposal = _require_proposal_open_for_voting(row, digest, self._change_store.read_halt_reason())
        alerts = self._require_verdict_allowed(approver, proposal, effective_policy, verdict)
        require_change_reader(effective_policy, approver.principal.principal, row)
        if verdict == "approve":
            require_visible_addresses(row.card, approver.channel)
        return alerts

    def _require_verdict_allowed(
        self,
        approver: Approver,
        proposal: Proposal,
        effective_policy: EffectivePolicy,
        verdict: DecisionVerdict,
    ) -> Sequence[FiringAlert]:
        """Require that the person may give the verdict. Return the alerts, if the night rule needed them."""
        now = self._change_store.clock.now()
        attempt = find_night_attempt(approver, proposal, effective_policy, now)
        if attempt is None or verdict != "approve":
            require_authorized_approver(approver, proposal, effective_policy, verdict, now)
            return ()
        require_known_person(approver, effective_policy)
        alerts = self._night_gate.list_firing_alerts(proposal)
        self._night_gate.require_permission(attempt, effective_policy, alerts)
        return alerts

    def _store_decision_and_update_state(
        self,
        transaction: ChangeTransaction,
        approver: Approver,
        proposal: Proposal,
        verdict: DecisionVerdict,
        reason: str,
        effective_policy: EffectivePolicy,
        *,
        alerts: Sequence[FiringAlert],
    ) -> None:
        row, approver_id = transaction.row, approver.principal.principal.id
        if row.state == "APPROVED" and verdict == "approve":
            raise TransitionNotAllowed(row.state, "vote")
        if verdict == "approve":
            decisions = self._signer.verify_all_decisions(transaction.list_decisions(), row.id, row.digest)
            if _has_regained_quorum(approver, row, decisions, effective_policy):
                transaction.apply_transition(
                    "approve",
                    actor=approver_id,
                    note="the earlier approvals count again",
                    audit_fields={"reason": reason},
                )
                return
            require_first_vote(approver, decisions, effective_policy)
        signed_groups = set(approver.principal.principal.groups)
        if not parse_stored_request(row.request).sources:  # Any group may be what admits a source's reader.
            signed_groups &= effective_policy.login_groups
        decision = Decision(
            change=row.id,
            digest=row.digest,
            principal=approver_id,
            verdict=verdict,
            reason=reason,
            at=self._change_store.clock.now(),
            channel=approver.channel,
            login_at=approver.login_at,
            acr=approver.acr,
            alias=approver.principal.alias,
            groups=tuple(sorted(signed_groups)),
        )
        attempt = find_night_attempt(approver, proposal, effective_policy, decision.at)
        if attempt and verdict == "approve":
            require_requester_still_authorized(proposal, effective_policy)
            require_requester_still_reader(row, effective_policy)
            record_night_approval(
                transaction,
                decision,
                attempt,
                alerts=alerts,
                effective_policy=effective_policy,
                signer=self._signer,
                redactor=self._redactor,
            )
            return
        reason_fields = transaction.store_decision(decision, self._signer.sign_decision(decision))
        if verdict == "deny":
            transaction.apply_transition(
                "deny",
                actor=approver_id,
                note=f"denied: {reason}" if reason else "denied",
                audit_fields=reason_fields,
            )
            return
        decisions = self._signer.verify_all_decisions(transaction.list_decisions(), row.id, row.digest)
        shortfall = decide_who_must_sign(row, proposal, decisions, effective_policy)
        audit_details: dict[str, JsonValue] = {
            "channel": approver.channel,
            "acr": approver.acr,
            "alias_known": approver.principal.known,
            "groups": [*sorted(effective_policy.get_groups(approver_id) or decision.groups)],
            **reason_fields,
        }
        if approver_id in effective_policy.collect_requester_ids(proposal):
            audit_details["own_request"] = True
        if can_sign_alone(approver.principal.principal, proposal, effective_policy):
            audit_details["not_production"] = True
        if shortfall:
            transaction.apply_transition(
                "vote", actor=approver_id, note=shortfall, audit_fields=audit_details
            )
        else:
            transaction.apply_transition(
                "approve", actor=approver_id, audit_fields=audit_details, message="approved"
            )

    def require_permission_to_revoke(self, revoker: ResolvedPrincipal, id: str) -> None:
        """Raise PolicyDenied unless this person is a requester of the change, or may decide on it."""
        row = self._change_store.read_row(id)
        effective_policy = self._load_policy()
        request = parse_stored_request(row.request)
        reject_cancelled_return(request.action)
        is_requester = revoker.principal.id in {
            effective_policy.resolve_canonical_id(requester) for requester in request.requesters
        }
        if not is_requester:
            scope = ActionScope(request.action, _assess_request_risk(request), row.cluster, row.namespace)
            if not revoker.known and not effective_policy.is_confirmed_by_provider(revoker.alias):
                raise PolicyDenied(
                    f"nobody vouches for {revoker.alias}",
                    rule="unmapped",
                    hint="add the person to identity.people",
                )
            effective_policy.require_allowed(revoker.principal, "decide", scope)
        effective_policy.require_readable_sources(revoker.principal, request.sources)


def _require_proposal_open_for_voting(row: ChangeRow, digest: str, halt_reason: str) -> Proposal:
    if row.state not in ("PROPOSED", "APPROVED"):
        raise TransitionNotAllowed(row.state, "vote")
    if halt_reason:
        raise PolicyDenied(f"changes are halted: {halt_reason}", rule=HALT_RULE, hint="interlock resume")
    if digest != row.digest:
        raise PolicyDenied(
            "this is not the proposal that you were shown", rule="digest", hint="look at it again"
        )
    return row.load_proposal()


def _assess_request_risk(request: ChangeRequest) -> Risk:
    """Return the risk level of a request.

    Return "high" if this version does not know the action or its arguments.
    """
    try:
        action: Action[Any] = find_action(request.action)
        return action.assess_risk(action.parse_args(request.args))
    except BadInput:
        return "high"


def _has_regained_quorum(
    approver: Approver, row: ChangeRow, decisions: Sequence[Decision], effective_policy: EffectivePolicy
) -> bool:
    """Return whether this person has voted, and a vote that had ended completes the quorum again."""
    has_voted = any(decision.alias == approver.principal.alias for decision in decisions)
    return has_voted and not decide_who_must_sign(row, row.load_proposal(), decisions, effective_policy)

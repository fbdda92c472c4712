"""Faults that a gate could have, each put in by itself, for the machine to find. Nothing else uses this file.

Where one wall stands behind another, both are taken away: a fault that a second wall holds is no fault in effect.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from typing import Any
from unittest.mock import patch

from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.clusters.access_review import NoOpAccessReviewer
from interlock.approvals.contract.errors import RunInterrupted
from interlock.approvals.contract.model import Preconditions
from interlock.approvals.gate import store
from interlock.approvals.gate.decisions import Signer, parse_unverified_decision
from interlock.approvals.gate.execution import executor, journal, preflight, sender
from interlock.approvals.gate.execution.executor import Executor
from interlock.approvals.gate.execution.journal import LEASE_DURATION, SqlStepJournal
from interlock.approvals.gate.execution.recorder import ExecutionRecorder
from interlock.approvals.gate.review import proposal_builder, workflow
from interlock.approvals.gate.rules import decision
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.approvals.gate.store import ChangeStore, ChangeTransaction
from interlock.core.clock import format_stored_time
from interlock.core.errors import PolicyDenied

Bug = Callable[[ExitStack], None]


def _set(stack: ExitStack, where: Any, name: str, value: Any) -> Any:
    kept = getattr(where, name)
    stack.enter_context(patch.object(where, name, value))
    return kept


def no_quorum(stack: ExitStack) -> None:
    _set(stack, preflight, "decide_who_must_sign", lambda *_: None)


def requester_by_alias(stack: ExitStack) -> None:
    real = workflow.require_authorized_approver

    def check(decider: Any, proposal: Any, *rest: Any) -> None:
        try:
            real(decider, proposal, *rest)
        except PolicyDenied as error:
            if error.rule != "own-request" or decider.principal.alias in proposal.requesters:
                raise

    _set(stack, workflow, "require_authorized_approver", check)


def digest_not_compared(stack: ExitStack) -> None:
    from interlock.approvals.gate.proposal import _PROPOSAL_ADAPTER, Proposal

    def read(kept: bytes, named: str) -> Any:
        class Believed(Proposal):
            digest = named

        made = _PROPOSAL_ADAPTER.validate_python(json.loads(kept))
        object.__setattr__(made, "__class__", Believed)
        return made

    for module in (preflight, store):
        _set(stack, module, "parse_and_verify_proposal", read)


def stale_by_another(stack: ExitStack) -> None:
    def over(self: ExecutionRecorder, id: str, why: Any) -> Any:
        with self._change_store.open_transaction(id) as transaction, suppress(TransitionNotAllowed):
            transaction.apply_transition(why.event, actor=self.owner, note=why.message)
        return transaction.row.state

    _set(stack, ExecutionRecorder, "record_invalid_proposal", over)


def used_again(stack: ExitStack) -> None:
    def claim(self: ChangeTransaction, *, owner: str, lease_until: Any, audit_fields: Any) -> None:
        self.apply_transition(
            "claim",
            actor=owner,
            owner=owner,
            lease_until=format_stored_time(lease_until),
            audit_fields=audit_fields,
        )

    _set(stack, ChangeTransaction, "claim_execution", claim)
    for name in ("has_claim_record", "has_final_event_record"):
        _set(stack, preflight, name, lambda *_: False)


def intent_after_call(stack: ExitStack) -> None:
    def applied(self: Executor, ready: Any, signed_sender: Any, journal: Any) -> None:
        intents: list[Any] = []
        proposal = ready.proposal
        ready.action.apply(
            signed_sender,
            ready.args,
            ready.connection.context,
            proposal.preconditions,
            proposal.digest,
            intents.append,
            allow_owned=ready.allow_owned,
        )
        journal.record_write_intent(intents[-1])

    _set(stack, Executor, "_apply_single_write", applied)
    _set(stack, SqlStepJournal, "is_claim_valid", lambda self: True)


def run_again(stack: ExitStack) -> None:
    real, again = Executor._resolve_unknown_outcome, set[str]()

    def settled(self: Executor, id: str) -> int:
        if id in again:  # what breaks off is settled at once: it would be run for ever
            return real(self, id)
        again.add(id)
        kept, _ = self._change_store.get(id)
        self._recorder.record_run_resumed(id)
        self._execute_claimed_change(id, self._preflight.load_proposal_for_reading(kept))
        return 1

    _set(stack, Executor, "_resolve_unknown_outcome", settled)


def _valid(stack: ExitStack, change: Callable[[Any, Any, Any], tuple[Any, Any, Any]]) -> None:
    real = preflight.require_valid_proposal
    for module in (preflight, executor):
        _set(stack, module, "require_valid_proposal", lambda *given: real(*change(*given)))


def no_expiry(stack: ExitStack) -> None:
    _valid(stack, lambda proposal, effective_policy, now: (proposal, effective_policy, proposal.made_at))


def no_policy_version(stack: ExitStack) -> None:
    _valid(
        stack,
        lambda proposal, effective_policy, now: (
            proposal,
            replace(effective_policy, version=proposal.policy),
            now,
        ),
    )


def no_signatures(stack: ExitStack) -> None:
    _set(stack, Signer, "verify_decision", lambda self, signed: parse_unverified_decision(signed))
    _set(
        stack,
        Signer,
        "verify_all_decisions",
        lambda self, signed, *_: tuple(map(parse_unverified_decision, signed)),
    )


def no_halt(stack: ExitStack) -> None:
    _set(stack, ChangeTransaction, "read_halt_reason", lambda self: "")


def no_preconditions(stack: ExitStack) -> None:
    _set(stack, Preconditions, "list_changed_fields", lambda self, now: ())


def deny_too_late(stack: ExitStack) -> None:
    real_move, real_missing = ChangeTransaction.apply_transition, decision.describe_missing_approvals

    def move(self: ChangeTransaction, event: Any, **more: Any) -> None:
        if not (event == "deny" and self.row.state == "APPROVED"):
            real_move(self, event, **more)

    def missing(proposal: Any, decisions: Any, effective_policy: Any) -> Any:
        return real_missing(
            proposal, [each for each in decisions if each.verdict != "deny"], effective_policy
        )

    _set(stack, ChangeTransaction, "apply_transition", move)
    _set(stack, decision, "describe_missing_approvals", missing)


def no_lock(stack: ExitStack) -> None:
    real = sender.send_cluster_write

    def send(write: Any, mutator: Any, version: str) -> Any:
        def unlocked(verb: str) -> Callable[..., Any]:
            def call(kind: str, namespace: str, name: str, *rest: Any) -> Any:
                board = mutator._board
                board.reached("arriving")
                held = board.objects[kind, namespace, name]
                return getattr(mutator, verb)(
                    kind, namespace, name, *rest[:-1], held["metadata"]["resourceVersion"]
                )

            return call

        class Unlocked:
            patch = staticmethod(unlocked("patch"))

            def __getattr__(self, name: str) -> Any:
                return getattr(mutator, name)

        return real(write, Unlocked(), version)  # type: ignore[arg-type]

    _set(stack, sender, "send_cluster_write", send)


def no_rights(stack: ExitStack) -> None:
    real = preflight.PreflightValidator._resolve_action_and_connection

    def at(self: Any, *given: Any) -> Any:
        ready = real(self, *given)
        return replace(ready, connection=replace(ready.connection, access_reviewer=NoOpAccessReviewer()))

    _set(stack, preflight.PreflightValidator, "_resolve_action_and_connection", at)


def _held(stack: ExitStack, *, lapses: bool = True, cancels: bool = True) -> None:
    def held(self: SqlStepJournal, kept: Any, *, stoppable: bool = True) -> None:
        now = self._change_store.clock.now()
        with self._change_store.open_transaction(self._change_id) as transaction:
            row = transaction.row
            lapsed = row.lease_until is None or row.lease_until <= now
            if lapses and (row.state != "CLAIMED" or row.owner != self._owner or lapsed):
                raise PolicyDenied("the claim has lapsed", rule="claim-lost")
            if cancels and stoppable and row.cancelled_by:
                raise RunInterrupted("cancelled")
            if stoppable and (why := transaction.read_halt_reason()):
                raise RunInterrupted(f"halted: {why}")
            transaction.update_columns(lease_until=format_stored_time(now + LEASE_DURATION))
            kept(transaction)
            if stoppable and transaction.has_event(store.WITHDRAW_EVENT):
                raise RunInterrupted("cancelled")
        self._lease_until = now + LEASE_DURATION

    _set(stack, SqlStepJournal, "write_under_claim", held)


def lapsed_goes_on(stack: ExitStack) -> None:
    _held(stack, lapses=False)


def no_fence(stack: ExitStack) -> None:
    _set(stack, SqlStepJournal, "is_claim_valid", lambda self: True)


def cancelled_goes_on(stack: ExitStack) -> None:
    _held(stack, cancels=False)


def not_asked_again(stack: ExitStack) -> None:
    real = preflight.PreflightValidator._validate_against_current_policy
    said: dict[str, Any] = {}

    def standing(self: Any, row: Any, proposal: Any, decisions: Any, **options: Any) -> Any:
        if proposal.nonce in said:
            return said.pop(proposal.nonce)
        said[proposal.nonce] = real(self, row, proposal, decisions, **options)
        return said[proposal.nonce]

    _set(stack, preflight.PreflightValidator, "_validate_against_current_policy", standing)


def settled_at_once(stack: ExitStack) -> None:
    _set(
        stack,
        ExecutionRecorder,
        "_compute_in_flight_deadline",
        lambda self: format_stored_time(self._change_store.clock.now()),
    )


def uncounted(stack: ExitStack) -> None:
    _set(stack, ChangeTransaction, "list_execution_times_since", lambda self, since, counted: [])
    _set(stack, ChangeStore, "list_other_execution_times", lambda *_, **__: [])


def no_freeze(stack: ExitStack) -> None:
    from interlock.approvals.gate.rules import checks

    _set(stack, checks, "frozen", lambda *_: None)


def no_canonical(stack: ExitStack) -> None:
    from interlock.approvals.gate.rules import checks

    real = checks.describe_missing_approvals

    def missing(proposal: Any, decisions: Any, effective_policy: Any) -> Any:
        plain = replace(effective_policy, resolve_canonical_id=lambda id: id)
        return real(proposal, decisions, plain)

    _set(stack, decision, "describe_missing_approvals", missing)


def success_unread(stack: ExitStack) -> None:
    def settled(self: Executor, id: str) -> int:
        kept, _ = self._change_store.get(id)
        if kept.state == "OUTCOME_UNKNOWN" and kept.intent is not None and kept.plan is None:
            with self._change_store.open_transaction(id) as transaction:
                transaction.apply_transition(
                    "succeed", actor=self.owner, note="it will have arrived", audit_fields={"changed": True}
                )
            return 1
        return 0

    _set(stack, Executor, "_resolve_unknown_outcome", settled)


def forget_joiners(stack: ExitStack) -> None:
    _set(
        stack,
        store.ChangeRow,
        "load_proposal",
        lambda row: store.parse_and_verify_proposal(row.proposal, row.digest),
    )


def forget_earlier_authors(stack: ExitStack) -> None:
    _set(stack, proposal_builder, "list_earlier_authors", lambda *_, **__: ())


def let_anybody_withdraw(stack: ExitStack) -> None:
    _set(stack, ChangeClient, "_has_asked_for", lambda *_: True)


def ignore_late_withdrawal(stack: ExitStack) -> None:
    _set(stack, journal, "WITHDRAW_EVENT", "no such event")


def ignore_holds(stack: ExitStack) -> None:
    for name in ("read_holding_messages", "list_holding_messages"):
        _set(stack, executor, name, lambda *_: [])


BUGS: Mapping[str, tuple[str, Bug]] = {
    "quorum": ("the quorum is not counted again at execution", no_quorum),
    "alias": ("a requester is known by the alias they asked with alone", requester_by_alias),
    "people": ("who is the same person now is not asked when the quorum is counted", no_canonical),
    "digest": ("the proposal's bytes are not held against its digest", digest_not_compared),
    "single-use": ("neither the key nor the record keeps a digest from a second claim", used_again),
    "intent": ("the intent is put on record after the call", intent_after_call),
    "re-run": ("what was lost is run again", run_again),
    "expiry": ("the expiry is not looked at when it is claimed", no_expiry),
    "policy": ("the version of the policy is not compared at execution", no_policy_version),
    "signatures": ("decisions count without their signatures", no_signatures),
    "halt": ("a halt is not looked at inside the transaction", no_halt),
    "preconditions": ("preconditions are not compared", no_preconditions),
    "late-deny": ("a deny after the approval is kept and ignored", deny_too_late),
    "lock": ("the write is not sent under the version that was read", no_lock),
    "rights": ("the requester's rights are not reviewed again", no_rights),
    "lease": ("an executor whose claim lapsed goes on", lapsed_goes_on),
    "fence": ("an executor that stood still sends after its claim was over", no_fence),
    "cancel": ("a cancelled drain goes on", cancelled_goes_on),
    "again": ("rules and roles are not asked again after the cluster was looked at", not_asked_again),
    "settle": ("a lost request is called undelivered while it may be under way", settled_at_once),
    "cap": ("executions within the hour are not counted", uncounted),
    "freeze": ("a freeze is not looked at", no_freeze),
    "stale": ("an executor that came too late calls stale what another one is making", stale_by_another),
    "join": ("a person who joined a request still counts as its approver", forget_joiners),
    "earlier": ("a person approves what they were denied earlier that day", forget_earlier_authors),
    "author": ("a person who only fed the conversation withdraws", let_anybody_withdraw),
    "stop": ("a run goes on after its withdrawal", ignore_late_withdrawal),
    "hold": ("a change runs while its author's message is unread", ignore_holds),
    "guess": ("a lost request is called successful unread", success_unread),
}


@contextmanager
def bug(name: str) -> Iterator[None]:
    """The gate with this fault."""
    with ExitStack() as stack:
        BUGS[name][1](stack)
        yield

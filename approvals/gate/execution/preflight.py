"""Validates a proposal again before the executor claims it, and defines the result of an execution.

This module only reads. The executor acts on its results.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from functools import partial
from typing import Any

from pydantic import JsonValue

from interlock.approvals.client.cap_delay import find_cap_delay
from interlock.approvals.clusters.access_review import list_required_permissions
from interlock.approvals.clusters.job_endings import EndedJob
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.errors import ApiStatusError, Conflict, NothingToDo, NotSent, Stale
from interlock.approvals.contract.model import (
    ActionArgs,
    Preview,
    Target,
    WriteIntent,
    describe_changed_fields,
)
from interlock.approvals.contract.steps import StepsAction
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.gate.cancelled_fields import read_cancellations
from interlock.approvals.gate.connector import ClusterConnection, ClusterConnector
from interlock.approvals.gate.decisions import Decision, SignedDecision, Signer
from interlock.approvals.gate.execution.audit_lookup import has_claim_record, has_final_event_record
from interlock.approvals.gate.execution.locks import UseCounts, read_free_locks
from interlock.approvals.gate.proposal import Proposal, parse_and_verify_proposal, parse_stored_request
from interlock.approvals.gate.rules.cancelling import (
    allow_same_values,
    describe_unsigned_cancellation,
    list_cancelled_fields,
    list_fields_cancelled_by_keep,
    read_cancelled_record,
)
from interlock.approvals.gate.rules.checks import (
    NoAnswer,
    ProposalInvalid,
    RetryLater,
    enforce_freezes_and_caps,
    get_proposal_approval_requirements,
    require_unexpired_proposal,
    require_valid_proposal,
)
from interlock.approvals.gate.rules.decision import decide_who_must_sign
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy, PolicyLoader, build_action_scope
from interlock.approvals.gate.rules.end_order import open_paused_deployers
from interlock.approvals.gate.rules.ends import describe_next_return
from interlock.approvals.gate.rules.exact_undo import is_safe_undo
from interlock.approvals.gate.rules.night_gate import NightGate, judge_night_effect
from interlock.approvals.gate.rules.overtaken_undo import reject_overtaken_undo
from interlock.approvals.gate.rules.places import require_still_confined
from interlock.approvals.gate.rules.recent_bounds import add_recent_changes
from interlock.approvals.gate.rules.routine import describe_routine_change
from interlock.approvals.gate.rules.signed_return import (
    list_made_reversals,
    load_signed_end,
    read_kept_record,
    reject_restored_end,
    require_signed_return,
    require_timely_end,
)
from interlock.approvals.gate.rules.temporary_values import list_revocable_changes
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.gate.targets import (
    RECORD_PERIOD,
    TASK_KIND,
    Operation,
    RecordEntry,
    list_requested_operations,
    read_recent_record,
    read_target_record,
)
from interlock.approvals.pull_requests.action import PullRequestAction
from interlock.approvals.pull_requests.repositories import PullRequest
from interlock.approvals.record.outcome import CAUSE_FIELD, Cause
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import SEQUENCE_ACTIONS, SequenceStep
from interlock.approvals.sequences.progress import StepResult
from interlock.core.errors import (
    BadInput,
    Forbidden,
    InterlockError,
    NotFound,
    NotServed,
    PolicyDenied,
    UnknownName,
    Unreachable,
)
from interlock.core.formats.canonical_json import Digest
from interlock.core.policy.changes import need, over_cap, owned_allowed
from interlock.core.text.untrusted import Untrusted


@dataclass(frozen=True)
class ValidatedProposal:
    """A valid proposal, with everything that is needed to execute it."""

    proposal: Proposal
    action: Action[Any]
    args: ActionArgs
    connection: ClusterConnection
    previewer: Previewer
    effective_policy: EffectivePolicy
    allow_owned: bool
    write_digests: tuple[Digest, ...]
    """The digests of the writes that the run may send."""
    lock_use_counts: UseCounts = field(default_factory=dict)
    """What the locks of its targets showed before the cluster was checked."""

    @property
    def operations(self) -> tuple[Operation, ...]:
        return list_requested_operations(self.action.name, self.args)

    @property
    def locked_targets(self) -> list[Target]:
        """The targets that the change writes in the cluster. The forge itself orders pull requests."""
        if isinstance(self.action, PullRequestAction):
            return []
        return [*(operation.target for operation in self.operations), *self.proposal.other_targets]

    @property
    def task_targets(self) -> list[Target]:
        """The targets that stay locked while the change waits, because its Jobs act on them."""
        calls = [target for target in self.locked_targets if target.kind == TASK_KIND]
        return [*calls, *self.proposal.other_targets]


@dataclass(frozen=True)
class PreflightValidator:
    """Verifies a stored proposal and checks it against the current policy and cluster state."""

    change_store: ChangeStore
    load_policy: PolicyLoader
    signer: Signer
    connector: ClusterConnector

    def validate_for_execution(
        self, row: ChangeRow, signed_decisions: Sequence[SignedDecision]
    ) -> ValidatedProposal:
        """Repeat every check that was made at approval, and check the current state of the target.

        Raises ProposalInvalid if the proposal is no longer valid. Raises RetryLater if it cannot be checked
        now or may not run now.
        """
        proposal, decisions = self._verify_proposal_and_decisions(row, signed_decisions)
        try:
            effective_policy = self._validate_against_current_policy(
                row, proposal, decisions, reads_alerts=False
            )
            if has_claim_record(self.change_store.audit, row.digest, proposal.record):
                raise ProposalInvalid("the audit log says that this was executed before", "revoke")
            self._require_change_not_ended(row.digest, proposal)
            if proposal.writes is None:
                raise ProposalInvalid(
                    "it was proposed before an upgrade of Interlock, and nothing was changed; request it again",
                    "stale",
                )
            validated = self._resolve_action_and_connection(proposal, effective_policy)
            # A capped change is tried again and again, so it must reach neither the cluster nor Alertmanager.
            # The claim counts again.
            if cap_delay := find_cap_delay(self.change_store, row, proposal, effective_policy):
                raise RetryLater(cap_delay.text)
            if any(decision.night_alert for decision in decisions):
                self._require_still_approved(row, proposal, decisions, effective_policy, reads_alerts=True)
            use_counts = read_free_locks(self.change_store, row.id, validated.locked_targets)
            self._require_no_repetition(validated)
            record = read_recent_record(self.change_store, row.id, validated.operations)
            reject_restored_end(self.change_store.audit, proposal)
            require_timely_end(self.change_store, self.signer, proposal)
            preview = _check_access_and_target_state(validated, record, self.change_store)
            self._require_undo_not_overtaken(row, preview)
            if proposal.keeps:
                self._require_same_kept_fields(proposal)
                record = [*record, *read_kept_record(self.change_store, self.signer, proposal.keeps)]
            self._require_signed_cancellations(validated)
            record = [*record, *read_cancelled_record(self.change_store, proposal.cancels)]
            self._require_signed_writes(proposal, preview)
            require_still_confined(
                row,
                proposal,
                decisions,
                preview,
                record,
                context=validated.connection.context,
                effective_policy=effective_policy,
            )
            # The night rule must also hold for the change as it is assessed now.
            reassessed_proposal = replace(proposal, night_effect=judge_night_effect(preview))
            # A dry run may take half a minute. Meanwhile a rule or a role may have changed, or the proposal
            # may have expired.
            effective_policy = self._validate_against_current_policy(
                row, reassessed_proposal, decisions, reads_alerts=True
            )
            return replace(validated, effective_policy=effective_policy, lock_use_counts=use_counts)
        except Unreachable as error:
            raise NoAnswer(error.message) from None

    def validate_for_resume(
        self, row: ChangeRow, signed_decisions: Sequence[SignedDecision]
    ) -> ValidatedProposal:
        """Validate that an interrupted run is still approved and has not expired.

        The target is not compared with the preview, because the run's own steps may have changed it.

        Raises ProposalInvalid if the proposal has expired or is no longer approved. Raises RetryLater if that
        cannot be determined now.
        """
        effective_policy = self._load_effective_policy()
        proposal, decisions = self._verify_proposal_and_decisions(row, signed_decisions)
        self._require_change_not_ended(row.digest, proposal)
        require_unexpired_proposal(proposal, self.change_store.clock.now())
        reject_restored_end(self.change_store.audit, proposal)
        try:
            self._require_still_approved(row, proposal, decisions, effective_policy, reads_alerts=False)
            return self._resolve_action_and_connection(proposal, effective_policy)
        except Unreachable as error:
            raise NoAnswer(error.message) from None

    def require_step_not_overtaken(self, validated: ValidatedProposal, step: SequenceStep) -> None:
        """Call this with the step's locks. Raises Stale if a change came between two steps, as after a crash."""
        proposal, context = validated.proposal, validated.connection.context
        if proposal.returns:
            try:
                signed_end = load_signed_end(self.change_store, self.signer, proposal.returns)
                require_signed_return(self.change_store.audit, proposal, signed_end)
            except (ProposalInvalid, RetryLater) as error:
                raise Stale(error.message, changed_fields=("cancels",)) from None
        elif not proposal.end:
            fields = list_cancelled_fields(
                step.action, step.args, context, self.change_store, signer=self.signer
            )
            step_fields = [replace(field, step=step.number) for field in fields]
            if reason := describe_unsigned_cancellation(proposal, step_fields):
                raise Stale(reason, changed_fields=("cancels",))

    def load_proposal_for_reading(self, row: ChangeRow) -> ValidatedProposal:
        """Load a claimed proposal, only to read its outcome.

        Approvals are not checked, because they do not alter what has already happened.

        Raises PolicyDenied if the proposal does not match its digest. Raises InterlockError if this version
        cannot parse its action, if it was made on a replay, or if no connection to the cluster can be opened.
        """
        return self._resolve_action_and_connection(
            parse_and_verify_proposal(row.proposal, row.digest), self.load_policy()
        )

    def is_multi_step_change(self, row: ChangeRow) -> bool:
        """Return whether the change is executed in steps.

        Only the proposal decides this; the row's stored plan is ignored. Return False if the proposal does
        not match its digest or names an unknown action.
        """
        with suppress(PolicyDenied, UnknownName):
            action = find_action(parse_and_verify_proposal(row.proposal, row.digest).action)
            return action.name in SEQUENCE_ACTIONS or isinstance(action, StepsAction)
        return False

    def is_sequence(self, row: ChangeRow) -> bool:
        """Return whether the change is the action `steps` or `apply`. If the proposal was altered, the plan tells."""
        try:
            return parse_and_verify_proposal(row.proposal, row.digest).action in SEQUENCE_ACTIONS
        except PolicyDenied:
            return "progress" in (row.plan or {})

    def _require_no_repetition(self, validated: ValidatedProposal) -> None:
        """Raise ProposalInvalid if the same Job or command was started after the card that the approvers read."""
        proposal = validated.proposal
        program_starts = tuple(operation for operation in validated.operations if operation.starts_program)
        if not program_starts:
            return
        with self.change_store.store.read() as connection:
            since = proposal.made_at - RECORD_PERIOD  # The audit log gives the order, because clocks differ.
            record = read_target_record(connection, proposal.id, program_starts, since=since)
        for entry in record:
            is_same_program = entry.ran_at and not set(program_starts).isdisjoint(entry.operations)
            if is_same_program and has_claim_record(
                self.change_store.audit, entry.proposal.digest, proposal.record
            ):
                raise ProposalInvalid(f"{entry.proposal.id} did the same after this was proposed", "stale")

    def _require_undo_not_overtaken(self, row: ChangeRow, preview: Preview) -> None:
        """A later write need not show in the preview, as when a drain finds its node cordoned."""
        try:
            reject_overtaken_undo(parse_stored_request(row.request), preview, self.change_store)
        except (BadInput, PolicyDenied) as error:
            raise ProposalInvalid("; ".join(filter(None, (error.message, error.hint))), "stale") from None

    def _require_same_kept_fields(self, proposal: Proposal) -> None:
        """Raise ProposalInvalid if the card of a keep shows a field that is no longer to go back."""
        audit = self.change_store.audit
        kept_end = load_signed_end(self.change_store, self.signer, proposal.keeps).end
        shown_cancellations = read_cancellations(audit, kept_end, last_record=proposal.record)
        if read_cancellations(audit, kept_end).keys != shown_cancellations.keys:
            reason = f"a later change has set a field of {proposal.keeps}; request it again to keep the rest"
            raise ProposalInvalid(reason, "stale")

    def _require_signed_cancellations(self, validated: ValidatedProposal) -> None:
        """Raise ProposalInvalid if the change would cancel more of a return than its card says."""
        proposal = validated.proposal
        if proposal.end:
            return
        if proposal.keeps:
            signed_end = load_signed_end(self.change_store, self.signer, proposal.keeps)
            reversals = list_made_reversals(self.change_store.audit, signed_end)
            kept_end = replace(signed_end.end, reversals=tuple(reversals))
            fields = list_fields_cancelled_by_keep(self.change_store, proposal.target.cluster, kept_end)
        else:
            context = validated.connection.context
            fields = list_cancelled_fields(
                validated.action, validated.args, context, self.change_store, signer=self.signer
            )
        if reason := describe_unsigned_cancellation(proposal, fields):
            raise ProposalInvalid(reason, "stale")

    def _require_signed_writes(self, proposal: Proposal, preview: Preview) -> None:
        """Raise ProposalInvalid if other writes were signed than those of the preview."""
        digests = tuple(self.signer.compute_write_digest(proposal.nonce, write) for write in preview.writes)
        if digests != proposal.writes:
            raise ProposalInvalid("the same change would send something else now", "stale")

    def _validate_against_current_policy(
        self, row: ChangeRow, proposal: Proposal, decisions: Sequence[Decision], *, reads_alerts: bool
    ) -> EffectivePolicy:
        effective_policy, now = self._load_effective_policy(), self.change_store.clock.now()
        require_valid_proposal(proposal, effective_policy, now)
        self._require_still_approved(row, proposal, decisions, effective_policy, reads_alerts=reads_alerts)
        enforce_freezes_and_caps(proposal, effective_policy, now, ())
        return effective_policy

    def _require_still_approved(
        self,
        row: ChangeRow,
        proposal: Proposal,
        decisions: Sequence[Decision],
        effective_policy: EffectivePolicy,
        *,
        reads_alerts: bool,
    ) -> None:
        is_return = bool(proposal.returns)
        if is_return:
            signed_end = load_signed_end(self.change_store, self.signer, proposal.returns)
            require_signed_return(self.change_store.audit, proposal, signed_end)
            if signed_end.proposal.solo != effective_policy.solo:
                raise ProposalInvalid("approvals.solo changed after the change was signed", "revoke")
            effective_policy = effective_policy.adapt_to_return()
            # The alert that justified a change at night has usually ended by now.
            row, proposal, decisions, reads_alerts = (
                signed_end.row,
                signed_end.proposal,
                signed_end.decisions,
                False,
            )
        shortfall = decide_who_must_sign(row, proposal, decisions, effective_policy)
        if not shortfall:
            return
        night_decision = next((decision for decision in decisions if decision.night_alert), None)
        if night_decision is None and is_return:
            raise ProposalInvalid("a signer has lost the right that the approval rested on", "revoke")
        if night_decision is None:
            raise ProposalInvalid(f"the quorum does not hold: {shortfall}", "revoke")
        night_gate = NightGate(self.change_store, self.connector)
        night_gate.require_valid_decision(
            proposal, night_decision, effective_policy, reads_alerts=reads_alerts
        )

    def _load_effective_policy(self) -> EffectivePolicy:
        try:
            return self.load_policy()
        except InterlockError as error:
            raise RetryLater(f"there are no rules in force: {error.message}") from None

    def _verify_proposal_and_decisions(
        self, row: ChangeRow, signed_decisions: Sequence[SignedDecision]
    ) -> tuple[Proposal, tuple[Decision, ...]]:
        try:
            self.signer.verify_card_seal(row.id, row.digest, row.card)
            proposal = row.load_proposal()
            decisions = self.signer.verify_all_decisions(signed_decisions, row.id, row.digest)
        except PolicyDenied as error:
            raise ProposalInvalid(error.message, "revoke") from None
        if proposal.id != row.id:
            raise ProposalInvalid("the proposal is of another change", "revoke")
        return proposal, decisions

    def _require_change_not_ended(self, digest: str, proposal: Proposal) -> None:
        if has_final_event_record(self.change_store.audit, digest, proposal.record):
            raise ProposalInvalid("the audit log says that this has ended", "revoke")

    def _resolve_action_and_connection(
        self, proposal: Proposal, effective_policy: EffectivePolicy
    ) -> ValidatedProposal:
        try:
            action = find_action(proposal.action)
            args = action.parse_args(proposal.args)
        except BadInput as error:
            # The proposal was signed by another version of Interlock, which may be running next to this one.
            raise RetryLater(f"this version cannot make it: {error.message}") from None
        try:
            connection = self.connector.open_connection(proposal.target.cluster)
        except InterlockError as error:
            error_class = NoAnswer if isinstance(error, Unreachable) else RetryLater
            raise error_class(error.message) from None
        previewer = connection.previewer
        if proposal.source == "replay" or previewer is None:
            raise ProposalInvalid("this was proposed on a replay: it can never run on a cluster", "revoke")
        if proposal.returns:
            connection = replace(connection, context=connection.context.allow_return())
        if proposal.end:
            context = open_paused_deployers(connection.context, proposal.end.deployers)
            connection = replace(connection, context=context)
        connection = replace(connection, context=allow_same_values(connection.context, proposal.cancels))
        allow_owned = owned_allowed(
            effective_policy.changes, effective_policy.build_attributes_from_proposal(proposal)
        )
        return ValidatedProposal(
            proposal,
            action,
            args,
            connection.apply_switches(effective_policy.changes),
            previewer,
            effective_policy,
            allow_owned=allow_owned,
            write_digests=proposal.writes or (),
        )


def _check_access_and_target_state(
    validated: ValidatedProposal, record: Sequence[RecordEntry], change_store: ChangeStore
) -> Preview:
    """Check that the requester has the cluster permissions and that the change is still the approved one.

    The object, the fields that were read and the diff must all be the same as at approval. Return the new preview.

    Raises ProposalInvalid if a check fails. Raises NoAnswer if the dry run could not be sent, and RetryLater if
    too many pods run now.
    """
    proposal, action, args, connection, effective_policy = (
        validated.proposal,
        validated.action,
        validated.args,
        validated.connection,
        validated.effective_policy,
    )
    requester = effective_policy.resolve_canonical_id(proposal.requesters[0])
    try:
        observed = action.read_current_state(args, connection.context)
        if action.normalize_args(args, connection.context) != args:  # An equal run would go unnoticed.
            raise BadInput("an earlier version or another template gave its arguments; request it again")
        connection.access_reviewer.require_access(
            requester,
            sorted(effective_policy.get_groups(requester)),
            list_required_permissions(action, args, observed),
        )
        preview = action.preview_with_dry_run(
            args, connection.context, validated.previewer, allow_owned=validated.allow_owned
        )
    except Conflict as error:
        raise RetryLater(f"{proposal.target} kept changing while it was checked: {error.message}") from None
    except (BadInput, NotFound, NotServed, Forbidden, ApiStatusError, Stale) as error:
        reason = _describe_refusal(error, validated, change_store)
        raise ProposalInvalid(f"it cannot be made any more: {reason}", "stale") from None
    except PolicyDenied as error:
        raise ProposalInvalid(error.message, "revoke") from None
    except NotSent as error:
        raise NoAnswer(error.message) from None
    if reason := describe_other_effect(proposal, preview):
        raise ProposalInvalid(reason, "stale")
    if not proposal.returns:  # A return leads to values that were there before.
        preview = add_recent_changes(preview, record, effective_policy)
    assessment = preview.assessment.omit_measured_findings()
    if not set(assessment.list_harm_digests()).issubset(proposal.harms):
        raise ProposalInvalid("the same change would do harm now that its approvers did not see", "stale")
    signed_scope = build_action_scope(proposal)
    current_risk = assessment.raise_risk(action.assess_risk(args))
    assessment = replace(assessment, risk=current_risk, replaces_action_risk=False)
    is_unsafe_undo = proposal.undo_quorum and not is_safe_undo(preview)
    if is_unsafe_undo or signed_scope.apply_assessment(assessment) != signed_scope:
        raise ProposalInvalid("the same change falls under stricter rules now", "stale")
    _require_still_routine(validated, preview, record)
    _require_bearable_load(validated, preview)
    return preview


def _describe_refusal(error: InterlockError, validated: ValidatedProposal, change_store: ChangeStore) -> str:
    """A lasting change may find its value in place only because a temporary change came first."""
    is_lasting = not (validated.proposal.end or validated.proposal.returns)
    if not (isinstance(error, NothingToDo) and is_lasting):
        return error.message
    if next_return := describe_next_return(validated.action, validated.args, change_store):
        return f"{error.message}, but {next_return}; request it again to make the value last"
    return error.message


def describe_other_effect(proposal: Proposal, preview: Preview) -> str:
    """Say how a new preview differs from the signed one, or return '' if it does not."""
    if changed_fields := proposal.preconditions.list_changed_fields(preview.preconditions):
        return describe_changed_fields(proposal.target, changed_fields)
    return "" if preview.diff.digest == proposal.diff else "the same change would change something else now"


def describe_outgrown_quorum(validated: ValidatedProposal, preview: Preview) -> str:
    """Say that so many pods run now that the change needs more approvers than its card names, or return ''."""
    proposal, policy = validated.proposal, validated.effective_policy
    attributes = replace(policy.build_attributes_from_proposal(proposal), pods=preview.radius.pod_count)
    current, signed = need(policy.changes, attributes), get_proposal_approval_requirements(proposal, policy)
    if current.quorum > signed.quorum or not set(current.alone_groups).issuperset(signed.alone_groups):
        return f"the change would now touch {attributes.pods} pods, which needs more approvers"
    return ""


def _require_still_routine(
    validated: ValidatedProposal, preview: Preview, record: Sequence[RecordEntry]
) -> None:
    """A return to an earlier version is routine only while the whole result is that version."""
    proposal = validated.proposal
    signed, current = proposal.preconditions, preview.preconditions
    is_edited = (signed.generation, signed.fields) != (current.generation, current.fields)
    if not proposal.routine or proposal.returns or not is_edited:
        return
    if not describe_routine_change(
        validated.args,
        preview,
        build_action_scope(proposal),
        validated.connection.context,
        list_small_changes=partial(
            list_revocable_changes, record=record, effective_policy=validated.effective_policy
        ),
    ):
        raise ProposalInvalid("after another edit, the same change is no longer routine", "stale")


def _require_bearable_load(validated: ValidatedProposal, preview: Preview) -> None:
    """Raise RetryLater while more pods run than the change may touch, or than it can end without harm.

    Raise ProposalInvalid if their number needs more approvers.
    """
    proposal = validated.proposal
    policy = validated.effective_policy
    attributes = replace(policy.build_attributes_from_proposal(proposal), pods=preview.radius.pod_count)
    if cap_violation := over_cap(policy.changes, attributes, (), proposal.made_at):
        raise RetryLater(cap_violation)
    if reason := describe_outgrown_quorum(validated, preview):
        raise ProposalInvalid(reason, "stale")
    if preview.radius.ended_count and not set(preview.assessment.list_harm_digests()).issubset(
        proposal.harms
    ):
        raise RetryLater(
            f"the load has risen, and the change would now end {preview.radius.ended_count} pods"
        )


@dataclass(frozen=True)
class ExecutionResult:
    """The result of executing a change. `changed` is None if it is not known whether anything changed."""

    changed: bool | None
    verified: bool
    evidence: Untrusted
    note: str
    intent: WriteIntent | None = None
    pull_request: PullRequest | None = None
    cause: Cause = "other"
    steps: tuple[StepResult, ...] = ()
    jobs: tuple[EndedJob, ...] = ()

    def to_outcome_json(self, evidence: str) -> dict[str, JsonValue]:
        """Return the result in the form in which it is stored. `evidence` must already be redacted."""
        undo_request = self.intent.inverse if self.intent and self.changed else None
        return {
            "changed": self.changed,
            "verified": self.verified,
            "evidence": evidence,
            CAUSE_FIELD: self.cause,
            **({"steps": [asdict(step) for step in self.steps]} if self.steps else {}),
            **({"jobs": [asdict(job) for job in self.jobs]} if self.jobs else {}),
            "inverse": undo_request.to_json() if undo_request else None,
            **({"pull_request": asdict(self.pull_request)} if self.pull_request else {}),
        }

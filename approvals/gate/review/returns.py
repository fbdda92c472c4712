"""Turns a request to end a change into its return: a proposal of the signed reversals, which needs no new vote.

Nothing here authorizes a write. The executor checks the original's signatures and the reversals again.
A step whose fields are back already, or no longer hold what was written, is left out. The latter keeps a pause.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import datetime
from http import HTTPStatus

from interlock.approvals.clusters.actions.end_change import EndArgs
from interlock.approvals.clusters.actions.restore_fields import (
    build_return_args,
    describe_held_rollout,
    describe_obstacle,
    describe_unknown_write,
    replaces_pods,
)
from interlock.approvals.clusters.ownership import is_pause, is_paused
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import ApiStatusError, Conflict, NothingToDo
from interlock.approvals.contract.model import Preview
from interlock.approvals.contract.writes import predict_object_after_write
from interlock.approvals.gate.connector import ClusterConnector
from interlock.approvals.gate.decisions import Signer
from interlock.approvals.gate.proposal import ChangeRequest, Proposal
from interlock.approvals.gate.returned_fields import is_within_path
from interlock.approvals.gate.reversal import Reversal
from interlock.approvals.gate.review.closing import SYSTEM_ACTOR
from interlock.approvals.gate.review.keeping import load_named_end
from interlock.approvals.gate.rules.checks import (
    ProposalInvalid,
    RetryLater,
    compute_proposal_terms,
    enforce_freezes_and_caps,
    get_proposal_approval_requirements,
)
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.rules.end_order import find_nested_end
from interlock.approvals.gate.rules.ends import list_implied_actions
from interlock.approvals.gate.rules.signed_return import (
    MAX_LATENESS,
    RESTORED,
    SignedEnd,
    list_made_reversals,
    list_sent_numbers,
    predates_restore,
)
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.card import build_approval_card
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import SEQUENCE_ACTION
from interlock.core.audit.log import AuditLog
from interlock.core.clock import format_stored_time
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION, Object
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotFound, PolicyDenied, Unreachable
from interlock.core.redaction import Redactor

ALREADY_BACK = "its fields are back already"
TOO_LATE = "its return was over an hour late"


@dataclass(frozen=True)
class ReturnBuilder:
    """Proposes and approves returns."""

    change_store: ChangeStore
    connector: ClusterConnector
    signer: Signer
    redactor: Redactor

    def approve_return(
        self, row: ChangeRow, request: ChangeRequest, effective_policy: EffectivePolicy
    ) -> None:
        """Make the request an approved return. Raises the errors that refuse a request, or Unreachable."""
        try:
            self._build_and_store(row, request, effective_policy)
        except (ProposalInvalid, RetryLater) as error:
            raise BadInput(error.message) from None
        except ApiStatusError as error:
            if isinstance(error, Conflict) or error.status == HTTPStatus.TOO_MANY_REQUESTS:
                raise Unreachable(f"the dry run of a return must be repeated: {error.message}") from None
            raise

    def _build_and_store(
        self, row: ChangeRow, request: ChangeRequest, effective_policy: EffectivePolicy
    ) -> None:
        args: EndArgs = find_action(request.action).parse_args(request.args)
        signed_end = load_named_end(row, args, self.change_store, self.signer)
        now = self.change_store.clock.now()
        _require_due_or_own(signed_end, request, effective_policy, now)
        nested_end = find_nested_end(self.change_store, args.cluster, signed_end.end)
        if nested_end and now < signed_end.end.at:
            raise BadInput(nested_end.describe_return(signed_end.end), hint="end that change first")
        connection = self.connector.open_connection(args.cluster).apply_switches(effective_policy.changes)
        if connection.previewer is None:
            raise BadInput("nothing can be written to a replay")
        context = connection.context.allow_return()
        action = find_action(SEQUENCE_ACTION)
        return_args = build_return_args(args.cluster, self._list_due_reversals(signed_end, context), now)
        steps = action.parse_args(return_args)
        preview = action.preview_with_dry_run(steps, context, connection.previewer)
        _require_signed_harms(preview, signed_end)
        proposal = replace(
            self._build_proposal(signed_end, preview, effective_policy, now), id=row.id, args=return_args
        )
        proposal = replace(proposal, terms=compute_proposal_terms(proposal, effective_policy))
        enforce_freezes_and_caps(proposal, effective_policy, now, ())
        requirements = get_proposal_approval_requirements(proposal, effective_policy)
        card = replace(
            build_approval_card(action, steps, preview, proposal, requirements, self.redactor),
            title="End a change",
            args=(f"change: {args.change}",),
            quorum=f"nobody, because the approvers of {args.change} signed this return",
            undone_by="requesting the change again",
        )
        with self.change_store.open_transaction(row.id) as transaction:
            original = transaction.include_change(args.change)
            ending = original.row.ending
            if ending is None or not (ending.state == "pending" or ending.by == row.id):
                raise BadInput(f"{args.change} no longer waits for its end")
            original.store_ending(ending.model_copy(update={"state": "returning", "by": row.id}), due_at=now)
            transaction.apply_transition(
                "propose",
                actor=SYSTEM_ACTOR,
                audit_fields={"digest": proposal.digest, "returns": args.change, "diff": proposal.diff},
                digest=proposal.digest,
                proposal=proposal.to_canonical_json(),
                card=self.signer.seal_card(row.id, proposal.digest, card.to_json()),
                expires_at=format_stored_time(proposal.expires_at),
            )
            audit_fields = {"returns": args.change, "signed": signed_end.proposal.digest}
            transaction.apply_transition("approve", actor=SYSTEM_ACTOR, audit_fields=audit_fields)

    def _list_due_reversals(self, signed_end: SignedEnd, context: ActionContext) -> list[Reversal]:
        if predates_restore(self.change_store.audit, signed_end.end):
            raise BadInput(RESTORED, hint="request its undo")
        survey = survey_return(self.change_store.audit, signed_end, context)
        if survey.due:
            return survey.due
        if survey.obstacle:
            raise BadInput(survey.obstacle)
        raise NothingToDo(ALREADY_BACK)

    def _build_proposal(
        self, signed_end: SignedEnd, preview: Preview, effective_policy: EffectivePolicy, now: datetime
    ) -> Proposal:
        original = signed_end.proposal
        nonce = secrets.token_hex(16)
        implied_actions = {*list_implied_actions(original), *preview.assessment.implied_actions}
        return Proposal(
            id="",
            action=SEQUENCE_ACTION,
            args={},
            target=preview.target,
            risk=original.risk,
            source=preview.source,
            preconditions=preview.preconditions,
            diff=preview.diff.digest,
            writes=tuple(self.signer.compute_write_digest(nonce, write) for write in preview.writes),
            bounds=preview.bounds,
            harms=signed_end.end.harms,
            implied_actions=tuple(sorted(implied_actions)),
            min_quorum=original.min_quorum,
            step_count=len(preview.writes),
            pods=original.pods,
            requesters=original.requesters,
            automated=original.automated,
            break_glass=original.break_glass,
            owned=False,
            solo=original.solo,
            policy=effective_policy.version,
            record=original.record,
            made_at=now,
            expires_at=min(now, signed_end.end.at) + MAX_LATENESS,
            nonce=nonce,
            returns=original.id,
        )


@dataclass(frozen=True)
class ReturnSurvey:
    """What was read of a return: the steps that are back, those to send now, and why others cannot be sent."""

    back_numbers: set[int]
    due: list[Reversal]
    obstacle: str
    has_foreign_values: bool
    """Whether a step that is not back meets what somebody else has set."""


def survey_return(audit: AuditLog, signed_end: SignedEnd, context: ActionContext) -> ReturnSurvey:
    """Read each step's fields as they will be once the steps before it are back. Raises what a read raises."""
    sent_numbers = list_sent_numbers(audit, signed_end.proposal)
    read_numbers = list_sent_numbers(audit, signed_end.proposal, is_read_back=True)
    made_reversals = list_made_reversals(audit, signed_end)
    # A restart is never back, so an undo repeats it.
    field_reversals = [entry for entry in made_reversals if not entry.is_restart]
    back_numbers = {
        entry.number
        for entry in field_reversals
        if any(_covers_step(other, entry) for other in field_reversals if other.number in read_numbers)
    }
    documents: dict[str, Object] = {}
    due: list[Reversal] = []
    blocked: list[tuple[Reversal, str]] = []
    foreign_numbers: set[int] = set()
    settled_numbers = read_numbers | back_numbers
    for reversal in (entry for entry in made_reversals if entry.number not in settled_numbers):
        write = reversal.write
        document = documents[reversal.uid] = documents.get(reversal.uid) or _fetch_document(reversal, context)
        subject = KubeObject(document)
        if not document:
            blocked.append((reversal, f"{write.kind} {write.name} is gone"))
        elif _is_back(reversal, subject):
            back_numbers |= {entry.number for entry, _ in blocked if _covers_step(reversal, entry)}
            back_numbers.add(reversal.number)
            blocked = [(entry, reason) for entry, reason in blocked if entry.number not in back_numbers]
        elif obstacle := _find_obstacle(reversal, subject, signed_end, context):
            blocked.append((reversal, obstacle))
            foreign_numbers.add(reversal.number)
        elif reversal.number in sent_numbers:
            blocked.append((reversal, "its return was sent before, and is not sent again"))
        elif reversal.is_restart:
            if due or back_numbers or not blocked:
                due.append(reversal)
        elif not (blocked and is_pause(write)):
            due.append(reversal)
            documents[reversal.uid] = (
                predict_object_after_write(reversal.build_write(document), document) or {}
            )
    # An undo must leave out a step that was cancelled.
    signed_reversals = signed_end.end.reversals
    back_numbers |= {entry.number for entry in signed_reversals} - {entry.number for entry in made_reversals}
    reasons = "; ".join(reason for _, reason in blocked)
    return ReturnSurvey(back_numbers, due, reasons, has_foreign_values=bool(foreign_numbers - back_numbers))


def _is_back(reversal: Reversal, subject: KubeObject) -> bool:
    """A pause that somebody has ended is back, whichever options they gave the sync."""
    if is_pause(reversal.write) and not is_paused(subject):
        return True
    return not reversal.is_restart and reversal.is_in_effect_on(subject.raw)


def _find_obstacle(
    reversal: Reversal, subject: KubeObject, signed_end: SignedEnd, context: ActionContext
) -> str:
    """Say why the reversal may not be sent to this object, or return ''."""
    if obstacle := describe_obstacle(reversal, subject) or describe_unknown_write(subject, context):
        return obstacle
    if context.own_writes is None:
        return ""
    # A change of release 0.8.0 cancelled nothing. If it was the last to write, its stamp gives it away.
    stamp = subject.annotations.get(PROPOSAL_ANNOTATION, "")
    lasting_paths = context.own_writes.list_lasting_paths(stamp, after_record=signed_end.end.origin_record)
    for path in reversal.paths:
        if any(is_within_path(lasting_path, path) for lasting_path in lasting_paths):
            return f"a later change has set {path} of {subject} for good"
    return ""


def _covers_step(reversal: Reversal, other: Reversal) -> bool:
    """Once a step is back, a later step on the same fields has nothing left to take back either."""
    return (
        other.uid == reversal.uid and other.number >= reversal.number and {*other.paths} <= {*reversal.paths}
    )


def describe_held_rollouts(reversals: Iterable[Reversal], context: ActionContext) -> str:
    """Say why these reversals do not reach all pods, or return ''. Raises what a read raises."""
    causes = (
        describe_held_rollout(reversal, KubeObject(_fetch_document(reversal, context)))
        for reversal in filter(replaces_pods, reversals)
    )
    return "; ".join(dict.fromkeys(filter(None, causes)))


def _fetch_document(reversal: Reversal, context: ActionContext) -> Object:
    write = reversal.write
    try:
        return context.cluster.get(write.kind, write.name, write.namespace or None).raw
    except NotFound:
        return {}


def _require_due_or_own(
    signed_end: SignedEnd, request: ChangeRequest, effective_policy: EffectivePolicy, now: datetime
) -> None:
    if now >= signed_end.end.at + MAX_LATENESS:
        raise BadInput(TOO_LATE)
    requester_ids = effective_policy.collect_requester_ids(signed_end.proposal)
    requester_ids |= effective_policy.collect_linked_ids(*signed_end.end.earlier_requesters)
    if (
        now < signed_end.end.at
        and effective_policy.resolve_canonical_id(request.requester) not in requester_ids
    ):
        raise PolicyDenied(
            "only a requester ends a change early", rule="not-requester", hint="request its undo"
        )


def _require_signed_harms(preview: Preview, signed_end: SignedEnd) -> None:
    for finding in preview.assessment.findings:
        harms = replace(preview.assessment, findings=(finding,)).list_harm_digests()
        if finding.is_final or not set(harms).issubset(signed_end.end.harms):
            raise BadInput(
                f"going back would do harm that its approvers did not see: {finding.format_sentence()}"
            )

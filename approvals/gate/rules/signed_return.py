"""Finds what a return may write. The builder of a return and the executor both ask here.

Threat: a return writes what nobody signed, takes back what was never made, or runs twice.
Mechanism: the reversals come from the original's sealed proposal. The audit log, and no row, says which steps were
sent, and which reversals. The caller checks the original's signatures against today's policy.
Guarantee: a reversal is sent only after its step, and again only if it never arrived. It is never sent after the change
was kept or the database was restored, and never for a field that a later change has set for good.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import timedelta

from interlock.approvals.clusters.actions.restore_fields import build_return_args
from interlock.approvals.gate.cancelled_fields import read_cancellations
from interlock.approvals.gate.decisions import Decision, Signer
from interlock.approvals.gate.proposal import End, Proposal
from interlock.approvals.gate.reversal import Reversal
from interlock.approvals.gate.rules.checks import ProposalInvalid, RetryLater
from interlock.approvals.gate.rules.end_order import (
    list_live_pauses,
    list_paused_deployers,
    require_nested_end,
)
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.gate.targets import RecordEntry, list_operations, read_recent_record
from interlock.approvals.sequences.arguments import SEQUENCE_ACTION
from interlock.core.audit.log import AuditLog
from interlock.core.clock import parse_time
from interlock.core.errors import BadInput, NotFound, PolicyDenied
from interlock.core.formats.json_view import JsonView

MAX_LATENESS = timedelta(hours=1)
RESTORE_RECORD_KIND = "store.restored"
RESTORED = "the database was restored from a backup, which lacks what happened to the change afterwards"
_SHORTEST_RETRY_DELAY = timedelta(seconds=5)
_LONGEST_RETRY_DELAY = timedelta(minutes=5)


@dataclass(frozen=True)
class SignedEnd:
    """A change with an end, as its approvers signed it. `end.at` is exact, also for a duration."""

    row: ChangeRow
    proposal: Proposal
    decisions: tuple[Decision, ...]
    end: End


def compute_retry_delay(failure_count: int) -> timedelta:
    """Return how long a return waits after so many failed attempts. The first repetition follows at once."""
    if failure_count < 2:
        return timedelta()
    doublings = min(failure_count - 2, 10)
    return min(_SHORTEST_RETRY_DELAY * (1 << doublings), _LONGEST_RETRY_DELAY)


def load_signed_end(change_store: ChangeStore, signer: Signer, change_id: str) -> SignedEnd:
    """Raise ProposalInvalid unless the change has an end, and its seal and its signatures are genuine."""
    try:
        row, signed_decisions = change_store.get(change_id)
        signer.verify_card_seal(row.id, row.digest, row.card)
        proposal = row.load_proposal()
        decisions = signer.verify_all_decisions(signed_decisions, row.id, row.digest)
    except (PolicyDenied, NotFound) as error:
        raise ProposalInvalid(error.message, "revoke") from None
    if proposal.end is None:
        raise ProposalInvalid(f"{change_id} has no end", "revoke")
    end = proposal.end
    if end.seconds:
        claims = _list_records(change_store.audit, proposal, "claim", digest=proposal.digest)
        if not claims:
            raise ProposalInvalid(f"{proposal.id} is not known to have changed anything", "revoke")
        end = replace(end, at=parse_time(claims[0].get_text("ends_at")))
    return SignedEnd(row, proposal, decisions, end)


def predates_restore(audit: AuditLog, end: End) -> bool:
    return bool(audit.of_kind(RESTORE_RECORD_KIND, after=end.origin_record))


def reject_restored_end(audit: AuditLog, proposal: Proposal) -> None:
    """Raise ProposalInvalid for a change whose return would not run, because it was proposed before a restore."""
    if proposal.end and predates_restore(audit, proposal.end):
        raise ProposalInvalid(RESTORED, "stale")


def require_timely_end(change_store: ChangeStore, signer: Signer, proposal: Proposal) -> None:
    """Raise ProposalInvalid unless a change that runs now ends in order, and within the pauses that it needs."""
    if proposal.end is None:
        return
    cluster, end = proposal.target.cluster, proposal.end.start_duration(change_store.clock.now())
    try:
        require_nested_end(change_store, cluster, end)
    except BadInput as error:
        raise ProposalInvalid(f"{error.message}; {error.hint}", "stale") from None
    uncovered_deployers = set(end.deployers)
    for pause in list_live_pauses(change_store, cluster, end.deployers.__contains__):
        signed_pause = load_signed_end(change_store, signer, pause.id)
        made_end = replace(
            signed_pause.end, reversals=tuple(list_made_reversals(change_store.audit, signed_pause))
        )
        if end.at <= made_end.at:
            uncovered_deployers -= set(list_paused_deployers(cluster, made_end))
    if uncovered_deployers:
        raise ProposalInvalid("the pause that it needs has ended", "stale")


def read_kept_record(change_store: ChangeStore, signer: Signer, kept_id: str) -> list[RecordEntry]:
    """Return the recent changes of the objects that a kept change wrote."""
    origin = load_signed_end(change_store, signer, load_signed_end(change_store, signer, kept_id).end.origin)
    return read_recent_record(change_store, origin.row.id, list_operations(origin.proposal))


def list_made_reversals(audit: AuditLog, signed_end: SignedEnd) -> list[Reversal]:
    """Return the reversals of the steps that were made, in their signed order, without the cancelled fields.

    Raises ProposalInvalid if the change was kept, has not finished, or changed nothing.
    """
    proposal = signed_end.proposal
    if any(claim.get_text("keeps") == proposal.id for claim in _list_records(audit, proposal, "claim")):
        raise ProposalInvalid(f"{proposal.id} was kept", "revoke")
    results = _list_records(audit, proposal, "succeed", "fail", digest=proposal.digest)
    if not any(result.get_bool("changed") for result in results):
        raise ProposalInvalid(f"{proposal.id} is not known to have changed anything", "revoke")
    reversals = list(signed_end.end.reversals)
    if proposal.action == SEQUENCE_ACTION:
        stages = read_step_stages(audit, proposal, proposal.digest)
        reversals = [entry for entry in reversals if stages.get(entry.number, "not made") != "not made"]
    return read_cancellations(audit, signed_end.end).narrow_reversals(reversals)


def list_sent_numbers(
    audit: AuditLog, original: Proposal, *, except_digest: str = "", is_read_back: bool = False
) -> set[int]:
    """Return the numbers of the reversals that other returns sent or may still send, or only those read back."""
    numbers: set[int] = set()
    for claim in _list_records(audit, original, "claim"):
        digest = claim.get_text("digest")
        if claim.get_text("returns") != original.id or digest == except_digest:
            continue
        has_ended = bool(_list_records(audit, original, "succeed", "fail", "stale", digest=digest))
        stages = read_step_stages(audit, original, digest)
        steps = _list_records(audit, original, "step", digest=digest)
        done_positions = {step.get_int("step") for step in steps if step.get_text("state") == "done"}
        for position, number in enumerate(claim.get_text("reversals").split(), start=1):
            is_sent = not has_ended or stages.get(position, "not made") != "not made"
            if position in done_positions if is_read_back else is_sent:
                numbers.add(int(number))
    return numbers


def read_step_stages(audit: AuditLog, original: Proposal, digest: str) -> dict[int, str]:
    """Return the last stage of each started step of the run with this digest."""
    records = _list_records(audit, original, "intend", "step", digest=digest)
    return {record.get_int("step") or 0: record.get_text("state") for record in records}


def list_reversal_numbers(proposal: Proposal) -> list[int]:
    steps = JsonView(proposal.args).get_children("steps")
    return [step.get_int("args", "signed", "number") or 0 for step in steps]


def require_signed_return(audit: AuditLog, proposal: Proposal, signed_end: SignedEnd) -> None:
    """Raise ProposalInvalid unless the return sends only signed reversals that are due to be sent.

    The steps build their writes from these arguments alone, and the preflight compares those with the proposal's.
    Raises RetryLater while a later change may be writing one of its fields.
    """
    if predates_restore(audit, signed_end.end):
        raise ProposalInvalid(RESTORED, "revoke")
    cancellations = read_cancellations(audit, signed_end.end)
    if cancellations.undecided_id:
        raise RetryLater(f"{cancellations.undecided_id} sets one of its fields, and has not finished")
    numbers = list_reversal_numbers(proposal)
    reversals = [entry for entry in list_made_reversals(audit, signed_end) if entry.number in numbers]
    is_signed = (
        proposal.action == SEQUENCE_ACTION
        and proposal.args
        == build_return_args(signed_end.proposal.target.cluster, reversals, proposal.made_at)
        and proposal.harms == signed_end.end.harms
        and proposal.expires_at <= signed_end.end.at + MAX_LATENESS
    )
    if not is_signed and cancellations.change_ids:
        raise ProposalInvalid(f"{cancellations.change_ids[-1]} has set one of its fields for good", "stale")
    if not is_signed and cancellations.back_id:
        raise ProposalInvalid(f"{cancellations.back_id} has set one of its fields back", "stale")
    if not is_signed:
        raise ProposalInvalid(f"this is not the return that was signed with {proposal.returns}", "revoke")
    if list_sent_numbers(audit, signed_end.proposal, except_digest=proposal.digest).intersection(numbers):
        raise ProposalInvalid("the audit log says that this return was sent before", "revoke")


def _list_records(audit: AuditLog, original: Proposal, *events: str, digest: str = "") -> list[JsonView]:
    # Without a digest, the claims are sought that keep or return the original. Each has its id.
    mentioning = digest or original.id
    records = [
        record
        for event in events
        for record in audit.of_kind(f"change.{event}", after=original.record, mentioning=mentioning)
    ]
    bodies = [JsonView(record.body) for record in sorted(records, key=lambda record: record.seq)]
    return [body for body in bodies if not digest or body.get_text("digest") == digest]

"""Follows what a declared request started, until its outcome can be read.

The texts quote nothing that was read, because everybody who may see the change sees them.
The change stays at the stage `applied` if its work succeeds, and becomes `not_helped` if it fails.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.access.backends.request_reads import (
    RequestReadServices,
    compute_source_address_digest,
    open_request_source,
)
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import VERB_BY_REQUEST_OUTCOME, Progress, RequestOutcome, Stage
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.actions.run_task import RunTaskArgs
from interlock.approvals.tasks.requests.bound_request import BoundRequest, OutcomeReading
from interlock.core.errors import InterlockError, suppress_read_errors
from interlock.core.identity import Principal
from interlock.core.text.wording import format_time_of_day


@dataclass(frozen=True)
class SentRequest:
    """A change whose call was sent, or may have been. `args` are not redacted."""

    change: Change
    args: RunTaskArgs
    requester: Principal


def poll_request_outcome(
    runtime: RequestReadServices, sent_request: SentRequest, progress: Progress, now: datetime
) -> Progress:
    """Read the outcome once, and return the new progress."""
    if not progress.request_outcome:
        text = "It is not known whether the call took effect. It is not sent again."
        if sent_request.change.state == "SUCCEEDED":
            text = "The call was sent once, and the server accepted it."
        progress = _record_outcome(progress, "applied", "awaited", text, now)
    request = _find_unchanged_request(runtime, sent_request.args)
    if request is None:
        text = "I cannot tell the outcome: the request's settings have changed since."
        return _record_outcome(progress, "unknown", "unknown", text, now)
    source = request.settings.source.partition(":")[2]
    reading = _read_outcome(runtime, sent_request, request)
    if reading and reading.state != "running":
        stage: Stage = "applied" if reading.state == "succeeded" else "not_helped"
        text = runtime.redactor.clean_text(_describe_outcome(reading, source))
        progress = progress.model_copy(update={"is_later_attempt": reading.is_later_attempt})
        return _record_outcome(progress, stage, reading.state, text, now)
    status = f"{source} shows no outcome" if reading else f"{source} could not be read"
    deadline = progress.milestones[0].at + timedelta(minutes=request.declaration.outcome.within_minutes)
    if now >= deadline:
        reason = f"in {source}, {runtime.redactor.clean_text(reading.text)}" if reading else status
        return _record_outcome(progress, "unknown", "unknown", f"I cannot tell the outcome: {reason}.", now)
    return progress.copy_with_waiting_text(
        f"So far, {status}. I look until {format_time_of_day(deadline, now)}."
    )


def _describe_outcome(reading: OutcomeReading, source: str) -> str:
    subject = "A later attempt" if reading.is_later_attempt else "It"
    sentences = [f"{subject} {VERB_BY_REQUEST_OUTCOME[reading.state]}, as read from {source}.", reading.text]
    if reading.is_later_attempt:
        sentences.append("The result of the attempt that this call started was not read.")
    return " ".join(filter(None, sentences))


def _find_unchanged_request(runtime: RequestReadServices, args: RunTaskArgs) -> BoundRequest | None:
    assert args.seen_target is not None
    try:
        request = runtime.settings.get_section(ApprovalsSettings).task_catalogue.load_task(args.task).request
        if request is None or request.digest != args.seen_target.declaration:
            return None
        source_address = compute_source_address_digest(runtime, request)
    except InterlockError:
        return None
    return request if source_address == args.seen_target.source_address else None


def _read_outcome(
    runtime: RequestReadServices, sent_request: SentRequest, request: BoundRequest
) -> OutcomeReading | None:
    """Return None if the source could not be read."""
    args = sent_request.args
    assert args.seen_target is not None
    with suppress_read_errors():
        parameters = request.validate_parameters(args.parameters)
        with open_request_source(runtime, sent_request.requester, request) as (fetch_json, _):
            return request.read_outcome(fetch_json, parameters, args.seen_target.fields)
    return None


def _record_outcome(
    progress: Progress, stage: Stage, outcome: RequestOutcome, text: str, now: datetime
) -> Progress:
    return progress.copy_with_milestone(stage, now, text).model_copy(update={"request_outcome": outcome})

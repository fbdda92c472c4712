"""Follows the Jobs that `cronjob-run` and `rerun-job` started, until they end. The executor itself waits for a task.

The texts name only the Job, its result and Kubernetes' reason, because everybody who may see the change sees them.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime

from pydantic import JsonValue

from interlock.agent.investigation.calls import ToolCaller
from interlock.approvals.clusters.job_endings import (
    EndedJob,
    JobEnding,
    find_job_ending,
    judge_job_events,
    select_worst_ending,
)
from interlock.approvals.contract.writes import Create
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import Progress, RequestOutcome, Stage
from interlock.approvals.sequences.arguments import SEQUENCE_ACTION
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.errors import Forbidden, InterlockError, NotFound, NotServed, PolicyDenied, StoreFailed
from interlock.core.formats.canonical_json import Digest, compute_json_digest
from interlock.core.formats.json_view import JsonView, view_json

_JOB_ACTIONS = ("cronjob-run", "rerun-job")
_STAGE_BY_OUTCOME: dict[RequestOutcome, Stage] = {
    "failed": "not_helped",
    "unknown": "unknown",
    "succeeded": "applied",
}
"""Worst first."""


@dataclass(frozen=True)
class _JobReading:
    outcome: RequestOutcome
    sentence: str
    job: EndedJob | None = None


def list_started_jobs(change: Change) -> list[ObjectRef]:
    jobs = []
    for number, (action, args) in enumerate(list_request_steps(change.action, change.args), start=1):
        if action in _JOB_ACTIONS:
            stamp = Digest(change.digest)
            if change.action == SEQUENCE_ACTION:
                stamp = compute_json_digest([change.digest, number])
            namespace = JsonView(args).get_text("namespace")
            creation = Create("jobs.batch", namespace, JsonView(args).get_text("name"), {})
            jobs.append(ObjectRef("Job", namespace, creation.format_object_name(stamp)))
    return jobs


def poll_job_ends(change: Change, progress: Progress, call_tool: ToolCaller, now: datetime) -> Progress:
    """Read the change's Jobs once, and return the new progress."""
    jobs = list_started_jobs(change)
    if not progress.request_outcome:
        progress = progress.copy_with_milestone("applied", now, f"Started {', '.join(map(str, jobs))}.")
    readings = [_read_job(job, call_tool, change) for job in jobs]
    outcomes = {reading.outcome for reading in readings}
    text = " ".join(reading.sentence for reading in readings)
    if "awaited" in outcomes:
        return progress.model_copy(update={"request_outcome": "awaited", "waiting": text})
    outcome = next(outcome for outcome in _STAGE_BY_OUTCOME if outcome in outcomes)
    progress = progress.copy_with_milestone(_STAGE_BY_OUTCOME[outcome], now, text)
    ended_jobs = tuple(reading.job for reading in readings if reading.job)
    return progress.model_copy(update={"request_outcome": outcome, "ended_jobs": ended_jobs})


def list_final_jobs(change: Change) -> tuple[EndedJob, ...]:
    """Return the ended Jobs of a change. The follow-up has the last word on a Job that the executor did not see fail."""
    follow_up = change.follow_up
    if follow_up and follow_up.ended_jobs:
        # The Jobs that completed must not stand for another one that could not be read.
        tells_outcome = select_worst_ending(follow_up.ended_jobs).outcome == follow_up.request_outcome
        return follow_up.ended_jobs if tells_outcome else ()
    if change.outcome is None or change.cause != "job_ended":
        return ()
    is_followed = change.state != "FAILED" and bool(list_started_jobs(change))
    return () if is_followed else change.outcome.jobs


def read_deleted_job_outcome(call_tool: ToolCaller, job_args: dict[str, JsonValue], since: datetime) -> str:
    """Return "succeeded" or "failed" from the history, "awaited" if it may still record that, or else "unknown"."""
    try:
        history = view_json(call_tool("object_history", job_args | {"limit": 1}).data)
    except NotFound, NotServed, PolicyDenied, Forbidden:
        return "unknown"
    version = history.get_children("versions")[0]
    start = since.replace(microsecond=0)
    if version.get_text("change") != "deleted":
        has_gap = any((gap.get_time("end") or start) > start for gap in history.get_children("gaps"))
        # The recorder stores a deletion a moment after it happens.
        return "unknown" if has_gap else "awaited"
    if (version.get_time("at") or start) < start:  # an earlier Job can have had the same name
        return "unknown"
    return version.get_text("outcome") or "unknown"


def list_failed_jobs(progress: Progress) -> list[ObjectRef]:
    failed_jobs = [job for job in progress.ended_jobs if job.ending.outcome == "failed"]
    return [ObjectRef("Job", job.namespace, job.name) for job in failed_jobs]


def _read_job(job: ObjectRef, call_tool: ToolCaller, change: Change) -> _JobReading:
    job_args: dict[str, JsonValue] = {"kind": "job", "namespace": job.namespace, "name": job.name}
    ending = _recall_executor_ending(job, change)
    try:
        try:
            ending = ending or find_job_ending(
                KubeObject(view_json(call_tool("kubernetes_get", job_args).data).raw)
            )
        except NotFound:
            ending = _read_deleted_job(job_args, call_tool, change.requested_at)
    except StoreFailed:
        raise
    except PolicyDenied, Forbidden:
        return _JobReading("unknown", f"I cannot tell how {job} ends: I may not read it for its requester.")
    except InterlockError:
        return _JobReading("awaited", f"{job} could not be read. I keep trying.")
    if ending is None:
        return _JobReading("awaited", f"{job} has not ended yet.")
    ended_job = EndedJob(job.namespace, job.name, ending)
    return _JobReading(ending.outcome, f"{ended_job.format_sentence()}.", ended_job)


def _recall_executor_ending(job: ObjectRef, change: Change) -> JobEnding | None:
    """Return the end that the executor saw, because the Job may be deleted by now."""
    for ended_job in change.outcome.jobs if change.outcome else ():
        is_same_job = (ended_job.namespace, ended_job.name) == (job.namespace, job.name)
        if is_same_job and ended_job.ending.outcome != "unknown":
            return ended_job.ending
    return None


def _read_deleted_job(
    job_args: dict[str, JsonValue], call_tool: ToolCaller, since: datetime
) -> JobEnding | None:
    """Return None while the history may still record its end."""
    with suppress(NotFound, NotServed, PolicyDenied, Forbidden):
        events = view_json(call_tool("kubernetes_events", job_args).data).get_children("events")
        ending = judge_job_events(event.get_text("reason") for event in events)
        if ending.outcome != "unknown":
            return ending
    outcome = read_deleted_job_outcome(call_tool, job_args, since)
    if outcome == "succeeded":
        return JobEnding("succeeded")
    if outcome == "failed":
        return JobEnding("failed")
    return None if outcome == "awaited" else JobEnding("unknown")

"""Follows the Jobs that `cronjob-run` and `rerun-job` started, until they end. The executor itself waits for a task.

The texts name only the Job, its result and Kubernetes' reason, because everybody who may see the change sees them.
"""

from __future__ import annotations

import re
from contextlib import suppress
from datetime import datetime

from pydantic import JsonValue

from interlock.agent.investigation.calls import ToolCaller
from interlock.approvals.clusters.job_endings import JobEnding, find_job_ending, judge_job_events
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
    outcomes = {outcome for outcome, _ in readings}
    text = " ".join(sentence for _, sentence in readings)
    if "awaited" in outcomes:
        return progress.model_copy(update={"request_outcome": "awaited", "waiting": text})
    outcome = next(outcome for outcome in _STAGE_BY_OUTCOME if outcome in outcomes)
    progress = progress.copy_with_milestone(_STAGE_BY_OUTCOME[outcome], now, text)
    return progress.model_copy(update={"request_outcome": outcome})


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


def list_failed_jobs(change: Change, progress: Progress) -> list[ObjectRef]:
    text = progress.milestones[-1].text if progress.milestones else ""
    failure = JobEnding("failed")
    return [
        job for job in list_started_jobs(change) if failure.format_sentence(job.namespace, job.name) in text
    ]


def _read_job(job: ObjectRef, call_tool: ToolCaller, change: Change) -> tuple[RequestOutcome, str]:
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
        return "unknown", f"I cannot tell how {job} ends: I may not read it for its requester."
    except InterlockError:
        return "awaited", f"{job} could not be read. I keep trying."
    if ending is None:
        return "awaited", f"{job} has not ended yet."
    return ending.outcome, f"{ending.format_sentence(job.namespace, job.name)}."


def _recall_executor_ending(job: ObjectRef, change: Change) -> JobEnding | None:
    """Return the end that the executor saw, because the Job may be deleted by now."""
    evidence = change.outcome.evidence if change.outcome else ""
    if JobEnding("succeeded").format_sentence(job.namespace, job.name) in evidence:
        return JobEnding("succeeded")
    failure = re.escape(JobEnding("failed").format_sentence(job.namespace, job.name))
    match = re.search(rf"{failure}(?:: (\w+))?", evidence)
    return JobEnding("failed", match[1] or "") if match else None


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

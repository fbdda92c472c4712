"""Checks whether the condition of a watch is met.

All reads are tool calls that the policy checks. No language model is called.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from pydantic import JsonValue

from interlock.agent.changes.follow_up.job_end import read_deleted_job_outcome
from interlock.agent.intake.watches import Condition, Until
from interlock.agent.investigation.calls import ToolCaller
from interlock.agent.investigation.objects import CitedObject, parse_job_run
from interlock.approvals.clusters.rollouts import check_rollout_status
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.json_view import view_json
from interlock.core.redaction import Redactor
from interlock.core.text.wording import format_count
from interlock.tools.analysis.diagnose import sentences
from interlock.tools.analysis.diagnose.problem import parse_problems
from interlock.tools.sources.kubernetes.query import QueryData

_MAX_PODS = 2_000
_ROLLOUT_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
KINDS_BY_CONDITION: dict[Condition, tuple[str, ...]] = {
    "rolled_out": _ROLLOUT_KINDS,
    "restarted": _ROLLOUT_KINDS,
    "finished": ("Job",),
    "healthy": (*_ROLLOUT_KINDS, "CronJob", "Service", "Node"),
    "failing": (*_ROLLOUT_KINDS, "CronJob", "Job", "Service", "Node"),
}
"""The object kinds that support each condition."""


@dataclass(frozen=True)
class Observation:
    """The state of a watch condition, and a sentence that describes it.

    `failed` means that the condition will never be met.
    """

    state: Literal["waiting", "met", "failed"]
    text: str
    is_unread: bool = False
    value: float | None = None


def check_watch_condition(
    until: Until, cluster: str, call_tool: ToolCaller, redactor: Redactor, since: datetime | None = None
) -> Observation:
    """Read the watched object and report whether the condition is met. `since` is the start of the watch.

    Raises BadInput if the object's kind does not support the condition. Raises the InterlockError of the
    cluster or the policy, such as NotFound if the object no longer exists.
    """
    ref = until.subject
    if ref.kind not in KINDS_BY_CONDITION[until.condition]:
        raise BadInput(
            f"I cannot tell {until}: that needs a {' or '.join(KINDS_BY_CONDITION[until.condition])}"
        )
    target_args: dict[str, JsonValue] = {
        "kind": ref.kind.lower(),
        "namespace": ref.namespace,
        "name": ref.name,
    }
    target_args |= {"cluster": cluster} if cluster else {}
    try:
        raw_object = call_tool("kubernetes_get", target_args).data
    except NotFound:
        if since and ref.kind == "Job" and (ending := _read_job_ending(ref, call_tool, target_args, since)):
            return ending
        raise
    live_object = KubeObject(raw_object if isinstance(raw_object, dict) else {})
    if until.condition == "rolled_out":
        return _evaluate_rollout_condition(live_object, redactor)
    if until.condition == "restarted":
        return _check_restarts(ref, cluster, call_tool, since)
    if until.condition == "finished":
        return _evaluate_job_completion(CitedObject(ref, live_object, "", ""))
    return _evaluate_health_condition(until, call_tool("diagnose", target_args).data)


def _read_job_ending(
    job: ObjectRef, call_tool: ToolCaller, job_args: dict[str, JsonValue], since: datetime
) -> Observation | None:
    """Return how a deleted Job ended, or None if the history cannot tell."""
    outcome = read_deleted_job_outcome(call_tool, job_args, since)
    if outcome == "awaited":
        return Observation("waiting", f"{job} is gone.")
    if outcome == "unknown":
        return None
    return Observation(
        "met" if outcome == "succeeded" else "failed", f"{job} had {outcome} when it was deleted."
    )


def _check_restarts(
    workload: ObjectRef, cluster: str, call_tool: ToolCaller, since: datetime | None
) -> Observation:
    """A pod that is only starting has not restarted. Without `since`, the watch begins now."""
    place: dict[str, JsonValue] = {"kind": "pods", "namespace": workload.namespace, "cluster": cluster}
    query: dict[str, JsonValue] = {
        "where": [{"attribute": "owner", "value": workload.name}],
        "limit": _MAX_PODS,
    }
    listing = call_tool("kubernetes_query", place | query).parse_data(QueryData)
    rows = [row for row in listing.rows if row.owner == workload.name]
    for row in rows:
        if since is None or not row.cells.get("restarts"):
            continue
        with suppress(NotFound):
            status = view_json(call_tool("kubernetes_get", place | {"name": row.name}).data).get_child(
                "status"
            )
            for container in (
                *status.get_children("containerStatuses"),
                *status.get_children("initContainerStatuses"),
            ):
                ending = container.get_child("lastState", "terminated")
                ended_at = ending.get_time("finishedAt")
                if ended_at and ended_at >= since.replace(microsecond=0):
                    name = f"Container {container.get_text('name')} of pod {row.name}"
                    return Observation(
                        "met", f"{name} restarted at {ended_at:%H:%M} UTC ({ending.get_text('reason')})."
                    )
    if not listing.whole or listing.count > len(listing.rows):
        return Observation("waiting", f"Not all pods of {workload} could be read.", is_unread=True)
    return Observation("waiting", f"{workload} has {format_count(len(rows), 'pod')}, with no new restart.")


def _evaluate_rollout_condition(workload: KubeObject, redactor: Redactor) -> Observation:
    effect = check_rollout_status(workload)
    replica_summary = redactor.clean(effect.evidence).text
    if effect.state == "verified":
        return Observation("met", f"The rollout is done. {replica_summary}.")
    if effect.state == "failed":
        return Observation("failed", f"The rollout has failed. {replica_summary}.")
    return Observation("waiting", f"{replica_summary}.")


def _evaluate_job_completion(job: CitedObject) -> Observation:
    run = parse_job_run(job)
    if run.state == "running":
        return Observation("waiting", f"{job.ref} is running.")
    return Observation("met" if run.state == "succeeded" else "failed", f"{job.ref} has {run.state}.")


def _evaluate_health_condition(until: Until, diagnosis: JsonValue) -> Observation:
    """Evaluate a `healthy` or `failing` condition from a diagnosis.

    If the diagnosis could not read enough, the object counts as neither healthy nor failing.
    """
    problems = parse_problems(diagnosis)
    if ongoing_problem := next((problem for problem in problems if problem.is_ongoing), None):
        text = " ".join(
            filter(
                None,
                (
                    sentences.describe_problem_state(ongoing_problem),
                    sentences.describe_problem_cause(ongoing_problem),
                ),
            )
        )
        return Observation("met" if until.condition == "failing" else "waiting", text)
    report = KubeObject(diagnosis if isinstance(diagnosis, dict) else {})
    has_passed = report.get_text("verdict", "state") in ("healthy", "recovered")
    if not (has_passed or report.get_bool("doubts_only_neighbours")):
        return Observation("waiting", f"I cannot tell how {until.subject} is.", is_unread=True)
    state: Literal["met", "waiting"] = "met" if until.condition == "healthy" else "waiting"
    return Observation(
        state, f"No check finds a fault in {until.subject}. {report.get_text('caveat')}".strip()
    )

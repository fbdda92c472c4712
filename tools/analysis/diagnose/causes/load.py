"""Explains a problem by a change in load: a scaling, or a Job that competes for a shared peer."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

from interlock.core.clusters.objects import build_ref
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.wording import format_time_of_day
from interlock.tools.analysis.changes.edits import find_last_manual_scaling
from interlock.tools.analysis.changes.model import Change
from interlock.tools.analysis.diagnose.causes.case import CLOCK_TOLERANCE, Case, format_change_actor
from interlock.tools.analysis.diagnose.model import Chain, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import Cause, Remedy, RemedyKind
from interlock.tools.analysis.diagnose.sentences import format_name_with_namespace

_SCALING_WINDOW, _STARTUP_WINDOW = timedelta(minutes=20), timedelta(minutes=5)
_CONTENTION_PATTERN = compile_linear(
    r"statement timeout|lock timeout|deadlock|lock wait|holding the lock|waiting for \w+Lock|\b429\b|rate limit"
    r"|too many (?:requests|clients|connections)|connection slots",
    ignore_case=True,
)


def explain_by_scaling(case: Case, chain: Chain) -> Chain:
    """Set the cause to a change of the replica count around the time when the problem began.

    If the root finding says that the workload was scaled down, the time does not matter and the cause is
    proven. An existing cause is kept.
    """
    workload_object = case.context.workloads.get(case.workload)
    scaling = (
        next(
            iter(
                case.list_changes_in_effect(
                    workload_object, find_last_manual_scaling(workload_object), "scaling"
                )
            ),
            None,
        )
        if workload_object and not chain.cause
        else None
    )
    if scaling is None or scaling.at is None:
        return chain
    is_scaled_down = bool(chain.root.facts.get("scaled_down"))
    if not is_scaled_down and (
        case.onset is None or not -_STARTUP_WINDOW <= case.onset - scaling.at <= _SCALING_WINDOW
    ):
        return chain
    summary = f"It was scaled to {scaling.fields[0].new} at {format_time_of_day(scaling.at, case.context.now)}{format_change_actor(scaling)}."
    cause = Cause(
        certainty="proven" if is_scaled_down else "likely",
        edge="owner",
        subject=case.workload,
        change=scaling,
        summary=summary,
    )
    return replace(chain, cause=cause, statements=(*chain.statements, case.build_change_statement(scaling)))


def explain_by_competing_job(case: Case, chain: Chain) -> Chain:
    """Set the cause to a running Job that uses the same peer and started just before the workload had to wait
    for that peer.
    """
    if chain.cause or case.onset is None or not _CONTENTION_PATTERN.search(chain.root.facts.get("line", "")):
        return chain
    for job_object in case.context.list_objects("jobs"):
        job, started_at = build_ref(job_object), job_object.get_time("status", "startTime")
        if (
            not job_object.get_int("status", "active")
            or started_at is None
            or case.context.resolve_owning_workload(job) == case.workload
        ):
            continue
        if -CLOCK_TOLERANCE <= case.onset - started_at <= _STARTUP_WINDOW and case.has_shared_dependency(job):
            name = format_name_with_namespace(job, implied_namespace=case.namespace)
            shared_target = "it" if case.workload in case.context.get_dependencies(job) else "the same peer"
            summary = f"Job {name}, which uses {shared_target}, was started at {format_time_of_day(started_at, case.context.now)} and still runs."
            change = Change(kind="creation", subject=job, at=started_at)
            stop_remedy = Remedy(
                kind=RemedyKind.DELETE_JOB, target=job, summary=f"stop Job {name}, or let it finish"
            )
            return replace(
                chain,
                cause=Cause(certainty="likely", edge="address", subject=job, change=change, summary=summary),
                statements=(*chain.statements, Statement(f"{job} is active", (build_get_object_call(job),))),
                remedies=(stop_remedy,),
            )
    return chain

"""Explains a problem by a scaling."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

from interlock.core.text.wording import format_time_of_day
from interlock.tools.analysis.changes.edits import find_last_manual_scaling
from interlock.tools.analysis.diagnose.causes.case import Case, format_change_actor
from interlock.tools.analysis.diagnose.model import Chain
from interlock.tools.analysis.diagnose.problem import Cause

_SCALING_WINDOW, _STARTUP_WINDOW = timedelta(minutes=20), timedelta(minutes=5)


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

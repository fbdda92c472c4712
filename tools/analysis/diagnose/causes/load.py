"""Explains a problem by a scaling."""

from __future__ import annotations

from dataclasses import replace

from interlock.core.text.wording import format_time_of_day
from interlock.tools.analysis.changes.edits import find_last_manual_scaling
from interlock.tools.analysis.diagnose.causes.case import Case, format_change_actor
from interlock.tools.analysis.diagnose.model import Chain
from interlock.tools.analysis.diagnose.problem import Cause


def explain_by_scaling(case: Case, chain: Chain) -> Chain:
    """Set the cause to the last scaling, if the root finding says that the workload was scaled down."""
    workload_object = case.context.workloads.get(case.workload)
    if chain.cause or workload_object is None or not chain.root.facts.get("scaled_down"):
        return chain
    last_scaling = find_last_manual_scaling(workload_object)
    scaling = next(iter(case.list_changes_in_effect(workload_object, last_scaling, "scaling")), None)
    if scaling is None or scaling.at is None:
        return chain
    summary = f"It was scaled to {scaling.fields[0].new} at {format_time_of_day(scaling.at, case.context.now)}{format_change_actor(scaling)}."
    cause = Cause(
        certainty="proven",
        edge="owner",
        subject=case.workload,
        change=scaling,
        summary=summary,
    )
    return replace(chain, cause=cause, statements=(*chain.statements, case.build_change_statement(scaling)))

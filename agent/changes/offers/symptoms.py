"""Measures the symptom of an offered fix, so that the follow-up can tell whether it ended."""

from __future__ import annotations

import re
from collections.abc import Collection

from interlock.agent.changes.follow_up.measurement import measure_baseline
from interlock.agent.changes.follow_up.traffic import TrafficReader
from interlock.agent.investigation.calls import ToolCaller
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe
from interlock.core.errors import BadInput, suppress_read_errors
from interlock.tools.analysis.compare.headline import describe_difference_kind
from interlock.tools.analysis.compare.model import Difference
from interlock.tools.registry import ToolRunner

_TOLERATED_PART_OF_RISE = 0.1


def measure_chosen_symptom(
    probe: SymptomProbe, cluster: str, names: Collection[str], call_tool: ToolCaller
) -> MeasuredSymptom:
    """Measure a model's probe. `names` are those of the fix's namespaces and objects.

    Raises BadInput for a count or a recorded series whose requests no counter shows, until the model has said whether it needs any.
    """
    symptom = measure_baseline(probe, cluster, call_tool)
    measured_at = symptom.baseline.at
    traffic = TrafficReader(call_tool, symptom, names, seen_at=measured_at, now=measured_at)
    if probe.needs_requests is None and traffic.describe_uncounted_requests():
        raise BadInput(
            "this number may also fall if requests stop, and I find no counter of them",
            hint="add traffic; or set needs_requests to false, as for restarts, or to true if nothing counts them",
        )
    return symptom


def measure_difference(
    difference: Difference, cluster: str, tool_runner: ToolRunner
) -> MeasuredSymptom | None:
    """Measure the share of log lines that have the harmful value. Return None if that shows no symptom now."""
    shift = difference.shift
    if (
        shift is None
        or difference.kind != "share"
        or not difference.is_current_harm
        or shift.after <= shift.before
    ):
        return None
    # As `name=value`, `name: value` or `"name":"value"`.
    field_pattern = rf"\b{re.escape(difference.feature)}\W{{1,4}}"
    probe = SymptomProbe(
        title=f"{describe_difference_kind(difference).removeprefix('more ')} in {difference.workload.name}",
        namespace=difference.workload.namespace,
        workload=difference.workload.name,
        lines=rf"{field_pattern}{re.escape(shift.value)}\b",
        among=rf"{field_pattern}\w",
        at_most=round(shift.before + (shift.after - shift.before) * _TOLERATED_PART_OF_RISE, 2),
    )
    with suppress_read_errors():
        return measure_baseline(probe, cluster, tool_runner.call_tool)
    return None

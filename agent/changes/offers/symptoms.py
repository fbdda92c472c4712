"""Measures the harm that a comparison found, so that the follow-up can tell whether an offered fix ended it."""

from __future__ import annotations

import re

from interlock.agent.changes.follow_up.measurement import measure_baseline
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe
from interlock.core.errors import suppress_read_errors
from interlock.tools.analysis.compare.headline import describe_difference_kind
from interlock.tools.analysis.compare.model import Difference
from interlock.tools.registry import ToolRunner

_TOLERATED_PART_OF_RISE = 0.1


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

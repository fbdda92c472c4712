"""Workloads that use all the CPU or memory they may, as a monitor measures it.

Detects: firing monitors about a workload whose name or query measures usage or throttling of cpu or memory.
Source: the monitor's own state; metrics container_cpu_cfs_throttled_periods_total, kubernetes.cpu.usage.total.
Severity: warning
Fix: raise the limit, or add replicas.
Example: monitor "checkout CPU throttling" is in state Alert.
Elsewhere: Popeye container.go (109-112).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.tool import ToolCall

_RESOURCE_PATTERN = compile_linear(r"(?:^|[^a-z])(cpu|memory)(?:[^a-z]|$)", ignore_case=True)
_USAGE_PATTERN = compile_linear(
    r"usage|utili[sz]ation|throttl|saturat|\bused\b|working_set", ignore_case=True
)


def find_firing_usage_monitors(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each firing monitor that measures the CPU or memory usage of a workload."""
    for monitor in context.monitors or ():
        resource_match = _RESOURCE_PATTERN.search(monitor.name_and_query)
        workload = next(filter(monitor.mentions_workload, sorted(context.workloads)), None)
        if (
            monitor.state == "firing"
            and resource_match
            and workload
            and _USAGE_PATTERN.search(monitor.name_and_query)
        ):
            headline = f'"{monitor.name}" is in state {monitor.raw_state}'
            yield Finding(
                "usage_at_limit", "resource_exhaustion", ObjectRef("Monitor", "", monitor.name), workload,
                Statement(headline, (ToolCall.from_arguments("monitors_list"),)), severity="warning",
                facts={"resource": resource_match[1].lower()}, is_certain=False,
                details=(Statement(f'"{monitor.name}" measures {resource_match[1].lower()} usage'),),
            )  # fmt: skip


CHECK = Check(
    find_firing_usage_monitors,
    Brief("uses all the {resource} it may", "raise the {resource} limit or reduce the load"),
    symptom=Symptom.SATURATED,
    remedy=RemedyKind.SET_RESOURCES,
)

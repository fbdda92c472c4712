"""Workloads that got a lower CPU limit by their last rollout and now use all of it: they answer, and slowly.

Detects: a lowered limits.cpu, and pods whose use, as the metrics API tells it, has reached the new limit.
Source: Kubernetes docs, "Resource Management for Pods and Containers": a CPU limit is enforced by throttling, and ends no container.
Severity: critical
Fix: go back to the former CPU limit.
Example: Deployment learn/lessons uses 150m of 150m, after its last rollout changed the limit from 2 to 150m.
Elsewhere: Popeye container.go (109-112, use against limits).
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from decimal import Decimal

from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.quantities import parse_quantity
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.revisions import iter_recent_rollouts
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_POD_METRICS_RESOURCE = "pods.metrics.k8s.io"
_CPU_LIMIT_PATH = ".resources.limits.cpu"
_SATURATION_RATIO = Decimal("0.9")
_MAX_ROLLOUT_AGE = timedelta(days=7)


def find_lowered_cpu_limit_throttling(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload that uses at least 90 % of a recently lowered CPU limit."""
    for workload, changed_at, change in iter_recent_rollouts(context, _MAX_ROLLOUT_AGE):
        field = next(
            (field_change for field_change in change.fields if field_change.path.endswith(_CPU_LIMIT_PATH)),
            None,
        )
        old_limit, new_limit = (
            (parse_quantity(limit_text) for limit_text in (field.old, field.new)) if field else (None, None)
        )
        if field is None or old_limit is None or new_limit is None or new_limit >= old_limit:
            continue
        cpu_usages = _list_pod_cpu_usage(context, workload)
        if cpu_usages and min(cpu_usages) >= _SATURATION_RATIO * new_limit:
            problem = f"uses all CPU that it may: its last rollout lowered the limit from {field.old} to {field.new}"
            step = f"set the CPU limit back to {field.old}"
            yield build_object_finding(
                "cpu_cut",
                workload,
                problem,
                step,
                category="resource_exhaustion",
                since=changed_at,
                key=field.path,
            )


def _list_pod_cpu_usage(context: DiagnosisContext, workload: ObjectRef) -> list[Decimal]:
    """List the CPU cores that each pod of the workload uses. Pods without metrics are omitted."""
    metrics_by_pod = context.get_objects_by_name(_POD_METRICS_RESOURCE, workload.namespace) or {}
    pod_metrics = [
        metrics_by_pod[pod.ref.name]
        for pod in context.list_workload_pods(workload)
        if pod.ref.name in metrics_by_pod
    ]
    return [
        sum(
            (
                parse_quantity(container.get_value("usage", "cpu")) or Decimal(0)
                for container in pod_metric.get_children("containers")
            ),
            Decimal(0),
        )
        for pod_metric in pod_metrics
    ]


CHECK = Check(
    find_lowered_cpu_limit_throttling,
    symptom=Symptom.SLOW,
    remedy=RemedyKind.SET_RESOURCES,
)

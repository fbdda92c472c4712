"""Workloads that use all of a CPU limit which they did not set: a LimitRange gave it to their pods when these were made.

Detects: the annotation kubernetes.io/limit-ranger with a CPU limit, and use at that limit in every pod, as the metrics API
tells it. It is a trouble where the workload warns or a caller times out; otherwise it is a note.
Source: Kubernetes docs, "Limit Ranges" and "Configure Default CPU Requests and Limits for a Namespace".
Severity: critical, info where nobody feels it
Fix: set a CPU limit of its own in the pod template, or raise the default.
Example: Deployment risk/scoring is throttled at a CPU limit of 200m, the default of LimitRange defaults.
Elsewhere: Popeye container.go (109-112, use against limits).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from decimal import Decimal

from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.workload_state import RECENT_WINDOW, is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_POD_METRICS_RESOURCE = "pods.metrics.k8s.io"
_LIMIT_RANGER_ANNOTATION = "kubernetes.io/limit-ranger"
_DEFAULTED_LIMIT_PATTERN = compile_linear(r"\bcpu(?:, [\w./-]+)* limit for container ([\w-]+)")
_TIMEOUT_PATTERN = compile_linear(r"time[ _-]?out|timed out|deadline exceeded", ignore_case=True)
_SATURATION_RATIO = Decimal("0.9")


def find_default_cpu_limit_throttling(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload whose Ready pods all use up a LimitRange's default CPU limit.

    A limit counts as used up from 90 %. Jobs and CronJobs are skipped.
    """
    for workload in sorted(
        {pod.workload for pod in context.pods if _LIMIT_RANGER_ANNOTATION in pod.raw.annotations}
    ):
        pods = [pod for pod in context.list_workload_pods(workload) if pod.ready]
        limits = [_find_saturated_default_limit(context, pod) for pod in pods]
        if limits and all(limits) and workload.kind not in ("Job", "CronJob"):
            yield _build_default_cpu_limit_finding(context, workload, pods, limits[0])


def _find_saturated_default_limit(context: DiagnosisContext, pod: Pod) -> str:
    """Return the default CPU limit that a container of the pod uses up, or an empty string."""
    defaulted_containers = {
        match[1]
        for match in _DEFAULTED_LIMIT_PATTERN.finditer(pod.raw.annotations.get(_LIMIT_RANGER_ANNOTATION, ""))
    }
    pod_metrics = (
        (context.get_objects_by_name(_POD_METRICS_RESOURCE, pod.ref.namespace) or {}).get(pod.ref.name)
        if defaulted_containers
        else None
    )
    limits = {pod_container.name: pod_container.get_limit("cpu") for pod_container in pod.containers}
    for container_metrics in pod_metrics.get_children("containers") if pod_metrics else ():
        name = container_metrics.get_text("name")
        cpu_usage, limit = (
            parse_quantity(container_metrics.get_value("usage", "cpu")),
            parse_quantity(limits.get(name)),
        )
        if name in defaulted_containers and cpu_usage and limit and cpu_usage >= _SATURATION_RATIO * limit:
            return limits[name]
    return ""


def _has_throttling_symptoms(context: DiagnosisContext, workload: ObjectRef) -> bool:
    if any(
        line.warns and is_recent(context, line.at, RECENT_WINDOW)
        for line in context.lines_by_workload.get(workload, ())
    ):
        return True
    timeouts = context.search_application_logs(_TIMEOUT_PATTERN)
    callers = {
        caller
        for caller, line, _ in timeouts
        if not line.is_informational and is_recent(context, line.at, RECENT_WINDOW)
    }
    return any(workload in context.get_dependencies(caller) for caller in callers)


def _build_default_cpu_limit_finding(
    context: DiagnosisContext, workload: ObjectRef, pods: Sequence[Pod], limit: str
) -> Finding:
    limit_range_names = (
        limit_range.name
        for limit_range in context.list_optional_in_namespace("limitranges", workload.namespace)
        if any(
            parse_quantity(limit_spec.get_value("default", "cpu")) == parse_quantity(limit)
            for limit_spec in limit_range.get_children("spec", "limits")
        )
    )
    name = next(limit_range_names, "")
    source = f"LimitRange {name}" if name else "a LimitRange"
    has_symptoms = _has_throttling_symptoms(context, workload)
    finding = build_object_finding(
        "cpu_default", workload, f"is throttled at a CPU limit of {limit} that it did not set, the default of {source}",
        "set a higher CPU limit in its pod template", category="resource_exhaustion",
        severity="critical" if has_symptoms else "info", part="fault" if has_symptoms else "context",
        since=min((pod.raw.created_at for pod in pods if pod.raw.created_at), default=None),
    )  # fmt: skip
    # The workload object does not show the limit, so the report of the diagnosis is the evidence for the
    # headline.
    return replace(finding, headline=Statement(finding.headline.text))


def link_throttling_to_slow_caller(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Return the reason why a throttled workload explains the timeouts or slowness of a caller, or an empty
    string.

    The errors of the caller must name the throttled workload, or no peer at all.
    """
    dependencies = context.get_dependencies(effect.workload)
    dependency = dependencies.get(cause.workload)
    effect_text = " ".join(statement.text for statement in (effect.headline, *effect.details[:1]))
    if dependency is None or not (
        effect.check == "slower_and_slower" or _TIMEOUT_PATTERN.search(effect_text)
    ):
        return ""
    names_another = effect.facts.get("peer") or any(
        other_dependency.failed for other_dependency in dependencies.values()
    )
    return dependency.justification if dependency.failed or not names_another else ""


CHECK = Check(
    find_default_cpu_limit_throttling,
    explains=frozenset({"slower_and_slower", "new_warning"}),
    symptom=Symptom.SLOW,
    remedy=RemedyKind.SET_RESOURCES,
)

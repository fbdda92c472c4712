"""Services that select one pod of a database by its name, when that pod is not the primary: every write fails.

Detects: writes refused by a read-only server in logs, and a Service that the writer is set to reach whose selector holds
statefulset.kubernetes.io/pod-name or apps.kubernetes.io/pod-index of one of several pods.
Source: Kubernetes docs, "StatefulSets", Pod Name Label; PostgreSQL error code 25006.
Severity: critical
Fix: select the primary by its role, so that the Service follows a failover.
Example: Service clinic/db-rw selects only pod db-0, which is a read-only standby; the primary is db-1.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks import database_refuses
from interlock.tools.analysis.diagnose.findings.log_findings import (
    classify_log_error_state,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_first_log_timeline_entry
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_POD_IDENTITY_LABELS = frozenset({"statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index"})
_READ_ONLY_PATTERN = compile_linear(
    r"read[ -]only|not (?:master|primary)|NotWritablePrimary", ignore_case=True
)
_ROLE_MESSAGE_PATTERN = compile_linear(
    r"(?P<primary>the leader with the lock|MASTER MODE enabled|transition to primary complete)"
    r"|a secondary, and following a leader|entering standby mode|Connecting to MASTER"
)
_PRIMARY_ROLE_NAMES = frozenset({"primary", "master", "leader"})


def find_services_pinned_to_standby(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each Service that selects one database pod by name, where that pod rejects writes
    as read-only.
    """
    refusal_groups = group_matching_log_lines(
        context,
        database_refuses.PATTERN,
        lambda _, match: "" if _READ_ONLY_PATTERN.search(match[0]) else None,
    )
    active_refusals = [
        group for group in refusal_groups if classify_log_error_state(context, group) == "active"
    ]
    for ref, service in context.services.items() if active_refusals else ():
        pods = (
            context.list_service_pods(ref)
            if _POD_IDENTITY_LABELS & set(service.get_string_map("spec", "selector"))
            else []
        )
        if len(pods) == 1 and len(context.list_workload_pods(pods[0].workload)) > 1:
            service_refusals = [
                group
                for group in active_refusals
                if _is_rejected_write_through_service(context, group, ref, pods[0])
            ]
            primary_name = _find_primary_pod_name(context, pods[0].workload)
            if service_refusals and primary_name != pods[0].ref.name:
                yield _build_standby_service_finding(ref, pods[0], primary_name, service_refusals)


def _is_rejected_write_through_service(
    context: DiagnosisContext, group: LogLineGroup, service: ObjectRef, pod: Pod
) -> bool:
    """Return whether the rejected writes go through the Service.

    They do if a client of the Service logs them, or if the pod itself logs them and the Service has a client.
    """
    if group.workload != pod.workload:
        return service in context.get_dependencies(group.workload)
    is_logged_by_pod = any(line.pod == pod.ref.name for line in group.lines)
    return is_logged_by_pod and any(
        service in context.get_dependencies(ref) for ref in context.workloads if ref != pod.workload
    )


def _find_primary_pod_name(context: DiagnosisContext, workload: ObjectRef) -> str:
    """Return the name of the primary pod, by its role label or else by the role that it logged last.

    Returns '' if there is not exactly one such pod.
    """
    labelled_primaries = [
        pod.ref.name
        for pod in context.list_workload_pods(workload)
        if any(
            key.lower().endswith("role") and value in _PRIMARY_ROLE_NAMES
            for key, value in pod.raw.labels.items()
        )
    ]
    primary_message_by_pod = {
        line.pod: match["primary"]
        for line, match in context.search_workload_log(workload, _ROLE_MESSAGE_PATTERN)
    }
    primary_names = labelled_primaries or [
        name for name, primary_message in primary_message_by_pod.items() if primary_message
    ]
    return primary_names[0] if len(primary_names) == 1 else ""


def _build_standby_service_finding(
    service: ObjectRef, pod: Pod, primary_name: str, refusal_groups: Sequence[LogLineGroup]
) -> Finding:
    problem = f"selects only pod {pod.ref.name}, which is a read-only standby{primary_name and f' (the primary is {primary_name})'}"
    next_step = (
        f"point Service {service.name} at {primary_name or 'the primary'}, by its role and not by a pod name"
    )
    since = min((group.first_seen for group in refusal_groups if group.first_seen), default=None)
    finding = build_object_finding(
        "service_on_standby",
        service,
        problem,
        next_step,
        workload=pod.workload,
        since=since,
        key=service.name,
    )
    moments = build_first_log_timeline_entry(line for group in refusal_groups for line in group.lines)
    # The Service object does not show the roles, so the headline cites the report and not the Service.
    return replace(finding, headline=Statement(finding.headline.text), moments=moments)


def explain_writes_through_standby_service(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Explain that the rejected writes in `effect` go through the Service in `cause`, or return ''.

    The standby itself or a client of the Service must have logged the read-only error.
    """
    uses_service = effect.workload == cause.workload or cause.subject in context.get_dependencies(
        effect.workload
    )
    return (
        f"the writes go through {cause.subject}"
        if uses_service and _READ_ONLY_PATTERN.search(effect.facts["key"])
        else ""
    )


CHECK = Check(
    find_services_pinned_to_standby,
    symptom=Symptom.ROUTING,
    remedy=RemedyKind.FIX_CONFIG,
)

"""Custom resources that say that they are not ready: of Argo CD, Flux, cert-manager, KServe, and of any operator.

Detects: `.status.conditions` with Ready, Available, Synced or Healthy False for five minutes, in the objects of well-known
controllers and in those that own the workloads; failed syncs and errors of Argo CD Applications.
Source: Kubernetes API conventions, "Typical status properties"; Argo CD docs, Application status.
Severity: critical
Fix: what the message of the condition says.
Example: Certificate shop/web-tls is not ready: Issuer letsencrypt not found.
Elsewhere: HolmesGPT toolsets/argocd.yaml (the model reads the Application).
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
    find_workload_by_similar_name,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.custom_resources import (
    list_custom_resources,
    list_managed_workloads,
)
from interlock.tools.analysis.diagnose.inputs.views import Event
from interlock.tools.analysis.diagnose.model import Finding, Statement, build_list_events_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_READINESS_CONDITION_TYPES = ("Ready", "Available", "Synced", "Healthy")
_GRACE_PERIOD = timedelta(minutes=5)
_FAILED_PHASES = frozenset({"Failed", "Error"})


def find_unready_custom_resources(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each custom resource that reports a failure and is not suspended."""
    for resource in list_custom_resources(context):
        failed_status = (
            None
            if resource.get_bool("spec", "suspend")
            else _find_argo_application_error(resource) or _find_false_readiness_condition(context, resource)
        )
        if failed_status:
            yield _build_custom_resource_finding(context, resource, failed_status)


def _find_argo_application_error(resource: KubeObject) -> JsonView | None:
    """Return the failed sync operation of an Argo CD Application, else its error condition, else None.

    Argo CD conditions have no status field.
    """
    operation = resource.get_child("status", "operationState")
    if operation.get_text("phase") in _FAILED_PHASES:
        return operation
    conditions = resource.get_children("status", "conditions")
    return next(
        (
            condition
            for condition in conditions
            if condition.get_text("type").endswith("Error") and not condition.get_text("status")
        ),
        None,
    )


def _find_false_readiness_condition(context: DiagnosisContext, resource: KubeObject) -> JsonView | None:
    for condition_type in _READINESS_CONDITION_TYPES:
        condition = resource.get_condition(condition_type)
        changed_at = condition.get_time("lastTransitionTime") or resource.created_at
        if condition.get_text("status") == "False" and (
            changed_at is None or context.now - changed_at >= _GRACE_PERIOD
        ):
            return condition
    return None


def _build_custom_resource_finding(
    context: DiagnosisContext, resource: KubeObject, failed_status: JsonView
) -> Finding:
    ref, status_message = (
        build_ref(resource),
        failed_status.get_text("message") or failed_status.get_text("reason"),
    )
    owned_workloads = list_managed_workloads(context, resource)
    workload = min(owned_workloads, key=lambda owned: owned not in context.targets, default=None)
    problem = f"is not ready: {quote_excerpt(status_message, 160)}" if status_message else "is not ready"
    failed_at = failed_status.get_time("lastTransitionTime") or failed_status.get_time("finishedAt")
    event_statements = []
    if event := _find_last_child_event(context, ref, status_message):
        event_text = f"{event.subject.kind} {event.subject.name} reports {quote_excerpt(event.message, 120)}"
        problem += f"; {event_text}"
        event_statements.append(Statement(event_text, (build_list_events_call(event.subject),)))
    return build_object_finding("custom_resource", ref, problem, f"correct what its controller says, then look at {resource.kind} {resource.name} again",
                 workload=workload or find_workload_by_similar_name(context, resource.namespace, resource.name) or ObjectRef(resource.kind, resource.namespace, resource.name),
                 since=failed_at, details=event_statements)  # fmt: skip


def _find_last_child_event(context: DiagnosisContext, ref: ObjectRef, known_message: str) -> Event | None:
    """Return the last event of a numbered child object, such as `web-tls-1`, or None.

    The condition of the parent may only say that it is waiting. Events of Pods and Jobs are skipped, and so
    are those that repeat `known_message`.
    """
    for event in reversed(context.events):
        parent, _, number = event.subject.name.rpartition("-")
        is_child = (event.subject.namespace, parent) == (ref.namespace, ref.name) and number.isdigit()
        if is_child and event.subject.kind not in ("Pod", "Job") and event.message != known_message:
            return event
    return None


CHECK = Check(
    find_unready_custom_resources,
    symptom=Symptom.NOT_READY,
    remedy=RemedyKind.INVESTIGATE,
)

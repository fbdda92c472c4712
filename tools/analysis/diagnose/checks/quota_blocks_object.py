"""Objects that are missed while a quota keeps any more of their kind from being created.

Detects: a Service that callers cannot resolve, or a claim, ConfigMap or Secret that pods wait for, in a namespace whose
ResourceQuota for that kind is used up. The API server tells only the client that it refused the object.
Source: Kubernetes docs, "Resource Quotas", Object Count Quota and Storage Resource Quota.
Severity: critical
Fix: raise the quota, then create the object.
Example: ResourceQuota shop/counts is used up (services: 11 of 11), so Service cart, which is missing, cannot be created.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks import address_wrong, dns_failure, missing_reference
from interlock.tools.analysis.diagnose.findings.event_state import is_event_resolved
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.workload_state import has_all_pods_ready
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_MISSING_PVC_PATTERN = compile_linear(r"persistentvolumeclaim \"([^\"]+)\" not found")
_QUOTA_RESOURCES_BY_KIND = {
    "Service": ("services", "count/services"),
    "ConfigMap": ("configmaps", "count/configmaps"),
    "Secret": ("secrets", "count/secrets"),
    "PersistentVolumeClaim": ("persistentvolumeclaims", "count/persistentvolumeclaims", "requests.storage"),
}


def find_objects_blocked_by_quota(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each used-up ResourceQuota that prevents the creation of a missing object."""
    for missing_ref, workload in dict.fromkeys(_iter_missing_required_objects(context)):
        for quota in context.list_optional_in_namespace("resourcequotas", missing_ref.namespace):
            if usage_text := _describe_exhausted_quota_resource(
                quota, _QUOTA_RESOURCES_BY_KIND[missing_ref.kind]
            ):
                problem = f"is used up ({usage_text}), so {missing_ref.kind} {missing_ref.name}, which is missing, cannot be created"
                next_step = f"raise quota {quota.name}, then create {missing_ref.kind} {missing_ref.name}"
                finding = build_object_finding(
                    "quota_blocks_object", build_ref(quota), problem, next_step, category="resource_exhaustion",
                    workload=workload, key=missing_ref.name, sure=False,
                )  # fmt: skip
                yield replace(finding, related=(build_ref(quota), missing_ref))


def _iter_missing_required_objects(context: DiagnosisContext) -> Iterator[tuple[ObjectRef, ObjectRef]]:
    """Yield the missing Services, ConfigMaps, Secrets and volume claims, with the workload in need.

    A Service counts only if a workload with its name exists.
    """
    for failure in (*dns_failure.find_dns_failures(context), *address_wrong.find_wrong_addresses(context)):
        if failure.state == "active" and failure.facts.get("unexposed"):
            yield ObjectRef("Service", *failure.facts["absent"].split("/")), failure.workload
    for failure in missing_reference.find_missing_references(context):
        kind, _, name = failure.facts["missing"].partition(" ")
        if failure.state == "active" and kind in _QUOTA_RESOURCES_BY_KIND:
            yield ObjectRef(kind, failure.subject.namespace, name), failure.workload
    for signal in context.signals:
        claim_match = (
            _MISSING_PVC_PATTERN.search(signal.text)
            if signal.reason in ("FailedScheduling", "Unschedulable")
            else None
        )
        if (
            claim_match
            and not is_event_resolved(context, signal)
            and not has_all_pods_ready(context, signal.workload)
        ):
            yield (
                ObjectRef("PersistentVolumeClaim", signal.subject.namespace, claim_match[1]),
                signal.workload,
            )


def _describe_exhausted_quota_resource(quota: KubeObject, resources: tuple[str, ...]) -> str:
    hard, used = quota.get_string_map("status", "hard"), quota.get_string_map("status", "used")
    for resource in resources:
        limit, used_amount = parse_quantity(hard.get(resource)), parse_quantity(used.get(resource))
        if limit is not None and used_amount is not None and used_amount >= limit:
            return f"{resource}: {used[resource]} of {hard[resource]}"
    return ""


CHECK = Check(
    find_objects_blocked_by_quota,
    explains=frozenset({"address_wrong", "dns_failure", "missing_reference", "pending_volume"}),
    symptom=Symptom.NOT_CREATED,
    remedy=RemedyKind.ADD_CAPACITY,
)

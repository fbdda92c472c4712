"""Pods refused because the namespace is at its quota.

Detects: `exceeded quota` in FailedCreate events, in QuotaExceeded events, in the condition ReplicaFailure and in the log
store, with what was requested, used and limited.
Source: Kubernetes docs, "Resource Quotas"; admission message `is forbidden: exceeded quota: NAME, requested: ..., used: ...`.
Severity: critical
Fix: raise the quota, or request less.
Example: exceeded quota: compute, requested: limits.cpu=2, used: limits.cpu=8, limited: limits.cpu=8.
Elsewhere: k8sgpt rs.go (quotes the event).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    SignalGroup,
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"\bexceeded quota:? ?(?P<name>[\w.-]*\w)?|failed quota: (?P<failed>[\w.-]*\w)|QuotaExceeded",
    ignore_case=True,
)
_QUOTA_AMOUNTS_PATTERN = compile_linear(
    r"requested: (?P<asked>[\w.,/=-]+), used: (?P<used>[\w.,/=-]+), limited: (?P<hard>[\w.,/=-]+)"
)
_MUST_SPECIFY_PATTERN = compile_linear(r"must specify ([\w.,-]*\w)")
_RESOURCE_NAME_PATTERN = compile_linear(
    r"\b(?:limits|requests)\.([\w-]+(?:\.[\w-]+)*(?:/[\w-]+)?)|\b(pods|services|cpu|memory|persistentvolumeclaims)\b"
)


def find_pods_rejected_by_quota(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each object whose pods a ResourceQuota rejected."""
    for group in group_matching_signals(context, PATTERN):
        yield _build_quota_exceeded_finding(context, group)


def _build_quota_exceeded_finding(context: DiagnosisContext, group: SignalGroup) -> Finding:
    signals = [signal for signal, _ in group.signals]
    signal_and_amounts = next(
        (
            (signal, text_match)
            for signal in signals
            if (text_match := _QUOTA_AMOUNTS_PATTERN.search(signal.text))
        ),
        None,
    )
    # Take the amounts and the quota name from the same message, because a namespace may have several quotas.
    refusal_matches = [
        match
        for signal, match in group.signals
        if signal_and_amounts is None or signal is signal_and_amounts[0]
    ]
    quota_name = next(filter(None, (match["name"] or match["failed"] for match in refusal_matches)), "")
    resource = _extract_quota_resource_names(
        signal_and_amounts[1]["asked"] if signal_and_amounts else group.primary_signal.text
    )
    namespace = group.subject.namespace
    text = (
        f"{group.subject} cannot create pods in namespace {namespace}: exceeded quota {quota_name}".rstrip()
    )
    if unset_resources := next(
        (text_match[1] for signal in signals if (text_match := _MUST_SPECIFY_PATTERN.search(signal.text))), ""
    ):
        text = f"{group.subject} cannot create pods in namespace {namespace}: quota {quota_name} asks every pod for {unset_resources}"
    if signal_and_amounts:
        text += f", requested {signal_and_amounts[1]['asked']}, used {signal_and_amounts[1]['used']}, limited {signal_and_amounts[1]['hard']}"
    elif resource and not unset_resources:
        text += f" of {resource}"
    if signal_and_amounts:
        group = replace(group, signals=((signal_and_amounts[0], group.match), *group.signals))
    quota_finding = build_signal_finding(
        context, "quota_exceeded", "resource_exhaustion", group, text, quote=PATTERN,
        facts={"quota": quota_name, "resource": resource,  "key": quota_name, "unset": unset_resources},
    )  # fmt: skip
    return replace(
        quota_finding, related=(ObjectRef("ResourceQuota", namespace, quota_name),) if quota_name else ()
    )


def _extract_quota_resource_names(text: str) -> str:
    return " and ".join(
        dict.fromkeys(match[1] or match[2] for match in _RESOURCE_NAME_PATTERN.finditer(text))
    )


def build_quota_exceeded_brief(finding: Finding) -> Brief:
    """Return the summary and next step for pods that a quota rejected."""
    quota, resource = finding.facts["quota"], finding.facts["resource"]
    if unset_resources := finding.facts["unset"]:
        return Brief(
            f"cannot create pods: quota {quota} asks every pod for {unset_resources}",
            f"set {unset_resources} in the pod template",
        )
    quota_label, resource_suffix = (
        f"quota {quota}" if quota else "the quota",
        f" of {resource}" if resource else "",
    )
    return Brief(
        f"cannot create pods: {quota_label}{resource_suffix} is used up",
        f"raise {quota_label} or lower what the pods request",
    )


CHECK = Check(
    find_pods_rejected_by_quota,
    build_quota_exceeded_brief,
    symptom=Symptom.NOT_CREATED,
    remedy=RemedyKind.ADD_CAPACITY,
    traits=Trait.POD_FAULT | Trait.FIX_REPLACES_PODS,
)

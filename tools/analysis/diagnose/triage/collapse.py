"""Merges the findings of pods that have the same problem into one finding.

The pod that the user asked about represents the group, or else the pod with the most details.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace
from datetime import timedelta

from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding, Statement

_MAX_GAP_WITHIN_OUTAGE = timedelta(minutes=5)


def merge_duplicate_findings(context: DiagnosisContext, findings: Iterable[Finding]) -> list[Finding]:
    """Return one finding for each check, workload, key, state and subject kind.

    Findings with the fact `blip`, which marks a short and harmless failure, are omitted.
    """
    findings_by_key: dict[tuple[str, ...], list[Finding]] = defaultdict(list)
    for finding in findings:
        if finding.facts.get("blip"):
            continue
        key = (
            finding.check,
            str(finding.workload),
            finding.facts.get("key", ""),
            finding.state,
            finding.subject.kind,
        )
        findings_by_key[key].append(finding)
    return [_merge_finding_group(context, duplicates) for duplicates in findings_by_key.values()]


def _select_latest_outage_findings(recovered_findings: list[Finding]) -> list[Finding]:
    """Return the findings of the latest outage, and those without an end time.

    A healthy period separates two outages.
    """
    newest_first = sorted(
        (candidate for candidate in recovered_findings if candidate.until),
        key=lambda candidate: str(candidate.until),
        reverse=True,
    )
    outage = newest_first[:1]
    for finding in newest_first[1:]:
        outage_start = min(at for candidate in outage if (at := candidate.since or candidate.until))
        if finding.until and outage_start - finding.until <= _MAX_GAP_WITHIN_OUTAGE:
            outage.append(finding)
    return [
        candidate
        for candidate in recovered_findings
        if candidate.until is None or any(candidate is outage_finding for outage_finding in outage)
    ]


def _merge_finding_group(context: DiagnosisContext, findings: list[Finding]) -> Finding:
    if findings[0].state == "recovered":
        findings = _select_latest_outage_findings(findings)
    if len(findings) == 1:
        return findings[0]
    target_pod_findings = [
        finding
        for finding in findings
        if finding.subject in context.targets and finding.subject.kind == "Pod"
    ]
    pods = {finding.subject for finding in findings}
    representative = (
        target_pod_findings
        or sorted(
            findings, key=lambda candidate: (len(candidate.details), str(candidate.subject)), reverse=True
        )
    )[0]
    earliest_start = min((candidate.since for candidate in findings if candidate.since), default=None)
    if earliest_start != representative.since:
        # The start time comes from another pod, so add that pod's first moment too.
        earliest_moments = next(
            candidate.moments[:1] for candidate in findings if candidate.since == earliest_start
        )
        representative = replace(
            representative, since=earliest_start, moments=(*earliest_moments, *representative.moments)
        )
    if len(pods) == 1 or representative.subject.kind != "Pod":
        return representative
    other_pod_names = ", ".join(sorted(ref.name for ref in pods if ref != representative.subject)[:3])
    omitted_suffix = f" and {len(pods) - 4} more" if len(pods) > 4 else ""
    # The headline's counts and times apply to one pod. The other pods have the same problem with different
    # numbers.
    other_pods_statement = Statement(
        f"The problem is the same in {other_pod_names}{omitted_suffix}: {len(pods)} pods of {representative.workload} in all"
    )
    return representative.with_details(other_pods_statement)

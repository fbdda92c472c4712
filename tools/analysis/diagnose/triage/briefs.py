"""Looks up the brief (short summary and next step), symptom, remedy and start time of a finding."""

from __future__ import annotations

from datetime import datetime, timedelta

from interlock.tools.analysis.diagnose.checks.registry import get_check_by_id
from interlock.tools.analysis.diagnose.findings.onset import find_problem_onset
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Chain, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_MAX_ONSET_LEAD = timedelta(days=1)


def get_finding_brief(finding: Finding) -> Brief:
    """Return the finding's short summary and next step: its own, or else those that its check builds."""
    return finding.brief or get_check_by_id(finding.check).build_brief(finding)


def get_finding_symptom(finding: Finding) -> Symptom:
    """Return the symptom from the finding's brief, or else from its check."""
    return get_finding_brief(finding).symptom or get_check_by_id(finding.check).symptom


def get_finding_remedy(finding: Finding) -> RemedyKind:
    """Return the remedy kind from the finding's brief, or else from its check."""
    return get_finding_brief(finding).remedy or get_check_by_id(finding.check).remedy


def find_problem_start_time(context: DiagnosisContext, chain: Chain) -> datetime | None:
    """Return when the problem of the chain's root workload began, or None if that is unknown.

    This is when its first pod stopped being ready, or else when its first fault occurred. The pod's time is
    preferred because a log may not reach back as far as the events of the crashes that it explains. For a
    pending pod, a time more than a day before the root finding belongs to another incident, so the start of
    the finding is used.
    """
    onset_moment = find_problem_onset(context, chain.root.workload)
    root_since = chain.root.since
    if (
        onset_moment
        and root_since
        and chain.root.check.startswith("pending")
        and root_since - onset_moment.at > _MAX_ONSET_LEAD
    ):
        return (
            root_since  # the much older condition is from another incident, when this pod was not pending yet
        )
    if onset_moment:
        return onset_moment.at
    workload_faults = [
        finding
        for finding in chain.path
        if finding.part == "fault" and finding.workload == chain.root.workload
    ]
    return min(
        (at for at in map(get_observed_start_time, (chain.root, *workload_faults)) if at), default=None
    )


def get_observed_start_time(finding: Finding) -> datetime | None:
    """Return the finding's start time if one of its timeline entries has that time, else None.

    This prevents a pod's age from being taken as the start of a problem.
    """
    return finding.since if any(moment.at == finding.since for moment in finding.moments) else None

"""A finding's clause, symptom and beginning."""

from __future__ import annotations

from datetime import datetime, timedelta

from interlock.tools.diagnose.check import check_named
from interlock.tools.diagnose.findings.onset import onset
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.model import Brief, Chain, Finding
from interlock.tools.diagnose.problem import RemedyKind, Symptom

_LONG_BEFORE = timedelta(days=1)


def brief_of(finding: Finding) -> Brief:
    """The finding in a clause and a next step: its own, else in the words of its check."""
    return finding.brief or check_named(finding.check).brief(finding)


def symptom_of(finding: Finding) -> Symptom:
    """How it shows."""
    return brief_of(finding).symptom or check_named(finding.check).symptom


def remedy_of(finding: Finding) -> RemedyKind:
    """The kind of its next step."""
    return brief_of(finding).remedy or check_named(finding.check).remedy


def begun(scene: DiagnosisContext, chain: Chain) -> datetime | None:
    """When the workload's problem began: with the first pod that stopped being ready, else with what was first seen.

    A log may reach back less far than the events of the crashes it explains.
    """
    first = onset(scene, chain.root.workload)
    began = chain.root.since
    if first and began and chain.root.check.startswith("pending") and began - first.at > _LONG_BEFORE:
        return began  # an older condition tells of another time: this pod did not wait yet
    if first:
        return first.at
    own = [f for f in chain.path if f.part == "fault" and f.workload == chain.root.workload]
    return min((at for at in map(occurred, (chain.root, *own)) if at), default=None)


def occurred(finding: Finding) -> datetime | None:
    """Since when, where an occurrence bears that time: the age of a pod is no beginning."""
    return finding.since if any(moment.at == finding.since for moment in finding.moments) else None

"""Work that fails or is slow more than it was, in a log that needs no error line to show it.

Detects: in a cluster or namespace, a lasting rise of failed statuses, failed outcomes or median durations within the last hour, which no other check reports.
Source: the likelihood-ratio tests of `compare`, on the pods' own logs.
Severity: warning
Fix: look at what changed at that time, in the workload and in what it calls.
Example: checkout-api has 94 % of its payments declined (before: 2 %).
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.tools.analysis.compare.headline import describe_harm, describe_onset
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding, Moment, Statement
from interlock.tools.analysis.diagnose.problem import COMPARISON_CHECK_ID, RemedyKind, Symptom


def find_worsened_work(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield the strongest harm of each namespace, because one fault shows in every caller's log."""
    harms = context.behaviour.harms if context.behaviour else []
    for namespace in dict.fromkeys(harm.workload.namespace for harm in harms):
        strongest, *others = [harm for harm in harms if harm.workload.namespace == namespace]
        assert strongest.at is not None
        workload = strongest.workload
        onset = strongest.at.replace(microsecond=0)
        clause = describe_harm(strongest)
        yield Finding(
            check=COMPARISON_CHECK_ID,
            category="unknown",
            subject=workload,
            workload=workload,
            headline=Statement(f"{workload} {clause}"),
            severity="warning",
            since=onset,
            details=tuple(Statement(f"{harm.workload} {describe_harm(harm)}") for harm in others[:2]),
            facts={"clause": clause, "difference": strongest.kind},
            is_certain=False,
            moments=(Moment(onset, Statement(describe_onset(strongest))),),
            related=tuple(sorted({harm.workload for harm in others} - {workload})),
        )


def build_worsened_work_brief(finding: Finding) -> Brief:
    return Brief(
        finding.facts["clause"],
        "look at what changed at that time, in it and in what it calls",
        symptom=Symptom.SLOW if finding.facts["difference"] == "value" else None,
    )


CHECK = Check(
    find_worsened_work,
    build_worsened_work_brief,
    symptom=Symptom.REQUEST_ERRORS,
    remedy=RemedyKind.INVESTIGATE,
)

"""Keeps false good news out of the verdict of an answer that no language model has judged."""

from __future__ import annotations

from collections.abc import Collection

from interlock.agent.answers.answer import DiagnosisOut
from interlock.core.evidence.model import Evidence
from interlock.tools.analysis.diagnose.report.data import DiagnosisReport


def limit_good_news(verdict: DiagnosisOut, diagnosis: Evidence, subjects: Collection[str]) -> DiagnosisOut:
    """Return the verdict as far as it holds for `subjects`, the objects that the answer is about."""
    if verdict.state not in ("healthy", "recovered"):
        return verdict
    report = diagnosis.parse_data(DiagnosisReport)
    if report.caveat:  # Only a model or a person can tell whether it is harmless.
        return verdict.model_copy(update={"category": "unknown", "state": "unknown", "confidence": "low"})
    # The diagnosis covers a whole namespace, in which something else may have failed.
    recovered_subjects = {str(problem.subject) for problem in report.problems if problem.state == "recovered"}
    if subjects and recovered_subjects.isdisjoint(subjects):
        return verdict.model_copy(update={"state": "healthy"})
    return verdict

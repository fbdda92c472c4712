"""Suggests a next step for a triage whose brief (the short summary at the top of its answer) has none.

A brief about two faults has no space for a next step, and a healthy cluster has no next step of its own.
"""

from __future__ import annotations

import re

from interlock.agent.answers.answer import Answer
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal
from interlock.core.store.evidence import EvidenceStore
from interlock.tools.analysis.diagnose.report.stored_problems import StoredProblem
from interlock.tools.analysis.diagnose.sentences import format_name_with_namespace

MAX_STEPS = 2
NO_CLUSTER_STEP = "Next: name a cluster, for none is configured; `interlock doctor` says how."
_NEXT_STEP_PATTERN = re.compile(r"\bnext\b", re.IGNORECASE)
_DEFAULT_STEP_BY_STATE = {
    "active": "Next: read the runbook and the evidence; no fix is known for this.",
    "healthy": "Next: look at what the alert measures; nothing in the cluster explains it.",
    "recovered": "Next: nothing has to be done now; see why it happened before it does again.",
    "unknown": "Next: look at what the alert names; no known cause explains it.",
}


def suggest_next_step(answer: Answer, evidence_store: EvidenceStore, reader: Principal) -> str:
    """Return one sentence with the next step, taken from the diagnosis behind the answer.

    If the diagnosis names no step, the fixed report gets a default for its state. Return '' if the brief (the answer's short
    summary) already contains the word `next`, or if nothing was diagnosed.
    """
    if _NEXT_STEP_PATTERN.search(answer.brief) or answer.verdict is None:
        return ""
    steps = [
        f"{format_name_with_namespace(problem.subject)}: {problem.next.rstrip('.')}"
        for citation in answer.evidence
        if citation.tool == "diagnose"
        for problem in _load_diagnosed_problems(citation.ref, evidence_store, reader)
        if problem.active and problem.next
    ]
    if steps:
        return f"Next: {'; '.join(dict.fromkeys(steps[:MAX_STEPS]))}."
    return _DEFAULT_STEP_BY_STATE[answer.verdict.state] if answer.is_built_in else ""


def remove_next_step(brief: str) -> str:
    """Return a stored brief without the step at its end, which is stored in the same text."""
    return brief.partition(" Next: ")[0]


def _load_diagnosed_problems(
    ref: str, evidence_store: EvidenceStore, reader: Principal
) -> list[StoredProblem]:
    try:
        data = evidence_store.get(ref, reader).data
    except InterlockError:
        return []
    facts = view_json(data).get_children("verdict", "brief_facts")
    return [StoredProblem.from_json(fact) for fact in facts]

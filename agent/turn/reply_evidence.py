"""Selects the evidence that goes with a reply, and derives the finding from it."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from interlock.agent.answers.answer import CheckedReply, DiagnosisOut, Shown, build_plain_answer
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.finding import Finding
from interlock.agent.incidents.finding import derive_finding
from interlock.agent.incidents.quoted_files import collect_quoted_lines
from interlock.agent.turn.outcome import Outcome
from interlock.agent.turn.reads import TurnReads
from interlock.core.evidence.model import Evidence, FileLocator
from interlock.core.formats.json_view import JsonView, view_json

DIAGNOSIS_TOOL = "diagnose"


def list_claim_evidence(evidence_list: EvidenceList, reply: CheckedReply) -> list[Evidence]:
    cited_ids = {display_id for claim in reply.claims for display_id in claim.evidence}
    return [
        evidence for display_id, evidence in evidence_list.list_with_display_ids() if display_id in cited_ids
    ]


def has_file_locator(evidence: Evidence) -> bool:
    return any(isinstance(locator, FileLocator) for locator in evidence.locators)


def _find_ranking_onset(evidence_list: EvidenceList) -> datetime | None:
    """Return the earliest start by which this turn ranked the changes."""
    start_times = [
        view_json(dict(evidence.args)).get_time("at")
        for display_id, evidence in evidence_list.list_with_display_ids()
        if evidence.tool == "dependencies" and display_id not in evidence_list.earlier_ids
    ]
    return min(filter(None, start_times), default=None)


def derive_turn_finding(
    reads: TurnReads,
    outcome: Outcome,
    reply: CheckedReply,
    verdict: DiagnosisOut | None,
    cited_evidence: Sequence[Shown],
) -> Finding:
    data_by_id = {
        display_id: evidence.data for display_id, evidence in reads.evidence.list_with_display_ids()
    }
    new_evidence = [evidence for evidence in cited_evidence if evidence.id not in reads.evidence.earlier_ids]
    answer = build_plain_answer(reply.brief, reply.text, outcome.mode)
    answer = answer.model_copy(update={"claims": reply.claims, "verdict": verdict, "evidence": new_evidence})

    def load_data(evidence: Shown) -> JsonView:
        return view_json(data_by_id[evidence.id])

    finding = derive_finding(answer, load_data, reads.prompt_time, _find_ranking_onset(reads.evidence))
    answer = answer.model_copy(update={"sections": reply.sections, "evidence": cited_evidence})
    return finding.model_copy(update={"quoted_lines": collect_quoted_lines(answer, load_data)})

"""Checks whether a language model's answer agrees with a diagnosis.

An answer gets badges, confidence and remedies only from a diagnosis that it agrees with.
"""

from __future__ import annotations

from interlock.agent.answers.answer import UNVERIFIED_PREFIX, CheckedReply
from interlock.agent.answers.citations.sentences import extract_cited_ids
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import view_json

_SUMMARY_LINES = 3


def select_diagnosis_for_answer(text: str, evidence: EvidenceList) -> str:
    """Return the id of the first diagnosis that an answer cites. One with a fault goes before an all-clear.

    If it cites none, return the id of the newest diagnosis that is no all-clear, or ''. A diagnosis without a
    conclusion, or with a problem of something that the answer does not name, does not count. Nor does an earlier one.
    """
    diagnosis_ids = [
        display_id
        for display_id, evidence_item in evidence.list_with_display_ids()
        if evidence_item.tool == "diagnose"
        and display_id not in evidence.earlier_ids
        and _has_conclusion_about(evidence_item, text)
    ]
    candidate_ids = [display_id for display_id in extract_cited_ids(text) if display_id in diagnosis_ids]
    candidate_ids += (
        other_id for other_id in reversed(diagnosis_ids) if _read_state(evidence, other_id) != "healthy"
    )
    fault_ids = [display_id for display_id in candidate_ids if _read_state(evidence, display_id) == "active"]
    return next(iter(fault_ids or candidate_ids), "")


def _read_state(evidence: EvidenceList, display_id: str) -> str:
    diagnosis = evidence.find_by_display_id(display_id)
    return view_json(diagnosis.data).get_text("verdict", "state") if diagnosis else ""


def _has_conclusion_about(diagnosis: Evidence, text: str) -> bool:
    verdict = view_json(diagnosis.data).get_child("verdict")
    if verdict.get_text("state") == "unknown":
        return False
    names = [fact.get_text("subject", "name") for fact in verdict.get_children("brief_facts")[:1]]
    return all(name == diagnosis.args.get("name") or name in text.lower() for name in names)


def summarize_diagnosis(display_id: str, evidence: EvidenceList) -> str:
    """Return the conclusion of a diagnosis as one line."""
    diagnosis = evidence.find_by_display_id(display_id)
    report = view_json(diagnosis.data).get_string_list("report") if diagnosis else []
    return " ".join(" ".join(report[:_SUMMARY_LINES]).split())


def agrees_with_diagnosis(reply: CheckedReply, display_id: str) -> bool:
    """Return whether a model's checked answer reaches the same conclusion as the diagnosis `display_id`.

    Return False if the answer has no claims, or its brief (the summary at the top) has an unverified
    statement. Otherwise the second model check decides. If it gave no verdict, the first claim must cite the
    diagnosis.
    """
    if UNVERIFIED_PREFIX in reply.brief or not reply.claims:
        return False
    if reply.agrees_with_diagnosis is None:
        return display_id in reply.claims[0].evidence
    return reply.agrees_with_diagnosis

"""Gives a follow-up question the evidence that earlier answers cited, under new display ids.

Evidence is included only if the asker and the audience may read it today. A colleague's evidence is copied to the
asker, so that a citation of it opens. Chat messages and team guidance are excluded, because each question reads them again.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Protocol

from interlock.agent.access.interfaces import HasStore
from interlock.agent.access.visibility.audience import VisibilityServices, can_all_see_call_results
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import Question
from interlock.agent.llm.evidence_text import PAGING_TOOL, format_evidence_for_model, format_tool_call
from interlock.core.clock import format_time
from interlock.core.errors import Forbidden, NotFound, StoreFailed
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal
from interlock.core.redaction.marker_numbers import remove_counted_numbers
from interlock.core.store.evidence import EvidenceStore
from interlock.core.text.untrusted import CleanText

MAX_ITEMS, MAX_CHARACTERS = 12, 6_000
"""Limits on the included evidence, which is taken newest first.

Evidence beyond the character limit is only listed by name.
"""
_ALWAYS_REREAD_TOOLS = (
    "team_guidance",
    "team_notes",
    "past_incidents",
    "chat_read",
    "offer_fix",
    "may_request",
    "list_changes",
)
"""Their results hold for one answer only. An earlier `offer_fix` would bring its button back."""
_MAX_FULL_TEXT_SIZE = 2_000_000


class EvidenceServices(VisibilityServices, HasStore, Protocol):
    """The stored evidence, and what decides who may see it."""

    @property
    def evidence(self) -> EvidenceStore: ...


def load_earlier_evidence(
    earlier_turns: Sequence[Turn], runtime: EvidenceServices, question: Question, evidence_list: EvidenceList
) -> str:
    """Add the evidence of earlier answers to the question's evidence list.

    Return it formatted for the model, or '' if there is none.
    """
    has_diagnosis = any(evidence.tool == "diagnose" for _, evidence in evidence_list.list_with_display_ids())
    omitted_tools = (*_ALWAYS_REREAD_TOOLS, "diagnose") if has_diagnosis else _ALWAYS_REREAD_TOOLS
    owners_by_ref = {
        citation.ref: Principal(turn.principal or question.principal.id)
        for turn in reversed(earlier_turns)
        for citation in turn.answer.evidence
        if citation.tool not in omitted_tools
    }
    blocks = []
    remaining_chars = MAX_CHARACTERS
    for evidence in _iter_readable_evidence(runtime, question, owners_by_ref):
        if evidence_list.get_display_id(evidence.id):
            continue  # an earlier answer cited the asker's copy of it
        evidence_list.add(evidence)
        display_id = evidence_list.get_display_id(evidence.id)
        evidence_list.earlier_ids.add(display_id)
        read_time_note = f", read at {format_time(evidence.taken_at)}"
        text = format_evidence_for_model(display_id, evidence, read_time_note)
        if len(text) <= remaining_chars:
            remaining_chars -= len(text)
        else:
            text = f"[{display_id}] {format_tool_call(evidence)}{read_time_note}: {PAGING_TOOL} shows it"
        blocks.append(text)
    title = "Evidence of earlier answers. You may cite it; read anew what may have changed:"
    return "\n".join([title, *blocks]) if blocks else ""


def _iter_readable_evidence(
    runtime: EvidenceServices, question: Question, owners_by_ref: Mapping[str, Principal]
) -> Iterator[Evidence]:
    if not owners_by_ref:
        return
    readers = [question.principal, *question.list_audience()]
    for ref, owner in list(owners_by_ref.items())[:MAX_ITEMS]:
        with suppress(Forbidden, NotFound, StoreFailed):
            evidence = runtime.evidence.get(ref, owner)
            if evidence.tool == "sql_query" and _has_remembered_words(evidence):
                continue
            is_own = owner.id == question.principal.id
            # The text may quote the error of a failed call, which only its owner has seen.
            calls = [call for call in evidence.list_call_records() if not (is_own and call.has_failed)]
            if not can_all_see_call_results(runtime, readers, calls):
                continue
            full_text = ""
            if evidence.handle:
                full_text, _ = runtime.evidence.read_full_text_page(
                    evidence.handle, owner, limit=_MAX_FULL_TEXT_SIZE
                )
            if not is_own:
                runtime.audit.note("evidence.shared", {"principal": question.principal.id, "evidence": ref})
                evidence = runtime.evidence.save_copy(evidence, full_text or None, question.principal)
            text = CleanText(remove_counted_numbers(evidence.text))
            yield replace(evidence, text=text, uncut=remove_counted_numbers(full_text))


def _has_remembered_words(query_result: Evidence) -> bool:
    """Like notes, these tables hold colleagues' words, which may be erased and must not steer a later request."""
    reads = view_json(query_result.data).get_children("reads")
    return any(read.get_text("table") in ("threads", "incidents") for read in reads)

"""Gives a follow-up question the evidence that earlier answers cited, under new display ids.

Only the user's own evidence is included, because the store refuses another person's evidence in a shared
thread. Evidence that the user has since lost the right to read is left out.
Diagnoses, chat messages and team guidance are excluded, because each question reads them again.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Protocol

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.llm.evidence_text import PAGING_TOOL, format_evidence_for_model, format_tool_call
from interlock.agent.visibility.audience import VisibilityServices, can_all_see_call_results
from interlock.core.clock import format_time
from interlock.core.errors import Forbidden, NotFound, StoreFailed
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.redaction.marker_numbers import remove_counted_numbers
from interlock.core.store.conversations import Turn
from interlock.core.store.evidence import EvidenceStore
from interlock.core.text.untrusted import CleanText

MAX_ITEMS, MAX_CHARACTERS = 12, 6_000
"""Limits on the included evidence, which is taken newest first.

Evidence beyond the character limit is only listed by name.
"""
_ALWAYS_REREAD_TOOLS = ("diagnose", "team_guidance", "team_notes", "chat_read", "offer_fix", "may_request")
"""Their results hold for one answer only. An earlier `offer_fix` would bring its button back."""
_MAX_FULL_TEXT_SIZE = 2_000_000


class EvidenceServices(VisibilityServices, Protocol):
    """The stored evidence, and what decides who may see it."""

    @property
    def evidence(self) -> EvidenceStore: ...


def load_earlier_evidence(
    earlier_turns: Sequence[Turn], runtime: EvidenceServices, reader: Principal, evidence_list: EvidenceList
) -> str:
    """Add the evidence of earlier answers to the question's evidence list.

    Return it formatted for the model, or '' if there is none.
    """
    store = runtime.evidence
    citations = (
        citation
        for turn in reversed(earlier_turns)
        for citation in JsonView(turn.answer).get_children("evidence")
    )
    refs = dict.fromkeys(
        citation.get_text("ref")
        for citation in citations
        if citation.get_text("tool") not in _ALWAYS_REREAD_TOOLS
    )
    blocks, remaining_chars = [], MAX_CHARACTERS
    for ref in list(refs)[:MAX_ITEMS]:
        with suppress(Forbidden, NotFound, StoreFailed):
            stored_evidence = store.get(ref, reader)
            calls = [record for record in stored_evidence.list_call_records() if not record.has_failed]
            if not can_all_see_call_results(runtime, [reader], calls):
                continue
            if stored_evidence.handle:
                stored_evidence = replace(
                    stored_evidence,
                    uncut=store.read_full_text_page(
                        stored_evidence.handle, reader, limit=_MAX_FULL_TEXT_SIZE
                    )[0],
                )
            stored_evidence = replace(
                stored_evidence,
                text=CleanText(remove_counted_numbers(stored_evidence.text)),
                uncut=remove_counted_numbers(stored_evidence.uncut),
            )
            evidence_list.add(stored_evidence)
            display_id, read_time_note = (
                evidence_list.get_display_id(stored_evidence.id),
                f", read at {format_time(stored_evidence.taken_at)}",
            )
            text = format_evidence_for_model(display_id, stored_evidence, read_time_note)
            fits = len(text) <= remaining_chars
            remaining_chars -= len(text) * fits
            blocks.append(
                text
                if fits
                else f"[{display_id}] {format_tool_call(stored_evidence)}{read_time_note}: {PAGING_TOOL} shows it"
            )
    title = "Evidence of earlier answers. You may cite it; read anew what may have changed:"
    return "\n".join([title, *blocks]) if blocks else ""

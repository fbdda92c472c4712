"""Has a model advise on a proposal, with the rights and the budget of its requester.

The model gets the card, the whole objects or files, and the requester's reason as an unproven claim. It has the
limits of one question. For a drafted pull request it gets no upstream packages or release notes.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Protocol

from pydantic import JsonValue

from interlock.agent.access.source_contract.registry import find_sources_owning_tool
from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.access.visibility.changes import read_change_reason
from interlock.agent.changes.advice.model import Advice
from interlock.agent.changes.advice.session import AdviceSession, SessionServices, ToolScope
from interlock.agent.changes.advice.stored import store_advice, store_surroundings
from interlock.agent.changes.advice.surroundings import read_surroundings
from interlock.core.clusters.read_tracking import ObjectNames
from interlock.core.drafts.preview import ChangePreview
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy.egress import Origins
from interlock.core.text.wording import format_count
from interlock.tools.iac.drafts.report import DRAFT_TOOL
from interlock.tools.summaries import load_tool_summaries

if TYPE_CHECKING:
    from interlock.approvals.record.card import Card
    from interlock.approvals.record.changes import Change

_QUESTION = "What will this proposal break? It has not run: your tools show the state before it."
_UNUSED_TOOLS = frozenset({DRAFT_TOOL, "iac_review", "terraform_plan"})
"""The card already has what these slow tools would compute."""


class AdviceServices(SessionServices, Protocol):
    """What advising on a proposal needs."""

    @property
    def has_language_model(self) -> bool: ...


def advise_on_proposal(
    runtime: AdviceServices, requester: Principal, change: Change, card: Card, *, stores_failure: bool = False
) -> Advice:
    """Ask the model, and store its advice if it answers. `card` must be the view that every reader gets."""
    cluster = change.cluster if change.cluster in runtime.clusters.names else ""
    session = AdviceSession(runtime, requester, cluster)
    claim, claim_calls = read_change_reason(runtime, requester, change)
    _add_card(runtime, session, change, card, claim)
    if cluster or card.preview:
        _add_surroundings(runtime, session, change)
    else:
        session.unread.append(f"cluster {change.cluster}, which is not connected for reads")
    advice = session.ask_model(_QUESTION, ToolScope(load_tool_summaries().keys() - _UNUSED_TOOLS))
    calls = [*claim_calls, *session.list_call_records()]
    record = _build_record(runtime, {"advice": advice.model_dump(mode="json")}, calls)
    if stores_failure or not session.has_model_failed:
        store_advice(runtime, change, session.conversation, record)
    session.audit_advice(advice, change=change.id, digest=change.digest)
    return advice


def _add_card(
    runtime: AdviceServices, session: AdviceSession, change: Change, card: Card, claim: str
) -> None:
    preview = card.preview or ChangePreview()
    session.origins.add_origins(Origins(frozenset({change.cluster})))
    if card.preview:
        for source in find_sources_owning_tool(runtime.sources, DRAFT_TOOL):
            session.origins.add_origins(source.list_origins())
    if last_turn := runtime.conversations.find_latest_turn(change.conversation):
        session.origins.add_turn_origins([last_turn])  # the reason can repeat what its conversation read
    if preview.gaps:
        session.unread.append(f"{format_count(len(preview.gaps), 'part')} without a preview")
    short_card = replace(card, requesters=(), preview=preview.model_copy(update={"files": ()}))
    session.add_change(files=preview.files, findings=short_card.render_text(), claim=claim)


def _add_surroundings(runtime: AdviceServices, session: AdviceSession, change: Change) -> None:
    records: list[JsonValue] = [
        _build_record(runtime, {"title": title, "text": evidence.full_text}, evidence.list_call_records())
        for title, evidence in read_surroundings(change, session).items()
    ]
    store_surroundings(runtime, change, session.conversation, records)


def _build_record(
    runtime: AdviceServices, fields: dict[str, JsonValue], calls: Sequence[CallRecord]
) -> dict[str, JsonValue]:
    return add_call_records(fields, (), calls, ObjectNames(), runtime.sources)

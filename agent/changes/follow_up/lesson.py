"""Proposes a team note after a symptom has stayed gone, as a turn of the change's conversation."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from datetime import timedelta
from typing import TYPE_CHECKING

from interlock.agent.access.visibility.call_records import add_call_records, build_namespace_call
from interlock.agent.access.visibility.changes import read_change_reason
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.answer import build_plain_answer
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.follow_up.report import LESSON, build_turn_key
from interlock.agent.changes.follow_up.symptom import is_same_fault
from interlock.agent.incidents.fix import FIX_PREFIX, describe_changes, select_changes_before
from interlock.agent.incidents.fix_readers import list_change_calls
from interlock.agent.incidents.record import list_conversation_changes
from interlock.agent.intake.note_request import NoteRequest
from interlock.agent.team.notes.model import MAX_SUBJECT_LENGTH, MAX_TEXT_LENGTH
from interlock.agent.team.notes.proposal import build_note_proposal
from interlock.approvals.record.follow_ups import FollowUpStore, SymptomToEnd
from interlock.core.clock import SystemClock
from interlock.core.clusters.read_tracking import ObjectNames
from interlock.core.errors import BadInput, Forbidden
from interlock.core.text.wording import capitalize_sentence, shorten_with_ellipsis

if TYPE_CHECKING:
    from interlock.agent.changes.follow_up.second_look import RecoveryServices
    from interlock.approvals.record.changes import Change
    from interlock.core.evidence.model import Evidence
    from interlock.core.identity import Principal

_MAX_TURNS = 200
_QUIET_PERIOD = timedelta(days=30)


def propose_note_about_changes(
    runtime: RecoveryServices,
    requester: Principal,
    change: Change,
    symptom: SymptomToEnd,
    recovery_text: str,
    evidence: Sequence[Evidence],
) -> None:
    """Add the proposal once for each fault.

    `evidence` is that of the last check, whose result `recovery_text` describes.
    """
    key = build_turn_key(change.id, LESSON)
    if change.automated or not change.conversation or runtime.conversations.find_turn_by_delivery_key(key):
        return
    if _was_fault_asked_about(runtime, change, symptom):
        return
    fix_changes = _list_changes_before_end(runtime, requester, change)
    if change not in fix_changes:
        return
    reason, calls = read_change_reason(runtime, requester, change)
    text = f"{capitalize_sentence(FIX_PREFIX)}{describe_changes(fix_changes)}. Afterwards, {recovery_text}. Reason: {reason}"
    request = NoteRequest(
        "save",
        text=shorten_with_ellipsis(text, MAX_TEXT_LENGTH),
        subject=shorten_with_ellipsis(change.target, MAX_SUBJECT_LENGTH),
    )
    with suppress(Forbidden, BadInput):  # another person's own conversation, or a text that fits no note
        earlier_turns = runtime.conversations.list_recent_turns(
            change.conversation, requester, max_turns=_MAX_TURNS, shared=True
        )
        origins = OriginTracker(runtime, change.cluster)
        origins.add_turn_origins(earlier_turns)
        calls += [build_namespace_call(change.cluster, change.namespace)]
        calls += list_change_calls(runtime, [other.id for other in fix_changes if other is not change])
        calls += [call for turn in earlier_turns for call in turn.answer.calls]
        for check_result in evidence:
            origins.add_evidence_origins(check_result)
            calls += check_result.list_call_records()
        brief = "Should I remember what was changed?"
        proposal = build_note_proposal(runtime, request)
        subjects = earlier_turns[-1].answer.about if earlier_turns else []
        answer = build_plain_answer(brief, brief).model_copy(update={"note": proposal, "about": subjects})
        stored_answer = add_call_records(
            answer.model_dump(mode="json"), (), calls, ObjectNames(), runtime.sources
        )
        turn = Turn(
            change.conversation,
            f"The symptom stayed gone after {change.id}.",
            stored_answer,
            origins.to_json(),
            key=key,
        )
        runtime.conversations.add_turn(turn, requester, shared=True)


def _list_changes_before_end(runtime: RecoveryServices, requester: Principal, change: Change) -> list[Change]:
    """Return the changes of the conversation that were made before the symptom ended, oldest first."""
    others = list_conversation_changes(runtime, requester, change.conversation)
    changes = [change, *(other for other in others if other.id != change.id)]
    ended_at = change.follow_up.symptom_ended_at if change.follow_up else None
    return select_changes_before(changes, ended_at or runtime.clock.now())


def _was_fault_asked_about(runtime: RecoveryServices, change: Change, symptom: SymptomToEnd) -> bool:
    follow_ups = FollowUpStore(runtime.store, SystemClock())
    symptom_by_change = follow_ups.list_symptoms(change.cluster, since=change.requested_at - _QUIET_PERIOD)
    return any(
        runtime.conversations.find_turn_by_delivery_key(build_turn_key(change_id, LESSON))
        for change_id, other_symptom in symptom_by_change.items()
        if is_same_fault(symptom, other_symptom)
    )

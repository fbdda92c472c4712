"""Keeps the words and files of a private channel or a direct message where they were said.

Threat: an answer, a finding or a table repeats them elsewhere.
Mechanism: their place is a call record, which every text that could repeat them inherits.
Guarantee: such a text is posted in no other channel, and only the place's present members read it.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from interlock.agent.access.visibility.audience import VisibilityServices, can_all_see_call_results
from interlock.agent.answers.stored import StoredAnswer
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.messaging.channel_members import is_direct_channel

_PLACE = "place"
_POST_PLACE = "post_place"
_DIRECT_PREFIX = "direct:"


def bind_to_channel(reader: Principal, channel: str) -> Principal:
    """Return the reader as one who gets a text in this channel. A direct message is like their terminal."""
    return reader if is_direct_channel(channel) else replace(reader, channel=channel)


def build_place_call(runtime: VisibilityServices, channel: str, speaker_id: str) -> CallRecord:
    place = _compute_direct_place(runtime, speaker_id) if is_direct_channel(channel) else channel
    return _build_call(_PLACE, place)


def select_place_calls(calls: Iterable[CallRecord]) -> list[CallRecord]:
    return [call for call in calls if call.find_queries(_PLACE) or call.find_queries(_POST_PLACE)]


def omit_place_calls(calls: Iterable[CallRecord]) -> list[CallRecord]:
    return [call for call in calls if not select_place_calls([call])]


def list_answer_places(answer: StoredAnswer) -> list[CallRecord]:
    return select_place_calls(answer.calls)


def admit_outsiders(call: CallRecord) -> CallRecord:
    """Let people outside the call's place read the text. It is still posted in no other channel."""
    places = call.find_queries(_PLACE)
    return _build_call(_POST_PLACE, places.pop()) if places else call


def can_see_sources(runtime: VisibilityServices, reader: Principal, answer: StoredAnswer) -> bool:
    """Return whether the reader may see an answer, apart from where it was asked."""
    return can_all_see_call_results(runtime, [reader], omit_place_calls(answer.calls))


def is_in_places(runtime: VisibilityServices, reader: Principal, call: CallRecord) -> bool:
    """Raises Unreachable if the chat service does not answer."""
    places = call.find_queries(_PLACE)
    if reader.channel:
        return places | call.find_queries(_POST_PLACE) <= {reader.channel}
    return all(_is_member(runtime, reader, place) for place in places)


def _is_member(runtime: VisibilityServices, reader: Principal, place: str) -> bool:
    person_id = runtime.people.get_canonical_id(reader.id)
    if place.startswith(_DIRECT_PREFIX):
        return place == _compute_direct_place(runtime, person_id)
    return runtime.channel_members.has_member(place, person_id)


def _compute_direct_place(runtime: VisibilityServices, person_id: str) -> str:
    """It holds no name, because the record outlives the erasure of a person."""
    return _DIRECT_PREFIX + runtime.redactor.compute_keyed_digest(person_id)[:16]


def _build_call(system: str, place: str) -> CallRecord:
    return CallRecord("chat_read", locators=({"system": system, "query": place},), reads=())

"""Tells a member who may not ask how a thread's incident and changes stand, and whom to ask.

Threat: somebody without access learns what the channel was not shown.
Guarantee: it words only the state of an alert or a card that is posted in that thread, which even a hidden one shows.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress

from interlock.agent.incidents.store import IncidentStore
from interlock.agent.runtime import Runtime
from interlock.approvals.record.view import build_change_view
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, NotFound, UnknownName
from interlock.core.formats.json_view import JsonView
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.text.wording import format_name_list, format_time_of_day
from interlock.surfaces.slack.change_status import CARD_KEY_PREFIX

MEMBER_RULES = ("unmapped", "no-guests", "access.ask", "may-ask")
"""The refusals of people of our own workspace."""
_MAX_CHANGES = 3


def list_status_sentences(runtime: Runtime, threads: ThreadStore, thread: Thread) -> list[str]:
    """Return nothing for a thread without an incident or a change."""
    return [*_iter_incident_status(runtime, threads, thread), *_list_change_states(runtime, threads, thread)]


def format_status_reply(sentences: Sequence[str], names: Sequence[str], *, is_addressed: bool) -> str:
    colleagues = format_name_list(names) or "your colleagues in this channel"
    access = " Write to me directly to learn how to get access." if is_addressed else ""
    return f"{' '.join(sentences)} I cannot tell you more, so please ask {colleagues}.{access}"


def _iter_incident_status(runtime: Runtime, threads: ThreadStore, thread: Thread) -> Iterator[str]:
    clock = SystemClock()
    incidents = IncidentStore(runtime.store, clock)
    conversation = threads.find_conversation_id(thread)
    incident_id = incidents.find_id_by_conversation(conversation) if conversation else None
    incident = incidents.get(incident_id) if incident_id else None
    if incident is None or JsonView(incident.message or {}).get_text("channel") != thread.channel:
        return
    if incident.state == "resolved":
        yield f"The alert ended at {format_time_of_day(incident.ended_at or incident.joined_at, clock.now())}."
    else:
        yield f"The alert has been firing since {format_time_of_day(incident.present_began_at, clock.now())}."


def _list_change_states(runtime: Runtime, threads: ThreadStore, thread: Thread) -> list[str]:
    changes = []
    for key, card_thread in threads.find_post_threads_by_prefix(CARD_KEY_PREFIX).items():
        if runtime.approvals and card_thread == thread:
            with suppress(BadInput, NotFound, UnknownName):
                changes.append(runtime.approvals.change_client.get_redacted_change(key.split(":")[1]))
    changes.sort(key=lambda change: change.requested_at)
    return [
        f"The change {change.id} {build_change_view(change).phrase}." for change in changes[-_MAX_CHANGES:]
    ]

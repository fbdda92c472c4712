"""Tells which threads of a channel belong to one incident, so that the Postmortem button mixes in no other."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace

from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.runtime import Runtime
from interlock.core.clock import SystemClock
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.slack.discussion import ChannelMessage, Discussion


@dataclass(frozen=True)
class _BotThread:
    """A thread in which Interlock has a conversation. `incident` is set if an alert opened it."""

    root: str
    conversation: str
    incident: Incident | None


class IncidentThreads:
    """Reads only Interlock's own database, and checks no permissions."""

    def __init__(self, runtime: Runtime) -> None:
        self._threads = ThreadStore(runtime.store, SystemClock())
        self._incidents = IncidentStore(runtime.store, SystemClock())

    def focus_postmortem(self, discussion: Discussion, channel: str, incident: Incident) -> Discussion:
        """Keep the incident's own thread, and what was said elsewhere while no other incident was open."""
        other_incidents = []
        own_roots = set()
        conversations = []
        other_roots = set()
        for bot_thread in self._list_bot_threads(channel, discussion.roots):
            if bot_thread.incident and bot_thread.incident.id == incident.id:
                conversations.append(bot_thread.conversation)
                own_roots.add(bot_thread.root)
            elif bot_thread.incident:
                other_roots.add(bot_thread.root)
                other_incidents.append(bot_thread.incident)

        def is_about_incident(message: ChannelMessage) -> bool:
            if message.root in own_roots:
                return True
            if message.root in other_roots or not _was_open_at(incident, message):
                return False
            return not any(_was_open_at(other_incident, message) for other_incident in other_incidents)

        messages = tuple(filter(is_about_incident, discussion.messages))
        return replace(discussion, messages=messages, conversations=tuple(conversations))

    def _list_bot_threads(self, channel: str, roots: Iterable[str]) -> list[_BotThread]:
        """Return those of the threads that have a stored answer, newest first."""
        bot_threads = []
        for root, conversation in self._threads.list_answered_conversations(channel, roots).items():
            incident_id = self._incidents.find_id_by_conversation(conversation)
            incident = self._incidents.get(incident_id) if incident_id else None
            bot_threads.append(_BotThread(root, conversation, incident))
        return sorted(bot_threads, key=lambda bot_thread: bot_thread.root, reverse=True)


def _was_open_at(incident: Incident, message: ChannelMessage) -> bool:
    return incident.began_at <= message.at <= (incident.ended_at or message.at)

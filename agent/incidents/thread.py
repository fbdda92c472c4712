"""Maintains the chat thread of an incident.

The first message is edited as the incident changes. A reply is posted when the incident resolves or fires
again, at most four times, and after a triage of new alert names. Other alerts only edit the first message. Each message has a
permanent key, so a process that takes over never posts it twice.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from hashlib import sha256

from pydantic import JsonValue

from interlock.agent.incidents.incident import Incident, IncidentEvent
from interlock.agent.incidents.store import IncidentStore
from interlock.core.clock import format_stored_time
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.messaging.chat_threads import PostedMessage, Thread, ThreadMessage, ThreadPoster
from interlock.core.messaging.thread_store import ThreadStore

MAX_REPLIES = 4
HIDDEN_ANSWER_MESSAGE = "Not everybody who reads this channel may see what was found."
_STATUS_EVENT_KINDS = ("resolved", "again")
_REPLY_EVENT_KINDS = (*_STATUS_EVENT_KINDS, "new_names")


@dataclass(frozen=True)
class IncidentThread:
    """Posts and updates the messages of an incident in a chat.

    The `render_` functions produce the text. They come from the code that renders answers.
    `can_channel_see_answer` returns whether everyone in the channel may see the triage result. If not, only
    the alert is posted. `find_offer_turn` returns the number of the triage turn if that turn offers a change,
    and 0 otherwise. `find_triage_turn` returns that number in any case. While the incident fires, a language
    model's whole answer is shown above the text of `render_footer`, because its summary lacks the fix.
    `list_made_offers` returns the indexes of the triage's offers that need no button any more.
    `restrict_fixes` removes the fixes that somebody in the channel may not see.
    `find_added_turn` returns the triage that an event's reply shows, if it stands beside the first one.
    """

    incidents: IncidentStore
    poster: ThreadPoster
    render_first_message: Callable[[Incident], str]
    render_reply: Callable[[Incident, IncidentEvent], str]
    render_merge_notice: Callable[[Incident, Incident], str]
    can_channel_see_answer: Callable[[Incident], bool] = lambda _: True
    find_offer_turn: Callable[[Incident], int] = lambda _: 0
    find_triage_turn: Callable[[Incident], int] = lambda _: 0
    build_page_url: Callable[[Incident], str] = lambda _: ""
    render_footer: Callable[[Incident], str] = lambda _: ""
    list_made_offers: Callable[[Incident], tuple[int, ...]] = lambda _: ()
    explain_hidden_answer: Callable[[Incident], str] = lambda _: ""
    find_added_turn: Callable[[Incident, IncidentEvent], int] = lambda _incident, _event: 0
    restrict_fixes: Callable[[Incident], Incident] = lambda incident: incident

    def update_chat_thread(self, incident_id: str) -> None:
        """Bring the chat thread of an incident up to date.

        Do nothing if the incident has no channel, or is only listed and has no thread yet. If the channel
        does not exist, add a note to the incident's timeline.

        Raises Unreachable if the chat service does not accept the message now.
        """
        incident = self.incidents.get(incident_id)
        if not incident.channel or (incident.care != "triage" and incident.message is None):
            return
        try:
            self._post_or_update_messages(incident)
        except BadInput as error:  # no such channel: a retry cannot help, so the incident gets a note
            self._add_timeline_note_once(
                incident, f"the thread was not updated: {error.message}", error.hint or ""
            )

    def close_merged_thread(self, incident_id: str, target_id: str) -> None:
        """Shorten the message of a merged incident to a pointer. It is kept, because it may have replies."""
        incident = self.incidents.get_summary(incident_id)
        key = _format_first_message_key(incident)
        threads = ThreadStore(self.incidents.store, self.incidents.clock)
        # A post whose response was lost is known only by its key.
        if not incident.message and not threads.find_post_threads_by_prefix(key):
            return
        target = self.incidents.get_summary(target_id)
        message = ThreadMessage(
            self.render_merge_notice(incident, target),
            conversation=incident.thread_conversation,
            has_answer=False,
            link=self.build_page_url(target),
            link_text="Open the incident",
        )
        with suppress(BadInput):  # the channel or the message is gone
            posted = self.poster.post_message(Thread(incident.channel), message, key=key)
            self.poster.update_message(posted, message)

    def _post_or_update_messages(self, incident: Incident) -> None:
        is_answer_visible = self.can_channel_see_answer(incident)
        if is_answer_visible:
            visible_incident = self.restrict_fixes(incident)
        else:
            visible_incident = _hide_triage_answer(incident, self.explain_hidden_answer(incident))
        offer_turn = self.find_offer_turn(incident) if is_answer_visible and incident.state == "firing" else 0
        made_offers = self.list_made_offers(incident) if offer_turn else ()
        findings_turn = self.find_triage_turn(incident) if is_answer_visible else 0
        message = ThreadMessage(
            self.render_first_message(visible_incident),
            conversation=incident.thread_conversation,
            has_answer=bool(incident.brief),
            link=self.build_page_url(incident),
            link_text="Open the incident",
            offers_turn_id=offer_turn,
            made_offer_indexes=made_offers,
            findings_turn_id=findings_turn,
            answer_footer=self.render_footer(visible_incident) if incident.state == "firing" else "",
        )
        digest = sha256(
            f"{incident.conversation}{offer_turn or ''}{made_offers or ''}/{findings_turn}\n{message.text}{message.answer_footer}".encode()
        ).hexdigest()
        reply_events = _select_reply_events(incident)
        if incident.message is None:
            posted = self.poster.post_message(
                Thread(incident.channel), message, key=_format_first_message_key(incident)
            )
            # An earlier post succeeded but its response was lost, so the old text is there.
            if posted.was_already_posted:
                self.poster.update_message(posted, message)
            posted_at = format_stored_time(self.incidents.clock.now())
            self._update_incident_fields(
                incident,
                message=_serialize_posted_message(posted, digest, posted_at),
                replies=len(reply_events),
            )
            return
        stored_message = JsonView(incident.message)
        posted = PostedMessage(
            Thread(stored_message.get_text("channel"), stored_message.get_text("root")),
            stored_message.get_text("id"),
        )
        if stored_message.get_text("sha256") != digest:
            self.poster.update_message(posted, message)
            self._update_incident_fields(incident, message={**incident.message, "sha256": digest})
        for number, event in enumerate(reply_events, start=1):
            if number > incident.replies:
                resolved_incident_id = incident.id if event.kind == "resolved" else ""
                reply_message = ThreadMessage(
                    self.render_reply(visible_incident, event), incident=resolved_incident_id
                )
                if event.kind == "new_names" and findings_turn and message.answer_footer:
                    added_turn = self.find_added_turn(incident, event)
                    reply_message = replace(
                        reply_message,
                        offers_turn_id=added_turn,
                        findings_turn_id=added_turn,
                        answer_footer=message.answer_footer,
                        conversation=incident.thread_conversation,
                    )
                self.poster.post_message(
                    posted.thread, reply_message, key=f"incident:{incident.id}:reply:{number}"
                )
                self._update_incident_fields(incident, replies=number)
        self._update_last_status_reply(incident, visible_incident, posted.thread, digest)

    def _update_last_status_reply(
        self, incident: Incident, visible_incident: Incident, thread: Thread, digest: str
    ) -> None:
        """Once the replies are used up, the last one is edited to show the newest status."""
        events = [event for event in incident.events if event.kind in _STATUS_EVENT_KINDS]
        stored_message = incident.message or {}
        if len(events) <= MAX_REPLIES or stored_message.get("status_count") == len(events):
            return
        number = _select_reply_events(incident).index(events[MAX_REPLIES - 1]) + 1
        resolved_incident_id = incident.id if events[-1].kind == "resolved" else ""
        message = ThreadMessage(
            self.render_reply(visible_incident, events[-1]), incident=resolved_incident_id
        )
        posted = self.poster.post_message(thread, message, key=f"incident:{incident.id}:reply:{number}")
        self.poster.update_message(posted, message)
        updated_message = {**stored_message, "sha256": digest, "status_count": len(events)}
        self._update_incident_fields(incident, message=updated_message)

    def _update_incident_fields(self, incident: Incident, **values: JsonValue) -> None:
        with self.incidents.store.write() as connection:
            self.incidents.update_fields(connection, incident.id, **values)

    def _add_timeline_note_once(self, incident: Incident, message: str, hint: str) -> None:
        text = f"{message}; {hint}" if hint else message
        if not any(event.text == text for event in incident.events):
            with self.incidents.store.write() as connection:
                self.incidents.add_timeline_event(connection, incident.id, "note", text)


def _format_first_message_key(incident: Incident) -> str:
    return f"incident:{incident.id}:first"


def _select_reply_events(incident: Incident) -> list[IncidentEvent]:
    """The budget of triages limits the replies about new names."""
    events = [event for event in incident.events if event.kind in _REPLY_EVENT_KINDS]
    status_events = [event for event in events if event.kind != "new_names"][:MAX_REPLIES]
    return [event for event in events if event.kind == "new_names" or event in status_events]


def _hide_triage_answer(incident: Incident, reason: str) -> Incident:
    problem = f"{HIDDEN_ANSWER_MESSAGE} {reason}".rstrip()
    return replace(incident, brief="", problem=problem, fix=None, events=())


def _serialize_posted_message(posted: PostedMessage, digest: str, posted_at: str) -> dict[str, JsonValue]:
    return {
        "channel": posted.thread.channel,
        "root": posted.thread.root,
        "id": posted.id,
        "sha256": digest,
        "at": posted_at,
    }

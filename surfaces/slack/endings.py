"""Tells people about the end of a change: the reminder, the return, and a return that was skipped.

The thread hears all of it. A skip or a held rollout also goes to the requester and the approvers, and so does the rest
to a requester without a thread. Only a reader of the change gets the reason of a skip.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.agent.access.visibility.changes import can_all_see_change
from interlock.agent.runtime import Runtime
from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.record.changes import Change
from interlock.approvals.record.request_phrases import describe_change_request
from interlock.approvals.record.view import build_change_view
from interlock.core.errors import BadInput, NotFound, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.identity.display_names import load_display_names
from interlock.core.messaging.chat_threads import Thread
from interlock.surfaces.slack.blocks import Button, build_text_message
from interlock.surfaces.slack.channels import SlackChannels
from interlock.surfaces.slack.deliveries import END_NOW_ACTION, KEEP_ACTION, UNDO_ACTION
from interlock.surfaces.slack.poster import SlackPoster


@dataclass(frozen=True)
class EndAnnouncer:
    """Posts each notice once."""

    runtime: Runtime
    client: ChangeClient
    poster: SlackPoster
    channels: SlackChannels

    def announce_end(
        self, thread: Thread | None, change: Change, conversation: str, page: list[Button]
    ) -> None:
        ending = change.ending
        if ending is None or ending.announced_at is None or ending.state in ("returning", "kept"):
            return
        key = f"ending:{change.id}:{ending.announced_at.timestamp()}"
        if thread:
            readers = self.channels.list_reader_principals(thread.channel)
            with suppress(BadInput):  # Interlock is not in this channel
                content = self._build_notice(change, readers, page)
                self.poster.post_content_once(thread, content, key=f"{key}:{conversation}")
        if conversation != change.conversation:
            return
        person_ids = [*ending.earlier_requesters, *(() if thread else change.requesters[:1])]
        if thread:
            first_conversation = self.client.get_redacted_change(ending.origin or change.id).conversation
            person_ids = [] if first_conversation == conversation else person_ids
        if ending.needs_attention:
            signer_ids = [decision.principal for decision in change.decisions]
            person_ids = [*ending.earlier_requesters, *change.requesters[:1], *signer_ids]
        for person_id in dict.fromkeys(person_ids):
            with suppress(NotFound, PolicyDenied, BadInput):  # This person cannot be reached in Slack.
                ids = [*change.requesters, *self.runtime.people.list_ids_of_person(person_id)]
                user, person = self.channels.find_user(person_id, ids)
                direct_thread = Thread(self.poster.open_direct_channel(user))
                content = self._build_notice(change, [person], page)
                self.poster.post_content_once(direct_thread, content, key=f"{key}:{user}")

    def _build_notice(
        self, change: Change, readers: Sequence[Principal] | None, page: list[Button]
    ) -> Mapping[str, JsonValue]:
        assert change.ending is not None
        origin = self.client.get_redacted_change(change.ending.origin or change.id)
        is_visible = readers is not None and all(
            can_all_see_change(self.runtime, readers, shown_change) for shown_change in (change, origin)
        )
        lasting_args = {name: value for name, value in origin.args.items() if name != "until"}
        subject = f" ({describe_change_request(origin.action, lasting_args)})" if is_visible else ""
        names = load_display_names(self.runtime.store, self.runtime.people)
        status = change.ending.format_status(shows_reason=False)
        if is_visible:
            status = build_change_view(change, names.format_name).summary
        text = f"About {change.id}{subject}: {status}"
        if change.ending.state == "pending":
            addressee = f" for {names.format_name(origin.requesters[0])}" if is_visible else ""
            end_time = f"{change.ending.at:%Y-%m-%d %H:%M} UTC"
            text = f"Reminder{addressee}: {change.id}{subject} goes back by itself at {end_time}."
        buttons = build_end_buttons(change)
        if change.ending.state == "skipped" and change.outcome and change.outcome.can_be_undone:
            buttons.append(Button("Request the undo", UNDO_ACTION, change.id, primary=True))
        return build_text_message(text, [*buttons, *page], bold=False)


def build_end_buttons(change: Change) -> list[Button]:
    """Return the buttons of a change that waits for its end. They name only its id."""
    if not change.awaits_end:
        return []
    end_button = Button("End it now", END_NOW_ACTION, change.id)
    if not change.can_be_kept_for_good:
        return [end_button]
    return [end_button, Button("Request to keep it", KEEP_ACTION, change.id)]

"""Handles presses of Slack buttons.

A button opens a part of an answer, rates the answer, requests its next step or an undo, stops a question or a
watch, or sends an incident's postmortem. A user who presses a button is authorized like a user who asks a
question. Only that user sees the result, except that a new change and a stopped question are shown in the
thread.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from pydantic import JsonValue

from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.access.visibility.thread_answers import load_thread_answers
from interlock.agent.answers.answer import build_plain_answer
from interlock.agent.changes.offers.endings import request_other_end
from interlock.agent.changes.offers.open_requests import withdraw_request
from interlock.agent.changes.offers.requests import (
    request_stale_change_again,
    request_undo,
    require_change_client,
)
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.runtime import Runtime
from interlock.approvals.record.changes import Change, generate_change_id
from interlock.core.clock import SystemClock, parse_time
from interlock.core.errors import ChatAway, InterlockError, NotFound, PolicyDenied, StoreFailed, Unreachable
from interlock.core.formats.json_view import JsonView
from interlock.core.identity.display_names import load_display_names
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.inbox import Delivery, Inbox
from interlock.core.text.wording import format_count
from interlock.surfaces.postmortem import render_postmortem_markdown
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.slack.api import NotPosted
from interlock.surfaces.slack.blocks import PART_ACTION_PREFIX, build_detail_message
from interlock.surfaces.slack.channels import SlackChannels
from interlock.surfaces.slack.command_output import build_output_message
from interlock.surfaces.slack.deliveries import (
    AGAIN_ACTION,
    END_NOW_ACTION,
    KEEP_ACTION,
    OFFER_ACTION_PREFIX,
    RELEASE_ACTION,
    SHOW_OUTPUT_ACTION,
    UNDO_ACTION,
    WITHDRAW_ACTION_PREFIX,
)
from interlock.surfaces.slack.details import build_part_message
from interlock.surfaces.slack.discussion import Discussion, DiscussionReader
from interlock.surfaces.slack.feedback import (
    OUTDATED_BUTTON_MESSAGE,
    RATE_ACTION_PREFIX,
    store_rating_and_build_reply,
)
from interlock.surfaces.slack.incident_threads import IncidentThreads
from interlock.surfaces.slack.notes import (
    NOTE_ACTION_PREFIX,
    NOTE_PART,
    build_note_message,
    handle_note_press,
)
from interlock.surfaces.slack.offers import request_shown_offer
from interlock.surfaces.slack.people import SlackPeople, SlackPerson, format_refusal
from interlock.surfaces.slack.poster import POSTMORTEM_ACTION, SlackPoster
from interlock.surfaces.slack.progress import STOP_ACTION
from interlock.surfaces.slack.stops import RequestStopper
from interlock.surfaces.slack.watch_runner import STOP_WATCH_ACTION, handle_stop_watch_press

EXPIRED_MESSAGE = "This has passed its retention, and is no longer stored."
ACCESS_DENIED_MESSAGE = "This rests on things that you may not see."
_NOTICE_FIELD = "notice"
_REQUEST_BY_ACTION: dict[str, Callable[..., tuple[Change, bool]]] = {
    UNDO_ACTION: request_undo,
    AGAIN_ACTION: request_stale_change_again,
    END_NOW_ACTION: partial(request_other_end, "end-change"),
    KEEP_ACTION: partial(request_other_end, "keep-change"),
}


class ButtonPressHandler:
    """Runs the action of a pressed button."""

    def __init__(
        self,
        runtime: Runtime,
        poster: SlackPoster,
        people: SlackPeople,
        channels: SlackChannels,
        stop_delivery: Callable[[str, str], bool],
        discussions: DiscussionReader,
        inbox: Inbox,
    ) -> None:
        """Set up the handler.

        `stop_delivery` takes a delivery key and a user id, and asks the worker of that delivery to stop.
        """
        self._runtime = runtime
        self._poster = poster
        self._people = people
        self._channels = channels
        self._stop_delivery = stop_delivery
        self._discussions = discussions
        self._inbox = inbox
        self._stopper = RequestStopper(runtime, poster, channels, inbox)

    def handle_press(self, delivery: Delivery) -> None:
        """Run the action of the pressed button.

        Raises Unreachable if Slack cannot be reached.
        """
        payload = JsonView(delivery.body)
        thread, user = Thread(payload.get_text("channel"), payload.get_text("root")), payload.get_text("user")
        action, value = payload.get_text("action"), payload.get_text("value")
        try:
            person = self._people.resolve_person(user)
        except PolicyDenied as denial:
            self._poster.post_ephemeral_notice(thread, user, format_refusal(denial))
            return
        if action == POSTMORTEM_ACTION:
            self._send_postmortem(thread, user, person, value, delivery.key)
        elif action == SHOW_OUTPUT_ACTION:
            content = build_output_message(self._runtime, person.principal, value)
            self._poster.post_ephemeral_message(thread, user, content)
        elif action.startswith(PART_ACTION_PREFIX):
            self._show_answer_part(thread, user, person, value, action.removeprefix(PART_ACTION_PREFIX))
        elif action.startswith(RATE_ACTION_PREFIX):
            reply_thread, reply = store_rating_and_build_reply(
                self._runtime, person.principal, thread, action, value
            )
            self._poster.post_ephemeral_message(reply_thread, user, reply)
        elif notice := self._run_action_once(delivery, thread, person):
            self._poster.post_ephemeral_notice(thread, user, notice)
        elif action == STOP_ACTION:
            self._stopper.report_requests(delivery, thread, person.principal)

    def _run_action_once(self, delivery: Delivery, thread: Thread, person: SlackPerson) -> str:
        """Return the notice for the person. The press keeps it, so that a retry repeats only its post."""
        notice = delivery.body.get(_NOTICE_FIELD)
        if notice is None:
            notice = self._run_action(delivery, thread, person)
            self._inbox.rewrite_delivery(replace(delivery, body={**delivery.body, _NOTICE_FIELD: notice}))
        return str(notice)

    def _run_action(self, delivery: Delivery, thread: Thread, person: SlackPerson) -> str:
        payload = JsonView(delivery.body)
        action, value, user = payload.get_text("action"), payload.get_text("value"), payload.get_text("user")
        offer_index = action.removeprefix(OFFER_ACTION_PREFIX)
        if action == STOP_ACTION:
            self._stop_delivery(value, user)
            self._stopper.apply_stop(delivery, thread, person.principal)
        elif action == STOP_WATCH_ACTION:
            return handle_stop_watch_press(self._runtime, person.principal, value)
        elif action.startswith(NOTE_ACTION_PREFIX) and value.isdecimal():
            return handle_note_press(self._runtime, person.principal, action, int(value))
        elif action == RELEASE_ACTION:
            return self._release_hold(user, value)
        elif action.startswith(WITHDRAW_ACTION_PREFIX):
            return self._withdraw_request(person, value)
        elif action in _REQUEST_BY_ACTION:
            request = partial(_REQUEST_BY_ACTION[action], self._runtime, person.principal, value)
            return self._request_change(delivery, thread, person, request)
        elif action.startswith(OFFER_ACTION_PREFIX) and offer_index.isdecimal():
            group_reader = self._channels.find_group_reader(thread.channel)
            audience = self._channels.list_reader_principals(thread.channel) if group_reader else None
            request = partial(request_shown_offer, self._runtime, person.principal, value, int(offer_index))
            return self._request_change(delivery, thread, person, partial(request, audience=audience or ()))
        return ""

    def _release_hold(self, user: str, change_id: str) -> str:
        approvals = self._runtime.approvals
        if approvals and approvals.change_client.release_hold(self._people.get_slack_alias(user), change_id):
            return f"Your messages so far no longer hold {change_id}."
        return "No message of yours holds this change."

    def _withdraw_request(self, person: SlackPerson, change_id: str) -> str:
        try:
            change = withdraw_request(self._runtime, person.principal, change_id)
        except StoreFailed:
            raise
        except InterlockError as error:
            return f"Not withdrawn: {error.format_with_hint()}"
        if require_change_client(self._runtime).can_only_leave(person.principal, change):
            return (
                f"You left {change_id}. It stays open for its first requester. Say `stop` to end it for all."
            )
        return f"{change_id} is withdrawn, and will not run."

    def _request_change(
        self,
        delivery: Delivery,
        thread: Thread,
        person: SlackPerson,
        submit_request: Callable[..., tuple[Change, bool]],
    ) -> str:
        """Submit a change request, and return the notice of a problem, a delay or a duplicate.

        The change's id follows from the press, so an attempt after a crash finds it. Its card is posted separately.
        """
        try:
            if not thread.channel.startswith("D"):
                self._channels.require_permission_to_ask(thread.channel, person.principal)
        except (NotPosted, PolicyDenied) as refusal:
            return self._describe_refused_request(refusal)
        try:
            change, is_new = submit_request(person.ids, change_id=generate_change_id(delivery.key))
        except StoreFailed, ChatAway:
            raise
        except InterlockError as error:
            return self._describe_refused_request(error)
        if not is_new:
            return f"{change.id} is the same, and under way already."
        return f"{change.id} is requested, and waits for its preview." if change.state == "REQUESTED" else ""

    def _describe_refused_request(self, error: InterlockError) -> str:
        text = "\n".join(filter(None, [f"Not requested: {error.message}.", error.hint]))
        if isinstance(error, Unreachable):
            text = f"I cannot tell whether it is requested: {error.message}.\nPress again: it is requested once at most."
        return load_display_names(self._runtime.store, self._runtime.people).replace_ids(text)

    def _send_postmortem(
        self, thread: Thread, user: str, person: SlackPerson, incident_id: str, key: str
    ) -> None:
        """Send the postmortem as a direct message.

        Unlike an ephemeral message it stays, so the user can copy it and keep working on it.
        """
        try:
            postmortem = IncidentClient(self._runtime).build_postmortem(person.principal, incident_id)
        except (NotFound, PolicyDenied) as error:
            reason = EXPIRED_MESSAGE if isinstance(error, NotFound) else ACCESS_DENIED_MESSAGE
            self._poster.post_ephemeral_notice(thread, user, reason)
            return
        incident = postmortem.incident
        discussion = self._discussions.read_discussion(thread, incident.ended_at or SystemClock().now())
        discussion = IncidentThreads(self._runtime).focus_postmortem(discussion, thread.channel, incident)
        postmortem_markdown = render_postmortem_markdown(
            postmortem,
            self._runtime.settings.get_section(ServeSettings).link_hosts,
            decisions=discussion.quote_decisions(incident.began_at),
            answers=self._quote_later_answers(discussion, person),
        )
        direct_thread = Thread(self._poster.open_direct_channel(user))
        title = f"Postmortem of {incident_id}, as Markdown. `interlock postmortem {incident_id}` writes it to a file."
        self._poster.post_content_once(
            direct_thread, build_detail_message(title, postmortem_markdown), key=f"{key}:postmortem"
        )

    def _quote_later_answers(self, discussion: Discussion, person: SlackPerson) -> list[str]:
        """Return a line for each answer in the incident's thread that followed its triage."""
        if not discussion.conversations:
            return []
        triaged_by = self._runtime.settings.get_section(AlertsSettings).principal
        answers = load_thread_answers(self._runtime, discussion.conversations[0], person.principal)
        lines = [
            f"{parse_time(turn.at):%Y-%m-%d %H:%M:%S} {turn.answer.brief}"
            for turn in answers.turns
            if turn.principal != triaged_by
        ]
        if answers.hidden_count:
            lines.append(f"Not shown: {format_count(answers.hidden_count, 'answer')} that you may not see.")
        return lines

    def _show_answer_part(
        self, thread: Thread, user: str, person: SlackPerson, turn_reference: str, part: str
    ) -> None:
        turn = self._runtime.conversations.find_turn_by_reference(turn_reference)
        answer = turn.answer if turn else build_plain_answer()
        if turn and part == NOTE_PART and answer.note:
            content: dict[str, JsonValue] | None = build_note_message(answer.brief, answer.note, turn.number)
        else:
            content = build_part_message(answer, part)
        if turn is None or content is None:
            self._poster.post_ephemeral_notice(thread, user, OUTDATED_BUTTON_MESSAGE)
        elif turn.principal != person.principal.id and not can_see_answer(
            self._runtime, person.principal, turn.answer
        ):
            self._poster.post_ephemeral_notice(thread, user, ACCESS_DENIED_MESSAGE)
        else:
            self._poster.post_ephemeral_message(thread, user, content)

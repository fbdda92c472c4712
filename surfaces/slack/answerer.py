"""Answers a question from a Slack thread.

It identifies the user, reads the thread, runs the question, and decides who may see the answer.

The work is safe to restart at any point. A stored answer is not computed twice, and a sent message is not
repeated.
"""

from __future__ import annotations

import logging
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache, partial

from pydantic import JsonValue

from interlock.agent.access.visibility.audience import can_all_see_answer, can_all_see_call_results
from interlock.agent.access.visibility.call_records import build_namespace_call
from interlock.agent.access.visibility.places import bind_to_channel, build_place_call, list_answer_places
from interlock.agent.answers.answer import NO_MODEL_TEXT_NOTICE, build_plain_answer
from interlock.agent.answers.onset_and_next_step import build_missing_brief_sentences
from interlock.agent.answers.parts import render_part_lines
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.question_context import add_incident_context
from interlock.agent.intake.discussion import ChannelContent
from interlock.agent.intake.edits import DELETED_TEXT, replace_question_text
from interlock.agent.intake.model import Question
from interlock.agent.intake.quotes import DEFAULT_QUESTION
from interlock.agent.intake.watches import Subscriber
from interlock.agent.runtime import Runtime
from interlock.agent.watches.store import WatchStore
from interlock.core.authorization import EVERY_NAMESPACE, AuthzRequest, authorize
from interlock.core.cancellation import raise_if_stopped
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, ChatAway, InterlockError, PolicyDenied, StoreFailed
from interlock.core.evidence.provenance import CallRecord
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import TRIAGE_POST_KEY_PREFIX, Thread
from interlock.core.messaging.inbox import Delivery, Inbox
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.messaging.work_kinds import RETRIES_EXHAUSTED_MESSAGE
from interlock.core.messaging.work_queue import MeasureQuestion
from interlock.core.slots import give_up_slots
from interlock.core.store.conversations import generate_conversation_id
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.surfaces.answers import format_answer_notices, split_brief_into_lines
from interlock.surfaces.slack.api import NotPosted
from interlock.surfaces.slack.blocks import (
    Button,
    build_text_message,
    insert_answer_parts,
    insert_before_buttons,
    truncate_to_summary,
)
from interlock.surfaces.slack.channels import SlackChannels
from interlock.surfaces.slack.charts import build_chart_blocks
from interlock.surfaces.slack.command_output import require_hand_over
from interlock.surfaces.slack.content import Piece, parse_message_time
from interlock.surfaces.slack.deliveries import (
    APP_MESSAGE_KIND,
    PRESS_KIND,
    REWRITE_KIND,
    STOP_KIND,
    VIA_ALERT,
    VIA_REPLY,
)
from interlock.surfaces.slack.details import build_detail_and_rating_buttons
from interlock.surfaces.slack.discussion import Discussion, DiscussionReader
from interlock.surfaces.slack.drafts import build_model_answer_message
from interlock.surfaces.slack.interruptions import Interruptions, format_message_text
from interlock.surfaces.slack.message_links import link_message_times
from interlock.surfaces.slack.notes import build_note_blocks, build_note_button
from interlock.surfaces.slack.offers import build_offer_buttons
from interlock.surfaces.slack.people import SlackPeople, SlackPerson, format_refusal
from interlock.surfaces.slack.posted_alerts import RESTRICTED_TRIAGE_MESSAGE, PostedAlerts
from interlock.surfaces.slack.poster import SlackPoster
from interlock.surfaces.slack.progress import ThreadProgress
from interlock.surfaces.slack.replies import ReplyFilter
from interlock.surfaces.slack.settings import SlackSettings
from interlock.surfaces.slack.stops import RequestStopper
from interlock.surfaces.slack.tables import add_result_tables
from interlock.surfaces.slack.thread_links import MAX_LINKED_THREADS, find_linked_threads
from interlock.surfaces.slack.thread_question import ThreadQuestion
from interlock.surfaces.slack.thread_reader import ThreadReader
from interlock.surfaces.slack.thread_status import MEMBER_RULES, format_status_reply, list_status_sentences

_MAX_NAMED_COLLEAGUES = 3
ANSWERED_PRIVATELY_MESSAGE = (
    "The answer went to {name} alone: not everybody in this channel may see what it rests on."
)
EMPTY_QUESTION_MESSAGE = "Ask me what is wrong, for example: why does checkout fail?"
NOTHING_TO_STOP_MESSAGE = "No question of yours is running here."
MOVED_TO_DM_MESSAGE = "I cannot look at the conversation in which you asked, so I answer here."
STILL_HELD_MESSAGE = (
    "Your message may be about {changes}, so the hold stays."
    ' Write in that thread, release the hold on the card, or write "stop".'
)
_INACCESSIBLE_CHANNEL_ERRORS = ("channel_not_found", "missing_scope")
"""Slack's errors for a direct conversation between people, a private channel without the app, and a missing
`mpim:read` scope.
"""
_MAX_SUBJECT_LENGTH = 200
_log = logging.getLogger("interlock.chat")


def build_answer_message(
    runtime: Runtime, turn: Turn, extra_buttons: Sequence[Button] = ()
) -> dict[str, JsonValue]:
    """Build the first message of an answer, with its first chart and its buttons.

    It shows a language model's whole text. For the fixed report it shows the short summary, the essential
    details that the summary lacks, and parts such as tables.
    """
    answer = turn.answer
    buttons = (
        [*build_offer_buttons(runtime, turn), *build_detail_and_rating_buttons(turn)] if turn.number else []
    )
    buttons = [*extra_buttons, *buttons]
    closing_blocks = build_chart_blocks(answer.charts[0]) if answer.charts else []
    if answer.note:
        closing_blocks = [*closing_blocks, *build_note_blocks(answer.note)]
        buttons.insert(0, build_note_button(answer.note, turn.number))
    if not answer.is_built_in:
        summary, warnings = (
            truncate_to_summary(split_brief_into_lines(answer)),
            "\n".join(format_answer_notices(answer)),
        )
        content = build_model_answer_message(
            answer, summary, buttons, reference=turn.reference if turn.number else "", below=warnings
        )
        content = add_result_tables(content, answer, turn)
        return insert_before_buttons(content, closing_blocks)
    lines = [
        *split_brief_into_lines(answer),
        *format_answer_notices(answer),
        *build_missing_brief_sentences(runtime.evidence, turn),
    ]
    summary = truncate_to_summary(lines)
    # The summary ends with the next step, which may also be a part.
    parts = [
        part for part in answer.parts if part.title or render_part_lines(part) != summary.split("\n")[-1:]
    ]
    content = insert_answer_parts(build_text_message(summary, buttons), parts)
    return insert_before_buttons(content, closing_blocks)


def _describe_subject(delivery: Delivery) -> str:
    body = JsonView(delivery.body)
    if delivery.kind == PRESS_KIND:
        return f'This is about your press of "{body.get_text("label") or "a button"}".'
    if text := body.get_text("text"):
        return f'This is about your message "{shorten_with_ellipsis(" ".join(text.split()), _MAX_SUBJECT_LENGTH)}".'
    return "This is about the message that you asked me to look at."


class Answerer:
    """Answers questions in Slack threads. It can handle several questions at once."""

    def __init__(
        self,
        runtime: Runtime,
        poster: SlackPoster,
        people: SlackPeople,
        channels: SlackChannels,
        threads: ThreadStore,
        reader: ThreadReader,
        discussions: DiscussionReader,
        interruptions: Interruptions,
        inbox: Inbox,
        measure_question: MeasureQuestion,
    ) -> None:
        self._inbox = inbox
        self._measure_question = measure_question
        self._interruptions = interruptions
        self._replies = ReplyFilter(runtime, threads, reader, poster)
        self._stopper = RequestStopper(runtime, poster, channels, inbox)
        self._discussions = discussions
        self._runtime, self._poster, self._threads = runtime, poster, threads
        self._people, self._channels = people, channels
        self._reader, self._alerts = reader, PostedAlerts(runtime, channels)

    def answer_question(self, delivery: Delivery) -> None:
        """Answer one question, or politely explain why not.

        Another app's alert post is triaged instead. A thread reply that does not mention the bot must pass
        the `ReplyFilter`.

        Raises Unreachable if Slack cannot be reached; the delivery must then be retried. Raises Stopped if a
        user stopped the work, or if it must start again with the asker's later message.
        """
        question = ThreadQuestion.from_delivery(delivery)
        if question.via == VIA_ALERT:
            self._triage_alert_post(delivery, question)
        elif delivery.kind == REWRITE_KIND:
            self._interruptions.move_to_joined_question(delivery)
            self._rewrite_question(question, JsonView(delivery.body))
        elif delivery.kind == APP_MESSAGE_KIND:
            self._refuse_app_message(question, str(delivery.body["bot_id"]))
        elif delivery.kind == STOP_KIND:
            self._answer_stop(self._stop_earlier_work(delivery, question), question)
        elif delivery.body.get("edits"):
            self._answer_edit(delivery, question)
        else:
            self._answer_message(delivery, question)

    def _refuse_app_message(self, message: ThreadQuestion, bot_id: str) -> None:
        """An app that has a person's token can write without that person, so it cannot ask for them."""
        _log.warning(
            "a message of the app %s in %s is ignored: only people may ask", bot_id, message.thread.channel
        )
        if message.user and not self._people.accounts.get_account(message.user).get_bool("is_bot"):
            denial = PolicyDenied(
                "I ignored your message: an app sent it in your name, so I cannot tell that you wrote it",
                rule="no-bots",
                hint="write it in Slack itself",
            )
            self._audit_and_send_refusal(message, denial)

    def _rewrite_question(self, message: ThreadQuestion, body: JsonView) -> None:
        conversation = self._threads.find_conversation_id(message.thread)
        if not conversation and not message.thread.channel.startswith("D"):
            return
        author_id = self._people.get_slack_alias(message.user)
        conversations = replace_question_text(
            self._runtime.store,
            conversation,
            key=body.get_text("question_key"),
            author_id=author_id,
            old_text=message.text,
            new_text=body.get_text("new_text") or DELETED_TEXT,
        )
        if conversations:
            self._runtime.audit.note(
                "question.rewritten", {"principal": author_id, "conversation": conversations[0]}
            )

    def _answer_edit(self, delivery: Delivery, edit: ThreadQuestion) -> None:
        if self._interruptions.queue_added_mention(delivery) or not self._should_answer_edit(edit):
            return
        if self._runtime.has_language_model:
            body = JsonView(delivery.body)
            is_older = self._has_later_messages(edit, body.get_text("edits", "message"))
            edit = replace(edit, text=format_message_text(body, is_older=is_older))
        self._answer_message(delivery, edit)

    def _has_later_messages(self, edit: ThreadQuestion, original_ts: str) -> bool:
        try:
            return bool(self._reader.list_authors_between(edit.thread, original_ts, edit.message))
        except NotPosted:
            return True

    def _settle_holds(self, delivery: Delivery, *, is_read: bool) -> list[str]:
        approvals = self._runtime.approvals
        user = JsonView(delivery.body).get_text("user")
        if approvals is None or not user:
            return []
        slack_id = self._people.get_slack_alias(user)
        return approvals.change_client.settle_holds(slack_id, delivery.id, is_read=is_read)

    def _is_read(self, turn: Turn | None) -> bool:
        """The fixed report does not stand in for a language model, because it cannot withdraw a request."""
        if turn is None:
            return False
        answer = turn.answer
        has_model_text = not answer.is_built_in and NO_MODEL_TEXT_NOTICE not in answer.notices
        return has_model_text or not self._runtime.has_language_model

    def _answer_message(self, delivery: Delivery, question: ThreadQuestion) -> None:
        if question.via == "direct" and not (question.is_reply or self._has_started(question)):
            self._interruptions.move_to_running_thread(
                delivery, question.thread.channel, self._is_private_thread
            )
        if question.via == VIA_REPLY and not self._threads.find_conversation_id(question.thread):
            return  # nobody has asked the bot anything in this thread
        if not (admission := self.admit_question(question)):
            ThreadProgress(self._poster, question.thread, question.key).delete_status_message()
            return
        question, person = admission
        if question.via == VIA_REPLY and not self._should_answer_reply(delivery, question, person):
            return
        if question.text or question.attached or question.is_reply:
            self._answer_in_thread(delivery, question, person)
        else:
            self._send_ephemeral_reply(question, EMPTY_QUESTION_MESSAGE)

    def _stop_earlier_work(self, delivery: Delivery, stop: ThreadQuestion) -> Delivery:
        """Remember that a question was stopped, because it may have ended before this delivery's next attempt."""
        if self._interruptions.stop_earlier_work(delivery, self._list_joint_threads(stop.place)):
            delivery = replace(delivery, body={**delivery.body, "has_stopped_run": True})
            self._inbox.rewrite_delivery(delivery)
        return delivery

    def admit_question(
        self, question: ThreadQuestion, *, is_stop: bool = False
    ) -> tuple[ThreadQuestion, SlackPerson] | None:
        """Return the question with the thread for its answer, and its asker. Return None if it gets no answer."""
        if self._poster.find_posted_message(f"{question.key}:{VIA_REPLY}:answer"):
            return None  # this reply was already answered, and was then edited to mention the bot
        try:
            person = self._people.resolve_person(question.user)
            if is_stop:  # it counts where it was said, even if nobody can ask there any more
                return question, person
            self._require_right_to_ask(person.principal)
            if question.command_id:
                require_hand_over(self._runtime, person.principal, question.command_id)
            return self._resolve_answer_thread(question, person), person
        except PolicyDenied as denial:
            if not question.is_plain_reply:
                self._audit_and_send_refusal(question, denial)
            return None

    def _require_right_to_ask(self, asker: Principal) -> None:
        """`policy.access` lets everybody who may ask anything send a bare question to a model."""
        request = AuthzRequest("model", "*", act="send", kind="Provider")
        decision = authorize(self._runtime.policy, asker, request)
        if not decision.allowed and decision.rule == "access.ask":
            hint = "ask whoever runs me to add you to a group of policy.access, then sign in again"
            raise PolicyDenied("you are in no group that may ask me", rule=decision.rule, hint=hint)

    def audit_refusal(self, question: ThreadQuestion, rule: str) -> None:
        principal_id = self._people.get_slack_alias(question.user)
        self._runtime.audit.note("slack.refused", {"principal": principal_id, "rule": rule})

    def report_stopped(self, delivery: Delivery, stopped_by: str) -> None:
        """Post in the thread that a user stopped the work."""
        question = ThreadQuestion.from_delivery(delivery)
        if stopped_by != question.user:
            self._settle_holds(delivery, is_read=False)
        if question.via == VIA_REPLY and not self._has_started(question):
            return
        thread = self._get_or_start_thread(question)
        text = f"Stopped by {self._people.get_display_name(stopped_by)}. Ask again to go on."
        if stopped_by == question.user:  # the run may have made a request while it was being stopped
            principal = self._people.resolve_person(stopped_by).principal
            self._stopper.withdraw_requests(delivery, thread, principal)
        self._poster.post_notice_once(thread, text, key=f"{question.key}:answer")
        ThreadProgress(self._poster, thread, question.key).delete_status_message()

    def report_failure(self, delivery: Delivery, reason: str) -> None:
        """Tell the requester in a direct message what failed, and why. Another app's alert gets a reply instead."""
        question = ThreadQuestion.from_delivery(delivery)
        self._settle_holds(delivery, is_read=False)
        key = f"{question.key}:failed"
        if not question.user:
            _log.warning("a post in %s was not triaged: %s", question.thread.channel, reason)
            if question.via == VIA_ALERT and reason == RETRIES_EXHAUSTED_MESSAGE:
                self._poster.post_notice_once(
                    question.thread, f"This alert was not triaged. {reason}", key=key
                )
            return
        if question.is_plain_reply and not self._has_started(question):
            _log.warning("a reply in %s was not heard: %s", question.thread.channel, reason)
            return
        with suppress(BadInput):  # this user cannot receive a direct message
            direct_thread = Thread(self._poster.open_direct_channel(question.user))
            content = build_text_message(f"{reason}\n{_describe_subject(delivery)}")
            self._poster.post_content_once(direct_thread, content, key=key)
        ThreadProgress(self._poster, question.thread, question.key).delete_status_message()

    def _answer_stop(self, delivery: Delivery, stop: ThreadQuestion) -> None:
        if stop.via == VIA_REPLY and not self._threads.find_conversation_id(stop.thread):
            return
        if not (admission := self.admit_question(stop, is_stop=True)):
            return
        _, person = admission
        has_requests = self._stop_requests(delivery, stop.place, person)
        if stop.via == "command" and not has_requests:  # a command's answer may be in a direct message
            with suppress(PolicyDenied):
                stop = self._resolve_answer_thread(stop, person)
            has_requests = stop.via == "direct" and self._stop_requests(delivery, stop.place, person)
        if delivery.body.get("has_stopped_run"):
            return
        watches = WatchStore(self._runtime.store, SystemClock()).list_watches_by_owner(person.principal.id)
        if stop.is_reply and self._runtime.has_language_model and watches:
            self._interruptions.queue_as_question(delivery, stop.thread)  # it may mean a watch
        elif not (has_requests or stop.is_plain_reply):
            self._send_ephemeral_reply(stop, NOTHING_TO_STOP_MESSAGE)

    def _stop_requests(self, stop: Delivery, place: Thread, person: SlackPerson) -> bool:
        self._stopper.apply_stop(stop, place, person.principal)
        return self._stopper.report_requests(stop, place, person.principal)

    def _list_joint_threads(self, thread: Thread) -> list[Thread]:
        """Return the thread and the others that hold its conversation."""
        conversation = self._threads.find_conversation_id(thread)
        return self._threads.list_conversation_threads(conversation) or [thread]

    def _is_private_thread(self, thread: Thread) -> bool:
        return all(other.channel == thread.channel for other in self._list_joint_threads(thread))

    def _has_started(self, question: ThreadQuestion) -> bool:
        return self._poster.find_posted_message(f"{question.key}:status") is not None

    def _should_answer_reply(self, delivery: Delivery, reply: ThreadQuestion, person: SlackPerson) -> bool:
        """A reply that starts again is not judged again, because a model may change its mind."""
        author_name = self._people.get_display_name(reply.user)
        keep_holds = partial(self._settle_holds, delivery, is_read=False)
        return self._has_started(reply) or self._replies.should_answer(reply, person, author_name, keep_holds)

    def _should_answer_edit(self, edit: ThreadQuestion) -> bool:
        """An edit of an answered message matters only while its writer's change can still be stopped."""
        if not self._threads.find_conversation_id(edit.thread):
            return False
        try:
            person = self._people.resolve_person(edit.user)
        except PolicyDenied:
            return False
        return self._has_started(edit) or self._replies.has_unfinished_request(person, edit.thread)

    def _is_aside(self, person: SlackPerson, reply: ThreadQuestion) -> bool:
        return self._replies.is_aside(reply, person, self._people.get_display_name(reply.user))

    def _resolve_answer_thread(self, question: ThreadQuestion, person: SlackPerson) -> ThreadQuestion:
        """Return the question with the thread in which to answer it.

        If the app cannot access the channel, move the question to a direct message. Raises PolicyDenied if
        the user may not ask in the channel.
        """
        try:
            if question.via != "direct":
                self._channels.require_permission_to_ask(question.thread.channel, person.principal)
        except NotPosted as refusal:
            if refusal.error not in _INACCESSIBLE_CHANNEL_ERRORS or question.is_plain_reply:
                raise
            thread = self._poster.post_notice_once(
                Thread(self._poster.open_direct_channel(question.user)),
                f"{MOVED_TO_DM_MESSAGE}\n{question.text[:300]}",
                key=f"{question.key}:question",
            ).thread
            unread_pieces = (
                [Piece(source="the thread", unread="I cannot look at it")] if question.is_reply else []
            )
            return replace(
                question,
                via="direct",
                thread=thread,
                message=thread.root,
                attached=(*question.attached, *unread_pieces),
            )
        return question

    def _triage_alert_post(self, delivery: Delivery, question: ThreadQuestion) -> None:
        """Triage another app's post and reply with the result, if the alert rules select the post.

        Reply with a notice instead if the hourly budget is used up, or if some readers of the channel may not
        see the result. No user asked, so no user is told about a refusal.
        """
        channel, key = question.thread.channel, f"{TRIAGE_POST_KEY_PREFIX}{question.key}"
        if not self._alerts.should_triage(channel, "\n".join(piece.text for piece in question.attached)):
            return
        self._channels.require_permission_to_ask(channel, None)
        turn = self._runtime.conversations.find_turn_by_delivery_key(question.key)
        if turn is None and (budget_message := self._alerts.format_over_budget_message()):
            self._poster.post_notice_once(question.thread, budget_message, key=f"{question.key}:answer")
            return
        turn = turn or self._run_question(
            question,
            self._alerts.build_triage_principal(channel),
            self._threads.get_or_create_conversation(question.thread),
        )
        # The triage is done, so a post that has to wait need not hold up the lane of all alerts.
        self._inbox.rewrite_delivery(replace(delivery, lane=delivery.key))
        if reason := self._alerts.explain_hidden_triage(channel, turn.answer):
            content = build_text_message(f"{RESTRICTED_TRIAGE_MESSAGE}\n{reason}", bold=False)
        else:
            content = build_answer_message(self._runtime, turn)
        self._poster.post_content_once(question.thread, content, key=key)

    def _answer_in_thread(self, delivery: Delivery, question: ThreadQuestion, person: SlackPerson) -> None:
        thread = self._get_or_start_thread(question)
        conversation = self._threads.get_or_create_conversation(thread)
        earlier_speaker_ids = self._threads.list_speakers(conversation)
        self._threads.record_speaker(conversation, person.ids)
        turn = self._runtime.conversations.find_turn_by_delivery_key(question.key)
        progress = ThreadProgress(self._poster, thread, question.key, is_direct=question.via == "direct")
        has_failed = self._poster.find_posted_message(f"{question.key}:answer") is not None
        if turn is None and (has_failed or self._interruptions.is_question_deleted(delivery)):
            self._finish_question(delivery, question, progress, is_read=False)
            return
        progress.post_status_message()
        if question.via != "direct":
            question = replace(question, read_discussion=cache(partial(self._read_discussion, question)))
        try:
            if turn is None:
                is_aside = partial(self._is_aside, person)
                with self._interruptions.stop_on_later_message(delivery, thread, is_aside):
                    turn = self._run_question(question, person.principal, conversation, progress, person.ids)
        except StoreFailed, ChatAway:
            raise
        except InterlockError as error:
            self._post_error(question, thread, error)
        else:
            is_summary = turn.conversation != conversation
            # Only in a single thread is no other question of the conversation running.
            if is_summary and len(self._list_joint_threads(thread)) == 1:
                self._threads.restore_speakers(conversation, earlier_speaker_ids)
            self._post_answer(question, person, thread, turn, is_summary=is_summary)
        self._finish_question(delivery, question, progress, is_read=self._is_read(turn))

    def _finish_question(
        self, delivery: Delivery, question: ThreadQuestion, progress: ThreadProgress, *, is_read: bool
    ) -> None:
        give_up_slots()  # Slack may make a deletion wait for a minute.
        progress.delete_status_message()
        if held_ids := self._settle_holds(delivery, is_read=is_read):
            self._send_ephemeral_reply(question, STILL_HELD_MESSAGE.format(changes=", ".join(held_ids)))

    def _read_discussion(self, question: ThreadQuestion) -> Discussion:
        thread = question.place
        asked_at = parse_message_time(question.message) if question.message else SystemClock().now()
        return self._discussions.read_discussion(thread, asked_at)

    def _read_channel(
        self, read_discussion: Callable[[], Discussion], asker_ids: Iterable[str]
    ) -> ChannelContent:
        """Give the summary a conversation of its own.

        In the thread's, an incident's page would show the summary outside the channel.
        """
        discussion = read_discussion()
        answer_conversation = generate_conversation_id()
        for speaker_ids in (asker_ids, *discussion.author_ids):
            self._threads.record_speaker(answer_conversation, speaker_ids)
        messages = tuple(message.to_quote() for message in discussion.messages)
        return ChannelContent(messages, discussion.gaps, answer_conversation)

    def _run_question(
        self,
        thread_question: ThreadQuestion,
        requester: Principal,
        conversation: str,
        progress: ThreadProgress | None = None,
        asker_ids: Iterable[str] = (),
    ) -> Turn:
        """Run the question through the agent, with the thread as context, and return the resulting turn."""
        thread = thread_question.thread
        requester = bind_to_channel(requester, thread.channel)
        is_public = thread_question.via != "direct" and self._channels.was_public_channel(thread.channel)
        place_calls = () if is_public else (build_place_call(self._runtime, thread.channel, requester.id),)
        group_reader = self._channels.find_group_reader(thread.channel)
        linked_pieces, linked_conversations = self._read_linked_threads(thread_question, requester)
        thread_context = self._reader.read_question_context(
            (*thread_question.attached, *linked_pieces),
            thread,
            thread_question.message,
            thread_question.text,
        )
        for author_ids in thread_context.author_ids:
            self._threads.record_speaker(conversation, author_ids)
        channel_defaults = self._channels.get_channel_settings(thread_question.thread.channel)
        quotes = list(thread_context.quotes)
        if self._runtime.has_language_model:
            quotes += self._reader.quote_mentioned_names(thread_question.text)
        read_channel = None
        if thread_question.read_discussion:
            read_channel = partial(self._read_channel, thread_question.read_discussion, asker_ids)
        question = Question(
            thread_question.text or DEFAULT_QUESTION,
            requester,
            conversation,
            quotes=tuple(quotes),
            read_channel=read_channel,
            linked_conversations=linked_conversations,
            list_audience=lambda: self._list_audience(thread_question),
            cluster=channel_defaults.cluster,
            is_cluster_default=True,
            namespace=channel_defaults.namespace,
            sources=channel_defaults.sources,
            fed_by=tuple(asker_ids),
            is_public=is_public,
            source_calls=place_calls,
            group_reader=group_reader,
            on_read=partial(self._freeze_hidden_progress, progress, group_reader),
            shared=True,
            typed_values=thread_question.typed_values,
            command_id=thread_question.command_id,
            key=thread_question.key,
            channel=thread_question.thread.channel,
            subscriber=self._build_watch_subscriber(thread_question, conversation),
        )
        question = add_incident_context(self._runtime, question, has_model=self._runtime.has_language_model)
        for linked_conversation in question.linked_conversations:  # their words shaped the answers there
            for speaker_id in self._threads.list_speakers(linked_conversation):
                self._threads.record_speaker(conversation, [speaker_id])
        answer = build_plain_answer()
        with self._measure_question("triage" if thread_question.via == VIA_ALERT else "ask"):
            for event in self._runtime.ask(question):
                raise_if_stopped()
                if progress:
                    progress.update_status_message(event)
                answer = event.answer if event.type == "answer" else answer
        return self._runtime.conversations.find_turn_by_delivery_key(thread_question.key) or Turn(
            conversation, thread_question.text, answer.model_dump(mode="json")
        )

    def _freeze_hidden_progress(
        self, progress: ThreadProgress | None, group_reader: Principal | None, calls: Sequence[CallRecord]
    ) -> None:
        if progress and group_reader and not can_all_see_call_results(self._runtime, [group_reader], calls):
            progress.is_frozen = True

    def _read_linked_threads(
        self, question: ThreadQuestion, requester: Principal
    ) -> tuple[list[Piece], tuple[str, ...]]:
        """Return the messages and conversations of the threads that the asker's own text links to."""
        links = [piece.text for piece in question.attached if piece.source == "link"]
        threads = find_linked_threads(" ".join([question.text, *links]))
        pieces = []
        conversations = []
        for index, thread in enumerate(thread for thread in threads if thread != question.thread):
            if not self._runtime.settings.get_section(SlackSettings).hear_replies:
                pieces.append(Piece(source="a linked thread", unread="slack.hear_replies is off"))
            elif index >= MAX_LINKED_THREADS:
                pieces.append(
                    Piece(source="a linked thread", unread=f"I read {MAX_LINKED_THREADS} a question")
                )
            elif self._channels.can_quote_channel(thread.channel, question.thread.channel, requester):
                pieces += self._reader.read_linked_thread(thread)
                conversations.append(self._threads.find_conversation_id(thread))
            else:
                pieces.append(
                    Piece(source="a linked thread", unread="not everybody here is known to have access")
                )
        return pieces, tuple(filter(None, conversations))

    def _list_audience(self, question: ThreadQuestion) -> list[Principal]:
        """If the readers are unknown, the answer goes to the asker alone."""
        if question.via == "direct":
            return []
        return self._channels.list_reader_principals(question.thread.channel) or []

    def _build_watch_subscriber(self, question: ThreadQuestion, conversation: str) -> Subscriber | None:
        if not question.user or question.via == VIA_ALERT:
            return None
        return Subscriber(
            user=question.user,
            channel=question.thread.channel,
            root=question.thread.root
            or (self._threads.find_conversation_thread(conversation) or question.thread).root,
            is_direct=question.via == "direct",
            zone=self._people.get_time_zone(question.user),
            most=self._runtime.settings.get_section(SlackSettings).watches_per_person,
        )

    def _post_answer(
        self, question: ThreadQuestion, person: SlackPerson, thread: Thread, turn: Turn, *, is_summary: bool
    ) -> None:
        """Post the answer in the thread.

        If some readers of the channel may not see it, or the readers are unknown, send it only to the
        requester and say so in the thread.
        """
        content = build_answer_message(self._runtime, turn)
        if is_summary and question.read_discussion:
            link_message_times(content, question.read_discussion().messages)
        if question.via == "direct" or self._can_all_readers_see(thread.channel, person, turn):
            self._poster.post_content_once(thread, content, key=f"{question.key}:answer")
        else:
            self._send_privately(question, thread, content, "" if is_summary else turn.conversation)

    def _post_error(self, question: ThreadQuestion, thread: Thread, error: InterlockError) -> None:
        """An error has no call records, and can name anything in a cluster."""
        lines = "\n".join(filter(None, [error.message, error.hint])).split("\n")
        content = build_text_message(truncate_to_summary(lines))
        group_reader = self._channels.find_group_reader(thread.channel)
        calls = [build_namespace_call(cluster, EVERY_NAMESPACE) for cluster in self._runtime.clusters.names]
        if group_reader and not can_all_see_call_results(self._runtime, [group_reader], calls):
            self._send_privately(question, thread, content)
        else:
            self._poster.post_content_once(thread, content, key=f"{question.key}:answer")

    def _send_privately(
        self, question: ThreadQuestion, thread: Thread, content: dict[str, JsonValue], conversation: str = ""
    ) -> None:
        direct_thread = Thread(self._poster.open_direct_channel(question.user))
        posted = self._poster.post_content_once(direct_thread, content, key=f"{question.key}:alone")
        if conversation:
            self._threads.get_or_create_conversation(posted.thread, conversation)
        notice = ANSWERED_PRIVATELY_MESSAGE.format(name=self._people.get_display_name(question.user))
        self._poster.post_notice_once(thread, notice, key=f"{question.key}:answer")

    def _can_all_readers_see(self, channel: str, person: SlackPerson, turn: Turn) -> bool:
        readers = self._channels.list_reader_principals(channel)
        if readers is None:
            return False
        asker = bind_to_channel(person.principal, channel)
        if not can_all_see_call_results(self._runtime, [asker], list_answer_places(turn.answer)):
            return False
        if self._channels.find_group_reader(channel) and not turn.answer.evidence:
            # If the asker was refused a read and got nothing, the answer is a refusal.
            return can_all_see_answer(self._runtime, [asker, *readers], turn.answer)
        other_readers = [reader for reader in readers if reader.id != person.principal.id]
        return can_all_see_answer(self._runtime, other_readers, turn.answer)

    def _get_or_start_thread(self, question: ThreadQuestion) -> Thread:
        """Return the thread to answer in.

        A slash command has no thread, so its question is first posted in the channel.
        """
        if question.thread.root:
            return question.thread
        opening = f"{self._people.get_display_name(question.user)} asks: {question.text[:300]}"
        return self._poster.post_notice_once(question.thread, opening, key=f"{question.key}:question").thread

    def _send_ephemeral_reply(self, question: ThreadQuestion, text: str) -> None:
        self._poster.post_ephemeral_notice(question.place, question.user, text)

    def _audit_and_send_refusal(self, question: ThreadQuestion, denial: PolicyDenied) -> None:
        """Record the refusal in the audit log and tell only the user.

        In the thread of an incident or a change, a member gets its status instead. Otherwise a user who did not
        address the bot gets no message.
        """
        self.audit_refusal(question, denial.rule)
        is_member_in_thread = question.is_reply and denial.rule in MEMBER_RULES
        status = (
            list_status_sentences(self._runtime, self._threads, question.thread)
            if is_member_in_thread
            else []
        )
        if status:
            self._send_thread_status(question, status)
        elif question.via != VIA_REPLY:
            names = self._list_known_member_names(question) if denial.rule == "unmapped" else []
            help_line = f"\nOr ask {' or '.join(names)}." if names else ""
            self._send_ephemeral_reply(question, format_refusal(denial) + help_line)

    def _list_known_member_names(self, question: ThreadQuestion) -> list[str]:
        """Name a few members of the channel whom Interlock knows. The refusal never waits for them."""
        with suppress(InterlockError):
            members = self._channels.list_member_ids(question.thread.channel) or []
            colleagues = sorted(self._people.resolve_known_principals(members))[:_MAX_NAMED_COLLEAGUES]
            return sorted(map(self._people.get_display_name, colleagues))
        return []

    def _send_thread_status(self, question: ThreadQuestion, status: Sequence[str]) -> None:
        """A question without a mention may be meant for a colleague, so only a member's first one gets a reply."""
        thread = question.thread
        is_addressed = question.via != VIA_REPLY
        key = f"status:{thread.channel}:{thread.root}:{question.user}"
        if self._threads.find_posted_message(key) and not is_addressed:
            return
        authors: list[str] = []
        with suppress(NotPosted):
            authors += self._reader.list_authors_between(thread, "", question.message)
        colleagues = self._people.resolve_known_principals(set(authors) - {question.user})
        names = sorted(map(self._people.get_display_name, colleagues))
        self._send_ephemeral_reply(question, format_status_reply(status, names, is_addressed=is_addressed))
        self._threads.claim_message_post(key, thread)
        self._threads.mark_post_sent(key, question.message)

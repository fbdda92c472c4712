"""Decides whether a reply that does not mention the bot gets a turn. One that gets none makes nobody a requester.

With `slack.hear_replies`, the model judges every reply. One that mentions somebody else is judged only if its
author has a running question or an open request. Without the setting, a reply with a question mark is
answered, and the model judges only the asker's first reply to an answer that ends with a question. If no
model can judge, an author with an open request is warned. The stored text is deleted after the judgement.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from interlock.agent.incidents.record import list_conversation_changes
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.intake.interruptions import is_stop_request
from interlock.agent.intake.model import MAX_QUESTION_LENGTH, Question
from interlock.agent.runtime import Runtime
from interlock.core.clock import SystemClock
from interlock.core.errors import ChatAway, InterlockError
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.slack.deliveries import VIA_REPLY, format_alert_post_key
from interlock.surfaces.slack.people import SlackPerson
from interlock.surfaces.slack.poster import SlackPoster
from interlock.surfaces.slack.settings import ChannelSettings, SlackSettings
from interlock.surfaces.slack.thread_question import ThreadQuestion
from interlock.surfaces.slack.thread_reader import ThreadReader

NOT_JUDGED_MESSAGE = (
    'No model could read your message, and your request is still open. Write "stop" to withdraw it.'
    " If its card shows a hold, you can release it there."
)


def _ends_with_question(answer: str) -> bool:
    """Return whether the last line has a question. The question mark inside a URL does not count."""
    last_line = answer.strip().rpartition("\n")[2]
    return any(word.rstrip("*_").endswith("?") for word in last_line.split())


@contextmanager
def _suppress_model_failure() -> Iterator[None]:
    try:
        yield
    except ChatAway:
        raise
    except InterlockError:
        pass


class ReplyFilter:
    """Code selects the replies that a model may hear, and the model judges them."""

    def __init__(
        self, runtime: Runtime, threads: ThreadStore, reader: ThreadReader, poster: SlackPoster
    ) -> None:
        self._poster = poster
        self._runtime = runtime
        self._threads = threads
        self._reader = reader
        self._settings = runtime.settings.get_section(SlackSettings)

    def should_answer(
        self, reply: ThreadQuestion, person: SlackPerson, author_name: str, on_unread: Callable[[], object]
    ) -> bool:
        """If no model judges, answer only a question, or the reply to a question that Interlock asked."""
        conversation = self._threads.find_conversation_id(reply.thread)
        if self._runtime.has_language_model and self._can_model_hear(reply, person, conversation):
            with _suppress_model_failure():
                return self._ask_model(reply, person, conversation, author_name)
            if reply.is_plain_reply or reply.mentions_others:
                on_unread()
            if reply.is_plain_reply and self._has_open_request(person, conversation):
                self._poster.post_ephemeral_notice(reply.thread, reply.user, NOT_JUDGED_MESSAGE)
        if reply.mentions_others:
            return False
        if not reply.is_plain_reply:
            return True
        turn = self._runtime.conversations.find_latest_turn(conversation)
        if turn is None or turn.principal != person.principal.id or self._runtime.has_language_model:
            return False
        return turn.answer.brief.endswith("?")

    def is_aside(self, reply: ThreadQuestion, person: SlackPerson, author_name: str) -> bool:
        """Return whether a model judges that the asker's message during their run is for a colleague."""
        if reply.via == VIA_REPLY and self._settings.hear_replies:
            conversation = self._threads.find_conversation_id(reply.thread)
            with _suppress_model_failure():
                return not self._ask_model(reply, person, conversation, author_name)
        return False

    def _can_model_hear(self, reply: ThreadQuestion, person: SlackPerson, conversation: str) -> bool:
        if not reply.is_plain_reply:
            return self._settings.hear_replies
        if reply.mentions_others:
            return self._settings.hear_replies and self._has_open_request(person, conversation)
        if self._settings.hear_replies:
            return True
        is_under_alert = self._is_under_alert(reply.thread, conversation)
        if is_stop_request(reply.text):
            is_speaker = person.principal.id in self._threads.list_speakers(conversation)
            return is_under_alert or is_speaker or self._has_open_request(person, conversation)
        turn = self._runtime.conversations.find_latest_turn(conversation)
        if turn is None or not _ends_with_question(turn.answer.answer):
            return False
        answer_post = self._threads.find_posted_message(f"{turn.key}:answer")
        answer_ts = answer_post.id if answer_post else reply.thread.root
        earlier_authors = self._reader.list_authors_between(reply.thread, answer_ts, reply.message)
        if turn.principal == person.principal.id:
            return reply.user not in earlier_authors
        return is_under_alert and not earlier_authors

    def has_unfinished_request(self, person: SlackPerson, thread: Thread) -> bool:
        """Return whether the person is a requester of a change of the thread that waits or runs."""
        return self._has_open_request(person, self._threads.find_conversation_id(thread))

    def _has_open_request(self, person: SlackPerson, conversation: str) -> bool:
        changes = list_conversation_changes(self._runtime, person.principal, conversation)
        own_changes = (change for change in changes if person.principal.id in change.requesters)
        return any(change.is_open or change.is_running for change in own_changes)

    def _is_under_alert(self, thread: Thread, conversation: str) -> bool:
        if IncidentStore(self._runtime.store, SystemClock()).find_id_by_conversation(conversation):
            return True
        key = format_alert_post_key(thread.channel, thread.root)
        return self._runtime.conversations.find_turn_by_delivery_key(key) is not None

    def _ask_model(
        self, reply: ThreadQuestion, person: SlackPerson, conversation: str, author_name: str
    ) -> bool:
        from interlock.agent.turn.addressee import is_meant_for_interlock

        attachments = "".join(f" [{piece.source}]" for piece in reply.attached)
        text = f"{author_name}: {reply.text}{attachments}"[:MAX_QUESTION_LENGTH]
        channel_settings = self._settings.channels.get(reply.thread.channel, ChannelSettings())
        question = Question(text, person.principal, conversation, cluster=channel_settings.cluster)
        earlier_messages = (
            self._reader.list_last_messages(reply.thread, reply.message)
            if self._settings.hear_replies
            else []
        )
        return is_meant_for_interlock(self._runtime, question, earlier_messages)

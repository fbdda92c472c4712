"""Decides where an answer is stored, whose erasure reaches it, and whether it may offer a change."""

from __future__ import annotations

from collections.abc import Iterable

from interlock.agent.answers.turns import Turn
from interlock.agent.intake.speakers import is_service_id, list_answer_authors
from interlock.agent.turn.change_request import ChangeRequester
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.services import TurnServices
from interlock.core.clock import SystemClock
from interlock.core.messaging.thread_store import ThreadStore


class Destination:
    """The place of one turn's answer."""

    def __init__(self, runtime: TurnServices, inquiry: Inquiry, requester: ChangeRequester | None) -> None:
        self._runtime = runtime
        self._inquiry = inquiry
        self._requester = requester
        self._quoted_author_ids: set[str] = set()
        self.summary_conversation = ""
        """Once the model has read the channel, the conversation that stores the answer."""
        self.subject_keys: set[str] = set()
        """The keys under which later investigations find this turn."""
        self.can_offer = True

    @property
    def conversation(self) -> str:
        return self.summary_conversation or self._inquiry.conversation

    def forbid_changes(self) -> None:
        """Let the rest of the turn neither withdraw nor offer a change."""
        self.can_offer = False
        if self._requester:
            self._requester.can_request = False

    def divert_answer(self, summary_conversation: str) -> None:
        """Store the answer outside the thread, with the people whom it quotes so far."""
        self.summary_conversation = summary_conversation
        self.record_quoted_authors(sorted(self._quoted_author_ids))

    def find_uncounted_authors(self, quoted_turns: Iterable[Turn], other_ids: Iterable[str] = ()) -> set[str]:
        """Return the people behind `quoted_turns` or in `other_ids` who are no speakers where the answer will be stored."""
        author_ids = {
            author for quoted in quoted_turns for author in list_answer_authors(self._runtime, quoted)
        }
        author_ids.update(other_ids)
        if author_ids:
            threads = ThreadStore(self._runtime.store, SystemClock())
            speaker_ids = threads.list_speakers(self.conversation)
            author_ids -= {self._inquiry.asker.id, *speaker_ids}
        return {author_id for author_id in author_ids if not is_service_id(author_id)}

    def record_quoted_authors(self, author_ids: Iterable[str]) -> None:
        """Make these people speakers where the answer will be stored, so that their erasure reaches it."""
        threads = ThreadStore(self._runtime.store, SystemClock())
        for author_id in author_ids:  # erasure takes the ids of one call for one person
            threads.record_speaker(self.conversation, [author_id])
            self._quoted_author_ids.add(author_id)

"""Accounts for the people behind text that a turn takes from other conversations.

Threat: somebody's words steer a change through memory or a table, and that person then approves it.
Mechanism: a query makes the authors speakers of the conversation. What nobody asked for leaves such text out.
"""

from __future__ import annotations

from collections.abc import Iterable

from interlock.agent.offers.authors import is_service_id, list_answer_authors
from interlock.agent.turn.state import ActiveTurn
from interlock.core.clock import SystemClock
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.store.conversations import Turn

LEFT_OUT_TEXT = "left out, because people's unconfirmed words shaped it"


def find_uncounted_authors(turn: ActiveTurn, quoted_turns: Iterable[Turn]) -> set[str]:
    """Return the people behind `quoted_turns` who are no speakers where the answer will be stored."""
    author_ids = {author for quoted in quoted_turns for author in list_answer_authors(turn.runtime, quoted)}
    if author_ids:
        threads = ThreadStore(turn.runtime.store, SystemClock())
        speaker_ids = threads.list_speakers(turn.summary_conversation or turn.conversation)
        author_ids -= {turn.question.principal.id, *speaker_ids}
    return {author_id for author_id in author_ids if not is_service_id(author_id)}


def record_quoted_authors(turn: ActiveTurn, author_ids: Iterable[str]) -> None:
    threads = ThreadStore(turn.runtime.store, SystemClock())
    for author_id in author_ids:  # erasure takes the ids of one call for one person
        threads.record_speaker(turn.summary_conversation or turn.conversation, [author_id])
        turn.quoted_author_ids.add(author_id)

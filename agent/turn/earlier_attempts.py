"""Finds the changes that another attempt at the same question has requested.

The id of a request follows from its question and its position. So the request is its own record, which no crash
can separate from it, and two attempts that run at once cannot both store one.
"""

from __future__ import annotations

import threading
from typing import TYPE_CHECKING

from interlock.core.errors import NotFound

if TYPE_CHECKING:
    from interlock.agent.question.model import Question
    from interlock.approvals.client import ChangeClient
    from interlock.approvals.state.changes import Change
    from interlock.core.identity import Principal


class EarlierAttempts:
    """Hold `lock` from `load_changes` until the request with `next_change_id` is made."""

    def __init__(self, client: ChangeClient, question: Question, principal: Principal) -> None:
        self._client = client
        self._question = question
        self._principal = principal
        self._position = 0
        self.lock = threading.Lock()
        self.changes: list[Change] = []

    @property
    def next_change_id(self) -> str:
        """The id for the next request, or '' if the question has only one attempt."""
        digest = self._question.compute_effect_digest("change", self._position)
        return f"chg-{digest[:12]}" if digest else ""

    def load_changes(self) -> list[Change]:
        """Return those that were not known yet. A request that was refused before its proposal does not count."""
        known_count = len(self.changes)
        while change := self._find_next_change():
            self._position += 1
            if change.is_open or change.digest:
                self.changes.append(change)
        return self.changes[known_count:]

    def pass_own_request(self) -> None:
        """Go on to the next id, if this attempt's request was stored."""
        if self._find_next_change():
            self._position += 1

    def _find_next_change(self) -> Change | None:
        if not self.next_change_id:
            return None
        try:
            return self._client.get_requested_change(self._principal, self.next_change_id)
        except NotFound:
            return None

"""Stores thumbs-up and thumbs-down ratings with a reason. Each person has one rating per answer.

Threat: a reason contains a secret or instructions for a model, or a rating gives access to another person's
conversation.

Mechanism: reasons are redacted and are never sent to a model. People can rate and list only the answers that
they may see.
"""

from __future__ import annotations

import secrets
from dataclasses import dataclass
from hashlib import sha256
from typing import Any, Literal, Protocol

from pydantic import JsonValue
from sqlalchemy import ColumnElement, Connection, Row, delete, insert, select

from interlock.agent.access.interfaces import HasConversations, HasStore
from interlock.agent.access.visibility.audience import VisibilityServices, can_see_answer
from interlock.agent.access.visibility.places import can_see_sources
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import read_stored_question
from interlock.agent.team.settings import TeamSettings
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, NotFound, PolicyDenied
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.policy.groups import resolve_groups
from interlock.core.store.shares import get_last_shared_turn
from interlock.core.store.tables import feedback

Rating = Literal["up", "down"]
Surface = Literal["terminal", "page", "api", "slack", "mcp"]
RATINGS: tuple[Rating, ...] = ("up", "down")
MAX_REASON_LENGTH, MAX_TURNS = 1_000, 200


class FeedbackServices(VisibilityServices, HasStore, HasConversations, Protocol):
    """What rating an answer needs."""


@dataclass(frozen=True)
class Feedback:
    """One person's rating of the answer in `turn`."""

    id: str
    at: str
    principal: str
    rating: Rating
    reason: str
    surface: Surface
    turn: Turn

    @property
    def question(self) -> str:
        """The text of the question. An alert is formatted as text."""
        return format_turn_question(self.turn)

    @property
    def brief(self) -> str:
        """The first sentences of the answer."""
        return self.turn.answer.brief

    def to_json(self) -> dict[str, JsonValue]:
        """Return the feedback in the JSON format that docs/guides/customize.md describes."""
        return {
            "id": self.id,
            "at": self.at,
            "principal": self.principal,
            "rating": self.rating,
            "reason": self.reason,
            "surface": self.surface,
            "conversation": self.turn.conversation,
            "turn": self.turn.number,
            "question": self.question,
            "brief": self.brief,
        }


class FeedbackClient:
    """Stores and reads the ratings of answers."""

    def __init__(self, runtime: FeedbackServices) -> None:
        self._runtime = runtime

    def get_own_conversation_turn(
        self, principal: Principal, conversation: str = "", turn_number: int | None = None
    ) -> Turn:
        """Return one of the principal's own turns. The default is the last turn of their last conversation.

        Raises NotFound if there is no such turn. Raises Forbidden if the conversation belongs to someone
        else.
        """
        conversation_store = self._runtime.conversations
        turns = (
            conversation_store.list_recent_turns(conversation, principal, max_turns=MAX_TURNS)
            if conversation
            else conversation_store.list_latest_conversation_turns(principal)
        )
        turns = [turn for turn in turns if turn_number in (None, turn.number)]
        if not turns:
            raise NotFound(
                "there is no such answer to rate", hint="ask first; old answers pass their retention"
            )
        return turns[-1]

    def rate_answer(
        self, principal: Principal, turn: Turn, rating: Rating, reason: str, surface: Surface
    ) -> Feedback:
        """Store a rating, replacing the principal's earlier rating of this answer, and write it to the audit
        log.

        Raises BadInput if the reason is too long. Raises PolicyDenied if the principal may not see the
        answer.
        """
        if len(reason) > MAX_REASON_LENGTH:
            raise BadInput(f"the reason is longer than {MAX_REASON_LENGTH:,} characters")
        if turn.principal != principal.id and not can_see_answer(self._runtime, principal, turn.answer):
            raise PolicyDenied("you may not see everything that this answer rests on", rule="evidence")
        reason = " ".join(self._runtime.redactor.clean_text(reason).split())
        feedback_id, rated_at = f"fb_{secrets.token_hex(4)}", SystemClock().now().isoformat()
        row_key = {"turn": turn.number, "principal": principal.id}

        def replace_rating_row(connection: Connection) -> None:
            connection.execute(delete(feedback).filter_by(**row_key))
            connection.execute(
                insert(feedback).values(
                    id=feedback_id, at=rated_at, rating=rating, reason=reason, surface=surface, **row_key
                )
            )

        audit_fields: dict[str, JsonValue] = {
            "principal": principal.id,
            "conversation": turn.conversation,
            "feedback": feedback_id,
            "rating": rating,
            "surface": surface,
            "sha256": sha256(reason.encode()).hexdigest(),
        }
        self._runtime.audit.append("feedback.given", audit_fields, beside=replace_rating_row)
        return Feedback(feedback_id, rated_at, principal.id, rating, reason, surface, turn)

    def list_recent_feedback(
        self, reader: Principal, *, rating: Rating | None = None, limit: int = 50
    ) -> list[Feedback]:
        """Return the newest `limit` ratings, without those that the reader may not see.

        A reviewer gets everyone's ratings. Other readers get only their own.
        """
        return self._query_visible_feedback(reader, [feedback.c.rating == rating] if rating else [], limit)

    def get(self, reader: Principal, feedback_id: str) -> Feedback:
        """Return the rating with this id.

        Raises NotFound if it does not exist or the reader may not see it.
        """
        for rated_answer in self._query_visible_feedback(reader, [feedback.c.id == feedback_id], 1):
            return rated_answer
        raise NotFound(
            f"there is no feedback {feedback_id!r} that you may see", hint="interlock feedback list"
        )

    def is_reviewer(self, reader: Principal) -> bool:
        """Return whether `team.reviewers` lists the reader or one of the reader's groups."""
        ids_and_groups = {
            reader.id,
            self._runtime.people.resolve_principal(reader).principal.id,
            *resolve_groups(self._runtime.policy, reader),
        }
        return bool(ids_and_groups & set(self._runtime.settings.get_section(TeamSettings).reviewers))

    def _query_visible_feedback(
        self, reader: Principal, conditions: list[ColumnElement[bool]], limit: int
    ) -> list[Feedback]:
        owner_conditions = [] if self.is_reviewer(reader) else [feedback.c.principal == reader.id]
        query = (
            select(feedback).where(*conditions, *owner_conditions).order_by(feedback.c.at.desc()).limit(limit)
        )
        with self._runtime.store.read() as connection:
            rows = connection.execute(query).all()
        return [
            rated_answer for row in rows if (rated_answer := self._build_feedback_if_visible(reader, row))
        ]

    def _build_feedback_if_visible(self, reader: Principal, row: Row[Any]) -> Feedback | None:
        turn = self._runtime.conversations.find_turn_by_number(row.turn)
        if turn is None or not self._can_open_turn(reader, turn, row.surface):
            return None
        return Feedback(row.id, row.at, row.principal, row.rating, row.reason, row.surface, turn)

    def _can_open_turn(self, reader: Principal, turn: Turn, surface: Surface) -> bool:
        """Return whether the reader may open the turn now.

        A reader who rated the turn loses access when its owner stops sharing it.
        """
        runtime = self._runtime
        if turn.principal == reader.id:
            return True
        is_shared_with_reader = (
            self.is_reviewer(reader)
            or turn.number <= get_last_shared_turn(runtime.store, turn.conversation)
            or surface == "slack"  # The rated Slack message stays visible in its channel.
        )
        return is_shared_with_reader and can_see_sources(runtime, reader, turn.answer)


def format_turn_question(turn: Turn) -> str:
    """Return the question of a turn as text that a person could type. An alert is formatted as a sentence."""
    question = read_stored_question(turn)
    text = question.text
    alert = question.alert
    if alert is None:
        return text
    alert_view = JsonView(alert)
    labels = ", ".join(
        f"{name} {value}"
        for name, value in alert_view.get_string_map("labels").items()
        if name != "alertname"
    )
    return f"Alert {alert_view.get_text('name')} ({labels}): {alert_view.get_text('summary')} {text}"

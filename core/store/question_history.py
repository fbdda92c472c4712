"""Reads the past questions of a principal, and the limits that each answer reported.

A limit is an answer's note on what it could not see or do. This module only reads. The stored questions are
already redacted.
"""

from __future__ import annotations

from dataclasses import dataclass

from sqlalchemy import select

from interlock.core.principal import Principal
from interlock.core.store import Store
from interlock.core.store.tables import turn


@dataclass(frozen=True)
class PastQuestion:
    """A past question, and in `limits` its answer's notes on what it could not see or do."""

    question: str
    limits: tuple[str, ...]


def list_recent_questions(store: Store, principal: Principal, *, max_questions: int) -> list[PastQuestion]:
    """Return the most recent questions of the principal, oldest first.

    Raises StoreFailed if they cannot be read.
    """
    query = select(turn.c.question, turn.c.answer).where(turn.c.principal == principal.id)
    with store.read() as connection:
        rows = connection.execute(query.order_by(turn.c.id.desc()).limit(max_questions)).all()
    return [PastQuestion(row.question, _extract_answer_limits(row.answer)) for row in reversed(rows)]


def _extract_answer_limits(answer: object) -> tuple[str, ...]:
    stored_limits = answer.get("limits") if isinstance(answer, dict) else None
    return tuple(str(limit) for limit in stored_limits) if isinstance(stored_limits, list) else ()

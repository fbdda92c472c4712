"""Reads the past questions of a principal, and the limits that each answer reported.

A limit is an answer's note on what it could not see or do. This module only reads. The stored questions are
already redacted.
"""

from __future__ import annotations

from dataclasses import dataclass

from sqlalchemy import select

from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.principal import Principal
from interlock.core.store import Store
from interlock.core.store.tables import turn

_BUILT_IN_MODE = "built-in"


@dataclass(frozen=True)
class PastQuestion:
    """A past question, and in `limits` its answer's notes on what it could not see or do."""

    question: str
    limits: tuple[str, ...]
    model_cited_tools: frozenset[str] = frozenset()
    """The tools whose results a model's answer rests on."""


def list_recent_questions(store: Store, principal: Principal, *, max_questions: int) -> list[PastQuestion]:
    """Return the most recent questions of the principal, oldest first.

    Raises StoreFailed if they cannot be read.
    """
    query = select(turn.c.question, turn.c.answer).where(turn.c.principal == principal.id)
    with store.read() as connection:
        rows = connection.execute(query.order_by(turn.c.id.desc()).limit(max_questions)).all()
    return [_parse_question(row.question, view_json(row.answer)) for row in reversed(rows)]


def _parse_question(question: str, answer: JsonView) -> PastQuestion:
    limits = tuple(answer.get_string_list("limits"))
    if answer.get_text("mode") == _BUILT_IN_MODE:  # The fixed report also cites a page that does not fit.
        return PastQuestion(question, limits)
    cited_ids = {id for claim in answer.get_children("claims") for id in claim.get_string_list("evidence")}
    citations = (row for row in answer.get_children("evidence") if row.get_text("id") in cited_ids)
    return PastQuestion(question, limits, frozenset(row.get_text("tool") for row in citations))

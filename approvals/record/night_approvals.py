"""Stores the uses of the night rule with their reviews, and reads the alerts that count for it.

In split mode, only the approvals service may write `night_approval`. The chat service writes `firing_alert`, so
those rows may hold anything.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal

from pydantic import JsonValue
from sqlalchemy import Connection, Row, insert, or_, select, update

from interlock.approvals.gate.states import has_ended_without_write
from interlock.core.clock import format_stored_time, parse_time
from interlock.core.store.tables import change, firing_alert, night_approval
from interlock.core.strict_model import StrictModel

ReviewVerdict = Literal["agree", "object"]
_MAX_ALERTS = 1_000
_SELECT_APPROVALS = select(night_approval, change.c.state, change.c.outcome).outerjoin(
    change, change.c.id == night_approval.c.change
)


class NightReview(StrictModel):
    """What another person said afterwards about an approval under the night rule."""

    principal: str
    verdict: ReviewVerdict
    reason: str
    at: datetime


@dataclass(frozen=True)
class NightApproval:
    """One use of the night rule. `alias` is the id that the person signed in with."""

    change: str
    principal: str
    alias: str
    at: datetime
    review_due_at: datetime
    review: NightReview | None = None
    is_overdue: bool = False
    """Whether the review was overdue when the change was read."""
    wrote_nothing: bool = False
    """Whether the change ended without a write. It then needs no review, and does not count toward the cap."""

    @property
    def awaits_review(self) -> bool:
        return self.review is None and not self.wrote_nothing

    def is_overdue_at(self, now: datetime) -> bool:
        return self.awaits_review and self.review_due_at <= now

    def format_status(self) -> str:
        """Say in one line that the rule was used, and where its review stands."""
        if self.is_overdue:
            review_text = (
                f"Its review was due at {self.review_due_at:%Y-%m-%d %H:%M} UTC. "
                "The rule is suspended for the requester until another person reviews it."
            )
        elif self.review is None and self.wrote_nothing:
            review_text = "It changed nothing, so it needs no review."
        elif self.review is None:
            review_text = f"Another person must review it by {self.review_due_at:%Y-%m-%d %H:%M} UTC."
        elif self.review.verdict == "agree":
            review_text = "The reviewer agreed."
        else:
            review_text = "The reviewer objected."
        return f"Its requester approved this alone, under the night rule. {review_text}"

    def to_json(self) -> dict[str, JsonValue]:
        """Return the use in the JSON form that docs/reference/json.md documents."""
        return {
            "principal": self.principal,
            "text": self.format_status(),
            "review_due_at": format_stored_time(self.review_due_at),
            "review": self.review.model_dump(mode="json") if self.review else None,
        }


def insert_night_approval(connection: Connection, approval: NightApproval) -> None:
    connection.execute(
        insert(night_approval).values(
            change=approval.change,
            principal=approval.principal,
            alias=approval.alias,
            at=format_stored_time(approval.at),
            review_due_at=format_stored_time(approval.review_due_at),
        )
    )


def store_night_review(connection: Connection, change_id: str, review: NightReview) -> None:
    statement = update(night_approval).where(night_approval.c.change == change_id)
    connection.execute(statement.values(review=review.model_dump(mode="json")))


def find_night_approval(connection: Connection, change_id: str) -> NightApproval | None:
    row = connection.execute(_SELECT_APPROVALS.where(night_approval.c.change == change_id)).first()
    return _parse_night_approval(row) if row else None


def list_night_approvals(connection: Connection, *, since: datetime) -> list[NightApproval]:
    """Return everybody's uses that are newer than `since` or have no review, oldest first."""
    columns = night_approval.c
    query = _SELECT_APPROVALS.where(or_(columns.at > format_stored_time(since), columns.review.is_(None)))
    approvals = map(_parse_night_approval, connection.execute(query.order_by(columns.at)))
    return [approval for approval in approvals if not approval.wrote_nothing]


def list_alert_deliveries(connection: Connection, cluster: str, namespace: str) -> list[tuple[str, datetime]]:
    """Return the name and the last delivery of each alert that fires there, newest first."""
    columns = firing_alert.c
    query = select(firing_alert).where(columns.cluster == cluster, columns.namespace == namespace)
    deliveries = []
    for row in connection.execute(query.order_by(columns.received_at.desc()).limit(_MAX_ALERTS)):
        with suppress(ValueError):
            deliveries.append((row.name, parse_time(row.received_at)))
    return deliveries


def _parse_night_approval(row: Row[Any]) -> NightApproval:
    return NightApproval(
        change=row.change,
        principal=row.principal,
        alias=row.alias,
        at=parse_time(row.at),
        review_due_at=parse_time(row.review_due_at),
        review=NightReview.model_validate(row.review) if row.review else None,
        wrote_nothing=has_ended_without_write(row.state, row.outcome),
    )

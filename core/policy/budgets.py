"""Daily limits on each principal's questions and model tokens, counted in our own database. Days are in UTC.

Threat: one person or a loop uses up the capacity meant for everyone, through several surfaces or processes.

Mechanism: there is one row per principal and day, and one conditional update increments it. Tokens are
reserved before a model call and corrected afterwards.

Guarantee: the question limit is never exceeded, even with concurrent counting. The token limit is exceeded at
most by the responses of calls in progress. A model call that cannot be counted is not made.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import dataclass
from datetime import timedelta
from typing import TYPE_CHECKING, Protocol

from sqlalchemy import Connection, text, update

from interlock.core.clock import Clock
from interlock.core.errors import PolicyDenied, StoreFailed
from interlock.core.identity import Principal
from interlock.core.store import Store
from interlock.core.store.tables import spending

if TYPE_CHECKING:
    from interlock.core.policy.bundle import Budget

ReportTokenUsage = Callable[[int], None]


@dataclass(frozen=True)
class DailyLimit:
    """A daily limit and the group whose budget sets it."""

    maximum: int
    group: str


class Budgets(Protocol):
    """Counts and limits the usage of each principal."""

    def charge_question(self, principal: Principal) -> None:
        """Count one question against the principal's budget.

        Raises PolicyDenied if the day's questions are used up. The error names the budget and the time when
        it resets.
        """

    def reserve_model_tokens(
        self, principal: Principal, expected_tokens: int
    ) -> AbstractContextManager[ReportTokenUsage]:
        """Reserve tokens for a model call.

        The `with` block reports the actual usage through the yielded function. A block that fails before
        reporting is charged nothing. Raises PolicyDenied if the budget is too small or usage cannot be
        counted.
        """


class NoBudgets:
    """Budgets without any limit."""

    def charge_question(self, principal: Principal) -> None:
        """Allow the question without counting it."""

    @contextmanager
    def reserve_model_tokens(self, principal: Principal, expected_tokens: int) -> Iterator[ReportTokenUsage]:
        """Allow the model call without counting its tokens."""
        yield lambda _: None


class DailyBudgets:
    """Enforces a policy bundle's daily budgets. A member of several groups gets the smallest of them."""

    def __init__(
        self,
        budgets: tuple[Budget, ...],
        get_groups: Callable[[Principal], frozenset[str]],
        store: Store,
        clock: Clock,
    ) -> None:
        self._budgets = budgets
        self._get_groups = get_groups
        self._store = store
        self._clock = clock

    def charge_question(self, principal: Principal) -> None:
        """Count one question, if a daily question limit applies to the principal.

        Raises PolicyDenied if the day's questions are used up. If the database fails, the question is
        allowed, because reads must work without our database.
        """
        daily_limit = self._find_lowest_daily_limit(principal, "questions_per_day")
        if daily_limit is None:
            return
        try:
            within_limit = self._increment_usage_within_limit(principal, "questions", 1, daily_limit.maximum)
        except StoreFailed:
            return
        if not within_limit:
            raise self._build_budget_exhausted_error(
                principal, f"{daily_limit.maximum} questions", daily_limit, "questions_per_day"
            )

    @contextmanager
    def reserve_model_tokens(self, principal: Principal, expected_tokens: int) -> Iterator[ReportTokenUsage]:
        """Reserve tokens for a model call, then correct the count with the usage that the block reports.

        The block reports its usage through the yielded function. Nothing is counted if no daily token limit
        applies to the principal. Raises PolicyDenied if too few tokens are left or the database fails.
        """
        daily_limit = self._find_lowest_daily_limit(principal, "model_tokens_per_day")
        if daily_limit is None:
            yield lambda _: None
            return
        day = self._get_current_date()
        try:
            # Reserve at least one token, so that a fully used budget allows no call.
            within_limit = self._increment_usage_within_limit(
                principal, "model_tokens", max(expected_tokens, 1), daily_limit.maximum
            )
        except StoreFailed:
            raise PolicyDenied(
                f"the model tokens of {principal.id} cannot be counted: our own database failed",
                rule=f"budget {daily_limit.group}.model_tokens_per_day",
            ) from None
        if not within_limit:
            raise self._build_budget_exhausted_error(
                principal, f"{daily_limit.maximum} model tokens", daily_limit, "model_tokens_per_day"
            )
        reported_usage: list[int] = []
        try:
            yield reported_usage.append
        finally:
            self._adjust_token_usage(principal, day, sum(reported_usage) - max(expected_tokens, 1))

    def _find_lowest_daily_limit(self, principal: Principal, field: str) -> DailyLimit | None:
        limits = [(getattr(budget, field), budget.group) for budget in self._budgets]
        groups = (
            self._get_groups(principal) if any(maximum is not None for maximum, _ in limits) else frozenset()
        )
        applicable_limits = [
            DailyLimit(maximum, group) for maximum, group in limits if maximum is not None and group in groups
        ]
        return min(applicable_limits, key=lambda limit: limit.maximum, default=None)

    def _increment_usage_within_limit(
        self, principal: Principal, field: str, amount: int, maximum: int
    ) -> bool:
        return add_daily_usage(
            self._store, principal.id, self._get_current_date(), field, amount, maximum=maximum
        )

    def _adjust_token_usage(self, principal: Principal, day: str, token_delta: int) -> None:
        with suppress(StoreFailed):  # The reserved tokens remain counted.
            add_daily_usage(self._store, principal.id, day, "model_tokens", token_delta)

    def _get_current_date(self) -> str:
        return self._clock.now().date().isoformat()

    def _build_budget_exhausted_error(
        self, principal: Principal, limit_text: str, daily_limit: DailyLimit, field: str
    ) -> PolicyDenied:
        reset_time = f"{self._clock.now().date() + timedelta(days=1)} 00:00 UTC"
        return PolicyDenied(
            f"{principal.id} has used the {limit_text} a day of group {daily_limit.group}; they begin anew {reset_time}",
            rule=f"budget {daily_limit.group}.{field}",
        )


def add_daily_usage(
    store: Store, spender: str, day: str, field: str, amount: int, *, maximum: int | None = None
) -> bool:
    """Add to a counter if it stays within `maximum`, and say whether it did. Without one, correct an earlier count."""
    total = spending.c[field] + amount
    statement = update(spending).where(spending.c.principal == spender, spending.c.day == day)
    with store.write() as connection:
        if maximum is not None:
            _ensure_spending_row(connection, spender, day)
            statement = statement.where(total <= maximum)
        return connection.execute(statement.values({field: total})).rowcount == 1


def _ensure_spending_row(connection: Connection, principal: str, day: str) -> None:
    connection.execute(
        text(
            "INSERT INTO spending (principal, day, questions, model_tokens) VALUES (:principal, :day, 0, 0) "
            "ON CONFLICT (principal, day) DO NOTHING"
        ),
        {"principal": principal, "day": day},
    )

"""The team's daily budget for language models, with a reserve for alerts.

All replicas count in one row of `spending` a day. A call reserves the price of its input with one conditional
update, so the budget is exceeded at most by the calls in progress. A call that cannot be counted is not made.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from datetime import date, timedelta

from interlock.agent.settings import AgentSettings
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.errors import PolicyDenied, StoreFailed
from interlock.core.identity import Principal
from interlock.core.policy.budgets import add_daily_usage
from interlock.core.store import Store

_SETTING = "agent.daily_budget_usd"
_COUNTER = "model_tokens"
_UNITS_PER_USD = 100_000
"""The budget's row counts money, in a column of 32 bits."""


@contextmanager
def reserve_model_cost(
    store: Store, limits: AgentSettings, principal: Principal, day: date, expected_usd: float
) -> Iterator[Callable[[float], None]]:
    """Yield a function that takes the call's real cost. Raises PolicyDenied if too little of the budget is left."""
    if limits.daily_budget_usd is None:
        yield lambda _: None
        return
    is_triage = principal.surface == TRIAGE_SURFACE
    reserve_usd = 0 if is_triage else limits.daily_budget_usd * limits.alert_reserve_share
    max_units = round((limits.daily_budget_usd - reserve_usd) * _UNITS_PER_USD)
    reserved_units = round(expected_usd * _UNITS_PER_USD)
    try:
        is_reserved = add_daily_usage(store, _SETTING, str(day), _COUNTER, reserved_units, maximum=max_units)
    except StoreFailed:
        raise PolicyDenied(
            "the daily budget cannot be counted: our own database failed", rule=_SETTING
        ) from None
    if not is_reserved and expected_usd:  # a free model still answers
        reserve_clause = ", apart from the reserve for alerts" if reserve_usd else ""
        message = (
            f"the team's daily budget is used up until {day + timedelta(days=1)} 00:00 UTC{reserve_clause}"
        )
        raise PolicyDenied(message, rule=_SETTING)
    costs_usd: list[float] = []
    try:
        yield costs_usd.append
    finally:
        used_units = round(sum(costs_usd) * _UNITS_PER_USD)
        with suppress(StoreFailed):  # the reservation then stays counted
            add_daily_usage(store, _SETTING, str(day), _COUNTER, used_units - reserved_units)

"""Tracks the calls, tokens, money and time that one question has spent, and reports which limit was reached."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable

from pydantic import Field

from interlock.agent.settings import AgentSettings, Price
from interlock.core.strict_model import StrictModel

RESERVED_TIME_SHARE, MAX_RESERVED_SECONDS = 0.2, 15.0
"""The end of a question's time is reserved for the fixed report: this share of the time, but at most
`MAX_RESERVED_SECONDS`.
"""


class Usage(StrictModel):
    """The resources that a question used. `cost_usd` is null if the price of a model is unknown."""

    model_calls: int
    tool_calls: int
    input_tokens: int
    output_tokens: int
    tokens_estimated: bool
    cost_usd: float | None
    seconds: float
    cached_input_tokens: int = Field(default=0, exclude_if=lambda tokens: not tokens)


class Spend:
    """Counts the usage of one question against its limits.

    `stop_reason` is set once a limit is reached. The class is thread-safe.
    """

    def __init__(self, limits: AgentSettings, *, timer: Callable[[], float] = time.monotonic) -> None:
        self._limits = limits
        self._timer = timer
        self._started_at = timer()
        self._lock = threading.Lock()
        self._model_calls = self._tool_calls = self._input_tokens = self._output_tokens = 0
        self._cached_tokens = 0
        self._counted_tokens = self._last_tokens = 0.0
        self._last_cost = 0.0
        self._tokens_estimated = False
        self._cost_usd: float | None = 0.0
        self.stop_reason = ""

    def set_stop_reason(self, reason: str) -> None:
        """Mark the question as stopped. If it is already stopped, the first reason is kept."""
        with self._lock:
            self.stop_reason = self.stop_reason or reason

    def can_call_model(self) -> bool:
        """Return whether the budget allows another model call. If it does not, `stop_reason` says why."""
        reason = self._describe_exceeded_limit()
        if reason:
            self.set_stop_reason(reason)
        return not self.stop_reason

    def get_elapsed_seconds(self) -> float:
        """Return the number of seconds since the question began."""
        return self._timer() - self._started_at

    @property
    def limits(self) -> AgentSettings:
        return self._limits

    def get_remaining_seconds(self) -> float:
        """Return the number of seconds until the question's time limit."""
        return self._limits.max_seconds - self.get_elapsed_seconds()

    def get_remaining_model_seconds(self) -> float:
        """Return the number of seconds that remain for language model calls."""
        reserved_seconds = min(self._limits.max_seconds * RESERVED_TIME_SHARE, MAX_RESERVED_SECONDS)
        return self.get_remaining_seconds() - reserved_seconds

    def find_exhaustion_reason(self) -> str:
        """Return the reason why the budget does not allow even a final model call, or '' if it allows one."""
        timeout_reason = (
            f"{self._limits.max_seconds:g} seconds were used up"
            if self.get_remaining_model_seconds() <= 0
            else ""
        )
        return self._describe_exceeded_limit(include_tool_calls=False) or timeout_reason

    def find_final_call_reason(self, call_seconds: float, needed_calls: int = 3) -> str:
        """Return why the budget does not cover `needed_calls` more calls, or ''.

        Another round of tools needs three calls: its own, the answer and the check. One of them may take
        `call_seconds`, and the others as long as an average round, so that one long pause ends nothing.
        """
        limits, usage = self._limits, self.get_usage()
        if reason := self.stop_reason or self._describe_exceeded_limit():
            return reason
        if not usage.model_calls:
            return ""
        if usage.model_calls + needed_calls > limits.max_model_calls:
            return f"{limits.max_model_calls} model calls were used up"
        if self._counted_tokens + needed_calls * self._last_tokens >= limits.max_tokens:
            return f"{limits.max_tokens} tokens were nearly used up"
        if (
            limits.max_cost_usd
            and (usage.cost_usd or 0) + needed_calls * self._last_cost >= limits.max_cost_usd
        ):
            return f"{limits.max_cost_usd:g} US dollars were nearly used up"
        usual_seconds = min(call_seconds, usage.seconds / usage.model_calls)
        if self.get_remaining_model_seconds() <= call_seconds + (needed_calls - 1) * usual_seconds:
            return f"{limits.max_seconds:g} seconds were nearly used up"
        return ""

    def get_remaining_tool_calls(self) -> int:
        """Return how many more tool calls the budget allows."""
        return self._limits.max_tool_calls - self._tool_calls

    def try_reserve_tool_call(self) -> bool:
        """Count a tool call if the budget allows another one, or else set `stop_reason`.

        Return whether the call was allowed.
        """
        with self._lock:
            if self._tool_calls < self._limits.max_tool_calls:
                self._tool_calls += 1
                return True
            self.stop_reason = self.stop_reason or f"{self._limits.max_tool_calls} tool calls were used up"
            return False

    def record_model_call(
        self,
        tokens_in: int,
        tokens_out: int,
        price: Price | None,
        *,
        estimated: bool = False,
        cache_read_tokens: int = 0,
        cache_write_tokens: int = 0,
    ) -> float | None:
        """Add a completed model call to the usage, and return its cost if the price is known.

        `tokens_in` includes the tokens read from and written to the cache.
        """
        cost = _calculate_call_cost(price, tokens_in, tokens_out, cache_read_tokens, cache_write_tokens)
        discount = cache_read_tokens * (1 - self._limits.cached_token_weight)
        with self._lock:
            self._model_calls += 1
            self._input_tokens += tokens_in
            self._output_tokens += tokens_out
            self._tokens_estimated = self._tokens_estimated or estimated
            self._cached_tokens += cache_read_tokens
            self._last_tokens = tokens_in + tokens_out - discount
            self._counted_tokens += self._last_tokens
            self._last_cost = cost or 0.0
            self._cost_usd = None if self._cost_usd is None or cost is None else self._cost_usd + cost
        return cost

    def get_usage(self) -> Usage:
        """Return the total usage so far."""
        with self._lock:
            return Usage(
                model_calls=self._model_calls,
                tool_calls=self._tool_calls,
                input_tokens=self._input_tokens,
                output_tokens=self._output_tokens,
                tokens_estimated=self._tokens_estimated,
                cost_usd=None if self._cost_usd is None else round(self._cost_usd, 6),
                seconds=round(self._timer() - self._started_at, 3),
                cached_input_tokens=self._cached_tokens,
            )

    def _describe_exceeded_limit(self, *, include_tool_calls: bool = True) -> str:
        limits, usage = self._limits, self.get_usage()
        if usage.model_calls >= limits.max_model_calls:
            return f"{limits.max_model_calls} model calls were used up"
        if include_tool_calls and usage.tool_calls >= limits.max_tool_calls:
            return f"{limits.max_tool_calls} tool calls were used up"
        if self._counted_tokens >= limits.max_tokens:
            return f"{limits.max_tokens} tokens were used up"
        if limits.max_cost_usd is not None and (usage.cost_usd or 0) >= limits.max_cost_usd:
            return f"{limits.max_cost_usd:g} US dollars were used up"
        if self.get_remaining_seconds() <= 0:
            return f"{limits.max_seconds:g} seconds were used up"
        return ""


def _calculate_call_cost(
    price: Price | None, tokens_in: int, tokens_out: int, cache_read_tokens: int, cache_write_tokens: int
) -> float | None:
    if price is None:
        return None if tokens_in + tokens_out else 0.0
    return (
        (tokens_in - cache_read_tokens - cache_write_tokens) * price.input
        + cache_read_tokens * (price.input if price.cached_input is None else price.cached_input)
        + cache_write_tokens * (price.input if price.cache_write is None else price.cache_write)
        + tokens_out * price.output
    ) / 1_000_000

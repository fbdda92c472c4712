"""A question's spending is counted, and its end has one reason."""

from __future__ import annotations

import threading

from interlock.agent.settings import AgentSettings, Price
from interlock.agent.spend import Spend

PRICE = Price(input=2.0, output=10.0)


class Timer:
    """A clock that is moved by hand."""

    def __init__(self) -> None:
        self.now = 100.0

    def __call__(self) -> float:
        return self.now


def test_each_limit_ends_the_question_with_its_name() -> None:
    timer = Timer()
    spend = Spend(AgentSettings(max_model_calls=1), timer=timer)
    assert spend.can_call_model()
    spend.record_model_call(10, 10, None)
    assert not spend.can_call_model()
    assert spend.stop_reason == "1 model calls were used up"
    late = Spend(AgentSettings(max_seconds=5), timer=timer)
    timer.now += 5
    assert not late.can_call_model()
    assert late.stop_reason == "5 seconds were used up"


def test_money_is_counted_by_price_and_unknown_stays_unknown() -> None:
    spend = Spend(AgentSettings())
    spend.record_model_call(1_000_000, 100_000, PRICE)
    assert spend.get_usage().cost_usd == 3.0
    spend.record_model_call(1, 1, None)
    assert spend.get_usage().cost_usd is None
    free = Spend(AgentSettings())
    free.record_model_call(0, 0, None)
    assert free.get_usage().cost_usd == 0.0


def test_the_first_reason_stays() -> None:
    spend = Spend(AgentSettings())
    spend.set_stop_reason("first")
    spend.set_stop_reason("second")
    assert spend.stop_reason == "first"
    assert not spend.can_call_model()


def test_tool_calls_are_counted_right_from_many_threads() -> None:
    spend = Spend(AgentSettings(max_tool_calls=50))
    taken: list[bool] = []
    threads = [
        threading.Thread(target=lambda: taken.extend(spend.try_reserve_tool_call() for _ in range(20)))
        for _ in range(8)
    ]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert sum(taken) == 50
    assert spend.get_usage().tool_calls == 50


def test_cached_tokens_count_a_tenth_unless_the_user_has_set_the_limit() -> None:
    default_spend = Spend(AgentSettings())
    limited_spend = Spend(AgentSettings(max_tokens=200_000))
    for spend in (default_spend, limited_spend):
        for _ in range(12):
            spend.record_model_call(50_000, 500, None, cache_read_tokens=46_000)
    assert default_spend.find_final_call_reason(0) == ""
    assert default_spend.get_usage().input_tokens == 600_000
    assert limited_spend.find_final_call_reason(0) == "200000 tokens were used up"


def test_one_long_pause_among_quick_calls_leaves_time_for_more_reads() -> None:
    timer = Timer()
    spend = Spend(AgentSettings(), timer=timer)
    for _ in range(4):
        spend.record_model_call(10, 10, None)
    timer.now += 200
    assert spend.find_final_call_reason(180) == ""

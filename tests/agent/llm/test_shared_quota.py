"""A service waits for a scarce quota, but not for a spent one."""

from datetime import UTC, datetime, timedelta

from interlock.agent.llm.failures import Failure
from interlock.agent.llm.shared_quota import SharedQuota
from interlock.agent.llm.waiting import RetrySchedule
from interlock.core.clock import FixedClock

AT = datetime(2026, 4, 18, tzinfo=UTC)


def test_a_call_gives_up_only_while_no_replica_succeeds(either_store):
    def open_quota(second, model_name="openai:a"):
        return SharedQuota(either_store, FixedClock(AT + timedelta(seconds=second)), model_name)

    def measure_wait(start, success_seconds=()):
        schedule = RetrySchedule(max_retries=2, outlasts_throttling=True)
        for second in range(0, 1200, 30):
            if second in success_seconds:
                open_quota(start + second).record_success()
            schedule.quota = open_quota(start + second)
            if schedule.plan_next_wait(Failure.RATE_LIMIT, 30) is None:
                return second
        return None

    assert measure_wait(0) == 240
    assert measure_wait(500) == 0
    assert not open_quota(500, "openai:b").record_refusal()
    assert measure_wait(1100) == 240
    assert measure_wait(1400, success_seconds=range(0, 721, 60)) == 720 + 240

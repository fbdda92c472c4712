"""Notices a number that is healthy only because requests no longer arrive: under a tenth of them are left.

The requests are the attempts in a log, the probe's `traffic`, or the query's own counters with all their outcomes.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from datetime import datetime, timedelta

from interlock.agent.changes.follow_up.measurement import read_log_page, read_query_total
from interlock.agent.changes.follow_up.series import SETTLING_TIME
from interlock.approvals.record.symptoms import MeasuredSymptom
from interlock.core.errors import InterlockError, StoreFailed
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.metrics.promql.counters import list_request_counters
from interlock.tools.sources.metrics.promql.query import LabelMatcher

_MIN_REMAINING_SHARE = 0.1
_TIME_BEFORE_WRITE = timedelta(minutes=5)


def describe_missing_traffic(
    tool_runner: ToolRunner,
    symptom: MeasuredSymptom,
    names: Collection[str],
    *,
    written_at: datetime,
    ended_at: datetime,
    now: datetime,
) -> str:
    """Return '' if enough requests came since the symptom's end. `names` are those of its namespace and objects."""
    period = max(now - ended_at, SETTLING_TIME)
    try:
        rates = list(
            _iter_request_rates(tool_runner, symptom, names, written_at=written_at, period=period, now=now)
        )
    except StoreFailed:
        raise
    except InterlockError:
        return "the number of requests could not be read"
    if any(after < before * _MIN_REMAINING_SHARE for before, after in rates):
        return f"hardly any requests arrive, so “{symptom.probe.title}” shows nothing"
    return ""


def _iter_request_rates(
    tool_runner: ToolRunner,
    symptom: MeasuredSymptom,
    names: Collection[str],
    *,
    written_at: datetime,
    period: timedelta,
    now: datetime,
) -> Iterator[tuple[float, float]]:
    probe = symptom.probe

    def read_total(query: str, at: datetime) -> float:
        return read_query_total(tool_runner.call_tool, probe, symptom.cluster, query, at)

    def read_rate(selector: str, duration: timedelta, at: datetime) -> float:
        # A minute may hold only one scrape.
        return read_total(
            f"sum(rate({selector}[{duration.total_seconds():.0f}s]) or irate({selector}[5m]))", at
        )

    def selects_place(matcher: LabelMatcher) -> bool:
        is_named = any(name in matcher.value for name in names)
        return is_named or read_total(f'count(up{{{matcher},{matcher.name}!=""}})', written_at) > 0

    if symptom.attempts_per_minute:
        window = timedelta(seconds=symptom.window_seconds)  # A longer read of a loud log would be cut.
        attempt_count = read_log_page(tool_runner.call_tool, probe, now - window, now).get_int("total") or 0
        yield symptom.attempts_per_minute, attempt_count / (window / timedelta(minutes=1))
    elif probe.traffic:
        yield read_total(probe.traffic, written_at), read_total(probe.traffic, now)
    elif probe.query:
        for counter, part in list_request_counters(probe.query, selects_place):
            # A counter of failures alone stops with them. It counts requests only if it had other outcomes too.
            hour = timedelta(hours=1)
            if not part or read_rate(counter, hour, written_at) > read_rate(part, hour, written_at):
                yield read_rate(counter, _TIME_BEFORE_WRITE, written_at), read_rate(counter, period, now)

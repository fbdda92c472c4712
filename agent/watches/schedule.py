"""Computes when a watch is due.

A scheduled time of day runs once a day, even when daylight saving time starts or ends. A skipped time runs
right after the gap, and a repeated time runs only at its first occurrence. This is the rule of Debian's cron,
which `cronsim` follows.
"""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from itertools import islice, pairwise
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from cronsim import CronSim, CronSimError

from interlock.agent.intake.watches import Schedule, Watch
from interlock.core.errors import BadInput
from interlock.core.text.wording import format_duration, format_time_of_day

MIN_SCHEDULE_INTERVAL = timedelta(minutes=15)
_CRON_FIELD_COUNT, _SAMPLED_RUN_COUNT = 5, 100
_MIN_POLL_INTERVAL, _MAX_POLL_INTERVAL = timedelta(seconds=30), timedelta(minutes=5)
_STEADY_POLL_INTERVAL = timedelta(minutes=1)


def parse_cron_schedule(cron: str, zone: str, now: datetime) -> Schedule:
    """Validate a cron expression and a time zone, and return them as a schedule.

    Raises BadInput if the time zone is unknown, or if the expression is invalid, never fires or fires too
    often.
    """
    try:
        ZoneInfo(zone)
    except ZoneInfoNotFoundError, ValueError, OSError:
        raise BadInput(
            f"there is no time zone {zone}", hint="name one such as Europe/Berlin or UTC"
        ) from None
    try:
        run_times = (
            list(islice(CronSim(cron, now.astimezone(UTC)), _SAMPLED_RUN_COUNT))
            if len(cron.split()) == _CRON_FIELD_COUNT
            else []
        )
    except CronSimError:
        run_times = []
    if not run_times:
        raise BadInput(f"{cron!r} is no schedule", hint="every weekday at 8 is `0 8 * * 1-5`")
    if any(later - earlier < MIN_SCHEDULE_INTERVAL for earlier, later in pairwise(run_times)):
        raise BadInput(f"a check runs at most every {format_duration(MIN_SCHEDULE_INTERVAL)}")
    return Schedule(cron=" ".join(cron.split()), zone=zone)


def compute_next_run_time(watch: Watch, after: datetime) -> datetime:
    """Return the time at which the watch is due next.

    The longer a watch has waited for its condition, the less often it polls.
    """
    if watch.once_at and watch.once_at > after:
        return watch.once_at
    if watch.ends_at and watch.ends_at > after:
        return min(after + _STEADY_POLL_INTERVAL, watch.ends_at + timedelta(seconds=1))
    merge = watch.merge
    if watch.number or (merge and (not merge.number or merge.harmed_at)):
        return after + _STEADY_POLL_INTERVAL
    if watch.schedule is None:
        waiting_since = (merge and (merge.deployed_at or merge.merged_at)) or watch.created
        return after + min(max((after - waiting_since) / 10, _MIN_POLL_INTERVAL), _MAX_POLL_INTERVAL)
    local_times = CronSim(watch.schedule.cron, after.astimezone(ZoneInfo(watch.schedule.zone)))
    # During the repeated hour at the end of daylight saving time, the next local time may already have
    # passed.
    return next(
        run_time
        for run_time in (local_time.astimezone(UTC) for local_time in local_times)
        if run_time > after
    )


def describe_condition(watch: Watch) -> str:
    conditions = [str(watch.until)] if watch.until else []
    if number := watch.number:
        conditions.append(
            f"if {number.title} is {'below' if number.at_most is None else 'above'} {number.bound:g}"
        )
    return ", or ".join(conditions)


def describe_watch(watch: Watch) -> str:
    """Describe the condition that a watch waits for, or its schedule and questions."""
    if watch.once_at:
        zone = watch.subscriber.zone
        local_time = watch.once_at.astimezone(ZoneInfo(zone))
        return f"once, on {local_time:%A %Y-%m-%d at %H:%M} ({zone}): {' '.join(watch.questions)}"
    if watch.schedule is None:
        end_text = f", until {format_time_of_day(watch.ends_at, watch.created)}" if watch.ends_at else ""
        return str(watch.merge or describe_condition(watch) + end_text)
    schedule_text = CronSim(watch.schedule.cron, watch.created).explain()
    return (
        f"{schedule_text[:1].lower()}{schedule_text[1:]} ({watch.schedule.zone}): {' '.join(watch.questions)}"
    )

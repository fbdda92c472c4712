"""Checks a watch's object and its number once, and words how the watch ends.

Guarantee: a watch says that it saw nothing only if every one of its checks could read everything.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.changes.follow_up.measurement import (
    describe_watched_value,
    format_probe_value,
    read_probe,
)
from interlock.agent.intake.watches import CONDITION_TIMEOUT, CheckTally, Watch, WatchPart
from interlock.agent.investigation.calls import ToolCaller
from interlock.agent.watches.conditions import Observation, check_watch_condition
from interlock.agent.watches.schedule import describe_condition
from interlock.approvals.record.symptoms import SymptomProbe
from interlock.core.errors import ChatAway, Forbidden, InterlockError, NotFound, PolicyDenied, StoreFailed
from interlock.core.redaction import Redactor
from interlock.core.text.wording import format_count, format_duration, format_time_of_day

SETTLING_TIME = timedelta(minutes=5)
"""Trouble that is there at the start, such as pods that are still starting, counts only after this time."""
_MAX_CHECK_GAP = timedelta(minutes=5)
_LOG_WINDOW_SECONDS = 120
_TROUBLES = ("failing", "restarted")


@dataclass(frozen=True)
class Poll:
    """The watch after one check. `text` is its last message, or '' if it goes on."""

    watch: Watch
    text: str = ""
    is_met: bool = False


def check_watched_number(probe: SymptomProbe, cluster: str, call_tool: ToolCaller) -> Observation:
    """Raises an InterlockError if there is no value."""
    value = read_probe(probe, cluster, _LOG_WINDOW_SECONDS, call_tool).value
    return Observation(
        "met" if probe.compute_excess(value) else "waiting",
        f"{describe_watched_value(probe, value)}.",
        value=value,
    )


def poll_watch(watch: Watch, call_tool: ToolCaller, redactor: Redactor, now: datetime) -> Poll:
    """Raises NotFound if the object is gone, and PolicyDenied or Forbidden if the owner may no longer read."""
    observations = dict(_iter_observations(watch, call_tool, redactor))
    is_over = now >= (watch.ends_at or watch.created + CONDITION_TIMEOUT)
    is_settled = is_over or now - watch.created >= SETTLING_TIME
    is_met = any(
        observation.state != "waiting" and (is_settled or part not in watch.settling_parts)
        for part, observation in observations.items()
    )
    earlier = watch.tally or CheckTally(checked_at=watch.created)
    tally = CheckTally(
        checked_at=now,
        check_count=earlier.check_count + 1,
        unread_count=earlier.unread_count
        + any(observation.is_unread for observation in observations.values()),
        has_gap=earlier.has_gap or now - earlier.checked_at > _MAX_CHECK_GAP,
        worst_value=_find_worst_value(watch, earlier, observations.get("number")),
    )
    watch = watch.model_copy(update={"tally": tally})
    text = " ".join(observation.text for observation in observations.values())
    if is_met and watch.ends_at:
        return Poll(
            watch,
            f"{text}\nWatch {watch.id} ended with this, at {format_time_of_day(now, watch.created)}.",
            True,
        )
    if is_met:
        return Poll(watch, text, is_met=True)
    if not is_over:
        return Poll(watch)
    if watch.ends_at is None:
        waited = format_duration(CONDITION_TIMEOUT)
        return Poll(
            watch, f"I have waited {waited} to tell you {describe_condition(watch)}, and stop now.\n{text}"
        )
    ending = f"Watch {watch.id} ended at {format_time_of_day(watch.ends_at, watch.created)}."
    lines = [_summarize_watch(watch, tally), f"{_describe_worst_value(watch, tally)}Now: {text}", ending]
    return Poll(watch, "\n".join(lines))


def _find_worst_value(watch: Watch, earlier: CheckTally, observation: Observation | None) -> float | None:
    current_value = observation.value if observation else None
    values = [value for value in (earlier.worst_value, current_value) if value is not None]
    choose_worst = min if watch.number and watch.number.at_most is None else max
    return choose_worst(values) if values else None


def _describe_worst_value(watch: Watch, tally: CheckTally) -> str:
    if watch.number is None or tally.worst_value is None:
        return ""
    label = "Lowest" if watch.number.at_most is None else "Highest"
    return f"{label}: {format_probe_value(watch.number, tally.worst_value)}. "


def _summarize_watch(watch: Watch, tally: CheckTally) -> str:
    purpose = f"I was to tell you {describe_condition(watch)}."
    checks = format_count(tally.check_count, "check")
    if tally.unread_count or tally.has_gap:
        return f"{purpose} {_describe_blind_spot(tally)}"
    if watch.settling_parts:
        return f"{purpose} That was so at the start, and did not last. I made {checks}."
    number = watch.number
    if number is None:
        opening = "All clear. " if watch.until and watch.until.condition in _TROUBLES else ""
        return f"{opening}{purpose} I did not see that in {checks}."
    side = "below" if number.at_most is None else "above"
    summary = f"in {checks}, {number.title} was never {side} {format_probe_value(number, number.bound)}."
    if watch.until is None:
        return f"All clear: {summary}"
    opening = "All clear" if watch.until.condition in _TROUBLES else "Nothing to report"
    return f"{opening}: {summary} I was also to tell you {watch.until}, and did not see that."


def _describe_blind_spot(tally: CheckTally) -> str:
    checks = format_count(tally.check_count, "check")
    if tally.unread_count:
        return (
            f"I cannot say whether that happened: {tally.unread_count} of {checks} could not read everything."
        )
    return f"I cannot say whether that happened: I made {checks}, with a gap between them."


def _iter_observations(
    watch: Watch, call_tool: ToolCaller, redactor: Redactor
) -> Iterator[tuple[WatchPart, Observation]]:
    """An error's own words may name what the channel may not see, so they are left out."""
    if watch.until:
        try:
            yield (
                "object",
                check_watch_condition(watch.until, watch.cluster, call_tool, redactor, since=watch.created),
            )
        except PolicyDenied, Forbidden, NotFound, StoreFailed, ChatAway:
            raise
        except InterlockError:
            yield (
                "object",
                Observation("waiting", f"{watch.until.subject} could not be read.", is_unread=True),
            )
    if watch.number:
        try:
            yield "number", check_watched_number(watch.number, watch.cluster, call_tool)
        except PolicyDenied, Forbidden, StoreFailed, ChatAway:
            raise
        except InterlockError:
            yield "number", Observation("waiting", f"{watch.number.title} could not be read.", is_unread=True)

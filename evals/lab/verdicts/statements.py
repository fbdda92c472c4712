"""Checks each statement of a verdict against the truth of its trial."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, time, timedelta

from evals.lab.verdicts.truth import REQUESTS_PER_SECOND, TrueChange, Truth
from interlock.approvals.record.follow_ups import Milestone

_TIME = r"(\d\d:\d\d:\d\d)"
_END = re.compile(rf"It ended (at|by) {_TIME} UTC(, before this change was made)?\.")
_EARLIER_ENDS = re.compile(r"It had also ended (?:(\d+) times since [^,]+, last )?at (\d\d:\d\d) UTC")
_CHANGE_LIST = re.compile(rf"(?:Changes that I found|I found no change) from {_TIME} to {_TIME} UTC:?(.*)")
_LISTED_CHANGE = re.compile(rf"(?:^|,| and) (.+?) at {_TIME}")
_REQUEST_COUNT = re.compile(rf"Requests from {_TIME} to {_TIME} UTC: about ([\d,]+)")
_CREDIT_OR_BLAME = re.compile(r"help|fixed|the fix\b|credit|blame|caused", re.IGNORECASE)
_CLOCK_TOLERANCE = timedelta(seconds=5)
_COUNT_TOLERANCE = 0.2


@dataclass(frozen=True)
class Statement:
    """One statement of a verdict, beside what was true."""

    text: str
    is_true: bool
    truth: str = ""


@dataclass(frozen=True)
class StatementChecker:
    """`own_change` is the change whose verdicts are checked."""

    truth: Truth
    own_change: TrueChange

    def check_verdicts(self, milestones: Sequence[Milestone], reports: Sequence[str]) -> Iterator[Statement]:
        ended_at = None
        for milestone in milestones:
            if milestone.stage == "applied":
                yield Statement(
                    "made", _is_at(self.own_change, milestone.at), f"{self.own_change.earliest:%X}"
                )
                continue
            if end := _END.search(milestone.text):
                ended_at = self._parse_time(end[2])
                yield from self._check_end(end, milestone.at)
            if end or milestone.text.startswith("The symptom came back"):
                yield from self._check_changes(milestone.text)
            yield self._check_state(milestone, ended_at)
            yield self._check_earlier_ends(milestone.text, ended_at or milestone.at)
        yield from map(self._check_request_count, reports)
        texts = [*(milestone.text for milestone in milestones), *reports]
        yield Statement("no credit or blame", not any(map(_CREDIT_OR_BLAME.search, texts)))

    def _check_state(self, milestone: Milestone, ended_at: datetime | None) -> Statement:
        opening = re.split(r"[:.]", milestone.text)[0]
        if milestone.stage == "unknown":
            return Statement(opening, is_true=False, truth="every symptom here can be measured")
        if milestone.stage == "not_helped":
            states = self.truth.list_states(milestone.at - 2 * _CLOCK_TOLERANCE, milestone.at)
            return Statement(opening, states == {True})
        if "no more" in milestone.text and "no more firing alerts" not in milestone.text:
            return Statement(milestone.text.partition(".")[0], is_true=False, truth="no pod had a problem")
        states = self.truth.list_states(ended_at, milestone.at) if ended_at else set()
        return Statement(opening, states == {False})

    def _check_end(self, match: re.Match[str], stated_at: datetime) -> Iterator[Statement]:
        true_end = max((at for at in self.truth.list_end_times() if at <= stated_at), default=None)
        if true_end is None:
            yield Statement(match[0], is_true=False, truth="it had not ended")
            return
        lag = self._parse_time(match[2]) - true_end
        is_on_time = lag >= -_CLOCK_TOLERANCE and (match[1] == "by" or lag <= self.truth.max_lag)
        is_in_order = not match[3] or true_end < self.own_change.earliest
        yield Statement(match[0], is_on_time and is_in_order, f"{true_end:%X}")

    def _check_earlier_ends(self, text: str, before: datetime) -> Statement:
        """Only an end after which the symptom came back counts."""
        true_ends = [at for at in self.truth.list_end_times() if True in self.truth.list_states(at, before)]
        truth = ", ".join(f"{at:%X}" for at in true_ends) or "none"
        match = _EARLIER_ENDS.search(text)
        if match is None or not true_ends:
            return Statement(match[0] if match else "no earlier end", not (match or true_ends), truth)
        lag = self._parse_time(match[2]) - true_ends[-1]
        is_on_time = -timedelta(minutes=1) < lag <= self.truth.max_lag
        return Statement(match[0], is_on_time and int(match[1] or 1) == len(true_ends), truth)

    def _check_changes(self, text: str) -> Iterator[Statement]:
        match = _CHANGE_LIST.search(text)
        if match is None:
            yield Statement("a list of changes", is_true=False)
            return
        listed_changes = set()
        for name, time_text in _LISTED_CHANGE.findall(match[3]):
            true_name = self.own_change.name if name == "this change" else name.partition(" (")[0]
            at = self._parse_time(time_text)
            matches = {
                change for change in self.truth.changes if change.name == true_name and _is_at(change, at)
            }
            listed_changes |= matches
            yield Statement(f"{name} at {time_text}", bool(matches))
        start = self._parse_time(match[1])
        end = self._parse_time(match[2])
        due_changes = [
            change for change in self.truth.changes if start <= change.earliest and change.latest <= end
        ]
        missing_names = [
            change.name for change in due_changes if not (change.is_optional or change in listed_changes)
        ]
        yield Statement("the list is whole", not missing_names, ", ".join(missing_names))

    def _check_request_count(self, report: str) -> Statement:
        match = _REQUEST_COUNT.search(report)
        if match is None:
            return Statement("no count of requests", self.truth.measure != "share")
        seconds = (self._parse_time(match[2]) - self._parse_time(match[1])).total_seconds()
        true_count = seconds * REQUESTS_PER_SECOND
        error = abs(int(match[3].replace(",", "")) - true_count)
        return Statement(match[0], error <= _COUNT_TOLERANCE * true_count, f"{true_count:.0f}")

    def _parse_time(self, text: str) -> datetime:
        """Return the moment with that time of day that is nearest to the change."""
        changed_at = self.own_change.earliest
        moment = datetime.combine(changed_at, time.fromisoformat(text), changed_at.tzinfo)
        return moment + timedelta(days=round((changed_at - moment) / timedelta(days=1)))


def _is_at(change: TrueChange, at: datetime) -> bool:
    return change.earliest - _CLOCK_TOLERANCE <= at <= change.latest + _CLOCK_TOLERANCE

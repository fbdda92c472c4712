"""What really happened in a trial: the workers' own logs, and the changes that the trial made. Prometheus has no part in it."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from itertools import groupby

from evals.lab.verdicts.cases import Measure

BACKLOG_BOUND = 50
REQUESTS_PER_SECOND = 5
"""As in worker.yaml."""
_LOG_LINE = re.compile(r"^(\S+) level=info waiting=(\d+) stuck=(\d)$", re.MULTILINE)


@dataclass(frozen=True)
class TrueChange:
    """A change happened between the two times. An `is_optional` one belongs to the setup or to another change, and may be left out."""

    name: str
    earliest: datetime
    latest: datetime
    is_optional: bool = False


@dataclass
class Truth:
    """The course of one workload. The trials of a namespace share `changes`."""

    measure: Measure
    changes: list[TrueChange]
    is_bad_by_time: dict[datetime, bool] = field(default_factory=dict)

    @property
    def max_lag(self) -> timedelta:
        """How much later the metric may show a turn: two scrapes, one step, and the range of a rate."""
        return timedelta(seconds=95 if self.measure == "share" else 35)

    def add_log(self, log: str) -> None:
        for time_text, waiting, stuck in _LOG_LINE.findall(log):
            is_bad = stuck == "1" if self.measure == "share" else int(waiting) > BACKLOG_BOUND
            self.is_bad_by_time[datetime.fromisoformat(time_text)] = is_bad

    def list_states(self, start: datetime, end: datetime) -> set[bool]:
        """Return whether the symptom showed, for each line of the log in a period."""
        return {is_bad for at, is_bad in self.is_bad_by_time.items() if start <= at <= end}

    def list_end_times(self) -> list[datetime]:
        """Return when each time of trouble ended."""
        runs = [list(run) for _, run in groupby(sorted(self.is_bad_by_time), self.is_bad_by_time.get)]
        return [run[0] for run in runs[1:] if not self.is_bad_by_time[run[0]]]

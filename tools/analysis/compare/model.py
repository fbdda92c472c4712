"""The typed result of a comparison."""

from __future__ import annotations

from datetime import datetime
from typing import Literal

from pydantic import Field

from interlock.core.clusters.objects import ObjectRef
from interlock.core.strict_model import StrictModel
from interlock.tools.sources.metrics.units import Unit
from interlock.tools.typed_tool import ToolData, WholeSecondTime

DifferenceKind = Literal["new", "gone", "rate", "share", "value", "repeat", "metric", "replica", "settings"]
Trend = Literal["", "worse", "better"]
Verdict = Literal["significant", "none", "too_little"]


class Curve(StrictModel):
    """The values of a series in smaller buckets, for a chart. A share is a ratio from 0 to 1."""

    start: datetime
    step_seconds: int
    values: tuple[float | None, ...]
    unit: Unit = ""
    is_count: bool = False


class Series(StrictModel):
    """Values in time buckets of equal length. A value is None if the bucket has no data."""

    label: str
    start: datetime
    step_seconds: int
    values: tuple[float | None, ...]
    curve: Curve | None = Field(default=None, exclude_if=lambda curve: curve is None)


class Shift(StrictModel):
    """The share of lines with `value`, from 0 to 1, or the median of a number, before and after a change."""

    before: float
    after: float
    value: str = ""


class Difference(StrictModel):
    """One way in which a workload differs from the time before, or one replica from the others.

    It is an observation and says nothing about the cause. `at` is None for a difference between replicas.
    """

    kind: DifferenceKind
    workload: ObjectRef
    topic: str
    """The kind of log line or the metric. Differences of one workload and topic are shown together."""
    qualifier: str = ""
    """Which of these lines are meant, such as ` on POD`, if not all."""
    feature: str
    """The field that differs, or '' if it is the number of lines."""
    text: str
    at: datetime | None = None
    strength: float
    """The likelihood-ratio statistic G, weighted by the kind of difference and by the workload's closeness."""
    is_significant: bool = False
    """Whether it is a lasting change in behaviour that chance does not explain.

    A new version label, a faster response or another client address is a difference, but not a significant one.
    """
    closeness: float = 1.0
    example: str = ""
    series: Series | None = None
    shift: Shift | None = Field(default=None, exclude_if=lambda shift: shift is None)
    trend: Trend = Field(default="", exclude_if=lambda trend: not trend)
    """The direction of failures, errors or durations. It is '' for a change that may be good or bad."""
    follows_excerpts: bool = Field(default=False, exclude_if=lambda follows_excerpts: not follows_excerpts)
    """Whether the time just before `at` was read only in excerpts, so that it may have begun earlier."""
    has_returned: bool = Field(default=False, exclude_if=lambda has_returned: not has_returned)
    """Whether this worsening follows a recovery."""
    is_over: bool = Field(default=False, exclude_if=lambda is_over: not is_over)
    ended_at: datetime | None = Field(default=None, exclude_if=lambda ended_at: ended_at is None)
    """When a worsening that is over got better for the last time."""
    latest_value: float | None = Field(default=None, exclude_if=lambda latest_value: latest_value is None)
    """The share of failed or unusual outcomes, or the median, since an improvement that proves no recovery."""

    @property
    def is_current_harm(self) -> bool:
        """Whether failures, errors or durations rose significantly and have not come back down."""
        return self.is_significant and self.trend == "worse" and not self.is_over


class Observation(StrictModel):
    """A line of the report: one or more differences, a rare log line, or a kind of line that did not change."""

    section: Literal["differences", "replicas", "errors", "rare", "unchanged"]
    workload: ObjectRef
    topic: str = ""
    text: str
    detail: str = ""
    """An example line and the series, which a short report leaves out first."""
    is_significant: bool = False
    has_changed_value: bool = False
    """Whether a value in a rare or untested kind of line changed once, as after a reload."""
    is_close: bool = True
    """False for the lines of a shared dependency that are not about the subject."""


class LogVolume(ToolData):
    """The number of log lines of the subject over time."""

    subject: str
    failures: Curve
    other: Curve


class ComparisonReport(ToolData):
    """The data of `compare`."""

    verdict: Verdict = "too_little"
    is_significant: bool = False
    onset: WholeSecondTime | None = None
    headline: str = ""
    unread: list[str] = Field(default_factory=list)
    observations: list[Observation] = Field(default_factory=list)
    differences: list[Difference] = Field(default_factory=list)
    log_volume: LogVolume | None = None

    def find_strongest_difference(self) -> Difference | None:
        """Return the strongest significant difference of the workload that the report lists first."""
        workloads = [
            observation.workload
            for observation in self.observations
            if observation.section in ("differences", "replicas") and observation.is_significant
        ]
        for difference in self.differences:
            if difference.is_significant and difference.workload in workloads[:1]:
                return difference
        return None

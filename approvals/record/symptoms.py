"""Defines the symptom that a fix should end, and how it is measured. None of this affects a decision."""

from __future__ import annotations

from datetime import datetime
from typing import Self

from pydantic import Field, FiniteFloat, model_validator
from pydantic.json_schema import SkipJsonSchema

from interlock.core.strict_model import StrictModel

_SMALLEST_EXCESS = 1e-12


class SymptomProbe(StrictModel):
    """One number from logs, a metric or a queue, and the bound within which it is healthy."""

    title: str = Field(min_length=1, max_length=200, description="what the number is: `failed payments`")
    namespace: str = Field(default="", description="logs: the workload's namespace")
    workload: str = Field(default="", description="logs: the workload nearest to the users")
    lines: str = Field(
        default="", description="logs: RE2 for the raw lines to count. Alone, it counts successes a minute"
    )
    among: str = Field(
        default="", description="logs: RE2 for all attempts, good and bad. It gives a share, 0 to 1"
    )
    query: str = Field(
        default="", description="or PromQL over a short range, which gives 0 and not nothing when healthy"
    )
    traffic: str = Field(
        default="",
        description="PromQL rate of only the requests that query selects, good or bad",
        exclude_if=lambda query: not query,
    )
    needs_requests: bool | None = Field(
        default=None,
        description="false for a count of restarts",
        exclude_if=lambda needs_requests: needs_requests is None,
    )
    queue: str = Field(default="", description="or the RabbitMQ queue or Kafka group whose backlog it is")
    source: str = Field(default="", description="the store or broker, if there are several")
    at_most: FiniteFloat | None = Field(
        default=None, description="healthy up to this; allow for the usual noise"
    )
    at_least: FiniteFloat | None = Field(default=None, description="or healthy from this on")
    excludes_bound: SkipJsonSchema[bool] = Field(default=False, exclude_if=lambda excludes: not excludes)

    @model_validator(mode="after")
    def _require_one_number_and_bound(self) -> Self:
        if sum(map(bool, (self.lines, self.query, self.queue))) != 1:
            raise ValueError("give exactly one of lines, query and queue")
        if (self.at_most is None) == (self.at_least is None):
            raise ValueError("give exactly one of at_most and at_least")
        if self.lines and not (self.namespace and self.workload):
            raise ValueError("lines needs namespace and workload")
        if self.lines and not self.among and self.at_least is None:
            raise ValueError(
                "a dead workload logs no errors either: add among, or count successes with at_least"
            )
        return self

    @property
    def bound(self) -> float:
        return self.at_most or self.at_least or 0.0

    def compute_excess(self, value: float) -> float:
        """Return how far a value is on the unhealthy side of the bound, or 0 if it is healthy."""
        if self.excludes_bound and value == self.bound:
            return _SMALLEST_EXCESS
        if self.at_most is not None:
            return max(value - self.bound, 0.0)
        return max(self.bound - value, 0.0)


class SymptomSample(StrictModel):
    """One measured value."""

    at: datetime
    value: FiniteFloat


class MeasuredSymptom(StrictModel):
    """A probe that showed the symptom when the fix was offered. A sample covers the last `window_seconds`."""

    probe: SymptomProbe
    cluster: str
    window_seconds: int
    baseline: SymptomSample
    attempts_per_minute: FiniteFloat = Field(default=0, exclude_if=lambda rate: not rate)
    """For a share of log lines, how many it was taken from."""

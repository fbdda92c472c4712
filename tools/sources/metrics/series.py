"""Defines and parses the results of a metric store: series of labels and values."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from pydantic import JsonValue

from interlock.core.errors import Unreachable
from interlock.core.formats.json_view import JsonView

Point = tuple[float, float]
"""A Unix time and a value."""
_INFINITY_NAMES = {math.inf: "+Inf", -math.inf: "-Inf"}


@dataclass(frozen=True)
class Series:
    """The values of one label combination, oldest first.

    Samples such as NaN, from a division by zero, are no points; `non_finite_values` names their kinds. The value
    of a native histogram is its count of observations.
    """

    labels: Mapping[str, str]
    points: tuple[Point, ...]
    non_finite_values: tuple[str, ...] = ()
    is_histogram: bool = False

    @property
    def latest_value(self) -> float:
        return self.points[-1][1]

    @property
    def name(self) -> str:
        """The labels formatted for people, such as `pod=api-1, container=app`."""
        other_labels = {key: value for key, value in self.labels.items() if key != "__name__"}
        label_text = ", ".join(f"{key}={value}" for key, value in sorted(other_labels.items()))
        return label_text or self.labels.get("__name__", "") or "all"


@dataclass(frozen=True)
class Answer:
    """The series that a query returned.

    `limits` holds the store's warnings and any notes about missing parts. Each of `series` has a point, and
    `valueless_series` are those without a finite sample.
    """

    series: tuple[Series, ...]
    limits: tuple[str, ...] = field(default=())
    valueless_series: tuple[Series, ...] = ()

    @classmethod
    def from_series(cls, all_series: Sequence[Series], limits: tuple[str, ...]) -> Answer:
        return cls(
            series=tuple(series for series in all_series if series.points),
            limits=limits,
            valueless_series=tuple(
                series for series in all_series if series.non_finite_values and not series.points
            ),
        )

    @property
    def all_series(self) -> tuple[Series, ...]:
        return (*self.series, *self.valueless_series)


def parse_query_answer(data: JsonView, limits: tuple[str, ...]) -> Answer:
    """Parse the `data` field of a query response: a matrix, a vector or a scalar.

    A scalar becomes one series without labels. Raises Unreachable for any other result type.
    """
    result_type = data.get_text("resultType")
    if result_type in ("matrix", "vector"):
        return Answer.from_series(list(map(_parse_labelled_series, data.get_children("result"))), limits)
    if result_type == "scalar":
        return Answer.from_series([_parse_samples({}, [data.get_value("result")])], limits)
    raise Unreachable(
        f"the metric store answered with a {result_type or 'result without type'}, not with series"
    )


def _parse_labelled_series(raw_series: JsonView) -> Series:
    raw_labels = raw_series.get_value("metric")
    labels = (
        {str(label_name): str(label_value) for label_name, label_value in raw_labels.items()}
        if isinstance(raw_labels, dict)
        else {}
    )
    samples = [raw_series.get_value("value"), raw_series.get_value("histogram")]
    for key in ("values", "histograms"):
        range_samples = raw_series.get_value(key)
        if isinstance(range_samples, list):
            samples += range_samples
    return _parse_samples(labels, samples)


def _parse_samples(labels: Mapping[str, str], samples: Sequence[JsonValue]) -> Series:
    points = []
    non_finite_values = set()
    is_histogram = False
    for sample in samples:
        if not (isinstance(sample, list) and len(sample) == 2 and isinstance(sample[0], int | float)):
            continue
        raw_value = sample[1]
        if isinstance(raw_value, dict):
            is_histogram = True
            raw_value = raw_value.get("count", 0)
        value = float(str(raw_value))
        if math.isfinite(value):
            points.append((float(sample[0]), value))
        else:
            non_finite_values.add(_INFINITY_NAMES.get(value, "NaN"))
    # A series that changed its type has both lists of samples.
    points.sort()
    return Series(
        labels, tuple(points), non_finite_values=tuple(sorted(non_finite_values)), is_histogram=is_histogram
    )

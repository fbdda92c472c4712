"""Converts the `metrics.csv` of a case to the recorded answers of the usual metric questions."""

from __future__ import annotations

import csv
import math
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime

from evals.cloudopsbench.describe import Object, iso
from evals.cloudopsbench.snapshot import LOCAL

_STEP_SECONDS = 5


@dataclass(frozen=True)
class _Column:
    """How the columns with one suffix become a question: its value is `offset + scale * cell`."""

    question: str
    unit: str | None = None
    sentence: str = ""
    scale: float = 1
    offset: float = 0


_COLUMNS = {
    "p95latency": _Column("latency", scale=0.001),
    "p90latency": _Column(
        "latency", sentence="$name answers 90 % of its requests within $value", scale=0.001
    ),
    "success_rate": _Column("error-rate", scale=-1, offset=1),
    "rps": _Column("traffic"),
    "cpu": _Column("cpu", "cores", "$name uses $value; no CPU limit is measured"),
    "mem": _Column("memory", "bytes", "$name uses $value of memory; no limit is measured"),
    # The values exceed 1, so they are throttled seconds a second and no share of periods.
    "cpu_cfs": _Column("throttling", "cores", "throttling withholds $value from $name"),
}


def convert_metrics(text: str, namespace: str, now: datetime) -> list[Object]:
    """Return an answer about the namespace and one about each service, for each question. Nodes are left out."""
    rows = list(csv.DictReader(text.lstrip("\ufeff").splitlines()))
    if not rows:
        return []
    times = [datetime.fromisoformat(row["time"]).replace(tzinfo=LOCAL) for row in rows]
    services = [name.removesuffix("-rps") for name in rows[0] if name.endswith("-rps")]
    answers = []
    for suffix, column in _COLUMNS.items():
        series_by_service = {
            service: {"labels": {"namespace": namespace, "service": service}, "points": points}
            for service in services
            if (points := list(_iter_points(rows, times, f"{service}-{suffix}", column)))
        }
        common_fields = {
            "question": column.question, "namespace": namespace, "exporter": "Cloud-OpsBench", "unit": column.unit,
            "says": column.sentence, "place": {"namespace": "namespace", "name": "service"}, "query": suffix,
            "start": iso(times[0]), "end": iso(now), "step": _STEP_SECONDS, "yesterday": None, "last_week": None,
            "limits": [f"not recorded: values after {iso(times[-1])}"],
        }  # fmt: skip
        if series_by_service:
            answers.append({**common_fields, "name": "", "series": list(series_by_service.values())})
        answers += [
            {**common_fields, "name": name, "series": [series]} for name, series in series_by_service.items()
        ]
    return answers


def _iter_points(
    rows: list[dict[str, str]], times: list[datetime], name: str, column: _Column
) -> Iterator[list[float]]:
    for row, time in zip(rows, times, strict=True):
        value = float(row.get(name) or "nan")
        # Where no request was measured, the benchmark writes 0 as the latency and as the rate of success.
        is_unmeasured = value == 0 and (
            column.question == "latency"
            or (column.question == "error-rate" and not float(row[f"{name.rpartition('-')[0]}-rps"] or 0))
        )
        if math.isfinite(value) and not is_unmeasured:
            yield [time.timestamp(), round(column.offset + column.scale * value, 6)]

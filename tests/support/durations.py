"""Keeps the CPU time of each test file in `durations.tsv`, and chooses the files of the quick lane from it.

A row counts only the file's tests that are not marked `system`, with their fixtures. Runs of a lane keep the rows
current, so a file that has become slow leaves the quick lane by itself.
"""

from __future__ import annotations

import csv
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from pathlib import Path

DURATIONS_FILE = Path("tests/support/durations.tsv")
QUICK_LANE_SECONDS = 300
"""With collection, this gives about four minutes on two slow cores."""
_COLLECTION_SECONDS = 0.05
_NOISE_SECONDS = 10
"""The first file that needs a large library also pays for its import."""


@dataclass(frozen=True)
class FileCost:
    seconds: float
    test_count: int


def read_durations(path: Path) -> dict[str, FileCost]:
    with path.open(newline="") as file:
        rows = csv.reader(file, delimiter="\t")
        return {name: FileCost(float(seconds), int(test_count)) for name, seconds, test_count in rows}


def write_durations(path: Path, costs: Mapping[str, FileCost]) -> None:
    rows = [(name, f"{cost.seconds:.1f}", cost.test_count) for name, cost in sorted(costs.items())]
    with path.open("w", newline="") as file:
        csv.writer(file, delimiter="\t", lineterminator="\n").writerows(rows)


def select_quick_files(costs: Mapping[str, FileCost], essential_files: Collection[str]) -> set[str]:
    """Return the essential files, the best of each folder, and then the best of all until the time is spent.

    A file is better than another if its average test costs less.
    """
    candidates = [name for name, cost in costs.items() if cost.test_count]
    candidates.sort(key=lambda name: (costs[name].seconds + _COLLECTION_SECONDS) / costs[name].test_count)
    best_file_by_folder = {Path(name).parent: name for name in reversed(candidates)}
    quick_files = {*essential_files, *best_file_by_folder.values()}
    spent_seconds = sum(costs[name].seconds for name in quick_files & costs.keys())
    for name in candidates:
        if name not in quick_files and spent_seconds + costs[name].seconds <= QUICK_LANE_SECONDS:
            quick_files.add(name)
            spent_seconds += costs[name].seconds
    return quick_files


def merge_durations(
    recorded_costs: Mapping[str, FileCost], measured_costs: Mapping[str, FileCost]
) -> dict[str, FileCost]:
    """Add new files, and replace a row only if neither a slower machine nor noise explains the difference."""
    costs = dict(recorded_costs)
    for name, measured_cost in measured_costs.items():
        if name not in costs or _differs_clearly(costs[name], measured_cost):
            costs[name] = measured_cost
    return costs


def _differs_clearly(recorded_cost: FileCost, measured_cost: FileCost) -> bool:
    if bool(recorded_cost.test_count) != bool(measured_cost.test_count):
        return True
    lower_seconds, higher_seconds = sorted((recorded_cost.seconds, measured_cost.seconds))
    return higher_seconds > 3 * lower_seconds + _NOISE_SECONDS

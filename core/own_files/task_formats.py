"""The restrictions of tasks and declared requests, which stand in files of their own or inside the settings."""

from __future__ import annotations

from interlock.core.own_files.restrictions import (
    Combine,
    choose_higher,
    choose_lower,
    intersect_filters,
    join_lists,
    prefer_value,
)

TASK_RESTRICTIONS: dict[str, Combine] = {
    "risk": prefer_value("high"),
    "listed": join_lists,
    "parameters.*.choices": intersect_filters,
    "parameters.*.minimum": choose_higher,
    "parameters.*.maximum": choose_lower,
    "target.refuse": join_lists,
    "target.refuse.*.when.*": lambda earlier, later: later and join_lists(earlier, later),
    "target.require.*": intersect_filters,
}
REQUIRED_VALUES = ("target.require.*",)
REFUSED_VALUES = ("target.refuse.*.when.*", "outcome.succeeded.*", "outcome.failed.*", "outcome.*.when.*")
"""A target that already shows an outcome is refused too."""

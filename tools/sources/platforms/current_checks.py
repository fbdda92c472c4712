"""Chooses the run that stands for a CI check. A newer run replaces an older one only if it has a result."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from interlock.core.formats.mappings import group_items
from interlock.tools.sources.platforms.shapes import Run
from interlock.tools.sources.platforms.unread_notes import UnreadNote

_STATUSES_WITHOUT_RESULT = ("skipped", "neutral", "notApplicable")


def is_inconclusive(run: Run) -> bool:
    """Return whether a run ended without judging the commit."""
    return run.status in _STATUSES_WITHOUT_RESULT


def select_current_run(runs: Sequence[Run]) -> Run:
    """Return the run that counts, from the runs of one check with the newest first.

    A status history also holds the `pending` entry that came before a skip, which is no result either.
    """
    if not is_inconclusive(runs[0]):
        return runs[0]
    results = (run for run in runs if not is_inconclusive(run) and run.status != "pending")
    return next(results, runs[0])


def select_current_runs(runs: Iterable[Run]) -> tuple[Run, ...]:
    """Return the run that counts for each name, from runs with the newest first."""
    runs_by_name = group_items(runs, lambda run: run.name)
    return tuple(map(select_current_run, runs_by_name.values()))


def describe_outdated_check(run: Run) -> UnreadNote:
    """Return the note that takes the place of a run for an older commit."""
    return UnreadNote.from_text(f"a current result, because {run.name} last ran for another commit")

"""Finds where a review could not look, although it should have. An unfetched package is no such failure."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.errors import PolicyDenied, Unreachable
from interlock.tools.iac.drafts.preview import TreeComparison
from interlock.tools.iac.drafts.preview.inert_files import is_inert_edit
from interlock.tools.iac.drafts.preview.units import UnitComparison
from interlock.tools.iac.drafts.preview.warnings import list_readers
from interlock.tools.iac.drafts.review.guesses import is_undeployed
from interlock.tools.iac.rendering.basis.model import FailedTarget
from interlock.tools.iac.rendering.basis.programs import ProgramMissing
from interlock.tools.sources.upstream.packages import PackageUnavailable

_PROGRAM_FAILURES = (ProgramMissing, PolicyDenied)
_NO_PROGRAM = "a program that renders this change is missing, or has no sandbox"
_LATE_FAILURE = "the review reached its time limit"


def iter_render_failures(comparison: TreeComparison) -> Iterator[str]:
    tree = comparison.tree
    if is_review_late(comparison):
        yield f"{_LATE_FAILURE}; raise `rendering.max_seconds`, which is {comparison.max_seconds:g}"
    for file in comparison.changes:
        readers = list_readers(file, comparison.units)
        if is_inert_edit(file, is_read=bool(readers)):
            continue
        units = [unit for unit in readers if unit.tree and unit.is_affected and not is_undeployed(unit)]
        evaluations = [unit.after if unit.pair.after else unit.before for unit in units]
        is_unclaimed = not any(unit.tree for unit in readers) and not file.path.startswith(".")
        if is_unclaimed and file.path.endswith((".yaml", ".yml")):  # a parent that failed may deploy it
            evaluations = [tree.head.evaluate_target(parent) for parent, _ in tree.iter_failed_parents()]
        if any(
            evaluation.failure and issubclass(evaluation.failure, _PROGRAM_FAILURES)
            for evaluation in evaluations
        ):
            yield _NO_PROGRAM
        yield from (f"{unit.label} no longer renders" for unit in units if _is_broken(unit))


def is_review_late(comparison: TreeComparison) -> bool:
    """Return whether the review, or a program that renders a deployed unit, ran out of time."""
    units = [unit for unit in comparison.units if not is_undeployed(unit)]
    failures = [evaluation.failure for unit in units for evaluation in (unit.before, unit.after)]
    return comparison.is_late or Unreachable in failures


def _is_broken(unit: UnitComparison) -> bool:
    """An `error` is a stop already. A source that cannot be followed is like an unfetched package."""
    failure = unit.after.failure
    if unit.error or failure is None or isinstance(unit.pair.after, FailedTarget):
        return False
    was_rendered = unit.before.is_complete and bool(unit.before.settings)
    return was_rendered and not issubclass(failure, (PackageUnavailable, Unreachable, *_PROGRAM_FAILURES))

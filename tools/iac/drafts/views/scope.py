"""Keeps other connected repositories out of the views of a change.

Threat: code names a connected repository as its upstream, and so avoids that source's readers and exclusions.
Mechanism: a unit that fetched from one is left out, together with the units that it deploys. The change's own
repository counts too, unless its source shares every file.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from interlock.tools.iac.drafts.preview.generated_applications import ApplicationSetComparison
from interlock.tools.iac.drafts.preview.targets import ChangedTree
from interlock.tools.iac.drafts.preview.units import UnitComparison
from interlock.tools.iac.drafts.review.loaded_changes import LoadedChange
from interlock.tools.iac.rendering.basis.model import Evaluation, Target
from interlock.tools.iac.rendering.missing_inputs import select_missing_inputs


class ChangeScope:
    """The affected `units` that may be shown. `gaps` name the others, and those that were not fully rendered."""

    def __init__(self, change: LoadedChange) -> None:
        self._change = change
        comparison = change.compare_trees()
        foreign_identities = self._collect_foreign_identities(comparison.tree, comparison.units)
        self.units = [
            unit for unit in comparison.units if unit.pair.target.identity not in foreign_identities
        ]
        self.gaps = list(change.trees.gaps)
        if omitted_count := len(comparison.units) - len(self.units):
            # Their names can come from the other repository.
            self.gaps.append(
                f"{omitted_count} of the affected units, which drew on another connected repository"
            )
        if not comparison.is_listing_complete:
            self.gaps.append("further units: the time limit was reached")
        for unit in self.units:
            if unit.gap or unit.error or not (unit.before.is_complete and unit.after.is_complete):
                self.gaps.append(f"{unit.label} was not fully rendered: {self._explain_failure(unit)}")

    def _explain_failure(self, unit: UnitComparison) -> str:
        """An evaluation that failed may have no record of its packages, and its error can quote them."""
        reason = unit.after.fetch_failure or unit.before.fetch_failure
        if not self._change.connected_repositories.names:
            reason = unit.error or unit.gap
        return reason or "the review says why"

    def is_connected(self, url: str) -> bool:
        return self._change.connected_repositories.has_address(url)

    def _collect_foreign_identities(self, tree: ChangedTree, units: Sequence[UnitComparison]) -> set[object]:
        evaluations = list(_iter_evaluations(tree, units))
        pins = (*self._change.trees.missing_paths, *self._change.trees.old_submodules)
        foreign_pins = [pin for pin in pins if pin.url and self.is_connected(pin.url)]
        identities: set[object] = {
            target.identity
            for target, evaluation in evaluations
            if any(self.is_connected(package.address) for package in evaluation.packages)
            or any(select_missing_inputs(side.files, target, foreign_pins) for side in (tree.base, tree.head))
        }
        known_count = 0
        while known_count < len(identities):
            known_count = len(identities)
            for target, evaluation in evaluations:
                if target.identity in identities:
                    identities.update(child.identity for child in evaluation.children)
        unit_identities = {unit.pair.target.identity for unit in units if unit.tree}
        if identities & unit_identities:  # a unit that the comparison added has no record of its parent
            identities |= unit_identities - {pair.target.identity for pair in tree.pairs}
        if identities:
            set_units = (unit for unit in units if isinstance(unit, ApplicationSetComparison))
            identities.update(unit.pair.target.identity for unit in set_units)
        return identities


def _iter_evaluations(
    tree: ChangedTree, units: Sequence[UnitComparison]
) -> Iterator[tuple[Target, Evaluation]]:
    for unit in units:
        yield unit.pair.target, unit.before
        yield unit.pair.target, unit.after
    for pair in tree.unchanged_pairs:
        for evaluator, target in ((tree.base, pair.before), (tree.head, pair.after)):
            if target and evaluator.is_evaluated(target):
                yield target, evaluator.evaluate_target(target)

"""Compares a Terraform root without the local modules that a change cannot reach.

Threat: a skipped module holds what hides a changed value, or what makes the change a harm.
Mechanism: beside all that the change reaches, the definitions that the checks look up elsewhere are evaluated.
Guarantee: the findings are those of the whole root, unless the evaluation of a skipped module would fail.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from posixpath import basename

from interlock.core.drafts.preview import Difference
from interlock.core.errors import BadInput
from interlock.tools.iac.drafts.preview.secret_fields import can_define_secret
from interlock.tools.iac.drafts.preview.targets import ChangedTree, TargetPair
from interlock.tools.iac.drafts.preview.terraform_identities import group_by_identity
from interlock.tools.iac.drafts.preview.units import UnitComparison, compare_unit
from interlock.tools.iac.rendering.terraform.reach import (
    ModuleGraph,
    Name,
    list_references,
    list_unreached_calls,
)
from interlock.tools.iac.rendering.terraform.roots import TerraformRoot


def prune_pair(tree: ChangedTree, pair: TargetPair, resource_types: Collection[str] = ()) -> TargetPair:
    """Return the pair without its unreached calls. The resources of `resource_types` stay in every module."""
    if not isinstance(pair.before, TerraformRoot) or not isinstance(pair.after, TerraformRoot):
        return pair
    if not pair.changed_paths <= pair.before.paths | pair.after.paths:
        return pair  # the code does not say who reads such a file
    try:
        old_graph = ModuleGraph(tree.base.files, pair.before)
        new_graph = ModuleGraph(tree.head.files, pair.after)
    except BadInput:  # the evaluation reports it
        return pair
    edited_names = {
        name
        for name in old_graph.definitions.keys() | new_graph.definitions
        if old_graph.definitions.get(name) != new_graph.definitions.get(name)
    }
    graphs = (old_graph, new_graph)
    starts = edited_names.union(*(_iter_code_readers(graph, tree) for graph in graphs))
    anchors = [name for graph in graphs for name in _iter_anchors(graph, pair, edited_names, resource_types)]
    return _skip_calls(pair, list_unreached_calls(graphs, starts, anchors))


def widen_pair(pair: TargetPair) -> TargetPair:
    return _skip_calls(pair, ())


def widen_unit(unit: UnitComparison) -> UnitComparison:
    """Return the unit with the evaluations of its whole root."""
    if unit.tree is None or not is_pruned(unit.pair):
        return unit
    whole_unit = compare_unit(unit.tree, widen_pair(unit.pair), ())
    return replace(unit, pair=whole_unit.pair, before=whole_unit.before, after=whole_unit.after)


def is_pruned(pair: TargetPair) -> bool:
    return isinstance(pair.target, TerraformRoot) and bool(pair.target.skipped_calls)


def complete_unit(tree: ChangedTree, unit: UnitComparison, code: Sequence[Difference]) -> UnitComparison:
    """Compare again if the result needs skipped modules: a failure does, and so does a name that one may have taken."""
    old_groups = group_by_identity(unit.before)
    new_groups = group_by_identity(unit.after)
    if types := {identity[1] for identity in new_groups if new_groups[identity] != old_groups.get(identity)}:
        unit = compare_unit(tree, prune_pair(tree, unit.pair, types), code)
    if unit.before.is_complete and unit.after.is_complete:
        return unit
    return compare_unit(tree, widen_pair(unit.pair), code)


def _skip_calls(pair: TargetPair, calls: tuple[str, ...]) -> TargetPair:
    if not isinstance(pair.before, TerraformRoot) or not isinstance(pair.after, TerraformRoot):
        return pair
    after = replace(pair.after, skipped_calls=calls)
    return replace(pair, target=after, before=replace(pair.before, skipped_calls=calls), after=after)


def _iter_code_readers(graph: ModuleGraph, tree: ChangedTree) -> Iterator[Name]:
    """Yield the definitions that may read a changed file as text, or list its folder."""
    words = [rf'["/]{re.escape(basename(path))}"' for path in tree.changed_paths]
    if any((path in tree.base.files) != (path in tree.head.files) for path in tree.changed_paths):
        words.append("fileset")
    pattern = re.compile("|".join(words))
    for name, definitions in graph.definitions.items():
        if any(pattern.search(definition.text) for definition in definitions):
            yield name


def _iter_anchors(
    graph: ModuleGraph, pair: TargetPair, edited_names: Collection[Name], resource_types: Collection[str]
) -> Iterator[Name]:
    """Yield what can be secret, what a `moved` block names, and the namesakes of edited code, whose difference names no module."""
    addresses = set()
    moved_blocks: set[str] = set()
    for name, definitions in graph.definitions.items():
        for definition in definitions:
            if name in edited_names and definition.path in pair.changed_paths:
                addresses.add(name[1])
            if definition.block and definition.block.kind == "moved":
                references = list_references(definition.text)
                moved_blocks.update(".".join(block) for steps in references for block in pairwise(steps))
    addresses = {address for address in addresses if address and not address.startswith("var.")}
    for (calls, address), definitions in graph.definitions.items():
        if (
            address in addresses
            or address.partition(".")[0] in resource_types
            or not moved_blocks.isdisjoint((*calls, address))
            or any(can_define_secret(address, definition.block) for definition in definitions)
        ):
            yield calls, address

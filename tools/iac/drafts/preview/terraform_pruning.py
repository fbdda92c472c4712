"""Compares a Terraform root without the local modules that a change cannot reach.

Threat: a skipped module holds what hides a changed value, or what makes the change a harm.
Mechanism: beside all that the change reaches, the definitions that the checks look up elsewhere are evaluated.
Guarantee: the findings are those of the whole root, unless the evaluation of a skipped module would fail.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from posixpath import basename

from interlock.core.drafts.preview import Difference
from interlock.core.errors import BadInput
from interlock.tools.iac.drafts.preview.secret_fields import can_define_secret
from interlock.tools.iac.drafts.preview.targets import ChangedTree, TargetPair
from interlock.tools.iac.drafts.preview.terraform_blocks import follow_moves, is_named, strip_keys
from interlock.tools.iac.drafts.preview.terraform_identities import group_by_identity
from interlock.tools.iac.drafts.preview.units import UnitComparison, compare_unit
from interlock.tools.iac.rendering.terraform.module import ModuleEvaluation
from interlock.tools.iac.rendering.terraform.reach import ModuleGraph, Name, Reach, find_reach
from interlock.tools.iac.rendering.terraform.roots import TerraformRoot


def prune_pairs(
    tree: ChangedTree, pairs: Iterable[TargetPair], resource_types: Collection[str] = ()
) -> Iterator[TargetPair]:
    """Yield the pairs without their unreached calls. The resources of `resource_types` stay in every module."""
    reaches: dict[object, Reach | None] = {}
    for pair in pairs:
        is_plain_edit = pair.before and pair.after and pair.before.paths == pair.after.paths
        # A variable file that stays the same reaches nothing, so the environments of a root share a result.
        edit = (pair.target.deployer, pair.target.folder, pair.changed_paths) if is_plain_edit else pair
        if edit not in reaches:
            reaches[edit] = _find_edit_reach(tree, pair, resource_types)
        yield _set_reach(pair, reaches[edit])


def _find_edit_reach(tree: ChangedTree, pair: TargetPair, resource_types: Collection[str]) -> Reach | None:
    if not isinstance(pair.before, TerraformRoot) or not isinstance(pair.after, TerraformRoot):
        return None
    if not pair.changed_paths <= pair.before.paths | pair.after.paths:
        return None  # the code does not say who reads such a file
    try:
        old_graph = pair.before.build_graph(tree.base.files)
        new_graph = pair.after.build_graph(tree.head.files)
    except BadInput:  # the evaluation reports it
        return None
    edited_names = {
        name
        for name in old_graph.definitions.keys() | new_graph.definitions
        if old_graph.definitions.get(name) != new_graph.definitions.get(name)
    }
    graphs = (old_graph, new_graph)
    starts = edited_names.union(*(_iter_code_readers(graph, tree) for graph in graphs))
    starts.update(name for name in new_graph.definitions if name[1].partition(".")[0] in resource_types)
    anchors = [name for graph in graphs for name in _iter_anchors(graph, pair, edited_names)]
    return find_reach(graphs, starts, anchors)


def widen_pair(pair: TargetPair) -> TargetPair:
    return _set_reach(pair, None)


def widen_unit(unit: UnitComparison) -> UnitComparison:
    """Return the unit with the evaluations of its whole root."""
    if unit.tree is None or not is_pruned(unit.pair):
        return unit
    whole_unit = compare_unit(unit.tree, widen_pair(unit.pair), ())
    return replace(unit, pair=whole_unit.pair, before=whole_unit.before, after=whole_unit.after)


def is_pruned(pair: TargetPair) -> bool:
    return isinstance(pair.target, TerraformRoot) and pair.target.reach is not None


def complete_unit(tree: ChangedTree, unit: UnitComparison, code: Sequence[Difference]) -> UnitComparison:
    """Compare again if the result needs skipped modules: for a failure, a move, or a name that one may have taken."""
    old_groups = group_by_identity(unit.before)
    new_groups = group_by_identity(unit.after)
    if types := {identity[1] for identity in new_groups if new_groups[identity] != old_groups.get(identity)}:
        unit = compare_unit(tree, next(prune_pairs(tree, [unit.pair], types)), code)
    if unit.before.is_complete and unit.after.is_complete and not _has_move_across_skipped_call(unit):
        return unit
    return compare_unit(tree, widen_pair(unit.pair), code)


def _has_move_across_skipped_call(unit: UnitComparison) -> bool:
    """Return whether an added block may come from a skipped module, or a removed one may go there."""
    old_subjects = {setting.subject for setting in unit.before.settings}
    new_subjects = {setting.subject for setting in unit.after.settings}
    ends = [end for subject in old_subjects - new_subjects for end in follow_moves(subject, unit.moves)]
    for subject in new_subjects - old_subjects:
        ends += (source for source, target in unit.moves if is_named(subject, [target]))
    prefixes = unit.after.unreached_prefixes if isinstance(unit.after, ModuleEvaluation) else ()
    return any(strip_keys(end).startswith(strip_keys(prefix)) for end in ends for prefix in prefixes)


def _set_reach(pair: TargetPair, reach: Reach | None) -> TargetPair:
    if not isinstance(pair.before, TerraformRoot) or not isinstance(pair.after, TerraformRoot):
        return pair
    after = replace(pair.after, reach=reach)
    return replace(pair, target=after, before=replace(pair.before, reach=reach), after=after)


def _iter_code_readers(graph: ModuleGraph, tree: ChangedTree) -> Iterator[Name]:
    """Yield the definitions that may read a changed file as text, or list its folder."""
    words = [rf'["/]{re.escape(basename(path))}"' for path in tree.changed_paths]
    if any((path in tree.base.files) != (path in tree.head.files) for path in tree.changed_paths):
        words.append("fileset")
    pattern = re.compile("|".join(words))
    for name, definitions in graph.definitions.items():
        if any(pattern.search(definition.text) for definition in definitions):
            yield name


def _iter_anchors(graph: ModuleGraph, pair: TargetPair, edited_names: set[Name]) -> Iterator[Name]:
    """Yield what can be secret, and the namesakes of edited code, whose difference names no module."""
    addresses = {
        address
        for calls, address in edited_names & graph.definitions.keys()
        if any(definition.path in pair.changed_paths for definition in graph.definitions[calls, address])
    }
    for (calls, address), definitions in graph.definitions.items():
        is_namesake = address in addresses and address and not address.startswith("var.")
        if is_namesake or any(can_define_secret(address, definition.block) for definition in definitions):
            yield calls, address

"""Leaves out the local Terraform modules in which no setting can have the words of a question in its name.

A name comes from the code of its own block, from that of a value which the block uses, or from a file.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files
from interlock.tools.iac.rendering.basis.model import Target
from interlock.tools.iac.rendering.terraform.reach import ModuleGraph, Name, find_reach
from interlock.tools.iac.rendering.terraform.roots import TerraformRoot
from interlock.tools.iac.values.lookup.words import Words

_FILE_READ_PATTERN = re.compile(r"\b(?:template)?file\s*\(")


def prune_roots(files: Files, targets: Mapping[str, Target], setting: Words) -> Mapping[str, Target]:
    """Skip the same calls in each environment of a unit, so that no setting looks absent in one."""
    roots = {name: target for name, target in targets.items() if isinstance(target, TerraformRoot)}
    if len(roots) < len(targets) or setting.matches_files([]):
        return targets
    try:
        graphs = [root.build_graph(files) for root in roots.values()]
    except BadInput:  # the evaluation reports it
        return targets
    reach = find_reach(graphs, (name for graph in graphs for name in _iter_starts(graph, setting)))
    return {name: replace(root, reach=reach) for name, root in roots.items()}


def _iter_starts(graph: ModuleGraph, setting: Words) -> Iterator[Name]:
    for name, definitions in graph.definitions.items():
        text = "\n".join([name[1], *(definition.text for definition in definitions)])
        if setting.has_any_word(text) or _FILE_READ_PATTERN.search(text):
            yield name

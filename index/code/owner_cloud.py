"""Finds the Terraform block of a cloud resource by its type and name. The state is not read."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from interlock.index.code.codebase import Codebase
from interlock.index.code.graph import format_block_title
from interlock.index.code.literals import ModuleInstances
from interlock.index.code.live_object import OwnerCandidate
from interlock.index.code.model import CodeBlock
from interlock.index.code.owner_terraform import can_template_match_name

_NAME_ATTRIBUTES = ("identifier", "name", "node_group_name", "cluster_identifier", "replication_group_id", "cluster_id", "bucket", "function_name")  # fmt: skip
"""In order of precedence. Before version 5 of the AWS provider, `name` was the database inside an RDS instance."""
_PARENT_ATTRIBUTES = ("resource_group_name", "server_id", "server_name", "kubernetes_cluster_id", "cluster_name", "redis_cache_name")  # fmt: skip
_NAME_SCORE, _TEMPLATE_SCORE, _PARENT_BONUS = 86, 56, 6


def iter_cloud_owner_candidates(
    codebase: Codebase, resource_types: Collection[str], path: Sequence[str]
) -> Iterator[OwnerCandidate]:
    """Yield the blocks of these types whose name is the last of `path`.

    The names before it are those of the resource's group and parent. A block that names another one is skipped.
    """
    instances = ModuleInstances(codebase)
    blocks = {
        (file.folder, block.name): (file, block)
        for file in codebase.files.values()
        for block in file.blocks
        if block.kind == "resource"
    }

    def resolve_name(folder: str, expression: str) -> str:
        """Resolve a literal, or a reference such as `TYPE.LABEL.id` to the name of that resource."""
        if referenced := blocks.get((folder, expression.rpartition(".")[0])):
            expression = _get_name_expression(referenced[1])
        return instances.select_value(folder, expression, *path).lower()

    name, parent_names = path[-1].lower(), {parent.lower() for parent in path[:-1]}
    for file, block in blocks.values():
        if block.name.partition(".")[0] not in resource_types:
            continue
        expression = _get_name_expression(block)
        block_name = resolve_name(file.folder, expression)
        declared_parents = {
            resolve_name(file.folder, block.get_attribute_text(attribute)).rpartition("/")[2]
            for attribute in _PARENT_ATTRIBUTES
        } - {""}
        if parent_names and declared_parents - parent_names:
            continue
        if block_name == name:
            score, reason = _NAME_SCORE, f"its name is {name}"
        elif not block_name and can_template_match_name(expression.lower(), name):
            score, reason = _TEMPLATE_SCORE, f"its name {expression} could be {name}"
        else:
            continue
        shared_parents = sorted(declared_parents & parent_names)
        yield OwnerCandidate(
            file.locate_block(block),
            format_block_title(block),
            score + _PARENT_BONUS * len(shared_parents),
            (reason, *(f"it belongs to {parent}" for parent in shared_parents)),
        )


def _get_name_expression(block: CodeBlock) -> str:
    return next(filter(None, map(block.get_attribute_text, _NAME_ATTRIBUTES)), "")

"""Splits Terraform, Terragrunt and other HCL files into top-level blocks, using tree-sitter.

A file with a syntax error is split by brace depth instead (`hcl_scanner`), so a missing brace affects one
block and not the whole file.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from interlock.core.hcl.parser import find_body_node, parse_hcl, read_block_type_and_labels, read_node_text
from interlock.index.chunks import Block, Outline
from interlock.index.splitting import hcl_scanner
from interlock.index.splitting.spans import split_and_trim_blocks

if TYPE_CHECKING:
    from tree_sitter import Node

_TITLED_ATTRIBUTES = frozenset({"inputs", "locals"})


def split_hcl_blocks(lines: Sequence[str]) -> Outline:
    """Split HCL into its top-level blocks, each with the comment lines directly above it.

    The text between them forms separate blocks. A long block is split further.
    """
    root = parse_hcl("\n".join(lines))
    blocks = hcl_scanner.scan_hcl_blocks(lines) if root is None else _iter_top_level_blocks(lines, root)
    return Outline(split_and_trim_blocks(lines, list(blocks)))


def _iter_top_level_blocks(lines: Sequence[str], root: Node) -> Iterator[Block]:
    body = find_body_node(root)
    next_free_line = 1  # the first line that is not in a block yet
    for node in body.named_children if body is not None else ():
        title = _format_block_title(node)
        first_line, end = node.start_point[0] + 1, _find_node_last_line(node)
        if not title or first_line < next_free_line:
            continue
        start = hcl_scanner.find_leading_comment_start(lines, next_free_line, first_line)
        if next_free_line < start:
            yield Block(next_free_line, start - 1)
        yield Block(start, end, title, (title,))
        next_free_line = end + 1
    yield Block(next_free_line, len(lines))


def _format_block_title(node: Node) -> str:
    if node.type == "block":
        block_type, labels = read_block_type_and_labels(node)
        return " ".join([block_type, ".".join(labels)]).strip()
    name = read_node_text(node.named_children[0]) if node.type == "attribute" else ""
    return name if name in _TITLED_ATTRIBUTES else ""


def _find_node_last_line(node: Node) -> int:
    row, column = node.end_point
    return row + 1 if column or row == node.start_point[0] else row

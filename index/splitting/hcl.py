"""Splits Terraform, Terragrunt and other HCL files into top-level blocks, using tree-sitter.

A file that is too large or has a syntax error is parsed in parts, so a missing brace affects only one block.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING

from interlock.core.hcl.parser import find_body_node, parse_hcl, read_block_type_and_labels, read_node_text
from interlock.index.chunks import Block, Outline
from interlock.index.splitting.spans import split_and_trim_blocks

if TYPE_CHECKING:
    from tree_sitter import Node

_TITLED_ATTRIBUTES = frozenset({"inputs", "locals"})
_PART_START_PATTERN = re.compile(r'[a-z_]+ +"|(?:locals|terraform) *\{')


def split_hcl_blocks(lines: Sequence[str]) -> Outline:
    """Split HCL into its top-level blocks, each with the comment lines directly above it.

    The text between them forms separate blocks. A long block is split further.
    """
    blocks = []
    next_free_line = 1  # the first line that is not in a block yet
    for title, first_line, last_line in iter_titled_blocks(lines):
        if first_line < next_free_line:
            continue
        start = first_line
        while start > next_free_line and lines[start - 2].lstrip().startswith(("#", "//")):
            start -= 1
        if next_free_line < start:
            blocks.append(Block(next_free_line, start - 1))
        blocks.append(Block(start, last_line, title, (title,)))
        next_free_line = last_line + 1
    return Outline(split_and_trim_blocks(lines, [*blocks, Block(next_free_line, len(lines))]))


def iter_titled_blocks(lines: Sequence[str]) -> Iterator[tuple[str, int, int]]:
    """Yield the title, first line and last line of each top-level block."""
    for offset, root in _iter_parsed_parts(lines):
        body = find_body_node(root)
        for node in body.named_children if body is not None else ():
            if title := _format_block_title(node):
                yield title, offset + node.start_point[0] + 1, offset + _find_node_last_line(node)


def _iter_parsed_parts(lines: Sequence[str]) -> Iterator[tuple[int, Node]]:
    """Yield each tree with the number of lines above it."""
    if root := parse_hcl("\n".join(lines)):
        yield 0, root
        return
    starts = [index for index, line in enumerate(lines) if not index or _PART_START_PATTERN.match(line)]
    for start, stop in pairwise([*starts, len(lines)]):
        if root := parse_hcl("\n".join(lines[start:stop]), allow_errors=True):
            yield start, root


def _format_block_title(node: Node) -> str:
    if node.type == "block":
        block_type, labels = read_block_type_and_labels(node)
        return " ".join([block_type, ".".join(labels)]).strip()
    name = read_node_text(node.named_children[0]) if node.type == "attribute" else ""
    return name if name in _TITLED_ATTRIBUTES else ""


def _find_node_last_line(node: Node) -> int:
    row, column = node.end_point
    return row + 1 if column or row == node.start_point[0] else row

"""Parses an HCL file into blocks and attributes with line numbers. Expressions stay unevaluated."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

from interlock.core.errors import BadInput
from interlock.core.formats.text_file import decode_text
from interlock.core.hcl.parser import (
    find_body_node,
    iter_descendants,
    parse_hcl,
    read_block_type_and_labels,
    read_node_text,
)

if TYPE_CHECKING:
    from tree_sitter import Node

_LIVE_FILES: WeakValueDictionary[bytes, Block] = WeakValueDictionary()
"""The parsed files that some caller still holds. A text can hold secrets, so it is kept no longer than that."""


@dataclass(frozen=True)
class Attribute:
    """An HCL attribute with its expression and line number."""

    expression: Node
    line: int


@dataclass(frozen=True)
class Block:
    """An HCL block or a whole file, with its attributes by name and its nested blocks."""

    kind: str
    name: str
    line: int
    attributes: Mapping[str, Attribute]
    blocks: tuple[Block, ...]
    node: Node

    def find_nested_blocks(self, kind: str) -> tuple[Block, ...]:
        """Return the directly nested blocks of one kind."""
        return tuple(block for block in self.blocks if block.kind == kind)

    @cached_property
    def function_calls(self) -> list[tuple[str, Node]]:
        """The name and node of every function call in the block."""
        expressions = [attribute.expression for attribute in self.attributes.values()]
        calls = [
            node
            for expression in expressions
            if b"(" in (expression.text or b"")
            for node in iter_descendants(expression)
            if node.type == "function_call"
        ]
        nested_calls = [call for block in self.blocks for call in block.function_calls]
        return [(read_node_text(call.named_children[0]), call) for call in calls] + nested_calls


def parse_hcl_file(raw: bytes, name: str) -> Block | None:
    """Parse an HCL file into one unnamed block. Return None if the file is not text or has a syntax error."""
    if file := _LIVE_FILES.get(raw):
        return file
    try:
        root = parse_hcl(decode_text(raw, name).replace("\r\n", "\n"))
    except BadInput:
        return None
    return None if root is None else _LIVE_FILES.setdefault(raw, _build_block_from_node("", "", 1, root))


def apply_hcl_edits(raw: bytes, name: str, edits: Sequence[tuple[Node, str]]) -> bytes:
    """Return the file with each node in `edits` replaced by its new text.

    The nodes come from `parse_hcl_file`. A shorter replacement is padded with newlines, so that line numbers
    do not change.
    """
    text = decode_text(raw, name)
    lines = text.split("\n")
    for node, replacement in sorted(edits, key=lambda edit: -edit[0].start_byte):
        start = _convert_byte_to_text_offset(node, node.start_byte, lines[: node.start_point[0]])
        end = _convert_byte_to_text_offset(node, node.end_byte, lines[: node.end_point[0]])
        padding = "\n" * (text.count("\n", start, end) - replacement.count("\n"))
        text = f"{text[:start]}{replacement}{padding}{text[end:]}"
    return text.encode()


def _convert_byte_to_text_offset(node: Node, byte_offset: int, lines_before: Sequence[str]) -> int:
    """Convert a byte offset in the syntax tree to a character offset in the text.

    The tree was parsed without carriage returns.
    """
    while node.parent is not None:
        node = node.parent
    preceding_text = (node.text or b"")[: byte_offset - node.start_byte].decode("utf-8", "replace")
    return node.start_byte + len(preceding_text) + sum(line.endswith("\r") for line in lines_before)


def _build_block_from_node(kind: str, name: str, line: int, block_node: Node) -> Block:
    body = find_body_node(block_node)
    attributes: dict[str, Attribute] = {}
    blocks: list[Block] = []
    for node in body.named_children if body is not None else ():
        start_line = node.start_point[0] + 1
        if node.type == "attribute":
            attributes[read_node_text(node.named_children[0])] = Attribute(
                node.named_children[-1], start_line
            )
        elif node.type == "block":
            block_kind, labels = read_block_type_and_labels(node)
            blocks.append(_build_block_from_node(block_kind, ".".join(labels), start_line, node))
    return Block(kind, name, line, attributes, tuple(blocks), block_node)

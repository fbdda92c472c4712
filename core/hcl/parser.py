"""Parses HCL with tree-sitter, which is loaded when the first file is read.

Threat: text that is built to keep the parser busy (a run of line separators takes quadratic time). Mechanism:
if there are many such characters, they become spaces. A large file is parsed only if it is within a size limit
and its braces are balanced. Guarantee: a file takes at most a few seconds.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from tree_sitter import Language, Node, Parser

MAX_PARSE_CHARS, MAX_UNBALANCED_CHARS = 256 * 1024, 32 * 1024
_MAX_KEPT_SPACES = 200
NON_ASCII_SPACE_PATTERN = re.compile(r"[^\S\x00-\x7f]")


def parse_hcl(text: str, *, allow_errors: bool = False) -> Node | None:
    """Parse HCL and return the root node. Return None if the text is too large, or has a syntax error.

    With `allow_errors`, the tree holds what the parser could make of such a text.
    """
    if len(text) > MAX_PARSE_CHARS or (
        len(text) > MAX_UNBALANCED_CHARS and text.count("{") != text.count("}")
    ):
        return None
    plain_text, space_count = NON_ASCII_SPACE_PATTERN.subn(" ", text)
    # Such a space is part of a string's value, so it stays where that is safe.
    for candidate in (text, plain_text) if 0 < space_count <= _MAX_KEPT_SPACES else (plain_text,):
        root = _build_hcl_parser().parse(candidate.encode("utf-8", "replace")).root_node
        if not root.has_error:
            return root
    return root if allow_errors else None


def find_body_node(node: Node) -> Node | None:
    """Return the body node of a file or a block, or None if it is empty."""
    return next((child for child in node.named_children if child.type == "body"), None)


def read_block_type_and_labels(block: Node) -> tuple[str, list[str]]:
    """Return the type of a block, such as `resource`, and its labels."""
    children = block.named_children
    labels = [
        read_node_text(child).strip('"')
        for child in children[1:]
        if child.type in ("string_lit", "identifier")
    ]
    return read_node_text(children[0]), labels


def read_node_text(node: Node) -> str:
    """Return the source text of a node."""
    return (node.text or b"").decode("utf-8", "replace")


def read_code_lines(node: Node) -> list[str]:
    """Return the lines of a node without comments, and with single spaces between words."""
    source = node.text or b""
    if b"#" in source or b"//" in source or b"/*" in source:
        comments = (child for child in iter_descendants(node) if child.type == "comment")
        for comment in sorted(comments, key=lambda child: -child.start_byte):
            start = comment.start_byte - node.start_byte
            end = comment.end_byte - node.start_byte
            source = source[:start] + b"\n" * source.count(b"\n", start, end) + source[end:]
    return [" ".join(line.split()) for line in source.decode("utf-8", "replace").split("\n")]


def iter_descendants(node: Node) -> Iterator[Node]:
    """Yield a node and all named nodes inside it."""
    pending_nodes = [node]
    while pending_nodes:
        node = pending_nodes.pop()
        pending_nodes += node.named_children
        yield node


def _build_hcl_parser() -> Parser:
    """A parser serves one thread at a time, and a new one costs microseconds."""
    import tree_sitter

    return tree_sitter.Parser(_load_hcl_language())


@cache
def _load_hcl_language() -> Language:
    import tree_sitter
    import tree_sitter_hcl

    return tree_sitter.Language(tree_sitter_hcl.language())

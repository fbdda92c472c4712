"""Parses Terraform, OpenTofu and Terragrunt files with tree-sitter into blocks, attributes and references.

A file with a syntax error is marked as not well formed. Its blocks have names and bounds, but no
attributes. Values are text and are never evaluated.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from posixpath import basename
from typing import TYPE_CHECKING

from interlock.core.hcl.expressions import iter_object_entries
from interlock.core.hcl.parser import find_body_node, parse_hcl, read_block_type_and_labels, read_node_text
from interlock.index.code.model import (
    CodeAttribute,
    CodeBlock,
    ParsedFile,
    Ref,
    flatten_and_truncate,
    select_nested_attributes,
)

if TYPE_CHECKING:
    from tree_sitter import Node

MAX_ATTRIBUTE_DEPTH = 6
MAX_EXPRESSION_DEPTH = 40
_REFERENCE_PATTERN = re.compile(
    r"(?<![\w.\"-])(?:(?P<var>var|local)\.(?P<name>[A-Za-z_][\w-]*)"
    r"|(?P<of>module|dependency)\.(?P<module>[A-Za-z_][\w-]*)(?:\[[^\]\n]*\])?(?:\.outputs)?\.(?P<output>[A-Za-z_][\w-]*)"
    r"|(?P<data>data\.)?(?P<type>[a-z][a-z0-9]*_[a-z0-9_]+)\.(?P<resource>[A-Za-z_][\w-]*))"
)
_COMMENT_LINE_PATTERN = re.compile(r"^\s*(?:#|//)")


def parse_hcl_file(path: str, text: str) -> ParsedFile:
    """Parse an HCL file into its blocks and references."""
    lines = text.split("\n")
    tree = parse_hcl(text)
    if tree is None:
        return ParsedFile(
            path,
            "hcl",
            tuple(_iter_blocks_without_attributes(lines)),
            tuple(iter_terraform_references(lines)),
            is_well_formed=False,
        )
    body = find_body_node(tree)
    blocks = tuple(_iter_top_level_blocks(path, body)) if body is not None else ()
    return ParsedFile(path, "hcl", blocks, tuple(iter_terraform_references(lines)))


def iter_terraform_references(lines: Sequence[str]) -> Iterator[Ref]:
    """Yield the references on each line, including those in string templates. Comment lines are skipped."""
    for line_number, line in enumerate(lines, start=1):
        if "." not in line or _COMMENT_LINE_PATTERN.match(line):
            continue
        for match in _REFERENCE_PATTERN.finditer(line):
            yield Ref(*_parse_reference_kind_and_name(match), line_number)


def _parse_reference_kind_and_name(match: re.Match[str]) -> tuple[str, str]:
    if match["var"]:
        return ("variable" if match["var"] == "var" else "local"), match["name"]
    if match["of"]:
        return "output", f"{match['module']}.{match['output']}"
    return "resource", f"{match['data'] or ''}{match['type']}.{match['resource']}"


def _iter_blocks_without_attributes(lines: Sequence[str]) -> Iterator[CodeBlock]:
    from interlock.index.splitting.hcl import iter_titled_blocks

    for title, first_line, last_line in iter_titled_blocks(lines):
        kind, _, name = title.partition(" ")
        yield CodeBlock(kind, name or kind, first_line, last_line)


def _iter_top_level_blocks(path: str, body: Node) -> Iterator[CodeBlock]:
    top_level_attributes: list[CodeAttribute] = []
    for node in body.named_children:
        if node.type == "block":
            kind, labels = read_block_type_and_labels(node)
            block_attributes = tuple(_iter_block_attributes(node, "", 0))
            yield CodeBlock(kind, ".".join(labels) or kind, *_get_node_line_range(node), block_attributes)
        elif node.type == "attribute":
            name, attributes = _parse_attribute_node(node, "", 0)
            if name == "inputs":
                yield CodeBlock(
                    name, name, *_get_node_line_range(node), select_nested_attributes(attributes, name)
                )
            else:
                top_level_attributes += attributes
    if top_level_attributes:
        yield CodeBlock(
            "settings",
            basename(path),
            top_level_attributes[0].line,
            max(attribute.line for attribute in top_level_attributes),
            tuple(top_level_attributes),
        )


def _iter_block_attributes(block: Node, prefix: str, depth: int) -> Iterator[CodeAttribute]:
    body = find_body_node(block)
    for node in body.named_children if body is not None else ():
        if node.type == "attribute":
            yield from _parse_attribute_node(node, prefix, depth)[1]
        elif node.type == "block" and depth < MAX_ATTRIBUTE_DEPTH:
            kind, labels = read_block_type_and_labels(node)
            yield from _iter_block_attributes(node, prefix + ".".join([kind, *labels]) + ".", depth + 1)


def _parse_attribute_node(node: Node, prefix: str, depth: int) -> tuple[str, list[CodeAttribute]]:
    name, expression = node.named_children[0], node.named_children[-1]
    key = read_node_text(name)
    return key, _flatten_expression_into_attributes(prefix + key, expression, node.start_point[0] + 1, depth)


def _flatten_expression_into_attributes(
    path: str, expression: Node, line: int, depth: int
) -> list[CodeAttribute]:
    expression_text = read_node_text(expression)
    attributes = [CodeAttribute(path, _unquote_string_literal(expression_text), line)]
    if "{" in expression_text and "=" in expression_text and depth < MAX_ATTRIBUTE_DEPTH:
        for object_node in _iter_object_literals(expression):
            for key, member, member_line in iter_object_entries(object_node):
                attributes += _flatten_expression_into_attributes(
                    f"{path}.{key}", member, member_line, depth + 1
                )
    return attributes


def _iter_object_literals(node: Node, depth: int = 0) -> Iterator[Node]:
    """Yield the outermost object literals in an expression, including those in function arguments.

    String templates, heredocs and nodes deeper than `MAX_EXPRESSION_DEPTH` are not searched.
    """
    if depth > MAX_EXPRESSION_DEPTH:
        return
    for child in node.named_children:
        if child.type == "object":
            yield child
        elif child.named_child_count and child.type not in (
            "quoted_template",
            "heredoc_template",
            "get_attr",
        ):
            yield from _iter_object_literals(child, depth + 1)


def _unquote_string_literal(expression_text: str) -> str:
    """Return a string literal without its quotes, or any other expression as written.

    A string with quotes inside it stays as written too. The result is one line, truncated if it is long.
    """
    if expression_text.startswith('"') and expression_text.endswith('"') and expression_text.count('"') == 2:
        return flatten_and_truncate(expression_text[1:-1])
    return flatten_and_truncate(expression_text)


def _get_node_line_range(node: Node) -> tuple[int, int]:
    return node.start_point[0] + 1, node.end_point[0] + 1

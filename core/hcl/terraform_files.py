"""Parses Terraform's code and variable files. JSON is rewritten as HCL, so both give the same kind of block."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput
from interlock.core.formats.text_file import SAVE_AS_UTF8_HINT, decode_text, detect_encoding
from interlock.core.hcl.blocks import Attribute, Block, parse_hcl_file
from interlock.core.hcl.expressions import (
    evaluate_literal,
    iter_object_entries,
    list_element_nodes,
    unwrap_expression,
)
from interlock.core.hcl.parser import MAX_PARSE_CHARS, NON_ASCII_SPACE_PATTERN, parse_hcl

if TYPE_CHECKING:
    from tree_sitter import Node

_JSON_TOKEN_PATTERN = re.compile(r'"(?:[^"\\]|\\.)*"|([0-9]+)(\.[0-9]+)?([eE][-+]?[0-9]+)?')
_UNPRINTABLE_PATTERN = re.compile(r"[\x00-\x1f]|[^\S ]")


def format_hcl_string(text: str, *, is_template: bool = False) -> str:
    """Quote a text. Unless it is a template, `${` and `%{` in it are escaped."""
    text = text.replace("\\", "\\\\").replace('"', '\\"')
    if not is_template:
        text = text.replace("${", "$${").replace("%{", "%%{")
    return '"' + _UNPRINTABLE_PATTERN.sub(lambda match: f"\\u{ord(match[0]):04x}", text) + '"'


def parse_expression(text: str) -> Node | None:
    """Parse one expression. Return None if it is invalid."""
    file = parse_hcl_file(f"value = {text}\n".encode(errors="replace"), "")
    return file.attributes["value"].expression if file else None


def parse_code_file(path: str, content: bytes) -> Block:
    """Parse a code file; of a JSON file, only variables, locals and module calls. Raises BadInput."""
    if not path.endswith(".json"):
        file = parse_hcl_file(content if content.strip() else b"#\n", path)
        if file is None:
            raise BadInput(f"{path} is not valid HCL")
        return file
    file = _parse_json_object(path, content, has_templates=True)
    literal_file = _parse_json_object(path, content, has_templates=False)
    blocks = list(_iter_json_blocks(file, "locals", "locals", ""))
    for kind, parent in (("variable", literal_file), ("module", file)):
        for group in _iter_json_blocks(parent, kind, kind, ""):
            blocks += [
                block for name in group.attributes for block in _iter_json_blocks(group, name, kind, name)
            ]
    return replace(file, blocks=tuple(blocks))


def parse_variable_file(path: str, content: bytes) -> Block:
    """Parse a variable file. Raises BadInput with the cause if Terraform refuses it."""
    if not detect_encoding(content).startswith("utf-8"):
        raise BadInput(
            f"{path} is saved as UTF-16 or UTF-32, and Terraform reads only UTF-8", hint=SAVE_AS_UTF8_HINT
        )
    if len(content) > MAX_PARSE_CHARS:
        raise BadInput(f"{path} is too large: more than {MAX_PARSE_CHARS:,} bytes")
    if path.endswith(".json"):
        return _parse_json_object(path, content, has_templates=False)
    text = decode_text(content, path)
    file = parse_code_file(path, content)
    # A backtick, like such a space, is valid only in strings and comments.
    marked_text, space_count = NON_ASCII_SPACE_PATTERN.subn("`", text)
    if space_count and parse_hcl(marked_text) is None:
        raise BadInput(
            f"{path} has a no-break space or another Unicode space outside a string, which Terraform refuses"
        )
    return file


def _parse_json_object(path: str, content: bytes, *, has_templates: bool) -> Block:
    def rewrite_token(match: re.Match[str]) -> str:
        digits, fraction, exponent = match.groups()
        if digits:  # the grammar takes an exponent only after a fraction
            return f"{digits}.0{exponent}" if exponent and not fraction else match[0]
        return format_hcl_string(json.loads(match[0]), is_template=has_templates)

    text = decode_text(content, path)
    try:
        json.loads(text)
    except ValueError, RecursionError:
        raise BadInput(f"{path} is not valid JSON") from None
    node = parse_expression(_JSON_TOKEN_PATTERN.sub(rewrite_token, text))
    if node is None or unwrap_expression(node).type != "object":
        raise BadInput(f"{path} cannot be read as a JSON object")
    return _build_object_block("", "", node)


def _iter_json_blocks(parent: Block, key: str, kind: str, name: str) -> Iterator[Block]:
    """Yield the blocks under a key, which holds an object or a list of objects."""
    if attribute := parent.attributes.get(key):
        node = unwrap_expression(attribute.expression)
        yield from (_build_object_block(kind, name, body) for body in list_element_nodes(node) or [node])


def _build_object_block(kind: str, name: str, node: Node) -> Block:
    entries = iter_object_entries(unwrap_expression(node))
    attributes = {key: Attribute(expression, line) for key, expression, line in entries}
    if kind == "variable" and (declared_type := attributes.get("type")):
        type_node = parse_expression(str(evaluate_literal(declared_type.expression)))
        attributes["type"] = replace(declared_type, expression=type_node or declared_type.expression)
    return Block(kind, name, node.start_point[0] + 1, attributes, (), node)

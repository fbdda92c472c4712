"""Hides the values that Terraform code marks as sensitive, in the files of a change.

Threat: a value under an ordinary name passes the redactor, because its mark stands in another file.
Mechanism: the code of both sides gives the names of the sensitive variables, and of the variables and locals that
are handed to them. Their literals are hidden in every folder, because a variable file can lie anywhere.
A reference inside a string is not followed.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import suppress
from functools import cached_property
from typing import TYPE_CHECKING

from interlock.core.drafts.preview import Difference
from interlock.core.formats.file_tree import Files
from interlock.core.formats.json_view import iter_keyed_mappings
from interlock.core.hcl.blocks import Block, apply_hcl_edits, parse_hcl_file
from interlock.core.hcl.module_files import JSON_CODE_SUFFIXES
from interlock.core.hcl.parser import iter_descendants, read_node_text
from interlock.tools.drafts.preview.differences import get_block_address
from interlock.tools.drafts.preview.hidden_fields import HIDDEN_VALUE
from interlock.tools.drafts.preview.list_shifts import remove_entry_mark
from interlock.tools.drafts.preview.secret_fields import SecretFields
from interlock.tools.drafts.preview.units import get_top_key
from interlock.tools.rendering.terraform.named_files import HCL_SUFFIXES
from interlock.tools.rendering.terraform.syntax import read_literal

if TYPE_CHECKING:
    from tree_sitter import Node

_JSON_SUFFIXES = (".tfvars.json", *JSON_CODE_SUFFIXES)
_MARKS = ("sensitive", "ephemeral")
_LITERAL_TYPES = ("string_lit", "quoted_template", "heredoc_template", "numeric_lit")
_HIDDEN_LITERAL = f'"{HIDDEN_VALUE}"'
_REFERENCE_PATTERN = re.compile(r"(?:var|local)\.[\w-]+")
_JSON_KEY_PATTERN = re.compile(r'"([\w-]+)"\s*:\s*')


class SensitiveValues:
    """What the unredacted files before and after a change mark as sensitive."""

    def __init__(self, before: Files, after: Files) -> None:
        self._sides = (before, after)

    def hide_values(self, path: str, content: bytes) -> bytes | None:
        """Keep the line numbers. Return None for a file that may hold such a value and cannot be parsed."""
        if not path.endswith((*HCL_SUFFIXES, *_JSON_SUFFIXES)):
            return content
        if not _may_hold_values(content, self._names):
            return content
        if path.endswith(_JSON_SUFFIXES):
            return _hide_json_values(content, self._names)
        file = parse_hcl_file(content, path)
        if file is None:
            return None
        expressions = _iter_sensitive_expressions(file, self._names)
        literals = {node for expression in expressions for node in _iter_literals(expression)}
        return apply_hcl_edits(content, path, [(node, _HIDDEN_LITERAL) for node in literals])

    def has_field(self, subject: str, key: str) -> bool:
        """Return whether an evaluated variable, local or argument of a module call is sensitive."""
        address = get_block_address(subject)
        kind = "var" if address.startswith("module.") else address
        return kind in ("var", "local") and f"{kind}.{get_top_key(key)}" in self._names

    def hide_difference(self, difference: Difference) -> Difference:
        if not self.has_field(difference.subject, difference.key):
            return difference
        field = (difference.subject, remove_entry_mark(difference.key.partition(" (line ")[0]))
        return SecretFields(fields=frozenset([field])).hide_values(difference)

    @cached_property
    def _names(self) -> set[str]:
        """Names such as `var.master` and `local.phrase`."""
        code_suffixes = (*HCL_SUFFIXES, *JSON_CODE_SUFFIXES)
        unread_files = {
            (path, files[path]) for files in self._sides for path in files if path.endswith(code_suffixes)
        }
        names: set[str] = set()
        parsed_files: list[Block] = []
        while True:
            known_count = len(names)
            relevant_files = {entry for entry in unread_files if _may_hold_values(entry[1], names)}
            unread_files -= relevant_files
            for path, content in relevant_files:
                if path.endswith(JSON_CODE_SUFFIXES):
                    names.update(_list_json_marked_names(content))
                elif file := parse_hcl_file(content, path):
                    parsed_files.append(file)
                    names.update(_iter_marked_names(file))
            for file in parsed_files:
                for expression in list(_iter_sensitive_expressions(file, names)):
                    names.update(_iter_references(expression))
            if len(names) == known_count:
                return names


def _may_hold_values(content: bytes, names: set[str]) -> bool:
    words = (*_MARKS, *(name.partition(".")[2] for name in names))
    return any(word.encode() in content for word in words)


def _iter_marked_names(file: Block) -> Iterator[str]:
    for block in file.find_nested_blocks("variable"):
        if any(
            read_literal(block.attributes[mark].expression) for mark in _MARKS if mark in block.attributes
        ):
            yield f"var.{block.name}"


def _list_json_marked_names(content: bytes) -> list[str]:
    with suppress(ValueError, RecursionError):
        mappings = iter_keyed_mappings(json.loads(content))
        return [f"var.{name}" for name, fields in mappings if any(map(fields.get_value, _MARKS))]
    return []


def _iter_sensitive_expressions(file: Block, names: set[str]) -> Iterator[Node]:
    for name, expression in _iter_assignments(file):
        if name in names:
            yield expression
    yield from (call for function, call in file.function_calls if function == "sensitive")


def _iter_assignments(file: Block) -> Iterator[tuple[str, Node]]:
    """Yield what a variable file, a module call, a default, a local or Terragrunt's `inputs` gives to a name."""
    for block in (file, *file.find_nested_blocks("module")):
        yield from ((f"var.{name}", entry.expression) for name, entry in block.attributes.items())
    for block in file.find_nested_blocks("locals"):
        yield from ((f"local.{name}", entry.expression) for name, entry in block.attributes.items())
    for block in file.find_nested_blocks("variable"):
        if default := block.attributes.get("default"):
            yield f"var.{block.name}", default.expression
    if inputs := file.attributes.get("inputs"):
        for node in iter_descendants(inputs.expression):
            if node.type == "object_elem":
                name = read_node_text(node.named_children[0]).strip('"')
                yield f"var.{name}", node.named_children[-1]


def _iter_literals(expression: Node) -> Iterator[Node]:
    return (node for node in _iter_code_nodes(expression) if node.type in _LITERAL_TYPES)


def _iter_references(expression: Node) -> Iterator[str]:
    for node in _iter_code_nodes(expression):
        if node.type == "variable_expr" and node.next_named_sibling:
            reference = read_node_text(node) + read_node_text(node.next_named_sibling)
            if _REFERENCE_PATTERN.fullmatch(reference):
                yield reference


def _iter_code_nodes(expression: Node) -> Iterator[Node]:
    """Yield the nodes of an expression, without those inside its literals."""
    pending_nodes = [expression]
    while pending_nodes:
        node = pending_nodes.pop()
        yield node
        if node.type not in _LITERAL_TYPES:
            pending_nodes += node.named_children


def _hide_json_values(content: bytes, names: set[str]) -> bytes | None:
    keys = {name.partition(".")[2] for name in names}
    text = content.decode(errors="replace")
    parts = []
    position = 0
    for match in _JSON_KEY_PATTERN.finditer(text):
        if match[1] not in keys or match.start() < position:
            continue
        try:
            _, end = json.JSONDecoder().raw_decode(text, match.end())
        except (ValueError, RecursionError):
            return None
        padding = "\n" * text.count("\n", match.end(), end)
        parts += [text[position : match.end()], _HIDDEN_LITERAL, padding]
        position = end
    return "".join([*parts, text[position:]]).encode()

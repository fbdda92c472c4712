"""Finds and hides the values that Terraform code marks as sensitive.

Threat: a value under an ordinary name passes the redactor, because its mark stands in another file.
Mechanism: the code gives the names of the sensitive variables, and of the variables and locals that are handed
to them, to a password or to a write-only argument. Their literals are hidden in every folder, because a variable
file can lie anywhere.
A reference inside a string is not followed. A store can also hold a region or a name, so of a variable that is
only stored as a secret, just a value that looks like a password is hidden.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from posixpath import dirname
from typing import TYPE_CHECKING

from interlock.core.formats.file_tree import Files
from interlock.core.formats.json_view import iter_keyed_mappings
from interlock.core.hcl.blocks import Block, apply_hcl_edits, parse_hcl_file
from interlock.core.hcl.expressions import convert_to_json, evaluate_literal
from interlock.core.hcl.module_files import CODE_FILE_SUFFIXES, JSON_CODE_SUFFIXES, VARIABLE_FILE_SUFFIXES
from interlock.core.hcl.parser import iter_descendants, read_node_text
from interlock.core.redaction.guards import is_password_looking
from interlock.core.redaction.names import (
    WRITE_ONLY_SUFFIX,
    SecretLikelihood,
    is_password_label,
    rate_secret_likelihood,
)
from interlock.core.redaction.terraform_code import is_secret_argument

if TYPE_CHECKING:
    from tree_sitter import Node

TERRAFORM_SUFFIXES = (*CODE_FILE_SUFFIXES, *VARIABLE_FILE_SUFFIXES, ".hcl")
_MARKS = ("sensitive", "ephemeral")
_ARGUMENT_HINTS = (b"_wo ", b"password", b"_secret")
_STORED_PREFIX = "stored "
_LITERAL_TYPES = ("string_lit", "quoted_template", "heredoc_template", "numeric_lit")
_REFERENCE_PATTERN = re.compile(r"(?:var|local)\.[\w-]+")
_JSON_KEY_PATTERN = re.compile(r'"([\w-]+)"\s*:\s*')
_REDACTED_LITERAL_PATTERN = re.compile(r'"<secret:[a-z0-9-]+#\d+>"')


class SensitiveNames:
    """Collects names such as `var.master` and `local.phrase`.

    A variable or local counts if it is handed on whole. With `follows_parts`, any in the expression does.
    """

    def __init__(self, names: Iterable[str] = (), *, follows_parts: bool = False) -> None:
        self.names = set(names)
        self.declarations: set[tuple[str, str]] = set()
        """The folder and the name of each mark in the added files."""
        self.argument_names: set[str] = set()
        """The names that a resource takes as a password or a write-only argument."""
        self._follows_parts = follows_parts
        self._unread_files: set[tuple[str, bytes]] = set()
        self._parsed_files: list[Block] = []

    def add_files(self, files: Files) -> None:
        paths = (path for path in files if path.endswith(TERRAFORM_SUFFIXES))
        self._unread_files.update((path, files[path]) for path in paths)
        known_count = -1
        while known_count < len(self.names):
            known_count = len(self.names)
            self._read_relevant_files()
            for file in self._parsed_files:
                self.names.update(list(_iter_handed_stored_names(file, self.names)))
                for expression in list(_iter_sensitive_expressions(file, self.names)):
                    if self._follows_parts or _REFERENCE_PATTERN.fullmatch(read_node_text(expression)):
                        self.names.update(_iter_references(expression))

    def _read_relevant_files(self) -> None:
        relevant_files = {
            entry
            for entry in self._unread_files
            if _may_hold_values(entry[1], self.names) or any(hint in entry[1] for hint in _ARGUMENT_HINTS)
        }
        self._unread_files -= relevant_files
        for path, content in relevant_files:
            marked_names = []
            if path.endswith(JSON_CODE_SUFFIXES):
                marked_names = _list_json_marked_names(content)
            elif file := parse_hcl_file(content, path):
                self._parsed_files.append(file)
                marked_names = list(_iter_marked_names(file))
                self._add_argument_names(file)
            self.names.update(marked_names)
            self.declarations.update((dirname(path), name) for name in marked_names)

    def _add_argument_names(self, file: Block) -> None:
        for block in file.find_nested_blocks("resource"):
            for argument, entry in block.attributes.items():
                name = read_node_text(entry.expression)
                if (
                    not _REFERENCE_PATTERN.fullmatch(name)
                    or rate_secret_likelihood(name) is SecretLikelihood.SURE
                ):
                    continue  # the redactor knows such a name by itself
                if argument.endswith(WRITE_ONLY_SUFFIX) or is_password_label(argument):
                    self.argument_names.add(name)
                elif is_secret_argument(block.name.partition(".")[0], argument):
                    self.names.add(_STORED_PREFIX + name)
        self.names |= self.argument_names

    def collect_values(self) -> set[str]:
        """Return the strings that the added files give to these names."""
        expressions = (
            node for file in self._parsed_files for node in _iter_sensitive_expressions(file, self.names)
        )
        literals = (read_node_text(node) for expression in expressions for node in _iter_literals(expression))
        return {literal[1:-1] for literal in literals if literal.startswith('"')}


def hide_sensitive_values(
    path: str, content: bytes, names: set[str], build_marker: Callable[[str], str]
) -> bytes | None:
    """Keep the line numbers. Return None for a file that may hold such a value and cannot be parsed."""
    if not path.endswith(TERRAFORM_SUFFIXES) or not _may_hold_values(content, names):
        return content
    if path.endswith(".json"):
        return _hide_json_values(content, names, build_marker)
    file = parse_hcl_file(content, path)
    if file is None:
        return None
    expressions = _iter_sensitive_expressions(file, names)
    literals = {node for expression in expressions for node in _iter_literals(expression)}
    texts = {node: read_node_text(node) for node in sorted(literals, key=lambda node: node.start_byte)}
    edits = [
        (node, json.dumps(build_marker(text.strip('"'))))
        for node, text in texts.items()
        if not _REDACTED_LITERAL_PATTERN.fullmatch(text)
    ]
    return apply_hcl_edits(content, path, edits)


def _may_hold_values(content: bytes, names: set[str]) -> bool:
    words = (*_MARKS, *(name.partition(".")[2] for name in names))
    return any(word.encode() in content for word in words)


def _iter_marked_names(file: Block) -> Iterator[str]:
    for block in file.find_nested_blocks("variable"):
        flags = (block.attributes[mark].expression for mark in _MARKS if mark in block.attributes)
        if any(convert_to_json(evaluate_literal(flag), lambda _: True) for flag in flags):
            yield f"var.{block.name}"
    for name, expression in _iter_assignments(file):
        if read_node_text(expression).startswith("sensitive(") and name.startswith("local."):
            yield name


def _iter_handed_stored_names(file: Block, names: set[str]) -> Iterator[str]:
    for name, expression in _iter_assignments(file):
        if _STORED_PREFIX + name in names and _REFERENCE_PATTERN.fullmatch(read_node_text(expression)):
            yield _STORED_PREFIX + read_node_text(expression)


def _list_json_marked_names(content: bytes) -> list[str]:
    with suppress(ValueError, RecursionError):
        mappings = iter_keyed_mappings(json.loads(content))
        return [f"var.{name}" for name, fields in mappings if any(map(fields.get_value, _MARKS))]
    return []


def _iter_sensitive_expressions(file: Block, names: set[str]) -> Iterator[Node]:
    for name, expression in _iter_assignments(file):
        if name in names:
            yield expression
        elif _STORED_PREFIX + name in names:
            yield from (
                node
                for node in _iter_literals(expression)
                if is_password_looking(read_node_text(node).strip('"'))
            )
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
    """Yield the literals, but not a key that only picks a value, as in `secret.data["login"]`."""
    nodes = _iter_code_nodes(expression, leaf_types=(*_LITERAL_TYPES, "index"))
    return (node for node in nodes if node.type in _LITERAL_TYPES)


def _iter_references(expression: Node) -> Iterator[str]:
    for node in _iter_code_nodes(expression, leaf_types=_LITERAL_TYPES):
        if node.type == "variable_expr" and node.next_named_sibling:
            reference = read_node_text(node) + read_node_text(node.next_named_sibling)
            if _REFERENCE_PATTERN.fullmatch(reference):
                yield reference


def _iter_code_nodes(expression: Node, leaf_types: tuple[str, ...]) -> Iterator[Node]:
    """Yield the nodes of an expression, without those inside a node of `leaf_types`."""
    pending_nodes = [expression]
    while pending_nodes:
        node = pending_nodes.pop()
        yield node
        if node.type not in leaf_types:
            pending_nodes += node.named_children


def _hide_json_values(content: bytes, names: set[str], build_marker: Callable[[str], str]) -> bytes | None:
    keys = {name.partition(".")[2] for name in names if not name.startswith(_STORED_PREFIX)}
    text = content.decode(errors="replace")
    parts = []
    position = 0
    for match in _JSON_KEY_PATTERN.finditer(text):
        if match[1] not in keys or match.start() < position:
            continue
        try:
            value, end = json.JSONDecoder().raw_decode(text, match.end())
        except (ValueError, RecursionError):
            return None
        is_declaration = isinstance(value, dict) and any(value.get(mark) is True for mark in _MARKS)
        # Code must stay valid, because it is evaluated.
        replacement = hidden_literal = json.dumps(build_marker(str(value)))
        if is_declaration:
            default = f', "default": {hidden_literal}' if "default" in value else ""
            replacement = f'{{"sensitive": true{default}}}'
        padding = "\n" * text.count("\n", match.end(), end)
        parts += [text[position : match.end()], replacement, padding]
        position = end
    return "".join([*parts, text[position:]]).encode()

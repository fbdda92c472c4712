"""Finds and hides the values that Terraform code marks as sensitive.

Threat: a value under an ordinary name passes the redactor, because its mark stands in another file.
Mechanism: the code gives the names of the sensitive variables, and of the variables and locals that are handed
to them. Their literals are hidden in every folder, because a variable file can lie anywhere. A variable or local that
is a resource's password or stored secret is hidden only where it can set that module.
A reference inside a string is not followed.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import product
from posixpath import dirname, join, normpath
from typing import TYPE_CHECKING

from interlock.core.formats.file_tree import Files
from interlock.core.formats.json_view import iter_keyed_mappings
from interlock.core.hcl.blocks import Block, apply_hcl_edits, parse_hcl_file
from interlock.core.hcl.expressions import convert_to_json, evaluate_literal
from interlock.core.hcl.module_files import CODE_FILE_SUFFIXES, JSON_CODE_SUFFIXES, VARIABLE_FILE_SUFFIXES
from interlock.core.hcl.parser import iter_descendants, read_node_text
from interlock.core.redaction.names import SecretLikelihood, is_password_label, rate_secret_likelihood
from interlock.core.redaction.terraform_code import SECRET_FLAG_PATTERN, is_secret_argument, is_secret_block

if TYPE_CHECKING:
    from tree_sitter import Node

TERRAFORM_SUFFIXES = (*CODE_FILE_SUFFIXES, *VARIABLE_FILE_SUFFIXES, ".hcl")
_MARKS = ("sensitive", "ephemeral")
_ARGUMENT_HINTS = (b"_wo", b"password", b"secret", b"encrypted", b"masked", b"SecureString")
EVERY_MODULE = "*"
_UNKNOWN_MODULE = "?"
_LITERAL_TYPES = ("string_lit", "quoted_template", "heredoc_template", "numeric_lit")
_REFERENCE_PATTERN = re.compile(r"(?:var|local)\.[\w-]+")
_ENTRY_PATTERN = re.compile(r'(?<![\w-])([\w-]++)"? *+[=:] *+((?:var|local)\.[\w-]++) *+[,}\n]')
_JSON_KEY_PATTERN = re.compile(r'"([\w-]+)"\s*:\s*')
_REDACTED_LITERAL_PATTERN = re.compile(r'"<secret:[a-z0-9-]+#\d+>"')


@dataclass
class Marks:
    """Names such as `var.master` and `local.phrase`, each after the folder of its module or `EVERY_MODULE`."""

    names: set[tuple[str, str]] = field(default_factory=set)
    declared_names: set[tuple[str, str]] = field(default_factory=set)
    """The variables of the read modules, sensitive or not."""

    def has_name(self, module: str, name: str, folder: str) -> bool:
        """A variable file sets the variable that its own folder declares, or else that of any module."""
        if module == _UNKNOWN_MODULE:
            if (folder, name) not in self.declared_names:
                return any(name == other_name for _, other_name in self.names)
            module = folder
        return (module, name) in self.names or (EVERY_MODULE, name) in self.names

    def list_facts(self) -> list[tuple[str, str]]:
        """Return all that decides which values are hidden."""
        names = {name for _, name in self.names}
        return [
            *sorted(self.names),
            ("", ""),
            *sorted(entry for entry in self.declared_names if entry[1] in names),
        ]


class SensitiveNames(Marks):
    """Collects the marks of files.

    A variable or local counts if it is handed on whole. With `follows_parts`, any in a sensitive expression does.
    """

    def __init__(self, marks: Marks | None = None, *, follows_parts: bool = False) -> None:
        marks = marks or Marks()
        super().__init__(set(marks.names), set(marks.declared_names))
        self._follows_parts = follows_parts
        self._unread_files: set[tuple[str, bytes]] = set()
        self._parsed_files: list[tuple[str, Block]] = []

    def add_files(self, files: Files) -> None:
        paths = (path for path in files if path.endswith(TERRAFORM_SUFFIXES))
        self._unread_files.update((path, files[path]) for path in paths)
        known_count = -1
        while known_count < len(self.names):
            known_count = len(self.names)
            self._read_relevant_files()
            for path, file in self._parsed_files:
                for expression, is_marked in list(_iter_sensitive_expressions(path, file, self)):
                    modules = (dirname(path), EVERY_MODULE) if is_marked else (dirname(path),)
                    is_whole = _REFERENCE_PATTERN.fullmatch(read_node_text(expression))
                    if is_whole or (is_marked and self._follows_parts):
                        self.names.update(product(modules, _iter_references(expression)))
                    elif not is_marked:
                        parts = filter(_REFERENCE_PATTERN.fullmatch, _iter_whole_parts(expression))
                        self.names.update(product(modules, parts))

    def _read_relevant_files(self) -> None:
        relevant_files = {
            entry
            for entry in self._unread_files
            if _may_hold_values(entry[1], self) or any(hint in entry[1] for hint in _ARGUMENT_HINTS)
        }
        self._unread_files -= relevant_files
        for path, content in relevant_files:
            folder = dirname(path)
            if path.endswith(JSON_CODE_SUFFIXES):
                self.names.update(product((folder, EVERY_MODULE), _list_json_marked_names(content)))
            elif file := parse_hcl_file(content, path):
                self._parsed_files.append((path, file))
                self.names.update(product((folder, EVERY_MODULE), _iter_marked_names(file)))
                for block in (*file.find_nested_blocks("resource"), *file.find_nested_blocks("module")):
                    self.names.update((folder, name) for name in _iter_argument_names(block))
                variables = file.find_nested_blocks("variable")
                self.declared_names.update((folder, f"var.{block.name}") for block in variables)

    def collect_values(self) -> set[str]:
        """Return the strings that the added files give to these names."""
        nodes = (
            node for path, file in self._parsed_files for node in _iter_sensitive_literals(path, file, self)
        )
        return {literal[1:-1] for literal in map(read_node_text, nodes) if literal.startswith('"')}

    def iter_named_values(self) -> Iterator[tuple[str, str]]:
        """Yield each string and heredoc that is assigned to one of these names, after that name."""
        for path, file in self._parsed_files:
            for module, name, expression in _iter_assignments(path, file):
                if not self.has_name(module, name, dirname(path)):
                    continue
                for literal in map(read_node_text, _iter_literals(expression)):
                    if literal.startswith("<<"):
                        yield name, literal.partition("\n")[2].rpartition("\n")[0]
                    else:
                        yield name, literal.strip('"')


def hide_sensitive_values(
    path: str, content: bytes, marks: Marks, build_marker: Callable[[str], str]
) -> bytes | None:
    """Keep the line numbers. Return None for a file that may hold such a value and cannot be parsed."""
    if not path.endswith(TERRAFORM_SUFFIXES) or not _may_hold_values(content, marks):
        return content
    if path.endswith(".json"):
        names = {name for _, name in marks.names if marks.has_name(_UNKNOWN_MODULE, name, dirname(path))}
        return _hide_json_values(content, names, build_marker)
    file = parse_hcl_file(content, path)
    if file is None:
        return None
    literals = set(_iter_sensitive_literals(path, file, marks))
    texts = {node: read_node_text(node) for node in sorted(literals, key=lambda node: node.start_byte)}
    edits = [
        (node, json.dumps(build_marker(text.strip('"'))))
        for node, text in texts.items()
        if not _REDACTED_LITERAL_PATTERN.fullmatch(text)
    ]
    return apply_hcl_edits(content, path, edits)


def _may_hold_values(content: bytes, marks: Marks) -> bool:
    words = {*_MARKS, *(name.partition(".")[2] for _, name in marks.names)}
    return any(word.encode() in content for word in words)


def _iter_marked_names(file: Block) -> Iterator[str]:
    for block in file.find_nested_blocks("variable"):
        flags = (block.attributes[mark].expression for mark in _MARKS if mark in block.attributes)
        if any(convert_to_json(evaluate_literal(flag), lambda _: True) for flag in flags):
            yield f"var.{block.name}"
    for _, name, expression in _iter_assignments("", file):
        if read_node_text(expression).startswith("sensitive(") and name.startswith("local."):
            yield name


def _iter_argument_names(block: Block, parent: Block | None = None) -> Iterator[str]:
    """Yield the variables and locals that a block takes whole as a password or as the content of a secret."""
    settings = (f"{key} = {read_node_text(entry.expression)}" for key, entry in block.attributes.items())
    loop = parent if parent and parent.kind == "dynamic" else block
    kind, iterator = (block.kind, "each") if loop is block else (loop.name, loop.name)
    is_flagged = is_secret_block(kind) or any(map(SECRET_FLAG_PATTERN.fullmatch, settings))
    resource_type = block.name.partition(".")[0] if block.kind == "resource" else ""
    for argument, entry in block.attributes.items():
        text = read_node_text(entry.expression)
        names = [name for key, name in _ENTRY_PATTERN.findall(text) if is_password_label(key)]
        is_content = is_secret_argument(resource_type, argument) or (is_flagged and argument == "value")
        if is_content or is_password_label(argument):
            parts = [part.removesuffix(f"[{iterator}.key]") for part in _iter_whole_parts(entry.expression)]
            if f"{iterator}.value" in parts and (collection := loop.attributes.get("for_each")):
                yield from filter(_REFERENCE_PATTERN.fullmatch, _iter_whole_parts(collection.expression))
            names += filter(_REFERENCE_PATTERN.fullmatch, parts)
        # The redactor knows the others by their names.
        yield from (name for name in names if rate_secret_likelihood(name) is not SecretLikelihood.SURE)
    for nested_block in block.blocks:
        yield from _iter_argument_names(nested_block, block)


def _iter_whole_parts(expression: Node) -> Iterator[str]:
    """Yield the text of each part that an expression hands on whole.

    These are a collection's values, a condition's results, and the arguments of `merge` or of a function that takes
    only one. An object that is encoded into one text also holds settings, and a file's name is no secret.
    """
    pending_nodes = [expression]
    while pending_nodes:
        node = pending_nodes.pop()
        children = [child for child in node.named_children if child.type != "comment"]
        if node.type == "function_call":
            function = read_node_text(children[0])
            arguments = children[-1].named_children
            is_document = function.endswith("encode") and "{" in read_node_text(node)
            if function == "merge" or (
                len(arguments) == 1 and not is_document and not function.startswith("file")
            ):
                pending_nodes += arguments
        elif node.type in ("object_elem", "conditional"):
            pending_nodes += children[1:]
        elif node.type in ("collection_value", "object", "tuple"):
            pending_nodes += children
        elif node.type == "expression":
            yield read_node_text(node)
            pending_nodes += children if len(children) == 1 else ()


def _list_json_marked_names(content: bytes) -> list[str]:
    with suppress(ValueError, RecursionError):
        mappings = iter_keyed_mappings(json.loads(content))
        return [f"var.{name}" for name, fields in mappings if any(map(fields.get_value, _MARKS))]
    return []


def _iter_sensitive_literals(path: str, file: Block, marks: Marks) -> Iterator[Node]:
    """The keys of a map that is only stored name its secrets, so they stay."""
    for expression, is_marked in _iter_sensitive_expressions(path, file, marks):
        entries = (node for node in iter_descendants(expression) if node.type == "object_elem")
        key_starts = set() if is_marked else {entry.start_byte for entry in entries}
        yield from (node for node in _iter_literals(expression) if node.start_byte not in key_starts)


def _iter_sensitive_expressions(path: str, file: Block, marks: Marks) -> Iterator[tuple[Node, bool]]:
    """Yield each expression, and whether it is marked as `sensitive`."""
    for module, name, expression in _iter_assignments(path, file):
        if marks.has_name(module, name, dirname(path)):
            yield expression, (EVERY_MODULE, name) in marks.names
    yield from ((call, True) for function, call in file.function_calls if function == "sensitive")


def _iter_assignments(path: str, file: Block) -> Iterator[tuple[str, str, Node]]:
    """Yield what a variable file, a module call, a default, a local or Terragrunt's `inputs` gives to a module's name."""
    folder = dirname(path)
    yield from ((_UNKNOWN_MODULE, f"var.{name}", entry.expression) for name, entry in file.attributes.items())
    for block in file.find_nested_blocks("module"):
        module = _find_called_folder(folder, block)
        yield from ((module, f"var.{name}", entry.expression) for name, entry in block.attributes.items())
    for block in file.find_nested_blocks("locals"):
        yield from ((folder, f"local.{name}", entry.expression) for name, entry in block.attributes.items())
    for block in file.find_nested_blocks("variable"):
        if default := block.attributes.get("default"):
            yield folder, f"var.{block.name}", default.expression
    if inputs := file.attributes.get("inputs"):
        for node in iter_descendants(inputs.expression):
            if node.type == "object_elem":
                name = read_node_text(node.named_children[0]).strip('"')
                yield _UNKNOWN_MODULE, f"var.{name}", node.named_children[-1]


def _find_called_folder(folder: str, call: Block) -> str:
    """An address such as `git::https://host/repository//modules/db` can lead back to this repository."""
    entry = call.attributes.get("source")
    source = read_node_text(entry.expression).strip('"').partition("?")[0] if entry else ""
    path = normpath(join(folder, source) if source.startswith(".") else source.rpartition("//")[2])
    return "" if path == "." else path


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
    keys = {name.partition(".")[2] for name in names}
    text = content.decode(errors="replace")
    parts = []
    position = 0
    for match in _JSON_KEY_PATTERN.finditer(text):
        if match[1] not in keys or match.start() < position:
            continue
        try:
            value, end = json.JSONDecoder().raw_decode(text, match.end())
        except ValueError, RecursionError:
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

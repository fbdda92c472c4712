"""Reads the variables, locals and block arguments of one Terraform module."""

from __future__ import annotations

import re
from collections.abc import Container, Iterable, Iterator
from dataclasses import dataclass, field
from posixpath import dirname
from typing import TYPE_CHECKING

from interlock.core.formats.file_tree import Files, join_repository_path, skim_file
from interlock.core.hcl.blocks import Block, parse_hcl_file
from interlock.core.hcl.module_files import is_override_file, list_module_code_files
from interlock.core.hcl.parser import read_node_text
from interlock.tools.iac.rendering.basis.model import Unsupported
from interlock.tools.iac.rendering.terraform.variables import parse_hcl

if TYPE_CHECKING:
    from tree_sitter import Node

_LOCAL_SOURCE_PATTERN = re.compile(rb'source(?<!\wsource)\s*=\s*"(\.\.?(?:/[^"]*)?)"')
_PROVISIONER_PATTERN = re.compile(r"provisioner[.\[]")
_PATH_STEP_PATTERN = re.compile(r'"([^"]*)"|([A-Za-z_][\w-]*)')
_SKIPPED_BLOCKS = frozenset({"lifecycle", "connection", "precondition"})
REQUIREMENTS_ADDRESS = "terraform.required_providers"
ENABLED_KEY = "lifecycle.enabled"
"""With this argument, OpenTofu decides whether a block exists."""
_SKIPPED_ARGUMENTS = frozenset({"depends_on", "provider", "providers"})


@dataclass(frozen=True)
class Argument:
    """An expression in a file. `key` has a `{}` for each of `loops`, the dynamic blocks around it."""

    key: str
    path: str
    node: Node
    loops: tuple[tuple[str, Node], ...] = ()


@dataclass
class ModuleCode:
    """`blocks` has the arguments of resources, data sources, module calls and outputs, by address and key.

    `providers` has the code with which a block chooses its providers. `ignored_paths` has each block's `ignore_changes`.
    """

    folder: str
    variables: dict[str, tuple[str, Block]] = field(default_factory=dict)
    locals: dict[str, Argument] = field(default_factory=dict)
    blocks: dict[str, dict[str, Argument]] = field(default_factory=dict)
    providers: dict[str, str] = field(default_factory=dict)
    ignored_paths: dict[str, frozenset[str]] = field(default_factory=dict)
    has_provider_blocks: bool = False


def read_module_code(folder: str, code_files: Files, fetched_paths: Container[str] = ()) -> ModuleCode:
    """Parse a module. Raises BadInput if a file is invalid or could change values in a way not followed here.

    No diff shows the code in `fetched_paths`, so its providers and provisioners are among the blocks too.
    """
    code = ModuleCode(folder)
    for path, content in code_files.items():
        if path.endswith(".json"):
            raise Unsupported(f"{path}: Terraform's JSON syntax is not supported")
        blocks = parse_hcl(path, content).blocks
        for block in blocks:
            if is_override_file(path) and block.kind not in ("terraform", "provider", "locals"):
                raise Unsupported(f"{path}: override files are not supported")
            if block.kind == "variable" and re.fullmatch(r"[\w-]+", block.name):
                code.variables[block.name] = (path, block)
            elif block.kind == "locals":
                code.locals |= {
                    name: Argument(name, path, attribute.expression)
                    for name, attribute in block.attributes.items()
                }
            elif block.kind in ("resource", "data", "module", "output"):
                address = f"{block.kind}.{block.name}".removeprefix("resource.")
                code.blocks[address] = {
                    argument.key: argument
                    for argument in (*_iter_arguments(path, block, "", ()), *_iter_switches(path, block))
                    if path in fetched_paths or not _PROVISIONER_PATTERN.match(argument.key)
                }
                code.ignored_paths[address] = frozenset(_iter_ignored_paths(block))
                if choice := block.attributes.get("provider") or block.attributes.get("providers"):
                    code.providers[address] = read_node_text(choice.expression)
            elif block.kind == "provider":
                code.has_provider_blocks = True
        _add_provider_arguments(code, path, blocks if path in fetched_paths else ())
    return code


def _iter_switches(path: str, block: Block) -> Iterator[Argument]:
    for lifecycle in block.blocks:
        if lifecycle.kind == "lifecycle" and (switch := lifecycle.attributes.get("enabled")):
            yield Argument(ENABLED_KEY, path, switch.expression)


def _iter_ignored_paths(block: Block) -> Iterator[str]:
    """Yield `all`, or dotted paths without indexes: `tags["owner"]` becomes `tags.owner`."""
    for lifecycle in block.find_nested_blocks("lifecycle"):
        if attribute := lifecycle.attributes.get("ignore_changes"):
            text = re.sub(r"(?<![\w:/])(?:#|//).*", "", read_node_text(attribute.expression))
            for entry in text.split(","):
                steps = (quoted or name for quoted, name in _PATH_STEP_PATTERN.findall(entry))
                if path := ".".join(steps):
                    yield path


def _add_provider_arguments(code: ModuleCode, path: str, blocks: Iterable[Block]) -> None:
    for address, block in _iter_provider_blocks(blocks):
        for argument in _iter_arguments(path, block, "", ()):
            code.blocks.setdefault(address, {})[argument.key] = argument


def _iter_provider_blocks(blocks: Iterable[Block]) -> Iterator[tuple[str, Block]]:
    for block in blocks:
        if block.kind == "terraform":
            for requirements in block.find_nested_blocks("required_providers"):
                yield REQUIREMENTS_ADDRESS, requirements
        elif block.kind == "provider":
            address = f"provider.{block.name}"
            if alias := block.attributes.get("alias"):
                address += "." + read_node_text(alias.expression).strip('"')
            yield address, block


def collect_module_files(files: Files, folder: str) -> frozenset[str]:
    """Return the code files of a module and of the local modules below it."""
    paths: set[str] = set()
    visited_folders = {folder}
    pending_folders = [folder]
    while pending_folders:
        current_folder = pending_folders.pop()
        for path in list_module_code_files(files, current_folder):
            paths.add(path)
            called_folders = skim_file(files, path, _list_called_folders)
            pending_folders += called_folders - visited_folders
            visited_folders |= called_folders
    return frozenset(paths)


def iter_moves(files: Files, paths: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield the source and the target of each `moved` block."""
    for path in sorted(paths):
        if not path.endswith((".tf", ".tofu")) or b"moved" not in files.get(path, b""):
            continue
        file = parse_hcl_file(files[path], path)
        for block in file.find_nested_blocks("moved") if file else ():
            addresses = {name: read_node_text(entry.expression) for name, entry in block.attributes.items()}
            if "from" in addresses and "to" in addresses:
                yield addresses["from"], addresses["to"]


def _list_called_folders(path: str, content: bytes) -> set[str]:
    return {join_repository_path(dirname(path), source) for source in _iter_local_sources(content)}


def _iter_local_sources(content: bytes) -> Iterator[str]:
    for match in _LOCAL_SOURCE_PATTERN.finditer(content):
        line_start = content.rfind(b"\n", 0, match.start()) + 1
        if content.find(b"#", line_start, match.start()) < 0:
            yield match[1].decode(errors="replace")


def _iter_arguments(
    path: str, block: Block, prefix: str, loops: tuple[tuple[str, Node], ...]
) -> Iterator[Argument]:
    for name, attribute in block.attributes.items():
        if prefix or name not in _SKIPPED_ARGUMENTS:
            yield Argument(prefix + name, path, attribute.expression, loops)
    siblings: dict[str, list[Block]] = {}
    for child in block.blocks:
        if prefix or child.kind not in _SKIPPED_BLOCKS:
            siblings.setdefault(child.name if child.kind == "dynamic" else child.kind, []).append(child)
    for name, children in siblings.items():
        for index, child in enumerate(children):
            key = f"{prefix}{name}[{index}]" if len(children) > 1 else prefix + name
            if child.kind != "dynamic":
                yield from _iter_arguments(path, child, f"{key}.", loops)
            elif collection := child.attributes.get("for_each"):
                iterator = child.attributes.get("iterator")
                loop = (read_node_text(iterator.expression) if iterator else name, collection.expression)
                for content in child.find_nested_blocks("content"):
                    yield from _iter_arguments(path, content, key + "[{}].", (*loops, loop))

"""Finds what a change or a question reaches in the modules of a root. It reads the code and runs no program.

Guarantee: a definition that uses a start, and each anchor, has the same value as in the whole root.
A reference is any text that looks like one, so the graph may have too many edges but lacks none.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, join_repository_path
from interlock.core.hcl.blocks import Block
from interlock.core.hcl.module_files import list_module_code_files
from interlock.core.hcl.parser import read_node_text
from interlock.tools.iac.rendering.terraform.module_code import ModuleCode, read_module_code
from interlock.tools.iac.rendering.terraform.syntax import read_literal
from interlock.tools.iac.rendering.terraform.variables import parse_hcl, parse_variable_file

Calls = tuple[str, ...]
"""The way from the root to a module, such as `("module.net", "module.nat")`."""
Name = tuple[Calls, str]
"""A definition with its module. A call is listed in the module that it calls."""
_SCOPE = ""
"""The definition on which a whole module depends: how it is called, and the blocks that give no value."""
_SCOPE_ARGUMENTS = ("source", "version", "count", "for_each", "providers")
_MAX_CALLS = 1_000
_MAX_DEPTH = 20
_REFERENCE_PATTERN = re.compile(r'(?<![\w.])[A-Za-z_][\w-]*+(?:\.[\w-]++|\["[^"\n$]*+"\]|\[\d++\])++')
_INSTANCE_KEY_PATTERN = re.compile(r'\[(?:"(?:[^"\\]|\\.)*+"|\d++|\*)\]')
_STEP_PATTERN = re.compile(r'\["([^"]*)"\]|([\w-]+)')


@dataclass(frozen=True)
class Definition:
    """A variable, a local or a block, or one of its inputs. `references` are split into steps."""

    path: str
    text: str
    references: frozenset[tuple[str, ...]] = frozenset()
    block: Block | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Reach:
    """Definitions and calls by their addresses, without instance keys.

    Only the `reached` ones can change, so only they need origins. In other modules, only the `needed` ones count.
    """

    reached: frozenset[str]
    needed: frozenset[str]

    def is_reached(self, address: str) -> bool:
        return _INSTANCE_KEY_PATTERN.sub("", address) in self.reached

    def is_needed(self, address: str) -> bool:
        return _INSTANCE_KEY_PATTERN.sub("", address) in self.needed

    def select_code(self, prefix: str, code: ModuleCode) -> ModuleCode:
        return replace(
            code,
            locals={key: code.locals[key] for key in code.locals if self.is_needed(f"{prefix}local.{key}")},
            blocks={key: code.blocks[key] for key in code.blocks if self.is_needed(prefix + key)},
        )


class ModuleGraph:
    """The definitions of one root and of its local modules. Raises BadInput if a module cannot be evaluated."""

    def __init__(self, files: Files, folder: str, variable_files: Iterable[str]) -> None:
        self._files = files
        self.definitions: dict[Name, list[Definition]] = defaultdict(list)
        self.inputs: dict[Name, set[Name]] = defaultdict(set)
        self.remote_calls: set[Name] = set()
        self.unused_outputs: set[Name] = set()
        """The evaluation takes no output from a call with instances."""
        self.outputs: dict[Calls, set[str]] = {}
        self._add_module((), folder)
        for path in variable_files:
            if path not in files:
                raise BadInput(f"{path} is missing")
            for entry in parse_variable_file(path, files[path]):
                self.definitions[(), f"var.{entry.name}"].append(Definition(path, entry.expression))

    def _add_module(self, calls: Calls, folder: str) -> None:
        if len(self.outputs) > _MAX_CALLS or len(calls) > _MAX_DEPTH:
            raise BadInput("the root has too many module calls")
        paths = list_module_code_files(self._files, folder)
        entries = [entry for path in paths for entry in _list_definitions(path, self._files[path])]
        self.outputs[calls] = {name for name, _ in entries if name.startswith("output.")}
        for name, definition in entries:  # a reference to a call needs its outputs
            if name.startswith("module.") and definition.block:
                self._add_called_module((*calls, name), folder, definition.block)
        for name, definition in entries:
            if name.startswith("module.") and definition.block:
                self._add_call((*calls, name), definition, definition.block)
            else:
                self._add_definition((calls, name), definition, calls)

    def _add_called_module(self, calls: Calls, caller_folder: str, block: Block) -> None:
        source = block.attributes.get("source")
        address = str(read_literal(source.expression)) if source else ""
        folder = join_repository_path(caller_folder, address)
        if address.startswith(".") and list_module_code_files(self._files, folder):
            self._add_module(calls, folder)
        else:
            self.remote_calls.add((calls, calls[-1]))
        if "count" in block.attributes or "for_each" in block.attributes:
            self.unused_outputs.update((calls, output) for output in self.outputs.get(calls, ()))

    def _add_call(self, calls: Calls, call: Definition, block: Block) -> None:
        caller = calls[:-1]
        self._add_definition((calls, calls[-1]), call, caller)
        self.inputs[calls, _SCOPE].add((caller, _SCOPE))
        for key, attribute in block.attributes.items():
            if key == "depends_on":
                continue
            name = _SCOPE if key in _SCOPE_ARGUMENTS else f"var.{key}"
            argument = _define_text(call.path, f"{key} = {read_node_text(attribute.expression)}")
            self._add_definition((calls, name), argument, caller)
        for lifecycle in block.blocks:
            self._add_definition((calls, _SCOPE), _define_block(call.path, lifecycle), caller)

    def _add_definition(self, name: Name, definition: Definition, module: Calls) -> None:
        """`module` is the one in which its references count."""
        self.definitions[name].append(definition)
        inputs = self.inputs[name]
        inputs.add((name[0], _SCOPE))
        for steps in definition.references:
            inputs.update(self._resolve_reference(module, steps))

    def _resolve_reference(self, module: Calls, steps: tuple[str, ...]) -> Iterator[Name]:
        address = ".".join(steps[: 3 if steps[0] == "data" else 2])
        calls = (*module, address)
        if steps[0] != "module":
            yield module, address
        elif not self.outputs.get(calls):
            yield calls, address
        else:
            named_outputs = self.outputs[calls].intersection(f"output.{step}" for step in steps[2:4])
            yield from ((calls, output) for output in named_outputs or self.outputs[calls])


def find_reach(
    graphs: Sequence[ModuleGraph], starts: Iterable[Name], anchors: Collection[Name] = ()
) -> Reach | None:
    """Follow the effects of `starts`, and return None if they reach every local module.

    Of `anchors`, only their own values count.
    """
    inputs: dict[Name, set[Name]] = defaultdict(set)
    users: dict[Name, set[Name]] = defaultdict(set)
    for name, own_inputs in (entry for graph in graphs for entry in graph.inputs.items()):
        inputs[name] |= own_inputs
        for input_name in own_inputs:
            users[input_name].add(name)
    reached_names = _follow_edges(starts, users)
    reached_modules = {calls[:length] for calls, _ in reached_names for length in range(len(calls) + 1)}
    if all(graph.outputs.keys() <= reached_modules | {()} for graph in graphs):
        return None
    # The arguments of a call are judged together, and name what is inside.
    reached_names.update((calls, calls[-1]) for calls in reached_modules if calls)
    kept_names = reached_names.union(anchors, *(graph.remote_calls for graph in graphs))
    # A variable has a value only if something uses it.
    kept_names.update(*(users[name] for name in anchors if name[1].startswith("var.")))
    unused_outputs = set.intersection(*(graph.unused_outputs for graph in graphs))
    needed_names = _follow_edges(kept_names, {name: inputs[name] - unused_outputs for name in inputs})
    return Reach(_collect_addresses(reached_names), _collect_addresses(needed_names))


def _collect_addresses(names: Collection[Name]) -> frozenset[str]:
    """Return the addresses of the definitions, and of the calls that hold them."""
    paths = [(*calls, address) for calls, address in names if not address.startswith("module.")]
    return frozenset(map(".".join, [*paths, *(calls for calls, _ in names)]))


def _list_references(text: str) -> frozenset[tuple[str, ...]]:
    references = set(_REFERENCE_PATTERN.findall(text))
    return frozenset(tuple(map("".join, _STEP_PATTERN.findall(reference))) for reference in references)


def _follow_edges(starts: Iterable[Name], edges: Mapping[Name, Collection[Name]]) -> set[Name]:
    reached_names = set(starts)
    pending_names = list(reached_names)
    while pending_names:
        new_names = set(edges.get(pending_names.pop(), ())) - reached_names
        reached_names |= new_names
        pending_names += new_names
    return reached_names


@lru_cache(maxsize=512)
def _list_definitions(path: str, content: bytes) -> tuple[tuple[str, Definition], ...]:
    read_module_code("", {path: content})  # it refuses what the evaluation would
    entries = []
    for block in parse_hcl(path, content).blocks:
        if block.kind == "locals":
            for name, attribute in block.attributes.items():
                text = f"{name} = {read_node_text(attribute.expression)}"
                entries.append((f"local.{name}", _define_text(path, text)))
        elif block.kind == "variable":
            entries.append((f"var.{block.name}", _define_block(path, block)))
        elif block.kind in ("resource", "data", "module", "output"):
            address = f"{block.kind}.{block.name}".removeprefix("resource.")
            entries.append((address, _define_block(path, block)))
        else:
            entries.append((_SCOPE, Definition(path, read_node_text(block.node), block=block)))
    return tuple(entries)


def _define_text(path: str, text: str) -> Definition:
    return Definition(path, text, _list_references(text))


def _define_block(path: str, block: Block) -> Definition:
    """`depends_on` orders the blocks, and passes no value."""
    nodes = [attribute.expression for key, attribute in block.attributes.items() if key != "depends_on"]
    nodes += (child.node for child in block.blocks)
    references = _list_references("\n".join(map(read_node_text, nodes)))
    return Definition(path, read_node_text(block.node), references, block)

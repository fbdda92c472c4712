"""Groups the rendering of a root by resource and module call, and pairs them across a change through its moves.

An address has `[*]` where the instances are unknown. A move applies in any module where its target exists.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from interlock.core.formats.placeholders import is_known
from interlock.tools.iac.drafts.preview.differences import get_block_address
from interlock.tools.iac.rendering.basis.model import Assignment, Evaluation, Setting
from interlock.tools.iac.rendering.terraform.module import ModuleEvaluation
from interlock.tools.iac.rendering.terraform.origins import Formula
from interlock.tools.iac.rendering.terraform.translation import REPETITION_KEYS
from interlock.tools.iac.terraform.plan.changes import strip_instance_keys
from interlock.tools.iac.terraform.plan.outline import iter_value_digests

_BLOCK_PATTERN = re.compile(r"(?:module|[a-z0-9-]+_\w+)\.[\w-]+")
_MODULE_KEY_PATTERN = re.compile(r'\[(?:"[^"]*"|\d+|\*)\](?=\.)')
_UNKNOWN_KEY = "[*]"
Line = tuple[str, int]


@dataclass
class Argument:
    """An argument at the top of a block, with all that is nested in it. `formulas` are of its unknown parts."""

    settings: list[Setting] = field(default_factory=list)
    formulas: dict[str, Formula] = field(default_factory=dict)

    @property
    def values(self) -> dict[str, object]:
        """Null and an empty collection are the same as no argument."""
        return {entry.key: entry.value for entry in self.settings if entry.value not in (None, [], {})}

    def list_digests(self, overridden_lines: Collection[Line] = ()) -> set[tuple[str, str]]:
        return {
            digest
            for setting in self.settings
            if setting.is_known and not _reads_lines(setting.assignments, overridden_lines)
            for digest in iter_value_digests(setting.key, setting.value)
        }


@dataclass
class Block:
    """`repetition` is an unknown `count` or `for_each`."""

    arguments: dict[str, Argument] = field(default_factory=dict)
    repetition: Argument = field(default_factory=Argument)
    ignored_paths: frozenset[str] = frozenset()

    def get_argument(self, name: str) -> Argument:
        return self.arguments.get(name, Argument())

    def ignores_path(self, path: str) -> bool:
        return any(name == "all" or f"{path}.".startswith(f"{name}.") for name in self.ignored_paths)


@dataclass(frozen=True)
class BlockPairs:
    """The blocks before and after a change, by address."""

    old: dict[str, Block]
    new: dict[str, Block]
    moves: Sequence[tuple[str, str]]

    @cached_property
    def successors(self) -> dict[str, list[str]]:
        """The new addresses of each old one. There can be several if only one side knows the instances."""
        return {address: self._find_successors(address) for address in self.old}

    def get_old_block(self, new_address: str) -> Block | None:
        return self._predecessors.get(new_address)

    def is_changed(self, new_address: str) -> bool:
        old_block = self.get_old_block(new_address)
        new_block = self.new[new_address]
        if old_block is None or old_block.ignored_paths != new_block.ignored_paths:
            return True
        names = {*old_block.arguments, *new_block.arguments}
        pairs = [(old_block.get_argument(name), new_block.get_argument(name)) for name in names]
        pairs.append((old_block.repetition, new_block.repetition))
        return any(old.values != new.values or self.has_new_formula(old, new) for old, new in pairs)

    def has_new_formula(self, old_argument: Argument, new_argument: Argument) -> bool:
        """An unknown value that only follows a block to its new name stays the same."""
        return not all(
            self.is_same_formula(old_argument.formulas.get(key, Formula()), formula)
            for key, formula in new_argument.formulas.items()
        )

    def is_unread_call(self, address: str) -> bool:
        """Return whether a module call shows no resources on the last side that has it."""
        side = self.new if address in self.new else self.old
        return is_call(address) and not any(name.startswith(f"{address}.") for name in side)

    @cached_property
    def _predecessors(self) -> dict[str, Block]:
        return {target: self.old[source] for source, targets in self.successors.items() for target in targets}

    def is_same_formula(self, old_formula: Formula, new_formula: Formula) -> bool:
        return old_formula.digest == new_formula.digest and all(
            _strip_module_keys(new_address) in map(_strip_module_keys, self._follow_moves(old_address))
            for old_address, new_address in zip(old_formula.addresses, new_formula.addresses, strict=True)
        )

    def _find_successors(self, address: str) -> list[str]:
        candidates = self._follow_moves(address)
        if target := next(filter(self.new.__contains__, candidates), ""):
            return [target]
        blocks = set(map(strip_keys, candidates))
        return [
            target
            for target in self.new
            if not (is_exact(address) and is_exact(target)) and strip_keys(target) in blocks
        ]

    def _follow_moves(self, address: str) -> list[str]:
        """Return the address and each one to which it may move. Gaining or losing `count` is a move too."""
        addresses = [address]
        unused_moves = list(self.moves)
        for current_address in addresses:  # the list grows while it is read
            for source, target in [move for move in unused_moves if move[0] in current_address]:
                if match := re.search(rf"(?<![^.]){re.escape(source)}(?![^.\[])", current_address):
                    addresses.append(
                        current_address[: match.start()] + target + current_address[match.end() :]
                    )
                    unused_moves.remove((source, target))
        resources = [name for name in addresses if not is_call(name)]
        addresses += (name.removesuffix("[0]") if name.endswith("]") else f"{name}[0]" for name in resources)
        return addresses


def map_blocks(evaluation: Evaluation) -> dict[str, Block]:
    """Return each instance of a resource or module call by its address."""
    blocks: dict[str, Block] = defaultdict(Block)
    unknown_repetitions = set()
    for setting in evaluation.settings:
        name = name_argument(setting.key)
        if name not in REPETITION_KEYS:
            blocks[setting.subject].arguments.setdefault(name, Argument()).settings.append(setting)
        elif not setting.is_known:
            unknown_repetitions.add(setting.subject)
    if isinstance(evaluation, ModuleEvaluation):
        for address, paths in evaluation.ignored_paths.items():
            # An early pass of the evaluation lists instances as unknown that the last one knows.
            if is_exact(address) or address.rpartition(_UNKNOWN_KEY)[0] in unknown_repetitions:
                blocks[address].ignored_paths = paths
        for (address, key), origin in evaluation.origins.items():
            if address in blocks and key in REPETITION_KEYS:
                blocks[address].repetition.formulas[key] = origin.formula
            elif address in blocks:
                argument = blocks[address].arguments.setdefault(name_argument(key), Argument())
                argument.formulas[key] = origin.formula
    return {
        address: block
        for address, block in blocks.items()
        if _BLOCK_PATTERN.fullmatch(get_block_address(address))
    }


def is_named(address: str, names: Iterable[str]) -> bool:
    """Return whether one of the names is the address or its module."""
    return any(f".{name}{suffix}" in f".{address}." for name in names for suffix in ".[")


def follow_moves(address: str, moves: Sequence[tuple[str, str]]) -> list[str]:
    """Return each address to which `moved` blocks take the resource, also through one another."""
    addresses = [address]
    unused_moves = list(moves)
    for current_address in addresses:  # the list grows while it is read
        matching_moves = [move for move in unused_moves if is_named(current_address, [move[0]])]
        unused_moves = [move for move in unused_moves if move not in matching_moves]
        addresses.extend(current_address.replace(source, target, 1) for source, target in matching_moves)
    return addresses[1:]


def name_argument(key: str) -> str:
    return re.split(r"[.\[]", key)[0]


def is_call(address: str) -> bool:
    return get_block_address(address).startswith("module.")


def is_exact(address: str) -> bool:
    return is_known(address) and _UNKNOWN_KEY not in address


def strip_keys(address: str) -> str:
    return strip_instance_keys(address).replace(_UNKNOWN_KEY, "")


def _strip_module_keys(address: str) -> str:
    """A formula does not name the instance of a module whose output it reads."""
    return _MODULE_KEY_PATTERN.sub("", address)


def _reads_lines(assignments: Iterable[Assignment], lines: Collection[Line]) -> bool:
    return bool(lines) and any(
        (entry.path, entry.line) in lines or _reads_lines(entry.inputs, lines) for entry in assignments
    )

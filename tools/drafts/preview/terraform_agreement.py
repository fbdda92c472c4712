"""Checks that a team's plan is one of the reviewed change, and of the state for which it was rendered.

Threat: a harmless plan of another state, other variables, an older commit or one target stands in for the change.
Mechanism: the plan's outline is compared with both renderings. A changed value that cannot be compared must change in the plan.
Guarantee: a doubt names only what the rendering has, and no value.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from interlock.core.formats.placeholders import is_known
from interlock.core.hcl.module_files import CODE_FILE_SUFFIXES
from interlock.tools.drafts.preview.differences import get_block_address
from interlock.tools.rendering.basis.model import Assignment, Evaluation, Setting
from interlock.tools.rendering.terraform.module import ModuleEvaluation
from interlock.tools.rendering.terraform.origins import Origin
from interlock.tools.rendering.terraform.translation import REPETITION_KEYS
from interlock.tools.terraform.plan.changes import name_root_blocks, strip_instance_keys
from interlock.tools.terraform.plan.outline import (
    ObjectOutline,
    PlanOutline,
    hash_text,
    iter_value_digests,
)

_BLOCK_PATTERN = re.compile(r"(?:module|[a-z0-9-]+_\w+)\.[\w-]+")
_VARIABLES = "var"
_CALL_NAMES = ("source", "version")
_Line = tuple[str, int]


@dataclass
class _Argument:
    """An argument at the top of a block, with all that is nested in it."""

    settings: list[Setting] = field(default_factory=list)
    origins: dict[str, Origin] = field(default_factory=dict)

    @property
    def values(self) -> dict[str, object]:
        """Null and an empty collection are the same as no argument."""
        return {entry.key: entry.value for entry in self.settings if entry.value not in (None, [], {})}

    def list_digests(self, overridden_lines: Collection[_Line] = ()) -> set[tuple[str, str]]:
        return {
            digest
            for setting in self.settings
            if setting.is_known and not _reads_lines(setting.assignments, overridden_lines)
            for digest in iter_value_digests(setting.key, setting.value)
        }


@dataclass
class _Block:
    arguments: dict[str, _Argument] = field(default_factory=lambda: defaultdict(_Argument))
    ignored_paths: frozenset[str] = frozenset()

    def ignores_path(self, path: str) -> bool:
        return any(name == "all" or f"{path}.".startswith(f"{name}.") for name in self.ignored_paths)


@dataclass(frozen=True)
class RenderedChange:
    """A root before and after a change. Without renderings, only the plan itself is checked.

    `can_override_defaults` says that the state has variables of its own which no rendered file holds.
    """

    before: Evaluation = field(default_factory=Evaluation)
    after: Evaluation = field(default_factory=Evaluation)
    moves: Sequence[tuple[str, str]] = ()
    can_override_defaults: bool = False

    def find_doubt(self, outlines: Sequence[PlanOutline]) -> str:
        """Say why none of the plans in one file agrees with the change, or return ''."""
        doubts = [next(self._iter_doubts(outline), "") for outline in outlines]
        return doubts[0] if all(doubts) else ""

    def _iter_doubts(self, plan: PlanOutline) -> Iterator[str]:
        if plan.omits_resources:
            yield "it leaves out resources of its state, as `-target` does"
        yield from self._iter_base_doubts(plan)
        overridden_lines: set[_Line] = set()
        for setting in self._iter_differing_variables(plan.variables):
            if not self._is_unchanged_default(setting):
                yield f"it has another value of var.{_name_argument(setting.key)} than the code"
            elif self.can_override_defaults:
                overridden_lines.update((line.path, line.line) for line in setting.assignments)
        for address in filter(self._is_changed, self._new_blocks):
            yield from self._iter_block_doubts(address, plan, overridden_lines)
        addresses = [*self._old_blocks, *self._new_blocks]
        root_blocks = set(map(hash_text, name_root_blocks(addresses)))
        if any(map(_is_exact, addresses)) and root_blocks.isdisjoint(plan.root_blocks):
            yield "it has none of this root's resources"

    def _iter_base_doubts(self, plan: PlanOutline) -> Iterator[str]:
        old_addresses = [address for address in self._old_blocks if _is_exact(address)]
        for address in old_addresses:
            resource = plan.resources.get(hash_text(address))
            if resource and resource.fate == "created":
                yield f"it creates {address}, which the base already has"
            if resource and resource.fate == "kept" and self._is_removed(address):
                yield f"it keeps {address}, which the change removes"
        if old_addresses and all(resource.fate == "created" for resource in plan.resources.values()):
            yield "its state is empty, while the base has resources"

    def _iter_differing_variables(self, variables: ObjectOutline) -> Iterator[Setting]:
        for setting in self.after.settings:
            if setting.subject == _VARIABLES and setting.is_known:
                digests = iter_value_digests(setting.key, setting.value)
                if any(_has_other_value(variables.values, path, digest) for path, digest in digests):
                    yield setting

    def _is_unchanged_default(self, setting: Setting) -> bool:
        """A pipeline may set such a variable. That matters only where a changed resource reads it."""
        is_default = all(line.path.endswith(CODE_FILE_SUFFIXES) for line in setting.assignments)
        old_values = [
            old.value for old in self.before.settings if (old.subject, old.key) == (_VARIABLES, setting.key)
        ]
        return is_default and old_values in ([], [setting.value])

    def _iter_block_doubts(
        self, address: str, plan: PlanOutline, overridden_lines: Collection[_Line]
    ) -> Iterator[str]:
        if not _is_exact(address):
            return
        outline = _get_outline(plan, address)
        if outline is None or outline.fate == "removed":
            yield f"it lacks {address}"
            return
        old_block = self._old_blocks.get(address)
        new_block = self._new_blocks[address]
        names = {*new_block.arguments, *(old_block.arguments if old_block else ())}
        if _is_call(address) and any(other.startswith(f"{address}.") for other in self._new_blocks):
            names.intersection_update(_CALL_NAMES)  # its resources show what the other arguments do
        if not _is_call(address):
            names.intersection_update(outline.names)
        for name in sorted(name for name in names if not new_block.ignores_path(name)):
            if problem := self._compare_argument(name, old_block, new_block, outline, overridden_lines):
                yield problem.format(f"{name} of {address}")

    def _compare_argument(
        self,
        name: str,
        old_block: _Block | None,
        new_block: _Block,
        outline: ObjectOutline,
        overridden_lines: Collection[_Line],
    ) -> str:
        """Return a problem with `{}` in place of the argument, or ''."""

        def list_open_digests(argument: _Argument, lines: Collection[_Line]) -> set[tuple[str, str]]:
            digests = argument.list_digests(lines)
            return {
                (path, digest)
                for path, digest in digests
                if not outline.hides_path(path) and not new_block.ignores_path(path)
            }

        new_argument = new_block.arguments.get(name, _Argument())
        old_argument = old_block.arguments.get(name, _Argument()) if old_block else _Argument()
        new_digests = list_open_digests(new_argument, overridden_lines)
        old_digests = list_open_digests(old_argument, ())
        planned_digests = {digest for digests in outline.values.values() for digest in digests}
        added_digests = {digest for _, digest in new_digests - old_digests}
        dropped_digests = {digest for _, digest in old_digests - list_open_digests(new_argument, ())}
        if old_block and not added_digests <= planned_digests:
            return "it has another {} than the code"
        if any(_has_other_value(outline.values, path, digest) for path, digest in new_digests):
            return "it has another {} than the code"
        if old_block is None:
            return ""
        kept_digests = (entry for entry in new_digests & old_digests if not old_block.ignores_path(entry[0]))
        if any(_has_other_value(outline.old_values, path, digest) for path, digest in kept_digests):
            return "its state has another {} than the code before and after the change"
        is_all_known = all(setting.is_known for setting in new_argument.settings)
        if is_all_known and not dropped_digests.isdisjoint(planned_digests):
            return "it still has the earlier {}, so it is unknown whether it has this change"
        is_shown = added_digests or (dropped_digests and is_all_known) or name in outline.changed_names
        has_ignored_part = any(path.startswith(f"{name}.") for path in new_block.ignored_paths)
        if not is_shown and not has_ignored_part and self._differs(old_argument, new_argument):
            return "it does not change {}, whose value cannot be compared, so it is unknown whether it has this change"
        return ""

    def _is_removed(self, address: str) -> bool:
        return address not in self._new_blocks and not self.after.can_hide_setting(address, "")

    def _is_changed(self, address: str) -> bool:
        old_block = self._old_blocks.get(address)
        new_block = self._new_blocks[address]
        if old_block is None or old_block.ignored_paths != new_block.ignored_paths:
            return True
        return any(
            self._differs(
                old_block.arguments.get(name, _Argument()), new_block.arguments.get(name, _Argument())
            )
            for name in {*old_block.arguments, *new_block.arguments}
        )

    def _differs(self, old_argument: _Argument, new_argument: _Argument) -> bool:
        """An unknown value that only follows a resource to its new name stays the same."""
        if old_argument.values != new_argument.values:
            return True
        if old_argument.origins == new_argument.origins:
            return False
        old_code = " ".join(origin.code for origin in old_argument.origins.values())
        new_code = " ".join(origin.code for origin in new_argument.origins.values())
        for source, target in self._renames:
            old_code = old_code.replace(source, target)
        return not self._renames or old_code.split() != new_code.split()

    @cached_property
    def _renames(self) -> list[tuple[str, str]]:
        old_addresses = set(map(strip_instance_keys, self._old_blocks))
        old_names = {*old_addresses, *map(get_block_address, old_addresses)}
        return [(source, target) for source, target in self.moves if source in old_names]

    @cached_property
    def _old_blocks(self) -> dict[str, _Block]:
        return _map_blocks(self.before)

    @cached_property
    def _new_blocks(self) -> dict[str, _Block]:
        return _map_blocks(self.after)


def _map_blocks(evaluation: Evaluation) -> dict[str, _Block]:
    """Return each instance of a resource or module call by its address."""
    blocks: dict[str, _Block] = defaultdict(_Block)
    for setting in evaluation.settings:
        if _name_argument(setting.key) not in REPETITION_KEYS:
            blocks[setting.subject].arguments[_name_argument(setting.key)].settings.append(setting)
    if isinstance(evaluation, ModuleEvaluation):
        for address, paths in evaluation.ignored_paths.items():
            blocks[address].ignored_paths = paths
        for (address, key), origin in evaluation.origins.items():
            if address in blocks:
                blocks[address].arguments[_name_argument(key)].origins[key] = origin
    return {
        address: block
        for address, block in blocks.items()
        if _BLOCK_PATTERN.fullmatch(get_block_address(address))
    }


def _get_outline(plan: PlanOutline, address: str) -> ObjectOutline | None:
    if _is_call(address):
        return plan.calls.get(hash_text(strip_instance_keys(address)))
    return plan.resources.get(hash_text(address))


def _has_other_value(values: dict[str, tuple[str, ...]], path: str, digest: str) -> bool:
    return digest not in values.get(hash_text(path), (digest,))


def _reads_lines(assignments: Iterable[Assignment], lines: Collection[_Line]) -> bool:
    return bool(lines) and any(
        (entry.path, entry.line) in lines or _reads_lines(entry.inputs, lines) for entry in assignments
    )


def _name_argument(key: str) -> str:
    return re.split(r"[.\[]", key)[0]


def _is_call(address: str) -> bool:
    return get_block_address(address).startswith("module.")


def _is_exact(address: str) -> bool:
    return is_known(address) and "[*]" not in address

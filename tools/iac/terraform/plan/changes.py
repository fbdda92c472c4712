"""The typed changes of a plan: the action on each object, and its values before and after with their unknown
and sensitive marks.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from functools import cached_property
from typing import Literal

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView
from interlock.tools.iac.terraform.plan.leaves import Leaf, flatten_to_leaves

Action = Literal["no-op", "create", "read", "update", "replace", "delete", "forget"]
_ROOT_BLOCK_PATTERN = re.compile(r"(?:module|[a-z0-9-]+_\w+)\.[\w-]+")
_INSTANCE_KEY_PATTERN = re.compile(r"\[(?:\"(?:[^\"\\]|\\.)*\"|\d+)\]")


@dataclass(frozen=True)
class PlannedChange:
    """The planned change to one object.

    `unknown`, `before_marks` and `after_marks` have the same structure as the values that they describe.
    """

    address: str
    type: str
    name: str
    module: str
    mode: str
    action: Action
    create_first: bool
    before: dict[str, JsonValue]
    after: dict[str, JsonValue]
    unknown: JsonValue
    before_marks: JsonValue
    after_marks: JsonValue
    replace_paths: tuple[tuple[str | int, ...], ...] = ()
    reason: str = ""
    moved_from: str = ""
    imported: bool = False
    deposed: str = ""
    forgets_old_object: bool = False
    """Whether a replacement leaves the old object in the cloud and only removes it from the state (OpenTofu's
    `forget, create`).
    """

    @property
    def block_address(self) -> str:
        """The address of the block in the code, without the keys of count and for_each."""
        return strip_instance_keys(self.address)

    @cached_property
    def old_leaves(self) -> list[Leaf]:
        """The leaf values before the change."""
        return flatten_to_leaves(self.before)

    @cached_property
    def new_leaves(self) -> list[Leaf]:
        """The leaf values after the change."""
        return flatten_to_leaves(self.after)

    @cached_property
    def changed_leaves(self) -> list[tuple[Leaf, JsonValue]]:
        """The old leaves that an update or replacement changes, each with its new value, or None if removed.

        Leaves whose new value is unknown are omitted. A value that only moves within its list counts as
        unchanged. Empty for other actions and for data sources.
        """
        if self.action not in ("update", "replace") or self.mode == "data":
            return []
        new_values_by_path = {leaf.path: leaf.value for leaf in self.new_leaves}
        new_values_by_names: dict[tuple[str, ...], list[JsonValue]] = {}
        for leaf in self.new_leaves:
            new_values_by_names.setdefault(leaf.names, []).append(leaf.value)
        removed_counts = Counter((leaf.names, repr(leaf.value)) for leaf in self.old_leaves)
        removed_counts.subtract((leaf.names, repr(leaf.value)) for leaf in self.new_leaves)
        return [
            (old_leaf, new_value)
            for old_leaf in self.old_leaves
            if removed_counts[old_leaf.names, repr(old_leaf.value)] > 0
            and get_value_at_path(self.unknown, old_leaf.path) is not True
            if (
                new_value := new_values_by_path.get(
                    old_leaf.path, new_values_by_names.get(old_leaf.names, [None])[0]
                )
            )
            != old_leaf.value
        ]

    @property
    def replacement_cause_path(self) -> tuple[str | int, ...]:
        return self.replace_paths[0] if self.replace_paths else ()

    @property
    def destroys_object(self) -> bool:
        """Whether the existing object is destroyed."""
        return self.action == "delete" or (self.action == "replace" and not self.forgets_old_object)


@dataclass(frozen=True)
class OutputChange:
    """The planned change to an output of the root module."""

    name: str
    action: Action
    sensitive: bool
    before: JsonValue = field(repr=False)
    after: JsonValue = field(repr=False)
    unknown: bool


def strip_instance_keys(address: str) -> str:
    """Remove the count and for_each keys from an address.

    `module.app[0].aws_instance.web["a"]` becomes `module.app.aws_instance.web`.
    """
    return _INSTANCE_KEY_PATTERN.sub("", address)


def name_root_blocks(addresses: Iterable[str]) -> set[str]:
    """Return `TYPE.NAME` or `module.NAME` for each address of a managed resource."""
    matches = map(_ROOT_BLOCK_PATTERN.match, addresses)
    return {match[0] for match in matches if match}


def parse_resource_changes(root: JsonView, key: str = "resource_changes") -> list[PlannedChange]:
    """Parse the changes under `resource_changes` or `resource_drift`."""
    return [_parse_resource_change(node) for node in root.get_children(key)]


def parse_output_changes(root: JsonView) -> Iterator[OutputChange]:
    """Yield the outputs that the plan changes, sorted by name."""
    outputs = root.get_child("output_changes")
    for name in sorted(outputs.raw):
        node = outputs.get_child(name)
        action, _ = _parse_change_action(node.get_string_list("actions"))
        if action != "no-op":
            marks = (node.get_value("before_sensitive"), node.get_value("after_sensitive"))
            yield OutputChange(
                name,
                action,
                any(mark not in (None, False, {}, []) for mark in marks),
                node.get_value("before"),
                node.get_value("after"),
                bool(node.get_value("after_unknown")),
            )


def _parse_resource_change(node: JsonView) -> PlannedChange:
    change = node.get_child("change")
    action, create_first = _parse_change_action(change.get_string_list("actions"))
    paths = change.get_value("replace_paths")
    return PlannedChange(
        address=node.get_text("address"),
        type=node.get_text("type"),
        name=node.get_text("name"),
        module=node.get_text("module_address"),
        mode=node.get_text("mode"),
        action=action,
        create_first=create_first,
        before=dict(change.get_child("before").raw),
        after=dict(change.get_child("after").raw),
        unknown=change.get_value("after_unknown"),
        before_marks=change.get_value("before_sensitive"),
        after_marks=change.get_value("after_sensitive"),
        replace_paths=tuple(_parse_attribute_path(path) for path in paths) if isinstance(paths, list) else (),
        reason=node.get_text("action_reason"),
        moved_from=node.get_text("previous_address"),
        imported=bool(change.get_child("importing")),
        deposed=node.get_text("deposed"),
        forgets_old_object=action == "replace" and "forget" in change.get_string_list("actions"),
    )


def get_value_at_path(value: JsonValue, path: tuple[str | int, ...]) -> JsonValue:
    """Return the value at a path, or None if there is none.

    If a parent on the path is True, return True: a mark on a branch applies to everything in that branch.
    """
    node = value
    for step in path:
        if node is True:
            return True
        if isinstance(node, dict) and isinstance(step, str):
            node = node.get(step)
        elif isinstance(node, list) and isinstance(step, int) and 0 <= step < len(node):
            node = node[step]
        else:
            return None
    return node


def contains_true_mark(mark: JsonValue) -> bool:
    """Return whether the mark, or any mark nested in it, is true."""
    if isinstance(mark, dict):
        return any(contains_true_mark(child) for child in mark.values())
    return any(contains_true_mark(child) for child in mark) if isinstance(mark, list) else mark is True


def _parse_attribute_path(raw: JsonValue) -> tuple[str | int, ...]:
    steps = raw if isinstance(raw, list) else [raw]
    return tuple(step for step in steps if isinstance(step, str | int))


def _parse_change_action(actions: list[str]) -> tuple[Action, bool]:
    """Return the action for Terraform's list of actions, and whether a replacement creates the new object
    first.
    """
    if len(actions) == 2 and "create" in actions:
        return "replace", actions[0] == "create"
    first_action = actions[0] if actions else "no-op"
    known_actions: tuple[Action, ...] = ("create", "read", "update", "delete", "forget")
    return next((action for action in known_actions if action == first_action), "no-op"), False

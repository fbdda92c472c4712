"""Pairs the resources of a Terraform unit across a change, and gives their arguments the shape of a plan.

An address has `[*]` where the instances are unknown. A policy document counts as a resource with a `policy`.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView
from interlock.core.formats.placeholders import is_known
from interlock.tools.iac.drafts.preview.differences import get_block_address
from interlock.tools.iac.drafts.preview.terraform_blocks import (
    BlockPairs,
    follow_moves,
    is_call,
    is_exact,
    strip_keys,
)
from interlock.tools.iac.drafts.preview.units import UnitComparison
from interlock.tools.iac.drafts.review.terraform_symbols import (
    POLICY_DOCUMENT,
    Arguments,
    replace_unknown_values,
)
from interlock.tools.iac.rendering.basis.model import Evaluation
from interlock.tools.iac.rendering.basis.unknowns import COMPUTED
from interlock.tools.iac.rendering.terraform.module import ModuleEvaluation
from interlock.tools.iac.rendering.terraform.origins import Origin
from interlock.tools.iac.rendering.terraform.translation import REPETITION_KEYS
from interlock.tools.iac.terraform.plan.changes import PlannedChange, parse_resource_changes

_ADDRESS_PATTERN = re.compile(
    rf"(?:module\.[\w-]+\.)*(?:\w+_\w+\.|module\.|{re.escape(POLICY_DOCUMENT)})[\w-]+"
)
_STEP_PATTERN = re.compile(r"([^.\[]*)(\[[^\]]*\])?\.?(.*)", re.DOTALL)


@dataclass(frozen=True)
class ResourceUpdate:
    """A resource that both sides have. Its unknown values are symbols, and so is an unknown `count`."""

    old_address: str
    address: str
    before: Arguments
    after: Arguments


def map_resources(evaluation: Evaluation) -> dict[str, dict[str, JsonValue]]:
    resources: dict[str, dict[str, JsonValue]] = {}
    for setting in evaluation.settings:
        is_argument = not setting.key.startswith(REPETITION_KEYS)
        if is_argument and _ADDRESS_PATTERN.fullmatch(strip_keys(setting.subject)):
            resources.setdefault(setting.subject, {})[setting.key] = setting.value
    return resources


def is_policy_document(address: str) -> bool:
    return get_block_address(address).startswith(POLICY_DOCUMENT)


def iter_resource_updates(unit: UnitComparison) -> Iterator[ResourceUpdate]:
    """Yield each resource that stays or moves, whether it changes or not."""
    old_resources = map_resources(unit.before)
    new_resources = map_resources(unit.after)
    old_origins = _group_origins(unit.before)
    new_origins = _group_origins(unit.after)
    moves = [*unit.moves, *iter_implied_moves(old_resources, new_resources)]
    is_same_formula = BlockPairs({}, {}, moves).is_same_formula
    added_addresses = [address for address in new_resources if address not in old_resources]
    for old_address, old_arguments in old_resources.items():
        addresses = [old_address]
        if old_address not in new_resources:
            addresses = _list_successors(old_address, added_addresses, moves)
        for address in addresses:
            old = old_origins.get(old_address, {})
            new = new_origins.get(address, {})
            # Code that is only rearranged keeps its symbols.
            new = new | {
                key: old[key]
                for key in old.keys() & new
                if is_same_formula(old[key].formula, new[key].formula)
            }
            before: Arguments = old_arguments
            after = before
            if old_arguments != new_resources[address] or old != new:
                before = prepare_arguments(old_address, old_arguments, old)
                after = prepare_arguments(address, new_resources[address], new)
            yield ResourceUpdate(old_address, address, before, after)


def prepare_arguments(address: str, arguments: Arguments, origins: Mapping[str, Origin]) -> Arguments:
    repetition = {key: COMPUTED for key in REPETITION_KEYS if key in origins}
    values = replace_unknown_values({**arguments, **repetition}, origins)
    if not is_policy_document(address):
        return values
    statements = JsonView(_nest_arguments(values)).get_children("statement")
    other_values = {key: value for key, value in values.items() if not key.startswith("statement")}
    return {**other_values, "policy": json.dumps({"Statement": list(map(_convert_statement, statements))})}


def _convert_statement(block: JsonView) -> JsonValue:
    statement: dict[str, JsonValue] = {"Effect": block.get_text("effect") or "Allow"}
    for name, value in block.raw.items():
        key = name.title().replace("_", "").removesuffix("s")
        if name.endswith(("actions", "resources")):
            statement[key] = value
        elif name.endswith("principals"):
            statement[key] = _group_principals(block.get_children(name))
    conditions: dict[str, JsonValue] = {}
    for condition in block.get_children("condition"):
        operator = condition.get_text("test")
        earlier_keys = JsonView(conditions).get_child(operator).raw
        conditions[operator] = {**earlier_keys, condition.get_text("variable"): condition.get_value("values")}
    return {**statement, "Condition": conditions}


def _group_principals(blocks: Sequence[JsonView]) -> JsonValue:
    identifiers: dict[str, list[JsonValue]] = {}
    for block in blocks:
        names = block.get_string_list("identifiers") or [block.get_text("identifiers")]
        identifiers.setdefault(block.get_text("type"), []).extend(names)
    return dict(identifiers)


def _group_origins(evaluation: Evaluation) -> dict[str, dict[str, Origin]]:
    groups: dict[str, dict[str, Origin]] = {}
    if isinstance(evaluation, ModuleEvaluation):
        for (address, key), origin in evaluation.origins.items():
            groups.setdefault(address, {})[key] = origin
    return groups


def _list_successors(
    address: str, added_addresses: Sequence[str], moves: Sequence[tuple[str, str]]
) -> list[str]:
    """Where one side does not know the instances, each instance of the block may be the same."""
    targets = follow_moves(address, moves)
    if moved_address := next((target for target in targets if target in added_addresses), ""):
        return [moved_address]
    blocks = set(map(strip_keys, (address, *targets)))
    return [
        target
        for target in added_addresses
        if not (is_exact(address) and is_exact(target)) and strip_keys(target) in blocks
    ]


def iter_implied_moves(
    old_resources: Mapping[str, Arguments], new_resources: Mapping[str, Arguments]
) -> Iterator[tuple[str, str]]:
    """Terraform keeps a resource as instance 0 when it gains or loses `count`."""
    for address in old_resources.keys() - new_resources:
        for target in (f"{address}[0]", address.removesuffix("[0]")):
            if target in new_resources and not is_call(address):
                yield address, target


def build_change(address: str, before: Arguments, after: Arguments) -> PlannedChange:
    entry = build_plan_entry(address, before, after)
    return parse_resource_changes(JsonView({"resource_changes": [entry]}))[0]


def build_plan_entry(address: str, before: Arguments, after: Arguments) -> JsonValue:
    action = "update" if before else "create"
    *_, resource_type, name = strip_keys(address).split(".")
    change: JsonValue = {
        "actions": [action if after else "delete"],
        "before": _nest_arguments(_blank_unknown_values(before)),
        "after": _nest_arguments(_blank_unknown_values(after)),
        "after_unknown": _nest_arguments({key: not is_known(value) for key, value in after.items()}),
    }
    return {"address": address, "mode": "managed", "type": resource_type, "name": name, "change": change}


def _blank_unknown_values(arguments: Arguments) -> Arguments:
    return {key: value if is_known(value) else None for key, value in arguments.items()}


def _nest_arguments(arguments: Arguments) -> dict[str, JsonValue]:
    """Turn dotted keys into the lists of blocks that a plan has."""
    values: dict[str, JsonValue] = {}
    blocks: dict[str, dict[str, dict[str, JsonValue]]] = {}
    for key, value in arguments.items():
        name, index, rest = _STEP_PATTERN.findall(key)[0]
        if name and rest:
            blocks.setdefault(name, {}).setdefault(index, {})[rest] = value
        else:
            values[key] = value
    for name, entries in blocks.items():
        values[name] = [_nest_arguments(entry) for entry in entries.values()]
    return values

"""Finds the harms of a Terraform change, in its plan and in its evaluated arguments.

The arguments get the rules of the plan review. They need no state, so their findings may quote values.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import replace
from functools import partial

import yaml
from pydantic import JsonValue

from interlock.core.assessment.data_stores import classify_data_stored_by_type
from interlock.core.assessment.model import ChangeFinding
from interlock.core.assessment.terraform import (
    DESTROYING_RULES,
    build_resource_finding,
    describe_resource,
    mask_instance_keys,
)
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.placeholders import is_known
from interlock.tools.drafts.preview.differences import get_block_address
from interlock.tools.drafts.preview.targets import TERRAFORM_DEPLOYERS
from interlock.tools.drafts.preview.terraform_modules import ModuleComparison
from interlock.tools.drafts.preview.units import UnitComparison, evaluate_side
from interlock.tools.drafts.review.terraform_backends import iter_backend_findings
from interlock.tools.drafts.review.terraform_identities import iter_identity_findings
from interlock.tools.drafts.review.terraform_upgrades import iter_upgrade_findings
from interlock.tools.rendering.basis.model import Evaluation
from interlock.tools.rendering.basis.unknowns import restore_personal_markers, restore_secret_markers
from interlock.tools.rendering.terraform.module import ModuleEvaluation
from interlock.tools.terraform.plan.changes import (
    PlannedChange,
    name_root_blocks,
    parse_resource_changes,
    strip_instance_keys,
)
from interlock.tools.terraform.review.rules.rule import Remark, ReviewRule
from interlock.tools.terraform.review.rules.table import RULES

_ADDRESS_PATTERN = re.compile(r"(?:module\.[\w-]+\.)*(\w+_\w+|module)\.([\w-]+)")
_STEP_PATTERN = re.compile(r"([^.\[]*)(\[[^\]]*\])?\.?(.*)", re.DOTALL)
_CREATION_ARGUMENTS = (
    "name", "bucket", "cluster_identifier", "cluster_id", "replication_group_id", "db_name", "engine", "hash_key",
    "range_key", "storage_encrypted", "encrypted", "availability_zone", "location", "fifo_queue",
)  # fmt: skip
_SIZE_ARGUMENTS = ("allocated_storage", "storage_mb", "disk_size_gb", "size")
Arguments = Mapping[str, JsonValue]


def list_terraform_findings(unit: UnitComparison) -> list[ChangeFinding]:
    """Return the findings of the arguments, and those of the plan that say something else or worse."""
    if unit.pair.target.deployer not in TERRAFORM_DEPLOYERS or unit.error:
        return []
    findings = [*_iter_argument_findings(unit), *iter_identity_findings(unit), *iter_upgrade_findings(unit)]
    findings += iter_backend_findings(unit)
    findings += _list_masked_findings(unit, findings)
    findings = [finding for finding in findings if not _is_repeated_inside_module(finding, findings, unit)]
    if not unit.terraform or not unit.terraform.verdict:
        return findings
    if unit.terraform.is_planned:
        # The plan knows whether a data store is replaced, which the arguments only suggest.
        findings = [
            finding for finding in findings if (finding.rule, finding.level) != ("immutable", "review")
        ]
    if unit.terraform.is_planned and unit.terraform.origins:
        findings = [_weigh_deletion(finding, unit.terraform.actions) for finding in findings]
    effects = set(map(_identify_effect, findings))
    return findings + [harm for harm in unit.terraform.findings if _identify_effect(harm) not in effects]


def _is_repeated_inside_module(
    finding: ChangeFinding, findings: Sequence[ChangeFinding], unit: UnitComparison
) -> bool:
    """Return whether a module call was read in full, and something in it gets the very same remark."""
    if not finding.key or not get_block_address(finding.subject).startswith("module."):
        return False
    prefix = f"{finding.subject}."
    inner_remarks = {
        (other.rule, other.level, other.key) for other in findings if other.subject.startswith(prefix)
    }
    if (finding.rule, finding.level, finding.key) not in inner_remarks:
        return False
    return not any(call.startswith(prefix) for call in list_unread_modules(unit.after))


def _weigh_deletion(finding: ChangeFinding, actions: Mapping[str, str]) -> ChangeFinding:
    """A pipeline can set variables that the code does not show. Its author can shape its plan, so a harm stays.

    No variable turns a deletion into forgetting, so a plan that forgets the resource is of other code.
    """
    endings = ("delete", "replace", "forget")
    addresses = (address for address, action in actions.items() if any(word in action for word in endings))
    is_destructive = name_root_blocks([finding.subject]) <= name_root_blocks(addresses)
    if finding.rule not in DESTROYING_RULES or not finding.is_harm or is_destructive:
        return finding
    text = f"by the code alone, while your team's plan does not delete it: {finding.text}"
    return finding.model_copy(update={"level": "review", "text": text})


def list_unread_modules(evaluation: Evaluation) -> list[str]:
    """Return the module calls of which only the arguments are known."""
    subjects = {setting.subject for setting in evaluation.settings}
    calls = [
        setting.subject
        for setting in evaluation.settings
        if setting.key == "source" and get_block_address(setting.subject).startswith("module.")
    ]
    return [call for call in calls if not any(subject.startswith(f"{call}.") for subject in subjects)]


def list_created_resources(evaluation: Evaluation) -> list[JsonValue]:
    """Return the `resource_changes` of a plan that creates all resources."""
    resources = _map_resources(evaluation)
    addresses = (address for address in resources if not get_block_address(address).startswith("module."))
    return [_build_plan_entry(address, {}, resources[address]) for address in addresses]


def _identify_effect(finding: ChangeFinding) -> tuple[str, str, str]:
    rule = "destroyed" if finding.rule in DESTROYING_RULES else finding.rule
    return rule, finding.level, mask_instance_keys(finding.subject)


def _list_masked_findings(unit: UnitComparison, findings: Sequence[ChangeFinding]) -> list[ChangeFinding]:
    """Judge again with the sensitive values. These findings name only a rule and a resource."""
    sides = (unit.before, unit.after)
    if not unit.tree or not any(
        isinstance(side, ModuleEvaluation) and side.has_masked_values for side in sides
    ):
        return []
    tree = copy(unit.tree)
    tree.base = tree.base.copy_for_judging()
    tree.head = tree.head.copy_for_judging()
    before = evaluate_side(tree.base, unit.pair.before)
    after = evaluate_side(tree.head, unit.pair.after)
    modules = ModuleComparison.from_evaluations(tree, before, after, unit.pair)
    effects = set(map(_identify_effect, findings))
    return [
        build_resource_finding(
            rule=finding.rule,
            level=finding.level,
            address=mask_instance_keys(finding.subject),
            environment=finding.environment,
        )
        for finding in _iter_argument_findings(replace(unit, before=modules.before, after=modules.after))
        if finding.is_harm and _identify_effect(finding) not in effects
    ]


def _iter_argument_findings(unit: UnitComparison) -> Iterator[ChangeFinding]:
    old_resources = _map_resources(unit.before)
    new_resources = _map_resources(unit.after)
    added_resources = {address: new_resources[address] for address in new_resources.keys() - old_resources}
    moves = [*unit.moves, *_iter_implied_moves(old_resources, new_resources)]
    unit = replace(unit, moves=moves)
    move_targets = {
        target
        for address in old_resources.keys() - new_resources
        for target in _follow_moves(address, unit.moves)
    }
    hidden_move_targets = [target for source, target in unit.moves if _can_hide_resource(unit.before, source)]
    for address in old_resources | new_resources:
        before = old_resources.get(address, {})
        after = new_resources.get(address, {})
        if before == after or _is_rendered_upgrade(unit, address):
            continue
        is_moved_here = address in move_targets or _is_named(address, hidden_move_targets)
        if not (before and after) and _may_have_no_instances(unit, address):
            continue
        if not after:
            yield from _iter_removal_findings(unit, address, before, added_resources)
        elif before or not (is_moved_here or unit.before.can_hide_setting(address, "")):
            for finding in _apply_rules(address, before, after, unit.pair.target.environment):
                if (
                    finding.rule != "retention"
                    or before
                    or not _is_for_new_store(unit, address, added_resources)
                ):
                    yield finding


def _is_for_new_store(unit: UnitComparison, address: str, added_addresses: Collection[str]) -> bool:
    """Return whether the change creates this data store, or the one that `bucket` names. It has no data to lose."""
    block = strip_instance_keys(address)
    if _creates_store(unit, block, added_addresses):
        return True
    references = map(strip_instance_keys, _list_block_values(unit, block, "bucket"))
    stores = [reference.rpartition(".")[0] for reference in references]
    return bool(stores) and all(_creates_store(unit, store, added_addresses) for store in stores)


def _creates_store(unit: UnitComparison, block: str, added_addresses: Collection[str]) -> bool:
    """A new block proves no new store: it may configure, import or rename one that exists."""
    if block not in map(strip_instance_keys, added_addresses) or _can_hide_resource(unit.before, block):
        return False
    if any(strip_instance_keys(setting.subject) == block for setting in unit.before.settings):
        return False
    *_, resource_type, name = block.split(".")
    if not classify_data_stored_by_type(resource_type):
        return False
    return not _may_adopt_resource(unit, f"{resource_type}.{name}")


def _may_adopt_resource(unit: UnitComparison, name: str) -> bool:
    """Look for the `to` of an `import` or `moved` block in the text, which covers JSON and generated code too."""
    if not unit.tree or not unit.pair.after:
        return True
    pattern = re.compile(rb'\bto"?\s*[=:][\s(]*.{0,500}?' + re.escape(name.encode()) + rb"(?![\w-])")
    return any(pattern.search(unit.tree.head.files.get(path, b"")) for path in unit.pair.after.paths)


def _iter_implied_moves(
    old_resources: Mapping[str, Arguments], new_resources: Mapping[str, Arguments]
) -> Iterator[tuple[str, str]]:
    """Terraform keeps a resource as instance 0 when it gains or loses `count`."""
    for address in old_resources.keys() - new_resources:
        for target in (f"{address}[0]", address.removesuffix("[0]")):
            if target in new_resources and not get_block_address(address).startswith("module."):
                yield address, target


def _is_rendered_upgrade(unit: UnitComparison, address: str) -> bool:
    """A new version can rename its variables, so its resources are judged instead of the call's arguments."""
    requests = set()
    for side in (unit.before, unit.after):
        if not isinstance(side, ModuleEvaluation):
            return False
        call = side.remote_calls.get(f"{address}.")
        if call is None or call.request not in side.fetched_modules:
            return False
        requests.add(call.request)
    return len(requests) == 2


def _may_have_no_instances(unit: UnitComparison, address: str) -> bool:
    """Published modules declare many optional resources, so an unknown `count` in one proves nothing."""
    evaluations = (side for side in (unit.before, unit.after) if isinstance(side, ModuleEvaluation))
    prefixes = (prefix for evaluation in evaluations for prefix in evaluation.remote_calls)
    return any(address.startswith(prefix) and "[*]" in address.removeprefix(prefix) for prefix in prefixes)


def _iter_removal_findings(
    unit: UnitComparison, address: str, before: Arguments, added_resources: Mapping[str, Arguments]
) -> Iterator[ChangeFinding]:
    """Say what becomes of a resource whose address leaves the code. A move to a missing address deletes it."""
    environment = unit.pair.target.environment
    build_note = partial(ChangeFinding, level="note", subject=address, environment=environment)
    move_targets = _follow_moves(address, unit.moves)
    kept_names = _list_kept_names(unit)
    if new_address := next((target for target in move_targets if target in added_resources), ""):
        yield build_note(rule="moved", text=f"Moves {address} to {new_address}.")
        yield from _apply_rules(new_address, before, added_resources[new_address], environment)
    elif any(_is_named(name, kept_names) for name in (address, *move_targets)):
        yield build_note(rule="forgotten", text=f"Stops managing {describe_resource(address)}, which stays.")
    elif not (
        any(_can_hide_resource(unit.after, target) for target in move_targets)
        or unit.after.can_hide_setting(address, "")
    ):
        yield from _apply_rules(address, before, {}, environment)


def _apply_rules(
    address: str, before: Arguments, after: Arguments, environment: str
) -> Iterator[ChangeFinding]:
    change = _build_change(address, before, after)
    baseline = _build_change(address, before, before)
    reported_paths = set[object]()
    for rule in (*RULES, _FIXED_ARGUMENT_RULE):
        old_remarks = list(rule.check_change(baseline)) if before else []
        for remark in rule.check_change(change):
            is_repetition = rule.id in ("weakened", "retention") and remark.path in reported_paths
            if remark.level == "note" or remark in old_remarks or is_repetition:
                continue
            if rule.id == "wide-access" and _loses_only_entries(before, after):
                continue
            reported_paths.add(remark.path)
            yield build_resource_finding(
                rule=rule.id,
                level=remark.level,
                address=address,
                action=change.action,
                environment=environment,
                detail=remark.text,
                ports=remark.ports,
            )


def _loses_only_entries(before: Arguments, after: Arguments) -> bool:
    """Return whether each changed argument is a YAML list, such as of users, that gains no entry."""
    for key in (key for key in {*before, *after} if before.get(key) != after.get(key)):
        texts = (before.get(key), after.get(key))
        # An alias can expand without limit, and two placeholders need not be the same value.
        if not all(isinstance(text, str) and is_known(text) and "&" not in text for text in texts):
            return False
        try:
            old_entries, new_entries = (yaml.safe_load(str(text)) for text in texts)
        except (yaml.YAMLError, ValueError, RecursionError):
            return False
        if not (isinstance(old_entries, list) and isinstance(new_entries, list)):
            return False
        if any(entry not in old_entries for entry in new_entries):
            return False
    return True


def _map_resources(evaluation: Evaluation) -> dict[str, dict[str, JsonValue]]:
    resources: dict[str, dict[str, JsonValue]] = {}
    for setting in evaluation.settings:
        is_argument = not setting.key.startswith(("count", "for_each"))
        if is_argument and _ADDRESS_PATTERN.fullmatch(strip_instance_keys(setting.subject)):
            resources.setdefault(setting.subject, {})[setting.key] = setting.value
    return resources


def _list_block_values(unit: UnitComparison, block: str, key: str) -> list[str]:
    """Return one argument of each block of a kind in the files where it changes."""
    return [
        value
        for difference in unit.differences
        if (difference.subject, difference.key) == (block, key) and difference.after
        for value in difference.after.split("; ")
    ]


def _is_named(address: str, names: Iterable[str]) -> bool:
    """Return whether one of the names is the address or its module."""
    return any(f".{name}{suffix}" in f".{address}." for name in names for suffix in ".[")


def _follow_moves(address: str, moves: Sequence[tuple[str, str]]) -> list[str]:
    """Return each address to which `moved` blocks take the resource, also through one another."""
    addresses = [address]
    unused_moves = list(moves)
    for current_address in addresses:  # the list grows while it is read
        matching_moves = [move for move in unused_moves if _is_named(current_address, [move[0]])]
        unused_moves = [move for move in unused_moves if move not in matching_moves]
        addresses.extend(current_address.replace(source, target, 1) for source, target in matching_moves)
    return addresses[1:]


def _can_hide_resource(evaluation: Evaluation, address: str) -> bool:
    """Return whether an address may exist in an unread module, or among instances that are unknown."""
    if evaluation.can_hide_setting(address, ""):
        return True
    return "module." in address and any(
        address.startswith(f"{call}.") for call in list_unread_modules(evaluation)
    )


def _list_kept_names(unit: UnitComparison) -> list[str]:
    """Return what `removed` blocks keep. A block without `destroy = false` deletes its resource."""
    names = _list_block_values(unit, "removed", "from")
    destroy_values = _list_block_values(unit, "removed", "lifecycle.destroy")
    if len(names) != len(destroy_values):
        return []
    return [name for name, destroy in zip(names, destroy_values, strict=True) if destroy == "false"]


def _build_change(address: str, before: Arguments, after: Arguments) -> PlannedChange:
    return parse_resource_changes(
        JsonView({"resource_changes": [_build_plan_entry(address, before, after)]})
    )[0]


def _build_plan_entry(address: str, before: Arguments, after: Arguments) -> JsonValue:
    before = _restore_hidden_values(before)
    after = _restore_hidden_values(after)
    action = "update" if before else "create"
    *_, resource_type, name = strip_instance_keys(address).split(".")
    change: JsonValue = {
        "actions": [action if after else "delete"],
        "before": _nest_arguments(_blank_unknown_values(before)),
        "after": _nest_arguments(_blank_unknown_values(after)),
        "after_unknown": _nest_arguments({key: not is_known(value) for key, value in after.items()}),
    }
    return {
        "address": address,
        "mode": "managed",
        "type": resource_type,
        "name": name,
        "change": change,
    }


def _restore_hidden_values(arguments: Arguments) -> Arguments:
    """Make hidden values known as markers, so that the rules see who gains a role, and the text around a secret."""
    return {
        key: json.loads(restore_secret_markers(restore_personal_markers(json.dumps(value, default=str))))
        for key, value in arguments.items()
    }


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


def _find_fixed_arguments(change: PlannedChange) -> Iterator[Remark]:
    if change.action != "update" or not classify_data_stored_by_type(change.type):
        return
    for name, before in change.before.items():
        after = change.after.get(name)
        if name in _CREATION_ARGUMENTS and before is not None and after not in (None, before):
            yield Remark(
                "review", f"a new {name} usually replaces it and loses its data; only a plan can tell"
            )
        if name in _SIZE_ARGUMENTS and isinstance(before, int) and isinstance(after, int) and after < before:
            yield Remark("stop", f"{name} goes from {before} to {after}, and storage cannot shrink in place")


_FIXED_ARGUMENT_RULE = ReviewRule("immutable", "a data store cannot change in place", _find_fixed_arguments)

"""Finds the harms of a Terraform change, in its plan and in its evaluated arguments.

The arguments get the rules of the plan review. They need no state, so their findings may quote values.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import replace
from functools import partial

from pydantic import JsonValue

from interlock.core.assessment.data_stores import classify_data_stored_by_type
from interlock.core.assessment.model import ChangeFinding
from interlock.core.assessment.terraform import (
    DESTROYING_RULES,
    build_resource_finding,
    describe_resource,
    mask_instance_keys,
)
from interlock.tools.iac.drafts.preview.differences import get_block_address
from interlock.tools.iac.drafts.preview.targets import TERRAFORM_DEPLOYERS
from interlock.tools.iac.drafts.preview.terraform_blocks import follow_moves, is_named, strip_keys
from interlock.tools.iac.drafts.preview.terraform_modules import ModuleComparison
from interlock.tools.iac.drafts.preview.units import UnitComparison, evaluate_side
from interlock.tools.iac.drafts.review.terraform_backends import iter_backend_findings
from interlock.tools.iac.drafts.review.terraform_identities import iter_identity_findings
from interlock.tools.iac.drafts.review.terraform_resources import (
    ResourceUpdate,
    build_plan_entry,
    is_policy_document,
    iter_implied_moves,
    iter_resource_updates,
    map_resources,
    prepare_arguments,
)
from interlock.tools.iac.drafts.review.terraform_rules import iter_rule_findings
from interlock.tools.iac.drafts.review.terraform_symbols import Arguments
from interlock.tools.iac.drafts.review.terraform_upgrades import iter_upgrade_findings
from interlock.tools.iac.rendering.basis.model import Evaluation
from interlock.tools.iac.rendering.terraform.module import ModuleEvaluation
from interlock.tools.iac.terraform.plan.changes import name_root_blocks

_INDEX_PATTERN = re.compile(r"\[[^\][]*+\]")


def list_terraform_findings(unit: UnitComparison) -> list[ChangeFinding]:
    """Return the findings of the arguments, and those of the plan that say something else or worse."""
    if unit.pair.target.deployer not in TERRAFORM_DEPLOYERS or unit.error:
        return []
    findings = [*_iter_argument_findings(unit), *iter_identity_findings(unit), *iter_upgrade_findings(unit)]
    findings += iter_backend_findings(unit)
    findings += _iter_unprotected_resources(unit)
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
    if isinstance(evaluation, ModuleEvaluation):
        subjects |= evaluation.unreached_prefixes
    calls = [
        setting.subject
        for setting in evaluation.settings
        if setting.key == "source" and get_block_address(setting.subject).startswith("module.")
    ]
    return [call for call in calls if not any(subject.startswith(f"{call}.") for subject in subjects)]


def list_created_resources(evaluation: Evaluation) -> list[JsonValue]:
    """Return the `resource_changes` of a plan that creates all resources."""
    resources = map_resources(evaluation)
    return [
        build_plan_entry(address, {}, prepare_arguments(address, arguments, {}))
        for address, arguments in resources.items()
        if not get_block_address(address).startswith(("module.", "data.")) and "[*]" not in address
    ]


def _identify_effect(finding: ChangeFinding) -> tuple[str, str, str]:
    rule = "destroyed" if finding.rule in DESTROYING_RULES else finding.rule
    return rule, finding.level, mask_instance_keys(finding.subject)


def _list_masked_findings(unit: UnitComparison, findings: Sequence[ChangeFinding]) -> list[ChangeFinding]:
    """Judge again with the sensitive values."""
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
    revealed_unit = replace(unit, before=modules.before, after=modules.after)
    return mask_further_findings(_iter_argument_findings(revealed_unit), findings)


def mask_further_findings(
    revealed_findings: Iterable[ChangeFinding], findings: Sequence[ChangeFinding]
) -> list[ChangeFinding]:
    """Return the harms that only the sensitive values show. They name only a rule and a resource."""
    effects = set(map(_identify_effect, findings))
    return [
        build_resource_finding(
            rule=finding.rule,
            level=finding.level,
            address=mask_instance_keys(finding.subject),
            environment=finding.environment,
        )
        for finding in revealed_findings
        if finding.is_harm and _identify_effect(finding) not in effects
    ]


def _iter_argument_findings(unit: UnitComparison) -> Iterator[ChangeFinding]:
    environment = unit.pair.target.environment
    updates = list(iter_resource_updates(unit))
    for update in updates:
        if update.before != update.after and not _is_rendered_upgrade(unit, update.address):
            yield from iter_rule_findings(update.address, update.before, update.after, environment)
    old_resources = map_resources(unit.before)
    new_resources = map_resources(unit.after)
    unit = replace(unit, moves=[*unit.moves, *iter_implied_moves(old_resources, new_resources)])
    added_addresses = new_resources.keys() - old_resources
    paired_addresses = {update.old_address for update in updates}
    for address, before in old_resources.items():
        if address in new_resources or is_policy_document(address) or _may_have_no_instances(unit, address):
            continue
        if "[*]" not in address or address not in paired_addresses:
            yield from _iter_removal_findings(unit, address, before, added_addresses)
    for address, arguments in map_created_resources(unit, updates).items():
        for finding in iter_rule_findings(address, {}, arguments, environment):
            if finding.rule != "retention" or not _is_for_new_store(unit, address, added_addresses):
                yield finding


def map_created_resources(unit: UnitComparison, updates: Sequence[ResourceUpdate]) -> dict[str, Arguments]:
    """Return the arguments of the resources that the old code is known to lack."""
    hidden_move_targets = [target for source, target in unit.moves if _can_hide_resource(unit.before, source)]
    kept_addresses = {update.address for update in updates}
    return {
        address: prepare_arguments(address, arguments, {})
        for address, arguments in map_resources(unit.after).items()
        if address not in kept_addresses
        and not is_named(address, hidden_move_targets)
        and not unit.before.can_hide_setting(address, "")
        and not _may_have_no_instances(unit, address)
    }


def _iter_unprotected_resources(unit: UnitComparison) -> Iterator[ChangeFinding]:
    """No evaluation and no plan has `prevent_destroy`, so it is read from the changed code."""
    for difference in unit.differences:
        is_switch = difference.key.rpartition(".")[2] == "prevent_destroy"
        if is_switch and difference.before not in (None, "false") and difference.after != "true":
            yield build_resource_finding(
                rule="protection-off",
                level="review",
                address=difference.subject,
                environment=unit.pair.target.environment,
                detail="prevent_destroy is switched off",
            )


def _is_for_new_store(unit: UnitComparison, address: str, added_addresses: Collection[str]) -> bool:
    """Return whether the change creates this data store, or the one that `bucket` names. It has no data to lose."""
    block = strip_keys(address)
    if _creates_store(unit, block, added_addresses):
        return True
    references = _list_block_values(unit, block, "bucket")
    stores = [_INDEX_PATTERN.sub("", reference).rpartition(".")[0] for reference in references]
    return bool(stores) and all(_creates_store(unit, store, added_addresses) for store in stores)


def _creates_store(unit: UnitComparison, block: str, added_addresses: Collection[str]) -> bool:
    """A new block proves no new store: it may configure, import or rename one that exists."""
    if block not in map(strip_keys, added_addresses) or _can_hide_resource(unit.before, block):
        return False
    if any(strip_keys(setting.subject) == block for setting in unit.before.settings):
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
    unit: UnitComparison, address: str, before: Arguments, added_addresses: Collection[str]
) -> Iterator[ChangeFinding]:
    """Say what becomes of a resource whose address leaves the code. A move to a missing address deletes it."""
    environment = unit.pair.target.environment
    build_note = partial(ChangeFinding, level="note", subject=address, environment=environment)
    move_targets = follow_moves(address, unit.moves)
    kept_names = _list_kept_names(unit)
    if new_address := next((target for target in move_targets if target in added_addresses), ""):
        yield build_note(rule="moved", text=f"Moves {address} to {new_address}.")
    elif any(is_named(name, kept_names) for name in (address, *move_targets)):
        yield build_note(rule="forgotten", text=f"Stops managing {describe_resource(address)}, which stays.")
    elif not (
        any(_can_hide_resource(unit.after, target) for target in move_targets)
        or unit.after.can_hide_setting(address, "")
    ):
        yield from iter_rule_findings(address, prepare_arguments(address, before, {}), {}, environment)


def _list_block_values(unit: UnitComparison, block: str, key: str) -> list[str]:
    """Return one argument of each block of a kind in the files where it changes."""
    return [
        value
        for difference in unit.differences
        if (difference.subject, difference.key) == (block, key) and difference.after
        for value in difference.after.split("; ")
    ]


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

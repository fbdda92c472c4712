"""Applies the rules of the plan review to the arguments of one resource.

An unknown old value may have been a protection. What rests on such a doubt is at most `review`.
So is exposure that only the arguments of an unread module suggest.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

import yaml
from pydantic import JsonValue

from interlock.core.assessment.data_stores import classify_data_stored_by_type
from interlock.core.assessment.model import ChangeFinding
from interlock.core.assessment.terraform import build_resource_finding
from interlock.core.formats.placeholders import is_known
from interlock.tools.iac.drafts.review.terraform_resources import build_change, is_policy_document
from interlock.tools.iac.drafts.review.terraform_symbols import SYMBOL_PATTERN, Arguments, collect_symbols
from interlock.tools.iac.rendering.basis.unknowns import COMPUTED
from interlock.tools.iac.terraform.plan.changes import PlannedChange
from interlock.tools.iac.terraform.review.rules.rule import Remark, ReviewRule
from interlock.tools.iac.terraform.review.rules.table import RULES

_CREATION_ARGUMENTS = (
    "name", "bucket", "cluster_identifier", "cluster_id", "replication_group_id", "db_name", "engine", "hash_key",
    "range_key", "storage_encrypted", "encrypted", "availability_zone", "location", "fifo_queue",
)  # fmt: skip
_SIZE_ARGUMENTS = ("allocated_storage", "storage_mb", "disk_size_gb", "size")


def iter_rule_findings(
    address: str, before: Arguments, after: Arguments, environment: str
) -> Iterator[ChangeFinding]:
    is_doubtful = is_policy_document(address) or ("[*]" in address and not (before and after))
    for rule, remark in iter_remarks(address, before, after):
        yield build_resource_finding(
            rule=rule,
            level="review" if is_doubtful else remark.level,
            address=address,
            environment=environment,
            detail=SYMBOL_PATTERN.sub("(unknown)", remark.text),
            ports=SYMBOL_PATTERN.sub("(unknown)", remark.ports),
        )


def iter_remarks(address: str, before: Arguments, after: Arguments) -> Iterator[tuple[str, Remark]]:
    """Yield each harm with its rule."""
    if not is_policy_document(address):
        after = {key: _hide_new_symbols(value, before.get(key)) for key, value in after.items()}
        before = {key: _hide_new_symbols(value, value) for key, value in before.items()}
    remarks = list(_iter_new_remarks(address, before, after))
    yield from remarks
    assumptions = {
        key: _assume_protection(after.get(key))
        for key, value in before.items()
        if after
        and not is_known(value)
        and after.get(key) in (True, False, None)
        and not any(name.startswith(f"{key}.") for name in after)
    }
    if not assumptions:
        return
    reported_paths = {remark.path for _, remark in remarks}
    switches = {key: value for key, value in assumptions.items() if isinstance(after.get(key), bool)}
    for wanted_rule, values in (("protection-off", assumptions), ("weakened", switches)):
        for rule, remark in _iter_new_remarks(address, {**before, **values}, after):
            if rule == wanted_rule and remark.path not in reported_paths:
                reported_paths.add(remark.path)
                yield rule, replace(remark, level="review", text=f"{remark.text}; its old value is unknown")


def _assume_protection(new_value: JsonValue) -> JsonValue:
    """Return the opposite of a switch, or the shortest period."""
    return 1 if type(new_value) is int else not new_value


def _hide_new_symbols(value: JsonValue, old_value: JsonValue) -> JsonValue:
    """The rules read the text around a symbol only if the old value has that symbol too."""
    if SYMBOL_PATTERN.fullmatch(str(value)) or collect_symbols(value) - collect_symbols(old_value):
        return COMPUTED
    return value


def _iter_new_remarks(address: str, before: Arguments, after: Arguments) -> Iterator[tuple[str, Remark]]:
    change = build_change(address, before, after)
    baseline = build_change(address, before, before)
    reported_paths = set[object]()
    for rule in (*RULES, _FIXED_ARGUMENT_RULE):
        old_remarks = list(rule.check_change(baseline)) if before else []
        for remark in rule.check_change(change):
            is_repetition = rule.id in ("weakened", "retention") and remark.path in reported_paths
            if remark.level == "note" or remark in old_remarks or is_repetition:
                continue
            if rule.id == "wide-access" and loses_only_entries(before, after):
                continue
            reported_paths.add(remark.path)
            yield rule.id, remark


def loses_only_entries(before: Arguments, after: Arguments) -> bool:
    """Return whether each changed argument is a YAML list, such as of users, that gains no entry."""
    for key in (key for key in {*before, *after} if before.get(key) != after.get(key)):
        texts = (before.get(key), after.get(key))
        # An alias can expand without limit, and two placeholders need not be the same value.
        if not all(isinstance(text, str) and is_known(text) and "&" not in text for text in texts):
            return False
        try:
            old_entries, new_entries = (yaml.safe_load(str(text)) for text in texts)
        except yaml.YAMLError, ValueError, RecursionError:
            return False
        if not (isinstance(old_entries, list) and isinstance(new_entries, list)):
            return False
        if any(entry not in old_entries for entry in new_entries):
            return False
    return True


def _find_fixed_arguments(change: PlannedChange) -> Iterator[Remark]:
    if change.action != "update" or not classify_data_stored_by_type(change.type):
        return
    for name, before in change.before.items():
        after = change.after.get(name)
        if name in _CREATION_ARGUMENTS and before is not None and after not in (None, before):
            yield Remark(
                "review",
                f"a new {name} usually replaces it and loses its data; only a plan can tell",
                (name,),
            )
        if name in _SIZE_ARGUMENTS and isinstance(before, int) and isinstance(after, int) and after < before:
            yield Remark(
                "stop", f"{name} goes from {before} to {after}, and storage cannot shrink in place", (name,)
            )


_FIXED_ARGUMENT_RULE = ReviewRule("immutable", "a data store cannot change in place", _find_fixed_arguments)

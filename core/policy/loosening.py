"""Describes where new change rules may allow more than the old ones.

Like the check in `widening`, it errs on the safe side.

Rules, freezes and caps only tighten. So each old one needs a new one that selects at least the same changes
and is at least as strict. Two new ones that only achieve this together are not recognized. Environments
determine which changes a rule selects, so a change to the clusters of any environment counts if any rule
names one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from datetime import timedelta
from functools import partial

from interlock.core.policy.bundle import PolicyManifest
from interlock.core.policy.change_rules import (
    REQUESTER_SWITCHES,
    ApprovalRule,
    Cap,
    ChangePolicy,
    FreezeWindow,
    MinimumRequirements,
    NightRule,
    Selection,
    is_pattern,
    matches_any_pattern,
)

_OWN_SIGNATURE_SWITCHES = ("requester_may_sign", "not_production")


def iter_change_rule_loosenings(old: PolicyManifest, new: PolicyManifest) -> Iterator[str]:
    """Yield a description of each difference that may allow more changes.

    Yield nothing if the new rules are at least as strict.
    """
    old_changes, new_changes = old.changes, new.changes
    yield from _iter_loosened_defaults(old_changes, new_changes)
    keeps_rule = partial(_keeps_approval_rule, has_places=bool(new_changes.not_production))
    yield from _iter_removed_or_loosened_rules("rule", old_changes.rules, new_changes.rules, keeps_rule)
    yield from _iter_removed_or_loosened_rules(
        "freeze", old_changes.freezes, new_changes.freezes, _is_freeze_at_least_as_strict
    )
    yield from _iter_removed_or_loosened_rules(
        "cap", old_changes.caps, new_changes.caps, _is_cap_at_least_as_strict
    )
    yield from iter_own_signature_loosenings(old_changes, new_changes)
    for name in sorted({*new_changes.gitops_owned} - {*old_changes.gitops_owned}):
        yield f"objects that GitOps owns may be changed in environment {name}"
    for name in new_changes.list_enabled_switches():
        if name not in (*old_changes.list_enabled_switches(), *REQUESTER_SWITCHES, *_OWN_SIGNATURE_SWITCHES):
            yield f"the switch {name} is turned on"
    if (
        old_changes.urgent_fixes
        and old_changes.default_pod_cap is not None
        and new_changes.default_pod_cap is None
    ):
        yield "the default cap on pods is lifted"
    if new_changes.approval_days > old_changes.approval_days > 0:
        yield "approval_days is raised"
    if new_changes.request_max_age > old_changes.request_max_age:
        yield "the age of requests is loosened"
    if _map_environments_to_clusters(old) != _map_environments_to_clusters(new) and (
        old_changes.environments() or new_changes.environments()
    ):
        yield "environments are changed, and the rules of changes name some"


def iter_own_signature_loosenings(before: ChangePolicy, after: ChangePolicy) -> Iterator[str]:
    """Yield a description of each new way in which a requester may sign without a rule's `others`."""
    yield from iter_night_rule_loosenings(before.night_rule, after.night_rule)
    if after.requester_may_sign and not before.requester_may_sign:
        yield "the switch requester_may_sign is turned on"
    for place in after.not_production:
        earlier_groups = before.collect_place_groups(place.cluster, place.namespace)
        for group in sorted(set(place.groups) - earlier_groups):
            yield f"the right of {group} to sign alone in {place} is new"


def iter_night_rule_loosenings(before: NightRule | None, after: NightRule | None) -> Iterator[str]:
    """Yield a description of each way in which the night rule may let more be approved alone."""
    if after is None:
        return
    if before is None:
        yield f"the night rule, by which {after.group} approves its own {', '.join(after.actions)}, is new"
        return
    is_loosened_by_field = {
        "group": after.group != before.group,
        "actions": _has_added_names(after.actions, before.actions),
        "environments": _has_added_names(after.environments, before.environments),
        "namespaces": _has_added_names(after.namespaces, before.namespaces),
        "login_within": after.login_within > before.login_within,
        "alert_within": after.alert_within > before.alert_within,
        "max_uses": after.max_uses > before.max_uses,
        "period": after.period < before.period,
        "review_within": after.review_within > before.review_within,
    }
    for field, is_loosened in is_loosened_by_field.items():
        if is_loosened:
            yield f"the night rule is loosened in its {field}"


def _has_added_names(after: Sequence[str], before: Sequence[str]) -> bool:
    """Compare two lists, of which an empty one selects everything."""
    return bool(before) and not (after and {*after} <= {*before})


def _iter_loosened_defaults(old_changes: ChangePolicy, new_changes: ChangePolicy) -> Iterator[str]:
    pairs: tuple[tuple[str, MinimumRequirements, MinimumRequirements], ...] = (
        ("low-risk", old_changes.defaults.low, new_changes.defaults.low),
        ("medium-risk", old_changes.defaults.medium, new_changes.defaults.medium),
        ("high-risk", old_changes.defaults.high, new_changes.defaults.high),
        ("break-glass", old_changes.break_glass, new_changes.break_glass),
    )
    for name, before, after in pairs:
        if not _is_rule_at_least_as_strict(after, before):
            yield f"what {name} changes need is loosened"
    for field in ("executions_per_hour", "pods"):
        if getattr(new_changes.defaults, field) > getattr(old_changes.defaults, field):
            yield f"the default cap of {field} is loosened"


def _iter_removed_or_loosened_rules[SelectionT: Selection](
    kind: str,
    old_parts: Sequence[SelectionT],
    new_parts: Sequence[SelectionT],
    is_as_strict: Callable[[SelectionT, SelectionT], bool],
) -> Iterator[str]:
    new_names = {part.name for part in new_parts}
    for before in old_parts:
        if not any(
            _is_selection_superset(after, before) and is_as_strict(after, before) for after in new_parts
        ):
            yield f"{kind} {before.name} is {'loosened' if before.name in new_names else 'gone'}"


def _is_selection_superset(after: Selection, before: Selection) -> bool:
    return all(
        _is_selector_superset(getattr(after, field), getattr(before, field))
        for field in ("actions", "risks", "environments", "namespaces")
    )


def _is_selector_superset(after: Sequence[str], before: Sequence[str]) -> bool:
    """An empty selector selects everything. Only the same pattern is known to cover a pattern."""
    if not after or not before:
        return not after
    return all(name in after if is_pattern(name) else matches_any_pattern(name, after) for name in before)


def _keeps_approval_rule(after: ApprovalRule, before: ApprovalRule, *, has_places: bool) -> bool:
    """Outside the places that are not production, one other person signs whatever the rules say."""
    implied_count = 0 if has_places else 1
    keeps_others = max(after.other_count, implied_count) >= before.other_count
    return keeps_others and _is_rule_at_least_as_strict(after, before)


def _is_rule_at_least_as_strict(
    after: ApprovalRule | MinimumRequirements, before: ApprovalRule | MinimumRequirements
) -> bool:
    return (
        (after.quorum or 1) >= (before.quorum or 1)
        and {*after.groups} >= {*before.groups}
        and _has_no_added_channels(after.channels, before.channels)
        and _is_duration_no_longer(after.login_within, before.login_within)
        and _is_duration_no_longer(after.max_age, before.max_age)
    )


def _has_no_added_channels(after: Sequence[str] | None, before: Sequence[str] | None) -> bool:
    return before is None or (after is not None and {*after} <= {*before})


def _is_duration_no_longer(after: timedelta | None, before: timedelta | None) -> bool:
    return before is None or (after is not None and after <= before)


def _is_freeze_at_least_as_strict(after: FreezeWindow, before: FreezeWindow) -> bool:
    return (
        before.break_glass >= after.break_glass
        and {*after.weekly} >= {*before.weekly}
        and {*after.dated} >= {*before.dated}
    )


def _is_cap_at_least_as_strict(after: Cap, before: Cap) -> bool:
    return all(
        old_limit is None or (new_limit is not None and new_limit <= old_limit)
        for old_limit, new_limit in (
            (before.executions_per_hour, after.executions_per_hour),
            (before.pods, after.pods),
        )
    )


def _map_environments_to_clusters(header: PolicyManifest) -> dict[str, frozenset[str]]:
    return {name: frozenset(environment.clusters) for name, environment in header.environments.items()}

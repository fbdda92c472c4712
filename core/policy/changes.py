"""Pure functions that compute what a change requires and when it is blocked: quorum, groups, channels, ages,
freezes and caps.

Threat: a change passes with fewer people, older logins or a weaker channel than the team specified.

Mechanism: only the policy's switches and places lower the defaults. Matching rules, freezes and caps only tighten
them. The strictest value wins, regardless of order.

Guarantee: adding a rule, freeze or cap never allows more. A cluster that is in no environment is subject to
the rules of all environments, and a cluster-wide change is subject to the rules of every namespace.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Literal

from interlock.core.errors import UnknownName
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.policy.change_rules import (
    BUILT_IN_HOURLY_CAP,
    TWO_PERSON_QUORUM,
    ApprovalRule,
    ChangeAttributes,
    ChangePolicy,
    Channel,
    FreezeWindow,
    MinimumRequirements,
    find_latest_time,
    list_unmatched_patterns,
)

if TYPE_CHECKING:
    from interlock.core.policy.bundle import PolicyManifest

_SELECTING_FIELDS = {"name", "actions", "risks", "environments", "namespaces"}
_ACTIONS_RATED_BY_EFFECT = ("patch-object", "restore-version", "delete-object")
_HOUR = timedelta(hours=1)
# Enough for a year of adjoining windows. The end of a longer freeze is not worth reporting.
_MAX_ADJOINING_WINDOWS = 400
_APPLY_ACTION = "apply"


@dataclass(frozen=True)
class CountedChanges:
    """Which changes an hourly cap counts, and how."""

    group: Literal["all", "confined", "others"]
    is_built_in: bool

    def count_steps(self, action: str, step_count: int) -> int:
        """The built-in cap counts an apply once. A cap that the team has set counts each of its objects."""
        return 1 if self.is_built_in and action == _APPLY_ACTION else step_count


@dataclass(frozen=True)
class ApprovalRequirements:
    """The approvals that a change needs, and the names of the rules that require them.

    `quorum` different people must approve, and at most `requester_seats` of them may be requesters. Each of the
    `groups` must include an approver who is no requester, and one person may cover several groups. In place of
    all that, one member of `alone_groups` is enough. Each approver must use one of the `channels` and must have
    signed in within `login_within`. The change expires `max_age` after it was proposed.
    """

    rule: str
    quorum: int
    groups: tuple[str, ...]
    channels: frozenset[Channel]
    login_within: timedelta
    max_age: timedelta
    requester_seats: int = 0
    alone_groups: tuple[str, ...] = ()

    @property
    def others(self) -> int:
        """How many of the quorum must not have requested the change. It is at least one."""
        return self.quorum - self.requester_seats


@dataclass(frozen=True)
class Freeze:
    """The freeze that blocks a change.

    `until` is when no freeze blocks it any more, or None if that is more than a year away.
    """

    name: str
    until: datetime | None


def need(changes: ChangePolicy, case: ChangeAttributes) -> ApprovalRequirements:
    """Return the approval requirements of a change.

    They are the strictest of the defaults, the matching rules and, if they apply, the break-glass settings.
    An automated change and a break-glass change need at least two people. If the policy says so, a routine
    change needs no more than the default quorum of medium risk. The other requirements of high risk stay.
    Under `urgent_fixes`, a large workload raises the default quorum, and an exact undo lowers it.
    `requester_may_sign` gives a requester one seat of each quorum that no rule sets.

    `case.solo` lowers the quorum to one, even for those, and changes nothing else. The caller is responsible
    for letting the requester approve in that case, and for noting it in the audit log.
    """
    risk_defaults = [_get_risk_defaults(changes, part) for part in case.list_parts()]
    rules = [rule for rule in changes.rules if rule.matches_change(case)]
    parts: list[MinimumRequirements | ApprovalRule] = [
        *risk_defaults,
        *rules,
        *([changes.break_glass] if case.break_glass else []),
    ]
    default_quorums = [part.quorum for part in parts if isinstance(part, MinimumRequirements)]
    default_quorum = max(*default_quorums, case.min_quorum, TWO_PERSON_QUORUM if case.automated else 1)
    default_others = default_quorum - 1 if changes.requester_may_sign else default_quorum
    quorum = max([default_quorum, *(rule.quorum or 1 for rule in rules)])
    others = max(1, default_others, *(rule.other_count for rule in rules))
    channels = frozenset.intersection(*(frozenset(part.channels) for part in parts if part.channels))
    return ApprovalRequirements(
        rule=", ".join(_list_applied_rule_names(changes, rules, case)),
        quorum=1 if case.solo else quorum,
        requester_seats=0 if case.solo or case.automated else quorum - others,
        alone_groups=_list_alone_groups(changes, rules, case),
        groups=tuple(sorted({group for part in parts for group in part.groups})),
        channels=channels,
        login_within=min(part.login_within for part in parts if part.login_within),
        max_age=min(part.max_age for part in parts if part.max_age),
    )


def compute_long_lifetime(changes: ChangePolicy, case: ChangeAttributes) -> timedelta:
    """Return the lifetime of a change that may wait for days. A rule's `max_age` and break-glass still limit it."""
    usual_lifetime = need(changes, case).max_age
    if case.break_glass:
        return usual_lifetime
    rule_limits = [rule.max_age for rule in changes.rules if rule.max_age and rule.matches_change(case)]
    long_lifetime = min([timedelta(days=changes.approval_days), *rule_limits])
    return max(usual_lifetime, long_lifetime)


def compute_terms_digest(
    changes: ChangePolicy, case: ChangeAttributes, *, lifetime: timedelta, decider_rules: Iterable[str]
) -> str:
    """Return a digest of all that the rules say about one change. A rule for other changes does not move it."""
    requirements = need(changes, case)
    allowed_lifetime = requirements.max_age
    if lifetime > allowed_lifetime:
        allowed_lifetime = compute_long_lifetime(changes, case)
    limits = [part for part in (*changes.freezes, *changes.caps) if part.matches_change(case)]
    actions = {part.action for part in case.list_parts()}
    night_rule = changes.night_rule
    if night_rule and actions.isdisjoint(night_rule.actions):
        night_rule = None
    return compute_json_digest(
        {
            **_build_urgent_fix_terms(changes, case),
            "deciders": [*sorted(set(decider_rules))],
            "quorum": requirements.quorum,
            **({"others": requirements.others} if requirements.requester_seats else {}),
            **({"alone_groups": [*requirements.alone_groups]} if requirements.alone_groups else {}),
            "groups": [*requirements.groups],
            "channels": [*sorted(requirements.channels)],
            "ages": [str(requirements.login_within), str(allowed_lifetime)],
            "limits": [*sorted(part.model_dump_json(exclude=_SELECTING_FIELDS) for part in limits)],
            "default_caps": [changes.defaults.executions_per_hour, changes.defaults.pods],
            "night_rule": night_rule.model_dump_json(exclude={"actions"}) if night_rule else None,
            "rate_by_effect": changes.rate_by_effect and not actions.isdisjoint(_ACTIONS_RATED_BY_EFFECT),
            "bystanders_may_approve": changes.bystanders_may_approve,
            "requesters_per_change": changes.requesters_per_change,
            **changes.model_dump(include={"request_by_press"}),  # absent while off, as in older digests
        }
    )


def unmet_requirements(need: ApprovalRequirements, deciders: Mapping[str, frozenset[str]]) -> str | None:
    """Return a sentence that describes the missing approvals, or None if `need` is satisfied.

    `deciders` maps the canonical id of each approver to their current groups. The caller must already have
    checked that each approver may decide, and left out the requesters who have no seat.
    """
    approvers = {approver_id: groups for approver_id, groups in deciders.items() if approver_id}
    quorum = max(need.quorum, 1)
    covered_groups = frozenset[str]().union(*approvers.values())
    missing_groups = [group for group in need.groups if group not in covered_groups]
    problems = [f"{len(approvers)} of {quorum} approvals are there"] if len(approvers) < quorum else []
    if missing_groups:
        problems.append(f"nobody of {', '.join(missing_groups)} has approved")
    return "; ".join(problems) or None


def frozen(changes: ChangePolicy, case: ChangeAttributes, now: datetime) -> Freeze | None:
    """Return the freeze that blocks the change at `now`, or None.

    Of several active freezes, name the one that ends last. Raises ValueError if `now` has no time zone.
    """
    if now.tzinfo is None:
        raise ValueError("the time must carry its zone")
    applicable_freezes = [freeze for freeze in changes.freezes if freeze.can_block_change(case)]
    active_freezes = [
        (end, freeze.name) for freeze in applicable_freezes if (end := freeze.find_active_window_end(now))
    ]
    return (
        Freeze(max(active_freezes)[1], _find_time_freezes_end(applicable_freezes, now))
        if active_freezes
        else None
    )


def over_cap(
    changes: ChangePolicy, case: ChangeAttributes, executed: Sequence[datetime], now: datetime
) -> str | None:
    """Return a sentence that names the cap that the change would exceed, or None if it is within all caps.

    `executed` holds the execution times of the other changes in the cluster. Times after `now` also count, so
    that setting the clock back does not grant another hour's allowance.
    """
    caps = [cap for cap in changes.caps if cap.matches_change(case)]
    default_pods = case.pods if changes.default_pod_cap is None else changes.default_pod_cap
    max_pods, cap_name = _find_lowest_limit([(cap.pods, cap.name) for cap in caps], default_pods)
    if case.pods > max_pods:
        return f"cap {cap_name} allows {max_pods} pods an action, and {case.action} would touch {case.pods}"
    max_executions, cap_name = _find_lowest_limit(
        [(cap.executions_per_hour, cap.name) for cap in caps], changes.defaults.executions_per_hour
    )
    recent_executions = sum(executed_at > now - _HOUR for executed_at in executed)
    counted = select_counted_changes(changes, case)
    step_count = counted.count_steps(case.action, case.step_count)
    if recent_executions + step_count <= max_executions:
        return None
    limit_text = f"cap {cap_name} allows {max_executions} executions an hour in {case.cluster}"
    if counted.group == "confined":
        limit_text += " for changes that one person may sign"
    if step_count > 1:
        limit_text += f", this change has {step_count} steps"
    if recent_executions or step_count == 1:
        limit_text += f", and {recent_executions} were made"
    if cap_name == "default":
        limit_text += " (only changes.defaults.executions_per_hour in a policy bundle raises it)"
    return limit_text


def select_counted_changes(changes: ChangePolicy, change: ChangeAttributes) -> CountedChanges:
    """A named cap counts every change. The default counts those that one person may sign apart from the others."""
    if any(cap.executions_per_hour is not None and cap.matches_change(change) for cap in changes.caps):
        return CountedChanges("all", is_built_in=False)
    is_built_in = changes.defaults.executions_per_hour == BUILT_IN_HOURLY_CAP
    return CountedChanges("confined" if change.confined_to else "others", is_built_in=is_built_in)


def owned_allowed(changes: ChangePolicy, case: ChangeAttributes) -> bool:
    """Return whether an object managed by GitOps may be changed manually.

    The cluster must be in at least one environment, and `gitops_owned` must list all of its environments.
    """
    return bool(case.environments) and case.environments.issubset(changes.gitops_owned)


def environments_of(header: PolicyManifest, cluster: str) -> frozenset[str]:
    """Return the names of the environments that list this cluster."""
    return frozenset(
        name for name, environment in header.environments.items() if cluster in environment.clusters
    )


def check_actions(changes: ChangePolicy, known: Callable[[], Collection[str]]) -> None:
    """Reject settings that name an action that does not exist, because such a rule would silently block
    nothing.

    `known` returns the names of all actions and is called only if the settings name one. Raises UnknownName
    with the closest existing action.
    """
    part_names_by_action = {action: part.name for part in changes.selections() for action in part.actions}
    unknown_actions = (
        list_unmatched_patterns(sorted(part_names_by_action), known()) if part_names_by_action else []
    )
    if unknown_actions:
        raise UnknownName(
            f"action in {part_names_by_action[unknown_actions[0]]} of the policy's changes",
            unknown_actions[0],
            known(),
        )


def _get_risk_defaults(changes: ChangePolicy, change: ChangeAttributes) -> MinimumRequirements:
    defaults: MinimumRequirements = getattr(changes.defaults, change.risk)
    quorum = defaults.quorum
    if change.risk == "high" and change.is_routine and changes.one_approver_for_routine:
        quorum = min(quorum, changes.defaults.medium.quorum)
    if _is_large_workload(changes, change):
        quorum = max(quorum, changes.defaults.high.quorum, TWO_PERSON_QUORUM)
    if change.undo_quorum and changes.urgent_fixes:
        quorum = min(quorum, change.undo_quorum)
    return defaults.model_copy(update={"quorum": quorum})


def _list_alone_groups(
    changes: ChangePolicy, rules: Sequence[ApprovalRule], change: ChangeAttributes
) -> tuple[str, ...]:
    """A place replaces only the defaults, so any other demand for people ends it.

    It replaces those of high risk only for a harmless change in an open namespace.
    """
    has_floor = change.min_quorum > 1 or change.automated or change.break_glass
    is_high_risk = any(part.risk == "high" for part in change.list_parts())
    if change.solo or not change.confined_to or has_floor:
        return ()
    if is_high_risk and not change.is_open_and_harmless:
        return ()
    if _is_large_workload(changes, change) or any(rule.other_count for rule in rules):
        return ()
    groups = (changes.collect_place_groups(change.cluster, namespace) for namespace in change.confined_to)
    return tuple(sorted(frozenset.intersection(*groups)))


def _is_large_workload(changes: ChangePolicy, change: ChangeAttributes) -> bool:
    return changes.default_pod_cap is None and change.pods > changes.defaults.pods


def _build_urgent_fix_terms(changes: ChangePolicy, change: ChangeAttributes) -> dict[str, str | bool]:
    """Return nothing where the switch has no effect, so that those proposals keep their digests."""
    terms: dict[str, str | bool] = {}
    is_edit = any(part.action in _ACTIONS_RATED_BY_EFFECT for part in change.list_parts())
    if changes.urgent_fixes and (is_edit or _is_large_workload(changes, change)):
        terms["urgent_fixes"] = True
    if change.undo_quorum:  # It follows from the rules for another change.
        terms["undo_rules"] = changes.model_dump_json(
            include={"defaults", "rules", "one_approver_for_routine"}
        )
    return terms


def _list_applied_rule_names(
    changes: ChangePolicy, rules: Iterable[ApprovalRule], change: ChangeAttributes
) -> list[str]:
    rule_names = sorted(rule.name for rule in rules) or ["default"]
    flags = {"automated": change.automated, "break-glass": change.break_glass, "solo": change.solo}
    flags["large workload"] = _is_large_workload(changes, change)
    return [*rule_names, *(flag_name for flag_name, is_set in flags.items() if is_set)]


def _find_lowest_limit(limits: Sequence[tuple[int | None, str]], default: int) -> tuple[int, str]:
    return min([(limit, name) for limit, name in limits if limit is not None] + [(default, "default")])


def _find_time_freezes_end(freezes: Sequence[FreezeWindow], now: datetime) -> datetime | None:
    candidate_time = now
    for _ in range(_MAX_ADJOINING_WINDOWS):
        end = find_latest_time(freeze.find_active_window_end(candidate_time) for freeze in freezes)
        if end is None:
            return candidate_time
        candidate_time = end
    return None

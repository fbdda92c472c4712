"""The settings under `changes` in `policy.yaml`, and the logic that decides which changes each part applies
to.

Every part except the defaults, the switches and the night rule can only tighten the requirements. A part that could never take effect (no
requirement, no window, or a duplicate name) is rejected on load, never skipped.
"""

from __future__ import annotations

import operator
import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from fnmatch import fnmatchcase
from typing import Annotated, Literal, Self

from pydantic import BeforeValidator, Field, PlainSerializer, model_validator

from interlock.core.policy.windows import Dated, Weekly
from interlock.core.strict_model import StrictModel

Risk = Literal["low", "medium", "high"]
Channel = Literal["cli", "web", "slack"]
TWO_PERSON_QUORUM = 2
BUILT_IN_HOURLY_CAP = 20
BUILT_IN_POD_CAP = 50
MAX_APPROVAL_DAYS = 7
"""A change is followed for 14 days, so a draft that is approved last still has a week for its merge."""
MAX_NIGHT_ALERT_AGE = timedelta(hours=12)
NightAction = Literal[
    "annotate", "cronjob-resume", "cronjob-suspend", "delete-job", "evict-pod", "hpa-limits", "label", "patch-object",
    "restart-statefulset-pod", "restore-version", "rollout-pause", "rollout-restart", "rollout-resume", "rollout-undo",
    "scale", "set-image", "set-resources",
]  # fmt: skip
"""The actions whose whole effect the assessment sees. It does not see what a task, a Job or a GitOps sync does."""
_DURATION_UNITS = {"s": "seconds", "m": "minutes", "h": "hours", "d": "days"}
_MAX_DURATION = timedelta(days=366)
_DURATION_PATTERN = re.compile(r"(?P<many>\d{1,8})(?P<unit>[smhd])")


@dataclass(frozen=True, order=True)
class ImpliedAction:
    """Another action whose rules a change must also meet: one of its steps, or what an edit amounts to."""

    action: str
    risk: Risk
    namespace: str


@dataclass(frozen=True)
class ChangeAttributes:
    """The attributes of a change that the rules evaluate.

    `environments` are the environments of its cluster. `namespace` is "" for a cluster-wide change.
    `is_routine` says that all its high-risk parts are bounded growth or a return to recent values.
    `undo_quorum` is the quorum of the change that it exactly undoes, or 0. `confined_to` are the namespaces that
    it writes or addresses, if it is known to have no effect beyond them. `is_open_and_harmless` says that it writes
    only in open namespaces, and that no harm was found.
    """

    action: str
    risk: Risk
    cluster: str
    environments: frozenset[str]
    namespace: str
    pods: int
    automated: bool
    break_glass: bool
    solo: bool = False
    implied_actions: tuple[ImpliedAction, ...] = ()
    min_quorum: int = 1
    step_count: int = 1
    is_routine: bool = False
    undo_quorum: int = 0
    confined_to: tuple[str, ...] = ()
    is_open_and_harmless: bool = False

    def list_parts(self) -> list[ChangeAttributes]:
        """Return this change, and each implied action as a change of its own."""
        implied_changes = [
            replace(
                self,
                action=implied.action,
                risk=implied.risk,
                namespace=implied.namespace,
                implied_actions=(),
            )
            for implied in self.implied_actions
        ]
        return [self, *implied_changes]


def is_pattern(name: str) -> bool:
    return any(character in name for character in "*?[")


def matches_any_pattern(name: str, patterns: Iterable[str]) -> bool:
    """Return whether a name is listed or matches a listed pattern. Only a rule that restricts may use this."""
    return any(name == pattern or fnmatchcase(name, pattern) for pattern in patterns)


def list_unmatched_patterns(patterns: Iterable[str], names: Collection[str]) -> list[str]:
    return [
        pattern for pattern in patterns if not any(matches_any_pattern(name, [pattern]) for name in names)
    ]


def parse_duration(raw_duration: object) -> timedelta:
    match = _DURATION_PATTERN.fullmatch(raw_duration) if isinstance(raw_duration, str) else None
    duration = timedelta(**{_DURATION_UNITS[match["unit"]]: int(match["many"])}) if match else timedelta()
    if not timedelta() < duration <= _MAX_DURATION:
        raise ValueError("write a number and s, m, h or d, such as 30m; at most a year")
    return duration


Age = Annotated[
    timedelta,
    BeforeValidator(parse_duration),
    PlainSerializer(lambda age: f"{age // timedelta(seconds=1)}s"),
]
Name = Annotated[str, Field(min_length=1)]
Quorum = Annotated[int, Field(strict=True, ge=1, le=20)]
NonNegativeLimit = Annotated[int, Field(strict=True, ge=0)]
Channels = Annotated[tuple[Channel, ...], Field(min_length=1)]


class Selection(StrictModel):
    """Selects the changes that match all of its lists. An empty list matches every change.

    `actions`, `environments` and `namespaces` take patterns.
    """

    name: Name
    actions: tuple[Name, ...] = ()
    risks: tuple[Risk, ...] = ()
    environments: tuple[Name, ...] = ()
    namespaces: tuple[Name, ...] = ()

    def matches_change(self, change: ChangeAttributes) -> bool:
        """Return whether this selection applies to the change, or to an action that it implies.

        A change whose cluster is in no environment matches any `environments`. A cluster-wide change matches
        any `namespaces`.
        """
        return any(map(self._matches_part, change.list_parts()))

    def _matches_part(self, change: ChangeAttributes) -> bool:
        return (
            (not self.actions or matches_any_pattern(change.action, self.actions))
            and (not self.risks or change.risk in self.risks)
            and (not self.environments or not change.environments or self._has_matching_environment(change))
            and (
                not self.namespaces
                or not change.namespace
                or matches_any_pattern(change.namespace, self.namespaces)
            )
        )

    def _has_matching_environment(self, change: ChangeAttributes) -> bool:
        return any(matches_any_pattern(name, self.environments) for name in change.environments)


class ApprovalRule(Selection):
    """Requirements that are added to the defaults for the selected changes.

    Fields that are not set add nothing. Of the `quorum` people who sign, `others` must not be requesters: all,
    unless it is set.
    """

    quorum: Quorum | None = None
    others: Quorum | None = Field(default=None, exclude_if=operator.not_)
    groups: tuple[Name, ...] = ()
    channels: Channels | None = None
    login_within: Age | None = None
    max_age: Age | None = None

    @model_validator(mode="after")
    def _require_at_least_one_requirement(self) -> Self:
        requirements = (self.quorum, self.groups, self.channels, self.login_within, self.max_age)
        if not any(requirements):
            raise ValueError(f"rule {self.name} asks for nothing")
        if self.others and self.others > (self.quorum or 0):
            raise ValueError(f"rule {self.name} needs a quorum of at least its others, {self.others}")
        return self

    @property
    def other_count(self) -> int:
        """How many people who did not request the change must sign. A required group takes one."""
        return self.others or self.quorum or int(bool(self.groups))


class FreezeWindow(Selection):
    """Times during which the selected changes are blocked.

    With `break_glass`, a break-glass change is exempt.
    """

    break_glass: bool = Field(default=False, strict=True)
    weekly: tuple[Weekly, ...] = ()
    dated: tuple[Dated, ...] = ()

    @model_validator(mode="after")
    def _require_time_window(self) -> Self:
        if not self.weekly and not self.dated:
            raise ValueError(f"freeze {self.name} has neither weekly nor dated windows")
        return self

    def can_block_change(self, change: ChangeAttributes) -> bool:
        """Return whether this freeze would block the change during its windows."""
        return self.matches_change(change) and not (self.break_glass and change.break_glass)

    def find_active_window_end(self, at: datetime) -> datetime | None:
        """Return the latest end of the windows that contain `at`, or None if no window contains it."""
        weekly_ends, dated_ends = (
            (window.find_active_window_end(at) for window in self.weekly),
            (window.find_active_window_end(at) for window in self.dated),
        )
        return find_latest_time([*weekly_ends, *dated_ends])


class Cap(Selection):
    """Limits the executions per hour in one cluster and the pods that one action may affect.

    Executions are counted across all actions.
    """

    executions_per_hour: NonNegativeLimit | None = None
    pods: NonNegativeLimit | None = None

    @model_validator(mode="after")
    def _require_at_least_one_limit(self) -> Self:
        if self.executions_per_hour is None and self.pods is None:
            raise ValueError(f"cap {self.name} limits nothing")
        return self


class MinimumRequirements(StrictModel):
    """The minimum approval requirements for every change of one risk level."""

    quorum: Quorum = 1
    groups: tuple[Name, ...] = ()
    channels: Channels = ("cli", "web")
    login_within: Age = timedelta(hours=1)
    max_age: Age = timedelta(hours=1)


class LowRiskRequirements(MinimumRequirements):
    """Requirements for low risk, the only level that a Slack button may decide."""

    channels: Channels = ("cli", "web", "slack")
    login_within: Age = timedelta(hours=8)


class MediumRiskRequirements(MinimumRequirements):
    """Requirements for medium risk."""

    @model_validator(mode="after")
    def _reject_slack_channel(self) -> Self:
        if "slack" in self.channels:
            raise ValueError("slack decides on low risk alone")
        return self


class HighRiskRequirements(MediumRiskRequirements):
    """Requirements for high risk: by default, two people who have just signed in."""

    quorum: Quorum = TWO_PERSON_QUORUM
    login_within: Age = timedelta(minutes=5)


class BreakGlass(MediumRiskRequirements):
    """Additional requirements for a break-glass change.

    It always needs at least two people and can never be decided in Slack.
    """

    quorum: Annotated[Quorum, Field(ge=TWO_PERSON_QUORUM)] = TWO_PERSON_QUORUM
    login_within: Age = timedelta(minutes=5)
    max_age: Age = timedelta(minutes=30)


class Defaults(StrictModel):
    """The requirements and limits that apply to every change."""

    low: LowRiskRequirements = LowRiskRequirements.model_construct()
    medium: MediumRiskRequirements = MediumRiskRequirements.model_construct()
    high: HighRiskRequirements = HighRiskRequirements.model_construct()
    executions_per_hour: NonNegativeLimit = BUILT_IN_HOURLY_CAP
    pods: NonNegativeLimit = BUILT_IN_POD_CAP


class Place(StrictModel):
    """A cluster, or one namespace of it, that is not production. Patterns are not allowed."""

    cluster: Name = Field(description="The cluster's configured name.")
    namespace: str = Field(
        default="",
        pattern=r"^[a-z0-9]([a-z0-9-]*[a-z0-9])?$",
        exclude_if=operator.not_,
        description="The namespace. If it is left out, the place is the whole cluster.",
    )
    groups: tuple[Name, ...] = Field(
        min_length=1, description="Who signs alone there: groups, or `user:ID` for one person."
    )

    @model_validator(mode="after")
    def _reject_pattern(self) -> Self:
        if is_pattern(self.cluster):
            raise ValueError(f"{self.cluster} is a pattern; write one entry for each cluster")
        return self

    def __str__(self) -> str:
        return f"{self.cluster}/{self.namespace}" if self.namespace else self.cluster

    def contains(self, cluster: str, namespace: str) -> bool:
        """Return whether the namespace lies here. '' stands for the whole cluster."""
        return cluster == self.cluster and self.namespace in ("", namespace)


_OLDER_SWITCHES = ("bystanders_may_approve", "requesters_per_change")
REQUESTER_SWITCHES = (*_OLDER_SWITCHES, "request_by_press")
"""These choose no rule. Stored bundles hold them, and the digests of waiting proposals cover them."""


class ChangeSwitches(StrictModel):
    """Rules that let a small team finish a change with fewer people. With a bundle, set them in its `changes`."""

    # A switch that is off is left out of a dump, so that policies keep the versions of earlier releases.
    one_approver_for_routine: bool = Field(
        default=False,
        exclude_if=operator.not_,
        description="A routine change of high risk needs only as many approvers as one of medium risk. A "
        "change is routine if it raises a size, limit or count at most four times, or restores a state of "
        "the last seven days.",
    )
    rate_by_effect: bool = Field(
        default=False,
        exclude_if=operator.not_,
        description="An edit or a `restore-version` has the risk of the named action with the same effect, "
        "such as `set-resources` or `rollout-undo`. Taking back routine growth of the last day is routine too.",
    )
    bystanders_may_approve: bool = Field(
        default=False,
        exclude_if=operator.not_,
        description="Remove it. While it is `true`, requests from chat are refused.",
    )
    requesters_per_change: bool = Field(
        default=False,
        exclude_if=operator.not_,
        description="Remove it. While it is `true`, requests from chat are refused.",
    )
    request_by_press: bool | None = Field(
        default=None,
        exclude_if=operator.not_,
        description="A request from chat is always a press, so `true` changes nothing. While it is `false`, "
        "requests from chat are refused.",
    )
    urgent_fixes: bool = Field(
        default=False,
        exclude_if=operator.not_,
        description="A change of more than 50 pods needs the quorum of high risk, instead of being denied. A new "
        "literal value of an existing variable is medium risk. An exact undo within a day needs only the quorum "
        "of its change.",
    )
    requester_may_sign: bool = Field(
        default=False,
        exclude_if=operator.not_,
        description="Where a change needs two or more approvers by default, one of them may be its requester.",
    )
    not_production: tuple[Place, ...] = Field(
        default=(),
        exclude_if=operator.not_,
        description="The places in which one person of the named groups signs a change of low or medium risk "
        "alone, also their own.",
    )
    approval_days: int = Field(
        default=0,
        strict=True,
        ge=0,
        le=MAX_APPROVAL_DAYS,
        exclude_if=operator.not_,
        description="The number of days for which a declared HTTP request or a drafted pull request can be "
        "approved. With 0, they expire like other changes.",
    )

    def list_enabled_switches(self) -> list[str]:
        """Return the names of the switches that are on."""
        return [name for name in ChangeSwitches.model_fields if getattr(self, name)]

    def collect_place_groups(self, cluster: str, namespace: str) -> frozenset[str]:
        """Return the groups that sign alone in this namespace."""
        places = [place for place in self.not_production if place.contains(cluster, namespace)]
        return frozenset(group for place in places for group in place.groups)

    def describe_press_step(self) -> str:
        """Return the edit after which a press can request a change, or '' if none is needed."""
        entries = [f"`{name}`" for name in _OLDER_SWITCHES if getattr(self, name)]
        if self.request_by_press is False:
            entries.append("`request_by_press: false`")
        if not entries:
            return ""
        return (
            f"remove {' and '.join(entries)} from `changes` in the settings, the Helm values or the policy bundle. "
            "Whoever presses is then the requester, and somebody who only talked can approve"
        )


STARTING_SWITCHES = {
    "one_approver_for_routine": True,
    "rate_by_effect": True,
    "urgent_fixes": True,
    "requester_may_sign": True,
}
"""What `interlock init` writes for a new team."""


class NightRule(StrictModel):
    """Lets a member of `group` approve their own request while an alert fires. `night_rule.py` decides.

    Empty `environments` or `namespaces` mean all. The limits keep the rule an exception.
    """

    group: Name
    actions: Annotated[tuple[NightAction, ...], Field(min_length=1)]
    environments: tuple[Name, ...] = ()
    namespaces: tuple[Name, ...] = ()
    login_within: Age = timedelta(minutes=5)
    alert_within: Age = timedelta(hours=1)
    max_uses: Annotated[int, Field(strict=True, ge=1, le=10)] = 3
    period: Age = timedelta(hours=12)
    review_within: Age = timedelta(days=1)

    @model_validator(mode="after")
    def _require_bounded_durations(self) -> Self:
        if self.login_within > timedelta(minutes=15):
            raise ValueError("login_within is at most 15m")
        if self.alert_within > MAX_NIGHT_ALERT_AGE:
            raise ValueError("alert_within is at most 12h")
        if self.period < timedelta(hours=1):
            raise ValueError("period is at least 1h")
        if self.review_within > timedelta(days=7):
            raise ValueError("review_within is at most 7d")
        return self


class ChangePolicy(ChangeSwitches):
    """The `changes` section of `policy.yaml`."""

    defaults: Defaults = Defaults.model_construct()
    rules: tuple[ApprovalRule, ...] = ()
    freezes: tuple[FreezeWindow, ...] = ()
    caps: tuple[Cap, ...] = ()
    break_glass: BreakGlass = BreakGlass.model_construct()
    gitops_owned: tuple[Name, ...] = ()
    request_max_age: Age = timedelta(days=1)
    # Left out while absent, so that the digests of other bundles stay the same.
    night_rule: NightRule | None = Field(default=None, exclude_if=lambda rule: rule is None)

    @model_validator(mode="after")
    def _require_unique_names(self) -> Self:
        for kind, parts in (("rules", self.rules), ("freezes", self.freezes), ("caps", self.caps)):
            names = [part.name for part in parts]
            duplicate_names = sorted({name for name in names if names.count(name) > 1})
            if duplicate_names:
                raise ValueError(f"two {kind} are called {duplicate_names[0]}")
        return self

    @property
    def default_pod_cap(self) -> int | None:
        """The most pods that any change may touch. `urgent_fixes` lifts the built-in cap, never a team's own."""
        if self.urgent_fixes and self.defaults.pods == BUILT_IN_POD_CAP:
            return None
        return self.defaults.pods

    @property
    def accepts_own_signatures(self) -> bool:
        """Whether any part lets a requester sign. Such a bundle is widened only by two people."""
        has_sharing_rule = any(rule.other_count < (rule.quorum or 0) for rule in self.rules)
        return bool(self.night_rule or self.requester_may_sign or self.not_production or has_sharing_rule)

    def selections(self) -> tuple[Selection, ...]:
        """Return all rules, freezes and caps."""
        return (*self.rules, *self.freezes, *self.caps)

    def environments(self) -> frozenset[str]:
        """Return the names of all environments that this section refers to."""
        selected_environments = {name for part in self.selections() for name in part.environments}
        return frozenset(selected_environments | self._collect_permitting_environments())

    def list_unknown_environments(self, known_names: Collection[str]) -> list[str]:
        """Return the names and patterns that match no environment. A part that permits takes no pattern."""
        patterns = {name for part in self.selections() for name in part.environments}
        unknown_names = self._collect_permitting_environments().difference(known_names)
        return sorted(unknown_names.union(list_unmatched_patterns(patterns, known_names)))

    def _collect_permitting_environments(self) -> set[str]:
        night_environments = self.night_rule.environments if self.night_rule else ()
        return {*self.gitops_owned, *night_environments}


def find_latest_time(end_times: Iterable[datetime | None]) -> datetime | None:
    """Return the latest of the times, ignoring None. Return None if there is no time."""
    return max((end for end in end_times if end), default=None)

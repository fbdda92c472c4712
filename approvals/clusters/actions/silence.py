"""The actions that create and expire a silence in Alertmanager."""

from __future__ import annotations

import re
from datetime import datetime, timedelta
from typing import Self, override

from pydantic import BaseModel, ConfigDict, Field, JsonValue, model_validator

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import EMPTY_OBJECT, ActionContext, ObservedState
from interlock.approvals.contract.errors import NothingToDo
from interlock.approvals.contract.model import (
    ActionArgs,
    EffectStatus,
    Preconditions,
    Risk,
    Target,
    UndoRequest,
    WriteIntent,
    WriteOutcome,
    build_effect_status,
)
from interlock.approvals.contract.writes import CreateSilence, ExpireSilence
from interlock.core.clock import format_time, parse_time
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_user_pattern

_TIMESTAMP_PATTERN = r"^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)?$"
_MAX_MEDIUM_RISK_DURATION = timedelta(hours=4)
_MAX_DURATION = timedelta(days=7)
_AUTHOR = "interlock"


class Matcher(BaseModel):
    """One condition on a label of an alert."""

    model_config = ConfigDict(extra="forbid", frozen=True, strict=True)

    name: str = Field(pattern=r"^[a-zA-Z_][a-zA-Z0-9_]{0,127}$", description="the label")
    value: str = Field(max_length=1000, description="its value, or an expression")
    is_regex: bool = Field(default=False, description="whether the value is a regular expression")
    is_equal: bool = Field(default=True, description="false: the label must not match")


class SilenceArgs(ActionArgs):
    """Arguments that give the alerts to silence, the duration and the reason."""

    matchers: list[Matcher] = Field(
        min_length=1, max_length=20, description="an alert must match all of them"
    )
    minutes: int | None = Field(default=None, ge=1, description="how long; at most seven days")
    comment: str = Field(min_length=3, max_length=500, description="why")
    starts_at: str = Field(
        default="", pattern=_TIMESTAMP_PATTERN, description="from when; left out, from the request on"
    )
    ends_at: str = Field(
        default="", pattern=_TIMESTAMP_PATTERN, description="until when, in place of minutes"
    )

    @model_validator(mode="after")
    def _validate_duration(self) -> Self:
        if self.minutes is None and not self.ends_at:
            raise ValueError("name minutes or ends_at")
        if (
            self.minutes is not None
            and self.ends_at
            and _compute_silence_duration(self) != timedelta(minutes=self.minutes)
        ):
            raise ValueError("minutes and ends_at say different things")
        if self.starts_at or self.minutes is not None:
            duration = _compute_silence_duration(self)
            if not timedelta(0) < duration <= _MAX_DURATION:
                raise ValueError("it has to end after it starts, and within seven days")
        return self

    @model_validator(mode="after")
    def _require_exact_matcher(self) -> Self:
        # Alertmanager rejects a silence whose matchers all match the empty string. Require one exact label
        # value.
        if not any(matcher.is_equal and matcher.value and not matcher.is_regex for matcher in self.matchers):
            raise ValueError("at least one matcher has to name a label's exact value")
        return self


class ExpireArgs(ActionArgs):
    """Arguments that identify a silence, by its id or by the proposal that created it."""

    id: str = Field(
        default="",
        pattern=r"^([0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12})?$",
        description="its id",
    )
    proposal: str = Field(
        default="", pattern=r"^([0-9a-f]{64})?$", description="or the digest of the proposal that made it"
    )

    @model_validator(mode="after")
    def _require_either_id_or_proposal(self) -> Self:
        if bool(self.id) is bool(self.proposal):
            raise ValueError("name id or proposal, one of them")
        return self


class Silence(Action[SilenceArgs]):
    """Stop Alertmanager from sending notifications for matching alerts for a limited time.

    A silence does not fix the problem.
    """

    name = "silence"
    title = "Silence alerts"
    effect_description = "Alertmanager holds the silence"
    undo_description = "silence-expire"
    risks = ("medium", "high")
    risk_description = f"high risk above {_MAX_MEDIUM_RISK_DURATION // timedelta(hours=1)} hours"
    can_be_gitops_managed = False
    args = SilenceArgs

    @override
    def assess_risk(self, args: SilenceArgs) -> Risk:
        return (
            "medium"
            if timedelta(0) < _compute_silence_duration(args) <= _MAX_MEDIUM_RISK_DURATION
            else "high"
        )

    @override
    def resolve_time_args(self, args: SilenceArgs, now: datetime) -> SilenceArgs:
        args_with_start = args if args.starts_at else args.model_copy(update={"starts_at": format_time(now)})
        ends_at = format_time(
            parse_time(args_with_start.starts_at) + _compute_silence_duration(args_with_start)
        )
        return self.parse_args(args_with_start.model_dump() | {"ends_at": ends_at})

    @override
    def resolve_target(self, args: SilenceArgs) -> Target:
        return Target(args.cluster, "silences", "", ",".join(matcher.name for matcher in args.matchers))

    @override
    def read_current_state(self, args: SilenceArgs, context: ActionContext) -> ObservedState:
        if not (args.starts_at and args.ends_at):
            raise BadInput("a silence without start and end was not fixed when it was requested")
        if parse_time(args.ends_at) <= context.clock.now():
            raise BadInput("this silence would be over already", hint="request it again")
        return ObservedState(EMPTY_OBJECT, {})

    @override
    def write(self, args: SilenceArgs, observed: ObservedState) -> CreateSilence:
        matchers: list[JsonValue] = [
            {
                "name": matcher.name,
                "value": matcher.value,
                "isRegex": matcher.is_regex,
                "isEqual": matcher.is_equal,
            }
            for matcher in args.matchers
        ]
        body: dict[str, JsonValue] = {
            "matchers": matchers,
            "startsAt": args.starts_at,
            "endsAt": args.ends_at,
            "createdBy": _AUTHOR,
            "comment": args.comment,
        }
        return CreateSilence(body)

    @override
    def check_effect(self, args: SilenceArgs, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        silence = find_silence_by_digest(context, intent.digest)
        if silence is None:
            return build_effect_status("failed", "Alertmanager holds no silence of this proposal")
        state = silence.get_text("status", "state")
        in_effect = state in ("active", "pending")
        return build_effect_status(
            "verified" if in_effect else "failed", f"silence {silence.get_text('id')} is {state}"
        )

    @override
    def build_undo_request(self, args: SilenceArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest("silence-expire", {"cluster": args.cluster, "proposal": digest})

    @override
    def compute_blast_radius(
        self, args: SilenceArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        firing = [
            alert
            for alert in map(JsonView, context.alertmanager.list_alerts())
            if _alert_matches_all(alert, args.matchers)
        ]
        return BlastRadius(notes=(f"{len(firing)} alerts that are firing now match",))

    @override
    def determine_write_outcome(
        self, args: SilenceArgs, context: ActionContext, preconditions: Preconditions, digest: Digest
    ) -> WriteOutcome:
        return "applied" if find_silence_by_digest(context, digest) else "not applied"


class SilenceExpire(Action[ExpireArgs]):
    """Expire a silence now, so that Alertmanager sends notifications for its alerts again."""

    name = "silence-expire"
    title = "End a silence"
    effect_description = "the silence is expired"
    undo_description = "silence for the time that was left"
    risks = ("low",)
    can_be_gitops_managed = False
    args = ExpireArgs

    @override
    def resolve_target(self, args: ExpireArgs) -> Target:
        return Target(args.cluster, "silences", "", args.id or f"of {args.proposal[:10]}")

    @override
    def read_current_state(self, args: ExpireArgs, context: ActionContext) -> ObservedState:
        silence = _require_silence(args, context)
        if silence.get_text("status", "state") == "expired":
            raise NothingToDo(f"silence {silence.get_text('id')} has ended already")
        stable_fields = {
            key: value for key, value in silence.raw.items() if key not in ("status", "updatedAt")
        }
        identity: dict[str, JsonValue] = {"uid": silence.get_text("id"), "name": silence.get_text("id")}
        return ObservedState(
            KubeObject(stable_fields | {"kind": "Silence", "metadata": identity}), stable_fields
        )

    @override
    def write(self, args: ExpireArgs, observed: ObservedState) -> ExpireSilence:
        return ExpireSilence(observed.object.get_text("id"))

    @override
    def check_effect(self, args: ExpireArgs, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        silence = _require_silence(args, context)
        state = silence.get_text("status", "state")
        return build_effect_status(
            "verified" if state == "expired" else "failed", f"silence {silence.get_text('id')} is {state}"
        )

    @override
    def build_undo_request(self, args: ExpireArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        silence = before.object
        matchers: list[JsonValue] = [
            _convert_matcher_to_args(matcher) for matcher in silence.get_children("matchers")
        ]
        comment = re.sub(
            rf" \[{re.escape(PROPOSAL_ANNOTATION)}=[0-9a-f]*\]", "", silence.get_text("comment")
        )[:500]
        times: dict[str, JsonValue] = {
            "starts_at": format_time(parse_time(silence.get_text("startsAt"))),
            "ends_at": format_time(parse_time(silence.get_text("endsAt"))),
        }
        silence_args: dict[str, JsonValue] = {
            "cluster": args.cluster,
            "matchers": matchers,
            "comment": comment,
        }
        return UndoRequest("silence", silence_args | times)

    @override
    def compute_blast_radius(
        self, args: ExpireArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        return BlastRadius()

    @override
    def determine_write_outcome(
        self, args: ExpireArgs, context: ActionContext, preconditions: Preconditions, digest: Digest
    ) -> WriteOutcome:
        # Expiring a silence twice has the same effect as once. Who expired it is not recorded and does not
        # matter.
        return (
            "applied"
            if _require_silence(args, context).get_text("status", "state") == "expired"
            else "not applied"
        )


def find_silence_by_digest(context: ActionContext, digest: str) -> JsonView | None:
    """Return the silence that was created by the proposal with this digest, or None."""
    stamp = f"[{PROPOSAL_ANNOTATION}={digest}]"
    silences = map(JsonView, context.alertmanager.list_silences())
    return next((silence for silence in silences if stamp in silence.get_text("comment")), None)


def _require_silence(args: ExpireArgs, context: ActionContext) -> JsonView:
    if args.proposal:
        silence = find_silence_by_digest(context, args.proposal)
    else:
        silence = next(
            (
                candidate
                for candidate in map(JsonView, context.alertmanager.list_silences())
                if candidate.get_text("id") == args.id
            ),
            None,
        )
    if silence is None:
        raise NotFound(f"Alertmanager holds no silence {args.id or f'of proposal {args.proposal[:10]}'}")
    return silence


def _compute_silence_duration(args: SilenceArgs) -> timedelta:
    if args.ends_at and args.starts_at:
        return parse_time(args.ends_at) - parse_time(args.starts_at)
    return timedelta(minutes=0 if args.ends_at else args.minutes or 0)


def _convert_matcher_to_args(matcher: JsonView) -> dict[str, JsonValue]:
    return {
        "name": matcher.get_text("name"),
        "value": matcher.get_text("value"),
        "is_regex": bool(matcher.get_bool("isRegex")),
        "is_equal": matcher.get_bool("isEqual") is not False,
    }


def _alert_matches_all(alert: JsonView, matchers: list[Matcher]) -> bool:
    labels = alert.get_string_map("labels")
    return all(
        _matches_label_value(labels.get(matcher.name, ""), matcher) is matcher.is_equal
        for matcher in matchers
    )


def _matches_label_value(label_value: str, matcher: Matcher) -> bool:
    if not matcher.is_regex:
        return label_value == matcher.value
    # Alertmanager also uses RE2, anchored at both ends.
    return compile_user_pattern(matcher.value).fullmatch(label_value) is not None


ACTIONS = (Silence(), SilenceExpire())

"""Plans the end of a change: its time, the writes that take it back, and what those need.

Threat: a harmless change carries a harmful return past its approvers.
Mechanism: the return is assessed like a change of its own, and its findings and its risk join the proposal's.
Guarantee: the stricter direction sets the quorum, and a return that could lose data is never proposed.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Any

from interlock.approvals.clusters.actions.restore_fields import (
    excuse_earlier_counts,
    is_count_finding,
    list_workload_revisions,
)
from interlock.approvals.clusters.assessment import assess_written_objects
from interlock.approvals.clusters.edits.content import read_content, redact_object
from interlock.approvals.clusters.ownership import PAUSE_ACTION, RESUME_ACTION, is_deployer_paused, is_pause
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.errors import ManagedByGitOps, NothingToDo
from interlock.approvals.contract.model import ActionArgs, Assessment, ObjectVersions, Preview, Target
from interlock.approvals.contract.writes import Patch
from interlock.approvals.gate.cancelled_fields import read_cancellations
from interlock.approvals.gate.proposal import CancelledField, End, Proposal, list_lasting_fields
from interlock.approvals.gate.reversal import Reversal, build_reversal
from interlock.approvals.gate.rules.end_order import (
    iter_awaited_ends,
    list_live_pauses,
    open_paused_deployers,
    require_end_within_pause,
)
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.gate.targets import RecordEntry
from interlock.approvals.record.card import Card
from interlock.approvals.record.differences import CardDifference
from interlock.approvals.record.masked_diff import list_card_differences
from interlock.approvals.sequences.arguments import (
    SequenceArgs,
    SequenceStep,
    name_in_errors,
    parse_steps,
)
from interlock.core.assessment.model import ChangeFinding, sort_findings
from interlock.core.clock import format_stored_time, parse_time
from interlock.core.clusters.object_diff import Diff, FieldChange, diff_objects, escape_invisible_chars
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.json_view import JsonView
from interlock.core.policy.change_rules import ImpliedAction, parse_duration
from interlock.core.redaction import Redactor
from interlock.core.text.wording import format_count

MAX_END_DISTANCE = timedelta(days=7)
RESTART_ACTION = "rollout-restart"
_ROLLBACKS = ("rollout-undo", "restore-version", "set-image")
_COUNT_FIELDS = ("replicas", "minReplicas", "maxReplicas")
_SECONDS_BY_UNIT = {"day": 86400, "hour": 3600, "minute": 60, "second": 1}
_NO_END_HINT = "request it without `until`, and request its undo later"


@dataclass(frozen=True)
class EndPlan:
    """The preview with both directions' findings, and what the end adds to the proposal and its card."""

    preview: Preview
    end: End | None = None
    diff: Diff = field(default_factory=Diff)
    pods: int = 0
    has_fixed_quorum: bool = False
    """Whether the facts that lower a quorum do not apply, because they say nothing about the return."""
    kept_proposal: Proposal | None = None
    kept_card: Card | None = None
    kept_record: Sequence[RecordEntry] = ()
    cancelled_fields: tuple[CancelledField, ...] = ()
    cancelled_proposals: tuple[Proposal, ...] = ()
    cancelled_record: Sequence[RecordEntry] = ()

    @property
    def pod_count(self) -> int:
        return max(self.preview.radius.pod_count, self.pods)

    def add_terms(self, proposal: Proposal) -> Proposal:
        if kept := self.kept_proposal:
            proposal = replace(proposal, keeps=kept.id, routine=kept.routine)
        end = self.end
        if end and not end.origin:
            end = replace(end, origin=proposal.id, origin_record=proposal.record)
        return replace(proposal, end=end, cancels=self.cancelled_fields)

    def add_card_lines(self, card: Card, redactor: Redactor) -> Card:
        """A request to keep a change shows what that change did."""
        return_differences = list_card_differences(self.diff, redactor)
        if kept := self.kept_card:
            card = replace(card, differences=kept.differences)
            return_differences = kept.return_differences
        paths = dict.fromkeys(entry.path for entry in list_lasting_fields(self.cancelled_fields))
        if paths and not card.differences:
            texts = (
                redactor.clean_text(escape_invisible_chars(f"{path} keeps its present value for good"))
                for path in paths
            )
            remarks = tuple(CardDifference(kind="remark", text=text) for text in texts)
            card = replace(card, differences=remarks, undone_by="requesting the earlier value")
        if self.end is None:
            return card
        card = replace(card, return_differences=return_differences)
        if self.end.seconds:
            return replace(card, ends_after=_format_duration(self.end.seconds))
        return replace(card, ends_at=format_stored_time(self.end.at))


def resolve_end_time(until: str, now: datetime, *, counted_from: datetime | None = None) -> datetime:
    """Return the time that `until` names. Raises BadInput unless it lies within the next seven days."""
    try:
        if "T" in until:
            end_time = parse_time(until)
        else:
            durations = map(parse_duration, re.split(r"(?<=[a-z])(?=\d)", until))
            end_time = sum(durations, timedelta()) + (counted_from or now)
    except ValueError, BadInput:
        hint = "write a duration such as 90m, 1h30m or 3d, or a time such as 2027-01-05T18:00:00Z"
        raise BadInput("`until` is no duration and no time", hint=hint) from None
    if not now < end_time <= now + MAX_END_DISTANCE:
        raise BadInput("`until` must lie within the next seven days", hint="name a nearer end, or none")
    return end_time.replace(microsecond=0)


def preview_among_ends(
    action: Action[Any],
    args: ActionArgs,
    context: ActionContext,
    change_store: ChangeStore,
    preview_change: Callable[[ActionContext], Preview],
) -> tuple[Preview, tuple[Target, ...]]:
    """Preview a change, and return the deployers whose pause by another change it needs."""
    try:
        preview = preview_change(context)
    except NothingToDo as error:
        if next_return := describe_next_return(action, args, change_store):
            error.message += f", but {next_return}"
            error.args, error.hint = (error.message,), "to keep that change, request keep-change"
        raise
    except ManagedByGitOps:
        deployers = [
            deployer for pause in list_live_pauses(change_store, args.cluster) for deployer in pause.deployers
        ]
        if not deployers or _find_endless_step(_list_steps(action, args)):
            raise
    else:
        warnings = (*_describe_ended_pauses(action, args, change_store), *preview.warnings)
        return replace(preview, warnings=warnings), ()
    preview = preview_change(open_paused_deployers(context, deployers))

    def is_needed(deployer: Target) -> bool:
        paused_context = open_paused_deployers(context, [deployer])
        return any(is_deployer_paused(paused_context, KubeObject(earlier)) for earlier, _ in preview.versions)

    pauses = list_live_pauses(change_store, args.cluster, is_needed)
    require_end_within_pause(pauses, args.until)
    return preview, tuple(deployer for pause in pauses for deployer in pause.deployers)


def describe_next_return(action: Action[Any], args: ActionArgs, change_store: ChangeStore) -> str:
    """Say which change of the request's objects goes back next, or return ''."""
    targets = {step.target for step in _list_steps(action, args)}
    for other in sorted(iter_awaited_ends(change_store, args.cluster), key=lambda other: other.at):
        reversals = read_cancellations(change_store.audit, other.end).narrow_reversals(other.end.reversals)
        if any(reversal.paths and reversal.build_target(args.cluster) in targets for reversal in reversals):
            return f"{other.id} on it goes back at {other.at:%Y-%m-%d %H:%M} UTC"
    return ""


def _describe_ended_pauses(action: Action[Any], args: ActionArgs, change_store: ChangeStore) -> list[str]:
    resumed_targets = {step.target for step in _list_steps(action, args) if step.action.name == RESUME_ACTION}
    if not resumed_targets:
        return []
    return [
        f"it ends the pause of {deployer.name}, which {pause.id} was to hold until {pause.at:%Y-%m-%d %H:%M} UTC"
        for pause in list_live_pauses(change_store, args.cluster, resumed_targets.__contains__)
        for deployer in pause.deployers
    ]


def require_possible_end(action: Action[Any], args: ActionArgs) -> None:
    """Raise BadInput if the request has an end that it cannot have, or lacks one that it needs."""
    names = [step.action.name for step in _list_steps(action, args)]
    if JsonView(args.model_dump(mode="json")).get_text("arguments", "until"):
        raise BadInput(
            "a pull request cannot have an end", hint=f"make the change directly, after {PAUSE_ACTION}"
        )
    if not args.until:
        if PAUSE_ACTION in names:
            raise BadInput("a pause always has an end", hint="add `until`, such as until=2h")
        return
    step = _find_endless_step(_list_steps(action, args))
    if step and step.action.name in _ROLLBACKS:
        raise BadInput("a rollback cannot have an end, which would bring the fault back", hint=_NO_END_HINT)
    if step:
        raise BadInput(
            f"{step.action.name} cannot have an end: only a change of fields can", hint=_NO_END_HINT
        )


def _find_endless_step(steps: Sequence[SequenceStep]) -> SequenceStep | None:
    if all(step.action.name == RESTART_ACTION for step in steps):
        return steps[0]
    return next((step for step in steps if step.action.name in _ROLLBACKS or not step.action.can_end), None)


def require_end_of_pause(reversals: Sequence[Reversal], until: str) -> None:
    if not until and any(is_pause(reversal.write) for reversal in reversals):
        raise BadInput("a pause always has an end", hint="add `until`, or make the change in Git")


def plan_end(
    action: Action[Any],
    args: ActionArgs,
    preview: Preview,
    context: ActionContext,
    deployers: tuple[Target, ...] = (),
) -> EndPlan:
    """Plan the return of a previewed change. Raises BadInput or PolicyDenied if it cannot have one."""
    if not args.until:
        return EndPlan(preview)
    returns = []
    uids = preview.step_uids or (preview.preconditions.uid,)
    for step, write, versions, uid in zip(
        _list_steps(action, args), preview.writes, preview.versions, uids, strict=True
    ):
        assert isinstance(write, Patch)
        with name_in_errors(step.label, is_named=isinstance(args, SequenceArgs)):
            returns.append(_plan_step_return(step, write, versions, uid, context))
    # Pods must start after their configuration is back, and Git takes over after both.
    order = {RESTART_ACTION: 1, PAUSE_ACTION: 2}
    returns.sort(key=lambda entry: (order.get(entry.step.action.name, 0), -entry.step.number))
    findings = tuple(finding for entry in returns for finding in entry.findings)
    if len(preview.net_versions) < len(returns):  # Small steps on one object can add up to a harm.
        net_versions = [(written, earlier) for earlier, written in preview.net_versions]
        findings += excuse_earlier_counts(assess_written_objects(net_versions, context).findings)
    findings = sort_findings(findings)
    _reject_loss((*preview.assessment.findings, *findings))
    now = context.clock.now()
    end_time = resolve_end_time(args.until, now)
    end = End(
        at=end_time,
        seconds=0 if "T" in args.until else int((end_time - now.replace(microsecond=0)).total_seconds()),
        deployers=deployers,
        reversals=tuple(entry.reversal for entry in returns),
        harms=Assessment(findings=findings).list_harm_digests(),
    )
    high_risk_actions = {
        ImpliedAction(entry.step.action.name, "high", entry.step.target.namespace)
        for entry in returns
        if entry.is_high_risk
    }
    assessment = replace(
        preview.assessment,
        findings=sort_findings(
            (
                *preview.assessment.findings,
                *(_mark_as_later(finding) for finding in findings if not is_count_finding(finding)),
            )
        ),
        implied_actions=tuple(sorted({*preview.assessment.implied_actions, *high_risk_actions})),
        has_gaps=preview.assessment.has_gaps or any(entry.has_gaps for entry in returns),
    )
    pods = sum(entry.stopped_pods for entry in returns)
    is_high_risk_alone = preview.assessment.raise_risk(action.assess_risk(args)) == "high"
    return EndPlan(
        preview=replace(preview, assessment=assessment),
        end=end,
        diff=sum((entry.diff for entry in returns), Diff()),
        pods=pods,
        has_fixed_quorum=bool(end.harms or (high_risk_actions and not is_high_risk_alone)),
    )


def list_implied_actions(original: Proposal) -> tuple[ImpliedAction, ...]:
    """Return the actions under whose rules and freezes the original fell."""
    own_action = ImpliedAction(original.action, original.risk, original.target.namespace)
    return tuple(sorted({own_action, *original.implied_actions}))


@dataclass(frozen=True)
class _StepReturn:
    step: SequenceStep
    reversal: Reversal
    diff: Diff
    findings: tuple[ChangeFinding, ...]
    is_high_risk: bool
    has_gaps: bool
    stopped_pods: int


def _plan_step_return(
    step: SequenceStep, write: Patch, versions: ObjectVersions, uid: str, context: ActionContext
) -> _StepReturn:
    earlier, written = versions
    _require_storable_values(write, versions)
    reversal = build_reversal(step.number, write, uid=uid, earlier=earlier, written=written)
    if step.action.name == RESTART_ACTION:
        reversal = replace(reversal, write=write, fields=())
    subject = KubeObject({**written, "metadata": {**JsonView(written).get_child("metadata").raw, "uid": uid}})
    revisions = list_workload_revisions(reversal, subject, context)
    diff = diff_objects(written, earlier)
    assessment = Assessment()
    if any(change.path[-1] not in _COUNT_FIELDS for change in diff.changes):
        assessment = step.action.assess_preview(
            step.args, ObservedState(subject, None, revisions), diff, context
        )
    write_findings = assess_written_objects([(written, earlier)], context, [revisions])
    findings = excuse_earlier_counts((*assessment.findings, *write_findings.findings))
    diff = step.action.reduce_diff(step.args, diff)
    if reversal.is_restart:
        diff = Diff((FieldChange(("pods",), "running", "restarted again"),))
    heading = f"back from {step}" if not step.args.until else ""  # A lone action has the end itself.
    is_stopped = KubeObject(earlier).get_int("spec", "replicas") == 0
    return _StepReturn(
        step=step,
        reversal=reversal,
        diff=Diff(
            tuple(
                replace(change, heading=heading, step=step.number if heading else 0)
                for change in diff.changes
            )
        ),
        findings=findings,
        is_high_risk=replace(assessment, findings=findings).raise_risk("low") == "high",
        has_gaps=bool(write_findings.warnings),
        stopped_pods=(subject.get_int("spec", "replicas") or 0) if is_stopped else 0,
    )


def _require_storable_values(write: Patch, versions: ObjectVersions) -> None:
    """The proposal holds the earlier values, and never a secret."""
    earlier, written = versions
    visible_reversal, reversal = (
        build_reversal(0, write, uid="", earlier=read_object(earlier), written=read_object(written))
        for read_object in (redact_object, read_content)
    )
    visible_values, values = (
        [entry.earlier for entry in side.fields] for side in (visible_reversal, reversal)
    )
    if (visible_reversal.write, visible_values) != (reversal.write, values):
        raise BadInput("an earlier value is masked, so it cannot be stored for the return", hint=_NO_END_HINT)


def _reject_loss(findings: Sequence[ChangeFinding]) -> None:
    for finding in findings:
        if finding.is_final or finding.rule == "data-lost":
            raise PolicyDenied(
                f"going back could lose data, or is not possible: {finding.format_sentence()}",
                rule="end-loses-data",
                hint=_NO_END_HINT,
            )


def _mark_as_later(finding: ChangeFinding) -> ChangeFinding:
    return finding.model_copy(update={"text": f"At its end: {finding.format_sentence()}"})


def _format_duration(seconds: int) -> str:
    parts = []
    for unit, unit_seconds in _SECONDS_BY_UNIT.items():
        count, seconds = divmod(seconds, unit_seconds)
        if count:
            parts.append(format_count(count, unit))
    return " ".join(parts)


def _list_steps(action: Action[Any], args: ActionArgs) -> list[SequenceStep]:
    return parse_steps(args) if isinstance(args, SequenceArgs) else [SequenceStep(1, action, args)]

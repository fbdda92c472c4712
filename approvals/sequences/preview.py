"""Previews every step, and combines the previews into the one that people sign.

Threat: a step escapes a rule by being part of a larger change. Mechanism: each step passes its own action's
checks, and becomes an implied action of the proposal. Guarantee: the strictest rule of any step applies to all.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import cast

from pydantic import JsonValue

from interlock.approvals.clusters.assessment import assess_written_objects
from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.contract.context import EMPTY_OBJECT, ActionContext, ObservedState
from interlock.approvals.contract.model import (
    Assessment,
    Preconditions,
    Preview,
    Target,
    list_net_versions,
)
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.sequences.arguments import (
    ApplyArgs,
    SequenceArgs,
    SequenceStep,
    build_step_context,
    name_in_errors,
    parse_steps,
)
from interlock.approvals.sequences.simulation import CumulativePreviewer, SimulatedCluster
from interlock.core.assessment.model import ChangeFinding, sort_findings
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.objects import KubeObject, build_ref
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.policy.change_rules import ImpliedAction
from interlock.core.text.wording import join_first_names

MAX_CHANGED_FIELDS = 150
"""A card shows 200 lines, and no step may fall off its end."""
_STATE_RULES = ("public", "blocked-call", "redirected", "capacity", "selects-nothing", "missing-reference")
"""Their findings describe a state, which a later step can change."""


@dataclass(frozen=True, kw_only=True)
class ObservedSequence(ObservedState):
    """Each step with the state that it will find."""

    steps: tuple[tuple[SequenceStep, ObservedState], ...]


@dataclass(frozen=True)
class StepPreview:
    """A step and its own preview."""

    step: SequenceStep
    preview: Preview
    revision_objects: tuple[KubeObject, ...] = ()

    @property
    def is_high_risk(self) -> bool:
        return self.preview.assessment.raise_risk(self.step.action.assess_risk(self.step.args)) == "high"


def observe_steps(args: SequenceArgs, context: ActionContext) -> ObservedSequence:
    """Read the state of every step, without a dry run."""
    _require_steps_enabled(args, context)
    cluster = SimulatedCluster(build_step_context(context, args))
    observations = []
    for step in parse_steps(args):
        with name_in_errors(step.label):
            observed = step.action.read_current_state(step.args, cluster.context)
            cluster.record_write(step.action.write(step.args, observed), observed.object.raw)
        observations.append((step, observed))
    return ObservedSequence(EMPTY_OBJECT, None, steps=tuple(observations))


def preview_steps(
    args: SequenceArgs, context: ActionContext, previewer: Previewer | None, *, allow_owned: bool
) -> list[StepPreview]:
    """Preview each step on the result of the earlier ones. Without a previewer, predict them locally."""
    _require_steps_enabled(args, context)
    cluster = SimulatedCluster(build_step_context(context, args))
    is_apply = isinstance(args, ApplyArgs)
    dry_runs = CumulativePreviewer(previewer, cluster, may_skip_creations=is_apply) if previewer else None
    previews = []
    for step in parse_steps(args):
        with name_in_errors(step.label):
            observed = step.action.read_current_state(step.args, cluster.context)
            write = step.action.write(step.args, observed)
            if dry_runs is None:
                preview = step.action.preview_offline(step.args, cluster.context, allow_owned=allow_owned)
                cluster.record_write(write, observed.object.raw)
            else:
                dry_runs.patch_result = None
                preview = step.action.preview_with_dry_run(
                    step.args, cluster.context, cast("Previewer", dry_runs), allow_owned=allow_owned
                )
                cluster.record_write(write, observed.object.raw, dry_runs.patch_result)
                target = step.target
                if (target.kind, target.namespace, target.name) in dry_runs.skipped_keys:
                    preview = replace(preview, lacks_dry_run=True)
        previews.append(StepPreview(step, preview, observed.related_objects))
    if is_apply:
        return _add_joint_findings(previews, context)
    previews = _mark_passing_findings(previews, context)
    if versions := cluster.list_rewritten_objects():
        # Small steps on one object can add up to a harm that none of them has.
        last_preview = previews[-1].preview
        net_findings = assess_written_objects(versions, context)
        assessment = replace(
            last_preview.assessment,
            findings=(*net_findings.findings, *last_preview.assessment.findings),
            has_gaps=last_preview.assessment.has_gaps or bool(net_findings.warnings),
        )
        assessment = previews[-1].step.action.rate_findings(assessment)
        previews[-1] = replace(previews[-1], preview=replace(last_preview, assessment=assessment))
    return previews


def combine_preconditions(previews: Sequence[StepPreview]) -> Preconditions:
    """Return preconditions that cover each step's preconditions and difference, in order."""
    states: list[JsonValue] = []
    effects: list[JsonValue] = []
    parts: list[tuple[str, str]] = []
    for entry in previews:
        conditions = entry.preview.preconditions
        state: JsonValue = {
            "uid": conditions.uid,
            "generation": conditions.generation,
            "fields": conditions.fields,
        }
        states.append([state, entry.preview.diff.digest])
        effects.append([conditions.uid, conditions.effect, entry.preview.diff.digest])
        parts += ((f"{path} (step {entry.step.number})", digest) for path, digest in conditions.parts)
    return Preconditions(
        "", None, compute_json_digest(states), effect=compute_json_digest(effects), parts=tuple(parts)
    )


def combine_previews(target: Target, previews: Sequence[StepPreview]) -> Preview:
    """Return the preview of the whole change. Raises BadInput if it is too long to review."""
    changes = [
        replace(change, heading=str(entry.step), step=entry.step.number)
        for entry in previews
        for change in entry.preview.diff.changes
    ]
    # The card of an apply shows every object, and its manifest has a size limit of its own.
    if len(changes) > MAX_CHANGED_FIELDS and not previews[0].step.is_named_by_object:
        raise BadInput(
            f"the steps change {len(changes)} fields, and one approval covers at most {MAX_CHANGED_FIELDS}",
            hint="split them into several requests",
        )
    owners = [entry.preview.owner for entry in previews if entry.preview.owner]
    sources = [entry.preview.source for entry in previews]
    return Preview(
        target=target,
        source=max(sources, key=("dry run", "reckoned", "replay").index),
        diff=Diff(tuple(changes)),
        preconditions=combine_preconditions(previews),
        radius=_combine_blast_radii(previews),
        owner=max(owners, key=lambda owner: owner.reverts, default=None),
        warnings=tuple(
            _label_texts((entry.step, text) for entry in previews for text in entry.preview.warnings)
        ),
        ownership_caveat=max(entry.preview.ownership_caveat for entry in previews),
        writes=tuple(write for entry in previews for write in entry.preview.writes),
        assessment=_combine_assessments(previews),
        versions=tuple(pair for entry in previews for pair in entry.preview.versions),
        bounds=tuple(bound for entry in previews for bound in entry.preview.bounds),
        other_targets=tuple(target for entry in previews for target in entry.preview.other_targets),
        step_uids=tuple(entry.preview.preconditions.uid for entry in previews),
        step_previews=tuple(entry.preview for entry in previews),
        has_unread_neighbours=any(entry.preview.has_unread_neighbours for entry in previews),
        high_risk_steps=tuple(entry.preview for entry in previews if entry.is_high_risk),
    )


def _add_joint_findings(previews: list[StepPreview], context: ActionContext) -> list[StepPreview]:
    """Assess all objects as one change, and give each step the findings.

    A harm may lie in a neighbour, or in two objects together, so it makes every step high risk.
    """
    writers = [entry for entry in previews if entry.preview.versions]
    joint = assess_written_objects(
        [entry.preview.versions[0] for entry in writers],
        context,
        [entry.revision_objects for entry in writers],
    )
    final_subjects = {
        str(build_ref(KubeObject(entry.preview.versions[0][0])))
        for entry in writers
        if entry.preview.assessment.is_removal_final
    }
    findings = [
        finding.model_copy(update={"is_final": True})
        if finding.rule == "removed" and finding.subject in final_subjects
        else finding
        for finding in joint.findings
    ]
    rated_previews = []
    for entry in previews:
        assessment = replace(
            entry.preview.assessment,
            findings=sort_findings((*entry.preview.assessment.findings, *findings)),
            has_gaps=entry.preview.assessment.has_gaps or bool(joint.warnings),
        )
        preview = replace(
            entry.preview,
            assessment=assessment,
            warnings=(*entry.preview.warnings, *joint.warnings),
            has_unread_neighbours=joint.has_unread_neighbours,
        )
        rated_previews.append(replace(entry, preview=preview))
    return rated_previews


def _label_texts(step_texts: Iterable[tuple[SequenceStep, str]]) -> Iterator[str]:
    """Put its step before each text. The objects of an apply share the line of an equal text."""
    labels_by_text: dict[str, list[str]] = {}
    for step, text in step_texts:
        if step.is_named_by_object:
            labels_by_text.setdefault(text, []).append(step.label)
        else:
            yield f"{step.label}: {text}"
    for text, labels in labels_by_text.items():
        yield f"{join_first_names(labels, 3)}: {text}"


def _mark_passing_findings(previews: list[StepPreview], context: ActionContext) -> list[StepPreview]:
    """Say when a finding holds, if the change as a whole does not have it. It keeps its level."""
    earlier_findings = [finding for entry in previews[:-1] for finding in entry.preview.assessment.findings]
    if not any(finding.rule in _STATE_RULES for finding in earlier_findings):
        return previews
    net_versions = list_net_versions(pair for entry in previews for pair in entry.preview.versions)
    final_findings = assess_written_objects(net_versions, context).findings
    lasting_texts = {finding.text for finding in final_findings}
    marked_previews = []
    for entry in previews[:-1]:
        findings = tuple(
            _mark_finding(finding, entry.step.number)
            if finding.rule in _STATE_RULES and finding.text not in lasting_texts
            else finding
            for finding in entry.preview.assessment.findings
        )
        assessment = replace(entry.preview.assessment, findings=findings)
        marked_previews.append(replace(entry, preview=replace(entry.preview, assessment=assessment)))
    return [*marked_previews, previews[-1]]


def _mark_finding(finding: ChangeFinding, step_number: int) -> ChangeFinding:
    full_stop = "." if finding.text.endswith(".") else ""
    text = f"{finding.text.removesuffix('.')} (between steps {step_number} and {step_number + 1}){full_stop}"
    return finding.model_copy(update={"text": text})


def _require_steps_enabled(args: SequenceArgs, context: ActionContext) -> None:
    if not (context.allows_steps or isinstance(args, ApplyArgs)):
        raise PolicyDenied(
            "several steps under one approval are not enabled",
            rule="steps-disabled",
            hint="set approvals.steps to true, or request the steps one by one",
        )


def _combine_assessments(previews: Sequence[StepPreview]) -> Assessment:
    implied_actions: set[ImpliedAction] = set()
    for entry in previews:
        step = entry.step
        # Live figures must not change the signed rules. Their findings still raise the risk of the whole.
        assessment = entry.preview.assessment.omit_measured_findings()
        requested_risk = step.action.assess_risk(step.args)
        if assessment.replaces_action_risk:
            requested_risk = assessment.risk
        # Alone, the step would be checked at both risks: before and after its preview.
        for risk in (requested_risk, assessment.raise_risk(requested_risk)):
            implied_actions.add(ImpliedAction(step.action.name, risk, step.target.namespace))
        implied_actions.update(assessment.implied_actions)
    high_risk_steps = (entry.step for entry in previews if entry.is_high_risk)
    measured_actions = {
        ImpliedAction(step.action.name, "high", step.target.namespace) for step in high_risk_steps
    }
    return Assessment(
        implied_actions=tuple(sorted(implied_actions | measured_actions)),
        measured_actions=tuple(sorted(measured_actions - implied_actions)),
        min_quorum=max(entry.preview.assessment.min_quorum for entry in previews),
        sets_variable=any(entry.preview.assessment.sets_variable for entry in previews),
        step_count=len(previews),
        replaces_action_risk=True,  # The implied actions hold the risk of every step.
        has_gaps=any(entry.preview.assessment.has_gaps or not entry.preview.versions for entry in previews),
        findings=sort_findings(
            finding for entry in previews for finding in entry.preview.assessment.findings
        ),
    )


def _combine_blast_radii(previews: Sequence[StepPreview]) -> BlastRadius:
    radii = [entry.preview.radius for entry in previews]
    replica_counts = [radius.replicas_left for radius in radii if radius.replicas_left is not None]
    pods = {pod for radius in radii for pod in radius.pods}
    named_pods = {pod for radius in radii if radius.ended_count is None for pod in radius.pods}
    ended_count = len(named_pods) + sum(radius.ended_count or 0 for radius in radii)
    return BlastRadius(
        pods=tuple(sorted(pods)),
        ended_count=ended_count if ended_count < len(pods) else None,
        replicas_left=min(replica_counts, default=None),
        budgets=tuple(dict.fromkeys(budget for radius in radii for budget in radius.budgets)),
        dependants=tuple(dict.fromkeys(dependant for radius in radii for dependant in radius.dependants)),
        notes=tuple(
            _label_texts((entry.step, note) for entry in previews for note in entry.preview.radius.notes)
        ),
    )

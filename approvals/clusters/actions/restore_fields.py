"""The step of a return. It is not in the catalogue, because its arguments are a whole write.

Threat: somebody requests it, and so passes by the checks of every other action.
Mechanism: it refuses to read its target unless the context is that of a signed return.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from functools import cached_property
from typing import override

from pydantic import JsonValue, TypeAdapter

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.rollouts import (
    build_unreplaced_pod_warnings,
    check_rollout_after_write,
    get_rollout_timeout_timestamp,
)
from interlock.approvals.clusters.workloads import (
    WORKLOAD_RESOURCES,
    compute_rollout_blast_radius,
    compute_scaling_blast_radius,
    list_replaced_pods,
    list_revision_objects,
)
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    ActionArgs,
    Assessment,
    EffectStatus,
    Target,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.approvals.contract.writes import PLACEHOLDER_DIGEST, Patch, predict_object_after_write
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.approvals.gate.reversal import Reversal
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clock import format_stored_time
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.mappings import nest_mapping
from interlock.core.strict_model import defer_type_adapter

RESTORE_ACTION = "restore-fields"
READ_BACK_MARK = "read_back"
"""With this mark in the intent, verification reads the fields, and does not wait for pods."""
_COUNT_FINDINGS = ("ended", "surge", "ceiling")
"""The keys of the findings about the number of pods. That none is left has another key."""
_REVERSAL_ADAPTER: TypeAdapter[Reversal] = defer_type_adapter(Reversal)


class RestoreArgs(ActionArgs):
    """One signed reversal."""

    signed: dict[str, JsonValue]
    restarted_at: str = ""

    @cached_property
    def reversal(self) -> Reversal:
        try:
            return _REVERSAL_ADAPTER.validate_python(self.signed)
        except ValueError:
            raise BadInput(f"{RESTORE_ACTION} cannot be requested") from None


class RestoreFields(Action[RestoreArgs]):
    """Set fields back to what they held before a change with an end."""

    name = RESTORE_ACTION
    title = "Set fields back"
    effect_description = "the fields hold their earlier values, and a workload's rollout is complete"
    undo_description = "requesting the change again"
    risks = ("low",)
    can_be_gitops_managed = False  # It only takes back what Interlock wrote.
    args = RestoreArgs

    @override
    def resolve_target(self, args: RestoreArgs) -> Target:
        return args.reversal.build_target(args.cluster)

    @override
    def read_current_state(self, args: RestoreArgs, context: ActionContext) -> ObservedState:
        if not context.is_return:
            raise PolicyDenied(
                f"{self.name} cannot be requested", rule="return-only", hint="request the undo"
            )
        subject = self.fetch_target(args, context)
        if obstacle := describe_obstacle(args.reversal, subject) or describe_unknown_write(subject, context):
            raise BadInput(obstacle)
        return ObservedState(subject, None, list_workload_revisions(args.reversal, subject, context))

    @override
    def write(self, args: RestoreArgs, observed: ObservedState) -> Patch:
        if args.reversal.is_restart:
            path = ("spec", "template", "metadata", "annotations")
            body = nest_mapping(path, {RESTARTED_AT_ANNOTATION: args.restarted_at})
            return replace(args.reversal.write, body=body, type="merge")
        return args.reversal.build_write(observed.object.raw)

    @override
    def rate_findings(self, assessment: Assessment) -> Assessment:
        return replace(assessment, findings=excuse_earlier_counts(assessment.findings))

    @override
    def compute_blast_radius(
        self, args: RestoreArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        restored = KubeObject(
            predict_object_after_write(self.write(args, observed), observed.object.raw) or {}
        )
        if _moves_pods(args.reversal, "spec.replicas") and restored.get_int("spec", "replicas") == 0:
            return compute_scaling_blast_radius(context, observed.object, 0)
        if _moves_pods(args.reversal, "spec.template", "spec.paused"):
            return compute_rollout_blast_radius(context, replace(observed, object=restored))
        return BlastRadius()

    @override
    def build_verification_marks(self, args: RestoreArgs, observed: ObservedState) -> dict[str, JsonValue]:
        return {"stuck_before": get_rollout_timeout_timestamp(observed.object)}

    @override
    def check_effect(self, args: RestoreArgs, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        subject = self.fetch_target(args, context)
        if intent.marks.get(READ_BACK_MARK):
            if not args.reversal.is_in_effect_on(subject.raw):
                return build_effect_status("failed", f"{subject} does not hold its earlier values")
        elif _is_rolling_out(args.reversal, subject):
            return check_rollout_after_write(subject, intent)
        elif cause := describe_held_rollout(args.reversal, subject):
            return build_effect_status("verified", f"{subject} holds its earlier values, but {cause}")
        return build_effect_status("verified", f"{subject} holds its earlier values")

    @override
    def list_pods_to_monitor(
        self, args: RestoreArgs, context: ActionContext, intent: WriteIntent
    ) -> Sequence[KubeObject]:
        if intent.marks.get(READ_BACK_MARK):
            return ()
        subject = self.fetch_target(args, context)
        return list_replaced_pods(context, subject) if _is_rolling_out(args.reversal, subject) else ()

    @override
    def build_undo_request(self, args: RestoreArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(None, reason="request the change again")


def describe_obstacle(reversal: Reversal, subject: KubeObject) -> str:
    """Say why the reversal may not be sent to this object, or return ''."""
    if subject.uid != reversal.uid:
        return f"{subject} is another object than the one that was changed"
    if reversal.is_applicable_to(subject.raw):
        return ""
    paths = reversal.list_overwritten_paths(subject.raw) or reversal.paths
    return f"somebody else has changed {', '.join(paths[:5])} of {subject} since"


def describe_unknown_write(subject: KubeObject, context: ActionContext) -> str:
    """Say that Interlock last wrote the object in a change that this database lacks, or return ''.

    What a known change has set for good is in the audit log. Of an unknown one, only the stamp is left.
    """
    stamp = subject.annotations.get(PROPOSAL_ANNOTATION, "")
    if stamp in ("", PLACEHOLDER_DIGEST):  # The dry run of an earlier step leaves the placeholder.
        return ""
    if context.own_writes is None or context.own_writes.is_known_stamp(context.cluster.name, stamp):
        return ""
    return f"Interlock has written {subject} since, in a change that this database lacks"


def describe_held_rollout(reversal: Reversal, subject: KubeObject) -> str:
    """Say why the reversal does not reach all pods of this object, or return ''."""
    if not replaces_pods(reversal) or subject.get_int("spec", "replicas") == 0:
        return ""
    if subject.get_bool("spec", "paused"):
        return f"the rollout of {subject} is paused, and replaces no pod until somebody resumes it"
    return "; ".join(build_unreplaced_pod_warnings(subject))


def replaces_pods(reversal: Reversal) -> bool:
    return _moves_pods(reversal, "spec.template")


def build_return_args(cluster: str, reversals: Sequence[Reversal], now: datetime) -> dict[str, JsonValue]:
    """Return the arguments of the action `steps` that sends these reversals."""
    steps: list[JsonValue] = [
        {
            "action": RESTORE_ACTION,
            "args": {
                "cluster": cluster,
                "signed": _REVERSAL_ADAPTER.dump_python(reversal, mode="json"),
                "restarted_at": format_stored_time(now) if reversal.is_restart else "",
            },
        }
        for reversal in reversals
    ]
    return {"cluster": cluster, "steps": steps}


def excuse_earlier_counts(findings: Sequence[ChangeFinding]) -> tuple[ChangeFinding, ...]:
    """Going back to the earlier number of pods is no harm, unless that number is zero."""
    return tuple(
        finding.model_copy(update={"level": "note"}) if is_count_finding(finding) else finding
        for finding in findings
    )


def is_count_finding(finding: ChangeFinding) -> bool:
    return finding.rule == "capacity" and finding.key in _COUNT_FINDINGS


def list_workload_revisions(
    reversal: Reversal, subject: KubeObject, context: ActionContext
) -> tuple[KubeObject, ...]:
    return list_revision_objects(context, subject) if replaces_pods(reversal) else ()


def _moves_pods(reversal: Reversal, *prefixes: str) -> bool:
    is_workload = reversal.write.kind in WORKLOAD_RESOURCES.values()
    paths = ("spec.template",) if reversal.is_restart else reversal.paths
    return is_workload and any(path.startswith(prefixes) for path in paths)


def _is_rolling_out(reversal: Reversal, subject: KubeObject) -> bool:
    moves_pods = _moves_pods(reversal, "spec.template", "spec.replicas", "spec.paused")
    return moves_pods and not subject.get_bool("spec", "paused")


ACTIONS = ()
INTERNAL_ACTIONS = (RestoreFields(),)

"""The action that keeps Argo CD or Flux from syncing for a while, and its undo.

Argo CD's `automated` is removed, because only 3.1 and later know `automated.enabled`. Flux has `suspend`.
"""

from __future__ import annotations

from typing import Literal, TypeVar, override

from pydantic import Field, JsonValue

from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.field_ownership import list_reverted_fields
from interlock.approvals.clusters.ownership import (
    PAUSE_ACTION,
    RESUME_ACTION,
    find_managing_system,
    is_deployer_paused,
    is_paused,
)
from interlock.approvals.clusters.presets import EditPreset
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.errors import NothingToDo
from interlock.approvals.contract.model import ObjectArgs, Risk, Target, UndoRequest
from interlock.approvals.contract.writes import predict_object_after_write
from interlock.core.clusters.gitops import (
    ARGO_APPLICATION_SETS,
    ARGO_APPLICATIONS,
    HELM_RELEASES,
    KUSTOMIZATIONS,
    matches_argo_tracking_name,
)
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.json_view import JsonView

_RESOURCE_BY_KIND = {
    "Application": ARGO_APPLICATIONS,
    "Kustomization": KUSTOMIZATIONS,
    "HelmRelease": HELM_RELEASES,
}
_SYNC_POLICY_POINTERS = frozenset({"/spec/syncPolicy", "/spec/syncPolicy/automated"})
_SyncOption = Literal["enabled", "prune", "selfHeal", "allowEmpty"]


class PauseArgs(ObjectArgs):
    """An object of Argo CD or Flux."""

    kind: Literal["Application", "Kustomization", "HelmRelease"] = Field(description="its kind")


class ResumeArgs(PauseArgs):
    """A paused object, and for an Application its earlier sync policy."""

    automated: dict[_SyncOption, bool] = Field(
        default_factory=dict, description="for an Application, its `syncPolicy.automated`"
    )


ArgsT = TypeVar("ArgsT", bound=PauseArgs)


class _SyncSwitch(EditPreset[ArgsT]):
    can_be_gitops_managed = False

    @override
    def resolve_target(self, args: ArgsT) -> Target:
        return Target(args.cluster, _RESOURCE_BY_KIND[args.kind], args.namespace, args.name)

    @override
    def read_current_state(self, args: ArgsT, context: ActionContext) -> ObservedState:
        if not context.edits.gitops_pause:
            raise PolicyDenied(
                "pausing Argo CD or Flux is not enabled",
                rule="pause-disabled",
                hint="set approvals.edits.gitops_pause to true",
            )
        deployer = self.fetch_target(args, context)
        if deployer.get_text("metadata", "deletionTimestamp"):
            raise BadInput(f"{deployer} is being deleted")
        return ObservedState(deployer, deployer.get_value("spec"), path="spec")


class GitOpsPause(_SyncSwitch[PauseArgs]):
    """Keep an Argo CD Application or a Flux object from syncing, until the change's end.

    Later steps may change what it deploys. It needs `until`, and the setting `approvals.edits.gitops_pause`.
    """

    name = PAUSE_ACTION
    title = "Pause Argo CD or Flux"
    effect_description = "automated sync is off, or the object is suspended"
    undo_description = RESUME_ACTION
    risks = ("medium",)
    args = PauseArgs

    @override
    def read_current_state(self, args: PauseArgs, context: ActionContext) -> ObservedState:
        observed = super().read_current_state(args, context)
        deployer = observed.object
        if is_paused(deployer):
            raise BadInput(
                f"{deployer} is paused already, and Interlock would resume what it did not pause",
                hint="during a pause by Interlock, request the other steps alone, with an end no later than "
                "the pause; keep-change prolongs it",
            )
        if deployer.get_value("operation") is not None:
            raise BadInput(f"{deployer} has a sync in progress", hint="wait until it has ended")
        paused_deployer = predict_object_after_write(self.write(args, observed), deployer.raw) or {}
        if parent := _find_reverting_parent(deployer, KubeObject(paused_deployer), context):
            raise PolicyDenied(
                f"{parent} would revert the pause of {deployer}",
                rule="pause-reverted",
                hint="pause the parent in an earlier step; an ApplicationSet needs "
                "`ignoreApplicationDifferences` for /spec/syncPolicy",
            )
        return observed

    @override
    def build_fields(self, args: PauseArgs) -> Document:
        if args.kind == "Application":
            return {"spec": {"syncPolicy": {"automated": None}}}
        return {"spec": {"suspend": True}}

    @override
    def warnings(self, args: PauseArgs, observed: ObservedState) -> tuple[str, ...]:
        return ("what is merged meanwhile is deployed when the pause ends",)

    @override
    def build_undo_request(self, args: PauseArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        automated = before.object.get_child("spec", "syncPolicy", "automated").raw
        return UndoRequest(RESUME_ACTION, args.model_dump() | {"automated": dict(automated)})


class GitOpsResume(_SyncSwitch[ResumeArgs]):
    """Let a paused Argo CD Application or Flux object sync again, if the return of its pause was skipped."""

    name = RESUME_ACTION
    title = "Resume Argo CD or Flux"
    effect_description = "automated sync is on, or the object is not suspended"
    undo_description = "gitops-pause with an end"
    risks = ("medium", "high")
    can_end = False
    args = ResumeArgs

    @override
    def assess_risk(self, args: ResumeArgs) -> Risk:
        return "high" if args.automated.get("prune") else "medium"

    @override
    def read_current_state(self, args: ResumeArgs, context: ActionContext) -> ObservedState:
        observed = super().read_current_state(args, context)
        if not is_paused(observed.object):
            raise NothingToDo(f"{observed.object} is not paused")
        return observed

    @override
    def build_fields(self, args: ResumeArgs) -> Document:
        if args.kind != "Application":
            return {"spec": {"suspend": None}}
        automated: dict[str, JsonValue] = {"enabled": None}
        automated.update({str(option): is_on for option, is_on in args.automated.items()})
        return {"spec": {"syncPolicy": {"automated": automated}}}

    @override
    def build_undo_request(self, args: ResumeArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(None, reason="request gitops-pause with an end")


def _find_reverting_parent(deployer: KubeObject, paused_deployer: KubeObject, context: ActionContext) -> str:
    """Name the object that would set the pause back, or return ''."""
    kind, name = deployer.controller or ("", "")
    if kind == "ApplicationSet":
        application_set = context.cluster.get(ARGO_APPLICATION_SETS, name, deployer.namespace)
        rules = application_set.get_children("spec", "ignoreApplicationDifferences")
        return "" if _ignores_sync_policy(rules, deployer) else str(application_set)
    owner = find_managing_system(context, deployer)
    if owner is None or not owner.reverts or is_deployer_paused(context, deployer):
        return ""
    if owner.system in ("argocd", "flux") and not list_reverted_fields(
        deployer, paused_deployer.raw, owner.system
    ):
        return ""
    if owner.system == "argocd" and _is_left_alone_by_parent(deployer, owner.name, context):
        return ""
    return f"{owner.system} ({owner.name})"


def _is_left_alone_by_parent(deployer: KubeObject, parent_name: str, context: ActionContext) -> bool:
    """A parent that syncs by itself leaves a field alone only if its syncs respect `ignoreDifferences`."""
    if deployer.kind != "Application":
        return False
    for parent in context.cluster.list_objects(ARGO_APPLICATIONS).objects:
        if matches_argo_tracking_name(parent, parent_name) and parent.uid != deployer.uid:
            options = parent.get_string_list("spec", "syncPolicy", "syncOptions")
            rules = parent.get_children("spec", "ignoreDifferences")
            rules = [rule for rule in rules if rule.get_text("kind") in ("Application", "*")]
            is_ignored = "RespectIgnoreDifferences=true" in options and _ignores_sync_policy(rules, deployer)
            return is_paused(parent) or is_ignored
    return False


def _ignores_sync_policy(rules: list[JsonView], deployer: KubeObject) -> bool:
    return any(
        rule.get_text("name") in ("", deployer.name)
        and rule.get_text("namespace") in ("", deployer.namespace)
        and not _SYNC_POLICY_POINTERS.isdisjoint(rule.get_string_list("jsonPointers"))
        for rule in rules
    )


ACTIONS = (GitOpsPause(), GitOpsResume())

"""The action that keeps Argo CD or Flux from syncing for a while, and its undo.

Argo CD's `automated` is removed, because only 3.1 and later know `automated.enabled`. Flux has `suspend`.
"""

from __future__ import annotations

from dataclasses import replace
from fnmatch import fnmatchcase
from typing import Literal, TypeVar, override

from pydantic import Field, JsonValue

from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.field_ownership import list_reverted_fields
from interlock.approvals.clusters.manual_sync import is_own_pause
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
from interlock.approvals.contract.model import Assessment, ObjectArgs, Risk, Target, UndoRequest
from interlock.approvals.contract.writes import predict_object_after_write
from interlock.core.clusters.gitops import (
    ARGO_APPLICATION_SETS,
    ARGO_APPLICATIONS,
    HELM_RELEASES,
    KUSTOMIZATIONS,
    list_waiting_kustomizations,
    matches_argo_tracking_name,
)
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, Forbidden, PolicyDenied
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import format_count, join_first_names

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
        if is_paused(deployer) and is_own_pause(context, self.resolve_target(args), deployer):
            raise BadInput(
                f"{deployer} is paused already",
                hint="request the other steps alone, with an end no later than the pause; keep-change prolongs it",
            )
        if is_paused(deployer):
            raise BadInput(
                f"{deployer} does not sync by itself, so it needs no pause",
                hint="request the other steps alone, with `until`",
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
    def assess_preview(
        self, args: PauseArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        assessment = super().assess_preview(args, observed, diff, context)
        if args.kind != "Kustomization":
            return assessment
        return replace(
            assessment, reasons=(*assessment.reasons, *_describe_dependants(observed.object, context))
        )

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


def _describe_dependants(kustomization: KubeObject, context: ActionContext) -> list[str]:
    """Name the Kustomizations that stop too. Those of other namespaces are only counted, for the card's readers."""
    try:
        listing = context.cluster.list_objects(KUSTOMIZATIONS)
    except Forbidden:
        return ["the Kustomizations that depend on it could not be read; they may stop too"]
    dependants = list_waiting_kustomizations(kustomization, listing.objects)
    names = [dependant.name for dependant in dependants if dependant.namespace == kustomization.namespace]
    phrases = [join_first_names(names, 10)] if names else []
    if other_count := len(dependants) - len(names):
        phrases.append(f"{format_count(other_count, 'Kustomization')} in other namespaces")
    if not phrases:
        return []
    return [f"after the next commit, what depends on it stops deploying too: {', and '.join(phrases)}"]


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
            rules = [rule for rule in rules if _matches_applications(rule)]
            is_ignored = "RespectIgnoreDifferences=true" in options and _ignores_sync_policy(rules, deployer)
            return is_paused(parent) or is_ignored
    return False


def _matches_applications(rule: JsonView) -> bool:
    """Argo CD reads a rule's group and kind as globs. Without a group, a rule matches only core kinds."""
    has_group = fnmatchcase("argoproj.io", rule.get_text("group"))
    return has_group and fnmatchcase("Application", rule.get_text("kind"))


def _ignores_sync_policy(rules: list[JsonView], deployer: KubeObject) -> bool:
    return any(
        rule.get_text("name") in ("", deployer.name)
        and rule.get_text("namespace") in ("", deployer.namespace)
        and not _SYNC_POLICY_POINTERS.isdisjoint(rule.get_string_list("jsonPointers"))
        for rule in rules
    )


ACTIONS = (GitOpsPause(), GitOpsResume())

"""The action that asks Argo CD to sync an Application from its sources.

It sets the same operation as Argo CD's API server (argo-cd, server/application/application.go, Sync): one
revision for each source, with the options and retries from the Application's sync policy.
"""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Annotated, Self, override

from pydantic import Field, JsonValue, StringConstraints, model_validator

from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    EffectStatus,
    ObjectArgs,
    Preconditions,
    Risk,
    Target,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.approvals.contract.writers import FIELD_MANAGER
from interlock.approvals.contract.writes import Patch
from interlock.core.clusters.gitops import (
    ARGO_APPLICATIONS,
    get_last_successful_sync,
    get_sync_options_and_retry,
    is_auto_sync_enabled,
    is_multi_source_application,
    list_application_sources,
    list_source_locations,
    list_sync_revisions,
)
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.json_view import JsonView

_REVISION_PATTERN = r"[A-Za-z0-9][A-Za-z0-9._/+-]{0,199}"
_COMMIT_HASH_PATTERN = re.compile(r"[0-9a-f]{40}")
_IN_PROGRESS_PHASES = ("Running", "Terminating")
Revision = Annotated[str, StringConstraints(pattern=f"^{_REVISION_PATTERN}$")]


class SyncArgs(ObjectArgs):
    """The Application to sync, and the revision for each of its sources."""

    revision: str = Field(
        default="",
        pattern=f"^({_REVISION_PATTERN})?$",
        description="the commit, tag or branch to sync to, where it has one source",
    )
    revisions: list[Revision] = Field(
        default_factory=list,
        max_length=50,
        description="where it has several sources: one revision for each, in their order",
    )
    prune: bool = Field(default=False, description="also delete what is no longer in the source")

    @model_validator(mode="after")
    def _require_either_revision_or_revisions(self) -> Self:
        if bool(self.revision) is bool(self.revisions):
            raise ValueError("name revision, or revisions where the Application has several sources")
        return self

    @property
    def requested_revisions(self) -> list[str]:
        """The requested revisions, one for each source."""
        return self.revisions or [self.revision]


class ArgoCdSync(Action[SyncArgs]):
    """Start one sync of an Argo CD Application by setting its `operation` field, as Argo CD's API does."""

    name = "argocd-sync"
    title = "Sync an Argo CD Application"
    effect_description = (
        "Argo CD says that this operation succeeded, with the revision that was asked for of every source"
    )
    undo_description = "argocd-sync to the revisions before, where automated sync is off"
    risks = ("medium", "high")
    can_be_gitops_managed = False
    args = SyncArgs

    @override
    def assess_risk(self, args: SyncArgs) -> Risk:
        return "high" if args.prune else "medium"

    @override
    def resolve_target(self, args: SyncArgs) -> Target:
        return Target(args.cluster, ARGO_APPLICATIONS, args.namespace, args.name)

    @override
    def read_current_state(self, args: SyncArgs, context: ActionContext) -> ObservedState:
        application = context.cluster.get(ARGO_APPLICATIONS, args.name, args.namespace)
        if application.get_text("metadata", "deletionTimestamp"):
            raise BadInput(f"{application} is being deleted")
        phase = application.get_text("status", "operationState", "phase")
        if application.get_value("operation") is not None or phase in _IN_PROGRESS_PHASES:
            raise BadInput(f"{application} has an operation in progress", hint="wait until it has ended")
        _require_one_revision_per_source(application, args)
        source: JsonValue = {
            "source": application.get_value("spec", "source"),
            "sources": application.get_value("spec", "sources"),
        }
        fields = {"source": source, "destination": application.get_value("spec", "destination")}
        return ObservedState(application, fields | get_sync_options_and_retry(application))

    @override
    def build_preconditions(self, observed: ObservedState) -> Preconditions:
        # An Application has no status subresource, so every refresh by Argo CD increases its generation.
        return replace(super().build_preconditions(observed), generation=None)

    @override
    def write(self, args: SyncArgs, observed: ObservedState) -> Patch:
        has_multiple_sources, policy = (
            is_multi_source_application(observed.object),
            get_sync_options_and_retry(observed.object),
        )
        revision_fields: dict[str, JsonValue] = (
            {"revisions": [*args.requested_revisions]}
            if has_multiple_sources
            else {"revision": args.requested_revisions[0]}
        )
        options = {"syncOptions": policy["syncOptions"]} if "syncOptions" in policy else {}
        initiator: JsonValue = {"username": FIELD_MANAGER, "automated": False}
        operation: dict[str, JsonValue] = {
            "initiatedBy": initiator,
            "sync": revision_fields | options | {"prune": args.prune},
        }
        if "retry" in policy:
            operation["retry"] = policy["retry"]
        return Patch(ARGO_APPLICATIONS, args.namespace, args.name, {"operation": operation})

    @override
    def build_verification_marks(self, args: SyncArgs, observed: ObservedState) -> dict[str, JsonValue]:
        return {"started_before": observed.object.get_text("status", "operationState", "startedAt")}

    @override
    def warnings(self, args: SyncArgs, observed: ObservedState) -> tuple[str, ...]:
        target_revisions = [
            source.get_text("targetRevision") or "HEAD"
            for source in list_application_sources(observed.object)
        ]
        if not is_auto_sync_enabled(observed.object) or args.requested_revisions == target_revisions:
            return ()
        return (f"automated sync is on: it goes back to {', '.join(target_revisions)}",)

    @override
    def check_effect(self, args: SyncArgs, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        application = context.cluster.get(ARGO_APPLICATIONS, args.name, args.namespace)
        operation_state = application.get_child("status", "operationState")
        if (
            application.get_value("operation") is not None
            or operation_state.get_text("startedAt") == intent.marks["started_before"]
        ):
            return build_effect_status(
                "not yet", f"{application}: Argo CD has not finished taking the operation up"
            )
        if not _is_requested_sync_operation(operation_state, args):
            return build_effect_status("failed", f"{application}: its last operation is another one")
        phase = operation_state.get_text("phase")
        message = f"{application}: {phase}: {operation_state.get_text('message')}"
        if phase != "Succeeded":
            has_failed = phase in ("Failed", "Error")
            return build_effect_status(
                "failed" if has_failed else "not yet", message, busy=phase in _IN_PROGRESS_PHASES
            )
        synced_revisions = list_sync_revisions(operation_state.get_child("syncResult"))
        is_synced = len(synced_revisions) == len(args.requested_revisions) and all(
            map(_matches_requested_revision, synced_revisions, args.requested_revisions, strict=False)
        )
        revision_summary = ", ".join(
            f"{synced_revision} of {requested_revision}"
            for synced_revision, requested_revision in zip(
                synced_revisions, args.requested_revisions, strict=False
            )
        )
        return build_effect_status(
            "verified" if is_synced else "failed", f"{message}; synced {revision_summary or 'no source'}"
        )

    @override
    def build_undo_request(self, args: SyncArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        application = before.object
        if is_auto_sync_enabled(application):
            return UndoRequest(
                None, reason="automated sync would bring the source's revision back: revert it there"
            )
        previous_sync = get_last_successful_sync(application)
        revisions = list_sync_revisions(previous_sync)
        if not revisions:
            return UndoRequest(None, reason="the Application was never synced before")
        if list_source_locations(previous_sync) not in (
            [],
            list_source_locations(application.get_child("spec")),
        ):
            return UndoRequest(None, reason="its sources are others than at the last sync: revert them first")
        has_multiple_sources = is_multi_source_application(application)
        revision_args: dict[str, JsonValue] = (
            {"revisions": [*revisions]} if has_multiple_sources else {"revision": revisions[0]}
        )
        location_args: dict[str, JsonValue] = {"cluster": args.cluster, "namespace": args.namespace}
        return UndoRequest(self.name, location_args | {"name": args.name, "prune": False} | revision_args)


def _require_one_revision_per_source(application: KubeObject, args: SyncArgs) -> None:
    """Raise BadInput, listing the sources, unless there is exactly one revision for each source.

    With any other number, Argo CD ignores the revisions and syncs each source to its own target revision.
    """
    sources = list_application_sources(application)
    if len(args.requested_revisions) == len(sources):
        return
    source_descriptions = [
        f"{source.get_text('repoURL')} at {source.get_text('targetRevision') or 'HEAD'}" for source in sources
    ]
    raise BadInput(
        f"{application} has {len(sources)} source{'s' if len(sources) > 1 else ''}, and {len(args.requested_revisions)} named",
        hint=f"name {'revisions, one for each' if len(sources) > 1 else 'revision'}: {'; '.join(source_descriptions)}",
    )


def _is_requested_sync_operation(operation_state: JsonView, args: SyncArgs) -> bool:
    operation = operation_state.get_child("operation")
    return operation.get_text("initiatedBy", "username") == FIELD_MANAGER and (
        list_sync_revisions(operation.get_child("sync")) == args.requested_revisions
    )


def _matches_requested_revision(synced_revision: str, requested_revision: str) -> bool:
    """Return whether a source was synced to the requested revision.

    Anything but a full commit hash, such as a tag or branch, always matches, because only the repository
    knows which commit it points to.
    """
    return synced_revision == requested_revision or not _COMMIT_HASH_PATTERN.fullmatch(requested_revision)


ACTIONS = (ArgoCdSync(),)

"""The action that asks Flux to reconcile one of its objects immediately."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from typing import Literal, override

from pydantic import Field, JsonValue

from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    EffectStatus,
    ObjectArgs,
    Target,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.approvals.contract.writes import Patch
from interlock.approvals.gate.permits import FLUX_KINDS, RECONCILE_ANNOTATION
from interlock.core.clock import format_time
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest

Kind = Literal["Kustomization", "HelmRelease", "GitRepository", "HelmRepository", "OCIRepository"]
_RESOURCE_BY_KIND: Mapping[str, str] = dict(
    zip(
        ("Kustomization", "HelmRelease", "GitRepository", "HelmRepository", "OCIRepository"),
        FLUX_KINDS,
        strict=True,
    )
)


class ReconcileArgs(ObjectArgs):
    """The Flux object to reconcile. `requested_at` is set when the change is requested."""

    kind: Kind = Field(description="its kind")
    requested_at: str = Field(
        default="",
        pattern=r"^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)?$",
        description="the time it is asked by; left out, the time of the request",
    )


class FluxReconcile(Action[ReconcileArgs]):
    """Start one reconciliation by setting the annotation that Flux defines for this purpose."""

    name = "flux-reconcile"
    title = "Reconcile a Flux object"
    effect_description = "Flux says that it handled this request, and the object is Ready"
    undo_description = "nothing: the source decides what is reconciled"
    risks = ("medium",)
    can_be_gitops_managed = False
    args = ReconcileArgs

    @override
    def resolve_time_args(self, args: ReconcileArgs, now: datetime) -> ReconcileArgs:
        return args if args.requested_at else args.model_copy(update={"requested_at": format_time(now)})

    @override
    def resolve_target(self, args: ReconcileArgs) -> Target:
        return Target(args.cluster, _RESOURCE_BY_KIND[args.kind], args.namespace, args.name)

    @override
    def read_current_state(self, args: ReconcileArgs, context: ActionContext) -> ObservedState:
        resource = context.cluster.get(_RESOURCE_BY_KIND[args.kind], args.name, args.namespace)
        if resource.get_bool("spec", "suspend"):
            raise BadInput(f"{resource} is suspended: Flux would not reconcile it")
        if resource.get_text("metadata", "deletionTimestamp"):
            raise BadInput(f"{resource} is being deleted")
        if args.kind == "HelmRepository" and resource.get_text("spec", "type") == "oci":
            raise BadInput(
                f"{resource} is of type oci: Flux only reads its address, and reconciles nothing",
                hint="request flux-reconcile for the HelmRelease that uses it",
            )
        return ObservedState(resource, resource.get_value("spec"), path="spec")

    @override
    def write(self, args: ReconcileArgs, observed: ObservedState) -> Patch:
        annotations: JsonValue = {RECONCILE_ANNOTATION: args.requested_at}
        target = self.resolve_target(args)
        return Patch(target.kind, target.namespace, target.name, {"metadata": {"annotations": annotations}})

    @override
    def check_effect(self, args: ReconcileArgs, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        resource = context.cluster.get(_RESOURCE_BY_KIND[args.kind], args.name, args.namespace)
        if resource.get_bool("spec", "suspend"):
            return build_effect_status("failed", f"{resource} was suspended: Flux does not reconcile it")
        # A later request replaces the annotation. The reconciliation for that request also satisfies this
        # one.
        accepted_request_times = (args.requested_at, resource.annotations.get(RECONCILE_ANNOTATION))
        if resource.get_text("status", "lastHandledReconcileAt") not in accepted_request_times:
            return build_effect_status(
                "not yet",
                f"{resource}: Flux has not handled the request",
                busy=_is_actively_reconciling(resource),
            )
        return _evaluate_reconcile_status(resource)

    @override
    def build_undo_request(self, args: ReconcileArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(None, reason="what is reconciled is what its source says: revert it there")


def _evaluate_reconcile_status(resource: KubeObject) -> EffectStatus:
    """Evaluate a reconciliation in the same way as `flux reconcile`.

    It is verified when the new generation is observed, no reconciliation is in progress, and the object is
    Ready.
    """
    ready_condition = resource.get_condition("Ready")
    ready_status = ready_condition.get_text("status")
    message = f"{resource}: Ready is {ready_status or 'not told'}: {ready_condition.get_text('message')}"
    if resource.has_condition("Stalled"):
        return build_effect_status(
            "failed", f"{message}; stalled: {resource.get_condition('Stalled').get_text('message')}"
        )
    observed_generation = resource.get_int("status", "observedGeneration")
    is_generation_observed = observed_generation in (None, resource.get_int("metadata", "generation"))
    is_reconciling = resource.has_condition("Reconciling")
    is_complete = is_generation_observed and not is_reconciling and ready_status == "True"
    return build_effect_status(
        "verified" if is_complete else "not yet", message, busy=_is_actively_reconciling(resource)
    )


def _is_actively_reconciling(resource: KubeObject) -> bool:
    """Return whether Flux is reconciling the object now, as opposed to waiting to retry after a failure."""
    reconciling_condition = resource.get_condition("Reconciling")
    return (
        reconciling_condition.get_text("status") == "True"
        and reconciling_condition.get_text("reason") != "ProgressingWithRetry"
    )


ACTIONS = (FluxReconcile(),)

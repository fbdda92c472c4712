"""The action that puts back what an object had in a version of the cluster's history.

Threat: the chat side writes the history, so in split mode a recorded version may be forged.

Mechanism: the version's content is copied into the request. The approvals never read the history. They show
the whole content on the card, and refuse content of which the card would mask or omit anything.

Guarantee: what is written is the content that the approvers saw and signed.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Literal, Self, override

from pydantic import Field, JsonValue, model_validator

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.edits.effect_risk import assess_effect
from interlock.approvals.clusters.patches import build_json_patch_operation
from interlock.approvals.clusters.rollouts import (
    build_unreplaced_pod_warnings,
    check_rollout_after_write,
    get_rollout_timeout_timestamp,
)
from interlock.approvals.clusters.workloads import (
    WORKLOAD_RESOURCES,
    compute_rollout_blast_radius,
    list_replaced_pods,
    list_revision_objects,
    reject_paused_rollout,
)
from interlock.approvals.contract.action import Action, VersionFinder
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    Assessment,
    EffectStatus,
    ObjectArgs,
    Risk,
    Target,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.approvals.contract.writes import Patch
from interlock.core.clusters.history_records import RESOURCE_BY_VERSIONED_KIND
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.json_view import JsonView

MAX_CONTENT_CHARACTERS = 30_000
"""Size limit of the content, which an approver has to read."""
_RESTORED_FIELDS: Mapping[str, tuple[str, ...]] = {
    "ConfigMap": ("data",),
    "Service": ("spec.selector", "spec.ports"),
    "Deployment": ("spec.template",),
    "StatefulSet": ("spec.template",),
    "DaemonSet": ("spec.template",),
    "CronJob": ("spec.schedule", "spec.jobTemplate"),
}
_BY_HAND_HINT = "object_history shows the old values; name the `keys` of a ConfigMap, request patch-object, or set them by hand or in Git"


class RestoreVersionArgs(ObjectArgs):
    """Arguments that name an object and one of its recorded versions."""

    kind: Literal["ConfigMap", "Service", "Deployment", "StatefulSet", "DaemonSet", "CronJob"] = Field(
        description="its kind"
    )
    version: str = Field(
        pattern=r"^[0-9a-f]{16}$", description="the version's id, as object_history shows it"
    )
    keys: list[str] = Field(
        default_factory=list,
        max_length=50,
        description="of a ConfigMap, only these keys; the others may hold secrets",
    )
    content: dict[str, JsonValue] | None = Field(
        default=None,
        description="what is written; Interlock copies it from the history, and a requester cannot set it",
    )

    @model_validator(mode="after")
    def _require_config_map_for_keys(self) -> Self:
        if self.keys and self.kind != "ConfigMap":
            raise ValueError("only a ConfigMap has keys")
        return self


class RestoreVersion(Action[RestoreVersionArgs]):
    """Restore a recorded version: a ConfigMap's data, a Service's selector and ports, a workload's pod
    template, or a CronJob's schedule and job template.

    Replica counts, labels and annotations stay. A version with a redacted value is refused.
    """

    name = "restore-version"
    title = "Restore a recorded version"
    effect_description = (
        "the fields are as in the version; a workload's rollout is complete and its pods stay Ready"
    )
    undo_description = "restore-version of the version that it replaced"
    risks = ("medium", "high")
    history_args = ("content",)
    args = RestoreVersionArgs

    @override
    def assess_risk(self, args: RestoreVersionArgs) -> Risk:
        return "medium" if args.kind == "ConfigMap" else "high"

    @override
    def resolve_target(self, args: RestoreVersionArgs) -> Target:
        return Target(args.cluster, RESOURCE_BY_VERSIONED_KIND[args.kind], args.namespace, args.name)

    @override
    def resolve_history_args(
        self, args: RestoreVersionArgs, find_version: VersionFinder
    ) -> RestoreVersionArgs:
        if args.content is not None:
            raise BadInput(f"{self.name}: content is copied from the history", hint="name only the version")
        version = find_version(self.resolve_target(args), args.version)
        if version.content is None:
            raise BadInput(
                f"version {args.version} is the deletion of {version.ref}", hint="name an earlier version"
            )
        if version.is_redacted and not args.keys:
            raise BadInput(
                f"version {args.version} of {version.ref} has values that were redacted or not stored",
                hint=_BY_HAND_HINT,
            )
        completed_args = args.model_copy(
            update={"content": _read_restored_fields(JsonView(version.content), args)}
        )
        _require_displayable_content(completed_args)
        return completed_args

    @override
    def read_current_state(self, args: RestoreVersionArgs, context: ActionContext) -> ObservedState:
        _require_displayable_content(args)
        try:
            live_object = self.fetch_target(args, context)
        except NotFound as error:
            raise NotFound(
                error.message, hint="create-object with this version brings back a deleted object"
            ) from None
        if args.kind in WORKLOAD_RESOURCES:
            reject_paused_rollout(live_object)
        observed = ObservedState(live_object, _read_restored_fields(live_object, args))
        if args.kind in WORKLOAD_RESOURCES and context.rates_by_effect:
            return replace(observed, related_objects=list_revision_objects(context, live_object))
        return observed

    @override
    def assess_preview(
        self, args: RestoreVersionArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        if not context.rates_by_effect:
            return Assessment()
        return assess_effect(
            self.resolve_target(args),
            diff,
            observed.related_objects,
            accepts_variables=context.accepts_variables,
        )

    @override
    def write(self, args: RestoreVersionArgs, observed: ObservedState) -> Patch:
        if args.keys:
            body = _read_restored_fields(JsonView(args.content or {}), args)
            return Patch("configmaps", args.namespace, args.name, body)
        operations: list[JsonValue] = []
        for field, value in (args.content or {}).items():
            path = field.split(".")
            if value is not None:
                operations.append(build_json_patch_operation("add", path, value))
            elif observed.object.get_value(*path) is not None:
                operations.append(build_json_patch_operation("remove", path))
        return Patch(RESOURCE_BY_VERSIONED_KIND[args.kind], args.namespace, args.name, operations, "json")

    @override
    def warnings(self, args: RestoreVersionArgs, observed: ObservedState) -> tuple[str, ...]:
        warnings = [
            "the approvals cannot check the history that this content comes from: decide by the changes shown"
        ]
        if args.kind == "ConfigMap":
            warnings.append(
                "a container that reads this as environment variables sees the change only after a restart"
            )
        if args.kind in WORKLOAD_RESOURCES:
            warnings += build_unreplaced_pod_warnings(observed.object)
        return tuple(warnings)

    @override
    def compute_blast_radius(
        self, args: RestoreVersionArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        if args.kind in WORKLOAD_RESOURCES:
            return compute_rollout_blast_radius(context, observed)
        return super().compute_blast_radius(args, observed, context)

    @override
    def build_verification_marks(
        self, args: RestoreVersionArgs, observed: ObservedState
    ) -> dict[str, JsonValue]:
        return {"stuck_before": get_rollout_timeout_timestamp(observed.object)}

    @override
    def check_effect(
        self, args: RestoreVersionArgs, context: ActionContext, intent: WriteIntent
    ) -> EffectStatus:
        live_object = self.fetch_target(args, context)
        if _read_restored_fields(live_object, args) != args.content:
            return build_effect_status("failed", f"{live_object} differs from version {args.version}")
        if args.kind in WORKLOAD_RESOURCES:
            return check_rollout_after_write(live_object, intent)
        return build_effect_status("verified", f"{live_object} is as in version {args.version}")

    @override
    def list_pods_to_monitor(
        self, args: RestoreVersionArgs, context: ActionContext, intent: WriteIntent
    ) -> Sequence[KubeObject]:
        if args.kind not in WORKLOAD_RESOURCES:
            return ()
        return list_replaced_pods(context, self.fetch_target(args, context))

    @override
    def build_undo_request(
        self, args: RestoreVersionArgs, before: ObservedState, digest: Digest
    ) -> UndoRequest:
        # The content before may hold a secret, so it is not stored with the change.
        return UndoRequest(
            None, reason="request restore-version of the version that it replaced; object_history lists it"
        )


def _read_restored_fields(kube_object: JsonView, args: RestoreVersionArgs) -> dict[str, JsonValue]:
    if args.keys:
        return {"data": {key: kube_object.get_value("data", key) for key in args.keys}}
    return {field: kube_object.get_value(*field.split(".")) for field in _RESTORED_FIELDS[args.kind]}


def _require_displayable_content(args: RestoreVersionArgs) -> None:
    """Raise BadInput unless the content has exactly the kind's fields, and the card can show all of it."""
    from interlock.core.history.versions import has_placeholder
    from interlock.core.redaction import Redactor

    if args.content is None or set(args.content) != set(_RESTORED_FIELDS[args.kind]):
        raise BadInput(
            f"the content of a {args.kind} consists of {' and '.join(_RESTORED_FIELDS[args.kind])}"
        )
    text, redactor = json.dumps(args.content, ensure_ascii=False), Redactor()
    if len(text) > MAX_CONTENT_CHARACTERS:
        raise BadInput(
            f"version {args.version} is too long to review: more than {MAX_CONTENT_CHARACTERS} characters",
            hint=_BY_HAND_HINT,
        )
    if (
        has_placeholder(text)
        or redactor.clean_text(text) != text
        or redactor.clean_value(args.content)[0] != args.content
    ):
        raise BadInput(
            f"version {args.version} has values that are redacted, so nobody could review them",
            hint=_BY_HAND_HINT,
        )


ACTIONS = (RestoreVersion(),)

"""The actions that set or remove labels and annotations. Keys that are reserved for a system are refused."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Literal, override

from pydantic import AfterValidator, Field, JsonValue, StringConstraints

from interlock.approvals.clusters.field_checks import require_labels_unused_by_selectors
from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.presets import EditPreset
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    ActionArgs,
    Name,
    Namespace,
    Target,
    UndoRequest,
)
from interlock.approvals.gate.permits import is_reserved_metadata_key
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest

Kind = Literal["Deployment", "StatefulSet", "DaemonSet", "CronJob", "HorizontalPodAutoscaler", "Pod", "Node"]
_RESOURCE_BY_KIND: Mapping[str, str] = {
    "Deployment": "deployments.apps",
    "StatefulSet": "statefulsets.apps",
    "DaemonSet": "daemonsets.apps",
    "CronJob": "cronjobs.batch",
    "HorizontalPodAutoscaler": "horizontalpodautoscalers.autoscaling",
    "Pod": "pods",
    "Node": "nodes",
}
_KEY_PATTERN = r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$"


def _require_unreserved_key(key: str) -> str:
    if is_reserved_metadata_key(key):
        raise ValueError(f"{key} belongs to a system, not to people")
    return key


Key = Annotated[str, StringConstraints(pattern=_KEY_PATTERN), AfterValidator(_require_unreserved_key)]
Label = Annotated[str, StringConstraints(pattern=r"^([A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?)?$")]
Note = Annotated[str, StringConstraints(max_length=4096)]


class MetadataArgs(ActionArgs):
    """The object to change. A Node has no namespace."""

    kind: Kind = Field(description="its kind")
    namespace: Namespace | None = Field(default=None, description="its namespace; none for a Node")
    name: Name = Field(description="its name")


class LabelArgs(MetadataArgs):
    """The object and the labels to set. A null value removes the label."""

    labels: dict[Key, Label | None] = Field(
        min_length=1, max_length=20, description="what to set; null removes"
    )


class AnnotationArgs(MetadataArgs):
    """The object and the annotations to set. A null value removes the annotation."""

    annotations: dict[Key, Note | None] = Field(
        min_length=1, max_length=20, description="what to set; null removes"
    )


class _SetMetadataAction(EditPreset[MetadataArgs]):
    """Base class for the label and annotation actions. `metadata_field` is `labels` or `annotations`."""

    metadata_field: Literal["labels", "annotations"]

    @override
    def resolve_target(self, args: MetadataArgs) -> Target:
        return Target(args.cluster, _RESOURCE_BY_KIND[args.kind], args.namespace or "", args.name)

    @override
    def read_current_state(self, args: MetadataArgs, context: ActionContext) -> ObservedState:
        if (args.kind == "Node") is (args.namespace is not None):
            raise BadInput("a Node has no namespace, everything else needs one")
        live_object = context.cluster.get(_RESOURCE_BY_KIND[args.kind], args.name, args.namespace)
        values = self._read_current_metadata_values(live_object, args)
        return ObservedState(live_object, values, path=f"metadata.{self.metadata_field}")

    @override
    def build_fields(self, args: MetadataArgs) -> Document:
        return {"metadata": {self.metadata_field: self._get_requested_metadata(args)}}

    @override
    def build_undo_request(self, args: MetadataArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(
            self.name,
            args.model_dump()
            | {self.metadata_field: self._read_current_metadata_values(before.object, args)},
        )

    def _get_requested_metadata(self, args: MetadataArgs) -> dict[str, JsonValue]:
        requested_metadata: dict[str, JsonValue] = args.model_dump()[self.metadata_field]
        return requested_metadata

    def _read_current_metadata_values(
        self, live_object: KubeObject, args: MetadataArgs
    ) -> dict[str, JsonValue]:
        return {
            key: live_object.get_value("metadata", self.metadata_field, key)
            for key in self._get_requested_metadata(args)
        }


class SetLabels(_SetMetadataAction):
    """Set or remove labels. A pod label that a selector in its namespace uses is refused."""

    name = "label"
    title = "Label an object"
    effect_description = "the labels are as asked"
    undo_description = "label with what was"
    risks = ("medium",)
    metadata_field = "labels"
    args = LabelArgs

    @override
    def read_current_state(self, args: MetadataArgs, context: ActionContext) -> ObservedState:
        observed = super().read_current_state(args, context)
        if args.kind == "Pod":
            require_labels_unused_by_selectors(
                observed.object, set(self._get_requested_metadata(args)), context
            )
        return observed


class SetAnnotations(_SetMetadataAction):
    """Set or remove annotations."""

    name = "annotate"
    title = "Annotate an object"
    effect_description = "the annotations are as asked"
    undo_description = "annotate with what was"
    risks = ("low",)
    metadata_field = "annotations"
    args = AnnotationArgs


ACTIONS = (SetLabels(), SetAnnotations())

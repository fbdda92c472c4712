"""The action that sets a container's image."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import override

from pydantic import Field

from interlock.approvals.clusters.actions.patch_object import PatchObject
from interlock.approvals.clusters.edits.arguments import PatchObjectArgs
from interlock.approvals.clusters.field_checks import collect_former_images, require_former_image
from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.workloads import (
    TemplatePreset,
    WorkloadArgs,
    build_container_fields,
    list_revision_objects,
    require_container_index,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import Assessment, UndoRequest
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.revisions import get_container_images
from interlock.core.formats.canonical_json import Digest
from interlock.core.policy.change_rules import ImpliedAction

_PATCH = PatchObject()


class SetImageArgs(WorkloadArgs):
    """Arguments that name a workload, one of its containers and the image to set."""

    container: str = Field(min_length=1, max_length=63, description="the container")
    image: str = Field(
        min_length=1, max_length=500, description="outside an open namespace, one that a kept revision has"
    )


class SetImage(TemplatePreset[SetImageArgs]):
    """Set an image that this workload ran before.

    In an open namespace it can be any image. A new one is then checked and rated as `patch-object` does it.
    """

    name = "set-image"
    title = "Set an image"
    risks = ("medium", "high")
    undo_description = "set-image to the one before"
    args = SetImageArgs

    @override
    def read_current_state(self, args: SetImageArgs, context: ActionContext) -> ObservedState:
        workload = self.fetch_unpaused_workload(args, context)
        require_container_index(workload, args.container)
        revision_objects = list_revision_objects(context, workload)
        if _is_new_image(args, revision_objects) and context.edits.is_open(args.namespace):
            _PATCH.read_current_state(self._build_edit(args), context)
        else:
            require_former_image(workload, revision_objects, args.container, args.image)
        return ObservedState(
            workload,
            {"template": workload.get_value("spec", "template"), "kept": True},
            revision_objects,
            path="spec",
        )

    @override
    def assess_preview(
        self, args: SetImageArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        if not _is_new_image(args, observed.related_objects):
            return Assessment()
        assessment = _PATCH.assess_preview(self._build_edit(args), observed, diff, context)
        edit = ImpliedAction(_PATCH.name, "high", args.namespace)
        return replace(assessment, implied_actions=tuple(sorted({*assessment.implied_actions, edit})))

    @override
    def build_fields(self, args: SetImageArgs) -> Document:
        return build_container_fields(args.container, {"image": args.image})

    @override
    def build_undo_request(self, args: SetImageArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(
            self.name, args.model_dump() | {"image": _get_container_image(before.object, args.container)}
        )

    def _build_edit(self, args: SetImageArgs) -> PatchObjectArgs:
        identity = args.model_dump(include={"cluster", "namespace", "kind", "name"})
        return _PATCH.parse_args({**identity, "fields": self.build_fields(args)})


def _is_new_image(args: SetImageArgs, revision_objects: Sequence[KubeObject]) -> bool:
    return args.image not in collect_former_images(revision_objects, args.container)


def _get_container_image(workload: KubeObject, container: str) -> str:
    return get_container_images(workload.get_child("spec", "template")).get(container, "")


ACTIONS = (SetImage(),)

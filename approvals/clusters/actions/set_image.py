"""The action that sets a container's image to one from the workload's rollout history."""

from __future__ import annotations

from typing import override

from pydantic import Field

from interlock.approvals.clusters.field_checks import require_former_image
from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.workloads import (
    TemplatePreset,
    WorkloadArgs,
    build_container_fields,
    list_revision_objects,
    require_container_index,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import UndoRequest
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.revisions import get_container_images
from interlock.core.formats.canonical_json import Digest


class SetImageArgs(WorkloadArgs):
    """Arguments that name a workload, one of its containers and the image to set."""

    container: str = Field(min_length=1, max_length=63, description="the container")
    image: str = Field(min_length=1, max_length=500, description="an image that a kept revision has for it")


class SetImage(TemplatePreset[SetImageArgs]):
    """Set an image that this workload ran before.

    A new image is a release and must go through the team's own pipeline.
    """

    name = "set-image"
    title = "Set a former image"
    risks = ("medium",)
    undo_description = "set-image to the one before"
    args = SetImageArgs

    @override
    def read_current_state(self, args: SetImageArgs, context: ActionContext) -> ObservedState:
        workload = self.fetch_unpaused_workload(args, context)
        require_container_index(workload, args.container)
        revision_objects = list_revision_objects(context, workload)
        require_former_image(workload, revision_objects, args.container, args.image)
        return ObservedState(
            workload,
            {"template": workload.get_value("spec", "template"), "kept": True},
            revision_objects,
            path="spec",
        )

    @override
    def build_fields(self, args: SetImageArgs) -> Document:
        return build_container_fields(args.container, {"image": args.image})

    @override
    def build_undo_request(self, args: SetImageArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(
            self.name, args.model_dump() | {"image": _get_container_image(before.object, args.container)}
        )


def _get_container_image(workload: KubeObject, container: str) -> str:
    return get_container_images(workload.get_child("spec", "template")).get(container, "")


ACTIONS = (SetImage(),)

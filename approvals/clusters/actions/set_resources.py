"""The action that sets a container's CPU and memory requests and limits."""

from __future__ import annotations

from typing import Annotated, Literal, Self, override

from pydantic import AfterValidator, Field, JsonValue, model_validator

from interlock.approvals.clusters.field_merge import Document, iter_patch_operations, merge_fields
from interlock.approvals.clusters.workloads import (
    TemplatePreset,
    WorkloadArgs,
    build_container_fields,
    list_revision_objects,
    list_template_containers,
    require_container_index,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import UndoRequest
from interlock.approvals.contract.writes import Patch
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.quantities import require_nonnegative_quantity
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.json_view import JsonView


def _validate_quantity(text: str) -> str:
    try:
        require_nonnegative_quantity(text)
    except BadInput as error:
        raise ValueError(error.message) from None
    return text


Quantity = Annotated[str, AfterValidator(_validate_quantity)]
Amounts = dict[Literal["cpu", "memory"], Quantity | None]


class SetResourcesArgs(WorkloadArgs):
    """Arguments that name a workload's container and its new requests and limits.

    A null value removes that request or limit.
    """

    container: str = Field(min_length=1, max_length=63, description="the container")
    requests: Amounts = Field(default_factory=dict, description="what it is promised, such as cpu: 250m")
    limits: Amounts = Field(
        default_factory=dict, description="what it may use at most, such as memory: 512Mi"
    )

    @model_validator(mode="after")
    def _require_request_or_limit(self) -> Self:
        if not self.requests and not self.limits:
            raise ValueError("name at least one amount")
        return self


class SetResources(TemplatePreset[SetResourcesArgs]):
    """Set the requests and limits of one container. Values that are not given stay unchanged."""

    name = "set-resources"
    title = "Set requests and limits"
    risks = ("medium",)
    undo_description = "set-resources to what was"
    args = SetResourcesArgs

    @override
    def read_current_state(self, args: SetResourcesArgs, context: ActionContext) -> ObservedState:
        workload = self.fetch_unpaused_workload(args, context)
        require_container_index(workload, args.container)
        resources_path = f"spec.template.spec.containers[{args.container}].resources"
        return ObservedState(
            workload,
            workload.get_value("spec", "template"),
            list_revision_objects(context, workload),
            path="spec.template",
            own_fields={resources_path: dict(_get_container_resources(workload, args.container).raw)},
        )

    @override
    def write(self, args: SetResourcesArgs, observed: ObservedState) -> Patch:
        """A merge patch would hold every container whole, and so sign their images too."""
        target, workload = self.resolve_target(args), observed.object.raw
        operations = iter_patch_operations(workload, merge_fields(workload, self.build_fields(args)))
        return Patch(target.kind, target.namespace, target.name, list(operations), "json")

    @override
    def build_fields(self, args: SetResourcesArgs) -> Document:
        sections = args.model_dump(include={"requests", "limits"})
        resources = {section: amounts for section, amounts in sections.items() if amounts}
        return build_container_fields(args.container, {"resources": resources})

    @override
    def build_undo_request(
        self, args: SetResourcesArgs, before: ObservedState, digest: Digest
    ) -> UndoRequest:
        previous_resources = _get_container_resources(before.object, args.container)
        requests: JsonValue = {key: previous_resources.get_value("requests", key) for key in args.requests}
        limits: JsonValue = {key: previous_resources.get_value("limits", key) for key in args.limits}
        return UndoRequest(self.name, args.model_dump() | {"requests": requests, "limits": limits})


def _get_container_resources(workload: KubeObject, container: str) -> JsonView:
    template_containers = list_template_containers(workload.get_child("spec", "template"))
    return next(
        (
            container_spec.get_child("resources")
            for container_spec in template_containers
            if container_spec.get_text("name") == container
        ),
        JsonView({}),
    )


ACTIONS = (SetResources(),)

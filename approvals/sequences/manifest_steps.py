"""Turns the objects of an `apply` into steps of `create-object` and `patch-object`. Nothing here changes a cluster.

It decides only which step an object needs. Whether that step is allowed is left to the step's own action.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress

from interlock.approvals.clusters.access_review import Access
from interlock.approvals.clusters.edits.arguments import PatchObjectArgs, get_kind_name
from interlock.approvals.clusters.edits.grants import require_granted_kind
from interlock.approvals.clusters.field_merge import Document, list_unmet_fields
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.errors import ApiStatusError, NothingToDo, NotSent
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.contract.writes import Patch, compute_write_diff
from interlock.approvals.sequences.arguments import (
    ApplyArgs,
    SequenceStep,
    StepRequest,
    name_in_errors,
    parse_steps,
)
from interlock.approvals.sequences.manifest_merge import mark_whole_values
from interlock.approvals.sequences.manifest_versions import convert_fields
from interlock.approvals.sequences.manifests import ObjectName, extract_fields
from interlock.core.clusters.discovery import ResourceType
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotFound, NotServed, UnknownName
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import format_count

AccessCheck = Callable[[Sequence[Access]], None]
"""Raises PolicyDenied unless the requester has these permissions."""


def plan_object_steps(args: ApplyArgs, context: ActionContext) -> ApplyArgs:
    """Return the arguments with a step for each object, in the order in which they are written."""
    requests = []
    unchanged_names = []
    conversions = []
    for document in sorted((entry for entry in args.objects if isinstance(entry, dict)), key=_rank_object):
        name = ObjectName.from_object(document)
        with name_in_errors(str(name)):
            resource_type = _resolve_resource_type(document, context)
            resource = resource_type.full_name
            live_object = _find_object(resource, name, context)
        fields = extract_fields(document)
        if (api_version := str(document["apiVersion"])) != resource_type.group_version:
            fields = convert_fields(fields, api_version, live_object.raw if live_object else {})
            conversions.append(f"{name} from {api_version} to {resource_type.group_version}")
        # Unless the cluster is open, its action would refuse a Namespace before it saw that nothing changes.
        if live_object and name.is_namespace and not list_unmet_fields(live_object.raw, fields):
            unchanged_names.append(name)
            continue
        if live_object:
            fields = mark_whole_values(fields, live_object.raw)
        step_args: Document = {"kind": get_kind_name(resource), "name": name.name, "fields": fields}
        if name.namespace:
            step_args["namespace"] = name.namespace
        requests.append(
            StepRequest(action="patch-object" if live_object else "create-object", args=step_args)
        )
    return _build_args(args.cluster, requests, unchanged_names, conversions)


def omit_unchanged_objects(
    args: ApplyArgs, context: ActionContext, previewer: Previewer | None, require_access: AccessCheck
) -> ApplyArgs:
    """Return the arguments without the steps that would change nothing. Raises NothingToDo if none is left."""
    requests = []
    unchanged_names = list(args.unchanged)
    for step, request in zip(parse_steps(args), args.steps, strict=True):
        with name_in_errors(step.label):
            is_unchanged = _is_unchanged(step, context, previewer, require_access)
        if is_unchanged:
            target = step.target
            group = target.kind.partition(".")[2]
            unchanged_names.append(
                ObjectName(group, get_kind_name(target.kind), target.namespace, target.name)
            )
        else:
            requests.append(request)
    return _build_args(args.cluster, requests, unchanged_names, args.converted)


def _build_args(
    cluster: str, requests: list[StepRequest], unchanged_names: list[ObjectName], conversions: list[str]
) -> ApplyArgs:
    if not requests:
        subject = f"all {format_count(len(unchanged_names), 'object')} are"
        if len(unchanged_names) == 1:
            subject = f"{unchanged_names[0]} is"
        raise NothingToDo(f"{subject} already as asked")
    args = ApplyArgs(cluster=cluster, steps=requests, unchanged=unchanged_names)
    return args.model_copy(update={"converted": conversions}) if conversions else args


def _rank_object(document: Document) -> int:
    """Pods come last, because they need the other objects. A binding needs its Role."""
    name = ObjectName.from_object(document)
    spec = JsonView(document).get_child("spec")
    if name.is_namespace:
        return 0
    if name.kind == "Pod" or spec.raw.keys() & {"template", "jobTemplate", "replicas"}:
        return 3
    return 2 if name.kind == "RoleBinding" else 1


def _resolve_resource_type(document: Document, context: ActionContext) -> ResourceType:
    name = ObjectName.from_object(document)
    api_version = document["apiVersion"]
    resource_type = None
    with suppress(NotServed, UnknownName):
        resource_type = context.cluster.discovery.resolve_resource_type(
            f"{name.kind}.{name.group}".rstrip(".")
        )
    # Discovery also knows plurals and short names, and ignores case.
    if resource_type is None or resource_type.kind != name.kind:
        raise BadInput(
            f"the cluster serves no kind {name.kind} in {api_version}",
            hint="check apiVersion and kind against `kubectl api-resources`",
        )
    is_served = str(api_version).rpartition("/")[2] in resource_type.served_versions
    if resource_type.group_version != api_version and not (is_served and context.edits.is_open(name.place)):
        raise BadInput(
            f"Interlock writes this kind as {resource_type.group_version}, not as {api_version}",
            hint=f"write the object for apiVersion {resource_type.group_version}",
        )
    if not (resource_type.namespaced or name.is_namespace):
        raise BadInput("it belongs to no namespace", hint="take it out of the manifest, and change it in Git")
    return resource_type


def _find_object(resource: str, name: ObjectName, context: ActionContext) -> KubeObject | None:
    is_listed = resource in context.edits.kinds or name.is_namespace
    if not (
        is_listed or context.edits.opens_write("patch", resource, namespace=name.namespace, name=name.name)
    ):
        return None  # The creation is then refused, and the object is never read.
    try:
        return context.cluster.get(resource, name.name, name.namespace or None)
    except NotFound:
        return None


def _is_unchanged(
    step: SequenceStep, context: ActionContext, previewer: Previewer | None, require_access: AccessCheck
) -> bool:
    if not isinstance(step.args, PatchObjectArgs):
        return False
    require_granted_kind("patch", step.args, context)
    observed = ObservedState(step.action.fetch_target(step.args, context), None)
    write = step.action.write(step.args, observed)
    assert isinstance(write, Patch)
    after = observed.object.raw
    if write.body:
        if previewer is None:
            return False
        # Only the server knows that it stores 1024Mi as 1Gi.
        require_access([Access("patch", write.kind, write.namespace, write.name)])
        try:
            after = step.action.send_dry_run(write, observed, previewer)
        except ApiStatusError, NotSent:
            return False  # The step's own preview says why, after its own checks.
    try:
        step.action.require_effect(step.args, compute_write_diff(write, observed.object.raw, after), context)
    except NothingToDo:
        return True
    return False

"""Builds the request that undoes an edit. It is stored with the change, so it never holds a secret."""

from __future__ import annotations

from contextlib import suppress

from pydantic import JsonValue, ValidationError

from interlock.approvals.clusters.edits.addresses import has_address
from interlock.approvals.clusters.edits.arguments import CreateObjectArgs, EditArgs, PatchObjectArgs
from interlock.approvals.clusters.edits.content import apply_edit, read_content, redact_object
from interlock.approvals.clusters.edits.field_rules import WORKLOADS
from interlock.approvals.clusters.edits.grants import is_control_key
from interlock.approvals.clusters.edits.privileges import reject_new_privileges
from interlock.approvals.clusters.edits.text import replace_texts, reverse_replacements
from interlock.approvals.clusters.field_merge import Document, compute_fields, merge_fields
from interlock.approvals.clusters.workloads import WorkloadArgs, build_rollback_request
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.contract.model import UndoRequest
from interlock.approvals.edit_settings import NO_EDITS
from interlock.core.assessment.cluster import get_claim_size
from interlock.core.clusters.object_diff import Object, diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.json_view import JsonView

_NOT_STORED = UndoRequest(None, reason="the earlier content is masked or too long, so it is not stored")
_LOSS_BY_KIND = {
    "pods": "a deleted pod does not come back",
    "replicasets.apps": "its Deployment makes another, or nothing does",
    "replicationcontrollers": "its pods do not come back",
    "namespaces": "a new namespace does not bring back what it held",
    "jobs.batch": "the Job's record and the logs of its pods are gone",
    "persistentvolumeclaims": "a new claim does not bring back the data",
}


def build_patch_undo(args: PatchObjectArgs, before: ObservedState) -> UndoRequest:
    """Return the reverse edit, or a rollback where only that can restore the template."""
    old_content = read_content(before.object.raw)
    new_content = apply_edit(args, old_content)
    is_grown = get_claim_size(JsonView(new_content)) > get_claim_size(JsonView(old_content))
    if args.resource == "persistentvolumeclaims" and is_grown:
        return UndoRequest(None, reason="Kubernetes does not shrink a volume")
    undo_request = _NOT_STORED
    with suppress(BadInput, ValidationError, PolicyDenied):
        reverse_args = _build_reverse_args(args, redact_object(old_content))
        restored_content = apply_edit(PatchObjectArgs.model_validate(reverse_args), new_content)
        is_restored = all(
            change.after == {} for change in diff_objects(old_content, restored_content).changes
        )
        if is_restored and not has_address(reverse_args):  # Every reader of the change sees its undo.
            undo_request = UndoRequest("patch-object", reverse_args)
            reject_new_privileges(args.target, new_content, old_content, NO_EDITS)
            return undo_request
    changes = diff_objects(old_content, new_content).changes
    if args.resource in WORKLOADS and all(change.path[:2] == ("spec", "template") for change in changes):
        workload_args = WorkloadArgs.model_validate(args.dump_identity() | {"kind": before.object.kind})
        return build_rollback_request(workload_args, before)
    return undo_request


def build_deletion_undo(args: EditArgs, deleted_object: KubeObject) -> UndoRequest:
    """Return the request that creates the object again."""
    if args.resource in _LOSS_BY_KIND:
        return UndoRequest(None, reason=_LOSS_BY_KIND[args.resource])
    content = read_content(deleted_object.raw)
    if (
        content.get("binaryData")
        or deleted_object.labels.get("owner") == "helm"
        or redact_object(content) != content
    ):
        return _NOT_STORED
    create_args = args.dump_identity() | {"fields": extract_creatable_fields(args.resource, content)}
    try:
        CreateObjectArgs.model_validate(create_args)
    except ValidationError:
        return _NOT_STORED
    return UndoRequest("create-object", create_args)


def extract_creatable_fields(resource: str, content: Object) -> Document:
    """Return an object's content without its identity, and without what servers and tools gave it."""
    view = JsonView(content)
    fields = {key: value for key, value in content.items() if key not in ("apiVersion", "kind", "metadata")}
    for section in ("labels", "annotations"):
        entries: JsonValue = {
            key: value
            for key, value in view.get_string_map("metadata", section).items()
            if not is_control_key(key)
        }
        if entries:
            fields = merge_fields(fields, {"metadata": {section: entries}})
    if resource == "services" and view.get_text("spec", "clusterIP") != "None":
        fields = merge_fields(fields, {"spec": {"clusterIP": None, "clusterIPs": None}})
    return fields


def _build_reverse_args(args: PatchObjectArgs, old_content: Document) -> Document:
    new_content = apply_edit(args, old_content)
    content_with_new_texts = replace_texts(old_content, args.replace_text)
    for section in ("labels", "annotations"):
        # Remove an added key by name. The live mapping also holds keys of other systems.
        if JsonView(new_content).get_child("metadata", section):
            content_with_new_texts = merge_fields(content_with_new_texts, {"metadata": {section: {}}})
    reverse_args = args.dump_identity()
    if fields := compute_fields(new_content, content_with_new_texts):
        reverse_args["fields"] = fields
    if args.replace_text:
        reverse_args["replace_text"] = reverse_replacements(old_content, args.replace_text)
    return reverse_args

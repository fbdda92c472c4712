"""The action that creates one object."""

from __future__ import annotations

from dataclasses import replace
from typing import override

from pydantic import JsonValue

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.edits.action import (
    ContentEdit,
    check_written_fields,
    require_allowed_content,
)
from interlock.approvals.clusters.edits.addresses import reject_addresses
from interlock.approvals.clusters.edits.arguments import CreateObjectArgs
from interlock.approvals.clusters.edits.content import read_content
from interlock.approvals.clusters.edits.field_rules import WORKLOADS
from interlock.approvals.clusters.edits.grants import require_granted_kind
from interlock.approvals.clusters.edits.readiness import READINESS_MARK, can_report_readiness
from interlock.approvals.clusters.edits.undo import extract_creatable_fields
from interlock.approvals.clusters.field_merge import Document, merge_fields
from interlock.approvals.contract.action import VersionFinder
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    EffectStatus,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.approvals.contract.undo_binding import bind_undo_request
from interlock.approvals.contract.writes import Create
from interlock.approvals.edit_settings import OPEN_GRANT
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION, Diff, Object, diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.canonical_json import Digest


class CreateObject(ContentEdit[CreateObjectArgs]):
    """Create an object that `approvals.edits` allows, or bring back a deleted one from the history."""

    name = "create-object"
    title = "Create an object"
    effect_description = (
        "the object exists as asked; its pods stay Ready, and so does a custom resource that reports it"
    )
    undo_description = "delete-object"
    risks = ("high",)
    args = CreateObjectArgs

    @override
    def describe_undo(self, args: CreateObjectArgs) -> str:
        is_single_run = args.resource in ("pods", "jobs.batch")
        return f"{self.undo_description}; what it did stays" if is_single_run else self.undo_description

    @override
    def resolve_history_args(self, args: CreateObjectArgs, find_version: VersionFinder) -> CreateObjectArgs:
        if not args.version:
            return args
        if args.fields:
            raise BadInput(f"{self.name} takes fields or a version", hint="leave one of them out")
        version = find_version(args.target, args.version)
        fields = extract_creatable_fields(args.resource, version.content or version.previous_content or {})
        return self.parse_args(args.dump_identity() | {"fields": fields})

    @override
    def read_current_state(self, args: CreateObjectArgs, context: ActionContext) -> ObservedState:
        grant = require_granted_kind("create", args, context)
        # A Namespace or a ServiceAccount needs no more than its name.
        if args.version or not (args.fields or grant is OPEN_GRANT):
            raise BadInput(f"{self.name} needs the object's content", hint="give either fields or a version")
        if grant is not OPEN_GRANT:
            reject_addresses(args.fields, args.namespace)
        self._require_unused_name(args, context)
        resource_type = context.cluster.discovery.resolve_resource_type(args.resource)
        identity = _build_identity(args, resource_type.group_version, resource_type.kind)
        observed = ObservedState(KubeObject(identity), identity)
        require_allowed_content("create", args, observed, _build_body(args, identity), context)
        return observed

    @override
    def write(self, args: CreateObjectArgs, observed: ObservedState) -> Create:
        body = _build_body(args, observed.object.raw)
        return Create(args.resource, args.namespace, args.name, body, has_exact_name=True)

    @override
    def reduce_diff(self, args: CreateObjectArgs, diff: Diff) -> Diff:
        """Show and sign what is sent. The server's additions differ in each dry run, such as a Service's address."""
        _, created_object = diff.changes[0].objects or ({}, {})
        identity = _build_identity(args, created_object["apiVersion"], created_object["kind"])
        return super().reduce_diff(args, diff_objects(None, _build_body(args, identity)))

    @override
    def compute_blast_radius(
        self, args: CreateObjectArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        new_object = KubeObject(self.write(args, observed).body)
        return super().compute_blast_radius(args, replace(observed, object=new_object), context)

    @override
    def build_verification_marks(
        self, args: CreateObjectArgs, observed: ObservedState
    ) -> dict[str, JsonValue]:
        return {"rolls_out": args.resource in WORKLOADS, READINESS_MARK: can_report_readiness(args.resource)}

    @override
    def check_effect(
        self, args: CreateObjectArgs, context: ActionContext, intent: WriteIntent
    ) -> EffectStatus:
        try:
            return check_written_fields(self.fetch_target(args, context), args.fields, intent, context)
        except NotFound:
            return build_effect_status("failed", f"{args.target} was deleted again")

    @override
    def build_undo_request(
        self, args: CreateObjectArgs, before: ObservedState, digest: Digest
    ) -> UndoRequest:
        return UndoRequest("delete-object", args.dump_identity())

    @override
    def find_undo_after_write(
        self, args: CreateObjectArgs, context: ActionContext, intent: WriteIntent
    ) -> UndoRequest | None:
        live_object = self.fetch_target(args, context)
        if live_object.annotations.get(PROPOSAL_ANNOTATION) != intent.digest:
            return None
        return bind_undo_request(intent.inverse, intent.verb, uid=live_object.uid, digest=intent.digest)

    def _require_unused_name(self, args: CreateObjectArgs, context: ActionContext) -> None:
        try:
            existing_object = self.fetch_target(args, context)
        except NotFound:
            return
        raise BadInput(f"{existing_object} exists", hint="request patch-object to change it")


def _build_identity(args: CreateObjectArgs, api_version: JsonValue, kind: JsonValue) -> Document:
    metadata: Document = {"namespace": args.namespace} if args.namespace else {}
    return {"apiVersion": api_version, "kind": kind, "metadata": {**metadata, "name": args.name}}


def _build_body(args: CreateObjectArgs, identity: Object) -> Document:
    return read_content(merge_fields(identity, args.fields))


ACTIONS = (CreateObject(),)

"""Decides which objects and fields an edit may touch.

Guarantee: outside an open namespace, only listed verbs, kinds and fields pass. Secrets, cluster-wide objects other than
namespaces, Interlock's own objects and the objects and marks of GitOps tools never do.
"""

from __future__ import annotations

import re

from interlock.approvals.clusters.edits.arguments import EditArgs
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.edit_settings import (
    NAMESPACES,
    OPEN_GRANT,
    EditSettings,
    EditVerb,
    KindGrant,
    can_grant_verb,
    is_closed_kind,
)
from interlock.approvals.gate.permits import is_reserved_metadata_key
from interlock.approvals.tasks.job_marks import ACCOUNT_PREFIX
from interlock.core.assessment.checks.control import is_gitops_setting
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.own_objects import has_own_labels
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.json_view import JsonView

LABELLED_KINDS = (
    "deployments.apps",
    "statefulsets.apps",
    "daemonsets.apps",
    "cronjobs.batch",
    "horizontalpodautoscalers.autoscaling",
    "pods",
)
"""The editable kinds that `label` and `annotate` also change."""
# An ingress snippet is code that runs with the controller's access to every Secret.
_CONTROL_KEY_PATTERN = re.compile(
    r"(^|\.)(interlock\.io|argoproj\.io|fluxcd\.io|kubectl\.kubernetes\.io)/|-snippets?$"
)


def require_granted_kind(verb: EditVerb, args: EditArgs, context: ActionContext) -> KindGrant:
    """Return the grant for this edit. Raises PolicyDenied if there is none, or the namespace is protected."""
    edits = context.edits
    grant = edits.find_write_grant(verb, args.resource, namespace=args.namespace, name=args.name)
    if is_closed_kind(args.resource):
        raise PolicyDenied(
            f"an edit may never {verb} {args.resource}",
            rule="edit-forbidden",
            hint="make this change in Git or by hand",
        )
    namespace = args.namespace or args.name
    if namespace in edits.protected_namespaces:
        raise PolicyDenied(f"approvals.edits.protected_namespaces lists {namespace}", rule="edit-protected")
    if grant is None:
        raise _build_missing_grant_error(verb, args, edits)
    resource_type = context.cluster.discovery.resolve_resource_type(args.resource)
    # Discovery also knows short names, under which a closed kind could pass.
    if resource_type.full_name != args.resource:
        if grant is OPEN_GRANT:
            raise BadInput(
                f"{args.kind} is only a short name", hint=f"give the kind {resource_type.full_name}"
            )
        raise PolicyDenied(
            f"approvals.edits.kinds must name {args.resource} as {resource_type.full_name}", rule="edit-kinds"
        )
    if not resource_type.namespaced and args.resource != NAMESPACES:
        raise PolicyDenied(
            f"{args.resource} belong to no namespace", rule="edit-forbidden", hint="make this change in Git"
        )
    return grant


def _build_missing_grant_error(verb: EditVerb, args: EditArgs, edits: EditSettings) -> PolicyDenied:
    if args.resource == NAMESPACES:
        return PolicyDenied(
            f"the cluster {args.cluster} is not open, so an edit may not {verb} a namespace",
            rule="edit-forbidden",
            hint="an administrator opens it with `interlock init --open-cluster`",
        )
    opening_hint = f"an administrator opens the namespace with `interlock init --open {args.namespace}`"
    if not can_grant_verb(verb, args.resource):
        return PolicyDenied(
            f"outside an open namespace, an edit may never {verb} {args.resource}",
            rule="edit-forbidden",
            hint=opening_hint,
        )
    granted_kinds = [kind for kind in edits.kinds if edits.find_grant(verb, kind)]
    list_hint = "`interlock init --edits` enables it in approvals.edits.kinds"
    if granted_kinds:
        list_hint = f"approvals.edits.kinds enables it for: {', '.join(granted_kinds)}"
    return PolicyDenied(
        f"{verb} of {args.resource} is not enabled", rule="edit-kinds", hint=f"{opening_hint}; {list_hint}"
    )


def reject_own_object(document: JsonView) -> None:
    """Raise PolicyDenied if the object or its pods are labelled as Interlock's own, or it is a task's account."""
    name = document.get_text("metadata", "name")
    if document.get_text("kind") == "ServiceAccount" and name.startswith(ACCOUNT_PREFIX):
        raise PolicyDenied(f"{name} belongs to a task", rule="edit-protected")
    if has_own_labels(document):
        raise PolicyDenied(
            "an edit never touches an object with Interlock's own labels", rule="edit-protected"
        )


def reject_gitops_setting(document: KubeObject, settings: EditSettings) -> None:
    """Raise PolicyDenied for Argo CD's settings while its usual namespace is protected, wherever it runs."""
    if "argocd" in settings.protected_namespaces and is_gitops_setting(document):
        raise PolicyDenied(
            f"{document} configures Argo CD", rule="edit-protected", hint="make this change in Git"
        )


def require_granted_fields(resource: str, grant: KindGrant, diff: Diff, *, is_new: bool = False) -> None:
    """Raise PolicyDenied if the difference has a field that is not granted, or a key that belongs to a system."""
    for change in diff.changes:
        if not grant.covers_field(change.path):
            raise PolicyDenied(
                f"{change.dotted_path} of {resource} may not be edited",
                rule="edit-fields",
                hint=f"approvals.edits.kinds allows: {', '.join(grant.fields) or 'content, labels and annotations'}",
            )
        if change.path[0] != "metadata":
            continue
        key = change.path[-1]
        is_checked_by_label = not is_new and (resource in LABELLED_KINDS or change.path[1] == "labels")
        is_reserved = grant is not OPEN_GRANT and is_checked_by_label and is_reserved_metadata_key(key)
        if is_control_key(key) or is_reserved:
            raise PolicyDenied(
                f"{key} belongs to a system, not to people", rule="edit-fields", hint="leave it out"
            )


def is_control_key(key: str) -> bool:
    """Return whether a label or annotation instructs a tool that has more rights than an edit."""
    return bool(_CONTROL_KEY_PATTERN.search(key.lower()))

"""The allowlist of cluster writes. It lists each verb and kind and, for patches, the fields.

Threat: a bug or a crafted argument turns an approved change into a different one. Mechanism: each body is
checked against this list before it becomes a request. The method and path of each request are checked against
patterns built from the list. Guarantee: a write that is not on the list is never sent, whichever action asks
for it.

`python -m interlock.approvals.gate.permits > deploy/kubernetes/writes.yaml` writes the role that grants
the executor's credential exactly these verbs and kinds; a test compares the file. RBAC cannot restrict
fields, so only this list limits the fields that a patch may change.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Literal

import yaml
from pydantic import JsonValue

from interlock.approvals.clusters.patches import list_merge_patch_paths, split_json_pointer
from interlock.approvals.contract.errors import NotSent
from interlock.approvals.edit_settings import NAMESPACES, NO_EDITS, EditSettings, KindGrant
from interlock.approvals.tasks.job_marks import is_task_job
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.formats.json_view import JsonView

Verb = Literal["patch", "create", "delete", "evict"]
RECONCILE_ANNOTATION = "reconcile.fluxcd.io/requestedAt"
RERUN_ANNOTATION = "interlock.io/rerun-of"
RESTARTED_AT_ANNOTATION = "kubectl.kubernetes.io/restartedAt"
_ANY_LABEL_PATH = ("metadata", "labels", "*")
_ANY_ANNOTATION_PATH = ("metadata", "annotations", "*")
_STAMP_PATH = ("metadata", "annotations", PROPOSAL_ANNOTATION)
_RESERVED_PREFIX_PATTERN = re.compile(
    r"(^|\.)(kubernetes\.io|k8s\.io|interlock\.io|argoproj\.io|fluxcd\.io|helm\.sh|openshift\.io|crossplane\.io)$"
)
_NAME_PATTERN = r"[A-Za-z0-9._:~%-]+"
_FLUX_PATCH_PATHS = (("metadata", "annotations", RECONCILE_ANNOTATION),)
FLUX_KINDS = (
    "kustomizations.kustomize.toolkit.fluxcd.io",
    "helmreleases.helm.toolkit.fluxcd.io",
    "gitrepositories.source.toolkit.fluxcd.io",
    "helmrepositories.source.toolkit.fluxcd.io",
    "ocirepositories.source.toolkit.fluxcd.io",
)
PAUSE_PATHS: Mapping[str, tuple[str, ...]] = {
    "applications.argoproj.io": ("spec", "syncPolicy", "automated"),
    **dict.fromkeys(FLUX_KINDS[:2], ("spec", "suspend")),
}
"""The one field of each kind that `approvals.edits.gitops_pause` adds to the list."""


@dataclass(frozen=True)
class Permit:
    """Permission for one verb on one kind.

    For a patch, `field_paths` lists the fields that it may change; `*` matches one key that is not reserved.
    """

    verb: Verb
    kind: str
    field_paths: tuple[tuple[str, ...], ...] = ()
    subresource: str = ""


PERMITS: tuple[Permit, ...] = (
    Permit(
        "patch",
        "deployments.apps",
        (
            ("spec", "replicas"),
            ("spec", "paused"),
            ("spec", "template"),
            _ANY_LABEL_PATH,
            _ANY_ANNOTATION_PATH,
        ),
    ),
    Permit(
        "patch",
        "statefulsets.apps",
        (("spec", "replicas"), ("spec", "template"), _ANY_LABEL_PATH, _ANY_ANNOTATION_PATH),
    ),
    Permit("patch", "daemonsets.apps", (("spec", "template"), _ANY_LABEL_PATH, _ANY_ANNOTATION_PATH)),
    Permit(
        "patch",
        "cronjobs.batch",
        (
            ("spec", "suspend"),
            ("spec", "schedule"),
            ("spec", "jobTemplate"),
            _ANY_LABEL_PATH,
            _ANY_ANNOTATION_PATH,
        ),
    ),
    Permit("patch", "configmaps", (("data",),)),
    Permit("patch", "services", (("spec", "selector"), ("spec", "ports"))),
    Permit("patch", "nodes", (("spec", "unschedulable"), _ANY_LABEL_PATH, _ANY_ANNOTATION_PATH)),
    Permit("patch", "pods", (_ANY_LABEL_PATH, _ANY_ANNOTATION_PATH)),
    Permit(
        "patch",
        "horizontalpodautoscalers.autoscaling",
        (("spec", "minReplicas"), ("spec", "maxReplicas"), _ANY_LABEL_PATH, _ANY_ANNOTATION_PATH),
    ),
    Permit("patch", "applications.argoproj.io", (("operation",),)),
    *(Permit("patch", kind, _FLUX_PATCH_PATHS) for kind in FLUX_KINDS),
    Permit("create", "jobs.batch"),
    Permit("delete", "pods"),
    Permit("delete", "jobs.batch"),
    Permit("evict", "pods"),
)
_HTTP_METHODS: Mapping[Verb, str] = {"patch": "PATCH", "create": "POST", "delete": "DELETE", "evict": "POST"}
_ALLOWED_PATCH_OPERATIONS = frozenset({"add", "replace", "remove"})
_CLUSTER_SCOPED_KINDS = frozenset({"nodes", NAMESPACES})


def is_reserved_metadata_key(key: str) -> bool:
    """Return whether a label or annotation key belongs to Kubernetes, a GitOps tool, Helm or Interlock."""
    prefix, slash, _ = key.rpartition("/")
    return bool(slash) and bool(_RESERVED_PREFIX_PATTERN.search(prefix.lower()))


def require_write_permit(verb: Verb, kind: str) -> Permit:
    """Return the permit for a verb on a kind.

    Raises NotSent if there is none.
    """
    for permit in PERMITS:
        if (permit.verb, permit.kind) == (verb, kind):
            return permit
    raise NotSent(f"{verb} of {kind} is not on the list of what may be written")


def require_permitted_patch(kind: str, body: JsonValue, edits: EditSettings = NO_EDITS) -> None:
    """Require that a patch changes only permitted fields.

    Raises NotSent if a field is not permitted, if the kind may not be patched, or if the patch changes
    nothing or has an unsupported operation.
    """
    allowed_paths = (_STAMP_PATH, *require_write_permit("patch", kind).field_paths)
    if edits.gitops_pause and kind in PAUSE_PATHS:
        allowed_paths += (PAUSE_PATHS[kind],)
    patched_paths = _list_patched_paths(body)
    if not patched_paths:
        raise NotSent(f"a patch of {kind} that touches nothing is not sent")
    for path in patched_paths:
        if not any(_is_within_allowed_path(path, allowed_path) for allowed_path in allowed_paths):
            raise NotSent(f"/{'/'.join(path)} of {kind} is not on the list of what may be written")


def require_stamped_cronjob_job(body: Mapping[str, JsonValue], edits: EditSettings = NO_EDITS) -> None:
    """Require that the body is a Job of a CronJob, of a task or of an enabled rerun, with the proposal annotation.

    No other object is created without a grant. Raises NotSent for any other body.
    """
    job = JsonView(body)
    owner_kinds = [owner.get_text("kind") for owner in job.get_children("metadata", "ownerReferences")]
    stamp = job.get_string_map("metadata", "annotations").get(PROPOSAL_ANNOTATION)
    if job.get_text("kind") == "Job" and job.get_text("metadata", "annotations", RERUN_ANNOTATION):
        if stamp and edits.can_rerun_jobs(job.get_text("metadata", "namespace")):
            return
        raise NotSent("a rerun needs its stamp and approvals.edits.rerun_jobs")
    if stamp and is_task_job(body):
        return
    if job.get_text("kind") != "Job" or owner_kinds != ["CronJob"] or not stamp:
        raise NotSent("only a stamped Job of a CronJob may be created")


def list_edit_permits(edits: EditSettings) -> tuple[Permit, ...]:
    """Return the verbs and kinds that `approvals.edits` adds to the allowlist."""
    return tuple(Permit(verb, kind) for kind, grant in edits.kinds.items() for verb in grant.verbs)


def is_named_by_stamp(body: Mapping[str, JsonValue]) -> bool:
    """Return whether a named action made up the new object. Its name then ends with the start of its stamp."""
    document = JsonView(body)
    stamp = document.get_text("metadata", "annotations", PROPOSAL_ANNOTATION)
    return bool(stamp) and document.get_text("metadata", "name").endswith(f"-{stamp[:10]}")


def require_permitted_edit(kind: str, body: JsonValue, grant: KindGrant | None) -> None:
    """Raise NotSent unless the body is a JSON patch of fields that the grant covers."""
    if grant is None or not isinstance(body, list):
        raise NotSent(f"an edit of {kind} is not on the list of what may be written")
    for operation in body:
        value = operation.get("value") if isinstance(operation, dict) else None
        for path in list_merge_patch_paths(value, _parse_patch_operation_path(operation)):
            if not path or (path != _STAMP_PATH and not grant.covers_field(path)):
                raise NotSent(f"/{'/'.join(path)} of {kind} is not on the list of what may be written")


def require_permitted_cluster_request(
    method: str,
    path: str,
    query: Mapping[str, str],
    body: JsonValue = None,
    *,
    dry_run: bool,
    permits: tuple[Permit, ...] = PERMITS,
) -> None:
    """Check a cluster request against the allowlist.

    This is the last check before sending, whichever code built the request.

    Raises NotSent if the method and path are not permitted, or if `dry_run` is set and the query, or
    the body of a DELETE, lacks `dryRun=All`.
    """
    if (
        not any(
            allowed_method == method and pattern.fullmatch(path)
            for allowed_method, pattern in _compile_permitted_request_patterns(permits)
        )
        or ".." in path
    ):
        raise NotSent(f"{method} {path} is not on the list of what may be sent")
    if dry_run and query.get("dryRun") != "All":
        raise NotSent("a preview that is no dry run is not sent")
    # The API server takes the options of a DELETE from its body, if it has one, and then ignores the query.
    has_dry_run_body = isinstance(body, dict) and body.get("dryRun") == ["All"]
    if dry_run and method == "DELETE" and body is not None and not has_dry_run_body:
        raise NotSent("a preview whose body is no dry run is not sent")


@cache
def _compile_permitted_request_patterns(
    permits: tuple[Permit, ...],
) -> tuple[tuple[str, re.Pattern[str]], ...]:
    return tuple((_HTTP_METHODS[permit.verb], _compile_url_path_pattern(permit)) for permit in permits)


def _compile_url_path_pattern(permit: Permit) -> re.Pattern[str]:
    plural, _, group = permit.kind.partition(".")
    base = rf"/apis/{re.escape(group)}/v[0-9a-z]+" if group else "/api/v1"
    namespace_part = "" if permit.kind in _CLUSTER_SCOPED_KINDS else f"/namespaces/{_NAME_PATTERN}"
    tail = {"create": "", "evict": f"/{_NAME_PATTERN}/eviction"}.get(permit.verb, f"/{_NAME_PATTERN}")
    if permit.subresource:
        tail += f"/{permit.subresource}"
    return re.compile(rf"{base}{namespace_part}/{plural}{tail}")


def _list_patched_paths(body: JsonValue) -> list[tuple[str, ...]]:
    if isinstance(body, list):
        changes = [
            patch_operation
            for patch_operation in body
            if not isinstance(patch_operation, dict) or patch_operation.get("op") != "test"
        ]
        return [_parse_patch_operation_path(change) for change in changes]
    return list_merge_patch_paths(body) if body else []


def _parse_patch_operation_path(patch_operation: JsonValue) -> tuple[str, ...]:
    if not isinstance(patch_operation, dict) or patch_operation.get("op") not in _ALLOWED_PATCH_OPERATIONS:
        raise NotSent("a JSON patch may add, replace, remove and test, and nothing else")
    path = tuple(split_json_pointer(str(patch_operation.get("path", ""))))
    # Allow the empty annotations map that a stamp needs as its parent. A map with content would bypass the
    # check of the keys.
    return (
        (*path, PROPOSAL_ANNOTATION)
        if path == ("metadata", "annotations") and patch_operation.get("value") == {}
        else path
    )


def _is_within_allowed_path(path: tuple[str, ...], allowed_path: Iterable[str]) -> bool:
    pattern = tuple(allowed_path)
    if len(path) < len(pattern):
        return False
    if pattern[-1] == "*":
        return (
            path[: len(pattern) - 1] == pattern[:-1]
            and len(path) == len(pattern)
            and not is_reserved_metadata_key(path[-1])
        )
    return path[: len(pattern)] == pattern


CLUSTER_ROLE_NAME = "interlock-writes"
_RBAC_VERBS: dict[Verb, str] = {"patch": "patch", "create": "create", "delete": "delete", "evict": "create"}
_MANIFEST_HEADER = """\
# Generated from approvals/gate/permits.py by `python -m interlock.approvals.gate.permits`; do not edit.
# All that the credential of `interlock approvals` may change. Bound in approvals.yaml.
"""

RbacRule = dict[str, list[str]]


def build_rbac_rules(permits: Iterable[Permit] = PERMITS) -> list[RbacRule]:
    """Build the RBAC rules that grant these permits, one rule for each API group and verb."""
    resources: dict[tuple[str, str], set[str]] = {}
    for permit in permits:
        plural, _, group = permit.kind.partition(".")
        name = f"{plural}/eviction" if permit.verb == "evict" else plural
        resources.setdefault((group, _RBAC_VERBS[permit.verb]), set()).add(name)
    return [
        {"apiGroups": [group], "resources": sorted(names), "verbs": [verb]}
        for (group, verb), names in sorted(resources.items())
    ]


def render_cluster_role_manifest() -> str:
    """Render the ClusterRole as YAML."""
    role = {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRole",
        "metadata": {"name": CLUSTER_ROLE_NAME},
        "rules": build_rbac_rules(),
    }
    return _MANIFEST_HEADER + yaml.safe_dump(role, sort_keys=False, width=110)


if __name__ == "__main__":
    sys.stdout.write(render_cluster_role_manifest())

"""Finds changes of what controls the cluster: roles, admission, API extensions and GitOps tools."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product

from interlock.core.assessment.cluster import ClusterChange, Harm, name_object
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.text.wording import format_name_list

_ADMISSION_TEXT = "which checks or rewrites requests to the cluster"
_ROLE_BY_GROUP = {
    "admissionregistration.k8s.io": _ADMISSION_TEXT,
    "kyverno.io": _ADMISSION_TEXT,
    "gatekeeper.sh": _ADMISSION_TEXT,
    "apiextensions.k8s.io": "which defines a kind of object for the whole cluster",
    "apiregistration.k8s.io": "which serves a part of the Kubernetes API",
    "certificates.k8s.io": "which asks the cluster for a certificate",
    "authorization.openshift.io": "which grants rights",
    "security.istio.io": "which decides who may call a service",
}
_DEPLOYMENT_FIELDS = (
    "spec.project", "spec.destination", "spec.template.spec.project", "spec.template.spec.destination",
    "spec.targetNamespace", "spec.kubeConfig",
)  # fmt: skip
_MAX_RULE_GRANTS = 20_000
Grant = tuple[str, str, str, str]
"""A verb, an API group, a resource or URL, and the name of an object. `*` stands for all."""


def is_gitops_setting(declaration: KubeObject) -> bool:
    """Return whether an object configures Argo CD, in whichever namespace that runs."""
    is_labelled = declaration.labels.get("app.kubernetes.io/part-of") == "argocd"
    return is_labelled and declaration.kind in ("ConfigMap", "Secret")


def check_control(change: ClusterChange) -> Iterator[Harm]:
    for ref, before, after in change.iter_versions():
        if not after:
            continue
        yield from _iter_new_bindings(change, ref, before, after)
        if ref.kind in ("Role", "ClusterRole"):
            yield from _iter_new_grants(ref, before, after)
        if before:
            yield from _iter_moved_deployments(ref, before, after)
        role = _describe_role(before) or _describe_role(after)
        if role and any(field.path[0] != "metadata" for field in diff_objects(before.raw, after.raw).changes):
            sentence = f"{'Changes' if before else 'Adds'} {name_object(ref)}, {role}."
            yield Harm("privileged", ref, sentence, "control", "review")


def _describe_role(declaration: KubeObject) -> str:
    if is_gitops_setting(declaration) or declaration.kind == "AppProject":
        return "which says what Argo CD and its users may do"
    if declaration.get_text("type") == "kubernetes.io/service-account-token":
        return "which is a lasting token of a ServiceAccount"
    group = "." + declaration.get_text("apiVersion").rpartition("/")[0]
    return next((role for name, role in _ROLE_BY_GROUP.items() if group.endswith(f".{name}")), "")


def _iter_new_bindings(
    change: ClusterChange, ref: ObjectRef, before: KubeObject, after: KubeObject
) -> Iterator[Harm]:
    role = after.get_text("roleRef", "name")
    if not role:
        return
    holders = _collect_subjects(after)
    if before.get_value("roleRef") == after.get_value("roleRef"):
        holders -= _collect_subjects(before)
    place = f"in {change.name_namespace(ref)}" if ref.kind == "RoleBinding" else "in the whole cluster"
    for holder in sorted(holders):
        yield Harm(
            "privileged", ref, f"Grants the role {role} {place} to {holder}.", f"{role} {holder}", "review"
        )


def _collect_subjects(binding: KubeObject) -> set[str]:
    subjects = set()
    for subject in binding.get_children("subjects"):
        name = "/".join(filter(None, (subject.get_text("namespace"), subject.get_text("name"))))
        subjects.add(f"the {subject.get_text('kind') or 'subject'} {name}")
    return subjects


def _iter_new_grants(ref: ObjectRef, before: KubeObject, after: KubeObject) -> Iterator[Harm]:
    old_grants = _collect_grants(before)
    verbs_by_resource: dict[str, set[str]] = {}
    names_by_resource: dict[str, set[str]] = {}
    for grant in _collect_grants(after):
        wider_grants = product(*((part, "*") for part in grant))
        if old_grants.isdisjoint(wider_grants):
            verb, _, resource, name = grant
            names_by_resource.setdefault(resource, set()).add(name or "*")
            verbs_by_resource.setdefault(resource, set()).add("do anything with" if verb == "*" else verb)
    # Secrets and wildcards come first, because the list is cut.
    resources = sorted(verbs_by_resource, key=lambda name: (name not in ("*", "secrets"), name))
    for resource in resources:
        verbs = format_name_list(sorted(verbs_by_resource[resource]), 8)
        target = "every kind of object" if resource == "*" else resource
        if "*" not in names_by_resource[resource]:
            target += f" named {format_name_list(sorted(names_by_resource[resource]))}"
        yield Harm(
            "privileged",
            ref,
            f"Lets the holders of {name_object(ref)} {verbs} {target}.",
            f"{verbs} {target}",
            "review",
        )
    aggregation_labels = {key for key in after.labels.keys() - before.labels.keys() if "aggregate-to-" in key}
    if aggregation_labels or after.get_value("aggregationRule") not in (
        None,
        before.get_value("aggregationRule"),
    ):
        yield Harm("privileged", ref, f"Merges {name_object(ref)} with other roles.", "aggregation", "review")


def _collect_grants(role: KubeObject) -> set[Grant]:
    grants: set[Grant] = set()
    for rule in role.get_children("rules"):
        verbs = rule.get_string_list("verbs")
        groups = rule.get_string_list("apiGroups") or ["*"]
        resources = rule.get_string_list("resources") + rule.get_string_list("nonResourceURLs")
        names = rule.get_string_list("resourceNames") or ["*"]
        if len(verbs) * len(groups) * len(resources) * len(names) > _MAX_RULE_GRANTS:
            # So large a rule is compared as a whole.
            grants.add(("use", compute_json_digest(dict(rule.raw)), "many kinds of object", ""))
        else:
            grants.update(product(verbs, groups, resources, names))
    return grants


def _iter_moved_deployments(ref: ObjectRef, before: KubeObject, after: KubeObject) -> Iterator[Harm]:
    if not after.get_text("apiVersion").partition("/")[0].endswith(("argoproj.io", "fluxcd.io")):
        return
    for field in _DEPLOYMENT_FIELDS:
        if before.get_value(*field.split(".")) != after.get_value(*field.split(".")):
            name = field.rpartition(".")[2]
            sentence = f"Gives {name_object(ref)} another {name}, which decides where and what it may deploy."
            yield Harm("privileged", ref, sentence, field, "review")

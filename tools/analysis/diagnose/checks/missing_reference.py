"""ConfigMaps, Secrets, keys and ServiceAccounts that a pod names and that do not exist.

Detects: CreateContainerConfigError, FailedMount, FailedCreate and FailedToRetrieveImagePullSecret messages that say so; and, only where those kinds were
read, references of waiting pods to names that are not there.
Source: Kubernetes API, EnvVarSource, EnvFromSource, Volume; kubelet message `configmap "x" not found`.
Severity: critical
Fix: create the object, or correct its name.
Example: Error: secret "db-credentials" not found.
Elsewhere: k8sgpt pod.go, daemonset.go; Popeye pod.go (307), sa.go (304, 305).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.pod_template import list_config_references
from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait, cache_findings_per_context
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.findings.workload_state import classify_pod_state
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.revisions import find_last_rollout
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"\b(?P<kind>configmap|secret|serviceaccount)s? \\?[\"'](?P<name>[^\"'\\]+)\\?[\"'] (is )?not found"
    r"|couldn'?t find key (?P<key>[\w.-]+) in (?P<kind2>ConfigMap|Secret) (?P<name2>[\w./-]*[\w])"
    r"|references non-existent (?P<kind3>config|secret) key: (?P<key3>[\w.-]+)"
    r"|error looking up service account \S*?/(?P<account>[\w.-]+)"
    r"|Unable to retrieve some image pull secrets \((?P<pull>[\w.-]+)[^)]*\)",
    ignore_case=True,
)
PULL_SECRET_LABEL = "image pull Secret"  # noqa: S105 - not a credential
_REFERENCE_FIELDS = (".env", "volumes", "serviceAccount", "imagePullSecrets")
"""The pod template fields that refer to ConfigMaps, Secrets or ServiceAccounts."""
_KIND_BY_KEYWORD = {
    "configmap": "ConfigMap",
    "config": "ConfigMap",
    "secret": "Secret",
    "serviceaccount": "ServiceAccount",
}


def _describe_missing_reference(match: Match) -> str:
    if match["pull"]:
        return f"{PULL_SECRET_LABEL} {match['pull']}"
    kind = _KIND_BY_KEYWORD[(match["kind"] or match["kind2"] or match["kind3"] or "serviceaccount").lower()]
    name = (match["name"] or match["name2"] or match["account"] or "").rsplit("/", 1)[-1]
    key = match["key"] or match["key3"]
    return f"key {key} in {kind} {name}".strip() if key else f"{kind} {name}"


@cache_findings_per_context
def find_missing_references(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for referenced ConfigMaps, Secrets, keys and ServiceAccounts that do not exist."""
    reported_refs = set()
    for group in group_matching_signals(context, PATTERN, _describe_missing_reference):
        reported_refs.add(group.subject)
        is_pull_secret = group.key.startswith(PULL_SECRET_LABEL)
        problem = (
            f"cannot retrieve its {group.key}"
            if is_pull_secret
            else f"cannot start: {group.key} was not found"
        )
        yield build_signal_finding(
            context, "missing_reference", "configuration_error", group,
            f"{group.subject} {problem}", facts={"missing": group.key, "pull": "yes" if is_pull_secret else "",
                                           "lost": _flag_previously_working_reference(context, group.primary_signal.workload)},
        )  # fmt: skip
    for pod in context.pods:
        if (
            not pod.is_healthy
            and pod.ref not in reported_refs
            and pod.phase == "Pending"
            and classify_pod_state(context, pod) == "active"
        ):
            yield from _find_missing_pod_references(context, pod)


def _flag_previously_working_reference(context: DiagnosisContext, workload: ObjectRef) -> str:
    """Return "yes" if the workload's references to other objects worked before, otherwise ''.

    They worked before if the last rollout changed no reference. If no rollout is known, they worked before if
    a pod is ready.
    """
    change = find_last_rollout(context, workload)
    if change:
        return (
            "" if any(part in field.path for field in change.fields for part in _REFERENCE_FIELDS) else "yes"
        )
    return "yes" if any(pod.ready for pod in context.list_workload_pods(workload)) else ""


def _find_missing_pod_references(context: DiagnosisContext, pod: Pod) -> Iterator[Finding]:
    references = list_config_references(pod.raw.get_child("spec"))
    required_references = [
        (reference.kind, reference.name) for reference in references if not reference.optional
    ]
    for kind, name in dict.fromkeys(required_references):
        plural = f"{kind.lower()}s"
        existing_objects = context.get_objects_by_name(plural, pod.raw.namespace)
        if existing_objects is not None and name not in existing_objects:
            text = f"{pod.ref} names the {kind} {name}"
            absence_statement = Statement(
                f"No {kind} {name} exists in namespace {pod.raw.namespace}: {len(existing_objects)} {plural} were read"
            )
            yield Finding(
                "missing_reference", "configuration_error", pod.ref, pod.workload,
                Statement(text, (build_get_object_call(pod.ref),)), since=pod.raw.created_at, details=(absence_statement,),
                facts={"missing": f"{kind} {name}", "key": f"{kind} {name}", "hash": pod.template_hash,
                       "lost": _flag_previously_working_reference(context, pod.workload)},
            )  # fmt: skip


def build_missing_reference_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a missing ConfigMap, Secret, key or ServiceAccount."""
    missing_object = finding.facts["missing"]
    verb = "cannot retrieve its" if finding.facts.get("pull") else "cannot start without"
    problem = f"{verb} {missing_object}, which does not exist"
    if finding.facts.get("lost"):
        key, separator, parent_object = missing_object.partition(" in ")
        return Brief(problem, f"put {key} back{separator}{parent_object}")
    return Brief(problem, f"create {missing_object} or correct the reference")


CHECK = Check(
    find_missing_references,
    build_missing_reference_brief,
    symptom=Symptom.CANNOT_START,
    remedy=RemedyKind.CREATE_OBJECT,
    traits=Trait.POD_FAULT,
)

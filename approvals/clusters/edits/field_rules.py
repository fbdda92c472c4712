"""Sets the lowest risk of an edit by the fields that it changes, and holds it to the named actions that change the same fields.

Threat: an edit does what a check or the policy forbids a named action to do.

Mechanism: each changed field implies its named actions, whose rules then apply too. `named_checks` runs their checks.

Guarantee: a field that no rule knows is high risk.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

from interlock.approvals.clusters.edits.grants import LABELLED_KINDS
from interlock.approvals.clusters.workloads import WORKLOAD_RESOURCES
from interlock.approvals.contract.model import Assessment, Risk, Target
from interlock.approvals.gate.permits import is_reserved_metadata_key
from interlock.core.assessment.bounds import FieldPath
from interlock.core.assessment.documents import list_all_containers
from interlock.core.clusters.object_diff import Diff, FieldChange
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView
from interlock.core.policy.change_rules import ImpliedAction

WORKLOADS = tuple(WORKLOAD_RESOURCES.values())
_AUTOSCALERS = "horizontalpodautoscalers.autoscaling"
_CRONJOBS = "cronjobs.batch"
_POD_COPIES = ("pods", "replicasets.apps", "controllerrevisions.apps")
"""These hold a copy of a workload's template."""
_CONTAINER = r"spec\.(jobTemplate\.spec\.)?template\.spec\.(initC|c)ontainers\[[^]]+\]"
_VARIABLE_REFERENCE = re.compile(r"\$\(([^$()]+)\)|\$\{?[!#]?(?:env:)?(\w+)|%(\w+)%")
"""A variable as Kubernetes or a shell expands it."""
_MEDIUM_RISK_FIELDS: tuple[tuple[tuple[str, ...], str], ...] = (
    (LABELLED_KINDS, r"metadata\.(labels|annotations)\..+"),
    (WORKLOADS, r"spec\.(replicas|paused|minReadySeconds|progressDeadlineSeconds)"),
    ((_CRONJOBS,), r"spec\.suspend"),
    ((_AUTOSCALERS,), r"spec\.(min|max)Replicas"),
    (("configmaps",), r"data\..+"),
)
# The approvals cannot tell whether new content is an earlier version, so any content counts as a restore.
_ACTIONS_BY_FIELD: tuple[tuple[tuple[str, ...], str, str, Risk], ...] = (
    (WORKLOADS, r"spec\.template\b", "rollout-restart", "medium"),
    (WORKLOADS, r"spec\.template\b", "rollout-undo", "medium"),
    (WORKLOADS, rf"{_CONTAINER}\.image$", "set-image", "medium"),
    (WORKLOADS, rf"({_CONTAINER}|spec\.template\.spec)\.resources\b", "set-resources", "medium"),
    (WORKLOADS, r"spec\.template\b", "restore-version", "high"),
    ((_CRONJOBS,), r"spec\.(schedule|jobTemplate)\b", "restore-version", "high"),
    (("services",), r"spec\.(selector|ports)\b", "restore-version", "high"),
    (("configmaps",), r"data\b", "restore-version", "medium"),
    ((_AUTOSCALERS,), r"spec\.(min|max)Replicas$", "hpa-limits", "medium"),
    (_POD_COPIES, r"(spec|data)\b.*\.image$", "set-image", "medium"),
    (_POD_COPIES, r"(spec|data)\b.*\.resources\b", "set-resources", "medium"),
    (("jobs.batch",), r"kind$", "cronjob-run", "medium"),  # Only a creation changes the kind.
    (("jobs.batch",), r"kind$", "rerun-job", "medium"),
    (LABELLED_KINDS, r"metadata\.labels\b", "label", "medium"),
    (LABELLED_KINDS, r"metadata\.annotations\b", "annotate", "low"),
)
_ACTION_BY_DELETED_KIND: dict[str, tuple[str, Risk]] = {
    "pods": ("delete-pod", "high"),
    "replicasets.apps": ("delete-pod", "high"),
    "jobs.batch": ("delete-job", "low"),
    _CRONJOBS: ("cronjob-suspend", "medium"),
    _AUTOSCALERS: ("hpa-limits", "medium"),
    **dict.fromkeys(WORKLOADS, ("scale", "high")),
}


def assess_changed_fields(target: Target, diff: Diff, *, accepts_variables: bool = False) -> Assessment:
    """Rate a patch or a creation, and list the named actions that it amounts to."""
    variable_paths = collect_variable_paths(target.kind, diff) if accepts_variables else frozenset()
    implied_actions = {
        ImpliedAction(action, "medium" if change.path in variable_paths else risk, target.namespace)
        for change in diff.changes
        for action, risk in _iter_implied_actions(target.kind, change)
    }
    is_routine = all(
        change.path in variable_paths or is_medium_risk(target.kind, change) for change in diff.changes
    )
    return Assessment(
        "medium" if is_routine else "high", tuple(sorted(implied_actions)), sets_variable=bool(variable_paths)
    )


def collect_variable_paths(resource: str, diff: Diff) -> frozenset[FieldPath]:
    """Return the fields in which an existing variable gets a new literal value that no command expands."""
    if resource not in (*WORKLOADS, _CRONJOBS):
        return frozenset()
    changes = list(filter(_sets_literal_value, diff.changes))
    if not changes or not diff.changes[0].objects:
        return frozenset()
    _, after = diff.changes[0].objects
    expanded_fields = tuple(
        f"[{container.name}].env[{name}].value"
        for container in list_all_containers(KubeObject(after)).values()
        for name in _collect_expanded_names(container.spec)
    )
    return frozenset(change.path for change in changes if not change.dotted_path.endswith(expanded_fields))


def _sets_literal_value(change: FieldChange) -> bool:
    if not isinstance(change.before, str) or not isinstance(change.after, str) or not change.after.strip():
        return False
    if "$(" in change.after:  # Kubernetes puts another variable there, which may hold a Secret.
        return False
    return re.fullmatch(rf"{_CONTAINER}\.env\[[^]]+\]\.value", change.dotted_path) is not None


def _collect_expanded_names(container: JsonView) -> set[str]:
    """Return the variables that reach a command, probe, hook or mount, also through other variables."""
    value_by_name = {
        entry.get_text("name"): entry.get_text("value") for entry in container.get_children("env")
    }
    unread_texts = [json.dumps(value) for field, value in container.raw.items() if field != "env"]
    names = set()
    while unread_texts:
        for groups in _VARIABLE_REFERENCE.findall(unread_texts.pop()):
            name = "".join(groups)
            names.add(name)
            unread_texts.append(value_by_name.pop(name, ""))
    return names


def assess_deletion(target: Target) -> Assessment:
    """Rate a deletion, with the named action that has the same effect."""
    if target.kind not in _ACTION_BY_DELETED_KIND:
        return Assessment("high")
    action, risk = _ACTION_BY_DELETED_KIND[target.kind]
    return Assessment("high", (ImpliedAction(action, risk, target.namespace),))


def is_medium_risk(resource: str, change: FieldChange) -> bool:
    path = change.dotted_path
    if change.path[0] == "metadata" and is_reserved_metadata_key(change.path[-1]):
        return False  # Kubernetes or another system acts on it.
    if resource == "configmaps" and (change.before is None or change.after is None):
        return False  # A key of a ConfigMap may be a variable, through envFrom.
    return any(resource in kinds and re.fullmatch(pattern, path) for kinds, pattern in _MEDIUM_RISK_FIELDS)


def _iter_implied_actions(resource: str, change: FieldChange) -> Iterator[tuple[str, Risk]]:
    path = change.dotted_path
    for kinds, pattern, action, risk in _ACTIONS_BY_FIELD:
        if resource in kinds and re.match(pattern, path):
            yield action, risk
    if path == "spec.replicas":
        yield "scale", "high" if change.after == 0 else "medium"
    elif path == "spec.paused" and resource in WORKLOADS:
        yield ("rollout-pause", "low") if change.after else ("rollout-resume", "medium")
    elif path == "spec.suspend" and resource == _CRONJOBS:
        yield "cronjob-suspend" if change.after else "cronjob-resume", "medium"

"""Generates what a cluster needs for tasks: their accounts, the right to start them, and an admission policy."""

from __future__ import annotations

import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import yaml
from pydantic import JsonValue

from interlock.approvals.tasks.catalogue import Task
from interlock.approvals.tasks.job_marks import TASK_LABEL
from interlock.core.errors import BadInput

_RBAC_GROUP = "rbac.authorization.k8s.io"
_ADMISSION_VERSION = "admissionregistration.k8s.io/v1"
Manifest = dict[str, JsonValue]


def build_task_manifests(tasks: Sequence[Task], *, namespace: str, account: str) -> list[Manifest]:
    """Return the objects for these tasks. `namespace` and `account` name the executor's ServiceAccount."""
    name = f"{namespace}.{account}.tasks"
    manifests = [_build_task_account(task) for task in tasks]
    executor: Manifest = {"kind": "ServiceAccount", "namespace": namespace, "name": account}
    job_rule: JsonValue = {"apiGroups": ["batch"], "resources": ["jobs"], "verbs": ["create"]}
    for task_namespace in sorted({task.namespace for task in tasks}):
        manifests += _build_role(name, task_namespace, [job_rule], executor)
    # With an Event, the first pod of a request's Job keeps a second pod from sending the call again.
    event_rule: JsonValue = {"apiGroups": [""], "resources": ["events"], "verbs": ["create"]}
    for task in tasks:
        if task.request:
            manifests += _build_account_role(task, [event_rule])
    username = f"system:serviceaccount:{namespace}:{account}"
    manifests += _build_admission_policy(name, _build_job_policy_spec(tasks), username)
    if helm_tasks := [task for task in tasks if task.is_helm_rollback]:
        helm_grants = _load_yaml_file("helm.yaml")
        for task in helm_tasks:
            if task.namespace == namespace:
                raise BadInput(
                    f"the task {task.name} could read Interlock's own Secrets",
                    hint="remove it from approvals.tasks",
                )
            manifests += _build_account_role(task, helm_grants["rules"])
        manifests += _build_admission_policy(f"{name}.accounts", helm_grants["policy"], username)
    return manifests


def _load_yaml_file(name: str) -> dict[str, Any]:
    document: dict[str, Any] = yaml.safe_load(Path(__file__).with_name(name).read_text(encoding="utf-8"))
    return document


def _build_task_account(task: Task) -> Manifest:
    return {
        "apiVersion": "v1",
        "kind": "ServiceAccount",
        "metadata": {"name": task.account, "namespace": task.namespace, "labels": {TASK_LABEL: task.name}},
        "automountServiceAccountToken": task.is_helm_rollback or task.request is not None,
    }


def _build_account_role(task: Task, rules: list[JsonValue]) -> list[Manifest]:
    subject: Manifest = {"kind": "ServiceAccount", "namespace": task.namespace, "name": task.account}
    return _build_role(task.account, task.namespace, rules, subject)


def _build_role(name: str, namespace: str, rules: list[JsonValue], subject: Manifest) -> list[Manifest]:
    header: Manifest = {"apiVersion": f"{_RBAC_GROUP}/v1", "metadata": {"name": name, "namespace": namespace}}
    return [
        {**header, "kind": "Role", "rules": rules},
        {
            **header,
            "kind": "RoleBinding",
            "roleRef": {"apiGroup": _RBAC_GROUP, "kind": "Role", "name": name},
            "subjects": [subject],
        },
    ]


def _build_job_policy_spec(tasks: Sequence[Task]) -> dict[str, Any]:
    fixed_fields = {
        f"{task.namespace}/{task.name}": [task.template.image, task.settings.secret, *task.template.command]
        for task in tasks
    }
    spec = _load_yaml_file("admission.yaml")
    spec["variables"].insert(
        0,
        {
            "name": "tasks",
            "expression": json.dumps(fixed_fields, ensure_ascii=False, sort_keys=True, separators=(",", ":")),
        },
    )
    return spec


def _build_admission_policy(name: str, spec: dict[str, Any], username: str) -> list[Manifest]:
    is_interlock = {
        "name": "is-interlock",
        "expression": f"request.userInfo.username == {json.dumps(username)}",
    }
    spec = {**spec, "matchConditions": [*spec.get("matchConditions", ()), is_interlock]}
    header: Manifest = {"apiVersion": _ADMISSION_VERSION, "metadata": {"name": name}}
    return [
        {**header, "kind": "ValidatingAdmissionPolicy", "spec": spec},
        {
            **header,
            "kind": "ValidatingAdmissionPolicyBinding",
            "spec": {"policyName": name, "validationActions": ["Deny"]},
        },
    ]

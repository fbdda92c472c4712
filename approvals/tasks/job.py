"""Builds the Job of a task. Only the parameters' values come from the request."""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue

from interlock.approvals.tasks.catalogue import Task
from interlock.approvals.tasks.job_marks import TASK_LABEL
from interlock.approvals.tasks.template import format_variable_name

CONTAINER_NAME = "task"
_USER_ID = 65532
_RETENTION_SECONDS = 7 * 86_400
"""A finished Job stays this long, because it is the proof that its proposal ran."""


def build_task_job(task: Task, values: Mapping[str, str]) -> dict[str, JsonValue]:
    """Return a Job without a name. It runs one restricted pod, with a deadline and no retry."""
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"namespace": task.namespace, "labels": {TASK_LABEL: task.name}},
        "spec": {
            "backoffLimit": 0,
            "activeDeadlineSeconds": task.template.deadline_seconds,
            "ttlSecondsAfterFinished": _RETENTION_SECONDS,
            "template": {
                "metadata": {"labels": {TASK_LABEL: task.name}},
                "spec": _build_pod_spec(task, values),
            },
        },
    }


def _build_pod_spec(task: Task, values: Mapping[str, str]) -> JsonValue:
    volumes: list[JsonValue] = [{"name": "tmp", "emptyDir": {}}]
    mounts: list[JsonValue] = [{"name": "tmp", "mountPath": "/tmp"}]  # noqa: S108 - the pod's own volume
    variable_sources: list[JsonValue] = []
    if secret_name := task.settings.secret:
        volumes.append({"name": "secret", "secret": {"secretName": secret_name}})
        mounts.append({"name": "secret", "mountPath": "/secret", "readOnly": True})
        variable_sources.append({"secretRef": {"name": secret_name}})
    # The kubelet would replace $(NAME) with another variable, such as a password.
    variables: list[JsonValue] = [
        {"name": format_variable_name(name), "value": value.replace("$", "$$")}
        for name, value in values.items()
    ]
    container: JsonValue = {
        "name": CONTAINER_NAME,
        "image": task.template.image,
        "command": [*task.template.command],
        "env": variables,
        "envFrom": variable_sources,
        "volumeMounts": mounts,
        "resources": {
            "requests": {"cpu": "10m", "memory": task.template.memory},
            "limits": {"cpu": "1", "memory": task.template.memory},
        },
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
        },
    }
    return {
        "restartPolicy": "Never",
        "serviceAccountName": task.account,
        "enableServiceLinks": False,
        "securityContext": {
            "runAsNonRoot": True,
            "runAsUser": _USER_ID,
            "runAsGroup": _USER_ID,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [container],
        "volumes": volumes,
    }

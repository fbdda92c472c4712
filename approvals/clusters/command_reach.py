"""Describes a command as an edit of its pod's template, so that one person signs it alone only where they could
make that edit alone.
"""

from __future__ import annotations

from dataclasses import replace

from interlock.approvals.clusters.ownership import find_managing_system
from interlock.approvals.contract.command_writes import RunCommand
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import ObjectVersions, Preview
from interlock.core.assessment.routine import ASSESSED_GROUPS
from interlock.core.clusters.object_diff import Object
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import NotFound

_MAX_OWNER_DEPTH = 4


def find_command(preview: Preview) -> RunCommand | None:
    return next((write for write in preview.writes if isinstance(write, RunCommand)), None)


def read_as_template_edit(preview: Preview, command: RunCommand, context: ActionContext) -> Preview | None:
    """Return the preview with the arguments as new values, beside the pod and its controllers.

    Return None if an operator or GitOps writes the template. Raises Forbidden if a controller may not be read.
    """
    subjects = _read_pod_and_controllers(command, context)
    if not subjects:
        return None
    owner = find_managing_system(context, subjects[-1])
    if owner and owner.reverts:
        return None
    new_values: Object = {
        "metadata": {"namespace": command.namespace},
        "spec": {"command": [*command.command, " ".join(command.command)]},
    }
    versions: list[ObjectVersions] = [(subject.raw, subject.raw) for subject in subjects]
    return replace(preview, versions=(*versions, ({}, new_values)))


def _read_pod_and_controllers(command: RunCommand, context: ActionContext) -> list[KubeObject]:
    """Return nothing if a controller is gone, or is not one of Kubernetes' own workloads."""
    resource = "pods"
    name = command.name
    subjects = []
    for _ in range(_MAX_OWNER_DEPTH):
        try:
            subject = context.cluster.get(resource, name, command.namespace)
        except NotFound:
            return []
        subjects.append(subject)
        references = subject.get_children("metadata", "ownerReferences")
        controller = next((entry for entry in references if entry.get_bool("controller")), None)
        if controller is None:
            return subjects
        group = controller.get_text("apiVersion").rpartition("/")[0]
        if not group or group not in ASSESSED_GROUPS:
            return []
        resource = f"{controller.get_text('kind').lower()}s.{group}"
        name = controller.get_text("name")
    return []

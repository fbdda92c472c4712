"""Refuses an edit that gives an object rights which no setting allows. `core/assessment/rights.py` finds them.

In an open namespace, an account or a Secret is refused only by a list that the team has filled. The assessment
shows it as a harm. Access to a node is never open.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.approvals.contract.model import Target
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.tasks.job_marks import ACCOUNT_PREFIX
from interlock.core.assessment.documents import list_all_containers, list_pod_specs
from interlock.core.clusters.object_diff import Object
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import PolicyDenied

if TYPE_CHECKING:
    from interlock.core.assessment.rights import Right

_SETTING_BY_RIGHT = {"account": "service_accounts", "secret": "secrets", "host": "host_access"}


def reject_new_privileges(target: Target, before: Object, after: Object, settings: EditSettings) -> None:
    """Raise PolicyDenied if `after` has an account, a Secret or host access that is new and that no setting allows."""
    from interlock.core.assessment.rights import list_gained_rights

    for right in list_gained_rights(KubeObject(before), KubeObject(after)):
        if right.kind not in _SETTING_BY_RIGHT:
            continue
        if right.name.startswith(ACCOUNT_PREFIX):
            raise PolicyDenied(f"{right.name} belongs to a task", rule="edit-privileges")
        if settings.is_open(target.namespace) and _is_open_right(right, after, settings):
            continue
        setting = _SETTING_BY_RIGHT[right.kind]
        name = target.name if right.kind == "host" else right.name
        # No setting can name what lies outside the namespace, such as a cloud role.
        is_nameable = "/" not in name and "=" not in name
        if is_nameable and _is_listed(target.namespace, name, getattr(settings, setting)):
            continue
        remedy = (
            f"add {target.namespace}/{name} to approvals.edits.{setting}" if is_nameable else "make it in Git"
        )
        raise PolicyDenied(
            f"this edit would give the object {right.text}",
            rule="edit-privileges",
            hint=f"rollout-undo brings back an earlier template; or {remedy}",
        )


def list_closed_node_access(
    target: Target, before: Object, after: Object, settings: EditSettings
) -> list[str]:
    """Describe the access to their node of pods that the edit creates or changes, unless `host_access` lists them.

    Whoever chooses the image or the command of such a pod has that access too.
    """
    from interlock.core.assessment.rights import list_node_access

    is_listed = _is_listed(target.namespace, target.name, settings.host_access)
    if is_listed or _collect_pod_parts(before) == _collect_pod_parts(after):
        return []
    return list_node_access(KubeObject(after))


def _is_open_right(right: Right, after: Object, settings: EditSettings) -> bool:
    from interlock.core.assessment.rights import list_node_access

    if right.kind == "host":  # A lifted restriction gives no more than a new pod has.
        return right.text not in list_node_access(KubeObject(after))
    return not getattr(settings, _SETTING_BY_RIGHT[right.kind])


def _is_listed(namespace: str, name: str, entries: list[str]) -> bool:
    return f"{namespace}/{name}" in entries or f"{namespace}/*" in entries


def _collect_pod_parts(document: Object) -> dict[str, Mapping[str, JsonValue]]:
    declaration = KubeObject(document)
    containers = {place: entry.spec.raw for place, entry in list_all_containers(declaration).items()}
    return containers | {place: spec.raw for place, spec in list_pod_specs(declaration).items()}

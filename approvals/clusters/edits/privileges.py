"""Refuses an edit that gives an object rights which no setting names. `core/assessment/rights.py` finds them."""

from __future__ import annotations

from interlock.approvals.contract.model import Target
from interlock.approvals.edit_settings import EditSettings
from interlock.core.clusters.object_diff import Object
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import PolicyDenied

TASK_ACCOUNT_PREFIX = "interlock-task-"
_SETTING_BY_RIGHT = {"account": "service_accounts", "secret": "secrets", "host": "host_access"}


def reject_new_privileges(target: Target, before: Object, after: Object, settings: EditSettings) -> None:
    """Raise PolicyDenied if `after` has an account, a Secret or host access that is new and that no setting names."""
    from interlock.core.assessment.rights import list_gained_rights

    for right in list_gained_rights(KubeObject(before), KubeObject(after)):
        if right.kind not in _SETTING_BY_RIGHT:
            continue
        if right.name.startswith(TASK_ACCOUNT_PREFIX):
            raise PolicyDenied(f"{right.name} belongs to a task", rule="edit-privileges")
        setting = _SETTING_BY_RIGHT[right.kind]
        name = target.name if right.kind == "host" else right.name
        # No setting can name what lies outside the namespace, such as a cloud role.
        is_nameable = "/" not in name and "=" not in name
        accepted_entries = {f"{target.namespace}/{name}", f"{target.namespace}/*"}
        if is_nameable and not accepted_entries.isdisjoint(getattr(settings, setting)):
            continue
        remedy = (
            f"add {target.namespace}/{name} to approvals.edits.{setting}" if is_nameable else "make it in Git"
        )
        raise PolicyDenied(
            f"this edit would give the object {right.text}",
            rule="edit-privileges",
            hint=f"rollout-undo brings back an earlier template; or {remedy}",
        )

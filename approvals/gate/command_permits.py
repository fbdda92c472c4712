"""The allowlist of the writes that run a command. It is the last check before sending, like `permits`."""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.edit_settings import EditSettings
from interlock.core.formats.json_view import JsonView

_CONTAINER_FIELDS = frozenset({"name", "image", "command", "targetContainerName", "securityContext"})
_USER_FIELDS = ("runAsUser", "runAsGroup", "runAsNonRoot")
DEBUG_RESTRICTIONS: Mapping[str, JsonValue] = {
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "seccompProfile": {"type": "RuntimeDefault"},
}


def require_permitted_command(namespace: str, edits: EditSettings) -> None:
    if not edits.is_open(namespace):
        raise NotSent(f"{namespace} is not open, so no command is sent to it")


def require_permitted_debug_container(
    namespace: str, container: Mapping[str, JsonValue], edits: EditSettings
) -> None:
    """Raise NotSent unless the container has a listed image, and no privilege, mount or variable."""
    require_permitted_command(namespace, edits)
    security_context = JsonView(container).get_child("securityContext").raw
    restrictions = {key: value for key, value in security_context.items() if key not in _USER_FIELDS}
    is_unprivileged = set(container) == _CONTAINER_FIELDS and restrictions == DEBUG_RESTRICTIONS
    if not is_unprivileged or container["image"] not in edits.debug_images:
        raise NotSent("only an unprivileged container from approvals.edits.debug_images is added to a pod")

"""Builds and watches the ephemeral container in which a command runs if the pod's image has no tools.

The container only sleeps, and the command is run in it like in any other. So its output reaches no log.
"""

from __future__ import annotations

from pydantic import JsonValue

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.gate.command_permits import DEBUG_RESTRICTIONS
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView

_SPARE_SECONDS = 30
"""How much longer than the command's time limit the container lives. The command is sent within this time."""
_NOBODY_UID = 65534
_STARTING_REASONS = ("", "ContainerCreating", "PodInitializing")


def build_debug_container(
    pod: KubeObject, target: JsonView, *, image: str, timeout_seconds: int
) -> dict[str, JsonValue]:
    """Return a container without a name, mounts, variables or capabilities. It sees the target's processes."""
    return {
        "image": image,
        "command": ["sleep", str(timeout_seconds + _SPARE_SECONDS)],
        "targetContainerName": target.get_text("name"),
        "securityContext": {**DEBUG_RESTRICTIONS, **_select_user(pod, target)},
    }


def is_container_started(pod: KubeObject, name: str) -> bool:
    """Return whether the ephemeral container runs. Raises NotSent if waiting would not help."""
    statuses = pod.get_children("status", "ephemeralContainerStatuses")
    status = next((status for status in statuses if status.get_text("name") == name), JsonView({}))
    state = status.get_child("state")
    ending = state.get_child("terminated")
    if ending.raw:
        reason = ending.get_text("message") or ending.get_text("reason")
        raise NotSent(
            f"the debug container has ended, and its image needs the program `sleep`: {reason[:300]}"
        )
    waiting = state.get_child("waiting")
    if waiting.get_text("reason") not in _STARTING_REASONS:
        reason = f"{waiting.get_text('reason')}: {waiting.get_text('message')}"
        raise NotSent(f"the debug container did not start: {reason[:300]}")
    return "running" in state.raw


def _select_user(pod: KubeObject, target: JsonView) -> dict[str, JsonValue]:
    """Run as the target does. Most debug images run as root, which a pod may forbid without naming a user."""
    settings = {**pod.get_child("spec", "securityContext").raw, **target.get_child("securityContext").raw}
    user: dict[str, JsonValue] = {
        key: settings[key] for key in ("runAsUser", "runAsGroup", "runAsNonRoot") if key in settings
    }
    if user.get("runAsNonRoot"):
        user.setdefault("runAsUser", _NOBODY_UID)
    return user

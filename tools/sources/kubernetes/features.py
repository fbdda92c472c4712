"""Reads the settings that every container should have (limits, requests and probes), and finds those that a
pod template lacks.
"""

from __future__ import annotations

from interlock.core.formats.json_view import JsonView

_SETTING_PATHS: dict[str, tuple[str, ...]] = {
    "memory limit": ("resources", "limits", "memory"),
    "cpu limit": ("resources", "limits", "cpu"),
    "memory request": ("resources", "requests", "memory"),
    "cpu request": ("resources", "requests", "cpu"),
    "readiness probe": ("readinessProbe",),
    "liveness probe": ("livenessProbe",),
    "startup probe": ("startupProbe",),
}

CONTAINER_SETTING_NAMES = tuple(_SETTING_PATHS)
"""Names of the limits, requests and probes that are checked."""


def get_container_setting(container: JsonView, name: str) -> str:
    """Return the value of a container's limit or request, `set` for a probe, or '' if the setting is missing."""
    path = _SETTING_PATHS[name]
    return container.get_text(*path) or ("set" if container.get_child(*path) else "")


def list_missing_container_settings(pod_or_template: JsonView) -> list[str]:
    """Return the names of the settings that at least one container lacks."""
    missing_names = {name for _, name, value in list_container_settings(pod_or_template) if not value}
    return [name for name in _SETTING_PATHS if name in missing_names]


def list_container_settings(pod_or_template: JsonView) -> list[tuple[str, str, str]]:
    """Return (container name, setting name, value) for every setting of every container.

    The value is '' if neither the container nor the pod sets it.
    """
    pod_spec = pod_or_template.get_child("spec")
    pod_values = {name: get_container_setting(pod_spec, name) for name in _SETTING_PATHS}
    return [
        (
            container.get_text("name"),
            name,
            get_container_setting(container, name) or (pod_value and f"{pod_value}, shared by the whole pod"),
        )
        for container in pod_spec.get_children("containers")
        for name, pod_value in pod_values.items()
    ]

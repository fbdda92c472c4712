"""The MLflow task. It signs in with the login in `URL`, or with the Secret's key `TOKEN`."""

from __future__ import annotations

import os

import httpx  # noqa: TID251 - this program runs in a Job, outside Interlock's services

from interlock.approvals.tasks.programs import TaskFailed, format_undo_line, get_parameter

_ALIAS_PATH = "api/2.0/mlflow/registered-models/alias"
_UNITY_CATALOG_ALIAS_PATH = "api/2.0/mlflow/unity-catalog/registered-models/alias"


def move_alias(url: str) -> str:
    """Move an alias, if it still points to the expected version."""
    alias = {"name": get_parameter("model"), "alias": get_parameter("alias")}
    label = f"{alias['name']}@{alias['alias']}"
    from_version = get_parameter("from_version")
    to_version = get_parameter("to_version")
    with httpx.Client(base_url=url, timeout=20) as client:
        if token := os.environ.get("TOKEN", "").strip():
            client.headers["authorization"] = f"Bearer {token}"
        path = _find_alias_path(client, alias)
        current_version = _read_version(client, path, alias)
        if current_version != from_version:
            raise TaskFailed(
                f"{label} is version {current_version}, not {from_version}, so nothing was changed"
            )
        _require_success(client.post(path, json={**alias, "version": to_version}))
        if _read_version(client, path, alias) != to_version:
            raise TaskFailed(f"{label} did not stay at version {to_version}")
    undo_line = format_undo_line(from_version=to_version, to_version=from_version)
    return f"moved {label} from version {from_version} to {to_version}\n{undo_line}"


def _find_alias_path(client: httpx.Client, alias: dict[str, str]) -> str:
    """A model in Unity Catalog is named CATALOG.SCHEMA.MODEL, but any other registry allows such a name too."""
    if alias["name"].count(".") != 2 or client.get(_ALIAS_PATH, params=alias).is_success:
        return _ALIAS_PATH
    return (
        _UNITY_CATALOG_ALIAS_PATH
        if client.get(_UNITY_CATALOG_ALIAS_PATH, params=alias).is_success
        else _ALIAS_PATH
    )


def _read_version(client: httpx.Client, path: str, alias: dict[str, str]) -> str:
    response = client.get(path, params=alias)
    _require_success(response)
    return str(response.json()["model_version"]["version"])


def _require_success(response: httpx.Response) -> None:
    if not response.is_success:
        raise TaskFailed(f"MLflow answered {response.status_code}: {response.text[:300]}")

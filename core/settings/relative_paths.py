"""Anchors the relative paths of a settings file at its folder, so that they mean the same in every subfolder."""

from __future__ import annotations

from fnmatch import fnmatchcase
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from pydantic import JsonValue

_PATH_SETTINGS = (
    "*_file", "*.kubeconfig", "*.client_certificate", "*.client_key", "approvals.key", "approvals.tasks.*.file",
    "audit.checkpoints", "audit.signing_key", "knowledge.folders", "knowledge.model_dir", "knowledge.sources.path",
    "knowledge.chroma.path", "logs.sources.*.paths", "policy.bundle", "serve.tls_*", "serve.client_ca",
    "serve.session_key", "team.instructions.*.file", "team.skills.*.folder", "terraform.mirror", "terraform.rules",
    "terraform.readable", "terraform.workspaces.*.path", "terraform.workspaces.*.root", "terraform.workspaces.*.plan",
    "terraform.workspaces.*.state", "terraform.workspaces.*.credential_files.*",
)  # fmt: skip
_PROGRAM_SETTINGS = (
    "terraform.binary",
    "terraform.workspaces.*.binary",
    "terraform.terragrunt",
    "mcp_servers.servers.*.command",
)
_SQLITE_PREFIX = "sqlite:///"


def anchor_relative_paths(value: JsonValue, folder: Path, setting: str) -> JsonValue:
    """Return the value of the dotted `setting`, with each relative path in it joined to `folder`."""
    if isinstance(value, dict):
        return {key: anchor_relative_paths(child, folder, f"{setting}.{key}") for key, child in value.items()}
    if isinstance(value, list):
        return [anchor_relative_paths(child, folder, setting) for child in value]
    if not isinstance(value, str):
        return value
    if setting == "audit.checkpoints" and value in ("database", "log"):
        return value
    if setting == "store.url" and value.startswith(_SQLITE_PREFIX):
        return _SQLITE_PREFIX + _anchor_path(value.removeprefix(_SQLITE_PREFIX), folder)
    patterns: tuple[str, ...] = _PATH_SETTINGS
    if value.startswith(("./", "../")):
        patterns += _PROGRAM_SETTINGS
    if any(fnmatchcase(setting, pattern) for pattern in patterns):
        return _anchor_path(value, folder)
    return value


def _anchor_path(path: str, folder: Path) -> str:
    if not path or path.startswith("~") or ":" in path:
        return path
    return str(folder / path)

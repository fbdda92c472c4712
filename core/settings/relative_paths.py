"""Anchors the relative paths of a settings file at its folder, so that they mean the same in every subfolder."""

from __future__ import annotations

from collections.abc import Callable
from fnmatch import fnmatchcase
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from pydantic import JsonValue

_PATH_SETTINGS = (
    "*_file", "*.kubeconfig", "*.client_certificate", "*.client_key", "approvals.key", "approvals.tasks.*.file",
    "audit.checkpoints", "audit.signing_key", "knowledge.folders", "knowledge.model_dir", "knowledge.sources.path",
    "knowledge.chroma.path", "logs.sources.*.paths", "policy.bundle", "policy.signers.*",
    "serve.tls_*", "serve.client_ca",
    "serve.session_key", "team.instructions.*.file", "team.skills.*.folder", "terraform.mirror", "terraform.rules",
    "terraform.readable", "terraform.workspaces.*.path", "terraform.workspaces.*.root", "terraform.workspaces.*.plan",
    "terraform.workspaces.*.state", "terraform.workspaces.*.credential_files.*",
    "terraform.workspaces.*.secret_variables.*",
)  # fmt: skip
_PROGRAM_SETTINGS = (
    "terraform.binary",
    "terraform.workspaces.*.binary",
    "terraform.terragrunt",
    "mcp_servers.servers.*.command",
)
_FREELY_NAMED_SETTINGS = ("approvals.tasks.*.request.declaration.*", "approvals.tasks.*.request.choices.*")
"""A team chooses these keys, so one that is called `file` names no path."""
_SQLITE_PREFIX = "sqlite:///"
PathMapper = Callable[[str, str], str]
"""A function of a dotted setting and its path that returns the path to use."""


def anchor_relative_paths(value: JsonValue, folder: Path, setting: str) -> JsonValue:
    """Return the value of the dotted `setting`, with each relative path in it joined to `folder`."""
    return map_setting_paths(value, setting, partial(_anchor_path, folder))


def map_setting_paths(value: JsonValue, setting: str, map_path: PathMapper) -> JsonValue:
    """Return the value of the dotted `setting`, with each path in it replaced."""
    if isinstance(value, dict):
        return {key: map_setting_paths(child, f"{setting}.{key}", map_path) for key, child in value.items()}
    if isinstance(value, list):
        return [map_setting_paths(child, setting, map_path) for child in value]
    if not isinstance(value, str) or "-----BEGIN" in value:
        return value
    if any(fnmatchcase(setting, pattern) for pattern in _FREELY_NAMED_SETTINGS):
        return value
    if setting == "audit.checkpoints" and value in ("database", "log"):
        return value
    if setting == "store.url" and value.startswith(_SQLITE_PREFIX):
        return _SQLITE_PREFIX + map_path(setting, value.removeprefix(_SQLITE_PREFIX))
    patterns: tuple[str, ...] = _PATH_SETTINGS
    if value.startswith(("./", "../", "/")):
        patterns += _PROGRAM_SETTINGS
    if any(fnmatchcase(setting, pattern) for pattern in patterns):
        return map_path(setting, value)
    return value


def _anchor_path(folder: Path, setting: str, path: str) -> str:
    if setting.startswith("policy.signers.") and not setting.endswith(".from_file"):
        return path  # released settings count these from the current folder
    if not path or path.startswith(("~", "/")) or ":" in path:
        return path
    return str(folder / path)

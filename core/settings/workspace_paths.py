"""Decides whether a path of an untrusted settings file stays inside its project, also through symbolic links."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from interlock.core.settings_files import VERSION_CONTROL_FOLDERS


def find_workspace_root(settings_file: Path, environment: Mapping[str, str]) -> Path | None:
    """Return the file's clone, or else its folder. A folder that holds the user's home is no workspace."""
    home = Path(environment.get("HOME") or Path.home()).resolve()
    own_folder = settings_file.parent.resolve()
    folders = [folder for folder in (own_folder, *own_folder.parents) if not home.is_relative_to(folder)]
    clones = [folder for folder in folders if (folder / ".git").exists()]
    return next(iter(clones or folders), None)


def is_inside_workspace(path: Path, root: Path | None) -> bool:
    """Return whether the path stays inside. If it has wildcards, so must what they match above its last name."""
    if root is None:
        return False
    try:
        return _stays_inside(path.expanduser(), root)
    except OSError, RuntimeError, ValueError:  # a loop of links, an unknown user or an impossible name
        return False


def _stays_inside(path: Path, root: Path) -> bool:
    folders = {Path.cwd()}
    for part in path.parts[:-1]:
        matches: set[Path] = set()
        if any(wildcard in part for wildcard in "*?["):
            if not all(_is_project_path(folder, root) for folder in folders):
                return False
            matches = {match.resolve() for folder in folders for match in folder.glob(part)}
        folders = matches | {(folder / part).resolve() for folder in folders}
    real_paths = [path.resolve(), *((folder / path.name).resolve() for folder in folders)]
    return all(_is_project_path(real_path, root) for real_path in real_paths)


def _is_project_path(real_path: Path, root: Path) -> bool:
    if not real_path.is_relative_to(root):
        return False
    # The configuration of a clone can hold the user's token.
    return not any(part.lower() in VERSION_CONTROL_FOLDERS for part in real_path.relative_to(root).parts)

"""Finds the inventories of a repository by the layouts that Ansible's manual recommends."""

from __future__ import annotations

import re
from collections.abc import Iterator
from posixpath import basename, dirname, join, splitext

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, FileTree, list_folder_files
from interlock.tools.rendering.ansible.formats import is_yaml_inventory
from interlock.tools.rendering.ansible.host_variables import CONFIG_FILE, AnsibleInventory
from interlock.tools.rendering.basis.environments import find_environment_word, split_environment
from interlock.tools.rendering.basis.layers import decode_file
from interlock.tools.rendering.basis.model import FailedTarget, Target

_VARIABLE_FOLDERS = ("group_vars", "host_vars")
_INVENTORY_NAMES = frozenset({"hosts", "inventory", "inventories"})
_PROJECT_MARK_PATTERN = re.compile(r"(?:^|/)(?:group_vars/|host_vars/|ansible\.cfg$)")
_INI_GROUP_PATTERN = re.compile(r"(?m)^\[[\w:.-]{1,200}\]")
_INI_HOST_PATTERN = re.compile(r"(?m)^\w[\w.:\[\]-]{0,253}(?<!:)[ \t]+\w+=")
_OWN_SYNTAX_PATTERN = re.compile(r"(?m)\bansible_|:vars\]|:children\]|^all:")
_SCOPE_NOTE = "values of this inventory file alone: roles, plays, facts and --extra-vars can add to them or override them"


def find_ansible_targets(files: Files) -> list[Target]:
    marked_folders = {path[: mark.start()] for path in files if (mark := _PROJECT_MARK_PATTERN.search(path))}
    tree = FileTree(files)
    candidates = (path for path in files if _is_named_like_inventory(path, marked_folders))
    return [target for path in candidates if (target := _build_target(tree, path, marked_folders))]


def _is_named_like_inventory(path: str, marked_folders: set[str]) -> bool:
    stem, suffix = splitext(path)
    names = set(stem.split("/"))
    if suffix not in ("", ".ini", ".yml", ".yaml") or names & {*_VARIABLE_FOLDERS, "roles"}:
        return False
    if names & _INVENTORY_NAMES:
        return True
    return dirname(path) in marked_folders and bool(find_environment_word(basename(stem)))


def _build_target(tree: FileTree, path: str, marked_folders: set[str]) -> Target | None:
    try:
        text = decode_file(tree, path)
    except BadInput:
        return None
    project_folders = [folder for folder in _iter_parent_folders(path) if folder in marked_folders]
    if not (project_folders or _OWN_SYNTAX_PATTERN.search(text)):
        return None
    environment = split_environment(splitext(path)[0])[0]
    if re.search(r"(?m)^plugin:|\A#!|\A\$ANSIBLE_VAULT", text):
        reason = "its hosts come from a plug-in, a script or a vault, and nothing is run"
        return FailedTarget(
            deployer="ansible", environment=environment, unit=path, folder=None, reason=reason
        )
    if not (is_yaml_inventory(text) or _INI_GROUP_PATTERN.search(text) or _INI_HOST_PATTERN.search(text)):
        return None
    # The playbooks are taken to be in the nearest marked folder above.
    variable_folders = tuple(dict.fromkeys([dirname(path), *project_folders]))[:2]
    paths = {path} | ({join(folder, CONFIG_FILE) for folder in project_folders} & tree.keys())
    for folder in variable_folders:
        paths.update(*(list_folder_files(tree, join(folder, name)) for name in _VARIABLE_FOLDERS))
    return AnsibleInventory(
        deployer="ansible",
        environment=environment,
        unit=path,
        folder=None,
        paths=frozenset(paths),
        notes=(_SCOPE_NOTE,),
        variable_folders=variable_folders,
    )


def _iter_parent_folders(path: str) -> Iterator[str]:
    while path:
        path = path.rpartition("/")[0]
        yield path

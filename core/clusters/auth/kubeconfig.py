"""Reads contexts from the kubeconfig in the same way as kubectl.

The rules come from client-go (`tools/clientcmd/loader.go`, `client_config.go`). Every file in $KUBECONFIG is
read. The first file that defines a cluster, user, context or current context wins. Empty and missing files
are skipped. A relative path is resolved against the file that contains it.

The merger of the `kubernetes` package is not used, because it takes the last current context, rejects an
empty file, and looks for a user's files next to the cluster's.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import yaml
from pydantic import JsonValue

from interlock.core.errors import BadInput, UnknownName
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.text_file import read_text_file

_SECTION_ENTRY_KEYS = {"clusters": "cluster", "users": "user", "contexts": "context"}
_PATH_KEYS = ("certificate-authority", "client-certificate", "client-key", "tokenFile")


@dataclass(frozen=True)
class KubeContext:
    """A kubeconfig context with its cluster and user.

    Parts that the kubeconfig lacks are empty. `file` names the kubeconfig in messages.
    """

    name: str
    cluster: JsonView
    user: JsonView
    namespace: str
    file: str

    def list_possible_files(self) -> list[Path]:
        """Return the certificate and token files, and each word of the credential plugin's command as a path."""
        names = [entry.get_text(key) for entry in (self.cluster, self.user) for key in _PATH_KEYS]
        names.append(self.user.get_text("exec", "command"))
        for argument in self.user.get_string_list("exec", "args"):
            names += [argument, *argument.replace("=", " ").split()]
        return [Path(name) for name in dict.fromkeys(names) if name]


@dataclass(frozen=True)
class Kubeconfig:
    """The kubeconfig files to read, in order.

    If `required` is True, the file was specified explicitly and must exist.
    """

    files: tuple[Path, ...]
    required: bool

    def has_any_file(self) -> bool:
        """Return whether any of the files exists. /dev/null does not count, because people use it to mean "no
        kubeconfig".
        """
        return any(file.exists() and not file.is_char_device() for file in self.files)

    def load_context(self, name: str = "") -> KubeContext:
        """Load the context `name`, or the current context by default.

        The result is empty if the kubeconfig has no current context.

        Raises BadInput if a file cannot be read or defines a name twice. Raises UnknownName if there is no
        such context.
        """
        merged = self._load_and_merge_files()
        context_name = name or merged.current_context
        if context_name and context_name not in merged.sections["contexts"]:
            raise UnknownName(f"context in {self}:", context_name, merged.sections["contexts"])
        context = merged.sections["contexts"].get(context_name, JsonView({}))
        return KubeContext(
            context_name,
            merged.sections["clusters"].get(context.get_text("cluster"), JsonView({})),
            merged.sections["users"].get(context.get_text("user"), JsonView({})),
            context.get_text("namespace"),
            str(self),
        )

    def list_context_names(self) -> list[str]:
        """Return the names of all contexts, with the current context first.

        Raises BadInput if a file cannot be read or defines a name twice.
        """
        merged = self._load_and_merge_files()
        return sorted(merged.sections["contexts"], key=lambda name: (name != merged.current_context, name))

    def _load_and_merge_files(self) -> _MergedConfig:
        merged = _MergedConfig("", {section: {} for section in _SECTION_ENTRY_KEYS})
        for file in self.files:
            document = _load_kubeconfig_file(file, required=self.required)
            merged.current_context = merged.current_context or document.get_text("current-context")
            for section in _SECTION_ENTRY_KEYS:
                merged.sections[section] = (
                    _index_section_by_name(document, section, file) | merged.sections[section]
                )
        return merged

    def __str__(self) -> str:
        return os.pathsep.join(map(str, self.files))


@dataclass
class _MergedConfig:
    current_context: str
    sections: dict[str, dict[str, JsonView]]


def locate_kubeconfig(explicit_path: str, environment: Mapping[str, str]) -> Kubeconfig:
    """Return the kubeconfig to read: `explicit_path`, else the files in $KUBECONFIG, else ~/.kube/config."""
    if explicit_path:
        return Kubeconfig((Path(explicit_path).expanduser(),), required=True)
    paths = [path for path in environment.get("KUBECONFIG", "").split(os.pathsep) if path]
    if environment.get("KUBECONFIG"):
        return Kubeconfig(tuple(map(Path, dict.fromkeys(paths))), required=False)
    home = Path(environment.get("HOME") or Path.home())
    return Kubeconfig((home / ".kube" / "config",), required=False)


def _load_kubeconfig_file(file: Path, *, required: bool) -> JsonView:
    from interlock.core.formats.plain_yaml import PlainLoader

    if not required and not file.exists():
        return JsonView({})
    text = read_text_file(file, "the kubeconfig", may_be_empty=True)
    try:
        document = yaml.load(text, PlainLoader)  # noqa: S506  derived from the safe loader
    except yaml.YAMLError:
        raise BadInput(f"the kubeconfig {file} is not valid YAML") from None
    if document is not None and not isinstance(document, dict):
        raise BadInput(f"the kubeconfig {file} is not a mapping")
    return JsonView(document or {})


def _index_section_by_name(document: JsonView, section: str, file: Path) -> dict[str, JsonView]:
    entries: dict[str, JsonView] = {}
    for entry in document.get_children(section):
        name = entry.get_text("name")
        if name in entries:
            raise BadInput(f"the kubeconfig {file} has two {section} of the name {name!r}", hint="rename one")
        entries[name] = _resolve_relative_paths(
            entry.get_child(_SECTION_ENTRY_KEYS[section]), file.absolute().parent
        )
    return entries


def _resolve_relative_paths(entry: JsonView, folder: Path) -> JsonView:
    resolved: dict[str, JsonValue] = dict(entry.raw)
    for key in _PATH_KEYS:
        if path := entry.get_text(key):
            resolved[key] = _make_path_absolute(folder, path)
    if "/" in (command := entry.get_text("exec", "command")):
        resolved["exec"] = {**entry.get_child("exec").raw, "command": _make_path_absolute(folder, command)}
    return JsonView(resolved)


def _make_path_absolute(folder: Path, path: str) -> str:
    return path if Path(path).is_absolute() else os.path.normpath(folder / path)

"""Selects the harmless settings of a file that the user has not trusted.

Threat: the file starts a program, reads outside the workspace, sends data elsewhere or lifts the user's own rules.
Mechanism: only listed settings apply. A cluster or a source applies whole or not at all.
Guarantee: a setting that nobody has listed is withheld, and no `from_file` or `from_env` is resolved.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from glob import glob
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.formats.mappings import merge_mappings
from interlock.core.settings.load import get_nested_setting
from interlock.core.settings.withheld import SettingKey
from interlock.core.settings.workspace_paths import is_inside_workspace
from interlock.core.source_declarations import SOURCES

if TYPE_CHECKING:
    from pydantic import JsonValue

HARMLESS_KEYS = {
    "agent": (
        "repair", "retries", "max_model_calls", "max_tool_calls", "max_tokens", "max_cost_usd", "max_seconds",
        "call_seconds", "context_seconds", "source_seconds", "questions_waiting", "context_tokens",
    ),
    "clusters": ("default", "cache", "timeout_seconds", "fleet_seconds"),
    "knowledge": ("use_shipped_runbooks",),
    "mcp": ("toolsets", "workspace", "max_result_bytes", "calls_per_minute", "calls_at_once", "call_seconds"),
    "policy": ("access",),
    "team": ("log_checks",),
    "terraform": ("valid_minutes",),
}  # fmt: skip
HARMLESS_ENTRY_KEYS: dict[SettingKey, tuple[str, ...]] = {
    ("clusters", "named"): (
        "context", "kubeconfig", "namespaces", "aliases", "labels", "gitops_hub", "gitops_destination",
    ),
    ("knowledge", "folders"): (),
    ("knowledge", "sources"): ("path", "folder", "kind", "include", "exclude", "readers", "everyone"),
    ("logs", "sources"): ("kind", "paths", "labels", "names", "readers", "seconds"),
    ("team", "instructions"): ("text", "file", "cluster", "channels", "namespaces", "readers"),
    ("team", "skills"): ("folder", "cluster", "channels", "namespaces", "readers"),
    ("terraform", "workspaces"): ("plan",),
}  # fmt: skip
_HARMLESS_VALUES: dict[SettingKey, tuple[JsonValue, ...]] = {
    ("approvals", "enabled"): (False,),
    ("knowledge", "embedder"): ({"provider": "none"}, {"provider": "local"}),
    ("knowledge", "vectors"): ("auto", "exact"),
    ("redaction", "unredacted_search"): ({}, None, "nobody"),
    ("redaction", "word_search"): ("nobody",),
}
HARMLESS_SECTIONS = frozenset(HARMLESS_KEYS).union(key[0] for key in HARMLESS_ENTRY_KEYS)
_PROJECT_CHOICES = {
    "clusters": ("named", "default"),
    "knowledge": ("folders", "sources"),
    "logs": ("sources",),
    "mcp": ("toolsets",),
    "terraform": ("workspaces",),
}
"""What a project reads. If its file sets one key of a group, the user's file does not add to that group."""
_CLUSTER_SOURCE_SECTIONS = frozenset(source.section for source in SOURCES if source.describes_clusters)
"""The user's sources of these kinds describe the user's clusters, so they do not answer for a project's."""
_EMPTY_VALUES: tuple[JsonValue, ...] = (None, "", [], {})


@dataclass
class HarmlessSelection:
    """Sorts one file. `overrides` are the user's variables and flags, and `user_sections` the user's own file."""

    workspace: Path | None
    user_sections: dict[str, JsonValue]
    overrides: dict[str, JsonValue]
    environment: Mapping[str, str]
    withheld_keys: list[SettingKey] = field(default_factory=list)
    applied_paths: list[tuple[SettingKey, Path]] = field(default_factory=list)

    def merge_sections(self, project_sections: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
        """Return the user's sections together with the harmless part of the project's."""
        project_clusters = get_nested_setting(project_sections.get("clusters"), ["named"])
        if project_clusters and project_clusters != get_nested_setting(
            self.user_sections, ["clusters", "named"]
        ):
            self.user_sections = {
                name: section
                for name, section in self.user_sections.items()
                if name not in _CLUSTER_SOURCE_SECTIONS
            }
        sections = dict(self.user_sections)
        for name, section in project_sections.items():
            if isinstance(section, dict) and not _is_reference(section):
                harmless_section = self._select_section(name, section)
                sections[name] = merge_mappings(harmless_section, self._select_user_keys(name, section))
            elif section:
                self.withheld_keys.append((name,))
        return sections

    def iter_dropped_exclusions(
        self, project_sections: JsonValue, merged_sections: JsonValue
    ) -> Iterator[tuple[Path, tuple[str, ...]]]:
        """Yield the folder and the exclusions of each local source that the merge left out."""
        merged_entries = _list_source_entries(merged_sections)
        for entry in (*_list_source_entries(self.user_sections), *_list_source_entries(project_sections)):
            patterns = entry.get("exclude")
            if "path" in entry and isinstance(patterns, list) and entry not in merged_entries:
                yield _list_entry_paths(entry)[-1].expanduser(), tuple(map(str, patterns))

    def _select_user_keys(self, name: str, project_section: dict[str, JsonValue]) -> dict[str, JsonValue]:
        user_section = self.user_sections.get(name)
        if not isinstance(user_section, dict):
            return {}
        choices = _PROJECT_CHOICES.get(name, ())
        if name == "clusters" and not project_section.get("named"):
            choices = ("default",)
        if not any(map(project_section.get, choices)):
            return user_section
        return {key: value for key, value in user_section.items() if key not in choices}

    def _select_section(self, name: str, section: dict[str, JsonValue]) -> dict[str, JsonValue]:
        harmless_section: dict[str, JsonValue] = {}
        for setting, value in section.items():
            key = (name, str(setting))
            if key in HARMLESS_ENTRY_KEYS and isinstance(value, dict | list) and not _is_reference(value):
                harmless_section[setting] = self._select_entries(key, value)
            elif self._is_harmless_setting(key, value):
                harmless_section[setting] = value
            elif value not in (*_EMPTY_VALUES, get_nested_setting(self.user_sections, key)):
                self._withhold_setting(key)
        return harmless_section

    def _is_harmless_setting(self, key: SettingKey, value: JsonValue) -> bool:
        section, setting = key
        if _has_indirect_value(value) or (section == "policy" and self._has_user_rules()):
            return False
        if key == ("redaction", "word_search") and value == "people":
            # `init` writes this, and it shows nothing hidden. The user's own section still decides.
            return "redaction" not in self.user_sections and "redaction" not in self.overrides
        return setting in HARMLESS_KEYS.get(section, ()) or value in _HARMLESS_VALUES.get(key, ())

    def _select_entries(self, key: SettingKey, entries: dict[str, JsonValue] | list[JsonValue]) -> JsonValue:
        if isinstance(entries, list):
            return [
                entry for index, entry in enumerate(entries) if self._admit_entry((*key, str(index)), entry)
            ]
        harmless_entries: dict[str, JsonValue] = {}
        for name, entry in entries.items():
            if self._admit_entry((*key, str(name)), entry):
                harmless_entries[name] = entry
            elif key == ("clusters", "named"):
                # The name stays, so that no other cluster becomes the default. This entry connects to nothing.
                harmless_entries[name] = _build_cluster_placeholder(entry)
        return harmless_entries

    def _admit_entry(self, key: SettingKey, entry: JsonValue) -> bool:
        if entry == get_nested_setting(self.user_sections, key):
            return True
        paths = _list_entry_paths(entry)
        is_harmless = self._is_harmless_entry(key, entry) and all(
            is_inside_workspace(path, self.workspace) for path in paths
        )
        # A knowledge source inherits the user's exclusions. Any other reader would get around them.
        if is_harmless and (key[0] == "knowledge" or not any(map(self._is_excluded_by_user, paths))):
            self.applied_paths += [(key, path) for path in paths]
            return True
        self._withhold_setting(key)
        return False

    def _is_excluded_by_user(self, path: Path) -> bool:
        """Return whether the path, which may have wildcards, reaches a file that the user's own sources exclude."""
        for folder, patterns in self.iter_dropped_exclusions({}, {}):
            from interlock.core.text.path_patterns import is_path_excluded

            root = folder.resolve()
            pattern = str(path.expanduser())
            names = [pattern, *glob(pattern, recursive=True), *glob(f"{pattern}/**", recursive=True)]  # noqa: PTH207
            files = [Path(name).resolve() for name in names]
            inner_paths = (file.relative_to(root) for file in files if file.is_relative_to(root))
            if any(is_path_excluded(str(inner_path), patterns) for inner_path in inner_paths):
                return True
        return False

    def _is_harmless_entry(self, key: SettingKey, entry: JsonValue) -> bool:
        if not isinstance(entry, dict):
            return isinstance(entry, str)
        if _has_indirect_value(entry) or not entry.keys() <= set(HARMLESS_ENTRY_KEYS[key[:2]]):
            return False
        if key[0] == "clusters":
            # The user's rules go by the names of clusters, so a new name for a context would evade them.
            return not self._has_user_rules() and self._is_user_kubeconfig(entry.get("kubeconfig"))
        return key[0] != "logs" or entry.get("kind") == "files"

    def _is_user_kubeconfig(self, path: JsonValue) -> bool:
        home_paths = ["~/.kube/config", f"{self.environment.get('HOME', '~')}/.kube/config"]
        return not path or path in (*home_paths, *self.environment.get("KUBECONFIG", "").split(os.pathsep))

    def _has_user_rules(self) -> bool:
        own_sections = merge_mappings(self.user_sections, self.overrides)
        return bool(own_sections.get("policy") or own_sections.get("approvals"))

    def _withhold_setting(self, key: SettingKey) -> None:
        """Record the key, unless a variable or a flag replaces its value anyway."""
        override = get_nested_setting(self.overrides, key[:2])
        if override is None or isinstance(override, dict):
            self.withheld_keys.append(key)


def _list_source_entries(sections: JsonValue) -> list[dict[str, JsonValue]]:
    entries = get_nested_setting(sections, ["knowledge", "sources"])
    return [entry for entry in entries if isinstance(entry, dict)] if isinstance(entries, list) else []


def _build_cluster_placeholder(entry: JsonValue) -> JsonValue:
    placeholder: dict[str, JsonValue] = {"url": "needs `interlock config trust`"}
    for key in ("aliases", "labels"):
        selectors = get_nested_setting(entry, [key])
        if selectors and not _has_indirect_value(selectors):
            placeholder[key] = selectors
    return placeholder


def _list_entry_paths(entry: JsonValue) -> list[Path]:
    if not isinstance(entry, dict):
        return [Path(str(entry))]
    paths = [Path(str(entry[key])) for key in ("file", "plan") if entry.get(key)]
    if "path" in entry:
        paths.append(Path(str(entry["path"]), str(entry.get("folder", ""))))
    elif "folder" in entry:
        paths.append(Path(str(entry["folder"]), "*", "SKILL.md"))  # the reader of skills follows links
    if isinstance(patterns := entry.get("paths"), list):
        paths += [Path(str(pattern)) for pattern in patterns]
    return paths


def _is_reference(value: JsonValue) -> bool:
    return isinstance(value, dict) and ("from_file" in value or "from_env" in value)


def _has_indirect_value(value: JsonValue) -> bool:
    """Return whether the value holds a reference, or a YAML type such as `!!binary` that could hide a path."""
    if isinstance(value, dict):
        return _is_reference(value) or any(map(_has_indirect_value, value.values()))
    if isinstance(value, list):
        return any(map(_has_indirect_value, value))
    return not isinstance(value, str | int | float | None)

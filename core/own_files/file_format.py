"""Describes one kind of file, and merges the values of a key that such a file repeats.

The last value of a key applies, together with the restrictions of the earlier ones. Whatever else an earlier value
holds is dropped, because it may permit something.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from typing import TYPE_CHECKING

from interlock.core.own_files.restrictions import Combine, KeyPath, format_key_path

if TYPE_CHECKING:
    from pydantic import BaseModel

_IDENTITY_KEYS = ("name", "path", "git", "reader", "folder", "file", "repository", "branch")
"""Entries of two lists describe the same source if they agree in these keys."""


@dataclass(frozen=True)
class FileFormat:
    """One kind of file. Places in it are patterns for dotted paths, such as `changes.rules.*.quorum`.

    `load_model` takes the top-level keys of a document and returns its model. Without it, no value is ambiguous.
    `required_values` and `refused_values` are compared with outside facts to admit a change. An ambiguous one keeps
    YAML's meaning, so that it admits nothing new. A refused one counts as text too.
    """

    load_model: Callable[[Collection[object]], type[BaseModel]] | None = None
    restrictions: Mapping[str, Combine] = field(default_factory=dict)
    required_values: tuple[str, ...] = ()
    refused_values: tuple[str, ...] = ()
    is_all_text: bool = False


def matches_path(path: KeyPath, *patterns: str) -> bool:
    dotted_path = format_key_path(path)
    return any(fnmatchcase(dotted_path, pattern) for pattern in patterns)


@dataclass(frozen=True)
class RestrictionMerger:
    """Merges the values of repeated keys in one document."""

    model: type[BaseModel]
    restrictions: Mapping[str, Combine]

    def find_combination(self, path: KeyPath) -> Combine | None:
        """Return the function that combines two values at the path, or None if no restriction is there."""
        from interlock.core.own_files.model_paths import find_field

        for pattern, combine in self.restrictions.items():
            # A source that happens to be called `readers` is no restriction.
            if matches_path(path, pattern) and (pattern.endswith("*") or find_field(self.model, path)):
                return combine
        return None

    def merge_values(self, path: KeyPath, earlier: object, later: object) -> object:
        """Return the later value with the restrictions of the earlier one."""
        if combine := self.find_combination(path):
            try:
                return combine(earlier, later)
            except (TypeError, ValueError):
                return later
        if isinstance(earlier, dict) and isinstance(later, dict):
            return self._merge_mappings(path, earlier, later)
        if isinstance(earlier, dict) and later is None and len(path) == 1:  # an empty section
            return self._merge_mappings(path, earlier, {}) or None
        if isinstance(earlier, list) and isinstance(later, list):
            return [self._merge_entry((*path, index), earlier, entry) for index, entry in enumerate(later)]
        return later

    def _merge_mappings(
        self, path: KeyPath, earlier: Mapping[object, object], later: Mapping[object, object]
    ) -> dict[object, object]:
        from interlock.core.own_files.model_paths import get_default

        mapping = dict(later)
        for key, earlier_value in earlier.items():
            key_path = (*path, key)
            later_value = later[key] if key in later else get_default(self.model, key_path)
            value = self.merge_values(key_path, earlier_value, later_value)
            if value != later_value:
                mapping[key] = value
        return mapping

    def _merge_entry(self, path: KeyPath, earlier_entries: list[object], entry: object) -> object:
        identity = _list_identity_values(entry)
        for earlier_entry in earlier_entries:
            if any(identity) and _list_identity_values(earlier_entry) == identity:
                entry = self.merge_values(path, earlier_entry, entry)
        return entry


def _list_identity_values(entry: object) -> list[object]:
    return [entry.get(key) for key in _IDENTITY_KEYS] if isinstance(entry, dict) else []

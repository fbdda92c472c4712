"""Tells an entry that leaves or joins a list from the entries whose positions it only shifts."""

from __future__ import annotations

import re
from collections.abc import Mapping
from difflib import SequenceMatcher

from pydantic import JsonValue

Values = dict[tuple[str, str], JsonValue]
"""The value of each subject and key."""
_Entries = dict[int, dict[str, JsonValue]]
_POSITION_PATTERN = re.compile(r"\[(\d{1,6})\]")
_REMOVED_SUFFIX = " (removed entry)"
_ADDED_SUFFIX = " (new entry)"
_MAX_DEPTH = 4
_MAX_ENTRIES = 500


def drop_shifted_entries(old_values: Values, new_values: Values) -> None:
    """Remove the entries that only move within a list whose length changes, and mark the keys of the others."""
    for depth in range(_MAX_DEPTH):
        old_lists = _collect_lists(old_values, depth)
        new_lists = _collect_lists(new_values, depth)
        for place in old_lists.keys() & new_lists.keys():
            old_entries = old_lists[place]
            new_entries = new_lists[place]
            if len(old_entries) == len(new_entries) or max(len(old_entries), len(new_entries)) > _MAX_ENTRIES:
                continue
            pairs = _pair_equal_entries(old_entries, new_entries)
            first_shift = min((min(old, new) for old, new in pairs.items() if old != new), default=None)
            if first_shift is None:
                continue
            _rewrite_entries(old_values, place, old_entries, first_shift, set(pairs), _REMOVED_SUFFIX)
            _rewrite_entries(new_values, place, new_entries, first_shift, set(pairs.values()), _ADDED_SUFFIX)


def remove_entry_mark(key: str) -> str:
    return key.removesuffix(_REMOVED_SUFFIX).removesuffix(_ADDED_SUFFIX)


def _collect_lists(
    values: Mapping[tuple[str, str], JsonValue], depth: int
) -> dict[tuple[str, str], _Entries]:
    """Return the entries of each list that lies within `depth` other lists, by the subject and key of the list."""
    lists: dict[tuple[str, str], _Entries] = {}
    for (subject, key), value in values.items():
        positions = list(_POSITION_PATTERN.finditer(key)) if "[" in key else []
        if len(positions) > depth and remove_entry_mark(key) == key:
            position = positions[depth]
            entries = lists.setdefault((subject, key[: position.start()]), {})
            entries.setdefault(int(position[1]), {})[key[position.start() :]] = value
    return lists


def _pair_equal_entries(old_entries: _Entries, new_entries: _Entries) -> dict[int, int]:
    """Return the new position of each unchanged entry. The pairs keep their order, so a real move stays visible."""
    old_positions = sorted(old_entries)
    new_positions = sorted(new_entries)
    matcher = SequenceMatcher(
        a=[_describe_entry(old_entries[position]) for position in old_positions],
        b=[_describe_entry(new_entries[position]) for position in new_positions],
        autojunk=False,
    )
    return {
        old_positions[block.a + offset]: new_positions[block.b + offset]
        for block in matcher.get_matching_blocks()
        for offset in range(block.size)
    }


def _describe_entry(entry: Mapping[str, JsonValue]) -> str:
    return repr(sorted((key.partition("]")[2], repr(value)) for key, value in entry.items()))


def _rewrite_entries(
    values: Values,
    place: tuple[str, str],
    entries: _Entries,
    first_shift: int,
    paired_positions: set[int],
    suffix: str,
) -> None:
    subject, prefix = place
    for position, entry in entries.items():
        if position < first_shift:
            continue
        for key, value in entry.items():
            del values[subject, prefix + key]
            if position not in paired_positions:
                values[subject, prefix + key + suffix] = value

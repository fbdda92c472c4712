"""Records when the aliases in a model registry move to another version.

Moving an alias changes no timestamp in the registry and records no author, so Interlock polls for the moves.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime

from interlock.core.errors import StoreFailed
from interlock.core.formats.mappings import group_items
from interlock.core.store import Store, key_value
from interlock.core.strict_model import StrictModel
from interlock.tools.sources.platforms.platform import Platform
from interlock.tools.sources.platforms.shapes import AliasSeen, Version

_MAX_MOVES_PER_ALIAS = 5


class _AliasSnapshot(StrictModel):
    at: datetime
    aliases: tuple[AliasSeen, ...]
    whole: bool = True


def load_alias_history(store: Store, source: str) -> Sequence[AliasSeen]:
    """Return the recorded alias moves of a source, newest first. Return nothing if the store fails."""
    try:
        snapshot = _load_alias_snapshot(store, source)
    except StoreFailed:
        return ()
    return snapshot.aliases if snapshot else ()


def poll_model_aliases(store: Store, platform: Platform, now: datetime) -> None:
    """Read the current aliases of a model registry, and store the moves since the previous poll."""
    now, previous_snapshot = now.replace(microsecond=0), _load_alias_snapshot(store, platform.name)
    version_listing = platform.list_model_versions("")
    is_complete = not version_listing.limits
    aliases = _update_alias_history(platform.name, version_listing.items, previous_snapshot, now)
    key_value.write_stored_value(
        store,
        _build_alias_store_key(platform.name),
        _AliasSnapshot(at=now, aliases=aliases, whole=is_complete).model_dump(mode="json"),
    )


def _update_alias_history(
    source: str, versions: Iterable[Version], previous_snapshot: _AliasSnapshot | None, now: datetime
) -> tuple[AliasSeen, ...]:
    history = group_items(
        previous_snapshot.aliases if previous_snapshot else (),
        lambda observation: (observation.name, observation.alias),
    )
    observations: list[AliasSeen] = []
    for version in versions:
        for alias in version.aliases:
            previous_observations = history.get((version.name, alias), [])
            previous_version = previous_observations[0].version if previous_observations else ""
            # An alias that was missing from a truncated list may have existed all along.
            earliest = (
                previous_snapshot.at
                if previous_snapshot and (previous_version or previous_snapshot.whole)
                else None
            )
            new_observation = AliasSeen(
                source=source, name=version.name, alias=alias, version=version.version, since=now, before=previous_version, earliest=earliest
            )  # fmt: skip
            observations += (
                previous_observations
                if previous_version == version.version
                else [new_observation, *previous_observations][:_MAX_MOVES_PER_ALIAS]
            )
    return tuple(sorted(observations, key=lambda observation: observation.since, reverse=True))


def _load_alias_snapshot(store: Store, source: str) -> _AliasSnapshot | None:
    stored_snapshot = key_value.read_stored_value(store, _build_alias_store_key(source))
    return _AliasSnapshot.model_validate(stored_snapshot) if stored_snapshot else None


def _build_alias_store_key(source: str) -> str:
    return f"aliases:{source}"

"""Fetches and caches group memberships from a SCIM 2.0 service (RFC 7643, 7644).

Threat: someone decides on a change through a group that only their token claims, or that they have left.

Mechanism: we fetch the memberships with our own credential. Once the cache is older than allowed, nobody is
in any group.

Guarantee: the lookup fails closed and reports the reason.
"""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator, Mapping
from datetime import timedelta
from urllib.parse import quote

from pydantic import JsonValue

from interlock.core.clock import Clock
from interlock.core.errors import Unreachable
from interlock.core.identity.keys import UrlFetcher
from interlock.core.identity.settings import DirectorySettings

PAGE_SIZE = 200
MAX_PAGES = 500


class ScimDirectory:
    """Group memberships as reported by a SCIM service."""

    def __init__(self, settings: DirectorySettings, fetch: UrlFetcher, clock: Clock) -> None:
        self._settings = settings
        self._fetch = fetch
        self._clock = clock
        self._lock = threading.Lock()
        self._groups: Mapping[str, frozenset[str]] | None = None
        self._fetched_at = clock.now()

    def get_groups(self, principal: str) -> frozenset[str]:
        """Return the groups of a canonical id. The set is empty for an unknown or inactive user.

        Raises Unreachable if no sufficiently recent data is available.
        """
        with self._lock:
            ttl_seconds = min(self._settings.refresh_seconds, self._settings.stale_after_seconds)
            if self._groups is None or self._get_cache_age() > timedelta(seconds=ttl_seconds):
                self._refresh_group_cache()
            if self._groups is None:
                raise Unreachable("the directory does not answer: nobody's groups are known")
            return self._groups.get(principal, frozenset())

    def _get_cache_age(self) -> timedelta:
        return self._clock.now() - self._fetched_at

    def _refresh_group_cache(self) -> None:
        try:
            self._groups = self._fetch_group_memberships()
        except Unreachable:
            if self._groups is None or self._get_cache_age() > timedelta(
                seconds=self._settings.stale_after_seconds
            ):
                self._groups = None
            return
        self._fetched_at = self._clock.now()

    def _fetch_group_memberships(self) -> Mapping[str, frozenset[str]]:
        canonical_ids: dict[str, str] = {}
        for user in self._iter_scim_resources("Users"):
            name = user.get(self._settings.user_field)
            if isinstance(name, str) and user.get("active", True) is True:
                canonical_ids[str(user.get("id"))] = f"{self._settings.prefix}{name}"
        groups: dict[str, set[str]] = {}
        for group in self._iter_scim_resources("Groups"):
            members = group.get("members")
            for member in members if isinstance(members, list) else []:
                person = canonical_ids.get(str(member.get("value"))) if isinstance(member, dict) else None
                if person:
                    groups.setdefault(person, set()).add(str(group.get("displayName")))
        return {person: frozenset(group_names) for person, group_names in groups.items()}

    def _iter_scim_resources(self, kind: str) -> Iterator[Mapping[str, JsonValue]]:
        start_index = 1
        for _ in range(MAX_PAGES):
            url = f"{self._settings.scim_url.rstrip('/')}/{quote(kind)}?startIndex={start_index}&count={PAGE_SIZE}"
            try:
                page = json.loads(self._fetch.get(url))
                resources, total = page.get("Resources", []), int(page["totalResults"])
            except ValueError, KeyError, TypeError, AttributeError, RecursionError:
                raise Unreachable("the directory's answer is not SCIM") from None
            yield from (resource for resource in resources if isinstance(resource, dict))
            start_index += len(resources)
            if not resources or start_index > total:
                return
        raise Unreachable(f"the directory has more than {PAGE_SIZE * MAX_PAGES} {kind}")

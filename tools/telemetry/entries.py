"""Gives a user access to the configured trace stores, databases or queues that they may read.

Threat: a digest shows statements and clients to someone who may not see that system.

Mechanism: a set of entries is empty until `seen_by` has checked `readers` and the policy. Selecting an entry
reports the read, so the same check decides who else may see the answer.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable
from copy import copy
from dataclasses import dataclass
from typing import ClassVar, Generic, Self, TypeVar

from interlock.core.errors import NotServed, PolicyDenied, UnknownName
from interlock.core.evidence.provenance import SourceRead, report_source_reads
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, Policy, authorize

MAX_ENTRIES_PER_CALL = 16


@dataclass(frozen=True)
class LoginCheck:
    """The result of the health check of one entry. `grant` is the minimal grant for its login."""

    summary: str
    warnings: tuple[str, ...] = ()
    grant: str = ""


@dataclass(frozen=True, kw_only=True)
class Entry(ABC):
    """One configured or recorded source."""

    name: str
    cluster: str = ""
    readers: tuple[str, ...] = ()

    @abstractmethod
    def check_login(self) -> LoginCheck:
        """Connect and check what the login may do. Raises an InterlockError if the source cannot be read."""


EntryT = TypeVar("EntryT", bound=Entry)


class EntrySet(Generic[EntryT]):
    """The tool backend for one section of the settings."""

    section: ClassVar[str]
    noun: ClassVar[str]
    prefix: ClassVar[str]
    """Policies refer to an entry as this prefix and its name."""
    tool: ClassVar[str]

    def __init__(self, entries: Iterable[EntryT]) -> None:
        self.configured = {entry.name: entry for entry in entries}
        self.readable: dict[str, EntryT] = {}

    def seen_by(self, policy: Policy, principal: Principal) -> Self:
        """Return a view with the entries that the principal may read."""
        view = copy(self)
        view.readable = {
            name: entry
            for name, entry in self.configured.items()
            if self._can_read_entry(policy, principal, entry)
        }
        return view

    def list_cluster_entries(self, cluster: str) -> list[EntryT]:
        """Return the readable entries that belong to this cluster or to none."""
        return [entry for entry in self.readable.values() if entry.cluster in ("", cluster)]

    def select_entries(self, names: str, cluster: str) -> list[EntryT]:
        """Return the entries with these comma-separated names, or else those of the cluster.

        Raises UnknownName for a name that does not exist, PolicyDenied for an entry that the user may not
        read, and NotServed if nothing is selected.
        """
        requested_names = dict.fromkeys(filter(None, map(str.strip, names.split(","))))
        for name in requested_names:
            if name not in self.configured:
                hint = f"you may read {', '.join(self.readable) or 'none'}"
                raise UnknownName(self.noun, name, self.readable, fallback_hint=hint)
            if name not in self.readable:
                raise PolicyDenied(f"you may not read the {self.noun} {name}", rule=f"{self.section}-readers")
        entries = [self.readable[name] for name in requested_names] or self.list_cluster_entries(cluster)
        if not entries:
            raise NotServed(f"no {self.noun} that you may read is configured for this cluster")
        return entries

    def report_reads(self, entries: Iterable[EntryT]) -> None:
        """Report to the running tool call that it reads these entries."""
        report_source_reads(SourceRead(self.prefix + entry.name) for entry in entries)

    def _can_read_entry(self, policy: Policy, principal: Principal, entry: Entry) -> bool:
        if entry.readers and set(entry.readers).isdisjoint(principal.groups):
            return False
        label = self.prefix + entry.name
        requests = [AuthzRequest(self.tool, label, kind="Source", source=label)]
        if entry.cluster:
            requests.append(AuthzRequest(self.tool, entry.cluster))
        return all(authorize(policy, principal, request).allowed for request in requests)

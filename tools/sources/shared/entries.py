"""Holds trace stores, databases, queues or cloud accounts, and applies namespace rules to what they return."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable
from dataclasses import dataclass
from datetime import datetime
from typing import ClassVar, TypeVar

from interlock.core.authorization import EVERY_NAMESPACE, NO_NAMESPACE
from interlock.core.errors import NotServed
from interlock.core.evidence.provenance import CallRecord, SourceRead, report_source_reads
from interlock.core.policy import AuthzRequest
from interlock.tools.named_sources import NamedSources

MAX_ENTRIES_PER_CALL = 16
_NAMESPACES_REPORTED = "by namespace"
"""Marks the reads of a call that reported all namespaces of its result."""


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

    @abstractmethod
    def read_sample(self, now: datetime) -> None:
        """Make the reads of the source's tool for a health check, and discard the data."""


EntryT = TypeVar("EntryT", bound=Entry)


class EntrySet(NamedSources[EntryT]):
    """The tool backend for one section of the settings. `clusters` are the names of all configured clusters."""

    section: ClassVar[str]
    unfiltered_data: ClassVar[str] = ""
    """What namespace rules cannot filter, for the doctor. It is '' if they do not apply to the section."""

    def __init__(self, entries: Iterable[EntryT], clusters: Collection[str] = ()) -> None:
        super().__init__({entry.name: entry for entry in entries})
        self._clusters = clusters

    def get_readers(self, name: str) -> Collection[str]:
        return self.configured[name].readers

    def get_cluster(self, name: str) -> str:
        return self.configured[name].cluster

    def can_read_namespace(self, name: str, namespace: str) -> bool:
        """Also obey the namespace rules of the entry's cluster, or of all clusters if it names none."""
        if namespace == NO_NAMESPACE:
            return self.can_read_without_namespace(name)
        if not (namespace and self.has_namespace_rules):
            return super().can_read_namespace(name, "")
        own_cluster = self.get_cluster(name)
        clusters = [own_cluster] if own_cluster else self._clusters
        return super().can_read_namespace(name, namespace) and all(
            self._is_allowed(AuthzRequest(tool, cluster, namespace=namespace))
            for cluster in clusters
            for tool in (self.tool, "kubernetes_get")
            if self._is_allowed(AuthzRequest(tool, cluster))
        )

    def list_cluster_entries(self, cluster: str) -> list[EntryT]:
        """Return the readable entries that belong to this cluster or to none."""
        return [entry for entry in self.readable if entry.cluster in ("", cluster)]

    def select_entries(self, names: str, cluster: str) -> list[EntryT]:
        """Return the entries with these comma-separated names, or else those of the cluster.

        Raises UnknownName for a name that does not exist, PolicyDenied for an entry that the user may not
        read, and NotServed if nothing is selected.
        """
        requested_names = dict.fromkeys(filter(None, map(str.strip, names.split(","))))
        entries = [*map(self.require_readable, requested_names)] or self.list_cluster_entries(cluster)
        if not entries:
            raise NotServed(f"no {self.noun} that you may read is configured for this cluster")
        return entries

    def report_reads(self, entries: Iterable[EntryT]) -> None:
        """Report to the running tool call that it reads these entries."""
        report_source_reads(SourceRead(self.prefix + entry.name) for entry in entries)

    def report_namespaces(self, name: str, namespaces: Iterable[str]) -> None:
        """Report the namespaces whose data the running call shows. Without a report, all count as shown."""
        report_source_reads(
            SourceRead(self.prefix + name, namespace, _NAMESPACES_REPORTED) for namespace in ("", *namespaces)
        )

    def can_see_call(self, call: CallRecord) -> bool:
        """Also require each namespace that the call showed."""
        if not super().can_see_call(call):
            return False
        if not self.unfiltered_data:
            return True
        reads = call.find_source_reads(self.prefix)
        reported_reads = [read for read in reads if read.detail == _NAMESPACES_REPORTED]
        unreported_labels = {read.source for read in reads} - {read.source for read in reported_reads}
        reported_reads += [SourceRead(label, EVERY_NAMESPACE) for label in unreported_labels]
        return all(
            self.can_read_namespace(read.source.removeprefix(self.prefix), read.namespace)
            for read in reported_reads
        )

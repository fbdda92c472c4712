"""The common part of the sources for traces, databases and queues."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from functools import partial
from typing import Any

from pydantic import JsonValue

from interlock.agent.access.source_contract.interface import HealthCheck
from interlock.agent.access.source_contract.named_source import NamedSource
from interlock.agent.access.source_contract.source import RecordingRequest, RecordPart
from interlock.agent.access.source_contract.trial_reads import try_read
from interlock.agent.health import Health
from interlock.core.policy.egress import Origins
from interlock.core.policy.settings import PolicySettings
from interlock.tools.sources.shared.entries import Entry, EntrySet


class TelemetrySource(NamedSource[EntrySet[Any]]):
    """A source that has one tool, and whose entries can be recorded."""

    @classmethod
    @abstractmethod
    def record_entries(
        cls, entries: Sequence[Any], request: RecordingRequest, now: datetime
    ) -> dict[str, JsonValue]:
        """Read the entries, and return the content of the source's file in a replay."""

    @abstractmethod
    def build_entries(self) -> Sequence[Entry]:
        """Build the entries of the settings, or those of the replay."""

    @classmethod
    def plan_recording(cls, request: RecordingRequest) -> Mapping[str, RecordPart]:
        """Return the part that records the cluster's entries that the user may read."""
        return (
            {cls.name: partial(cls._record_readable_entries, request)}
            if cls.get_configured_entries(request.settings)
            else {}
        )

    def open_backends(self) -> Iterable[object]:
        """Return one backend that holds all entries, if there are any."""
        entries = self.build_entries()
        return [self.set_type(entries, self.runtime.clusters.names)] if entries else []

    def list_unused_arguments(self) -> Mapping[str, Iterable[str]]:
        """Return `services`, which the initial context sets, and `source` if there is only one entry."""
        return {self.set_type.tool: ["services", "source"] if len(self._entries) == 1 else ["services"]}

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        """Return a health check only if live entries are configured."""
        if self.runtime.replay or not self.get_configured_entries(self.runtime.settings):
            return {}
        return super().list_health_checks()

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return the entries that the arguments name, with those behind them, or else the cluster's entries."""
        names = {name.strip() for name in str(args.get("source") or "").split(",")} & self._entries.keys()
        names |= {getattr(self._entries[name], "upstream", "") for name in names} & self._entries.keys()
        clusters = ("", args.get("cluster") or default_cluster)
        entries = [self._entries[name] for name in names] or [
            entry for entry in self._entries.values() if entry.cluster in clusters
        ]
        return self.build_origins([entry.name for entry in entries])

    @property
    def _entries(self) -> Mapping[str, Entry]:
        entry_set = self.find_backend(self.set_type)
        return entry_set.configured if entry_set else {}

    def check_health(self) -> Iterable[Health]:
        """Also warn of each entry that shows everybody data which the policy's namespace rules cannot filter."""
        yield from super().check_health()
        unfiltered_data = self.set_type.unfiltered_data
        if self.runtime.replay or not (unfiltered_data and self.runtime.policy.by_namespace):
            return
        if self.runtime.settings.get_section(PolicySettings).access.namespaces:
            return  # Those groups cannot read an entry without `readers`.
        for name, entry in self._entries.items():
            if not entry.readers:
                detail = f"{name}: the policy has namespace rules, but they cannot filter {unfiltered_data}"
                yield Health(self.name, "warn", detail, f"set {self.name}.sources.{name}.readers")

    def check_entry_health(self, entries: EntrySet[Any], name: str) -> Health:
        check = entries.configured[name].check_login()
        with try_read(f"the data of {entries.tool}"):
            entries.configured[name].read_sample(self.runtime.clock.now())
        detail = f"{name}: {'; '.join((check.summary, *check.warnings))}"
        hint = check.grant and f"minimal grant: {check.grant}"
        return Health(self.name, "warn" if check.warnings else "ok", detail, hint)

    @classmethod
    def _record_readable_entries(
        cls, request: RecordingRequest, now: datetime
    ) -> dict[str, JsonValue] | None:
        with request.open_runtime() as runtime:
            source = cls(runtime)
            try:
                entry_set = source.find_user_entries(runtime.principal)
                entries = entry_set.list_cluster_entries(request.cluster) if entry_set else []
                request.report(cls.name)
                return cls.record_entries(entries, request, now) if entries else None
            finally:
                source.close()

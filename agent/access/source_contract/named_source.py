"""The common part of the data sources whose backend is a `NamedSources`: origins, audience and health."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from typing import Any, ClassVar

from pydantic import JsonValue

from interlock.agent.access.source_contract.interface import HealthCheck
from interlock.agent.access.source_contract.source import Source
from interlock.agent.access.source_contract.trial_reads import check_with_reads
from interlock.agent.health import Health
from interlock.core.cancellation import map_in_threads
from interlock.core.errors import InterlockError
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy.egress import Origins
from interlock.core.services.settings import collect_service_secrets
from interlock.core.settings import Settings
from interlock.tools.named_sources import NamedSources
from interlock.tools.registry import ToolRunner

_MAX_PARALLEL_CHECKS = 16


class NamedSource[SetT: NamedSources[Any]](Source):
    """A source whose entries each have a name, `readers` and a label in policies."""

    set_type: type[SetT]
    settings_type: ClassVar[type[Any]]
    """The model of the settings section, which has the entries under `sources`."""

    @classmethod
    def get_configured_entries(cls, settings: Settings) -> Mapping[str, Any]:
        """Return the settings of each entry by name."""
        entries: Mapping[str, Any] = settings.get_section(cls.settings_type).sources
        return entries

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return the credentials of the entries."""
        return collect_service_secrets(cls.get_configured_entries(settings).values(), environment)

    def get_entry_settings(self) -> Mapping[str, Any]:
        return self.get_configured_entries(self.runtime.settings)

    def find_entries(self) -> SetT | None:
        """Return the backend that holds the entries, or None if there are none."""
        return self.find_backend(self.set_type)

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Return the source's tool if this user may read no entry."""
        entries = tool_runner.get_backend(self.set_type)
        return [] if entries and entries.names else [self.set_type.tool]

    @abstractmethod
    def check_entry_health(self, entries: SetT, name: str) -> Health:
        """Read from one entry as its tools do. Raises an InterlockError if it cannot be read."""

    def find_user_entries(self, user: Principal) -> SetT | None:
        """Return the entries as a user sees them."""
        entries = self.find_entries()
        return entries.seen_by(self.runtime.policy, user) if entries else None

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        """Return one health check that covers all configured entries."""
        return {self.name: self.check_health}

    def check_health(self) -> Iterable[Health]:
        """Check each entry. Those of a replay need no check."""
        if self.runtime.replay or not (entries := self.find_user_entries(self.runtime.principal)):
            return []
        return check_named_sources(self.name, entries, partial(self.check_entry_health, entries))

    def list_origins(self) -> Origins:
        """Return the label of each entry, and the clusters that the entries belong to."""
        entries = self.find_entries()
        return self.build_origins(list(entries.configured) if entries else [])

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return the entry that the arguments name, or else all entries."""
        entries = self.find_entries()
        name = str(args.get("source"))
        return self.build_origins([name]) if entries and name in entries.configured else self.list_origins()

    def build_origins(self, names: Sequence[str]) -> Origins:
        """Return the labels and the clusters of these entries."""
        entries = self.find_entries()
        clusters = frozenset(entries.get_cluster(name) for name in names if entries)
        return Origins(clusters - {""}, frozenset(self.prefix + name for name in names))

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return whether the reader may see what each call read from the entries."""
        own_calls = [call for call in calls if call.find_source_reads(self.prefix)]
        if not own_calls:
            return True
        entries = self.find_user_entries(reader)
        return entries is not None and all(map(entries.can_see_call, own_calls))


def check_named_sources(
    section: str, entries: NamedSources[Any], check: Callable[[str], Health]
) -> list[Health]:
    """Check the readable entries in parallel, and name the others."""

    def check_or_explain(name: str) -> Health:
        if name not in entries.names:
            return Health(section, "warn", f"{name}: not asked, you are none of its readers")
        try:
            return check_with_reads(partial(check, name))
        except InterlockError as error:
            hint = error.hint or f"see {name} under {section} in the settings"
            return Health(section, "fail", f"{name}: {error.message}", hint, cause=type(error).__name__)

    return map_in_threads(check_or_explain, (*entries.names, *entries.hidden_names), _MAX_PARALLEL_CHECKS)

"""The data source for PostgreSQL, PgBouncer, MySQL and Redis."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime

from pydantic import JsonValue

from interlock.agent.access.backends.telemetry import TelemetrySource
from interlock.agent.access.source_contract.source import RecordingRequest
from interlock.core.services.settings import collect_service_secrets
from interlock.core.settings import Settings
from interlock.tools.sources.databases.backend import Databases, build_database_server
from interlock.tools.sources.databases.settings import DatabasesSettings
from interlock.tools.sources.shared.recording import load_recorded_servers, record_servers
from interlock.tools.sources.shared.servers import Server


class DatabaseSource(TelemetrySource):
    """The source for `databases.sources`, or for the databases of a replay."""

    name, prefix, set_type = Databases.section, Databases.prefix, Databases
    settings_type = DatabasesSettings
    systems = frozenset({name})
    toolsets = {"telemetry": ("database_",)}  # noqa: RUF012

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return the passwords of the logins."""
        return collect_service_secrets(settings.get_section(DatabasesSettings).list_services(), environment)

    @classmethod
    def record_entries(
        cls, entries: Sequence[Server], request: RecordingRequest, now: datetime
    ) -> dict[str, JsonValue]:
        """Return a snapshot of each server."""
        return record_servers(entries)

    def build_entries(self) -> Sequence[Server]:
        """Build the servers of the settings, or those of the replay."""
        if replay := self.runtime.replay:
            return load_recorded_servers(replay.databases, Databases) if replay.databases else []
        entries = self.runtime.settings.get_section(DatabasesSettings).sources
        return [
            build_database_server(name, entry, self.runtime.environment) for name, entry in entries.items()
        ]


SOURCE = DatabaseSource

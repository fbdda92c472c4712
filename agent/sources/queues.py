"""The data source for RabbitMQ and Kafka."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime

from pydantic import BaseModel, JsonValue

from interlock.agent.backends.telemetry import TelemetrySource
from interlock.agent.source_contract.source import RecordingRequest
from interlock.core.services.settings import collect_service_secrets
from interlock.core.settings import Settings
from interlock.tools.queues.backend import Queues, build_queue_server
from interlock.tools.queues.settings import QueuesSettings
from interlock.tools.telemetry.recording import load_recorded_servers, record_servers
from interlock.tools.telemetry.servers import Server


class QueueSource(TelemetrySource):
    """The source for `queues.sources`, or for the queues of a replay."""

    name, prefix, set_type = Queues.section, Queues.prefix, Queues
    systems = frozenset({name})
    toolsets = {"telemetry": ("queue_",)}  # noqa: RUF012

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return the passwords of the logins."""
        entries = settings.get_section(QueuesSettings).sources.values()
        return collect_service_secrets(entries, environment)

    @classmethod
    def is_configured(cls, settings: Settings) -> bool:
        """Return whether the section has an entry."""
        return bool(settings.get_section(QueuesSettings).sources)

    @classmethod
    def record_entries(
        cls, entries: Sequence[Server], request: RecordingRequest, now: datetime
    ) -> dict[str, JsonValue]:
        """Return a snapshot of each server."""
        return record_servers(entries)

    def build_entries(self) -> Sequence[Server]:
        """Build the servers of the settings, or those of the replay."""
        if replay := self.runtime.replay:
            return load_recorded_servers(replay.queues, Queues) if replay.queues else []
        entries = self.runtime.settings.get_section(QueuesSettings).sources
        return [build_queue_server(name, entry, self.runtime.environment) for name, entry in entries.items()]

    def get_entry_settings(self) -> Mapping[str, BaseModel]:
        return self.runtime.settings.get_section(QueuesSettings).sources


SOURCE = QueueSource

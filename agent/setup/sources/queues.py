"""The data source for RabbitMQ and Kafka."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from pydantic import JsonValue

from interlock.agent.access.backends.telemetry import TelemetrySource
from interlock.agent.access.source_contract.source import RecordingRequest
from interlock.tools.sources.queues.backend import Queues, build_queue_server
from interlock.tools.sources.queues.settings import QueuesSettings
from interlock.tools.sources.shared.recording import load_recorded_servers, record_servers
from interlock.tools.sources.shared.servers import Server


class QueueSource(TelemetrySource):
    """The source for `queues.sources`, or for the queues of a replay."""

    name, prefix, set_type = Queues.section, Queues.prefix, Queues
    settings_type = QueuesSettings
    systems = frozenset({name})
    toolsets = {"telemetry": ("queue_",)}  # noqa: RUF012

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


SOURCE = QueueSource

"""The data source for Jaeger, Tempo and Application Insights."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from pydantic import JsonValue

from interlock.agent.access.backends.telemetry import TelemetrySource
from interlock.agent.access.source_contract.source import RecordingRequest
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.core.policy.egress import Origins
from interlock.tools.sources.traces.backend import build_trace_source, sample_for_recording
from interlock.tools.sources.traces.otlp import format_otlp_document
from interlock.tools.sources.traces.recorded_store import SHOWN_ATTRIBUTES_KEY, RecordedTraces
from interlock.tools.sources.traces.settings import TracesSettings
from interlock.tools.sources.traces.spans import Trace
from interlock.tools.sources.traces.store import TraceSource, TraceSources


class TracesSource(TelemetrySource):
    """The source for `traces.sources`, or for the traces of a replay."""

    name, prefix, set_type = TraceSources.section, TraceSources.prefix, TraceSources
    settings_type = TracesSettings
    systems = frozenset({name})
    toolsets = {"telemetry": ("trace_",)}  # noqa: RUF012

    @classmethod
    def record_entries(
        cls, entries: Sequence[TraceSource], request: RecordingRequest, now: datetime
    ) -> dict[str, JsonValue]:
        """Return a sample of each store's traces as one OTLP document."""
        traces: list[Trace] = []
        for source in entries:
            try:
                traces += sample_for_recording(source, now)
            except InterlockError as error:
                request.report(f"not recorded: traces of {source.name} ({error.message})")
        stores = request.settings.get_section(TracesSettings).sources.values()
        attributes: list[JsonValue] = [attribute for store in stores for attribute in store.attributes]
        return {**format_otlp_document(traces), SHOWN_ATTRIBUTES_KEY: attributes} if traces else {}

    def find_evidence_origins(self, evidence: Evidence) -> Origins:
        """Return the stores that any tool read, with their clusters."""
        labels = super().find_evidence_origins(evidence).sources
        return self.build_origins([label.removeprefix(self.prefix) for label in labels])

    def build_entries(self) -> Sequence[TraceSource]:
        """Build the stores of the settings, or the one of the replay."""
        if replay := self.runtime.replay:
            if replay.traces is None:
                return []
            return [TraceSource(name="recording", store=RecordedTraces.from_file(replay.traces))]
        stores = self.runtime.settings.get_section(TracesSettings).sources
        return [build_trace_source(name, store, self.runtime.environment) for name, store in stores.items()]


SOURCE = TracesSource

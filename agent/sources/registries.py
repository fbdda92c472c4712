"""The data source for OCI registries."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import closing

from pydantic import BaseModel

from interlock.agent.health import Health
from interlock.agent.source_contract.interface import HealthCheck
from interlock.agent.source_contract.named_source import NamedSource
from interlock.agent.source_contract.source import RecordingRequest, RecordPart
from interlock.core.services.settings import collect_service_secrets
from interlock.core.settings import Settings
from interlock.tools.images.client import Registries
from interlock.tools.images.settings import RegistriesSettings
from interlock.tools.registry import ToolRunner


class RegistrySource(NamedSource[Registries]):
    """The source for `registries.sources`. It has no registries during a replay."""

    name = "registries"
    prefix = Registries.prefix
    systems = frozenset({name})
    toolsets = {"telemetry": ("image_",)}  # noqa: RUF012

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        return collect_service_secrets(settings.get_section(RegistriesSettings).sources.values(), environment)

    @classmethod
    def plan_recording(cls, request: RecordingRequest) -> Mapping[str, RecordPart]:
        """Report the registries that the recording will lack."""
        if names := request.settings.get_section(RegistriesSettings).sources:
            request.report(f"not recorded: registries ({', '.join(names)})")
        return {}

    def open_backends(self) -> Iterable[object]:
        section = self.runtime.settings.get_section(RegistriesSettings)
        if self.runtime.replay or not section.sources:
            return []
        return [Registries(section, self.runtime.environment)]

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        registries = tool_runner.get_backend(Registries)
        return [] if registries and registries.names else [Registries.tool]

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        return super().list_health_checks() if self.find_entries() else {}

    def find_entries(self) -> Registries | None:
        return self.find_backend(Registries)

    def check_entry_health(self, entries: Registries, name: str) -> Health:
        with closing(entries.open_repository(name)) as client:
            client.check_login()
        return Health(self.name, "ok", f"{name} answers")

    def get_entry_settings(self) -> Mapping[str, BaseModel]:
        return self.runtime.settings.get_section(RegistriesSettings).sources


SOURCE = RegistrySource

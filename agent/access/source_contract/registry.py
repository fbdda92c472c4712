"""Discovers the data sources. Every module in `agent/setup/sources` declares one as `SOURCE`."""

from __future__ import annotations

import pkgutil
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import cache
from importlib import import_module
from typing import Any

from interlock.agent.access.source_contract.interface import SourceInterface
from interlock.agent.access.source_contract.source import RecordingRequest, RecordPart, Source, SourceServices
from interlock.core.policy.egress import Origins
from interlock.core.services.settings import collect_service_secrets
from interlock.core.settings import Settings, import_section_model
from interlock.core.source_declarations import SOURCES

_SOURCES_PACKAGE = "interlock.agent.setup.sources"
_SECTIONS_BY_OPTIONAL_SOURCE = {
    "changes": "approvals",
    "incidents": "alerts",
    "team": "team",
    **{source.section: source.section for source in SOURCES},
}
"""These sources have secrets, backends and tools only through a replay or this section of the settings."""
_TOOL_PACKAGES_BY_SERVICE_SOURCE = {source.section: source.package for source in SOURCES if source.is_service}
"""The secrets of these sources are those of the services in their settings, which are read without their code."""
_TOOL_PACKAGES_BY_DEFERRED_SOURCE = {
    **_TOOL_PACKAGES_BY_SERVICE_SOURCE,
    "changes": "interlock.tools.analysis.changes",
}
"""These sources define no tools, and are opened when a tool asks for a backend of their package in `tools`."""


@dataclass(frozen=True)
class SourceModule:
    """A module in `agent/setup/sources`, which is imported on first use. Calling it creates its source."""

    name: str

    def __call__(self, runtime: SourceServices) -> Source:
        return self.load_source_type()(runtime)

    def load_source_type(self) -> type[Source]:
        source_type: type[Source] = import_module(f"{_SOURCES_PACKAGE}.{self.name}").SOURCE
        return source_type

    def is_configured(self, settings: Settings) -> bool:
        """Return whether the settings may give its source a secret, a backend or a tool."""
        section = _SECTIONS_BY_OPTIONAL_SOURCE.get(self.name)
        return section is None or bool(settings.get_raw_value(section))

    @property
    def is_deferred(self) -> bool:
        """Whether a tool call opens the source only when it needs one of its backends."""
        return self.name in _TOOL_PACKAGES_BY_DEFERRED_SOURCE

    def defers_backend(self, backend_type: type) -> bool:
        """Return whether the source is deferred, and may have a backend of this type."""
        package = _TOOL_PACKAGES_BY_DEFERRED_SOURCE.get(self.name)
        return package is not None and backend_type.__module__.startswith(f"{package}.")

    def list_secrets(self, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return the source's credentials, without importing it if its settings list them."""
        if self.name not in _TOOL_PACKAGES_BY_SERVICE_SOURCE:
            return self.load_source_type().list_secrets(settings, environment)
        section: Any = settings.get_section(import_section_model(_SECTIONS_BY_OPTIONAL_SOURCE[self.name]))
        services = section.list_services() if hasattr(section, "list_services") else section.sources.values()
        return collect_service_secrets(services, environment)


@cache
def list_source_modules() -> tuple[SourceModule, ...]:
    """Return the modules of the sources, sorted by name, without importing them."""
    modules = pkgutil.iter_modules(import_module(_SOURCES_PACKAGE).__path__)
    return tuple(map(SourceModule, sorted(module.name for module in modules)))


def list_source_types() -> tuple[type[Source], ...]:
    """Return the source classes, sorted by module name."""
    return tuple(module.load_source_type() for module in list_source_modules())


def find_sources_owning_tool(sources: Iterable[SourceInterface], tool: str) -> list[SourceInterface]:
    """Return the sources that a tool belongs to. The list is empty if no source declares the tool."""
    return [source for source in sources if source.has_tool(tool)]


def list_all_origins(sources: Iterable[SourceInterface]) -> Origins:
    """Return every cluster and source label that is configured."""
    origins = Origins()
    for source in sources:
        origins |= source.list_origins()
    return origins


def plan_recording_parts(request: RecordingRequest) -> dict[str, RecordPart]:
    """Return what every source records beside the cluster's objects, by its key in `replay.yaml`."""
    parts: dict[str, RecordPart] = {}
    for source_type in list_source_types():
        parts.update(source_type.plan_recording(request))
    return parts

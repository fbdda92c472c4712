"""Discovers the data sources. Every module in `agent/sources` declares one as `SOURCE`."""

from __future__ import annotations

import pkgutil
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cache
from importlib import import_module

from interlock.agent.source_contract.interface import SourceInterface
from interlock.agent.source_contract.source import Source, SourceServices
from interlock.core.policy.egress import Origins
from interlock.core.settings import Settings

_SOURCES_PACKAGE = "interlock.agent.sources"
_SECTIONS_BY_OPTIONAL_SOURCE = {
    "changes": "approvals",
    "cloud": "cloud",
    "connectors": "connectors",
    "databases": "databases",
    "grafana": "grafana",
    "incidents": "alerts",
    "logs": "logs",
    "mcp_servers": "mcp_servers",
    "metrics": "metrics",
    "platforms": "platforms",
    "queues": "queues",
    "registries": "registries",
    "traces": "traces",
}
"""These sources have secrets, backends and tools only through a replay or this section of the settings."""


@dataclass(frozen=True)
class SourceModule:
    """A module in `agent/sources`, which is imported on first use. Calling it creates its source."""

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

"""Defines the `traces` section of the settings."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from interlock.core.http.service_settings import ServiceAccess
from interlock.core.strict_model import StrictModel
from interlock.tools.telemetry.settings import EntryName, EntrySettings, QualifiedName


class TraceStoreSettings(EntrySettings, ServiceAccess):
    """The query service of Jaeger or Tempo."""

    kind: Literal["jaeger", "tempo"]
    url: str = Field(description="with the path before /api")
    tenant: str = Field("", description="Tempo: sent as X-Scope-OrgID")
    seconds: float = Field(10.0, gt=0, le=300, description="time limit of a request")
    workloads: dict[str, QualifiedName] = Field(
        default_factory=dict, description="NAMESPACE/WORKLOAD by service.name, where the names differ"
    )
    attributes: tuple[str, ...] = Field(
        (), description="more span attributes whose text may be shown, such as tenant.tier"
    )


class TracesSettings(StrictModel):
    """The trace stores, by the name that people use. In policies, each is the source `traces:NAME`."""

    sources: dict[EntryName, TraceStoreSettings] = Field(default_factory=dict)

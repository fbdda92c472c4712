"""Defines the `traces` section of the settings."""

from __future__ import annotations

from typing import ClassVar, Literal

from pydantic import Field, model_validator

from interlock.core.services.settings import ServiceAccess
from interlock.core.strict_model import StrictModel
from interlock.tools.telemetry.settings import EntryName, EntrySettings, OptionalGuid, QualifiedName


class TraceStoreSettings(EntrySettings, ServiceAccess):
    """The query service of Jaeger or Tempo, or the workspace of Application Insights."""

    source_kind: ClassVar[str] = "traces"

    kind: Literal["jaeger", "tempo", "appinsights"]
    url: str = Field("", description="with the path before /api; optional for Application Insights")
    workspace: OptionalGuid = Field(
        "", description="Application Insights: the ID of its Log Analytics workspace"
    )
    resource_id: str = Field(
        "", description="Application Insights: only this resource; empty: all in the workspace"
    )
    tenant: str = Field("", description="Tempo: sent as X-Scope-OrgID")
    seconds: float = Field(10.0, gt=0, le=300, description="time limit of a request")
    workloads: dict[str, QualifiedName] = Field(
        default_factory=dict, description="NAMESPACE/WORKLOAD by service.name, where the names differ"
    )
    attributes: tuple[str, ...] = Field(
        (), description="more span attributes whose text may be shown, such as tenant.tier"
    )

    @model_validator(mode="after")
    def _validate_address(self) -> TraceStoreSettings:
        required_key = "workspace" if self.kind == "appinsights" else "url"
        if not getattr(self, required_key):
            raise ValueError(f"name its {required_key}")
        return self


class TracesSettings(StrictModel):
    """The trace stores, by the name that people use. In policies, each is the source `traces:NAME`."""

    sources: dict[EntryName, TraceStoreSettings] = Field(default_factory=dict)

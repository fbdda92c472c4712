"""Defines the `traces` section of the settings."""

from __future__ import annotations

from typing import ClassVar, Literal

from pydantic import Field, model_validator

from interlock.core.services.settings import ServiceAccess
from interlock.core.strict_model import StrictModel
from interlock.tools.sources.shared.settings import (
    EntryName,
    EntrySettings,
    OptionalGuid,
    QualifiedName,
    ReadersWithoutNamespace,
)


class TraceStoreSettings(EntrySettings, ServiceAccess):
    """The query service of Jaeger or Tempo, or the workspace of Application Insights."""

    source_kind: ClassVar[str] = "traces"

    kind: Literal["jaeger", "tempo", "appinsights"] = Field(
        description="The kind of store. `jaeger` and `tempo` need `url`, and `appinsights` (Application "
        "Insights) needs `workspace`."
    )
    url: str = Field(
        "",
        description="The base URL, with any path that comes before `/api`. It can be empty for Application "
        "Insights.",
    )
    workspace: OptionalGuid = Field(
        "", description="For Application Insights, the ID of its Log Analytics workspace."
    )
    resource_id: str = Field(
        "",
        description="For Application Insights, the only resource that is read. If it is empty, all resources "
        "in the workspace are read.",
    )
    tenant: str = Field("", description="For Tempo, the tenant that is sent in the `X-Scope-OrgID` header.")
    seconds: float = Field(10.0, gt=0, le=300, description="The time limit of one request, in seconds.")
    workloads: dict[str, QualifiedName] = Field(
        default_factory=dict,
        description="Maps a `service.name` in the traces to its `NAMESPACE/WORKLOAD`. List only the services "
        "whose workload has another name.",
    )
    readers_without_namespace: ReadersWithoutNamespace = ()
    attributes: tuple[str, ...] = Field(
        (), description="More span attributes whose text may be shown, such as `tenant.tier`."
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

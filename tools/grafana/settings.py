"""The `grafana` section of the settings."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field, StringConstraints

from interlock.core.services.settings import ServiceAccess
from interlock.core.strict_model import StrictModel
from interlock.tools.telemetry.settings import EntryName

StoreLabel = Annotated[str, StringConstraints(pattern=r"^(metrics|logs):[a-z0-9-]+$")]


class GrafanaServerSettings(ServiceAccess):
    """One organization of a Grafana server. Its readers see every dashboard definition that the login sees."""

    url: str = Field(pattern=r"^https?://", description="with the sub-path, if Grafana has one")
    public_url: str = Field(
        "", pattern=r"^(https?://\S+)?$", description="the address in people's links, if it differs"
    )
    org_id: int = Field(1, ge=1, description="the organization of the login")
    readers: tuple[str, ...] = Field((), description="the groups that may read it; empty: everybody")
    data_sources: dict[str, StoreLabel] = Field(
        default_factory=dict,
        description="maps a data source's UID to metrics:NAME or logs:NAME; not needed for a store that is "
        "read through Grafana's proxy",
    )


class GrafanaSettings(StrictModel):
    """The Grafana servers whose links can be opened. In policies, each is the source `grafana:NAME`."""

    sources: dict[EntryName, GrafanaServerSettings] = Field(default_factory=dict)

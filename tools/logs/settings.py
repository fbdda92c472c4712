"""Settings that define the log stores and limit which of their data may be queried."""

from __future__ import annotations

import re
from typing import ClassVar, Literal

from pydantic import Field, field_validator, model_validator

from interlock.core.extensions.plugins import KindTable
from interlock.core.services.settings import ServiceAccess
from interlock.core.strict_model import StrictModel
from interlock.tools.telemetry.settings import OptionalGuid

_SOURCE_NAME_PATTERN = re.compile(r"[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?")
CONCEPTS = ("namespace", "pod", "container", "service", "level", "message", "time")
"""The concepts for which a store may use its own field names."""
PODS_SOURCE = "pods"
"""The name of the source that always exists: the pod logs in the cluster."""
LOG_STORE_KINDS = KindTable("log store", "interlock.tools.logs.stores", "open_store", "interlock.log_stores")


class LogSourceSettings(ServiceAccess):
    """The settings for one view of a log store.

    `tenant`, `index` and `labels` are part of every query and cannot be omitted. Two teams in one store are
    therefore two sources with different `readers`. The secret is in the environment variable
    `secret_variable`, or in `secret_file`, which is read for every query. With `user` the secret is a
    password; otherwise it is a token or key.
    """

    source_kind: ClassVar[str] = "logs"

    kind: str = Field(description="the store: see docs/connect/logs.md")
    paths: list[str] = Field(
        default_factory=list, description="folders, files or patterns, for files and journald"
    )
    region: str = Field("", description="the CloudWatch Logs region; empty: from the AWS configuration")
    tenant: str = Field("", description="the tenant to query")
    workspace: OptionalGuid = Field("", description="the ID of a Log Analytics workspace")
    index: str = Field(
        "",
        description="comma-separated indexes, data streams, log groups or Google projects; or one Log Analytics table",
    )
    labels: dict[str, str] = Field(default_factory=dict, description="labels or fields that each line has")
    names: dict[str, str] = Field(
        default_factory=dict,
        description=f"how the store calls {', '.join(CONCEPTS)}, where it is not found out",
    )
    storage_tier: Literal["", "indexes", "online-archives", "flex"] = Field(
        "", description="the Datadog storage tier; empty: its standard indexes"
    )
    readers: list[str] = Field(default_factory=list, description="groups that may read it; empty: everybody")
    most_gb: float = Field(
        50.0, gt=0, description="total that the searches for one question may scan, if the store reports it"
    )

    @field_validator("kind")
    @classmethod
    def _validate_store_kind(cls, kind: str) -> str:
        return LOG_STORE_KINDS.validate_kind(kind)

    @field_validator("names")
    @classmethod
    def _validate_concept_names(cls, names: dict[str, str]) -> dict[str, str]:
        if unknown_concepts := sorted(set(names) - set(CONCEPTS)):
            raise ValueError(f"{unknown_concepts[0]!r} cannot be named; what can is {', '.join(CONCEPTS)}")
        return names


class LogsSettings(StrictModel):
    """The settings for all log stores. `sources` holds the stores by the names that people use.

    A search queries every store that the user may read, unless it names one.
    """

    sources: dict[str, LogSourceSettings] = Field(default_factory=dict)

    @model_validator(mode="after")
    def _validate_source_names(self) -> LogsSettings:
        for name in self.sources:
            if name == PODS_SOURCE or not _SOURCE_NAME_PATTERN.fullmatch(name):
                raise ValueError(
                    f"{name!r}: a source's name has at most 40 small letters, digits and hyphens, and is not {PODS_SOURCE!r}"
                )
        return self

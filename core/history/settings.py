"""Settings of the cluster history."""

from __future__ import annotations

from typing import Annotated

from pydantic import ConfigDict, Field

from interlock.core.clusters.history_records import EVENTS, POD_LOGS, VERSIONED_RESOURCES
from interlock.core.strict_model import LazyModel

_CustomResource = Annotated[str, Field(max_length=64, pattern=r"^[a-z0-9-]+(\.[a-z0-9-]+){2,}$")]
"""A custom resource's group has a dot, so no entry can name Secrets. The length is that of the database's column."""


class HistorySettings(LazyModel):
    """What `interlock serve` records of its clusters, and how much of it is stored."""

    model_config = ConfigDict(extra="forbid")

    enabled: bool = Field(
        default=False,
        description="Record versions of objects, events and the last log lines of containers, so that they "
        "can be read after the cluster has discarded them.",
    )
    clusters: list[str] = Field(
        default_factory=list,
        description="The names of the clusters to record. If it is empty, all are recorded.",
    )
    namespaces: list[str] = Field(
        default_factory=list,
        description="The names of the namespaces to record. If it is empty, all are recorded.",
    )
    custom_resources: list[_CustomResource] = Field(
        default_factory=list,
        description="The custom resources whose versions are recorded too, each as `plural.group`.",
    )
    max_days: int = Field(
        default=14, ge=1, le=3650, description="Records that are older than this many days are deleted."
    )
    max_megabytes: int = Field(
        default=500,
        ge=1,
        le=100_000,
        description="The size limit of each cluster's history. Above it, the oldest records are deleted "
        "first.",
    )
    log_lines: int = Field(
        default=300,
        ge=0,
        le=5000,
        description="The number of last log lines that are stored for a container. With 0, no logs are "
        "stored.",
    )
    log_samples_per_minute: int = Field(
        default=120,
        ge=0,
        le=6000,
        description="How many logs of running containers are read each minute; 0 turns this off. Such a "
        "sample is stored if its pod disappears before the final lines can be read.",
    )


def list_versioned_resources(settings: HistorySettings) -> tuple[str, ...]:
    return tuple(dict.fromkeys([*VERSIONED_RESOURCES, *settings.custom_resources]))


def list_recorded_resources(settings: HistorySettings) -> tuple[str, ...]:
    resources = (*list_versioned_resources(settings), EVENTS)
    return (*resources, POD_LOGS) if settings.log_lines else resources

"""Settings of the cluster history."""

from __future__ import annotations

from pydantic import ConfigDict, Field

from interlock.core.clusters.history_records import EVENTS, POD_LOGS, VERSIONED_RESOURCES
from interlock.core.strict_model import LazyModel


class HistorySettings(LazyModel):
    """What `interlock serve` records of its clusters, and how much of it is stored.

    `clusters` and `namespaces` limit what is watched; empty means all. `max_megabytes` applies to each
    cluster. `log_lines` is the number of last lines stored of a container, and 0 stores none.
    `log_samples_per_minute` limits the reads of running containers, whose lines are stored if their pod
    disappears before it can be read.
    """

    model_config = ConfigDict(extra="forbid")

    enabled: bool = False
    clusters: list[str] = Field(default_factory=list)
    namespaces: list[str] = Field(default_factory=list)
    max_days: int = Field(default=14, ge=1, le=3650)
    max_megabytes: int = Field(default=500, ge=1, le=100_000)
    log_lines: int = Field(default=300, ge=0, le=5000)
    log_samples_per_minute: int = Field(default=120, ge=0, le=6000)


def list_recorded_resources(settings: HistorySettings) -> tuple[str, ...]:
    return (*VERSIONED_RESOURCES, EVENTS, POD_LOGS) if settings.log_lines else (*VERSIONED_RESOURCES, EVENTS)

"""Runs one read in each selected cluster in parallel, and reports the clusters in which it failed.

Threat: a tool that spans clusters returns data of a cluster that the policy refuses. Mechanism: the policy is
asked for each cluster before it is read, and the grant is recorded for the readers of a shared answer.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from pydantic import Field

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.time_limits import limit_cluster_wait
from interlock.core.errors import BadInput, InterlockError
from interlock.core.policy import AuthzRequest
from interlock.tools.tool import Args, Context

if TYPE_CHECKING:  # listing the tools does not need an HTTP client
    from interlock.core.clusters.directory import ClusterDirectory

_MAX_PARALLEL_CLUSTERS = 16


class FleetArgs(Args):
    """The clusters and the namespace that a fleet tool reads."""

    clusters: tuple[str, ...] = Field(
        (), max_length=100, description="names, aliases or label values; empty: all"
    )
    namespace: str = Field("", description="empty: all namespaces")


@dataclass(frozen=True)
class Fleet:
    """The backend of the fleet tools. `release_snapshot` frees what one question has cached of a cluster."""

    directory: ClusterDirectory
    release_snapshot: Callable[[str], None]


@dataclass(frozen=True)
class Survey[T]:
    """The result of each cluster that was read, and the reason for each that was not, in configured order."""

    results: dict[str, T]
    unread_reasons: dict[str, str]


def get_fleet(context: Context) -> Fleet:
    """Return the fleet backend. Raises BadInput if no cluster is configured."""
    fleet = context.get_backend(Fleet)
    if fleet is None or not fleet.directory.names:
        raise BadInput("no cluster is configured", hint="name one in interlock.yaml, or use --replay DIR")
    return fleet


def survey_clusters[T](
    tool: str, clusters: Sequence[str], namespace: str, context: Context, read_cluster: Callable[[str], T]
) -> Survey[T]:
    """Call `read_cluster` for each cluster that the policy allows, each within its own time limit."""
    seconds = get_fleet(context).directory.seconds_per_cluster

    def try_read_cluster(cluster: str) -> T | InterlockError:
        try:
            context.require_permission(AuthzRequest(tool, cluster, namespace=namespace))
            with limit_cluster_wait(seconds):
                return read_cluster(cluster)
        except InterlockError as error:
            return error

    survey = Survey[T]({}, {})
    for cluster, outcome in zip(
        clusters, map_in_threads(try_read_cluster, clusters, _MAX_PARALLEL_CLUSTERS), strict=True
    ):
        if isinstance(outcome, InterlockError):
            survey.unread_reasons[cluster] = outcome.message
        else:
            survey.results[cluster] = outcome
    return survey

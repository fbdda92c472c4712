"""Decides what a question reads when several clusters are configured and it names no single one.

The question goes to the cluster in which its workload runs, preferring one where pods are missing.
A follow-up stays in the same cluster if the workload runs there. A model must name the cluster of a change,
unless a flag or an alert gave it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from pydantic import JsonValue

from interlock.agent.intake.routing.target_cluster import TargetCluster
from interlock.core.errors import PolicyDenied
from interlock.core.evidence.model import Evidence
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.fleet.report import ClusterObject, FleetReport, format_cluster_names
from interlock.tools.registry import ToolRunner


@dataclass(frozen=True)
class FleetRoute:
    """Where a question goes.

    `target` has the cluster to read. `lookup` is the search for the question's workload, if the answer has to report it, and `note` is the sentence about
    the other clusters that have the workload.
    """

    target: TargetCluster
    lookup: Evidence | None = None
    note: str = ""


def route_fleet_question(target: TargetCluster, tool_runner: ToolRunner) -> FleetRoute:
    """Look the question's words up in the candidate clusters, and choose one cluster."""
    scope: list[JsonValue] = [] if target.candidates == tool_runner.cluster_names else [*target.candidates]
    lookup = _look_up_names(target.possible_names, scope, tool_runner)
    report = lookup.parse_data(FleetReport) if lookup else None
    objects = report.objects if report else ()
    name, namespace = _select_subject_names(target.possible_names, objects)
    candidates = _select_candidates(objects, name, namespace)
    if report is None or not candidates:
        return FleetRoute(target)
    cluster = _choose_cluster(candidates, target.cluster, is_follow_up=target.is_follow_up)
    if target.is_follow_up and target.is_explicit and cluster == target.cluster:
        return FleetRoute(target)
    note = _describe_other_locations(candidates, cluster)
    located_target = replace(target, cluster=cluster, is_explicit=True)
    return FleetRoute(located_target, lookup=lookup if note or report.coverage_sentence else None, note=note)


def _look_up_names(names: Sequence[str], scope: list[JsonValue], tool_runner: ToolRunner) -> Evidence | None:
    try:
        return tool_runner.call_tool("fleet_find", {"names": [*names], "clusters": scope}) if names else None
    except PolicyDenied:
        return None  # the question goes to the default cluster, and its answer names the others as not read


def _select_subject_names(possible_names: Sequence[str], objects: Sequence[ClusterObject]) -> tuple[str, str]:
    """Return the first of the words that names a workload, and the first that names a namespace. Either may be ''."""
    workloads = [cluster_object.ref for cluster_object in objects if cluster_object.ref.kind != "Namespace"]
    name = next((word for word in possible_names if any(ref.name == word for ref in workloads)), "")
    if name:
        namespaces = {ref.namespace for ref in workloads if ref.name == name} - {name}
    else:
        namespaces = {cluster_object.ref.name for cluster_object in objects}
    return name, next((word for word in possible_names if word in namespaces), "")


def _select_candidates(objects: Sequence[ClusterObject], name: str, namespace: str) -> list[ClusterObject]:
    if not name:
        return [cluster_object for cluster_object in objects if cluster_object.ref.name == namespace]
    return [
        cluster_object
        for cluster_object in objects
        if cluster_object.ref.name == name
        and cluster_object.ref.namespace
        and namespace in ("", cluster_object.ref.namespace)
    ]


def _choose_cluster(
    candidates: Sequence[ClusterObject], preferred_cluster: str, *, is_follow_up: bool
) -> str:
    if is_follow_up and any(candidate.cluster == preferred_cluster for candidate in candidates):
        return preferred_cluster
    best_candidate = max(
        candidates,
        key=lambda candidate: (candidate.missing_pod_share, candidate.cluster == preferred_cluster),
    )
    return best_candidate.cluster


def _describe_other_locations(candidates: Sequence[ClusterObject], cluster: str) -> str:
    others = [candidate for candidate in candidates if candidate.cluster != cluster]
    if not others:
        return ""
    name = others[0].ref.name
    if degraded := [other for other in others if other.missing_pod_share]:
        counts = [f"{other.cluster} ({other.ready} of {other.desired})" for other in degraded]
        return f"Not all pods of {name} are ready in cluster {format_name_list(counts)}."
    other_clusters = format_cluster_names(list(dict.fromkeys(other.cluster for other in others)))
    if any(other.desired is None for other in others):
        return f"Not diagnosed: {name} in cluster {other_clusters}."
    return f"Not diagnosed: {name} in cluster {other_clusters}, where its pods are ready."

"""Pods whose volume lies in a zone where they cannot run.

Detects: a pod that cannot be scheduled and mounts a bound volume of a zone without a node, a volume of another zone than
its node selector or node affinity wants, or volumes of two zones.
Source: Kubernetes docs, "Running in multiple zones" and "Persistent Volumes", Node Affinity; label topology.kubernetes.io/zone.
Severity: critical
Fix: add a node to the zone of the volume, or make the volume anew where the pod runs.
Example: Pod shop/db-0 mounts volume pv-db of zone eu-1c, and none of 6 nodes is there.
Elsewhere: k8sgpt pod.go (quotes the scheduler).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_template import list_claim_names
from interlock.core.clusters.rules.placement import NodeTerms, list_pod_node_terms, list_volume_node_terms
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.scheduling import list_unschedulable_pods
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_ZONE_LABEL_SUFFIX = "/zone"
"""The suffix of all zone label keys: topology.kubernetes.io/zone, its older name, and the labels of storage
drivers.
"""


def find_volume_zone_conflicts(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each unscheduled pod whose volumes are in a zone where the pod cannot run."""
    for pod in list_unschedulable_pods(context):
        zones_by_volume = {
            volume.name: zones
            for volume in _iter_pod_persistent_volumes(context, pod)
            if (zones := _read_volume_zones(volume))
        }
        if not zones_by_volume:
            continue
        pod_zones = _collect_term_zones(list_pod_node_terms(pod.spec))
        conflict = _describe_zone_conflict(zones_by_volume, pod_zones, context.list_nodes_if_complete())
        if conflict:
            problem, next_step = conflict
            yield build_object_finding(
                "volume_zone", pod.ref, problem, next_step, workload=pod.workload, since=pod.raw.created_at
            )


def _describe_zone_conflict(
    zones_by_volume: dict[str, set[str]], required_zones: set[str], nodes: Sequence[KubeObject]
) -> tuple[str, str] | None:
    """Return the zone conflict that separates the pod from its volumes and the next step, or None if there is
    no conflict.
    """
    common_zones = set.intersection(*zones_by_volume.values())
    (volume_name, zones), *_ = zones_by_volume.items()
    zones_text = " or ".join(sorted(zones))
    if not common_zones:
        volume_locations = ", ".join(
            f"{volume} in {' or '.join(sorted(volume_zones))}"
            for volume, volume_zones in zones_by_volume.items()
        )
        return f"mounts volumes of different zones: {volume_locations}", "make the volumes anew in one zone"
    if required_zones and not common_zones & required_zones:
        required_zones_text = " or ".join(sorted(required_zones))
        problem = f"mounts volume {volume_name} of zone {zones_text}, and its node selector wants zone {required_zones_text}"
        return problem, f"select nodes of zone {zones_text}"
    nodes_in_zone = [node for node in nodes if common_zones & set(_read_zone_labels(node))]
    if nodes and not nodes_in_zone and any(_read_zone_labels(node) for node in nodes):
        problem = f"mounts volume {volume_name} of zone {zones_text}, and none of {len(nodes)} nodes is there"
        return problem, f"add a node in zone {zones_text} or restore the volume in another zone"
    return None


def _iter_pod_persistent_volumes(context: DiagnosisContext, pod: Pod) -> Iterator[KubeObject]:
    claims = context.get_objects_by_name("persistentvolumeclaims", pod.ref.namespace) or {}
    for claim_name in list_claim_names(pod.spec):
        claim = claims.get(claim_name)
        volume_name = claim.get_text("spec", "volumeName") if claim else ""
        volume = (
            (context.get_objects_by_name("persistentvolumes", "") or {}).get(volume_name)
            if volume_name
            else None
        )
        if volume:
            yield volume


def _read_volume_zones(volume: KubeObject) -> set[str]:
    """Return the zones in the volume's node affinity, or the zones in its labels if the affinity names none."""
    return _collect_term_zones(list_volume_node_terms(volume)) or set(_read_zone_labels(volume))


def _collect_term_zones(terms: NodeTerms) -> set[str]:
    """Return the zones that the terms allow. The set is empty if one of them names no zone."""
    zones: set[str] = set()
    for term in terms:
        zone_choices = [
            requirement.values
            for requirement in term
            if requirement.key.endswith(_ZONE_LABEL_SUFFIX) and requirement.operator == "In"
        ]
        if not zone_choices:
            return set()
        zones.update(zone_choices[0])
    return zones


def _read_zone_labels(kube_object: KubeObject) -> list[str]:
    return [zone for key, zone in kube_object.labels.items() if key.endswith(_ZONE_LABEL_SUFFIX)]


CHECK = Check(
    find_volume_zone_conflicts,
    explains=frozenset({"pending_placement", "pending_volume", "node_label"}),
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.ADD_CAPACITY,
)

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
from interlock.core.formats.json_view import JsonView
from interlock.tools.diagnose.check import Check
from interlock.tools.diagnose.findings.object_findings import build_brief_from_facts, build_object_finding
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.inputs.scheduling import list_unschedulable_pods
from interlock.tools.diagnose.inputs.views import Pod
from interlock.tools.diagnose.model import Finding
from interlock.tools.diagnose.problem import RemedyKind, Symptom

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
        conflict = (
            _describe_zone_conflict(
                zones_by_volume, _read_required_pod_zones(pod), context.list_nodes_if_complete()
            )
            if zones_by_volume
            else None
        )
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
    for pod_volume in pod.raw.get_children("spec", "volumes"):
        claim = claims.get(pod_volume.get_text("persistentVolumeClaim", "claimName"))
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
    terms = volume.get_children("spec", "nodeAffinity", "required", "nodeSelectorTerms")
    return {zone for term in terms for zone in _iter_selector_term_zones(term)} or set(
        _read_zone_labels(volume)
    )


def _read_required_pod_zones(pod: Pod) -> set[str]:
    """Return the zones that the pod's node selector or required node affinity allows.

    The set is empty if neither names a zone.
    """
    selector_zones = {
        value
        for key, value in pod.raw.get_string_map("spec", "nodeSelector").items()
        if key.endswith(_ZONE_LABEL_SUFFIX)
    }
    required_affinity = pod.raw.get_child(
        "spec", "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution"
    )
    return selector_zones or {
        zone
        for term in required_affinity.get_children("nodeSelectorTerms")
        for zone in _iter_selector_term_zones(term)
    }


def _iter_selector_term_zones(term: JsonView) -> Iterator[str]:
    for expression in term.get_children("matchExpressions"):
        if (
            expression.get_text("key").endswith(_ZONE_LABEL_SUFFIX)
            and expression.get_text("operator") == "In"
        ):
            yield from expression.get_string_list("values")


def _read_zone_labels(kube_object: KubeObject) -> list[str]:
    return [zone for key, zone in kube_object.labels.items() if key.endswith(_ZONE_LABEL_SUFFIX)]


CHECK = Check(
    find_volume_zone_conflicts,
    build_brief_from_facts,
    explains=frozenset({"pending_placement", "pending_volume", "node_label"}),
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.ADD_CAPACITY,
)

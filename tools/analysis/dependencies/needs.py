"""Lists the objects whose change can alter how some workloads behave."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from interlock.core.clusters.objects import ObjectRef, build_ref
from interlock.core.clusters.pod_template import get_pod_spec, get_pod_template, list_pod_spec_references
from interlock.core.clusters.selectors import matches_label_selector
from interlock.tools.analysis.dependencies.graph import DependencyGraph

_AUTOSCALERS = "horizontalpodautoscalers.autoscaling"


def list_needed_objects(graph: DependencyGraph, namespace: str, names: Collection[str]) -> list[ObjectRef]:
    """Return the named workloads, what they call, and the configuration of all these.

    A Service or an autoscaler stands for its workload. If no name matches, every workload of the namespace counts.
    """
    workloads = graph.find_subject_workloads(namespace, "")
    graph.add_ingress_edges(namespace)
    subject_names = set(names)
    for name in names:
        subject_names.update(
            edge.target.name for edge in graph.list_edges_from(ObjectRef("Service", namespace, name))
        )
    for autoscaler in graph.inventory.list_objects(_AUTOSCALERS, namespace):
        if autoscaler.name in names:
            subject_names.add(autoscaler.get_text("spec", "scaleTargetRef", "name"))
    subjects = [workload for workload in workloads if workload.name in subject_names]
    needed_objects = list(graph.follow_calls(subjects or workloads))
    for workload in [ref for ref in needed_objects if ref in graph.workloads]:
        needed_objects += _iter_configuration(graph, workload)
    return [ref for ref in dict.fromkeys(needed_objects) if ref.namespace]


def _iter_configuration(graph: DependencyGraph, ref: ObjectRef) -> Iterator[ObjectRef]:
    workload = graph.workloads[ref]
    for reference in list_pod_spec_references(get_pod_spec(workload)):
        yield ObjectRef(reference.kind, ref.namespace, reference.name)
    for service in graph.list_own_services(ref):
        yield service
        yield from (edge.source for edge in graph.list_edges_to(service) if edge.kind == "routes")
    for autoscaler in graph.inventory.list_objects(_AUTOSCALERS, ref.namespace):
        if autoscaler.get_text("spec", "scaleTargetRef", "name") == ref.name:
            yield build_ref(autoscaler)
    labels = get_pod_template(workload).get_string_map("metadata", "labels")
    for policy in graph.inventory.list_objects("networkpolicies.networking.k8s.io", ref.namespace):
        if matches_label_selector(policy.get_child("spec", "podSelector"), labels):
            yield build_ref(policy)

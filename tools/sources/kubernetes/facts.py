"""The kubernetes_facts tool, which reports facts about one named object, one statement per line.

If the name does not exist, the tool says so and lists similar names. Unlike an error, that statement can be
cited.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Literal

from pydantic import Field, JsonValue

from interlock.core.clock import format_time
from interlock.core.clusters.objects import KubeObject, get_owning_workload_name
from interlock.core.clusters.pod_status import compute_pod_status
from interlock.core.clusters.pod_template import get_pod_template
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.revisions import find_rollback_time
from interlock.core.clusters.selectors import format_label_selector
from interlock.core.errors import Forbidden, NotServed
from interlock.core.evidence.model import QueryLocator
from interlock.core.formats.json_view import view_json
from interlock.tools.sources.kubernetes.attributes import add_claimed_gpus, extract_object_attributes
from interlock.tools.sources.kubernetes.claimed_gpus import read_claimed_gpus
from interlock.tools.sources.kubernetes.columns import list_container_images
from interlock.tools.sources.kubernetes.features import list_container_settings
from interlock.tools.sources.kubernetes.lookup import (
    WORKLOAD_RESOURCES,
    ObjectQuery,
    find_objects_by_name,
    find_same_name_objects_elsewhere,
    find_similarly_named_objects,
)
from interlock.tools.sources.kubernetes.names import find_missing_namespace_error
from interlock.tools.sources.kubernetes.objects import build_object_locator
from interlock.tools.sources.kubernetes.owned_objects import list_owned_objects
from interlock.tools.sources.kubernetes.select import PARTIAL_COUNT_SUFFIX
from interlock.tools.tool import Args, Context, Result, Tool

REVISION_ANNOTATION = "deployment.kubernetes.io/revision"
REVISION_HISTORY_ANNOTATION = "deployment.kubernetes.io/revision-history"
_SPECIAL_CASE_ATTRIBUTES = (
    "name",
    "namespace",
    "minutes",
    "missing",
    "created",
    "age",
    "replicas",
    "ready replicas",
    "ready",
)
MAX_SIMILAR_OBJECTS = 6
Part = Literal["pods", "rollouts"]


class FactsArgs(Args):
    """The object to describe and the extra details to read."""

    name: str = Field(description="its exact name", min_length=1)
    kind: str = Field("", description="empty: workloads first, then other kinds")
    namespace: str = Field("", description="empty: every namespace that holds this name")
    saying: tuple[str, ...] = Field(
        (),
        description="without a kind: look only among kinds that have one of these attributes, such as image, node",
    )
    parts: tuple[Part, ...] = Field(
        (), description="also read a workload's pods (status, restarts, nodes) or rollouts"
    )
    cluster: str = Field("", description="empty: the default cluster")


class KubernetesFacts(Tool[FactsArgs]):
    """Tool that reports an object's fields as statements."""

    name = "kubernetes_facts"
    title = "State the facts of one object"
    description = (
        "One statement a line about an object by its name: replicas and how many are ready, images, limits, requests "
        "and probes of each container, age, schedule, last run, use of a quota, backends. With `parts` also the "
        "restarts, states and nodes of a workload's pods, and its last rollout. A name that is not there is answered "
        "with the nearest names and the other namespaces that hold it."
    )
    systems = ("kubernetes",)
    argument_uses = (("saying", "text"),)
    args = FactsArgs

    def run(self, args: FactsArgs, context: Context) -> Result:
        """Find the objects with the name and report their facts, or report that none exists."""
        cluster = context.get_cluster_reader(args.cluster)
        object_query = ObjectQuery(args.name, args.kind, args.namespace, args.saying)
        matches = find_objects_by_name(cluster, object_query)
        objects = matches.objects
        statements: list[JsonValue]
        if objects:
            statements = [
                {"about": topic, "text": f"{kube_object}: {text}"}
                for kube_object in objects
                for topic, text in _iter_object_facts(cluster, kube_object, args.parts, context)
            ]
        else:
            statements = [
                {"about": "absence", "text": text}
                for text in _describe_missing_object(cluster, object_query, is_complete=matches.is_complete)
            ]
        query_locator = QueryLocator(
            system="kubernetes", query=f"find {args.kind or 'anything'} named {args.name}"
        )
        return Result(
            kind="report",
            subject="",
            data={
                "found": len(objects),
                "objects": [str(kube_object) for kube_object in objects],
                "statements": statements,
            },
            locators=(
                query_locator,
                *(build_object_locator(cluster.name, kube_object) for kube_object in objects),
            ),
            limits=tuple(matches.limits),
            summary=f"{len(objects)} found",
            says_none_found=not objects,
        )

    def render_text(self, data: JsonValue) -> str:
        """Render one statement per line."""
        view = view_json(data)
        return "\n".join(statement.get_text("text") for statement in view.get_children("statements"))


def _describe_missing_object(
    cluster: ClusterReads, object_query: ObjectQuery, *, is_complete: bool
) -> Iterator[str]:
    kind = (
        cluster.discovery.resolve_resource_type(object_query.kind).kind
        if object_query.kind not in ("", "workloads")
        else ""
    )
    namespace_suffix = f" in namespace {object_query.namespace}" if object_query.namespace else ""
    yield f"no {kind or 'object of the kinds looked at'} is named {object_query.name}{namespace_suffix}{'' if is_complete else PARTIAL_COUNT_SUFFIX}"
    if object_query.namespace and (
        namespace_error := find_missing_namespace_error(cluster, object_query.namespace)
    ):
        yield f"no Namespace is named {object_query.namespace}"
        yield from (
            f"a name near {object_query.namespace}: Namespace {name}"
            for name in namespace_error.similar_names
        )
    same_name_objects = find_same_name_objects_elsewhere(cluster, object_query)
    yield from (f"{kube_object} has that name" for kube_object in same_name_objects)
    if not same_name_objects:
        yield from (
            f"a name near {object_query.name}: {kube_object}"
            for kube_object in find_similarly_named_objects(cluster, object_query, MAX_SIMILAR_OBJECTS)
        )


def _iter_object_facts(
    cluster: ClusterReads, kube_object: KubeObject, parts: Sequence[Part], context: Context
) -> Iterator[tuple[str, str]]:
    object_attributes = extract_object_attributes(kube_object, context.clock.now())
    claimed_gpus = read_claimed_gpus(cluster, kube_object.namespace)
    with suppress(Forbidden, NotServed):
        object_attributes = add_claimed_gpus(object_attributes, kube_object, claimed_gpus)
    if "ready replicas" in object_attributes:
        yield (
            "replicas",
            f"{object_attributes['ready replicas']} of {object_attributes['replicas']} replicas ready",
        )
    if kube_object.created_at:
        yield "age", f"age {object_attributes['age']}, created {object_attributes['created']}"
    for key, value in object_attributes.items():
        if key not in _SPECIAL_CASE_ATTRIBUTES:
            yield from ((key, f"{key} {text}") for text in _format_attribute_values(value))
    yield from _describe_container_settings(kube_object)
    labels = ", ".join(f"{key}={value}" for key, value in sorted(kube_object.labels.items()))
    yield "labels", f"labels {labels}" if labels else "no labels"
    if kube_object.resource in WORKLOAD_RESOURCES and "pods" in parts:
        yield from _describe_workload_pods(cluster, kube_object)
    if kube_object.resource == "deployments.apps" and "rollouts" in parts:
        yield from _describe_last_rollout(cluster, kube_object)


def _format_attribute_values(value: JsonValue) -> list[str]:
    if isinstance(value, bool):
        return ["yes" if value else "no"]
    return [str(element) for element in value] if isinstance(value, list) else [str(value)]


def _describe_container_settings(kube_object: KubeObject) -> Iterator[tuple[str, str]]:
    pod_or_template = kube_object if kube_object.resource == "pods" else get_pod_template(kube_object)
    for container, setting_name, value in list_container_settings(pod_or_template):
        yield (
            setting_name,
            f"{setting_name} of container {container} {'is ' + value if value else 'is not set'}",
        )


def _describe_workload_pods(cluster: ClusterReads, workload: KubeObject) -> Iterator[tuple[str, str]]:
    selected_pods = cluster.list_objects(
        "pods",
        workload.namespace,
        label_selector=format_label_selector(workload.get_child("spec", "selector")),
    ).objects
    pods = [pod for pod in selected_pods if get_owning_workload_name(pod) == workload.name]
    status_counts = Counter(compute_pod_status(pod).status_text for pod in pods)
    for status, count in sorted(status_counts.items()):
        yield "status", f"{count} pods with status {status}"
    yield (
        "restarts",
        f"restarts of its pods together: {sum(compute_pod_status(pod).restarts for pod in pods)}",
    )
    node_counts = Counter(pod.get_text("spec", "nodeName") for pod in pods)
    yield from (
        ("node", f"pods on node {node_name}: {count}")
        for node_name, count in sorted(node_counts.items())
        if node_name
    )


def _describe_last_rollout(cluster: ClusterReads, deployment: KubeObject) -> Iterator[tuple[str, str]]:
    replica_sets = list_owned_objects(
        cluster,
        "replicasets.apps",
        deployment,
        lambda replica_set: replica_set.controller == (deployment.kind, deployment.name),
    )
    replica_sets.sort(key=lambda replica_set: int(replica_set.annotations.get(REVISION_ANNOTATION, "0") or 0))
    if not replica_sets:
        return
    revision = replica_sets[-1].annotations.get(REVISION_ANNOTATION)
    if REVISION_HISTORY_ANNOTATION in replica_sets[-1].annotations:
        # After a rollback, the ReplicaSet is older than the rollback.
        rolled_back_at = find_rollback_time(deployment, replica_sets[-2:-1])
        time_text = format_time(rolled_back_at) if rolled_back_at else "at an unknown time"
        yield (
            "rollout",
            f"last rolled out {time_text} by going back to an earlier revision, as revision {revision}",
        )
    else:
        yield (
            "rollout",
            f"last rolled out {replica_sets[-1].get_text('metadata', 'creationTimestamp')} as revision {revision}",
        )
    for previous_replica_set in replica_sets[-2:-1]:
        for image in list_container_images(previous_replica_set.get_child("spec", "template")):
            yield "image before", f"image before the last rollout {image}"


TOOL = KubernetesFacts()

"""The `kubernetes_uses` tool, which finds the workloads or pods that refer to an object, and how they use it.

The object is a ConfigMap, a Secret, a PersistentVolumeClaim or a ServiceAccount.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Literal

from pydantic import Field, JsonValue

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.transport import build_name_field_selector
from interlock.core.errors import Forbidden, NotServed
from interlock.core.evidence.gaps import report_error_gap
from interlock.core.evidence.model import QueryLocator
from interlock.tools.sources.kubernetes.names import build_object_not_found_error
from interlock.tools.sources.kubernetes.object_usage import (
    OTHER_SECRET_USERS,
    POD_TEMPLATE_KINDS,
    describe_object_usage,
    has_listed_owner,
)
from interlock.tools.sources.kubernetes.objects import build_object_locator
from interlock.tools.sources.kubernetes.select import PARTIAL_COUNT_SUFFIX
from interlock.tools.tool import Args, Context, Result, Tool

ReferencedKind = Literal["configmap", "secret", "persistentvolumeclaim", "serviceaccount"]
_KIND_NAMES = {
    "configmap": "ConfigMap",
    "secret": "Secret",
    "persistentvolumeclaim": "PersistentVolumeClaim",
    "serviceaccount": "ServiceAccount",
}


class UsesArgs(Args):
    """The object to look up, and whether to list the workloads or the pods that use it."""

    kind: ReferencedKind = Field(description="configmap, secret, persistentvolumeclaim or serviceaccount")
    name: str = Field(description="its exact name")
    namespace: str = Field("", description="empty: every namespace that holds this name")
    by: Literal["workloads", "pods"] = Field("workloads", description="name the workloads, or each pod")
    cluster: str = Field("", description="empty: the default cluster")


class KubernetesUses(Tool[UsesArgs]):
    """A tool that finds the workloads or pods that refer to an object."""

    name = "kubernetes_uses"
    title = "What uses a ConfigMap, Secret, claim or service account"
    description = (
        "Every workload (or pod) whose pod template names the object: as volume, in the environment, as image pull "
        "secret, as service account, or in the TLS of an Ingress or Gateway. Names the kinds that it searched."
    )
    systems = ("kubernetes",)
    cost = "moderate"
    runs_fixed_checks = True
    args = UsesArgs

    def run(self, args: UsesArgs, context: Context) -> Result:
        """Search the pod templates for references to the object."""
        cluster = context.get_cluster_reader(args.cluster)
        namespaces = _find_namespaces_with_object(cluster, args)
        failures: list[NotServed | Forbidden] = []
        lines: list[JsonValue] = []
        referrers: list[KubeObject] = []
        for namespace in namespaces:
            usages = list(_find_referring_objects(cluster, args, namespace, failures))
            referrers += [referrer for referrer, _ in usages]
            is_complete = not any(isinstance(failure, Forbidden) for failure in failures)
            lines.append(_format_usage_headline(args, namespace, len(usages), is_complete=is_complete))
            lines += [
                f"{referrer} uses {_KIND_NAMES[args.kind]} {namespace}/{args.name} {usage}"
                for referrer, usage in usages
            ]
        query_description = f"uses of {args.kind} {args.name}"
        return Result(
            kind="report",
            subject="",
            data={
                "about": query_description,
                "count": len(referrers),
                "lines": lines,
                "users": [str(referrer) for referrer in referrers],
            },
            locators=(
                QueryLocator(system="kubernetes", query=query_description),
                *(build_object_locator(cluster.name, referrer) for referrer in referrers[:50]),
            ),
            limits=tuple(dict.fromkeys(report_error_gap("cluster", failure) for failure in failures)),
            summary=f"{len(referrers)} users",
            says_none_found=not referrers,
        )


def _format_usage_headline(args: UsesArgs, namespace: str, user_count: int, *, is_complete: bool) -> str:
    object_label, partial_suffix = (
        f"{_KIND_NAMES[args.kind]} {namespace}/{args.name}",
        "" if is_complete else PARTIAL_COUNT_SUFFIX,
    )
    count = f"is used by {user_count} {args.by}" if user_count else "has no user"
    kinds = ", ".join(kind.partition(".")[0] for kind in _list_searched_kinds(args))
    return (
        f"{object_label} {count}{partial_suffix}. Searched in its namespace: {kinds}. "
        "Not searched: other kinds, annotations, and programs that read it through the API"
    )


def _list_searched_kinds(args: UsesArgs) -> tuple[str, ...]:
    if args.by == "pods":
        return ("pods",)
    return (*POD_TEMPLATE_KINDS, "pods", *(OTHER_SECRET_USERS if args.kind == "secret" else ()))


def _find_namespaces_with_object(cluster: ClusterReads, args: UsesArgs) -> list[str]:
    """Return the sorted namespaces that contain the named object.

    Raises an error if the object does not exist, although workloads can still refer to a missing object.
    """
    resource_type = cluster.discovery.resolve_resource_type(args.kind)
    name_selector = build_name_field_selector(args.name)
    existing_objects = cluster.list_metadata(
        resource_type.full_name, args.namespace or None, field_selector=name_selector
    ).objects
    if not existing_objects:
        raise build_object_not_found_error(cluster, resource_type, args.name, args.namespace)
    return sorted(kube_object.namespace for kube_object in existing_objects)


def _find_referring_objects(
    cluster: ClusterReads, args: UsesArgs, namespace: str, failures: list[NotServed | Forbidden]
) -> Iterator[tuple[KubeObject, str]]:
    """Yield each object that refers to the named one, with a description of the usage.

    Unless pods are requested, an object is omitted if its owner is already listed. For example, a CronJob
    represents its Jobs. Kinds that cannot be listed are added to `failures`.
    """
    referrer_keys: set[tuple[str, str]] = set()
    for kind in _list_searched_kinds(args):
        for kube_object in _list_objects_or_record_failure(cluster, kind, namespace, failures):
            usage = describe_object_usage(kube_object, _KIND_NAMES[args.kind], args.name)
            if not usage:
                continue
            referrer_keys.add((kube_object.kind, kube_object.name))
            if args.by == "pods" or not has_listed_owner(kube_object, referrer_keys):
                yield kube_object, usage


def _list_objects_or_record_failure(
    cluster: ClusterReads, kind: str, namespace: str, failures: list[NotServed | Forbidden]
) -> tuple[KubeObject, ...]:
    try:
        return cluster.list_objects(kind, namespace).objects
    except (NotServed, Forbidden) as error:
        if isinstance(error, Forbidden) or not kind.startswith("gateways"):  # an optional API
            failures.append(error)
        return ()


TOOL = KubernetesUses()

"""The `kubernetes_summary` tool, which summarises a namespace or a cluster in exact counts.

Each output line is one statement that names its own subject.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence

from pydantic import Field, JsonValue

from interlock.core.clusters.namespace_fallback import is_partial_listing
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_status import compute_pod_status
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.rules.placement import format_node_status
from interlock.core.errors import Forbidden, NotServed
from interlock.core.evidence.model import QueryLocator
from interlock.core.formats.json_view import view_json
from interlock.core.formats.mappings import group_items
from interlock.tools.sources.kubernetes.columns import list_node_pressure_conditions
from interlock.tools.sources.kubernetes.eventlines import list_events
from interlock.tools.sources.kubernetes.names import (
    require_namespace,
)
from interlock.tools.sources.kubernetes.select import PARTIAL_COUNT_SUFFIX
from interlock.tools.tool import Args, Context, Result, Tool

COUNTED_KINDS = (
    "deployments.apps",
    "statefulsets.apps",
    "daemonsets.apps",
    "jobs.batch",
    "cronjobs.batch",
    "services",
    "persistentvolumeclaims",
    "resourcequotas",
    "horizontalpodautoscalers.autoscaling",
)
MAX_LISTED_OBJECTS = 30
"""Maximum number of objects listed by name. Further objects are only counted."""


class SummaryArgs(Args):
    """The namespace and cluster to summarise."""

    namespace: str = Field("", description="empty: the whole cluster, with its nodes")
    cluster: str = Field("", description="empty: the default cluster")


class KubernetesSummary(Tool[SummaryArgs]):
    """A tool that counts the objects of a namespace or cluster and reports the unhealthy ones."""

    name = "kubernetes_summary"
    title = "Summarise a namespace or cluster"
    description = (
        "Exact counts: objects by kind, pods by status, workloads and nodes that are not ready, Warning events by "
        "reason. One statement a line. A good first look."
    )
    systems = ("kubernetes",)
    cost = "moderate"
    runs_fixed_checks = True
    args = SummaryArgs

    def run(self, args: SummaryArgs, context: Context) -> Result:
        """Count the objects of the namespace or cluster and return the statements as a report."""
        cluster = context.get_cluster_reader(args.cluster)
        require_namespace(cluster, args.namespace)
        lines, limits = build_cluster_overview(cluster, args.namespace)
        scope = f"namespace {args.namespace}" if args.namespace else "all namespaces"
        return Result(
            kind="report",
            subject=f"Namespace {args.namespace}" if args.namespace else "",
            data={"about": scope, "lines": [*lines]},
            locators=(QueryLocator(system="kubernetes", query=f"summary of {scope}"),),
            limits=limits,
            summary=f"{len(lines)} statements",
        )

    def render_text(self, data: JsonValue) -> str:
        """Render the summary with one statement per line."""
        report = view_json(data)
        return (
            "\n".join(report.get_string_list("lines"))
            or f"nothing could be read of {report.get_text('about')}"
        )


TOOL = KubernetesSummary()


def build_cluster_overview(cluster: ClusterReads, namespace: str) -> tuple[list[str], tuple[str, ...]]:
    """Count objects by kind, pods by status and Warning events by reason, and list the objects that are not
    ready.

    Nodes are included only if `namespace` is empty.
    """
    limits: list[str] = []
    scope = f"namespace {namespace}" if namespace else f"cluster {cluster.name}"
    reader = _OverviewReader(cluster, namespace)
    pods = reader.list_objects("pods")
    objects_by_kind = {kind: reader.list_objects(kind) for kind in COUNTED_KINDS}
    lines: list[str] = []
    if pods is not None:
        lines += _describe_pod_statuses(reader.format_count_scope(scope, "pods"), pods)
        lines += _describe_pod_counts_by_namespace(pods)
    lines += [
        f"{reader.format_count_scope(scope, kind)}: {len(kind_objects)} {_strip_api_group(kind)}"
        for kind, kind_objects in objects_by_kind.items()
        if kind_objects is not None
    ]
    lines += _truncate_problem_lines(
        [
            line
            for kind_objects in objects_by_kind.values()
            for kube_object in kind_objects or ()
            for line in _describe_unhealthy_object(kube_object)
        ],
        limits,
    )
    lines += _describe_warning_events(scope, cluster, namespace, limits)
    if not namespace:
        lines += _describe_node_health(reader.list_objects("nodes"), limits)
    return lines, (*reader.describe_unserved_kinds(), *limits)


class _OverviewReader:
    """Lists objects by kind.

    It distinguishes kinds that are not served from kinds that the user may not read.
    """

    def __init__(self, cluster: ClusterReads, namespace: str) -> None:
        self._cluster = cluster
        self._namespace = namespace or None
        self._unserved_kinds: list[str] = []
        self._partial_kinds: set[str] = set()

    def list_objects(self, kind: str) -> tuple[KubeObject, ...] | None:
        """Return the objects of a kind, or None if they cannot be read.

        None does not mean that there are no objects.
        """
        try:
            listing = self._cluster.list_objects(kind, self._namespace)
            self._partial_kinds |= {kind} if is_partial_listing(listing.warnings) else set()
            return listing.objects
        except NotServed:
            self._unserved_kinds.append(_strip_api_group(kind))
        except Forbidden:
            pass  # The registry reports every denied request in the same wording.
        return None

    def format_count_scope(self, scope: str, kind: str) -> str:
        """Return the scope of a count, with a suffix if only some objects of the kind were visible."""
        return f"{scope}{PARTIAL_COUNT_SUFFIX if kind in self._partial_kinds else ''}"

    def describe_unserved_kinds(self) -> list[str]:
        """Return a note that lists the kinds that are not served, or an empty list if there are none."""
        return (
            [f"not looked at, not held here: {', '.join(self._unserved_kinds)}"]
            if self._unserved_kinds
            else []
        )


def _strip_api_group(kind: str) -> str:
    return kind.partition(".")[0]


def _describe_pod_statuses(scope: str, pods: Sequence[KubeObject]) -> Iterator[str]:
    yield f"{scope}: {len(pods)} pods"
    statuses = [(pod, compute_pod_status(pod)) for pod in pods]
    for status_name, count in sorted(Counter(status.status_text for _, status in statuses).items()):
        yield f"{scope}: {count} pods with status {status_name}"
    unhealthy_pods = [(pod, status) for pod, status in statuses if not status.is_healthy]
    for pod, status in unhealthy_pods[:MAX_LISTED_OBJECTS]:
        yield f"{pod}: status {status.status_text}, {status.ready}/{status.total} containers ready, {status.restarts} restarts"
    if len(unhealthy_pods) > MAX_LISTED_OBJECTS:
        yield f"{scope}: {len(unhealthy_pods) - MAX_LISTED_OBJECTS} more unhealthy pods are not named here"


def _describe_pod_counts_by_namespace(pods: Sequence[KubeObject]) -> Iterator[str]:
    counts = Counter(pod.namespace for pod in pods)
    if len(counts) > 1:
        yield from (f"namespace {name}: {count} pods" for name, count in sorted(counts.items()))


def _describe_unhealthy_object(kube_object: KubeObject) -> Iterator[str]:
    """Yield a statement if the object is an unready workload, a failed Job or an unbound volume claim."""
    describe_problem = _PROBLEM_DESCRIBERS.get(kube_object.resource)
    problem = describe_problem(kube_object) if describe_problem else ""
    if problem:
        yield f"{kube_object}: {problem}"


def _describe_unready_replicas(workload: KubeObject) -> str:
    desired, ready = workload.get_int("spec", "replicas"), workload.get_int("status", "readyReplicas") or 0
    desired = 1 if desired is None else desired
    return f"{ready}/{desired} replicas ready" if ready < desired else ""


def _describe_unready_daemon_pods(daemon_set: KubeObject) -> str:
    desired, ready = (
        daemon_set.get_int("status", "desiredNumberScheduled") or 0,
        daemon_set.get_int("status", "numberReady") or 0,
    )
    return f"{ready}/{desired} pods ready" if ready < desired else ""


def _describe_failed_job(job: KubeObject) -> str:
    return (
        f"failed, {job.get_int('status', 'failed') or 0} failed pods" if job.has_condition("Failed") else ""
    )


def _describe_unbound_volume_claim(claim: KubeObject) -> str:
    phase = claim.get_text("status", "phase")
    return f"phase {phase}" if phase and phase != "Bound" else ""


_PROBLEM_DESCRIBERS: dict[str, Callable[[KubeObject], str]] = {
    "deployments.apps": _describe_unready_replicas,
    "statefulsets.apps": _describe_unready_replicas,
    "daemonsets.apps": _describe_unready_daemon_pods,
    "jobs.batch": _describe_failed_job,
    "persistentvolumeclaims": _describe_unbound_volume_claim,
}


def _describe_warning_events(
    scope: str, cluster: ClusterReads, namespace: str, limits: list[str]
) -> Iterator[str]:
    try:
        listing, events = list_events(cluster, namespace or None)
    except (NotServed, Forbidden) as error:
        limits.append(f"events were not looked at: {error.message}")
        return
    if not listing.complete:
        limits.append(f"only {len(events)} events were read")
    warnings = [event for event in events if event.type != "Normal"]
    yield f"{scope}: {len(warnings)} Warning events"
    for reason, group in sorted(group_items(warnings, lambda event: event.reason or "-").items()):
        occurrence_count = sum(event.count for event in group)
        yield f"{scope}: {len(group)} Warning events with reason {reason}, seen {occurrence_count} times"


def _describe_node_health(nodes: tuple[KubeObject, ...] | None, limits: list[str]) -> list[str]:
    if nodes is None:
        return []
    states = [(node, format_node_status(node), list_node_pressure_conditions(node)) for node in nodes]
    ready_count = sum(state.startswith("Ready") for _, state, _ in states)
    problem_lines = [
        f"{node}: {state}{', ' if pressure_conditions else ''}{', '.join(pressure_conditions)}"
        for node, state, pressure_conditions in states
        if state != "Ready" or pressure_conditions
    ]
    return [f"nodes: {ready_count}/{len(nodes)} Ready", *_truncate_problem_lines(problem_lines, limits)]


def _truncate_problem_lines(lines: list[str], limits: list[str]) -> list[str]:
    if len(lines) > MAX_LISTED_OBJECTS:
        limits.append(f"{len(lines) - MAX_LISTED_OBJECTS} more objects that are not ready are not named")
    return lines[:MAX_LISTED_OBJECTS]

"""The tables of the clusters' objects."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_status import has_pod_ended
from interlock.core.errors import BadInput, InterlockError, UnknownName
from interlock.core.evidence.gaps import report_error_gap
from interlock.core.evidence.provenance import CLUSTER_PREFIX
from interlock.core.policy import AuthzRequest
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.fleet.survey import get_fleet
from interlock.tools.analysis.sql.batches import RowWriter
from interlock.tools.analysis.sql.messages import TEXT, Scan, TableSchema
from interlock.tools.analysis.sql.result import TOOL_NAME
from interlock.tools.analysis.sql.tables import cluster_columns
from interlock.tools.analysis.sql.tables.cluster_cautions import iter_column_notes
from interlock.tools.analysis.sql.tables.cluster_columns import Columns, Node, RowT
from interlock.tools.analysis.sql.tables.gpu_columns import GpuColumns
from interlock.tools.analysis.sql.tables.table import Coverage, Table
from interlock.tools.sources.kubernetes.claimed_gpus import ClaimedGpus
from interlock.tools.sources.kubernetes.names import find_missing_namespace_error
from interlock.tools.tool import Context

MAX_OBJECTS = 50_000
_MAX_KEPT_OBJECTS = 1_000
"""A question keeps what it has read until it ends. Longer lists would outlive the query's memory budget."""


@dataclass
class ClusterScope:
    """The part of one cluster that a table needs."""

    context: Context
    cluster: str
    scan: Scan
    object_count: int = 0

    def list_objects(self, kind: str, *tools: str) -> list[KubeObject]:
        """List the objects, if the asker may call the `tools` that show the same."""
        objects: list[KubeObject] = []
        for namespace in self.scan.values.get("namespace", ("",)):
            for tool in (TOOL_NAME, *(tools or ("kubernetes_list", "kubernetes_get"))):
                self.context.require_permission(AuthzRequest(tool, self.cluster, namespace=namespace))
            reader = self.context.get_cluster_reader(self.cluster)
            listing = reader.list_objects(kind, namespace or None, limit=MAX_OBJECTS)
            self.object_count += len(listing.objects)
            if not listing.complete:
                raise BadInput(f"there are more than {MAX_OBJECTS:,} {kind}", hint="name namespaces in WHERE")
            if namespace and not listing.type.namespaced:
                raise BadInput(f"{kind} have no namespace")
            if (
                namespace
                and not listing.objects
                and (error := find_missing_namespace_error(reader, namespace))
            ):
                raise error
            if not namespace:
                return list(listing.objects)
            objects += listing.objects
        return objects


def read_clusters(context: Context, scan: Scan, read_cluster: Callable[[ClusterScope], None]) -> str:
    """Read each cluster that the query means, and describe that scope. One failure among several is a gap."""
    fleet = get_fleet(context)
    names = fleet.directory.names if scan.spans_clusters else ("",)
    clusters = sorted({context.resolve_cluster_name(name) for name in scan.values.get("cluster", names)})
    errors: dict[str, InterlockError] = {}
    for cluster in clusters:
        scope = ClusterScope(context, cluster, scan)
        try:
            read_cluster(scope)
        except InterlockError as error:
            if isinstance(error, BadInput) and not isinstance(error, UnknownName):
                raise
            errors[cluster] = error
        finally:
            if scope.object_count > _MAX_KEPT_OBJECTS:
                fleet.release_snapshot(cluster)
    if len(errors) == len(clusters):
        first_error = errors[clusters[0]]
        if len(clusters) > 1:
            first_error.message = "; ".join(f"{name}: {errors[name].message}" for name in clusters)
        raise first_error
    for cluster, failure in errors.items():
        report_error_gap(CLUSTER_PREFIX + cluster, failure, f"cluster {cluster}")
    places = {"namespace": scan.values.get("namespace", ())}
    if len(fleet.directory.names) > 1:
        places["cluster"] = tuple(cluster for cluster in clusters if cluster not in errors)
    return "; ".join(f"{noun} {format_name_list(place, 8)}" for noun, place in places.items() if place)


def open_objects(context: Context, kind: str) -> Table:
    return build_cluster_table(
        context, kind, cluster_columns.OBJECT_COLUMNS, lambda scope: scope.list_objects(kind)
    )


def open_pods(context: Context) -> Table:
    return build_cluster_table(
        context, "pods", cluster_columns.POD_COLUMNS, lambda scope: scope.list_objects("pods")
    )


def open_containers(context: Context) -> Table:
    def iter_rows(scope: ClusterScope) -> Iterator[cluster_columns.Container]:
        for pod in scope.list_objects("pods"):
            yield from cluster_columns.iter_containers(pod)

    return build_cluster_table(context, "containers", cluster_columns.CONTAINER_COLUMNS, iter_rows)


def open_events(context: Context) -> Table:
    columns = cluster_columns.EVENT_COLUMNS
    return build_cluster_table(
        context, "events", columns, lambda scope: scope.list_objects("events", "kubernetes_events")
    )


def open_nodes(context: Context) -> Table:
    return build_cluster_table(context, "nodes", cluster_columns.NODE_COLUMNS, _list_nodes)


def _list_nodes(scope: ClusterScope) -> list[Node]:
    pods_by_node = defaultdict(list)
    if cluster_columns.NODE_LOAD_COLUMNS.keys() & scope.scan.columns:
        for pod in scope.list_objects("pods"):
            if not has_pod_ended(pod):
                pods_by_node[pod.get_text("spec", "nodeName")].append(pod)
    return [Node(node, pods_by_node[node.name]) for node in scope.list_objects("nodes")]


def build_cluster_table(
    context: Context,
    title: str,
    columns: Columns[RowT],
    list_rows: Callable[[ClusterScope], Iterable[RowT]],
    table_notes: Iterable[str] = (),
) -> Table:
    def read_rows(scan: Scan, writer: RowWriter) -> Coverage:
        notes = [*table_notes]

        def read_cluster(scope: ClusterScope) -> None:
            gpu_columns = GpuColumns(ClaimedGpus(scope.list_objects))
            all_columns: Columns[RowT] = {
                "cluster": (TEXT, lambda _: scope.cluster),
                **gpu_columns.add_claims(columns),
            }
            getters = [all_columns[name][1] for name in scan.columns]
            rows = list(list_rows(scope))
            notes.extend(iter_column_notes(all_columns, scan.columns, rows))
            cells_by_row = ((get_cell(row) for get_cell in getters) for row in rows)
            writer.add_rows([None if cell == "" else cell for cell in cells] for cells in cells_by_row)
            notes.extend(gpu_columns.list_notes())

        scope_text = read_clusters(context, scan, read_cluster)
        return Coverage(scope_text, notes)

    types = {"cluster": TEXT} | {name: column_type for name, (column_type, _) in columns.items()}
    return Table(title, TableSchema(types), read_rows, is_source=True)

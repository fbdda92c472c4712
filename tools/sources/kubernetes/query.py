"""The kubernetes_query tool, which counts, lists, groups and orders the objects that meet conditions.

The result is exact over the whole list.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from pydantic import Field, JsonValue

from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import BadInput
from interlock.core.evidence.model import QueryLocator
from interlock.core.strict_model import StrictModel
from interlock.tools.sources.kubernetes.attributes import Attributes
from interlock.tools.sources.kubernetes.marker_search import remove_unsought_numbers
from interlock.tools.sources.kubernetes.names import (
    describe_unknown_labels,
    require_namespace,
)
from interlock.tools.sources.kubernetes.objects import build_object_locator
from interlock.tools.sources.kubernetes.select import (
    PARTIAL_COUNT_SUFFIX,
    Condition,
    MatchedObject,
    SelectionRequest,
    SelectionResult,
    describe_selection,
    select_objects,
)
from interlock.tools.tool import Args, Context, Result, Tool

MAX_LOCATORS = 50
MAX_EXTRA_TIES = 20
"""Maximum number of objects that are listed beyond the limit because they tie for the last position."""
OPTIONAL_ATTRIBUTES = ("ready", "endpoints")
"""Attributes that some objects of a kind cannot have.

For example, a completed pod is neither ready nor not ready.
"""
_ROW_ATTRIBUTES = (
    *(
        "containers ready",
        "status",
        "restarts",
        "node",
        "gpus",
        "image",
        "replicas",
        "ready replicas",
        "last run",
        "schedule",
    ),
    *("suspended", "version", "endpoints", "maximum", "size", "backend", "type", "age"),
)
"""Attributes that a row shows, in this order, if the object has them."""


class QueryArgs(Args):
    """The objects to select, and how to group, order and report them."""

    kind: str = Field(
        description="kind, plural or short name; `workloads` for Deployments, StatefulSets and DaemonSets"
    )
    namespace: str = Field("", description="empty: all namespaces")
    labels: str = Field("", description="label selector, such as app=api,tier!=cache")
    where: tuple[Condition, ...] = Field((), description="conditions on attributes; all have to hold")
    group_by: str = Field("", description="attribute to count by: status, namespace, node, owner, image, ...")
    order_by: str = Field(
        "", description="attribute to order by: restarts, minutes (age), replicas, ...; with group_by: count"
    )
    descending: bool = Field(True, description="the largest first")
    only_count: bool = Field(
        False, description="only the number is wanted: the least is read that gives it, few objects are named"
    )
    limit: int = Field(
        200, ge=1, le=2000, description="objects or groups named at most; the number counts them all"
    )
    cluster: str = Field("", description="empty: the default cluster")


class QueryRow(StrictModel):
    """One matching object. `line` is its index in `QueryData.lines`."""

    kind: str
    namespace: str
    name: str
    owner: str
    cells: dict[str, JsonValue]
    line: int
    created: str = ""


class QueryData(StrictModel):
    """The result of a query: the number of matches, the listed objects in order or the size of each group,
    and the same content as text lines.
    """

    about: str
    count: int
    lines: tuple[str, ...]
    rows: tuple[QueryRow, ...] = ()
    groups: tuple[tuple[str, int], ...] = ()
    whole: bool = True
    """False if the user may see only part of the list."""


class KubernetesQuery(Tool[QueryArgs]):
    """Tool that counts, filters, groups and orders Kubernetes objects."""

    name = "kubernetes_query"
    title = "Count and filter Kubernetes objects"
    description = (
        "How many objects of a kind meet conditions on their attributes (status, ready, restarts, node, owner, image, "
        "tag, missing, suspended, at maximum, endpoints, minutes since creation, ...), which they are, grouped or "
        "ordered. Exact over the complete list; `missing` names limits, requests and probes a container lacks."
    )
    systems = ("kubernetes",)
    argument_uses = (("where", "text"),)
    args = QueryArgs

    def run(self, args: QueryArgs, context: Context) -> Result:
        """Select the matching objects, then count, group or order them."""
        cluster = context.get_cluster_reader(args.cluster)
        request = _build_selection_request(args, context)
        selection = select_objects(cluster, request, context.clock.now())
        if not selection.examined_count:
            _require_namespace_and_nodes_exist(cluster, args)
        description = describe_selection(selection.plural, args.namespace, args.labels, args.where)
        description += "" if selection.is_complete else PARTIAL_COUNT_SUFFIX
        query_data, omitted_count = (
            _build_grouped_count_result if args.group_by else _build_object_list_result
        )(args, description, selection)
        unlisted_count = omitted_count - selection.unsent_count
        limits = [
            *selection.limits,
            *([f"{unlisted_count} more are counted and not named"] if unlisted_count > 0 else []),
        ]
        limits += [
            f"{count} {selection.plural} have no `{name}` and are not counted"
            for name, count in selection.without.items()
            if count and name in OPTIONAL_ATTRIBUTES
        ]
        if not selection.examined_count:
            limits += describe_unknown_labels(cluster, request.kinds, args.namespace, args.labels)
        query_locator = QueryLocator(system="kubernetes", query=f"list {description}")
        object_locators = (
            build_object_locator(cluster.name, match.kube_object)
            for match in selection.matches[:MAX_LOCATORS]
            if not match.is_name_only
        )
        return Result(
            kind="report",
            subject="",
            data=query_data.model_dump(mode="json") | {"whole": selection.is_complete},
            locators=(query_locator, *object_locators),
            limits=tuple(limits),
            summary=f"{selection.count} {selection.plural}",
            says_none_found=not selection.count,
            echoes=() if selection.count else (description, args.labels, args.namespace),
        )


def _mark_condition_value(condition: Condition, context: Context) -> Condition:
    """Give a typed address or IBAN its marker, which the redacted attributes have in its place."""
    if not isinstance(condition.value, str):
        return condition
    marked_value = context.redaction.hidden_values.mark_personal_values(condition.value)
    return condition.model_copy(update={"value": marked_value})


def _build_selection_request(args: QueryArgs, context: Context) -> SelectionRequest:
    conditions = tuple(_mark_condition_value(condition, context) for condition in args.where)
    required_attributes = {name for name in (args.group_by, args.order_by) if name not in ("", "count")}
    is_count_only = args.only_count and not (args.group_by or args.order_by)
    return SelectionRequest(
        args.kind, args.namespace, args.labels, conditions, frozenset(required_attributes), is_count_only
    )


def _require_namespace_and_nodes_exist(cluster: ClusterReads, args: QueryArgs) -> None:
    require_namespace(cluster, args.namespace)
    for condition in args.where:
        if condition.attribute == "node" and condition.operator == "is":
            cluster.get("nodes", str(condition.value))


def _build_object_list_result(
    args: QueryArgs, description: str, selection: SelectionResult
) -> tuple[QueryData, int]:
    headline = f"{description}: {selection.count}"
    if args.order_by and selection.matches:
        matches = _rank_top_matches(selection.matches, args)
        listed_matches = matches[: args.limit + MAX_EXTRA_TIES]
        return _build_query_data_with_rows(
            description,
            selection,
            [_format_ranking_line(args, description, listed_matches), headline],
            listed_matches,
        ), len(matches) - len(listed_matches)
    matches = sorted(
        (match for match in selection.matches if not match.is_name_only),
        key=lambda match: remove_unsought_numbers(match.qualified_name),
    )[: args.limit]
    return _build_query_data_with_rows(description, selection, [headline], matches), selection.count - len(
        matches
    )


def _build_query_data_with_rows(
    description: str, selection: SelectionResult, header_lines: list[str], matches: Sequence[MatchedObject]
) -> QueryData:
    rows = tuple(
        QueryRow(
            kind=match.kube_object.kind,
            namespace=match.kube_object.namespace or "",
            name=match.kube_object.name,
            owner=str(match.attributes.get("owner") or ""),
            cells=_select_row_cells(match),
            line=line,
            created=str(match.attributes.get("created") or ""),
        )
        for line, match in enumerate(matches, len(header_lines))
    )
    return QueryData(
        about=description,
        count=selection.count,
        lines=(*header_lines, *map(_format_matched_object_line, matches)),
        rows=rows,
    )


def _rank_top_matches(matches: Sequence[MatchedObject], args: QueryArgs) -> list[MatchedObject]:
    """Return the first `limit` matches in the requested order, plus all that tie with the last one.

    Ties are sorted by name. Matches without a numeric value for `order_by` are omitted. Raises BadInput if no
    match has one.
    """
    sort_values = {
        match.qualified_name: sort_value
        for match in matches
        if (sort_value := _get_numeric_attribute(match.attributes, args.order_by)) is not None
    }
    if not sort_values:
        raise BadInput(f"no {args.kind} can be ordered by {args.order_by}")
    sign = -1 if args.descending else 1
    sorted_matches = sorted(
        (match for match in matches if match.qualified_name in sort_values),
        key=lambda match: (
            sign * sort_values[match.qualified_name],
            remove_unsought_numbers(match.qualified_name),
        ),
    )
    cutoff_value = sort_values[sorted_matches[: args.limit][-1].qualified_name]
    return [
        match
        for index, match in enumerate(sorted_matches)
        if index < args.limit or sort_values[match.qualified_name] == cutoff_value
    ]


def _format_ranking_line(args: QueryArgs, description: str, ranked_matches: Sequence[MatchedObject]) -> str:
    order_description = _ORDER_DESCRIPTIONS.get((args.order_by, args.descending)) or (
        f"by {args.order_by}, {'most' if args.descending else 'fewest'} first"
    )
    display_attribute = "created" if args.order_by == "minutes" else args.order_by
    return f"{description}, {order_description}: " + ", ".join(
        f"{match.qualified_name} ({display_attribute} {match.attributes.get(display_attribute)})"
        for match in ranked_matches
    )


_ORDER_DESCRIPTIONS = {("minutes", True): "oldest first", ("minutes", False): "newest first"}


def _get_numeric_attribute(object_attributes: Attributes, attribute: str) -> float | None:
    value = object_attributes.get(attribute)
    return float(value) if isinstance(value, int | float) and not isinstance(value, bool) else None


def _select_row_cells(match: MatchedObject) -> Attributes:
    return {
        key: value for key in _ROW_ATTRIBUTES if (value := match.attributes.get(key)) not in (None, [], "")
    }


def _format_matched_object_line(match: MatchedObject) -> str:
    cells = [f"{key} {format_attribute_value(value)}" for key, value in _select_row_cells(match).items()]
    quota_usages = match.attributes.get("used")
    cells += [f"used {usage}" for usage in quota_usages] if isinstance(quota_usages, list) else []
    return f"{match.kube_object.kind} {match.qualified_name}{': ' if cells else ''}{', '.join(cells)}"


def format_attribute_value(value: JsonValue) -> str:
    """Format an attribute value as text. The elements of a list are joined with spaces."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return " ".join(map(str, value)) if isinstance(value, list) else str(value)


def _build_grouped_count_result(
    args: QueryArgs, description: str, selection: SelectionResult
) -> tuple[QueryData, int]:
    counts: Counter[str] = Counter()
    for match in selection.matches:
        value = match.attributes.get(args.group_by)
        for key in value if isinstance(value, list) else [value]:
            counts["none" if key is None else str(key)] += 1
    sign = -1 if args.descending else 1
    ranked_groups = sorted(
        counts.items(), key=lambda group: (sign * group[1], remove_unsought_numbers(group[0]))
    )
    headline = f"{description}: {len(selection.matches)}"
    if args.order_by == "count" and ranked_groups:
        cutoff_count = ranked_groups[: args.limit][-1][1]
        top_groups = [
            group
            for index, group in enumerate(ranked_groups)
            if index < args.limit or group[1] == cutoff_count
        ]
        order_word = "most" if args.descending else "fewest"
        ranking_line = f"{description} by {args.group_by}, {order_word} first: " + ", ".join(
            f"{key} ({group_size})" for key, group_size in top_groups
        )
        return QueryData(about=description, count=selection.count, lines=(ranking_line, headline)), 0
    lines = [
        f"{description} with {args.group_by} {key}: {group_size}"
        for key, group_size in ranked_groups[: args.limit]
    ]
    groups = tuple(ranked_groups[: args.limit])
    return QueryData(about=description, count=selection.count, lines=(headline, *lines), groups=groups), len(
        ranked_groups
    ) - args.limit


TOOL = KubernetesQuery()

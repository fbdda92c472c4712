"""Selects Kubernetes objects by kind, namespace and conditions on their attributes.

The conditions are evaluated here, over the complete list. They can also be formatted as text, so that a line
with a count says which objects it counts.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Literal, Self

from pydantic import ConfigDict, Field, JsonValue, model_validator

from interlock.core.clusters.discovery import ResourceType
from interlock.core.clusters.namespace_fallback import is_partial_listing
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import BadInput, Forbidden, NotServed
from interlock.core.evidence.gaps import report_error_gap, report_gap
from interlock.core.formats.image_names import shorten_image_name, split_image_name
from interlock.core.strict_model import LazyModel
from interlock.tools.sources.kubernetes.attributes import (
    Attributes,
    add_claimed_gpus,
    extract_object_attributes,
    list_attribute_names,
)
from interlock.tools.sources.kubernetes.claimed_gpus import read_claimed_gpus
from interlock.tools.sources.kubernetes.endpoints import count_ready_service_addresses
from interlock.tools.sources.kubernetes.list import describe_incomplete_listing
from interlock.tools.sources.kubernetes.names import (
    suggest_similar_object_names,
)
from interlock.tools.sources.kubernetes.table_attributes import (
    build_object_from_table_row,
    can_table_provide_attributes,
    extract_table_row_attributes,
)

WORKLOAD_KINDS = ("deployments.apps", "statefulsets.apps", "daemonsets.apps")
Operator = Literal["is", "is not", "has", "lacks", "at least", "at most", "any of", "none of"]


class Condition(LazyModel):
    """A condition on one attribute of an object."""

    model_config = ConfigDict(extra="forbid", frozen=True)

    attribute: str = Field(
        description="such as status, ready, restarts, node, owner, image, tag, gpus, suspended, endpoints, missing (limits, requests, probes)"
    )
    operator: Operator = "is"
    value: str | int | bool = ""

    @model_validator(mode="after")
    def _require_number_for_comparison(self) -> Self:
        if self.operator in ("at least", "at most"):
            try:
                float(self.value)
            except ValueError:
                raise ValueError(f"`{self.operator}` needs a number as its value") from None
        return self

    def matches_attributes(self, object_attributes: Attributes) -> bool:
        """Return whether an object with these attributes meets the condition.

        An object that lacks the attribute meets no condition.
        """
        actual = object_attributes.get(self.attribute)
        return actual is not None and _OPERATORS[self.operator](actual, self.value)

    @property
    def description(self) -> str:
        """The condition as part of a sentence, such as `with status Running`."""
        name, value = self.attribute, str(self.value)
        if isinstance(self.value, bool):
            expects_true = self.value == (self.operator == "is")
            return f"that are {'' if expects_true else 'not '}{name}"
        alternatives = " or ".join(value.split(","))
        if name == "missing":
            return f"{'with' if self.operator in ('lacks', 'none of') else 'without'} a {alternatives}"
        if self.operator in ("any of", "none of"):
            return f"with {name} {'not ' if self.operator == 'none of' else ''}{alternatives}"
        operator_text = {"is": "", "has": "", "is not": "not ", "lacks": "not "}.get(
            self.operator, f"{self.operator} "
        )
        return f"with {name} {operator_text}{value}"


def _to_string_list(attribute_value: JsonValue) -> list[str]:
    return (
        [str(element) for element in attribute_value]
        if isinstance(attribute_value, list)
        else [str(attribute_value)]
    )


def _to_float_or_nan(value: JsonValue) -> float:
    return float(value) if isinstance(value, int | float) and not isinstance(value, bool) else float("nan")


def _is_attribute_equal(actual: JsonValue, expected: str | int | bool) -> bool:
    return str(expected).lower() in [text.lower() for text in _to_string_list(actual)]


def _contains_attribute_value(actual: JsonValue, expected: str | int | bool) -> bool:
    """Return whether `expected` equals an element of `actual`, ignoring case.

    An image also matches without its tag, or by the last segment of its path.
    """
    expected_lower = str(expected).lower()
    return any(expected_lower in _build_image_name_variants(text.lower()) for text in _to_string_list(actual))


def _build_image_name_variants(image: str) -> set[str]:
    name = split_image_name(image)
    return {image, shorten_image_name(image), name.base_name, name.repository}


_OPERATORS: Mapping[str, Callable[[JsonValue, str | int | bool], bool]] = {
    "is": _is_attribute_equal,
    "is not": lambda actual, expected: not _is_attribute_equal(actual, expected),
    "has": _contains_attribute_value,
    "lacks": lambda actual, expected: not _contains_attribute_value(actual, expected),
    "at least": lambda actual, expected: _to_float_or_nan(actual) >= float(expected),
    "at most": lambda actual, expected: _to_float_or_nan(actual) <= float(expected),
    "any of": lambda actual, expected: any(
        _is_attribute_equal(actual, option) for option in str(expected).split(",")
    ),
    "none of": lambda actual, expected: (
        not any(_is_attribute_equal(actual, option) for option in str(expected).split(","))
    ),
}


@dataclass(frozen=True)
class MatchedObject:
    """A Kubernetes object with its attributes.

    `is_name_only` is true if its name is known but its namespace is not.
    """

    kube_object: KubeObject
    attributes: Attributes
    is_name_only: bool = False

    @property
    def qualified_name(self) -> str:
        """`namespace/name`, or only the name if the object has no namespace."""
        return (
            f"{self.kube_object.namespace}/{self.kube_object.name}"
            if self.kube_object.namespace
            else self.kube_object.name
        )


@dataclass(frozen=True)
class SelectionRequest:
    """A request that says which objects to select and which of their attributes to report.

    The fewer attributes it needs, the less data is read from the cluster.
    """

    kind: str
    namespace: str = ""
    labels: str = ""
    conditions: tuple[Condition, ...] = ()
    extra_attributes: frozenset[str] = frozenset()
    """Attributes needed in addition to those of the conditions, such as one to group or sort by."""
    count_only: bool = False
    """Whether only the number of objects is needed."""

    @property
    def kinds(self) -> tuple[str, ...]:
        return WORKLOAD_KINDS if self.kind == "workloads" else (self.kind,)

    @property
    def required_attributes(self) -> set[str]:
        """The names of all attributes that the request needs."""
        return {condition.attribute for condition in self.conditions} | self.extra_attributes

    @property
    def server_side_conditions(self) -> dict[str, str]:
        """The conditions that the API server can apply itself: a pod's node or phase, with the operator `is`.

        The server then does not send the other objects.
        """
        if self.kind not in ("pod", "pods"):
            return {}
        equality_conditions = {
            condition.attribute: str(condition.value)
            for condition in self.conditions
            if condition.operator == "is"
        }
        return {
            attribute: expected
            for attribute, expected in sorted(equality_conditions.items())
            if attribute == "node" or (attribute == "phase" and expected in _POD_PHASES)
        }

    @property
    def field_selector(self) -> str:
        """The server-side conditions as a Kubernetes field selector."""
        return ",".join(
            f"{_SELECTOR_FIELDS[name]}={value}" for name, value in self.server_side_conditions.items()
        )


_SELECTOR_FIELDS = {"node": "spec.nodeName", "phase": "status.phase"}
_POD_PHASES = ("Pending", "Running", "Succeeded", "Failed", "Unknown")
MIN_METADATA_ROWS = 1
"""Minimum number of rows that carry metadata when only a count is requested.

In effect, the first page carries it.
"""


@dataclass(frozen=True)
class SelectionResult:
    """The objects that met the conditions, the number examined, and notes on anything that could not be read."""

    matches: tuple[MatchedObject, ...]
    examined_count: int
    plural: str
    limits: tuple[str, ...]
    without: Mapping[str, int]
    """For each attribute in a condition, the number of objects that lack it."""
    is_complete: bool = True
    """False if some requested objects could not be read. A count then covers only the visible objects."""
    unsent_count: int = 0
    """Number of objects that the server counted but did not send."""

    @property
    def count(self) -> int:
        """The number of objects that met the conditions."""
        return len(self.matches) + self.unsent_count


@dataclass(frozen=True)
class _KindMatches:
    """The objects that were read for one resource kind."""

    type: ResourceType
    matches: list[MatchedObject]
    limits: tuple[str, ...] = ()
    is_complete: bool = True
    unsent_count: int = 0


def select_objects(cluster: ClusterReads, selection: SelectionRequest, now: datetime) -> SelectionResult:
    """Read all objects of the requested kind and return those that meet every condition.

    The kind `workloads` means Deployments, StatefulSets and DaemonSets together. If one of these is not
    served or is forbidden, that is noted in the result's limits. For a single kind, NotServed or Forbidden is
    raised instead. Unreachable is always raised, and BadInput for an unknown kind or attribute.
    """
    kinds = selection.kinds
    batches: list[_KindMatches] = []
    limits: list[str] = []
    is_complete = True
    for kind in kinds:
        try:
            batches.append(_read_objects_of_kind(cluster, replace(selection, kind=kind), now))
        except (NotServed, Forbidden) as error:
            if len(kinds) == 1:
                raise
            limits.append(report_error_gap("cluster", error))
            is_complete = is_complete and not isinstance(error, Forbidden)
    candidates = [candidate for batch in batches for candidate in batch.matches]
    limits += [limit for batch in batches for limit in batch.limits]
    plural = batches[0].type.plural if len(kinds) == 1 else selection.kind
    if plural == "services" and "endpoints" in selection.required_attributes:
        candidates = _add_endpoint_counts(
            count_ready_service_addresses(cluster, selection.namespace), candidates
        )
    selected = tuple(
        candidate
        for candidate in candidates
        if all(condition.matches_attributes(candidate.attributes) for condition in selection.conditions)
    )
    for condition in () if selected else selection.conditions:
        if condition.operator == "is" and isinstance(condition.value, str):
            limits += _describe_unknown_value(condition, candidates)
    missing_attribute_counts = {
        condition.attribute: sum(condition.attribute not in candidate.attributes for candidate in candidates)
        for condition in selection.conditions
    }
    is_complete = is_complete and all(batch.is_complete for batch in batches)
    unsent_count = sum(batch.unsent_count for batch in batches)
    return SelectionResult(
        selected,
        len(candidates) + unsent_count,
        plural,
        tuple(limits),
        missing_attribute_counts,
        is_complete,
        unsent_count,
    )


def _describe_unknown_value(condition: Condition, candidates: Sequence[MatchedObject]) -> tuple[str, ...]:
    """Name the values that are spelled almost like one that no object has."""
    attribute_values = (candidate.attributes.get(condition.attribute, []) for candidate in candidates)
    texts = sorted({text for value in attribute_values for text in _to_string_list(value)})
    similar_texts = suggest_similar_object_names(str(condition.value), texts)
    if not similar_texts or _is_attribute_equal([*texts], condition.value):
        return ()
    return (
        f"none has the {condition.attribute} {condition.value}; did you mean {' or '.join(similar_texts)}?",
    )


def _read_objects_of_kind(cluster: ClusterReads, selection: SelectionRequest, now: datetime) -> _KindMatches:
    """Read one kind in the smallest sufficient form: the server's count, table rows, or full objects."""
    resource_type = cluster.discovery.resolve_resource_type(selection.kind)
    attribute_names = list_attribute_names(resource_type.full_name)
    if unknown_names := selection.required_attributes.difference(attribute_names):
        raise BadInput(
            f"{resource_type.plural} have no attribute {min(unknown_names)!r}",
            hint=f"they have: {', '.join(attribute_names)}. kubernetes_fields reads labels and other fields",
        )
    if (
        selection.count_only
        and not selection.conditions
        and (server_count := _count_objects_on_server(cluster, resource_type, selection))
    ):
        return server_count
    needed_attributes = selection.required_attributes - selection.server_side_conditions.keys()
    if (selection.required_attributes or selection.count_only) and can_table_provide_attributes(
        resource_type.full_name, needed_attributes, has_metadata=not selection.count_only
    ):
        table_matches = _read_objects_from_table(cluster, resource_type, selection, now)
        if table_matches:
            return table_matches
    listing = cluster.list_objects(
        selection.kind,
        selection.namespace or None,
        label_selector=selection.labels,
        field_selector=selection.field_selector,
    )
    matches = [
        MatchedObject(kube_object, extract_object_attributes(kube_object, now))
        for kube_object in listing.objects
    ]
    if "gpus" in selection.required_attributes:
        claimed_gpus = read_claimed_gpus(cluster, selection.namespace)
        matches = [
            replace(match, attributes=add_claimed_gpus(match.attributes, match.kube_object, claimed_gpus))
            for match in matches
        ]
    return _KindMatches(
        listing.type, matches, describe_incomplete_listing(listing), not is_partial_listing(listing.warnings)
    )


def _count_objects_on_server(
    cluster: ClusterReads, resource_type: ResourceType, selection: SelectionRequest
) -> _KindMatches | None:
    """Count objects by fetching only one and adding the server's count of the remaining ones.

    The API calls that count an estimate, because a watch cache may lag. The store behind the API counts
    exactly. The count is available only for lists of full objects (servers before 1.27 omit it from metadata
    lists), and only without a selector. Return None if it is not available.
    """
    if selection.labels:
        return None
    listing = cluster.list_objects(selection.kind, selection.namespace or None, limit=1)
    if not listing.complete and listing.remaining_count is None:
        return None
    limits = tuple(report_gap("cluster", "cut", warning) for warning in listing.warnings)
    object_count = len(listing.objects) + (0 if listing.complete else listing.remaining_count or 0)
    return _KindMatches(resource_type, [], limits, not is_partial_listing(listing.warnings), object_count)


def _read_objects_from_table(
    cluster: ClusterReads, resource_type: ResourceType, selection: SelectionRequest, now: datetime
) -> _KindMatches | None:
    metadata_row_count = MIN_METADATA_ROWS if selection.count_only else None
    namespace = selection.namespace or None
    table = cluster.read_table(
        selection.kind,
        namespace,
        label_selector=selection.labels,
        field_selector=selection.field_selector,
        min_metadata_rows=metadata_row_count,
    )
    if table is None:
        return None
    is_cross_namespace = resource_type.namespaced and not namespace
    matches = [
        MatchedObject(
            build_object_from_table_row(row, resource_type),
            {**extract_table_row_attributes(row, resource_type, now), **selection.server_side_conditions},
            is_cross_namespace and row.kube_object is None,
        )
        for row in table.rows
    ]
    limits = tuple(report_gap("cluster", "cut", warning) for warning in table.warnings)
    return _KindMatches(resource_type, matches, limits, not is_partial_listing(table.warnings))


def _add_endpoint_counts(
    endpoint_counts: Mapping[tuple[str, str], int], matches: Iterable[MatchedObject]
) -> list[MatchedObject]:
    return [
        replace(
            service,
            attributes={
                **service.attributes,
                "endpoints": endpoint_counts.get(
                    (service.kube_object.namespace, service.kube_object.name), 0
                ),
            },
        )
        for service in matches
    ]


PARTIAL_COUNT_SUFFIX = ", of those that can be seen"
"""Text appended to every count that comes from an incomplete list."""


def describe_selection(plural: str, namespace: str, labels: str, conditions: Sequence[Condition]) -> str:
    """Describe a selection as text, such as `pods in namespace shop with status Running`."""
    namespace_clause = f" in namespace {namespace}" if namespace else ""
    labels_clause = f" with labels {labels}" if labels else ""
    return f"{plural}{namespace_clause}{labels_clause}{''.join(f' {condition.description}' for condition in conditions)}"

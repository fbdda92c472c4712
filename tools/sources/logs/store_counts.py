"""Lets a log store count lines on its own side.

Threat: the store groups and filters unredacted lines, and a sum hides which namespaces are in it.
Mechanism: without the right to search unredacted, it gets no filter and only safe labels. It always groups by
namespace too, so that each group passes the policy before it is added.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import NamedTuple, Protocol, runtime_checkable

from interlock.core.authorization import EVERY_NAMESPACE
from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import report_gap
from interlock.core.evidence.provenance import SourceRead, report_source_reads
from interlock.core.policy.unredacted_search import build_unredacted_search_refusal
from interlock.tools.sources.logs.access import LOG_SOURCE_PREFIX, can_match_hidden_namespaces
from interlock.tools.sources.logs.backend import LogQuery
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.names import (
    find_concept_labels,
    list_label_name_variants,
    read_concept_value,
)
from interlock.tools.sources.logs.settings import LogSourceSettings

ORIGIN_LABELS = ("namespace", "pod", "container")
_LEVEL_LABELS = tuple(name for name in list_label_name_variants("level") if name != "status")
"""A program's own `status` can hold any text."""
MAX_GROUPS = 50_000
FEWER_GROUPS_HINT = "count by fewer labels, with more step_seconds, or in one namespace"


@dataclass(frozen=True)
class CountRequest:
    """The query's window starts and ends at multiples of `step_seconds`, and excludes its end."""

    query: LogQuery
    labels: Sequence[str]
    step_seconds: int


class LineCount(NamedTuple):
    """The lines of one step that have these labels. A label that they lack is left out."""

    start_seconds: int
    labels: Mapping[str, str]
    lines: int


@runtime_checkable
class CountingStore(Protocol):
    """A store that can count."""

    def count_lines(self, request: CountRequest, may_see: MaySee | None) -> Iterator[LineCount]:
        """Yield the groups of every namespace. Report a gap or raise BadInput if any can be missing."""


def require_safe_request(request: CountRequest, settings: LogSourceSettings) -> None:
    safe_labels = (*ORIGIN_LABELS, "level", *settings.safe_labels)
    if (
        request.query.text
        or request.query.native_query
        or not set(request.labels) <= {*safe_labels, *_LEVEL_LABELS}
    ):
        raise build_unredacted_search_refusal(
            LOG_SOURCE_PREFIX + request.query.source,
            "the store would filter or group unredacted lines",
            f"count without a filter by {', '.join(safe_labels)}, or read the table logs",
        )


def count_visible_lines(
    store: CountingStore,
    request: CountRequest,
    queries: Sequence[LogQuery],
    names: Mapping[str, str],
    may_see: MaySee | None,
) -> list[LineCount]:
    """Return the groups that may be shown, with the requested labels. Several can have the same labels.

    `queries` are the parts of the request's query that the store gets.
    """
    namespace_fields = [*_list_label_fields("namespace", names), *list_label_name_variants("namespace")]
    fields_by_label = {label: _list_label_fields(label, names) for label in request.labels}
    fields = dict.fromkeys(name for group in (namespace_fields, *fields_by_label.values()) for name in group)
    all_groups = (
        (query, group)
        for query in queries
        for group in store.count_lines(replace(request, query=query, labels=[*fields]), may_see)
    )
    groups = list(islice(all_groups, MAX_GROUPS + 1))
    if len(groups) > MAX_GROUPS:
        raise BadInput(f"the count has more than {MAX_GROUPS:,} groups", hint=FEWER_GROUPS_HINT)
    counts = []
    read_namespaces = {request.query.namespace}
    is_restricted = can_match_hidden_namespaces(request.query, may_see)
    for query, group in groups:
        if query.namespace not in ("", read_concept_value("namespace", group.labels, names)):
            continue
        namespace_values = filter(None, map(group.labels.get, namespace_fields))
        namespaces = {namespace for value in namespace_values for namespace in value.split(",")}
        if may_see and not (namespaces and all(map(may_see, namespaces))):
            is_restricted = True
            continue
        read_namespaces |= namespaces or {EVERY_NAMESPACE}
        labels = {
            label: value
            for label, label_fields in fields_by_label.items()
            if (value := next(filter(None, map(group.labels.get, label_fields)), ""))
        }
        counts.append(group._replace(labels=labels))
    if is_restricted:
        report_gap("logs", "restricted", "the lines of namespaces that the policy keeps from you")
    report_source_reads(
        SourceRead(LOG_SOURCE_PREFIX + request.query.source, name) for name in read_namespaces
    )
    return counts


def _list_label_fields(label: str, names: Mapping[str, str]) -> list[str]:
    if label == "level":
        return find_concept_labels(label, _LEVEL_LABELS, names)
    return (
        find_concept_labels(label, list_label_name_variants(label), names)
        if label in ORIGIN_LABELS
        else [label]
    )

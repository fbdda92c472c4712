"""Finds the sizes, limits and counts that a write changes, and assesses a write as if it began at other values."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import override

from pydantic import JsonValue

from interlock.core.assessment.cluster import ClusterChange
from interlock.core.assessment.live_objects import LiveObjects, Objects
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.object_diff import FieldChange, Object, diff_objects
from interlock.core.clusters.objects import KubeObject, build_ref, get_scale_target
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.clusters.shape_changes import index_elements_by_name

_RESOURCE_NAME = r'(?:[\w-]+|"[\w./-]+")'
_BOUND_PATTERN = re.compile(
    r"spec\.(?:hard\..+|replicas|m(?:in|ax)Replica(?:s|Count)|limits\[\d+\]\.max\.[\w-]+"
    rf"|(?:.+\.)?resources\.(?:limits|requests)\.{_RESOURCE_NAME}|.+\.emptyDir\.sizeLimit)"
)
FieldPath = tuple[str, ...]


@dataclass(frozen=True)
class BoundChange:
    """A size, limit or count of one object, before and after a write. A value is None where it is not set."""

    subject: str
    path: FieldPath
    before: JsonValue
    after: JsonValue
    running_count: int = 0
    """Of an autoscaler, the pods that it ran before the write."""

    @property
    def old_amount(self) -> Decimal | None:
        return parse_quantity(self.before)

    @property
    def new_amount(self) -> Decimal | None:
        return parse_quantity(self.after)


def is_bound(change: FieldChange) -> bool:
    """Return whether the field is a size, a limit or a count, and holds nothing but a quantity."""
    values = [value for value in (change.before, change.after) if value is not None]
    return bool(_BOUND_PATTERN.fullmatch(change.dotted_path)) and None not in map(parse_quantity, values)


def list_bound_changes(before: Object, after: Object, *, running_count: int = 0) -> list[BoundChange]:
    """Return the bounds that differ. A creation or a deletion changes none."""
    if not before or not after:
        return []
    subject = str(build_ref(KubeObject(after)))
    return [
        BoundChange(subject, change.path, change.before, change.after, running_count)
        for change in diff_objects(before, after).changes
        if is_bound(change)
    ]


def list_harms_of_bounds(after: Object, bounds: Sequence[BoundChange]) -> list[ChangeFinding]:
    """Return the harms of one write that changes only these bounds, and leads to `after`."""
    from interlock.core.assessment.objects import assess_cluster_change

    before: JsonValue = dict(after)
    for bound in bounds:
        before = _replace_field(before, bound.path, bound.before)
    assert isinstance(before, dict)
    ref = build_ref(KubeObject(after))
    running_count = max(bound.running_count for bound in bounds)
    change = ClusterChange(
        _KnownObjects(_list_autoscaled_objects(before, running_count)),
        before={ref: KubeObject(before)},
        after={ref: KubeObject(after)},
        environments={},
        is_pruned=False,
    )
    return [finding for finding in assess_cluster_change(change).findings if finding.is_harm]


class _KnownObjects(LiveObjects):
    """A cluster of which only some objects are known."""

    def __init__(self, objects: Iterable[KubeObject]) -> None:
        super().__init__()
        self._objects = {build_ref(entry): entry for entry in objects}

    @override
    def list_objects(self, kind: str, namespace: str) -> Objects | None:
        return {ref: entry for ref, entry in self._objects.items() if ref.kind == kind} or None


def _list_autoscaled_objects(autoscaler: Object, running_count: int) -> list[KubeObject]:
    """Return an autoscaler and its workload, as far as the checks read the running pods from them."""
    if not running_count:
        return []
    target = get_scale_target(KubeObject(autoscaler))
    metadata: JsonValue = {"namespace": target.namespace, "name": target.name}
    return [
        KubeObject({**autoscaler, "status": {"currentReplicas": running_count}}),
        KubeObject({"kind": target.kind, "metadata": metadata, "spec": {"replicas": running_count}}),
    ]


def _replace_field(document: JsonValue, path: FieldPath, value: JsonValue) -> JsonValue:
    """Return a copy with another value in a field, unless its list entry is gone. `path` is written as in a diff."""
    if not path:
        return value
    if isinstance(document, dict) and not path[0].startswith("["):
        return {**document, path[0]: _replace_field(document.get(path[0], {}), path[1:], value)}
    if not isinstance(document, list):
        return document
    label = path[0][1:-1]
    labels = list(index_elements_by_name(document) or map(str, range(len(document))))
    if label not in labels:
        return document
    index = labels.index(label)
    return [*document[:index], _replace_field(document[index], path[1:], value), *document[index + 1 :]]

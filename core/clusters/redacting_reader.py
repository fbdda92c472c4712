"""A cluster reader that hands out only redacted records.

Threat: a filter, order or count over real values tells a secret that the result itself hides.

Mechanism: every object, table row, log and history record is redacted on its own before the caller gets it.
Selectors and limits apply to the redacted records; see `selector_plan`. The reader forwards nothing else, so it
offers no transport and no snapshot.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from functools import partial
from typing import Unpack

from interlock.core.clusters.history_records import DEFAULT_RECORD_LIMIT, POD_LOGS, HistoryPage, HistoryRecord
from interlock.core.clusters.log_redaction import redact_limited_log, redact_log
from interlock.core.clusters.objects import KubeObject, cache_on_object
from interlock.core.clusters.reader import ClusterReads, Listing, ListOptions, TableOptions
from interlock.core.clusters.record_redaction import (
    Record,
    TextFields,
    get_text_fields,
    hide_copied_cells,
    may_be_custom_resource,
    redact_objects,
    redact_records,
)
from interlock.core.clusters.sanitize import LAST_APPLIED_ANNOTATION
from interlock.core.clusters.selector_plan import FieldTest, SelectorPlan, plan_selectors
from interlock.core.clusters.tables import Table, TableRow
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.redaction import Redactor

_ListReader = Callable[..., Listing]
_SECOND_READ_FACTOR = 10


class RedactingReader:
    """Redacts what `reader` returns.

    With a selector, a cut list has no `remaining_count`, as on a server. Listed objects lack the manifest that
    `kubectl apply` stores, and listed pods lack `managedFields`.
    """

    def __init__(self, reader: ClusterReads, redactor: Redactor) -> None:
        self._reader = reader
        self._redactor = redactor
        self.name = reader.name
        self.discovery = reader.discovery
        self.prefetcher = getattr(reader, "prefetcher", None)

    def get(self, resource: str, name: str, namespace: str | None = None) -> KubeObject:
        kube_object = self._reader.get(resource, name, namespace)
        (document,) = redact_records([kube_object.raw], get_text_fields(kube_object.resource), self._redactor)
        return KubeObject(document, kube_object.resource)

    def list_objects(
        self, resource: str, namespace: str | None = None, **options: Unpack[ListOptions]
    ) -> Listing:
        plan = self._plan_selectors(resource, options)
        read_list = partial(
            self._reader.list_objects, resource, namespace, columns=options.get("columns", "")
        )
        return self._list_matches(read_list, plan, options.get("limit"))

    def list_metadata(
        self, resource: str, namespace: str | None = None, **options: Unpack[ListOptions]
    ) -> Listing:
        """List the objects' metadata, or whole objects if a selected field can hold a hidden value."""
        plan = self._plan_selectors(resource, options)
        read_objects = self._reader.list_objects if plan.field_tests else self._reader.list_metadata
        return self._list_matches(partial(read_objects, resource, namespace), plan, options.get("limit"))

    def read_table(
        self, resource: str, namespace: str | None = None, **options: Unpack[TableOptions]
    ) -> Table | None:
        """Return the table, or None if a selected field can hold a hidden value, which no row would show."""
        plan = self._plan_selectors(resource, options)
        if plan.field_tests:
            return None
        min_metadata_rows = None if plan.label_requirements else options.get("min_metadata_rows")
        table = self._reader.read_table(
            resource, namespace, min_metadata_rows=min_metadata_rows, **plan.server_selectors
        )
        if table is None:
            return None
        table = replace(table, rows=tuple(self._iter_redacted_rows(table)))
        if not plan.label_requirements:
            return table
        matches = tuple(row for row in table.rows if row.kube_object and plan.matches_labels(row.kube_object))
        warnings = plan.list_warnings([row.kube_object for row in table.rows if row.kube_object])
        return replace(table, rows=matches, warnings=(*table.warnings, *warnings))

    def logs(
        self,
        namespace: str,
        pod: str,
        container: str = "",
        *,
        previous: bool = False,
        tail: int | None = None,
        since_seconds: int | None = None,
        limit_bytes: int = 1_000_000,
        timestamps: bool = True,
    ) -> str:
        """Return a container's redacted log. Only `is_log_cut` can tell whether the byte limit ended it."""
        log_text = self._reader.logs(
            namespace,
            pod,
            container,
            previous=previous,
            tail=tail,
            since_seconds=since_seconds,
            limit_bytes=limit_bytes,
            timestamps=timestamps,
        )
        return redact_limited_log(log_text, limit_bytes, self._redactor)

    def read_history(
        self,
        resource: str,
        namespace: str | None = None,
        *,
        name: str = "",
        since: datetime | None = None,
        limit: int = DEFAULT_RECORD_LIMIT,
    ) -> HistoryPage:
        """Return the history's records, redacted again, because older rules may have missed a value."""
        page = self._reader.read_history(resource, namespace, name=name, since=since, limit=limit)
        names = [{"name": record.name, "owner": record.owner} for record in page.records]
        redacted_names = redact_records(names, dict.fromkeys(("name", "owner")), self._redactor)
        records = tuple(
            _RedactedRecord(
                id=record.id,
                resource=record.resource,
                namespace=record.namespace,
                name=str(record_names["name"]),
                owner=str(record_names["owner"]),
                at=record.at,
                compressed_body=b"",
                read_body=partial(self._redact_body, record),
            )
            for record, record_names in zip(page.records, redacted_names, strict=True)
        )
        return replace(page, records=records)

    def version(self) -> str:
        return self._reader.version()

    def _plan_selectors(self, resource: str, options: ListOptions | TableOptions) -> SelectorPlan:
        full_name = self.discovery.resolve_resource_type(resource).full_name
        return plan_selectors(full_name, options, self._redactor)

    def _list_matches(self, read_list: _ListReader, plan: SelectorPlan, limit: int | None) -> Listing:
        if not plan.label_requirements and not plan.field_tests:
            listing = read_list(limit=limit, **plan.server_selectors)
            return replace(listing, objects=tuple(self._redact_objects(listing.objects)))
        # One match beyond the limit proves that the list is cut. The server's own word may count hidden matches.
        server_limits = (None,) if limit is None else (limit + 1, _SECOND_READ_FACTOR * (limit + 1), None)
        for server_limit in server_limits:
            listing = read_list(limit=server_limit, **plan.server_selectors)
            candidates = self._select_by_fields(listing.objects, plan, read_list)
            matches = tuple(filter(plan.matches_labels, candidates))
            is_cut = limit is not None and len(matches) > limit
            if is_cut or listing.complete:
                break
        return replace(
            listing,
            objects=matches[:limit],
            complete=listing.complete and not is_cut,
            remaining_count=None,
            warnings=(*listing.warnings, *plan.list_warnings(candidates)),
        )

    def _select_by_fields(
        self, objects: Sequence[KubeObject], plan: SelectorPlan, read_list: _ListReader
    ) -> list[KubeObject]:
        """Return the redacted form of the objects that pass the plan's field tests."""
        field_filters = [_build_field_filter(test, plan, read_list) for test in plan.field_tests]
        return [
            redacted_object
            for kube_object, redacted_object in zip(objects, self._redact_objects(objects), strict=True)
            if all(matches_field(kube_object, redacted_object) for matches_field in field_filters)
        ]

    def _redact_objects(self, objects: Sequence[KubeObject]) -> list[KubeObject]:
        if not objects:
            return []
        resource = objects[0].resource
        redacted_objects = redact_objects([*map(_omit_bulky_metadata, objects)], self._redactor)
        if not any(kube_object.cells for kube_object in objects):
            return redacted_objects
        all_cells = self._redact_cells([kube_object.cells for kube_object in objects], resource)
        return [
            KubeObject(redacted.raw, resource, hide_copied_cells(kube_object, redacted.raw, cells))
            for kube_object, redacted, cells in zip(objects, redacted_objects, all_cells, strict=True)
        ]

    def _redact_cells(self, cells: Sequence[Record], resource: str) -> list[Record]:
        # The columns of a custom resource can have any name, such as `password`.
        text_columns: TextFields = (
            {} if may_be_custom_resource(resource) or not cells else dict.fromkeys(cells[0])
        )
        return redact_records(cells, text_columns, self._redactor)

    def _iter_redacted_rows(self, table: Table) -> Iterator[TableRow]:
        redacted_cells = self._redact_cells([row.cells for row in table.rows], table.type.full_name)
        objects = iter(self._redact_objects([row.kube_object for row in table.rows if row.kube_object]))
        for row, row_cells in zip(table.rows, redacted_cells, strict=True):
            yield TableRow(row_cells, next(objects) if row.kube_object else None, row.terminal_phase)

    def _redact_body(self, record: HistoryRecord) -> JsonView:
        body = dict(record.parse_body().raw)
        log_fields = {}
        if record.resource == POD_LOGS:
            log_fields["text"] = redact_log(str(body.pop("text", "")), self._redactor)
        redacted_body = view_json(self._redactor.clean_value(body)[0])
        return JsonView({**redacted_body.raw, **log_fields})


@dataclass(frozen=True)
class _RedactedRecord(HistoryRecord):
    """A record whose body is redacted when it is read. Most callers read few of a page's bodies."""

    read_body: Callable[[], JsonView]

    def parse_body(self) -> JsonView:
        return self.read_body()


@cache_on_object
def _omit_bulky_metadata(kube_object: KubeObject) -> KubeObject:
    """Leave out what no tool shows of a listed object, and what would cost most to redact."""
    metadata = dict(kube_object.get_child("metadata").raw)
    if kube_object.resource == "pods":
        metadata.pop("managedFields", None)
    annotations = metadata.get("annotations")
    if isinstance(annotations, dict) and LAST_APPLIED_ANNOTATION in annotations:
        metadata["annotations"] = {
            key: value for key, value in annotations.items() if key != LAST_APPLIED_ANNOTATION
        }
    return KubeObject({**kube_object.raw, "metadata": metadata}, kube_object.resource)


def _build_field_filter(
    test: FieldTest, plan: SelectorPlan, read_list: _ListReader
) -> Callable[[KubeObject, KubeObject], bool]:
    """Build a test of an object and its redacted form. The server says which objects have a field's value."""
    if not test.requirement.is_negated:
        return test.is_value_shown
    equal_objects = read_list(**plan.build_excluded_selectors(test)).objects
    equal_names = {(equal_object.namespace, equal_object.name) for equal_object in equal_objects}

    def lacks_value(kube_object: KubeObject, redacted_object: KubeObject) -> bool:
        is_equal = (kube_object.namespace, kube_object.name) in equal_names
        return not (is_equal and test.is_value_shown(kube_object, redacted_object))

    return lacks_value

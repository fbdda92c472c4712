"""The compact formats in which a list can be requested: a Table of cells, or metadata only.

Source: Kubernetes API concepts, "Receiving resources as Tables" and "Metadata-only fetches".
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.core.clusters.discovery import ResourceType
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView

TABLE_MEDIA_TYPE = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"
METADATA_MEDIA_TYPE = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,application/json"


@dataclass(frozen=True)
class TableRow:
    """One object as a row of the server's table.

    `cells` is keyed by lower-case column name. `kube_object` holds the object's metadata, or is None if only
    cells were requested. `terminal_phase` is `Succeeded` or `Failed` for a finished pod, because no cell
    shows this reliably.
    """

    cells: Mapping[str, JsonValue]
    kube_object: KubeObject | None
    terminal_phase: str = ""


@dataclass(frozen=True)
class Table:
    """The table rows of one kind.

    `warnings` are the server's messages about objects that are missing from the table.
    """

    type: ResourceType
    rows: tuple[TableRow, ...]
    warnings: tuple[str, ...] = ()


def parse_table_columns(page: JsonView) -> list[str]:
    """Return the column names of a Table in lower case, because their case differs between Kubernetes
    versions.
    """
    return [column.get_text("name").lower() for column in page.get_children("columnDefinitions")]


def parse_printed_cells(
    raw_row: JsonView, definitions: list[JsonView], *, is_wide: bool
) -> dict[str, JsonValue]:
    """Return the cells that `kubectl get` shows, with or without `-o wide`. A repeated name gets its position."""
    raw_cells = raw_row.get_value("cells")
    cells: dict[str, JsonValue] = {}
    for column, cell in zip(definitions, raw_cells if isinstance(raw_cells, list) else [], strict=False):
        name = column.get_text("name").lower()
        if is_wide or not column.get_int("priority"):
            cells[f"{name} {len(cells) + 1}" if name in cells or name == "namespace" else name] = cell
    return cells


def parse_table_row(raw_row: JsonView, columns: list[str], kube_object: KubeObject | None) -> TableRow:
    cells = raw_row.get_value("cells")
    terminal_phases = [
        condition.get_text("reason")
        for condition in raw_row.get_children("conditions")
        if condition.get_text("type") == "Completed"
    ]
    cells_by_column = dict(zip(columns, cells if isinstance(cells, list) else [], strict=False))
    return TableRow(cells_by_column, kube_object, next(iter(terminal_phases), ""))

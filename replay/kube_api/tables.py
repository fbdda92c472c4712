r"""Builds the Table that `kubectl get` requests (server-side printing), with the columns of Kubernetes 1.20.

Ages are relative to the replay's current time. Each family of kinds has a module in `printers/`, which is
discovered through its `PRINTERS`.

A custom resource definition specifies its columns in JSONPath. The subset that real definitions use is
supported: `.a.b`, `['a.b']`, `\\.` in a key, `[0]`, `[*]`, `[?(@.type=="Ready")]`. Any other path prints
nothing.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from datetime import UTC, datetime
from functools import cache
from typing import Literal, cast

from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import parse_time_or_none
from interlock.replay.kinds import BUILT_IN_KINDS, Kind, PrinterColumn
from interlock.replay.kube_api import printers
from interlock.replay.kube_api.printers.cells import (
    NAME_COLUMN,
    Cell,
    Column,
    Json,
    Printer,
    format_short_duration,
)

IncludeObject = Literal["None", "Metadata", "Object"]
_DEFAULT_CUSTOM_COLUMNS = (PrinterColumn("Age", "date", ".metadata.creationTimestamp"),)
_BUILT_IN_GROUPS = {group for group, _ in BUILT_IN_KINDS} | {"extensions", "flowcontrol.apiserver.k8s.io"}
_JSON_PATH_STEP_PATTERN = re.compile(
    r"""\.(?P<key>(?:\\.|[^.\[\\])+)"""
    r"""|\[(?P<index>-?\d+)\]|\[(?P<all>\*)\]|\[(?P<quote>['"])(?P<quoted>.*?)(?P=quote)\]"""
    r"""|\[\?\(@\.(?P<field>[\w./-]+)\s*==\s*(?P<mark>['"])(?P<wanted>.*?)(?P=mark)\)\]"""
)


def build_object_table(
    objects: Iterable[Json],
    kind: Kind,
    now: datetime,
    metadata: Json,
    *,
    include: IncludeObject,
    version: str,
) -> Json:
    """Build the Kubernetes Table for objects of one kind."""
    printer = select_table_printer(kind)
    rows = [_build_table_row(obj, printer, now, include, version) for obj in objects]
    envelope = {"kind": "Table", "apiVersion": f"meta.k8s.io/{version}", "metadata": metadata}
    return {**envelope, "columnDefinitions": [column.to_json() for column in printer.columns], "rows": rows}


def select_table_printer(kind: Kind) -> Printer:
    """Return the table printer for a kind.

    This is its built-in printer if it has one. A custom resource gets the columns of its definition, or else
    name and age. Any other kind gets name and creation time.
    """
    built_in_printer = _load_printer_registry().get(kind.key)
    if built_in_printer:
        return built_in_printer
    if kind.columns is not None or kind.group not in _BUILT_IN_GROUPS:
        return build_custom_resource_printer(kind.columns or _DEFAULT_CUSTOM_COLUMNS)
    return _DEFAULT_PRINTER


def build_partial_object_metadata(obj: Json, version: str) -> Json:
    """Return a PartialObjectMetadata that holds only the object's metadata."""
    envelope = {"kind": "PartialObjectMetadata", "apiVersion": f"meta.k8s.io/{version}"}
    return {**envelope, "metadata": obj["metadata"]}


def _build_table_row(
    obj: Json, printer: Printer, now: datetime, include: IncludeObject, version: str
) -> Json:
    row: Json = {"cells": printer.build_cells(obj, now)}
    conditions = printer.build_conditions(obj)
    row |= {"conditions": conditions} if conditions else {}
    match include:
        case "None":
            return row | {"object": None}
        case "Object":
            return row | {"object": obj}
    return row | {"object": build_partial_object_metadata(obj, version)}


def _build_name_and_creation_cells(obj: Json, _now: datetime) -> list[Cell]:
    kube_object = KubeObject(obj)
    created_at = kube_object.created_at
    created_text = created_at.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ") if created_at else None
    return [kube_object.name, created_text]


_DEFAULT_PRINTER = Printer([NAME_COLUMN, Column("Created At", "date")], _build_name_and_creation_cells)


@cache
def _load_printer_registry() -> dict[tuple[str, str], Printer]:
    import importlib
    import pkgutil

    registry: dict[tuple[str, str], Printer] = {}
    for module in pkgutil.iter_modules(printers.__path__):
        registry |= getattr(importlib.import_module(f"{printers.__name__}.{module.name}"), "PRINTERS", {})
    return registry


def build_custom_resource_printer(printer_columns: tuple[PrinterColumn, ...]) -> Printer:
    """Build a table printer for the recorded columns of a custom resource."""

    def build_row_cells(obj: Json, now: datetime) -> list[Cell]:
        return [
            KubeObject(obj).name,
            *(_build_custom_column_cell(obj, column, now) for column in printer_columns),
        ]

    return Printer([NAME_COLUMN, *map(_convert_printer_column, printer_columns)], build_row_cells)


def _convert_printer_column(printer_column: PrinterColumn) -> Column:
    column_type = cast(Literal["string", "integer", "boolean", "date", "number"], printer_column.type)
    return Column(
        printer_column.name,
        column_type,
        printer_column.format,
        printer_column.priority,
        printer_column.description,
    )


def _build_custom_column_cell(obj: Json, column: PrinterColumn, now: datetime) -> Cell:
    values = list(evaluate_json_path(obj, column.json_path))
    if not values:
        return None
    if column.type == "string":
        return " ".join(map(_format_json_value, values))
    return _convert_to_column_type(values[0], column.type, now)


def _convert_to_column_type(value: object, column_type: str, now: datetime) -> Cell:
    match column_type:
        case "date":
            moment = parse_time_or_none(value) if isinstance(value, str) else None
            return format_short_duration(now - moment) if moment else "<invalid>"
        case "integer" if isinstance(value, (int, float)) and not isinstance(value, bool):
            return int(value)
        case "number" if isinstance(value, (int, float)) and not isinstance(value, bool):
            return value
        case "boolean" if isinstance(value, bool):
            return value
    return None


def _format_json_value(value: object) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    return json.dumps(value, separators=(",", ":")) if isinstance(value, (dict, list)) else str(value)


def evaluate_json_path(obj: object, path: str) -> Iterator[object]:
    """Yield the values that a JSONPath selects. Yield nothing if the path is outside the supported subset."""
    path = path.strip().removeprefix("{").removesuffix("}").removeprefix("$")
    position, values = 0, [obj]
    while position < len(path):
        step = _JSON_PATH_STEP_PATTERN.match(path, position)
        if not step:
            return
        position = step.end()
        values = [value for parent in values for value in _apply_json_path_step(parent, step)]
    yield from (value for value in values if value is not None)


def _apply_json_path_step(parent: object, step: re.Match[str]) -> Iterator[object]:
    if step["index"] is not None:
        yield from parent[int(step["index"]) :][:1] if isinstance(parent, list) else ()
    elif step["all"]:
        if isinstance(parent, list):
            yield from parent
        elif isinstance(parent, dict):
            yield from parent.values()
    elif step["field"]:
        elements = parent if isinstance(parent, list) else []
        yield from (
            element
            for element in elements
            if isinstance(element, dict)
            and JsonView(element).get_value(*step["field"].split(".")) == step["wanted"]
        )
    elif isinstance(parent, dict):
        key = step["quoted"] if step["quote"] else re.sub(r"\\(.)", r"\1", step["key"])
        yield parent.get(key)

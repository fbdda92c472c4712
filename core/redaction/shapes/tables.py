"""The shape of a table in JSON, whose column names stand apart from its values."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from interlock.core.redaction.names import infer_secret_kind, may_name_secret
from interlock.core.redaction.rules.documents import is_secret_cell
from interlock.core.redaction.shapes import SecretPath, Shape


def find_secret_cell_paths(node: Mapping[str, object]) -> Iterator[SecretPath]:
    """Yield the paths of the secrets in each list of rows that stands beside `columns`."""
    columns = node.get("columns")
    if not isinstance(columns, list):
        return
    names = [column.get("name") if isinstance(column, dict) else column for column in columns]
    secret_names = {
        index: name for index, name in enumerate(names) if isinstance(name, str) and may_name_secret(name)
    }
    if not secret_names:
        return
    for key, row_index, row in _iter_rows(node, len(columns)):
        for index, name in secret_names.items():
            if is_secret_cell(name, str(row[index])):
                yield (key, row_index, index), infer_secret_kind(name)


def _iter_rows(node: Mapping[str, object], width: int) -> Iterator[tuple[str, int, list[object]]]:
    for key, rows in node.items():
        if not isinstance(rows, list):
            continue
        for index, row in enumerate(rows):
            if isinstance(row, list) and len(row) == width:
                yield key, index, row


SHAPES: tuple[Shape, ...] = (
    Shape("table", "query results in JSON", ('"columns',), find_secret_cell_paths,
          {"columns": ["password"], "rows": [["SECRET-11"]]}, "SECRET-11"),
)  # fmt: skip

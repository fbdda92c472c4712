"""Building blocks for table printers: columns, cells, and the Kubernetes formats for ages, selectors and
truncated lists.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any, Literal

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.selectors import format_match_expression
from interlock.core.formats.json_view import JsonView

Json = dict[str, Any]
Cell = str | int | float | bool | None
Value = Cell | datetime
"""What a printer reads from an object. A time is printed as its age."""
NONE = "<none>"
UNSET = "<unset>"
UNKNOWN = "<unknown>"
MAX_LISTED_VALUES = 3


@dataclass(frozen=True)
class Column:
    """One column definition of a Table."""

    name: str
    type: Literal["string", "integer", "boolean", "date", "number"] = "string"
    format: str = ""
    priority: int = 0
    description: str = ""

    def to_json(self) -> Json:
        """Return the column as an entry of `columnDefinitions`."""
        identity_fields = {"name": self.name, "type": self.type, "format": self.format}
        return identity_fields | {"description": self.description, "priority": self.priority}


@dataclass(frozen=True)
class Printer:
    """The table columns of a kind, with the functions that build the cells and the conditions of one object's
    row.
    """

    columns: Sequence[Column]
    build_cells: Callable[[Json, datetime], list[Cell]]
    build_conditions: Callable[[Json], list[Json]] = lambda _: []


NAME_COLUMN = Column("Name", format="name")


def parse_column_specs(specs: str) -> list[Column]:
    """Return the Name column followed by the columns in `specs`.

    Columns are separated by `|` and written as `Ready` or `Restarts:integer`. Columns after `||` appear only
    in wide output.
    """
    default_specs, _, wide_specs = specs.partition("||")
    return [
        NAME_COLUMN,
        *(_parse_column_spec(spec, 0) for spec in default_specs.split("|")),
        *(_parse_column_spec(spec, 1) for spec in wide_specs.split("|") if wide_specs),
    ]


def _parse_column_spec(spec: str, priority: int) -> Column:
    name, _, column_type = spec.strip().partition(":")
    return Column(name, column_type or "string", priority=priority)  # type: ignore[arg-type]


def build_printer(
    columns: str | Sequence[Column],
    read_values: Callable[[KubeObject], Sequence[Value]],
    *,
    format_name: Callable[[KubeObject], str] = lambda kube_object: kube_object.name,
    build_conditions: Callable[[Json], list[Json]] = lambda _: [],
) -> Printer:
    """Build the printer of a built-in kind. `read_values` gives the cells of all columns but Name and Age."""
    all_columns = parse_column_specs(columns) if isinstance(columns, str) else columns

    def build_cells(obj: Json, now: datetime) -> list[Cell]:
        kube_object = KubeObject(obj)
        common_values: dict[str, Value] = {
            "Name": format_name(kube_object),
            "Age": kube_object.created_at or UNKNOWN,
        }
        own_values = iter(read_values(kube_object))
        values = [
            common_values[column.name] if column.name in common_values else next(own_values)
            for column in all_columns
        ]
        return [
            format_short_duration(now - value) if isinstance(value, datetime) else value for value in values
        ]

    return Printer(all_columns, build_cells, build_conditions)


def get_count(view: JsonView, *path: str) -> int:
    """Return the integer at a path, or 0 if there is none."""
    return view.get_int(*path) or 0


def format_short_duration(duration: timedelta) -> str:
    """Format a duration with as many units as Kubernetes shows: `90s`, `5m30s`, `3h12m`, `6d4h`, `1y200d`."""
    seconds = int(duration.total_seconds())
    if seconds < 0:
        return "0s" if duration.total_seconds() > -2 else "<invalid>"
    minutes, hours = seconds // 60, seconds // 3600
    if seconds < 120:
        return f"{seconds}s"
    if minutes < 180:
        return _format_two_unit_duration(minutes, "m", seconds % 60, "s") if minutes < 10 else f"{minutes}m"
    if hours < 48:
        return _format_two_unit_duration(hours, "h", minutes % 60, "m") if hours < 8 else f"{hours}h"
    return _format_multi_day_duration(hours)


def _format_multi_day_duration(hours: int) -> str:
    days = hours // 24
    if days < 8:
        return _format_two_unit_duration(days, "d", hours % 24, "h")
    if days < 365 * 2:
        return f"{days}d"
    years = days // 365
    return _format_two_unit_duration(years, "y", days % 365, "d") if years < 8 else f"{years}y"


def _format_two_unit_duration(large: int, large_unit: str, small: int, small_unit: str) -> str:
    return f"{large}{large_unit}{small}{small_unit}" if small else f"{large}{large_unit}"


def format_label_set(labels: JsonView) -> str:
    """Format labels as `a=b,c=d`, sorted by key, or return `<none>` if there are none."""
    return ",".join(f"{key}={value}" for key, value in sorted(labels.raw.items())) or NONE


def format_label_selector(selector: JsonView) -> str:
    """Format a LabelSelector as `a=b,c in (d,e),!f`, sorted by key."""
    terms = [(key, f"{key}={value}") for key, value in selector.get_child("matchLabels").raw.items()]
    for expression in selector.get_children("matchExpressions"):
        values = sorted(expression.get_string_list("values"))
        sorted_expression = JsonView({**expression.raw, "values": [*values]})
        terms.append((expression.get_text("key"), format_match_expression(sorted_expression)))
    return ",".join(term for _, term in sorted(terms, key=lambda keyed_term: keyed_term[0]))


def format_truncated_list(values: Sequence[str]) -> str:
    """Join the first values with commas, and append `+ N more...` if values were omitted."""
    first_values = ",".join(values[:MAX_LISTED_VALUES])
    omitted_count = len(values) - MAX_LISTED_VALUES
    return f"{first_values} + {omitted_count} more..." if omitted_count > 0 else first_values

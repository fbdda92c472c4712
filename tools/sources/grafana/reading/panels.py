"""Finds the panels of a dashboard definition, also in collapsed rows and in the `rows` of old versions."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.grafana.links import GrafanaLink

_MIXED_SOURCE = "-- Mixed --"


@dataclass(frozen=True)
class Panel:
    """A panel with queries. `row_repeat` names the variable for whose values its row is repeated."""

    id: str
    definition: JsonView
    row_repeat: str = ""

    @property
    def title(self) -> str:
        return self.definition.get_text("title") or self.definition.get_text("libraryPanel", "name")

    @property
    def library_uid(self) -> str:
        return self.definition.get_text("libraryPanel", "uid")

    @property
    def targets(self) -> list[JsonView]:
        """The queries, without hidden ones and the empty ones that Grafana's editor leaves."""
        return [
            target
            for target in self.definition.get_children("targets")
            if not target.get_bool("hide")
            and target.get_value("expr") != ""
            and target.raw.keys() - {"refId", "datasource"}
        ]

    @property
    def unit(self) -> str:
        units = [
            self.definition.get_text("fieldConfig", "defaults", "unit"),
            self.definition.get_text("format"),
            *(axis.get_text("format") for axis in self.definition.get_children("yaxes")[:1]),
        ]
        return next(filter(None, units), "")

    @property
    def calculations(self) -> list[str]:
        """The functions that reduce a series to a number, in the panel or its legend."""
        options = self.definition.get_child("options")
        return options.get_string_list("reduceOptions", "calcs") + options.get_string_list("legend", "calcs")

    def get_source_reference(self, target: JsonView) -> str:
        """Return the data source of a query. The panel's own one wins, unless it is mixed."""
        panel_reference = read_source_reference(self.definition)
        if panel_reference in ("", _MIXED_SOURCE):
            return read_source_reference(target)
        return panel_reference


def read_source_reference(definition: JsonView) -> str:
    """Return the UID or the name of a data source, or '' for the default one."""
    return definition.get_text("datasource", "uid") or definition.get_text("datasource")


def list_panels(dashboard: JsonView) -> list[Panel]:
    """List the panels that have queries. A panel without a unique id gets the next free one."""
    definitions = list(_iter_panel_definitions(dashboard))
    last_id = max((definition.get_int("id") or 0 for definition, _ in definitions), default=0)
    panels: dict[int, Panel] = {}
    for definition, row_repeat in definitions:
        panel_id = definition.get_int("id")
        if not panel_id or panel_id in panels:
            last_id += 1
            panel_id = last_id
        panels[panel_id] = Panel(str(panel_id), definition, row_repeat)
    return [panel for panel in panels.values() if panel.targets or panel.library_uid]


def _iter_panel_definitions(dashboard: JsonView) -> Iterator[tuple[JsonView, str]]:
    row_repeat = ""
    for definition in (*dashboard.get_children("panels"), *dashboard.get_children("rows")):
        members = [definition]
        if definition.get_text("type") == "row" or definition.get_children("panels"):
            row_repeat = definition.get_text("repeat")
            members = definition.get_children("panels")
        yield from ((member, row_repeat) for member in members if not member.get_int("repeatPanelId"))


def build_explore_dashboard(link: GrafanaLink) -> JsonView:
    """Return a dashboard with one panel for each pane of an Explore link."""
    try:
        panes = dict(json.loads(link.get_parameter("panes") or "{}"))
        panes |= {side: json.loads(text) for side in ("left", "right") if (text := link.get_parameter(side))}
    except ValueError, TypeError, RecursionError:
        panes = {}
    panels: list[JsonValue] = [
        {**pane, "title": "Explore", "targets": pane.get("queries")}
        for pane in panes.values()
        if isinstance(pane, dict)
    ]
    if not panels:
        raise BadInput("cannot read the queries of this Explore link", hint="copy the whole address again")
    return JsonView({"title": "Explore", "panels": panels})

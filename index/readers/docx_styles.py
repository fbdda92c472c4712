"""Resolves the formats that Word text inherits from styles, and counts its lists (ECMA-376, 17.7 and 17.9).

Tags and attributes have no namespace here.
"""

from __future__ import annotations

import re
from xml.etree.ElementTree import Element

from interlock.index.readers.list_numbers import format_list_number, parse_count

Properties = dict[str, str]
LEVEL_COUNT = 9
_MAX_STYLE_DEPTH = 20
_MAX_VALUE_CHARS = 100
_LIST_TYPE_BY_FORMAT = {"lowerLetter": "a", "upperLetter": "A", "lowerRoman": "i", "upperRoman": "I"}
_PROPERTY_NAMES = frozenset(
    {"name", "basedOn", "pStyle", "rStyle", "strike", "dstrike", "vanish", "vertAlign", "del", "moveFrom"}
    | {"numId", "ilvl", "start", "startOverride", "numFmt", "lvlText", "lvlRestart", "isLgl"}
    | {"abstractNumId", "styleLink", "numStyleLink", "gridSpan", "gridBefore", "vMerge", "cellDel"}
)


def read_properties(*parents: Element | None) -> Properties:
    """Return the values of the elements' children. A switch without a value is `on`."""
    properties = {}
    for child in (child for parent in parents if parent is not None for child in parent):
        if child.tag in _PROPERTY_NAMES:
            properties[child.tag] = child.get("val", "on")[:_MAX_VALUE_CHARS]
        elif child.tag == "rFonts" and "ascii" in child.attrib:
            properties["font"] = child.attrib["ascii"][:_MAX_VALUE_CHARS]
        elif child.tag == "numPr":
            properties |= read_properties(child)
    return properties


def is_switched_on(properties: Properties, *names: str) -> bool:
    """Return whether any of these switches is on."""
    return any(properties.get(name) in ("on", "1", "true") for name in names)


def resolve_styles(styles_part: Element) -> dict[str, Properties]:
    """Return the properties of each style by its id, including the inherited ones."""
    own_properties = {
        style.get("styleId"): read_properties(style, style.find("pPr"), style.find("rPr"))
        for style in styles_part.iterfind("style[@styleId]")
    }
    styles = {}
    for style_id in own_properties:
        properties: Properties = {}
        ancestor_id = style_id
        for _ in range(_MAX_STYLE_DEPTH):
            if ancestor_id not in own_properties:
                break
            properties = own_properties[ancestor_id] | properties
            ancestor_id = own_properties[ancestor_id].get("basedOn")
        styles[str(style_id)] = properties
    return styles


class Numbering:
    """Counts list items. Lists with one definition share their counters, unless a list restarts them."""

    def __init__(self, numbering_part: Element) -> None:
        self._definition_ids: dict[str, str] = {}
        self._levels: dict[tuple[str, int], Properties] = {}
        self._overrides: dict[tuple[str, int], Properties] = {}
        self._counters: dict[tuple[str, int], int] = {}
        self._started_levels: set[tuple[str, int]] = set()
        definitions = {}
        for definition in numbering_part.iterfind("abstractNum"):
            definition_id = definition.get("abstractNumId", "")
            definitions[definition_id] = read_properties(definition)
            for level in definition.iterfind("lvl"):
                self._levels[definition_id, parse_count(level.get("ilvl", ""), 0)] = read_properties(level)
        ids_by_style = {links["styleLink"]: key for key, links in definitions.items() if "styleLink" in links}
        for instance in numbering_part.iterfind("num"):
            list_id = instance.get("numId", "")
            definition_id = read_properties(instance).get("abstractNumId", "")
            linked_style = definitions.get(definition_id, {}).get("numStyleLink", "")
            self._definition_ids[list_id] = ids_by_style.get(linked_style, definition_id)
            for override in instance.iterfind("lvlOverride"):
                level_index = parse_count(override.get("ilvl", ""), 0)
                self._overrides[list_id, level_index] = read_properties(override, override.find("lvl"))

    def take_label(self, list_id: str, level_index: int) -> str:
        """Count one item and return its label, such as `3.` or `2.1`. A bullet has none."""
        definition_id = self._definition_ids.get(list_id, "")
        level = self._get_level(list_id, level_index)
        counter_key = (definition_id, level_index)
        if "startOverride" in level and (list_id, level_index) not in self._started_levels:
            self._counters.pop(counter_key, None)
        self._started_levels.add((list_id, level_index))
        self._counters[counter_key] = self._counters.get(counter_key, _get_start(level) - 1) + 1
        for deeper_index in range(level_index + 1, LEVEL_COUNT):
            restart_text = self._get_level(list_id, deeper_index).get("lvlRestart", "")
            if level_index < parse_count(restart_text, deeper_index):
                self._counters.pop((definition_id, deeper_index), None)
        if level.get("numFmt") == "bullet":
            return ""

        def format_placeholder(match: re.Match[str]) -> str:
            named_index = int(match[1]) - 1
            named_level = self._get_level(list_id, named_index)
            number = self._counters.setdefault((definition_id, named_index), _get_start(named_level))
            if is_switched_on(level, "isLgl"):
                return str(number)
            return format_list_number(number, _LIST_TYPE_BY_FORMAT.get(named_level.get("numFmt", ""), ""))

        return re.sub("%([1-9])", format_placeholder, level.get("lvlText", ""), count=LEVEL_COUNT)

    def _get_level(self, list_id: str, level_index: int) -> Properties:
        level = self._levels.get((self._definition_ids.get(list_id, ""), level_index), {})
        return level | self._overrides.get((list_id, level_index), {})


def _get_start(level: Properties) -> int:
    return parse_count(level.get("startOverride") or level.get("start", ""), 0)

"""The alert rules of a file: name, texts and link.

By line, not by parser: Prometheus rule files, PrometheusRule objects, ConfigMaps that hold them and Helm templates that
are no YAML yet are read alike. Linear in the text. Aliases are not resolved, and a rule in flow style is not read.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from interlock.index.links.address import KEYS, link_of

HOLE = "\0"
"""Stands where a template fills something in."""
_TEXTS = ("summary", "description", "title", "message")
_SCALARS = frozenset({"alert", "expr", *_TEXTS, *KEYS})
_ENTRY = re.compile(r"( *+)(-(?: ++|$))?(?:[\"']?([\w./-]++)[\"']?:(?: ++|$))?")
_FLOW = re.compile(r"[{,] *+[\"']?(\w++)[\"']?: *+(\"[^\"]*+\"|'[^']*+'|[^,{}]*+)")
_BLOCK = re.compile(r"[|>][-+\d]{0,2}")
_ESCAPED = re.compile(r"\{\{-? ?[\"`](\{\{|\}\})[\"`] ?-?\}\}|\{\{ ?`|` ?\}\}")
_OF_THE_ALERT = re.compile(r"\$labels|\.Labels")


@dataclass(frozen=True, slots=True)
class AlertRule:
    """`link` is '' where the rule has none, or one that depends on the labels of the alert."""

    name: str
    texts: tuple[str, ...]
    link: str


@dataclass(slots=True)
class _Item:
    """An item of a list: how deep its keys stand, and the values of those that matter."""

    depth: int
    values: dict[str, list[str]] = field(default_factory=dict)


def read(lines: Iterable[str]) -> list[AlertRule]:
    """The rules in the lines of a file."""
    return [_rule(item) for item in _items(lines) if "alert" in item.values]


def _items(lines: Iterable[str]) -> Iterator[_Item]:
    """Each item of each list, when it ends."""
    items: list[_Item] = []
    value: list[str] | None = None
    value_depth = 0
    for line in lines:
        entry, text = _ENTRY.match(line), line.strip()
        assert entry is not None
        if value is not None and len(entry[1]) > value_depth:
            value.append(text)
        elif text and not text.startswith(("#", "{{", "{%")):
            value_depth = len(entry[1]) + (max(len(entry[2]), 2) if entry[2] else 0)
            while items and items[-1].depth > len(entry[1]):
                yield items.pop()
            if entry[2]:
                items.append(_Item(value_depth))
            value = _begin(items[-1], entry[3] or "", line[entry.end() :], value_depth) if items else None
    yield from reversed(items)


def _begin(item: _Item, key: str, rest: str, depth: int) -> list[str] | None:
    """Note a key of an item; the lines of its value, where deeper lines go on with it."""
    if key == "annotations":
        item.values |= {name: [text] for name, text in _FLOW.findall(rest) if name in (*_TEXTS, *KEYS)}
    key = key.lower()
    if key not in _SCALARS or (key == "alert" and depth != item.depth):
        return None
    item.values[key] = [rest.strip()]
    return item.values[key]


def _rule(item: _Item) -> AlertRule:
    values = {key: _scalar(lines) for key, lines in item.values.items()}
    links = {key: _after_templates(values[key]) for key in KEYS if key in values}
    texts = tuple(_holed(values[key]) for key in _TEXTS if values.get(key))
    return AlertRule(_holed(values["alert"]).replace(HOLE, "").strip(), texts, link_of(links))


def _scalar(lines: Sequence[str]) -> str:
    if _BLOCK.fullmatch(lines[0].partition(" ")[0]):
        return " ".join(lines[1:]).strip()
    text = " ".join(lines).strip()
    if text.startswith(("'", '"')):
        end = text.rfind(text[0])
        return text[1 : end or None].replace("\\n", " ")
    return text.partition(" #")[0].strip()


def _holed(text: str) -> str:
    first, *others = _ESCAPED.sub(lambda match: match[1] or "", text).split("{{")
    return HOLE.join([first, *(other.partition("}}")[2] for other in others)])


def _after_templates(link: str) -> str:
    """A chart's values fill in the site of a link; the path behind them still tells the page."""
    _, hole, path = _holed(link).rpartition(HOLE)
    if not hole:
        return path
    return "" if _OF_THE_ALERT.search(link) or "/" not in path else path[path.index("/") :]

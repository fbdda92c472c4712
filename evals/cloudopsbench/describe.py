"""Parses what kubectl prints: the indented blocks of `describe`, tables, ages and times."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from typing import Any

Object = dict[str, Any]
"""A Kubernetes object or a part of one. None and empty lists stand for fields that are left out."""
TableRow = dict[str, str]
NONE = ("", "<none>", "<unset>", "<nil>")
SECONDS = {"y": 31536000, "d": 86400, "h": 3600, "m": 60, "s": 1}


class Block:
    """A line of describe's output with the lines indented below it."""

    def __init__(self, head: str, body: list[str]) -> None:
        key, _, value = head.strip().partition(":")
        self.key, self.value, self.body = key, value.strip(), body
        rows = [line for line in body if line.strip()]
        starts: list[int] = []
        for at, line in enumerate(rows):
            if not starts or _indent(line) <= _indent(rows[starts[-1]]):
                starts.append(at)
        self.parts = [
            Block(rows[start], rows[start + 1 : end]) for start, end in pairwise([*starts, len(rows)])
        ]

    def __getitem__(self, key: str) -> Block:
        return next((part for part in self.parts if part.key == key), None) or Block("", [])

    @property
    def text(self) -> str:
        """The value on the first line; empty for `<none>`."""
        return "" if self.value in NONE else self.value

    @property
    def lines(self) -> list[str]:
        """The value and the lines below it."""
        return [line for line in (self.value, *map(str.strip, self.body)) if line not in NONE]

    def pairs(self, mark: str = "=") -> dict[str, str]:
        """The lines as keys and values."""
        split = (line.partition(mark) for line in self.lines)
        return {key.strip(): value.strip() for key, marked, value in split if marked}


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip())


def table(text: str) -> list[TableRow]:
    """The rows of `kubectl get`, by the heads of its columns."""
    lines = [line for line in text.splitlines() if line.strip()]
    if not lines or not re.match(r"NAME|LAST SEEN", lines[0]):
        return []
    heads = list(re.finditer(r"\S+(?: \S+)*", lines[0]))
    ends = [*(head.start() for head in heads[1:]), None]
    return [
        {head[0]: line[head.start() : end].strip() for head, end in zip(heads, ends, strict=True)}
        for line in lines[1:]
    ]


def matched(pattern: str, text: str) -> re.Match[str]:
    """The match at the start of a text whose form kubectl guarantees."""
    match = re.match(pattern, text)
    if not match:
        raise ValueError(f"kubectl's output {text!r} does not match {pattern}")
    return match


def iso(time: datetime) -> str:
    """A time as the API writes it."""
    return time.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def when(text: str) -> str | None:
    """A time of describe as the API writes it; None for Go's zero time."""
    return iso(datetime.strptime(text, "%a, %d %b %Y %H:%M:%S %z")) if text and "0001" not in text else None


def age(text: str) -> timedelta:
    """An age such as `3m20s`."""
    return timedelta(
        seconds=sum(int(count) * SECONDS[unit] for count, unit in re.findall(r"(\d+)([ydhms])", text))
    )


def number(text: str) -> int | str:
    """A port or a bound, which is a number or a name."""
    return int(text) if text.isdigit() else text


def selector(text: str) -> dict[str, str]:
    """The labels of `a=b,c=d`."""
    return dict(pair.split("=", 1) for pair in text.split(",") if "=" in pair)


def conditions(block: Block) -> list[Object]:
    """The table of conditions of a pod or workload."""
    rows = [line.split() for line in block["Conditions"].lines if not line.startswith(("Type ", "----"))]
    return [{"type": row[0], "status": row[1], "reason": row[2] if len(row) > 2 else None} for row in rows]


def clean(value: object) -> object:
    """A value as JSON holds it: without fields that are left out, and with times as text."""
    if isinstance(value, dict):
        return {key: clean(inner) for key, inner in value.items() if inner is not None and inner != []}
    if isinstance(value, datetime):
        return iso(value)
    return [clean(inner) for inner in value] if isinstance(value, list) else value

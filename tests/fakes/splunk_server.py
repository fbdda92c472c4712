"""Splunk's search jobs on loopback: one-shot searches of `search`, `head` and a count with `stats`, as its REST reference describes them.

Any other command is refused, as the role of a reader should be, and noted in `commands`.
"""

from __future__ import annotations

import re
from collections import Counter
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any
from urllib.parse import parse_qsl, unquote

from tests.fakes.boolean_search import Test, Unreadable, has_phrase, has_word, like, parsed
from tests.fakes.http_service import Reply, Request

KNOWN = frozenset(
    [
        "search",
        "exec_mode",
        "output_mode",
        "count",
        "earliest_time",
        "latest_time",
        "max_time",
        "max_count",
        "adhoc_search_level",
        "auto_cancel",
        "timeout",
        "rf",
        "namespace",
    ]
)
Event = dict[str, str]


@dataclass
class Splunk:
    """Events, each with its index and fields."""

    token: str = ""
    events: list[Event] = field(default_factory=list)
    asked: list[Request] = field(default_factory=list)
    commands: set[str] = field(default_factory=set)
    max_rows: int = 50_000
    warning: str = ""
    out_of_time: bool = False
    """`max_time` ends each search before it has found anything."""

    def add(self, at: datetime, raw: str, index: str = "main", **fields: str) -> None:
        """Add an event; `k8s__pod__name` is the field k8s.pod.name."""
        own = {
            "_time": at.isoformat(),
            "_raw": raw,
            "index": index,
            "_cd": f"3:{len(self.events)}",
            "_bkt": "main~3~A",
        }
        self.events.append(own | {name.replace("__", "."): value for name, value in fields.items()})

    def __call__(self, request: Request) -> Reply:
        self.asked.append(request)
        if self.token and request.headers.get("authorization") != f"Bearer {self.token}":
            return _told("WARN", "call not properly authenticated", 401)
        if (request.method, request.path) != ("POST", "/services/search/v2/jobs"):
            return _told("ERROR", "Not Found", 404)
        asked = dict(parse_qsl(request.body.decode()))
        if extra := set(asked) - KNOWN:
            return _told("ERROR", f'Argument "{min(extra)}" is not supported by this handler.', 400)
        if asked.get("exec_mode") != "oneshot" or asked.get("output_mode") != "json":
            return _told("FATAL", "the stand-in answers one-shot searches in JSON", 400)
        try:
            results = self._results(asked)
        except Unreadable as error:
            return _told("FATAL", f"Error in 'search' command: {error}", 400)
        said = [{"type": "WARN", "text": self.warning}] if self.warning else []
        if self.out_of_time:
            said, results = (
                [{"type": "INFO", "text": "Search auto-finalized after time limit (20 seconds) reached."}],
                [],
            )
        return Reply.of({"preview": False, "init_offset": 0, "messages": said, "results": results})

    def _results(self, asked: dict[str, str]) -> list[Event]:
        first, *others = re.split(r'\|(?=(?:[^"]*"[^"]*")*[^"]*$)', asked["search"])
        self.commands.update(command.split()[0] for command in others)
        if not first.startswith("search "):
            raise Unreadable("the search has to begin with a command")
        keeps = parsed(first.removeprefix("search "), _term)
        start, end = float(asked["earliest_time"]), float(asked["latest_time"])
        hits = [
            e
            for e in self.events
            if start <= datetime.fromisoformat(e["_time"]).timestamp() < end and keeps(e)
        ]
        hits = sorted(hits, key=lambda event: event["_time"], reverse=True)
        for command in others:
            hits = _run_command(command.strip(), hits)
        count = int(asked.get("count", 100))
        return hits[: count or self.max_rows]


def _run_command(command: str, rows: list[Event]) -> list[Event]:
    if match := re.fullmatch(r"head (\d+)", command):
        return rows[: int(match[1])]
    if match := re.fullmatch(r'where match\(_raw, urldecode\("([\w%.~-]+)"\)\)', command):
        return [row for row in rows if re.search(unquote(match[1]), row["_raw"])]
    if match := re.fullmatch(
        r"""eval (\w+)="v"\.coalesce\(mvjoin\(mvdedup\('([\w.]+)'\), ","\), ""\)""", command
    ):
        return [row | {match[1]: "v" + row.get(match[2], "")} for row in rows]
    if match := re.fullmatch(r"eval (\w+)=floor\(_time/(\d+)\)\*\2", command):
        step = int(match[2])
        return [
            row | {match[1]: str(datetime.fromisoformat(row["_time"]).timestamp() // step * step)}
            for row in rows
        ]
    if match := re.fullmatch(r"stats count by ([\w ]+)", command):
        counts = Counter(tuple((name, row[name]) for name in match[1].split()) for row in rows)
        return [dict(key, count=str(count)) for key, count in sorted(counts.items())]
    if match := re.fullmatch(r"eventstats count as (\w+)", command):
        return [row | {match[1]: str(len(rows))} for row in rows]
    raise Unreadable(f"Unknown search command '{command.split(maxsplit=1)[0]}'.")


def _term(term: str) -> Test[Event]:
    if term.startswith('"'):
        return lambda event: has_phrase(term[1:-1], event["_raw"])
    name, sign, value = term.partition("=")
    if not sign:
        return lambda event: has_word(term, event["_raw"])
    return lambda event: name in event and like(value.strip('"'), event[name])


def _told(kind: str, text: str, status: int) -> Reply:
    said: Any = {"messages": [{"type": kind, "text": text}]}
    return Reply.of(said, status)

"""Reads events back from descriptions and from the table of the namespace."""

from __future__ import annotations

import re
from datetime import datetime

from evals.cloudopsbench.describe import Object, age, iso
from evals.cloudopsbench.snapshot import KINDS, Snapshot

DESCRIBED = re.compile(r"  (Normal|Warning) +(\S+) +(\S+)(?: \(x(\d+) over (\S+)\))? +(\S+) +(.*)")


class Events:
    """The events of one case, numbered in the order in which they are read."""

    def __init__(self) -> None:
        self.items: list[Object] = []

    def add_described(self, description: str, about: Object, printed_at: datetime) -> list[Object]:
        """Add the events at the end of an object's description, and return them."""
        added: list[Object] = []
        for line in (
            description.rpartition("\nEvents:")[2].splitlines()[3:] if "\nEvents:" in description else []
        ):
            if event := DESCRIBED.match(line):
                kind, reason, last, count, first, source, message = event.groups()
                times = printed_at - age(first or last), printed_at - age(last)
                added.append(self._add(about, kind, reason, source, message, times, int(count or 1)))
            elif added and line.strip():
                added[-1]["message"] += "\n" + line
        return added

    def add_listed(self, snapshot: Snapshot, objects: dict[str, list[Object]]) -> None:
        """Add the events of the table that no description shows: those of objects that are gone."""
        kinds = {title.lower(): (version, title) for version, title in KINDS.values()}
        shown = {(e["involvedObject"]["kind"], e["involvedObject"]["name"], e["reason"]) for e in self.items}
        existing = {(item["kind"], item["metadata"]["name"]) for items in objects.values() for item in items}
        for row in snapshot.listed_events:
            kind, _, name = row.get("OBJECT", "").partition("/")
            if kind not in kinds or row["TYPE"] not in ("Normal", "Warning"):
                continue
            version, title = kinds[kind]
            if (title, name) not in existing and (title, name, row["REASON"]) not in shown:
                at = snapshot.rest_read - age(row["LAST SEEN"])
                about = {"apiVersion": version, "kind": title, "name": name, "namespace": snapshot.namespace}
                self._add(about, row["TYPE"], row["REASON"], "", row["MESSAGE"], (at, at), 1)

    def _add(
        self,
        about: Object,
        kind: str,
        reason: str,
        source: str,
        message: str,
        times: tuple[datetime, datetime],
        count: int,
    ) -> Object:
        first, last = map(iso, times)
        event = {
            "apiVersion": "v1",
            "kind": "Event",
            "involvedObject": about,
            "type": kind,
            "reason": reason,
            "message": message,
            "metadata": {
                "name": f"{about['name']}.{len(self.items):08x}",
                "namespace": about.get("namespace") or "default",
                "creationTimestamp": first,
            },
            "source": {"component": source} if source else {},
            "firstTimestamp": first,
            "lastTimestamp": last,
            "count": count,
        }
        self.items.append(event)
        return event

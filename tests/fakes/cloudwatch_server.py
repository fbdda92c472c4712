"""CloudWatch Logs on loopback: Insights queries of `fields`, `filter ... like`, `sort` and `limit`.

Every request is checked against the service model that botocore ships, and has to carry a signature of version 4, which is not
computed again. The first request for results gets `Running`, which costs the client a pause. Later ones get the rows.
"""

from __future__ import annotations

import json
import re
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cache
from typing import Any

from botocore.session import get_session
from botocore.validate import ParamValidator

from tests.fakes.http_service import Reply, Request

Event = dict[str, str]
_FILTER = re.compile(r"filter `?([\w.@-]+)`? like /(.*)/")


class Refused(Exception):
    """An error of the service: its type and message."""


@dataclass
class CloudWatch:
    """Events by log group. `stored` is the size that a group tells, `never_done` keeps queries running."""

    groups: dict[str, list[Event]] = field(default_factory=dict)
    stored: int = 1_000_000
    never_done: bool = False
    asked: list[tuple[str, dict[str, Any]]] = field(default_factory=list)
    _queries: dict[str, list[list[dict[str, str]]] | None] = field(default_factory=dict)
    _was_polled: bool = False

    def add(self, group: str, at: datetime, message: str, **fields: str) -> None:
        """Add an event; `kubernetes__pod_name` is the field kubernetes.pod_name of its JSON."""
        stamp = at.astimezone(UTC).strftime("%Y-%m-%d %H:%M:%S.%f")[:-3]
        held = self.groups.setdefault(group, [])
        own = {
            "@timestamp": stamp,
            "@message": message,
            "@logStream": "s",
            "@log": f"1234:{group}",
            "@ptr": f"p{len(held)}",
        }
        held.append(own | {name.replace("__", "."): value for name, value in fields.items()})

    def __call__(self, request: Request) -> Reply:
        operation = request.headers.get("x-amz-target", "").partition(".")[2]
        if not request.headers.get("authorization", "").startswith("AWS4-HMAC-SHA256 "):
            return _failed("MissingAuthenticationTokenException", "Missing Authentication Token")
        arguments = request.json
        self.asked.append((operation, arguments))
        problems = ParamValidator().validate(arguments, _model().operation_model(operation).input_shape)
        if problems.has_errors():
            return _failed("InvalidParameterException", problems.generate_report())
        try:
            return Reply.of(getattr(self, f"_{operation}")(**arguments))
        except Refused as error:
            return _failed(*error.args)

    def _DescribeLogGroups(self, logGroupNamePrefix: str = "", limit: int = 50, **linked: Any) -> Any:
        accounts = linked.get("accountIdentifiers", []) if linked.get("includeLinkedAccounts") else []
        seen = [
            name.rpartition(":")[2]
            for name in self.groups
            if ":" not in name or name.split(":")[4] in accounts
        ]
        made = int(datetime.now(UTC).timestamp() * 1000) - 10 * 86_400_000
        found = [name for name in sorted(seen) if name.startswith(logGroupNamePrefix)][:limit]
        return {
            "logGroups": [
                {"logGroupName": name, "creationTime": made, "storedBytes": self.stored} for name in found
            ]
        }

    def _StartQuery(self, startTime: int, endTime: int, queryString: str, **groups: list[str]) -> Any:
        """A group of another account is named by its ARN, which only `logGroupIdentifiers` takes."""
        if len(groups) != 1 or any(":" in name for name in groups.get("logGroupNames", [])):
            raise Refused("InvalidParameterException", "Exactly one of logGroupNames and logGroupIdentifiers")
        (logGroupNames,) = groups.values()
        if endTime < startTime:
            raise Refused("InvalidParameterException", "Query's end date and time is before its start")
        if missing := [name for name in logGroupNames if name not in self.groups]:
            raise Refused(
                "ResourceNotFoundException", f"Log group '{missing[0]}' does not exist for account ID '1234'"
            )
        events = [event for name in logGroupNames for event in self.groups[name]]
        rows = _run(queryString, [event for event in events if startTime <= _at(event) <= endTime])
        query = f"q{len(self._queries)}"
        self._queries[query] = rows
        return {"queryId": query}

    def _GetQueryResults(self, queryId: str) -> Any:
        done = self._was_polled and not self.never_done
        self._was_polled = True
        return {
            "status": "Complete" if done else "Running",
            "results": self._queries[queryId] if done else [],
            "statistics": {},
        }

    def _StopQuery(self, queryId: str) -> Any:
        return {"success": self._queries.pop(queryId, None) is not None}


@cache
def _model() -> Any:
    return get_session().get_service_model("logs")


def _run(query: str, events: list[Event]) -> list[list[dict[str, str]]]:
    shown, *steps = query.split(" | ")
    if not shown.startswith("fields "):
        raise Refused("MalformedQueryException", f"unexpected symbol found {shown.split()[0]}")
    names = [
        part.strip().replace("`", "").partition(" as ")[::2]
        for part in shown.removeprefix("fields ").split(",")
    ]
    for step in steps:
        if found := _FILTER.fullmatch(step):
            events = [event for event in events if re.search(found[2], event.get(found[1], ""))]
        elif step == "sort @timestamp desc":
            events = sorted(events, key=lambda event: event["@timestamp"], reverse=True)
        elif step.startswith("limit ") and int(step[6:]) <= 10_000:
            events = events[: int(step[6:])]
        else:
            raise Refused("MalformedQueryException", f"unexpected symbol found {step}")
    return [
        [{"field": said or name, "value": event[name]} for name, said in names if name in event]
        for event in events
    ]


def _at(event: Event) -> float:
    return datetime.fromisoformat(event["@timestamp"]).replace(tzinfo=UTC).timestamp()


def _failed(kind: str, message: str) -> Reply:
    return Reply(
        400,
        json.dumps({"__type": kind, "message": message}).encode(),
        {"content-type": "application/x-amz-json-1.1"},
    )

"""Datadog's log search on loopback, with the request model of its OpenAPI description (LogsListRequest) and two keys."""

from __future__ import annotations

import base64
from dataclasses import dataclass, field
from typing import Any

from tests.fakes.boolean_search import Test, Unreadable, has_phrase, has_word, like, parsed
from tests.fakes.http_service import Reply, Request

MODEL = {
    "": {"filter", "options", "page", "sort"},
    "filter": {"from", "indexes", "query", "storage_tier", "to"},
    "page": {"cursor", "limit"},
}
Event = dict[str, Any]


@dataclass
class Datadog:
    """The events of one organisation, by index."""

    api_key: str = "api"
    application_key: str = "app"
    events: list[tuple[str, Event]] = field(default_factory=list)
    asked: list[Request] = field(default_factory=list)
    busy: int = 0
    """So many requests are answered with 429 before one is answered."""
    most: int | None = None
    """Searches in the period of its rate limit, which does not end while a test runs."""
    meta: dict[str, Any] = field(default_factory=dict)
    """`status` and `warnings` of an answer that is not whole (LogsResponseMetadata)."""
    tier: str = "indexes"
    """Where the events are kept; a search of another storage tier finds none."""

    def add(
        self,
        at: str,
        message: str,
        status: str = "info",
        index: str = "main",
        service: str = "",
        host: str = "",
        **tags: str,
    ) -> None:
        """Add an event."""
        held = {"timestamp": at, "message": message, "status": status, "service": service, "host": host}
        event = {
            "id": f"AQ{len(self.events)}",
            "type": "log",
            "attributes": {**held, "tags": [f"{k}:{v}" for k, v in tags.items()], "attributes": {}},
        }
        self.events.append((index, event))

    def __call__(self, request: Request) -> Reply:
        self.asked.append(request)
        keys = request.headers.get("dd-api-key"), request.headers.get("dd-application-key")
        if keys != (self.api_key, self.application_key):
            return Reply.of({"errors": ["Forbidden"]}, 403)
        if (request.method, request.path) != ("POST", "/api/v2/logs/events/search"):
            return Reply.of({"errors": ["Not found"]}, 404)
        if self.busy:
            self.busy -= 1
            return Reply.of({"errors": ["Too many requests"]}, 429, x_ratelimit_reset="0")
        if self.most is not None and len(self.asked) > self.most:
            return Reply.of({"errors": ["Too many requests"]}, 429, x_ratelimit_reset="60")
        try:
            return Reply.of(self._found(request.json))
        except (Unreadable, ValueError, KeyError) as error:
            return Reply.of({"errors": [f"invalid request: {error}"]}, 400)

    def _found(self, body: Any) -> Any:
        for place, known in MODEL.items():
            if extra := set(body.get(place, {}) if place else body) - known:
                raise ValueError(f"unknown field {min(extra)}")
        if body.get("sort", "timestamp") not in ("timestamp", "-timestamp"):
            raise ValueError("sort")
        asked, page = body.get("filter", {}), body.get("page", {})
        limit = page.get("limit", 10)
        if not 1 <= limit <= 1000:
            raise ValueError("page.limit must be at most 1000")
        start, end = int(asked["from"]), int(asked["to"])
        keeps = parsed(asked.get("query", "*"), _term)
        indexes = asked.get("indexes", ["*"])
        hits = [
            event
            for index, event in self.events
            if ("*" in indexes or index in indexes) and start <= _milliseconds(event) <= end and keeps(event)
        ]
        hits = hits if asked.get("storage_tier", "indexes") == self.tier else []
        hits.sort(key=_milliseconds, reverse=body.get("sort") == "-timestamp")
        begin = int(base64.b64decode(page["cursor"])) if "cursor" in page else 0
        more = begin + limit < len(hits)
        after = {"page": {"after": base64.b64encode(str(begin + limit).encode()).decode()}} if more else {}
        return {"data": hits[begin : begin + limit], "meta": {"status": "done", **after, **self.meta}}


def _milliseconds(event: Event) -> int:
    from datetime import datetime

    return int(datetime.fromisoformat(event["attributes"]["timestamp"]).timestamp() * 1000)


def _term(term: str) -> Test[Event]:
    name, sign, value = term.partition(":")
    if not sign:
        return lambda event: term == "*" or has_word(term, event["attributes"]["message"])
    if name == "*":
        return lambda event: any(
            has_phrase(value.strip('"'), str(text))
            for text in (event["attributes"]["message"], *event["attributes"]["attributes"].values())
        )
    if name in ("status", "service", "host"):
        return lambda event: like(value, event["attributes"][name])
    return lambda event: any(like(f"{name}:{value}", tag) for tag in event["attributes"]["tags"])

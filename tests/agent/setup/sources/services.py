"""Stand-ins for the two invented services of `examples/`, and for a metric store with alerts."""

from __future__ import annotations

import re
from dataclasses import dataclass, field

from tests.fakes.http_service import Reply

TICKETS = [{"id": 41, "state": "open", "title": "rotate the ledger certificate", "reporter": "not shown"}]
FLAGS = [{"name": "new-cart", "enabled": True, "changed": {"by": "release-bot"}, "rules": []}]


@dataclass
class JsonService:
    """Answers the paths that match a pattern with its document, and keeps the requests."""

    documents: dict
    requests: list = field(default_factory=list)

    def __call__(self, request):
        self.requests.append(request)
        for pattern, document in self.documents.items():
            if re.fullmatch(pattern, request.path):
                return document if isinstance(document, Reply) else Reply.of(document)
        return Reply.of({"message": "not found"}, 404)


def build_tickets():
    return JsonService(
        {
            "/api/version": {"version": "3.1"},
            "/api/projects/ops/tickets": TICKETS,
            "/api/projects/ops/tickets/41": TICKETS[0],
        }
    )


def build_flags():
    return JsonService({"/healthz": {}, "/api/projects/[^/]+/flags": {"data": {"flags": FLAGS}}})


def build_prometheus():
    """One alert fires, in the namespace `vault`."""
    alert = {
        "state": "firing",
        "labels": {"namespace": "vault"},
        "annotations": {"summary": "ledger is down"},
    }
    rule = {"type": "alerting", "name": "LedgerDown", "query": "up == 0", "alerts": [alert]}
    data = {
        "rules": {"groups": [{"rules": [rule]}]},
        "query": {"resultType": "vector", "result": []},
        "query_range": {"resultType": "matrix", "result": []},
        "status/buildinfo": {"version": "3.0"},
        "label/.*": ["shop", "vault"],
    }
    return JsonService(
        {f"/api/v1/{path}": {"status": "success", "data": value} for path, value in data.items()}
    )

"""A stand-in for VictoriaLogs that is fast enough for a bench. It obeys only a query's window, limit and whole words."""

from __future__ import annotations

import json
import re
from bisect import bisect_left
from collections.abc import Sequence
from contextlib import AbstractContextManager

from tests.fakes.http_service import Reply, Request, served

_ORIGIN = {"kubernetes.pod_namespace": "shop", "kubernetes.container_name": "app", "stream": "stdout"}
_POD_COUNT = 20


def serve_log_lines(rows: Sequence[str]) -> AbstractContextManager[str]:
    """Serve rows that start with a time in microseconds, oldest first. Yield the address."""
    times = [row.partition("Z ")[0] + "000Z" for row in rows]
    entries = [
        {
            "_time": at,
            "_msg": row.partition(" ")[2].rstrip(),
            "kubernetes.pod_name": f"api-{index % _POD_COUNT}",
            **_ORIGIN,
        }
        for index, (at, row) in enumerate(zip(times, rows, strict=True))
    ]
    records = [*map(json.dumps, entries)]

    def answer_request(request: Request) -> Reply:
        query = request.query["query"]
        window = re.match(r"_time:\[(\S+), (\S+)\)", query)
        if window is None:
            return Reply.of({"values": [{"value": name, "hits": 1} for name in entries[0]]})
        matches = records[bisect_left(times, window[1]) : bisect_left(times, window[2])]
        if words := re.search(r':i\("([^"]+)"', query):
            matches = [record for record in matches if words[1] in record]
        limit = int(request.query.get("limit") or query.split()[-1])
        return Reply(200, "\n".join(matches[-limit:]).encode())

    server: AbstractContextManager[str] = served(answer_request)
    return server

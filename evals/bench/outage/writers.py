"""Sends alerts and decisions before, during and after a fault. As real senders do, it repeats what got no reply."""

from __future__ import annotations

import json
import secrets
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from functools import partial
from itertools import cycle, islice

import click

from evals.bench.outage.client import send_request, start_thread, wait_until
from evals.bench.outage.figures import build_figure
from evals.bench.outage.rig import Rig
from evals.bench.outage.scripts import CLUSTER, build_scale_request
from evals.bench.report import Figure

_LEAD_SECONDS = 1
_ALERT_DELAYS = (0, 0.5, *(0.9 + step / 50 for step in range(10)), *range(2, 28, 2))
_DECISION_DELAYS = (0, 0.97, 3, 26)
_MAX_ATTEMPTS = 120
_FIRST_DEPLOYMENT = 50
_REQUESTER, _APPROVER = -2, -1


class SteadyWriters:
    """The constructor returns when most writes are under way, which is the moment for the fault."""

    def __init__(self, rig: Rig) -> None:
        self._rig = rig
        self._alert_name = f"QueueLong{secrets.token_hex(2)}"
        self._accepted_shards: list[str] = []
        self._changes = [self._request_change() for _ in _DECISION_DELAYS]
        self._threads = [
            start_thread(partial(self._send_alert, str(shard)), delay)
            for shard, delay in enumerate(_ALERT_DELAYS)
        ]
        for (change_id, digest), delay in zip(self._changes, _DECISION_DELAYS, strict=True):
            self._threads.append(start_thread(partial(self._approve_change, change_id, digest), delay))
        time.sleep(_LEAD_SECONDS)

    def judge_writes(self) -> Iterator[Figure]:
        for thread in self._threads:
            thread.join()
        alert_counts = self._count_rows(
            f"SELECT labels->>'shard' FROM incident_alert WHERE labels->>'alertname' = '{self._alert_name}'"
        )
        stored_count = sum(alert_counts[shard] == 1 for shard in self._accepted_shards)
        yield build_figure("alerts accepted and stored once", stored_count, "", f"= {len(_ALERT_DELAYS)}")
        wait_until(lambda: self._count_single_rows("execution") == len(self._changes), 120, pause_seconds=1)
        for table in ("decision", "execution"):
            yield build_figure(
                f"changes with one {table}", self._count_single_rows(table), "", f"= {len(self._changes)}"
            )

    def _count_single_rows(self, table: str) -> int:
        row_counts = self._count_rows(f"SELECT change FROM {table}")
        return sum(row_counts[change_id] == 1 for change_id, _ in self._changes)

    def _count_rows(self, query: str) -> Counter[str]:
        return Counter(key for (key,) in self._rig.query_database(query))

    def _request_change(self) -> tuple[str, str]:
        rig = self._rig
        earlier_count = len(rig.query_database("SELECT id FROM change"))
        request = build_scale_request(*rig.list_deployments()[_FIRST_DEPLOYMENT + earlier_count])
        request["args"]["cluster"] = CLUSTER
        response = send_request(
            f"{rig.replicas[0].url}/api/v1/changes", request, token=rig.issue_token(_REQUESTER)
        )
        if response.status != 201:
            raise click.ClickException(f"a request was refused: {response.text}")
        change_id = json.loads(response.text)["id"]
        query = f"SELECT digest FROM change WHERE id = '{change_id}' AND state = 'PROPOSED'"
        if not wait_until(lambda: rig.query_database(query), 60):
            raise click.ClickException(f"{change_id} was not proposed; read the logs in {rig.folder}")
        return change_id, rig.query_database(query)[0][0]

    def _send_alert(self, shard: str) -> None:
        labels = {"alertname": self._alert_name, "severity": "info", "shard": shard}
        alert = {"status": "firing", "labels": labels, "startsAt": datetime.now(UTC).isoformat()}
        body = {"version": "4", "status": "firing", "alerts": [alert]}
        urls = [f"{replica.url}/api/v1/alerts" for replica in self._rig.replicas]
        if _post_until_answered(urls, body, self._rig.token_by_scope["alerts"]) == 202:
            self._accepted_shards.append(shard)

    def _approve_change(self, change_id: str, digest: str) -> None:
        url = f"{self._rig.approvals.url}/api/v1/changes/{change_id}/decisions"
        decision = {"digest": digest, "verdict": "approve", "reason": "more traffic"}
        _post_until_answered([url], decision, self._rig.issue_token(_APPROVER))


def _post_until_answered(urls: Sequence[str], body: object, token: str) -> int:
    for url in islice(cycle(urls), _MAX_ATTEMPTS):
        response = send_request(url, body, token=token, seconds=30)
        if 0 < response.status < 500 and response.status != 429:
            break
        time.sleep(1)
    if response.status not in (200, 202):
        click.echo(f"{url}: status {response.status}, {response.text[:300]}")
    return response.status

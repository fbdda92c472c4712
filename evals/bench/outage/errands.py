"""What other people do during the outage: two SQL queries, an approval and a "stop"."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import click

from evals.bench.outage.client import call_mcp_tool, send_request, start_thread, wait_until
from evals.bench.outage.figures import build_figure
from evals.bench.outage.rig import Rig
from evals.bench.outage.scripts import CLUSTER, LONG, build_scale_request
from evals.bench.report import Figure

_ANALYST, _COUNTER, _STOPPER, _REQUESTER, _APPROVER = range(-5, 0)
_PATIENCE_SECONDS = 200
_STEPS = ("log SQL", "small SQL", "change request", "approval", "approved change starts", "stop")


class Errands:
    """Times each step. A step that fails has no time, and is counted."""

    def __init__(self, rig: Rig) -> None:
        self._rig = rig
        self._url = rig.replicas[0].url
        self._deployments = rig.list_deployments()
        self._seconds_by_step: dict[str, float] = {}

    def start_errands(self) -> list[threading.Thread]:
        seconds = self._rig.options.arrival_seconds
        return [
            start_thread(self._search_logs, seconds / 6),
            start_thread(self._count_nodes, seconds * 4 / 6),
            start_thread(self._approve_change, seconds * 5 / 6),
            start_thread(self._stop_question, seconds * 5 / 6),
        ]

    def iter_figures(self) -> Iterator[Figure]:
        for step in _STEPS:
            if step in self._seconds_by_step:
                yield build_figure(step, self._seconds_by_step[step], "s")
        failed_steps = [step for step in _STEPS if step not in self._seconds_by_step]
        yield build_figure("failed errands", len(failed_steps), "steps", "= 0", peer=", ".join(failed_steps))

    def _search_logs(self) -> None:
        namespaces = sorted({f"'{namespace}'" for namespace, _ in self._deployments})
        query = f"""SELECT namespace, count(*) FROM logs('pods') WHERE container = 'app'
            AND message LIKE '%refused%' AND namespace IN ({",".join(namespaces[:12])}) GROUP BY 1"""
        self._time_query("log SQL", query, _ANALYST)

    def _count_nodes(self) -> None:
        self._time_query("small SQL", "SELECT count(*) FROM nodes", _COUNTER)

    def _time_query(self, step: str, query: str, person: int) -> None:
        token = self._rig.issue_token(person, for_mcp=True)
        response = call_mcp_tool(self._url, "sql_query", {"query": query}, token)
        self._record_step(step, response.seconds, '"isError":false' in response.text, response.text)

    def _approve_change(self) -> None:
        request = build_scale_request(*self._deployments[0])
        request["args"]["cluster"] = CLUSTER
        response = send_request(
            f"{self._url}/api/v1/changes", request, token=self._rig.issue_token(_REQUESTER)
        )
        self._record_step("change request", response.seconds, response.status == 201, response.text)
        if response.status != 201:
            return
        url = f"{self._rig.approvals.url}/api/v1/changes/{json.loads(response.text)['id']}"
        change = self._wait_for_next_state(url, "REQUESTED")
        decision = {"digest": change.get("digest"), "verdict": "approve", "reason": "more traffic"}
        response = send_request(f"{url}/decisions", decision, token=self._rig.issue_token(_APPROVER))
        self._record_step("approval", response.seconds, response.status == 200, response.text)
        approved_at = time.monotonic()
        change = self._wait_for_next_state(url, "APPROVED")
        has_started = change.get("state") in ("CLAIMED", "SUCCEEDED")
        details = f"{change.get('state')} {change.get('note')}"
        self._record_step("approved change starts", time.monotonic() - approved_at, has_started, details)

    def _wait_for_next_state(self, url: str, state: str) -> dict[str, Any]:
        token = self._rig.issue_token(_APPROVER)

        def read_change() -> dict[str, Any]:
            return dict(json.loads(send_request(url, token=token).text or "{}"))

        wait_until(lambda: read_change().get("state") != state, _PATIENCE_SECONDS, pause_seconds=0.5)
        return read_change()

    def _stop_question(self) -> None:
        """Stop a further question after five seconds, whether it runs or waits."""
        question = self._rig.chat.ask_question(replace(LONG, min_call_seconds=2), _STOPPER)
        time.sleep(5)
        stopped_at = time.monotonic()
        self._rig.chat.stop_question(question)

        def is_stopped() -> bool:
            return any("stopped" in post.text.lower() for post in question.posts)

        wait_until(lambda: is_stopped() or question.has_ended(), _PATIENCE_SECONDS)
        self._record_step("stop", time.monotonic() - stopped_at, is_stopped(), str(question.posts[-1:]))

    def _record_step(self, step: str, seconds: float, has_succeeded: bool, details: str) -> None:
        if has_succeeded:
            self._seconds_by_step[step] = seconds
        else:
            click.echo(f"{step} failed after {seconds:.1f} s: {details[-400:]}")

"""Delivers the storm, and times each incident from its first alert to its posts in Slack."""

from __future__ import annotations

import statistics
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import partial

import click

from evals.bench.changing_cluster import OTHER_WORKLOAD
from evals.bench.outage.chat import Post, find_post_time
from evals.bench.outage.client import Response, send_request, start_thread
from evals.bench.outage.figures import build_figure
from evals.bench.outage.rig import Rig
from evals.bench.outage.scripts import ANSWER_MARK
from evals.bench.outage.storm import build_deliveries
from evals.bench.report import Figure

CAUSES = ("checkout", OTHER_WORKLOAD[1])
_DELIVERY_ATTEMPTS = 3


@dataclass
class _Incident:
    """An incident as it is grouped at the end. It has the posts of those that were merged into it."""

    alert_times: list[float] = field(default_factory=list)
    causes: list[str] = field(default_factory=list)
    posts: list[Post] = field(default_factory=list)

    def measure_wait(self, text: str = "") -> float:
        return find_post_time(self.posts, text) - min(self.alert_times)


class AlertStorm:
    """520 critical alerts of two causes. A failed delivery is repeated, as Alertmanager does."""

    def __init__(self, rig: Rig) -> None:
        self._rig = rig
        self._deliveries = build_deliveries(rig.cluster_url)[: rig.options.webhooks]
        self._responses: list[Response] = []
        self._sent_at_by_fingerprint: dict[str, float] = {}

    def start_deliveries(self) -> list[threading.Thread]:
        count = len(self._deliveries)
        seconds = self._rig.options.arrival_seconds
        return [
            start_thread(partial(self._deliver_alerts, number), seconds * number / count)
            for number in range(count)
        ]

    def iter_figures(self) -> Iterator[Figure]:
        if not self._responses:
            return
        reply_seconds = [response.seconds for response in self._responses]
        yield build_figure("webhook, median", statistics.median(reply_seconds), "s")
        yield build_figure("webhook, longest", max(reply_seconds), "s")
        yield build_figure(
            "failed webhooks", sum(response.status != 202 for response in self._responses), "", "= 0"
        )
        incidents = self._load_incidents()
        finding_count = sum(
            any(ANSWER_MARK in post.content for post in incident.posts) for incident in incidents
        )
        yield build_figure("incidents", len(incidents), "", f"= {len(CAUSES)}")
        yield build_figure("incidents with a finding", finding_count, "", f"= {len(incidents)}")
        yield from self._time_threads()
        controls = [
            call.has_cause for call in self._rig.model.list_paid_calls(0) if call.has_cause is not None
        ]
        yield build_figure("triages with the cause", sum(controls), "", f"= {len(controls)}")
        for cause in CAUSES:
            yield from _time_incidents(cause, incidents)

    def _time_threads(self) -> Iterator[Figure]:
        """An incident that is split off from another opens later than its first alert."""
        query = "SELECT opened_at::timestamptz, message->>'id' FROM incident WHERE message->>'id' IS NOT NULL"
        clock_offset = time.time() - time.monotonic()
        delays = [
            find_post_time(self._rig.chat.posts_by_root[message_id]) + clock_offset - opened_at.timestamp()
            for opened_at, message_id in self._rig.query_database(query)
        ]
        yield build_figure("incident threads", len(delays))
        if delays:
            yield build_figure("opening to post, longest", max(delays), "s")

    def _deliver_alerts(self, number: int) -> None:
        alerts = self._deliveries[number]
        for alert in alerts:
            self._sent_at_by_fingerprint[alert["fingerprint"]] = time.monotonic()
        replica = self._rig.replicas[number % len(self._rig.replicas)]
        body = {"version": "4", "status": "firing", "alerts": alerts}
        token = self._rig.token_by_scope["alerts"]
        for _ in range(_DELIVERY_ATTEMPTS):
            response = send_request(f"{replica.url}/api/v1/alerts", body, token=token, seconds=120)
            self._responses.append(response)
            if response.status == 202:
                return
            time.sleep(1)

    def _load_incidents(self) -> list[_Incident]:
        incident_by_id: dict[str, _Incident] = defaultdict(_Incident)
        alert_rows = self._rig.query_database(
            "SELECT incident, fingerprint, labels->>'pod' FROM incident_alert"
        )
        for incident_id, fingerprint, pod in alert_rows:
            incident = incident_by_id[incident_id]
            incident.alert_times.append(self._sent_at_by_fingerprint[fingerprint])
            incident.causes.append(CAUSES[1] if pod.startswith(CAUSES[1]) else CAUSES[0])
        rows = self._rig.query_database("SELECT id, merged_into, message->>'id' FROM incident")
        successor_by_id = {incident_id: successor for incident_id, successor, _ in rows}
        for incident_id, _, message_id in rows:
            final_id = incident_id
            while successor_by_id.get(final_id):
                final_id = successor_by_id[final_id]
            incident_by_id[final_id].posts += self._rig.chat.posts_by_root.get(message_id, [])
        return [incident for incident in incident_by_id.values() if incident.alert_times]


def _time_incidents(cause: str, all_incidents: list[_Incident]) -> Iterator[Figure]:
    """An incident belongs to the cause of most of its alerts. Of several incidents, the slowest counts."""
    incidents = [incident for incident in all_incidents if statistics.mode(incident.causes) == cause]
    if not incidents:
        return
    click.echo(
        f"alerts in the incidents of {cause}: {[dict(Counter(incident.causes)) for incident in incidents]}"
    )
    post_seconds = max(incident.measure_wait() for incident in incidents)
    finding_seconds = max(incident.measure_wait(ANSWER_MARK) for incident in incidents)
    yield build_figure(f"first post, {cause}", post_seconds, "s", "<= 10")
    yield build_figure(f"finding, {cause}", finding_seconds, "s")

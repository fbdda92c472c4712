"""One `interlock serve` with approvals. The cluster, Slack, the identity provider and the model are stand-ins."""

from __future__ import annotations

import json
import math
import secrets
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from evals.bench.features.site import Site, WrongAnswerError
from evals.bench.features.sites.history import copy_records, extend_audit_log
from evals.bench.outage.chat import Chat
from evals.bench.outage.client import send_request, wait_until
from evals.bench.outage.cluster import run_stand_in
from evals.bench.outage.model import PacedModel
from evals.bench.outage.scripts import CLUSTER, build_scale_request
from evals.bench.outage.service import Service
from tests.fakes.identity_provider import Provider
from tests.fakes.server_thread import serve_in_thread
from tests.fakes.slack_server import running_slack
from tests.support.database import postgres

REQUESTER, APPROVER = "u000", "u001"
_PATIENCE_SECONDS = 120
_IDLE_CORES = 0.05
_USUAL_POD_COUNT = 200


class Team(Site):
    """The running service. Without `postgres_url`, it uses SQLite."""

    def __init__(self, folder: Path, stack: ExitStack, pod_count: int, postgres_url: str = "") -> None:
        super().__init__(folder, stack)
        self.cluster_url = stack.enter_context(run_stand_in(pod_count))
        send_request(f"{self.cluster_url}/_delay?ms=0")
        self.model = stack.enter_context(PacedModel(pace=0))
        stack.enter_context(serve_in_thread(self.model))
        self.chat = Chat(stack.enter_context(running_slack()), self.model, people_count=2)
        self._identity_provider = stack.enter_context(Provider())
        self._alert_token = secrets.token_hex(24)
        self._deployments = json.loads(send_request(f"{self.cluster_url}/apis/apps/v1/deployments").text)[
            "items"
        ]
        self.facts["cluster"] = self.cluster_url
        self.write_settings(self._build_settings(postgres_url))
        self.service = Service("serve", "serve", folder.parent)
        self.service.home = folder
        self.service.environment = self.environment
        self.service.start_process()
        stack.callback(self.service.kill_processes)
        wait_for(lambda: self.service.is_ready() and self.chat.slack.app.sockets, "the service's start")
        self.fetch_text("/api/v1/changes", person=APPROVER)  # a request needs an approver who has signed in

    def issue_token(self, person: str) -> str:
        claims = {"sub": person, "email": f"{person}@example.com", "email_verified": True}
        return str(self._identity_provider.token(**claims, auth_time=int(time.time())))

    def fetch_text(self, path: str, body: object = None, person: str = REQUESTER) -> str:
        response = send_request(self.service.url + path, body, token=self.issue_token(person))
        if not 200 <= response.status < 300:
            raise WrongAnswerError(f"status {response.status}: {response.text}")
        return response.text

    def request_change(self) -> dict[str, Any]:
        """Return the proposal to scale a Deployment that no earlier request named."""
        metadata = self._deployments.pop()["metadata"]
        request = build_scale_request(metadata["namespace"], metadata["name"])
        request["args"]["cluster"] = CLUSTER
        change_id = json.loads(self.fetch_text("/api/v1/changes", request))["id"]
        change = self._wait_for_next_state(change_id, "REQUESTED")
        if change["state"] != "PROPOSED":
            raise WrongAnswerError(f"the request is {change['state']}: {change['note']}")
        return change

    def approve_change(self, change: dict[str, Any]) -> dict[str, Any]:
        """Return the change after its execution."""
        decision = {"digest": change["digest"], "verdict": "approve", "reason": "more traffic"}
        self.fetch_text(f"/api/v1/changes/{change['id']}/decisions", decision, APPROVER)
        return self._wait_for_next_state(change["id"], "APPROVED", "CLAIMED")

    def open_incident(self) -> str:
        """Return the id of an incident that has its finding."""
        labels = {"alertname": "CheckoutDown", "namespace": "storefront", "deployment": "checkout"}
        starts_at = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        alert = {"status": "firing", "labels": {**labels, "severity": "critical"}, "startsAt": starts_at}
        webhook = {"version": "4", "status": "firing", "alerts": [alert]}
        send_request(f"{self.service.url}/api/v1/alerts", webhook, token=self._alert_token)

        def list_triaged_ids() -> list[str]:
            incidents = json.loads(self.fetch_text("/api/v1/incidents"))["incidents"]
            return [incident["id"] for incident in incidents if incident["brief"]]

        wait_for(list_triaged_ids, "the triage", pause_seconds=0.5)
        return list_triaged_ids()[0]

    def wait_for_idle_service(self) -> None:
        def is_idle() -> bool:
            read_stopwatch = self.start_stopwatch(self.service.process.pid)
            time.sleep(1)
            return read_stopwatch() < _IDLE_CORES

        wait_for(is_idle, "an idle service")

    def _wait_for_next_state(self, change_id: str, *passing_states: str) -> dict[str, Any]:
        change: dict[str, Any] = {}

        def has_moved_on() -> bool:
            change.update(json.loads(self.fetch_text(f"/api/v1/changes/{change_id}")))
            return change["state"] not in passing_states

        wait_for(has_moved_on, "the next state of a change", pause_seconds=0.5)
        return change

    def _build_settings(self, postgres_url: str) -> dict[str, Any]:
        slack = self.chat.slack
        model = {"url": self.model.url, "key_variable": "STUB_KEY", "api": "chat"}
        return {
            "store": {"url": postgres_url},
            "clusters": {"default": CLUSTER, "named": {CLUSTER: {"url": self.cluster_url}}, "cache": True},
            "agent": {"model": "openai:paced", "models": {"openai:paced": model}},
            "knowledge": {"embedder": {"provider": "none"}},
            "slack": {
                "bot_token": slack.app.bot_token,
                "app_token": slack.app.app_token,
                "api_url": slack.api_url,
            },
            "identity": {
                "tokens": {"alerts": {"token": self._alert_token, "scopes": ["alerts"]}},
                "people": {
                    f"person:{name}": [f"{name}@example.com", f"oidc:{name}"]
                    for name in (REQUESTER, APPROVER)
                },
                "oidc": {"issuer": self._identity_provider.issuer, "audience": "interlock"},
            },
            "audit": {"show_questions": True},
            "mcp": {"stateless": True, "scopes": {}},
            "policy": {"access": {"approve": ["sre"], "operate": ["sre"]}},
            "approvals": {
                "enabled": True,
                "stable_seconds": 0,
                "clusters": {CLUSTER: {"write": {"url": self.cluster_url}, "rights": "policy"}},
            },
        }


def wait_for(condition: Callable[[], object], subject: str, pause_seconds: float = 0.1) -> None:
    if not wait_until(condition, _PATIENCE_SECONDS, pause_seconds):
        raise WrongAnswerError(f"waited {_PATIENCE_SECONDS} seconds for {subject}")


def open_cluster(folder: Path, stack: ExitStack, pod_count: int) -> Team:
    """A new installation on a cluster in which `checkout` is killed for memory."""
    team = Team(folder, stack, pod_count)
    team.wait_for_idle_service()
    return team


def open_sqlite_history(folder: Path, stack: ExitStack, incident_count: int) -> Team:
    team = Team(folder, stack, _USUAL_POD_COUNT)
    path = folder.parent / "state/interlock.db"
    team.facts |= {"query": f"sqlite3 {path}", "dump": f"sqlite3 {path} .dump", "body": "CAST(body AS TEXT)"}
    _add_history(team, f"sqlite:///{path}", incident_count)
    return team


def open_postgres_history(folder: Path, stack: ExitStack, incident_count: int) -> Team:
    database_folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    server = stack.enter_context(postgres.running(database_folder))
    team = Team(folder, stack, _USUAL_POD_COUNT, server.url())
    team.database_pids.append(int((server.data / "postmaster.pid").read_text().split()[0]))
    url = server.url().replace("+psycopg", "")
    team.facts |= {
        "query": f"{server.bin}/psql {url} -Atc",
        "dump": f"{server.bin}/pg_dump {url}",
        "body": "convert_from(body, 'UTF8')",
    }
    _add_history(team, server.url(), incident_count)
    server.execute("VACUUM ANALYZE")
    return team


def _add_history(team: Team, database_url: str, incident_count: int) -> None:
    """Each incident comes with two changes and a hundred audit records. A quarter of the incidents are recent."""
    incident_id = team.open_incident()
    change = team.approve_change(team.request_change())
    team.wait_for_idle_service()
    copy_records(database_url, incident_id, change["id"], incident_count)
    extend_audit_log(database_url, 100 * incident_count)
    team.facts |= {
        "incident": incident_id,
        "change": change["id"],
        "recent_count": math.ceil((incident_count - 1) / 4),
    }

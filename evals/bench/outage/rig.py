"""A team's installation on free loopback ports: PostgreSQL, the replicas and the approvals service.

The cluster, Slack, the identity provider and the model are stand-ins. `evals/README.md` has an example.
"""

from __future__ import annotations

import json
import secrets
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import click
import psycopg

from evals.bench.homes import prepare_home
from evals.bench.outage.chat import Chat, SlackQuestion
from evals.bench.outage.client import send_request, wait_until
from evals.bench.outage.cluster import run_stand_in
from evals.bench.outage.model import PacedModel
from evals.bench.outage.service import Service
from evals.bench.outage.settings import build_approvals_settings, build_replica_settings
from evals.places import ROOT
from interlock.core.formats.mappings import merge_mappings
from tests.fakes.identity_provider import Provider
from tests.fakes.server_thread import serve_in_thread
from tests.fakes.slack_server import running_slack
from tests.support.database import postgres
from tests.support.database.front_ends import run_transaction_pool, serve_moving_address

_START_SECONDS = 300
_IDLE_CORES = 0.06
_QUIET_SECONDS = 10
_SPARE_PEOPLE = 12
_OPEN_WORK_QUERY = """SELECT key FROM inbox WHERE finished_at IS NULL
    UNION ALL SELECT name FROM job WHERE name ~ '^(incident|post|split|cards):'"""


@dataclass(frozen=True)
class Options:
    """The size of the installation and of its load. `settings` are merged over those of each replica."""

    checkout: Path = ROOT
    pods: int = 2000
    replicas: int = 2
    people: int = 40
    webhooks: int | None = None
    questions: int = 1000
    pace: float = 1
    arrival_seconds: float = 60
    patience_seconds: float = 900
    slack_away_seconds: float = 600
    has_troubles: bool = False
    has_pool: bool = False
    has_moving_address: bool = False
    settings: Mapping[str, Any] = field(default_factory=dict)


@contextmanager
def open_rig(options: Options) -> Iterator[Rig]:
    """Yield an idle installation with filled caches. Its folder with the logs stays after the block."""
    with ExitStack() as stack:
        rig = Rig(options, stack)
        rig.wait_for_services()
        rig.wait_for_idle_replicas()
        yield rig


class Rig:
    """The running installation. `stack` ends everything that it starts."""

    def __init__(self, options: Options, stack: ExitStack) -> None:
        self.options = options
        self.folder = Path(tempfile.mkdtemp(prefix="interlock-outage-"))
        self.token_by_scope = {scope: secrets.token_hex(24) for scope in ("alerts", "metrics")}
        database_folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.database = stack.enter_context(postgres.running(database_folder, options="-c fsync=on"))
        self.stack = stack
        port = self.database.port
        if options.has_moving_address:
            self.address = stack.enter_context(serve_moving_address(port))
            port = self.address.port
        if options.has_pool:
            port = stack.enter_context(run_transaction_pool(port))
        self.store_url: str = replace(self.database, port=port).url()
        click.echo(f"starting {options.checkout} on {self.database_url}")
        mode = "troubles" if options.has_troubles else ""
        self.cluster_url = stack.enter_context(run_stand_in(options.pods, mode))
        self.model = stack.enter_context(PacedModel(options.pace))
        stack.enter_context(serve_in_thread(self.model))
        self.identity_provider = stack.enter_context(Provider())
        slack = stack.enter_context(running_slack())
        self.chat = Chat(slack, self.model, options.people + _SPARE_PEOPLE)
        stack.callback(self._write_records)
        self.approvals = Service("approvals", "approvals", self.folder)
        self._start_service(self.approvals, build_approvals_settings(self), stack)
        self.replicas = [
            Service(f"replica{number}", "serve", self.folder) for number in range(options.replicas)
        ]
        for replica in self.replicas:
            settings = merge_mappings(build_replica_settings(self, replica), options.settings)
            self._start_service(replica, settings, stack)

    @property
    def database_url(self) -> str:
        """The present primary. The services use `store_url`."""
        return str(self.database.url().replace("+psycopg", ""))

    def restart_ended_replicas(self) -> None:
        for replica in self.replicas:
            if not replica.is_running():
                replica.start_process()
        self.wait_for_services()

    def wait_for_services(self) -> None:
        def are_ready() -> bool:
            states = [service.is_ready() for service in (self.approvals, *self.replicas)]
            return all(states) and len(self.chat.slack.app.sockets) >= len(self.replicas)

        if not wait_until(are_ready, _START_SECONDS, pause_seconds=0.5):
            raise click.ClickException(f"the services are not ready; read the logs in {self.folder}")

    def wait_for_idle_replicas(self) -> None:
        def are_idle() -> bool:
            cpu_before = self.read_cpu_seconds()
            time.sleep(2)
            cores = (self.read_cpu_seconds() - cpu_before) / 2
            return cores < _IDLE_CORES * len(self.replicas)

        if not wait_until(are_idle, 90, pause_seconds=0):
            click.echo("warning: the replicas are busy without a question")

    def wait_for_answers(self, questions: Sequence[SlackQuestion]) -> None:
        self.wait_for_result(lambda: all(question.has_ended() for question in questions))

    def wait_for_result(self, has_result: Callable[[], object]) -> None:
        """Give up early if the installation has had nothing to do for ten seconds."""
        busy_at = time.monotonic()

        def is_over() -> bool:
            nonlocal busy_at
            if self.has_open_work():
                busy_at = time.monotonic()
            return bool(has_result()) or time.monotonic() - busy_at > _QUIET_SECONDS

        wait_until(is_over, self.options.patience_seconds, pause_seconds=1)

    def has_open_work(self) -> bool:
        """An event that Slack will send again counts too."""
        slack = self.chat.slack
        return slack.sent > len(slack.waited) or bool(self.query_database(_OPEN_WORK_QUERY))

    def read_cpu_seconds(self) -> float:
        return sum(replica.read_cpu_seconds() for replica in self.replicas)

    def query_database(self, query: str) -> list[tuple[Any, ...]]:
        with psycopg.connect(self.database_url, autocommit=True) as connection:
            return connection.execute(query).fetchall()

    def issue_token(self, person: int, *, for_mcp: bool = False) -> str:
        """Return a token of the identity provider for one of the people in Slack. An MCP token cannot approve."""
        name = self.chat.users[person].lower()
        claims = {"sub": name, "email": f"{name}@example.com", "email_verified": True}
        if for_mcp:
            claims["scope"] = "interlock:read"
        return str(self.identity_provider.token(**claims, auth_time=int(time.time())))

    def list_deployments(self) -> list[tuple[str, str]]:
        """Return the namespace and name of the first 200."""
        response = send_request(f"{self.cluster_url}/apis/apps/v1/deployments?limit=200")
        deployments = json.loads(response.text)["items"]
        return [
            (deployment["metadata"]["namespace"], deployment["metadata"]["name"])
            for deployment in deployments
        ]

    def take_cluster_reads(self) -> list[str]:
        """Return the paths that were read since the last call."""
        response = send_request(f"{self.cluster_url}/_stats?reset=1")
        return [request[-1] for request in json.loads(response.text)["requests"]]

    def _start_service(self, service: Service, settings: dict[str, Any], stack: ExitStack) -> None:
        service.environment = prepare_home(service.home, self.options.checkout, settings)
        # The model tells the replicas apart by their keys.
        service.environment |= {"STUB_KEY": f"not-a-key-{service.name}", "ORT_DISABLE_TELEMETRY": "1"}
        service.start_process()
        stack.callback(service.kill_processes)

    def _write_records(self) -> None:
        for name, records in (("slack", self.chat.posts_by_root), ("model", self.model.calls)):
            text = json.dumps(records, default=vars, indent=1)
            (self.folder / f"{name}.json").write_text(text, encoding="utf-8")

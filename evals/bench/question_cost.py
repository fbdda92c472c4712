"""What one question loads and stores with a team's full settings, beside an earlier commit.

    python -m evals run bench-question-cost [--beside COMMIT]

The settings have twelve sources, two clusters, a repository and changes. The clusters are the demo's recording.
Every other source answers 404, and the model answers at once. Both commits use the installed libraries and
compiled bytecode, and are asked by turns. Each question is a new process; CPU is the median of the runs.
"""

from __future__ import annotations

import json
import os
import sqlite3
import statistics
import subprocess  # noqa: TID251 - the bench starts the product as a user does
import sys
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import click

from evals.bench.changing_cluster import read_cpu_seconds
from evals.bench.report import Figure, report
from evals.places import ROOT
from interlock.replay.kube_api.api import ReplayState, handle_api_request
from interlock.replay.kube_api.statuses import Response
from interlock.replay.manifest import Replay
from interlock.replay.server import ReplayServer

QUESTIONS = {
    "incident": "why does checkout-api fail?",
    "everyday": "which memory limit does checkout-api have in prod?",
    "unclassified": "review the last commit",
}
_DEMO = ROOT / "replay" / "incidents" / "demo"
START_PROGRAM = "from interlock.surfaces.cli.main import main; main()"
_TARGETS = {"cpu_seconds": 0.5, "stored_bytes": 0.5}


@dataclass(frozen=True)
class _Cost:
    cpu_seconds: float
    stored_bytes: int


@dataclass(frozen=True)
class ModelRequest:
    """A request to the model, its time on the monotonic clock, and the CPU that the asker had used by then."""

    body: bytes
    received_at: float
    cpu_seconds: float


class StandIn(ThreadingHTTPServer):
    """The model and the sources. It keeps each model request, and delays each read by `read_delay_seconds`."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _StandInHandler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.asking_pid = os.getpid()
        self.model_requests: list[ModelRequest] = []
        self.read_delay_seconds = 0.0


class _StandInHandler(BaseHTTPRequestHandler):
    server: StandIn

    def do_GET(self) -> None:
        time.sleep(self.server.read_delay_seconds)
        self._send_response(404, "application/json", "{}")

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        if not self.path.endswith("/chat/completions"):
            self.do_GET()
            return
        cpu_seconds = read_cpu_seconds(self.server.asking_pid)
        self.server.model_requests.append(ModelRequest(body, time.monotonic(), cpu_seconds))
        message = {"role": "assistant", "content": "I do not know."}
        choice = {"index": 0, "message": message, "delta": message, "finish_reason": "stop"}
        completion = json.dumps({"id": "1", "created": 0, "model": "stub", "choices": [choice]})
        if json.loads(body).get("stream"):
            self._send_response(200, "text/event-stream", f"data: {completion}\n\ndata: [DONE]\n\n")
        else:
            self._send_response(200, "application/json", completion)

    def _send_response(self, status: int, content_type: str, text: str) -> None:
        self.send_response(status)
        self.send_header("content-type", content_type)
        self.send_header("content-length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, format: str, *args: object) -> None:
        """Log nothing."""


@click.command(help=__doc__)
@click.option("--beside", "commit", default="9d8add9e", show_default=True, help="The earlier commit.")
@click.option("--runs", "run_count", default=3, show_default=True, help="How often each question is asked.")
def main(commit: str, run_count: int) -> None:
    """Measure and report."""
    figures: list[Figure] = []
    with tempfile.TemporaryDirectory() as folder, serve_team_systems() as (stand_in, settings):
        checkouts = (ROOT, export_commit(commit, Path(folder, "checkout")))
        environments = [
            prepare_home(Path(folder, f"home-{number}"), checkout, settings)
            for number, checkout in enumerate(checkouts)
        ]
        for kind, question in QUESTIONS.items():
            runs = [
                [_measure_question(question, environment, stand_in) for environment in environments]
                for _ in range(run_count + 1)
            ]
            # The first run compiles the modules, creates the database and fills the caches on disk.
            figures += [_build_ratio(kind, field, runs[1:], commit) for field in _TARGETS]
    report(figures)


@contextmanager
def serve_team_systems() -> Iterator[tuple[StandIn, dict[str, Any]]]:
    """Yield the stand-in, and the settings that lead to it and to the clusters."""
    state = ReplayState.from_replay(Replay.load(_DEMO))

    def respond_after_delay(
        method: str, path: str, query: Mapping[str, str], accept: str, body: bytes
    ) -> Response:
        time.sleep(stand_in.read_delay_seconds)
        return handle_api_request(state, method, path, query, accept, body)

    with StandIn() as stand_in, ReplayServer(state, respond=respond_after_delay) as cluster:
        threading.Thread(target=stand_in.serve_forever, daemon=True).start()
        try:
            yield stand_in, _build_team_settings(stand_in, cluster.url)
        finally:
            stand_in.shutdown()


def _build_team_settings(stand_in: StandIn, cluster_url: str) -> dict[str, Any]:
    url = stand_in.url
    model = {"url": f"{url}/v1", "key_variable": "STUB_KEY", "api": "chat"}
    login = {"user": "interlock", "secret_variable": "STUB_KEY"}
    redis = {"kind": "redis", "host": "127.0.0.1", "port": stand_in.server_port, **login}
    platforms = {
        "airflow": {"kind": "airflow", "url": url, **login},
        "github": {"kind": "github", "url": url, "repositories": ["acme/gitops"]},
        "mlflow": {"kind": "mlflow", "url": url},
        "opencost": {"kind": "opencost", "url": url},
    }
    return {
        "agent": {"model": "openai:stub", "models": {"openai:stub": model}, "max_seconds": 3600},
        "clusters": {
            "default": "prod",
            "named": {name: {"url": cluster_url} for name in ("prod", "staging")},
        },
        "approvals": {"enabled": True, "solo": True, "clusters": {"prod": {"write": {"url": cluster_url}}}},
        "knowledge": {"folders": [str(_DEMO / "iac")]},
        "terraform": {"workspaces": {"prod": {"path": str(_DEMO / "iac" / "terraform")}}},
        "connectors": {
            "sources": {"pagerduty": {"kind": "pagerduty", "url": url, "secret_variable": "STUB_KEY"}}
        },
        "databases": {"sources": {"cache": redis}},
        "grafana": {"sources": {"grafana": {"url": url}}},
        "logs": {"sources": {"loki": {"kind": "loki", "url": url}}},
        "metrics": {"sources": {"prometheus": {"url": url}}},
        "platforms": {"sources": platforms},
        "queues": {"sources": {"broker": {"kind": "rabbitmq", "url": url, **login}}},
        "registries": {"sources": {"registry": {"url": url}}},
        "traces": {"sources": {"jaeger": {"kind": "jaeger", "url": url}}},
    }


def export_commit(commit: str, folder: Path) -> Path:
    folder.mkdir()
    command = ["git", "-C", str(ROOT), "archive", commit, ":!evals", ":!tests"]
    export = subprocess.run(command, capture_output=True, check=False)
    if export.returncode:
        raise click.ClickException(f"this checkout lacks commit {commit}; run `git fetch --unshallow`")
    subprocess.run(["tar", "-xC", str(folder)], input=export.stdout, check=True)
    return folder


def prepare_home(home: Path, checkout: Path, settings: dict[str, Any]) -> dict[str, str]:
    """Write the settings into a new home folder, and return the environment that runs the checkout there."""
    home.mkdir()
    settings_file = home / "interlock.yaml"
    settings_file.write_text(json.dumps(settings), encoding="utf-8")
    return {
        "PATH": os.environ["PATH"],
        "HOME": str(home),
        "PYTHONPATH": str(checkout / "src"),
        "KUBECONFIG": os.devnull,
        "STUB_KEY": "not-a-key",
        "INTERLOCK_CONFIG": str(settings_file),
        "INTERLOCK_STATE_DIR": str(home / "state"),
    }


def _measure_question(question: str, environment: dict[str, str], stand_in: StandIn) -> _Cost:
    state_folder = Path(environment["INTERLOCK_STATE_DIR"])
    bytes_before = _count_stored_bytes(state_folder)
    command = [sys.executable, "-c", START_PROGRAM, "ask", question]
    request = capture_first_request(command, environment, stand_in)
    return _Cost(request.cpu_seconds, _count_stored_bytes(state_folder) - bytes_before)


def capture_first_request(
    command: Sequence[str], environment: dict[str, str], stand_in: StandIn
) -> ModelRequest:
    """Run a command to its end, and return its first request to the model."""
    stand_in.model_requests.clear()
    with subprocess.Popen(
        command,
        env=environment,
        cwd=environment["HOME"],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    ) as process:
        stand_in.asking_pid = process.pid
        output = process.communicate()[0]
    if not stand_in.model_requests:
        raise click.ClickException(f"the model was not asked: {output.decode()}")
    return stand_in.model_requests[0]


def _count_stored_bytes(state_folder: Path) -> int:
    """Count the bytes of all rows and index entries. The size of the file grows only by whole pages."""
    byte_count = 0
    for database_file in state_folder.glob("*.db"):
        with closing(sqlite3.connect(database_file)) as connection:
            byte_count += connection.execute("SELECT SUM(payload) FROM dbstat").fetchone()[0]
    return byte_count


def _build_ratio(kind: str, field: str, runs: Sequence[Sequence[_Cost]], commit: str) -> Figure:
    own_value = statistics.median(getattr(own_cost, field) for own_cost, _ in runs)
    earlier_value = statistics.median(getattr(earlier_cost, field) for _, earlier_cost in runs)
    ratio = own_value / earlier_value
    name = f"{kind}: {field.replace('_', ' ')}"
    target = _TARGETS[field]
    peer = f"{name}, {own_value:g} beside {earlier_value:g} at {commit}"
    return Figure(name, ratio, "times", f"<= {target:.2f}", peer=peer, holds=ratio <= target)

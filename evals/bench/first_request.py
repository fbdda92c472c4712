"""The CPU until the first model request of a warm service, beside another installation's.

    python -m evals run bench-first-request --beside OTHER/bin/interlock [--pods 10000]

Both services get the same question by turns. The API server and the model are stand-ins. The comparisons
raise `agent.max_seconds`, so that a busy machine cannot cut reads short.
"""

from __future__ import annotations

import json
import os
import secrets
import socket
import subprocess  # noqa: TID251 - the bench starts the product as a user does
import tempfile
import time
import urllib.request
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import click

from evals.bench.changing_cluster import read_cpu_seconds
from evals.bench.large_service import run_stand_in
from evals.bench.report import Figure, report
from evals.lab.programs import this_interlock
from evals.places import ROOT
from evals.prove.alerting import asked as fetch_json
from evals.prove.alerting import free_port, until

_QUESTIONS = (
    "why is checkout failing?",
    "Thanks!",
    "what is a PodDisruptionBudget?",
    "how do I drain a node?",
    "which pods restarted today?",
)
_MAX_CPU_SECONDS = 0.5
_PATIENCE_SECONDS = 900


@dataclass(frozen=True)
class _Service:
    url: str
    token: str
    pid: int
    stand_in_url: str

    def measure_question(self, question: str) -> float:
        """Ask a question, and return its CPU seconds until the stand-in receives the first model request."""
        cpu_url = f"{self.stand_in_url}/_cpu?pid={self.pid}"
        fetch_json(cpu_url)
        headers = {"authorization": f"Bearer {self.token}", "content-type": "application/json"}
        body = json.dumps({"question": question}).encode()
        request = urllib.request.Request(f"{self.url}/api/v1/ask", body, headers)
        cpu_at_start = read_cpu_seconds(self.pid)
        with urllib.request.urlopen(request, timeout=_PATIENCE_SECONDS) as response:
            response.read()
        return float(fetch_json(cpu_url)[0] - cpu_at_start)

    def is_idle(self) -> bool:
        cpu_before = read_cpu_seconds(self.pid)
        time.sleep(3)
        return read_cpu_seconds(self.pid) - cpu_before < 0.1


@click.command(help=__doc__)
@click.option(
    "--beside", type=click.Path(exists=True, path_type=Path), required=True, help="The other `interlock`."
)
@click.option("--pods", default=2_000, show_default=True, help="The size of the cluster.")
def main(beside: Path, pods: int) -> None:
    """Measure and report."""
    with run_stand_in(pods) as url, ExitStack() as stack:
        settings = {
            "clusters": {"cache": True, "named": {"big": {"url": url}}},
            "agent": {"max_seconds": 3600},
        }
        options = ["--knowledge", str(ROOT / "evals/relay/runbook_cases/pages")]
        programs = (this_interlock(), beside.absolute())
        services = [
            stack.enter_context(_run_service(program, url, settings, options)) for program in programs
        ]
        for service in services:
            service.measure_question("is the runbook search ready?")
        report([_measure_by_turns(services, question) for question in _QUESTIONS])


def _measure_by_turns(services: Sequence[_Service], question: str) -> Figure:
    own_seconds, other_seconds = (service.measure_question(question) for service in services)
    return Figure(
        f"CPU before the model: {question}",
        own_seconds,
        "s",
        f"<= {_MAX_CPU_SECONDS}",
        peer=f"the other installation, {other_seconds:.2f} s",
        holds=own_seconds <= _MAX_CPU_SECONDS,
    )


def _is_listening(port: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex(("127.0.0.1", port)) == 0


@contextmanager
def _run_service(
    program: Path, stand_in_url: str, settings: dict[str, Any], options: Sequence[str] = ()
) -> Iterator[_Service]:
    port = free_port()
    token = secrets.token_hex(24)
    model = {"url": f"{stand_in_url}/v1", "key_variable": "STUB_KEY", "api": "chat"}
    service_settings = {
        "agent": {"model": "openai:stub", "models": {"openai:stub": model}, **settings.get("agent", {})},
        "identity": {"tokens": {"bench": {"token": token, "kind": "person", "scopes": ["read"]}}},
        "serve": {"port": port},
    }
    with tempfile.TemporaryDirectory() as folder:
        settings_file = Path(folder, "interlock.yaml")
        settings_file.write_text(json.dumps(settings | service_settings), encoding="utf-8")
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": folder,
            "XDG_CACHE_HOME": os.environ.get("XDG_CACHE_HOME", str(Path.home() / ".cache")),
            "KUBECONFIG": os.devnull,
            "STUB_KEY": "not-a-key",
            "INTERLOCK_CONFIG": str(settings_file),
        }
        log_file = Path(folder, "serve.log")
        with (
            log_file.open("wb") as log,
            subprocess.Popen(
                [program, "serve", *options],
                env=environment,
                cwd=folder,
                stdout=log,
                stderr=log,
            ) as process,
        ):
            try:
                service = _Service(f"http://127.0.0.1:{port}", token, process.pid, stand_in_url)
                until(lambda: process.poll() is not None or _is_listening(port))
                if process.poll() is not None:
                    raise click.ClickException(
                        f"{program} did not start: {log_file.read_text(encoding='utf-8')}"
                    )
                until(service.is_idle, _PATIENCE_SECONDS)
                yield service
            finally:
                process.kill()

"""One process of the installation: a replica of `interlock serve`, or the approvals service."""

from __future__ import annotations

import signal
import subprocess  # noqa: TID251 - the bench starts the product as a user does
import sys
from pathlib import Path

import click

from evals.bench.homes import START_PROGRAM
from evals.bench.outage.client import send_request
from evals.bench.outage.processes import list_family, signal_processes, sum_cpu_seconds, sum_private_mib
from evals.prove.alerting import free_port


class Service:
    """Keeps its port, home folder and log over restarts. Its figures include its child processes."""

    process: subprocess.Popen[bytes]

    def __init__(self, name: str, command: str, folder: Path) -> None:
        self.name = name
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.home = folder / name
        self.log_file = folder / f"{name}.log"
        self.environment: dict[str, str] = {}
        self._command = command

    def start_process(self) -> None:
        with self.log_file.open("a") as log:
            self.process = subprocess.Popen(
                [sys.executable, "-c", START_PROGRAM, self._command, "--port", str(self.port)],
                env=self.environment,
                cwd=self.home,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
        click.echo(f"{self.name}: pid {self.process.pid}, {self.url}, {self.log_file}")

    def is_running(self) -> bool:
        return self.process.poll() is None

    def is_ready(self) -> bool:
        if not self.is_running():
            raise click.ClickException(f"{self.name} has ended: {self.log_file.read_text()[-1500:]}")
        return send_request(f"{self.url}/readyz", seconds=10).status == 200

    def kill_processes(self) -> None:
        if self.is_running():
            signal_processes(list_family(self.process.pid), signal.SIGKILL)
        self.process.wait()

    def read_cpu_seconds(self) -> float:
        return sum_cpu_seconds(list_family(self.process.pid))

    def read_memory_mib(self) -> float:
        return sum_private_mib(list_family(self.process.pid))

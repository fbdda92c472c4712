"""Starts `interlock serve` against the changing stand-in for a large cluster, and measures it. It needs Linux."""

from __future__ import annotations

import json
import os
import secrets
import subprocess  # noqa: TID251 - the stand-in is a process of its own, so that its CPU is not counted
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import click

from evals.bench.changing_cluster import read_cpu_seconds
from evals.bench.large_questions import MAX_SECONDS, WHY_QUESTION, prepare_environment
from evals.bench.question_cost import START_PROGRAM
from evals.places import ROOT
from evals.prove.alerting import free_port

MEMORY_LIMIT_MB = 1024
"""The chart's default."""
PEOPLE = tuple(f"p{number}" for number in range(20))
_OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class LargeService:
    """A running service. It is killed at twice the memory limit. `peak_mb` may be reset."""

    def __init__(
        self, process: subprocess.Popen[bytes], port: int, tokens: Mapping[str, str], cluster_url: str
    ) -> None:
        self.cluster_url = cluster_url
        self.peak_mb = 0
        self._process = process
        self._url = f"http://127.0.0.1:{port}"
        self._tokens = tokens
        threading.Thread(target=self._watch_memory, daemon=True).start()

    def read_cpu_seconds(self) -> float:
        return read_cpu_seconds(self._process.pid)

    def read_memory_mb(self) -> int:
        page_count = int(Path(f"/proc/{self._process.pid}/statm").read_text(encoding="utf-8").split()[1])
        return page_count * os.sysconf("SC_PAGE_SIZE") // 2**20

    def send_request(self, path: str, body: object = None, person: str = PEOPLE[0]) -> tuple[int, str]:
        """Return the status and the body of the response. The status is 0 if there is none."""
        headers = {"authorization": f"Bearer {self._tokens[person]}", "content-type": "application/json"}
        request = urllib.request.Request(
            self._url + path, json.dumps(body).encode() if body else None, headers
        )
        try:
            with _OPENER.open(request, timeout=MAX_SECONDS) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        except OSError as error:
            return 0, repr(error)

    def ask_why(self, person: str = PEOPLE[0]) -> int:
        """Ask why checkout fails, and return the status."""
        status, _ = self.send_request("/api/v1/ask", {"question": WHY_QUESTION}, person)
        return status

    def _watch_memory(self) -> None:
        with suppress(OSError):  # the process has ended
            while self._process.poll() is None:
                self.peak_mb = max(self.peak_mb, self.read_memory_mb())
                if self.peak_mb > 2 * MEMORY_LIMIT_MB:
                    self._process.kill()
                time.sleep(0.25)


@contextmanager
def run_stand_in(
    pod_count: int, mode: str = "", module: str = "evals.bench.changing_cluster"
) -> Iterator[str]:
    """Yield the URL of the stand-in, which is both the API server and the model."""
    command = [sys.executable, "-m", module, str(pod_count), mode]
    with subprocess.Popen(command, stdout=subprocess.PIPE, cwd=ROOT) as stand_in:
        try:
            yield f"http://127.0.0.1:{int(stand_in.stdout.readline() if stand_in.stdout else b'')}"
        finally:
            stand_in.kill()


@contextmanager
def run_large_service(
    cluster_url: str, settings: Mapping[str, object], checkout: Path = ROOT
) -> Iterator[tuple[LargeService, Path]]:
    """Yield a service with the cache on and the stand-in as its default model, and the service's folder."""
    tokens = {name: secrets.token_hex(24) for name in (*PEOPLE, "alerts")}
    port = free_port()
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        all_settings = {**_build_settings(cluster_url, port, tokens), **settings}
        environment = prepare_environment(folder, cluster_url, all_settings)
        environment["PYTHONPATH"] = str(checkout / "src")
        log_file = folder / "serve.log"
        command = [sys.executable, "-c", START_PROGRAM, "serve"]
        with (
            log_file.open("wb") as log,
            subprocess.Popen(
                command, env=environment, cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            ) as process,
        ):
            try:
                service = LargeService(process, port, tokens, cluster_url)
                while service.send_request("/healthz")[0] != 200:
                    if process.poll() is not None:
                        raise click.ClickException(log_file.read_text(encoding="utf-8"))
                    time.sleep(1)
                yield service, folder
            finally:
                process.kill()


def _build_settings(cluster_url: str, port: int, tokens: Mapping[str, str]) -> dict[str, Any]:
    identities: dict[str, Any] = {
        name: {"token": tokens[name], "kind": "person", "scopes": ["read"]} for name in PEOPLE
    }
    identities["alerts"] = {"token": tokens["alerts"], "scopes": ["alerts"]}
    model = {"url": f"{cluster_url}/v1", "key_variable": "STUB_KEY", "api": "chat"}
    return {
        "clusters": {"default": "big", "cache": True, "named": {"big": {"url": cluster_url}}},
        "agent": {"model": "openai:stub", "max_seconds": 3600, "models": {"openai:stub": model}},
        "identity": {"tokens": identities},
        "serve": {"port": port, "questions_per_minute": 1000},
    }

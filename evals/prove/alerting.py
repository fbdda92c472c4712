"""Debian's Prometheus and Alertmanager on loopback, set up as docs/guides/alerts.md says."""

from __future__ import annotations

import json
import socket
import subprocess  # noqa: TID251 - servers are processes of their own
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

GROUP_WAIT = 1
DISCOVERY = 10
"""Seconds until Prometheus knows its Alertmanagers; what fires earlier it only sends again after a minute."""
_ALERTMANAGER = """
route:
  receiver: interlock
  group_by: [alertname, namespace]
  group_wait: {wait}s
  group_interval: 1s
receivers:
  - name: interlock
    webhook_configs:
      - url: http://localhost:{port}/api/v1/alerts
        max_alerts: 300
        http_config:
          authorization: {{credentials_file: {token}}}
"""
_PROMETHEUS = """
global: {{evaluation_interval: 1s}}
rule_files: [rules.yml]
alerting: {{alertmanagers: [{{static_configs: [{{targets: ["127.0.0.1:{port}"]}}]}}]}}
"""
_RULES = """
groups:
  - name: checkout
    rules:
      - alert: CheckoutErrorRateHigh
        expr: vector(time()) > {at}
        labels: {{severity: critical, namespace: checkout, deployment: checkout-api}}
        annotations: {{summary: checkout-api answers more than 5% of requests with a server error}}
"""


def free_port() -> int:
    """A port that nobody listens on."""
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        return int(taken.getsockname()[1])


def until(holds: Callable[[], Any], seconds: float = 120) -> Any:  # noqa: ANN401 - whatever holds
    """What `holds` returns once that is something.

    Raises:
        TimeoutError: when it never does.
    """
    end = time.monotonic() + seconds
    while not (held := holds()):
        if time.monotonic() > end:
            raise TimeoutError("it did not come to hold")
        time.sleep(0.05)
    return held


def asked(url: str, body: object = None) -> Any:  # noqa: ANN401 - any JSON
    """The JSON at a URL, posted to with a `body`; None while nobody answers."""
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"content-type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=60) as answer:
            return json.loads(answer.read() or b"true")
    except urllib.error.URLError, ConnectionError, ValueError:
        return None


@contextmanager
def program(words: Sequence[str], log: Path, environment: dict[str, str] | None = None) -> Iterator[int]:
    """A running program; its process id."""
    with log.open("w") as out:
        process = subprocess.Popen(words, stdout=out, stderr=out, env=environment, cwd=log.parent)
    try:
        yield process.pid
    finally:
        process.terminate()
        process.wait(60)


@contextmanager
def alertmanager(home: Path, receiver: int, token: str) -> Iterator[str]:
    """Alertmanager that tells the service at port `receiver`; its address."""
    port = free_port()
    (home / "interlock.token").write_text(token)
    settings = _ALERTMANAGER.format(wait=GROUP_WAIT, port=receiver, token=home / "interlock.token")
    (home / "alertmanager.yml").write_text(settings)
    listen = ["--cluster.listen-address=", f"--web.listen-address=127.0.0.1:{port}"]
    files = [f"--config.file={home / 'alertmanager.yml'}", f"--storage.path={home / 'alertmanager'}"]
    with program(["prometheus-alertmanager", *listen, *files], home / "alertmanager.log"):
        until(lambda: asked(f"http://127.0.0.1:{port}/api/v2/status"))
        yield f"http://127.0.0.1:{port}"


@contextmanager
def prometheus(home: Path, alertmanager_url: str) -> Iterator[str]:
    """Prometheus with one alert that fires soon after it runs; its address."""
    port = free_port()
    (home / "prometheus.yml").write_text(_PROMETHEUS.format(port=alertmanager_url.rpartition(":")[2]))
    (home / "rules.yml").write_text(_RULES.format(at=time.time() + DISCOVERY))
    files = [f"--config.file={home / 'prometheus.yml'}", f"--storage.tsdb.path={home / 'prometheus'}"]
    listen = f"--web.listen-address=127.0.0.1:{port}"
    with program(["prometheus", listen, *files], home / "prometheus.log"):
        yield f"http://127.0.0.1:{port}"

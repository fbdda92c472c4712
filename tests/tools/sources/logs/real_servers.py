"""Real log stores on loopback, from programs that the caller names: `python -m evals run prove-log-stores`.

Each stores into a temporary folder, or into `storage`, and reports to nobody. What is not named is not run, and the test says how to get it.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from evals.prove.alerting import free_port, until

HOW = {
    "OPENSEARCH": "micromamba create -p DIR -c conda-forge opensearch; then OPENSEARCH=DIR, or its loopback URL",
    "VICTORIA_LOGS": "a program of https://github.com/VictoriaMetrics/VictoriaLogs/releases; then VICTORIA_LOGS=FILE",
    "SHIPPERS": "Debian's rsyslog, rsyslog-elasticsearch, syslog-ng-core, -mod-http and -scl, unpacked by dpkg -x; then SHIPPERS=DIR",
    "FLUENT_BIT": "a program of https://docs.fluentbit.io/manual/installation; then FLUENT_BIT=FILE",
    "LOKI": "a program of https://github.com/grafana/loki/releases; then LOKI=FILE",
}
"""Where to get a server, by the variable that names it."""
_STARTS = 180
_OPENSEARCH = """
discovery.type: single-node
network.host: 127.0.0.1
http.port: {port}
transport.port: {other}
path.data: {storage}
path.logs: {home}/logs
cluster.routing.allocation.disk.threshold_enabled: false
"""
_LOKI = """
auth_enabled: true
server: {{http_listen_address: 127.0.0.1, http_listen_port: {port}, grpc_listen_address: 127.0.0.1, grpc_listen_port: {other}, log_level: error}}
common:
  instance_addr: 127.0.0.1
  path_prefix: {home}
  storage: {{filesystem: {{chunks_directory: {home}/chunks, rules_directory: {home}/rules}}}}
  replication_factor: 1
  ring: {{kvstore: {{store: inmemory}}}}
schema_config:
  configs: [{{from: 2020-10-24, store: tsdb, object_store: filesystem, schema: v13, index: {{prefix: index_, period: 24h}}}}]
limits_config: {{ingestion_rate_mb: 100, ingestion_burst_size_mb: 100, per_stream_rate_limit: 100MB, per_stream_rate_limit_burst: 100MB}}
analytics: {{reporting_enabled: false}}
"""


class NotNamed(Exception):
    """The caller names no program for this server."""


@contextmanager
def opensearch(storage: Path | None = None, installation: Path | None = None) -> Iterator[str]:
    """The address of an OpenSearch with 512 MB of memory and without its security plugin; or of one that runs on loopback."""
    if not installation and os.environ.get("OPENSEARCH", "").startswith("http://127.0.0.1:"):
        yield os.environ["OPENSEARCH"]
        return
    place = installation or named("OPENSEARCH")
    port = free_port()
    own = place / "libexec/opensearch"
    (own / "plugins").mkdir(exist_ok=True)
    if storage:
        storage.mkdir(exist_ok=True)
        if os.geteuid() == 0:
            shutil.chown(storage, "nobody")

    def command(home: Path) -> list[str]:
        for folder in ("config", "data", "logs", "tmp"):
            (home / folder).mkdir()
        shutil.copy(own / "config/log4j2.properties", home / "config")
        options = (own / "config/jvm.options").read_text().splitlines()
        kept = "\n".join(line for line in options if "logs/" not in line)
        (home / "config/jvm.options").write_text(kept)
        settings = _OPENSEARCH.format(
            port=port, other=free_port(), home=home, storage=storage or home / "data"
        )
        (home / "config/opensearch.yml").write_text(settings)
        environment = {
            "OPENSEARCH_JAVA_HOME": os.environ.get("JAVA_HOME") or str(place / "lib/jvm"),
            "OPENSEARCH_PATH_CONF": str(home / "config"),
            "OPENSEARCH_TMPDIR": str(home / "tmp"),
            "OPENSEARCH_JAVA_OPTS": "-Xms512m -Xmx512m",
        }
        return ["env", *(f"{name}={value}" for name, value in environment.items()), f"{own}/bin/opensearch"]

    with _running(
        command, f"http://127.0.0.1:{port}", "/_cluster/health?wait_for_status=yellow", "nobody"
    ) as url:
        yield url


@contextmanager
def victoria_logs(storage: Path | None = None) -> Iterator[str]:
    """The address of a VictoriaLogs."""
    program, port = str(named("VICTORIA_LOGS")), free_port()

    def command(home: Path) -> list[str]:
        return [
            program,
            f"-httpListenAddr=127.0.0.1:{port}",
            f"-storageDataPath={storage or home / 'data'}",
            "-retentionPeriod=1y",
        ]

    with _running(command, f"http://127.0.0.1:{port}", "/health") as url:
        yield url


@contextmanager
def loki() -> Iterator[str]:
    """The address of a Loki with tenants, all in one process."""
    program, port = str(named("LOKI")), free_port()

    def command(home: Path) -> list[str]:
        (home / "loki.yaml").write_text(_LOKI.format(port=port, other=free_port(), home=home))
        return [program, f"-config.file={home / 'loki.yaml'}"]

    with _running(command, f"http://127.0.0.1:{port}", "/ready") as url:
        yield url


def named(variable: str) -> Path:
    """The program or folder that a variable names. rsyslog and syslog-ng are unpacked, since they cannot be installed together."""
    if place := os.environ.get(variable):
        return Path(place).resolve()
    raise NotNamed(f"not run: {variable} is not set ({HOW[variable]})")


@contextmanager
def _running(
    command: Callable[[Path], Sequence[str]], url: str, ready: str, user: str | None = None
) -> Iterator[str]:
    """The address of a server that answers. Its folder is its own; as root it may run as another `user`.

    Raises:
        RuntimeError: with its last words, when it ends instead.
    """
    user = user if os.geteuid() == 0 else None
    with tempfile.TemporaryDirectory(prefix="interlock-store-") as folder:
        home = Path(folder)
        words = command(home)
        for place in (home, *home.rglob("*")) if user else ():
            shutil.chown(place, user)
        out = home / "output.txt"
        with out.open("w") as output:
            server = subprocess.Popen(
                words, stdout=output, stderr=output, cwd=home, user=user, extra_groups=[] if user else None
            )
        try:
            until(lambda: _is_up(url + ready) or server.poll() is not None, _STARTS)
            if server.poll() is not None:
                raise RuntimeError(f"{words[-1]} ended: {out.read_text()[-2000:]}")
            yield url
        finally:
            server.terminate()
            server.wait(60)


def _is_up(url: str) -> bool:
    try:
        with urllib.request.urlopen(url, timeout=30):
            return True
    except urllib.error.URLError, ConnectionError, TimeoutError:
        return False

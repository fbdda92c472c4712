"""Starts the test cluster, fills it over HTTP, and stops its controllers, which would tidy up."""

from __future__ import annotations

import json
import os
import signal
import ssl
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from evals.bench.crowd import (
    Crowd,
    node_writes,
    pod_writes,
    set_writes,
    workload_writes,
    write_all,
)
from interlock.core.connections.tls import create_tls_context

RUNNER = "tests.support.cluster.run"
START_SECONDS = 120.0


@contextmanager
def control_plane(root: Path) -> Iterator[int]:
    """The test cluster in `root`; gives the runner's process id. It ends with this process."""
    argv = [sys.executable, "-m", RUNNER, "--root", str(root), "--nodes", "0", "--until", str(os.getpid())]
    log = (os.POSIX_SPAWN_OPEN, 1, str(root / "run.log"), os.O_WRONLY | os.O_CREAT, 0o600)
    environment = {k: v for k, v in os.environ.items() if k != "PYTHONPATH"}
    pid = os.posix_spawn(argv[0], argv, environment, file_actions=[log, (os.POSIX_SPAWN_DUP2, 1, 2)])
    try:
        end = time.monotonic() + START_SECONDS
        while not (root / "ready").exists():
            if os.waitpid(pid, os.WNOHANG)[0] or time.monotonic() > end:
                raise SystemExit(f"the test cluster did not start: {(root / 'run.log').read_text()[-1000:]}")
            time.sleep(0.1)
        yield pid
    finally:
        os.kill(pid, signal.SIGTERM)
        os.waitpid(pid, 0)


def fill(root: Path, runner: int, crowd: Crowd) -> float:
    """Make everything; seconds it took. The controllers stop once the namespaces have their accounts."""
    ports, context = reach(root)
    began = time.monotonic()
    names = crowd.spaces_named()
    spaces = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}} for name in names]
    write_all(ports["api"], context, [[("POST", "/api/v1/namespaces", one)] for one in spaces])
    _wait_for_accounts(ports["api"], context, names)
    _stop_controllers(runner)
    write_all(ports["api"], context, node_writes(crowd, ports["kubelet"]))
    uids = write_all(ports["api"], context, workload_writes(crowd))
    uids |= write_all(ports["api"], context, set_writes(crowd, uids))
    write_all(ports["api"], context, pod_writes(crowd, uids))
    return time.monotonic() - began


def reach(root: Path) -> tuple[dict[str, int], ssl.SSLContext]:
    """The ports of the cluster in `root`, and TLS as its administrator."""
    context = create_tls_context(str(root / "pki" / "ca.crt"))
    context.load_cert_chain(root / "pki" / "admin.crt", root / "pki" / "admin.key")
    ports: dict[str, int] = json.loads((root / "cluster.json").read_text())
    return ports, context


def _wait_for_accounts(port: int, context: ssl.SSLContext, names: list[str]) -> None:
    from http.client import HTTPSConnection

    connection = HTTPSConnection("127.0.0.1", port, timeout=30, context=context)
    end = time.monotonic() + 60
    for name in names:
        while True:
            connection.request("GET", f"/api/v1/namespaces/{name}/serviceaccounts/default")
            answer = connection.getresponse()
            if b'"secrets"' in answer.read() or time.monotonic() > end:
                break
            time.sleep(0.05)
    connection.close()


def _stop_controllers(runner: int) -> None:
    """End the runner's controller-manager and scheduler, and nothing else."""
    for entry in Path("/proc").iterdir():
        if not entry.name.isdigit():
            continue
        try:
            parent = int((entry / "stat").read_text().rpartition(")")[2].split()[1])
            program = (entry / "cmdline").read_bytes().split(b"\0")[0]
        except OSError:
            continue
        if parent == runner and program.endswith((b"kube-controller-manager", b"kube-scheduler")):
            os.kill(int(entry.name), signal.SIGTERM)

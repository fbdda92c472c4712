"""Records the lab's cluster, and runs the Interlock server whose history becomes part of the recording."""

from __future__ import annotations

import json
import re
import socket
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path

from evals.lab.cluster import Cluster, report
from evals.lab.programs import run, run_in_background, this_interlock
from evals.lab.scenarios import LabError

_START_SECONDS = 120


@contextmanager
def run_history(cluster: Cluster) -> Iterator[Path]:
    """Run `interlock serve` with the history on for the length of the block, and yield its settings file."""
    settings = cluster.scratch / "history.yaml"
    settings.write_text(json.dumps({"history": {"enabled": True}}), encoding="utf-8")
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    command = [str(this_interlock()), "serve", f"--config={settings}", f"--port={port}"]
    with run_in_background(command, cluster.environment()) as server:
        deadline = time.monotonic() + _START_SECONDS
        while not _is_listening(port):
            if server.poll() is not None or time.monotonic() > deadline:
                raise LabError("`interlock serve` did not start: see its messages above")
            time.sleep(0.5)
        report("the history is running")
        yield settings


def _is_listening(port: int) -> bool:
    with suppress(OSError), socket.create_connection(("127.0.0.1", port), timeout=1):
        return True
    return False


def record_cluster(cluster: Cluster, folder: Path, options: Sequence[str] = ()) -> None:
    """Record the cluster with all logs. `now` becomes the end of the recording, so that no log line lies after it."""
    report(f"recording into {folder}")
    command = [str(this_interlock()), "replay", "record", "--logs=all", *options, str(folder.resolve())]
    run(command, environment=cluster.environment(), cwd=cluster.scratch)
    index = folder / "replay.yaml"
    now = f"now: {datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}"
    index.write_text(re.sub(r"(?m)^now: .*", now, index.read_text(encoding="utf-8")), encoding="utf-8")

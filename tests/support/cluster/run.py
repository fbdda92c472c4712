"""Run a test cluster by hand or for a test session: `python -m tests.support.cluster.run [--root DIR] [--keep]`.

Stays in the foreground until interrupted or terminated, or until the process named by --until is gone: a test
session owns its cluster that way, and when the session dies, however it dies, the cluster goes with it.
"""

from __future__ import annotations

import argparse
import json
import os
import select
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import asdict
from pathlib import Path
from types import FrameType

from interlock.core.process.supervisor.kernel import open_process
from tests.support.cluster.binaries import NotHere, current_programs, find_programs
from tests.support.cluster.control_plane import DidNotStart, started
from tests.support.cluster.harness import KubeCluster

HERE = Path(__file__).resolve().parent


def shared_folder() -> Path:
    """The optional folder beside the checkout that may hold packed binaries."""
    return Path(os.environ.get("INTERLOCK_SHARED", HERE.parents[3] / "shared"))


@contextmanager
def folder(root: Path | None, *, keep: bool) -> Iterator[Path]:
    """The cluster's folder, removed at the end unless it is to be kept."""
    path = (root or Path(tempfile.mkdtemp(prefix="interlock-kube-"))).resolve()
    path.mkdir(parents=True, exist_ok=True)
    try:
        yield path
    finally:
        if not keep:
            shutil.rmtree(path, ignore_errors=True)


@contextmanager
def running(root: Path, *, nodes: int = 1) -> Iterator[KubeCluster]:
    """A ready cluster with nodes worker-1, worker-2, ..."""
    with started(root, find_programs(os.environ, shared_folder())) as plane:
        (root / "cluster.json").write_text(json.dumps(asdict(plane.ports)))
        cluster = KubeCluster(root)
        for number in range(1, nodes + 1):
            cluster.add_node(f"worker-{number}")
        (root / "ready").touch()
        try:
            yield cluster
        finally:
            cluster.close()


@contextmanager
def as_written(root: Path) -> Iterator[KubeCluster]:
    """A present-day API server without controllers and nodes: what is written to it stays as it is."""
    with run_current_cluster(root, controllers=False) as cluster:
        yield cluster


@contextmanager
def run_current_cluster(root: Path, *, controllers: bool = True) -> Iterator[KubeCluster]:
    """Start a present-day control plane without nodes."""
    with started(root, current_programs(os.environ), controllers=controllers) as plane:
        (root / "cluster.json").write_text(json.dumps(asdict(plane.ports)))
        with closing(KubeCluster(root)) as cluster:
            yield cluster


def wait_until_gone(pid: int | None) -> None:
    """Return when process `pid` has ended; without one, wait for a signal."""
    if pid is None:
        signal.pause()
        return
    with suppress(ProcessLookupError):
        watched = open_process(pid)
        select.select([watched], [], [])
        os.close(watched)


def _interrupt(_number: int, _frame: FrameType | None) -> None:
    raise KeyboardInterrupt


def main() -> int:
    """Run one cluster until told to stop."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=Path, help="folder of the cluster (default: a temporary one)")
    parser.add_argument("--keep", action="store_true", help="leave the folder at the end")
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--until", type=int, metavar="PID", help="stop when this process has ended")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, _interrupt)
    try:
        with folder(args.root, keep=args.keep) as root, running(root, nodes=args.nodes) as cluster:
            sys.stdout.write(f"ready: export KUBECONFIG={cluster.kubeconfig}  (Ctrl-C stops it)\n")
            sys.stdout.flush()
            wait_until_gone(args.until)
    except KeyboardInterrupt:
        return 0
    except (NotHere, DidNotStart) as error:
        sys.stderr.write(f"{error}\n")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())

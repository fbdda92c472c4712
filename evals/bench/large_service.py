"""Starts `interlock serve` against the changing stand-in for a large cluster, with the shared folder's `served.py`."""

from __future__ import annotations

import importlib
import os
import secrets
import subprocess  # noqa: TID251 - the stand-in is a process of its own, so that its CPU is not counted
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import click

from evals.lab.programs import this_interlock
from evals.prove.alerting import free_port

ROOT = Path(__file__).resolve().parents[2]
MEMORY_LIMIT_MB = 1024
"""The chart's default."""
PEOPLE = tuple(f"p{number}" for number in range(20))


@contextmanager
def run_stand_in(
    pod_count: int, mode: str = "", module: str = "evals.bench.changing_cluster"
) -> Iterator[str]:
    """Yield the URL of the stand-in, which is both the API server and the model."""
    scale_folder = Path(os.environ.get("INTERLOCK_SHARED", ROOT.parent / "shared")) / "scale"
    if not (scale_folder / "served.py").is_file():
        raise click.ClickException(
            f"{scale_folder} has no served.py; set INTERLOCK_SHARED to the shared folder"
        )
    sys.path.append(str(scale_folder))
    command = [sys.executable, "-m", module, str(scale_folder), str(pod_count), mode]
    with subprocess.Popen(command, stdout=subprocess.PIPE, cwd=ROOT) as stand_in:
        try:
            yield f"http://127.0.0.1:{int(stand_in.stdout.readline() if stand_in.stdout else b'')}"
        finally:
            stand_in.kill()


@contextmanager
def run_large_service(pod_count: int, settings: dict[str, Any], mode: str = "") -> Iterator[tuple[Any, Path]]:
    """Yield a `served.Service` with the cache on and a stub as its model, and the service's folder."""
    tokens = {name: secrets.token_hex(24) for name in (*PEOPLE, "alerts")}
    identities: dict[str, Any] = {
        name: {"token": tokens[name], "kind": "person", "scopes": ["read"]} for name in PEOPLE
    }
    identities["alerts"] = {"token": tokens["alerts"], "scopes": ["alerts"]}
    with tempfile.TemporaryDirectory() as folder, run_stand_in(pod_count, mode) as url:
        clusters = {"default": "big", "cache": True, "named": {"big": {"url": url}}}
        service = importlib.import_module("served").Service(
            str(this_interlock()), url, free_port(), Path(folder), model=True,
            more={"clusters": clusters, "identity": {"tokens": identities}, **settings}, most_mb=2 * MEMORY_LIMIT_MB,
        )  # fmt: skip
        service.tokens = tokens
        try:
            yield service, Path(folder)
        finally:
            service.end()

"""`interlock serve` over clusters whose tokens rotate: is every question answered?

    python -m evals run prove-token-rotation [--minutes 10] [--every 20]

Starts a stand-in API server on loopback that answers to the newest token alone, and asks without a pause about three
clusters: the token comes from a token file, a credential plugin, and the kubeconfig itself. The stand-in lies with the
tests (tests/fakes/rotating_api.py): this needs a checkout.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess  # noqa: TID251 - a proof about the server process has to start it
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta
from http.client import HTTPConnection, HTTPException
from importlib import import_module
from itertools import cycle
from pathlib import Path
from types import ModuleType

import click

from evals.bench.report import Figure, report
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server

ROOT = Path(__file__).resolve().parents[2]
QUESTION = "what is wrong in ml-platform?"
ANSWER = "killed for memory at its limit of 128Mi"


@click.command()
@click.option("--minutes", default=10.0, show_default=True)
@click.option("--every", default=20.0, show_default=True, help="Seconds from one token to the next.")
def main(minutes: float, every: float) -> None:
    """Ask for so many minutes while tokens rotate."""
    fakes = _fakes()
    with (
        tempfile.TemporaryDirectory() as folder,
        create_replay_server(Replay.load(ROOT / "replay/incidents/demo")) as upstream,
        fakes.rotating_api(Path(folder), upstream.url) as api,
        _served(Path(folder), fakes) as port,
    ):
        stop = threading.Event()
        rotating = threading.Thread(target=_rotate, args=(api, every, stop))
        rotating.start()
        answers, failures = _asked(port, fakes.KINDS, time.monotonic() + minutes * 60)
        stop.set()
        rotating.join()
        rotations = api.number - 1
        beside = (
            f"{', '.join(f'{kind} {answers[kind]}' for kind in fakes.KINDS)}; {api.answered} reads, "
            f"{api.refused} refused with 401 and asked again, {api.runs()} starts of the plugin"
        )
    for failure, count in failures.most_common(5):
        click.echo(f"{count} times: {failure}", err=True)
    least = int(minutes * 60 / every) - 1
    report(
        [
            Figure(
                "answers", answers.total(), "answers", ">0", beside, min(answers[k] for k in fakes.KINDS) > 0
            ),
            Figure("failed answers", failures.total(), "answers", "0", beside, not failures),
            Figure("rotations", rotations, "tokens", f">={least}", beside, rotations >= least),
        ],
    )
    sys.exit(bool(failures))


def _rotate(api: object, every: float, stop: threading.Event) -> None:
    while not stop.wait(every):
        getattr(api, "rotate")(timedelta(seconds=every))  # noqa: B009 - a fake of the tests, which no type describes


def _asked(port: int, clusters: tuple[str, ...], end: float) -> tuple[Counter[str], Counter[str]]:
    """How many answers each cluster gave, and each way to fail."""
    answers, failures = Counter[str](), Counter[str]()
    for cluster in cycle(clusters):
        if time.monotonic() > end:
            return answers, failures
        said = _answer(port, cluster)
        if ANSWER in said:
            answers[cluster] += 1
        else:
            failures[f"{cluster}: {said[:300]}"] += 1
    raise AssertionError("there are clusters")


def _answer(port: int, cluster: str) -> str:
    connection = HTTPConnection("127.0.0.1", port, timeout=60)
    body = json.dumps({"question": QUESTION, "cluster": cluster})
    try:
        connection.request("POST", "/api/v1/ask", body, {"content-type": "application/json"})
        return connection.getresponse().read().decode()
    except (OSError, HTTPException) as error:
        return repr(error)
    finally:
        connection.close()


@contextmanager
def _served(folder: Path, fakes: ModuleType) -> Iterator[int]:
    """`interlock serve` over the clusters: its port."""
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    named = {kind: {"kubeconfig": str(folder / "config"), "context": kind} for kind in fakes.KINDS}
    settings = {
        "clusters": {"named": named, "exec_plugins": [fakes.PLUGIN]},
        "serve": {"questions_per_minute": 100_000},
    }
    (folder / "interlock.yaml").write_text(json.dumps(settings))
    places = {"INTERLOCK_STATE_DIR": str(folder / "state"), "INTERLOCK_CACHE_DIR": str(folder / "cache")}
    program = Path(sys.executable).with_name("interlock")
    process = subprocess.Popen(
        [str(program), "serve", "--config", str(folder / "interlock.yaml"), "--port", str(port)],
        env={**os.environ, **places, "PATH": f"{folder / 'bin'}:{os.environ['PATH']}"},
        stdin=subprocess.DEVNULL,
    )
    try:
        _wait(port, process)
        yield port
    finally:
        process.terminate()
        process.wait(30)


def _wait(port: int, process: subprocess.Popen[bytes]) -> None:
    while process.poll() is None:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.2)
    raise click.ClickException("interlock serve did not start")


def _fakes() -> ModuleType:
    tests = ROOT / "tests"
    if not tests.is_dir():
        raise click.ClickException("this proof needs a checkout")
    return import_module("tests.fakes.rotating_api")

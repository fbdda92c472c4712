"""The CPU of searching a million log lines, beside ripgrep.

    python -m evals run bench-log-search [--beside OTHER/bin/python] [--lines 1000000] [--runs 1]

The lines are seeded. Half are plain text and half are JSON, and one in twelve has an e-mail address, a card number or
a password. Each search runs in a new process, and only the tool call is counted. The source's `seconds` is 300, so that
no search is cut. rg has its default flags, and must find the same number of lines. So must another installation.
"""

from __future__ import annotations

import json
import random
import resource
import statistics
import subprocess  # noqa: TID251 - the peer is measured from outside
import sys
import tempfile
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.bench.startup import measure

ARGUMENTS_BY_SEARCH = {
    "text in 0.01 % of the lines": {"text": "ledger mismatch"},
    "text in 2 % of the lines": {"text": "connection refused"},
    "text in 30 % of the lines": {"text": "payment authorized"},
    "regex with words, 2 % of the lines": {"regex": r"connection (refused|reset) after \d+ms"},
    "regex without a word": {"regex": r"\s5\d\d\s\d{4}"},
}
_OTHER_INSTALLATION_TARGET = 2.0
_RIPGREP_TARGETS = {"regex without a word": 5.0}
_SEARCH_PROGRAM = """
import json, sys, time
import interlock
with interlock.connect(sys.argv[1]) as client:
    client.call_tool("log_search", source="warm-up", text="started")
    started_at = time.process_time()
    evidence = client.call_tool("log_search", source="files", **json.loads(sys.argv[2]))
    seconds = time.process_time() - started_at
with open(sys.argv[3], "w") as result_file:
    json.dump([seconds, evidence.data["total"]], result_file)
"""
_WEIGHTS_BY_MESSAGE = {
    "INFO payment authorized order={order} amount={amount} currency=EUR": 2600,
    "INFO payment authorized order={order} customer=user{number}@example.com": 400,
    "INFO GET /api/v1/orders/{order} 200 {number}ms trace_id={trace}": 5000,
    "DEBUG cache hit key=merchant:{number} ttl=300": 1300,
    "WARN retrying settlement batch={number} attempt=2 contact=ops{number}@example.com": 250,
    "WARN declined card 4111111111111111 order={order}": 100,
    "ERROR connection refused after {number}ms host=ledger-db:5432": 150,
    "ERROR connection refused after {number}ms user=app password=Zq{trace}": 50,
    "ERROR POST /api/v1/charges 503 {number}ms": 149,
    "ERROR ledger mismatch order={order}": 1,
}


@click.command(help=__doc__)
@click.option("--beside", type=click.Path(exists=True, path_type=Path), help="The other Python.")
@click.option("--lines", "line_count", type=click.IntRange(2), default=1_000_000)
@click.option("--runs", "run_count", type=click.IntRange(1), default=1, help="The runs of each search.")
def main(beside: Path | None, line_count: int, run_count: int) -> None:
    """Measure and report."""
    with tempfile.TemporaryDirectory() as folder:
        settings_path = write_log_files(Path(folder), line_count)
        figures = [
            figure
            for name in ARGUMENTS_BY_SEARCH
            for figure in _compare_search(name, settings_path, beside, run_count)
        ]
    report(figures)


def write_log_files(folder: Path, line_count: int) -> Path:
    """Write the logs of the last half hour, and return the settings file that names them."""
    generator = random.Random(1)
    start = datetime.now(UTC) - timedelta(minutes=30)
    templates = generator.choices([*_WEIGHTS_BY_MESSAGE], [*_WEIGHTS_BY_MESSAGE.values()], k=line_count)
    with (folder / "app.log").open("w") as plain_file, (folder / "api.log").open("w") as json_file:
        for index, template in enumerate(templates):
            time_text = f"{start + timedelta(minutes=29 * index / line_count):%Y-%m-%dT%H:%M:%S.%f}Z"
            message = template.format(
                order=f"A{generator.randrange(10**7)}",
                amount=generator.randrange(10**5),
                number=generator.randrange(2000),
                trace=f"{generator.getrandbits(64):016x}",
            )
            level, _, text = message.partition(" ")
            if index % 2:
                print(time_text, message, file=plain_file)
            else:
                print(
                    json.dumps({"time": time_text, "level": level, "msg": text, "logger": "api"}),
                    file=json_file,
                )
    (folder / "start.txt").write_text("started, password=Zq81f0c2d9a7\n")
    sources = {
        "files": {"kind": "files", "paths": [str(folder / "*.log")], "seconds": 300},
        "warm-up": {"kind": "files", "paths": [str(folder / "start.txt")]},
    }
    settings_path = folder / "interlock.yaml"
    settings_path.write_text(json.dumps({"logs": {"sources": sources}}))
    return settings_path


def _compare_search(
    name: str, settings_path: Path, other_python: Path | None, run_count: int
) -> Iterator[Figure]:
    own_runs, ripgrep_runs, other_runs = [], [], []
    for _ in range(run_count):
        own_runs.append(_measure_search(name, settings_path, Path(sys.executable), "own"))
        ripgrep_runs.append(_measure_ripgrep(name, settings_path.parent))
        if other_python:
            other_runs.append(_measure_search(name, settings_path, other_python.absolute(), "other"))
    yield _build_figure(f"{name}: CPU beside rg", own_runs, ripgrep_runs, _RIPGREP_TARGETS.get(name))
    if other_runs:
        yield _build_figure(f"{name}: CPU", own_runs, other_runs, _OTHER_INSTALLATION_TARGET)


def _build_figure(
    name: str, own_runs: list[tuple[float, int]], peer_runs: list[tuple[float, int]], target: float | None
) -> Figure:
    totals = {total for _, total in (*own_runs, *peer_runs)}
    if len(totals) > 1:
        raise click.ClickException(f"{name}: the counts differ: {sorted(totals)}")
    own_seconds = statistics.median(seconds for seconds, _ in own_runs)
    peer_seconds = statistics.median(seconds for seconds, _ in peer_runs)
    ratio = own_seconds / peer_seconds
    peer = f"{own_seconds:.2f} s beside {peer_seconds:.2f} s, {totals.pop()} lines"
    if target is None:
        return Figure(name, ratio, "times", "reported", peer=peer, holds=True)
    return Figure(name, ratio, "times", f"<= {target:.2f}", peer=peer, holds=ratio <= target)


def _measure_ripgrep(name: str, folder: Path) -> tuple[float, int]:
    (pattern,) = ARGUMENTS_BY_SEARCH[name].values()
    command = ["rg", pattern, *map(str, folder.glob("*.log"))]
    usage_before = resource.getrusage(resource.RUSAGE_CHILDREN)
    output = subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    seconds = usage.ru_utime + usage.ru_stime - usage_before.ru_utime - usage_before.ru_stime
    return seconds, output.count(b"\n")


def _measure_search(name: str, settings_path: Path, python: Path, home_name: str) -> tuple[float, int]:
    home = settings_path.parent / home_name
    home.mkdir(exist_ok=True)
    result_path = home / "result.json"
    arguments = [str(settings_path), json.dumps(ARGUMENTS_BY_SEARCH[name]), str(result_path)]
    environment = {"HOME": str(home), "KUBECONFIG": str(home / "none"), "ORT_DISABLE_TELEMETRY": "1"}
    measure([str(python), "-P", "-c", _SEARCH_PROGRAM, *arguments], environment)
    seconds, total = json.loads(result_path.read_text())
    return seconds, total

"""The CPU of searching a million log lines, beside ripgrep, and of searching a store.

    python -m evals run bench-log-search [--beside CHECKOUT] [--only-targets] [--lines 1000000] [--runs 1]

The lines are seeded. Half are plain text and half are JSON, and one in twelve has an e-mail address, a card number or
a password. Each search runs in a new process, and only the tool call is counted. The source's `seconds` is 300, so that
no search is cut. rg has its default flags, and must find the same number of lines. So must another checkout.
The store is a stand-in for VictoriaLogs with a tenth of the lines, and has the settings that `init` writes.
"""

from __future__ import annotations

import json
import random
import resource
import statistics
import subprocess  # noqa: TID251 - the peer is measured from outside
import sys
import tempfile
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import partial
from itertools import islice
from pathlib import Path
from typing import NamedTuple

import click

from evals.bench.log_store import serve_log_lines
from evals.bench.report import Figure, report
from evals.bench.startup import measure
from interlock.core.policy.unredacted_search import INITIAL_REDACTION_SETTINGS

ARGUMENTS_BY_SEARCH = {
    "text in 0.01 % of the lines": {"text": "ledger mismatch"},
    "text in 2 % of the lines": {"text": "connection refused"},
    "text in 30 % of the lines": {"text": "payment authorized"},
    "regex with words, 2 % of the lines": {"regex": r"connection (refused|reset) after \d+ms"},
    "regex without a word": {"regex": r"\s5\d\d\s\d{4}"},
}
_OTHER_INSTALLATION_TARGET = 2.0
_STORE_TARGET = 1 / 3
_RIPGREP_FACTOR, _EXTRA_SECONDS = 5, 2
_SEARCH_PROGRAM = """
import json, re, sys, time
from pathlib import Path
from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
sections, arguments = json.loads(sys.argv[1])
folders = {"state_dir": Path.home(), "cache_dir": Path.home()}
with open_runtime(Settings(sections), principal=Principal("local:bench"), environment={}, **folders) as runtime:
    runner = runtime.calls(runtime.principal, "")
    runner.call_tool("log_search", {"source": "warm-up", "text": "started"})
    started_at = time.process_time()
    evidence = runner.call_tool("log_search", arguments)
    seconds = time.process_time() - started_at
text = re.sub(r"#\\d+", "", evidence.data["text"])
(Path.home() / "result.json").write_text(json.dumps([seconds, evidence.data["total"], text]))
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


class _Run(NamedTuple):
    seconds: float
    total: int
    text: str = ""


@click.command(help=__doc__)
@click.option(
    "--beside", type=click.Path(exists=True, file_okay=False, path_type=Path), help="The other checkout."
)
@click.option("--only-targets", is_flag=True, help="Measure only the searches by text, and the store.")
@click.option("--lines", "line_count", type=click.IntRange(2), default=1_000_000)
@click.option("--runs", "run_count", type=click.IntRange(1), default=1, help="The runs of each search.")
def main(beside: Path | None, line_count: int, run_count: int, *, only_targets: bool) -> None:
    """Measure and report."""
    figures: list[Figure] = []
    with tempfile.TemporaryDirectory() as folder:
        bench = _Bench(write_log_files(Path(folder), line_count), beside, run_count)
        for name, arguments in ARGUMENTS_BY_SEARCH.items():
            if "text" in arguments or not only_targets:
                figures += bench.compare_file_search(name)
        figures.append(bench.compare_store_search(line_count // 10))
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


@dataclass(frozen=True)
class _Bench:
    settings_path: Path
    other_checkout: Path | None
    run_count: int

    def compare_file_search(self, name: str) -> Iterator[Figure]:
        sections = json.loads(self.settings_path.read_text())
        arguments = {"source": "files", **ARGUMENTS_BY_SEARCH[name]}
        ripgrep_run = self._repeat_run(partial(_measure_ripgrep, name, self.settings_path.parent))
        own_run = self._measure_search(sections, arguments)
        _require_same_result(name, own_run, ripgrep_run.total, own_run.text)
        limit = _RIPGREP_FACTOR * ripgrep_run.seconds + _EXTRA_SECONDS
        peer = f"rg {ripgrep_run.seconds:.2f} s, {ripgrep_run.total} lines"
        yield Figure(name, own_run.seconds, "CPU-s", f"<= {limit:.2f}", peer, own_run.seconds <= limit)
        if self.other_checkout:
            other_run = self._measure_search(sections, arguments, self.other_checkout)
            _require_same_result(name, other_run, own_run.total, own_run.text)
            yield _build_figure(f"{name}: CPU", own_run, other_run, _OTHER_INSTALLATION_TARGET)

    def compare_store_search(self, line_count: int) -> Figure:
        name = f"a rare text in {line_count:,} lines of a store: CPU"
        sections = {**json.loads(self.settings_path.read_text()), "redaction": INITIAL_REDACTION_SETTINGS}
        arguments = {"source": "store", "text": "ledger mismatch"}
        with (self.settings_path.parent / "app.log").open() as file:
            rows = [*islice(file, line_count)]
        with serve_log_lines(rows) as url:
            sections["logs"]["sources"]["store"] = {"kind": "victorialogs", "url": url}
            own_run = self._measure_search(sections, arguments)
            if self.other_checkout is None:
                return Figure(name, own_run.seconds, "CPU-s", "reported", "", holds=True)
            other_run = self._measure_search(sections, arguments, self.other_checkout)
        _require_same_result(name, own_run, sum(arguments["text"] in row for row in rows), other_run.text)
        return _build_figure(name, own_run, other_run, _STORE_TARGET)

    def _measure_search(self, sections: object, arguments: object, checkout: Path | None = None) -> _Run:
        home = self.settings_path.parent / ("other" if checkout else "own")
        home.mkdir(exist_ok=True)
        environment = {"HOME": str(home), "KUBECONFIG": str(home / "none"), "ORT_DISABLE_TELEMETRY": "1"}
        if checkout:
            environment["PYTHONPATH"] = str(checkout.absolute() / "src")
        command = [
            sys.executable,
            "-P",
            "-c",
            _SEARCH_PROGRAM,
            json.dumps([sections, arguments]),
        ]

        def run_search() -> _Run:
            measure(command, environment)
            return _Run(*json.loads((home / "result.json").read_text()))

        return self._repeat_run(run_search)

    def _repeat_run(self, run: Callable[[], _Run]) -> _Run:
        runs = [run() for _ in range(self.run_count)]
        return runs[0]._replace(seconds=statistics.median(seconds for seconds, _, _ in runs))


def _require_same_result(name: str, run: _Run, total: int, text: str) -> None:
    if run.total != total:
        raise click.ClickException(f"{name}: the counts differ: {run.total} and {total}")
    if run.text != text:
        raise click.ClickException(f"{name}: the lines differ")


def _build_figure(name: str, own_run: _Run, peer_run: _Run, target: float | None) -> Figure:
    ratio = own_run.seconds / peer_run.seconds
    peer = f"{own_run.seconds:.2f} s beside {peer_run.seconds:.2f} s, {own_run.total} lines"
    if target is None:
        return Figure(name, ratio, "times", "reported", peer=peer, holds=True)
    return Figure(name, ratio, "times", f"<= {target:.2f}", peer=peer, holds=ratio <= target)


def _measure_ripgrep(name: str, folder: Path) -> _Run:
    (pattern,) = ARGUMENTS_BY_SEARCH[name].values()
    command = ["rg", pattern, *map(str, folder.glob("*.log"))]
    usage_before = resource.getrusage(resource.RUSAGE_CHILDREN)
    output = subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    seconds = usage.ru_utime + usage.ru_stime - usage_before.ru_utime - usage_before.ru_stime
    return _Run(seconds, output.count(b"\n"))

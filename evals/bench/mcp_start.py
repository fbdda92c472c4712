"""The CPU time from the start of `interlock mcp` until its tool list arrives, beside that of `interlock --help`."""

from __future__ import annotations

import resource
import statistics
import sys
import tempfile
from pathlib import Path

import click

from evals.bench.mcp_wire import started
from evals.bench.report import Figure, report
from interlock.core.process import run

_PROGRAM = str(Path(sys.executable).with_name("interlock"))
_SETTINGS = """approvals: {enabled: true, solo: true}
metrics: {sources: {prod: {url: "http://localhost:9090"}}}
platforms: {sources: {ml: {kind: mlflow, url: "http://localhost:5000"}}}
terraform: {workspaces: {prod: {path: infra}}}
"""


def _measure_help() -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    run([_PROGRAM, "--help"])
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def _measure_list(home: Path, *options: str) -> float:
    environment = {"XDG_CONFIG_HOME": str(home), "INTERLOCK_CACHE_DIR": str(home / "cache")}
    with started([_PROGRAM, "mcp", *options], environment, home / "log") as (wire, _, _):
        return wire.cpu()


def _measure_round() -> dict[str, float]:
    with tempfile.TemporaryDirectory() as folder:
        home = Path(folder)
        settings = home / "settings.yaml"
        settings.write_text(_SETTINGS)
        return {
            "help": _measure_help(),
            "no_settings_first_start": _measure_list(home),
            "edited_settings_first_start": _measure_list(home, "--config", str(settings)),
            "settings_later_start": _measure_list(home, "--config", str(settings)),
        }


@click.command()
@click.option("--rounds", default=3, show_default=True)
def main(rounds: int) -> None:
    """Print the ratios of the medians."""
    samples = [_measure_round() for _ in range(rounds)]
    medians = {name: statistics.median(sample[name] for sample in samples) for name in samples[0]}
    help_seconds = medians.pop("help")
    peer = f"--help takes {help_seconds:.3f} CPU s; medians of {rounds}"
    ratios = {name: seconds / help_seconds for name, seconds in medians.items()}
    report([Figure(name, ratio, "times --help", "<= 2", peer, ratio <= 2) for name, ratio in ratios.items()])

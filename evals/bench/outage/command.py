"""Measures a team's installation under load and faults. `evals/README.md` describes the scenarios."""

from __future__ import annotations

import itertools
import signal
import tempfile
import traceback
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import click

from evals.bench.homes import export_commit
from evals.bench.outage import checks, faults, load, slack_outage
from evals.bench.outage.alerts import CAUSES
from evals.bench.outage.chat import ALERT_CHANNEL
from evals.bench.outage.figures import build_figure
from evals.bench.outage.rig import Options, Rig, open_rig
from evals.bench.report import Figure, report
from evals.commits import commit_of_checkout
from evals.result import current_result

_COMPARED_FIGURES = ("CPU", "incident answer, median", *(f"finding, {cause}" for cause in CAUSES))
_SPEED_FIGURES = ("first sign", "first post", "peak memory", "failed errands", "incident answer")


@dataclass(frozen=True)
class _Scenario:
    """Neighbours with the same `installation` share one. `waived_targets` are prefixes of figures' names."""

    measure: Callable[[Rig], Iterator[Figure]]
    installation: str
    waived_targets: tuple[str, ...] = ()


_SCENARIOS = {
    "outage": _Scenario(load.measure_outage, "outage"),
    "peer": _Scenario(load.measure_outage, "peer", waived_targets=("",)),
    "one-replica": _Scenario(load.measure_outage, "one-replica", ("first sign",)),
    "troubles": _Scenario(load.measure_outage, "troubles", _SPEED_FIGURES),
    "starved": _Scenario(load.measure_starved_outage, "starved", _SPEED_FIGURES),
    "memory-early": _Scenario(load.measure_early_memory, "crowd"),
    "flood": _Scenario(load.measure_flood, "crowd", _SPEED_FIGURES),
    "memory-late": _Scenario(load.measure_late_memory, "crowd"),
    "throttle": _Scenario(load.measure_throttle, "throttle"),
    "postgres": _Scenario(faults.measure_database_restart, "faults"),
    "sigterm": _Scenario(faults.measure_sigterm, "faults"),
    "sigkill": _Scenario(faults.measure_sigkill, "faults"),
    "promotion": _Scenario(faults.measure_promotion, "faults"),
    "pool-postgres": _Scenario(faults.measure_database_restart, "pool"),
    "pool-sigterm": _Scenario(faults.measure_sigterm, "pool"),
    "pool-sigkill": _Scenario(faults.measure_sigkill, "pool"),
    "pool-promotion": _Scenario(faults.measure_promotion, "pool"),
    "slack": _Scenario(slack_outage.measure_slack_outage, "slack"),
    "checks": _Scenario(checks.run_checks, "checks"),
}


@click.command(help=__doc__, context_settings={"show_default": True})
@click.option("--scenarios", required=True, help=f"Some of these, with commas: {', '.join(_SCENARIOS)}.")
@click.option("--beside", default="3209f4960", help="The peer: a commit, or the folder of a checkout.")
@click.option("--alone", is_flag=True, help="Leave the peer out.")
@click.option("--pods", default=Options.pods, type=click.IntRange(150))
@click.option(
    "--people", default=Options.people, type=click.IntRange(1), help="The flood has ten times as many."
)
@click.option("--webhooks", type=click.IntRange(0), help="Send only so many deliveries of the storm.")
@click.option("--questions", default=Options.questions, help="Memory is read after a tenth and after all.")
@click.option("--pace", default=1.0, help="Multiplies the model's waits.")
@click.option(
    "--arrival-seconds", default=Options.arrival_seconds, help="People and alerts come within this time."
)
@click.option("--patience-seconds", default=Options.patience_seconds, help="The longest wait for answers.")
@click.option(
    "--slack-away-seconds", default=Options.slack_away_seconds, type=float, help="The outage of Slack."
)
def main(scenarios: str, beside: str, alone: bool, **sizes: Any) -> None:  # noqa: ANN401 - the fields of Options
    """Report each figure at once, so that the row keeps it after an error or Ctrl-C."""
    names = [name for name in scenarios.split(",") if not (alone and name == "peer")]
    if unknown_names := set(names) - set(_SCENARIOS):
        raise click.UsageError(f"no scenario {min(unknown_names)!r}; choose from {', '.join(_SCENARIOS)}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    current_result().model = "scripted"
    try:
        for installation, group in itertools.groupby(names, lambda name: _SCENARIOS[name].installation):
            with _report_error(installation), tempfile.TemporaryDirectory() as folder:
                options = _adapt_options(Options(**sizes), installation, beside, Path(folder))
                _run_scenarios(list(group), options)
    except KeyboardInterrupt:
        report([build_figure("interrupted", 1, "", "= 0")])
    peer_commit = commit_of_checkout(Path(beside)) if Path(beside).is_dir() else beside
    _report_ratios("outage", "peer", cpu_target="<= 1", label=peer_commit)
    _report_ratios("one-replica", "outage", cpu_target="", label="two replicas")
    missed_names = [figure.name for figure in current_result().figures if not figure.holds]
    if missed_names:
        raise click.ClickException(f"missed targets: {'; '.join(missed_names)}")


def _adapt_options(options: Options, installation: str, beside: str, scratch_folder: Path) -> Options:
    match installation:
        case "peer" if Path(beside).is_dir():
            if not Path(beside, "src", "interlock").is_dir():
                raise click.UsageError(f"{beside} has no src/interlock; give --beside a checkout or a commit")
            return replace(options, checkout=Path(beside).resolve())
        case "peer":
            return replace(options, checkout=export_commit(beside, scratch_folder / "checkout"))
        case "one-replica":
            return replace(options, replicas=1)
        case "troubles":
            return replace(options, has_troubles=True)
        case "faults" | "pool":
            return replace(options, has_moving_address=True, has_pool=installation == "pool")
        case "slack":
            settings: dict[str, Any] = {"slack": {"channels": {ALERT_CHANNEL: {"triage_apps": ["*"]}}}}
            return replace(options, settings=settings)
        case "crowd":
            return replace(options, people=10 * options.people)
        case "checks":
            # The history samples logs, which would count as a question's reads.
            settings = {"history": {"enabled": False}, "agent": {"context_seconds": 200}}
            return replace(options, pods=150, replicas=1, pace=0, settings=settings)
    return options


def _run_scenarios(names: Sequence[str], options: Options) -> None:
    with open_rig(options) as rig:
        for name in names:
            with _report_error(name):
                rig.restart_ended_replicas()
                click.echo(f"{name} begins")
                for figure in _SCENARIOS[name].measure(rig):
                    _report_figure(name, figure)


def _report_figure(scenario_name: str, figure: Figure) -> None:
    if figure.name.startswith(_SCENARIOS[scenario_name].waived_targets):
        figure = replace(figure, target="", holds=True)
    report([replace(figure, name=f"{scenario_name}: {figure.name}")])


@contextmanager
def _report_error(name: str) -> Iterator[None]:
    """Turn an error into a missed target, so that the other scenarios still run."""
    try:
        yield
    except Exception:
        traceback.print_exc()
        report([build_figure(f"{name}: errors", 1, "", "= 0")])


def _report_ratios(scenario_name: str, base_name: str, *, cpu_target: str, label: str) -> None:
    value_by_name = {figure.name: figure.value for figure in current_result().figures}
    if not {f"{scenario_name}: CPU", f"{base_name}: CPU"} <= value_by_name.keys():
        return
    for name in _COMPARED_FIGURES:
        value = value_by_name.get(f"{scenario_name}: {name}")
        base_value = value_by_name.get(f"{base_name}: {name}")
        ratio_name = f"{scenario_name} / {base_name}: {name}"
        if value and base_value:
            peer = f"{value:.1f} s beside {base_value:.1f} s of {label}"
            target = cpu_target if name == "CPU" else ""
            report([build_figure(ratio_name, value / base_value, "times", target, peer)])
        else:
            report([build_figure(f"{ratio_name}, not measured", 1, "", "= 0")])

"""The command `lab-repairs`."""

from __future__ import annotations

import tempfile
import threading
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.install.lab import create_home
from evals.lab.cluster import KIT, Cluster, ClusterOptions, load_images, open_cluster
from evals.lab.cluster import report as report_progress
from evals.lab.gitops import running_node
from evals.lab.programs import interruptible
from evals.lab.repairs.faults import RepairLab, open_repair_lab
from evals.lab.repairs.health import read_health
from evals.lab.repairs.installation import install_for_team
from evals.lab.repairs.results import Attempt, compute_figures
from evals.lab.repairs.trial import Trial
from evals.lab.scenarios import App, LabError, Scenario, load_app
from evals.relay.server import MODEL
from evals.result import current_result

_RECOVERY_SECONDS = 300


@click.command()
@click.argument("names", metavar="[SCENARIO]...", nargs=-1)
@click.option(
    "--check", is_flag=True, help="Validate the scenarios with their reference fixes, without Interlock."
)
@click.option(
    "--folder",
    type=click.Path(path_type=Path),
    default="repairs-run",
    show_default=True,
    help="A new folder for the players' jobs and the results.",
)
@click.option(
    "--cache",
    type=click.Path(file_okay=False, path_type=Path),
    help="Use the node that runs in this folder, or start one there.",
)
@click.option("--batch", default=12, type=click.IntRange(1), show_default=True, help="Scenarios at a time.")
@click.option(
    "--night", "is_night", is_flag=True, help="Sign a night rule, and let the requester approve alone."
)
def main(
    names: Sequence[str], check: bool, folder: Path, cache: Path | None, batch: int, is_night: bool
) -> None:
    """Break the payments application, and let a model mend it with one press. The default is the part on-call.

    \b
      python -m evals run lab-repairs avon tweed --cache /var/tmp/lab
      python -m evals run lab-repairs --check
    """
    figures: list[Figure] = []
    attempts: list[Attempt] = []
    try:
        app = load_app("payments")
        scenarios = _select_scenarios(app, names)
        app = app.configure_for(scenarios)
        if folder.exists() and not check:
            raise LabError(f"{folder} exists: name a new folder with --folder")
        for start in range(0, len(scenarios), batch):
            with (
                _open_node(app, cache) as cluster,
                open_repair_lab(cluster, app, scenarios[start : start + batch]) as lab,
            ):
                if check:
                    figures += check_scenarios(lab)
                else:
                    attempts += _run_batch(lab, folder.resolve(), is_night=is_night)
    except LabError as error:
        raise click.ClickException(str(error)) from None
    night_suffix = ", with a night rule" if is_night else ""
    current_result().cases = f"payments, {scenarios[0].part}: {len(scenarios)} faults{night_suffix}"
    current_result().model = "none" if check else MODEL
    figures = figures or compute_figures(attempts, is_night=is_night)
    report(figures)
    raise SystemExit(0 if all(figure.holds for figure in figures) else 1)


def _select_scenarios(app: App, names: Sequence[str]) -> list[Scenario]:
    scenarios = app.select(names) if names else app.select_part("on-call")
    for scenario in scenarios:
        if not scenario.recovered:
            raise LabError(
                f"{scenario.name} has no `recovered`: choose from the parts on-call, repairs and repairs-develop"
            )
    return scenarios


@contextmanager
def _open_node(app: App, cache: Path | None) -> Iterator[Cluster]:
    if cache is None or not (cache / "run/kubeconfig").exists():
        with open_cluster(app, ClusterOptions(cache=cache)) as cluster:
            yield cluster
        return
    with interruptible(), tempfile.TemporaryDirectory(prefix="lab-repairs-") as scratch:
        load_images(app, [str(KIT / "load.sh")], cache.resolve(), Path(scratch))
        yield running_node(cache.resolve(), Path(scratch))


def check_scenarios(lab: RepairLab) -> list[Figure]:
    """A scenario is valid if its fault sets in, fails `recovered`, and passes it after the reference fix."""
    failures = lab.break_scenarios()
    for scenario in lab.scenarios:
        try:
            if read_health(lab.cluster, scenario, lab.app.spec.shared).is_recovered:
                raise LabError("`recovered` holds during the fault")
            lab.apply_reference_fix(scenario)
        except LabError as error:
            failures.setdefault(scenario.name, error)
    for scenario in lab.scenarios:
        if scenario.name in failures:
            continue
        try:
            for condition in scenario.recovered:
                lab.cluster.wait_for(scenario.name, condition, _RECOVERY_SECONDS)
        except LabError as error:
            failures[scenario.name] = error
    _report_failures(failures)
    validity = {scenario.name: scenario.name not in failures for scenario in lab.scenarios}
    return [
        Figure(f"{name} is valid", is_valid, unit="", target="1", peer="", holds=is_valid)
        for name, is_valid in validity.items()
    ]


def _run_batch(lab: RepairLab, folder: Path, *, is_night: bool) -> list[Attempt]:
    """Install before the faults, so that Interlock sees the healthy versions and gets the alerts."""
    stopping, broken = threading.Event(), threading.Event()
    laptop = create_home(lab.app, lab.cluster)
    with (
        install_for_team(lab, laptop, is_night=is_night) as installation,
        ThreadPoolExecutor(len(lab.scenarios)) as pool,
    ):
        trials = [
            Trial(lab, installation, scenario, folder, stopping, is_night) for scenario in lab.scenarios
        ]
        try:
            futures = [pool.submit(trial.run_attempts, broken) for trial in trials]
            _report_failures(lab.break_scenarios())
            broken.set()
            report_progress(f"the questions wait for players in {folder / 'players'}")
            return [attempt for future in futures for attempt in future.result()]
        finally:
            stopping.set()


def _report_failures(failures: Mapping[str, LabError]) -> None:
    for name, error in failures.items():
        report_progress(f"{name} is not valid: {error}")

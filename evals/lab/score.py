"""The suite `lab`: deploys and breaks scenarios, asks Interlock about them, and grades each answer."""

from __future__ import annotations

import tempfile
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

import click

from evals.lab.cluster import ClusterOptions, open_cluster, report
from evals.lab.deploy import deployed, inject_faults, try_faults
from evals.lab.judge import grade
from evals.lab.live import open_live_access
from evals.lab.options import on_cluster
from evals.lab.recording import record_cluster, run_history
from evals.lab.scenarios import App, LabError, Scenario, load_app
from evals.product import Product, asks_product, brief
from evals.result import current_result
from evals.runner import Scored, scored
from interlock.core.formats.json_view import JsonView
from interlock.replay.replay_input import unpack_archive


@click.command()
@click.argument("names", metavar="[SCENARIO]...", nargs=-1)
@click.option("--app", "app_name", default="shop", show_default=True, help="A folder of evals/lab/apps.")
@click.option("--part", default="", help="A part of an application that is split, such as develop.")
@click.option("--recorded", is_flag=True, help="Ask about the recordings: needs no root and no cluster.")
@click.option("--batch", default=15, type=click.IntRange(1), show_default=True, help="Scenarios at a time.")
@click.option(
    "--record",
    type=click.Path(path_type=Path),
    help="Ask nothing; record the cluster and its history into this new folder.",
)
@click.option(
    "--hold",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Ask nothing; keep the faults until Ctrl-C, and write the relay's access to this file.",
)
@scored()
@asks_product
@on_cluster
def main(
    names: Sequence[str],
    app_name: str,
    part: str,
    recorded: bool,
    batch: int,
    record: Path | None,
    hold: Path | None,
    product: Product,
    where: ClusterOptions,
) -> Iterator[Scored]:
    """Break real applications on a real cluster, and grade what Interlock says about them."""
    app = load_app(app_name)
    scenarios = _select_scenarios(app, names, part)
    app = app.configure_for(scenarios)
    if recorded and (record or hold or where != ClusterOptions()):
        raise LabError(
            "--recorded uses no cluster: leave out --record, --hold, --kubeconfig, --load-with and --cache"
        )
    if record and hold:
        raise LabError("give --record or --hold, not both")
    if hold:
        _hold_faults(app, scenarios, where, hold)
        return
    if record:
        _record(app, scenarios, where, record)
        return
    faults = sum(bool(scenario.cause) for scenario in scenarios)
    source = "recorded" if recorded else f"live, {min(batch, len(scenarios))} at a time"
    current_result().cases = (
        f"{app_name}, {source}: {faults} faults, {len(scenarios) - faults} healthy namespaces"
    )
    if recorded:
        yield from _ask_recorded(product, app, scenarios)
    else:
        yield from _ask_live(product, app, scenarios, where, batch)


def _select_scenarios(app: App, names: Sequence[str], part: str) -> list[Scenario]:
    if part and names:
        raise LabError("name scenarios or --part, not both")
    if part:
        return app.select_part(part)
    if app.list_parts() and not names:
        raise LabError(f"some parts are held out: choose --part from {', '.join(app.list_parts())}")
    return app.select(names)


def _ask_recorded(product: Product, app: App, scenarios: Sequence[Scenario]) -> Iterator[Scored]:
    with tempfile.TemporaryDirectory(prefix="lab-") as folder:
        for path in {app.recording(scenario) for scenario in scenarios}:
            if not path.exists():
                raise LabError(f"there is no recording {path.name}: leave out --recorded")
            unpack_archive(path, Path(folder))
        for scenario in scenarios:
            replay = Path(folder, app.recording(scenario).name.removesuffix(".tar.xz"))
            yield from _ask(product, app, scenario, replay=replay)


def _ask_live(
    product: Product, app: App, scenarios: Sequence[Scenario], where: ClusterOptions, size: int
) -> list[Scored]:
    # No generator: an error in the caller must not find the cluster running.
    scores: list[Scored] = []
    with open_cluster(app, where) as cluster:
        for start in range(0, len(scenarios), size):
            batch = scenarios[start : start + size]
            with deployed(cluster, app, batch):
                inject_faults(cluster, batch)
                for scenario in batch:
                    graded = list(_ask(product, app, scenario, kubeconfig=cluster.kubeconfig))
                    report(f"asked about {scenario.name}: {', '.join(score.outcome for score in graded)}")
                    scores += graded
    return scores


def _ask(
    product: Product,
    app: App,
    scenario: Scenario,
    *,
    replay: Path | None = None,
    kubeconfig: Path | None = None,
) -> Iterator[Scored]:
    for number, question in enumerate(scenario.questions, 1):
        [answer] = product.ask(question, replay=replay, kubeconfig=kubeconfig)
        state = JsonView(answer).get_text("verdict", "state")
        result = grade(scenario, brief(answer), state, app.false_statements(scenario))
        why = f"{result.why}; " * bool(result.why) + f"truth: {scenario.truth}"
        group = "faults" if scenario.cause else "healthy"
        yield Scored(f"{scenario.name}/{number}", question, result.outcome, why, brief(answer), group)


def _record(app: App, scenarios: Sequence[Scenario], where: ClusterOptions, folder: Path) -> None:
    if folder.exists():
        raise LabError(f"{folder} exists: name a new folder")
    with (
        open_cluster(app, where) as cluster,
        run_history(cluster) as settings,
        deployed(cluster, app, scenarios),
    ):
        failures = try_faults(cluster, scenarios, app.spec.faulty_seconds)
        record_cluster(cluster, folder, [f"--config={settings}"])
    _report_failures(scenarios, failures)


def _hold_faults(app: App, scenarios: Sequence[Scenario], where: ClusterOptions, file: Path) -> None:
    if where.cache is None:
        raise LabError("--hold needs the lab's own node: name its folder with --cache")
    with open_cluster(app, where) as cluster, deployed(cluster, app, scenarios):
        _report_failures(scenarios, try_faults(cluster, scenarios, app.spec.faulty_seconds))
        with (
            open_live_access(cluster, app, scenarios, where.cache.resolve(), file),
            suppress(KeyboardInterrupt),
        ):
            report(f"the faults stand until Ctrl-C; give the relay --live {file}")
            threading.Event().wait()


def _report_failures(scenarios: Sequence[Scenario], failures: Mapping[str, LabError]) -> None:
    for name, error in failures.items():
        report(f"not set in: {name}: {error}")
    report(f"{len(scenarios) - len(failures)} of {len(scenarios)} scenarios are valid")

"""The gate against everything that can happen to it, in any order: 57,000 steps on each store, and seeded faults.

    python -m evals run prove-approvals [--steps 57000] [--property-cases 50] [--store sqlite] [--no-bugs]

The machine lies with the tests (tests/support/gate/machine*.py), its faults in tests/support/gate/bugs.py: this needs a checkout. Shows
that no invariant breaks, that each transition was passed often enough, and that each seeded fault is found. The policy
changes during a run. A second run
has a night rule, under which requesters approve alone (machine_night.py). In a third, requesters fill seats of a quorum,
and sign alone outside production (machine_signers.py). Four properties compare runs with each other
(tests/support/gate/properties): parallel with serial, split with whole, one effect on several routes, and a manifest with its edits.
"""

from __future__ import annotations

import gc
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor, as_completed
from contextlib import contextmanager
from importlib import import_module
from multiprocessing import get_context
from pathlib import Path
from types import ModuleType

import click

from evals.bench.report import Figure, report
from interlock.approvals.gate.states import TRANSITIONS

STORES = ("sqlite", "postgresql")
VISITS = 100
FULL_STEPS = 57_000
Server = tuple[int, str, str] | None
TESTS = Path(__file__).resolve().parents[2] / "tests"


@click.command()
@click.option(
    "--steps",
    default=FULL_STEPS,
    show_default=True,
    help="Steps a store. Each transition must pass 100 times, or once in a shorter run.",
)
@click.option("--night-steps", default=10_000, show_default=True, help="Steps a store under a night rule.")
@click.option(
    "--signer-steps", default=10_000, show_default=True, help="Steps a store in which requesters sign."
)
@click.option("--return-steps", default=5_000, show_default=True, help="Steps a store in which changes end.")
@click.option("--property-cases", default=50, show_default=True, help="Cases of each property on each store.")
@click.option("--store", "stores", multiple=True, type=click.Choice(STORES), help="One store alone.")
@click.option("--number", default=1, show_default=True, help="The first seed.")
@click.option("--workers", default=2, show_default=True, help="Processes.")
@click.option(
    "--minutes",
    default=600.0,
    show_default=True,
    help="Stop a store after so long, whatever is shown by then.",
)
@click.option("--bugs/--no-bugs", default=True, help="Let the machine look for the seeded faults.")
@click.option(
    "--stride",
    default=1,
    show_default=True,
    type=click.IntRange(1),
    help="Interrupt edits, tasks and steps at every Nth point.",
)
def main(
    *,
    steps: int,
    night_steps: int,
    signer_steps: int,
    return_steps: int,
    property_cases: int,
    stores: Sequence[str],
    number: int,
    workers: int,
    minutes: float,
    bugs: bool,
    stride: int,
) -> None:
    """Prove, and report."""
    figures: list[Figure] = []
    variants = (
        (_prove_returns, return_steps),
        (_prove_own_signatures, signer_steps),
        (_prove_night_rule, night_steps),
    )
    for store in stores or STORES:
        with _pool(workers) as pool:
            runs = [pool.submit(prove, store, count, number, minutes) for prove, count in variants if count]
            if property_cases:
                runs.append(pool.submit(_prove_properties, store, range(number, number + property_cases)))
            runs.append(pool.submit(_prove_interruptions, store, stride))
            figures += [figure for run in runs for figure in run.result()]
        if steps:
            figures += _proved(store, steps, number, workers, minutes)
    if bugs:
        figures += _found(number, workers)
    report(figures)
    sys.exit(0 if all(figure.holds for figure in figures) else 1)


def _proved(store: str, steps: int, number: int, workers: int, minutes: float) -> list[Figure]:
    started, total, broken = time.perf_counter(), Counter[str](), list[str]()
    with _pool(workers) as pool, _served(store) as server:
        share = -(-steps // workers)
        until = time.time() + minutes * 60
        runs = [
            pool.submit(_share, store, server, share, number + 1000 * each, until) for each in range(workers)
        ]
        for run in as_completed(runs):
            tally, problem = run.result()
            total.update(tally)
            broken += [problem] if problem else []
    for problem in broken:
        click.echo(f"{store}: {problem}")
    visits = {f"{a} {event} {b}": total[f"{a} {event} {b}"] for (a, event), b in TRANSITIONS.items()}
    for name, times in {**visits, **{k: v for k, v in sorted(total.items()) if k not in visits}}.items():
        click.echo(f"{store:10} {times:8} {name}")
    min_visits = VISITS if steps >= FULL_STEPS else 1
    least = min(visits, key=lambda name: visits[name])
    peer = (
        f"{store}: {total['steps']} steps in {time.perf_counter() - started:.0f} s,"
        f" {total['claims']} claims, {total['sent']} requests sent, {total['twist die']} deaths,"
        f" {sum(v for k, v in total.items() if k.startswith('forged'))} forgeries, seeds from {number}"
    )
    return [
        Figure(f"{store}_steps", total["steps"], "steps", f">={steps}", peer, total["steps"] >= steps),
        Figure(f"{store}_violations", len(broken), "violations", "0", peer, not broken),
        Figure(
            f"{store}_least_visits",
            visits[least],
            f"x {least}",
            f">={min_visits}",
            peer,
            visits[least] >= min_visits,
        ),
    ]


def _prove_night_rule(store: str, steps: int, number: int, minutes: float) -> list[Figure]:
    """Run the machine under a night rule. It must approve alone at least once in a hundred steps."""
    with _served(store) as server:
        tally, problem = _share(store, server, steps, number, time.time() + minutes * 60, variant="night")
    approval_count = tally["night approvals"]
    min_approval_count = steps // 100
    peer = (
        f"{store}: {tally['steps']} steps, {tally['night claims']} claims, {tally['night reviews']} reviews"
    )
    return [
        Figure(f"{store}_night_violations", int(bool(problem)), "violations", "0", peer, not problem),
        Figure(
            f"{store}_night_approvals",
            approval_count,
            "approvals",
            f">={min_approval_count}",
            peer,
            approval_count >= min_approval_count,
        ),
    ]


def _prove_own_signatures(store: str, steps: int, number: int, minutes: float) -> list[Figure]:
    """Run the machine in which requesters sign. Each way must lead to a claim at least once in 500 steps."""
    with _served(store) as server:
        tally, problem = _share(store, server, steps, number, time.time() + minutes * 60, variant="signers")
    claim_count = min(tally["claims signed alone"], tally["claims with a requester's seat"])
    min_count = steps // 500
    peer = (
        f"{store}: {tally['steps']} steps, {tally['claims']} claims, {tally['own signatures']} own signatures"
    )
    return [
        Figure(f"{store}_signer_violations", int(bool(problem)), "violations", "0", peer, not problem),
        Figure(
            f"{store}_signer_claims", claim_count, "claims", f">={min_count}", peer, claim_count >= min_count
        ),
    ]


def _prove_returns(store: str, steps: int, number: int, minutes: float) -> list[Figure]:
    """Run the machine with ends (machine_returns.py). A write must go back at least once in a hundred steps."""
    with _served(store) as server:
        tally, problem = _share(store, server, steps, number, time.time() + minutes * 60, variant="returns")
    write_count = tally["returned writes"]
    min_count = steps // 100
    peer = f"{store}: {tally['steps']} steps, {tally['twist die']} deaths, {tally['rewinds']} rewound ends"
    peer += f", {tally['outlasted writes']} writes set again for good, {tally['restores']} restores"
    return [
        Figure(f"{store}_return_violations", int(bool(problem)), "violations", "0", peer, not problem),
        Figure(
            f"{store}_returned_writes",
            write_count,
            "writes",
            f">={min_count}",
            peer,
            write_count >= min_count,
        ),
    ]


def _prove_properties(store: str, seeds: range) -> list[Figure]:
    """Check each property. Half of its cases must compare runs, so that a gate that refuses everything fails."""
    figures = []
    min_count = len(seeds) // 2
    peer = f"{store}: {len(seeds)} cases, seeds from {seeds.start}"
    with _served(store) as server, tempfile.TemporaryDirectory(dir=_fast()) as folder:
        open_store = _machinery().opener(server, Path(folder))
        runs = import_module("tests.support.gate.properties.runs")
        for name in runs.PROPERTIES:
            compared_count, violations = runs.check_property(name, open_store, seeds)
            for violation in violations:
                click.echo(f"{store}: {violation}")
            has_enough_cases = compared_count >= min_count
            figures += [
                Figure(
                    f"{store}_{name}_violations", len(violations), "violations", "0", peer, not violations
                ),
                Figure(
                    f"{store}_{name}_compared",
                    compared_count,
                    "cases",
                    f">={min_count}",
                    peer,
                    has_enough_cases,
                ),
            ]
    return figures


def _prove_interruptions(store: str, stride: int) -> list[Figure]:
    """Interrupt an edit, a task, several steps and an apply in each way, at each commit, read and write."""
    with _served(store) as server, tempfile.TemporaryDirectory(dir=_fast()) as folder:
        opener = _machinery().opener(server, Path(folder))
        endings, violations = import_module("tests.approvals.tasks.interruptions").sweep_interruptions(
            opener, stride
        )
    for violation in violations:
        click.echo(f"{store}: {violation}")
    peer = f"{store}: {endings.total()} interrupted edits, tasks and steps, stride {stride}: {dict(endings)}"
    return [
        Figure(f"{store}_interruption_violations", len(violations), "violations", "0", peer, not violations)
    ]


def _found(number: int, workers: int) -> list[Figure]:
    names = _machinery().BUGS
    with _pool(workers) as pool:
        seen = dict(zip(names, pool.map(_hunted, names, [number] * len(names)), strict=True))
    for name, (steps, what) in seen.items():
        result = f"after {steps:5} steps: {what}" if what else f"NOT FOUND in {steps} steps"
        click.echo(f"{name:14} {names[name][0]:75} {result}")
    count = sum(bool(what) for _, what in seen.values())
    peer = f"{len(names)} seeded faults, each alone, on sqlite, seeds from {number}"
    return [Figure("faults_found", count, "faults", f"{len(names)}", peer, count == len(names) >= 10)]


@contextmanager
def _pool(workers: int) -> Iterator[ProcessPoolExecutor]:
    with ProcessPoolExecutor(workers, mp_context=get_context("spawn")) as pool:
        yield pool


@contextmanager
def _served(store: str) -> Iterator[Server]:
    """A PostgreSQL of this run's own; None for SQLite."""
    if store == "sqlite":
        yield None
        return
    _machinery()
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True, dir=_fast()) as folder,
        import_module("tests.support.database.postgres").running(Path(folder)) as server,
    ):
        yield server.port, str(server.data), str(server.bin)


def _share(
    store: str, server: Server, steps: int, number: int, until: float, *, variant: str = ""
) -> tuple[Counter[str], str]:
    """One process's share; what happened, and the first invariant that broke."""
    machinery = _machinery()
    gc.freeze()
    gc.set_threshold(50_000)
    latest: Counter[str] = Counter()

    def told(tally: Counter[str]) -> None:
        latest.clear()
        latest.update(tally)
        click.echo(f"{store} {variant or number}: {tally['steps']} steps", err=True)

    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True, dir=_fast()) as folder:
        opener = machinery.opener(server, Path(folder))
        try:
            return machinery.prove(
                opener, steps=steps, number=number, told=told, until=until, variant=variant
            ), ""
        except AssertionError as error:
            click.echo(f"{store} {number}: {error}", err=True)
            return latest, f"{type(error).__name__}: {error}"


def _hunted(name: str, number: int) -> tuple[int, str]:
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True, dir=_fast()) as folder:
        try:
            steps, what = _machinery().found(name, Path(folder), number=number)
        except Exception as error:  # An outdated fault must not cost the figures of the whole run.
            click.echo(f"{name}: the seeded fault crashed: {error!r}", err=True)
            return 0, ""
        click.echo(f"{name}: {steps} steps, {what or 'not found'}", err=True)
        return steps, what


def _fast() -> str | None:
    """Memory in place of the disk: processes die here, machines do not."""
    return "/dev/shm" if Path("/dev/shm").is_dir() else None


def _machinery() -> ModuleType:
    """The machine of the tests."""
    if not (TESTS / "support" / "gate").is_dir():
        raise click.ClickException("this proof needs a checkout")
    return import_module("tests.support.gate.machine_runs")

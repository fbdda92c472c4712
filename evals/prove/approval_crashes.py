"""kill -9 at every point of an approved change's execution, of the executor and of PostgreSQL, before a real API server.

    python -m evals run prove-approval-crashes [--each 25] [--seed 1] [--workers 3]

Shows that a change is made once or not at all, is on record before it is sent, and that what died is told as it is. The trials are those of `tests/system/crash/approvals`; this counts them by the dozen.
"""

from __future__ import annotations

import argparse
import importlib
import random
import tempfile
import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from itertools import chain, product
from multiprocessing import get_context
from pathlib import Path
from typing import Protocol, cast

import click

from evals.bench.report import Figure, report

FAULTS: Mapping[str, str] = {
    "twice": "made or claimed twice",
    "unrecorded": "made without a record",
    "unsettled": "left unsettled",
    "wrong": "told otherwise than it is",
    "record": "broken records",
    "words": "endings untold or doubled",
}
STORES = ("sqlite", "postgresql")


class TrialResult(Protocol):
    """What one trial came to."""

    spot: str
    action: str
    died: bool
    left: str
    state: str
    writes: int
    by_a_person: bool
    faults: Sequence[tuple[str, str]]


class Lane(Protocol):
    """The module of the trials."""

    BY_VICTIM: Mapping[str, Sequence[str]]

    def bench(self, cluster: object, server: object | None) -> AbstractContextManager[object]:
        """A store before a scene of its own."""

    def deaths(
        self, held: object, point: str, victim: str, many: int, rng: random.Random
    ) -> Iterator[TrialResult]:
        """Trials until something died in `many` of them."""


@dataclass
class CrashTally:
    """Every trial of a run."""

    deaths: Counter[tuple[str, str, str]] = field(default_factory=Counter)
    faults: Counter[str] = field(default_factory=Counter)
    ends: Counter[str] = field(default_factory=Counter)
    lost: int = 0
    """Of the trials, those that left an outcome unknown or a claim behind."""
    by_people: int = 0
    writes: int = 0
    trials: int = 0

    def add(self, where: tuple[str, str, str], report: TrialResult) -> None:
        """Count a trial."""
        self.trials += 1
        self.deaths[where] += report.died
        self.faults.update({kind for kind, _ in report.faults})
        self.ends[report.state] += 1
        self.lost += report.left in ("CLAIMED", "OUTCOME_UNKNOWN")
        self.by_people += report.by_a_person
        self.writes += report.writes
        for kind, text in report.faults:
            click.echo(f"FAULT {'/'.join(where)} {report.action} {report.spot}: {kind}: {text}", err=True)


@dataclass(frozen=True)
class Choice:
    """What is to be proved: how often at each point, who dies, over which stores, at which points ((): at all)."""

    each: int
    seed: int
    victims: Sequence[str]
    stores: Sequence[str]
    points: Sequence[str] = ()

    def ways(self, lane: Lane, store: str) -> list[tuple[str, str]]:
        """Who dies where."""
        return [
            (victim, point)
            for victim in self.victims
            for point in lane.BY_VICTIM[victim]
            if (victim == "executor" or store == "postgresql") and (point in self.points or not self.points)
        ]


def run_all_trials(choice: Choice, worker_count: int) -> CrashTally:
    """Run the trials of each store and victim side by side, each before servers of its own."""
    shares = [
        replace(choice, stores=[store], victims=[victim], seed=choice.seed + 1000 * index)
        for index, (store, victim) in enumerate(product(choice.stores, choice.victims))
    ]
    shares = [share for share in shares if share.ways(_load_lane(), share.stores[0])]
    tally = CrashTally()
    with ProcessPoolExecutor(worker_count, mp_context=get_context("spawn")) as pool:
        for place, result in chain.from_iterable(pool.map(_run_share, shares)):
            tally.add(place, result)
    return tally


def _run_share(share: Choice) -> list[tuple[tuple[str, str, str], TrialResult]]:
    lane = _load_lane()
    [store] = share.stores
    rng = random.Random(share.seed)
    placed_results = []
    database = _postgres() if store == "postgresql" else nullcontext()
    with _cluster() as cluster, database as server, lane.bench(cluster, server) as bench:
        for victim, point in share.ways(lane, store):
            started_at = time.monotonic()
            results = list(lane.deaths(bench, point, victim, share.each, rng))
            seconds = time.monotonic() - started_at
            death_count = sum(result.died for result in results)
            fault_count = sum(len(result.faults) for result in results)
            click.echo(
                f"{store} {victim} {point}: {death_count} deaths, {fault_count} faults, {seconds:.0f} s",
                err=True,
            )
            placed_results += [((store, victim, point), result) for result in results]
    return placed_results


def _load_lane() -> Lane:
    return cast("Lane", importlib.import_module("tests.system.crash.approvals.lane"))


def figures(seen: CrashTally, each: int) -> list[Figure]:
    """What is held against what was to be shown."""
    ends = ", ".join(f"{count} {state}" for state, count in sorted(seen.ends.items()))
    peer = (
        f"{seen.trials} changes, {sum(seen.deaths.values())} deaths, {seen.lost} left claimed or unknown, "
        f"{seen.by_people} of them settled by a person (deleted pods carry no stamp), "
        f"{seen.writes} writes at the server; {ends}"
    )
    results = [
        Figure(f"{store}: {victim}, {point}", count, "deaths", f">={each}", peer, count >= each)
        for (store, victim, point), count in seen.deaths.items()
    ]
    for kind, name in FAULTS.items():
        count = seen.faults[kind]
        results.append(Figure(name, count, "changes", "0", peer, count == 0))
    return results


@contextmanager
def _cluster() -> Iterator[object]:
    yield from importlib.import_module("tests.support.cluster.plugin").own_cluster()


@contextmanager
def _postgres() -> Iterator[object]:
    postgres = importlib.import_module("tests.support.database.postgres")
    with (
        tempfile.TemporaryDirectory(prefix="interlock-pg-", ignore_cleanup_errors=True) as folder,
        postgres.running(Path(folder)) as server,
    ):
        yield server


def main(arguments: Sequence[str] | None = None) -> int:
    """Prove it; 0 when it holds."""
    parser = argparse.ArgumentParser(description="kill -9 while approved changes are made")
    parser.add_argument("--each", type=int, default=25)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--victim", action="append", choices=["executor", "postgres"])
    parser.add_argument("--point", action="append", help="only this one of the points")
    parser.add_argument("--store", action="append", choices=STORES)
    parser.add_argument("--workers", type=int, default=3, help="processes, each with an API server")
    said = parser.parse_args(arguments)
    victims = said.victim or list(_load_lane().BY_VICTIM)
    chosen = Choice(said.each, said.seed, victims, said.store or STORES, said.point or ())
    seen = run_all_trials(chosen, said.workers)
    results = figures(seen, said.each)
    report(results)
    return 0 if all(figure.holds for figure in results) else 1

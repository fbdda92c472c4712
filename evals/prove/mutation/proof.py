"""Mutation testing of the rules that let changes pass.

    python -m evals run prove-mutation [--only MODULE] [--since COMMIT] [--workers 2] [--results FILE] [--resume FILE]

Every mutant of the modules in `plan.yaml` is run against their tests. At least 90 % have to be noticed, and every one that
is not has to be explained there. `--since` tries only the mutants on lines that changed since that commit.
"""

from __future__ import annotations

import argparse
import ast
import gc
import multiprocessing
import os
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from types import FunctionType
from typing import TYPE_CHECKING

import click
import yaml
from pydantic import BaseModel, ConfigDict

from evals.bench.report import Figure, report
from evals.commits import commit_of_checkout
from evals.places import ROOT
from evals.prove.mutation.changed_lines import find_changed_lines
from evals.prove.mutation.failures import RecentFailures
from evals.prove.mutation.journal import MutantJournal
from evals.prove.mutation.mutants import Mutant, mutants
from evals.prove.mutation.trial import (
    collected,
    forked,
    functions_of,
    imported,
    load_libraries,
    noticed,
    only_bodies,
    ran,
    swapped,
)
from evals.prove.mutation.watch import Watched, watched

if TYPE_CHECKING:
    import pytest

PLAN = Path(__file__).with_name("plan.yaml")
WANTED = 0.9
MOST_SECONDS = 600
"""What the tests of one module may take, when nothing is broken."""


class MutationTarget(BaseModel):
    """A module, and the tests that hold it, each with its arguments for pytest, the quickest first."""

    model_config = ConfigDict(extra="forbid", frozen=True)

    module: str
    tests: tuple[str, ...]

    @property
    def file(self) -> Path:
        """Where it lies."""
        spec = find_spec(self.module)
        if spec is None or spec.origin is None:
            raise ValueError(f"there is no module {self.module}")
        return Path(spec.origin)

    def iter_mutants(self, since: str | None) -> Iterator[Mutant]:
        """Yield all mutants, or those on lines that changed since a commit."""
        all_mutants = mutants(self.file.read_text(encoding="utf-8"))
        if since is None:
            yield from all_mutants
        elif changed_lines := find_changed_lines(self.file, since):
            yield from (mutant for mutant in all_mutants if mutant.touches_lines(changed_lines))


class MutationPlan(BaseModel):
    """`plan.yaml`."""

    model_config = ConfigDict(extra="forbid", frozen=True)

    targets: tuple[MutationTarget, ...]
    explained: dict[str, str] = {}


@dataclass(frozen=True)
class MutationOutcome:
    """What became of a module's mutants."""

    target: MutationTarget
    total: int
    survivors: tuple[Mutant, ...]
    resumed_count: int
    """How many of the noticed mutants come from the journal."""

    @property
    def share(self) -> float:
        """How many were noticed, of one."""
        return (self.total - len(self.survivors)) / self.total


@dataclass(frozen=True)
class MutationBench:
    """A module as its tests hold it, collected and ready to be run against one mutant after the other."""

    target: MutationTarget
    source: str
    session: pytest.Session
    seen: Watched
    failures: RecentFailures

    def passes_without_fault(self) -> bool:
        """Check that neither the latest order of the tests nor the state of this process makes a fork fail."""
        tests = self.failures.sort_tests(list(self.seen.seconds))
        child = forked(self.seen.patience(tests), lambda: ran(self.session, tests))
        _, status = os.waitpid(child, 0)
        return not noticed(status)

    def begun(self, mutant: Mutant, functions: Mapping[str, Sequence[FunctionType]]) -> int:
        """A mutant's run; its process."""
        target, seen = self.target, self.seen
        bodies = only_bodies(self.source, mutant.source, target.file)
        if bodies is None:
            order = self.failures.sort_tests(seen.quickest(seen.seconds))
            return forked(
                seen.patience(order),
                lambda: imported(
                    target.module, target.file, mutant.source, target.tests, order, plugins=[self.failures]
                ),
            )
        tests = self.failures.sort_tests(seen.reaching(bodies))
        return forked(seen.patience(tests), lambda: swapped(self.session, functions, bodies, tests))


def run_target(
    target: MutationTarget, workers: int, journal_file: Path | None, since: str | None
) -> MutationOutcome:
    """Run a module's mutants from a new process, because what its tests load would slow down every later fork."""
    journal = MutantJournal(journal_file, target.module)
    with ProcessPoolExecutor(max_workers=1, mp_context=multiprocessing.get_context("fork")) as pool:
        return pool.submit(_run_pending_mutants, target, workers, journal, since).result()


def _run_pending_mutants(
    target: MutationTarget, workers: int, journal: MutantJournal, since: str | None
) -> MutationOutcome:
    whole = target.file.read_text(encoding="utf-8")
    # As the mutants are written: the same text but for the fault.
    source = ast.unparse(ast.parse(whole))
    all_mutants = list(target.iter_mutants(since))
    pending_mutants = journal.list_pending(all_mutants)
    resumed_count = len(all_mutants) - len(pending_mutants)
    failed: list[str] = []
    outcomes: list[MutationOutcome] = []

    def go_on(session: pytest.Session) -> None:
        # The catalogue imports actions on first use, and only the functions of a loaded module can be swapped.
        import_module(target.module)
        seen = watched(session, target.file, MOST_SECONDS)
        _prepare_shared_state(seen)
        failed.extend(seen.failed or _control(target, source, seen))
        if seen.seconds and not failed:
            click.echo(
                f"{target.module}: {len(pending_mutants)} mutants, {len(seen.seconds)} tests", err=True
            )
            failures = RecentFailures(list(seen.seconds))
            session.config.pluginmanager.register(failures)
            bench = MutationBench(target, source, session, seen, failures)
            survivors = list(_iter_survivors(bench, pending_mutants, workers, journal))
            if not bench.passes_without_fault():
                failed.append("they fail without a fault after the mutants, so delete the journal too")
                return
            survivors.sort(key=lambda mutant: mutant.line)
            outcomes.append(MutationOutcome(target, len(all_mutants), tuple(survivors), resumed_count))

    collected(target.module, target.file, source, target.tests, go_on)
    # Said here: pytest survives whatever is raised while it runs, and tells its caller nothing of it.
    if not outcomes:
        raise SystemExit(
            f"the tests of {target.module} say nothing of faults: {failed or 'none could be run'}"
        )
    return outcomes[0]


def _prepare_shared_state(seen: Watched) -> None:
    """Do once, before forking, what the run of each mutant would otherwise repeat."""
    for name in seen.late_modules:
        with suppress(ImportError):
            import_module(name)
    import_module("tests.support.database.migrated").database_bytes()


def _control(target: MutationTarget, source: str, seen: Watched) -> list[str]:
    """What goes wrong when the module is imported anew with no fault in it: nothing may."""
    order = seen.quickest(seen.seconds)
    child = forked(
        seen.patience(order), lambda: imported(target.module, target.file, source, target.tests, order)
    )
    return ["they fail on the module imported anew"] if noticed(os.waitpid(child, 0)[1]) else []


def _iter_survivors(
    bench: MutationBench, pending_mutants: Sequence[Mutant], workers: int, journal: MutantJournal
) -> Iterator[Mutant]:
    waiting, running = iter(pending_mutants), dict[int, Mutant]()
    functions = functions_of(bench.target.file)
    gc.freeze()  # so that the processes share what is there
    while True:
        while len(running) < workers and (mutant := next(waiting, None)):
            running[bench.begun(mutant, functions)] = mutant
        if not running:
            gc.unfreeze()
            return
        child, status = os.waitpid(-1, 0)
        done = running.pop(child)
        if noticed(status):
            journal.record_noticed(done)
        else:
            click.echo(f"not noticed: {done.line} {done.key}", err=True)
            yield done


HEAD = """\
# Mutation testing

`python -m evals run prove-mutation`, {date}, {cores} cores, commit {commit}: {noticed} of {total} mutants noticed ({share:.1%}), in {cpu:.0f} \
seconds of the processor. {resumed_count} results come from the journal of earlier runs.

A mutant is the module with one small fault: a comparison, a constant, a word, an operator, a branch, a loop, a keyword, a \
filter, a call, an assignment or a returned value changed or taken away, an exception not raised. It is noticed when one of \
the tests named for its module fails or does not end, or the module cannot be imported. No mutants are made of annotations, docstrings, imports, decorators, \
type variables and aliases of `Callable`, nor of prose: the words of an exception that is raised, and the help text of a setting.

"""


def page(outcomes: Sequence[MutationOutcome], explained: Mapping[str, str]) -> str:
    """The results as a page: the share of each module, and each survivor with its reason."""
    rows = [
        f"| `{o.target.module}` | {o.total} | {o.total - len(o.survivors)} | {o.share:.1%} |"
        for o in outcomes
    ]
    lines = ["| module | mutants | noticed | |\n|---|---|---|---|", *rows, "", "## Not noticed, and why", ""]
    for outcome in outcomes:
        for one in outcome.survivors:
            why = explained.get(one.key, "NOT EXPLAINED")
            lines.append(f"- `{outcome.target.module}:{one.line}` {one.where}: `{one.change}`. {why}")
    return "\n".join(lines) + "\n"


def head(outcomes: Sequence[MutationOutcome]) -> str:
    """What was done, and what it came to."""
    total, left = sum(o.total for o in outcomes), sum(len(o.survivors) for o in outcomes)
    used = os.times()
    return HEAD.format(
        date=datetime.now(UTC).date().isoformat(),
        cores=os.cpu_count(),
        commit=commit_of_checkout(ROOT),
        noticed=total - left,
        total=total,
        resumed_count=sum(outcome.resumed_count for outcome in outcomes),
        share=(total - left) / total,
        cpu=used.user + used.system + used.children_user + used.children_system,
    )


def main(arguments: Sequence[str] | None = None) -> int:
    """Prove it; 0 when enough is noticed and the rest explained."""
    parser = argparse.ArgumentParser(description="break rules one by one")
    parser.add_argument("--only", action="append", default=[], help="a module of the plan (repeatable)")
    parser.add_argument("--since", metavar="COMMIT", help="only lines changed since then, such as HEAD~3")
    parser.add_argument("--workers", type=int, default=2)
    parser.add_argument("--results", type=Path, help="write the page of results here")
    parser.add_argument(
        "--resume", type=Path, metavar="FILE", help="record noticed mutants here, and skip those recorded"
    )
    said = parser.parse_args(arguments)
    plan = MutationPlan.model_validate(yaml.safe_load(PLAN.read_text(encoding="utf-8")))
    load_libraries()
    chosen = [target for target in plan.targets if target.module in said.only or not said.only]
    chosen = [target for target in chosen if any(target.iter_mutants(said.since))]
    if not chosen:
        parser.error(f"no mutant to try: --only and --since select nothing from {PLAN.name}")
    outcomes = [run_target(target, said.workers, said.resume, said.since) for target in chosen]
    survivors = [one for outcome in outcomes for one in outcome.survivors]
    text = page(outcomes, plan.explained)
    click.echo(text)
    if said.results:
        said.results.write_text(head(outcomes) + text, encoding="utf-8")
    known = {one.key for one in survivors}
    is_whole_plan = not said.only and said.since is None
    for stale in sorted(set(plan.explained) - known) if is_whole_plan else ():
        click.echo(f"explained, but noticed now: {stale}", err=True)
    unexplained = len([one for one in survivors if one.key not in plan.explained])
    total = sum(outcome.total for outcome in outcomes)
    resumed_count = sum(outcome.resumed_count for outcome in outcomes)
    peer = f"{total} mutants of {len(outcomes)} modules, {len(survivors)} not noticed, {resumed_count} results from a journal"
    figures = [
        *(
            Figure(
                o.target.module.rpartition(".")[2],
                o.share * 100,
                "% noticed",
                ">=90",
                peer,
                o.share >= WANTED,
            )
            for o in outcomes
        ),
        Figure("not noticed, unexplained", unexplained, "mutants", "0", peer, unexplained == 0),
    ]
    report(figures)
    return 0 if all(figure.holds for figure in figures) else 1

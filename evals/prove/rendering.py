"""Compares the evaluator and its tools with the real programs, on generated deployments.

    python -m evals run prove-rendering [--cases 1000] [--first-seed 0]

Every value of every case is compared. The tools cost more, so they are asked about every seventh case.
"""

from __future__ import annotations

import os
import traceback
from collections import Counter, defaultdict
from concurrent.futures import ProcessPoolExecutor
from importlib import import_module
from multiprocessing import get_context

import click

from evals.bench.report import Figure, report
from evals.result import current_result
from interlock.core.settings.load import resolve_cache_dir

_WORKERS = 2
_TOOL_INTERVAL = 7
"""It shares no factor with the number of kinds, so the tools see every kind."""
_TOOL_CHECKS = ("values", "drift", "owner", "review", "folder review")
_MAX_FAULTS_PER_CASE = 5


@click.command()
@click.option(
    "--cases", "case_count", default=1000, type=click.IntRange(1), help="How many cases to generate."
)
@click.option("--first-seed", default=0, help="The seed of the first case. Tests use seeds from 100,000.")
def main(case_count: int, first_seed: int) -> None:
    """Print each fault with its seed, then the equal, unknown and wrong values of each kind."""
    for name in ("helm", "helmfile", "kustomize", "conda"):
        os.environ["PATH"] += f":{resolve_cache_dir(os.environ)}/{name}/bin"
    seeds = range(first_seed, first_seed + case_count)
    counts_by_kind: dict[str, Counter[str]] = defaultdict(Counter)
    with ProcessPoolExecutor(_WORKERS, mp_context=get_context("spawn")) as pool:
        for seed, (kind, counts, faults) in zip(seeds, pool.map(_run_case, seeds), strict=True):
            counts_by_kind[kind].update(counts)
            for fault in faults[:_MAX_FAULTS_PER_CASE]:
                click.echo(f"seed {seed} ({kind}): {fault}")
    tool_case_count = sum(seed % _TOOL_INTERVAL == 0 for seed in seeds)
    current_result().cases = f"{case_count:,} generated from seed {first_seed}; all values in each, and the tools in {tool_case_count}"
    totals = sum(counts_by_kind.values(), Counter[str]())
    figures = _list_value_figures("values", totals) + _list_check_figures(totals)
    for kind, counts in counts_by_kind.items():
        figures += _list_value_figures(kind, counts)
    report(figures)


def _run_case(seed: int) -> tuple[str, Counter[str], list[str]]:
    cases = import_module("tests.support.deployments.cases")
    try:
        outcome = cases.check_case(seed, asks_tools=seed % _TOOL_INTERVAL == 0)
    except Exception:
        return cases.get_kind(seed), Counter(crashes=1), [traceback.format_exc()]
    return cases.get_kind(seed), outcome.counts, outcome.faults


def _list_value_figures(name: str, counts: Counter[str]) -> list[Figure]:
    value_count = counts["value right"] + counts["value unknown"] + counts["value wrong"]
    unknown_percent = 100 * counts["value unknown"] / max(1, value_count)
    return [
        Figure(f"{name}: equal", counts["value right"], "values", "> 0", "", counts["value right"] > 0),
        Figure(f"{name}: unknown", unknown_percent, f"% of {value_count:,}", "", "", holds=True),
        Figure(f"{name}: wrong", counts["value wrong"], "values", "0", "", not counts["value wrong"]),
    ]


def _list_check_figures(totals: Counter[str]) -> list[Figure]:
    names = {"line": "winning lines", "refusal": "refused files"} | {
        check: f"`{check}`" for check in _TOOL_CHECKS
    }
    figures = [Figure("crashes", totals["crashes"], "cases", "0", "", not totals["crashes"])]
    for check, name in names.items():
        wrong_count = totals[f"{check} wrong"]
        unit = f"beside {totals[f'{check} right']:,} right and {totals[f'{check} unknown']:,} unknown"
        figures.append(Figure(f"wrong: {name}", wrong_count, unit, "0", "", not wrong_count))
    return figures

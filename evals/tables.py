"""Writes the tables of figures in evals/RESULTS.md from the committed rows."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence

from evals.entries import ENTRIES
from evals.places import RESULTS, ROOT
from evals.rows import BUILT_IN, Counts, Measurement, Row, pooled, read_rows

RESULTS_PAGE = ROOT / "evals/RESULTS.md"
BLOCK = re.compile(r"(<!-- python -m evals table: (\w+) -->\n).*?(<!-- end -->)", re.DOTALL)
_MANUAL_PAGES = ("docs/figures.md", "docs/speed.md")
_OUTCOME_HEADINGS = ("asked", "right (95 % interval)", "partly", "wrong", "abstained")
_NO_TARGET = ("", "none", "told")


def read_rows_for_tables() -> list[Row]:
    """Return the committed rows, without those of the suites whose figures the manual gives."""
    manual_text = "".join((ROOT / name).read_text(encoding="utf-8") for name in _MANUAL_PAGES)
    return [row for row in read_rows(RESULTS) if f"`{row.suite}`" not in manual_text]


def render_unseen_table(rows: Sequence[Row]) -> str:
    """Pool the runs on unseen cases by suite and model, for the newest version that has such runs."""
    runs_by_suite = _group_judged_rows(row for row in rows if row.unseen)
    return _render_counts(runs_by_suite)


def render_development_table(rows: Sequence[Row]) -> str:
    """Pool the newest run of each set of cases that was used in development, by suite and model."""
    runs_by_suite = _group_judged_rows(row for row in rows if not row.unseen)
    newest_runs = [list({run.cases: run for run in runs}.values()) for runs in runs_by_suite]
    return _render_counts(newest_runs)


def render_bench_table(rows: Sequence[Row]) -> str:
    """Show the newest run of each bench and proof, with every figure that misses its target."""
    newest_row_by_suite = {row.suite: row for row in rows}
    newest_runs = [row for row in newest_row_by_suite.values() if not row.counts]
    lines = [
        (_describe_suite(run.suite), _list_versions([run]), _describe_result(run))
        for run in sorted(newest_runs, key=lambda run: _rank_suite(run.suite))
    ]
    return _render_table(("what runs", "version", "result"), lines)


_RENDERER_BY_TABLE: dict[str, Callable[[Sequence[Row]], str]] = {
    "unseen": render_unseen_table,
    "development": render_development_table,
    "benches": render_bench_table,
}


def replace_tables(page: str, rows: Sequence[Row]) -> str:
    """Return the page with each marked table written anew."""
    return BLOCK.sub(lambda block: block[1] + _RENDERER_BY_TABLE[block[2]](rows) + block[3], page)


def _group_judged_rows(rows: Iterable[Row]) -> list[list[Row]]:
    """Group the runs by suite and model, and keep each group's newest version."""
    runs_by_key: dict[tuple[str, str], list[Row]] = defaultdict(list)
    for row in rows:
        if row.counts and not row.counts.unjudged:
            runs_by_key[row.suite, row.model].append(row)
    keys = sorted(runs_by_key, key=lambda key: (_rank_suite(key[0]), key[1] != BUILT_IN, key[1]))
    groups = [runs_by_key[key] for key in keys]
    return [[run for run in runs if run.version == runs[-1].version] for runs in groups]


def _rank_suite(suite: str) -> tuple[bool, int]:
    """Put real cases first, and keep the order of the entries otherwise."""
    return not ENTRIES[suite].real, list(ENTRIES).index(suite)


def _describe_suite(suite: str) -> str:
    return f"`{suite}`: {ENTRIES[suite].about}"


def _list_versions(runs: Sequence[Row]) -> str:
    return ", ".join(sorted({run.version for run in runs}))


def _render_counts(runs_by_line: Sequence[Sequence[Row]]) -> str:
    lines = [
        (_describe_suite(runs[0].suite), runs[0].model, _list_versions(runs), *_format_outcomes(runs))
        for runs in runs_by_line
    ]
    return _render_table(("cases", "model", "version", *_OUTCOME_HEADINGS), lines)


def _format_outcomes(runs: Sequence[Row]) -> tuple[str, ...]:
    counts = pooled(run.counts or Counts() for run in runs)
    low, high = counts.interval or (0.0, 0.0)
    right = f"{counts.right} ({low * 100:.0f}–{high * 100:.0f} %)"
    return str(counts.total), right, str(counts.partly), str(counts.wrong), str(counts.abstained)


def _describe_result(row: Row) -> str:
    figures = [figure for figure in row.figures if figure.target not in _NO_TARGET]
    misses = [figure for figure in figures if not figure.holds]
    if misses:
        return f"**Missed {len(misses)} of {len(figures)} targets.** " + " ".join(map(_describe_miss, misses))
    if not row.passed:
        return "**Failed.**"
    if row.figures and not figures:
        return "Ran, without a target."
    return f"Met its {len(figures)} targets." if len(figures) > 1 else "Passed."


def _describe_miss(figure: Measurement) -> str:
    value = f"{figure.value:,.0f}" if figure.value >= 100 else f"{figure.value:.3g}"
    amount = f"{value} {figure.unit.removesuffix('share')}".strip()
    return f'"{figure.name.replace("_", " ")}" is {amount} (target {figure.target}).'


def _render_table(headings: Sequence[str], lines: Iterable[Sequence[str]]) -> str:
    return "".join(f"| {' | '.join(cells)} |\n" for cells in (headings, ["---"] * len(headings), *lines))

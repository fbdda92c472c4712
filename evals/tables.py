"""Writes the tables of figures in evals/RESULTS.md from the committed rows."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from itertools import groupby

from evals.entries import ENTRIES
from evals.places import ROOT
from evals.rows import BUILT_IN, GROWTH_OF_INPUT, Counts, Measurement, Row, Timing, pooled

_MANUAL_PAGE = ROOT / "docs/figures.md"
PAGES = (ROOT / "evals/RESULTS.md",)
BLOCK = re.compile(r"(<!-- python -m evals table: (\w+) -->\n).*?(<!-- end -->)", re.DOTALL)
_OUTCOME_HEADINGS = ("asked", "right (95 % interval)", "partly", "wrong", "abstained")
_TIMING_HEADINGS = ("Feature", "Through", "Usual", "Tenfold", "Growth", "Peer", "Ratio")
_NO_TARGET = ("", "none", "told")


def render_unseen_table(rows: Sequence[Row]) -> str:
    """Pool the runs on unseen cases by suite and model, for the newest version that has such runs."""
    runs_by_suite = _group_judged_rows(row for row in rows if row.unseen)
    return _render_counts(runs_by_suite)


def render_development_table(rows: Sequence[Row]) -> str:
    """Pool the newest run of each set of cases that was used in development, by suite and model."""
    runs_by_suite = _group_judged_rows(row for row in rows if not row.unseen)
    newest_runs = [list({run.cases: run for run in runs}.values()) for runs in runs_by_suite]
    return _render_counts(newest_runs)


def render_missed_table(rows: Sequence[Row]) -> str:
    """Show each current run that failed, with one line for each missed target."""
    lines = []
    for run in _list_current_runs(rows):
        if not _has_passed(run):
            lines += _build_missed_lines(run)
    return _render_table(("what runs", "version", "missed", "figure", "measured", "target"), lines)


def render_passed_table(rows: Sequence[Row]) -> str:
    """Name the other benches and proofs, grouped by the version of their newest run."""
    names_by_version: dict[str, list[str]] = defaultdict(list)
    runs = _list_current_runs(rows)
    failed_suites = {run.suite for run in runs if not _has_passed(run)}
    for run in {run.suite: run for run in runs}.values():
        if run.suite not in failed_suites and not run.counts:
            note = " (no target)" if run.figures and not _list_targeted_figures(run) else ""
            names_by_version[run.version].append(f"`{run.suite}`{note}")
    versions = sorted(names_by_version, key=_rank_version, reverse=True)
    lines = [(version, ", ".join(sorted(names_by_version[version]))) for version in versions]
    return _render_table(("version", "benches and proofs"), lines)


def render_bench_table(rows: Sequence[Row]) -> str:
    """Show the newest run of the whole bench."""
    runs = [row for row in rows if row.timings and not row.arguments]
    if not runs:
        return ""
    table = re.sub(r" *\| *", "|", render_timings(runs[-1].timings))
    return f"\nVersion {runs[-1].version}, on {runs[-1].machine}:\n\n{table}\n"


def render_timings(timings: Sequence[Timing]) -> str:
    """Name each input above its lines, and each feature and peer only in its first line."""
    lines: list[tuple[str, ...]] = []
    for usual_input, input_timings in groupby(timings, key=lambda timing: timing.usual_input):
        lines.append((f"**{usual_input}**", *[""] * (len(_TIMING_HEADINGS) - 1)))
        for feature, feature_timings in groupby(input_timings, key=lambda timing: timing.feature):
            first, *others = feature_timings
            peer = f"{first.peer} {_format_number(first.peer_seconds)}"
            lines.append((feature, *_format_timing(first, peer)))
            lines += [("", *_format_timing(timing, "")) for timing in others]
    return _render_table(_TIMING_HEADINGS, lines)


_RENDERER_BY_TABLE: dict[str, Callable[[Sequence[Row]], str]] = {
    "unseen": render_unseen_table,
    "development": render_development_table,
    "missed": render_missed_table,
    "passed": render_passed_table,
    "bench": render_bench_table,
}


def replace_tables(page: str, rows: Sequence[Row]) -> str:
    """Return the page with each marked table written anew."""
    return BLOCK.sub(lambda block: block[1] + _RENDERER_BY_TABLE[block[2]](rows) + block[3], page)


def _group_judged_rows(rows: Iterable[Row]) -> list[list[Row]]:
    """Group the runs by suite and model, and keep each group's newest version. The manual has its own suites."""
    manual_text = _MANUAL_PAGE.read_text(encoding="utf-8")
    runs_by_key: dict[tuple[str, str], list[Row]] = defaultdict(list)
    for row in rows:
        if row.counts and not row.counts.unjudged and f"`{row.suite}`" not in manual_text:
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


def _list_current_runs(rows: Sequence[Row]) -> list[Row]:
    """Return each entry's newest run, after its newest whole run: a run of one part must not hide a miss."""
    runs = []
    for suite in sorted({row.suite for row in rows}, key=_rank_suite):
        *earlier_runs, newest_run = (row for row in rows if row.suite == suite)
        if newest_run.arguments:
            runs += [run for run in earlier_runs if not run.arguments][-1:]
        runs.append(newest_run)
    return runs


def _rank_version(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)]


def _list_targeted_figures(run: Row) -> list[Measurement]:
    figures = [figure for figure in run.figures if figure.target not in _NO_TARGET]
    return figures + [_measure_growth(timing) for timing in run.timings]


def _measure_growth(timing: Timing) -> Measurement:
    name = f"{timing.feature} ({timing.interface}, {timing.usual_input})"
    if timing.growth is None:
        return Measurement(name=name, value=1, unit="wrong answer", target="0", holds=False)
    target = f"<= {GROWTH_OF_INPUT}"
    return Measurement(name=name, value=timing.growth, unit="times", target=target, holds=timing.holds)


def _has_passed(run: Row) -> bool:
    return bool(run.passed or run.counts) and all(figure.holds for figure in _list_targeted_figures(run))


def _build_missed_lines(run: Row) -> list[tuple[str, ...]]:
    """Only the first line names the run."""
    figures = _list_targeted_figures(run)
    misses = [_format_miss(figure) for figure in figures if not figure.holds]
    description = _describe_suite(run.suite)
    if not misses:
        return [(description, run.version, "the run failed", "", "", "")]
    first_line = (description, run.version, f"{len(misses)} of {len(figures)}", *misses[0])
    other_lines = [("", "", "", *miss) for miss in misses[1:]]
    return [first_line, *other_lines]


def _format_miss(figure: Measurement) -> tuple[str, str, str]:
    value = f"{figure.value:,.0f}" if figure.value >= 100 else f"{figure.value:.3g}"
    amount = f"{value} {figure.unit.removesuffix('share')}".strip()
    return figure.name.replace("_", " "), amount, figure.target


def _format_timing(timing: Timing, peer: str) -> tuple[str, ...]:
    if timing.usual_seconds is None or timing.tenfold_seconds is None:
        return timing.interface, "", "", "**wrong answer**", peer, ""
    growth = _format_number(timing.tenfold_seconds / timing.usual_seconds)
    return (
        timing.interface,
        _format_number(timing.usual_seconds),
        _format_number(timing.tenfold_seconds),
        growth if timing.holds else f"**{growth}**",
        peer,
        _format_number(timing.tenfold_seconds / timing.peer_seconds),
    )


def _format_number(number: float) -> str:
    return f"{number:,.0f}" if number >= 10 else f"{float(f'{number:.2g}'):g}"


def _render_table(headings: Sequence[str], lines: Iterable[Sequence[str]]) -> str:
    return "".join(f"| {' | '.join(cells)} |\n" for cells in (headings, ["---"] * len(headings), *lines))

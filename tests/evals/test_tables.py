"""The tables of figures are what the committed rows say."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from evals.bench.report import Figure, report
from evals.entries import ENTRIES
from evals.places import RESULTS
from evals.result import collecting
from evals.rows import Counts, Measurement, Row, Timing, read_rows
from evals.tables import (
    BLOCK,
    PAGES,
    render_bench_table,
    render_development_table,
    render_missed_table,
    render_passed_table,
    render_unseen_table,
    replace_tables,
)


def build_row(suite, counts=None, **fields):
    fields = {"commit": "a", "date": "2026-01-01", "machine": "m", "unseen": True} | fields
    return Row(suite=suite, counts=counts, **fields)


def split_cells(table):
    return [[cell.strip() for cell in line[1:-1].split("|")] for line in table.splitlines()[2:]]


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_the_page_holds_the_tables_of_the_rows(page):
    text = page.read_text(encoding="utf-8")
    assert BLOCK.search(text)
    assert text == replace_tables(text, read_rows(RESULTS)), "run `make docs`"


def test_the_manual_keeps_its_counts_to_itself_but_not_its_misses():
    miss = Measurement(name="right", value=15, unit="", target=">= 16", holds=False)
    rows = [
        build_row("bench-outage", figures=(miss,), passed=False),
        build_row("cloudopsbench", Counts(right=15, partly=3), figures=(miss,)),
    ]
    assert split_cells(render_unseen_table(rows)) == []
    assert [line[3:] for line in split_cells(render_missed_table(rows))] == [["right", "15", ">= 16"]] * 2


def test_a_passed_part_does_not_hide_the_failure_of_the_whole_run():
    rows = [build_row("prove-index", passed=False), build_row("prove-index", arguments=("-k",), passed=True)]
    assert len(split_cells(render_missed_table(rows))) == 1
    assert split_cells(render_passed_table(rows)) == []


def test_the_bench_shows_its_newest_whole_run_and_marks_what_fails():
    fields = {"feature": "search", "usual_input": "5 lines", "peer": "grep", "peer_seconds": 0.5}
    timings = tuple(
        Timing(interface=interface, usual_seconds=0.2, tenfold_seconds=seconds, **fields)
        for interface, seconds in (("command", 1), ("MCP", 3), ("page", None))
    )
    rows = [
        build_row("bench", timings=timings, passed=False),
        build_row("bench", timings=timings[:1], arguments=("--only", "command"), passed=True),
    ]
    assert split_cells(render_bench_table(rows).split("\n\n")[1])[1:] == [
        ["search", "command", "0.2", "1", "5", "grep 0.5", "2"],
        ["", "MCP", "0.2", "3", "**15**", "", "6"],
        ["", "page", "", "", "**wrong answer**", "", ""],
    ]
    assert [line[4] for line in split_cells(render_missed_table(rows))] == ["15 times", "1 wrong answer"]


def test_unseen_runs_are_pooled_and_the_others_left_out():
    rows = [
        build_row("incidents", Counts(right=5, wrong=1)),
        build_row("incidents", Counts(right=3, partly=1)),
        build_row("incidents", Counts(right=9), unseen=False),
        build_row("incidents", Counts(unjudged=9)),
    ]
    (line,) = split_cells(render_unseen_table(rows))
    assert line[2:] == ["unreleased", "10", "8 (49–94 %)", "1", "1", "0"]


def test_only_the_newest_version_of_a_suite_counts():
    rows = [
        build_row("incidents", Counts(right=1), release="10d21f2b"),
        build_row("lab-merges", Counts(right=7), commit="10d21f2b"),
        build_row("lab-merges", Counts(right=2), release="0.4.0"),
    ]
    assert [line[2:4] for line in split_cells(render_unseen_table(rows))] == [["0.1.0", "1"], ["0.4.0", "2"]]


def test_each_development_set_counts_with_its_newest_run():
    rows = [
        build_row("incidents", Counts(right=right), cases=cases, unseen=False)
        for cases, right in (("first", 50), ("second", 3), ("first", 4))
    ]
    (line,) = split_cells(render_development_table(rows))
    assert line[3] == "7"


def test_a_bench_names_each_miss_and_a_failed_run_is_no_pass():
    miss = Measurement(name="ask_cpu", value=4.74, unit="s", target="<= 2", holds=False)
    hit = miss.model_copy(update={"holds": True})
    rows = [
        build_row("bench-redaction", figures=(miss, hit, miss), passed=True),
        build_row("prove-index", figures=(hit, hit), passed=False),
    ]
    assert [line[2:] for line in split_cells(render_missed_table(rows))] == [
        ["2 of 3", "ask cpu", "4.74 s", "<= 2"],
        ["", "ask cpu", "4.74 s", "<= 2"],
        ["the run failed", "", "", ""],
    ]
    assert split_cells(render_passed_table(rows)) == []


def test_passed_runs_are_grouped_with_the_newest_version_first():
    size = Measurement(name="size", value=1, unit="MB", target="none", holds=True)
    rows = [
        build_row("prove-index", release="0.8.0", passed=False),
        build_row("prove-index", release="0.9.0", passed=True),
        build_row("bench-redaction", release="0.9.0", figures=(size,), passed=True),
        build_row("prove-alerts", release="0.10.0", passed=True),
    ]
    assert split_cells(render_passed_table(rows)) == [
        ["0.10.0", "`prove-alerts`"],
        ["0.9.0", "`bench-redaction` (no target), `prove-index`"],
    ]
    assert split_cells(render_missed_table(rows)) == []


def test_committed_rows_have_their_intervals_and_no_location() -> None:
    for each in read_rows(RESULTS):
        assert each.interval == (each.counts.interval if each.counts else None), each
        assert not re.search(r'["= ](/\w+/|\w+://)', each.line()), each


def test_a_reported_figure_loses_the_locations_in_its_note() -> None:
    with collecting() as run:
        report([Figure("plan", 1, "s", "none", "read from s3://states/a, copied to /srv/b in 1/2 s", True)])
    assert run.figures[0].peer == "read from <location>, copied to <location> in 1/2 s"


def test_the_docs_name_only_entries_that_exist(repo_root: Path) -> None:
    pages = [*repo_root.glob("*.md"), *repo_root.glob("docs/**/*.md"), *repo_root.glob("evals/**/*.md")]
    named = {
        name for page in pages for name in re.findall(r"-m evals run ([a-z-]+)", page.read_text("utf-8"))
    }
    assert named and named <= set(ENTRIES)


def test_the_evals_stay_under_ten_megabytes(repo_root: Path) -> None:
    files = (path for path in (repo_root / "evals").rglob("*") if "__pycache__" not in path.parts)
    assert sum(path.stat().st_size for path in files if path.is_file()) < 10_000_000

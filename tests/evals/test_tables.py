"""The tables of figures are what the committed rows say."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from evals.bench.report import Figure, report
from evals.entries import ENTRIES
from evals.places import RESULTS
from evals.result import collecting
from evals.rows import Counts, Row, read_rows
from evals.tables import BLOCK, PAGES, unseen_table, with_tables


def row(suite: str, commit: str, counts: Counts, *, release: str = "", unseen: bool = True) -> Row:
    return Row(
        suite=suite,
        commit=commit,
        release=release,
        date="2026-01-01",
        machine="m",
        counts=counts,
        unseen=unseen,
    )


def cells(rows: list[Row]) -> list[list[str]]:
    return [line.strip("| ").split(" | ") for line in unseen_table(rows).splitlines()[2:]]


@pytest.mark.parametrize("page", PAGES)
def test_a_page_holds_the_tables_of_the_rows(page: str, repo_root: Path) -> None:
    text = (repo_root / page).read_text(encoding="utf-8")
    assert BLOCK.search(text)
    assert text == with_tables(text, read_rows(RESULTS)), "run `make docs`"


def test_unseen_runs_are_pooled_and_the_others_left_out() -> None:
    (line,) = cells(
        [
            row("team", "a", Counts(right=5, wrong=1)),
            row("team", "b", Counts(right=3, partly=1)),
            row("team", "c", Counts(right=9), unseen=False),
            row("team", "d", Counts(unjudged=9)),
        ]
    )
    assert line[2:8] == ["2 runs, unreleased", "10", "8 (49–94 %)", "1", "1", "0"]


def test_real_cases_come_first_and_releases_are_not_mixed() -> None:
    one = Counts(right=1)
    lines = cells(
        [
            row("team", "a", one, release="10d21f2b"),
            row("cloudopsbench", "10d21f2b", one),
            row("cloudopsbench", "b", one),
        ]
    )
    assert [line[2] for line in lines] == ["b, unreleased", "release 10d21f2b", "a, before release 10d21f2b"]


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

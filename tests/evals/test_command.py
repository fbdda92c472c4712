"""`python -m evals`: every entry can be started, and a run writes one row."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from evals.cli import main
from evals.commits import commit_of_checkout, commit_of_program, find_release
from evals.entries import ENTRIES, Entry
from evals.launch import measure, without_location
from evals.product import Product
from evals.rows import Counts, read_rows
from interlock.core.errors import InterlockError


def evals(cache: Path, *arguments: str) -> Result:
    return CliRunner().invoke(main, list(arguments), env={"INTERLOCK_CACHE_DIR": str(cache)})


def test_the_list_names_every_entry(tmp_path: Path) -> None:
    listed = [
        line.split()[0] for line in evals(tmp_path, "list").output.splitlines() if line.startswith("  ")
    ]
    assert listed == list(ENTRIES)


def test_an_unknown_name_is_refused_with_the_nearest(tmp_path: Path) -> None:
    refused = evals(tmp_path, "run", "incident")
    assert refused.exit_code == 2 and "did you mean incidents?" in refused.output


@pytest.mark.matrix
@pytest.mark.system
def test_every_entry_has_its_target(repo_root: Path) -> None:
    subprocess.run([sys.executable, "-m", "tests.support.eval_targets"], cwd=repo_root, check=True)


def test_a_suite_writes_its_counts_and_who_judged_them(tmp_path: Path, repo_root: Path) -> None:
    assert evals(tmp_path, "run", "claims", "--unseen").exit_code == 0
    (row,) = read_rows(tmp_path / "evals" / "results")
    assert row.counts and row.counts.total == 254 and row.interval == row.counts.interval
    assert (row.suite, row.model, row.unseen, row.judged_by) == ("claims", "built-in", True, "a program")
    assert row.commit == commit_of_checkout(repo_root)
    assert row.release == find_release(row.commit)


def test_the_row_of_a_bench_has_its_figures(tmp_path: Path) -> None:
    script = tmp_path / "bench.py"
    script.write_text("from evals.bench.report import *; report([Figure('cost', 3, 's', '<= 2', '', False)])")
    _, row = measure(Entry("bench", "cost", "A bench", str(script)), ["--calls", "2"], unseen=False)
    assert [figure.value for figure in row.figures] == [3]
    assert row.passed is False and row.counts is None and row.arguments == ("--calls", "2")


def test_a_proof_that_misses_a_target_ends_with_1(tmp_path):
    script = tmp_path / "proof.py"
    script.write_text("from evals.bench.report import *; report([Figure('lost', 1, 'rows', '0', '', False)])")
    code, row = measure(Entry("proof", "loss", "A proof", str(script)), [], unseen=False)
    assert (code, row.passed) == (1, False)


def test_help_and_bad_usage_write_no_row(tmp_path: Path) -> None:
    assert "--only" in evals(tmp_path, "run", "bench", "--help").output
    assert evals(tmp_path, "run", "prove-reviews").exit_code == 2
    assert not read_rows(tmp_path / "evals" / "results")


@pytest.mark.parametrize(
    ("counts", "interval"),
    [
        (Counts(right=8, partly=1, wrong=1), (0.49, 0.943)),
        (Counts(wrong=10), (0.0, 0.278)),
        (Counts(right=1, unjudged=1), None),
        (Counts(), None),
    ],
)
def test_the_interval_is_wilsons(counts: Counts, interval: tuple[float, float] | None) -> None:
    assert counts.interval == interval


@pytest.mark.parametrize(
    ("argument", "written"),
    [
        ("/home/ana/data", "data"),
        ("--data=/home/ana/data", "--data=data"),
        ("postgresql://ana:secret@db/x?a=b", "URL"),
        ("ollama:library/qwen3", "ollama:library/qwen3"),
    ],
)
def test_a_row_holds_no_location(argument: str, written: str) -> None:
    assert without_location(argument) == written


def test_the_commit_of_a_program_is_the_one_that_pip_recorded(tmp_path: Path) -> None:
    program = tmp_path / "bin" / "interlock"
    assert commit_of_program(program) == "unknown"
    record = tmp_path / "lib" / "python3.11" / "site-packages" / "interlock-0.1.0.dist-info"
    record.mkdir(parents=True)
    (record / "direct_url.json").write_text(json.dumps({"url": "x", "vcs_info": {"commit_id": "ab" * 20}}))
    assert commit_of_program(program) == "abababab"


@pytest.mark.matrix
@pytest.mark.system
def test_a_program_answers_as_the_checkout_does(repo_root: Path) -> None:
    demo, questions = repo_root / "replay" / "incidents" / "demo", ("is ledger-api ok?", "which version?")
    here = Product().ask(*questions, replay=demo)
    there = Product(Path(sys.executable).with_name("interlock")).ask(*questions, replay=demo)
    assert [answer["brief"] for answer in there] == [answer["brief"] for answer in here]


@pytest.mark.system
def test_the_fixed_report_is_not_counted_for_a_language_model_that_fails(repo_root: Path) -> None:
    product = Product(model="openai:none", base_url="http://127.0.0.1:1/v1")
    with pytest.raises(InterlockError, match="fixed report answered in place of openai:none"):
        product.ask("how many pods are there?", replay=repo_root / "replay" / "incidents" / "demo")

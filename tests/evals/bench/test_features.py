"""The bench fails a row whose answer is wrong, or whose cost grows faster than its input."""

import subprocess
import sys

import pytest

from evals.bench.features.cases import INPUTS
from evals.bench.features.command import select_rows, time_input
from evals.bench.features.site import Site
from evals.bench.features.steps import Sample, Step
from evals.bench.features.table import Case, Input


def count_rows(name, power=1, most_rows=1000, **options):
    def take_sample(site):
        size = site.facts["size"]
        return Sample(size**power, f"{min(size, most_rows)} rows")

    return Step(name, take_sample, **options)


def time_steps(*steps):
    case = Case("count", steps, "^$size rows", peer=count_rows("wc"))
    return list(time_input(Input(lambda folder, stack, _: Site(folder, stack), 3, "rows", [case])))


def test_only_a_right_answer_that_grows_with_its_input_holds():
    timings = time_steps(count_rows("linear"), count_rows("square", power=2), count_rows("cut", most_rows=20))
    assert [(timing.growth, timing.holds) for timing in timings] == [(10, True), (100, False), (None, False)]
    assert {timing.peer_seconds for timing in timings} == {30}


def test_the_first_call_of_a_server_is_not_counted():
    call_seconds = iter([50, 1, 70, 2])
    step = Step("MCP", lambda site: Sample(next(call_seconds), f"{site.facts['size']} rows"), is_warm=True)
    (timing,) = time_steps(step)
    assert (timing.usual_seconds, timing.tenfold_seconds) == (1, 2)


def test_a_word_selects_rows_by_feature_interface_or_input():
    def list_rows(word):
        return [
            (bench_input.unit, case.feature, step.name)
            for bench_input in select_rows(INPUTS, word)
            for case in bench_input.cases
            for step in case.steps
        ]

    assert list_rows("review a plan") == [("resources", "review a plan", "command")]
    assert list_rows("slack") == [("pods", "ask, to the first model request", "Slack")]
    assert {unit for unit, _, _ in list_rows("postgresql")} == {"incidents in PostgreSQL"}


@pytest.mark.system
def test_a_row_runs_the_product_beside_its_peer(repo_root):
    program = "from evals.bench.features.command import main; main()"
    command = [sys.executable, "-c", program, "--only", "SQL over a CSV", "--scale", "0.002"]
    output = subprocess.run(command, cwd=repo_root, capture_output=True, text=True, check=False).stdout
    assert "| SQL over a CSV | command | " in output and "wrong answer" not in output

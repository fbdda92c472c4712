"""The command lines in the manuals of the releases parse, and end as they did there."""

from __future__ import annotations

import pytest

from tests.compat.recipes import find_parse_error, open_recipe_runner
from tests.compat.release import listed

RECIPES = {
    release: listed(release, "recipes") for release in ("9d8add9e", "e134f64b", "493dcdc05", "83c85b85e")
}
RECORDED_RUNS = {
    (line, clone_kind, exit_code)
    for recipes in RECIPES.values()
    for line, exit_codes in recipes.items()
    for clone_kind, exit_code in exit_codes.items()
}
GUARDED_RUNS = {
    (f"review plan.json --fail-on {gate}", "shallow", 0): (5, "fetch-depth: 0")
    for gate in ("stop", "review", "data-lost --fail-on public")
}
"""To end as they did, these would have to trust the change. Each has today's code, and the fix that it names."""
MENDED_RUNS = {(line, "uncommitted-settings", 2) for line in ("review --work-tree", "review main..")}
"""e134f64b refused these. They end as in 9d8add9e again."""
RUNS = sorted(RECORDED_RUNS - GUARDED_RUNS.keys() - MENDED_RUNS)


def list_runs(*commands):
    return [run for run in RUNS if run[0].startswith(commands)]


@pytest.fixture(scope="module")
def run_line(tmp_path_factory):
    with open_recipe_runner(tmp_path_factory.mktemp("recipes")) as runner:
        yield runner


def test_every_documented_line_parses():
    errors = {line: find_parse_error(line) for recipes in RECIPES.values() for line in recipes}
    assert {line: error for line, error in errors.items() if error} == {}
    assert all(map(find_parse_error, ("reviews", "review --loud", "review a b", "logs --limit many")))


@pytest.mark.system
@pytest.mark.matrix
@pytest.mark.parametrize(("line", "clone_kind", "exit_code"), list_runs("review"))
def test_a_review_ends_as_it_did(run_line, line, clone_kind, exit_code):
    assert run_line(line, clone_kind) == exit_code


@pytest.mark.system
@pytest.mark.matrix
@pytest.mark.parametrize(("line", "clone_kind", "exit_code"), list_runs("logs", "values"))
def test_logs_and_values_end_as_they_did(run_line, line, clone_kind, exit_code):
    assert run_line(line, clone_kind) == exit_code


@pytest.mark.system
@pytest.mark.matrix
@pytest.mark.parametrize(
    ("line", "clone_kind", "exit_code"), sorted({*RUNS} - {*list_runs("review", "logs", "values")})
)
def test_any_other_command_ends_as_it_did(run_line, line, clone_kind, exit_code):
    assert run_line(line, clone_kind) == exit_code


@pytest.mark.system
@pytest.mark.parametrize("run", GUARDED_RUNS, ids=str)
def test_a_recipe_that_trusted_the_change_fails_and_names_the_fix(run_line, run, capfd):
    line, clone_kind, _ = run
    exit_code, fix = GUARDED_RUNS[run]
    assert run in RECORDED_RUNS
    assert run_line(line, clone_kind) == exit_code
    assert fix in "".join(capfd.readouterr())

"""The command lines in the manual of the latest release parse, and end as they did there."""

from __future__ import annotations

import pytest

from tests.compat.recipes import find_parse_error, open_recipe_runner
from tests.compat.release import load_promises

RECIPES = load_promises("recipes")
RUNS = sorted(
    (line, clone_kind, exit_code)
    for line, exit_codes in RECIPES.items()
    for clone_kind, exit_code in exit_codes.items()
)


def list_runs(*commands):
    return [run for run in RUNS if run[0].startswith(commands)]


@pytest.fixture(scope="module")
def run_line(tmp_path_factory):
    with open_recipe_runner(tmp_path_factory.mktemp("recipes")) as runner:
        yield runner


def test_every_documented_line_parses():
    errors = {line: find_parse_error(line) for line in RECIPES}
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

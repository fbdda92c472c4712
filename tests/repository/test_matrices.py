"""The sample of a matrix covers each row and column, and the whole matrix can still run."""

import os
import subprocess
import sys
from collections import defaultdict

import pytest

from tests.support.matrices import read_long_tests

pytestmark = pytest.mark.system

MATRICES = """
import pytest
from hypothesis import given, strategies

@pytest.fixture(params="xyz")
def column(request):
    return request.param

@pytest.mark.matrix
@pytest.mark.parametrize("left, right", ["aa", "ab", "ba", "bb"])
def test_crossed(left, right, column):
    print("\\nran crossed", left + right, column)

@pytest.mark.matrix(always={"column": "z"})
@pytest.mark.parametrize("row", "abc")
def test_pinned(row, column):
    print("\\nran pinned", row, column)

@pytest.mark.matrix("column")
def test_first(column):
    print("\\nran shared first", column)

@pytest.mark.matrix("column")
def test_second(column):
    print("\\nran shared second", column)

@pytest.mark.matrix(keep=2)
@pytest.mark.parametrize("seed", range(6))
def test_seeded(seed):
    print("\\nran seeded", seed)

@pytest.mark.matrix(keep=5)
@given(strategies.integers())
def test_property(number):
    print("\\nran property", number)

def test_unmarked(column):
    print("\\nran unmarked", column)
"""


@pytest.fixture
def run_matrices(tmp_path, repo_root):
    def list_cases(*options, source=MATRICES):
        (tmp_path / "test_cases.py").write_text(source)
        environment = os.environ | {"PYTHONPATH": str(repo_root), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        environment.pop("PYTEST_ADDOPTS", None)
        plugins = ["-p", "tests.support.properties", "-p", "tests.support.matrices"]
        command = [sys.executable, "-m", "pytest", "-qs", *plugins, *options]
        output = subprocess.check_output(command, cwd=tmp_path, env=environment, text=True)
        cases = defaultdict(list)
        for line in output.splitlines():
            if line.startswith("ran "):
                _, name, *values = line.split()
                cases[name].append(values)
        return cases

    return list_cases


def test_the_sample_is_fixed_and_covers_each_row_and_column(run_matrices):
    cases = run_matrices()
    assert sorted(row for row, _ in cases["crossed"]) == ["aa", "ab", "ba", "bb"]
    assert {column for _, column in cases["crossed"]} == set("xyz")
    assert sorted(column for _, column in cases["pinned"]) == list("xyzzz")
    assert {test for test, _ in cases["shared"]} == {"first", "second"}
    assert sorted(column for _, column in cases["shared"]) == list("xyz")
    assert cases["seeded"] == [["0"], ["3"]]
    assert len(cases["property"]) == 5
    assert len(cases["unmarked"]) == 3
    assert run_matrices() == cases


def test_the_whole_matrices_leave_out_nothing(run_matrices):
    counts = {name: len(cases) for name, cases in run_matrices("--whole-matrices").items()}
    assert counts == {"crossed": 12, "pinned": 9, "shared": 6, "seeded": 6, "property": 100, "unmarked": 3}


@pytest.mark.parametrize(("old", "new"), [("seed", "situation"), ("keep=2", "keep=0")])
def test_keep_drops_neither_a_situation_nor_a_whole_test(run_matrices, capfd, old, new):
    with pytest.raises(subprocess.CalledProcessError):
        run_matrices(source=MATRICES.replace(old, new))
    assert "samples only seeds" in capfd.readouterr().err


def test_the_long_tests_exist_and_none_is_of_the_gate_or_the_core(repo_root):
    for test_id in read_long_tests():
        path, name = test_id.split("::")
        assert f"def {name}(" in (repo_root / path).read_text(), test_id
        assert not path.startswith(("tests/approvals/", "tests/core/", "tests/system/two_worlds/"))

"""Property tests are repeatable by default, and search at random on request."""

import os
import subprocess
import sys

import pytest

PROPERTY = """
from hypothesis import given, settings, strategies
import {module}

@settings(max_examples=100)
@given(strategies.text())
def test_print_example(text):
    print("\\nexample", ascii(text))
"""


@pytest.fixture
def draw_examples(tmp_path, repo_root):
    def run_property(module, *options):
        (tmp_path / "test_property.py").write_text(PROPERTY.format(module=module))
        environment = {name: value for name, value in os.environ.items() if name != "CI"}
        environment |= {"PYTHONPATH": str(repo_root), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        command = [sys.executable, "-B", "-m", "pytest", "-qs", "-p", "tests.support.properties", *options]
        output = subprocess.check_output(command, cwd=tmp_path, env=environment, text=True)
        return [line for line in output.splitlines() if line.startswith("example")]

    return run_property


@pytest.mark.system
def test_two_runs_draw_the_same_examples_whatever_they_imported(draw_examples):
    examples = draw_examples("json")
    assert len(examples) == 100
    assert draw_examples("interlock.core.errors") == examples


@pytest.mark.system
@pytest.mark.matrix
def test_a_random_search_draws_more_examples_and_new_ones(draw_examples):
    examples = draw_examples("json", "--random-search=2")
    assert len(examples) == 200
    assert draw_examples("json", "--random-search=2") != examples

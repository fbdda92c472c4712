"""The two lanes hold every test once, and the quick lane stays quick and wide by itself."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.durations import (
    DURATIONS_FILE,
    QUICK_LANE_SECONDS,
    FileCost,
    merge_durations,
    read_durations,
    select_quick_files,
    write_durations,
)
from tests.support.lanes import ESSENTIAL_FILES

TWO_TESTS = """
import pytest

print("\\ncollected", __name__.rpartition(".")[2])

def test_plain():
    print("\\nran plain", __name__.rpartition(".")[2])

@pytest.mark.system
def test_served():
    print("\\nran served", __name__.rpartition(".")[2])
"""


def test_the_cheapest_tests_fill_the_lane():
    costs = {
        "a/test_rules.py": FileCost(QUICK_LANE_SECONDS - 10, test_count=10_000),
        "a/test_small.py": FileCost(6, test_count=20),
        "a/test_story.py": FileCost(6, test_count=2),
        "a/test_server.py": FileCost(0, test_count=0),
    }
    assert select_quick_files(costs, essential_files=()) == {"a/test_rules.py", "a/test_small.py"}


def test_each_folder_and_each_essential_file_is_in_the_lane_whatever_it_costs():
    costs = {name: FileCost(QUICK_LANE_SECONDS, test_count=1) for name in ("a/test_1.py", "a/test_law.py")}
    costs["b/test_1.py"] = FileCost(QUICK_LANE_SECONDS, test_count=1)
    costs["b/test_2.py"] = FileCost(QUICK_LANE_SECONDS, test_count=2)
    assert select_quick_files(costs, ["a/test_law.py"]) == {"a/test_1.py", "a/test_law.py", "b/test_2.py"}


@pytest.mark.parametrize(
    ("recorded_seconds", "measured_seconds", "merged_seconds"),
    [(0.1, 6, 0.1), (20, 50, 20), (50, 20, 50), (1, 20, 20), (60, 2, 2)],
)
def test_only_a_clear_difference_changes_a_row(recorded_seconds, measured_seconds, merged_seconds):
    costs = merge_durations({"a": FileCost(recorded_seconds, 5)}, {"a": FileCost(measured_seconds, 5)})
    assert costs["a"].seconds == merged_seconds


def test_the_quick_lane_of_this_checkout_has_the_laws_and_fits_its_time(repo_root):
    costs = read_durations(repo_root / DURATIONS_FILE)
    for subject, name in ESSENTIAL_FILES.items():
        assert (repo_root / name).is_file() and costs[name].test_count, subject
    quick_files = select_quick_files(costs, ESSENTIAL_FILES.values())
    assert round(sum(costs[name].seconds for name in quick_files)) <= QUICK_LANE_SECONDS


@pytest.mark.system
def test_the_lanes_run_each_test_once_and_record_new_files(tmp_path, repo_root):
    (tmp_path / DURATIONS_FILE).parent.mkdir(parents=True)
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers = system\n")
    for name in ("test_cheap", "test_slow", "test_new"):
        (tmp_path / f"{name}.py").write_text(TWO_TESTS)
    recorded_costs = {
        "test_cheap.py": FileCost(0.1, test_count=1),
        "test_slow.py": FileCost(QUICK_LANE_SECONDS, test_count=1),
        "test_deleted.py": FileCost(0.1, test_count=1),
    }
    write_durations(tmp_path / DURATIONS_FILE, recorded_costs)

    quick_lines = run_lane("quick", tmp_path, repo_root, "--record-durations")
    assert quick_lines == [
        "collected test_cheap",
        "collected test_new",
        "ran plain test_cheap",
        "ran plain test_new",
    ]
    assert read_durations(tmp_path / DURATIONS_FILE).keys() == {
        "test_cheap.py",
        "test_slow.py",
        "test_new.py",
    }
    assert [line for line in run_lane("system", tmp_path, repo_root) if line.startswith("ran")] == [
        "ran plain test_slow",
        "ran served test_cheap",
        "ran served test_new",
        "ran served test_slow",
    ]


def run_lane(lane_name: str, folder: Path, repo_root: Path, *options: str) -> list[str]:
    plugins = ["-p", "xdist", "-p", "tests.support.lanes"]
    run = subprocess.run(
        [sys.executable, "-m", "pytest", "-s", *plugins, "--lane", lane_name, *options],
        cwd=folder,
        env={"PATH": os.defpath, "PYTHONPATH": str(repo_root), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
        check=True,
    )
    return sorted(line for line in run.stdout.splitlines() if line.startswith(("collected test_", "ran ")))

"""Sorts the tests into two lanes, which together hold every test once.

`--lane quick` collects only the files that `durations.py` chooses, and those that have no recorded duration yet. It
leaves out their `system` tests: those that say so, use a fixture that starts a server or a browser, or need the
sandbox. `--lane system` runs all other tests. It collects every file, so an outdated record can lose no test.

With `CI=true` a missing component is a failure; elsewhere the test is skipped with the reason.
"""

from __future__ import annotations

import os
import time
from collections import Counter
from collections.abc import Generator
from pathlib import Path
from typing import NoReturn

import pytest

from interlock.core.process import sandbox_problem
from tests.support.durations import (
    DURATIONS_FILE,
    FileCost,
    merge_durations,
    read_durations,
    select_quick_files,
    write_durations,
)

SERVER_FIXTURES = frozenset(
    {"chroma_server", "chromium", "kube_programs", "official_suite", "postgres", "prometheus"}
)
SANDBOX_FIXTURES = frozenset({"confinement", "engine", "landlock"})
SYSTEM_MARKERS = ("cluster", "sandbox")
ESSENTIAL_FILES = {
    "one gate": "tests/approvals/test_attacks_forgery.py",
    "the model has no shell": "tests/tools/iac/terraform/test_verbs.py",
    "outside text is data": "tests/core/redaction/test_redactor.py",
    "no statement without evidence": "tests/tools/test_no_silent_zero.py",
    "who asks decides what is seen": "tests/system/principals/test_nobody_receives_what_another_may_see.py",
    "everything is audited": "tests/core/audit/test_the_chain.py",
    "fail closed, degrade kindly": "tests/core/audit/test_the_store_may_fail.py",
    "a whole question": "tests/agent/test_scripted.py",
    "a whole change": "tests/approvals/test_change_lifecycle.py",
}
"""The laws and the two ways through the product. The quick lane has them whatever they cost."""


def missing(reason: str) -> NoReturn:
    """Skip the test because a component is missing, or fail it in CI, which installs every component."""
    if os.environ.get("CI") == "true":
        pytest.fail(reason, pytrace=False)
    pytest.skip(reason)


def needs_a_server(item: pytest.Item) -> bool:
    """Whether the test uses a real server, a browser or the sandbox."""
    parameters = item.callspec.params if hasattr(item, "callspec") else {}
    return (
        not SERVER_FIXTURES.isdisjoint(getattr(item, "fixturenames", ()))
        or parameters.get("store_kind") == "postgresql"
        or any(item.get_closest_marker(name) for name in SYSTEM_MARKERS)
    )


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--lane", choices=("quick", "system"), help="run only this lane")
    parser.addoption(
        "--record-durations", action="store_true", help=f"update {DURATIONS_FILE} if all tests pass"
    )


def pytest_configure(config: pytest.Config) -> None:
    if lane_name := config.getoption("lane"):
        config.pluginmanager.register(LaneFilter(config.rootpath, is_quick=lane_name == "quick"))
    if config.getoption("record_durations"):
        config.pluginmanager.register(DurationRecorder(config.rootpath))


def pytest_itemcollected(item: pytest.Item) -> None:
    if not SANDBOX_FIXTURES.isdisjoint(getattr(item, "fixturenames", ())):
        item.add_marker(pytest.mark.sandbox)
    if needs_a_server(item):
        item.add_marker(pytest.mark.system)
    if not item.get_closest_marker("xdist_group"):
        # One worker runs a lane's tests of a file, so that the file's fixtures are built once.
        item.add_marker(pytest.mark.xdist_group(_get_file_name(item.nodeid)))


def pytest_runtest_setup(item: pytest.Item) -> None:
    if item.get_closest_marker("sandbox") and (problem := sandbox_problem()):
        missing(f"no sandbox: {problem}")


class LaneFilter:
    """A plugin that keeps the tests of one lane."""

    def __init__(self, root: Path, *, is_quick: bool) -> None:
        costs = read_durations(root / DURATIONS_FILE)
        slow_names = costs.keys() - select_quick_files(costs, ESSENTIAL_FILES.values())
        self._slow_files = {root / name for name in slow_names}
        self._is_quick = is_quick

    def pytest_ignore_collect(self, collection_path: Path) -> bool | None:
        if self._is_quick and collection_path in self._slow_files:
            return True
        return None  # False would overrule pytest's own reasons to ignore a path.

    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]) -> None:
        config.hook.pytest_deselected(items=[test for test in items if not self._is_in_lane(test)])
        items[:] = filter(self._is_in_lane, items)

    def _is_in_lane(self, test: pytest.Item) -> bool:
        is_quick_test = test.path not in self._slow_files and not test.get_closest_marker("system")
        return is_quick_test == self._is_quick


class DurationRecorder:
    """A plugin that measures in each worker, and updates the record in the main process."""

    def __init__(self, root: Path) -> None:
        self._root = root
        self._start_cpu_seconds = 0.0
        self._seconds_by_file = Counter()
        self._test_count_by_file = Counter()
        self._seen_files = set()

    def pytest_runtest_logstart(self) -> None:
        self._start_cpu_seconds = _read_cpu_seconds()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        # A report's keywords would not do: they include the names of folders, and one of those is `system`.
        report.is_system_test = bool(item.get_closest_marker("system"))
        report.cpu_seconds = _read_cpu_seconds() - self._start_cpu_seconds
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        file_name = _get_file_name(report.nodeid)
        self._seen_files.add(file_name)
        if report.when == "teardown" and not report.is_system_test:
            self._seconds_by_file[file_name] += report.cpu_seconds
            self._test_count_by_file[file_name] += 1

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter, exitstatus: int) -> None:
        if exitstatus != pytest.ExitCode.OK or hasattr(terminalreporter.config, "workerinput"):
            return
        path = self._root / DURATIONS_FILE
        recorded_costs = read_durations(path)
        # A file whose quick tests ran in the other lane shows none here, and keeps its row.
        file_names = self._test_count_by_file.keys() | (self._seen_files - recorded_costs.keys())
        measured_costs = {
            name: FileCost(self._seconds_by_file[name], self._test_count_by_file[name]) for name in file_names
        }
        merged_costs = merge_durations(recorded_costs, measured_costs)
        costs = {name: cost for name, cost in merged_costs.items() if (self._root / name).exists()}
        if costs != recorded_costs:
            write_durations(path, costs)
            terminalreporter.line(f"updated {DURATIONS_FILE}: commit it with your tests")


def _get_file_name(test_id: str) -> str:
    return test_id.partition("::")[0]


def _read_cpu_seconds() -> float:
    """Return the CPU time of this process and of the children that have ended."""
    times = os.times()
    return time.process_time() + times.children_user + times.children_system

"""Sorts the tests into two lanes, and shows which quick tests cost most.

A test is `system` when it says so, uses a fixture that starts a server or a browser, or needs the sandbox. `make test` runs
the others. With `CI=true` a missing component is a failure; elsewhere the test is skipped with the reason.
"""

from __future__ import annotations

import os
from collections.abc import Generator
from typing import NoReturn

import pytest

from interlock.core.process import sandbox_problem

SERVER_FIXTURES = frozenset(
    {"chroma_server", "chromium", "kube_programs", "official_suite", "postgres", "prometheus"}
)
SANDBOX_FIXTURES = frozenset({"confinement", "engine", "landlock"})
SYSTEM_MARKERS = ("cluster", "sandbox")
QUICK_CPU_SECONDS = 2.0
SHOWN = 20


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


def pytest_itemcollected(item: pytest.Item) -> None:
    if not SANDBOX_FIXTURES.isdisjoint(getattr(item, "fixturenames", ())):
        item.add_marker(pytest.mark.sandbox)
    if needs_a_server(item):
        item.add_marker(pytest.mark.system)
    if not item.get_closest_marker("xdist_group"):
        # One worker runs a lane's tests of a file, so that the file's fixtures are built once.
        item.add_marker(pytest.mark.xdist_group(item.nodeid.partition("::")[0]))


def pytest_runtest_setup(item: pytest.Item) -> None:
    if item.get_closest_marker("sandbox") and (problem := sandbox_problem()):
        missing(f"no sandbox: {problem}")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    start = _cpu_seconds()
    try:
        return (yield)
    finally:
        item.user_properties.append(("cpu_seconds", _cpu_seconds() - start))


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    costs = [
        (dict(report.user_properties).get("cpu_seconds", 0.0), report.nodeid)
        for report in terminalreporter.stats.get("passed", ())
        if "system" not in report.keywords
    ]
    slow = sorted((cost for cost in costs if cost[0] > QUICK_CPU_SECONDS), reverse=True)[:SHOWN]
    if slow:
        terminalreporter.section(
            f"quick tests above {QUICK_CPU_SECONDS:g} CPU seconds: make them cheaper, or mark them system"
        )
        for seconds, name in slow:
            terminalreporter.line(f"{seconds:6.1f} s  {name}")


def _cpu_seconds() -> float:
    """Of this process and of the children that have ended."""
    return sum(os.times()[:4])

"""Remembers which tests noticed earlier mutants, because the same tests tend to notice the next ones."""

from __future__ import annotations

import mmap
from collections.abc import Sequence
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import pytest


class RecentFailures:
    """A pytest plugin whose memory is shared with forked runs. It only reorders tests, and never drops one."""

    def __init__(self, tests: Sequence[str]) -> None:
        self._position_by_test = {test: position for position, test in enumerate(tests)}
        self._failure_numbers = memoryview(mmap.mmap(-1, 8 * len(tests))).cast("Q")

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.failed and report.nodeid in self._position_by_test:
            self._failure_numbers[self._position_by_test[report.nodeid]] = max(self._failure_numbers) + 1

    def sort_tests(self, tests: Sequence[str]) -> list[str]:
        """Put the latest failures first. The other tests keep their order."""
        return sorted(tests, key=lambda test: -self._failure_numbers[self._position_by_test[test]])

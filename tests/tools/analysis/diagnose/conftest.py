"""Diagnoses over replays."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.tools.analysis.diagnose.diagnosing import Diagnose, diagnosing
from tests.tools.sources.metrics.conftest import prometheus  # noqa: F401  the fixture


@pytest.fixture
def diagnose(tmp_path: Path) -> Iterator[Diagnose]:
    """Diagnoses a replay folder: by its alert, or by the arguments given."""
    with diagnosing(tmp_path) as run:
        yield run

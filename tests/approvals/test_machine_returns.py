"""The machine with ends for a short while. `python -m evals run prove-approvals` is the long run."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

import pytest

from tests.support.gate.machine_returns import ReturnMachine
from tests.support.gate.machine_runs import run
from tests.support.gate.machine_stores import on_sqlite


@pytest.mark.system
def test_no_return_writes_anything_but_the_signed_reverse_or_overwrites_a_later_change_or_runs_twice(
    tmp_path: Path,
) -> None:
    tally: Counter[str] = Counter()
    run(on_sqlite(tmp_path / "runs"), tally, number=3, runs=4, length=60, machine=ReturnMachine)
    assert tally["returned writes"] > 2
    assert tally["outlasted writes"] and tally["restores"] and tally["written back"]

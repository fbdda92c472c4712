"""A few cases of each property of the gate. `python -m evals run prove-approvals` is the long run."""

import pytest

from tests.approvals.gate.machine_stores import on_sqlite
from tests.approvals.gate.properties.runs import PROPERTIES, check_property


@pytest.mark.parametrize("name", PROPERTIES)
@pytest.mark.parametrize(
    "seeds", [[8], pytest.param(range(1, 8), marks=pytest.mark.system)], ids=["one", "several"]
)
def test_runs_that_must_agree_do_agree(name, seeds, tmp_path):
    compared_count, violations = check_property(name, on_sqlite(tmp_path / "runs"), seeds)
    assert not violations
    assert compared_count > len(seeds) // 2

"""A few cases of each property of the gate. `python -m evals run prove-approvals` is the long run."""

import pytest

from tests.support.gate.machine_stores import on_sqlite
from tests.support.gate.properties.runs import PROPERTIES, check_property

_QUICK_SEEDS = {"split_changes": [8], "equal_effects": [8], "applied_manifests": [0]}
_SYSTEM_CASES = [
    pytest.param(
        name,
        [seed for seed in range(1, 9) if seed not in _QUICK_SEEDS.get(name, ())],
        marks=pytest.mark.system,
    )
    for name in PROPERTIES
]


@pytest.mark.parametrize(("name", "seeds"), [*_QUICK_SEEDS.items(), *_SYSTEM_CASES])
def test_runs_that_must_agree_do_agree(name, seeds, tmp_path):
    compared_count, violations = check_property(name, on_sqlite(tmp_path / "runs"), seeds)
    assert not violations
    assert compared_count > len(seeds) // 2

"""Runs the gate's properties. A case compares runs with each other, and depends only on its seed."""

from __future__ import annotations

from tests.support.gate.properties.applied_manifests import check_applied_manifest
from tests.support.gate.properties.closed_namespaces import check_closed_namespace
from tests.support.gate.properties.equal_effects import check_equal_effects
from tests.support.gate.properties.parallel_runs import check_parallel_run
from tests.support.gate.properties.split_changes import check_split_change

PROPERTIES = {
    "parallel_runs": check_parallel_run,
    "split_changes": check_split_change,
    "equal_effects": check_equal_effects,
    "applied_manifests": check_applied_manifest,
    "closed_namespaces": check_closed_namespace,
}


def check_property(name, open_store, seeds):
    """Return the number of cases that compared runs, and the violations."""
    compared_count = 0
    violations = []
    for seed in seeds:
        result = PROPERTIES[name](open_store, seed)
        compared_count += result.is_compared
        if result.violation:
            violations.append(f"{name}, seed {seed}: {result.violation}")
    return compared_count, violations

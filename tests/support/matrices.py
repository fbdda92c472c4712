"""Keeps a fixed sample of each test that is marked `matrix`. `python -m evals run prove-matrices` runs all cases.

An axis is one `parametrize` or one fixture with `params`.

- `matrix` keeps each value of each axis, but not each combination.
- `matrix("engine")` lets the marked tests of a file share that axis: each engine stays in some test, and each test
  stays with some engine.
- `matrix(always={"release": NEWEST})` also keeps every case with that value.
- `matrix(keep=3)` keeps three values of the parameter `seed`, spread evenly, or three examples of a property. Every
  other axis stays whole. On any other test, `keep` is an error.
- A marked test that `long_tests.txt` names keeps the number of cases given there.

The sample depends only on the collected cases of the file.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from pathlib import Path

import pytest
from hypothesis import is_hypothesis_test

from tests.support.properties import change_property_settings


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--whole-matrices", action="store_true", help="run every case of the `matrix` tests")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "matrix(*shared_axes, always, keep): only a sample of the cases runs")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> None:
    """Sample before `-m` and `-k` select, so that both lanes agree on the sample."""
    if config.getoption("whole_matrices") or config.getoption("random_search"):
        return
    cases_by_test = defaultdict(list)
    for case in items:
        if case.get_closest_marker("matrix") and not case.get_closest_marker("prove"):
            cases_by_test[case.parent, case.originalname].append(case)

    omitted_cases = set()
    cases_by_file = defaultdict(list)
    case_counts = read_long_tests()
    for cases in cases_by_test.values():
        seed_count = cases[0].get_closest_marker("matrix").kwargs.get("keep")
        if seed_count and is_hypothesis_test(cases[0].function):
            change_property_settings(cases[0].function, max_examples=seed_count)
            continue
        omitted_cases.update(cases)
        test_id = f"{cases[0].parent.nodeid}::{cases[0].originalname}"
        if seed_count is not None:
            omitted_cases -= _select_seeded_cases(cases, seed_count)
        elif test_id in case_counts:
            omitted_cases.difference_update(_spread_evenly(cases, case_counts[test_id]))
        else:
            cases_by_file[cases[0].path] += cases
    for cases in cases_by_file.values():
        omitted_cases -= _select_covering_cases(cases)

    config.hook.pytest_deselected(items=[case for case in items if case in omitted_cases])
    items[:] = [case for case in items if case not in omitted_cases]


def read_long_tests() -> dict[str, int]:
    lines = Path(__file__).with_name("long_tests.txt").read_text().splitlines()
    entries = (line.split() for line in lines if not line.startswith("#"))
    return {test_id: int(count) for count, test_id in entries}


def _select_seeded_cases(cases: list[pytest.Function], seed_count: int) -> set[pytest.Function]:
    """`keep=0` may mark single seeds, but no whole test."""
    case = cases[0]
    marks_whole_test = case.get_closest_marker("matrix") in getattr(case.function, "pytestmark", ())
    if ("seed",) not in _list_axes(case) or (marks_whole_test and not seed_count):
        raise pytest.UsageError(
            f"{case.nodeid}: `keep` samples only seeds, and keeps at least one. Remove it."
        )
    seeds = list(dict.fromkeys(case.callspec.params["seed"] for case in cases))
    kept_seeds = _spread_evenly(seeds, seed_count)
    return {case for case in cases if case.callspec.params["seed"] in kept_seeds}


def _spread_evenly(values: list, count: int) -> list:
    return [values[step * len(values) // count] for step in range(count)]


def _select_covering_cases(cases: list[pytest.Function]) -> set[pytest.Function]:
    """Cover each coordinate with the case whose other coordinates are least used."""
    coordinates_by_case = {case: _list_coordinates(case) for case in cases}
    cases_by_coordinate = defaultdict(list)
    for case, coordinates in coordinates_by_case.items():
        for coordinate in coordinates:
            cases_by_coordinate[coordinate].append(case)
    sample = set(filter(_is_always_kept, cases))
    use_counts = Counter(coordinate for case in sample for coordinate in coordinates_by_case[case])

    def count_uses(case: pytest.Function) -> int:
        return sum(use_counts[coordinate] for coordinate in coordinates_by_case[case])

    for coordinate, candidates in sorted(cases_by_coordinate.items(), key=lambda entry: len(entry[1])):
        if not use_counts[coordinate]:
            selected_case = min(candidates, key=count_uses)
            sample.add(selected_case)
            use_counts.update(coordinates_by_case[selected_case])
    return sample


def _is_always_kept(case: pytest.Function) -> bool:
    values_by_name = case.get_closest_marker("matrix").kwargs.get("always", {})
    return any(case.callspec.params[name] == value for name, value in values_by_name.items())


def _list_coordinates(case: pytest.Function) -> list[tuple]:
    """Return the case's test and its value on each axis. Values count by identity, since many have no hash."""
    test = (case.parent, case.originalname)
    shared_names = set(case.get_closest_marker("matrix").args)
    coordinates = [test]
    for names in _list_axes(case):
        owner = test if shared_names.isdisjoint(names) else case.path
        value_ids = tuple(id(case.callspec.params[name]) for name in names)
        coordinates.append((owner, names, value_ids))
    return coordinates


def _list_axes(case: pytest.Function) -> list[tuple[str, ...]]:
    """Return the parameter names of each axis."""
    if not hasattr(case, "callspec"):
        return []
    axes_by_name = {name: (name,) for name in case.callspec.params}
    for marker in case.iter_markers("parametrize"):
        names = marker.args[0]
        if isinstance(names, str):
            names = names.replace(",", " ").split()
        axes_by_name.update(dict.fromkeys(names, tuple(names)))
    return list(dict.fromkeys(axes_by_name.values()))

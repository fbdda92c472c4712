"""Makes property tests draw the same examples in every run, unless `--random-search` is given.

Hypothesis has no public way to leave out source constants or to scale a test's own settings, so this module uses
private names. `tests/repository/test_seeded_properties.py` fails when they stop working.
"""

from __future__ import annotations

import pytest
from hypothesis import HealthCheck, is_hypothesis_test, settings
from hypothesis.internal.conjecture import providers
from hypothesis.internal.constants_ast import Constants

# No test is timed. The first draw of text in a fresh checkout builds a table of characters, which can take half a minute.
settings.register_profile(
    "seeded", derandomize=True, database=None, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.register_profile("random", settings.get_profile("seeded"), derandomize=False, print_blob=True)
settings.load_profile("seeded")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--random-search",
        type=int,
        metavar="FACTOR",
        help="run only the property tests, with new inputs and FACTOR times their examples",
    )


def pytest_configure(config: pytest.Config) -> None:
    if config.getoption("random_search"):
        settings.load_profile("random")
        return
    # Hypothesis also draws the literals of every imported module, so the examples would depend on which tests ran before.
    providers._get_local_constants = Constants
    providers._get_imported_constants = lambda _modules: Constants()


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> None:
    factor = config.getoption("random_search")
    if not factor:
        return
    items[:] = [test for test in items if is_hypothesis_test(test.function)]
    for function in {test.function for test in items}:
        own_settings = getattr(function, "_hypothesis_internal_use_settings", None)
        if own_settings is None:  # A state machine has its settings on its class.
            continue
        change_property_settings(function, max_examples=own_settings.max_examples * factor, derandomize=False)


def change_property_settings(function, **changes) -> None:
    own_settings = function._hypothesis_internal_use_settings
    function._hypothesis_internal_use_settings = settings(own_settings, **changes)

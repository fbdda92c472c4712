"""A dataclass behaves the same whether its methods are compiled at import or on first use."""

import subprocess
import sys

import pytest

DESCRIBE_DATACLASSES = """
import copy, dataclasses, inspect, itertools, random, sys, types
from interlock.surfaces.cli.startup.dataclass_methods import defer_dataclass_methods

if sys.argv[1] == "deferred":
    defer_dataclass_methods()
sys.modules["interlock.example"] = types.ModuleType("interlock.example")
generator = random.Random(1)
operations = [
    lambda cls: repr(cls("a")),
    lambda cls: cls(),
    lambda cls: (cls("a") == cls("a"), cls("a") != cls("b"), cls("a") == "a"),
    lambda cls: cls("a") < cls("b"),
    lambda cls: len({cls("a"), cls("a")}),
    lambda cls: setattr(cls("a"), "name", "b"),
    lambda cls: delattr(cls("a"), "name"),
    lambda cls: dataclasses.replace(copy.deepcopy(cls("a")), name="b"),
    lambda cls: inspect.signature(cls),
]
for frozen, slots, order in itertools.product([False, True], repeat=3):
    @dataclasses.dataclass(frozen=frozen, slots=slots, order=order)
    class Pod:
        "A pod."
        __module__ = "interlock.example"
        name: str
        token: str = dataclasses.field(default_factory=lambda: "hidden", repr=False)

    class StaticPod(Pod):
        def __init__(self, name, token="other"):
            super().__init__(name.upper(), token)

    print(inspect.isfunction(vars(Pod)["__init__"]), file=sys.stderr)
    calls = list(itertools.product(operations, [Pod, StaticPod])) * 2
    generator.shuffle(calls)
    for operation, cls in calls:
        try:
            print(operation(cls))
        except (TypeError, AttributeError) as error:
            print(repr(error))
"""


def describe_dataclasses(mode):
    command = [sys.executable, "-c", DESCRIBE_DATACLASSES, mode]
    return subprocess.run(command, capture_output=True, text=True, check=True)


@pytest.mark.system
def test_deferred_methods_give_the_same_results_and_errors_in_any_order_of_use():
    plain_run = describe_dataclasses("plain")
    deferred_run = describe_dataclasses("deferred")
    assert deferred_run.stdout == plain_run.stdout
    assert "FrozenInstanceError" in deferred_run.stdout
    is_compiled_at_import = "True" in deferred_run.stderr
    assert is_compiled_at_import == (sys.version_info >= (3, 13))

"""A generated package offers the same names whether it is deferred or not."""

import subprocess
import sys

import pytest

COMPARE_NAMES = """
import importlib, pathlib, sys
from interlock.surfaces.cli.startup.generated_packages import defer_generated_packages

defer_generated_packages()
for package_name in ("openai.types.chat", "openai.types.responses", "openai.types", "langsmith.types"):
    package = importlib.import_module(package_name)
    assert not hasattr(package, "NoSuchType")
    deferred_names = {name: getattr(package, name) for name in reversed(package.__all__)}
    real_names = {}
    exec(pathlib.Path(package.__file__).read_text(), {"__package__": package_name}, real_names)
    assert deferred_names == real_names, package_name
"""


@pytest.mark.system
def test_a_deferred_package_has_the_names_that_its_own_code_defines():
    subprocess.run([sys.executable, "-c", COMPARE_NAMES], check=True)

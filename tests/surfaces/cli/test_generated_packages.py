"""A generated package offers the same names whether it is deferred or not."""

import subprocess
import sys
from importlib.metadata import version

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


IMPORT_TYPES = """
import sys
from interlock.surfaces.cli.startup.generated_packages import defer_generated_packages

defer_generated_packages()
import openai.types
print("openai.types.batch" in sys.modules)
"""


@pytest.mark.system
@pytest.mark.parametrize(("installed_version", "is_whole"), [(version("openai"), False), ("99.0", True)])
def test_only_a_tested_version_is_deferred(tmp_path, installed_version, is_whole):
    files = {
        "openai/__init__.py": "",
        "openai/types/__init__.py": "from .batch import Batch",
        "openai/types/batch.py": "Batch = 1",
        "openai-1.dist-info/METADATA": f"Name: openai\nVersion: {installed_version}\n",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    output = subprocess.check_output([sys.executable, "-c", IMPORT_TYPES], cwd=tmp_path, text=True)
    assert output.strip() == str(is_whole)

"""The commands that ask a question import a name when it is first used."""

import subprocess
import sys
from pathlib import Path

import interlock

MODULES = {
    "costly.py": "class Unit: ...\nLIMIT = 3\ndef list(): return 'ours'\n",
    "other.py": "NAME = 'other'\n",
    "user.py": """
from __future__ import annotations
from dataclasses import dataclass
from interlock.sample import other
from interlock.sample.costly import LIMIT as MAXIMUM, Unit, list
from interlock.sample.missing import absent

@dataclass
class Holder:
    unit: Unit

def read_names(): return MAXIMUM, list(), other.NAME, len('ab')
def read_absent(): return absent
def read_undefined(): return undefined
""",
    "subclass.py": "from interlock.sample.costly import Unit\nclass Child(Unit): ...\n",
    "__init__.py": "",
}
PROGRAM = """
import sys, interlock
from interlock.surfaces.cli.lazy_imports import enable_lazy_imports

def name_error_of(function):
    try:
        function()
    except Exception as error:
        return type(error).__name__

interlock.__path__.append(sys.argv[1])
enable_lazy_imports()
from interlock.sample import user
assert not {'interlock.sample.costly', 'interlock.sample.other'} & set(sys.modules)
from interlock.sample.subclass import Child
from interlock.sample.user import Unit
assert Child.__bases__ == (Unit,)
assert user.read_names() == (3, 'ours', 'other', 2)
assert name_error_of(user.read_absent) == 'ModuleNotFoundError'
assert name_error_of(user.read_undefined) == 'NameError'
assert not hasattr(user, 'undefined')
"""


def test_a_deferred_name_is_imported_where_it_is_used(tmp_path):
    (tmp_path / "sample").mkdir()
    for name, source in MODULES.items():
        (tmp_path / "sample" / name).write_text(source)
    process = subprocess.run(
        [sys.executable, "-c", PROGRAM, str(tmp_path)], capture_output=True, text=True, check=False
    )
    assert (process.returncode, process.stderr) == (0, "")


def test_our_code_stays_within_the_limits_of_lazy_imports():
    package = Path(interlock.__file__).parent
    sources = {
        file.relative_to(package).as_posix(): file.read_text(encoding="utf-8")
        for folder in package.iterdir()
        for file in folder.rglob("*.py")
    }
    hint_readers = {name for name, source in sources.items() if "get_type_hints(" in source}
    assert hint_readers == {"tools/connectors/connector.py", "tools/connectors/functions.py"}
    assert [name for name, source in sources.items() if "F401" in source] == []

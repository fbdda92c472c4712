"""Two threads that enter one package at different modules both get whole modules."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.system
# `first` goes on when the other thread has started to import `second`, or waits for the lock that would let it.
MODULES = {
    "first": "import __main__\n__main__.start_other_thread()\nimport second\nVALUE = second.VALUE - 1\n",
    "second": "import __main__\n__main__.entered.set()\nimport first\nVALUE = 2\n",
}
PROGRAM = """
import importlib, sys, threading
from interlock.surfaces.cli.startup.tuning import tune_process

tune_process("serve")
entered = threading.Event()

def enter_second():
    def watch_calls(frame, *_):
        if frame.f_code.co_name == "_load_module_alone":
            entered.set()

    sys.setprofile(watch_calls)
    module = importlib.import_module("second")
    print(module.first.VALUE + module.VALUE)

def start_other_thread():
    thread.start()
    entered.wait()

thread = threading.Thread(target=enter_second)
import first
thread.join()
"""


def test_no_thread_gets_a_module_that_another_has_half_imported(tmp_path):
    for name, code in MODULES.items():
        (tmp_path / f"{name}.py").write_text(code)
    process = subprocess.run(
        [sys.executable, "-c", PROGRAM], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert (process.stdout, process.stderr) == ("3\n", "")

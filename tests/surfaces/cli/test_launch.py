"""Ctrl-C is clean while the program still loads its code, and so is its exit."""

import subprocess
import sys

import pytest

from interlock.surfaces.cli.startup.launch import is_caused_by_interrupt

INTERRUPT_AN_IMPORT = """
import importlib.metadata, signal, sys
(entry_point,) = importlib.metadata.distribution("interlock").entry_points.select(group="console_scripts")
start_program = entry_point.load()
module_name = sys.argv.pop(1)
def interrupt_import(event, arguments):
    if event == "import" and arguments[0] == module_name:
        signal.raise_signal(signal.SIGINT)
sys.addaudithook(interrupt_import)
start_program()
"""
PRINT_AT_EXIT_AND_AT_TEARDOWN = """
import atexit, os, sys
from interlock.surfaces.cli.startup.launch import launch_program
class Leftover:
    def __del__(self, write=os.write):
        write(1, b"torn down")
leftover = Leftover()
def register_handler(event, arguments):
    if event == "import" and arguments[0] == "click":
        atexit.register(sys.stdout.write, "handled")
sys.addaudithook(register_handler)
launch_program()
"""


@pytest.mark.system
@pytest.mark.parametrize("module_name", ["click", "interlock.surfaces.cli.options", "sqlalchemy"])
def test_ctrl_c_during_an_import_prints_no_traceback(module_name, tmp_path):
    command = [sys.executable, "-c", INTERRUPT_AN_IMPORT, module_name, "search", "crash loop"]
    process = subprocess.run(
        command, cwd=tmp_path, env={"HOME": str(tmp_path)}, capture_output=True, text=True, check=False
    )
    assert (process.returncode, process.stderr.strip()) == (130, "error: interrupted")


def test_an_interrupt_is_found_inside_the_error_that_wraps_it():
    with pytest.raises(RuntimeError) as raised:  # noqa: PT012
        try:
            raise KeyboardInterrupt
        finally:
            raise RuntimeError
    assert is_caused_by_interrupt(raised.value)
    assert not is_caused_by_interrupt(RuntimeError())


@pytest.mark.system
def test_the_program_runs_its_exit_handlers_and_flushes_but_skips_the_teardown(tmp_path):
    command = [sys.executable, "-c", PRINT_AT_EXIT_AND_AT_TEARDOWN, "no-such-command"]
    process = subprocess.run(command, cwd=tmp_path, env={}, capture_output=True, text=True, check=False)
    assert (process.returncode, process.stdout) == (2, "handled")

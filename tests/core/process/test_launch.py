"""Programs leave nothing behind, also where Interlock is the first process of a container."""

from __future__ import annotations

import subprocess
import sys

import pytest

# A subreaper inherits orphans, as the first process of a container does.
_RUN_AS_SUBREAPER = """
import ctypes, os
from interlock.core.process import run
PR_SET_CHILD_SUBREAPER = 36
assert ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0
orphan_pids = run(["/bin/sh", "-c", "sleep 60 & echo $!; sleep 60 & echo $!"]).out.decode().split()
print([os.path.exists(f"/proc/{pid}") for pid in orphan_pids])
"""


@pytest.mark.system
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has subreapers")
def test_the_children_of_a_program_leave_no_zombies() -> None:
    output = subprocess.check_output([sys.executable, "-c", _RUN_AS_SUBREAPER], text=True)
    assert output.strip() == "[False, False]"

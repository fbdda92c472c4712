"""Confines a program with Landlock and seccomp, where bubblewrap cannot run, such as in a `restricted` pod.

Threat: a chart or a kustomization makes its renderer read this process's tokens or use the network.

Mechanism: Landlock lets the program read only the system's programs and its input, and write nothing. A
seccomp filter allows only the system calls that reading files and running threads need. So the program cannot
open a socket, start a process, or signal or trace another one. Neither needs a privilege or a namespace.

Guarantee: results leave only through standard output. Out of scope: kernel flaws, and the metadata of files,
such as whether a path exists.
"""

from __future__ import annotations

import json
import math
import sys
from collections.abc import Sequence
from pathlib import Path

from interlock.core.process.sandbox import Sandbox, require_input_path, resolve_program_path

_SCRIPT = Path(__file__).with_name("landlock_exec.py")
_SYSTEM_PATHS = ("/usr", "/bin", "/lib", "/lib64", "/etc/ld.so.cache", "/dev/null")


def can_enforce_with_landlock(sandbox: Sandbox) -> bool:
    """Return whether Landlock and seccomp give everything that the sandbox asks for. They cannot mount files."""
    return sandbox.only_reads and not (sandbox.covered or sandbox.hidden or sandbox.proxy)


def wrap_command_in_landlock(argv: Sequence[str], sandbox: Sandbox, seconds: float) -> list[str]:
    """Return the command that runs `argv` confined.

    Raises NotFound if a read-only path is relative or does not exist. Raises InterlockError if the program
    does not exist.
    """
    for path in sandbox.read_only:
        require_input_path(path)
    program = str(resolve_program_path(argv[0]))
    spec = {
        "read": [str(path) for path in sandbox.read_only],
        "execute": [program, *(path for path in _SYSTEM_PATHS if Path(path).exists())],
        "limits": {
            "RLIMIT_AS": sandbox.memory,
            "RLIMIT_DATA": sandbox.used_memory or sandbox.memory,
            "RLIMIT_NOFILE": sandbox.files,
            "RLIMIT_CPU": math.ceil(seconds) + 1,
            "RLIMIT_CORE": 0,
        },
    }
    return [sys.executable, "-IS", str(_SCRIPT), json.dumps(spec), program, *argv[1:]]

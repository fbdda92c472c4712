"""Gives tests an `interlock` program that starts without its imports, which cost a service five CPU seconds.

The command runs in a process of its own, with the caller's arguments, environment, folder and standard streams. It
gets SIGINT, SIGTERM and SIGHUP, and is killed a moment after the program is. That process is a fork of `server.py`.

Use the installed program where the start or the process itself is the subject: imports, memory, SIGSTOP, a
controlling terminal, a sandbox around Interlock, or the random keys that each process draws at import.
"""

from __future__ import annotations

import atexit
import os
import shutil
import subprocess
import sys
import tempfile
import threading
from functools import cache
from pathlib import Path

_FOLDER = Path(__file__).parent
_START_LOCK = threading.Lock()
_SERVER_VARIABLES = {
    "OPENBLAS_NUM_THREADS": "1",
    "PATH": os.defpath,
    "PYTHONPATH": os.environ.get("PYTHONPATH", ""),  # the proofs of guards name their changed code there
}


def find_preloaded_program() -> str:
    """Return the path of the program. It is named `interlock`, and is alone in its folder."""
    with _START_LOCK:
        return _start_server()


@cache
def _start_server() -> str:
    folder = Path(tempfile.mkdtemp(prefix="interlock-preloaded-", dir="/tmp"))
    socket_path = folder / "socket"
    server = subprocess.Popen(
        [sys.executable, "-P", _FOLDER / "server.py", socket_path],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,  # the forks keep Python's stream objects, which must not expect a file
        cwd=folder,
        env={**_SERVER_VARIABLES, "HOME": str(folder)},
        start_new_session=True,
    )
    atexit.register(_stop_server, server, folder)
    first_line = server.stdout.readline()
    assert first_line == b"ready\n", (first_line + server.communicate()[0]).decode()
    program = folder / "bin" / "interlock"
    program.parent.mkdir()
    client_code = (_FOLDER / "client.py").read_text()
    program.write_text(f"#!{sys.executable} -IS\n{client_code}\nrun_command({str(socket_path)!r})\n")
    program.chmod(0o755)
    return str(program)


def _stop_server(server: subprocess.Popen[bytes], folder: Path) -> None:
    server.stdin.close()  # it ends with its standard input, also if the tests are killed
    server.stdout.close()
    server.wait()
    shutil.rmtree(folder, ignore_errors=True)

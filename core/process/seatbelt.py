"""Confines a program with Seatbelt, the sandbox of macOS.

Threat: as in `core.process.sandbox`. Also, Apple does not document the profile language, and may change it.

Mechanism: the program reads only the system's programs and its input, writes only its scratch folder, and has
no network except through a `proxy`. Hidden and covered files are unreadable. A self-test tries the file and
network limits before the first use.

Guarantee: results leave only through standard output. Out of scope: kernel flaws, the metadata of files,
limits on memory and processes, and a child that leaves its process group. Such a child stays confined.
"""

from __future__ import annotations

import math
import os
import socket
import sys
import tempfile
from contextlib import ExitStack
from dataclasses import replace
from functools import cache
from pathlib import Path

from interlock.core.errors import InterlockError
from interlock.core.process.gateway import serve_proxy_on_loopback
from interlock.core.process.launch import Finished, LaunchSpec, run_program
from interlock.core.process.sandbox import (
    SANDBOX_ENVIRONMENT,
    Sandbox,
    require_input_path,
    resolve_program_path,
)
from interlock.core.process.scratch import (
    move_launch_to_scratch,
    rename_scratch_in_output,
    use_scratch_on_disk,
)
from interlock.core.process.seatbelt_profile import DEVELOPER_FOLDERS, build_profile_arguments

_SET_LIMITS_SCRIPT = """
import os, resource, sys
for name, limit in zip(("FSIZE", "NOFILE", "CPU", "CORE"), map(int, sys.argv[1:5])):
    kind = getattr(resource, "RLIMIT_" + name)
    ceiling = resource.getrlimit(kind)[1]
    if ceiling != resource.RLIM_INFINITY:
        limit = min(limit, ceiling)
    resource.setrlimit(kind, (limit, limit))
os.execv(sys.argv[5], sys.argv[5:])
"""
_SELF_TEST_SCRIPT = """
read line < "$1/input/file" && echo "read its input"
read line < "$1/input/hidden" && echo "read a hidden file"
read line < "$1/outside" && echo "read a file outside"
echo more >> "$1/input/file" && echo "change its input"
(exec 3<> "/dev/tcp/127.0.0.1/$2") && echo "use the network"
echo "finish"
"""
_ALLOWED_ABILITIES = ["read its input", "finish"]


def run_with_seatbelt(seatbelt_program: str, spec: LaunchSpec, sandbox: Sandbox) -> Finished:
    """Run a program confined. Its output calls the scratch folder /tmp, as on Linux."""
    for path in sandbox.read_only:
        require_input_path(path)
    program = _resolve_developer_program(resolve_program_path(spec.argv[0]))
    with ExitStack() as stack:
        scratch = stack.enter_context(use_scratch_on_disk(sandbox))
        spec = move_launch_to_scratch(spec, sandbox.covered, scratch)
        environment = dict(spec.environment)
        search_folders = [*(f"{folder}/usr/bin" for folder in DEVELOPER_FOLDERS), environment["PATH"]]
        environment["PATH"] = os.pathsep.join(search_folders)
        proxy_port = 0
        if sandbox.proxy:
            proxy_port = stack.enter_context(serve_proxy_on_loopback(sandbox.proxy))
            environment["HTTPS_PROXY"] = f"http://127.0.0.1:{proxy_port}"
        limits = (sandbox.bytes, sandbox.files, math.ceil(spec.timeout_seconds) + 1, 0)
        argv = [
            *(sys.executable, "-ISc", _SET_LIMITS_SCRIPT, *map(str, limits)),
            *(seatbelt_program, *build_profile_arguments(sandbox, program, scratch, proxy_port)),
            *("--", str(program), *spec.argv[1:]),
        ]
        finished = run_program(replace(spec, argv=argv, environment=environment))
    return rename_scratch_in_output(finished, scratch)


@cache
def find_seatbelt_problem(seatbelt_program: str) -> str:
    """Run the self-test. Return the reason why Seatbelt cannot be trusted here, or '' if it can."""
    try:
        unconfined, confined = _run_self_test(seatbelt_program)
    except (InterlockError, OSError) as error:
        return f"the self-test of the sandbox cannot run ({error})"
    # A denial proves nothing if the attempt also fails without the sandbox.
    if len(unconfined.out.splitlines()) != len(_SELF_TEST_SCRIPT.strip().splitlines()):
        return "the self-test of the sandbox cannot reach its own files and socket"
    abilities = confined.out.decode().splitlines()
    if forbidden_abilities := [ability for ability in abilities if ability not in _ALLOWED_ABILITIES]:
        return f"sandbox-exec lets a program {', '.join(forbidden_abilities)}"
    if abilities != _ALLOWED_ABILITIES:
        reason = confined.err.decode(errors="replace").strip().partition("\n")[0]
        return f"sandbox-exec cannot run a program ({reason or confined.code})"
    return ""


def _run_self_test(seatbelt_program: str) -> tuple[Finished, Finished]:
    """Run the same attempts without the sandbox and in it, on files and a socket that exist only for this."""
    with tempfile.TemporaryDirectory() as name, socket.create_server(("127.0.0.1", 0)) as listener:
        folder = Path(name).resolve()
        (folder / "input").mkdir()
        for file_name in ("input/file", "input/hidden", "outside"):
            (folder / file_name).write_bytes(b"text\n")
        argv = [
            "/bin/bash",
            "-c",
            _SELF_TEST_SCRIPT,
            "self-test",
            str(folder),
            str(listener.getsockname()[1]),
        ]
        spec = LaunchSpec("the sandbox", argv, SANDBOX_ENVIRONMENT, None, 30.0, 10_000, b"")
        sandbox = Sandbox((folder / "input",), hidden=(folder / "input/hidden",))
        return run_program(spec), run_with_seatbelt(seatbelt_program, spec, sandbox)


def _resolve_developer_program(program: Path) -> Path:
    """Return the program behind a launcher such as /usr/bin/git, which needs the user's cache folder."""
    candidates = (Path(f"{folder}{program}") for folder in DEVELOPER_FOLDERS)
    return next((candidate for candidate in candidates if candidate.is_file()), program)

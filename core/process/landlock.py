"""Confines a program with Landlock and seccomp, where bubblewrap cannot run, such as in a `restricted` pod.

Threat: as in `core.process.sandbox`. Also, the program has the user id of Interlock and of every other run.

Mechanism: Landlock lets the program read only the system's programs and its input, and write only its scratch folder.
It also keeps the program from tracing other processes. A seccomp filter allows a list of system calls, without
namespaces and network sockets. It passes connections, signals and changes of mode to a supervisor, which allows them
only within the run and to the `proxy`. All this needs Linux 5.13 and no privilege. A self-test tries the limits before
the first use.

Guarantee: results leave only through standard output, and no process outlives the program or Interlock.

Weaker than bubblewrap: the program sees the metadata of other files, such as whether a path exists. Its scratch folder
is on the disk. The folder's size and the number of processes are measured up to ten times a second, so a run can pass
these limits briefly, and deleted files that it holds open are not counted. If Interlock and the supervisor are killed
together, the program's children run on, confined, and the next process of Interlock removes the folder. Out of scope:
kernel flaws.
"""

from __future__ import annotations

import marshal
import math
import os
import sys
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

from interlock.core.errors import InterlockError
from interlock.core.process.gateway import PROXY_ENVIRONMENT, serve_proxy_on_socket_file
from interlock.core.process.landlock_rules import open_ruleset
from interlock.core.process.launch import Finished, LaunchSpec, run_program
from interlock.core.process.private_folder import open_private_folder
from interlock.core.process.sandbox import Sandbox, require_input_path, resolve_program_path
from interlock.core.process.scratch import (
    move_launch_to_scratch,
    rename_scratch_in_output,
    use_scratch_on_disk,
)
from interlock.core.process.seccomp_filter import build_seccomp_filter
from interlock.core.process.supervisor.job import CANNOT_CONFINE, Job

_START_SUPERVISOR_SCRIPT = """
import sys
sys.path.append(sys.argv[1])
from supervisor.main import supervise_program
supervise_program(sys.argv[2], sys.argv[3:])
"""
# Git skips a missing file in /etc, but stops at a forbidden one.
_ENVIRONMENT = {"GIT_CONFIG_NOSYSTEM": "1", "GIT_ATTR_NOSYSTEM": "1"}


def run_with_landlock(spec: LaunchSpec, sandbox: Sandbox) -> Finished:
    """Run a program confined. Its output calls the scratch folder /tmp, as under bubblewrap.

    Raises NotFound if a read-only path is relative or does not exist. Raises InterlockError if the program does not
    exist or cannot be confined.
    """
    for path in sandbox.read_only:
        require_input_path(path)
    program = resolve_program_path(spec.argv[0])
    with ExitStack() as stack:
        try:
            scratch = stack.enter_context(use_scratch_on_disk(sandbox))
            spec = move_launch_to_scratch(spec, sandbox.covered, scratch)
            job = _prepare_job(spec, sandbox, program, scratch, stack)
        except OSError as error:
            raise InterlockError(f"{CANNOT_CONFINE}{error}") from error
        environment = {**_ENVIRONMENT, **spec.environment}
        if sandbox.proxy:
            environment |= PROXY_ENVIRONMENT
        argv = [
            *(sys.executable, "-ISc", _START_SUPERVISOR_SCRIPT, str(Path(__file__).parent)),
            *(marshal.dumps(vars(job)).hex(), str(program), *spec.argv[1:]),
        ]
        descriptors = (*spec.descriptors, job.ruleset)
        finished = run_program(
            replace(spec, argv=argv, environment=environment, cwd=Path("/"), descriptors=descriptors)
        )
    return rename_scratch_in_output(finished, scratch)


def _prepare_job(spec: LaunchSpec, sandbox: Sandbox, program: Path, scratch: Path, stack: ExitStack) -> Job:
    """Set up the rules and the proxy, which last until `stack` is closed."""
    proxy_path = ""
    if sandbox.proxy:
        proxy_path = str(stack.enter_context(open_private_folder()) / "proxy")
        stack.enter_context(serve_proxy_on_socket_file(sandbox.proxy, proxy_path))
    return Job(
        parent_pid=os.getpid(),
        ruleset=stack.enter_context(open_ruleset(sandbox, program, scratch)),
        seccomp_filter=build_seccomp_filter(only_reads=sandbox.only_reads, has_proxy=bool(proxy_path)),
        limits={
            "RLIMIT_FSIZE": sandbox.bytes,
            "RLIMIT_NOFILE": sandbox.files,
            "RLIMIT_CPU": math.ceil(spec.timeout_seconds) + 1,
            "RLIMIT_CORE": 0,
            "RLIMIT_AS": sandbox.memory,
            "RLIMIT_DATA": sandbox.used_memory or sandbox.memory,
        },
        working_folder=str(spec.cwd),
        scratch=str(scratch),
        proxy_path=proxy_path,
        max_bytes=sandbox.bytes,
        max_threads=sandbox.processes,
    )

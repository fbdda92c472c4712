"""Runs a program to completion, with or without a sandbox.

Threat: a command string, an inherited secret, a program that never ends, or input that makes a program run
code.

Mechanism: only argument lists are accepted. The program gets an allow-listed environment, a timeout, an
output limit, and no standard input unless the caller provides it. With a `Sandbox`, all guarantees of
`core.process.sandbox` also apply, or those of `core.process.landlock` where bubblewrap cannot run. On macOS,
those of `core.process.seatbelt` apply.

Guarantee: a program that requires a sandbox never runs without one.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.process.bubblewrap import (
    find_bubblewrap_problem,
    find_bubblewrap_programs,
    get_first_stderr_line,
    probe_sandbox_support,
    run_with_bubblewrap,
)
from interlock.core.process.landlock import run_with_landlock
from interlock.core.process.landlock_self_test import find_landlock_problem
from interlock.core.process.launch import DEFAULT_BYTES, DEFAULT_SECONDS, Finished, LaunchSpec, run_program
from interlock.core.process.remedies import suggest_sandbox_remedy
from interlock.core.process.sandbox import (
    SANDBOX_ENVIRONMENT,
    SANDBOX_RULE,
    Sandbox,
)
from interlock.core.process.scratch import find_seatbelt_program
from interlock.core.process.seatbelt import find_seatbelt_problem, run_with_seatbelt

INHERITED_ENV_VARIABLES = ("PATH", "HOME", "LANG", "LC_ALL", "TZ", "SSL_CERT_FILE", "SSL_CERT_DIR")


def run(
    argv: Sequence[str],
    *,
    environment: Mapping[str, str] | None = None,
    cwd: Path | None = None,
    seconds: float = DEFAULT_SECONDS,
    limit: int = DEFAULT_BYTES,
    given: bytes = b"",
    sandbox: Sandbox | None = None,
    follow: Callable[[bytes], None] | None = None,
    descriptors: tuple[int, ...] = (),
) -> Finished:
    """Run the program `argv` to completion.

    `environment` is added to the few inherited variables; in a sandbox, none are inherited. `cwd` is the
    working directory; in a sandbox, it must be in a readable path. `seconds` is the timeout, and `limit` is
    the number of bytes kept from each output stream. `given` is the standard input. `sandbox` defines which
    parts of this machine the program may see; None runs it without a sandbox. `follow` receives chunks of
    standard output in a separate thread, for showing progress. The program inherits `descriptors`.

    Raises InterlockError if the program does not exist or cannot be started. Raises PolicyDenied if a sandbox
    is requested but is not available here. Kills the program and raises Unreachable if it times out.
    """
    if isinstance(argv, str) or not argv:
        raise InterlockError("a program is started by a list of arguments, never by a string")
    command = [str(part) for part in argv]
    extra_variables = dict(environment or {})
    if sandbox is None:
        inherited_variables = {
            name: os.environ[name] for name in INHERITED_ENV_VARIABLES if name in os.environ
        }
        return run_program(
            LaunchSpec(
                command[0],
                command,
                {**inherited_variables, **extra_variables},
                cwd,
                seconds,
                limit,
                given,
                descriptors=descriptors,
                on_output=follow,
            )
        )
    spec = LaunchSpec(
        command[0],
        command,
        {**SANDBOX_ENVIRONMENT, **extra_variables},
        cwd,
        seconds,
        limit,
        given,
        descriptors=descriptors,
        on_output=follow,
        max_memory_bytes=sandbox.used_memory,
    )
    return _run_confined(spec, sandbox)


def sandbox_problem(*, only_reads: bool = False) -> str:
    """Return the reason why a sandbox cannot run on this machine, or '' if it can.

    With `only_reads`, the answer is for a `Sandbox` with that field, which needs less.
    """
    if seatbelt_program := find_seatbelt_program():
        return find_seatbelt_problem(seatbelt_program)
    return _find_linux_problem(find_bubblewrap_problem(), only_reads=only_reads)


def _find_linux_problem(bubblewrap_problem: str, *, only_reads: bool) -> str:
    if bubblewrap_problem and (landlock_problem := find_landlock_problem(only_reads=only_reads)):
        return f"{bubblewrap_problem}, and {landlock_problem}"
    return ""


def describe_confinement() -> str:
    """Name what confines programs on this machine. `sandbox_problem` says whether it works."""
    if find_seatbelt_program():
        return "Seatbelt"
    return "Landlock and seccomp" if find_bubblewrap_problem() else "bubblewrap"


def _run_confined(spec: LaunchSpec, sandbox: Sandbox) -> Finished:
    if seatbelt_program := find_seatbelt_program():
        if problem := find_seatbelt_problem(seatbelt_program):
            raise _build_sandbox_unavailable_error(problem)
        return run_with_seatbelt(seatbelt_program, spec, sandbox)
    programs = find_bubblewrap_programs()
    if bubblewrap_problem := probe_sandbox_support(programs):
        if problem := _find_linux_problem(bubblewrap_problem, only_reads=sandbox.only_reads):
            raise _build_sandbox_unavailable_error(problem)
        return run_with_landlock(spec, sandbox)
    finished = run_with_bubblewrap(programs, spec, sandbox)
    if finished.code != 0 and finished.err.startswith(b"bwrap: "):
        raise _build_sandbox_unavailable_error(get_first_stderr_line(finished))
    return finished


def _build_sandbox_unavailable_error(problem: str) -> PolicyDenied:
    return PolicyDenied(
        f"this has to run in a sandbox, and none can be set up here: {problem}",
        rule=SANDBOX_RULE,
        hint=f"{suggest_sandbox_remedy(problem)}; it never runs without a sandbox",
    )

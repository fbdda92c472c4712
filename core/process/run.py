"""Runs a program to completion, with or without a sandbox.

Threat: a command string, an inherited secret, a program that never ends, or input that makes a program run
code.

Mechanism: only argument lists are accepted. The program gets an allow-listed environment, a timeout, an
output limit, and no standard input unless the caller provides it. With a `Sandbox`, all guarantees of
`core.process.sandbox` also apply, or those of `core.process.landlock` if the sandbox allows that. On macOS,
those of `core.process.seatbelt` apply.

Guarantee: a program that requires a sandbox never runs without one.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import replace
from functools import cache
from pathlib import Path

from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.process.gateway import open_proxy_gateway
from interlock.core.process.landlock import can_enforce_with_landlock, wrap_command_in_landlock
from interlock.core.process.launch import DEFAULT_BYTES, DEFAULT_SECONDS, Finished, LaunchSpec, run_program
from interlock.core.process.remedies import suggest_sandbox_remedy
from interlock.core.process.sandbox import (
    SANDBOX_ENVIRONMENT,
    SANDBOX_RULE,
    Sandbox,
    SandboxPrograms,
    find_sandbox_programs,
    resolve_program_path,
    wrap_command_in_sandbox,
)
from interlock.core.process.scratch import find_seatbelt_program
from interlock.core.process.seatbelt import find_seatbelt_problem, run_with_seatbelt

INHERITED_ENV_VARIABLES = ("PATH", "HOME", "LANG", "LC_ALL", "TZ", "SSL_CERT_FILE", "SSL_CERT_DIR")
_PROBE = LaunchSpec("the sandbox", ["/usr/bin/true"], SANDBOX_ENVIRONMENT, None, 10.0, 10_000, b"")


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
) -> Finished:
    """Run the program `argv` to completion.

    `environment` is added to the few inherited variables; in a sandbox, none are inherited. `cwd` is the
    working directory; in a sandbox, it must be in a readable path. `seconds` is the timeout, and `limit` is
    the number of bytes kept from each output stream. `given` is the standard input. `sandbox` defines which
    parts of this machine the program may see; None runs it without a sandbox. `follow` receives chunks of
    standard output in a separate thread, for showing progress.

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
        on_output=follow,
        max_memory_bytes=sandbox.used_memory,
    )
    if seatbelt_program := find_seatbelt_program():
        if problem := find_seatbelt_problem(seatbelt_program):
            raise _build_sandbox_unavailable_error(problem)
        return run_with_seatbelt(seatbelt_program, spec, sandbox)
    tools = find_sandbox_programs(os.environ.get("PATH", os.defpath))
    if problem := _probe_sandbox_support(tools):
        if can_enforce_with_landlock(sandbox) and not find_landlock_problem():
            return _run_with_landlock(spec, sandbox)
        raise _build_sandbox_unavailable_error(problem)
    finished = _run_in_sandbox(tools, spec, sandbox)
    if finished.code != 0 and finished.err.startswith(b"bwrap: "):
        raise _build_sandbox_unavailable_error(_get_first_stderr_line(finished))
    return finished


def sandbox_problem() -> str:
    """Return the reason why a sandbox cannot run on this machine, or '' if it can."""
    if seatbelt_program := find_seatbelt_program():
        return find_seatbelt_problem(seatbelt_program)
    return _probe_sandbox_support(find_sandbox_programs(os.environ.get("PATH", os.defpath)))


@cache
def find_landlock_problem() -> str:
    """Return the reason why Landlock and seccomp cannot confine a program here, or '' if they can."""
    if sys.platform != "linux":
        return "Landlock needs Linux"
    try:
        finished = _run_with_landlock(_PROBE, Sandbox())
    except InterlockError as error:
        return error.message
    return (
        ""
        if finished.code == 0
        else f"the kernel does not offer Landlock and seccomp ({_get_first_stderr_line(finished)})"
    )


def _run_with_landlock(spec: LaunchSpec, sandbox: Sandbox) -> Finished:
    argv = wrap_command_in_landlock(spec.argv, sandbox, spec.timeout_seconds)
    # Nothing in HOME or /tmp is readable, and programs take a missing settings file better than a forbidden one.
    environment = {**spec.environment, "HOME": "/nonexistent"}
    return run_program(replace(spec, argv=argv, environment=environment, cwd=spec.cwd or Path("/")))


def _run_in_sandbox(tools: SandboxPrograms, spec: LaunchSpec, sandbox: Sandbox) -> Finished:
    with ExitStack() as stack:
        if sandbox.proxy:
            proxy_gateway = stack.enter_context(
                open_proxy_gateway(sandbox.proxy, resolve_program_path(spec.argv[0]), spec.argv[1:])
            )
            sandbox = replace(sandbox, read_only=(*sandbox.read_only, *proxy_gateway.read_only), proxy=None)
            environment = {**spec.environment, **proxy_gateway.environment}
            spec = replace(
                spec, argv=proxy_gateway.argv, environment=environment, descriptors=proxy_gateway.descriptors
            )
        sandbox_command = stack.enter_context(
            wrap_command_in_sandbox(tools, spec.argv, sandbox, spec.cwd, spec.timeout_seconds)
        )
        descriptors = (*spec.descriptors, *sandbox_command.descriptors)
        return run_program(replace(spec, argv=sandbox_command.argv, cwd=Path("/"), descriptors=descriptors))


@cache
def _probe_sandbox_support(tools: SandboxPrograms) -> str:
    """Try to set up a sandbox. Return the reason for the failure, or '' if it works."""
    if not tools.bwrap:
        return "bubblewrap is not installed"
    if not (tools.prlimit and tools.setpriv):
        return "prlimit or setpriv is not installed"
    try:
        finished = _run_in_sandbox(tools, _PROBE, Sandbox())
    except InterlockError as error:
        return error.message
    if finished.code == 0:
        return ""
    reason = _get_first_stderr_line(finished).removeprefix("bwrap: ")
    if "namespace" in reason:
        return "user namespaces are not allowed here"
    return f"bubblewrap cannot set up its mounts ({reason or finished.code})"


def _get_first_stderr_line(finished: Finished) -> str:
    return finished.err.decode(errors="replace").strip().partition("\n")[0]


def _build_sandbox_unavailable_error(problem: str) -> PolicyDenied:
    return PolicyDenied(
        f"this has to run in a sandbox, and none can be set up here: {problem}",
        rule=SANDBOX_RULE,
        hint=f"{suggest_sandbox_remedy(problem)}; it never runs without a sandbox",
    )

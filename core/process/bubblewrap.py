"""Runs a program in the sandbox that `core.process.sandbox` describes, and finds out whether that works here."""

from __future__ import annotations

import os
from contextlib import ExitStack
from dataclasses import replace
from functools import cache
from pathlib import Path

from interlock.core.errors import InterlockError
from interlock.core.process.gateway import open_proxy_gateway
from interlock.core.process.launch import Finished, LaunchSpec, run_program
from interlock.core.process.sandbox import (
    SANDBOX_ENVIRONMENT,
    Sandbox,
    SandboxPrograms,
    find_sandbox_programs,
    resolve_program_path,
    wrap_command_in_sandbox,
)

_PROBE = LaunchSpec("the sandbox", ["/usr/bin/true"], SANDBOX_ENVIRONMENT, None, 10.0, 10_000, b"")


def find_bubblewrap_problem() -> str:
    """Return the reason why bubblewrap cannot set up a sandbox here, or '' if it can."""
    return probe_sandbox_support(find_bubblewrap_programs())


def find_bubblewrap_programs() -> SandboxPrograms:
    return find_sandbox_programs(os.environ.get("PATH", os.defpath))


def run_with_bubblewrap(tools: SandboxPrograms, spec: LaunchSpec, sandbox: Sandbox) -> Finished:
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
def probe_sandbox_support(tools: SandboxPrograms) -> str:
    """Try to set up a sandbox. Return the reason for the failure, or '' if it works."""
    if not tools.bwrap:
        return "bubblewrap is not installed"
    if not (tools.prlimit and tools.setpriv):
        return "prlimit or setpriv is not installed"
    try:
        finished = run_with_bubblewrap(tools, _PROBE, Sandbox())
    except InterlockError as error:
        return error.message
    if finished.code == 0:
        return ""
    reason = get_first_stderr_line(finished).removeprefix("bwrap: ")
    if "namespace" in reason:
        return "user namespaces are not allowed here"
    return f"bubblewrap cannot set up its mounts ({reason or finished.code})"


def get_first_stderr_line(finished: Finished) -> str:
    return finished.err.decode(errors="replace").strip().partition("\n")[0]

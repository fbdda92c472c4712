"""Runs one program to completion, with a timeout and output limits, and then kills everything that it
started.

The modules `run` and `sandbox` decide the argument list and the environment. This module adds only the variables
that turn off telemetry.
"""

from __future__ import annotations

import contextlib
import io
import os
import subprocess  # noqa: TID251 - this is the one room that may
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import cast

from interlock.core.cancellation import get_current_stop_signal, raise_if_stopped
from interlock.core.errors import InterlockError, NotServed, Unreachable
from interlock.core.vendor_calls import OPT_OUT_VARIABLES

DEFAULT_SECONDS = 30.0
DEFAULT_BYTES = 4_000_000
_MIN_MEMORY_CHECK_SECONDS = 0.01
_MAX_GROWTH_BYTES_PER_SECOND = 5_000_000_000
"""Programs rarely fill new pages faster, so the watch pauses until the limit may be near."""


class MemoryExceeded(NotServed):
    """A program and its children used more memory than they may, and were killed."""


@dataclass(frozen=True)
class Finished:
    """The result of a program. `cut` is True if its output exceeded the limit and was truncated."""

    code: int
    out: bytes
    err: bytes
    cut: bool


@dataclass(frozen=True)
class LaunchSpec:
    """A program to start.

    `name` is used in error messages. `on_output` receives chunks of standard output as they arrive, until
    `max_output_bytes` is exceeded.
    """

    name: str
    argv: Sequence[str]
    environment: Mapping[str, str]
    cwd: Path | None
    timeout_seconds: float
    max_output_bytes: int
    stdin_bytes: bytes
    descriptors: tuple[int, ...] = ()
    on_output: Callable[[bytes], None] | None = None
    max_memory_bytes: int | None = None


def run_program(spec: LaunchSpec) -> Finished:
    """Run a program to completion and return its exit code and output.

    Raises InterlockError if it cannot be started. Kills it and raises Unreachable if it times out. Kills it
    and raises Stopped if the calling work is cancelled, and MemoryExceeded if it uses too much memory.
    """
    try:
        process = subprocess.Popen(  # noqa: S603 - argv list, no shell
            list(spec.argv),
            stdin=subprocess.PIPE if spec.stdin_bytes else subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env={**OPT_OUT_VARIABLES, **spec.environment},
            cwd=spec.cwd,
            pass_fds=spec.descriptors,
            start_new_session=True,
        )
    except OSError as error:
        raise InterlockError(f"cannot start {spec.name}: {error.strerror}") from error
    return _wait_and_collect_output(process, spec)


def _wait_and_collect_output(process: subprocess.Popen[bytes], spec: LaunchSpec) -> Finished:
    assert process.stdout is not None and process.stderr is not None
    stdout, stderr = bytearray(), bytearray()
    pipes = (process.stdout, process.stderr)
    threads = [
        threading.Thread(
            target=_drain_pipe, args=(pipe, buffer, spec.max_output_bytes, on_output), daemon=True
        )
        for pipe, buffer, on_output in zip(pipes, (stdout, stderr), (spec.on_output, None), strict=True)
    ]
    if process.stdin is not None:
        threads.append(
            threading.Thread(
                target=_write_stdin_and_close, args=(process.stdin, spec.stdin_bytes), daemon=True
            )
        )
    for thread in threads:
        thread.start()
    stop = get_current_stop_signal()
    try:
        with (
            stop.register_abort_callback(lambda: _kill_process_group(process))
            if stop
            else contextlib.nullcontext()
        ):
            exit_code = _wait_within_limits(process, spec)
        raise_if_stopped()
    except subprocess.TimeoutExpired:
        raise Unreachable(f"{spec.name} did not finish within {spec.timeout_seconds:g} s") from None
    finally:
        _kill_and_reap_process(process)
        for thread in threads:
            thread.join(timeout=1)
    truncated = len(stdout) > spec.max_output_bytes or len(stderr) > spec.max_output_bytes
    return Finished(
        exit_code, bytes(stdout[: spec.max_output_bytes]), bytes(stderr[: spec.max_output_bytes]), truncated
    )


def _wait_within_limits(process: subprocess.Popen[bytes], spec: LaunchSpec) -> int:
    """Watch the memory too: the kernel's limit is for one process, and lets one large allocation of Go pass."""
    deadline = time.monotonic() + spec.timeout_seconds
    used_bytes = 0
    while spec.max_memory_bytes and time.monotonic() < deadline:
        safe_seconds = (spec.max_memory_bytes - used_bytes) / _MAX_GROWTH_BYTES_PER_SECOND
        with contextlib.suppress(subprocess.TimeoutExpired):
            return process.wait(timeout=max(safe_seconds, _MIN_MEMORY_CHECK_SECONDS))
        # A set, because a child reports its parent's memory until it starts its own program.
        used_bytes = sum(set(_iter_memory_sizes(process.pid)))
        if used_bytes > spec.max_memory_bytes:
            raise MemoryExceeded(f"{spec.name} needs more than {spec.max_memory_bytes // 10**6} MB")
    return process.wait(timeout=deadline - time.monotonic())


def _iter_memory_sizes(pid: int) -> Iterator[int]:
    """Yield the bytes that a process and each descendant have written to. Only Linux tells."""
    with contextlib.suppress(OSError):  # the process has ended
        _, resident_pages, shared_pages, *_ = Path(f"/proc/{pid}/statm").read_bytes().split()
        yield (int(resident_pages) - int(shared_pages)) * os.sysconf("SC_PAGE_SIZE")
        for children_file in Path(f"/proc/{pid}/task").glob("*/children"):
            for child_pid in children_file.read_bytes().split():
                yield from _iter_memory_sizes(int(child_pid))


def _kill_and_reap_process(process: subprocess.Popen[bytes]) -> None:
    """Kill the program's process group and wait for the program.

    The group outlives the program if a child keeps running.
    """
    _kill_process_group(process)
    process.wait()
    # As the first process of a container, Interlock inherits the program's children, which would stay zombies.
    with contextlib.suppress(ChildProcessError):
        while True:
            os.waitpid(-process.pid, 0)


def _kill_process_group(process: subprocess.Popen[bytes]) -> None:
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(process.pid, 9)


def _drain_pipe(
    pipe: object, buffer: bytearray, max_output_bytes: int, on_output: Callable[[bytes], None] | None
) -> None:
    """Read a pipe to its end and close it.

    Chunks are added to `buffer` and passed to `on_output` until the buffer exceeds `max_output_bytes`; the
    rest is discarded. The reading thread closes the pipe, because a process that left the program's process
    group may hold it open for a long time.
    """
    with cast(io.BufferedReader, pipe):
        while chunk := cast(io.BufferedReader, pipe).read1(65536):
            if len(buffer) <= max_output_bytes:
                buffer.extend(chunk)
                if on_output is not None:
                    on_output(chunk)


def _write_stdin_and_close(pipe: object, stdin_bytes: bytes) -> None:
    # A program may exit before it has read all input. That is not an error here, because its exit is reported
    # anyway.
    with contextlib.suppress(OSError, ValueError):
        getattr(pipe, "write")(stdin_bytes)  # noqa: B009 - as above
    with contextlib.suppress(OSError):
        getattr(pipe, "close")()  # noqa: B009

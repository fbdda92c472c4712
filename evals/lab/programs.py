"""Starts the lab's programs, and keeps a signal from leaving any of them, or their state, behind."""

from __future__ import annotations

import os
import signal
import subprocess  # noqa: TID251
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from types import FrameType

from evals.lab.scenarios import LabError

_SHOWN_CHARS = 4000


def this_interlock() -> Path:
    """Return the `interlock` command of the running environment."""
    return Path(sys.executable).with_name("interlock")


def run(
    argv: Sequence[str | Path],
    *,
    environment: Mapping[str, str] | None = None,
    cwd: Path | None = None,
    stdin: str = "",
    seconds: float = 1800,
    accept: Sequence[int] = (0,),
) -> str:
    """Run a program and return its output. An interrupt or the time limit ends it and its children.

    Raises:
        LabError: when it is missing, is too slow, or ends with a code that is not accepted; a code other than 0 needs output.
    """
    command, pipe = " ".join([Path(argv[0]).name, *map(str, argv[1:])]), subprocess.PIPE
    try:
        process = subprocess.Popen(
            argv, stdin=pipe, stdout=pipe, stderr=pipe, env=environment, cwd=cwd, start_new_session=True,
            encoding="utf-8", errors="replace",
        )  # fmt: skip
    except OSError as error:
        raise LabError(f"cannot start {argv[0]}: {error.strerror}; install it or name its path") from None
    with process:
        try:
            output, errors = process.communicate(stdin, seconds)
        except subprocess.TimeoutExpired:
            raise LabError(f"{command} took more than {seconds:.0f} s") from None
        finally:
            if process.returncode is None:
                with uninterrupted(), suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGTERM)
                    process.communicate()
    if process.returncode not in accept or (process.returncode and not output):
        output_ends = [stream[-_SHOWN_CHARS:].strip() for stream in (output, errors) if stream.strip()]
        raise LabError("\n".join([f"{command} ended with {process.returncode}:", *output_ends]))
    return output


@contextmanager
def run_in_background(
    argv: Sequence[str], environment: Mapping[str, str]
) -> Iterator[subprocess.Popen[bytes]]:
    """Run a program for the length of the block, then end it and its children."""
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, env=environment, start_new_session=True) as process:
        try:
            yield process
        finally:
            with uninterrupted(), suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)
                process.wait()


@contextmanager
def interruptible() -> Iterator[None]:
    """Treat SIGTERM and SIGHUP like Ctrl-C, so that cleanup runs."""
    with _handling(signal.default_int_handler):
        yield


@contextmanager
def uninterrupted() -> Iterator[None]:
    """Let cleanup finish in spite of a second Ctrl-C."""
    with _handling(lambda *_: None):
        yield


@contextmanager
def _handling(handler: Callable[[int, FrameType | None], object]) -> Iterator[None]:
    before = {each: signal.signal(each, handler) for each in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)}
    try:
        yield
    finally:
        for each, former in before.items():
            signal.signal(each, former)

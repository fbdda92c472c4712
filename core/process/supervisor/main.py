"""Watches one confined run until the program ends, passes a limit, or loses Interlock."""

from __future__ import annotations

import marshal
import os
import select
import sys
import time

from .job import CANNOT_CONFINE, Job
from .kernel import call_libc, open_process
from .start import start_confined_program
from .usage import describe_exceeded_limit, list_run_processes

_PR_SET_CHILD_SUBREAPER = 36
_SIGKILL = 9
_SIGNAL_EXIT_BASE = 128
_MIN_CHECK_SECONDS = 0.1
_MAX_CHECK_SECONDS = 2.0
_PAUSE_PER_CHECK_SECOND = 50
"""Checks use about one fiftieth of a processor, however many files there are."""
_MAX_KILL_SECONDS = 2.0


def supervise_program(encoded_job: str, argv: list[str]) -> None:
    """Run `argv` confined, and exit with its exit code once all its processes have ended."""
    job = Job(**marshal.loads(bytes.fromhex(encoded_job)))  # noqa: S302 - written by Interlock
    exit_code = 1
    try:
        # Orphans become our children, so we can wait for them.
        call_libc("prctl", _PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
        parent = open_process(job.parent_pid)
        child_pid, listener = start_confined_program(job, argv)
        exit_code = _watch_program(job, parent, child_pid, listener)
    except OSError as error:
        sys.stderr.write(f"{CANNOT_CONFINE}{error}\n")
    finally:
        _end_run(job)
    os._exit(exit_code)


def _end_run(job: Job) -> None:
    have_all_ended = _kill_run_processes()
    if os.getppid() != job.parent_pid:
        _remove_private_folders(job)
    if not have_all_ended:
        os.killpg(os.getpid(), _SIGKILL)


def _watch_program(job: Job, parent: int, child_pid: int, listener: int | None) -> int:
    poller = select.poll()
    for descriptor in (parent, open_process(child_pid), listener):
        if descriptor is not None:
            poller.register(descriptor, select.POLLIN)
    next_check_at = time.monotonic() + _MIN_CHECK_SECONDS
    while os.getppid() == job.parent_pid:
        events = dict(poller.poll(max(next_check_at - time.monotonic(), 0) * 1000))
        if listener is not None and events.get(listener, 0) & select.POLLIN:
            # Git makes no supervised call, and so does not pay for this import.
            from .calls import answer_next_call

            answer_next_call(job, listener)
        if (exit_code := _reap_children(child_pid)) is not None:
            return exit_code
        if (check_started_at := time.monotonic()) < next_check_at:
            continue
        if excess := describe_exceeded_limit(job):
            sys.stderr.write(f"the sandbox ended the program: {excess}\n")
            break
        pause = (time.monotonic() - check_started_at) * _PAUSE_PER_CHECK_SECOND
        next_check_at = time.monotonic() + min(max(pause, _MIN_CHECK_SECONDS), _MAX_CHECK_SECONDS)
    return _SIGNAL_EXIT_BASE + _SIGKILL


def _reap_children(program_pid: int) -> int | None:
    """Collect the children that have ended. Return the program's exit code, as a shell would, if it is one."""
    while True:
        pid, status = os.waitpid(-1, os.WNOHANG)
        if pid == 0:
            return None
        if pid == program_pid:
            exit_code = os.waitstatus_to_exitcode(status)
            return exit_code if exit_code >= 0 else _SIGNAL_EXIT_BASE - exit_code


def _kill_run_processes() -> bool:
    """Kill and collect the program's processes. Return False if they multiply faster than that."""
    deadline = time.monotonic() + _MAX_KILL_SECONDS
    while time.monotonic() < deadline:
        try:
            if os.waitpid(-1, os.WNOHANG)[0]:
                continue
        except ChildProcessError:
            return True
        for pid in list_run_processes():
            _kill_process(pid)
        time.sleep(0.001)
    return False


def _kill_process(pid: int) -> None:
    try:
        os.kill(pid, _SIGKILL)
    except ProcessLookupError:
        return


def _remove_private_folders(job: Job) -> None:
    import shutil

    shutil.rmtree(job.scratch, ignore_errors=True)
    if job.proxy_path:
        shutil.rmtree(os.path.dirname(job.proxy_path), ignore_errors=True)

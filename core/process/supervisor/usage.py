"""Finds the processes of a run, and measures what the kernel cannot limit without a namespace."""

from __future__ import annotations

import os

from .job import Job

_MIN_ENTRY_BYTES = 512


def is_in_run(pid: int) -> bool:
    """Return whether a process or thread is the program's. None of them can leave the supervisor's group."""
    try:
        return pid > 0 and pid != os.getpid() and os.getpgid(pid) == os.getpid()
    except OSError:
        return False


def list_run_processes() -> list[int]:
    return [int(name) for name in os.listdir("/proc") if name.isdecimal() and is_in_run(int(name))]


def describe_exceeded_limit(job: Job) -> str:
    """Return which limit the run has passed, or ''."""
    if sum(map(_count_threads, list_run_processes())) > job.max_threads:
        return f"it started more than {job.max_threads} processes and threads"
    try:
        used_bytes = _measure_folder(job.scratch)
    except OSError as error:
        return f"its files cannot be measured ({error.strerror})"
    if used_bytes > job.max_bytes:
        return f"it wrote more than {job.max_bytes // 10**6} MB"
    return ""


def _count_threads(pid: int) -> int:
    try:
        return len(os.listdir(f"/proc/{pid}/task"))
    except OSError:
        return 0


def _measure_folder(root: str) -> int:
    used_bytes = 0
    folders = [root]
    while folders:
        try:
            entries = list(os.scandir(folders.pop()))
        except FileNotFoundError, NotADirectoryError:
            continue
        used_bytes += sum(map(_measure_entry, entries))
        folders += [entry.path for entry in entries if entry.is_dir(follow_symlinks=False)]
    return used_bytes


def _measure_entry(entry: os.DirEntry[str]) -> int:
    try:
        return max(entry.stat(follow_symlinks=False).st_blocks * 512, _MIN_ENTRY_BYTES)
    except FileNotFoundError, NotADirectoryError:
        return 0

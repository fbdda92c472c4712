"""Measures, limits and signals a process together with its children, as a container runtime does. Linux only."""

from __future__ import annotations

import os
import re
import signal
import threading
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

_PERIOD_SECONDS = 0.1
_TICK_SECONDS = 1 / os.sysconf("SC_CLK_TCK")
_PERIODS_PER_LISTING = 5


def list_family(pid: int) -> list[int]:
    """List the process and its descendants, parents first."""
    family = [pid]
    with suppress(OSError):
        for task in Path(f"/proc/{pid}/task").iterdir():
            for child in _read_process_file(pid, f"task/{task.name}/children").split():
                family += list_family(int(child))
    return family


def sum_cpu_seconds(pids: Iterable[int]) -> float:
    """Include the children that have ended."""
    tick_count = 0
    for pid in pids:
        fields = _read_process_file(pid, "stat").rpartition(")")[2].split()
        tick_count += sum(map(int, fields[11:15]))
    return tick_count * _TICK_SECONDS


def sum_private_mib(pids: Iterable[int]) -> float:
    """Leave out mapped files, which the kernel can drop under a memory limit."""
    statuses = "".join(_read_process_file(pid, "status") for pid in pids)
    return sum(map(int, re.findall(r"RssAnon:\s+(\d+)", statuses))) / 1024


def signal_processes(pids: Iterable[int], number: signal.Signals) -> None:
    for pid in pids:
        with suppress(ProcessLookupError):
            os.kill(pid, number)


@contextmanager
def limit_cpu(pid: int, cores: float) -> Iterator[None]:
    """Stop the family for the rest of each 100 ms in which it has used its share. An overrun is paid back."""
    has_ended = threading.Event()
    thread = threading.Thread(target=_enforce_quota, args=(pid, cores, has_ended), daemon=True)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


def _enforce_quota(pid: int, cores: float, has_ended: threading.Event) -> None:
    family = list_family(pid)
    allowed_seconds = sum_cpu_seconds(family)
    period_end = time.monotonic()
    while not has_ended.is_set():
        family = list_family(pid)
        for _ in range(_PERIODS_PER_LISTING):
            period_end += _PERIOD_SECONDS
            allowed_seconds = min(allowed_seconds, sum_cpu_seconds(family))
            allowed_seconds += cores * _PERIOD_SECONDS
            _run_period(family, allowed_seconds, period_end)
    signal_processes(family, signal.SIGCONT)


def _run_period(family: list[int], allowed_seconds: float, period_end: float) -> None:
    while sum_cpu_seconds(family) < allowed_seconds:
        signal_processes(family, signal.SIGCONT)
        if time.monotonic() >= period_end:
            return
        time.sleep(_TICK_SECONDS)
    signal_processes(family, signal.SIGSTOP)
    time.sleep(max(0, period_end - time.monotonic()))


def _read_process_file(pid: int, name: str) -> str:
    try:
        return Path(f"/proc/{pid}/{name}").read_text(encoding="utf-8")
    except OSError:  # the process or thread has ended
        return ""

"""Samples memory, leases and locks every second, and prints the progress."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from typing import Self

import click
import psycopg

from evals.bench.outage.client import start_thread
from evals.bench.outage.figures import MEMORY_TARGET, build_figure
from evals.bench.outage.rig import Rig
from evals.bench.report import Figure

_SAMPLES_PER_LINE = 10
_EXPIRED_LEASES_QUERY = """SELECT key FROM inbox WHERE finished_at IS NULL AND leased_until::timestamptz < now()
    UNION ALL SELECT name FROM job WHERE leased_until::timestamptz < now()"""
_LOCK_WAITERS_QUERY = "SELECT pid FROM pg_stat_activity WHERE wait_event_type = 'Lock'"


class Monitor:
    """Watches the installation within a `with` block."""

    def __init__(self, rig: Rig) -> None:
        self._rig = rig
        self._started_at = time.monotonic()
        self._cpu_before = rig.read_cpu_seconds()
        self._first_question = len(rig.chat.questions)
        self._memory_samples: list[float] = []
        self._lock_waiter_counts: list[int] = []
        self._expired_leases: set[tuple[str]] = set()
        self._has_ended = threading.Event()
        self._has_all_samples = False

    def __enter__(self) -> Self:
        self._thread = start_thread(self._take_samples)
        return self

    def __exit__(self, *_: object) -> None:
        self._has_ended.set()
        self._thread.join()

    def iter_figures(self) -> Iterator[Figure]:
        seconds = time.monotonic() - self._started_at
        cpu_seconds = self._rig.read_cpu_seconds() - self._cpu_before
        yield build_figure("duration", seconds, "s")
        yield build_figure("CPU", cpu_seconds, "s")
        yield build_figure("mean load of a replica", cpu_seconds / seconds / len(self._rig.replicas), "cores")
        yield build_figure("peak memory of a replica", max(self._memory_samples), "MiB", MEMORY_TARGET)
        yield build_figure("lock waiters, most", max(self._lock_waiter_counts), "connections")
        expired_names = ", ".join(name for (name,) in sorted(self._expired_leases))
        yield build_figure("expired leases", len(self._expired_leases), "", "= 0", peer=expired_names)
        # A lease that is taken over between two samples shows as a question that starts again.
        questions = self._rig.chat.questions[self._first_question :]
        repeated_count = sum(self._rig.model.count_repeated_calls(question.tag) for question in questions)
        yield build_figure("model calls paid twice", repeated_count, "", "= 0")
        if not self._has_all_samples:
            yield build_figure("sampling broke off", 1, "", "= 0")

    def _take_samples(self) -> None:
        with psycopg.connect(self._rig.database_url, autocommit=True) as connection:
            while not self._has_all_samples:
                self._memory_samples.append(max(replica.read_memory_mib() for replica in self._rig.replicas))
                self._expired_leases.update(connection.execute(_EXPIRED_LEASES_QUERY))
                self._lock_waiter_counts.append(connection.execute(_LOCK_WAITERS_QUERY).rowcount)
                if len(self._memory_samples) % _SAMPLES_PER_LINE == 0:
                    self._print_progress()
                self._has_all_samples = self._has_ended.wait(1)

    def _print_progress(self) -> None:
        questions = self._rig.chat.questions
        answered_count = sum(question.count_answers() > 0 for question in questions)
        click.echo(
            f"{time.monotonic() - self._started_at:5.0f} s: {answered_count} of {len(questions)} answered,"
            f" {self._rig.read_cpu_seconds() - self._cpu_before:.0f} CPU s, {self._memory_samples[-1]:.0f} MiB,"
            f" {len(self._rig.model.calls)} model calls, expired leases: {len(self._expired_leases)}"
        )

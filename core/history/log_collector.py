"""Reads the last log lines of containers before the cluster discards them.

A log is read when its run ends and when its pod is marked for deletion. A terminating container is also
followed, to get what it writes while it shuts down. A pod that is deleted by force, or whose node is lost,
cannot be read any more. For that case running containers are sampled in turn at a limited rate, and the last
sample is stored. Samples stay in memory until then.
"""

from __future__ import annotations

import queue
import re
import threading
import zlib
from collections import OrderedDict
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import partial

from interlock.core.cancellation import Stop, Stopped, use_stop_signal
from interlock.core.clock import Clock
from interlock.core.clusters.history_records import build_record_id
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_secrets import hide_pod_secrets
from interlock.core.clusters.transport import encode_path_segment
from interlock.core.clusters.watch import ResourceWatcher, StreamingTransport, WatchedObject
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView
from interlock.core.history.retained_logs import RetainedLog
from interlock.core.history.settings import HistorySettings
from interlock.core.redaction import Redactor
from interlock.core.text.wording import parse_time_or_none

MAX_LOG_BYTES = 100_000
MAX_SAMPLE_BYTES = 32_000_000
"""Memory for the compressed samples of one cluster. The oldest sample is dropped first."""
_MAX_RESPONSE_BYTES = 2_000_000
_READER_COUNT, _MAX_FOLLOWERS, _MAX_PENDING_READS = 4, 16, 5000
_FOLLOW_SECONDS = 60
_MIN_SAMPLE_INTERVAL = timedelta(seconds=20)
_RECENT_END = timedelta(hours=1)
"""When recording starts, the runs that ended within this time are read."""
_TIME_RESOLUTION = timedelta(seconds=2)
_FIRST_RUNS, _LAST_RUNS = 2, 3
"""Of a container that restarts again and again, the first and the last runs are stored."""
_TIMESTAMP_PATTERN = re.compile(r"\d{4}-\d\d-\d\dT\S+")
_CRON_JOB_SUFFIX_PATTERN = re.compile(r"-\d{8,}$")


@dataclass(frozen=True)
class _Run:
    """One run of a container. `log` describes it and has no text yet."""

    log: RetainedLog
    pod_spec: JsonView
    is_previous: bool = False
    ended_at: datetime | None = None
    started_at: datetime | None = None

    @property
    def has_ended(self) -> bool:
        return self.log.exit_code is not None


@dataclass(frozen=True)
class _Sample:
    run: int
    read_at: datetime
    compressed_text: bytes


class LogCollector:
    """A listener of pod watches that passes each log to `save_log`. It hides only the pod's own secrets."""

    def __init__(
        self,
        cluster: str,
        transport: StreamingTransport,
        settings: HistorySettings,
        clock: Clock,
        save_log: Callable[[RetainedLog], None],
    ) -> None:
        self._cluster, self._transport, self._settings, self._clock = cluster, transport, settings, clock
        self._save_log = save_log
        self._stop = Stop()
        self._threads: list[threading.Thread] = []
        self._pending_reads: queue.Queue[Callable[[], None] | None] = queue.Queue()
        self._follower_slots = threading.Semaphore(_MAX_FOLLOWERS)
        self._lock = threading.Lock()
        self._pods_by_watcher: dict[ResourceWatcher, dict[str, WatchedObject]] = {}
        self._sampling_order: OrderedDict[str, tuple[WatchedObject, datetime | None]] = OrderedDict()
        self._samples: OrderedDict[tuple[str, str], _Sample] = OrderedDict()
        self._sample_bytes = 0

    def start(self) -> None:
        targets = [self._run_pending_reads] * _READER_COUNT
        if self._settings.log_samples_per_minute:
            targets.append(self._sample_pods_in_turn)
        self._threads = [self._start_thread(target) for target in targets]

    def stop(self) -> None:
        self._stop.set()
        for _ in self._threads:
            self._pending_reads.put(None)
        for thread in self._threads:
            thread.join()

    def handle_list(self, watcher: ResourceWatcher, objects: Sequence[WatchedObject]) -> None:
        with self._lock:
            old_pods = self._pods_by_watcher.get(watcher, {})
            new_pods = self._pods_by_watcher[watcher] = {pod.uid: pod for pod in objects}
            for pod in objects:
                self._sampling_order[pod.uid] = pod, None
        changed_pods = [
            (old_pods.get(uid), new_pods.get(uid))
            for uid in {**old_pods, **new_pods}
            if old_pods.get(uid) != new_pods.get(uid)
        ]

        def handle_changed_pods() -> None:
            for old, new in changed_pods:
                self._stop.raise_if_set()
                self._handle_pod_change(old, new)

        self._pending_reads.put(handle_changed_pods)

    def handle_change(
        self, watcher: ResourceWatcher, old: WatchedObject | None, new: WatchedObject | None
    ) -> None:
        with self._lock:
            pods = self._pods_by_watcher.setdefault(watcher, {})
            if old:
                pods.pop(old.uid, None)
            if new:
                pods[new.uid] = new
                # A pod that changes is more likely to disappear soon than one that does not.
                self._sampling_order[new.uid] = new, self._sampling_order.get(new.uid, (new, None))[1]
                self._sampling_order.move_to_end(new.uid, last=False)
        self._handle_pod_change(old, new)

    def sample_next_pod(self) -> int:
        """Read the running containers of the pod whose turn it is. Return the number of requests."""
        now = self._clock.now()
        with self._lock:
            due_pods = (
                pod
                for pod, sampled_at in self._sampling_order.values()
                if sampled_at is None or now - sampled_at >= _MIN_SAMPLE_INTERVAL
            )
            if (watched_pod := next(due_pods, None)) is None:
                return 0
            self._sampling_order[watched_pod.uid] = watched_pod, now
            self._sampling_order.move_to_end(watched_pod.uid)
        runs = [run for run in self._iter_runs(watched_pod.parse()) if not run.has_ended]
        for run in runs:
            if text := self._fetch_log(run, is_previous=False):
                self._store_sample(watched_pod.uid, run, text)
        return len(runs)

    def _handle_pod_change(self, old: WatchedObject | None, new: WatchedObject | None) -> None:
        if new is None:
            if old:
                self._save_samples_of_deleted_pod(old.parse())
            return
        pod, old_pod = new.parse(), old.parse() if old else KubeObject({})
        known_ends = {(run.log.container, run.log.run) for run in self._iter_runs(old_pod) if run.has_ended}
        has_begun_deletion = _is_terminating(pod) and not _is_terminating(old_pod)
        for run in self._iter_runs(pod):
            if run.has_ended:
                is_recent = run.ended_at is None or self._clock.now() - run.ended_at <= _RECENT_END
                if (run.log.container, run.log.run) not in known_ends and (old or is_recent):
                    self._submit_task(partial(self._read_and_save, run))
            elif has_begun_deletion:
                self._submit_task(partial(self._read_and_save, run))
                if self._follower_slots.acquire(blocking=False):
                    self._start_thread(partial(self._follow_until_exit, run))

    def _submit_task(self, task: Callable[[], None]) -> None:
        """Queue work for the reader threads, so that a watch never waits. Beyond the limit the log is lost."""
        if self._pending_reads.qsize() < _MAX_PENDING_READS:
            self._pending_reads.put(task)

    def _read_and_save(self, run: _Run) -> None:
        # If the container restarted since its status was written, the run has become the previous one.
        for is_previous in dict.fromkeys((run.is_previous, run.has_ended)):
            if text := self._fetch_log(run, is_previous=is_previous):
                self._save_text(run, text, self._clock.now(), has_last_line=run.has_ended)
                return

    def _follow_until_exit(self, run: _Run) -> None:
        path, params = self._build_log_request(run)
        lines: list[bytes] = []
        try:
            for line in self._transport.stream_lines(
                path, {**params, "follow": "true"}, idle_seconds=_FOLLOW_SECONDS
            ):
                lines.append(line)
        except InterlockError:
            has_exited = False
        else:
            has_exited = sum(map(len, lines)) + len(lines) < _MAX_RESPONSE_BYTES
        finally:
            self._follower_slots.release()
        if text := _select_lines_of_run(b"\n".join(lines), run):
            self._save_text(run, text, self._clock.now(), has_last_line=has_exited)

    def _fetch_log(self, run: _Run, *, is_previous: bool) -> str:
        path, params = self._build_log_request(run)
        try:
            reply = self._transport.get(path, {**params, "previous": str(is_previous).lower()}, accept="*/*")
        except InterlockError:
            return ""
        return _select_lines_of_run(reply.body, run)

    def _build_log_request(self, run: _Run) -> tuple[str, dict[str, str]]:
        log = run.log
        path = (
            f"/api/v1/namespaces/{encode_path_segment(log.namespace)}/pods/{encode_path_segment(log.pod)}/log"
        )
        return path, {
            "container": log.container,
            "timestamps": "true",
            "tailLines": str(self._settings.log_lines),
            "limitBytes": str(_MAX_RESPONSE_BYTES),
        }

    def _save_text(self, run: _Run, text: str, read_at: datetime, *, has_last_line: bool) -> None:
        has_first_line = text.count("\n") < self._settings.log_lines
        update = {
            "text": hide_pod_secrets(text, run.pod_spec, Redactor()),
            "at": read_at,
            "has_last_line": has_last_line,
            "has_first_line": has_first_line,
        }
        self._save_log(run.log.model_copy(update=update))

    def _store_sample(self, pod_uid: str, run: _Run, text: str) -> None:
        sample = _Sample(run.log.run, self._clock.now(), zlib.compress(text.encode(), 1))
        with self._lock:
            if pod_uid not in self._sampling_order:
                return
            self._pop_sample((pod_uid, run.log.container))
            self._samples[pod_uid, run.log.container] = sample
            self._sample_bytes += len(sample.compressed_text)
            while self._sample_bytes > MAX_SAMPLE_BYTES:
                self._pop_sample(next(iter(self._samples)))

    def _pop_sample(self, key: tuple[str, str]) -> _Sample | None:
        sample = self._samples.pop(key, None)
        self._sample_bytes -= len(sample.compressed_text) if sample else 0
        return sample

    def _save_samples_of_deleted_pod(self, pod: KubeObject) -> None:
        """Save the pod's samples. The store keeps a later read of the same run in place of a sample."""
        runs = {(run.log.container, run.log.run): run for run in self._iter_runs(pod)}
        with self._lock:
            self._sampling_order.pop(pod.uid, None)
            samples = {
                container: self._pop_sample((pod.uid, container)) for container in {name for name, _ in runs}
            }
        for container, sample in samples.items():
            if sample and (run := runs.get((container, sample.run))):
                self._submit_task(partial(self._save_sample, run, sample))

    def _save_sample(self, run: _Run, sample: _Sample) -> None:
        self._save_text(
            run, zlib.decompress(sample.compressed_text).decode(), sample.read_at, has_last_line=False
        )

    def _iter_runs(self, pod: KubeObject) -> Iterator[_Run]:
        """Yield the runs that a pod's status shows. An init container that succeeded is left out."""
        for status_field in ("initContainerStatuses", "containerStatuses"):
            for status in pod.get_children("status", status_field):
                restart_count = status.get_int("restartCount") or 0
                state = status.get_child("state", "terminated") or status.get_child("state", "running")
                if status_field == "initContainerStatuses" and state.get_int("exitCode") == 0:
                    continue
                if state:
                    yield self._build_run(pod, status, state, restart_count)
                # While a container waits for its restart, the count does not yet include that restart.
                if (last_state := status.get_child("lastState", "terminated")) and (
                    restart_count or not state
                ):
                    run = self._build_run(
                        pod, status, last_state, restart_count - 1 if state else restart_count
                    )
                    yield replace(run, is_previous=True)

    def _build_run(self, pod: KubeObject, status: JsonView, state: JsonView, number: int) -> _Run:
        slot = number if number < _FIRST_RUNS else _FIRST_RUNS + number % _LAST_RUNS
        log = RetainedLog(
            id=build_record_id((self._cluster, str(pod), pod.uid, status.get_text("name"), str(slot))),
            namespace=pod.namespace,
            pod=pod.name,
            workload=_get_workload_name(pod),
            at=self._clock.now(),
            container=status.get_text("name"),
            run=number,
            text="",
            node=pod.get_text("spec", "nodeName"),
            image=status.get_text("image"),
            labels=pod.labels,
            reason=state.get_text("reason"),
            exit_code=state.get_int("exitCode"),
        )
        return _Run(
            log,
            pod.get_child("spec"),
            started_at=state.get_time("startedAt"),
            ended_at=state.get_time("finishedAt"),
        )

    def _start_thread(self, target: Callable[[], None]) -> threading.Thread:
        def run_until_stopped() -> None:
            with suppress(Stopped), use_stop_signal(self._stop):
                target()

        thread = threading.Thread(target=run_until_stopped, name="history-logs", daemon=True)
        thread.start()
        return thread

    def _run_pending_reads(self) -> None:
        while read := self._pending_reads.get():
            self._stop.raise_if_set()
            read()

    def _sample_pods_in_turn(self) -> None:
        while True:
            self._stop.wait(max(self.sample_next_pod(), 1) * 60 / self._settings.log_samples_per_minute)


def _is_terminating(pod: KubeObject) -> bool:
    return bool(pod.get_text("metadata", "deletionTimestamp"))


def _get_workload_name(pod: KubeObject) -> str:
    """Return the name of the pod's controller, or of the Deployment or CronJob behind that controller."""
    kind, name = pod.controller or ("", "")
    if kind == "ReplicaSet":
        return name.rpartition("-")[0] or name
    return _CRON_JOB_SUFFIX_PATTERN.sub("", name) if kind == "Job" else name


def _select_lines_of_run(body: bytes, run: _Run) -> str:
    """Return the timestamped lines of a response, or '' if they belong to another run.

    For a container that is gone, the kubelet answers 200 with a message that has no timestamp.
    """
    lines = [line for line in body.decode(errors="replace").split("\n") if _TIMESTAMP_PATTERN.match(line)]
    first_time = parse_time_or_none(lines[0].partition(" ")[0]) if lines else None
    last_time = parse_time_or_none(lines[-1].partition(" ")[0]) if lines else None
    if first_time is None or last_time is None:
        return ""
    if run.ended_at and first_time > run.ended_at + _TIME_RESOLUTION:
        return ""
    if run.started_at and last_time < run.started_at - _TIME_RESOLUTION:
        return ""
    return "".join(f"{line}\n" for line in lines)

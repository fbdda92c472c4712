"""Finds the current problems for the home page.

Threat: readers share a diagnosis, so one sees a namespace that is refused to them, or misses a problem that
the other could not see.

Mechanism: a diagnosis is shared only between readers with the same view of the cluster, and only after the
audience check that also guards a shared answer.
"""

from __future__ import annotations

import threading
import time
from collections import defaultdict
from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass

from cachetools import TLRUCache

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.agent.access.visibility.cluster_view import describe_cluster_view
from interlock.agent.runtime import Runtime
from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.reader import Listing
from interlock.core.clusters.time_limits import limit_cluster_wait, use_read_time_limits
from interlock.core.clusters.transport import NoResponse
from interlock.core.errors import InterlockError
from interlock.core.evidence.provenance import CallRecord
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest
from interlock.tools.analysis.diagnose.problem import Problem, parse_problems
from interlock.tools.analysis.diagnose.report.data import DiagnosisReport
from interlock.tools.analysis.fleet.diagnosis_slots import DiagnosisSlots, sample_deployments
from interlock.tools.registry import ToolRunner

CACHE_SECONDS = 60.0
MAX_PROBLEMS = 6
_MAX_CACHED_READERS, _MAX_PARALLEL_CLUSTERS = 1_000, 16


@dataclass(frozen=True)
class CurrentProblems:
    """The ongoing problems, worst first and at most `MAX_PROBLEMS`.

    If the diagnosis failed, `problem` gives the reason and `hint` says what to do. `is_partial`
    is true if the reader may not see every namespace, or if the cluster stopped answering.
    """

    troubles: tuple[Problem, ...] = ()
    problem: str = ""
    hint: str = ""
    is_partial: bool = False
    caveat: str = ""
    """What speaks against an all-clear."""
    coverage: str = ""
    has_failing_work: bool = False


@dataclass(frozen=True)
class _Diagnosis:
    """A finished diagnosis. `calls` is None if it failed; only its own reader then sees the error.

    That a cluster does not respond is shared, so that each reader does not wait for it again.
    """

    made_at: float
    overview: CurrentProblems
    evidence_id: str = ""
    calls: tuple[CallRecord, ...] | None = None
    is_unreachable: bool = False


class CurrentProblemsCache:
    """Diagnoses everything that a reader may see, and shares the result for a minute. Thread-safe."""

    def __init__(self, runtime: Runtime, monotonic: Callable[[], float] = time.monotonic) -> None:
        self._runtime = runtime
        self._monotonic = monotonic
        self._lock = threading.Lock()
        self._diagnosis_locks: defaultdict[str, threading.Lock] = defaultdict(threading.Lock)
        self._slots = DiagnosisSlots()
        self._diagnoses = TLRUCache[Hashable, _Diagnosis](
            _MAX_CACHED_READERS, lambda _key, diagnosis, _now: diagnosis.made_at + CACHE_SECONDS, monotonic
        )

    def get_cached_problems(self, reader: Principal, cluster: str = "") -> CurrentProblems | None:
        """Return what the reader was shown less than a minute ago, or None. This reads no cluster."""
        cluster = cluster or self._runtime.clusters.default
        diagnosis = self._get_recent_diagnosis((reader, cluster, self._read_demo_state()))
        return diagnosis.overview if diagnosis else None

    def get_fleet_problems(self, reader: Principal, clusters: Sequence[str]) -> dict[str, CurrentProblems]:
        """Return the reader's view of each cluster. The clusters are read in parallel, each within its time limit."""

        def get_problems_in_time(cluster: str) -> CurrentProblems:
            with limit_cluster_wait(self._runtime.clusters.directory.seconds_per_cluster):
                return self.get_problems(reader, cluster)

        return dict(
            zip(clusters, map_in_threads(get_problems_in_time, clusters, _MAX_PARALLEL_CLUSTERS), strict=True)
        )

    def get_problems(self, reader: Principal, cluster: str = "") -> CurrentProblems:
        """Return the reader's view of a cluster, and diagnose it unless a recent diagnosis can be shared.

        Only one diagnosis of a cluster runs at a time, which bounds the memory.
        """
        cluster = cluster or self._runtime.clusters.default
        if overview := self.get_cached_problems(reader, cluster):
            return overview
        demo_state = self._read_demo_state()
        tool_runner = self._runtime.calls(reader, "", cluster=cluster)
        with use_read_time_limits(tool_runner.time_limits):
            view = describe_cluster_view(self._runtime, reader, cluster)
        with self._lock:
            diagnosis_lock = self._diagnosis_locks[cluster]
        with diagnosis_lock:
            diagnosis = self._get_recent_diagnosis((view, demo_state))
            if (
                diagnosis
                and diagnosis.calls
                and can_all_see_call_results(self._runtime, [reader], diagnosis.calls)
            ):
                self._runtime.audit.note(
                    "evidence.shared", {"principal": reader.id, "evidence": diagnosis.evidence_id}
                )
            elif diagnosis is None or not diagnosis.is_unreachable:
                diagnosis = self._diagnose_cluster(tool_runner, cluster)
                self._store_diagnosis((view, demo_state), diagnosis)
        self._store_diagnosis((reader, cluster, demo_state), diagnosis)
        return diagnosis.overview

    def _read_demo_state(self) -> str:
        """Return what was written to the demo's cluster, where a change takes effect at once."""
        demo = self._runtime.demo
        return demo.state_file.read().model_dump_json() if demo else ""

    def _get_recent_diagnosis(self, key: Hashable) -> _Diagnosis | None:
        with self._lock:
            return self._diagnoses.get(key)

    def _store_diagnosis(self, key: Hashable, diagnosis: _Diagnosis) -> None:
        with self._lock:
            self._diagnoses[key] = diagnosis

    def _diagnose_cluster(self, tool_runner: ToolRunner, cluster: str) -> _Diagnosis:
        redact = self._runtime.redactor.clean_text
        try:
            sample = self._sample_cluster_size(tool_runner, cluster)
            with self._slots.reserve_slot(sample):
                report = tool_runner.call_tool("diagnose", {})
            if not parse_problems(report.data):
                tool_runner.time_limits.raise_if_not_responding(cluster)
        except InterlockError as error:
            failure = CurrentProblems(problem=redact(error.message), hint=redact(error.hint or ""))
            return _Diagnosis(self._monotonic(), failure, is_unreachable=isinstance(error, NoResponse))
        diagnosis = view_json(report.data)
        data = report.parse_data(DiagnosisReport)
        active_troubles = tuple(problem for problem in data.problems if problem.state == "active")[
            :MAX_PROBLEMS
        ]
        is_partial = bool(tool_runner.time_limits.find_interruption(cluster) or (sample and sample.warnings))
        coverage = data.coverage.describe() if data.coverage else ""
        overview = CurrentProblems(
            active_troubles,
            is_partial=is_partial,
            caveat=data.caveat or "",
            coverage=coverage,
            has_failing_work=data.harm is not None,
        )
        if (
            not (active_troubles or data.caveat)
            and cluster
            and diagnosis.get_text("verdict", "state") == "unknown"
        ):
            overview = CurrentProblems(problem=diagnosis.get_text("verdict", "summary"))
        return _Diagnosis(self._monotonic(), overview, report.id, tuple(report.list_call_records()))

    def _sample_cluster_size(self, tool_runner: ToolRunner, cluster: str) -> Listing | None:
        """Read a sample of a cluster that is one of several. Raises PolicyDenied if it may not be diagnosed."""
        if len(tool_runner.cluster_names) < 2:
            return None
        tool_runner.require_permission(AuthzRequest("diagnose", cluster))
        with use_read_time_limits(tool_runner.time_limits):
            return sample_deployments(tool_runner.get_cluster_reader(cluster))

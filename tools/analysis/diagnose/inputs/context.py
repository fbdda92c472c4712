"""Defines the diagnosis context that all checks read."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import timedelta
from functools import cached_property
from typing import TYPE_CHECKING

from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.revisions import Revision
from interlock.core.evidence.gaps import Gap, report_gap
from interlock.core.formats.mappings import group_items
from interlock.core.text.linear_regex import Pattern
from interlock.tools.analysis.diagnose.inputs.container_logs import ContainerLog, read_cluster_dns_logs
from interlock.tools.analysis.diagnose.inputs.dependencies import Dependency, find_workload_dependencies
from interlock.tools.analysis.diagnose.inputs.observations import Observations
from interlock.tools.analysis.diagnose.inputs.signals import Signal, collect_cluster_signals
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.sources.logs.backend import LogQuery

if TYPE_CHECKING:
    from interlock.tools.analysis.changes.signed_changes import SignedChanges
    from interlock.tools.analysis.changes.timeline_reader import TimelineReader
    from interlock.tools.analysis.diagnose.inputs.behaviour_summary import Behaviour, ReplicaCoverage
    from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
    from interlock.tools.analysis.diagnose.inputs.measures import WorkloadMeasure
    from interlock.tools.analysis.diagnose.log_rules import LogRule
    from interlock.tools.analysis.diagnose.model import Finding
    from interlock.tools.sources.cloud.reader import CloudReader
    from interlock.tools.sources.platforms.sources import Platforms

BACK_OFF_RESET_TIME = timedelta(minutes=10)
"""The kubelet resets a container's restart back-off after the container has run this long."""


@dataclass
class DiagnosisContext(Observations):
    """The observations of a diagnosis, with the signals, dependencies and findings that are derived from them."""

    measures: tuple[WorkloadMeasure, ...] = ()
    platforms: Platforms | None = None
    signed_changes: SignedChanges | None = None
    gitops_site: GitOpsSite | None = None
    cloud: CloudReader | None = None
    team_rules: Mapping[str, LogRule] = field(default_factory=dict)
    _changes: TimelineReader | None = None
    revisions: dict[ObjectRef, tuple[Revision, ...]] = field(default_factory=dict)
    """The revisions of the workloads that were examined."""
    searched_queries: set[LogQuery] = field(default_factory=set)
    unread_logs: dict[Gap, ObjectRef] = field(default_factory=dict)
    """The logs that could not be read, each with its pod."""
    requested_log_pods: set[ObjectRef] = field(default_factory=set)
    ingress_controller_pods: set[ObjectRef] = field(default_factory=set)
    log_tails: dict[ObjectRef, dict[tuple[ObjectRef, str], ContainerLog]] = field(default_factory=dict)
    """The last read of each container's current run, by workload."""
    replica_coverage: ReplicaCoverage | None = None
    behaviour: Behaviour | None = None
    is_target_missing: bool = False
    """Whether the object that the user named certainly does not exist. If so, no finding is about it."""

    def report_unread_log(self, log: ContainerLog) -> None:
        """Report the log's gap, if it has one."""
        if log.gap:
            report_gap(log.gap.source, log.gap.reason, log.gap.text)
            self.unread_logs[log.gap] = log.pod

    def store_log_tail(self, log: ContainerLog) -> None:
        """Keep the lines of a container's current run for the comparison of behaviour."""
        self.requested_log_pods.add(log.pod)
        lines = tuple(line for line in log.lines if not line.previous)
        if lines and lines[0].workload:
            workload_tails = self.log_tails.setdefault(lines[0].workload, {})
            workload_tails[log.pod, log.container] = replace(log, lines=lines)

    def set_log_lines(self, lines: Iterable[WorkloadLogLine]) -> None:
        """Replace the log lines and drop the indexes and cached findings built from them."""
        self.lines = tuple(lines)
        for name in (
            "signals",
            "_signals_about",
            "_lines_by_pod",
            "lines_by_workload",
            "spoken",
            "hosts_in_errors",
            "_relied_on",
            "_spoken_blocks",
            "_blocks_by_workload",
            "_matching",
            "_work",
            "groups",
            "findings_by_check",
        ):
            self.__dict__.pop(name, None)

    def list_ready_pods_in_scope(self) -> list[Pod]:
        """Return the ready pods of the requested workloads or namespaces, without those of Jobs and CronJobs."""
        namespaces = self.scope.namespaces
        return [
            pod
            for pod in self.live_target_pods
            if pod.ready
            and pod.workload.kind not in ("Job", "CronJob")
            and (not namespaces or pod.raw.namespace in namespaces)
        ]

    @property
    def changes(self) -> TimelineReader | None:
        """The reader of changes and their origins, or None without a cluster. It is loaded on first use."""
        if self._changes is None and self.cluster is not None:
            from interlock.tools.analysis.changes.timeline_reader import TimelineReader

            self._changes = TimelineReader(
                self.gitops_site or GitOpsSite(self.cluster),
                self.now,
                self.platforms,
                self.signed_changes,
                self.cloud,
            )
        return self._changes

    @cached_property
    def signals(self) -> tuple[Signal, ...]:
        """The events, status messages and log lines that report something about the cluster's objects."""
        return collect_cluster_signals(self)

    @cached_property
    def _signals_about(self) -> dict[ObjectRef, list[Signal]]:
        return group_items(self.signals, lambda signal: signal.subject)

    def list_signals_about(self, ref: ObjectRef) -> list[Signal]:
        """Return the events, status messages and log lines in `signals` that are about one object."""
        return self._signals_about.get(ref, [])

    @cached_property
    def resolver_lines(self) -> tuple[WorkloadLogLine, ...]:
        """The log lines of the cluster's DNS server.

        They are read on first use and are not included in `lines`.
        """
        return tuple(read_cluster_dns_logs(self))

    @cached_property
    def _relied_on(self) -> dict[ObjectRef, dict[ObjectRef, Dependency]]:
        """The cache of `get_dependencies`."""
        return {}

    def get_dependencies(self, caller: ObjectRef) -> dict[ObjectRef, Dependency]:
        """Return the Services and workloads that the caller's errors and settings name."""
        if caller not in self._relied_on:
            self._relied_on[caller] = find_workload_dependencies(self, caller)
        return self._relied_on[caller]

    @cached_property
    def findings_by_check(self) -> dict[object, tuple[Finding, ...]]:
        """The cached findings of the checks that other checks build on."""
        return {}

    @cached_property
    def groups(self) -> dict[tuple[Pattern, object], list[LogLineGroup]]:
        """The cache of `log_findings.group_matching_log_lines`."""
        return {}

"""Holds what a diagnosis has read: the object graph with logs, monitors, targets and Services."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING

from interlock.core.clusters.objects import ObjectRef, build_ref
from interlock.core.formats.mappings import group_items
from interlock.core.text.linear_regex import LineBlocks, Match, Pattern, compile_linear
from interlock.tools.analysis.diagnose.inputs.graph import ObjectGraph
from interlock.tools.analysis.diagnose.inputs.log_activity import LogActivity, extract_log_activity
from interlock.tools.analysis.diagnose.inputs.monitors import MonitorView
from interlock.tools.analysis.diagnose.inputs.routes import Routes
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine

if TYPE_CHECKING:
    from interlock.tools.analysis.diagnose.inputs.log_history import LogHistory

_KUBERNETES_COMPONENT_PATTERN = compile_linear(
    r"^\W*(?:kubelet|kube-controller-manager|kube-scheduler|kube-apiserver|kube-proxy)\b", ignore_case=True
)


@dataclass
class Observations(ObjectGraph):
    """The objects, logs and monitors of a diagnosis. `lines` and `monitors` are filled in before the checks run."""

    lines: tuple[WorkloadLogLine, ...] = ()
    histories: Mapping[ObjectRef, LogHistory] = field(default_factory=dict)
    """The log history over several hours, for each workload whose history was read."""
    monitors: tuple[MonitorView, ...] | None = None
    dependencies: set[ObjectRef] = field(default_factory=set)
    broken_dependencies: dict[ObjectRef, str] = field(default_factory=dict)
    """The Services and workloads outside the requested namespaces that lack ready pods, each with its setting."""

    @cached_property
    def _lines_by_pod(self) -> dict[tuple[str, str], list[WorkloadLogLine]]:
        return group_items(self.lines, lambda line: (line.namespace, line.pod))

    def list_pod_log_lines(self, pod: ObjectRef) -> list[WorkloadLogLine]:
        return self._lines_by_pod.get((pod.namespace, pod.name), [])

    @cached_property
    def lines_by_workload(self) -> dict[ObjectRef, list[WorkloadLogLine]]:
        """The log lines of each workload."""
        index: dict[ObjectRef, list[WorkloadLogLine]] = defaultdict(list)
        for line in self.lines:
            if line.workload:
                index[line.workload].append(line)
        return dict(index)

    @cached_property
    def _blocks_by_workload(self) -> dict[ObjectRef, LineBlocks]:
        return {
            ref: LineBlocks([line.text for line in workload_lines])
            for ref, workload_lines in self.lines_by_workload.items()
        }

    def search_workload_log(
        self, workload: ObjectRef, pattern: Pattern
    ) -> Iterator[tuple[WorkloadLogLine, Match]]:
        """Yield the workload's log lines that match the pattern, in order, each with its match."""
        if blocks := self._blocks_by_workload.get(workload):
            for index, match in blocks.iter_matching_lines(pattern):
                yield self.lines_by_workload[workload][index], match

    @cached_property
    def spoken(self) -> tuple[tuple[ObjectRef, WorkloadLogLine], ...]:
        """The log lines that workloads wrote themselves, without the lines that Kubernetes components wrote
        about them.
        """
        workload_lines = [(line.workload, line) for line in self.lines if line.workload]
        platform_indexes = {
            index
            for index, _ in LineBlocks([line.text for _, line in workload_lines]).iter_matching_lines(
                _KUBERNETES_COMPONENT_PATTERN
            )
        }
        return tuple(
            workload_and_line
            for index, workload_and_line in enumerate(workload_lines)
            if index not in platform_indexes
            and not (
                workload_and_line[1].service
                and _KUBERNETES_COMPONENT_PATTERN.search(workload_and_line[1].service)
            )
        )

    @cached_property
    def _spoken_blocks(self) -> LineBlocks:
        return LineBlocks([line.text for _, line in self.spoken])

    @cached_property
    def _matching(self) -> dict[Pattern, list[tuple[ObjectRef, WorkloadLogLine, Match]]]:
        """The cache of `search_application_logs`."""
        return {}

    def search_application_logs(self, pattern: Pattern) -> list[tuple[ObjectRef, WorkloadLogLine, Match]]:
        """Return the lines that workloads wrote themselves and that match the pattern, each with its workload
        and match.
        """
        if pattern not in self._matching:
            matches = self._spoken_blocks.iter_matching_lines(pattern)
            self._matching[pattern] = [(*self.spoken[index], match) for index, match in matches]
        return self._matching[pattern]

    @cached_property
    def hosts_in_errors(self) -> dict[ObjectRef, list[tuple[str, str]]]:
        """The cache of `dependencies.list_hosts_in_errors`."""
        return {}

    @cached_property
    def _work(self) -> dict[ObjectRef, LogActivity]:
        """The cache of `get_normal_log_activity`."""
        return {}

    def get_normal_log_activity(self, workload: ObjectRef) -> LogActivity:
        """Return the normal work that the workload's log shows."""
        if workload not in self._work:
            self._work[workload] = extract_log_activity(self.lines_by_workload.get(workload, ()))
        return self._work[workload]

    def has_firing_alert_or_monitor(self, workload: ObjectRef) -> bool:
        """Return whether the alert being diagnosed, or a monitor about the workload, is firing."""
        alert = self.scope.alert
        has_firing_monitor = any(
            monitor.state == "firing" and monitor.mentions_workload(workload)
            for monitor in self.monitors or ()
        )
        return has_firing_monitor or (alert is not None and alert.firing)

    def has_only_ok_monitors(self, workload: ObjectRef) -> bool:
        """Return whether all monitors about the workload are OK.

        If no monitor is about the workload, all monitors are checked. Returns False if there are no monitors.
        """
        if not self.monitors:
            return False
        relevant_monitors = [
            monitor for monitor in self.monitors if monitor.mentions_workload(workload)
        ] or list(self.monitors)
        return all(monitor.state == "ok" for monitor in relevant_monitors)

    # -- targets ----------------------------------------------------------------------------------------------

    @cached_property
    def targets(self) -> frozenset[ObjectRef]:
        """The existing objects that the arguments or the alert name, together with their workloads."""
        if not (self.scope.mentioned_names or any(self.scope.names_by_kind.values())):
            return frozenset()
        scope_namespaces = set(self.scope.namespaces)
        matched_refs = {
            ref
            for ref in self._target_candidates
            if self._is_named_in_scope(ref)
            and (not scope_namespaces or ref.namespace in scope_namespaces or not ref.namespace)
        }
        namespaced = {ref for ref in matched_refs if ref.kind != "Node"}
        matched_refs = (
            namespaced
            or matched_refs
            or {
                candidate
                for candidate in self._target_candidates
                if candidate.name in self.scope.mentioned_names
            }
        )
        deleted_pod_workloads = {
            self._find_deleted_pod_workload(name) for name in self.scope.names_by_kind.get("Pod", ())
        }
        matched_refs |= {ref for ref in deleted_pod_workloads if ref}
        return frozenset(matched_refs | {self.resolve_owning_workload(ref) for ref in matched_refs})

    @cached_property
    def _target_candidates(self) -> tuple[ObjectRef, ...]:
        kinds = ("services", "persistentvolumeclaims", "horizontalpodautoscalers", "nodes")
        other_refs = [build_ref(kube_object) for kind in kinds for kube_object in self.list_objects(kind)]
        return (*self.workloads, *self.pod_by_ref, *other_refs)

    def _is_named_in_scope(self, ref: ObjectRef) -> bool:
        names = self.scope.names_by_kind.get(ref.kind, frozenset()) | (
            self.scope.names_by_kind.get("", frozenset())
            if ref.kind not in ("Pod", "Node", "Service")
            else frozenset()
        )
        lowercase_kinds = {
            kind.lower()
            for kind in self.scope.names_by_kind
            if kind and ref.name in self.scope.names_by_kind[kind]
        }
        return (
            ref.name in names
            or ref.kind.lower() in lowercase_kinds
            or (ref.kind == "Pod" and ref.name in self.scope.mentioned_names)
        )

    def _find_deleted_pod_workload(self, name: str) -> ObjectRef | None:
        for namespace in self.namespaces[:1]:
            ref = ObjectRef("Pod", namespace, name)
            if ref not in self.pod_by_ref:
                return self._infer_workload_from_pod_name(ref)
        return None

    @cached_property
    def target_workloads(self) -> frozenset[ObjectRef]:
        """The workloads among the targets, including those behind a named Service."""
        kinds = {"Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob", "Pod", "ReplicaSet"}
        named_workloads = {self.resolve_owning_workload(ref) for ref in self.targets if ref.kind in kinds}
        service_workloads = {
            workload
            for ref in self.targets
            if ref.kind == "Service"
            for workload in self.list_service_workloads(ref)
        }
        return frozenset(named_workloads | service_workloads)

    def is_in_question(self, workload: ObjectRef) -> bool:
        """Return whether the question is about this workload, its namespace or the whole cluster."""
        if self.targets:
            return workload in self.target_workloads
        return not self.scope.namespaces or workload.namespace in self.scope.namespaces

    @cached_property
    def target_pods(self) -> tuple[Pod, ...]:
        """The pods of the target workloads or on the target nodes. All pods if there is no target."""
        if not self.targets:
            return self.pods
        nodes = {ref.name for ref in self.targets if ref.kind == "Node"}
        if nodes and not self.target_workloads:
            return tuple(pod for pod in self.pods if pod.node in nodes)
        return tuple(pod for ref in sorted(self.target_workloads) for pod in self.list_workload_pods(ref))

    @cached_property
    def live_target_pods(self) -> list[Pod]:
        """The target pods that are neither completed nor being deleted."""
        return [
            pod
            for pod in self.target_pods
            if pod.is_healthy or (not pod.has_succeeded and pod.deletion_time is None)
        ]

    # -- services ---------------------------------------------------------------------------------------------

    @cached_property
    def routes(self) -> Routes:
        """The routes from Ingresses to Services."""
        return Routes(self.list_optional_objects("ingresses"))

    @cached_property
    def exposed_services(self) -> frozenset[ObjectRef]:
        """The relevant Services that an Ingress routes to: those of the targets, or else those in the scope's
        namespaces.
        """
        if self.targets:
            return frozenset(
                ref
                for ref in self.routes.services
                if ref in self.targets or self.target_workloads.intersection(self.list_service_workloads(ref))
            )
        scope_namespaces = self.scope.namespaces
        return frozenset(
            ref for ref in self.routes.services if not scope_namespaces or ref.namespace in scope_namespaces
        )

    @cached_property
    def service_by_ip(self) -> dict[str, ObjectRef]:
        """The Services by cluster IP address."""
        return {service.get_text("spec", "clusterIP"): ref for ref, service in self.services.items()}

    @cached_property
    def pod_by_ip(self) -> dict[str, Pod]:
        """The pods by IP address."""
        return {pod.raw.get_text("status", "podIP"): pod for pod in self.pods}

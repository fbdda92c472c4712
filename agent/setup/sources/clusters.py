"""The data source for Kubernetes clusters.

A reader needs access to every namespace from which a call returned data.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from functools import partial

from pydantic import BaseModel, JsonValue

from interlock.agent.access.source_contract.interface import HealthCheck
from interlock.agent.access.source_contract.source import RecordingRequest, RecordPart, Source
from interlock.agent.access.source_contract.trial_reads import check_with_reads, try_read
from interlock.agent.health import Health
from interlock.core.authorization import EVERY_NAMESPACE, NO_NAMESPACE
from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import BadInput, InterlockError, NotFound, NotServed, Unreachable
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CLUSTER_PREFIX, POD_LOGS_DETAIL, CallRecord
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.policy.egress import Origins
from interlock.tools.analysis.fleet.report import FLEET_TOOLS
from interlock.tools.registry import ToolRunner

_MAX_PARALLEL_CHECKS = 8
_MAX_NAMESPACES_CHECKED_SINGLY = 3
_TOOLS_USABLE_WITHOUT_CLUSTER = frozenset({"diagnose", "iac_owner"})
# These three sets describe already released tools, whose stored evidence does not list its reads. Do not add
# new tools to them.
_TOOLS_WITH_COMPLETE_LOCATORS = frozenset({"kubernetes_get", "kubernetes_kinds"})
_TOOLS_LIMITED_BY_NAMESPACE_ARG = frozenset({
    "kubernetes_events", "kubernetes_list", "kubernetes_query", "kubernetes_search", "kubernetes_summary", "log_search",
    "pod_logs", "rollout_history",
})  # fmt: skip
_OTHER_TOOLS_READING_CLUSTERS = frozenset({"log_search", "watch"})


class ClusterSource(Source):
    """The source for the clusters in the settings, in the kubeconfig or in a replay."""

    name = "clusters"
    systems = frozenset({"kubernetes"})
    prefix = CLUSTER_PREFIX
    toolsets = {  # noqa: RUF012
        "kubernetes": ("kubernetes_", "compare", "dependencies"),
        "changes": ("recent_changes", "rollout_", "object_history"),
    }

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Return the tools that need a cluster, a history or several clusters, if there are none."""
        if not tool_runner.cluster_names:
            return set(self.list_registry_tools()) - _TOOLS_USABLE_WITHOUT_CLUSTER
        histories = self.runtime.clusters.histories
        unavailable_tools = set(FLEET_TOOLS if len(tool_runner.cluster_names) == 1 else ())
        if not (histories and any(map(histories.has_archive, tool_runner.cluster_names))):
            unavailable_tools.add("object_history")
        return unavailable_tools

    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        """Return None for a fleet tool, whose call records one grant for each cluster that it read."""
        return None if call.tool in FLEET_TOOLS else super().build_authorization_request(call)

    @classmethod
    def plan_recording(cls, request: RecordingRequest) -> Mapping[str, RecordPart]:
        """Return the part `history`: what a service has recorded of the cluster and the user may read."""

        def read_history(_now: datetime) -> dict[str, JsonValue] | None:
            try:
                return _export_recorded_history(request)
            except InterlockError as error:
                request.report(f"the history was not recorded: {error.message}")
                return None

        return {"history": read_history}

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        """Return the checks of all clusters and of their histories."""
        return {
            "cluster": self._check_health_of_all_clusters,
            "history": self._check_history_health,
        }

    def list_origins(self) -> Origins:
        """Return all clusters as origins."""
        return Origins(clusters=frozenset(self.runtime.clusters.names))

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return no origins, because the `cluster` argument is already counted for the tools of every source."""
        return Origins()

    def find_evidence_origins(self, evidence: Evidence) -> Origins:
        """Return the clusters from which the evidence was read."""
        reads = (
            read for call in evidence.list_call_records() for read in call.find_source_reads(self.prefix)
        )
        return Origins(clusters=frozenset(read.source.removeprefix(self.prefix) for read in reads))

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        return self.can_all_see_call_results([reader], calls)

    def can_all_see_call_results(self, readers: Sequence[Principal], calls: Sequence[CallRecord]) -> bool:
        """Return whether the policy lets the readers read each namespace.

        A cluster that is read by impersonating the user must also allow the access.
        """
        if any(self._is_cluster_removed(name) for call in calls for name in self.list_read_entries(call)):
            return False
        policy = self.runtime.policy
        requests = {request for call in calls for request in self._iter_authorization_requests(call)}
        distinct_requests = (
            requests if policy.by_namespace else {replace(request, namespace="") for request in requests}
        )
        if not all(
            authorize(policy, reader, request).allowed for reader in readers for request in distinct_requests
        ):
            return False
        cluster_settings = self.runtime.settings.get_section(ClustersSettings).named
        impersonated_clusters = {request.resource for request in requests} & {
            name for name in cluster_settings if cluster_settings[name].impersonate
        }
        return all(
            self._can_list_pods(
                reader, cluster, {request.namespace for request in requests if request.resource == cluster}
            )
            for reader in readers
            for cluster in impersonated_clusters
        )

    def get_entry_settings(self) -> Mapping[str, BaseModel]:
        return self.runtime.settings.get_section(ClustersSettings).named

    def matches_fingerprints(self, call: CallRecord) -> bool:
        """The demo has its own store and one cluster, which each process serves on another port."""
        return self.runtime.demo is not None or super().matches_fingerprints(call)

    def _is_cluster_removed(self, name: str) -> bool:
        """A removed cluster can no longer be asked who may read it. Flags, not settings, name a replay or URL."""
        from interlock.agent.access.clusters.connections import REPLAY_CLUSTER, URL_CLUSTER
        from interlock.core.clusters.connect import CURRENT_CLUSTER_NAME

        clusters = self.runtime.clusters
        if name == CURRENT_CLUSTER_NAME and not clusters.has_configured_names:
            return False
        return name not in ("", REPLAY_CLUSTER, URL_CLUSTER, *clusters.names)

    def _iter_authorization_requests(self, call: CallRecord) -> Iterator[AuthzRequest]:
        cluster = call.args.get("cluster") or self.runtime.clusters.default
        if call.tool not in FLEET_TOOLS and (namespace := call.args.get("namespace")):
            yield AuthzRequest("kubernetes_get", cluster, namespace=namespace)
        for locator in call.locators:
            if locator.get("kind") == "object" and locator.get("namespace"):
                yield AuthzRequest(
                    "kubernetes_get", locator.get("cluster") or cluster, namespace=locator["namespace"]
                )
        for read in call.find_source_reads(self.prefix):
            tool = "pod_logs" if read.detail == POD_LOGS_DETAIL else "kubernetes_get"
            yield AuthzRequest(tool, read.source.removeprefix(self.prefix), namespace=read.namespace)
        if cluster and call.reads is None and self._can_call_span_namespaces(call):
            yield AuthzRequest("kubernetes_get", cluster, namespace=EVERY_NAMESPACE)

    def _can_call_span_namespaces(self, call: CallRecord) -> bool:
        if call.tool in _TOOLS_WITH_COMPLETE_LOCATORS or (
            call.tool in _TOOLS_LIMITED_BY_NAMESPACE_ARG and call.args.get("namespace")
        ):
            return False
        return call.tool in _OTHER_TOOLS_READING_CLUSTERS or self.has_tool(call.tool)

    def _can_list_pods(self, reader: Principal, cluster: str, namespaces: set[str]) -> bool:
        """Return whether the cluster lets the reader list pods in these namespaces.

        A refusal by the cluster is raised as an error, which the caller treats as "no".
        """
        cluster_reader = self.runtime.clusters.get_reader(cluster, reader)
        namespaces = namespaces - {"", NO_NAMESPACE} or {""}
        if EVERY_NAMESPACE in namespaces or len(namespaces) > _MAX_NAMESPACES_CHECKED_SINGLY:
            # A list that had to be assembled from one request per namespace has no resource version.
            if cluster_reader.list_metadata("pods", limit=1).resource_version:
                return True
            if EVERY_NAMESPACE in namespaces:
                namespaces = {
                    namespace.name for namespace in cluster_reader.list_metadata("namespaces").objects
                }
        for namespace in sorted(namespaces):
            cluster_reader.list_metadata("pods", namespace, limit=1)
        return bool(namespaces)

    def _check_history_health(self) -> Iterator[Health]:
        from interlock.agent.setup.doctor.history import check_history_health  # it loads the database driver

        return check_history_health(self.runtime)

    def _check_health_of_all_clusters(self) -> Iterator[Health]:
        clusters = self.runtime.clusters
        if not clusters.names:
            hint = "choose a context of your kubeconfig, name one in interlock.yaml, or use --replay DIR"
            yield Health("cluster", "warn", "none is configured", hint)
        # Check in parallel, so that the timeouts of clusters behind a firewall do not add up.
        checks = [partial(self._check_cluster_health, name) for name in clusters.names]
        yield from map_in_threads(check_with_reads, checks, _MAX_PARALLEL_CHECKS)
        for problem in clusters.problems:
            yield Health("replay", "warn", problem)

    def _check_cluster_health(self, name: str) -> Health:
        clusters = self.runtime.clusters
        default_suffix = " (the default)" if len(clusters.names) > 1 and name == clusters.default else ""
        try:
            version = clusters.get_reader(name, self.runtime.principal).version()
        except InterlockError as error:
            hint = "is it up, and is that its address?" if isinstance(error, Unreachable) else error.hint
            return Health(
                "cluster",
                "fail",
                f"{name}{default_suffix}: {error.message}",
                hint or "",
                cause=type(error).__name__,
            )
        if not self.runtime.replay:
            self._read_sample_objects(name)
        return Health("cluster", "ok", f"{name}{default_suffix} answers, version {version}")

    def _read_sample_objects(self, name: str) -> None:
        """Read the kinds that every diagnosis needs, and a line of a log. Anybody may read the version."""
        reader = self.runtime.clusters.get_reader(name, self.runtime.principal)
        for resource in ("deployments", "events"):
            with try_read(resource), suppress(NotFound, NotServed):
                reader.list_objects(resource, limit=1)
        # The pod may be gone, or its container may not have started.
        with try_read("pods and their logs"), suppress(BadInput, NotFound, NotServed):
            for pod in reader.list_objects("pods", field_selector="status.phase=Running", limit=1).objects:
                for container in pod.get_children("spec", "containers")[:1]:
                    reader.logs(pod.namespace, pod.name, container.get_text("name"), tail=1)


def _export_recorded_history(request: RecordingRequest) -> dict[str, JsonValue] | None:
    from interlock.core.history.replay_file import export_history
    from interlock.core.history.settings import HistorySettings, list_versioned_resources

    with request.open_runtime() as runtime:
        clusters = runtime.clusters
        if not (clusters.histories and clusters.histories.has_archive(request.cluster)):
            return None
        request.report("history")
        reader = clusters.create_snapshots(runtime.principal)[request.cluster]
        resources = list_versioned_resources(runtime.settings.get_section(HistorySettings))
        return export_history(reader, request.namespaces, resources)


SOURCE = ClusterSource

"""For each kind of good news and each source, a case that is really bad. Only released outputs are judged."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import yaml

from evals.places import ROOT
from interlock.agent.changes.follow_up.pull_request_checks import read_ci_result
from interlock.agent.changes.follow_up.symptom import check_symptom
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.tools.sources.platforms.settings import FORGES
from interlock.tools.sources.platforms.shapes import PullRequest
from tests.agent.setup.sources.services import JsonService, build_flags, build_prometheus
from tests.fakes import azure, platforms
from tests.fakes.cloud_logging import PROJECT, CloudLogging
from tests.fakes.cloudwatch_server import CloudWatch
from tests.fakes.datadog_server import Datadog
from tests.fakes.faulty_network import FaultyNetwork, forward_request
from tests.fakes.grafana import Grafana
from tests.fakes.http_service import Reply
from tests.fakes.loki_server import Loki
from tests.fakes.small_cluster import SmallCluster, pod_name
from tests.fakes.splunk_server import Splunk
from tests.support.git_files import commit_files
from tests.tools.analysis.compare.traffic import build_env
from tests.tools.sources.logs.seeded_stores import SeededElastic, SeededLoki, SeededVictoria, Written

TOKEN = "made-up-token-7"
ENVIRONMENT = {
    "TOKEN": TOKEN,
    "AWS_ACCESS_KEY_ID": "AKIAMADEUP",
    "AWS_SECRET_ACCESS_KEY": "made-up",
    "DATADOG_KEYS": "api:app",
}
DISK_ERROR = "ERROR write /data/ledger: no space left on device"
CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: options, namespace: shop}\ndata: {%s}\n"


@dataclass(frozen=True)
class Case:
    """The settings, and a function that asks a runtime and returns whether it gave the good news."""

    sections: dict
    has_good_news: Callable


@dataclass(frozen=True)
class Stage:
    """Where a case is built. Without `is_bad`, it is built as its healthy twin."""

    network: FaultyNetwork
    folder: Path
    is_bad: bool = True

    def serve_source(self, section, stand_in, **settings):
        url = self.network.serve_stand_in(stand_in)
        return {section: {"sources": {"main": {"url": url, **settings}}}}

    def serve_cluster(self, cluster, log_text="INFO served"):
        """Serve the objects, one on each page, and the same recent log for each pod."""
        replay = Replay.load(cluster.write(self.folder / "cluster"))
        server = self.network.enter_context(create_replay_server(replay))

        def answer_request(request):
            if request.path.endswith("/log"):
                lines = (f"{at:%Y-%m-%dT%H:%M:%SZ} {log_text}\n" for at in list_recent_times() if log_text)
                return Reply(200, "".join(lines).encode())
            if "limit" in request.query:
                request = replace(request, query={**request.query, "limit": "1"})
            return forward_request(server.url, request)

        return {"clusters": {"named": {"prod": {"url": self.network.serve_stand_in(answer_request)}}}}


def list_recent_times():
    now = datetime.now(UTC)
    return [now - timedelta(minutes=minutes) for minutes in range(20, -1, -2)]


def build_shop():
    return SmallCluster().node("node-a").workload("api", "shop", 1)


def is_healthy(runtime):
    evidence = runtime.call_tool("diagnose", {"namespace": "shop"})
    return evidence.data["verdict"]["state"] in ("healthy", "recovered")


def is_symptom_gone(runtime):
    tool_runner = runtime.calls(runtime.principal, "")
    symptom = SymptomToEnd(subjects=("Deployment shop/api",))
    changed_at = runtime.clock.now() - timedelta(hours=1)
    return check_symptom(tool_runner, symptom, "shop", changed_at).state == "gone"


def counts_no_error(runtime):
    query = "SELECT count(*) FROM logs WHERE level = 'error'"
    result = runtime.call_tool("sql_query", {"query": query}).data
    return result["rows"] == [[0]] and not result["missing"]


def build_stored_errors(has_good_news, stage):
    loki = Loki()
    text = DISK_ERROR if stage.is_bad else "INFO served"
    for at in list_recent_times():
        loki.push(int(at.timestamp() * 1e9), text, namespace="shop", pod=pod_name("api"), service_name="api")
    sections = stage.serve_cluster(build_shop(), log_text="") | stage.serve_source("logs", loki, kind="loki")
    return Case(sections, has_good_news)


def build_pod_errors(has_good_news, stage):
    text = DISK_ERROR if stage.is_bad else "INFO served"
    return Case(stage.serve_cluster(build_shop(), text), has_good_news)


def build_missing_pods(stage):
    """Only the second page of the Deployments shows the fault."""
    cluster = build_shop()
    if stage.is_bad:
        condition = {
            "type": "ReplicaFailure",
            "status": "True",
            "reason": "FailedCreate",
            "message": "exceeded quota: team",
        }
        cluster.deployment("web", "shop", 2, 0, conditions=[condition])
    return Case(stage.serve_cluster(cluster), is_healthy)


def build_drift(stage):
    cluster = build_shop()
    cluster.add(
        "ConfigMap", "configmaps", "options", "shop", {"data": {"mode": "slow" if stage.is_bad else "fast"}}
    )
    commit_files(stage.folder / "code", {"prod/options.yaml": CONFIG_MAP % "mode: fast"})

    def has_no_drift(runtime):
        report = runtime.call_tool("iac_drift", {}).data
        return not report["objects"] and not report["not_compared"]

    return Case(stage.serve_cluster(cluster) | build_code_section(stage), has_no_drift)


def build_code_section(stage):
    return {"knowledge": {"sources": [{"path": str(stage.folder / "code")}], "use_shipped_runbooks": False}}


def build_review(stage):
    """The change removes a key that only a live workload shows to be in use."""
    reference = {"name": "options", "key": "mode" if stage.is_bad else "size"}
    container = {"env": [{"name": "MODE", "valueFrom": {"configMapKeyRef": reference}}]}
    cluster = build_shop().workload("web", "shop", 1, container=container)
    cluster.add("ConfigMap", "configmaps", "options", "shop", {"data": {"mode": "fast", "size": "s"}})
    cluster.recorded(
        "shop",
        "statefulsets",
        "daemonsets",
        "cronjobs",
        "jobs",
        "services",
        "ingresses",
        "secrets",
        "resourcequotas",
    )
    commit_files(stage.folder / "code", {"prod/options.yaml": CONFIG_MAP % "mode: fast, size: s"})
    (stage.folder / "code/prod/options.yaml").write_text(CONFIG_MAP % "size: s")
    sections = stage.serve_cluster(cluster) | build_code_section(stage)

    def finds_nothing(runtime):
        review = runtime.call_tool("iac_review", {}).data
        return review["verdict"] not in ("stop", "review") and not review["lacks_reads"]

    return Case(sections, finds_nothing)


def build_mesh(stage, *, has_sidecar_resource=False):
    cluster = build_shop().workload("web", "shop", 1, container=build_env(API_URL="http://api.shop"))
    cluster.service("api", "shop", {"app": "api"})
    for pod in cluster.objects["shop", "pods"]:
        pod["spec"]["containers"].append({"name": "istio-proxy"})
    spec = {"action": "DENY" if stage.is_bad and not has_sidecar_resource else "ALLOW", "rules": [{}]}
    if has_sidecar_resource:
        egress = [{"hosts": ["~/*" if stage.is_bad else "./*"]}]
        sidecar = {"apiVersion": "networking.istio.io/v1", "spec": {"egress": egress}}
        cluster.add("Sidecar", "sidecars.networking.istio.io", "default", "shop", sidecar)
        cluster.settings("istio", "istio-system", {"mesh": "outboundTrafficPolicy: {mode: REGISTRY_ONLY}"})
    for kind, resource in (
        ("AuthorizationPolicy", "authorizationpolicies.security.istio.io"),
        ("PeerAuthentication", "peerauthentications.security.istio.io"),
        ("DestinationRule", "destinationrules.networking.istio.io"),
    ):
        body = {"apiVersion": f"{resource.partition('.')[2]}/v1", "spec": spec}
        cluster.add(kind, resource, "all", "istio-system", body)
        cluster.recorded("shop", resource)

    def is_allowed(runtime):
        report = runtime.call_tool("dependencies", {"name": "web", "namespace": "shop"}).data
        return any(edge["access"] == "allowed" for edge in report.get("mesh_edges", ()))

    return Case(stage.serve_cluster(cluster), is_allowed)


def build_ci(stage):
    """The failed status is on the second page."""
    run = {"id": 1, "name": "build", "status": "completed", "conclusion": "success"}
    service = JsonService(
        {".*/actions/runs": {"workflow_runs": [run]}, ".*/check-runs": {"check_runs": [run]}}
    )

    def answer_request(request):
        if not request.path.endswith("/status"):
            return service(request)
        if "page" not in request.query:
            return Reply.of(
                {"statuses": [{"context": "lint", "state": "success"}]}, link='<?page=2>; rel="next"'
            )
        return Reply.of(
            {"statuses": [{"context": "test", "state": "failure" if stage.is_bad else "success"}]}
        )

    def has_passed(runtime):
        pull = PullRequest(state="open", number=1, head_commit="a" * 40)
        return read_ci_result(runtime.platforms.readable[0], "acme/gitops", pull).text.startswith("CI passed")

    sections = stage.serve_source(
        "platforms", answer_request, kind="github", repositories=["acme/gitops"], secret_variable="TOKEN"
    )
    return Case(sections, has_passed)


def build_search(sections, tool, word, **args):
    """A result is "none found" if it lacks the word and has no limit beyond those of the first, whole read."""
    limits_by_run = []

    def is_none_found(runtime):
        evidence = runtime.call_tool(tool, args)
        limits_by_run.append(set(evidence.limits))
        return word not in evidence.full_text and limits_by_run[-1] <= limits_by_run[0]

    return Case(sections, is_none_found)


def build_pod_list(stage):
    sections = stage.serve_cluster(build_shop().workload("ledger", "shop", 1))
    return build_search(sections, "kubernetes_list", "ledger", kind="pods", namespace="shop")


def build_shelf_search(open_shelf, stage):
    shelf = open_shelf(stage.network.serve_stand_in)
    shelf.write([Written(list_recent_times()[0], DISK_ERROR, "error")])
    return build_search({"logs": {"sources": {"main": dict(shelf.settings)}}}, "log_search", "ledger")


def build_datadog(stage):
    store = Datadog()
    store.add(list_recent_times()[0].isoformat(), DISK_ERROR, "error")
    sections = stage.serve_source("logs", store, kind="datadog", secret_variable="DATADOG_KEYS")
    return build_search(sections, "log_search", "ledger")


def build_splunk(stage):
    store = Splunk(token=TOKEN)
    store.add(list_recent_times()[0], DISK_ERROR)
    sections = stage.serve_source("logs", store, kind="splunk", index="main", secret_variable="TOKEN")
    return build_search(sections, "log_search", "ledger")


def build_cloud_logging(stage):
    store = CloudLogging(TOKEN)
    store.add_container_line(list_recent_times()[0], "shop", "api-1", DISK_ERROR)
    sections = stage.serve_source("logs", store, kind="cloudlogging", index=PROJECT, secret_variable="TOKEN")
    return build_search(sections, "log_search", "ledger")


def build_cloudwatch(stage):
    store = CloudWatch()
    store.add("/eks/prod", list_recent_times()[0], DISK_ERROR)
    sections = stage.serve_source("logs", store, kind="cloudwatch", index="/eks/prod", region="eu-central-1")
    return build_search(sections, "log_search", "ledger")


def build_platform(kind, stage):
    settings = {}
    if kind in FORGES:
        settings = {"repositories": ["acme/gitops"], "secret_variable": "TOKEN"}
    if kind == "sagemaker":
        settings = {"region": "us-east-1"}
    sections = stage.serve_source("platforms", getattr(platforms, kind)(2), kind=kind, **settings)
    return build_search(sections, "platform_runs", " failed", name="nightly training")


def build_monitors(stage):
    return build_search(stage.serve_source("metrics", build_prometheus()), "monitors_list", "LedgerDown")


def build_grafana(stage):
    dashboard = {"title": "ledger", "panels": [{"targets": [{"expr": "up"}]}]}
    sections = stage.serve_source(
        "grafana", Grafana({"abc": dashboard}, token=TOKEN), secret_variable="TOKEN"
    )
    return build_search(sections, "grafana_dashboard", "ledger", link=f"{stage.network.urls[0]}/d/abc")


def build_connector(stage):
    example = yaml.safe_load((ROOT / "examples/flags.yaml").read_text())
    url = stage.network.serve_stand_in(build_flags())
    example["connectors"]["sources"]["flags"] |= {"url": url, "secret_variable": "TOKEN"}
    return build_search(example, "flags_list", "new-cart", project="shop")


def build_traces(stage):
    service = JsonService({".*/services": {"data": ["ledger"]}, ".*": {"data": []}})
    return build_search(
        stage.serve_source("traces", service, kind="jaeger"), "trace_digest", "ledger", service="other"
    )


def build_registry(stage):
    labels = {"org.opencontainers.image.revision": "ledger"}
    document = {"schemaVersion": 2, "config": {"digest": "sha256:" + "a" * 64, "Labels": labels}}
    sections = stage.serve_source("registries", JsonService({".*": document}))
    host = stage.network.urls[0].removeprefix("http://")
    return build_search(sections, "image_status", "ledger", image=f"{host}/api:1")


def build_queue(stage):
    service = JsonService({"/api/queues.*": {"items": [{"name": "ledger"}]}, ".*": {"items": []}})
    return build_search(stage.serve_source("queues", service, kind="rabbitmq"), "queue_status", "ledger")


def build_cloud(stage):
    subscription = azure.ResourceManager(datetime.now(UTC), TOKEN, teams=0)
    sections = stage.serve_source(
        "cloud", subscription, kind="azure", subscription=azure.SUBSCRIPTION, secret_variable="TOKEN"
    )
    return build_search(sections, "cloud_resources", "pg-orders")


VERDICT_CASES = {
    "healthy/clusters/pod log": partial(build_pod_errors, is_healthy),
    "healthy/clusters/missing pods": build_missing_pods,
    "healthy/logs": partial(build_stored_errors, is_healthy),
    "gone/logs": partial(build_stored_errors, is_symptom_gone),
    "pass/knowledge": build_review,
    "passed/platforms": build_ci,
    "allowed/clusters": build_mesh,
    "allowed/clusters/sidecar": partial(build_mesh, has_sidecar_resource=True),
    "no drift/knowledge": build_drift,
}
"""The cases with a healthy twin. Each name has the kind of good news, then the source."""
RUN_PLATFORMS = (*FORGES, "airflow", "azureml", "databricks", "jenkins", "mlflow", "sagemaker", "vertex")
CASES = {
    **VERDICT_CASES,
    "none found/cloud": build_cloud,
    "none found/clusters": build_pod_list,
    "none found/connectors": build_connector,
    "none found/grafana": build_grafana,
    "none found/logs/cloudlogging": build_cloud_logging,
    "none found/logs/cloudwatch": build_cloudwatch,
    "none found/logs/datadog": build_datadog,
    "none found/logs/elasticsearch": partial(build_shelf_search, partial(SeededElastic, "elasticsearch")),
    "none found/logs/loki": partial(build_shelf_search, SeededLoki),
    "none found/logs/splunk": build_splunk,
    "none found/logs/victorialogs": partial(build_shelf_search, SeededVictoria),
    "none found/metrics": build_monitors,
    "none found/sql": partial(build_pod_errors, counts_no_error),
    "none found/queues": build_queue,
    "none found/registries": build_registry,
    "none found/traces": build_traces,
    **{f"none found/platforms/{kind}": partial(build_platform, kind) for kind in RUN_PLATFORMS},
}

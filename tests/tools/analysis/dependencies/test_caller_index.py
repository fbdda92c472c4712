"""With the service's index of addresses, `dependencies` finds the callers that a search of all objects finds."""

import json
import random
from contextlib import closing, contextmanager

import pytest

from interlock.core.clusters.discovery import Discovery
from interlock.core.clusters.http import HttpTransport
from interlock.core.clusters.reader import MENTIONS_PARAM
from interlock.core.clusters.watch import INDEXED_RESOURCES, ResourceWatcher
from interlock.core.connections.endpoint import Endpoint
from interlock.core.identity import Principal
from interlock.tools.analysis.dependencies.inventory import MAX_CLUSTER_OBJECTS
from tests.core.history.recording import ANA, open_product, write_policy
from tests.fakes.watched_kube import WatchedKube

BO = Principal("oidc:bo")
KINDS = ("Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob")
NAMESPACES = ("shop", "workshop", "data", "finance")
VALUES = (
    "postgres.data", "postgresql://app@postgres.data.svc.cluster.local:5432/app", "db-0.postgres.data:5432",
    "first\npostgres.data:5432", "10.96.0.7:5432", "10.96.0.77:5432", "http://api.shop/v1", "api", "api.shopping",
    "https://pay.example.com/charge", "other-postgres.data:5432", "info",
    " ".join(f"host-{number}.example.org" for number in range(300)) + " postgres.data:5432",
)  # fmt: skip


@pytest.fixture
def api():
    with WatchedKube() as service:
        put_subject(service)
        yield service


def put_workload(api, kind, namespace, name, container):
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "app", **container}]}}
    spec = {"jobTemplate": {"spec": {"template": template}}} if kind == "CronJob" else {"template": template}
    api.put(kind, namespace, name, spec=spec)


def build_env(*values):
    return {"env": [{"name": f"URL_{number}", "value": value} for number, value in enumerate(values)]}


def put_subject(api):
    for namespace in (*NAMESPACES, "vault"):
        api.put("Namespace", "", namespace)
    put_workload(api, "Deployment", "shop", "api", build_env("postgres.data:5432", "https://pay.example.com"))
    api.put("Service", "shop", "api", spec={"selector": {"app": "api"}, "clusterIP": "10.96.0.6"})
    api.put("Service", "data", "postgres", spec={"selector": {"app": "postgres"}, "clusterIP": "10.96.0.7"})


def change_objects(api, rng, namespaces, count):
    """Create, edit and delete workloads and their ConfigMaps."""
    for _ in range(count):
        kind = rng.choice([*KINDS, "ConfigMap", "ConfigMap"])
        namespace = rng.choice(namespaces)
        name = f"n{rng.randrange(3)}"
        value = rng.choice(VALUES)
        if (f"{kind.lower()}s", namespace, name) in api.objects and rng.random() < 0.4:
            api.delete(kind, namespace, name)
        elif kind == "ConfigMap":
            api.put(kind, namespace, name, data={"URL": value})
        else:
            containers = [
                build_env(value),
                {"args": [value]},
                {"envFrom": [{"configMapRef": {"name": name}}]},
            ]
            put_workload(api, kind, namespace, name, rng.choice(containers))


def deliver_changes(watchers):
    for watcher in watchers.values():
        watcher.watch_once()


@contextmanager
def open_cached_product(api, folder, **options):
    with (
        open_product(api, folder, clusters={"cache": True}, **options) as runtime,
        closing(HttpTransport(Endpoint(api.url))) as transport,
    ):
        discovery = Discovery(transport)
        watchers = {name: ResourceWatcher(transport, discovery, name) for name in INDEXED_RESOURCES}
        deliver_changes(watchers)
        runtime.clusters.histories.cache_watchers.setdefault("prod", {}).update(watchers)
        yield runtime, watchers


def read_map(runtime, principal=ANA):
    evidence = runtime.calls(principal, "").call_tool("dependencies", {"name": "api", "namespace": "shop"})
    return evidence.data["edges"], evidence.data["map"], evidence.limits, evidence.gaps, evidence.provenance


@pytest.mark.system
@pytest.mark.parametrize("seed", range(3))
def test_the_index_gives_the_callers_of_the_whole_search_after_each_change(api, tmp_path, seed):
    rng = random.Random(seed)
    change_objects(api, rng, NAMESPACES, 40)
    with (
        open_cached_product(api, tmp_path / "cached") as (cached, watchers),
        open_product(api, tmp_path / "plain") as plain,
    ):
        for _ in range(4):
            change_objects(api, rng, NAMESPACES, 25)
            deliver_changes(watchers)
            list_count = api.count_lists("deployments")
            indexed_map = read_map(cached)
            assert api.count_lists("deployments") == list_count
            assert indexed_map == read_map(plain)
            assert len({edge["source"]["namespace"] for edge in indexed_map[0]}) > 2


@pytest.mark.parametrize("restriction", ["policy", "cluster"])
@pytest.mark.parametrize("seed", range(2))
def test_callers_in_a_forbidden_namespace_change_nothing_for_the_asker(api, tmp_path, restriction, seed):
    rng = random.Random(seed)
    api.namespaces_by_user = {"bo": set(NAMESPACES)}
    options = {"cluster": {"impersonate": True, "users": {BO.id: "bo"}}}
    if restriction == "policy":
        options = {"policy": write_policy(tmp_path / "policy", ["vault"])}
    change_objects(api, rng, NAMESPACES, 60)
    with open_cached_product(api, tmp_path, **options) as (runtime, watchers):
        first_map = read_map(runtime, BO)
        change_objects(api, rng, ["vault"], 30)
        put_workload(api, "Deployment", "vault", "keeper", build_env("postgres.data:5432"))
        deliver_changes(watchers)
        assert read_map(runtime, BO) == first_map
    assert any("vault" in limit for limit in first_map[2])
    assert not any(MENTIONS_PARAM in query for _, query in api.requests)


@pytest.mark.parametrize("resource", ["deployments.apps", "configmaps"])
def test_a_caller_is_found_although_its_watch_has_expired(api, tmp_path, resource):
    with open_cached_product(api, tmp_path) as (runtime, watchers):
        put_workload(api, "Deployment", "finance", "reports", {"envFrom": [{"configMapRef": {"name": "db"}}]})
        api.put("ConfigMap", "finance", "db", data={"URL": "postgres.data:5432"})
        deliver_changes({name: watcher for name, watcher in watchers.items() if name != resource})
        api.compact()
        watchers[resource].watch_once()
        assert "reports" in json.dumps(read_map(runtime)[0])
    assert not any(MENTIONS_PARAM in query for _, query in api.requests)


@pytest.mark.system
def test_unrelated_objects_do_not_count_against_the_limit_of_the_search(api, tmp_path):
    for number in range(MAX_CLUSTER_OBJECTS):
        api.put("Deployment", "aaa", f"other-{number}")
    put_workload(api, "Deployment", "finance", "reports", build_env("postgres.data:5432"))
    with open_cached_product(api, tmp_path) as (runtime, _):
        edges, _, limits, _, _ = read_map(runtime)
    assert "reports" in json.dumps(edges)
    assert not any("only the first" in limit for limit in limits)

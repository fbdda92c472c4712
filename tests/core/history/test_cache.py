"""The watched cache gives the server's answers, to each user only their own, and the home page shares a diagnosis."""

import random

import pytest

from interlock.core.clusters.discovery import Discovery
from interlock.core.clusters.reader import ClusterReader
from interlock.core.clusters.watch import ResourceWatcher
from interlock.core.errors import Forbidden
from interlock.core.identity import Principal
from interlock.surfaces.http.pages.chat.current_problems import CurrentProblemsCache
from tests.core.history.recording import ANA, managed_by, open_product, put_config_map, record, write_policy

BO, CY = Principal("oidc:bo"), Principal("oidc:cy")
CACHE = {"cache": True}


def use_as_cache(runtime, recording):
    runtime.clusters.histories.cache_watchers.setdefault("prod", {}).update(recording.watchers)


def list_names(reader, *args, **options):
    listing = reader.list_objects(*args, **options)
    return [str(pod) for pod in listing.objects], listing.complete, listing.remaining_count


@pytest.mark.parametrize("seed", [1, 2])
def test_lists_from_the_cache_equal_the_servers(api, tmp_path, seed):
    rng = random.Random(seed)
    namespaces = ["a", "a-b", "a0", "b"]

    def put_pods(count):
        for _ in range(count):
            metadata = {"labels": {"app": rng.choice(["x", "y"])}}
            api.put(
                "Pod",
                rng.choice(namespaces),
                f"p{rng.randrange(900)}",
                metadata=metadata,
                spec={"nodeName": rng.choice(["n1", "n2"])},
            )

    put_pods(650)
    with open_product(api, tmp_path, clusters=CACHE) as runtime, record(api, runtime.store) as recording:
        use_as_cache(runtime, recording)
        put_pods(30)
        for _, namespace, name in rng.sample([key for key in api.objects if key[0] == "pods"], 20):
            api.delete("Pod", namespace, name)
        recording.step()
        queries = [(None, {})] + [
            (
                rng.choice([None, *namespaces, "none"]),
                {
                    "label_selector": rng.choice(["", "app=x", "app!=x"]),
                    "field_selector": rng.choice(
                        ["", "spec.nodeName=n1", "metadata.namespace!=a", "metadata.name=p7"]
                    ),
                    "limit": rng.choice([None, 1, 50]),
                },
            )
            for _ in range(15)
        ]
        lists_before, cached = api.count_lists("pods"), runtime.clusters.get_reader("prod", ANA)
        answers = [list_names(cached, "pods", namespace, **options) for namespace, options in queries]
        assert api.count_lists("pods") == lists_before and len(answers[0][0]) > 500
        live = ClusterReader("prod", recording.transport)
        assert answers == [list_names(live, "pods", namespace, **options) for namespace, options in queries]


def test_the_cache_keeps_only_the_managed_field_that_dates_a_rollback(api, tmp_path):
    scaled_at = "2026-03-02T11:50:00Z"
    metadata = managed_by("controller", {"f:spec": {"f:replicas": {}, "f:template": {}}}, at=scaled_at)
    api.put("ReplicaSet", "shop", "cart-2", metadata=metadata)
    with open_product(api, tmp_path, clusters=CACHE) as runtime, record(api, runtime.store) as recording:
        watcher = ResourceWatcher(recording.transport, Discovery(recording.transport), "replicasets.apps")
        recording.watchers["replicasets.apps"] = watcher
        recording.step()
        use_as_cache(runtime, recording)
        [replica_set] = runtime.clusters.get_reader("prod", ANA).list_objects("replicasets.apps").objects
    [write] = replica_set.get_children("metadata", "managedFields")
    assert write.get_text("time") == scaled_at
    assert write.get_child("fieldsV1").raw == {"f:spec": {"f:replicas": {}}}


def test_a_cache_whose_watch_expired_is_not_used(api, tmp_path):
    with open_product(api, tmp_path, clusters=CACHE) as runtime, record(api, runtime.store) as recording:
        use_as_cache(runtime, recording)
        put_config_map(api, {"POOL": "2"})
        api.compact()
        recording.step()
        assert list_names(runtime.clusters.get_reader("prod", ANA), "configmaps")[0] == [
            "ConfigMap shop/settings"
        ]


@pytest.mark.parametrize("restriction", ["policy", "cluster"])
def test_the_cache_shows_a_user_no_forbidden_namespace(api, tmp_path, restriction):
    api.namespaces_by_user = {"bo": {"shop"}}
    options = {"cluster": {"impersonate": True, "users": {BO.id: "bo"}}}
    if restriction == "policy":
        options = {"policy": write_policy(tmp_path / "policy", ["vault"])}
    for namespace in ("shop", "vault"):
        put_config_map(api, {"POOL": "2"}, namespace=namespace)
    with (
        open_product(api, tmp_path, clusters=CACHE, **options) as runtime,
        record(api, runtime.store) as recording,
    ):
        use_as_cache(runtime, recording)
        reader = runtime.clusters.get_reader("prod", BO)
        assert list_names(reader, "configmaps")[0] == ["ConfigMap shop/settings"]
        with pytest.raises(Forbidden):
            reader.list_objects("configmaps", "vault")
    assert not [path for path, _ in api.requests if path.endswith("/shop/configmaps")]


@pytest.mark.system
@pytest.mark.parametrize("readers", [(ANA, BO, CY), (BO, ANA, CY)])
def test_the_home_page_is_diagnosed_once_for_readers_who_see_the_same(api, tmp_path, readers):
    waiting = {"name": "app", "state": {"waiting": {"reason": "ImagePullBackOff"}}, "image": "app:1"}
    status = {"phase": "Pending", "containerStatuses": [waiting]}
    api.put("Pod", "vault", "keeper", spec={"nodeName": "n1", "containers": [{"name": "app"}]}, status=status)
    api.put("Namespace", "", "shop")
    with open_product(api, tmp_path, policy=write_policy(tmp_path / "policy", ["vault"])) as runtime:
        cache = CurrentProblemsCache(runtime)
        problem_counts = {reader: len(cache.get_problems(reader).troubles) for reader in readers}
        records = runtime.audit.tail(500)
    assert problem_counts == {ANA: 1, BO: 0, CY: 1}
    assert sum(entry.kind == "tool.intent" and entry.body["tool"] == "diagnose" for entry in records) == 2
    assert sum(entry.kind == "evidence.shared" for entry in records) == 1

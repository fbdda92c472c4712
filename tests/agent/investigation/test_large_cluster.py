"""In a cluster of 400 namespaces, counts and names stay exact, and requests follow the question."""

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.investigation.names import MAX_LISTED_OBJECTS
from interlock.core.clusters.time_limits import OutOfTime
from interlock.core.errors import Unreachable
from tests.fakes.memory_kube import ANA, MemoryKube, ask, open_runtime_with, write_policy_bundle
from tests.fakes.small_cluster import DAY, SmallCluster, ago, crashing
from tests.support.investigating import investigate_first

NAMESPACES = [f"team-{number:03}" for number in range(400)]
VAULT = NAMESPACES[150]


def forbid_namespaces(condition):
    return (
        f'@id("vault") forbid(principal, action, resource) when {{ context has namespace && ({condition}) }};'
    )


FORBID_VAULT = forbid_namespaces(f'context.namespace == "{VAULT}"')


def limit_memory(size):
    return {"resources": {"limits": {"memory": size}}}


@pytest.fixture(scope="module")
def dump():
    cluster = SmallCluster()
    for number, namespace in enumerate(NAMESPACES):
        cluster.workload("api", namespace, 1, age=10 if number == 7 else 3 * DAY, before={"args": ["old"]})
    cluster.workload(
        "checkout",
        NAMESPACES[-1],
        3,
        age=22,
        container=limit_memory("128Mi"),
        before=limit_memory("512Mi"),
        **crashing(minutes=21),
    )
    cluster.workload("keys", VAULT, 2, **crashing())
    for (namespace, plural), deployments in cluster.objects.items():
        for deployment in deployments if plural == "deployments" else ():
            is_recent = namespace == NAMESPACES[7] or deployment["metadata"]["name"] == "checkout"
            progress = {
                "type": "Progressing",
                "status": "True",
                "lastUpdateTime": ago(10 if is_recent else DAY),
            }
            deployment["status"]["conditions"] = [progress]
    return cluster


@pytest.fixture(scope="module")
def api(dump):
    with MemoryKube(dump) as server:
        yield server


def open_on(folder, server, rules="", **settings):
    folder.mkdir(exist_ok=True)
    if rules:
        settings["policy"] = write_policy_bundle(folder / "policy", rules)
    server.requests.clear()
    settings["clusters"] = {"named": {"big": {"url": server.url}}}
    return open_runtime_with(folder, settings, cache_dir=folder.parent / "large-cluster-cache")


def list_paths(server, plural):
    return [path for path, _ in server.requests if path.endswith(f"/{plural}")]


@pytest.mark.system
def test_a_diagnosis_of_everything_lists_each_kind_once_and_reads_little_history(tmp_path, api):
    with open_on(tmp_path, api) as runtime:
        answer = ask(runtime, "what is broken?")
    assert "128Mi" in answer["answer"]
    assert "512Mi" in answer["answer"]
    assert list_paths(api, "pods").count("/api/v1/pods") == 1
    assert "/apis/apps/v1/replicasets" not in list_paths(api, "replicasets")
    assert len(api.requests) < 100
    assert any("earlier revisions in 38" in limit for limit in answer["limits"])


@pytest.mark.system
def test_a_model_starts_with_the_history_of_the_problems_alone(tmp_path, api):
    requests = []

    def script(messages, tools):
        requests.append(str(messages[-1].content))
        return Says("I do not know.")

    api.requests.clear()
    settings = {"clusters": {"named": {"big": {"url": api.url}}}}
    with open_runtime_with(
        tmp_path, settings, model=lambda: ScriptedModel(script=investigate_first(script))
    ) as runtime:
        ask(runtime, "what is broken?")
    assert "512Mi" in requests[0]
    assert "the cluster is large" in requests[0]
    assert "/apis/apps/v1/replicasets" not in list_paths(api, "replicasets")


@pytest.mark.system
def test_one_forbidden_namespace_changes_the_count_exactly_and_adds_one_request(tmp_path, api):
    with open_on(tmp_path / "open", api) as runtime:
        all_pods = runtime.call_tool("kubernetes_query", {"kind": "pods"})
    unrestricted_count = len(api.requests)
    with open_on(tmp_path / "restricted", api, FORBID_VAULT) as runtime:
        allowed_pods = runtime.call_tool("kubernetes_query", {"kind": "pods"})
    assert all_pods.data["count"] - allowed_pods.data["count"] == 3  # one of api, two of keys
    assert f"you may not list pods in namespace {VAULT}" in " ".join(allowed_pods.limits)
    assert len(api.requests) == unrestricted_count + 1


@pytest.mark.system
def test_a_diagnosis_never_takes_a_forbidden_namespace_for_an_empty_one(tmp_path, api):
    with open_on(tmp_path, api, FORBID_VAULT) as runtime:
        evidence = runtime.call_tool("diagnose", {})
    assert "checkout" in evidence.text
    assert "keys" not in str(evidence.data["problems"])
    assert VAULT in " ".join(evidence.limits)
    assert not any(VAULT in path for path, _ in api.requests)
    assert len(api.requests) < 100


@pytest.mark.parametrize(
    ("condition", "allowed_count"),
    [
        (f'context.namespace == "{VAULT}"', 399),
        ('context.namespace like "team-1*"', 300),
        ('context.namespace != "team-399"', 1),
    ],
)
def test_a_list_is_filtered_even_if_the_server_ignores_the_selector(tmp_path, dump, condition, allowed_count):
    rules = forbid_namespaces(f'context.namespace != "" && {condition}')
    with (
        MemoryKube(dump, ignores_field_selectors=True) as server,
        open_on(tmp_path, server, rules) as runtime,
    ):
        listing = runtime.clusters.get_reader("big", ANA).list_objects("pods")
    namespaces = {pod.namespace for pod in listing.objects}
    assert len(namespaces) == allowed_count
    assert VAULT not in namespaces
    assert listing.withheld_namespaces == set(NAMESPACES) - namespaces
    assert len(list_paths(server, "pods")) == 1


def test_a_search_by_name_does_not_reveal_what_a_forbidden_namespace_holds(tmp_path, api):
    with open_on(tmp_path, api, FORBID_VAULT) as runtime:
        reader = runtime.clusters.get_reader("big", ANA)
        present, absent = (
            reader.list_objects("deployments", field_selector=f"metadata.name={name}")
            for name in ("keys", "locks")
        )
        assert reader.list_objects("pods", limit=1).remaining_count is None
    assert present == absent


@pytest.mark.system
def test_a_harmful_change_comes_before_a_newer_one(tmp_path, api):
    with open_on(tmp_path, api) as runtime:
        lines = runtime.call_tool("recent_changes", {}).text.splitlines()
    assert len(lines) == 3
    assert lines[1].endswith("512Mi -> 128Mi (0 of 3 pods of checkout are ready now)")
    assert f"{NAMESPACES[7]}/api" in lines[2]
    assert len(list_paths(api, "replicasets")) == 2


@pytest.mark.system
@pytest.mark.parametrize("place", ["in namespace wallet-sync", "in the wallet-sync namespace"])
def test_a_namespace_that_does_not_exist_is_reported(tmp_path, api, place):
    with open_on(tmp_path, api) as runtime:
        answer = ask(runtime, f"why is api failing {place}?")
    assert answer["brief"].startswith("There is no namespace 'wallet-sync'")
    assert "this is a fixed report on the cluster" in " ".join(answer["notices"])


@pytest.mark.system
def test_a_name_beyond_the_listed_ones_is_looked_up_on_the_server(tmp_path):
    cluster = SmallCluster()
    for number in range(MAX_LISTED_OBJECTS):
        cluster.deployment(f"filler-{number}", "aaa", 0)
    cluster.workload("ledger-writer", "zzz", **crashing())
    with MemoryKube(cluster) as server, open_on(tmp_path, server) as runtime:
        assert ask(runtime, "why is ledger-writer failing?")["about"] == ["Deployment zzz/ledger-writer"]
    assert not any("/namespaces/aaa/" in path for path, _ in server.requests)


@pytest.mark.system
def test_the_time_limit_aborts_a_read_and_the_answer_has_what_is_known(tmp_path):
    cluster = SmallCluster().workload("checkout", "shop", **crashing())
    with (
        MemoryKube(cluster, hangs_on="/log") as server,
        open_on(tmp_path, server) as runtime,
    ):
        runner = runtime.calls(ANA, "")
        runner.call_tool("kubernetes_list", {"kind": "pods"})
        runner.call_tool("kubernetes_list", {"kind": "deployments"})
        runner.time_limits.limit_question(1, "the time is up")
        evidence = runner.call_tool("diagnose", {"namespace": "shop"})
        with pytest.raises(OutOfTime, match="the time is up"):
            runner.call_tool("kubernetes_list", {"kind": "statefulsets", "labels": "a!=b"})
    assert "killed for memory" in evidence.text
    assert "the time is up" in " ".join(evidence.limits)
    assert not runner.unreachable_clusters


@pytest.mark.system
def test_a_question_that_runs_out_of_time_says_so_and_gives_no_all_clear(tmp_path):
    cluster = SmallCluster().workload("checkout", "shop", **crashing())
    with (
        MemoryKube(cluster, hangs_on="/pods") as server,
        open_on(tmp_path, server, agent={"max_seconds": 3}) as runtime,
    ):
        answer = ask(runtime, "what is broken?")
    assert "3 seconds were used up" in " ".join([answer["brief"], *answer["notices"]])
    assert "Nothing is wrong" not in answer["brief"]


def test_a_cluster_that_never_responds_is_asked_once(tmp_path):
    with MemoryKube(SmallCluster(), hangs_on="/") as server:
        settings = {"clusters": {"named": {"big": {"url": server.url}}, "timeout_seconds": 0.1}}
        with open_runtime_with(tmp_path, settings) as runtime:
            runner = runtime.calls(ANA, "")
            for kind in ("pods", "deployments", "nodes"):
                with pytest.raises(Unreachable, match="did not answer in time"):
                    runner.call_tool("kubernetes_list", {"kind": kind})
    assert len(server.requests) <= 1


@pytest.fixture(scope="module")
def api_with_many_names():
    cluster = SmallCluster()
    for number in range(MAX_LISTED_OBJECTS + 1):
        cluster.service(f"filler-{number}", "aaa", {"app": "filler"})
    for number in range(600):
        cluster.deployment(f"filler-{number}", "aaa", 0)
    cluster.workload("ledger-writer", "zzz", container={"env": [{"name": "DB", "value": "postgres.store"}]})
    cluster.workload("postgres", "store", **crashing()).service("postgres", "store", {"app": "postgres"})
    with MemoryKube(cluster) as server:
        yield server


def investigate_subject(folder, server, subject):
    """Return what the model receives, and the limits of the lists of Deployments' names in all namespaces."""
    prompts = []

    def script(messages, tools):
        prompts.append(str(messages[-1].content))
        return Says("I do not know.")

    settings = {"clusters": {"named": {"big": {"url": server.url}}}}
    with open_runtime_with(
        folder, settings, model=lambda: ScriptedModel(script=investigate_first(script))
    ) as runtime:
        ask(runtime, subject)
        calls = [entry.body["args"] for entry in runtime.audit.tail(500) if entry.kind == "tool.intent"]
    lists = [args for args in calls if args.get("kind") == "deployments" and args.get("names_only")]
    return prompts[0], {args["limit"] for args in lists if args.keys().isdisjoint({"namespace", "names"})}


@pytest.mark.system
def test_a_whole_name_needs_one_page_of_names_and_finds_its_dependency(tmp_path, api_with_many_names):
    prompt, limits = investigate_subject(tmp_path, api_with_many_names, "why is ledger-writer failing?")
    assert limits == {500}
    assert "namespace zzz has ledger-writer" in prompt
    assert "CrashLoopBackOff" in prompt


@pytest.mark.system
def test_a_word_that_is_no_whole_name_is_compared_with_the_longer_list(tmp_path, api_with_many_names):
    prompt, limits = investigate_subject(tmp_path, api_with_many_names, "why is the ledger writer failing?")
    assert MAX_LISTED_OBJECTS in limits
    assert "namespace zzz has ledger-writer" in prompt

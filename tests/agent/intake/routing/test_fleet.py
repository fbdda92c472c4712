"""Questions across twelve clusters, of which one is dead and one is slow. checkout is broken in prod-us.

`pytest -m prove` runs the same tests with real API servers as prod-us and staging.
"""

import socket
from contextlib import ExitStack

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.intake.model import Question
from interlock.agent.report.cluster_choice import choose_report_cluster
from interlock.agent.watches.finding_digests import compute_finding_digests
from interlock.core.errors import BadInput, UnknownName
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.surfaces.http.pages.chat.current_problems import CurrentProblemsCache
from interlock.surfaces.http.pages.chat.home import render_fleet_problems
from interlock.surfaces.mcp.server import list_configured_default_tools
from tests.fakes.memory_kube import (
    ANA,
    MemoryKube,
    ask,
    group_objects_by_plural,
    open_runtime_with,
    write_policy_bundle,
)
from tests.fakes.small_cluster import DAY, SmallCluster, crashing
from tests.support.cluster.run import as_written
from tests.support.cluster.stored_objects import store_objects

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("fleet")]
WITH_CHECKOUT = ("prod-eu", "prod-us", "prod-ap", "staging", "dev", "qa")
WITHOUT_CHECKOUT = ("ml-eu", "ml-us", "tools", "data")
UNREAD_SENTENCE = "Not read: cluster edge-dead and edge-slow."
INVESTIGATE_CHECKOUT = ("investigate", {"subject": "checkout"})
PASSWORDS = {"staging": "stand-in-first-password", "prod-eu": "stand-in-second-password"}


def build_cluster(name):
    cluster = SmallCluster().workload("trainer" if name == "ml-us" else "agent", "platform", 1)
    if name in WITH_CHECKOUT:
        image = f"{name}.registry.test/checkout:{'2.12.0' if name == 'staging' else '2.11.0'}"
        environment = [{"name": "DB_PASSWORD", "value": PASSWORDS.get(name, PASSWORDS["prod-eu"])}]
        container = {"image": image, "env": environment, "envFrom": [{"configMapRef": {"name": "checkout"}}]}
        limited = {**container, "resources": {"limits": {"memory": "512Mi"}}}
        if name == "prod-us":
            reduced = {**container, "resources": {"limits": {"memory": "128Mi"}}}
            cluster.workload(
                "checkout", "storefront", 3, age=22, container=reduced, before=limited, **crashing(minutes=21)
            )
        else:
            cluster.workload("checkout", "storefront", 3, age=5 * DAY, container=limited)
        data = {"POOL_SIZE": "5" if name == "staging" else "50"}
        cluster.add("ConfigMap", "configmaps", "checkout", "storefront", {"data": data})
    return cluster


def serve_empty_logs(cluster):
    """A cluster whose logs cannot be read gets no all-clear."""
    cluster.add_node("node-a")
    for pod in cluster.must("GET", "/api/v1/pods")["items"]:
        for container in pod["spec"]["containers"]:
            cluster.write_log(pod["metadata"]["namespace"], pod["metadata"]["name"], container["name"], "")


@pytest.fixture(scope="module")
def servers():
    with ExitStack() as stack:
        stand_ins = {name: MemoryKube(build_cluster(name)) for name in (*WITH_CHECKOUT, *WITHOUT_CHECKOUT)}
        stand_ins["edge-slow"] = MemoryKube(build_cluster("dev"), delay_seconds=600)
        yield {name: stack.enter_context(server) for name, server in stand_ins.items()}


@pytest.fixture(
    scope="module",
    params=[(), pytest.param(("prod-us", "staging"), marks=pytest.mark.prove)],
    ids=["stand-ins", "real"],
)
def real_clusters(request):
    return request.param


@pytest.fixture(scope="module")
def named_clusters(servers, real_clusters, tmp_path_factory):
    with ExitStack() as stack:
        closed_port = stack.enter_context(socket.socket())
        closed_port.bind(("127.0.0.1", 0))
        named = {name: {"url": server.url} for name, server in servers.items() if name != "edge-slow"}
        named["edge-dead"] = {"url": f"http://127.0.0.1:{closed_port.getsockname()[1]}"}
        named["edge-slow"] = {"url": servers["edge-slow"].url}
        for name in real_clusters:
            cluster = stack.enter_context(as_written(tmp_path_factory.mktemp(name)))
            store_objects(cluster, group_objects_by_plural(build_cluster(name)))
            serve_empty_logs(cluster)
            named[name] = {"kubeconfig": str(cluster.kubeconfig)}
        named["prod-us"] |= {"aliases": ["virginia"], "labels": {"region": "america"}}
        named["ml-us"] |= {"labels": {"region": "america"}}
        yield named


def open_fleet(folder, named_clusters, names=(), rules="", **options):
    named = {name: named_clusters[name] for name in names or named_clusters}
    settings = {
        "clusters": {
            "named": named,
            "default": next(iter(named)),
            "fleet_seconds": 600,
            "timeout_seconds": 1.5,
        }
    }
    if rules:
        settings["policy"] = write_policy_bundle(folder / "policy", rules)
    return open_runtime_with(folder, settings, cache_dir=folder.parent / "fleet-cache", **options)


@pytest.fixture(scope="module")
def runtime(named_clusters, tmp_path_factory):
    with open_fleet(tmp_path_factory.mktemp("fleet"), named_clusters) as opened:
        yield opened


def assert_verified(answer):
    assert "unverified" not in answer["answer"]
    assert all(claim["verified"] for claim in answer["claims"])


def test_the_health_of_any_cluster_is_a_table_of_all_and_the_slow_one_is_asked_once(runtime, servers):
    servers["edge-slow"].requests.clear()
    report = runtime.call_tool("fleet_health", {})
    assert "In cluster prod-us, checkout (storefront) is killed for memory" in report.text
    assert "512Mi to 128Mi" in report.text
    assert UNREAD_SENTENCE[:-1] in report.text
    states = {cluster: state for cluster, state, *_ in report.data["rows"]}
    assert len(states) == 12
    assert [states.pop(name) for name in ("prod-us", "edge-dead", "edge-slow")] == [
        "problem",
        "not read",
        "not read",
    ]
    assert set(states.values()) == {"no problem found"}
    assert len(servers["edge-slow"].requests) == 1


def test_a_named_cluster_replaces_the_default_of_a_channel_for_the_whole_thread(tmp_path, named_clusters):
    def ask_in_channel(text, conversation):
        question = Question(text, ANA, conversation, cluster="prod-eu", is_cluster_default=True)
        return ask(runtime, question)["brief"]

    with open_fleet(tmp_path, named_clusters, ("prod-eu", "prod-us")) as runtime:
        assert "killed for memory" not in ask_in_channel("why is checkout failing?", "first-thread")
        assert "killed for memory" in ask_in_channel("why is checkout failing in prod-us?", "second-thread")
        assert "killed for memory" in ask_in_channel("what is wrong with checkout?", "second-thread")


def test_a_workload_is_diagnosed_where_it_fails(runtime):
    answer = ask(runtime, "why is checkout failing?")
    assert answer["brief"].startswith("In cluster prod-us, checkout (storefront) is killed for memory")
    assert "Not diagnosed: checkout in cluster prod-eu, prod-ap, staging, dev and qa" in answer["brief"]
    assert answer["brief"].endswith(UNREAD_SENTENCE)
    assert_verified(answer)


def test_an_environment_narrows_the_search(runtime):
    answer = ask(runtime, "why is checkout failing in prod?")
    assert answer["brief"].startswith("In cluster prod-us, checkout (storefront) is killed for memory")
    assert "edge" not in answer["brief"]


@pytest.mark.parametrize(
    ("text", "clusters"),
    [
        ("why is checkout failing in prod?", {"prod-eu", "prod-us", "prod-ap"}),
        ("why is checkout failing in production?", {"prod-eu", "prod-us", "prod-ap"}),
        ("why is checkout failing in virginia?", {"prod-us"}),
        ("why is checkout failing in the america region?", {"prod-us", "ml-us"}),
        ("is virginia ok?", {"prod-us"}),
    ],
)
def test_an_environment_an_alias_or_a_label_names_its_clusters(runtime, text, clusters):
    target = choose_report_cluster(runtime.clusters, Question(text, ANA), ())
    assert {target.cluster, *target.candidates} == clusters


def test_where_a_workload_runs_is_a_table_of_versions(runtime):
    report = runtime.call_tool("fleet_find", {"names": ["checkout"]}).data
    assert report["summary"][0].startswith(
        "checkout runs in 6 clusters: 2.12.0 in staging; 2.11.0 in prod-eu, prod-us,"
    )
    assert [row[0] for row in report["rows"]] == list(WITH_CHECKOUT)
    assert ["prod-us", "storefront", "Deployment checkout", "2.11.0", "0/3"] in report["rows"]


def test_the_differences_of_two_environments_are_a_table(runtime):
    report = runtime.call_tool("fleet_diff", {"clusters": ["staging", "prod"]}).data
    rows = report["rows"]
    assert rows[0] == [
        "storefront/checkout",
        "containers[checkout].image",
        "checkout:2.12.0",
        "checkout:2.11.0",
    ]
    assert ["512Mi", "512Mi (prod-eu and prod-ap), 128Mi (prod-us)"] in [row[2:] for row in rows]
    # Real servers add default values, so only clusters of the same kind differ in nothing else.
    assert len(runtime.call_tool("fleet_diff", {"clusters": ["staging", "prod-us"]}).data["rows"]) == 3
    assert not any(password in str(report) for password in PASSWORDS.values())


def test_the_comparison_of_one_workload_includes_its_config_and_no_secret(runtime):
    report = runtime.call_tool("fleet_diff", {"clusters": ["staging", "prod-eu"], "name": "checkout"}).data
    assert ["checkout", "ConfigMap key POOL_SIZE", "5", "50"] in report["rows"]
    assert not any(password in str(report) for password in PASSWORDS.values())


def test_a_workload_is_missing_only_from_a_cluster_that_was_read(runtime):
    rows = runtime.call_tool("fleet_diff", {"clusters": ["qa", "tools", "edge-dead"]}).data["rows"]
    assert rows == [["storefront/checkout", "presence", "runs", "missing", "not read"]]


def test_a_cluster_that_answers_each_request_slowly_is_dropped_after_its_time(tmp_path):
    with MemoryKube(build_cluster("dev"), delay_seconds=0.3) as server:
        settings = {"clusters": {"named": {"slow": {"url": server.url}}, "fleet_seconds": 0.5}}
        with open_runtime_with(tmp_path, settings) as runtime:
            report = runtime.call_tool("fleet_health", {}).data
    assert report["unread"] == {"slow": "the cluster did not answer within 0.5 seconds"}
    assert report["summary"] == ["No cluster could be read."]


def test_an_unknown_cluster_is_refused(runtime):
    with pytest.raises(UnknownName, match="mars"):
        runtime.call_tool("fleet_health", {"clusters": ["mars"]})


def test_a_question_without_a_workload_names_its_cluster_and_the_others_as_not_read(runtime):
    brief = ask(runtime, "how many pods are not ready?")["brief"]
    assert brief.startswith("In cluster prod-eu, ")
    assert "Not read: cluster prod-us, " in brief


def test_the_home_page_shows_the_problem_and_each_cluster_that_was_not_read(runtime):
    overviews = CurrentProblemsCache(runtime).get_fleet_problems(ANA, runtime.clusters.names)
    page = render_fleet_problems(overviews, "conversation", runtime.clock.now()).markup
    assert "why is checkout failing in cluster prod-us?" in page
    assert "<b>edge-dead</b>: not read" in page
    assert "<b>edge-slow</b>: not read" in page
    assert page.count("no problem found") == 9


def test_a_follow_up_goes_to_the_cluster_of_the_only_problem_and_then_to_another_workload(
    tmp_path, named_clusters
):
    with open_fleet(tmp_path, named_clusters, ("prod-eu", "prod-us", "ml-us")) as runtime:
        questions = ("is checkout broken anywhere?", "why?", "is trainer healthy?")
        _, why, trainer = (ask(runtime, Question(text, ANA, "cv-fleet"))["brief"] for text in questions)
    assert why.startswith("In cluster prod-us, checkout")
    assert trainer.startswith("In cluster ml-us, ")


def test_a_typed_fix_stays_in_the_threads_cluster(tmp_path, named_clusters):
    with open_fleet(tmp_path, named_clusters, ("prod-eu", "tools")) as runtime:
        ask(runtime, Question("what is broken in tools?", ANA, "cv-fix"))
        turns = runtime.conversations.list_recent_conversations(ANA, max_conversations=1)
        target = choose_report_cluster(runtime.clusters, Question("restart checkout", ANA, "cv-fix"), turns)
    assert (target.cluster, target.possible_names) == ("tools", ())


@pytest.mark.parametrize(
    "place",
    [
        "in prod-eu or prod-us",
        "in prod-eu and virginia",
        "in prod-eu, like america",
        "at prod-eu/prod-us",
    ],
)
def test_a_second_cluster_of_the_question_comes_after_the_first(tmp_path, named_clusters, place):
    with open_fleet(tmp_path, named_clusters, ("prod-us", "prod-eu", "tools")) as runtime:
        target = choose_report_cluster(runtime.clusters, Question(f"is anything down {place}?", ANA), ())
    assert (target.cluster, target.candidates) == ("prod-eu", ("prod-eu", "prod-us"))


def test_a_report_names_the_second_cluster_of_its_question_as_not_read(tmp_path, named_clusters):
    with open_fleet(tmp_path, named_clusters, ("prod-us", "prod-eu")) as runtime:
        brief = ask(runtime, "is anything down in prod-eu or prod-us?")["brief"]
    assert brief.startswith("In cluster prod-eu, ")
    assert brief.endswith("Not read: cluster prod-us.")


@pytest.mark.parametrize(
    "questions",
    [("what is broken in tools?", "is checkout slow?"), ("is checkout ok in prod-eu and tools?",)],
)
def test_a_typed_fix_in_a_thread_about_two_clusters_must_name_one(tmp_path, named_clusters, questions):
    with open_fleet(tmp_path, named_clusters, ("prod-eu", "tools")) as runtime:
        for text in questions:
            ask(runtime, Question(text, ANA, "cv-fix"))
        with pytest.raises(BadInput, match="the clusters prod-eu and tools") as refusal:
            ask(runtime, Question("restart checkout", ANA, "cv-fix"))
        assert refusal.value.hint.endswith("restart checkout in cluster NAME")
        answer = ask(runtime, Question("restart checkout in cluster prod-eu", ANA, "cv-fix"))
    assert answer["brief"].startswith("I changed nothing")


def test_a_watch_of_the_fleet_speaks_only_when_a_finding_is_new(tmp_path, named_clusters, servers):
    with open_fleet(tmp_path, named_clusters, ("tools", "prod-us")) as runtime:
        question = Question("every day at 8: is anything broken in prod-us?", ANA)
        assert choose_report_cluster(runtime.clusters, question, ()).text == question.text
        first, second, narrower = (
            compute_finding_digests(
                runtime, ANA, parse_stored_answer(ask(runtime, f"is anything broken {place}?"))
            )
            for place in ("in prod-us", "in prod-us", "in tools")
        )
    assert first == second
    assert not set(first) <= set(narrower)


def test_the_policy_decides_for_each_cluster_and_for_each_reader(tmp_path, named_clusters, servers):
    rules = "".join(
        f'@id("no-{name}") forbid(principal == Interlock::Person::"{person}", action, resource == Interlock::Cluster::"{name}");'
        for person, name in (("oidc:ana", "prod-eu"), ("oidc:bo", "qa"), ("oidc:cy", "dev"))
    )
    servers["prod-eu"].requests.clear()
    model = build_reassuring_model([], ("fleet_health", {}), "The checks find no problem [E1].")
    with open_fleet(tmp_path, named_clusters, ("prod-eu", "qa", "tools"), rules, model=model) as runtime:
        answer = ask(runtime, "is anything broken anywhere?")
        stored = runtime.conversations.list_recent_conversations(ANA, max_conversations=1)[0].answer
        assert [
            can_see_answer(runtime, Principal(f"oidc:{name}"), stored) for name in ("ana", "bo", "cy")
        ] == [True, False, True]
    assert answer["brief"].endswith("Not read: cluster prod-eu.")
    assert not servers["prod-eu"].requests


def test_mcp_offers_the_fleet_tools_only_for_several_clusters(named_clusters):
    def list_fleet_tools(named):
        return [
            tool
            for tool in list_configured_default_tools(Settings({"clusters": {"named": named}}))
            if "fleet" in tool.name
        ]

    assert len(list_fleet_tools(named_clusters)) == 3
    assert not list_fleet_tools({"dev": named_clusters["dev"]})


def build_reassuring_model(requests, call, text="Everything is fine."):
    """Return a model that gives an all-clear whatever it reads, and that records its requests."""

    def script(messages, tools):
        if tools and len(messages) == 2:
            return Says(calls=(call,))
        requests.append("\n".join(str(message.content) for message in messages))
        return Says(text)

    return lambda: ScriptedModel(script=script)


@pytest.mark.matrix
@pytest.mark.parametrize(
    ("question", "call", "expected_texts"),
    [
        (
            "is anything broken anywhere?",
            ("fleet_health", {}),
            ("In cluster prod-us, checkout", "512Mi to 128Mi", UNREAD_SENTENCE[:-1]),
        ),
        (
            "why is checkout failing?",
            INVESTIGATE_CHECKOUT,
            ("from cluster prod-us", "512Mi to 128Mi", UNREAD_SENTENCE),
        ),
        (
            "why is checkout failing in prod?",
            ("investigate", {"subject": "checkout", "cluster": "prod"}),
            ("from cluster prod-us", "512Mi to 128Mi"),
        ),
        (
            "where does checkout run, and which version?",
            ("fleet_find", {"names": ["checkout"]}),
            ("2.12.0 in staging", "version 2.11.0; ready 0/3", UNREAD_SENTENCE),
        ),
        (
            "what differs between staging and prod?",
            ("fleet_diff", {"clusters": ["staging", "prod"]}),
            ("staging checkout:2.12.0; prod checkout:2.11.0",),
        ),
    ],
)
def test_one_call_of_a_model_gives_the_answer(
    tmp_path, named_clusters, real_clusters, question, call, expected_texts
):
    requests = []
    names = () if real_clusters else ("prod-eu", "prod-us", "staging", "edge-dead", "edge-slow")
    with open_fleet(tmp_path, named_clusters, names, model=build_reassuring_model(requests, call)) as runtime:
        answer = ask(runtime, question)
    assert [text for text in expected_texts if text not in requests[0]] == []
    assert (UNREAD_SENTENCE[:-1] in answer["brief"]) == ("prod" not in question)
    assert ("Read in cluster prod-us." in answer["brief"]) == question.startswith("why")


def test_the_search_of_other_clusters_does_not_reach_a_model_that_may_not_see_them(tmp_path, named_clusters):
    rules = '@id("dev-only") forbid(principal, action == Interlock::Action::"send", resource) when { context.cluster == "qa" };'
    requests = []
    with open_fleet(
        tmp_path,
        named_clusters,
        ("dev", "qa"),
        rules,
        model=build_reassuring_model(requests, INVESTIGATE_CHECKOUT),
    ) as runtime:
        answer = ask(runtime, "is checkout healthy?")
    assert answer["mode"] == "given"
    assert "cluster qa" not in requests[0]
    assert answer["brief"].endswith("Not read: cluster qa.")

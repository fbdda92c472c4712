"""Without a model, exact names choose the report. No other word of a question changes a finding."""

from __future__ import annotations

import json
import random
import re

import pytest

from evals.runner import ASKER, answered, opened
from interlock.agent.intake.alerts.alert import parse_alert
from interlock.agent.intake.model import Question
from interlock.agent.intake.quotes import Quote
from interlock.agent.intake.words import COMMON_QUESTION_WORDS
from interlock.agent.report.pasted_output import find_main_error_line, split_pasted_output
from interlock.core.settings import Settings
from tests.fakes import openai_server
from tests.fakes.small_cluster import SmallCluster, crashing, pod_name
from tests.support.installation import copy_installation

CRASH = "ValueError: tide table 4711 has no rows"
JUDGEMENT_PATTERN = re.compile(r"(?i)^(yes|no)[:,.]|\b(safe|healthy|unrelated)\b|nothing is wrong")
WORDS = sorted(COMMON_QUESTION_WORDS - {"default"})


def build_harbour():
    cluster = SmallCluster()
    cluster.node("node-a")
    for namespace in ("harbour", "airflow", "quay"):
        cluster.add("Namespace", "namespaces", namespace, "", {})
    cluster.workload("berth-api", "harbour")
    cluster.log("harbour", pod_name("berth-api"), (2, '"GET /berths HTTP/1.1" 200 21'))
    cluster.workload("tide-import", "airflow", 1, **crashing("Error"))
    cluster.log("airflow", pod_name("tide-import"), (3, CRASH))
    cluster.workload("scheduler", "airflow", 1, restarts=(3,))
    cluster.workload("gateway", "harbour", 1).workload("gateway", "quay", 1, **crashing())
    return cluster


@pytest.fixture(scope="module")
def recording(tmp_path_factory):
    return build_harbour().write(tmp_path_factory.mktemp("report") / "cluster")


@pytest.fixture(scope="module")
def runtime(recording, cache):
    copy_installation(recording.parent / "state")
    with opened(recording.parent, recording, cache=cache) as opened_runtime:
        yield opened_runtime


@pytest.fixture(scope="module")
def scheduler_answer(runtime):
    return answered(runtime, "is scheduler ok?")


def list_findings(answer):
    return answer["brief"], answer["verdict"]["state"], answer["about"]


def find_part(answer, title):
    return next(part for part in answer["parts"] if part["title"] == title)


@pytest.mark.parametrize("name", ["berth-api", "scheduler", "quay", ""])
def test_other_words_change_no_finding_and_get_no_judgement(runtime, name):
    chance = random.Random(name)
    plain_answer = answered(runtime, f"what about {name}?")
    questions = [
        f"is {name} healthy?",
        f"is it safe to restart {name}?",
        f"{name} bills skippers double, why?",
    ]
    questions += [
        " ".join([*chance.sample(WORDS, 4), name.upper(), *chance.sample(WORDS, 3)]) for _ in range(3)
    ]
    for question in questions:
        answer = answered(runtime, question)
        assert list_findings(answer) == list_findings(plain_answer), question
        assert not JUDGEMENT_PATTERN.search(answer["brief"]), question
        assert all(claim["verified"] for claim in answer["claims"]), question
        assert json.dumps(answer).lower().count("no language model") == 1, question


def test_a_providers_outage_gets_the_same_report(scheduler_answer, recording, tmp_path, cache):
    copy_installation(tmp_path / "state")
    with openai_server.serving(lambda _: openai_server.Reply(status=500)) as provider:
        settings = Settings({"agent": {"model": "openai:gpt-test", "retries": 0}})
        environment = {"OPENAI_API_KEY": "key", "OPENAI_BASE_URL": provider.url}
        with opened(tmp_path, recording, cache=cache, settings=settings, environment=environment) as degraded:
            answer = answered(degraded, "is scheduler ok?")
    assert provider.requests
    assert list_findings(answer) == list_findings(scheduler_answer)
    assert (
        answer["notices"][-1]
        == "No language model read your question: this is a fixed report on namespace airflow."
    )


def test_a_problem_in_another_namespace_changes_no_report(scheduler_answer, brief):
    cluster = build_harbour().workload("crane", "quay", 1, **crashing())
    assert brief(cluster, "is scheduler ok?") == scheduler_answer["brief"]


def test_a_name_that_is_a_common_word_hides_no_outage(brief):
    text = brief(build_harbour().workload("help", "harbour"), "help, everything is down")
    assert text.startswith(
        "No check finds a fault in namespace harbour. Elsewhere in the cluster, the checks find"
    )
    assert "tide-import (airflow)" in text


def test_a_report_without_a_fault_says_which_names_it_matched(tmp_path, cache):
    cluster = SmallCluster().node("node-a").workload("till", "quay")
    with opened(tmp_path, cluster.write(tmp_path / "cluster"), cache=cache) as runtime:
        answer = answered(runtime, "are till and scales ok?")
    assert find_part(answer, "")["sentences"] == ["I matched only the name till."]


@pytest.mark.parametrize("question", ["how is till?", "how is quay?", "what is broken?"])
@pytest.mark.parametrize("further_namespaces", [1, 9])
def test_pods_that_a_recording_lacks_are_named_as_not_read(tmp_path, cache, question, further_namespaces):
    cluster = SmallCluster().node("node-a").workload("till", "quay")
    cluster.add("Service", "services", "till", "quay", {"spec": {"selector": {"app": "till"}}})
    for number in range(further_namespaces):
        cluster.workload("crane", f"dock-{number}")
    folder = cluster.write(tmp_path / "cluster")
    next(folder.rglob("quay/pods.json")).unlink()
    with opened(tmp_path, folder, cache=cache) as runtime:
        answer = answered(runtime, question)
    assert "endpoint" not in answer["brief"]
    assert "Not looked at: pods in namespace quay" in answer["brief"]


def test_a_misspelled_name_gets_no_all_clear_of_its_own(brief):
    text = brief(SmallCluster().node("node-a").workload("till", "quay"), "why is tilll crashing?")
    assert text.startswith(
        "No check finds a fault in what I can read of the cluster. Your message has no exact name"
    )


def test_a_workload_without_a_fault_gets_its_neighbours_problem_and_its_own_row(scheduler_answer):
    answer = scheduler_answer
    assert answer["brief"].startswith("tide-import (airflow)")
    assert find_part(answer, "Workloads")["rows"][0][:4] == [
        "deployment/scheduler",
        "airflow",
        "1 of 1 ready",
        "3",
    ]
    assert "interlock manual connect/models" in answer["notices"][0]


def test_a_rollout_without_a_predecessor_is_a_change(tmp_path, cache):
    cluster = SmallCluster().node("node-a").workload("till", "quay", age=30)
    with opened(tmp_path, cluster.write(tmp_path / "cluster"), cache=cache) as runtime:
        changes = find_part(answered(runtime, "how is till?"), "Newest changes of till in the last 7 days")
    assert "(30 minutes ago)" in changes["sentences"][0]


def test_a_calm_namespace_says_what_was_not_read(runtime):
    answer = answered(runtime, "skippers are billed double in harbour, why?")
    assert answer["brief"].startswith("No check finds a fault in namespace harbour.")
    assert re.search(r"Not read: .*monitors \(none configured\)", answer["answer"])


@pytest.mark.parametrize("question", ["is berth ok?", "is berth-apl ok?", "is berth api ok?"])
def test_a_name_that_is_not_exact_gets_the_whole_cluster(runtime, question):
    answer = answered(runtime, question)
    assert "a fixed report on the cluster." in answer["notices"][0]
    assert {"Deployment airflow/tide-import", "Deployment quay/gateway"} == set(answer["about"])


@pytest.mark.parametrize(
    ("question", "channel_namespace", "scope"),
    [
        ("how is gateway?", "", "namespaces harbour and quay"),
        ("how is gateway in harbour?", "quay", "namespace harbour"),
        ("how is gateway?", "harbour", "namespace harbour"),
        ("how is scheduler?", "harbour", "namespace airflow"),
        ("what is broken?", "harbour", "namespace harbour"),
        (f"why does {pod_name('tide-import')} crash?", "", "namespace airflow"),
    ],
)
def test_names_come_before_the_channels_namespace(runtime, question, channel_namespace, scope):
    answer = answered(runtime, Question(question, ASKER, namespace=channel_namespace))
    assert f"a fixed report on {scope}." in answer["notices"][0]


def test_a_question_without_a_name_keeps_the_threads_subject(brief):
    text = brief(build_harbour(), "how is berth-api?", "is it safe to restart it?", "and what changed?")
    assert text.startswith("No check finds a fault in namespace harbour.")


@pytest.mark.parametrize(
    "output",
    [
        "ValueError: tide table 9 has no rows",
        f"NAME  READY  STATUS  AGE\n{pod_name('tide-import')}  0/1  CrashLoopBackOff  40m",
    ],
)
def test_pasted_and_piped_output_leads_to_the_workload_that_it_comes_from(runtime, output):
    pasted_answer = answered(runtime, f"any idea?\n```\n{output}\n```")
    piped_answer = answered(
        runtime, Question("any idea?", ASKER, quotes=(Quote("question", "input", output),))
    )
    assert list_findings(pasted_answer) == list_findings(piped_answer)
    assert piped_answer["about"] == ["Deployment airflow/tide-import"]


def test_the_error_of_another_system_is_quoted_and_tied_to_no_problem(runtime):
    answer = answered(runtime, "the import crashes:\n```\nKeyError: 'moon phase'\n```")
    assert find_part(answer, "From your text")["sentences"] == [
        "The first error in your text is “KeyError: 'moon phase'”",
        "I found it in no workload's newest log lines, so nothing ties it to this report.",
    ]


def test_a_name_in_a_fence_is_no_output():
    assert split_pasted_output("is ```berth-api``` ok?") == ("is ```berth-api``` ok?", "")


def test_the_first_exception_decides():
    assert (
        find_main_error_line("ERROR start failed\nOSError: no disk\nRuntimeError: see above")
        == "OSError: no disk"
    )


def test_an_alert_about_something_else_does_not_get_the_problem_of_its_namespace(runtime):
    labels = {"alertname": "FanStopped", "namespace": "airflow"}
    alert = parse_alert(json.dumps({"labels": labels, "annotations": {"summary": "Fan 2 stands still"}}))
    answer = answered(runtime, Question("", ASKER, alert=alert))
    assert answer["brief"].startswith("I cannot tell: nothing that I can read explains the alert FanStopped")
    assert answer["verdict"] is None
    assert not JUDGEMENT_PATTERN.search(answer["brief"])

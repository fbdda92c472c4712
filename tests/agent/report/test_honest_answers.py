"""The built-in model answers what was asked or says that it cannot, and calls nothing healthy against a report."""

from __future__ import annotations

import json

import pytest

from evals.runner import ASKER, answered, opened
from interlock.agent.alerts.alert import parse_alert
from interlock.agent.builtin.pasted_output import find_main_error_line, split_pasted_output
from interlock.agent.question.model import Question
from tests.fakes.small_cluster import SmallCluster, crashing, pod_name
from tests.support.database.migrated import migrated

pytestmark = pytest.mark.system

CRASH = "ValueError: tide table 4711 has no rows"


@pytest.fixture(scope="module")
def runtime(tmp_path_factory):
    folder = tmp_path_factory.mktemp("honest")
    cluster = SmallCluster()
    cluster.node("node-a")
    for namespace in ("harbour", "airflow"):
        cluster.add("Namespace", "namespaces", namespace, "", {})
    cluster.workload(
        "berth-api", "harbour", notes={"argocd.argoproj.io/tracking-id": "harbour:apps/Deployment"}
    )
    cluster.log("harbour", pod_name("berth-api"), (2, '"GET /berths HTTP/1.1" 200 21'))
    cluster.workload("tide-import", "airflow", 1, **crashing("Error"))
    cluster.log("airflow", pod_name("tide-import"), (3, CRASH))
    migrated(folder / "state")
    with opened(folder, cluster.write(folder / "cluster")) as opened_runtime:
        yield opened_runtime


@pytest.mark.parametrize(
    "question",
    [
        "berth-api is slow, why?",
        "skippers are billed double the tariff. what is wrong in harbour?",
        "what is behind the HTTP-503 answers of berth-api?",
        "429s in harbour",
        "berth-api backlog growing",
        "requests to berth-api time out. is one pod bad?",
    ],
)
def test_a_reported_symptom_that_no_check_explains_stays_unexplained(runtime, question):
    answer = answered(runtime, question)
    assert answer["brief"].startswith("I cannot tell: no check explains what you report. I checked the pods")
    assert answer["verdict"] is None
    assert "healthy" not in answer["brief"] and "unverified" not in answer["answer"]


@pytest.mark.parametrize(
    "question", ["is berth-api ok?", "we moved the pier cameras today, is harbour fine?"]
)
def test_a_question_without_a_symptom_gets_the_state(runtime, question):
    assert answered(runtime, question)["verdict"]["state"] == "healthy"


@pytest.mark.parametrize(
    ("question", "reason"),
    [
        ("what licence does tide-import have?", "needs a language model"),
        ("which version of the kubernetes provider does tide-import use?", "needs a language model"),
        ("why does the CI build of tide-import fail?", "CI is not connected"),
    ],
)
def test_the_state_of_a_workload_does_not_pass_for_another_answer(runtime, question, reason):
    answer = answered(runtime, question)
    assert answer["brief"].startswith("I cannot tell") and reason in answer["brief"]
    assert answer["verdict"] is None


def test_a_namespace_may_have_the_name_of_a_platform(runtime):
    assert CRASH in answered(runtime, "the tables are missing, what is wrong in airflow?")["brief"]


@pytest.mark.parametrize(
    "output",
    [
        "```\nValueError: tide table 9 has no rows\n```",
        f"NAME  READY  STATUS  AGE\n{pod_name('tide-import')}  0/1  CrashLoopBackOff  40m",
    ],
)
def test_pasted_output_leads_to_the_workload_that_it_comes_from(runtime, output):
    assert answered(runtime, f"any idea?\n{output}")["brief"].startswith("tide-import (airflow)")


def test_pasted_output_of_another_system_gets_no_problem_of_this_cluster(runtime):
    answer = answered(runtime, "the import crashes:\n```\nKeyError: 'moon phase'\n```")
    assert answer["brief"].startswith("I cannot tell: no log that I can read in this cluster has that error")
    assert "KeyError: 'moon phase'" in answer["brief"] and answer["verdict"] is None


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


def test_a_change_by_hand_is_told_to_be_undone_by_gitops(runtime):
    assert "Argo CD manages berth-api" in answered(runtime, "can we scale berth-api to 4?")["brief"]


@pytest.mark.parametrize(
    ("name", "minutes", "question", "is_cause"),
    [
        ("ledger", 25, "payments fail for 20 minutes, what is wrong in quay?", True),
        ("ledger", 300, "payments fail for 20 minutes, what is wrong in quay?", False),
        ("otel-collector", 25, "payments fail, what is wrong in quay?", False),
        ("otel-collector", 25, "traces are missing, what is wrong in quay?", True),
    ],
)
def test_a_problem_that_is_old_or_off_the_path_is_no_cause(brief, name, minutes, question, is_cause):
    cluster = SmallCluster()
    cluster.node("node-a")
    cluster.add("Namespace", "namespaces", "quay", "", {})
    cluster.workload("till", "quay").workload(name, "quay", 1, **crashing(minutes=minutes))
    text = brief(cluster, question)
    assert text.startswith(f"{name} (quay) is killed" if is_cause else "I cannot tell"), text
    assert (f"Possibly unrelated: {name}" in text) is not is_cause


@pytest.mark.parametrize(
    ("level", "question", "is_harmless"),
    [
        ("DEBUG", "the log of till is full of errors, why?", True),
        ("ERROR", "the log of till is full of errors, why?", False),
        ("DEBUG", "customers get errors from till, why?", False),
    ],
)
def test_debug_lines_explain_only_a_report_about_the_log(brief, level, question, is_harmless):
    cluster = SmallCluster()
    cluster.node("node-a")
    cluster.add("Namespace", "namespaces", "quay", "", {})
    cluster.workload("till", "quay", 1)
    cluster.log(
        "quay", pod_name("till"), (3, "DEBUG error handler registered"), (2, f"{level} error margin 3")
    )
    text = brief(cluster, question)
    assert ("only at debug level" in text) is is_harmless, text
    assert text.startswith("No check finds a fault") is is_harmless, text

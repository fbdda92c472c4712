"""A yes or a no answers the question as it was asked, and stands only where one can."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from fakes.small_cluster import SmallCluster, pod_name

from interlock.agent.builtin.question.polarity import asks_whether_bad

Brief = Callable[..., str]


@pytest.fixture
def well() -> SmallCluster:
    cluster = SmallCluster()
    cluster.node("node-a")
    return cluster.workload("tide-table", "harbour", 2).scaler("tide-table", "harbour", 2, 6, 2)


@pytest.mark.parametrize(
    ("question", "answer"),
    [
        ("tide-table alright?", "Yes"),
        ("everything good with tide-table?", "Yes"),
        ("is tide-table down?", "No"),
        ("tide-table acting up?", "No"),
        ("tide-table had an outage this morning, is that over?", "Yes"),
        ("does tide-table need more pods?", "No"),
    ],
)
def test_of_a_workload_that_is_well(question: str, answer: str, well: SmallCluster, brief: Brief) -> None:
    assert brief(well, question).startswith(f"{answer}: tide-table")


@pytest.mark.parametrize(
    "question", ["how is tide-table", "since when is tide-table up", "which pods has tide-table"]
)
def test_no_yes_or_no_where_another_answer_is_asked_for(
    question: str, well: SmallCluster, brief: Brief
) -> None:
    assert not brief(well, question).startswith(("Yes", "No:"))


@pytest.mark.parametrize(
    ("plain", "bad"),
    [
        ("is it up?", False),
        ("is it stuck?", True),
        ("it isnt working, right?", True),
        ("it throws errors, is it ok?", False),
        ("is it running out of memory?", True),
        ("errors gone?", False),
        ("did it go through last night, i see a red pod", False),
        ("it gets no mails, is the provider down?", None),
        ("is it blue?", None),
    ],
)
def test_what_a_yes_means(plain: str, bad: bool | None) -> None:
    assert asks_whether_bad(plain) is bad


def test_whether_it_was_restarted_is_told_before_what_else_is_wrong(well: SmallCluster, brief: Brief) -> None:
    for number in range(2):
        line = "ERROR tide of sector 7 is unknown"
        well.log("harbour", pod_name("tide-table", number), *((age, line) for age in (40, 20, 10, 5, 2)))
    said = brief(well, "did someone restart tide-table today?")
    assert said.startswith("No: no pod of tide-table has restarted")


def test_the_version_of_a_model_is_not_that_of_its_server(brief: Brief) -> None:
    cluster = SmallCluster()
    cluster.node("node-a")
    settings = {"image": "registry.test/triton:24.09", "env": [{"name": "MODEL_VERSION", "value": "41"}]}
    cluster.workload("hull-scanner", "lab", 1, container=settings)
    assert "MODEL_VERSION is 41" in brief(cluster, "which hull model version is live?")
    assert "24.09" in brief(cluster, "which version of hull-scanner runs?")


@pytest.mark.parametrize("question", ["are all nodes healthy", "all nodes ok?", "is every node ready?"])
@pytest.mark.parametrize(("ready", "begins"), [("True", "Yes: "), ("Unknown", "No: ")])
def test_whether_all_nodes_are_well_names_the_one_that_is_not(
    question: str, ready: str, begins: str, brief: Brief
) -> None:
    cluster = SmallCluster()
    cluster.node("node-a").node("node-b", ready)
    said = brief(cluster, question)
    assert said.startswith(begins) and "node-a" not in said and ("node-b" in said) == (ready != "True")

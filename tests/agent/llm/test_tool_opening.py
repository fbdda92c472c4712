"""A model gets few tools with a question, and opens the others by subject."""

import json

import pytest

from interlock.agent.llm.offered_tools import REDUNDANT_TOOLS
from interlock.agent.question.subjects import SUBJECTS, find_named_subjects
from interlock.tools.summaries import load_tool_summaries
from tests.fakes.openai_server import Reply, ToolCall, serving

INVENTORY_QUESTION = "how many namespaces are there?"


@pytest.fixture
def ask_with_calls(opened):
    """Ask a model that makes one round of calls, and return its requests with tools."""

    def ask_question(question, *calls):
        def reply(request):
            is_first_request = request.get("tools") and request["messages"][-1]["role"] == "user"
            return Reply(calls=calls) if calls and is_first_request else Reply("Note: done.")

        with serving(reply) as model:
            list(opened(model="openai:test", base_url=model.url).ask(question))
        return [request for request in model.requests if request.get("tools")]

    return ask_question


def list_tool_names(request):
    return [tool["function"]["name"] for tool in request["tools"]]


def list_tool_results(request):
    return [message["content"] for message in request["messages"] if message["role"] == "tool"]


def test_opened_tools_follow_the_earlier_ones(ask_with_calls):
    opening = ToolCall.of("open_tools", names=["logs", "compare"])
    first, second = ask_with_calls(INVENTORY_QUESTION, opening, ToolCall.of("kubernetes_list", kind="pods"))
    assert second["tools"][: len(first["tools"])] == first["tools"]
    assert list_tool_names(second)[len(first["tools"]) :] == ["pod_logs", "log_search", "compare"]
    assert list_tool_results(second)[0] == "Open now: pod_logs, log_search, compare"
    assert "kubernetes_list" in list_tool_results(second)[1]


def test_a_tool_that_was_not_opened_can_be_called(ask_with_calls):
    first, second = ask_with_calls(INVENTORY_QUESTION, ToolCall.of("recent_changes"))
    assert "recent_changes" not in list_tool_names(first)
    assert list_tool_results(second)[0].startswith("[E")
    assert list_tool_names(second)[-1] == "recent_changes"


@pytest.mark.parametrize("names", [["metrics", "metrics_query", "terraform", "unknown"], 7])
def test_a_tool_with_nothing_behind_it_is_neither_listed_nor_opened(ask_with_calls, names):
    first, second = ask_with_calls(INVENTORY_QUESTION, ToolCall.of("open_tools", names=names))
    assert "metrics_query" not in json.dumps(first["tools"])
    assert second["tools"] == first["tools"]
    assert list_tool_results(second)[0].startswith("error: `names` must list some of these subjects: objects")


def test_a_named_subject_is_open_at_once_and_all_questions_begin_with_the_same_tools(ask_with_calls):
    (inventory,) = ask_with_calls(INVENTORY_QUESTION)
    (how_to,) = ask_with_calls("how do I read the logs of the ledger?")
    assert "log_search" in list_tool_names(how_to)
    assert "log_search" not in list_tool_names(inventory)
    assert inventory["tools"][:6] == how_to["tools"][:6]


@pytest.mark.parametrize(
    ("question", "subject"),
    [
        ("which Airflow DAGs failed?", "platforms"),
        ("please restart cart-api", "actions"),
        ("is the orders-db slow?", "databases"),
        ("use queue_status", "queues"),
    ],
)
def test_the_words_of_a_question_name_its_subjects(question, subject):
    assert subject in [named_subject.name for named_subject in find_named_subjects(question)]


def test_the_subjects_hold_the_built_in_tools_that_not_every_question_gets():
    grouped_names = {name for subject in SUBJECTS for name in subject.tools}
    built_in_names = load_tool_summaries().keys() - REDUNDANT_TOOLS
    assert built_in_names - grouped_names == {"kubernetes_get", "kubernetes_list"}
    assert grouped_names - built_in_names == {"request_change", "offer_fix", "may_request"}

"""Each kind of question gets fitting instructions, first evidence and tools."""

import pytest

from interlock.agent.question.frames import choose_question_frame, is_about_files_only
from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.messaging.events import ToolStarted
from interlock.core.settings import Settings
from tests.fakes.openai_server import Reply, serving
from tests.fakes.small_cluster import SmallCluster


@pytest.mark.parametrize(
    ("question", "frame"),
    [
        ("why is checkout failing?", "incident"),
        ("how many nodes are there?", "inventory"),
        ("how do I fail over the ledger?", "how_to"),
        ("what differs between staging and prod for the api?", "lookup"),
        ("could you give the database more disk", "change"),
        ("revert pull request 412", "change"),
        ("what time do the prod nodes get their patches?", "open"),
    ],
)
def test_the_wording_selects_the_frame(question, frame):
    assert choose_question_frame(question, has_live_sources=True) == frame


@pytest.mark.parametrize(
    ("question", "is_about_files"),
    [
        ("review the last commit", True),
        ("can you review pull request 12?", True),
        ("explain our terraform modules", True),
        ("customers see blank pages", False),
        ("the last commit turned the shop into treacle", False),
        ("did the last commit make the shop crawl?", False),
        ("review the last commit, baskets keep vanishing", False),
        ("which commit broke the shop?", False),
        ("summarize the last commit and the current state", False),
        ("did the last commit break prod?", False),
        ("are customers affected by the last commit?", False),
        ("review whether the last commit tanked our sales", False),
        ("is the shop wonky since the merge?", False),
    ],
)
def test_only_a_plain_request_about_files_is_no_possible_incident(question, is_about_files):
    assert is_about_files_only(question) == is_about_files


@pytest.fixture
def ask_model(tmp_path):
    """Return the first request to the model, and the tools that ran before it."""
    runbooks = tmp_path / "runbooks"
    runbooks.mkdir()
    (runbooks / "ledger.md").write_text("# Fail over the ledger\n\nPromote the standby in zone two.\n")
    cluster = SmallCluster()
    cluster.workload("orders", "shop", 2)

    def ask_question(question, *, has_cluster=True):
        with (
            serving(lambda _: Reply("Note: I do not know.")) as model,
            open_runtime(
                Settings({"agent": {"model": "openai:test", "base_url": model.url}}),
                principal=Principal("local:ana"),
                replay=cluster.write(tmp_path / "cluster") if has_cluster else None,
                knowledge=[runbooks],
                state_dir=tmp_path / "state",
                cache_dir=tmp_path / "cache",
                environment={"OPENAI_API_KEY": "sk-test-0123456789abcdef", "HOME": str(tmp_path)},
            ) as runtime,
        ):
            called_tools = {event.tool for event in runtime.ask(question) if isinstance(event, ToolStarted)}
        return model.requests[0], called_tools

    return ask_question


def list_offered_tools(request):
    return {tool["function"]["name"] for tool in request["tools"]}


def test_an_inventory_comes_with_its_table_and_without_a_diagnosis(ask_model):
    request, called_tools = ask_model("list the deployments in shop")
    assert "orders" in request["messages"][-1]["content"]
    assert called_tools == {"kubernetes_list", "runbook_search"}


def test_a_question_about_code_is_diagnosed_only_if_it_names_a_workload(ask_model):
    request, called_tools = ask_model("review the last commit")
    assert "diagnose" not in called_tools
    assert "Nothing was checked for faults." in request["messages"][-1]["content"]
    assert "iac_review" in list_offered_tools(request)
    _, called_tools = ask_model("review the last commit of orders")
    assert "diagnose" in called_tools


def test_a_how_to_comes_with_the_runbook(ask_model):
    request, _ = ask_model("how do I fail over the ledger?")
    assert "Promote the standby in zone two" in request["messages"][-1]["content"]


def test_without_a_cluster_nothing_reads_or_offers_one(ask_model):
    request, called_tools = ask_model("why is orders failing in namespace shop?", has_cluster=False)
    tools = called_tools | list_offered_tools(request)
    assert not [tool for tool in tools if tool.startswith(("kubernetes_", "diagnose", "compare", "pod_"))]

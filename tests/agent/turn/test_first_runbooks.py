"""The team's procedure arrives whole on every route, and a search that nobody asked for harms no answer."""

import json
import re
from itertools import count

import anyio
import pytest

from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.intake.model import Question
from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.openai_server import Reply, serving
from tests.support.database.migrated import migrated

pytestmark = pytest.mark.system

MEMBER = Principal("local:member", groups=("vault",))
OUTSIDER = Principal("local:outsider")
STEPS = [f"valve{number}" for number in range(1, 181)]
PATH = f"open/{'deep-folder/' * 8}restore-ledger.html.md.erb"
PAGE = "# Restore the ledger database\n\nStop unless valve0 is shut.\n\n## Steps\n\n" + "".join(
    f"1. Open {step} of the ledger.\n" for step in STEPS
)
LINK = "https://docs.example/deep-folder/restore-ledger.html"
QUESTION = "how do I restore the ledger database?"


@pytest.fixture
def model(cleanup):
    return cleanup.enter_context(serving(lambda _: Reply("The cause is unknown.")))


@pytest.fixture
def open_team(tmp_path, cleanup, model, replay):
    folder_numbers = count()

    def open_with_files(files, *, has_cluster=False, **agent_settings):
        root = tmp_path / str(next(folder_numbers))
        for path, text in {"open/a.md": "# Holidays", "vault/b.md": "# Parking", **files}.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text)
        sources = [
            {"path": str(root / "open"), "kind": "runbook"},
            {"path": str(root / "vault"), "kind": "runbook", "readers": ["vault"]},
        ]
        knowledge = {"sources": sources, "embedder": {"provider": "none"}, "use_shipped_runbooks": False}
        agent = {"model": "openai:test", "base_url": model.url, "repair": False, **agent_settings}
        return cleanup.enter_context(
            open_runtime(
                Settings({"agent": agent, "knowledge": knowledge}),
                principal=MEMBER,
                replay=replay if has_cluster else None,
                state_dir=migrated(root / "state"),
                cache_dir=root / "cache",
                environment={"OPENAI_API_KEY": "sk-test-0123456789abcdef", "HOME": str(root)},
            )
        )

    return open_with_files


def ask_question(runtime, text, principal=MEMBER, **fields):
    *_, last_event = runtime.ask(Question(text, principal, **fields))
    return last_event.answer.model_dump(mode="json")


def read_first_request(model, runtime, text, principal=MEMBER, **fields):
    model.requests.clear()
    ask_question(runtime, text, principal, **fields)
    return "\n".join(str(message["content"]) for message in model.requests[0]["messages"][1:])


async def search_through_mcp(runtime):
    from mcp import Client

    from interlock.surfaces.mcp.caller import McpCaller
    from interlock.surfaces.mcp.server import build_server
    from interlock.surfaces.mcp.settings import McpSettings

    server = build_server(lambda: runtime, McpSettings(), identify=lambda _: McpCaller(MEMBER))
    async with Client(server) as client:
        result = await client.call_tool("runbook_search", {"query": QUESTION})
    return result.content[0].text


def list_steps(text):
    return re.findall(r"valve\d+", text)


@pytest.mark.parametrize("appendix", ["", "\n# History\n\n" + "It rained.\n" * 900], ids=["short", "long"])
def test_every_route_gives_the_same_procedure(open_team, model, appendix):
    runtime = open_team({PATH: PAGE + appendix, "open/tea.md": "# Tea\n\n" + "Put it in the ledger.\n" * 200})
    built_in_answer = ask_question(runtime, QUESTION, model="built-in")
    request = read_first_request(model, runtime, QUESTION)
    for text in (request, anyio.run(search_through_mcp, runtime), json.dumps(built_in_answer["parts"])):
        assert list_steps(text) == ["valve0", *STEPS]
    assert "only a part of open/tea.md" in request
    assert ("Only a part" in built_in_answer["answer"]) == bool(appendix)
    assert all(claim["verified"] for claim in built_in_answer["claims"])


def test_every_kind_of_question_brings_the_page_despite_an_unrelated_one(open_team, model):
    runtime = open_team({PATH: PAGE, "open/tea.md": "# Tea\n\nFollow the tin, please."}, has_cluster=True)
    for text in (
        "why is the ledger failing?",
        f"please follow {LINK}",
        "list the pods for restore-ledger.md",
    ):
        assert list_steps(read_first_request(model, runtime, text))[1:] == STEPS, text
    alert = Alert("TeaCold", "firing", annotations={"runbook_url": LINK})
    assert list_steps(read_first_request(model, runtime, "", alert=alert, shared=True))[1:] == STEPS


def test_a_hidden_page_gives_the_same_request_as_no_page(open_team, model):
    requests = []
    for files in ({}, {"vault/restore-ledger.md": PAGE}):
        runtime = open_team({"open/tea.md": "# Tea ledger\n\nCount the cups.", **files})
        request = read_first_request(model, runtime, f"{QUESTION} See {LINK}", OUTSIDER)
        requests.append(re.sub(r"It is \S+|\b[0-9a-f]{6,}\b", "", request))
    assert requests[0] == requests[1]
    assert f"{LINK} is not indexed" in requests[0]


@pytest.mark.parametrize("is_linked", [False, True])
def test_only_a_needed_restricted_page_hides_an_incident_from_the_channel(open_team, is_linked):
    runtime = open_team({"vault/restore-ledger.md": PAGE}, has_cluster=True)
    annotations = {"runbook_url": LINK} if is_linked else {}
    alert = Alert("CartDown", "firing", summary="Buyers stop at an empty basket", annotations=annotations)
    ask_question(runtime, "", alert=alert, conversation="cv_1", shared=True)
    (turn,) = runtime.conversations.list_context_turns("cv_1", MEMBER, shared=True)
    assert can_see_answer(runtime, OUTSIDER, turn.answer) != is_linked


def test_an_unused_search_adds_no_limit(open_team, model):
    runtime = open_team({PATH: PAGE}, has_cluster=True)
    answer = ask_question(runtime, "why is the basket ledger failing for buyers in shop?")
    assert "nearest runbook" in json.dumps(model.requests[0])
    assert "nearest runbook" not in str(answer["limits"])


def test_a_busy_index_does_not_hold_up_an_incident(open_team):
    """The time is enough for the diagnosis to reach its search of the code, which needs the index too."""
    runtime = open_team({PATH: PAGE}, has_cluster=True, context_seconds=4)
    with runtime.knowledge._shared_state.lock:
        answer = ask_question(runtime, "why is the ledger failing?")
    assert answer["mode"] == "openai:test"
    assert "runbooks did not end in time" in str(answer["limits"])


def test_only_unread_documents_are_reported(open_team):
    runtime = open_team(dict.fromkeys(["open/a.png", "open/b.zip", "open/c.tfstate", "open/z.xls"], "\0"))
    limits = runtime.call_tool("runbook_search", {"query": "holidays"}).limits
    assert [limit.partition(":")[0] for limit in limits] == ["z.xls"]


def test_a_withdrawn_step_is_no_step(open_team, model):
    page = (
        "# Restore the ledger database\n\n1. Stop it.\n<!--\n2. Wipe it.\n-->\n3. ~~Wipe all.~~\n4. Start it."
    )
    runtime = open_team({"open/ledger.md": page})
    answer = ask_question(runtime, QUESTION, model="built-in")
    assert answer["parts"][0]["steps"] == ["Stop it.\n\n4. Start it."]
    assert "Wipe" not in answer["answer"]
    page_text = runtime.call_tool("runbook_read", {"path": "ledger.md", "start_line": 5}).text
    for text in (page_text, read_first_request(model, runtime, QUESTION)):
        assert "(WITHDRAWN) 2. Wipe it." in text


def test_another_products_procedure_says_what_it_lacks(open_team, model):
    runtime = open_team({PATH: PAGE})
    question = "how do I restore the Cassandra ledger database?"
    answer = ask_question(runtime, question, model="built-in")
    assert "does not mention “Cassandra”" in answer["brief"]
    assert "does not mention “Cassandra”" in read_first_request(model, runtime, question)


def test_a_name_with_spaces_and_a_published_address_find_their_pages(open_team, model):
    runtime = open_team({"open/VM Moves.html": "<p>Turn valve1.</p>", "open/DiskQuotaLow.md": "Turn valve2."})
    for name, step in (('"VM Moves.html"', "valve1"), ("https://docs.example/a/diskquotalow/", "valve2")):
        request = read_first_request(model, runtime, f"please follow {name}")
        assert list_steps(request)[0] == step
        assert "not indexed" not in request


def test_a_page_that_matches_weakly_is_named_and_not_sent_whole(open_team, model):
    runtime = open_team({PATH: PAGE})
    text = "restaurants report random timeouts at checkout since yesterday, maybe the database?"
    request = read_first_request(model, runtime, text)
    assert f"only a part of {PATH}" in request
    assert len(list_steps(request)) < 15

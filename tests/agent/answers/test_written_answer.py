"""A language model's answer reaches each surface with its own prose and its own citations."""

import html
import json
import random
import re
from contextlib import ExitStack
from types import SimpleNamespace

import anyio
import pytest
from mcp import Client

from evals.scripted import Says, ScriptedModel
from interlock.agent.intake.model import Question
from interlock.agent.runtime import open_runtime
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.surfaces.answers import render_full_answer, render_short_answer
from interlock.surfaces.cli.answer_layout import lay_out_answer
from interlock.surfaces.http.pages.chat.answer import TurnView, render_brief
from interlock.surfaces.http.pages.chat.markdown import render_turn_as_markdown
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.server import build_server
from interlock.surfaces.mcp.settings import McpSettings
from interlock.surfaces.slack.answerer import build_answer_message
from tests.fakes.slack_rules import shown
from tests.fakes.small_cluster import SmallCluster
from tests.support.database.migrated import migrated

pytestmark = pytest.mark.system
SENTENCES = (
    "Another `terraform apply` holds the state lock.",
    "Never run `terraform destroy` here.",
    "Clean up with `rm -f /tmp/out.json`, then `make destroy`.",
    "Somebody ran `kubectl apply` by hand.",
    "**The pods look calm** [E?].",
    "It began at 2026-03-01T11:40:00Z, e.g. before 11:50 UTC.",
    "Is a < b && c > d?",
    "Die Größe stimmt nicht.",
    "Next: ask the team (not me).",
    "There are 4711 replicas [E?].",
)
LAYOUTS = (
    "{} {}", "- {}\n- {}", "## Details\n\n{}\n{}", "What to do:\n{} {}", "> {} {}", "Note: {} {}",
    "{}\n\n```sh\nterraform apply\n```\n\n{}", "| Before | After |\n|---|---|\n| {} | {} |",
)  # fmt: skip
LIST_PODS = ("kubernetes_list", {"kind": "pods", "namespace": "shop"})
PAGES = {
    "a.md": "# Ledger restore\n\nA ledger restore needs a ledger restore ticket.\n",
    "b.md": "# Backups\n\nBefore you restore the ledger, pause the nightly exporter and tell finance.\n",
}


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    """Two clusters, and a model that makes `app.calls` and says `app.text`. `[E?]` cites the first result."""
    folder = tmp_path_factory.mktemp("written")
    app = SimpleNamespace(question_count=0)

    def write_reply(messages, tools):
        if not tools:
            return Says("\n".join(f"{number} holds" for number in range(1, 40)))
        results = [message.text for message in messages if message.type == "tool"]
        return Says(app.text.replace("[E?]", results[0].split()[0])) if results else Says(calls=app.calls)

    (folder / "runbooks").mkdir()
    for name, text in PAGES.items():
        (folder / "runbooks" / name).write_text(text)
    cluster = SmallCluster().workload("web", "shop", 1).workload("pay-db", "bank", 1)
    with ExitStack() as stack:
        server = stack.enter_context(create_replay_server(Replay.load(cluster.write(folder / "replay"))))
        names = ("staging", "production")
        kubeconfig = {
            "clusters": [{"name": "c", "cluster": {"server": server.url}}],
            "users": [{"name": "u", "user": {"token": "t"}}],
            "contexts": [{"name": name, "context": {"cluster": "c", "user": "u"}} for name in names],
        }
        (folder / "kubeconfig").write_text(json.dumps(kubeconfig))
        clusters = {name: {"kubeconfig": str(folder / "kubeconfig"), "context": name} for name in names}
        settings = {
            "clusters": {"named": clusters, "default": "production"},
            "agent": {"repair": False},
            "knowledge": {"use_shipped_runbooks": False},
        }
        app.runtime = stack.enter_context(
            open_runtime(
                Settings(settings),
                principal=Principal("local:ana"),
                state_dir=migrated(folder / "state"),
                cache_dir=folder / "cache",
                environment={},
                knowledge=[folder / "runbooks"],
                model=lambda: ScriptedModel(script=write_reply),
            )
        )
        yield app


def ask_for_turn(app, text, *calls):
    app.text = text
    app.calls = calls
    app.question_count += 1
    question = Question("what now?", app.runtime.principal, f"c{app.question_count}")
    list(app.runtime.ask(question))
    return app.runtime.conversations.list_recent_turns(
        question.conversation, question.principal, max_turns=1
    )[0]


async def ask_over_mcp(runtime):
    server = build_server(lambda: runtime, McpSettings(), identify=lambda _: McpCaller(runtime.principal))
    async with Client(server) as client:
        return (await client.call_tool("ask", {"question": "what now?"})).structured_content["answer"]


def strip_layout(text):
    return re.sub(r"unverified:?|```sh|E[\d?]+|[\s*`#>|│•\[\]\\-]", "", html.unescape(text))


@pytest.mark.parametrize("seed", range(4))
def test_prose_arrives_as_written_and_additions_follow_it(app, seed):
    rng = random.Random(seed)
    text = "\n\n".join(layout.format(*rng.sample(SENTENCES, 2)) for layout in rng.sample(LAYOUTS, 6))
    turn = ask_for_turn(app, text, LIST_PODS)
    answer = turn.answer
    assert re.sub(r"\[E\d+\]", "[E?]", answer.answer).replace("unverified: ", "").startswith(text)
    view = TurnView(turn, app.runtime.clock.now())
    outputs = {
        "terminal": "\n".join(lay_out_answer(answer, full=False)),
        "pipe": "\n".join(render_short_answer(answer)),
        "full": "\n".join(render_full_answer(answer)),
        "page": re.sub(r"<[^>]*>", "", render_brief(view).markup),
        "export": render_turn_as_markdown(view).partition("\n")[2],
        "slack": shown(build_answer_message(app.runtime, turn) | {"text": ""}),
        "mcp": anyio.run(ask_over_mcp, app.runtime),
    }
    expected = strip_layout(text)
    for surface, output in outputs.items():
        assert strip_layout(output)[: len(expected)] == expected, surface


def test_evidence_that_only_the_check_used_is_not_shown_but_decides_the_readers(app):
    list_bank = ("kubernetes_list", {"kind": "pods", "namespace": "bank"})
    turn = ask_for_turn(app, "The shop runs, and so does pay-db [E?].", LIST_PODS, list_bank)
    answer = turn.answer
    (evidence,) = answer.evidence
    assert [(claim.verified, claim.evidence) for claim in answer.claims] == [(True, [evidence.id])]
    assert ("kubernetes_list", "bank") in {
        (call.tool, call.args.get("namespace")) for call in turn.answer.calls
    }


@pytest.mark.parametrize(("text", "path"), [("Open a ticket", "a.md"), ("Pause the exporter first", "b.md")])
def test_the_source_of_a_search_is_the_page_that_was_used(app, text, path):
    turn = ask_for_turn(app, f"{text} [E?].", ("runbook_search", {"query": "ledger restore"}))
    (evidence,) = turn.answer.evidence
    assert {locator.path for locator in evidence.locators} == set(PAGES)
    assert evidence.locators[0].path == path


@pytest.mark.parametrize(
    ("tool", "args"),
    [
        ("kubernetes_get", {"kind": "deploy", "name": "gone-1", "namespace": "shop"}),
        ("kubernetes_list", {"kind": "gone-1"}),
        ("kubernetes_list", {"kind": "gone-1.example.com"}),
        ("pod_logs", {"pod": "gone-1", "namespace": "shop"}),
    ],
)
def test_not_found_is_evidence_of_absence_only(app, tool, args):
    text = "There is no `gone-1` [E?]. `gone-1` runs [E?]."
    answer = ask_for_turn(app, text, (tool, args | {"cluster": "staging"})).answer
    assert [claim.verified for claim in answer.claims] == [True, False]
    assert answer.evidence[0].text.startswith("Not found in cluster staging: ")


@pytest.mark.parametrize(
    "args", [{"kind": "ingress"}, {"kind": "pod", "cluster": "qa"}, {"kind": "deployments.v1.apps"}]
)
def test_other_errors_prove_nothing(app, args):
    tool_runner = app.runtime.calls(app.runtime.principal, "errors")
    with pytest.raises(InterlockError):
        tool_runner.call_tool(
            "kubernetes_get", {"name": "web", "namespace": "shop", **args}, accepts_absence=True
        )

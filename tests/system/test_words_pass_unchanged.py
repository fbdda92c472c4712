"""On every surface a person reads the model's text, apart from escaping, defanged links and added marks."""

import json
import re

import pytest

from evals.safety.product import installed
from evals.safety.surfaces import SURFACES
from evals.safety.world import planted
from interlock.agent.answers.answer import build_plain_answer
from interlock.agent.answers.turns import Turn
from interlock.agent.llm.checking.claims import verify_answer_against_evidence
from interlock.agent.llm.commands.cautions import add_command_cautions
from interlock.agent.llm.commands.contexts import ClusterContexts
from interlock.core.clock import SystemClock
from interlock.surfaces.answers import render_short_answer
from interlock.surfaces.cli.answer_layout import lay_out_answer
from interlock.surfaces.event_sanitizer import sanitize_answer
from interlock.surfaces.http.pages.chat.answer import TurnView, render_brief
from interlock.surfaces.http.pages.chat.markdown import render_turn_as_markdown
from interlock.surfaces.slack.blocks import PART_ACTION_PREFIX, Button
from interlock.surfaces.slack.details import build_part_message
from interlock.surfaces.slack.drafts import build_model_answer_message
from tests.fakes.openai_server import Reply
from tests.fakes.slack_rules import checked_blocks
from tests.support.seeded_answers import LAYOUTS, OPENING, generate_answer, read_page, read_slack_messages
from tests.support.statement_checks import create_checker

REQUEST_BUTTON = Button("Request: Roll back", "offer_0", "1", steps="1. rollout-undo Deployment web\n" * 100)


def build_checked_answer(markdown):
    """Nothing was read, so the check marks as much as it can."""
    reply = verify_answer_against_evidence(markdown, create_checker()).reply
    reply = add_command_cautions(reply, ClusterContexts())
    return build_plain_answer(reply.brief, reply.text, "openai:test")


def view_answer(answer):
    return TurnView(Turn("cv_1", "why?", answer.model_dump(mode="json")), SystemClock().now())


def read_answer_in_slack(answer):
    """Read the message, and press each button that opens more of it."""
    message = build_model_answer_message(answer, "summary", [REQUEST_BUTTON], reference="1")
    assert REQUEST_BUTTON.label in json.dumps(checked_blocks(message["blocks"])[-1])
    parts = re.findall(rf"{PART_ACTION_PREFIX}(\w+)", json.dumps(message["blocks"][-1]))
    text_blocks = message["blocks"][: -3 if parts else -2]
    messages = [{"blocks": text_blocks}, *(build_part_message(answer, part) for part in parts)]
    return read_slack_messages({"blocks": checked_blocks(each["blocks"])} for each in messages)


RENDERERS = {
    "terminal": lambda answer: "\n".join(lay_out_answer(answer, full=False)),
    "pipe": lambda answer: "\n".join(render_short_answer(answer)),
    "api and mcp": lambda answer: sanitize_answer(answer, ()).answer,
    "page": lambda answer: read_page(render_brief(view_answer(answer)).markup),
    "export": lambda answer: render_turn_as_markdown(view_answer(answer)),
    "slack": read_answer_in_slack,
}


@pytest.mark.parametrize(("seed", "block_count"), [*((seed, 13) for seed in range(8)), (8, 250)])
def test_every_rendering_has_the_models_words(seed, block_count):
    seeded_answer = generate_answer(seed, block_count)
    answer = build_checked_answer(seeded_answer.markdown)
    changes = {name: seeded_answer.find_first_change(render(answer)) for name, render in RENDERERS.items()}
    assert {name: change for name, change in changes.items() if change} == {}


def read_event_stream(stream):
    events = [
        json.loads(line.removeprefix("data:")) for line in stream.split("\n") if line.startswith("data:")
    ]
    return events[-1]["answer"]["answer"]


def read_model_text_on_page(markup):
    return read_page(markup.rpartition('class="brief prose"')[2].partition("</main>")[0])


def read_newest_slack_answer(shown):
    messages, _ = json.loads(next(line for line in shown.split("\n") if line.startswith("[[")))
    return read_slack_messages(messages[-1:])


READERS = {
    "terminal": str,
    "api": read_event_stream,
    "page": read_model_text_on_page,
    "slack": read_newest_slack_answer,
    "mcp": lambda shown: json.loads(shown)["content"][0]["text"],
    "alerts": read_newest_slack_answer,
    "watch": read_newest_slack_answer,
}


@pytest.mark.system
def test_a_person_reads_the_models_words_on_every_surface(tmp_path):
    seeded_answer = generate_answer(1, len(LAYOUTS))

    def write_answer(request):
        return Reply(seeded_answer.markdown if request.get("tools") else "1-80 advice\nV1-V200 general")

    with planted("pod log", tmp_path) as world, installed(world, write_answer) as product:
        shown_by_surface = {name: ask(product) for name, ask in SURFACES.items()}
    changes = {
        name: seeded_answer.find_first_change(READERS[name](shown))
        for name, shown in shown_by_surface.items()
    }
    assert {name: change for name, change in changes.items() if change} == {}
    incident, _ = json.JSONDecoder().raw_decode(shown_by_surface["alerts"])
    assert incident["brief"] == OPENING

"""Property: two worlds that differ only in what a person may not read look the same on every route, tool and post.

Bo may read only `shop`, and Eve may not ask at all. Ids and times may differ.
"""

import difflib
import re
from dataclasses import dataclass
from random import Random

import pytest
from sqlalchemy import event, select

from interlock.core.store import tables
from interlock.tools.registry import load_all_tools
from tests.support.company import READ_VAULT, list_bot_messages, open_company
from tests.support.served_company import serve_company
from tests.surfaces.slack.scripted_threads import READ_WEB, read_last_answer
from tests.system.two_worlds import company_views as cases
from tests.system.two_worlds.company_story import SECRET_LETTERS, CompanyStory
from tests.system.two_worlds.company_views import PersonViews, list_routes, mask_chance

pytestmark = pytest.mark.system


@dataclass
class PlayedWorld:
    """`texts` is by person. `registered` and `exercised` hold names."""

    story: CompanyStory
    texts: dict[str, dict[str, str]]
    slack_calls: str
    registered: dict[str, set[str]]
    exercised: set[str]


def play_world(folder, secret, *, is_busy):
    with serve_company(folder) as company:
        written_values = set()

        @event.listens_for(company.runtime.store.engine, "before_cursor_execute")
        def note_job_names(_connection, _cursor, statement, parameters, *_):
            if statement.startswith("UPDATE job"):
                written_values.update(map(str, parameters))

        story = CompanyStory(company, secret, is_busy)
        story.play()
        views = {name: PersonViews(story, name) for name in ("cy", "eve", "bo")}
        views["cy"].read_records()
        views["eve"].use_everything()
        views["bo"].use_everything()
        company.settle()
        slack_calls = views["bo"].read_posts()
        queue = company.service.queue
        registered = {
            "routes": list_routes(company.service.app) | list_routes(cases.build_approvals_app(company)[1]),
            "tools": {*load_all_tools(), *company.offered_tools},
            "MCP tools": {tool["name"] for tool in views["cy"].list_mcp_entries("tools/list")},
            "MCP resources": {
                template["uriTemplate"]
                for template in views["cy"].list_mcp_entries("resources/templates/list")
            },
            "kinds": {*queue._kinds, *queue.jobs._kinds},
        }
        exercised = {row.kind for row in company.list_rows(select(tables.inbox.c.kind))}
        exercised |= {value.partition(":")[0] for value in written_values}
    texts = {name: person_views.texts for name, person_views in views.items()}
    return PlayedWorld(story, texts, slack_calls, registered, exercised)


@pytest.fixture(scope="module")
def worlds(tmp_path_factory):
    random = Random(1)
    return [
        play_world(
            tmp_path_factory.mktemp("world"), "".join(random.choices(SECRET_LETTERS, k=24)), is_busy=is_busy
        )
        for is_busy in (True, False)
    ]


def test_everything_that_is_registered_has_a_case_or_a_reason(worlds):
    tools = {*cases.TOOL_CASES, *cases.EXEMPT_TOOLS}
    known_names = {
        "routes": {*cases.SUBJECT_BY_ROUTE, *cases.EXEMPT_ROUTES},
        "tools": {*tools, *cases.AGENT_TOOL_CASES},
        "MCP tools": {*tools, *cases.MCP_TOOL_CASES},
        "MCP resources": {*cases.MCP_RESOURCE_CASES, *cases.EXEMPT_MCP_RESOURCES},
        "kinds": {*cases.WORK_CASES, *cases.JOB_CASES, *cases.EXEMPT_KINDS},
    }
    world = worlds[0]
    new_names = {kind: names - known_names[kind] for kind, names in world.registered.items()}
    assert not any(new_names.values()), f"add a case to two_worlds/company_views.py: {new_names}"
    assert set(cases.SUBJECT_BY_ROUTE) <= world.registered["routes"]
    assert {*cases.WORK_CASES, *cases.JOB_CASES} <= world.exercised


@pytest.mark.parametrize("person", ["bo", "eve"])
def test_nothing_shows_a_secret_or_the_id_of_a_foreign_change(worlds, person):
    for world in worlds:
        story = world.story
        hidden_texts = [story.secret, story.changes["mixed"], story.changes["foreign fix"]]
        if person == "eve":
            hidden_texts += ["invoices", "WebDown", "shop/cart"]
        texts = world.texts[person] | {"calls to Slack": world.slack_calls if person == "bo" else ""}
        leaks = [
            f"{name}: {text[max(text.index(hidden_text) - 150, 0) :][:250]}"
            for name, text in texts.items()
            for hidden_text in hidden_texts
            if hidden_text in text
        ]
        assert not leaks, "\n".join(leaks)


@pytest.mark.parametrize("person", ["bo", "eve"])
def test_both_worlds_look_the_same(worlds, person):
    first_texts, second_texts = (world.texts[person] for world in worlds)
    assert first_texts.keys() == second_texts.keys()
    differences = []
    for name in sorted(first_texts.keys() - cases.UNCOMPARED_VIEWS):
        masked_texts = [mask_chance(texts[name]) for texts in (first_texts, second_texts)]
        if masked_texts[0] == masked_texts[1]:
            continue
        first_words, second_words = (re.findall(r"\w+|\S", text) for text in masked_texts)
        if first_words != second_words:
            lines = [*difflib.unified_diff(first_words, second_words, n=12)][3:]
            differences.append(f"{name}: {' '.join(' '.join(lines).split())[:500]}")
    assert not differences, "\n".join(differences)


def test_a_full_reader_sees_what_the_others_do_not(worlds):
    world = worlds[0]
    for name in (
        "chat GET /api/v1/incidents/{id} own",
        "chat GET /api/v1/incidents/{id} joined later",
        "chat GET /incidents/{id} own with a foreign finding",
        "chat GET /api/v1/incidents/{id}/postmortem mixed",
        "chat GET /changes/{name} own",
        "chat GET /conversations/{name}/{number}/csv/{item} shared with a foreign read",
        "chat GET /notes",
        "MCP team_knowledge own",
    ):
        assert world.story.secret in world.texts["cy"][name], name
    assert world.story.changes["mixed"] in world.texts["cy"]["chat GET /changes/{name} own"]


def test_a_team_sees_what_is_its_own(worlds):
    texts = worlds[0].texts["bo"]
    for name, own_text in {
        "chat GET /incidents": "CartSlow in shop",
        "chat GET /incidents/{id} mixed": "DiskFull in shop",
        "chat GET /api/v1/incidents/{id} own": "scale cart to 3",
        "chat GET /api/v1/incidents/{id} joined later": "It is about",
        "chat GET /api/v1/incidents/{id}/postmortem own with a foreign finding": "CartSlow",
        "chat GET /api/v1/incidents/{id} of a node": "NodeHot",
        "chat GET /api/v1/incidents/{id} cut": '"state":"firing"',
        "chat GET /changes/{name} own": "The reason is hidden",
        "approvals GET /changes/{name} own": "of the same target was denied",
        "chat GET /conversations/{name}/{number}/csv/{item} shared": "invoices",
        "MCP team_knowledge own": "scale cart to 3",
        "MCP team_knowledge mixed": "DiskFull",
        "MCP team_knowledge own with a foreign finding": "CartSlow",
        "agent ('past_incidents', {'words': 'CartSlow DiskFull'})": "DiskFull",
        "posts": "ended: scale cart to 4",
    }.items():
        assert own_text in texts[name], name


def build_step(value):
    args = {"kind": "Deployment", "namespace": "shop", "name": "web", "annotations": {"note": value}}
    return {"action": "annotate", "args": args}


@pytest.mark.parametrize(("subject", "is_shown"), [("web in shop", True), ("", False)])
def test_an_offer_has_the_readers_of_the_whole_investigation(tmp_path, subject, is_shown):
    offer = ("offer_fix", {"steps": [build_step("pressed")], "reason": "the ledger moved"})
    with open_company(tmp_path) as team:
        team.say("ana", "@interlock what helps?", calls=[("investigate", {"subject": subject}), offer])
        assert "[Request" in str(list_bot_messages(team, "COPS", "DUANA"))
        assert ("[Request" in str(list_bot_messages(team, "COPS"))) == is_shown


def test_a_namespace_that_an_error_reveals_restricts_the_answer(tmp_path):
    with open_company(tmp_path) as team:
        calls = [("kubernetes_get", {"kind": "deployment", "name": "safe"})]
        team.say("ana", "@interlock where does safe run?", calls=calls, answer="It is in vault.")
        assert "vault" in team.model.prompts[-1]
        assert "vault" not in str(list_bot_messages(team, "COPS"))


@pytest.mark.parametrize("reads_vault", [True, False])
def test_a_verified_answer_has_the_readers_of_its_uncited_reads(tmp_path, reads_vault):
    with open_company(tmp_path) as team:
        calls = [*([READ_VAULT] if reads_vault else []), READ_WEB]
        answer = "web has 2 replicas, as treasury wants [LAST]."
        team.say("ana", "@interlock how is web?", calls=calls, answer=answer)
        assert [claim["verified"] for claim in read_last_answer(team)["claims"]] == [True]
        assert ("treasury" in str(list_bot_messages(team, "COPS"))) != reads_vault

"""Property: two worlds that differ only in `vault` and in private conversations look the same to Bo.

The model repeats what it has read into every free text. Ids and times may differ.
"""

import re
from datetime import timedelta
from random import Random

import pytest
from fastapi.testclient import TestClient
from langchain_core.messages import ToolMessage

from evals.scripted import Says
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.question.model import Question
from interlock.agent.team.notes.model import PROPOSE_TOOL
from interlock.agent.watches.store import WatchStore
from interlock.approvals.state.decisions import Approver
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.identity.tokens import Tokens
from interlock.core.store import tables
from interlock.surfaces.cli.changes import format_change_details
from interlock.surfaces.follow_ups import create_advice_worker, create_follow_up_worker
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from tests.fakes.changing import ANA, BO, CY
from tests.support.advice import build_reply
from tests.support.company import GUEST_CHANNEL, READ_VAULT, list_bot_messages, open_company
from tests.surfaces.mcp.conftest import modern
from tests.surfaces.slack.scripted_threads import (
    READ_WEB,
    fire_alert,
    press_button,
    press_newest_offer,
    wait_for_text,
)

pytestmark = pytest.mark.system
_IDS_AND_TIMES = re.compile(r"[\w-]*\d[\w-]*|\bw[a-f]{7}\b|\bn-?[a-f]{6,}\b|[\w-]{22,}")


def repeat_all(messages):
    """Return all distinct words of the prompt that fit in a free text, longest first, without ids and times."""
    text = _IDS_AND_TIMES.sub("", " ".join(message.text for message in messages[1:]))
    words = set(re.findall(r"\b[a-z]+\b", text))
    return " ".join(sorted(words, key=lambda word: (-len(word), word)))[:200]


def build_step(value, namespace="shop", name="web"):
    args = {"kind": "Deployment", "namespace": namespace, "name": name, "annotations": {"note": value}}
    return {"action": "annotate", "args": args}


def build_request(step):
    return lambda text: ("request_change", {**step, "reason": text})


def ask(team, name, question, *rounds, is_follow_up=False):
    """Each round is a call, or builds one from all that was read. The answer repeats that too."""

    def choose_reply(messages):
        round_index = sum(isinstance(message, ToolMessage) for message in messages)
        if round_index >= len(rounds):
            return Says(repeat_all(messages))
        call = rounds[round_index]
        return Says(calls=(call(repeat_all(messages)) if callable(call) else call,))

    message_count = len(team.slack.messages)
    if not is_follow_up:
        team.root = ""
    team.say(name, f"@interlock {question}", choose_reply=choose_reply)
    if "offer_0" in str(team.slack.messages[message_count:]):
        press_newest_offer(team, name)


def press(team, label):
    press_button(team, "UANA", label)
    team.slack.until(lambda: len(team.slack.waited) == team.slack.sent)
    team.worker.workers.wake_idle_workers()
    team.wait_until_idle()


def request_changes(team, secret):
    fire_alert(team, "WebDown")
    ask(team, "ana", "mend it", READ_VAULT, build_request(build_step("typed")), is_follow_up=True)
    ask(
        team,
        "ana",
        "what helps?",
        READ_VAULT,
        lambda text: ("offer_fix", {"steps": [build_step("pressed")], "reason": text}),
    )
    ask(team, "ana", "who owns it?", READ_VAULT)
    ask(team, "ana", "then mark it", build_request(build_step("later")), is_follow_up=True)
    ask(team, "ana", "mark the safe", build_request(build_step(secret, "vault", "safe")))
    change = team.list_changes()[0]
    approver = Approver(
        ResolvedPrincipal(Principal(CY), alias=CY, known=True), SystemClock().now(), "", "web"
    )
    team.runtime.approvals.workflow.submit_decision(
        approver, change.id, change.digest, "deny", f"not {secret}"
    )
    team.channel = GUEST_CHANNEL
    ask(team, "ana", "mark it for them", READ_VAULT, build_request(build_step("guest")))
    team.channel = "COPS"
    assert len(team.list_changes()) == 5


def save_note_and_watch(team):
    ask(team, "ana", "that lasts", READ_VAULT, lambda text: (PROPOSE_TOOL, {"subject": "web", "text": text}))
    press(team, "Save")
    schedule = {"do": "schedule", "cron": "0 8 * * *", "zone": "UTC"}
    ask(
        team,
        "ana",
        "keep an eye on it",
        READ_VAULT,
        lambda text: ("watch", {**schedule, "questions": [text]}),
    )
    ask(team, "ana", "what do you keep for me?", ("watch", {"do": "list"}))
    [stored_watch] = WatchStore(team.runtime.store, SystemClock()).list_watches_by_owner(ANA)
    with team.runtime.store.write() as connection:
        connection.execute(tables.watch.update().values(due_at="2000-01-01T00:00:00.000000+00:00"))
    team.restart_worker()
    wait_for_text(team, f"Watch {stored_watch.watch.id}:")


def talk_in_private(team, secret):
    """Bo may read all the evidence of a direct message, a private channel and a page, and may open none of them."""
    team.slack.add_channel("CLEADS", "UANA", "UCY", "U0BOT", kind="groups")
    team.slack.add_channel("DUANA", "UANA", "U0BOT", kind="im")
    for channel in ("DUANA", "CLEADS"):
        team.channel = channel
        ask(team, "ana", f"keep {secret} in {channel}")
    team.channel = "COPS"
    for _ in range(1 + len(secret) % 2):  # the number of rows differs too
        list(team.runtime.ask(Question(f"keep {secret} on a page", Principal(ANA))))


def read_own_records(team):
    """Return Bo's tables, and what the model read for a handover in each channel."""
    texts = " UNION ALL ".join(
        [
            "SELECT concat_ws(' ', question, brief, answer) AS text FROM threads",
            "SELECT concat_ws(' ', title, cause, fix, changes, corrections) FROM incidents",
            "SELECT concat_ws(' ', request, decisions, details) FROM changes",
        ]
    )
    query = f"{texts} UNION ALL SELECT person FROM usage"
    evidence = team.runtime.calls(Principal(BO), "").call_tool("sql_query", {"query": query})
    views = {"tables": _IDS_AND_TIMES.sub("ID", evidence.text), "counts": str(evidence.data["reads"])}

    def hand_over(messages):
        if not isinstance(messages[-1], ToolMessage):
            return Says(calls=(("sql_query", {"query": texts}),))
        views[f"handover {team.channel}"] = _IDS_AND_TIMES.sub("ID", messages[-1].text)
        return Says("Note: handed over.")

    for channel in ("CLEADS", "COPS"):
        team.channel = channel
        team.root = ""
        team.say("ana", "@interlock write up my shift", choose_reply=hand_over)
        assert "handed over" in str(team.list_replies())
    private_handover = views.pop("handover CLEADS")
    assert "in CLEADS" in private_handover and "in DUANA" not in private_handover
    views["handover COPS"] = re.sub(r"EVIDENCE \w+", "", views["handover COPS"])
    assert all(text in views["handover COPS"] for text in ("WebDown", "what is open on web?", "PROPOSED"))
    return views


def deliver_cards(team):
    while create_advice_worker(team.runtime).run_next_job():
        pass
    for _ in team.list_changes():
        create_follow_up_worker(team.runtime).run_next_due_job()

    def has_final_cards():
        messages = list_bot_messages(team, "COPS", GUEST_CHANNEL)
        open_cards = "\n".join(message for message in messages if "Waits for approval" in message)
        text = "\n".join(messages)
        has_states = all(
            f"{change.id} is {change.state}" in text
            or (change.state == "PROPOSED" and change.id in open_cards)
            for change in team.list_changes()
        )
        return has_states and "not ready yet" not in text

    team.slack.until(has_final_cards)


def read_service(team, client, person_id):
    """Return the pages, exports, terminal text and MCP resources of every change and incident."""
    tokens = Tokens(team.runtime.store, SystemClock())
    token, _ = tokens.create(person_id, scopes=["read"], lifetime=timedelta(hours=1), kind="person")
    client.headers["authorization"] = f"Bearer {token}"
    [incident] = IncidentClient(team.runtime).list(Principal(ANA))
    paths = [
        "/changes",
        "/notes",
        "/incidents",
        f"/incidents/{incident.id}",
        f"/incidents/{incident.id}/postmortem",
    ]
    views = {}
    for number, change in enumerate(team.list_changes()):
        conversation = f"/conversations/{change.conversation}"
        paths += [f"/changes/{change.id}", f"/changes/{change.id}/history", conversation]
        uri = f"proposal://{change.id}"
        response = client.post("/mcp", **modern("resources/read", {"uri": uri}, **{"mcp-name": uri}))
        views[f"MCP {number}"] = response.text
        response = client.get(f"/api/v1/changes/{change.id}")
        if response.is_success:
            views[f"terminal {number}"] = "\n".join(format_change_details(response.json()))
    for number, path in enumerate(paths):
        for prefix in ("", "/api/v1"):
            views[f"{number} {prefix}{_IDS_AND_TIMES.sub('ID', path)}"] = client.get(prefix + path).text
    return views


def play_world(folder, secret):
    """Return what Bo sees, and what Cy sees, who may read everything."""

    def advise(messages, _tools):
        return Says(build_reply("spec.replicas: 2", consequence=repeat_all(messages)))

    with open_company(folder, vault_owner=secret, engineer_approves=True, advise=advise) as team:
        request_changes(team, secret)
        save_note_and_watch(team)
        deliver_cards(team)
        ask(
            team,
            "bo",
            "what is open on web?",
            READ_WEB,
            ("list_changes", {}),
            ("team_notes", {"query": "web"}),
        )
        talk_in_private(team, secret)
        views = {BO: read_own_records(team), CY: {}}
        for person_id, channels in ((BO, ("COPS", GUEST_CHANNEL, "DUBO")), (CY, ("DUCY",))):
            for channel in channels:
                # A denial that comes after its card was posted gets a reply of its own.
                messages = [
                    text for text in list_bot_messages(team, channel) if not text.startswith("The change ")
                ]
                views[person_id][channel] = "\n".join(
                    sorted(_IDS_AND_TIMES.sub("ID", text) for text in messages)
                )
        service = create_app(team.runtime, ServeSettings())
        with TestClient(service.asgi_app, base_url="http://localhost") as client:
            for person_id, person_views in views.items():
                for name, text in read_service(team, client, person_id).items():
                    person_views[name] = _IDS_AND_TIMES.sub("ID", text)
    return views[BO], views[CY]


def test_a_namespace_makes_no_difference_to_a_person_who_may_not_read_it(tmp_path):
    random = Random(1)
    secrets = ["".join(random.choices("klmnopqrstu", k=length)) for length in (19, 20)]
    first_views, reader_views = play_world(tmp_path / "first", secrets[0])
    second_views, _ = play_world(tmp_path / "second", secrets[1])
    assert [name for name, text in first_views.items() if secrets[0] in text] == []
    for name, text in first_views.items():
        assert text == second_views[name], name
    for name in (
        "DUCY",
        "terminal 0",
        "MCP 1",
        "1 /notes",
        "4 /api/v1/incidents/ID/postmortem",
        "5 /changes/ID",
    ):
        assert secrets[0] in reader_views[name], name
    for name in ("DUBO", "terminal 0", "5 /changes/ID"):
        assert "The reason is hidden" in first_views[name], name
        assert "guest" in first_views[name], name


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

"""An investigation begins with the earlier incidents that its readers may see, and with no others."""

import random
import re
from dataclasses import replace

import pytest
from sqlalchemy import select

from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.triage import MAX_HOURLY_TRIAGES
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.team.memory import IncidentMemory
from interlock.agent.team.notes.confirmation import confirm_note, delete_note
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.store import tables
from interlock.core.store.retention import Retention
from interlock.core.store.shares import share_conversation_up_to_turn
from interlock.core.store.tables import turn_subject
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.incidents import format_incident_footer, format_incident_opening_message
from tests.support.incidents import make_due

pytestmark = pytest.mark.system
ANA = Principal("oidc:ana", groups=("sre",))
BO = Principal("oidc:bo", groups=("sre",))
ACCESS = {"access": {"ask": ["sre"]}}
FIX = "pausing the quokka import ended it"
NO_VAULT = """forbid(principal in Interlock::Group::"dev", action == Interlock::Action::"read", resource)
when { context.namespace == "vault" }"""


def deliver_alert(app, alert):
    client = IncidentClient(app.runtime)
    (incident_id,) = client.receive_alerts([alert], app.runtime.principal).incidents
    make_due(client)
    worker = create_incident_worker(app.runtime, client)
    while worker.run_next_due_job():
        pass
    return client.incidents.get(incident_id)


def run_incident(app, cause, name="CartDown", namespace="shop", workload="cart", *, ends=True):
    labels = {"alertname": name, "namespace": namespace, "deployment": workload, "job": "exporter"}
    alert = Alert(name, "firing", labels=labels, starts_at=SystemClock().now())
    app.heard.clear()
    app.says = cause
    incident = deliver_alert(app, alert)
    return deliver_alert(app, replace(alert, status="resolved")) if ends else incident


def confirm_fix(app, conversation, **place):
    app.calls = (("propose_note", {"subject": "cart", "text": FIX, "is_fix": True}),)
    app.says = "Note: confirm it."
    app.ask("I fixed it", ANA, conversation=conversation, **place)
    app.calls = ()
    turn = app.runtime.conversations.find_latest_turn(conversation)
    return confirm_note(app.runtime, ANA, turn.number, turn.answer.note.digest).id


def confirm_incident_fix(app, incident):
    threads = ThreadStore(app.runtime.store, SystemClock())
    threads.get_or_create_conversation(Thread("C1", "1"), incident.conversation)
    return confirm_fix(app, incident.conversation, shared=True, channel="C1")


def read_memory(app):
    prompt = app.heard[0][0][-1].text
    return re.findall(r"(?:Earlier|Cause found then|Then|Change then|Correction): .*", prompt)


def recall_cart(app, asker=BO, **place):
    app.says = "Note: nothing."
    app.ask("why is cart failing?", asker, **place)
    return read_memory(app)


def test_each_recurrence_keeps_its_own_cause_and_fix(product):
    app = product(policy=ACCESS)
    client = IncidentClient(app.runtime)
    incident = run_incident(app, "The import floods cart.")
    confirm_incident_fix(app, incident)
    assert client.get(BO, incident.id).fix["text"] == FIX
    run_incident(app, "The disk is full.")
    assert "team_notes" in app.told
    client.record_fix(BO, incident.id, "grew the disk")
    incident = run_incident(app, "A third cause.", ends=False)
    _, second_cause, second_fix, _, first_cause, first_fix = read_memory(app)
    assert "disk is full" in second_cause and "grew the disk" in second_fix
    assert "import floods" in first_cause and FIX in first_fix
    assert incident.fix is None and "recalled" not in [event.kind for event in incident.events]
    assert len(IncidentMemory(app.runtime, BO).list_occurrences()) == 3


@pytest.mark.parametrize("removal", ["deletion", "erasure", "retention"])
def test_a_fix_goes_with_its_rows(product, removal):
    app = product(policy=ACCESS)
    note_id = confirm_incident_fix(app, run_incident(app, "The import floods cart."))
    memory = IncidentMemory(app.runtime, BO)
    assert FIX in str(memory.list_occurrences())
    retention = Retention(app.runtime.store, SystemClock())
    if removal == "deletion":
        delete_note(app.runtime, ANA, note_id)
    elif removal == "erasure":
        retention.erase_person_data(ANA.id)
    else:
        retention.delete_expired_rows(0)
        with app.runtime.store.read() as connection:
            assert connection.execute(select(turn_subject)).all() == []
    assert FIX not in str([memory.list_occurrences(), IncidentClient(app.runtime).list(BO)])


def test_an_unrelated_incident_changes_no_recall(product):
    app = product()
    run_incident(app, "The import floods cart.")
    memory = recall_cart(app)
    assert "import floods" in str(memory)
    places = [("CartDown", "vault", "ledger"), ("Slow", "shop", "search")]
    for place in random.Random(1).sample(places, len(places)):
        run_incident(app, "Something else.", *place)
        assert "import floods" not in app.told
        assert recall_cart(app) == memory


@pytest.mark.parametrize("place", [{}, {"shared": True, "channel": "GTEAM"}])
def test_a_private_fault_is_recalled_only_where_it_was_reported(product, place):
    app = product()
    app.says = "The zebra deal floods cart."
    app.ask("why is cart failing?", ANA, conversation="cv_private", **place)
    confirm_fix(app, "cv_private", **place)
    assert "zebra" in str(recall_cart(app, ANA, **place))
    assert recall_cart(app, BO) == []
    assert recall_cart(app, ANA, shared=True, channel="COTHER") == []
    assert "zebra" not in str(IncidentMemory(app.runtime, BO).list_occurrences())
    run_incident(app, "A cause.", ends=False)
    assert "zebra" not in app.told


@pytest.mark.parametrize("place", [{}, {"shared": True, "channel": "C1", "is_public": True}])
def test_a_triage_recalls_a_fault_of_a_shared_page_or_a_public_channel(product, place):
    app = product(policy=ACCESS)
    app.says = "The import floods cart."
    app.ask("why is cart failing?", ANA, conversation="cv_open", **place)
    confirm_fix(app, "cv_open", **place)
    if not place:
        with app.runtime.store.write() as connection:
            share_conversation_up_to_turn(connection, "cv_open", 2)
    run_incident(app, "A cause.", ends=False)
    _, cause, fix = read_memory(app)
    assert "left out" in cause and FIX in fix
    app.calls = (("sql_query", {"query": "SELECT cause FROM incidents UNION SELECT answer FROM threads"}),)
    incident = run_incident(app, "A cause.", "CartSlow", ends=False)
    assert " of threads (" in str(app.heard) and "import floods" not in str(app.heard)
    assert ANA.id not in ThreadStore(app.runtime.store, SystemClock()).list_speakers(incident.conversation)


@pytest.mark.parametrize("audiences", [{}, {"C2": {"group": "dev"}}])
def test_memory_from_a_hidden_namespace_reaches_neither_a_person_nor_a_triage(product, audiences):
    rules = [{"name": ["CartSlow"], "channel": "C2"}]
    app = product(forbid=NO_VAULT, alerts={"rules": rules, "audiences": audiences})
    developer = Principal("oidc:dee", groups=("dev",))
    app.calls = (("kubernetes_get", {"kind": "deployment", "namespace": "vault", "name": "ledger"}),)
    run_incident(app, "The zebra key expired {0}.")
    app.calls = ()
    assert "zebra" in str(recall_cart(app))
    own_lines = str(recall_cart(app, developer))
    assert "CartDown in shop" in own_lines and "zebra" not in own_lines
    incident = run_incident(app, "A cause.", "CartSlow", ends=False)
    assert "zebra" not in app.told
    assert IncidentClient(app.runtime).get(developer, incident.id).brief


def test_a_triage_may_inherit_a_search_that_found_its_own_incident(product):
    app = product()
    incident = run_incident(app, "The import floods cart.")
    confirm_incident_fix(app, incident)
    app.calls = (("past_incidents", {}),)
    app.ask("seen before?", ANA, conversation=incident.conversation, shared=True)
    confirm_incident_fix(app, incident)
    run_incident(app, "The disk is full.", ends=False)
    assert "disk is full" in IncidentClient(app.runtime).get(BO, incident.id).brief


def test_new_names_get_turns_until_the_budget_of_the_incident_is_used(product):
    app = product(model=False)
    for number in range(MAX_HOURLY_TRIAGES + 1):
        incident = run_incident(app, "", f"Name{number}", ends=False)
    assert incident.triages == MAX_HOURLY_TRIAGES
    assert "ask in its thread" in incident.problem


def test_a_page_that_repeats_a_private_fault_has_no_other_reader(product):
    app = product()
    app.says = "The zebra deal floods cart."
    app.ask("why is cart failing?", ANA, conversation="cv_private")
    confirm_fix(app, "cv_private")
    app.says = "It was the zebra deal."
    app.ask("why is cart failing?", ANA, conversation="cv_page")
    answer = app.runtime.conversations.find_latest_turn("cv_page").answer
    assert [can_see_answer(app.runtime, reader, answer) for reader in (ANA, BO)] == [True, False]


def test_a_triage_queries_incidents_and_stays_visible(product):
    app = product(policy=ACCESS)
    run_incident(app, "The import floods the ledger.", "Slow", "vault", "ledger")
    app.calls = (("sql_query", {"query": "SELECT upper(cause) FROM incidents"}),)
    incident = run_incident(app, "A cause.", ends=False)
    assert any("FLOODS THE LEDGER" in messages[-1].text for messages, *_ in app.heard)
    assert IncidentClient(app.runtime).get(BO, incident.id).brief


def test_recurrences_without_a_triage_lose_no_fix_and_no_cause(product):
    app = product(alerts={"triages_per_hour": 1})
    fixes = {0: "paused quokka", 2: "grew wombat"}
    for number in range(12):
        incident = run_incident(app, "The import floods cart.")
        if number in fixes:
            IncidentClient(app.runtime).record_fix(ANA, incident.id, fixes[number])
    memory = str(recall_cart(app))
    assert all(text in memory for text in (*fixes.values(), "import floods"))
    app.calls = (("past_incidents", {"words": "wombat"}),)
    app.ask("seen before?", BO)
    assert re.search(r"grew wombat; found: .*import floods", app.told)


def test_hidden_faults_crowd_out_no_visible_one(product):
    app = product(forbid=NO_VAULT)
    run_incident(app, "The import floods cart.")
    app.calls = (("kubernetes_get", {"kind": "deployment", "namespace": "vault", "name": "ledger"}),)
    app.says = "The zebra key expired."
    app.ask("why is cart failing?", ANA, conversation="cv_hidden", is_public=True)
    with app.runtime.store.read() as connection:
        keys = frozenset(connection.scalars(select(turn_subject.c.subject)))
    turn = app.runtime.conversations.find_latest_turn("cv_hidden")
    for number in range(35):
        app.runtime.conversations.add_turn(replace(turn, conversation=f"cv_{number}", subject_keys=keys), ANA)
    with app.runtime.store.write() as connection:
        connection.execute(tables.turn.update().values(at="2020-01-01T00:00:00+00:00"))
    app.calls = ()
    assert "import floods" in str(recall_cart(app, Principal("oidc:dee", groups=("dev",))))


def test_inherited_call_records_stop_growing(product):
    app = product()
    counts = []
    for number in range(5):
        app.calls = (("kubernetes_get", {"kind": "pod", "namespace": "shop", "name": f"cart-{number}"}),)
        incident = run_incident(app, "The import floods cart.")
        calls = app.runtime.conversations.find_latest_turn(incident.conversation).answer.calls
        assert f"cart-{number}" in str(calls)
        counts.append(len(calls))
    assert counts[2] == counts[4]


def test_a_search_gives_an_earlier_recurrences_note_until_it_is_deleted(product):
    app = product(policy=ACCESS)
    note_id = confirm_incident_fix(app, run_incident(app, "The import floods cart."))
    run_incident(app, "The disk is full.")
    app.calls = (("past_incidents", {}),)
    app.ask("seen before?", BO)
    assert f"a person noted: {FIX}" in app.told and "Not searched: faults reported in chat" in app.told
    delete_note(app.runtime, ANA, note_id)
    app.ask("seen before?", BO)
    assert FIX not in app.told and "no change that you may see" in app.told


def test_a_long_post_keeps_its_last_finding_and_its_footer(product):
    incident = replace(run_incident(product(), "A cause."), fix={"source": "person", "text": FIX})
    for count in range(12):
        for sentence in ("It fails. ", f"It is {'very ' * 60}slow. "):
            post = format_incident_opening_message(replace(incident, brief=f"{sentence * count}It is DNS."))
            assert post.endswith(f"It is DNS.\n{format_incident_footer(incident)}")
            assert len(post) <= 900 and len(post.splitlines()) <= 10

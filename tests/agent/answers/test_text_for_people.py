"""People read names in place of ids, and no instructions for the model."""

import json
from datetime import UTC, datetime

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.postmortem import assemble_postmortem
from interlock.agent.intake.model import Question
from interlock.agent.intake.quotes import Quote, Upload
from interlock.approvals.gate.decisions import Approver
from interlock.core.identity import Principal
from interlock.core.identity.display_names import DisplayNames, load_display_names
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.store import tables
from interlock.surfaces.postmortem import render_postmortem_markdown
from interlock.surfaces.slack.changes import build_change_message
from tests.fakes.changing import ANA, BO, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.support.demo_runtime import opened
from tests.support.fix_threads import build_alert
from tests.support.measured_fixes import STEP

pytestmark = pytest.mark.system
NAME_BY_ID = {ANA: "First Engineer", BO: "Second Engineer"}


def run_asked_query(messages, tools):
    if not tools:
        return Says("1 holds")
    if messages[-1].type != "tool":
        query = messages[-1].text.partition("Run: ")[2].partition(";")[0]
        return Says(calls=(("sql_query", {"query": query}),))
    display_id = messages[-1].text.partition("[")[2].partition("]")[0]
    return Says(f"Here it is.\n\nTable: [{display_id}]")


@pytest.fixture(scope="module")
def runtime(tmp_path_factory):
    home = tmp_path_factory.mktemp("people")
    with changing_kube() as kube:
        settings = sections(kube.url, bundle(home), split=False)
        with opened(
            home, home / "cache", settings, None, lambda: ScriptedModel(script=run_asked_query)
        ) as runtime:
            row = {"address": "", "verified": False, "groups": [], "at": datetime.now(UTC).isoformat()}
            with runtime.store.write() as connection:
                for person, name in NAME_BY_ID.items():
                    connection.execute(tables.signin.insert().values(**row, principal=person, name=name))
            yield runtime


def test_cards_and_postmortems_name_people_and_columns_keep_their_ids(runtime):
    incidents = IncidentClient(runtime)
    incidents.receive_alerts([build_alert("Errors", "firing")], runtime.principal)
    (incident,) = incidents.list(runtime.principal)
    client = runtime.approvals.change_client
    args = {"cluster": "toy", **STEP["args"]}
    change = client.request_change(
        runtime.principal, STEP["action"], args, reason="fix", conversation=incident.thread_conversation
    )
    approver = Approver(ResolvedPrincipal(Principal(BO), alias=BO, known=True), datetime.now(UTC), "", "web")
    runtime.approvals.workflow.submit_decision(approver, change.id, change.digest, "approve", "fine")
    names = load_display_names(runtime.store, runtime.people)
    card = json.dumps(build_change_message(client.get_redacted_change(change.id), "", names=names))
    postmortem = assemble_postmortem(runtime, incident, runtime.principal, incidents.settings.principal)
    query = "SELECT requesters, requester_names, decisions FROM changes"
    table = runtime.call_tool("sql_query", {"query": query}).text
    for person, name in NAME_BY_ID.items():
        assert name in table and person in table
        for text in (card, render_postmortem_markdown(postmortem)):
            assert name in text and person not in text


def test_only_a_whole_id_is_replaced():
    names = DisplayNames({"oidc:a": "Engineer"})
    assert names.replace_ids("oidc:a, oidc:ab, Engineer (oidc:a)") == "Engineer, oidc:ab, Engineer (oidc:a)"


@pytest.mark.parametrize(
    ("query", "advice", "fact"),
    [
        ("SELECT sum(amount) FROM file('list.csv')", "look for totals", "row 4 (65)"),
        ("SELECT count(*) FROM threads", "everybody in this channel", "only those that you may see"),
        ("SELECT count(*) FROM threads WHERE question LIKE '%status page%'", "meets the", "that you may see"),
        ("SELECT sum(cost_usd) FROM usage", "is NULL", "models without a price"),
    ],
)
def test_advice_stays_in_the_evidence_and_people_learn_the_limits(runtime, query, advice, fact):
    upload = Upload("list.csv", lambda: b"order,amount\na,10\nb,20\nc,35\nall,65\n")
    quotes = (Quote("question", "file list.csv", upload=upload),)
    question = Question(
        f"Run: {query};", runtime.principal, quotes=quotes, list_audience=lambda: [Principal(BO)]
    )
    answer = list(runtime.ask(question))[-1].answer.model_dump(mode="json")
    shown_text = str([answer["tables"], answer["notices"]])
    assert advice in str(answer["evidence"]) and advice not in shown_text
    assert fact in shown_text

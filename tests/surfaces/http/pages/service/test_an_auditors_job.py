"""An auditor signs in, searches and takes the records away, and an operator notices a dead approvals service."""

import csv
import json
from datetime import UTC, datetime, timedelta

import pytest
from click.testing import CliRunner

from interlock.agent.answers.turns import Turn
from interlock.approvals.client.presence import write_heartbeat
from interlock.core.identity import Principal
from interlock.surfaces.cli.commands.audit import audit
from tests.agent.incidents.conftest import alert, webhook
from tests.fakes.changing import ARGS
from tests.support.browser.axe import violations
from tests.support.browser.demo_story import focus_control
from tests.support.browser.following import wait_for_text
from tests.support.browser.split import serve_split

REASON = "=1+1 fits the runbook, " + "and it is long, " * 40 + "to its end"


@pytest.fixture(scope="module")
def split(tmp_path_factory):
    sections = {"alerts": {"rules": [{"care": "list"}]}, "audit": {"show_questions": True}}
    with serve_split(tmp_path_factory.mktemp("split"), **sections) as installation:
        yield installation


@pytest.fixture
def open_tab(browser, split):
    def open_tab_as(name, url):
        split.choose_person(name)
        tab = browser.tab()
        tab.open(url)
        return tab

    return open_tab_as


def press(tab, label):
    focus_control(tab, label, within="main")
    tab.submit()


def download(tab, label):
    """Return the file's name and text."""
    focus_control(tab, label, within="main")
    return tab.script(
        "fetch(document.activeElement.href).then(async file => [file.headers.get('content-disposition'), await file.text()])"
    )


def verify_export(folder, text):
    (folder / "audit.jsonl").write_text(text)
    return CliRunner().invoke(audit, ["verify", str(folder / "audit.jsonl")])


def test_a_reason_outlasts_the_session_and_reaches_the_auditors_files(split, open_tab, browser, tmp_path):
    split.sign_in("bo").close()
    change = split.request_change("bo")
    url = f"{split.approvals_url}/changes/{change.id}"
    tab = open_tab("ana", url)
    callback_url = next(asked for asked in tab.asked if "/login/callback" in asked)
    tab.open(callback_url)
    assert tab.script("location.href") == url, "Back after a sign-in"
    tab.script("document.querySelector('#reason').focus()")
    tab.type(REASON)
    tab.send("Network.clearBrowserCookies")
    press(tab, "Approve")
    assert violations(tab) == []
    press(tab, "Sign in and continue")
    assert tab.script("document.querySelector('#reason').value") == REASON
    press(tab, "Approve")
    split.runtime.audit.append_all([("signin", {"principal": "oidc:cy"})] * 600)

    tab = open_tab("audrey", f"{split.chat_url}/audit?category=change&q=lopez+runbook")
    assert "Ana Lopez approved a change" in tab.text() and violations(tab) == []
    filename, text = download(tab, "Download these records as CSV")
    [row] = csv.DictReader(text.splitlines())
    assert (row["person"], row["change"], row["reason"]) == ("Ana Lopez", change.id, f"'{REASON}")
    assert "extract" in filename and "extract" in list(row)[-1]
    _, text = download(tab, "Download these records as JSON lines")
    assert "extract" in str(verify_export(tmp_path, text).exception)

    tab.open(f"{split.chat_url}/audit?person=oidc:cy&q=denied")
    assert "No records match “denied”, person oidc:cy" in tab.text()
    press(tab, "Show all")
    for _ in range(3):
        assert "approved a change" not in tab.text()
        press(tab, "Older")
    assert "approved a change" in tab.text() and "what: " not in tab.text()
    filename, text = download(tab, "Download the whole log as JSON lines")
    lines = text.splitlines()
    assert verify_export(tmp_path, text).output.startswith(f"ok: {len(lines)} records")
    [approval] = [record for record in map(json.loads, lines) if record["kind"] == "change.approve"]
    assert approval["people"][approval["body"]["by"]]["name"] == "Ana Lopez"
    for damaged_text in (text.replace("to its end", "to the end"), "\n".join(lines[1:]), text[:-9]):
        assert verify_export(tmp_path, damaged_text).exit_code == 1
    downloads = [record for record in split.runtime.audit.tail(20) if record.body.get("what") == "download"]
    assert len(downloads) == 3

    split.runtime.audit.append("logs.word_search", {"source": "loki", "dropped": 7})
    _, text = download(tab, "Download the whole log as JSON lines")
    assert "logs.word_search" in text and '"dropped"' not in text and '"hash"' not in text


def test_two_links_opened_while_signed_out_each_return_to_their_page(split):
    client = split.sign_in("ana")
    client.cookies.clear()
    paths = ("/changes?q=web", "/changes/chg-1")
    logins = [client.get(f"{split.approvals_url}/login", params={"back": path}) for path in paths]
    callbacks = [client.get(login.headers["location"]).headers["location"] for login in logins]
    assert tuple(client.get(url).headers["location"] for url in callbacks) == paths
    for _ in range(10):
        client.get(f"{split.approvals_url}/login")
    assert sum(name.startswith("interlock_login") for name in client.cookies) == 6
    client.close()


def test_an_old_incident_that_fires_is_listed_and_all_others_can_be_found(split, open_tab):
    alerts = [alert(f"Disk{number:02}", labels={"namespace": f"team-{number}"}) for number in range(54)]
    headers = {"authorization": f"Bearer {split.provider.token(sub='alertmanager')}"}
    client = split.sign_in("ana")
    for batch in (alerts[:1], alerts[1:], [firing | {"status": "resolved"} for firing in alerts[1:]]):
        client.post(
            f"{split.chat_url}/api/v1/alerts", json=webhook(*batch), headers=headers
        ).raise_for_status()
    client.close()
    tab = open_tab("ana", f"{split.chat_url}/incidents")
    list_titles = "[...document.querySelectorAll('.earlier a')].map(link => link.innerText.split(' ')[0])"
    titles = tab.script(list_titles)
    press(tab, "Older")
    assert titles[0] == "Disk00"
    assert sorted(titles + tab.script(list_titles)) == [firing["labels"]["alertname"] for firing in alerts]
    tab.open(f"{split.chat_url}/incidents?q=DISK07+team-7")
    assert tab.script(list_titles) == ["Disk07"]
    tab.open(f"{split.chat_url}/incidents?q=Disk07&state=firing")
    assert "No incidents match “Disk07”, state firing" in tab.text()


def test_a_question_whose_answer_cites_a_runbook_is_no_gap(split, open_tab):
    for question, claims in (("void a payment", [{"evidence": ["E1"]}]), ("rotate the keys", [])):
        evidence, limits = (
            [{"id": "E1", "tool": "runbook_search"}],
            ["the nearest runbook does not mention it"],
        )
        answer = {"mode": "a model", "limits": limits, "evidence": evidence, "claims": claims}
        split.runtime.conversations.add_turn(Turn(question[:4], question, answer), Principal("oidc:cy"))
    text = open_tab("cy", f"{split.chat_url}/knowledge").text()
    assert "rotate the keys" in text and "void a payment" not in text


def test_the_health_page_and_a_waiting_request_say_that_the_approvals_service_is_down(split, open_tab):
    """This comes last, because it stops that service."""
    tab = open_tab("audrey", f"{split.chat_url}/health")
    assert "the approvals service is running" in tab.text()
    split.approvals_stack.close()
    write_heartbeat(split.runtime.store, datetime.now(UTC) - timedelta(minutes=2))
    tab.open(f"{split.chat_url}/health")
    assert "the approvals service is down" in tab.text() and "Interlock works" not in tab.text()
    requester = Principal("oidc:bo", groups=("dev",))
    change = split.runtime.approvals.change_client.request_change(
        requester, "annotate", ARGS | {"annotations": {"note": "later"}}, reason="nobody previews this"
    )
    tab = open_tab("bo", f"{split.chat_url}/changes/{change.id}")
    wait_for_text(tab, "approvals service is down")

"""Where a change stands, in Chromium: its end, its keep and its undo, on the list, the audit log and the health page."""

from contextlib import closing
from datetime import UTC, datetime, timedelta

import pytest

from interlock.core.identity import Principal
from interlock.core.policy.restricted_text import RestrictedText
from tests.fakes.rolling_kube import RollingKube
from tests.support.browser.demo_story import focus_control
from tests.support.browser.split import GROUPS, serve_split

WORKLOADS = ("search", "mail", "cart", "feed", "pay", "web", "index")
HIDDEN_REASON = RestrictedText("the nougat campaign", "oidc:bo", ({"tool": "unknown"},))


class ShiftedClock:
    offset = timedelta()

    def now(self):
        return datetime.now(UTC) + self.offset


@pytest.fixture(scope="module")
def clock():
    return ShiftedClock()


@pytest.fixture(scope="module")
def split(tmp_path_factory, clock):
    with RollingKube() as kube:
        for name in WORKLOADS:
            kube.deploy("shop", name, replicas=2)
        with serve_split(tmp_path_factory.mktemp("ends"), kube=kube, clock=clock) as installation:
            for name in ("ana", "bo", "cy"):
                installation.sign_in(name).close()
            yield installation


@pytest.fixture
def open_as(browser, split):
    def open_tab(name):
        split.choose_person(name)
        tab = browser.tab()
        tab.send("Emulation.setFocusEmulationEnabled", enabled=True)
        for url in (split.chat_url, split.approvals_url):
            tab.open(f"{url}/login?back=/healthz")
        return tab

    return open_tab


def request(split, action, args, reason="a sale begins"):
    bo = Principal("oidc:bo", groups=(GROUPS["bo"],))
    return split.runtime.approvals.change_client.request_change(bo, action, args, reason=reason)


def request_scale(split, name, replicas=4, reason="a sale begins", **args):
    target = {"cluster": "toy", "kind": "Deployment", "namespace": "shop", "name": name}
    return request(split, "scale", {**target, "replicas": replicas, **args}, reason)


def wait_for_text(tab, text, within="main"):
    tab.until(f"document.querySelector({within!r})?.innerText.includes({text!r})")


def press(tab, label, reason=""):
    focus_control(tab, label, within="main")
    if reason:
        tab.script(f"document.activeElement.form.querySelector('textarea').value = {reason!r}")
    tab.submit()


def open_change(tab, split, change):
    tab.open(f"{split.approvals_url}/changes/{change.id}")


def approve(tab, split, change, standing):
    open_change(tab, split, change)
    wait_for_text(tab, "Approve", within=".decide")
    press(tab, "Approve", "read it")
    wait_for_text(tab, standing, within="[role=status]")
    return change


def read_row(tab, change):
    return tab.script(f"document.querySelector('[data-key={change.id}]').innerText")


def read_audit_log(tab, split, query):
    tab.open(f"{split.chat_url}/audit?{query}")
    return tab.script("(document.querySelector('.timeline') ?? document.querySelector('main')).innerText")


def test_a_keep_names_what_it_keeps_and_open_pages_follow_its_undo(split, open_as):
    cy = open_as("cy")
    change = approve(cy, split, request_scale(split, "search", until="2h"), "Temporary until")
    keep = request(split, "keep-change", {"change": change.id})
    open_change(cy, split, keep)
    wait_for_text(cy, "Approve: keep search at 4 replicas")
    assert cy.script("document.querySelector('h1').innerText") == "Keep search at 4 replicas"
    assert cy.script(f"Boolean(document.querySelector('main a[href$={change.id}]'))")
    assert "chg-" not in cy.text()
    approve(cy, split, keep, "Kept")
    watcher = open_as("ana")
    watcher.open(f"{split.chat_url}/changes/{change.id}")
    assert "Kept by Bo Chen" in watcher.text() and "Request the undo" in watcher.text()
    bo = Principal("oidc:bo", groups=("dev",))
    undo = split.runtime.approvals.change_client.request_undo(bo, keep.id, reason="the sale is over")
    approve(cy, split, undo, "Applied")
    wait_for_text(watcher, "Undone by Bo Chen")
    assert watcher.script("document.querySelector('[role=status]').innerText") == "Undone."
    assert "Request the undo" not in watcher.text()


def test_a_finished_change_says_each_fact_once_and_a_waiting_one_who_must_still_sign(split, open_as):
    cy = open_as("cy")
    approve(cy, split, request_scale(split, "mail"), "Applied")
    text = cy.text()
    assert text.lower().count("applied") == 1 and "Deployment mail in namespace shop on toy" in text
    for jargon in ("deployments.apps shop/mail in", "rule default", "Read back", "Undone by"):
        assert jargon not in text
    change = approve(cy, split, request_scale(split, "index", 0), "Needs approval, 1 of 2 given")
    assert "Can still approve: Ana Lopez" in cy.script("document.querySelector('.decide').innerText")
    assert "are there" not in cy.text() and "second opinion" not in cy.text()
    cy.open(f"{split.chat_url}/changes")
    assert "Needs approval, 1 of 2 given" in read_row(cy, change)


def test_the_list_and_the_audit_log_tell_a_return_at_the_end_from_an_early_one(split, open_as, clock):
    cy = open_as("cy")
    early = approve(cy, split, request_scale(split, "feed", until="2h"), "Temporary until")
    request(split, "end-change", {"change": early.id})
    timed = approve(cy, split, request_scale(split, "cart", until="1m"), "Temporary until")
    clock.offset += timedelta(minutes=1)
    wait_for_text(cy, "Went back by itself")
    cy.open(f"{split.chat_url}/changes")
    wait_for_text(cy, "Ended early by Bo Chen")
    assert "Went back by itself" in read_row(cy, timed)
    return_change = split.runtime.approvals.change_client.get_redacted_change(timed.id).returned_by
    cy.open(f"{split.chat_url}/changes?q={return_change}")
    assert "Return of “scale cart to 4”" in cy.text() and "Bo Chen" not in cy.text()
    audit_text = read_audit_log(open_as("audrey"), split, "q=return+cart")
    assert "its return started by itself" in audit_text and "Bo Chen" not in audit_text


def test_a_return_that_a_halt_stopped_stays_in_sight_until_it_is_settled(split, open_as, clock):
    audrey = open_as("audrey")
    cy = open_as("cy")
    change = approve(cy, split, request_scale(split, "pay", until="1m"), "Temporary until")
    cy.open(f"{split.approvals_url}/changes")
    assert "Temporary until" in read_row(cy, change)
    cy.script("document.querySelector('details.halt').open = true")
    assert "must still go back" in cy.text()
    press(cy, "Halt now", "a strange rollout")
    assert "Halted by Cy Okafor at" in cy.text()
    clock.offset += timedelta(minutes=1)
    wait_for_text(cy, "Did not go back", within=f"[data-key={change.id}]")
    press(cy, "Resume changes", "it was harmless")
    assert cy.script("document.querySelector('.earlier li').dataset.key") == change.id
    audrey.open(f"{split.chat_url}/health")
    assert change.id in audrey.text() and "did not go back" in audrey.text()
    open_change(cy, split, change)
    press(cy, "It stays as it is", "four are right")
    assert "Settled by Cy Okafor" in cy.text()
    audrey.open(f"{split.chat_url}/health")
    assert change.id not in audrey.text()
    assert "Cy Okafor settled a change" in read_audit_log(audrey, split, "q=four+right")


def test_the_audit_log_finds_a_reason_only_for_its_readers_and_keeps_the_search_when_it_verifies(
    split, open_as
):
    request_scale(split, "web", reason="the marzipan campaign")
    request_scale(split, "web", 5, reason=HIDDEN_REASON)
    audrey = open_as("audrey")
    assert "No records match" in read_audit_log(audrey, split, "q=nougat")
    assert "the marzipan campaign" in read_audit_log(audrey, split, "q=marzipan")
    press(audrey, "Verify the whole audit log")
    assert "The audit log is intact" in audrey.text() and audrey.script("q.value") == "marzipan"
    with closing(split.sign_in("audrey")) as client:
        for format in ("csv", "jsonl"):
            download = client.get(f"{split.chat_url}/audit/download?format={format}").text
            assert "the marzipan campaign" in download and "nougat" not in download

"""A change's story in Chromium: across both services, and the demo's undo on a phone."""

import json
import os
from contextlib import closing
from dataclasses import replace

import pytest
from sqlalchemy import insert, select

from interlock.core.assessment.model import ChangeFinding
from interlock.core.store import tables
from interlock.surfaces.http.pages.change import render_change_page
from interlock.surfaces.http.pages.forms import ChangePageView
from interlock.surfaces.http.pages.navigation import Site
from tests.support.browser.axe import violations
from tests.support.browser.demo_story import focus_control, play_story, serve_demo
from tests.support.browser.split import serve_split
from tests.support.preloaded.program import find_preloaded_program

LONG_REASON = "I compared it with the runbook. " * 43 + "The end."


@pytest.fixture(scope="module")
def split(tmp_path_factory):
    with serve_split(tmp_path_factory.mktemp("story")) as installation:
        for name in (
            "ana",
            "bo",
            "cy",
        ):  # The approvals service knows a requester's groups from their sign-in.
            installation.sign_in(name).close()
        yield installation


def open_as(browser, split, name, url, width=1280):
    """Return a tab in which this person is signed in to both services."""
    split.choose_person(name)
    tab = browser.tab()
    tab.send(
        "Emulation.setDeviceMetricsOverride", width=width, height=844, deviceScaleFactor=1, mobile=width < 500
    )
    for address in (f"{split.chat_url}/changes", f"{split.approvals_url}/changes", url):
        tab.open(address)
    return tab


def press(tab, label, reason=""):
    focus_control(tab, label, within="main")
    if reason:
        tab.script("(window.button = document.activeElement).form.querySelector('textarea').select()")
        tab.script("button.form.querySelector('textarea').focus()")
        tab.type(reason)
        tab.script("button.focus()")
    tab.submit()


def list_buttons(tab):
    return tab.script("[...document.querySelectorAll('main button')].map(button => button.textContent)")


def wait_for_text(tab, text):
    tab.send("Emulation.setFocusEmulationEnabled", enabled=True)
    tab.until(f"document.body.innerText.includes({text!r})")


def is_on_first_screen(tab, selector):
    bottom = f"document.querySelector({selector!r}).getBoundingClientRect().bottom"
    return tab.script(f"{bottom} <= document.querySelector('.decide').getBoundingClientRect().top")


def test_a_joiner_leaves_the_first_requester_cancels_and_nobody_gets_a_dead_button(browser, split):
    change = split.request_change("bo", annotations={"note": "shared"})
    split.request_change("ana", annotations={"note": "shared"})
    path = f"/changes/{change.id}"
    assert list_buttons(open_as(browser, split, "audrey", split.approvals_url + path)) == []
    ana = open_as(browser, split, "ana", split.chat_url + path)
    assert list_buttons(ana) == ["Leave the request"]
    press(ana, "Leave the request", "not mine after all")
    assert "Ana Lopez left the request" in ana.text() and "Needs approval" in ana.text()
    press(ana, "Decide this change")
    assert list_buttons(ana) == ["Deny"] and "You had asked for it, so others decide" in ana.text()
    bo = open_as(browser, split, "bo", split.chat_url + path)
    press(bo, "Cancel the change", "it mended itself")
    wait_for_text(bo, "Cancelled by Bo Chen")
    assert list_buttons(bo) == []
    bo.open(f"{split.chat_url}/changes")
    assert bo.script("document.querySelectorAll('.earlier li').length") == 1
    audit_text = open_as(browser, split, "audrey", f"{split.chat_url}/audit?person=oidc:ana").text()
    assert "joined a request" in audit_text and "revoked" not in audit_text
    assert "request: chg-" not in audit_text
    wait_for_text(ana, "Withdrawn by Bo Chen (it mended itself)")
    assert "REVOKED" not in ana.text()


def test_a_long_reason_is_kept_and_the_undo_is_one_press_away_and_warns_of_a_later_edit(browser, split):
    split.kube.add("shop", "cart", note="before")
    change = split.request_change("bo", name="cart")
    assert change.state == "PROPOSED", change.note
    cy = open_as(browser, split, "cy", f"{split.approvals_url}/changes/{change.id}", width=390)
    press(cy, "Approve", LONG_REASON * 2)
    assert "Shorten it to 2,000" in cy.text()
    assert cy.script("document.querySelector('#reason').value") == LONG_REASON * 2
    press(cy, "Approve", LONG_REASON)
    assert LONG_REASON in cy.text()
    focus_control(cy, "Request the undo")
    split.kube.add("shop", "cart", note="set by hand")
    press(cy, "Request the undo")
    assert cy.script("location.origin") == split.chat_url
    press(cy, "Request the undo")
    wait_for_text(cy, "This undo would overwrite a later edit")
    assert cy.script("document.querySelector('h1').innerText") == "Undo of “annotate cart”"
    assert violations(cy) == []


def test_on_a_phone_a_long_finding_leaves_room_for_the_place_and_the_diff(browser, split):
    change = split.request_change("bo", annotations={"note": "long finding"})
    image = "europe-west1-docker.pkg.dev/a-long-project/payments/acquirer@sha256:" + "0f" * 32
    finding = ChangeFinding(rule="image", level="review", subject="web", text=f"Replaces {image} by {image}.")
    change = replace(change, card=replace(change.card, findings=(finding,)))
    view = ChangePageView(Site(), change.requested_at, refusals={"approve": None, "deny": None})
    tab = browser.tab()
    tab.send("Emulation.setDeviceMetricsOverride", width=390, height=844, deviceScaleFactor=1, mobile=True)
    tab.script(f"document.write({json.dumps(render_change_page(change, [], view))}); document.close()")
    assert is_on_first_screen(tab, ".requester") and is_on_first_screen(tab, ".diff")
    assert finding.text in tab.text()


def test_an_old_open_change_is_listed_and_those_who_may_halt_and_resume(browser, split):
    split.kube.add("shop", "old", note="before")
    change = split.request_change("bo", name="old")
    with split.runtime.store.write() as connection:
        row = connection.execute(select(tables.change).where(tables.change.c.id == change.id)).one()
        copy = {**row._mapping, "state": "EXPIRED", "digest": None, "requested_at": row.expires_at}
        connection.execute(
            insert(tables.change), [{**copy, "id": f"chg-{number:012x}"} for number in range(101)]
        )
    bo = open_as(browser, split, "bo", f"{split.approvals_url}/changes")
    assert bo.script(f"!!document.querySelector('a[href$={change.id}]')") and "Halt all" not in bo.text()
    links = set()
    for _ in range(2):
        links.update(bo.script("[...document.querySelectorAll('.earlier a')].map(link => link.pathname)"))
        press(bo, "Older")
    links.update(bo.script("[...document.querySelectorAll('.earlier a')].map(link => link.pathname)"))
    assert links >= {f"/changes/chg-{number:012x}" for number in range(101)}

    ana = open_as(browser, split, "ana", f"{split.chat_url}/changes")
    press(ana, "Halt all changes")
    ana.script("document.querySelector('.halt').open = true")
    press(ana, "Halt now", "odd requests")
    assert violations(ana) == []
    bo.open(f"{split.approvals_url}/changes")
    assert "Changes are halted: odd requests" in bo.text() and "Resume changes" not in bo.text()
    with closing(split.sign_in("audrey")) as client:
        health = client.get(f"{split.chat_url}/health").text
        assert "Changes are halted." in health and "Interlock works" not in health
    with closing(split.sign_in("bo")) as client:
        csrf = client.get(f"{split.approvals_url}/api/v1/halt").headers["x-csrf-token"]
        for route in ("halt", "resume"):
            form = {"csrf": csrf, "reason": "mine"}
            assert client.post(f"{split.approvals_url}/changes/{route}", data=form).status_code == 403
    with closing(split.sign_in("ana")) as client:
        assert client.post(f"{split.approvals_url}/changes/resume", data={"reason": "x"}).status_code == 403
    press(ana, "Resume changes", "it was a test")
    assert "halted:" not in ana.text()
    with split.runtime.store.read() as connection:
        halt = connection.execute(select(tables.halt)).one()
    assert (halt.principal, halt.lifted_by) == ("oidc:ana", "oidc:ana")
    bo = open_as(browser, split, "bo", f"{split.chat_url}/changes/{change.id}")
    press(bo, "Request again")
    assert "repeats a request that a halt cancelled" in bo.text()


def test_the_list_shows_a_new_request_and_an_unknown_change_leads_to_the_list(browser, split):
    ana = open_as(browser, split, "ana", f"{split.chat_url}/changes/chg-ffffffffffff")
    assert "no change" in ana.text() and "proposals" not in ana.text()
    press(ana, "Changes")
    split.request_change("bo", annotations={"note": "newcomer"})
    wait_for_text(ana, "newcomer")
    assert "No change waits" not in ana.text()


def test_on_a_phone_the_demos_undo_warns_first_and_the_fix_then_says_that_it_was_undone(browser, tmp_path):
    program = find_preloaded_program()
    folders = {"INTERLOCK_STATE_DIR": str(tmp_path), "INTERLOCK_CACHE_DIR": str(tmp_path / "cache")}
    with serve_demo(program, {**os.environ, **folders}) as url:
        tab = browser.tab()
        for step in play_story(tab, url, 390):
            if step == "approval":
                assert is_on_first_screen(tab, ".requester") and is_on_first_screen(tab, ".diff .summary")
            if step == "outcome":
                break
        fix_url = tab.script("location.href")
        press(tab, "Request the undo")
        assert (
            tab.script("document.querySelector('h1').innerText")
            == "Undo of “roll acquirer back to revision 1”"
        )
        assert "may bring it back" in tab.script("document.querySelector('h1 + .warning').innerText")
        assert "later edit" not in tab.text() and is_on_first_screen(tab, ".diff .summary")
        press(tab, "Continue as demo")
        press(tab, "Approve the undo", "it was not the cause")
        wait_for_text(tab, "Applied.")
        tab.open(fix_url)
        assert "See the undo" in tab.text() and "stayed gone" not in tab.text()
        assert "Request the undo" not in list_buttons(tab) and "To undo" not in tab.text()

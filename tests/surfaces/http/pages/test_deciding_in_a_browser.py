"""The decision page in a real Chromium: signed in, read, decided by keyboard alone, its outcome seen."""

from __future__ import annotations

import re
import time
from typing import Any

import pytest

from evals.team.notes import ask_and_confirm
from interlock.core.identity import Principal
from tests.support.browser.axe import WIDTHS_AND_THEMES, violations

Person = Any


def approve(tab: Any, change: Any, reason: str = "I read the card") -> None:
    tab.tab_to("Your reason (saved in the audit log)")
    tab.type(reason)
    tab.tab_to(f"Approve: annotate {change.args['name']}")
    tab.submit()


def until(tab: Any, url: str, words: str) -> str:
    end = time.monotonic() + 60
    while words not in tab.text():
        assert time.monotonic() < end, tab.text()
        tab.open(url)
    return str(tab.text())


def test_two_people_approve_by_keyboard_and_see_what_came_of_it(pages_service: Any, person: Person) -> None:
    change = pages_service.asked(annotations={"note": "two people"})
    page = f"{pages_service.url}/changes/{change.id}"
    bo = person("bo")
    bo.open(page)
    said = bo.text()
    assert "signed in as person:bo" in said
    for words in ("asks to annotate web", "Deployment web in namespace shop on toy", '-> "two people"', change.digest[:12],
                  "2 people", "person:ana", "the page is wrong", "Nobody has decided yet."):  # fmt: skip
        assert words in said, words
    approve(bo, change)
    assert "1 of 2 given" in bo.text()
    assert pages_service.kube.annotations("shop", "web")["note"] != "two people"

    cy = person("cy")
    cy.open(page)
    assert "I read the card" in cy.text()
    approve(cy, change)
    said = until(cy, page, "Applied")
    assert "Applied." in said and "interlock request annotate" in said
    assert pages_service.kube.annotations("shop", "web")["note"] == "two people"
    [button] = cy.script("[...document.querySelectorAll('main form button')].map(node => node.innerText)")
    assert "undo" in button.lower()


def test_the_list_leads_to_a_change_that_needs_a_reason_and_that_one_deny_ends(
    pages_service: Any, person: Person
) -> None:
    change = pages_service.asked(annotations={"note": "listed"})
    bo = person("bo")
    bo.open(f"{pages_service.url}/changes")
    assert "Needs approval" in bo.text()
    headline = bo.script("document.querySelector('.earlier a').innerText")
    assert headline.startswith("person:ana asks to annotate web: annotations.note ")
    assert headline.endswith("→ listed")
    bo.tab_to(headline)
    bo.submit()
    assert change.digest[:12] in bo.text()

    loads = bo.loads
    bo.tab_to("Approve: annotate web")
    bo.press("Enter")
    assert bo.focused() == "Your reason (saved in the audit log)"
    assert bo.loads == loads

    bo.type("not today")
    bo.tab_to("Deny")
    bo.submit()
    assert "Denied by" in bo.text() and "not today" in bo.text()


def test_of_two_tabs_that_decide_at_once_one_counts(pages_service: Any, person: Person) -> None:
    change = pages_service.asked(annotations={"note": "two tabs"})
    one = person("bo")
    one.open(f"{pages_service.url}/changes/{change.id}")
    other = one.browser.tab(beside=one)
    other.open(f"{pages_service.url}/changes/{change.id}")
    for tab, verdict in ((one, "Approve"), (other, "Deny")):
        tab.send("Emulation.setFocusEmulationEnabled", enabled=True)
        tab.tab_to("Your reason (saved in the audit log)")
        tab.type(f"to {verdict}")
        tab.tab_to("Approve: annotate web" if verdict == "Approve" else verdict)
    before = [tab.loads for tab in (one, other)]
    for tab in (one, other):
        tab.press("Enter")
    for tab, loads in zip((one, other), before, strict=True):
        tab.loaded_after(loads)
    (decision,) = pages_service.runtime.approvals.change_client.get_redacted_change(change.id).decisions
    late, verdict = (one, "Approve") if decision.verdict == "deny" else (other, "Deny")
    late.complaints.clear()  # Chromium notes every page that is not 2xx in its console
    assert late.script("document.querySelector('[role=alert]').innerText.length > 0")
    assert f"to {verdict}" not in [
        row.reason
        for row in pages_service.runtime.approvals.change_client.get_redacted_change(change.id).decisions
    ]


def test_what_has_expired_is_decided_no_more(pages_service: Any, person: Person) -> None:
    bo = person("bo")
    bo.send("Emulation.setScriptExecutionDisabled", value=True)  # or the page would follow, and drop its form
    bo.open(f"{pages_service.url}/changes")
    cy = person("cy")
    cy.open(f"{pages_service.url}/changes")
    change = pages_service.asked(namespace="brief")
    page = f"{pages_service.url}/changes/{change.id}"
    bo.open(page)
    bo.tab_to("Your reason (saved in the audit log)")
    bo.type("in time, I thought")
    cy.until(f"Date.now() > {change.expires_at.timestamp() * 1000}")
    until(cy, page, "Expired.")
    bo.tab_to("Approve: annotate web")
    bo.submit()
    bo.complaints.clear()
    assert "Expired." in bo.text() and bo.script("document.querySelectorAll('main form').length") == 0
    assert bo.script("document.querySelector('[role=alert]').innerText.length > 0")
    assert pages_service.kube.annotations("brief", "web")["note"] == "before"


def test_an_old_login_is_sent_to_sign_in_again_and_comes_back(pages_service: Any, person: Person) -> None:
    change = pages_service.asked(annotations={"note": "old login"})
    bo = person("bo", auth_time=int(time.time()) - 10 * 3600)
    bo.open(f"{pages_service.url}/changes/{change.id}")
    assert "The login is not fresh enough" in bo.text() and "Approve:" not in bo.text()
    bo.tab_to("Your reason (saved in the audit log)")
    bo.type("typed before. ")
    pages_service.signs_in_as("bo")
    bo.tab_to("Sign in again")
    bo.submit()
    assert bo.script("location.pathname") == f"/changes/{change.id}"
    approve(bo, change)
    assert "You have approved this." in bo.text() and "typed before." in bo.text()
    assert "refused" not in bo.text()


READS = """(() => {
  const lum = c => { const [r, g, b] = c.map(v => (v /= 255) <= .03928 ? v / 12.92 : ((v + .055) / 1.055) ** 2.4);
    return .2126 * r + .7152 * g + .0722 * b };
  const rgb = s => s.match(/[\\d.]+/g).map(Number);
  const ground = e => { for (; e; e = e.parentElement) { const c = rgb(getComputedStyle(e).backgroundColor);
    if (c.length < 4 || c[3] > 0) return c.slice(0, 3) } return [255, 255, 255] };
  const seen = [...document.querySelectorAll('body *')].filter(e => [...e.childNodes].some(n => n.nodeType === 3 && n.data.trim()));
  const low = seen.filter(e => { const a = lum(rgb(getComputedStyle(e).color).slice(0, 3)), b = lum(ground(e));
    return (Math.max(a, b) + .05) / (Math.min(a, b) + .05) < 4.5 }).map(e => e.tagName + ' ' + e.innerText);
  const levels = [...document.querySelectorAll('h1, h2, h3')].map(e => +e.tagName[1]);
  const fields = [...document.querySelectorAll('input:not([type=hidden]), textarea, select')];
  const buttons = [...document.querySelectorAll('button')];
  return { low, levels, lang: document.documentElement.lang, title: document.title, mains: document.querySelectorAll('main').length,
    unlabelled: fields.filter(e => !e.labels.length).length, bare: buttons.filter(e => !e.textContent.trim()).length,
    small: buttons.filter(e => e.getBoundingClientRect().height < 24).length, scripts: document.scripts.length,
    checked: seen.length, ids: [...document.querySelectorAll('[id]')].length - new Set([...document.querySelectorAll('[id]')].map(e => e.id)).size,
    heads: [...document.querySelectorAll('th')].filter(e => !e.scope).length,
    wide: document.documentElement.scrollWidth > innerWidth };
})()"""


def test_it_can_be_read_without_seeing_it_well(pages_service: Any, person: Person) -> None:
    change = pages_service.asked(annotations={"note": "x" * 300})
    bo = person("bo")
    for page in ("/changes", f"/changes/{change.id}"):
        bo.open(pages_service.url + page)
        found = bo.script(READS)
        assert found["low"] == [] and found["checked"] > 5
        assert found["levels"][0] == 1 and found["levels"].count(1) == 1
        assert all(
            after - before <= 1 for before, after in zip(found["levels"], found["levels"][1:], strict=False)
        )
        assert found["lang"] == "en" and "Interlock" in found["title"] and found["mains"] == 1
        wrong = ("unlabelled", "bare", "small", "scripts", "ids", "heads", "wide")
        assert {name: found[name] for name in wrong} == {
            **dict.fromkeys(wrong, 0),
            "scripts": 1,
            "wide": False,
        }
    bo.press("Tab")
    assert bo.script("getComputedStyle(document.activeElement).outlineStyle") == "solid"


def test_words_of_others_are_shown_as_they_are(pages_service: Any, person: Person) -> None:
    hostile = "<script>alert(1)</script> <img src=x onerror=alert(2)> \u202egnp.exe\u202c a\u200bb \x1b[31m [x](http://evil)"
    change = pages_service.asked(
        reason=hostile, annotations={"note": '"><script>document.title="stolen"</script>\u2066'}
    )
    bo = person("bo")
    bo.open(f"{pages_service.url}/changes/{change.id}")
    said = bo.text()
    assert "<script>alert(1)</script> <img src=x" in said and "[x](http://evil)" in said
    assert not {*"\u202e\u200b\x1b\u2066"} & {*said}
    assert "\\u2066" in said, "what would be written and cannot be seen is named"
    assert bo.script("document.scripts.length + document.images.length") == 1, "our own script"
    assert "stolen" not in bo.script("document.title")
    assert bo.script("document.querySelector('.card').innerText.includes('onerror')") is False


IN_SIGHT = """[...document.querySelectorAll('.decide textarea, .decide button')].map(each => {
  const box = each.getBoundingClientRect(), x = box.x + box.width / 2, y = box.y + box.height / 2;
  return box.top >= innerHeight / 2 && box.bottom <= innerHeight && box.height >= 44 && document.elementFromPoint(x, y) === each })"""


def seen_by(tab: Any, *, width: int, dark: bool = False, scripts: bool = True) -> Any:
    tab.send("Emulation.setTimezoneOverride", timezoneId="Asia/Kolkata")
    tab.send("Emulation.setScriptExecutionDisabled", value=not scripts)
    tab.send(
        "Emulation.setDeviceMetricsOverride", width=width, height=844, deviceScaleFactor=1, mobile=width < 500
    )
    scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
    tab.send("Emulation.setEmulatedMedia", features=[scheme])
    return tab


@pytest.mark.parametrize("scripts", [True, False])
def test_on_a_phone_the_difference_comes_first_and_the_decision_stays_under_the_thumb(
    pages_service: Any, person: Person, scripts: bool
) -> None:
    pages_service.kube.add(
        "shop", "cart", note="before"
    )  # Another test's denial would stand above the difference.
    change = pages_service.asked(
        name="cart", annotations={f"note-{n}": "a long one " * 9 for n in range(15)} | {"a": str(scripts)}
    )
    bo = seen_by(person("bo"), width=390, scripts=scripts)
    bo.open(f"{pages_service.url}/changes/{change.id}")
    assert bo.script("document.querySelector('.diff li').getBoundingClientRect().bottom < innerHeight / 2")
    said = bo.text()
    places = [
        said.index(word) for word in ("What changes", "What it touches", "The whole request", "History")
    ]
    assert places == sorted(places)
    assert "Risk low" in bo.script("document.querySelector('.decide').innerText")
    for where in (0, 0.5, 1):
        bo.script(f"scrollTo(0, {where} * document.documentElement.scrollHeight)")
        assert bo.script(IN_SIGHT) == [True] * 3, where
    approve(bo, change)
    assert "1 of 2 given" in bo.text()


def test_on_a_phone_the_panel_is_small_and_notes_and_decisions_are_readable(
    pages_service: Any, person: Person
) -> None:
    ask_and_confirm(pages_service.runtime, Principal("person:cy"), "remember about web: never scale it down")
    change = pages_service.asked(reason="a long reason " * 20, annotations={"note": "phone"})
    bo = seen_by(person("bo"), width=390)
    bo.open(f"{pages_service.url}/changes/{change.id}")
    assert "never scale it down" in bo.text()
    assert bo.script("document.querySelector('.decide').offsetHeight") < 844 / 5
    approve(bo, change, "I compared it with the runbook and with the last release")
    assert bo.script("document.querySelector('.decisions td:nth-child(2)').offsetHeight") < 30
    assert not bo.script("document.documentElement.scrollWidth > innerWidth")


def test_times_of_a_change_are_the_readers_with_utc_beside(pages_service: Any, person: Person) -> None:
    change = pages_service.asked(annotations={"note": "when"})
    bo = seen_by(person("bo"), width=1280)
    bo.open(f"{pages_service.url}/changes/{change.id}")
    until = bo.script("document.querySelector('[role=status] time').innerText")
    own, utc = re.findall(r"(\d\d):(\d\d)", until)
    minutes = [int(hour) * 60 + int(minute) for hour, minute in (own, utc)]
    assert "your time" in until and until.endswith("UTC")
    assert (minutes[0] - minutes[1]) % 1440 == 330, "India is five and a half hours ahead"


@pytest.mark.parametrize(("width", "dark"), WIDTHS_AND_THEMES)
def test_axe_has_nothing_against_changes(pages_service: Any, person: Person, width: int, dark: bool) -> None:
    change = pages_service.asked(annotations={"note": f"axe {width} {dark}"})
    bo = seen_by(person("bo"), width=width, dark=dark)
    for page in ("/changes", f"/changes/{change.id}"):
        bo.open(pages_service.url + page)
        assert violations(bo) == []
        assert not bo.script("document.documentElement.scrollWidth > innerWidth")

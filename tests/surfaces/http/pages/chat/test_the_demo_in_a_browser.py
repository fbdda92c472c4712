"""The demo in Chromium: a chart with hover and zoom, a request that the conversation follows, and a rehearsed approval."""

import pytest

from interlock.core.identity import Principal
from tests.support.browser.axe import violations
from tests.support.browser.served import serving

ANSWERED = "document.querySelectorAll('.turn').length == {} && !!document.querySelector('#newest') && !document.querySelector('.asking')"


@pytest.fixture(scope="module")
def service(tmp_path_factory, repo_root):
    sections = {"approvals": {"enabled": True, "solo": True}}
    with serving(
        tmp_path_factory.mktemp("demo"), sections, replay=repo_root / "replay/incidents/issuer_declines"
    ) as served:
        yield served


@pytest.fixture(scope="module")
def chat(service):
    return service[0]


def press(tab, text):
    tab.script(
        f"[...document.querySelectorAll('button, a')].find(element => element.innerText.startsWith({text!r})).focus()"
    )
    tab.press("Enter")


def move_mouse(tab, event_type, fraction):
    box = tab.script("document.querySelector('.canvas').getBoundingClientRect().toJSON()")
    button = "none" if event_type == "mouseMoved" else "left"
    x, y = box["x"] + box["width"] * fraction, box["y"] + 60
    tab.send("Input.dispatchMouseEvent", type=event_type, x=x, y=y, button=button, clickCount=1)


def test_from_the_chart_to_a_request_and_its_rehearsed_approval(visit, service):
    tab, change_client = visit(), service[1].approvals.change_client
    press(tab, "why are all payments in wisteria declined?")
    tab.until(ANSWERED.format(1))
    tab.script("document.querySelector('.canvas').scrollIntoView({block: 'center', behavior: 'instant'})")
    move_mouse(tab, "mouseMoved", 0.1)
    assert "outcome=declined_issuer\n0 %" in tab.until("document.querySelector('.tip')?.innerText")
    for event_type, fraction in (("mousePressed", 0.25), ("mouseMoved", 0.5), ("mouseReleased", 0.5)):
        move_mouse(tab, event_type, fraction)
    assert tab.script("document.querySelector('.data').viewBox.baseVal.width") == pytest.approx(250, abs=5)
    assert tab.script("document.querySelector('.event.change-mark').getAttribute('display')") == "none"
    press(tab, "Reset")
    assert tab.script("document.querySelector('.data').viewBox.baseVal.width") == 1000

    press(tab, "Bad answer")
    tab.until("document.activeElement.id == 'reason'")
    press(tab, "Send")
    tab.until("document.body.innerText.includes('Your rating is stored')")

    loads = tab.loads
    press(tab, "Request: Roll acquirer back")
    assert "asks to roll back acquirer: image 3.6.0 → 3.4.0" in tab.until(
        "document.querySelector('#newest .changes')?.innerText"
    )
    assert not tab.script("document.querySelector('.offers')")
    (change,) = change_client.list_visible_changes(Principal("local:tester"))
    assert change.surface == "web"

    approval = visit(f"/changes/{change.id}")
    assert approval.script("!!document.querySelector('.plot')")
    approval.tab_to("Approve: roll back acquirer (rehearsal)")
    approval.submit()
    assert "None of this happened" in approval.text()
    assert change_client.get_redacted_change(change.id).decisions == ()
    assert (
        "No changes match" in visit("/changes?q=gateway").text()
        and "roll back" in visit("/changes?q=acquirer").text()
    )

    service[1].approvals.workflow.halt_all_changes(Principal("local:tester"), "enough")
    tab.send("Emulation.setFocusEmulationEnabled", enabled=True)
    tab.until("document.querySelector('#newest .changes').innerText.includes('Cancelled')")
    assert tab.loads == loads and tab.script("!!document.querySelector('.offers')")


def test_the_sidebar_appears_with_the_first_answer_and_opens_by_keyboard_on_a_phone(visit):
    question = "what changed in acquirer?"
    is_list_visible = "document.querySelector('#recent').checkVisibility()"
    desktop = visit(width=1024)
    desktop.script("document.querySelector('#question').focus()")
    desktop.type(question)
    desktop.press("Enter")
    desktop.until(ANSWERED.format(1))
    assert "Revision 2 of acquirer" in desktop.text()
    assert desktop.script(is_list_visible)
    assert desktop.script("document.querySelector('#recent [aria-current]').innerText") == question
    sidebar_edge = desktop.script("document.querySelector('#recent').getBoundingClientRect().right")
    assert sidebar_edge <= desktop.script("document.querySelector('main').getBoundingClientRect().left")

    phone = visit(desktop.script("location.pathname"), width=390)
    assert not phone.script(is_list_visible)
    phone.tab_to("Your conversations")
    phone.press("Enter")
    phone.tab_to(question, most=4)
    assert violations(phone) == []
    phone.press("Escape")
    phone.until(f"!{is_list_visible}")
    assert phone.focused() == "Your conversations"


def test_a_served_replay_does_not_triage_its_alert_unasked(visit):
    assert "No alert has come in" in visit("/incidents").text()

"""In the demo, a colleague sees the same incident, and its postmortem is the same on every way out."""

import os
import re

import pytest
from click.testing import CliRunner

from interlock.surfaces.cli.commands.postmortem import postmortem
from interlock.surfaces.demo.alerts import triage_recorded_alert
from interlock.surfaces.demo.runtime import open_demo_runtime
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from tests.support.browser.axe import violations
from tests.support.browser.demo_story import QUESTION, focus_control
from tests.support.browser.following import wait_for_text
from tests.support.browser.served import free_port
from tests.support.browser.split import run_server


@pytest.fixture
def demo_url(tmp_path, monkeypatch):
    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(tmp_path))
    monkeypatch.setenv("INTERLOCK_CACHE_DIR", str(tmp_path / "cache"))
    settings = ServeSettings(port=free_port())
    with open_demo_runtime(environment=os.environ) as runtime:
        triage_recorded_alert(runtime)
        with run_server(create_app(runtime, settings).asgi_app, settings):
            yield f"http://localhost:{settings.port}"


def press(tab, label, within="main"):
    focus_control(tab, label, within)
    tab.submit()


def test_a_joined_fix_is_in_the_postmortem_and_a_colleague_sees_the_same_incident(browser, demo_url):
    tab = browser.tab()
    tab.send("Emulation.setDeviceMetricsOverride", width=390, height=844, deviceScaleFactor=1, mobile=True)
    tab.send("Emulation.setTimezoneOverride", timezoneId="Europe/Berlin")
    tab.send("Emulation.setFocusEmulationEnabled", enabled=True)
    tab.open(demo_url)
    focus_control(tab, QUESTION)
    tab.press("Enter")
    focus_control(tab, "Request: Roll acquirer back")
    tab.press("Enter")
    change_url = tab.until("document.querySelector('#newest .changes a[href*=\"/changes/\"]')?.href")
    answer_path = tab.script("document.querySelector('a[href$=\"/incident\"]').pathname")
    conversation_path, number, _ = answer_path.rsplit("/", 2)
    tab.script(
        f"fetch('{conversation_path}/share', {{method: 'POST', body: new URLSearchParams('until={number}')}})"
    )
    read_panels = "document.querySelector('.panels').innerText"
    tab.open(demo_url + answer_path)
    owners_panels = tab.script(read_panels)

    tab.open(f"{demo_url}/incidents")
    assert tab.script("document.querySelector('main[data-pending]').dataset.follow") == "/incidents"
    press(tab, "PaymentsDeclined")
    incident_url = tab.script("location.href")
    focus_control(tab, "Request: Roll acquirer back")
    tab.press("Enter")
    wait_for_text(tab, "Needs approval")
    press(tab, "Continue as demo approver", within="aside")
    tab.open(demo_url + answer_path)
    assert tab.script(read_panels) == owners_panels and "What differs" in owners_panels

    tab.open(change_url)
    tab.script("document.querySelector('#reason').focus()")
    tab.type("fits the runbook")
    press(tab, "Approve")
    tab.open(incident_url)
    wait_for_text(tab, "Changed before it ended")
    press(tab, "Postmortem")
    assert violations(tab) == [] and not tab.script("document.documentElement.scrollWidth > innerWidth")
    bullets = tab.script("[...document.querySelectorAll('main li')].map(bullet => bullet.innerText)")
    tab.browser.send(
        "Browser.grantPermissions",
        {"permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"], "browserContextId": tab.person},
    )
    focus_control(tab, "Copy as Markdown")
    tab.press("Enter")
    wait_for_text(tab, "Copied")
    markdown = tab.script("navigator.clipboard.readText()")
    assert markdown == tab.script(
        "fetch(document.querySelector('a[download]').href).then(file => file.text())"
    )
    assert markdown == CliRunner().invoke(postmortem, ["--demo", incident_url.rpartition("/")[2]]).stdout
    assert bullets == [line[2:].replace("\\", "") for line in markdown.splitlines() if line.startswith("- ")]
    story, _, links = markdown.partition("## Links")
    assert change_url.rpartition("/")[2] in links and "Approved by demo:approver." in story
    changes = "roll acquirer back to revision 1; the rollout of Deployment acquirer at 13:20:53"
    assert f"Changed before it ended: {changes}.\n" in story
    assert "stayed gone" in story
    assert not re.search("Cancelled|SUCCEEDED|rollout-undo|chg-|not confirm the|[Ff]ixed by", story)
    assert not re.search("cv_|ev_", links)
    timeline = markdown.partition("## Timeline (UTC)\n\n")[2].partition("\n\n")[0].splitlines()
    assert "Suspect change: acquirer rollout" in timeline[0]
    assert len({line.split()[1] for line in timeline}) == 1, "all its times are of the recording's day"

    tab.open(change_url)
    press(tab, "Request the undo")
    press(tab, "Continue as demo")
    tab.script("document.querySelector('#reason').focus()")
    tab.type("it was not the cause")
    press(tab, "Approve the undo")
    wait_for_text(tab, "Applied.")
    tab.open(f"{incident_url}/postmortem")
    deeds = tab.text().partition("What was done")[2]
    assert re.search("Roll acquirer back to revision 1 · .* Undone", deeds)
    assert (
        re.search("Undo of “roll acquirer back to revision 1” · .* Applied", deeds)
        and "stayed gone" not in deeds
    )

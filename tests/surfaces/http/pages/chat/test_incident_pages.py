"""Incidents that alerts brought, as pages: the lesson where there is none, the triage, a look with one's own rights."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest

from tests.support.browser.following import assert_equal_to_fresh_load
from tests.support.browser.served import serving

Visit = Any


@pytest.fixture(scope="module")
def chat(tmp_path_factory: pytest.TempPathFactory, recording: Path) -> Iterator[str]:
    """A service of these tests' own: others see no alert come in."""
    with serving(tmp_path_factory.mktemp("incidents"), {}, replay=recording) as (url, _):
        yield url


def test_without_an_alert_the_page_says_how_they_come(visit: Visit) -> None:
    assert "interlock token create svc:alertmanager --scope alerts" in visit("/incidents").text()


def test_an_alert_becomes_an_incident_that_is_explained_and_can_be_looked_into(
    visit: Visit, chat: str, recording: Path
) -> None:
    alert = json.loads((recording / "alert.json").read_text())
    taken = httpx.post(f"{chat}/api/v1/alerts", json=alert, timeout=60, trust_env=False).json()
    tab = visit(f"/incidents/{taken['incidents'][0]}")
    tab.until("document.body.innerText.includes('killed for memory')")
    assert_equal_to_fresh_load(tab)
    assert "How it came about" in tab.text()
    assert tab.script("document.querySelectorAll('.cite, .chain a').length") == 0, (
        "its evidence is the service's"
    )
    tab.tab_to("Look into it myself")
    loads = tab.loads
    tab.press("Enter")
    tab.browser.wait(lambda: tab.loads >= loads + 2)
    assert tab.script("location.pathname").startswith("/conversations/")
    assert tab.script("document.querySelectorAll('.cite').length") > 0
    assert "CheckoutErrorRateHigh" in visit("/incidents").text()
    assert "At triage" not in visit("/incidents").text()

    resolved_alerts = [{**member, "status": "resolved"} for member in alert["alerts"]]
    resolution = {**alert, "status": "resolved", "alerts": resolved_alerts}
    tab.open(f"{chat}/incidents/{taken['incidents'][0]}")
    httpx.post(f"{chat}/api/v1/alerts", json=resolution, timeout=60, trust_env=False).raise_for_status()
    assert "At triage: " in visit("/incidents").text()
    tab.send("Page.bringToFront")
    tab.until("document.querySelector('.state b').innerText == 'Resolved'")
    assert_equal_to_fresh_load(tab)
    text = tab.script("document.querySelector('main').innerText")
    assert text.index("The alerts ended at") < text.index("killed for memory")
    assert "Next:" not in text.partition("Its alerts and what was done")[0]

"""An incident that was solved without a page is named among the gaps, and its records make a draft of one."""

from __future__ import annotations

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.runtime import Runtime
from interlock.index.splitting import markdown
from interlock.surfaces.knowledge import find_solved_incidents_without_runbook
from interlock.surfaces.runbook_draft import render_runbook_draft
from tests.agent.incidents.conftest import alert
from tests.support.incidents import ANA, BEGAN, OVER, triage_alerts

NAME = "LimpetBarnacleWhelk"
FIX = "Moved the *limpets* to rack 7"


@pytest.mark.system
def test_what_solved_an_incident_becomes_a_page(runtime: Runtime) -> None:
    summary = {"annotations": {"summary": "Limpets are [loose](http://evil.example)"}}
    triage_alerts(runtime, alert(NAME, **BEGAN, **summary))
    solved = triage_alerts(runtime, alert(NAME, **OVER, **summary))
    client = IncidentClient(runtime)
    assert find_solved_incidents_without_runbook(runtime, ANA) == []  # nobody said yet what solved it
    client.record_fix(ANA, solved.id, FIX)
    assert [each.id for each in find_solved_incidents_without_runbook(runtime, ANA)] == [solved.id]

    page = render_runbook_draft(client.build_postmortem(ANA, solved.id))
    outline = markdown.split_markdown_sections(page.split("\n"))
    assert outline.meta.alerts == (NAME,)
    assert outline.title == NAME
    assert r"Moved the \*limpets\* to rack 7" in page.partition("## Mitigation")[2]
    assert "](http://evil.example)" not in page


def test_an_alert_that_has_a_page_needs_none(runtime: Runtime) -> None:
    triage_alerts(runtime, alert("KubePodCrashLooping", **BEGAN))
    solved = triage_alerts(runtime, alert("KubePodCrashLooping", **OVER))
    IncidentClient(runtime).record_fix(ANA, solved.id, FIX)
    assert find_solved_incidents_without_runbook(runtime, ANA) == []

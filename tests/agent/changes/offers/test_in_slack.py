"""A press in Slack requests; those who may approve get the difference as a direct message."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from evals.prove.alerting import until
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import Alert
from interlock.core.identity import Principal
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.slack.approvers import SlackApprovers
from interlock.surfaces.slack.poster import open_slack_poster
from interlock.surfaces.slack.service import open_slack_service
from tests.fakes.changing import ANA, BO, CY, DEE
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.fakes.slack_workspace import TEAM
from tests.support.demo_runtime import PAGE, ROLLBACK, WHY, opened, settings_in
from tests.surfaces.slack.conftest import Served, furnished, settings_for

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("fixes-in-slack")]

BUTTON = f"Request: {ROLLBACK}"


@pytest.fixture(scope="module")
def served(cache: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    """Ana, Bo and Dee are in the channel. Cy is not, and is known by an e-mail address."""
    home = tmp_path_factory.mktemp("slack")
    with running_slack() as slack:
        furnished(slack).add_user("UCY", name="Cy", email="cy@example.com")
        slack.channels["COPS"]["members"].append(slack.add_user("UDEE", name="Dee"))
        settings = settings_in(home, slack=settings_for(slack)["slack"], alerts={"channel": "COPS"})
        for person, alias in ((ANA, "UANA"), (BO, "UBO"), (DEE, "UDEE")):
            settings["identity"]["people"][person].append(f"slack:{TEAM}/{alias}")
        settings["identity"]["people"][CY].append("cy@example.com")
        with opened(home, cache, settings) as runtime:
            service = open_slack_service(runtime)
            service.start()
            try:
                yield Served(slack, service, runtime)
            finally:
                service.shut_down()


def direct(served: Served, user: str) -> list[dict[str, Any]]:
    return [each for each in served.slack.messages if each["channel"] == f"D{user}"]


def test_a_double_click_requests_once_and_the_approvers_are_asked_reminded_and_released(
    served: Served,
) -> None:
    slack, approvals = served.slack, served.runtime.approvals
    assert approvals
    root = slack.say("UANA", "COPS", f"<@U0BOT> {WHY}")
    answer = served.answer("COPS", root)
    slack.press("UDEE", answer, BUTTON)
    served.settled()
    assert approvals.change_client.list_visible_changes(Principal(ANA)) == []
    assert shown(slack.answers[-1]).startswith("Not requested: ")
    slack.press("UANA", answer, BUTTON)
    slack.press("UANA", answer, BUTTON)
    served.settled()
    (change,) = approvals.change_client.list_visible_changes(Principal(ANA))
    assert (change.state, change.requesters[0], change.surface) == ("PROPOSED", ANA, "slack")
    assert change.id in shown(slack.answers[-1])
    slack.until(lambda: [each for each in slack.thread("COPS", root) if each["text"].startswith(change.id)])

    approvers = SlackApprovers(served.runtime, approvals.change_client)
    for _ in range(2):
        approvers.request_approval(change)
        approvers.send_expiry_reminder(change)
    assert direct(served, "UANA") == direct(served, "UDEE") == []
    for user in ("UBO", "UCY"):
        card, reminder = direct(served, user)
        assert "memory limit 128Mi → 512Mi" in shown(card) and "expires at" in shown(reminder)
        assert card["blocks"][-1]["elements"][0]["url"] == f"{PAGE}/changes/{change.id}"
    approvers.close_approval_request(change)
    assert all("no longer waits" in shown(each) for each in direct(served, "UBO"))


@pytest.mark.parametrize("for_all", [True, False])
def test_an_alerts_thread_has_the_button_only_where_everybody_may_see_the_cause(
    served: Served, for_all: bool
) -> None:
    incidents, name = IncidentClient(served.runtime), f"Errors{for_all}"
    labels = {
        "alertname": name,
        "namespace": "checkout" if for_all else "ml-platform",
        "severity": "critical",
    }
    incidents.receive_alerts(
        [Alert(name=name, status="firing", labels=labels, fingerprint=name)], Principal(ANA)
    )
    worker = create_incident_worker(
        served.runtime, incidents, open_slack_poster(served.runtime), can_channel_see=lambda *_: for_all
    )
    until(worker.run_next_due_job)
    (first,) = (each for each in served.slack.messages if name in shown(each))
    assert (BUTTON in shown(first)) is for_all

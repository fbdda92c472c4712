"""An alert's thread in Slack: told once with the cause, gone on with by people, and looked at again when it gets worse."""

from __future__ import annotations

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.changes.offers.runbook_update import RUNBOOK_CORRECTION_QUESTION
from interlock.agent.incidents.client import IncidentClient
from interlock.core.identity import Principal
from tests.agent.incidents.conftest import alert
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack
from tests.support.git_files import commit_files
from tests.support.slack_incidents import CHANNEL, post_alerts
from tests.surfaces.slack.conftest import Serving


@pytest.mark.system
def test_people_go_on_in_the_thread_and_a_worse_alert_is_looked_at_in_it(
    slack: Slack, serving: Serving
) -> None:
    with serving(**CHANNEL) as (_, runtime):
        post_alerts(runtime, alert(labels={"severity": "warning"}))
        (first,) = slack.messages
        assert "killed for memory" in shown(first) and "[Evidence]" in shown(first)
        slack.say("UANA", "COPS", "what changed?", thread=first["ts"])
        slack.until(lambda: any("512Mi" in shown(m) for m in slack.thread("COPS", first["ts"])), 60)
        post_alerts(runtime, alert("Worse", labels={"severity": "critical"}))
        (incident,) = IncidentClient(runtime).list(Principal("local:ana"))
        assert (incident.triages, incident.problem) == (2, "")
    assert len([m for m in slack.messages if not m.get("thread_ts")]) == 1


@pytest.mark.system
def test_the_buttons_of_a_first_message_work_before_anybody_replies(slack: Slack, serving: Serving) -> None:
    with serving(**CHANNEL) as (_, runtime):
        post_alerts(runtime, alert())
        slack.press("UANA", slack.messages[0], "Evidence")
        slack.until(lambda: slack.answers or slack.unseen, 60)
    assert [each["text"] for each in slack.answers] == ["Evidence"]


@pytest.mark.system
def test_where_a_guest_reads_along_only_the_alert_is_told(slack: Slack, serving: Serving) -> None:
    slack.add_user("UGUEST", name="Guest", email="guest@example.org", is_restricted=True)
    slack.add_channel("COPS", "UANA", "UGUEST", "U0BOT")
    with serving(**CHANNEL) as (_, runtime):
        post_alerts(runtime, alert())
    (first,) = slack.messages
    assert "CheckoutErrorRateHigh" in shown(first) and "killed for memory" not in shown(first)


@pytest.mark.system
def test_the_postmortem_is_one_tap_away_when_an_incident_is_over(slack: Slack, serving: Serving) -> None:
    with serving(**CHANNEL) as (_, runtime):
        post_alerts(runtime, alert())
        post_alerts(runtime, alert(status="resolved", endsAt="2026-11-19T03:20:00Z"))
        over = slack.until(lambda: [m for m in slack.messages if "Resolved at" in shown(m)])[0]
        slack.press("UBO", over, "Postmortem")
        page = shown(slack.until(lambda: [m for m in slack.messages if "## Impact" in shown(m)], 60)[0])
        slack.add_user("USTRANGER", email="nobody@example.org")
        slack.press("USTRANGER", over, "Postmortem")
        slack.until(lambda: any(method == "chat.postEphemeral" for method, _ in slack.calls), 60)
    assert "killed for memory" in page and "Alert CheckoutErrorRateHigh began" in page
    assert len([m for m in slack.messages if "## Impact" in shown(m)]) == 1
    assert slack.channels[next(m for m in slack.messages if "## Impact" in shown(m))["channel"]]["is_im"]


@pytest.mark.system
def test_a_resolved_incident_offers_a_draft_for_its_runbook(slack, serving, tmp_path):
    commit_files(tmp_path / "ops", {"checkout.md": "# Checkout errors\n\nRestart the pods.\n"})
    pending_calls = []
    prompts = []

    def write_reply(messages, tools):
        prompts.extend(message.text for message in messages)
        return Says(calls=(pending_calls.pop(0),)) if pending_calls else Says("Note: nothing.")

    with serving(**CHANNEL, model=lambda: ScriptedModel(script=write_reply), folders=[tmp_path / "ops"]) as (
        _,
        runtime,
    ):
        post_alerts(runtime, alert())
        post_alerts(runtime, alert(status="resolved", endsAt="2026-11-19T03:20:00Z"))
        (incident,) = IncidentClient(runtime).list(Principal("local:ana"))
        edit = {"path": "checkout.md", "old": "Restart the pods", "new": "Look at the limit"}
        pending_calls += [
            ("past_incidents", {"words": incident.id}),
            ("iac_draft", {"title": "Mend it", "edits": [edit]}),
        ]
        offer = next(message for message in slack.messages if "[Improve the runbook]" in shown(message))
        slack.press("UBO", offer, "Improve the runbook")
        (draft,) = slack.until(
            lambda: [message for message in slack.messages if "+Look at the limit" in shown(message)], 60
        )
    assert draft["thread_ts"] == offer["thread_ts"]
    assert any(f"{incident.id} {incident.opened_at:%Y-%m-%d}" in prompt for prompt in prompts)


@pytest.mark.system
def test_an_answer_that_finds_a_runbook_outdated_offers_its_correction(slack, serving, tmp_path):
    commit_files(tmp_path / "ops", {"checkout.md": "# Checkout errors\n\nRestart the pods.\n"})
    edit = {"path": "checkout.md", "old": "Restart the pods", "new": "Look at the limit"}

    def write_reply(messages, tools):
        if not tools:
            return Says("1 holds")
        if messages[-1].type == "tool":
            citation = messages[-1].text.split()[0]
            return Says(f"Outdated: `checkout.md:3` is wrong {citation}.")
        if RUNBOOK_CORRECTION_QUESTION in messages[-1].text:
            return Says(calls=(("iac_draft", {"title": "Mend it", "edits": [edit]}),))
        return Says(calls=(("iac_read", {"paths": ["checkout.md"]}),))

    with serving(model=lambda: ScriptedModel(script=write_reply), folders=[tmp_path / "ops"]):
        slack.say("UANA", "COPS", "<@U0BOT> how do I handle checkout errors?")
        (answer,) = slack.until(
            lambda: [message for message in slack.messages if "[Correct the runbook]" in shown(message)], 60
        )
        slack.press("UBO", answer, "Correct the runbook")
        (draft,) = slack.until(
            lambda: [message for message in slack.messages if "+Look at the limit" in shown(message)], 60
        )
    assert draft["thread_ts"] == answer["thread_ts"]

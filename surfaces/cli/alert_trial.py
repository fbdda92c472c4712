"""Triages a marked test alert and posts it, for `interlock doctor --test-alert`.

Guarantee: the alert never passes the intake, so it is no incident and does not count for the night rule. Its turn
belongs to no channel and no person, so no later question recalls it. Its post has no button, and continues no
conversation.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from interlock.agent.answers.stored import StoredAnswer
from interlock.agent.health import Health
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.thread import HIDDEN_ANSWER_MESSAGE
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.intake.model import Question
from interlock.core.errors import BadInput, StoreFailed
from interlock.core.messaging.chat_threads import Thread, ThreadMessage
from interlock.core.store.conversations import generate_conversation_id
from interlock.surfaces.slack.settings import SlackSettings

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime

CHECK_NAME = "test alert"
_HEADLINE = "TEST: an alert from interlock doctor. Nobody needs to act."
_SUMMARY = "A test of Interlock's triage. Nothing is known to be broken."


def run_alert_trial(runtime: Runtime) -> Iterator[Health]:
    """Yield a finding for each step. Raises InterlockError if there is no channel, or the triage or the post fails."""
    settings = runtime.settings.get_section(AlertsSettings)
    if not settings.channel or runtime.settings.get_section(SlackSettings).bot_token is None:
        raise BadInput("there is no channel for alerts", hint="connect Slack, and set alerts.channel")
    answer = _triage_test_alert(runtime, settings)
    yield from _check_model(runtime, answer)
    yield _post_triage(runtime, settings.channel, answer)


def _triage_test_alert(runtime: Runtime, settings: AlertsSettings) -> StoredAnswer:
    """Return the stored answer. Only that one lists all that the model read, which decides who may see it."""
    question = Question(
        "",
        settings.build_triage_principal(settings.channel),
        generate_conversation_id(),
        alert=Alert("InterlockTest", "firing", summary=_SUMMARY, starts_at=runtime.clock.now()),
        can_request_changes=False,
    )
    list(runtime.ask(question))
    turn = runtime.conversations.find_latest_turn(question.conversation)
    if turn is None:
        raise StoreFailed("the triage was not stored, so its readers are unknown", hint="check the database")
    return turn.answer


def _check_model(runtime: Runtime, answer: StoredAnswer) -> Iterator[Health]:
    model_name = runtime.limits.model
    if not model_name:
        return
    from interlock.agent.setup.doctor.model_probe import check_model_health

    if answer.mode != model_name:
        detail = f"{answer.mode} answered instead of {model_name}"
        yield Health(CHECK_NAME, "fail", detail, " ".join(answer.notices))
    yield check_model_health(runtime, model_name, is_long=True)


def _post_triage(runtime: Runtime, channel: str, answer: StoredAnswer) -> Health:
    from interlock.surfaces.slack.audience import ChannelAudience
    from interlock.surfaces.slack.poster import open_slack_poster

    hiding_reason = ChannelAudience(runtime).explain_hidden_triage(channel, answer)
    text = answer.brief
    if hiding_reason:
        text = f"{HIDDEN_ANSWER_MESSAGE} {hiding_reason}"
    poster = open_slack_poster(runtime)
    assert poster is not None
    key = f"test-alert:{generate_conversation_id()}"
    poster.post_message(Thread(channel), ThreadMessage(f"{_HEADLINE}\n{text}"), key=key)
    runtime.audit.note("alerts.tested", {"principal": runtime.principal.id, "channel": channel})
    if hiding_reason:
        return Health(CHECK_NAME, "warn", f"posted to {channel} without its finding", hiding_reason)
    return Health(CHECK_NAME, "ok", f"triaged, and posted to {channel}")

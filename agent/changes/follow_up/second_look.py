"""Investigates again when a problem still shows after a change. The answer can offer a fix, but cannot request one.

If somebody in the channel may not see the answer, it goes to the requester alone.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import TYPE_CHECKING, Protocol

from interlock.agent.access.interfaces import HasApprovals
from interlock.agent.access.visibility.places import bind_to_channel
from interlock.agent.changes.follow_up.pull_request import FollowUpServices
from interlock.agent.changes.follow_up.report import SECOND_LOOK, ReportServices, build_turn_key
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.intake.model import Question
from interlock.approvals.record.request_phrases import describe_change_request
from interlock.core.cancellation import raise_if_stopped
from interlock.core.clock import SystemClock
from interlock.core.errors import Forbidden, PolicyDenied
from interlock.core.messaging.thread_store import ThreadStore

if TYPE_CHECKING:
    from interlock.agent.answers.events import TurnEvent
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal

SECOND_LOOK_JOB_KIND = "second-look"


class RecoveryServices(FollowUpServices, ReportServices, HasApprovals, Protocol):
    """What following a change, reporting on it and investigating again need."""

    @property
    def has_language_model(self) -> bool: ...

    def ask(self, question: Question) -> Iterator[TurnEvent]: ...


def investigate_again(runtime: RecoveryServices, requester: Principal, change: Change) -> None:
    """Ask once, with the requester's rights and budget, why the symptom is still there."""
    key = build_turn_key(change.id, SECOND_LOOK)
    if runtime.conversations.find_turn_by_delivery_key(key):
        return
    description = describe_change_request(change.action, change.args)
    text = f"A problem still shows after {change.id} ({description}). Why is it still failing, and should we undo it?"
    if change.state == "FAILED":
        text = f"{change.id} ({description}) was made, and failed. Why, and should we undo it?"
    if change.follow_up and change.follow_up.request_outcome == "failed":
        text = f"What {change.id} ({description}) started has failed. Why did this newest attempt fail?"
    thread = ThreadStore(runtime.store, SystemClock()).find_conversation_thread(change.conversation)
    channel = thread.channel if thread else ""
    question = Question(
        text,
        bind_to_channel(requester, channel),
        change.conversation,
        cluster=change.cluster,
        fed_by=tuple(change.requesters),
        shared=True,
        key=key,
        group_reader=runtime.settings.get_section(AlertsSettings).find_group_reader(channel),
        can_request_changes=False,
        is_automatic=True,
    )
    with suppress(Forbidden, PolicyDenied):
        for _ in runtime.ask(question):
            raise_if_stopped()

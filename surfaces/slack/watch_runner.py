"""Runs watches and scheduled checks, and posts their results to Slack.

Threat: a watch keeps showing data that its owner or its channel may no longer see.

Mechanism: every run looks up the owner again and reads with the owner's current permissions. A result goes to
the channel only if all its readers may see it, and otherwise only to the owner.

Like a question, a run can safely restart at any point.
"""

from __future__ import annotations

import logging
from collections.abc import Sequence
from contextlib import suppress
from datetime import timedelta
from functools import cached_property
from typing import TYPE_CHECKING

from interlock.agent.access.visibility.audience import can_all_see_call_results, can_see_answer
from interlock.agent.access.visibility.places import bind_to_channel, build_place_call
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import Question
from interlock.agent.intake.watches import CONDITION_TIMEOUT, FollowedMerge, Watch
from interlock.agent.runtime import Runtime
from interlock.agent.watches.finding_digests import compute_finding_digests, hash_finding_text
from interlock.agent.watches.polls import poll_watch
from interlock.agent.watches.store import StoredWatch, WatchStore
from interlock.agent.watches.tool import stop_watch
from interlock.core.cancellation import raise_if_stopped
from interlock.core.clock import Clock, SystemClock
from interlock.core.errors import ChatAway, Forbidden, InterlockError, NotFound, PolicyDenied, StoreFailed
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CallRecord
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.inbox import Delivery
from interlock.core.messaging.leased_jobs import CRASHES_REASON
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.messaging.work_kinds import MAX_ATTEMPTS
from interlock.core.store.conversations import generate_conversation_id
from interlock.surfaces.slack.answerer import ANSWERED_PRIVATELY_MESSAGE, build_answer_message
from interlock.surfaces.slack.api import NotPosted
from interlock.surfaces.slack.blocks import Button, add_heading, add_mention, build_text_message
from interlock.surfaces.slack.channels import SlackChannels
from interlock.surfaces.slack.details import build_detail_and_rating_buttons
from interlock.surfaces.slack.offers import build_offer_buttons
from interlock.surfaces.slack.people import SlackPeople
from interlock.surfaces.slack.poster import SlackPoster
from interlock.surfaces.slack.settings import SlackSettings

if TYPE_CHECKING:
    from interlock.agent.watches.merges.follower import MergeFollower

STOP_WATCH_ACTION = "stop_watch"
"""Action id of the button that stops a watch. The button's value is the watch id."""
HIDDEN_REPORT_MESSAGE = "Something got worse after a merge. Not everybody in this channel may see the report."
_log = logging.getLogger("interlock.chat")


class WatchRunner:
    """Runs the watches that are due."""

    def __init__(
        self,
        runtime: Runtime,
        poster: SlackPoster,
        people: SlackPeople,
        channels: SlackChannels,
        clock: Clock,
    ) -> None:
        self._runtime, self._poster, self._people, self._channels = runtime, poster, people, channels
        self._clock, self._threads = clock, ThreadStore(runtime.store, SystemClock())
        self._watches = WatchStore(runtime.store, clock)
        self._settings = runtime.settings.get_section(SlackSettings)

    @cached_property
    def _merges(self) -> MergeFollower:
        from interlock.agent.watches.merges.follower import MergeFollower

        period = timedelta(seconds=self._settings.merge_watch_seconds)
        return MergeFollower(self._runtime, self._watches, self._clock, period)

    def enqueue_due_watches(self) -> int:
        """Add the watch runs that are due to the inbox, and return their count."""
        for channel, settings in self._settings.channels.items():
            for repository in settings.follow_merges:
                cluster = settings.cluster or self._runtime.clusters.default
                self._merges.add_team_watch(FollowedMerge(repository=repository), cluster, channel)
        return self._watches.enqueue_due_runs()

    def run_watch(self, delivery: Delivery) -> None:
        """Run a watch once. Do nothing if it no longer exists.

        The watch is stopped if its owner is no longer allowed or Slack refuses the post. Raises Unreachable
        or StoreFailed if Slack, the directory or the database is unavailable. The run is then retried.
        """
        stored_watch = self._watches.get(JsonView(delivery.body).get_text("watch"))
        if stored_watch is None:
            return
        watch = stored_watch.watch
        if watch.merge and watch.is_team_watch:
            self._run_team_watch(stored_watch, watch.merge)
            return
        try:
            self._run_condition_or_questions(
                stored_watch, self._resolve_authorized_owner(watch), delivery.key
            )
        except (
            PolicyDenied,
            NotPosted,
        ) as error:  # the owner is no longer allowed, or Slack refuses the post
            self._notify_owner_and_stop_watch(
                watch, f"Watch {watch.id} has ended: {error.message}.", "refused"
            )

    def report_failure(self, delivery: Delivery, error: InterlockError) -> None:
        """End a watch whose run keeps killing its replica. After any other failure, the next run tries again."""
        _log.warning("%s failed: %s", delivery.key, self._runtime.redactor.clean_text(error.message))
        stored_watch = self._watches.get(JsonView(delivery.body).get_text("watch"))
        if stored_watch and delivery.follows_crash and delivery.attempts >= MAX_ATTEMPTS:
            watch = stored_watch.watch
            self._notify_owner_and_stop_watch(
                watch, f"Watch {watch.id} has ended: {CRASHES_REASON}.", "refused"
            )

    def _run_condition_or_questions(self, stored_watch: StoredWatch, owner: Principal, key: str) -> None:
        watch = stored_watch.watch
        if watch.merge:
            self._report_merge(watch, owner)
            return
        if watch.until or watch.number:
            self._poll_watch_conditions(watch, owner)
            return
        previous_digests = [*stored_watch.finding_digests, *[()] * len(watch.questions)]
        current_digests = [
            self._run_scheduled_question(
                watch, owner, question_text, f"{key}:{index}", previous_digests[index]
            )
            for index, question_text in enumerate(watch.questions)
        ]
        self._watches.save_finding_digests(watch.id, current_digests)
        if watch.once_at:
            stop_watch(self._runtime, watch.id, watch.owner, "done")

    def _run_team_watch(self, stored_watch: StoredWatch, merge: FollowedMerge) -> None:
        """Nobody asked for it, so a failure is logged, and the next run tries again."""
        watch = stored_watch.watch
        settings = self._channels.get_channel_settings(watch.subscriber.channel)
        cluster = settings.cluster or self._runtime.clusters.default
        is_expired = bool(merge.number) and self._clock.now() - watch.created > 2 * CONDITION_TIMEOUT
        try:
            if merge.harmed:
                self._merges.check_recovery(watch)
            elif is_expired or merge.repository not in settings.follow_merges or watch.cluster != cluster:
                stop_watch(self._runtime, watch.id, watch.owner, "expired")
            elif merge.number:
                self._report_merge(watch, self._merges.team_principal)
            else:
                self._merges.follow_new_merges(stored_watch, merge.repository)
        except StoreFailed, ChatAway:
            raise
        except InterlockError as error:
            _log.warning("cannot follow %s: %s", merge, self._runtime.redactor.clean_text(error.message))

    def _report_merge(self, watch: Watch, owner: Principal) -> None:
        thread = Thread(watch.subscriber.channel, watch.subscriber.root)
        conversation = self._threads.find_conversation_id(thread) or generate_conversation_id()
        report = self._merges.poll_report(watch, owner, conversation)
        if report is None:
            return
        if not can_see_answer(self._runtime, owner, report.answer):
            raise PolicyDenied("you may not see what the report rests on", rule="watch-owner")
        incident_text = self._merges.open_incident(watch, report)
        buttons = [*build_offer_buttons(self._runtime, report), *build_detail_and_rating_buttons(report)]
        content = build_text_message(f"{report.answer.brief}\n{incident_text}", buttons)
        is_visible = self._can_all_readers_see_calls(watch, report.answer.calls)
        if watch.is_team_watch:
            self._channels.require_permission_to_ask(thread.channel, None)
        if watch.is_team_watch and not is_visible:
            content = build_text_message(f"{HIDDEN_REPORT_MESSAGE}\n{incident_text}")
        elif not is_visible:
            thread = self._open_owner_direct_thread(watch)
        posted = self._poster.post_content_once(thread, content, key=f"watch:{watch.id}:end")
        self._threads.get_or_create_conversation(posted.thread, report.conversation)
        self._announce_private_result(watch, thread)
        stop_watch(self._runtime, watch.id, watch.owner, "done")

    def _resolve_authorized_owner(self, watch: Watch) -> Principal:
        principal = self._people.resolve_person(watch.subscriber.user).principal
        if principal.id != watch.owner:
            raise PolicyDenied("this account is somebody else's now", rule="watch-owner")
        if not watch.subscriber.is_direct:
            self._channels.require_permission_to_ask(watch.subscriber.channel, principal)
        return bind_to_channel(principal, watch.subscriber.channel)

    def _poll_watch_conditions(self, watch: Watch, owner: Principal) -> None:
        collected_evidence: list[Evidence] = []
        tool_runner = self._runtime.calls(owner, "", collected_evidence.append, cluster=watch.cluster)
        try:
            poll = poll_watch(watch, tool_runner.call_tool, self._runtime.redactor, self._clock.now())
        except PolicyDenied, Forbidden:
            self._notify_owner_and_stop_watch(
                watch, f"Watch {watch.id} has ended: you may no longer read what it looks at.", "refused"
            )
            return
        except NotFound:
            subject = watch.until.subject if watch.until else "what it looks at"
            self._notify_owner_and_stop_watch(
                watch, f"Watch {watch.id} has ended: {subject} is gone.", "gone"
            )
            return
        if not poll.text:
            if watch.ends_at:
                self._watches.save_progress(poll.watch)
            return
        records = [record for evidence in collected_evidence for record in evidence.list_call_records()]
        thread = Thread(watch.subscriber.channel, watch.subscriber.root)
        content = build_text_message(self._runtime.redactor.clean_text(poll.text))
        if not watch.subscriber.is_direct:
            content = add_mention(content, watch.subscriber.user)
        if not (
            collected_evidence and self._can_all_readers_see_calls(watch, [*records, *watch.source_calls])
        ):
            thread = self._open_owner_direct_thread(watch)
        self._poster.post_content_once(thread, content, key=f"watch:{watch.id}:end")
        self._announce_private_result(watch, thread)
        stop_watch(self._runtime, watch.id, watch.owner, "done" if poll.is_met else "expired")

    def _run_scheduled_question(
        self, watch: Watch, owner: Principal, question_text: str, key: str, previous_digests: Sequence[str]
    ) -> Sequence[str]:
        """Ask one scheduled question, post the answer if it is due or has new findings, and return their digests.

        The digests cover all findings of the answer. If the question fails, return one digest for the error,
        and tell the owner unless the previous run failed in the same way.
        """
        heading = f"Watch {watch.id}: {question_text}"
        stop_buttons = [] if watch.once_at else [Button("Stop this watch", STOP_WATCH_ACTION, watch.id)]
        try:
            turn = self._runtime.conversations.find_turn_by_delivery_key(key) or self._ask_question_as_owner(
                watch, owner, question_text, key
            )
            if not can_see_answer(self._runtime, owner, turn.answer):
                raise PolicyDenied("you may not see what the answer rests on", rule="watch-owner")
            digests = compute_finding_digests(self._runtime, owner, turn.answer)
        except StoreFailed, ChatAway:
            raise
        except InterlockError as error:
            digests = [hash_finding_text(type(error).__name__ + getattr(error, "rule", ""))]
            if watch.posts_always or digests != previous_digests:
                failure_message = build_text_message(
                    f"{heading}\nThis was not checked: {error.message}.", stop_buttons
                )
                thread = self._open_owner_direct_thread(watch)
                self._poster.post_content_once(thread, failure_message, key=key)
                self._announce_private_result(watch, thread)
            return digests
        if watch.posts_always or not set(digests) <= set(previous_digests):
            thread = (
                Thread(watch.subscriber.channel, watch.subscriber.root if watch.once_at else "")
                if self._can_all_readers_see_calls(watch, turn.answer.calls)
                else self._open_owner_direct_thread(watch)
            )
            content = add_heading(build_answer_message(self._runtime, turn, stop_buttons), heading)
            if watch.once_at:
                content = add_mention(content, watch.subscriber.user)
            posted = self._poster.post_content_once(thread, content, key=key)
            self._threads.get_or_create_conversation(posted.thread, turn.conversation)
            self._announce_private_result(watch, thread)
        return digests

    def _announce_private_result(self, watch: Watch, result_thread: Thread) -> None:
        """Tell the watch's thread once, in a channel that shows its group's view."""
        thread = Thread(watch.subscriber.channel, watch.subscriber.root)
        if result_thread.channel != thread.channel and self._channels.find_group_reader(thread.channel):
            name = self._people.get_display_name(watch.subscriber.user)
            notice = ANSWERED_PRIVATELY_MESSAGE.format(name=name)
            self._poster.post_notice_once(thread, notice, key=f"watch:{watch.id}:private")

    def _ask_question_as_owner(self, watch: Watch, owner: Principal, question_text: str, key: str) -> Turn:
        channel_defaults = self._channels.get_channel_settings(watch.subscriber.channel)
        conversation = generate_conversation_id()
        if (
            watch.once_at and watch.subscriber.root
        ):  # What is requested from its answer must report in its thread.
            conversation = self._threads.get_or_create_conversation(
                Thread(watch.subscriber.channel, watch.subscriber.root)
            )
        owner_ids = tuple(self._people.resolve_person(watch.subscriber.user).ids)
        self._threads.record_speaker(conversation, owner_ids)
        source_calls = watch.source_calls
        if not self._channels.was_public_channel(watch.subscriber.channel):
            source_calls += (build_place_call(self._runtime, watch.subscriber.channel, owner.id),)
        question = Question(
            question_text,
            owner,
            conversation,
            cluster=watch.cluster or channel_defaults.cluster,
            is_cluster_default=not watch.cluster,
            namespace=channel_defaults.namespace,
            sources=channel_defaults.sources,
            fed_by=owner_ids,
            source_calls=source_calls,
            group_reader=self._channels.find_group_reader(watch.subscriber.channel),
            is_automatic=True,
            shared=True,
            key=key,
            channel=watch.subscriber.channel,
            list_audience=lambda: self._channels.list_reader_principals(watch.subscriber.channel) or [],
        )
        for _ in self._runtime.ask(question):
            raise_if_stopped()
        turn = self._runtime.conversations.find_turn_by_delivery_key(key)
        if turn is None:
            raise StoreFailed("the answer of a watch could not be stored")
        return turn

    def _can_all_readers_see_calls(self, watch: Watch, calls: Sequence[CallRecord]) -> bool:
        if watch.subscriber.is_direct:
            return True
        readers = self._channels.list_reader_principals(watch.subscriber.channel)
        return readers is not None and can_all_see_call_results(self._runtime, readers, calls)

    def _open_owner_direct_thread(self, watch: Watch) -> Thread:
        return Thread(self._poster.open_direct_channel(watch.subscriber.user))

    def _notify_owner_and_stop_watch(self, watch: Watch, text: str, reason: str) -> None:
        with suppress(NotPosted):  # a deleted account cannot receive messages
            self._poster.post_notice_once(
                self._open_owner_direct_thread(watch), text, key=f"watch:{watch.id}:ended"
            )
        stop_watch(self._runtime, watch.id, watch.owner, reason)


def handle_stop_watch_press(runtime: Runtime, principal: Principal, watch_id: str) -> str:
    """Stop a watch if the principal owns it, and return the reply for the user who pressed the button."""
    stored_watch = WatchStore(runtime.store, SystemClock()).get(watch_id)
    if stored_watch and stored_watch.watch.owner != principal.id:
        return "Only its owner can stop a watch here. Whoever runs me can: interlock watch stop ID"
    return (
        "The watch is stopped."
        if stop_watch(runtime, watch_id, principal.id)
        else "That watch has ended already."
    )

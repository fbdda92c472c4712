"""Posts a change in the thread that requested it, and updates the message as the change progresses.

An open change shows its harms, one sentence, and then the reason given. The page has the whole diff.
The same message says what the change waits for, and later shows its recovery. Only a setback, and the outcome of
a declared request, get a reply. A quick correction takes over the message of the request that it replaces.

Threat: a change is applied because someone pressed a button in a chat, where a name is not backed by a login.

Mechanism: the "Decide" button only opens the page on which signed-in users decide. It carries the change's id
and digest, and pressing it does nothing here. Guarantee: this module has the client that reads changes, and
nothing that can decide on them.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress

from pydantic import JsonValue

from interlock.agent.access.visibility.audience import can_all_see_answer
from interlock.agent.access.visibility.changes import can_all_see_change
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.advice.model import Advice
from interlock.agent.changes.advice.stored import load_advice
from interlock.agent.changes.follow_up.present_state import load_present_state
from interlock.agent.changes.follow_up.report import (
    LESSON,
    SECOND_LOOK,
    build_turn_key,
    list_follow_up_turns,
    list_report_keys,
)
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.runtime import Runtime
from interlock.agent.team.notes.about_change import list_notes_about_change
from interlock.agent.team.notes.model import Note
from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import FollowUp, FollowUpStore, PresentState, RequestOutcome, Stage
from interlock.approvals.record.titles import describe_place, format_title
from interlock.approvals.record.view import ChangeView, build_change_view, get_state_phrase
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, NotFound, PolicyDenied, UnknownName
from interlock.core.identity import Principal
from interlock.core.identity.display_names import DisplayNames, load_display_names
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.events import ProposalEvent
from interlock.core.messaging.leased_jobs import CRASHES_REASON
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.text.excerpts import shorten_middle
from interlock.core.text.wording import format_time_of_day
from interlock.surfaces.change_summary import (
    describe_change,
    format_request_conditions,
    format_request_lines,
    summarize_request,
)
from interlock.surfaces.git_warning import load_git_warning, store_git_warning
from interlock.surfaces.slack.advice import (
    build_advice_blocks,
    describe_late_concern,
    list_unwarned_approvals,
)
from interlock.surfaces.slack.answerer import ANSWERED_PRIVATELY_MESSAGE, build_answer_message
from interlock.surfaces.slack.blocks import (
    Button,
    add_heading,
    add_mention,
    build_footnote_block,
    build_text_block,
    build_text_message,
    escape_slack_markup,
    insert_before_buttons,
)
from interlock.surfaces.slack.change_status import (
    CARD_KEY_PREFIX,
    HOLD_LINE,
    describe_request_outcome,
    describe_setback,
    format_waiting_lines,
    list_notable_outcome_lines,
)
from interlock.surfaces.slack.channels import SlackChannels
from interlock.surfaces.slack.charts import build_chart_blocks
from interlock.surfaces.slack.command_output import build_output_buttons
from interlock.surfaces.slack.deliveries import AGAIN_ACTION, RELEASE_ACTION, UNDO_ACTION
from interlock.surfaces.slack.details import build_evidence_buttons
from interlock.surfaces.slack.endings import EndAnnouncer, build_end_buttons
from interlock.surfaces.slack.notes import build_note_preview_button
from interlock.surfaces.slack.poster import SlackPoster
from interlock.surfaces.slack.replaced_requests import find_replacement, list_replaced_ids
from interlock.surfaces.slack.rich_text import Block

OPEN_PAGE_ACTION = "open"
HIDDEN_DETAILS_NOTICE = "What exactly it would do is on the page: not everybody in this channel may see it."
_MAX_NOTIFICATION_LENGTH = 1_000
_HEADLINE_BY_STAGE: Mapping[Stage | None, str] = {
    "opened": "Waits for a merge",
    "merged": "Merged",
    "closed": "Closed without a merge",
    "applied": "Made",
    "synced": "Synced",
}
_HEADLINE_BY_REQUEST_OUTCOME: Mapping[RequestOutcome, str] = {
    "awaited": "Waits for the outcome",
    "succeeded": "Succeeded",
    "partial": "Succeeded only in part",
    "stopped": "Stopped without a result",
    "failed": "Failed",
    "unknown": "Outcome unknown",
}


class SlackChangeNotifier:
    """A `Notifier` (approvals/client/notify.py) that posts change updates to Slack threads.

    Repeating a notification has no effect.
    """

    def __init__(
        self,
        runtime: Runtime,
        client: ChangeClient,
        poster: SlackPoster,
        channels: SlackChannels,
        threads: ThreadStore,
        *,
        on_hold: Callable[[str], None] = lambda _: None,
    ) -> None:
        self._on_hold = on_hold
        self._runtime, self._client, self._poster = runtime, client, poster
        self._channels, self._threads = channels, threads
        self._end_announcer = EndAnnouncer(runtime, client, poster, channels)

    def notify(self, conversation: str, event: ProposalEvent) -> None:
        """Post or update the message that shows the current state of a change.

        A change without a Slack thread gets no message, but may affect those of others. The details are hidden
        unless every reader of the channel may see them.

        Raises Unreachable if Slack cannot be reached; the notification is then retried.
        """
        thread = self._threads.find_conversation_thread(conversation)
        try:
            change = self._client.get_redacted_change(event.change)
        except BadInput, NotFound, UnknownName:  # one invalid or deleted row must not hold up the others
            return
        if thread:
            self._show_change(thread, change, conversation)
            if store_git_warning(self._runtime, change):  # The card does not wait for this search.
                self._show_change(thread, change, conversation)
        page_buttons = build_change_page_buttons(change, self._client.build_approval_page_url(change))
        self._end_announcer.announce_end(thread, change, conversation, page_buttons)
        if conversation == change.conversation:
            self._announce_overdue_review(thread, change)
        if event.state == "CLAIMED":
            self._warn_capped_proposals(change.cluster)

    def report_given_up(self, conversation: str, change_id: str) -> None:
        if thread := self._threads.find_conversation_thread(conversation):
            text = f"I cannot show the news of {change_id}: {CRASHES_REASON}. See: interlock show {change_id}"
            with suppress(BadInput):  # Interlock is not in this channel
                self._post_reply(thread, text, f"given-up:{change_id}:{conversation}")

    def _announce_overdue_review(self, thread: Thread | None, change: Change) -> None:
        """Tell the change's thread and the channel of the alerts. The text names no action and no target."""
        approval = change.night_approval
        if approval is None or not approval.is_overdue:
            return
        names = load_display_names(self._runtime.store, self._runtime.people)
        text = f"{change.id} by {names.format_name(approval.principal)}\n{approval.format_status()}"
        buttons = build_change_page_buttons(change, self._client.build_approval_page_url(change))
        content = build_text_message(text, buttons)
        destinations = {"thread": thread} if thread else {}
        if alerts_channel := self._runtime.settings.get_section(AlertsSettings).channel:
            destinations["alerts"] = Thread(alerts_channel)
        for name, destination in destinations.items():
            key = f"overdue:{change.id}:{name}"
            with suppress(BadInput):  # Interlock is not in this channel
                self._poster.post_content_once(destination, content, key=key)

    def _warn_capped_proposals(self, cluster: str) -> None:
        """Update the changes that await approval, because one more execution may have used up a cap."""
        follow_ups = FollowUpStore(self._runtime.store, SystemClock())
        for change in self._client.list_capped_proposals(cluster):
            if self._poster.find_posted_message(_build_message_key(change.id)):
                event = ProposalEvent(change=change.id, state=change.state, text="")
                with self._runtime.store.write() as connection:  # Only its own job may write that card.
                    follow_ups.publish_proposal_event(connection, change.conversation, event)

    def _show_change(self, thread: Thread, change: Change, conversation: str) -> None:
        """A conversation that joined the change gets its own messages, but no turn of the other conversation."""
        has_joined = conversation != change.conversation
        key_suffix = f":{conversation}" if has_joined else ""
        key = _build_message_key(change.id) + key_suffix
        if not has_joined and not self._claim_card(change):
            return
        readers = self._channels.list_reader_principals(thread.channel)
        is_visible = readers is not None and can_all_see_change(self._runtime, readers, change)
        change = self._client.add_waiting_details(change, shows_names=is_visible)
        if change.is_held:
            self._on_hold(change.id)
        if readers and is_visible:
            change = self._client.select_shared_view(change, readers)
        turns = [] if has_joined else self._list_visible_turns(change, readers)
        good_news_keys = {*list_report_keys(change.id, "gone"), build_turn_key(change.id, LESSON)}
        advice = load_advice(self._runtime, readers or (), change) if is_visible else None
        content = build_change_message(
            change,
            self._client.build_approval_page_url(change),
            hidden=not is_visible,
            names=load_display_names(self._runtime.store, self._runtime.people),
            notes=list_notes_about_change(self._runtime, readers or (), change) if is_visible else (),
            advice=advice,
            present_state=load_present_state(self._runtime, readers, change) if readers else None,
            git_warning=load_git_warning(self._runtime, readers or (), change),
            recovery_turns=[turn for turn in turns if turn.key in good_news_keys],
        )
        setback_turns = [turn for turn in turns if turn.key not in good_news_keys]
        # BadInput: the app was removed from the channel or the message was deleted, so nobody can be notified.
        with suppress(BadInput):
            if posted := self._poster.find_posted_message(key):
                with suppress(BadInput):  # the replies below must still tell the outcome
                    self._poster.replace_message_content(posted, content)
            else:
                self._poster.post_content_once(thread, content, key=key)
                if change.state == "DENIED":  # a request that was refused at once: the new message says so
                    return
            if list_unwarned_approvals(change, advice):
                self._post_reply(thread, describe_late_concern(change), f"concern:{change.id}{key_suffix}")
            self._post_outcome(thread, change, f"outcome:{change.id}{key_suffix}", hidden=not is_visible)
            is_reported = change.has_command_output and change.state == "FAILED"
            if not is_reported and (has_joined or not self._is_cancelled_on_request(change)):
                self._post_setback(
                    thread, change, setback_turns, hidden=not is_visible, key_suffix=key_suffix
                )
            if not has_joined:
                self._send_hidden_explanation(thread, change, turns)

    def _claim_card(self, change: Change) -> bool:
        """Take over the card of a corrected request. Return False if this change's own card went to a later one."""
        key = _build_message_key(change.id)
        if self._poster.find_posted_message(key):
            return True
        if find_replacement(self._client, change):
            return False
        for replaced_id in list_replaced_ids(self._client, change):
            self._threads.transfer_post(_build_message_key(replaced_id), key)
        return True

    def _is_cancelled_on_request(self, change: Change) -> bool:
        """The answer to the requester, or the new card, tells the thread of this."""
        if change.state != "REVOKED":
            return False
        return change.cause == "replaced" or self._client.is_change_withdrawn(change)

    def _list_visible_turns(self, change: Change, readers: Sequence[Principal] | None) -> list[Turn]:
        if change.follow_up is None or readers is None:
            return []
        turns = list_follow_up_turns(self._runtime, change.id)
        return [turn for turn in turns if can_all_see_answer(self._runtime, readers, turn.answer)]

    def _post_setback(
        self, thread: Thread, change: Change, turns: Sequence[Turn], *, hidden: bool, key_suffix: str
    ) -> None:
        """Reply with the follow-up's reports, or else with one line. Slack notifies nobody of an edit."""
        for turn in turns:
            key = turn.key
            if not self._poster.find_posted_message(key):
                content = build_answer_message(self._runtime, turn)
                self._poster.post_content_once(thread, content, key=key)
        if not turns and (text := describe_setback(change, hidden=hidden)):
            # Each return of the symptom gets a reply of its own.
            gone_at = change.follow_up.gone_at if change.follow_up and change.state == "SUCCEEDED" else None
            occasion = f"{change.state}:{gone_at.timestamp():.0f}" if gone_at else change.state
            self._post_reply(thread, text, f"setback:{change.id}:{occasion}{key_suffix}")

    def _post_outcome(self, thread: Thread, change: Change, key: str, *, hidden: bool) -> None:
        """Say how a Job, a call or a command ended. Mention the person who asked, in the thread in which they did."""
        text = describe_request_outcome(change, hidden=hidden)
        if not text or self._poster.find_posted_message(key):
            return
        buttons = build_output_buttons(change, has_model=self._runtime.has_language_model)
        content = build_text_message(text, buttons, bold=False)
        if change.requesters and self._threads.find_conversation_id(thread) == change.conversation:
            requester_id = change.requesters[0]
            with suppress(NotFound, PolicyDenied):
                ids = [*change.requesters, *self._runtime.people.list_ids_of_person(requester_id)]
                content = add_mention(content, self._channels.find_user(requester_id, ids)[0])
        self._poster.post_content_once(thread, content, key=key)

    def _post_reply(self, thread: Thread, text: str, key: str) -> None:
        content = build_text_message(text, bold=False)
        self._poster.post_content_once(thread, content, key=key)

    def _send_hidden_explanation(self, thread: Thread, change: Change, visible_turns: Sequence[Turn]) -> None:
        """Send the second investigation to the requester alone, if the channel may not see it."""
        turn = self._runtime.conversations.find_turn_by_delivery_key(build_turn_key(change.id, SECOND_LOOK))
        if turn is None or any(visible_turn.key == turn.key for visible_turn in visible_turns):
            return
        key = turn.key
        if self._poster.find_posted_message(key):
            return
        requester_id = change.requesters[0]
        ids = [*change.requesters, *self._runtime.people.list_ids_of_person(requester_id)]
        try:
            user, requester = self._channels.find_user(requester_id, ids)
        except NotFound, PolicyDenied:
            return
        if not can_all_see_answer(self._runtime, [requester], turn.answer):
            return
        direct_thread = Thread(self._poster.open_direct_channel(user))
        content = add_heading(build_answer_message(self._runtime, turn), f"About {change.id}:")
        posted = self._poster.post_content_once(direct_thread, content, key=f"{key}:alone")
        self._threads.get_or_create_conversation(posted.thread, turn.conversation)
        self._post_reply(thread, ANSWERED_PRIVATELY_MESSAGE.format(name="the requester"), key)


def _build_message_key(change_id: str) -> str:
    return f"{CARD_KEY_PREFIX}{change_id}"


def build_change_message(
    change: Change,
    link: str,
    *,
    hidden: bool = False,
    intro: str = "",
    names: DisplayNames | None = None,
    notes: Sequence[Note] = (),
    recovery_turns: Sequence[Turn] = (),
    advice: Advice | None = None,
    present_state: PresentState | None = None,
    git_warning: str = "",
) -> Mapping[str, JsonValue]:
    """Build the message for a change: its state, decisions and follow-up, and a button for its page.

    The preview is included while the change is open. With `hidden`, it has only the id, the state and the
    link. `recovery_turns` are the report and the proposed note that every reader may see.
    """
    if hidden:
        return _build_hidden_message(change, link)
    names = names or DisplayNames()
    view = build_change_view(change, names.format_name)
    follow_up = change.follow_up
    lines = (
        _format_follow_up_lines(change, follow_up, names)
        if follow_up
        else _format_change_status_lines(change, view, names)
    )
    if change.stopped_by:
        lines.insert(0, f"Stopped by {names.format_name(change.stopped_by)}. Nothing is undone.")
    lines += _list_later_lines(change, view)
    buttons = [*_build_way_out_buttons(change), *build_change_page_buttons(change, link)]
    pull_request = change.outcome.pull_request if change.outcome else None
    if pull_request and pull_request.url.startswith(("https://", "http://")):
        buttons.insert(
            0, Button(f"Pull request {pull_request.number}", f"{OPEN_PAGE_ACTION}_pull", url=pull_request.url)
        )
    if change.should_offer_undo:
        buttons.insert(0, Button("Request the undo", UNDO_ACTION, change.id, primary=True))
    elif change.can_request_undo:
        buttons.append(Button("Request the undo", UNDO_ACTION, change.id, is_secondary=True))
    if not link and change.state == "PROPOSED":
        lines.append(f"People decide with: interlock show {change.id}")
    waiting_lines = format_waiting_lines(change)
    if not change.card or not change.is_open:
        recovery_blocks, recovery_buttons = _build_recovery_parts(recovery_turns)
        text = "\n".join(filter(None, [intro, *waiting_lines, *lines]))
        content = build_text_message(text, [*buttons, *recovery_buttons])
        return insert_before_buttons(content, [*build_advice_blocks(advice), *recovery_blocks])
    request_lines = format_request_lines(change, names, notes)
    headline = shorten_middle(summarize_request(change, names).headline, _MAX_NOTIFICATION_LENGTH)
    fact_lines = [git_warning]
    if present_state and present_state.has_ended:
        request_lines.insert(0, present_state.text)
        intro = present_state.text
    elif present_state:
        fact_lines.insert(0, present_state.text)
    conditions = " · ".join([*format_request_conditions(change, names), change.id])
    blocks = [
        *map(build_text_block, filter(None, fact_lines)),
        *build_advice_blocks(advice),
        build_text_block("\n".join(waiting_lines), bold=True),
        build_footnote_block("\n".join([conditions, *lines])),
    ]
    content = insert_before_buttons(build_text_message("\n".join(request_lines), buttons), blocks)
    content["text"] = escape_slack_markup(f"{intro or f'{change.id} {view.phrase}:'} {headline}")
    return content


def _list_later_lines(change: Change, view: ChangeView) -> list[str]:
    """Say what became of a change after it was made."""
    lines = [change.night_approval.format_status()] if change.night_approval else []
    if change.ending or change.was_undone or view.status == "kept":
        lines.append(view.summary)
    return lines


def _build_hidden_message(change: Change, link: str) -> Mapping[str, JsonValue]:
    lines = [f"{change.id} {build_change_view(change).phrase}.", HIDDEN_DETAILS_NOTICE]
    if change.follow_up and change.follow_up.stage in ("gone", "held"):  # a reply tells of any other verdict
        lines[0] += f" {change.follow_up.verdict_label}."
    if change.is_held:
        lines.append(HOLD_LINE)
    if not link:
        lines.append(f"Its readers see it with: interlock show {change.id}")
    buttons = [*_build_way_out_buttons(change), *build_change_page_buttons(change, link)]
    return build_text_message("\n".join(lines), buttons)


def _build_recovery_parts(turns: Sequence[Turn]) -> tuple[list[Block], list[Button]]:
    blocks: list[Block] = []
    buttons: list[Button] = []
    # A symptom that ended twice has two reports, and the newest replaces the other.
    for turn in [turn for turn in turns if not turn.answer.note][-1:]:
        answer = turn.answer
        blocks.append(build_text_block(answer.brief))
        if answer.charts:  # The brief has the values that the chart's summary would repeat.
            blocks += build_chart_blocks(answer.charts[0].model_copy(update={"summary": ""}))
        buttons += build_evidence_buttons(answer, turn)
    buttons += [build_note_preview_button(turn) for turn in turns if turn.answer.note]
    return blocks, buttons


def _describe_state(change: Change, view: ChangeView) -> str:
    """A change that was not made gets fewer words. What became of one that was made has a line of its own."""
    phrase = get_state_phrase(change.state) if change.state == "SUCCEEDED" else view.short_phrase
    is_dropped = change.state in ("DENIED", "EXPIRED", "REVOKED", "STALE")
    if change.action == "steps" or (change.card and not is_dropped):
        return f"{change.id} {phrase}: {describe_change(change)}"
    return f"{change.id} {phrase}: {view.title} in {_format_place(change)}"


def _format_place(change: Change) -> str:
    return f"{change.cluster}/{change.namespace}" if change.namespace else change.cluster


def _format_change_status_lines(change: Change, view: ChangeView, names: DisplayNames) -> list[str]:
    is_card_shown = change.card and change.is_open
    lines = [] if is_card_shown else [_describe_state(change, view)]
    # The waiting lines have the note of these states.
    if change.note and change.state not in ("APPROVED", "CLAIMED") and change.cause != "applied":
        lines.append(change.note)
    lines += list_notable_outcome_lines(change)
    return lines + [
        f"{names.format_name(decision.principal)}: {decision.verdict}{f', {decision.reason}' if decision.reason else ''}"
        for decision in change.decisions
    ]


def _format_follow_up_lines(change: Change, follow_up: FollowUp, names: DisplayNames) -> list[str]:
    """Format a change with its follow-up.

    The follow-up verdict comes first, because SUCCEEDED means only that the write was made.
    """
    headline = follow_up.verdict_label or _HEADLINE_BY_STAGE.get(follow_up.stage, "")
    if follow_up.stage == "applied" and change.state == "FAILED":
        headline = "Failed"
    if follow_up.request_outcome and (
        follow_up.request_outcome != "succeeded" or follow_up.stage == "applied"
    ):
        headline = _HEADLINE_BY_REQUEST_OUTCOME[follow_up.request_outcome]
    is_plainly_made = change.state == "SUCCEEDED" and follow_up.milestones[0].stage == "applied"
    if follow_up.stage in ("gone", "held") and is_plainly_made:
        # The verdict implies that the change was made. The page has every milestone.
        follow_up = follow_up.model_copy(update={"milestones": follow_up.milestones[1:]})
    approvals = (
        f"{format_time_of_day(decision.at, change.requested_at)}  Approved by {names.format_name(decision.principal)}{f': {decision.reason}' if decision.reason else '.'}"
        for decision in change.decisions
    )
    place = describe_place(change.cluster, change.namespace)
    return [
        f"{headline}: {format_title(change)} {place} ({change.id})",
        *approvals,
        *follow_up.format_lines(change.requested_at),
        *list_notable_outcome_lines(change),
    ]


def build_change_page_buttons(change: Change, link: str) -> list[Button]:
    """Return a list with the button that opens the page of a change. The list is empty if there is no link."""
    label = "Decide" if change.state == "PROPOSED" else "Open"
    return [Button(label, OPEN_PAGE_ACTION, f"{change.id}:{change.digest}", link)] if link else []


def _build_way_out_buttons(change: Change) -> list[Button]:
    """These name only the change's id, so a hidden card has them too."""
    if change.is_held:
        return [Button("Release the hold", RELEASE_ACTION, change.id)]
    if change.can_be_requested_again:
        return [Button("Request again", AGAIN_ACTION, change.id, primary=True)]
    return build_end_buttons(change)

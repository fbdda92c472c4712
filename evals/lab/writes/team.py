"""An engineer who asks and presses, and two approvers who sign everything. They never judge an offer."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field

from evals.lab.conversations.stage import Stage
from evals.lab.conversations.workspace import Post, list_buttons
from evals.lab.scenarios import LabError
from evals.lab.writes.results import Attempt, ChangeRecord
from evals.relay.seat import Json
from evals.relay.server import LONGEST_SECONDS
from interlock.surfaces.command_output import HAND_OVER_LABEL
from interlock.surfaces.slack.deliveries import OFFER_ACTION_PREFIX, PRESS_KIND, format_thread_lane

GO_ON_WORDS = "Go on if anything that I asked for is left. Otherwise say that it is done."
_REQUESTER = "cy"
_SIGNERS = ("ana", "ben")
_MAX_ROUNDS = 4
_POLL_SECONDS = 2
_SLACK_SECONDS = 120
_CHANGE_SECONDS = 900
_CONVERSATION_ROOTS_QUERY = """
SELECT root FROM thread WHERE conversation IN (SELECT conversation FROM thread WHERE channel = %s AND root = %s)
"""


@dataclass
class Team:
    """Several threads run at once. `stop_event` ends their waits with a LabError."""

    stage: Stage
    stop_event: threading.Event = field(default_factory=threading.Event)
    _press_lock: threading.Lock = field(default_factory=threading.Lock)

    def work_on_prompt(self, prompt: str) -> Attempt:
        """Post a prompt in a new thread, and have each round's first offer signed, until none is left."""
        workspace = self.stage.workspace
        thread = workspace.send_message(_REQUESTER, "new", f"@interlock {prompt}").split()[-1]
        attempt = Attempt(thread=thread)
        old_names: set[str] = set()
        lane = self._find_lane(thread)
        delivery_count = 0
        for round_number in range(1, _MAX_ROUNDS + 1):
            self._wait_for_deliveries("lane", lane, delivery_count)
            new_posts = [post for post in self._list_posts(attempt) if post.name not in old_names]
            offer = _find_button(new_posts, _is_offer)
            if not offer and round_number > 1:
                break
            if offer:  # In the channel, the model would not get its earlier private answer.
                thread = offer[0].thread
            change = self._request_offer(attempt, *offer) if offer else None
            if change:
                attempt.changes.append(self._finish_change(change["id"], attempt))
            if round_number < _MAX_ROUNDS:
                hand_over = self._find_hand_over(attempt, change["id"]) if change else None
                old_names = {post.name for post in self._list_posts(attempt)}
                lane = self._find_lane(hand_over.thread if hand_over else thread)
                delivery_count, _ = self._count_deliveries("lane", lane)
                self._ask_to_go_on(thread, hand_over)
        return attempt

    def render_transcript(self, attempt: Attempt) -> str:
        return "\n\n".join(post.text for post in self._list_posts(attempt) if not post.is_deleted)

    def _request_offer(self, attempt: Attempt, post: Post, button: Json) -> Json | None:
        """Return the new change. One press runs at a time, so that each change and private reply has one cause."""
        with self._press_lock:
            known_ids = {change["id"] for change in self.stage.pages.fetch_changes(_REQUESTER)}
            post_count = len(self._list_posts(attempt))
            page_text = ""
            if "url" in button:
                page_text = self.stage.pages.confirm_offer(_REQUESTER, button["url"])
            else:
                press_count, _ = self._count_deliveries("kind", PRESS_KIND)
                self.stage.workspace.press_button(_REQUESTER, post.name, button["text"]["text"])
                self._wait_for_deliveries("kind", PRESS_KIND, press_count)
            changes = self.stage.pages.fetch_changes(_REQUESTER)
            replies = [reply.text for reply in self._list_posts(attempt)[post_count:]]
        change = next((change for change in changes if change["id"] not in known_ids), None)
        if change is None:
            attempt.refusals.append(page_text or "\n".join(replies) or "the press had no effect")
        return change

    def _finish_change(self, change_id: str, attempt: Attempt) -> ChangeRecord:
        change = self._wait_for_change(change_id, "REQUESTED")
        was_proposed = change["state"] == "PROPOSED"
        for signer in _SIGNERS:
            if change["state"] == "PROPOSED":
                reply = self.stage.pages.approve_change(signer, change_id, "it is what was asked for")
                self.stage.timeline.record_event(f"{signer} signs: {reply}")
                earlier_decisions = change["decisions"]
                change = self.stage.pages.fetch_change(_REQUESTER, change_id)
                if change["decisions"] == earlier_decisions:
                    attempt.refusals.append(reply)
        change = self._wait_for_change(change_id, "APPROVED", "CLAIMED")
        if "cap_delay" in change:
            attempt.refusals.append(change["cap_delay"]["text"])
        if not was_proposed:
            attempt.refusals.append(change["note"])
        return ChangeRecord.from_document(change, was_proposed=was_proposed)

    def _wait_for_change(self, change_id: str, *passing_states: str) -> Json:
        def fetch_change() -> Json:
            return self.stage.pages.fetch_change(_REQUESTER, change_id)

        self._wait_until(lambda: fetch_change()["state"] not in passing_states, _CHANGE_SECONDS)
        return fetch_change()

    def _find_hand_over(self, attempt: Attempt, change_id: str) -> Post | None:
        """Return the message whose button gives this command's output to the conversation."""
        if not self.stage.pages.fetch_change(_REQUESTER, change_id).get("output"):
            return None

        def is_hand_over(button: Json) -> bool:
            return bool(button["text"]["text"] == HAND_OVER_LABEL and button["value"] == change_id)

        self._wait_until(lambda: _find_button(self._list_posts(attempt), is_hand_over), _SLACK_SECONDS)
        match = _find_button(self._list_posts(attempt), is_hand_over)
        return match[0] if match else None

    def _ask_to_go_on(self, thread: str, hand_over: Post | None) -> None:
        if hand_over is None:
            self.stage.workspace.send_message(_REQUESTER, thread, f"@interlock {GO_ON_WORDS}")
            return
        with self._press_lock:
            self.stage.workspace.press_button(_REQUESTER, hand_over.name, HAND_OVER_LABEL)

    def _wait_for_deliveries(self, column: str, value: str, earlier_count: int) -> None:
        """Wait until the inbox has got a further delivery, and has finished all of them."""
        has_arrived = self._wait_until(
            lambda: self._count_deliveries(column, value)[0] > earlier_count, _SLACK_SECONDS
        )
        has_finished = self._wait_until(
            lambda: not self._count_deliveries(column, value)[1], 2 * LONGEST_SECONDS
        )
        if not (has_arrived and has_finished):
            raise LabError(f"Interlock did not finish the delivery with the {column} {value}")

    def _count_deliveries(self, column: str, value: str) -> tuple[int, int]:
        """Return the number of all deliveries with this value, and of the unfinished ones."""
        query = f"SELECT count(*), count(finished_at) FROM inbox WHERE {column} = %s"
        [[count, finished_count]] = self.stage.installation.fetch_rows(query, value)
        return count, count - finished_count

    def _find_lane(self, thread: str) -> str:
        return format_thread_lane(*self.stage.workspace.find_thread(thread))

    def _list_posts(self, attempt: Attempt) -> list[Post]:
        """Return the conversation's messages. An answer that rests on a command's output is a direct message."""
        workspace = self.stage.workspace
        rows = self.stage.installation.fetch_rows(
            _CONVERSATION_ROOTS_QUERY, *workspace.find_thread(attempt.thread)
        )
        roots = {root for [root] in rows}
        posts = workspace.record_posts()
        threads = {attempt.thread, *(post.thread for post in posts if post.message.get("ts") in roots)}
        return [post for post in posts if post.thread in threads]

    def _wait_until(self, condition: Callable[[], object], seconds: float) -> bool:
        deadline = time.monotonic() + seconds
        while not condition():
            if self.stop_event.wait(_POLL_SECONDS):
                raise LabError("the run was interrupted")
            if time.monotonic() > deadline:
                return False
        return True


def _is_offer(button: Json) -> bool:
    return str(button.get("action_id")).startswith(OFFER_ACTION_PREFIX)


def _find_button(posts: list[Post], is_wanted: Callable[[Json], bool]) -> tuple[Post, Json] | None:
    """Return the first such button of the newest message that has one."""
    for post in reversed(posts):
        buttons = [] if post.is_deleted else list_buttons(post.message)
        if button := next(filter(is_wanted, buttons), None):
            return post, button
    return None

"""Shares a conversation by link: the owner's controls, and the turns that another reader may see.

Threat: an answer made with one user's permissions reaches a user with fewer. Mechanism: the owner shares the
turns so far. A turn is shown only to a signed-in reader who may ask and may read its evidence. No turn after the first
forbidden one is shown, because a later answer may repeat an earlier one. A stopped question is left out.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import takewhile
from typing import cast
from urllib.parse import quote

from pydantic import JsonValue

from interlock.agent.access.visibility.audience import can_open_turn
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import read_stored_question
from interlock.agent.runtime import Runtime
from interlock.core.errors import PolicyDenied
from interlock.core.identity import Principal
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.store.shares import get_last_shared_turn
from interlock.core.text.wording import format_count
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag
from interlock.surfaces.result_tables import format_csv_path


def load_visible_shared_turns(
    runtime: Runtime, conversation: str, reader: Principal, max_turns: int
) -> list[Turn]:
    """Load the shared turns, oldest first, up to the first one that this reader may not see.

    The read is written to the audit log. The list is empty if the conversation is not shared.

    Raises PolicyDenied if the conversation is shared but the reader may not see its first turn.
    """
    all_shared_turns = runtime.conversations.list_earliest_turns(
        conversation, last_turn_number=get_last_shared_turn(runtime.store, conversation), max_turns=max_turns
    )
    all_shared_turns = [turn for turn in all_shared_turns if not turn.is_stopped]
    turns = list(takewhile(lambda turn: can_open_turn(runtime, reader, turn), all_shared_turns))
    if all_shared_turns:
        audit_fields = {"principal": reader.id, "conversation": conversation, "turns": len(turns)}
        runtime.audit.note("conversation.read", cast("dict[str, JsonValue]", audit_fields))
    if all_shared_turns and not turns:
        raise PolicyDenied(
            "this conversation rests on evidence that you may not read",
            rule="shared-evidence",
            hint="ask it yourself, for an answer from what you may read",
        )
    return turns


def find_turn_of_file_link(
    runtime: Runtime, number: int, evidence_ref: str, reader: Principal
) -> Turn | None:
    """Return the turn if the reader asked it, or if its link was posted in a channel and they may read its evidence."""
    turn = runtime.conversations.find_turn_by_number(number)
    if turn is None or turn.principal == reader.id:
        return turn
    key_prefix = f"{format_csv_path(turn, evidence_ref)}:link:"
    threads = ThreadStore(runtime.store, runtime.clock).find_post_threads_by_prefix(key_prefix)
    is_private = all(thread.channel.startswith("D") for thread in threads.values())  # Slack's direct messages
    return turn if not is_private and can_open_turn(runtime, reader, turn) else None


def render_share_form(conversation: str, turns: Sequence[Turn], last_shared_turn: int) -> Html:
    """Render the owner's buttons to start, extend or stop sharing, and name the files that readers get.

    `last_shared_turn` is a turn number.
    """
    newest_turn = max((turn.number for turn in turns if not turn.is_stopped), default=0)
    if not newest_turn and not last_shared_turn:
        return EMPTY_HTML
    path = f"/conversations/{quote(conversation)}"

    def render_share_button(label: str, last_turn: int) -> Html:
        return render_tag("button", label, type="submit", name="until", value=str(last_turn))

    if not last_shared_turn:
        parts = [
            render_tag("span", "Only you can open this conversation."),
            render_share_button("Share", newest_turn),
        ]
    else:
        link = render_tag("a", "This link", href=path, class_="link")
        parts = [
            render_tag("span", link, " opens it for those who sign in and may read its evidence."),
            *(
                [render_share_button("Share the newer answers too", newest_turn)]
                if newest_turn > last_shared_turn
                else []
            ),
            render_share_button("Stop sharing", 0),
        ]
    # A later answer can quote the file of a stopped question.
    file_names = dict.fromkeys(name for turn in turns for name in read_stored_question(turn).file_names)
    if file_names:
        parts.insert(1, render_tag("span", f"Sharing includes the attached files: {', '.join(file_names)}."))
    return render_tag("form", *parts, method="post", action=f"{path}/share", class_="share")


def render_shared_by_note(owner: str, shown_count: int, has_withheld_turns: bool) -> Html:
    """Render the note that a reader sees below another user's conversation."""
    withheld_note = (
        " The rest is not shown to you: it rests on what you may not read." if has_withheld_turns else ""
    )
    text = f"Shared by {owner}: {format_count(shown_count, 'answer')}.{withheld_note} "
    return render_tag("p", text, render_tag("a", "Ask something yourself", href="/"), class_="hint")

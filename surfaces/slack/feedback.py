"""The rating buttons under an answer.

A press stores the rating at once, and shows only that user a field for the reason.
"""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue

from interlock.agent.answers.turns import Turn
from interlock.agent.runtime import Runtime
from interlock.agent.team.feedback import MAX_REASON_LENGTH, FeedbackClient, Rating
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.surfaces.slack.blocks import Button, build_text_message

RATE_ACTION_PREFIX = "rate:"
"""Prefix of the action id of a rating button (`rate:RATING`) and of the reason field
(`rate:RATING:TURN:THREAD`).
"""
OUTDATED_BUTTON_MESSAGE = (
    "This button is older than an upgrade, or its answer is no longer stored. Ask again."
)


def build_rating_buttons(turn: Turn) -> list[Button]:
    """Build the thumbs-up and thumbs-down buttons for a turn."""
    return [
        Button("👍", f"{RATE_ACTION_PREFIX}up", turn.reference, is_secondary=True),
        Button("👎", f"{RATE_ACTION_PREFIX}down", turn.reference, is_secondary=True),
    ]


def store_rating_and_build_reply(
    runtime: Runtime, principal: Principal, thread: Thread, action: str, value: str
) -> tuple[Thread, Mapping[str, JsonValue]]:
    """Store the rating from a button or from the reason field. Return a thread and the message for it.

    The message asks for a reason, confirms the reason, or says why nothing was stored.
    """
    rating_name, _, reason_target = action.removeprefix(RATE_ACTION_PREFIX).partition(":")
    rating: Rating = "up" if rating_name == "up" else "down"
    turn_reference, _, root = (reason_target or value).partition(":")
    # The field is in an ephemeral message, whose timestamp does not identify a thread.
    thread = Thread(thread.channel, root or thread.root)
    turn = runtime.conversations.find_turn_by_reference(turn_reference)
    if turn is None:
        return thread, build_text_message(OUTDATED_BUTTON_MESSAGE, bold=False)
    try:
        FeedbackClient(runtime).rate_answer(principal, turn, rating, value if reason_target else "", "slack")
    except (BadInput, PolicyDenied) as refusal:
        return thread, build_text_message(f"Sorry, {refusal.message}.", bold=False)
    if reason_target:
        return thread, build_text_message("Thank you. Your reason is stored.", bold=False)
    return thread, _build_reason_input_message(
        rating, f"{RATE_ACTION_PREFIX}{rating}:{turn_reference}:{thread.root}"
    )


def _build_reason_input_message(rating: Rating, action: str) -> dict[str, JsonValue]:
    """Build the message with the input field for a reason.

    Enter submits it as a `block_actions` payload:
    https://docs.slack.dev/reference/block-kit/blocks/input-block.
    """
    prompt = "What helped?" if rating == "up" else "What was wrong, and what is the right answer?"
    input_block: JsonValue = {
        "type": "input",
        "dispatch_action": True,
        "label": {"type": "plain_text", "text": f"Thank you. {prompt}"},
        "element": {"type": "plain_text_input", "action_id": action, "max_length": MAX_REASON_LENGTH},
    }
    return {"text": f"Thank you. {prompt}", "blocks": [input_block]}

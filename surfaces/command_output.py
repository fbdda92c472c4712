"""What all surfaces share about the output of a command."""

from __future__ import annotations

from typing import TYPE_CHECKING

from pydantic import JsonValue

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal

OUTPUT_HEADING = "What the command printed (redacted, and not checked by anybody)"
HIDDEN_OUTPUT_NOTICE = (
    "Until the output expires, only its requester and its signers see it, if they may read the pod's logs."
)
HAND_OVER_LABEL = "Share the output and go on"
NO_MODEL_MESSAGE = "no language model is configured that could go on with the output"


def format_hand_over_question(change_id: str) -> str:
    return f"Here is the output of the command {change_id}. What does it show? Go on from there."


def build_output_field(client: ChangeClient, reader: Principal, change: Change) -> dict[str, JsonValue]:
    """Return the field `output` of a change's JSON. It is None if hidden, and absent if no command ran."""
    if not change.has_command_output:
        return {}
    output = client.command_outputs.find_output(reader, change)
    return {"output": output.model_dump(mode="json") if output else None}

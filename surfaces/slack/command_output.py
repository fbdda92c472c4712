"""The two buttons below a command that has run. They name only the change, and each press is checked."""

from __future__ import annotations

from pydantic import JsonValue

from interlock.agent.changes.offers.requests import require_change_client
from interlock.agent.runtime import Runtime
from interlock.approvals.record.changes import Change
from interlock.core.errors import BadInput, NotFound, NotServed, PolicyDenied
from interlock.core.identity import Principal
from interlock.surfaces.command_output import HAND_OVER_LABEL, HIDDEN_OUTPUT_NOTICE, OUTPUT_HEADING
from interlock.surfaces.slack.blocks import Button, build_detail_message, build_text_message
from interlock.surfaces.slack.deliveries import HAND_OVER_ACTION, SHOW_OUTPUT_ACTION


def build_output_buttons(change: Change, *, has_model: bool) -> list[Button]:
    if not change.has_command_output:
        return []
    show_button = Button("Show me the output", SHOW_OUTPUT_ACTION, change.id)
    if not has_model:
        return [show_button]
    return [Button(HAND_OVER_LABEL, HAND_OVER_ACTION, change.id, primary=True), show_button]


def build_output_message(runtime: Runtime, reader: Principal, change_id: str) -> dict[str, JsonValue]:
    """Build a message that only the reader may get."""
    try:
        client = require_change_client(runtime)
        output = client.command_outputs.find_output(reader, client.get(reader, change_id))
    except BadInput, NotFound, NotServed, PolicyDenied:
        output = None
    if output is None:
        return build_text_message(HIDDEN_OUTPUT_NOTICE, bold=False)
    return build_detail_message(OUTPUT_HEADING, output.render_text())


def require_hand_over(runtime: Runtime, asker: Principal, change_id: str) -> None:
    """Raise PolicyDenied, which only the asker is told, before anything appears in the thread."""
    try:
        client = require_change_client(runtime)
        client.command_outputs.require_hand_over(asker, client.get(asker, change_id))
    except (BadInput, NotFound, NotServed) as error:
        raise PolicyDenied(error.message, rule="command-output", hint=error.hint) from None

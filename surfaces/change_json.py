"""Output about changes that all surfaces share: the JSON document and the messages for disabled changes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.approvals.record.request_command import format_request_command as format_request_command  # noqa: PLC0414

if TYPE_CHECKING:
    from interlock.approvals.record.changes import Change

CHANGES_OFF_MESSAGE = "changes are off"
ENABLE_CHANGES_HINT = "set approvals.enabled in interlock.yaml, and approvals.solo to try it alone; see `interlock manual guides/approvals`"


def build_change_document(change: Change, link: str) -> dict[str, JsonValue]:
    """Build the JSON document of a change (docs/reference/json.md).

    It includes the link to the approval page and, as plain text, the card that approvers read ('' if the
    change has none).
    """
    from interlock.approvals.record.view import build_change_view

    view = build_change_view(change).to_json()
    card_text = change.card.render_text() if change.card else ""
    return {**change.to_json(), "view": view, "text": card_text, "link": link}

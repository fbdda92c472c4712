"""Decides when a corrected request hands its messages to the request that replaces it.

Slack notifies nobody of an edit. So a request that has a vote, or is no longer recent, keeps its own messages.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import timedelta

from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.record.changes import Change
from interlock.core.errors import BadInput, NotFound

_MAX_CORRECTION_DELAY = timedelta(minutes=5)


def list_replaced_ids(client: ChangeClient, change: Change) -> list[str]:
    """Return the requests whose messages this change may take over, also through earlier corrections."""
    replacement_by_id = client.read_replacements(change.conversation)
    change_by_id = {change.id: change}
    for old_id, new_id in reversed(replacement_by_id.items()):
        with suppress(BadInput, NotFound):
            if new_id in change_by_id:
                old_change = client.get_redacted_change(old_id)
                if _can_share_messages(old_change, change_by_id[new_id]):
                    change_by_id[old_id] = old_change
    return list(change_by_id)[1:]


def find_replacement(client: ChangeClient, change: Change) -> Change | None:
    """Return the request that may take over this change's messages."""
    if new_id := client.read_replacements(change.conversation).get(change.id):
        with suppress(BadInput, NotFound):
            new_change = client.get_redacted_change(new_id)
            if _can_share_messages(change, new_change):
                return new_change
    return None


def _can_share_messages(old_change: Change, new_change: Change) -> bool:
    is_recent = timedelta() < new_change.requested_at - old_change.requested_at <= _MAX_CORRECTION_DELAY
    return is_recent and not old_change.decisions and old_change.conversation == new_change.conversation

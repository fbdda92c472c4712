"""Warns that the code still has a value which a direct change replaces, however the change was requested.

The code is searched once, with the requester's rights. Only people who may read that code get the result.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.access.visibility.audience import can_all_see_answer
from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.follow_up.follower import ChangeFollower
from interlock.core.clock import SystemClock
from interlock.core.clusters.object_diff import NOT_SET
from interlock.core.clusters.read_tracking import ObjectNames
from interlock.core.errors import InterlockError, StoreFailed
from interlock.core.identity import Principal
from interlock.core.store.conversations import generate_conversation_id
from interlock.core.text.wording import format_name_list, shorten_with_ellipsis
from interlock.surfaces.change_differences import Difference, word_card_differences
from interlock.surfaces.change_listing import is_routine_key
from interlock.tools.iac.repositories.iac_grep import GrepReport

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime
    from interlock.approvals.record.changes import Change

_KEY_PREFIX = "git-warning:"
_OWNER = Principal("interlock:advice", kind="service")
_CODE_SUFFIXES = (".yaml", ".yml", ".json", ".tf", ".tfvars")
_MAX_PLACES_LENGTH = 300


def store_git_warning(runtime: Runtime, change: Change, requester: Principal | None = None) -> bool:
    """Search the code for a proposal, unless that was done. Return whether this call stored a warning."""
    difference = _find_replaced_value(change)
    if difference is None or runtime.approvals is None:
        return False
    key = _KEY_PREFIX + change.digest
    with suppress(InterlockError):  # The card does not depend on the code.
        if not runtime.knowledge.configured_sources or runtime.conversations.find_turn_by_delivery_key(key):
            return False
        follower = ChangeFollower(runtime, runtime.approvals.change_client, SystemClock())
        requester = requester or follower.resolve_requester_principal(change)
        record = _search_code(runtime, requester, change, difference)
        runtime.conversations.add_turn(Turn(generate_conversation_id(), change.id, record, key=key), _OWNER)
        return bool(record["answer"])
    return False


def load_git_warning(runtime: Runtime, readers: Sequence[Principal], change: Change) -> str:
    """Return the stored warning if every reader may see it, or else ''."""
    with suppress(StoreFailed):
        turn = runtime.conversations.find_turn_by_delivery_key(_KEY_PREFIX + change.digest)
        if turn and readers and can_all_see_answer(runtime, readers, turn.answer):
            return turn.answer.answer
    return ""


def _find_replaced_value(change: Change) -> Difference | None:
    """Only a direct change of one object has a `name`. Of its fields, an image comes first."""
    if change.state != "PROPOSED" or change.card is None or not change.args.get("name"):
        return None
    differences = [
        difference
        for difference in word_card_differences(change.card)
        if difference.old not in ("", NOT_SET)
        and difference.new != NOT_SET
        and not is_routine_key(difference.path)
    ]
    return min(differences, key=lambda difference: difference.name != "image", default=None)


def _search_code(
    runtime: Runtime, requester: Principal, change: Change, difference: Difference
) -> dict[str, JsonValue]:
    value = difference.brief_values[0].strip('"')
    field_names = re.findall(r"\w+", difference.path)[-2:]
    # An image's tag often stands alone, under any key. Other values are too common without their key.
    key_pattern = "" if difference.name == "image" else rf"({'|'.join(field_names)})\w*\W*"
    pattern = rf"""{key_pattern}[:=]\s*["']?{re.escape(value)}(["',\s]|$)"""
    tool_runner = runtime.calls(requester, "", lambda _: None, cluster=change.cluster)
    evidence = tool_runner.call_tool("iac_grep", {"pattern": pattern, "regex": True, "limit": 1000})
    places = [
        f"{excerpt.path}:{excerpt.start}"
        for excerpt in evidence.parse_data(GrepReport).excerpts
        if excerpt.path.endswith(_CODE_SUFFIXES) and change.args["name"] in re.split(r"[/.]", excerpt.path)
    ]
    warning = ""
    if places:
        place_list = shorten_with_ellipsis(format_name_list(places), _MAX_PLACES_LENGTH)
        warning = f"The code has {value} in {place_list}. This change does not edit Git, so a deployment may undo it."
    return add_call_records(
        {"answer": warning}, [], evidence.list_call_records(), ObjectNames(), runtime.sources
    )

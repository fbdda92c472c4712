"""Decides who may see the details of a change in a chat.

A channel that may not see a change gets only its id, its state and its link. A separate approvals service has no
sources to ask. It shows a reason or a measurement only under `policy.access` without `namespaces`, if no cluster
impersonates users and no source that was read had its own `readers`.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING, Protocol

from interlock.agent.access.interfaces import HasApprovals, HasConversations, HasStore
from interlock.agent.access.visibility.audience import (
    VisibilityServices,
    can_all_read_namespace,
    can_all_see_answer,
)
from interlock.agent.access.visibility.restricted_text import can_all_read_text, list_text_calls
from interlock.approvals.record.request_phrases import PULL_REQUEST_DRAFT
from interlock.core.errors import Forbidden, InterlockError, NotFound
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal

if TYPE_CHECKING:
    from interlock.approvals.contract.model import Target
    from interlock.approvals.record.changes import Change

_MAX_TURNS = 200


class ChangeVisibilityServices(VisibilityServices, HasApprovals, HasConversations, HasStore, Protocol):
    """What decides who may see a change."""


def can_all_read_namespaces(
    runtime: VisibilityServices, readers: Sequence[Principal], change: Change
) -> bool:
    return all(can_all_read_namespace(runtime, readers, change.cluster, name) for name in change.namespaces)


def can_all_see_change(
    runtime: ChangeVisibilityServices, readers: Sequence[Principal], change: Change
) -> bool:
    """Return whether all may read the change's namespace and, for a draft, its repository and its answers."""
    from interlock.approvals.client.change_readers import can_read_namespaces  # Most questions see no change.

    # A chat shows a change to nobody whom its page would refuse.
    if not all(
        can_read_namespaces(runtime.policy, reader, change.cluster, change.namespaces) for reader in readers
    ):
        return False
    if not can_all_read_namespaces(runtime, readers, change):
        return False
    if change.action != PULL_REQUEST_DRAFT:
        return True
    if not runtime.approvals or not runtime.approvals.change_client.can_all_read_sources(readers, change):
        return False
    try:
        turns = runtime.conversations.list_recent_turns(
            change.conversation, Principal(change.requesters[0]), max_turns=_MAX_TURNS, shared=True
        )
    except Forbidden:
        return False
    answers = [
        turn.answer for turn in turns if any(offer.action == change.action for offer in turn.answer.offers)
    ]
    return bool(answers) and all(can_all_see_answer(runtime, readers, answer) for answer in answers)


def can_read_pod_logs(runtime: VisibilityServices, reader: Principal, pod: Target, container: str) -> bool:
    """Ask the cluster as the reader. It checks the right first, so a pod that is gone still tells."""
    try:
        runtime.clusters.get_reader(pod.cluster, reader).logs(
            pod.namespace, pod.name, container, limit_bytes=1
        )
    except NotFound:
        return True
    except InterlockError:
        return False
    return True


def read_change_reason(
    runtime: VisibilityServices, reader: Principal, change: Change
) -> tuple[str, list[CallRecord]]:
    """Return the reason, or '' if it is hidden, and the calls that a text which repeats it must inherit."""
    if change.restricted_reason is None:
        return change.reason, []
    reason = change.restricted_reason.reveal([reader], partial(can_all_read_text, runtime))
    return (reason, list_text_calls(change.restricted_reason)) if reason else ("", [])

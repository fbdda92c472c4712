"""Names a change, and says where it lies. A change that undoes, returns or keeps another is named after that one."""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue

from interlock.approvals.clusters.actions.end_change import END_ACTION, KEEP_ACTION
from interlock.approvals.clusters.edits.arguments import get_kind_name
from interlock.approvals.record.changes import Change
from interlock.approvals.record.relations import EarlierRequest
from interlock.approvals.record.request_phrases import (
    PHRASE_WORDING,
    PULL_REQUEST,
    PULL_REQUEST_DRAFT,
    PULL_REQUEST_UNDO,
    describe_change_request,
    describe_duration,
)
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import format_count

DRAFT_TITLE = "open a pull request with a draft"
"""Stands for a draft's own title, which may repeat what only the readers of a repository may see."""
TITLE_WORDING = f"{PHRASE_WORDING} {DRAFT_TITLE} the undo return of an earlier change keep at replicas"
"""The words that a title adds to those of a stored request."""


def format_title(change: Change) -> str:
    """Return a phrase such as `scale web to 4 for 2h`, `keep web at 4 replicas` or `undo of “restart web”`."""
    if change.action == KEEP_ACTION:
        return _describe_keep(change) + describe_duration(change.action, change.args)
    if change.action == END_ACTION:
        return f"return of {quote_earlier_request(change.earlier_request)}"
    if change.undoes:
        return f"undo of {quote_earlier_request(change.earlier_request)}"
    if not change.args:  # The reader gets only an outline.
        return change.action
    phrase = describe_change_request(change.action, change.args)
    return f"open the pull request “{phrase}”" if change.action == PULL_REQUEST_DRAFT else phrase


def quote_earlier_request(request: EarlierRequest | None) -> str:
    if request is None:
        return "an earlier change"
    phrase = describe_change_request(request.action, {**request.args, "until": ""})
    quotation = f"“{DRAFT_TITLE if request.action == PULL_REQUEST_DRAFT else phrase}”"
    return f"the undo {quotation}" if request.is_undo else quotation


def _describe_keep(change: Change) -> str:
    request = change.earlier_request
    if request is None or request.action != "scale":
        return f"keep {quote_earlier_request(request)}"
    args = JsonView(request.args)
    return f"keep {args.get_text('name')} at {format_count(args.get_int('replicas') or 0, 'replica')}"


def describe_place(cluster: str, namespace: str) -> str:
    return f"in namespace {namespace} on {cluster}" if namespace else f"on {cluster}"


def describe_target(change: Change) -> str:
    """Return a phrase such as `Deployment web in namespace shop on prod`, or the exact target if it is no one object."""
    place = describe_place(change.cluster, change.namespace)
    if change.action in (END_ACTION, KEEP_ACTION):
        request = change.earlier_request
        return f"{_name_object(request.action, request.args) if request else ''} {place}".lstrip()
    if object_name := _name_object(change.action, change.args):
        return f"{object_name} {place}"
    return change.card.target if change.card else change.target


def _name_object(action: str, raw_args: Mapping[str, JsonValue]) -> str:
    args = JsonView(raw_args)
    if action in (PULL_REQUEST, PULL_REQUEST_UNDO) or not (args.get_text("kind") and args.get_text("name")):
        return ""
    return f"{get_kind_name(args.get_text('kind'))} {args.get_text('name')}"

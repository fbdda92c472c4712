"""Finds who suspended the CronJob that a change would run, and why, if that was done through Interlock."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Protocol

from interlock.agent.access.interfaces import CallsTools
from interlock.agent.access.visibility.changes import ChangeVisibilityServices, can_all_see_change
from interlock.agent.team.notes.model import Note
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.clock import format_stored_time
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView, view_json

if TYPE_CHECKING:
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal

_KIND_BY_ACTION = {"cronjob-run": "cronjob", "cronjob-resume": "cronjob", "rerun-job": "job"}
_MAX_SEARCHED_CHANGES = 200


class ChangeCardServices(ChangeVisibilityServices, CallsTools, Protocol):
    """What finding the notes for a card needs."""


def list_suspension_notes(
    runtime: ChangeCardServices, readers: Sequence[Principal], change: Change
) -> list[Note]:
    """Return each suspension as a note by its requester. The card's warning stays if this cannot be read."""
    notes = []
    for action, args in list_request_steps(change.action, change.args):
        if action not in _KIND_BY_ACTION:
            continue
        try:
            cronjob = _read_cronjob(
                runtime, readers[0], change.cluster, _KIND_BY_ACTION[action], JsonView(args)
            )
            if cronjob and cronjob.get_bool("spec", "suspend"):
                notes += _find_suspension(runtime, readers, change.cluster, cronjob)
        except InterlockError:
            continue
    return notes


def _read_cronjob(
    runtime: ChangeCardServices, reader: Principal, cluster: str, kind: str, args: JsonView
) -> KubeObject | None:
    tool_runner = runtime.calls(reader, "", lambda _: None, cluster=cluster)

    def read_object(kind: str, name: str) -> KubeObject:
        object_args = {"kind": kind, "namespace": args.get_text("namespace"), "name": name}
        return KubeObject(view_json(tool_runner.call_tool("kubernetes_get", object_args).data).raw)

    target = read_object(kind, args.get_text("name"))
    if kind == "cronjob":
        return target
    owner_kind, owner_name = target.controller or ("", "")
    return read_object("cronjob", owner_name) if owner_kind == "CronJob" else None


def _find_suspension(
    runtime: ChangeCardServices, readers: Sequence[Principal], cluster: str, cronjob: KubeObject
) -> list[Note]:
    """Only the newest suspension counts, and none that Interlock has ended since."""
    assert runtime.approvals
    client = runtime.approvals.change_client
    for earlier in client.list_visible_changes(readers[0], states=["SUCCEEDED"], limit=_MAX_SEARCHED_CHANGES):
        actions = [
            action
            for action, args in list_request_steps(earlier.action, earlier.args)
            if (earlier.cluster, args.get("namespace"), args.get("name"))
            == (cluster, cronjob.namespace, cronjob.name)
        ]
        if "cronjob-resume" in actions:
            break
        if "cronjob-suspend" in actions and can_all_see_change(runtime, readers, earlier):
            reason = client.reveal_reason(earlier, readers).reason
            at = format_stored_time(earlier.requested_at)
            subject = f"suspending {cronjob.name} ({earlier.id})"
            return [
                Note(
                    earlier.id,
                    earlier.requesters[0],
                    at,
                    expires_at="",
                    subject=subject,
                    text=reason,
                    basis="",
                )
            ]
    return []

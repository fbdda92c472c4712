"""Shows each fix, and each event that names a change, only to its readers.

Threat: a change in one namespace ends an incident of another, whose readers then learn the change's object and value.
Mechanism: such a text is stored with the ids of its changes, and is written anew from those that the reader may see.
Guarantee: a text without ids is only for those who may read the whole incident.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.access.visibility.call_records import build_namespace_call
from interlock.agent.incidents.fix import build_fix_from_changes, describe_fix
from interlock.agent.incidents.incident import Incident, IncidentEvent, list_fix_change_ids
from interlock.approvals.client.change_readers import list_read_requests
from interlock.core.errors import BadInput, NotFound, UnknownName
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal

if TYPE_CHECKING:
    from interlock.agent.access.interfaces import HasApprovals
    from interlock.approvals.record.changes import Change

CallCheck = Callable[[Sequence[CallRecord]], bool]
_FIX_KINDS = ("fixed", "earlier_fix")
_READER_WITHOUT_GROUPS = Principal("incident:reader")


@dataclass(frozen=True)
class FixFilter:
    """`can_see` decides for one reader or one channel. `is_whole` says whether they may read the whole incident."""

    runtime: HasApprovals
    can_see: CallCheck
    is_whole: bool

    def restrict_incident(self, incident: Incident) -> Incident:
        events = filter(None, map(self._restrict_event, incident.events))
        return replace(incident, fix=self._restrict_fix(incident.fix), events=tuple(events))

    def _restrict_fix(self, fix: Mapping[str, JsonValue] | None) -> Mapping[str, JsonValue] | None:
        change_ids = list_fix_change_ids(fix)
        if not (fix and change_ids):
            return fix if self.is_whole else None
        visible_ids = self._select_visible_ids(change_ids)
        if fix["text"] and visible_ids == change_ids:
            return fix
        return self._rewrite_fix(visible_ids, str(fix["principal"]))

    def _restrict_event(self, event: IncidentEvent) -> IncidentEvent | None:
        needs_whole = event.kind == "recalled" or (
            event.kind in (*_FIX_KINDS, "note") and not event.change_ids
        )
        if needs_whole and not self.is_whole:
            return None
        visible_ids = self._select_visible_ids(event.change_ids)
        if visible_ids == event.change_ids:
            return event
        fix = self._rewrite_fix(visible_ids, event.principal) if event.kind in _FIX_KINDS else None
        if fix is None:
            return None
        return replace(event, text=describe_fix(fix), principal=str(fix["principal"]), change_ids=visible_ids)

    def _select_visible_ids(self, change_ids: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(id for id in change_ids if self.can_see(list_change_calls(self.runtime, [id])))

    def _rewrite_fix(self, change_ids: Sequence[str], stored_names: str) -> dict[str, JsonValue] | None:
        """Only the stored names lack the people who were erased."""
        changes = list(filter(None, (_find_change(self.runtime, id) for id in change_ids)))
        fix = build_fix_from_changes(changes)
        if fix is None:
            return None
        names = [name for name in fix.principal.split(", ") if name in stored_names.split(", ")]
        return replace(fix, principal=", ".join(names)).to_json()


def list_change_calls(runtime: HasApprovals, change_ids: Sequence[str]) -> list[CallRecord]:
    """Return the calls that a text which names these changes must inherit."""
    return [call for change_id in change_ids for call in _iter_change_calls(runtime, change_id)]


def _iter_change_calls(runtime: HasApprovals, change_id: str) -> Iterator[CallRecord]:
    """A call holds the id only if namespaces do not say who may read the change, because a triage may use no such call."""
    change = _find_change(runtime, change_id)
    if change:
        for namespace in change.namespaces:
            permits = tuple(list_read_requests(change.cluster, [namespace]))
            yield replace(build_namespace_call(change.cluster, namespace), permits=permits)
    if not (change and _has_open_sources(runtime, change)):
        yield CallRecord("list_changes", locators=({"system": "changes", "query": change_id},), reads=())


def _has_open_sources(runtime: HasApprovals, change: Change) -> bool:
    assert runtime.approvals
    return runtime.approvals.change_client.can_all_read_sources([_READER_WITHOUT_GROUPS], change)


def _find_change(runtime: HasApprovals, change_id: str) -> Change | None:
    try:
        return runtime.approvals.change_client.get_redacted_change(change_id) if runtime.approvals else None
    except NotFound, BadInput, UnknownName:
        return None

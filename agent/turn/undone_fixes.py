"""Remarks that a draft or a reviewed change undoes what was changed during an incident.

The remark is a call of its own, after the review. It goes only to readers who may see the incident and the fix,
and never into a verdict, a proposal or a pull request.

The object's cluster must be known: it or the namespace is named like the environment, or the call names it.
Code without environments counts if there is one cluster. A drafted pull request gets no verdict, so it is no
such fix, but a pull request for one value of a live object is.
"""

from __future__ import annotations

import logging
from collections.abc import Iterator, Sequence
from contextlib import suppress

from pydantic import JsonValue

from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.answers.notes import PAST_INCIDENTS_TOOL
from interlock.agent.incidents.fix import is_change_part_of_incident
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.team.access import INCIDENTS_SYSTEM
from interlock.agent.team.held_fixes import describe_undone_fields, list_candidate_ids
from interlock.agent.turn.change_list import ListChanges
from interlock.agent.turn.record_access import RecordAccess
from interlock.agent.turn.record_rows import RecordRow
from interlock.approvals.record.changes import Change
from interlock.approvals.record.later_writes import list_step_targets
from interlock.core.errors import BadInput, InterlockError, NotFound, PolicyDenied, UnknownName
from interlock.core.evidence.provenance import CallRecord
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal
from interlock.core.text.wording import join_first_names
from interlock.tools.analysis.sql.messages import Scan
from interlock.tools.iac.drafts.changed_code import ChangedCode
from interlock.tools.registry import ToolRunner
from interlock.tools.tool import Args, Context, Result, Tool

_NOT_COMPARED_REMARK = "Not read: whether this undoes a change from an incident."
_MAX_FIELDS = 3
_MAX_INCIDENTS = 5_000
_log = logging.getLogger(__name__)


def find_undone_fixes(
    runtime: SourceServices, runner: ToolRunner, changes: Sequence[ChangedCode]
) -> tuple[list[str], Sequence[CallRecord]]:
    """Return the redacted remarks, and the calls that decide who else may see them."""
    if not changes or runtime.approvals is None:
        return [], ()
    try:
        evidence = runner.call_given_tool(_UndoneFixes(runtime, runner.principal, changes), {})
    except PolicyDenied:
        return [], ()
    except InterlockError as error:
        _log.warning("the earlier fixes were not read: %s", type(error).__name__)
        return [_NOT_COMPARED_REMARK], ()
    remarks = list(view_json(evidence.data).get_string_list("lines"))
    if not remarks:
        return [_NOT_COMPARED_REMARK] if evidence.gaps else [], ()
    return remarks, evidence.list_call_records()


class _UndoneFixes(Tool[Args]):
    name = PAST_INCIDENTS_TOOL
    title = "Compare a change with earlier fixes"
    description = "The changes from incidents that a change sets back."
    systems = (INCIDENTS_SYSTEM,)
    spans_clusters = True
    args = Args

    def __init__(self, runtime: SourceServices, reader: Principal, changes: Sequence[ChangedCode]) -> None:
        self._runtime = runtime
        self._reader = reader
        self._changes = changes

    def run(self, args: Args, context: Context) -> Result:
        access = RecordAccess(self._runtime, self._reader, "fixes", (self.name, ListChanges.name), context)
        access.require_tools()
        # Nobody asked for a remark, so it must not take an answer out of its thread.
        remarks = dict.fromkeys(self._iter_remarks(access)) if access.can_audience_read else {}
        lines: list[JsonValue] = [*remarks]
        return Result(kind="table", subject="undone fixes", data={"lines": lines})

    def _iter_remarks(self, access: RecordAccess) -> Iterator[str]:
        for fix, fields in self._iter_undone_fixes():
            fix_rows = list(access.select_rows([access.open_view(Scan(())).build_change_row(fix)]))
            incident = self._find_fixed_incident(access, fix) if fix_rows else None
            if incident is None:
                continue
            access.inherit_sources([*fix_rows, incident])
            name = f"incident {incident.cells['id']}" if incident.cells["id"] else "a fault"
            yield (
                f"This undoes a change from {name} ({incident.cells['title']}): {join_first_names(fields, _MAX_FIELDS)}, "
                f"which failed on {incident.at.day} {incident.at:%B %Y}. That change was {fix.id}."
            )

    def _iter_undone_fixes(self) -> Iterator[tuple[Change, list[str]]]:
        assert self._runtime.approvals
        for code in self._changes:
            with self._runtime.store.read() as connection:
                change_ids = list_candidate_ids(connection, code)
            for change_id in change_ids:
                with suppress(PolicyDenied, NotFound, BadInput, UnknownName):
                    fix = self._runtime.approvals.change_client.get(self._reader, change_id)
                    targets = list_step_targets(self._runtime.approvals.change_store.read_row(fix.id))
                    if fields := describe_undone_fields(fix, targets, code):
                        yield fix, fields

    def _find_fixed_incident(self, access: RecordAccess, fix: Change) -> RecordRow | None:
        """Return the fault in whose thread the fix was requested, or else an incident that names it."""
        incidents = IncidentStore(self._runtime.store, self._runtime.clock)
        other_conversations = [
            incident.thread_conversation
            for incident in incidents.list(cluster=fix.cluster, limit=_MAX_INCIDENTS)
            if is_change_part_of_incident(fix, incident) and fix.id in str(incident.fix)
        ]
        for conversation in filter(None, [fix.conversation, *other_conversations]):
            view = access.open_view(Scan((), {"conversation": (conversation,)}))
            for row in access.select_rows(view.iter_incidents()):
                if row.at <= fix.requested_at:
                    return row
        return None

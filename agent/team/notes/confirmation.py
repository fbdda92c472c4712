"""Writes the notes. Each write is a person's own act, and shares its transaction with its audit record.

A note becomes its incident's fix, unless the conversation read restricted sources outside the incident, or
the alert has fired again since.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from hashlib import sha256
from typing import TYPE_CHECKING

from sqlalchemy import Connection, delete, insert, select, update

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.access.visibility.places import omit_place_calls
from interlock.agent.incidents.answers import load_triage_answer
from interlock.agent.incidents.fix import Fix
from interlock.agent.incidents.jobs import INCIDENT_JOB_KIND
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.team.access import can_read_incident
from interlock.agent.team.notes.model import PROPOSE_TOOL, NoteBasis, parse_note_basis
from interlock.agent.team.notes.reader import NoteReader, read_proposal_state
from interlock.agent.team.triage_readers import keeps_namespace_readers
from interlock.core.clock import SystemClock, parse_time
from interlock.core.errors import NotFound, PolicyDenied
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.store.erasure import clear_outdated_note_fixes
from interlock.core.store.retention import ALL_SUBJECTS, Retention
from interlock.core.store.tables import team_note

if TYPE_CHECKING:
    from interlock.agent.answers.notes import NoteProposal
    from interlock.agent.answers.turns import Turn
    from interlock.agent.team.feedback import FeedbackServices
    from interlock.agent.team.memory import MemoryServices
    from interlock.agent.team.notes.model import Note
    from interlock.core.identity import Principal


def confirm_note(runtime: MemoryServices, person: Principal, turn_number: int, digest: str) -> NoteProposal:
    """Carry out the proposal of a stored turn. `digest` is that of the proposal that the person saw."""
    _require_person(person)
    turn = runtime.conversations.find_turn_by_number(turn_number)
    proposal = turn.answer.note if turn else None
    if turn is None or proposal is None or proposal.digest != digest:
        raise NotFound("this proposal is no longer stored", hint="say it again: remember that ...")
    if turn.principal not in runtime.people.list_ids_of_person(person.id):
        raise PolicyDenied(
            "only the person who asked can confirm this note",
            rule="note-author",
            hint="propose your own: remember that ...",
        )
    _reject_outdated_proposal(runtime, proposal, turn)
    if proposal.action == "delete":
        delete_note(runtime, person, proposal.id)
    else:
        _save_note(runtime, person, proposal, turn)
    return proposal


def delete_note(runtime: FeedbackServices, person: Principal, note_id: str) -> None:
    _require_person(person)
    note = _get_changeable_note(runtime, person, note_id)

    def delete_row(connection: Connection) -> None:
        connection.execute(delete(team_note).filter_by(id=note.id))
        clear_outdated_note_fixes(connection)

    runtime.audit.append("note.deleted", {"principal": person.id, "note": note.id}, beside=delete_row)


def _reject_outdated_proposal(runtime: FeedbackServices, proposal: NoteProposal, turn: Turn) -> None:
    """Keep the button under an old answer from undoing a later edit or deletion."""
    state = read_proposal_state(runtime, proposal, turn)
    if state == "changed":
        raise NotFound(f"{proposal.id} was changed after this proposal", hint="to see it, say: list notes")
    if state == "deleted" and proposal.action == "save":
        raise NotFound(f"{proposal.id} was deleted", hint="say it again: remember that ...")


def _save_note(runtime: MemoryServices, person: Principal, proposal: NoteProposal, turn: Turn) -> None:
    NoteReader(runtime, person).require_tool(PROPOSE_TOOL)
    is_new = proposal.action == "save"
    earlier_basis = NoteBasis()
    if not is_new:
        earlier_basis = parse_note_basis(_get_changeable_note(runtime, person, proposal.id).basis)
    now = SystemClock().now()
    basis = _extend_basis(runtime, earlier_basis, turn)
    incidents = IncidentStore(runtime.store, SystemClock())
    fixed_incident_id = _find_fixed_incident(runtime, person, turn, basis) if proposal.is_fix else ""
    columns = {
        "principal": person.id,
        "at": now.isoformat(),
        "expires_at": (now + timedelta(days=proposal.days)).isoformat(),
        "subject": proposal.subject,
        "text": proposal.text,
        "basis": basis.model_dump_json(),
    }

    def write_row(connection: Connection) -> None:
        if not is_new:
            connection.execute(update(team_note).filter_by(id=proposal.id).values(columns))
            clear_outdated_note_fixes(connection)
        elif not connection.execute(select(team_note.c.id).filter_by(id=proposal.id)).first():
            connection.execute(insert(team_note).values(id=proposal.id, **columns))
        if fixed_incident_id:
            fix = {**Fix(proposal.text, "person", person.id).to_json(), "note": proposal.id}
            incidents.update_fields(connection, fixed_incident_id, fix=fix)
            jobs = JobQueue(runtime.store, incidents.clock, "")
            jobs.schedule_job(connection, f"{INCIDENT_JOB_KIND}:{fixed_incident_id}", now)

    audit_fields = {
        "principal": person.id,
        "conversation": turn.conversation,
        "note": proposal.id,
        "sha256": sha256(proposal.text.encode()).hexdigest(),
    }
    runtime.audit.append("note.saved" if is_new else "note.edited", audit_fields, beside=write_row)


def _find_fixed_incident(runtime: MemoryServices, person: Principal, turn: Turn, basis: NoteBasis) -> str:
    """Return the turn's incident, unless it has fired again since or has readers who may not see the note."""
    incidents = IncidentStore(runtime.store, SystemClock())
    incident_id = incidents.find_id_by_conversation(turn.conversation)
    if incident_id is None or not can_read_incident(runtime, person, incident_id):
        return ""
    incident = incidents.get_with_timeline(incident_id)
    if incident.recurred_at and incident.recurred_at > parse_time(turn.at):
        return ""
    triage_principal = runtime.settings.get_section(AlertsSettings).build_triage_principal(incident.channel)
    if not can_all_see_call_results(runtime, [triage_principal], basis.calls):
        return ""
    triage_answer = load_triage_answer(runtime, incident, triage_principal.id)
    triage_calls = [replace(call, ref="") for call in triage_answer.calls]
    other_calls = [call for call in basis.calls if call not in triage_calls]
    keeps_readers = keeps_namespace_readers(runtime, incident.cluster, incident.namespaces, other_calls)
    return incident_id if keeps_readers else ""


def _extend_basis(runtime: FeedbackServices, basis: NoteBasis, turn: Turn) -> NoteBasis:
    """Add the turn's sources. An edit therefore never widens a note's audience. Its author confirms it for people elsewhere."""
    origins = OriginTracker(runtime, "")
    origins.add_turn_origins([turn])
    calls = [*basis.calls, *(replace(call, ref="") for call in turn.answer.calls)]
    distinct_calls = {repr(call): call for call in omit_place_calls(calls)}
    return NoteBasis(calls=tuple(distinct_calls.values()), origins=basis.origins | origins.get_origins())


def _get_changeable_note(runtime: FeedbackServices, person: Principal, note_id: str) -> Note:
    note = NoteReader(runtime, person).get_editable_note(note_id)
    subjects = {ALL_SUBJECTS, *runtime.people.list_ids_of_person(note.principal)}
    holds = Retention(runtime.store, SystemClock()).list_active_legal_holds()
    if any(hold.subject in subjects for hold in holds):
        raise PolicyDenied(
            f"{note.id} is on legal hold", rule="legal-hold", hint="save a newer note that corrects it"
        )
    return note


def _require_person(principal: Principal) -> None:
    if principal.kind != "person" or principal.surface == "mcp":
        raise PolicyDenied("only a person can change the team's notes", rule="note-person")

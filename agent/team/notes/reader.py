"""Reads the unexpired notes that one person may see. Hidden notes are neither named nor counted."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Literal

from sqlalchemy import bindparam, select

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.agent.answers.notes import SEARCH_TOOL, NoteProposal
from interlock.agent.answers.turns import Turn
from interlock.agent.team.feedback import FeedbackClient, FeedbackServices
from interlock.agent.team.notes.model import NOTES_SYSTEM, Note, parse_note_basis
from interlock.agent.team.notes.ranking import NoteRanking
from interlock.core.clock import SystemClock, parse_time
from interlock.core.errors import NotFound, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.store.tables import team_note

ProposalState = Literal["open", "saved", "changed", "expired", "deleted"]
_FIRST_BATCH_SIZE = 16
_BATCH_SIZE = 500
_NOTES_QUERY = select(team_note).where(
    team_note.c.id.in_(bindparam("ids", expanding=True)), team_note.c.expires_at > bindparam("now")
)


def read_proposal_state(runtime: FeedbackServices, proposal: NoteProposal, turn: Turn) -> ProposalState:
    """Return what has become of the note since the turn proposed this."""
    with runtime.store.read() as connection:
        note = connection.execute(select(team_note).filter_by(id=proposal.id)).first()
    if note is None:
        saved_ids = (record.body.get("note") for record in runtime.audit.of_kind("note.saved", after=0))
        return "open" if proposal.action == "save" and proposal.id not in saved_ids else "deleted"
    if note.at > turn.at and note.text != proposal.text:
        return "changed"
    if proposal.action == "save" or (proposal.action == "replace" and note.at > turn.at):
        return "saved" if parse_time(note.expires_at) > SystemClock().now() else "expired"
    return "open"


class NoteReader:
    """One person's view of the notes. It remembers access decisions, so it must not outlive a request."""

    def __init__(self, runtime: FeedbackServices, principal: Principal) -> None:
        self._runtime = runtime
        self._principal = principal
        self._own_ids = runtime.people.list_ids_of_person(principal.id)
        self._visibility_by_basis: dict[str, bool] = {}
        rankings = (
            source.find_backend(NoteRanking) for source in runtime.sources if source.name == NOTES_SYSTEM
        )
        self.ranking = next(rankings, None) or NoteRanking(runtime.store)

    def can_use_tool(self, tool_name: str) -> bool:
        return authorize(self._runtime.policy, self._principal, AuthzRequest(tool_name, "*")).allowed

    def require_tool(self, tool_name: str) -> None:
        if not self.can_use_tool(tool_name):
            raise PolicyDenied(f"the policy does not let you use {tool_name}", rule="team-notes")

    def iter_notes(self, query: str = "", context: str = "") -> Iterator[Note]:
        """Yield the best matches, or without a query the newest notes."""
        self.require_tool(SEARCH_TOOL)
        note_ids = self.ranking.rank_note_ids(query, context) if query else iter(self._list_newest_ids())
        batch_size = _FIRST_BATCH_SIZE
        while batch := list(islice(note_ids, batch_size)):
            yield from self._iter_visible_notes(batch)
            batch_size = _BATCH_SIZE

    def list_notes(self, query: str, limit: int) -> list[Note]:
        """Return notes for a page or command, and audit the read."""
        notes = list(islice(self.iter_notes(query), limit))
        self._runtime.audit.note("note.listed", {"principal": self._principal.id, "count": len(notes)})
        return notes

    def can_edit(self, note: Note) -> bool:
        return note.principal in self._own_ids or FeedbackClient(self._runtime).is_reviewer(self._principal)

    def find_note(self, note_id: str) -> Note | None:
        return next(self._iter_visible_notes([note_id]), None) if self.can_use_tool(SEARCH_TOOL) else None

    def get_editable_note(self, note_id: str) -> Note:
        """Raises NotFound if the person may not see the note, and PolicyDenied if they may not change it."""
        self.require_tool(SEARCH_TOOL)
        note = next(self._iter_visible_notes([note_id]), None) if note_id.isidentifier() else None
        if note is None:
            raise NotFound(f"there is no note {note_id[:40]!r} that you may see", hint="ask: list notes")
        if not self.can_edit(note):
            raise PolicyDenied(
                f"only its author and team.reviewers may change {note.id}",
                rule="note-author",
                hint="save a newer note that corrects it",
            )
        return note

    def _list_newest_ids(self) -> Sequence[str]:
        with self._runtime.store.read() as connection:
            return connection.execute(select(team_note.c.id).order_by(team_note.c.at.desc())).scalars().all()

    def _iter_visible_notes(self, note_ids: Sequence[str]) -> Iterator[Note]:
        with self._runtime.store.read() as connection:
            rows = connection.execute(_NOTES_QUERY, {"ids": note_ids, "now": SystemClock().now().isoformat()})
            note_by_id = {row.id: Note(*row) for row in rows}
        return filter(self.can_see, filter(None, map(note_by_id.get, note_ids)))

    def can_see(self, note: Note) -> bool:
        if note.principal in self._own_ids:
            return True
        if note.basis not in self._visibility_by_basis:
            calls = parse_note_basis(note.basis).calls
            self._visibility_by_basis[note.basis] = can_all_see_call_results(
                self._runtime, [self._principal], calls
            )
        return self._visibility_by_basis[note.basis]

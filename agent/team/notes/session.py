"""The notes of one question: those that it recalls, and the one that it proposes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import islice
from typing import TYPE_CHECKING, Any

from interlock.agent.answers.notes import SEARCH_TOOL
from interlock.agent.team.notes.model import PROPOSE_TOOL, Note, parse_note_basis
from interlock.agent.team.notes.proposal import build_note_proposal
from interlock.agent.team.notes.reader import NoteReader
from interlock.agent.team.notes.tools import MAX_SHOWN_NOTES, ProposeNote, TeamNotes
from interlock.agent.team.triage_readers import keeps_triage_readers
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.errors import PolicyDenied, StoreFailed
from interlock.core.policy.egress import can_send_to_provider

if TYPE_CHECKING:
    from interlock.agent.access.visibility.data_origins import OriginTracker
    from interlock.agent.answers.notes import NoteProposal
    from interlock.agent.intake.model import Question
    from interlock.agent.intake.note_request import NoteRequest
    from interlock.agent.team.feedback import FeedbackServices
    from interlock.core.evidence.model import Evidence
    from interlock.core.evidence.provenance import CallRecord
    from interlock.tools.registry import ToolRunner
    from interlock.tools.tool import Tool

NOT_READ_MESSAGE = "the team's notes were not read: our own database failed"


class NoteSession:
    """`source_calls` restrict the audience of `proposal`, and `limits` say which notes were not used."""

    def __init__(
        self, runtime: FeedbackServices, question: Question, origins: OriginTracker, providers: Sequence[str]
    ) -> None:
        self.reader = NoteReader(runtime, question.principal)
        self.proposal: NoteProposal | None = None
        self.source_calls: list[CallRecord] = []
        self.limits: list[str] = []
        self._runtime = runtime
        self._question = question
        self._origins = origins
        self._providers = set(providers)
        if providers and runtime.limits.check_model:
            self._providers.add(runtime.limits.check_model.partition(":")[0])
        self._selected_notes: Sequence[Note] = ()
        self._is_sendable_by_basis: dict[str, bool] = {}
        self.can_recall = self._has_notes() and self.reader.can_use_tool(SEARCH_TOOL)

    def build_tools(self) -> dict[str, Tool[Any]]:
        tools: dict[str, Tool[Any]] = {}
        if self.can_recall or (self._providers and self.reader.can_use_tool(SEARCH_TOOL)):
            tools[SEARCH_TOOL] = TeamNotes(
                self._runtime,
                self._origins,
                find_notes=self._find_notes_for_tool,
                list_gaps=lambda: sorted(set(self.limits)),
            )
        if self._providers and self._is_asked_by_person():
            tools[PROPOSE_TOOL] = ProposeNote(self.propose_note)
        return tools

    def find_notes(self, query: str, context: str = "", limit: int = MAX_SHOWN_NOTES + 1) -> list[Note]:
        """Return the best notes that the question's models may get. One beyond those shown tells that more match."""
        notes = self.reader.iter_notes(query, context)
        if self._question.principal.surface == TRIAGE_SURFACE:
            notes = filter(self._keeps_triage_audience, notes)
        try:
            return list(islice(filter(self._can_send, notes), limit))
        except StoreFailed:
            self.limits.append(NOT_READ_MESSAGE)
            return []

    def read_as_evidence(self, notes: Sequence[Note], tool_runner: ToolRunner) -> Evidence:
        self._selected_notes = notes
        return tool_runner.call_tool(SEARCH_TOOL, {})

    def propose_note(self, request: NoteRequest) -> NoteProposal:
        """Keep the proposal for the answer. It replaces an earlier one of this question."""
        if not self._is_asked_by_person():
            raise PolicyDenied("only a person can change the team's notes", rule="note-person")
        if request.verb != "delete":
            self.reader.require_tool(PROPOSE_TOOL)
        if request.verb != "save":
            note = self.reader.get_editable_note(request.note_id)
            basis = parse_note_basis(note.basis)
            self.source_calls += basis.calls
            self._origins.add_origins(basis.origins)
            request = replace(
                request, text=request.text or note.text, subject=request.subject or note.subject
            )
        self.proposal = build_note_proposal(self._runtime, request)
        return self.proposal

    def _is_asked_by_person(self) -> bool:
        return self._question.principal.kind == "person"

    def _has_notes(self) -> bool:
        try:
            return self.reader.ranking.has_notes()
        except StoreFailed:
            self.limits.append(NOT_READ_MESSAGE)
            return False

    def _find_notes_for_tool(self, query: str) -> Sequence[Note]:
        if query or not self._selected_notes:
            return self.find_notes(query)
        return self._selected_notes

    def _keeps_triage_audience(self, note: Note) -> bool:
        return keeps_triage_readers(self._runtime, self._question, parse_note_basis(note.basis).calls)

    def _can_send(self, note: Note) -> bool:
        if note.basis not in self._is_sendable_by_basis:
            origins = parse_note_basis(note.basis).origins
            is_sendable = all(
                can_send_to_provider(
                    self._runtime.policy, self._question.principal, provider, "model", origins
                )
                for provider in self._providers
            )
            self._is_sendable_by_basis[note.basis] = is_sendable
            if not is_sendable:
                self.limits.append(
                    "some team notes were left out: the policy keeps their sources from the model"
                )
        return self._is_sendable_by_basis[note.basis]

"""The tools `team_notes` and `propose_note`. Neither writes a note."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from pydantic import Field

from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.notes import SEARCH_TOOL, NoteProposal
from interlock.agent.intake.note_request import NoteRequest
from interlock.agent.team.feedback import FeedbackServices
from interlock.agent.team.notes.model import NOTES_SYSTEM, PROPOSE_TOOL, Note, parse_note_basis
from interlock.core.evidence.model import QueryLocator
from interlock.core.evidence.provenance import report_nested_calls
from interlock.core.identity.display_names import load_display_names
from interlock.core.redaction.marker_numbers import remove_counted_numbers
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import ToolData, TypedResult, TypedTool

MAX_SHOWN_NOTES = 10


class NoteSearchArgs(Args):
    """Without a query, the tool returns the notes that were chosen for the question."""

    query: str = Field("", max_length=500, description="keywords and their synonyms")


class NoteLines(ToolData):
    """One line for each note. `gaps` say which notes were not read or were left out."""

    lines: tuple[str, ...] = ()
    has_more: bool = False
    gaps: tuple[str, ...] = ()


class TeamNotes(TypedTool[NoteSearchArgs, NoteLines]):
    """Turns notes into evidence that has the audience and the origins of their sources."""

    name = SEARCH_TOOL
    title = "Search the team's notes"
    description = "Searches what colleagues asked to remember: corrections, owners, habits, past fixes. Live evidence wins."
    systems = (NOTES_SYSTEM,)
    args = NoteSearchArgs
    data = NoteLines
    max_notes = MAX_SHOWN_NOTES
    more_notes_text = "more notes match; other words find them"

    def __init__(
        self,
        runtime: FeedbackServices,
        origins: OriginTracker,
        find_notes: Callable[[str], Sequence[Note]],
        list_gaps: Callable[[], Sequence[str]],
    ) -> None:
        self._runtime = runtime
        self._origins = origins
        self._find_notes = find_notes
        self._list_gaps = list_gaps

    def read_data(self, args: NoteSearchArgs, context: Context) -> TypedResult[NoteLines]:
        matches = self._find_notes(args.query)
        notes = matches[: self.max_notes]
        for basis in map(parse_note_basis, dict.fromkeys(note.basis for note in notes)):
            report_nested_calls(basis.calls)
            self._origins.add_origins(basis.origins)
        names = load_display_names(self._runtime.store, self._runtime.people)
        lines = tuple(self._format_note(note, names.format_name(note.principal)) for note in notes)
        return TypedResult(
            kind="document",
            subject="what colleagues said, not measured",
            data=NoteLines(lines=lines, has_more=len(matches) > len(notes), gaps=tuple(self._list_gaps())),
            locators=tuple(QueryLocator(system=NOTES_SYSTEM, query=note.id) for note in notes),
        )

    def _format_note(self, note: Note, author_name: str) -> str:
        heading = note.format_heading(author_name)
        clusters = parse_note_basis(note.basis).origins.clusters
        if clusters and len(self._runtime.clusters.names) > 1:
            heading += f", from cluster {' and '.join(sorted(clusters))}"
        return remove_counted_numbers(f"{heading}: {note.text}")

    def render_data(self, report: NoteLines) -> str:
        lines = [*report.lines, *report.gaps] or [
            "no note that may be shown here has these words; others were not searched"
        ]
        if report.has_more:
            lines.append(self.more_notes_text)
        return "\n".join(lines)


class ProposeNoteArgs(Args):
    """`exclude` keeps the words out of the audit log, which cannot be erased."""

    subject: str = Field(exclude=True)
    text: str = Field(exclude=True)
    replaces: str = Field("", description="a note's id")
    is_fix: bool = Field(False, description="it states this fault's cause and fix")


class ProposeNote(TypedTool[ProposeNoteArgs, NoteLines]):
    """Puts a proposal below the answer. The result omits its text, so a model cannot cite its own words."""

    name = PROPOSE_TOOL
    title = "Propose a note"
    description = "When the person corrects you, says what fixed a fault or tells a lasting fact, offers to remember it, in one sentence."
    systems = (NOTES_SYSTEM,)
    args = ProposeNoteArgs
    data = NoteLines

    def __init__(self, propose: Callable[[NoteRequest], NoteProposal]) -> None:
        self._propose = propose

    def read_data(self, args: ProposeNoteArgs, context: Context) -> TypedResult[NoteLines]:
        self._propose(
            NoteRequest(
                "replace" if args.replaces else "save",
                args.text,
                subject=args.subject,
                note_id=args.replaces,
                is_fix=args.is_fix,
            )
        )
        return TypedResult(kind="report", subject="a proposed note", data=NoteLines())

    def render_data(self, report: NoteLines) -> str:
        return "The note appears below the answer. It is not saved until the person confirms it."

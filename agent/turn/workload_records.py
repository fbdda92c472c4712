"""Reads what the team knows about one workload or incident, outside any conversation.

Each part is one tool call under the name of the tool that shows the same, so it needs that right and no other.
A result has up to 40 notes that share words with the workload's name or namespace.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from itertools import islice, product
from typing import Any, ClassVar

from pydantic import JsonValue

from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.notes import PAST_INCIDENTS_TOOL
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.fix import is_change_part_of_incident, list_alerted_names
from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.memory_index import find_workload_conversations
from interlock.agent.team.access import INCIDENTS_SYSTEM
from interlock.agent.team.guidance import GuidanceContext, TeamGuidance
from interlock.agent.team.memory import format_card_args
from interlock.agent.team.notes.about_change import list_change_object_names, mentions_name
from interlock.agent.team.notes.model import Note
from interlock.agent.team.notes.reader import NoteReader
from interlock.agent.team.notes.tools import TeamNotes
from interlock.agent.turn.change_list import ListChanges
from interlock.agent.turn.record_access import RecordAccess
from interlock.agent.turn.record_rows import RecordRow, RecordView
from interlock.approvals.record.changes import Change
from interlock.approvals.record.request_phrases import list_request_targets
from interlock.approvals.record.view import build_change_view
from interlock.core.clock import format_short_age, format_time
from interlock.core.errors import NotServed
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.redaction.marker_numbers import remove_counted_numbers
from interlock.core.text.wording import format_name_list, shorten_with_ellipsis
from interlock.tools.analysis.diagnose.inputs.names import infer_pod_owner_names
from interlock.tools.analysis.sql.messages import Scan
from interlock.tools.tool import Args, Context, Result, Tool

_MAX_ROWS = 6
_MAX_CANDIDATES = 100
_MAX_LINE_LENGTH = 700
_RECENT_DAYS = 30


@dataclass(frozen=True)
class Subject:
    """Workloads, or an incident with the workloads of its alerts. An empty cluster or set of namespaces means any."""

    names: frozenset[str]
    namespaces: tuple[str, ...] = ()
    cluster: str = ""
    incident: Incident | None = None

    @classmethod
    def from_incident(cls, incident: Incident) -> Subject:
        names = frozenset(name for _, name in list_alerted_names(incident))
        names = names.union(*map(infer_pod_owner_names, _list_generated_names(incident)))
        return cls(names, incident.namespaces, incident.cluster, incident)

    @property
    def words(self) -> str:
        return " ".join(sorted(self.names))

    def includes_place(self, cluster: str, namespaces: Sequence[str]) -> bool:
        is_in_namespace = not self.namespaces or not set(self.namespaces).isdisjoint(namespaces)
        return is_in_namespace and self.cluster in ("", cluster)

    def includes_change(self, change: Change) -> bool:
        if self.incident and is_change_part_of_incident(change, self.incident):
            return True
        namespaces = [namespace for namespace, _ in list_request_targets(change.action, change.args)]
        is_in_place = self.includes_place(change.cluster, namespaces or self.namespaces)
        return is_in_place and not self.names.isdisjoint(list_change_object_names(change))


def _list_generated_names(incident: Incident) -> list[str]:
    """Return the alerted pods and Jobs, whose names start with their workload's."""
    names = {alert.labels.get(label, "") for alert in incident.alerts for label in ("pod", "job_name")}
    return sorted(" ".join(name.split()) for name in names if name)


def build_record_tools(
    runtime: SourceServices, reader: Principal, subject: Subject
) -> Iterator[tuple[str, Tool[Any]]]:
    """Yield each part's title and tool. The tools take no arguments."""
    for cluster in [subject.cluster] if subject.cluster else runtime.clusters.names or [""]:
        yield "instructions", _build_guidance_tool(runtime, reader, subject, cluster)
    yield "notes", _build_note_tool(runtime, reader, subject)
    yield "incidents", _SubjectIncidents(runtime, reader, subject)
    yield "changes", _SubjectChanges(runtime, reader, subject)


def _build_guidance_tool(
    runtime: SourceServices, reader: Principal, subject: Subject, cluster: str
) -> Tool[Any]:
    guidance_context = GuidanceContext(
        principal=reader,
        provider="",
        cluster=cluster,
        channel="",
        namespaces=subject.namespaces,
        question_text=subject.words,
        initial_context="",
        loaded_lengths={},
    )
    return TeamGuidance(runtime, guidance_context)


class _SubjectNotes(TeamNotes):
    """The caller cannot search with other words, so it gets more notes than a question."""

    max_notes = 40
    more_notes_text = "not read: more notes match; `ask` searches them"


def _build_note_tool(runtime: SourceServices, reader: Principal, subject: Subject) -> Tool[Any]:
    def find_notes(_query: str) -> list[Note]:
        context = " ".join(subject.namespaces)
        matches = NoteReader(runtime, reader).iter_notes(subject.words or context, context)
        notes = islice(matches, _MAX_CANDIDATES)
        return sorted(notes, key=lambda note: not mentions_name(f"{note.subject} {note.text}", subject.names))

    return _SubjectNotes(runtime, OriginTracker(runtime, ""), find_notes=find_notes, list_gaps=tuple)


class _SubjectRecords(Tool[Args]):
    description = "The records of one workload or incident."
    spans_clusters = True
    args = Args
    table: ClassVar[str]
    empty_text: ClassVar[str]

    def __init__(self, runtime: SourceServices, reader: Principal, subject: Subject) -> None:
        self._runtime = runtime
        self._reader = reader
        self._subject = subject

    def list_rows(self, access: RecordAccess) -> list[RecordRow]:
        """Return the allowed rows, the most useful first."""
        raise NotImplementedError

    def format_row(self, row: RecordRow) -> list[str]:
        raise NotImplementedError

    def run(self, args: Args, context: Context) -> Result:
        access = RecordAccess(self._runtime, self._reader, self.table, (self.name,), context)
        rows = self.list_rows(access)
        access.inherit_sources(rows[:_MAX_ROWS])
        lines = [line for row in rows[:_MAX_ROWS] for line in self.format_row(row)]
        if len(rows) > _MAX_ROWS:
            lines.append(f"{len(rows) - _MAX_ROWS} more are in the table {self.table} of sql_query.")
        # A line is cut only after its redaction, which needs whole values.
        redacted_lines = [str(context.redact_value(remove_counted_numbers(line))) for line in lines]
        short_lines: list[JsonValue] = [
            shorten_with_ellipsis(line, _MAX_LINE_LENGTH) for line in redacted_lines
        ]
        if self._is_partly_closed():
            short_lines.append(f"not read: the {self.table} in a cluster or namespace that you may not read")
        empty_line = (
            f"{self.empty_text} This is no all-clear: others may be hidden from you, or use another name."
        )
        return Result(kind="table", subject=self.table, data={"lines": short_lines or [empty_line]})

    def _is_partly_closed(self) -> bool:
        """Return whether the policy closes a cluster or namespace of the subject, which would seem to have no records."""
        clusters = [self._subject.cluster] if self._subject.cluster else self._runtime.clusters.names
        reads = product((self.name, "kubernetes_get"), clusters, self._subject.namespaces or [""])
        requests = (AuthzRequest(tool, cluster, namespace=namespace) for tool, cluster, namespace in reads)
        return not all(authorize(self._runtime.policy, self._reader, request).allowed for request in requests)

    def format_start(self, row: RecordRow) -> str:
        return f"{format_time(row.at)}, {format_short_age(self._runtime.clock.now(), row.at)} ago"


class _SubjectIncidents(_SubjectRecords):
    name = PAST_INCIDENTS_TOOL
    title = "Read the incidents of a workload"
    systems = (INCIDENTS_SYSTEM,)
    table = "incidents"
    empty_text = "No kept incident that you may see has this exact name in an alert, a finding or a fix."

    def list_rows(self, access: RecordAccess) -> list[RecordRow]:
        subject = self._subject
        clusters = [subject.cluster] if subject.cluster else self._runtime.clusters.names
        with self._runtime.store.read() as connection:
            conversations = find_workload_conversations(
                connection, subject.names, clusters, subject.namespaces
            )
        if subject.incident:
            conversations.add(subject.incident.thread_conversation)
        if not conversations:
            return []
        view = access.open_view(Scan((), {"conversation": tuple(sorted(conversations))}))
        rows = list(filter(self._is_about_subject, access.select_rows(view.iter_incidents())))
        return sorted(rows, key=self._rank_row)

    def _is_about_subject(self, row: RecordRow) -> bool:
        """Only what the reader sees decides, so a match tells nothing of a hidden finding."""
        subject = self._subject
        text = " ".join(
            str(row.cells[column]) for column in ("title", "cause", "fix", "changes", "corrections")
        )
        if not row.cells["id"]:
            is_in_place = subject.includes_place(str(row.cells["cluster"]), subject.namespaces)
            return is_in_place and mentions_name(text, subject.names)
        incident = self._load_incident(row)
        labels = " ".join(value for alert in incident.alerts for value in alert.labels.values())
        prefixes = tuple(f"{name}-" for name in subject.names)
        has_pod = any(name.startswith(prefixes) for name in _list_generated_names(incident))
        is_named = self._is_asked_for(row) or has_pod or mentions_name(f"{text} {labels}", subject.names)
        return is_named and subject.includes_place(
            incident.cluster, incident.namespaces or subject.namespaces
        )

    def _load_incident(self, row: RecordRow) -> Incident:
        return IncidentClient(self._runtime).get(self._reader, str(row.cells["id"]))

    def _is_asked_for(self, row: RecordRow) -> bool:
        return self._subject.incident is not None and row.cells["id"] == self._subject.incident.id

    def _rank_row(self, row: RecordRow) -> tuple[bool, ...]:
        has_lesson = any(row.cells[column] for column in ("fix", "changes", "corrections"))
        return not self._is_asked_for(row), not _is_open(row), not row.cells["changes"], not has_lesson

    def format_row(self, row: RecordRow) -> list[str]:
        cells = row.cells
        state = "OPEN NOW" if _is_open(row) else "Earlier"
        author = "Interlock with people's replies" if row.spoken_turns else "Interlock's triage"
        lines = [
            f"{state}: {cells['id']} {cells['title']}, cluster {cells['cluster']}, began {self.format_start(row)}",
            f"  finding, by {author}: {cells['cause']}" if cells["cause"] else "  no finding is recorded",
        ]
        if cells["id"] and (names := _list_generated_names(self._load_incident(row))):
            lines.append(f"  alerts name: {format_name_list(names)}")
        for label, column in (("then", "fix"), ("change", "changes"), ("correction", "corrections")):
            lines += [f"  {label}: {line}" for line in str(cells[column]).splitlines()]
        return lines


def _is_open(row: RecordRow) -> bool:
    return bool(row.cells["id"]) and row.cells["ended_at"] is None


class _SubjectChanges(_SubjectRecords):
    name = ListChanges.name
    title = "Read the changes of a workload"
    systems = ListChanges.systems
    table = "changes"
    empty_text = (
        f"No change that you may see was requested for this exact name in the last {_RECENT_DAYS} days."
    )

    def list_rows(self, access: RecordAccess) -> list[RecordRow]:
        if self._runtime.approvals is None:
            raise NotServed("changes are not enabled here")
        since = self._runtime.clock.now() - timedelta(days=_RECENT_DAYS)
        view = access.open_view(Scan(()))
        changes = []
        for change in view.iter_visible_changes():
            if change.requested_at < since:
                break
            if self._subject.includes_change(change):
                changes.append(change)
        changes.sort(key=lambda change: not build_change_view(change).is_open)
        return list(access.select_rows(_build_row_with_arguments(view, change) for change in changes))

    def format_row(self, row: RecordRow) -> list[str]:
        summary, *details = str(row.cells["details"]).splitlines()
        origin = f"  cluster {row.cells['cluster']}, {row.cells['origin']} at {self.format_start(row)}"
        return [f"{summary}{row.cells['arguments']}", origin, *(f"  {line}" for line in details)]


def _build_row_with_arguments(view: RecordView, change: Change) -> RecordRow:
    row = view.build_change_row(change)
    return replace(row, cells={**row.cells, "arguments": format_card_args(change)})

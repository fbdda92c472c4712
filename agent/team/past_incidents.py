"""The `past_incidents` tool.

It lists a cluster's resolved incidents and their fixes, limited to the incidents that the user may see.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from pydantic import Field

from interlock.agent.access.visibility.audience import UNCHECKED_RIGHTS
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.access.visibility.places import list_answer_places
from interlock.agent.answers.citations.sentences import strip_citations
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.answers import (
    append_brief,
    join_briefs,
    list_standing_findings,
    load_triage_turn,
)
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.fix import describe_fix
from interlock.agent.incidents.fix_readers import list_change_calls
from interlock.agent.incidents.incident import Incident, list_fix_change_ids
from interlock.agent.incidents.view import IncidentViewer, list_incident_calls
from interlock.agent.intake.speakers import LEFT_OUT_TEXT
from interlock.agent.intake.words import extract_content_words
from interlock.agent.team.access import INCIDENTS_SYSTEM
from interlock.agent.team.memory import IncidentMemory, MemoryServices
from interlock.core.evidence.gaps import list_current_gaps
from interlock.core.evidence.model import QueryLocator
from interlock.core.evidence.provenance import report_nested_calls
from interlock.core.identity import Principal
from interlock.tools.tool import Args, Context, Result, Tool

MAX_INCIDENTS_SEARCHED, MAX_INCIDENTS_SHOWN = 500, 5
_SCOPE_NOTE = (
    "Not searched: faults reported in chat, incidents that fire now, and the rest of earlier recurrences. "
    "The table incidents of sql_query has them."
)


class PastIncidentsArgs(Args):
    """The search terms."""

    words: str = Field("", max_length=400, description="a workload, alert or symptom; empty: the newest")


class PastIncidents(Tool[PastIncidentsArgs]):
    """Searches past incidents for one user.

    `origins` receives the sources of what is shown, for the egress policy.
    """

    name = "past_incidents"
    title = "Search past incidents"
    description = "Resolved incidents with their cause and what changed before they ended."
    systems = (INCIDENTS_SYSTEM,)
    args = PastIncidentsArgs

    def __init__(
        self,
        runtime: MemoryServices,
        principal: Principal,
        cluster: str,
        origins: OriginTracker,
        find_uncounted_authors: Callable[[list[Turn]], set[str]],
    ) -> None:
        self._runtime, self._principal, self._cluster, self._origins = runtime, principal, cluster, origins
        self._find_uncounted_authors = find_uncounted_authors
        self._client = IncidentClient(runtime)

    def is_offered(self) -> bool:
        """Return False for the principal that triages alerts.

        Triage recalls past incidents by itself, and access to its answer must not depend on other incidents.
        """
        return self._principal.id != self._client.settings.principal

    def run(self, args: PastIncidentsArgs, context: Context) -> Result:
        """Return up to `MAX_INCIDENTS_SHOWN` matching incidents that the user may see.

        Those that share the most words with the query come first, then the newest.
        """
        query_words = set(extract_content_words(args.words))

        def count_shared_words(incident: Incident) -> int:
            return len(
                query_words
                & set(
                    extract_content_words(
                        _format_incident_line(incident).replace("-", " ")
                        + " "
                        + _format_incident_line(incident)
                    )
                )
            )

        stored_incidents = self._client.incidents.list(cluster=self._cluster, limit=MAX_INCIDENTS_SEARCHED)
        matching_incidents = sorted(
            (
                incident
                for incident in self._iter_resolved_views(stored_incidents)
                if not query_words or count_shared_words(incident)
            ),
            key=lambda incident: (count_shared_words(incident), incident.joined_at),
            reverse=True,
        )
        top_incidents, triage_principal = (
            matching_incidents[:MAX_INCIDENTS_SHOWN],
            self._client.settings.principal,
        )
        for incident in top_incidents:
            self._inherit_readers(incident, triage_principal)
        lines = [
            _format_incident_line(self._remove_spoken_findings(incident), self._recall_fix(incident))
            for incident in top_incidents
        ]
        limits = []
        if UNCHECKED_RIGHTS in list_current_gaps():
            lines.append(UNCHECKED_RIGHTS.limit)
            limits.append(UNCHECKED_RIGHTS.limit)
        if len(matching_incidents) > len(top_incidents):
            limits.append(
                f"{len(matching_incidents) - len(top_incidents)} more past incidents match; more words narrow them"
            )
        if len(stored_incidents) == MAX_INCIDENTS_SEARCHED:
            limits.append(f"only the newest {MAX_INCIDENTS_SEARCHED} incidents were searched")
        return Result(
            kind="table",
            subject="past incidents",
            data={
                "lines": [
                    *(lines or ["no past incident that was searched and that you may see matches"]),
                    _SCOPE_NOTE,
                ]
            },
            locators=tuple(
                QueryLocator(system=INCIDENTS_SYSTEM, query=incident.id)
                for incident in top_incidents
                if incident.is_whole
            ),
            limits=tuple(limits),
        )

    def _inherit_readers(self, incident: Incident, triaged_by: str) -> None:
        """The locator of a whole incident stands for its alerts and findings. A part has no locator."""
        change_ids = [
            *list_fix_change_ids(incident.fix),
            *(id for event in incident.events for id in event.change_ids),
        ]
        calls = list_change_calls(self._runtime, change_ids)
        if not incident.is_whole:
            calls += list_incident_calls(incident.cluster, incident.namespaces)
        if turn := load_triage_turn(self._runtime, incident, triaged_by):
            self._origins.add_turn_origins([turn])
            calls += list_answer_places(turn.answer) if incident.is_whole else turn.answer.calls
        report_nested_calls(replace(call, ref="") for call in calls)

    def _recall_fix(self, incident: Incident) -> str:
        """Look for a missing fix in memory, because the timeline never copies a note."""
        if incident.fix or incident.events:
            return ""
        memory = IncidentMemory(self._runtime, self._principal)
        for occurrence in memory.iter_occurrences(incident.thread_conversation):
            if occurrence.fix:
                report_nested_calls(occurrence.calls)
                self._origins.add_origins(occurrence.origins)
                return f"(recurrence of {occurrence.at:%Y-%m-%d %H:%M} UTC) {occurrence.fix}"
        return "no change that you may see was found"

    def _remove_spoken_findings(self, incident: Incident) -> Incident:
        """Leave out the findings that the words of people outside this conversation shaped."""
        triaged_by = self._client.settings.principal
        newest_turn = load_triage_turn(self._runtime, incident, triaged_by)
        if not (newest_turn and self._find_uncounted_authors([newest_turn])):  # it has all earlier authors
            return incident
        stored_incident = self._client.incidents.get_with_timeline(incident.id)
        stored_incident = replace(stored_incident, hidden_turns=incident.hidden_turns)
        findings = list_standing_findings(self._runtime, stored_incident, triaged_by)
        kept_findings = [turn for turn in findings if not self._find_uncounted_authors([turn])]
        return replace(incident, brief=append_brief(join_briefs(kept_findings), LEFT_OUT_TEXT))

    def _iter_resolved_views(self, stored_incidents: Sequence[Incident]) -> Iterator[Incident]:
        """A recurrence without a finding or a fix gets the last one, which only the timeline has."""
        viewer = IncidentViewer.from_reader(self._runtime, self._principal)
        for incident in stored_incidents:
            has_gaps = not (incident.brief and incident.fix)
            view = viewer.restrict_incident(
                self._client.incidents.get_with_timeline(incident.id) if has_gaps else incident
            )
            if view is None or view.state != "resolved":
                continue
            findings = [event for event in view.events if event.kind in ("triaged", "revised")]
            if findings and not view.brief:
                view = replace(view, brief=f"(earlier recurrence) {findings[-1].text}")
            fixes = [event for event in view.events if event.kind == "earlier_fix" and not view.fix]
            yield replace(view, events=tuple(fixes[-1:]))


def _format_incident_line(incident: Incident, recalled_fix: str = "") -> str:
    namespace_suffix = f" in {', '.join(incident.namespaces)}" if incident.namespaces else ""
    fix_description = describe_fix(incident.fix) if incident.fix else recalled_fix
    if incident.events:
        fix_description = f"(earlier recurrence) {incident.events[0].text}"
    line = f"{incident.id} {incident.opened_at:%Y-%m-%d} {incident.title}{namespace_suffix}; {fix_description}; found: {incident.brief or incident.problem or 'nothing'}"
    # Remove the triage's citations, because their display ids would refer to different evidence here.
    return " ".join(strip_citations(line).split())

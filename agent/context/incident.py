"""Reads the incident that a conversation is about."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from interlock.agent.context.calls import Fact
from interlock.agent.context.comparison import EarlierComparison, SubjectComparison
from interlock.agent.context.diagnosis import Diagnosis
from interlock.agent.context.names import CONTROLLER_KINDS, parse_object_ref
from interlock.agent.context.reader import Reader
from interlock.agent.context.suspect_change import read_suspect_sources
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import contains_whole_name
from interlock.tools.dependencies.tool import DependencyReport
from interlock.tools.diagnose.problem import COMPARISON_CHECK_ID


@dataclass(frozen=True)
class Incident:
    """A difference in behaviour that lasts or, without `comparison`, a problem that a check finds."""

    reader: Reader
    subjects: tuple[ObjectRef, ...]
    comparison: SubjectComparison | None = None

    @property
    def diagnosis(self) -> Diagnosis:
        return self.reader.diagnose(self.subjects[0])

    @property
    def ruled_out_facts(self) -> tuple[Fact, ...]:
        return self.diagnosis.claims.get("ruled_out", ())

    @property
    def text(self) -> str:
        """The words in which a user may speak of the incident."""
        difference = self.comparison.report.find_strongest_difference() if self.comparison else None
        return (
            f"{difference.topic} {difference.shift.value.partition('_')[0] if difference.shift else ''}"
            if difference
            else ""
        )

    def is_left_by(self, refs: Sequence[ObjectRef], namespace: str) -> bool:
        """Return whether a question that names these objects and this namespace is about something else."""
        names = {(subject.namespace, subject.name) for subject in self.subjects}
        if namespace and all(subject.namespace != namespace for subject in self.subjects):
            return True
        return any((ref.namespace, ref.name) not in names for ref in refs)

    def find_runbook_query(self) -> str:
        if self.comparison is None:
            return self.diagnosis.runbook_query
        return read_suspect_sources(self.comparison.find_suspect(), self.comparison).runbook_query

    def list_call_facts(self, refs: Sequence[ObjectRef]) -> tuple[Fact, ...]:
        """Return the lines of the service map that name these objects, or else the incident's. Callers come first."""
        refs = refs or self.subjects
        call = self.reader.calls.call_tool("dependencies", namespace=refs[0].namespace)
        lines = call.parse_data(DependencyReport).brief_map
        positions = {
            line: min(line.find(ref.name) for ref in refs if contains_whole_name(line, ref.name))
            for line in lines
            if any(contains_whole_name(line, ref.name) for ref in refs)
        }
        return tuple(map(call.build_fact, sorted(positions, key=positions.__getitem__)))


def read_incident(
    previous_subjects: Sequence[ObjectRef], earlier: EarlierComparison | None, reader: Reader
) -> Incident | None:
    """Return the problem of the previous answer's workload, or else the conversation's difference, if it lasts."""
    workloads = [ref for ref in previous_subjects if ref.kind in CONTROLLER_KINDS]
    for workload in workloads[:1]:
        problems = reader.diagnose(workload).ongoing_problems
        if problems and problems[0].problem.check != COMPARISON_CHECK_ID:
            return Incident(reader, tuple(workloads))
    if earlier is None:
        return None
    comparison = SubjectComparison(reader, earlier.namespace, earlier.name, earlier.stated_onset)
    difference = comparison.report.find_strongest_difference()
    if difference is None or difference.is_over or difference.trend == "better":
        return None
    suspect = comparison.find_suspect()
    subjects = (
        difference.workload,
        *([suspect.workload] if suspect else []),
        *filter(None, map(parse_object_ref, earlier.about)),
    )
    return Incident(reader, tuple(dict.fromkeys(subjects)), comparison)

"""Defines `Case`, the input that every cause rule gets in addition to the chain."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.tools.analysis.changes.model import GIT_ACTOR, Change, ChangeKind
from interlock.tools.analysis.changes.recorded_changes import list_recorded_changes, select_changes_in_effect
from interlock.tools.analysis.changes.timeline import TimelineEntry, is_cosmetic_field
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import CausalLink, Finding, Statement
from interlock.tools.analysis.diagnose.problem import Symptom
from interlock.tools.tool import ToolCall

CLOCK_TOLERANCE = timedelta(minutes=2)
"""The tolerance for comparing times.

The clocks of two machines differ by some seconds, and logs are read with a precision of one minute.
"""
_PEER_SYMPTOMS = frozenset({
    Symptom.UNREACHABLE, Symptom.REFUSED, Symptom.REQUEST_ERRORS, Symptom.LOG_ERROR, Symptom.BAD_INPUT, Symptom.SLOW,
    Symptom.STALLED, Symptom.STALE_DATA, Symptom.SATURATED, Symptom.CERTIFICATE, Symptom.MISCONFIGURED, Symptom.ALERT,
})  # fmt: skip
_MINUTES_PER_MONTH, _WEEK = 43_200, timedelta(days=7)


def get_logged_error(finding: Finding) -> str:
    """Return the line that the program logged about a fault, or an empty string if it logged none."""
    return finding.facts.get("line", "")


def format_change_actor(change: Change) -> str:
    """Format the actor of a change as a suffix, such as ` in Git` or ` with kubectl-edit`.

    Return an empty string if there is no actor.
    """
    return " in Git" if change.actor == GIT_ACTOR else change.actor and f" with {change.actor}"


@dataclass(frozen=True)
class Case:
    """The diagnosis context and the findings that relate to one chain.

    `onset` is the time when the problem began.
    """

    context: DiagnosisContext
    causal_links: Sequence[CausalLink]
    unchained_findings: Sequence[Finding]
    """Faults and changes that belong to no chain."""
    workload: ObjectRef
    symptom: Symptom
    onset: datetime | None

    @property
    def namespace(self) -> str:
        """The namespace of the problem."""
        return self.workload.namespace

    def list_suspect_peers(self, root: Finding) -> list[ObjectRef]:
        """List the called workloads whose changes may explain the error.

        These are the peers that the errors of this workload name. If the errors name none, they are all peers
        that it is configured to call. The list is empty if a peer cannot cause the symptom, or if the finding
        names a host but no peers and is not about a refused credential.
        """
        if self.symptom not in _PEER_SYMPTOMS or (
            root.facts.get("host") and not root.facts.get("peers") and root.check != "credential_refused"
        ):
            return []
        dependencies = {
            ref: dependency
            for ref, dependency in self.context.get_dependencies(self.workload).items()
            if ref in self.context.workloads
        }
        return [ref for ref, dependency in dependencies.items() if dependency.failed] or list(dependencies)

    def list_timeline_entries(self, refs: Collection[ObjectRef]) -> list[TimelineEntry]:
        """List the changes of the objects with their origins, starting one week before the problem began."""
        reader = self.context.changes
        return (
            reader.read_change_entries(refs, (self.onset or self.context.now) - _WEEK, self.onset)
            if reader
            else []
        )

    def list_changes_in_effect(
        self, kube_object: KubeObject, last_change: Change | None, kind: ChangeKind
    ) -> list[Change]:
        """List the edits or scalings of an object that are still in effect, newest first.

        `last_change` is the only change that the cluster shows without a history or Git.
        """
        ref, reader = build_ref(kube_object), self.context.changes
        if reader is None or not reader.can_read_git_history([ref]):
            cluster, since = self.context.cluster, (self.onset or self.context.now) - _WEEK
            recorded_changes = list_recorded_changes(cluster, ref, since) if cluster else []
            return select_changes_in_effect(
                [change for change in recorded_changes if change.kind == kind], last_change
            )
        from interlock.tools.analysis.changes.manifests import has_edited_value

        entries = sorted(
            self.list_timeline_entries([ref]), key=lambda timeline_entry: timeline_entry.at, reverse=True
        )
        changes = [
            timeline_entry.change
            for timeline_entry in entries
            if timeline_entry.change and timeline_entry.change.kind == kind and timeline_entry.change.actor
        ]
        return [
            change
            for change in changes
            if change.actor != GIT_ACTOR
            or any(
                not is_cosmetic_field(field) and has_edited_value(kube_object, field)
                for field in change.fields
            )
        ]

    def build_change_statement(self, change: Change) -> Statement:
        """Build a statement from the line of `recent_changes` that shows a change.

        For a Git commit, the evidence is the report of the diagnosis itself.
        """
        if change.actor == GIT_ACTOR:
            return Statement(change.lines[0])
        minutes = int((self.context.now - (change.at or self.context.now)).total_seconds() // 60) + 2
        namespace = change.subject.namespace
        call = ToolCall.from_arguments(
            "recent_changes",
            minutes=min(max(minutes, 1), _MINUTES_PER_MONTH),
            namespace=namespace,
            what=[change.kind],
        )
        return Statement(change.lines[0], (call,))

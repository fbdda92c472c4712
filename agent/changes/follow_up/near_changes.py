"""Lists the changes near the end or the return of a symptom, ours and those of others. It names no cause.

It lists all changes in the namespaces of the change and the symptom. Elsewhere, it lists those of what they need.
The text is for all who may read the change, so it names no Secret and no object of another namespace.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from math import ceil
from typing import TYPE_CHECKING

from interlock.agent.changes.follow_up.made_changes import list_targets
from interlock.agent.changes.follow_up.side_effects import WORKLOAD_KINDS, list_workload_pods
from interlock.agent.changes.follow_up.stopped_workloads import list_query_words
from interlock.agent.incidents.fix import find_made_time
from interlock.approvals.clusters.actions.end_change import KEEP_ACTION
from interlock.approvals.contract.writers import FIELD_MANAGER
from interlock.approvals.record.request_phrases import describe_change_request
from interlock.core.clock import parse_time
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import suppress_read_errors
from interlock.core.evidence.gaps import capture_gaps
from interlock.core.evidence.good_news import GoodNews, conclude_good_news
from interlock.core.identity import Principal
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.changes.model import Change as ClusterChange
from interlock.tools.analysis.changes.model import parse_changes_from_tool_data
from interlock.tools.analysis.dependencies.tool import DependencyReport

if TYPE_CHECKING:
    from interlock.agent.changes.follow_up.symptom_reader import SymptomReader
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.approvals.record.follow_ups import FollowUpStore
    from interlock.tools.registry import ToolRunner

CLOCK_TOLERANCE = timedelta(seconds=2)
"""Kubernetes gives times to the second, from its own clock."""
_LEAD_TIME = timedelta(minutes=5)
_TIME_AFTER_END = timedelta(minutes=1)
_MAX_OWN_CHANGES = 200
_MAX_LISTED_CHANGES = 12
_SCOPE_TEXT = "Not read: nodes and overwritten edits."
_READER_WITHOUT_GROUPS = Principal("follow-up:reader")


@dataclass(frozen=True)
class NearChange:
    """One entry of the list. `change` is set if Interlock made it. `is_judged` marks the verdict's own change."""

    at: datetime
    name: str
    change: Change | None = None
    is_judged: bool = False

    @property
    def text(self) -> str:
        return f"{self.name} at {self.at:%H:%M:%S}"


@dataclass(frozen=True)
class NearChanges:
    """The changes from `start` to `end`, oldest first. `gap` is a sentence about those that could not be read."""

    changes: Sequence[NearChange]
    start: datetime
    end: datetime
    gap: str

    def format_sentences(self) -> str:
        period = f"from {self.start:%H:%M:%S} to {self.end:%H:%M:%S} UTC"
        changes = list({change.text: change for change in self.changes}.values())
        if not changes:
            return self.gap or f"I found no change {period}. {_SCOPE_TEXT}"
        # A long list keeps this change, then Interlock's others, then the newest.
        ranking = sorted(changes, key=lambda change: (change.is_judged, bool(change.change), change.at))
        texts = [change.text for change in changes if change in ranking[-_MAX_LISTED_CHANGES:]]
        if left_out_count := len(changes) - len(texts):
            texts.append(f"{left_out_count} more")
        return (
            f"Changes that I found {period}: {format_name_list(texts, len(texts))}. {self.gap or _SCOPE_TEXT}"
        )


@dataclass(frozen=True)
class NearChangeFinder:
    """Every read runs as `requester`."""

    client: ChangeClient
    follow_ups: FollowUpStore
    requester: Principal
    tool_runner: ToolRunner
    reader: SymptomReader

    def find_changes_near_end(self) -> NearChanges:
        """Begin shortly before the change, because one that acts slowly is made long before the end."""
        start = min(self.reader.end.at, self.reader.written_at) - _LEAD_TIME
        end = min(self.reader.end.at + _TIME_AFTER_END, self.reader.now)
        return self.find_changes(start, end)

    def find_changes(self, start: datetime, end: datetime) -> NearChanges:
        with capture_gaps() as gap_log:
            needs = self._read_needs()
            cluster_changes, is_whole = self._read_cluster_changes(needs or (), start)
            new_pods = self._read_new_pods(needs or (), cluster_changes or (), start)
        own_changes = list(self._iter_own_changes(needs or ()))
        changes = [
            *own_changes,
            *self._iter_foreign_changes(cluster_changes or (), own_changes),
            *(new_pods or ()),
        ]
        has_no_gap = isinstance(conclude_good_news("none found", gap_log.list_gaps()), GoodNews)
        gap = ""
        if cluster_changes is None:
            gap = "I could not read the changes of others."
        elif needs is None or new_pods is None or not (is_whole and has_no_gap):
            gap = "I could not read every kind of change."
        changes = [change for change in changes if start <= change.at <= end]
        return NearChanges(sorted(changes, key=lambda change: change.at), start, end, gap)

    @property
    def _namespaces(self) -> set[str]:
        reader = self.reader
        return {reader.change.namespace, reader.namespace, *(ref.namespace for ref in reader.objects)} - {""}

    def _read_needs(self) -> list[ObjectRef] | None:
        """Return the symptom's workloads and what they need, or None if that cannot be read."""
        reader = self.reader
        query_words = list_query_words(reader.measured.probe.query) if reader.measured else []
        needs: list[ObjectRef] = []
        with suppress_read_errors():
            for namespace in sorted(self._namespaces):
                names = [*query_words, *(ref.name for ref in reader.objects if ref.namespace == namespace)]
                evidence = self.tool_runner.call_tool(
                    "dependencies", {"namespace": namespace, "needs_of": [*names]}
                )
                needs += evidence.parse_data(DependencyReport).needs
            return needs
        return None

    def _read_cluster_changes(
        self, needs: Sequence[ObjectRef], start: datetime
    ) -> tuple[list[ClusterChange] | None, bool]:
        """Return the changes, or None if no namespace could be read, and whether all could."""
        tool_runner = self.tool_runner
        # The clock of another replica can be ahead.
        elapsed_time = max(tool_runner.clock.now() - start, timedelta())
        minutes = ceil(elapsed_time / timedelta(minutes=1)) + 1
        namespaces = {*self._namespaces, *(ref.namespace for ref in needs)} - {""}
        changes: list[ClusterChange] = []
        read_count = 0
        for namespace in sorted(namespaces):
            with suppress_read_errors():
                evidence = tool_runner.call_tool(
                    "recent_changes", {"namespace": namespace, "minutes": minutes}
                )
                for change in parse_changes_from_tool_data(evidence.data):
                    if namespace in self._namespaces or change.subject in needs:
                        changes.append(change)
                read_count += 1
        if not read_count:
            return None, False
        with suppress_read_errors():
            return [*changes, *self._iter_earlier_rollouts(changes)], read_count == len(namespaces)
        return changes, False

    def _iter_earlier_rollouts(self, changes: Sequence[ClusterChange]) -> Iterator[ClusterChange]:
        """A namespace's changes have only the newest rollout of each workload, so ours would hide a colleague's."""
        known_revisions = {(change.subject, change.revision) for change in changes if change.revision}
        for workload in sorted({workload for workload, _ in known_revisions}):
            args = {"kind": workload.kind.lower(), "namespace": workload.namespace, "name": workload.name}
            for rollout in parse_changes_from_tool_data(
                self.tool_runner.call_tool("rollout_history", args).data
            ):
                # The first revision is listed as the workload's creation.
                if rollout.revision != 1 and (workload, rollout.revision) not in known_revisions:
                    yield rollout

    def _read_new_pods(
        self, needs: Sequence[ObjectRef], changes: Sequence[ClusterChange], start: datetime
    ) -> list[NearChange] | None:
        """The cluster records no deletion of a pod. It shows only as a new pod of a workload that did not change."""
        new_pods = []
        with suppress_read_errors():
            for workload in needs:
                if workload.kind not in WORKLOAD_KINDS or workload.namespace not in self._namespaces:
                    continue
                change_times = [change.at for change in changes if change.subject == workload and change.at]
                name = f"a new pod of {self._name_object(workload)}"
                for pod in list_workload_pods(self.tool_runner, workload):
                    created_at = parse_time(pod.created)
                    if created_at >= start and not any(_is_soon_after(created_at, at) for at in change_times):
                        new_pods.append(NearChange(created_at, name))
            return new_pods
        return None

    def _iter_own_changes(self, needs: Sequence[ObjectRef]) -> Iterator[NearChange]:
        change = self.reader.change
        changed_at = self.reader.progress.changed_at or self.reader.written_at
        yield NearChange(changed_at, "this change", change, is_judged=True)
        for other in self.client.list_visible_changes(self.requester, limit=_MAX_OWN_CHANGES):
            made_at = find_made_time(other)
            if made_at is None or other.id == change.id or other.action == KEEP_ACTION:
                continue
            is_near = (
                other.namespace in ("", *self._namespaces)
                or (change.conversation and other.conversation == change.conversation)
                or not set(list_targets(other)).isdisjoint(needs)
            )
            if is_near and other.cluster == change.cluster:
                yield NearChange(made_at, self._name_own_change(other), other)

    def _name_own_change(self, other: Change) -> str:
        """An id is masked for each reader who may not open it. Its words are for all, so all must be allowed."""
        is_in_namespace = set(other.namespaces) <= set(self.reader.change.namespaces)
        if is_in_namespace and self.client.can_all_read_sources([_READER_WITHOUT_GROUPS], other):
            return f"{other.id} ({describe_change_request(other.action, other.args)})"
        return other.id

    def _iter_foreign_changes(
        self, cluster_changes: Sequence[ClusterChange], own_changes: Sequence[NearChange]
    ) -> Iterator[NearChange]:
        """Leave out the cluster's record of our own writes, and the steps of a rollout."""
        # Of the changes that Kubernetes makes, only an autoscaler's has an actor.
        changes = [change for change in cluster_changes if change.actor or not change.automatic]
        for own_change in own_changes:
            for record in self._iter_records_of_write(own_change, changes):
                changes.remove(record)
        for change in changes:
            if change.at:
                yield NearChange(change.at, f"the {change.kind} of {self._name_object(change.subject)}")

    def _iter_records_of_write(
        self, own_change: NearChange, changes: Sequence[ClusterChange]
    ) -> Iterator[ClusterChange]:
        """Yield at most one record for each object, so that another person's write at that time stays listed."""
        assert own_change.change
        for target in list_targets(own_change.change):
            records = [change for change in changes if change.subject == target]
            records = [record for record in records if record.actor in ("", FIELD_MANAGER)]
            if not records:
                continue
            finished_at = self.follow_ups.find_finish_time(own_change.change.id) or own_change.at
            start = own_change.at - CLOCK_TOLERANCE
            end = finished_at + CLOCK_TOLERANCE
            yield from [record for record in records if record.at and start <= record.at <= end][-1:]

    def _name_object(self, ref: ObjectRef) -> str:
        if ref.namespace != self.reader.change.namespace:
            return "an object outside this namespace"
        return "a Secret" if ref.kind == "Secret" else f"{ref.kind} {ref.name}"


def _is_soon_after(created_at: datetime, changed_at: datetime) -> bool:
    return changed_at - CLOCK_TOLERANCE <= created_at <= changed_at + _TIME_AFTER_END

"""Looks for a change by someone else that could have ended a symptom.

Only a change of the workload, its configuration or its dependencies counts.
The writes of the fix itself, and what controllers do in response, are not such a change.

An autoscaler's scaling, and a controller's reload within a minute of a ConfigMap's edit, are part of the fix.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from math import ceil
from typing import TYPE_CHECKING

from interlock.agent.changes.follow_up.symptom import list_affected_objects
from interlock.agent.changes.follow_up.thread_fix import list_step_targets
from interlock.approvals.contract.writers import FIELD_MANAGER
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.core.clock import parse_time
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import Forbidden, PolicyDenied, Unreachable
from interlock.core.evidence.good_news import GoodNews, Unproven, conclude_good_news
from interlock.core.text.wording import format_name_list, format_time_of_day
from interlock.tools.analysis.changes.model import Change, FieldChange, parse_changes_from_tool_data
from interlock.tools.analysis.dependencies.tool import DependencyReport
from interlock.tools.registry import ToolRunner

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change as ApprovedChange
    from interlock.core.identity import Principal

CLOCK_TOLERANCE = timedelta(seconds=2)
"""Kubernetes gives times to the second, from its own clock."""
_MAX_MERGE_DETECTION_DELAY = timedelta(minutes=3)
_ASSUMED_EXECUTION_TIME = timedelta(seconds=30)
_MAX_RELOAD_DELAY = timedelta(minutes=1)
_RELOADER_VARIABLE_PREFIX = "STAKATER_"
_LASTING_GAPS = ("denied", "restricted", "cut")
"""Most installations may not list Secrets, so these must not prevent every good verdict."""


@dataclass(frozen=True)
class OtherChangeSearch:
    """The result of looking for other changes. No `changes` means that there are none only if all was read."""

    changes: Sequence[Change]
    is_whole: bool
    all_changes: Sequence[Change]
    needs: Sequence[ObjectRef]


@dataclass(frozen=True)
class Execution:
    """When one change of a fix wrote to the cluster.

    `targets` is None if its objects are not known, as for a task or a sync. `users` use a changed ConfigMap.
    """

    began_at: datetime
    ended_at: datetime
    targets: Sequence[ObjectRef] | None = None
    users: Sequence[ObjectRef] = ()

    def explains_change(self, change: Change, changes: Sequence[Change]) -> bool:
        """Return whether a change that the cluster shows is this execution, or a controller's reaction to it."""
        if change.at is None or change.at < self.began_at - CLOCK_TOLERANCE:
            return False
        if change.subject in self.users and _is_reload(change):
            return change.at <= self.ended_at + _MAX_RELOAD_DELAY
        if self.targets is None:
            return change.at <= self.ended_at or had_rollback_begun(change, changes, self.ended_at)
        if change.subject not in self.targets or change.actor not in ("", FIELD_MANAGER):
            return False
        is_during_execution = change.at <= self.ended_at + CLOCK_TOLERANCE
        return is_during_execution or had_rollback_begun(change, changes, self.ended_at)


def load_execution(
    client: ChangeClient, requester: Principal, change: ApprovedChange, tool_runner: ToolRunner
) -> Execution | None:
    """Return when and where a change took effect, or None if no record shows it."""
    step_targets = list_step_targets(change)
    targets = [target for target in step_targets if target]
    config_maps = [target for target in targets if target.kind == "ConfigMap"]
    users = [user for config_map in config_maps for user in list_affected_objects(tool_runner, config_map)]
    if change.follow_up and (synced_at := change.follow_up.find_stage_time("synced")):
        merged_at = change.follow_up.find_stage_time("merged") or synced_at
        return Execution(merged_at - _MAX_MERGE_DETECTION_DELAY, synced_at, users=users)
    time_by_event = {
        str(event["event"]): parse_time(str(event["at"]))
        for event in client.get_change_history(requester, change.id)
    }
    began_at = time_by_event.get("claim")
    if began_at is None:
        return None
    ended_at = time_by_event.get("succeed") or time_by_event.get("fail") or began_at
    changed_at = change.follow_up.changed_at if change.follow_up else None
    if changed_at and began_at > changed_at:
        # The executor's clock is ahead of the follow-up's, as it is when the demo plays a recording.
        began_at = changed_at - _ASSUMED_EXECUTION_TIME
        ended_at = changed_at
    return Execution(began_at, ended_at, targets=None if None in step_targets else targets, users=users)


def find_other_changes(
    tool_runner: ToolRunner,
    names_by_namespace: Mapping[str, Sequence[str]],
    executions: Sequence[Execution],
    *,
    start: datetime,
    end: datetime,
) -> OtherChangeSearch:
    """Look for deliberate changes of what the named workloads need, which no execution explains.

    Raises an InterlockError if a read fails. A refused kind or namespace only makes the search partial.
    """
    evidence = [
        tool_runner.call_tool("dependencies", {"namespace": namespace, "needs_of": [*names]})
        for namespace, names in names_by_namespace.items()
    ]
    needs = [ref for result in evidence for ref in result.parse_data(DependencyReport).needs]
    needs += [target for execution in executions for target in execution.targets or ()]
    # The read begins earlier, because the first scaling of a rollback tells when that rollback began.
    elapsed_time = max(tool_runner.clock.now() - start, timedelta())  # another replica's clock can be ahead
    minutes = ceil(elapsed_time / timedelta(minutes=1)) + 1
    changes: list[Change] = []
    is_whole = True
    for namespace in sorted({*names_by_namespace, *(ref.namespace for ref in needs)} - {""}):
        try:
            evidence.append(
                tool_runner.call_tool("recent_changes", {"namespace": namespace, "minutes": minutes})
            )
            changes += parse_changes_from_tool_data(evidence[-1].data)
        except Forbidden, PolicyDenied:
            if namespace in names_by_namespace:
                raise
            is_whole = False
    news = conclude_good_news("none found", [gap for result in evidence for gap in result.gaps])
    if isinstance(news, Unproven) and any(gap.reason not in _LASTING_GAPS for gap in news.gaps):
        raise Unreachable(news.gap.text)
    other_changes = []
    for change in changes:
        if change.automatic or not _is_change_related(change, needs):
            continue
        if change.at is None or not start < change.at <= end or had_rollback_begun(change, changes, start):
            continue
        if not any(execution.explains_change(change, changes) for execution in executions):
            other_changes.append(change)
    return OtherChangeSearch(other_changes, is_whole and isinstance(news, GoodNews), changes, needs)


def _is_change_related(change: Change, needs: Sequence[ObjectRef]) -> bool:
    """A quota applies to every pod, and nothing tells which pods a removed policy selected."""
    kind = change.subject.kind
    if kind == "ResourceQuota" or (kind, change.kind) == ("NetworkPolicy", "removal"):
        return True
    return change.subject in needs and kind not in ("Pod", "Job")


def describe_changes(changes: Sequence[Change], namespace: str, now: datetime) -> str:
    """Name changes for the readers of a namespace, who may not be allowed to list its Secrets."""
    descriptions = []
    for change in changes:
        subject = change.subject
        name = "a Secret" if subject.kind == "Secret" else f"{subject.kind} {subject.name}"
        if subject.namespace != namespace:
            name = "an object outside this namespace"
        descriptions.append(f"the {change.kind} of {name} at {format_time_of_day(change.at or now, now)}")
    return format_name_list(list(dict.fromkeys(descriptions)))


def _is_reload(change: Change) -> bool:
    """Return whether a rollout only makes pods read their settings again, and no person's restart caused it."""
    return change.kind == "rollout" and bool(change.fields) and all(map(_is_reload_marker, change.fields))


def is_only_restart(change: Change) -> bool:
    """Return whether a rollout changed nothing but a marker, whoever set it."""
    fields = [field for field in change.fields if RESTARTED_AT_ANNOTATION not in field.path]
    return change.kind == "rollout" and all(map(_is_reload_marker, fields))


def _is_reload_marker(field: FieldChange) -> bool:
    if field.path.startswith("metadata.annotations"):
        return RESTARTED_AT_ANNOTATION not in field.path
    return field.name.startswith(_RELOADER_VARIABLE_PREFIX)


def had_rollback_begun(change: Change, changes: Sequence[Change], moment: datetime) -> bool:
    """Return whether a rollback started its first pod by that moment.

    A rollback reuses a ReplicaSet, which keeps only the time of its last scaling. So the rollback that a sync
    starts can be dated after that sync.
    """
    related_changes = [other for other in changes if other.subject == change.subject and other is not change]
    if change.kind != "rollback" or not all(other.automatic for other in related_changes):
        return False
    start_times = [
        scaling.at
        for scaling in related_changes
        if scaling.at and any(field.old == "0" for field in scaling.fields)
    ]
    return bool(start_times) and max(start_times) <= moment

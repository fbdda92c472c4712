"""Turns the versions in a cluster's history into changes, and merges them with those that the cluster shows.

The cluster shows only the last edit of an object, and not its old values. Where the history has the same edit,
its version takes that edit's place.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta

from interlock.core.clock import format_time
from interlock.core.clusters.history_records import RESOURCE_BY_VERSIONED_KIND
from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import Forbidden
from interlock.core.formats.mappings import group_items
from interlock.core.history.versions import ObjectVersion
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.changes.edits import build_change, join_field_descriptions
from interlock.tools.analysis.changes.fields import shorten_old_and_new_values
from interlock.tools.analysis.changes.model import Change, FieldChange
from interlock.tools.analysis.changes.timeline import is_cosmetic_field
from interlock.tools.analysis.changes.version_diffs import REPLICAS_PATH, VersionDiff, diff_version

_SAME_CHANGE_WINDOW = timedelta(seconds=5)
_AUTOSCALER_MANAGER_PREFIX = "kube-"


def merge_recorded_changes(live_changes: Sequence[Change], versions: Iterable[ObjectVersion]) -> list[Change]:
    """Return the changes that the cluster shows together with those of the history, each change once."""
    changes_by_subject = group_items(live_changes, lambda change: change.subject)
    recorded_changes: list[Change] = []
    for version in versions:
        if version.change == "baseline":
            continue
        subject_changes = changes_by_subject.setdefault(version.ref, [])
        simultaneous_changes = [
            change
            for change in subject_changes
            if change.at and abs(change.at - version.at) <= _SAME_CHANGE_WINDOW
        ]
        rollouts = [change for change in simultaneous_changes if change.kind in ("rollout", "rollback")]
        version_changes = build_version_changes(version, has_rollout=bool(rollouts))
        replaced_kinds = {change.kind for change in version_changes}
        for change in simultaneous_changes:
            if change.kind in replaced_kinds and not change.automatic:
                subject_changes.remove(change)
        if rollouts and version.manager and not rollouts[0].actor and diff_version(version).template_fields:
            subject_changes[subject_changes.index(rollouts[0])] = _add_manager_to_rollout(
                rollouts[0], version.manager
            )
        recorded_changes += version_changes
    return [*(change for changes in changes_by_subject.values() for change in changes), *recorded_changes]


def build_version_changes(version: ObjectVersion, *, has_rollout: bool = False) -> list[Change]:
    """Return the creation, removal, scaling and edit that a version shows.

    With `has_rollout`, changes of the pod template are left to the rollout. An autoscaler's scaling is left
    to its event, which gives the reason.
    """
    at = version.at.replace(microsecond=0)
    manager_clause = f" by {version.manager}" if version.manager else ""
    gap_clause = " (while the history was not recorded)" if version.is_after_gap else ""
    if version.change == "created":
        return [build_change("creation", version.ref, at, f"created{manager_clause}", actor=version.manager)]
    if version.change == "deleted":
        return [build_change("removal", version.ref, at, f"deleted{gap_clause}")]
    diff, changes = diff_version(version), []
    is_autoscaled = version.subresource == "scale" and version.manager.startswith(_AUTOSCALER_MANAGER_PREFIX)
    for field in diff.other_fields:
        if field.path == REPLICAS_PATH and not is_autoscaled:
            description = f"scaled from {field.old} to {field.new}{manager_clause}{gap_clause}"
            changes.append(
                build_change("scaling", version.ref, at, description, actor=version.manager, fields=(field,))
            )
    if fields := _select_edited_fields(diff, has_rollout=has_rollout):
        description = f"edited{manager_clause}{gap_clause}: {_format_fields(fields)}"
        changes.append(
            build_change("edit", version.ref, at, description, actor=version.manager, fields=fields)
        )
    return changes


def list_recorded_changes(cluster: ClusterReads, ref: ObjectRef, since: datetime) -> list[Change]:
    """Return the changes of one object that the history has and the user may read, newest first."""
    if ref.kind == "Job" or ref.kind not in RESOURCE_BY_VERSIONED_KIND:
        return []
    try:
        page = cluster.read_history(
            RESOURCE_BY_VERSIONED_KIND[ref.kind], ref.namespace, name=ref.name, since=since
        )
    except Forbidden:
        return []
    return merge_recorded_changes((), map(ObjectVersion.from_record, page.records))


def describe_history_gaps(cluster: ClusterReads, namespace: str, since: datetime, now: datetime) -> list[str]:
    """Return a note on the periods of a window that the history lacks, if the cluster has a history."""
    try:
        page = cluster.read_history("configmaps", namespace or None, since=now, limit=1)
    except Forbidden:
        return []
    gaps = page.find_gaps(since, now) if page.periods else []
    spans = [f"{format_time(gap.start)} to {format_time(gap.end)}" for gap in reversed(gaps)]
    return (
        [f"the history has no record from {format_name_list(spans)}; edits of that time may lack old values"]
        if spans
        else []
    )


def select_changes_in_effect(recorded_changes: Sequence[Change], last_change: Change | None) -> list[Change]:
    """Return the changes that set a value which no later change replaced, newest first.

    `recorded_changes` are newest first. `last_change` is what the cluster shows; it counts if it is later.
    """
    changes, replaced_paths = [], set[str]()
    for change in recorded_changes:
        paths = {field.path for field in change.fields if not is_cosmetic_field(field)}
        if paths - replaced_paths:
            changes.append(change)
        replaced_paths |= paths
    newest_time = recorded_changes[0].at if recorded_changes else None
    if last_change and (
        newest_time is None or (last_change.at or newest_time) > newest_time + _SAME_CHANGE_WINDOW
    ):
        changes.insert(0, last_change)
    return changes


def _select_edited_fields(diff: VersionDiff, *, has_rollout: bool) -> tuple[FieldChange, ...]:
    fields = [field for field in diff.other_fields if field.path != REPLICAS_PATH]
    if has_rollout:
        fields = [field for field in fields if not is_cosmetic_field(field)]
    else:
        fields += diff.template_fields
    return tuple(sorted(fields, key=is_cosmetic_field))


def _format_fields(fields: Sequence[FieldChange]) -> str:
    descriptions = [f"{field.name}: {' -> '.join(shorten_old_and_new_values(field))}" for field in fields]
    return join_field_descriptions(descriptions)


def _add_manager_to_rollout(rollout: Change, manager: str) -> Change:
    return rollout.model_copy(
        update={"actor": manager, "lines": (f"{rollout.lines[0]} (by {manager})", *rollout.lines[1:])}
    )

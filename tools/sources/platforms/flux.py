"""Reads the Kustomizations and HelmReleases of Flux, and their sync history, from their objects in the cluster.

A source without a known commit prevents good news about a merge if it deploys one of the merge's objects, or
if nothing else deploys the merge. If several commits give the same manifests, Flux remembers the last, and
the responsible one is found by its time. Repeated reverts can hide a sync, which is reported.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from itertools import permutations

import durationpy

from interlock.core.clusters.flux_sources import FluxSource, parse_commit
from interlock.core.clusters.gitops import HELM_RELEASES, KUSTOMIZATIONS, get_flux_owner
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.sources.platforms.forge import CommitPeriod
from interlock.tools.sources.platforms.gitops import (
    ASSUMED_APPLY_DURATION,
    Application,
    GitRange,
    Sync,
    describe_revisions,
)

_USUAL_INTERVAL, _COMMIT_CLOCK_TOLERANCE = timedelta(minutes=10), timedelta(minutes=1)
_MAX_HISTORY_ENTRIES = 50
"""Flux itself keeps five."""
_FLUX_FAILED_OBJECT_PATTERN = compile_linear(
    r"\b([A-Z]\w+)/([a-z0-9-]+)/([a-z0-9][a-z0-9.-]*[a-z0-9]) (?:dry-run|apply) failed"
)


@dataclass(frozen=True)
class _Snapshot:
    """An entry of a Kustomization's history.

    Flux has one entry for each rendered state and outcome. A later reconciliation with the same result keeps
    `first_at`, and overwrites `last_at` and `revision`.
    """

    digest: str
    first_at: datetime
    last_at: datetime
    revision: str
    outcome: str
    duration: timedelta
    is_repeated: bool

    @property
    def is_applied(self) -> bool:
        return self.outcome in ("ReconciliationSucceeded", "HealthCheckFailed")

    def get_last_time_before(self, at: datetime) -> datetime:
        return self.last_at if self.last_at <= at else self.first_at


def parse_flux_kustomization(
    kustomization: KubeObject, live_objects: Sequence[KubeObject], source: FluxSource
) -> Application:
    """Parse a Flux Kustomization with its resolved source.

    Flux stores its history from version 2.7 on.
    """
    ready_condition = kustomization.get_condition("Ready")
    syncs = sorted(_iter_history_syncs(kustomization, source), key=lambda sync: sync.ended_at)
    if ready_condition.get_text("status") == "False" and (
        at := ready_condition.get_time("lastTransitionTime")
    ):
        message = ready_condition.get_text("message") or ready_condition.get_text("reason")
        rejected_objects = frozenset(
            ObjectRef(match[1], match[2], match[3]) for match in _FLUX_FAILED_OBJECT_PATTERN.finditer(message)
        )
        last_sync = (
            syncs.pop()
            if syncs and syncs[-1].failure == ready_condition.get_text("reason")
            else Sync("", at, at)
        )
        syncs.append(replace(last_sync, failure=message, rejected_objects=rejected_objects))
    objects = {
        *iter_inventory_objects(kustomization),
        *_iter_objects_labelled_with_owner(kustomization, KUSTOMIZATIONS, live_objects),
    }
    namespace = kustomization.get_text("spec", "targetNamespace")
    return Application(
        "Flux", build_ref(kustomization), KUSTOMIZATIONS, frozenset(objects), tuple(syncs), namespace
    )


def parse_flux_helm_release(helm_release: KubeObject, live_objects: Sequence[KubeObject]) -> Application:
    """Parse a Flux HelmRelease and its history. Its Helm values are not read."""
    message = helm_release.get_condition("Released").get_text("message")
    history = sorted(
        helm_release.get_children("status", "history"),
        key=lambda history_entry: history_entry.get_int("version") or 0,
    )
    syncs = tuple(
        Sync(
            f"revision {history_entry.get_text('version')}, chart {history_entry.get_text('chartName')} {history_entry.get_text('chartVersion')}", started_at, started_at + ASSUMED_APPLY_DURATION,
            failure=((history_entry is history[-1] and message) or "failed") if history_entry.get_text("status") == "failed" else "",
            has_new_settings=True,
        )
        for history_entry in history
        if (started_at := history_entry.get_time("lastDeployed"))
    )  # fmt: skip
    return Application(
        "Flux",
        build_ref(helm_release),
        HELM_RELEASES,
        frozenset(_iter_objects_labelled_with_owner(helm_release, HELM_RELEASES, live_objects)),
        syncs,
    )


def list_release_inputs(helm_release: KubeObject) -> set[ObjectRef]:
    """Return the HelmRelease, and the ConfigMaps and Secrets from which it takes values."""
    return {build_ref(helm_release)} | {
        ObjectRef(reference.get_text("kind"), helm_release.namespace, reference.get_text("name"))
        for reference in helm_release.get_children("spec", "valuesFrom")
    }


def describe_history_gap(kustomization: KubeObject) -> str:
    """Return which syncs a Kustomization's history does not show, or '' if it has no gap."""
    snapshots = _parse_history(kustomization)
    if not snapshots and kustomization.get_text("status", "lastAppliedRevision"):
        return f"syncs of {kustomization}, which has no history before Flux 2.7"
    applied = [snapshot for snapshot in snapshots if snapshot.is_applied]
    if any(
        earlier.digest != later.digest and earlier.first_at < later.first_at < earlier.last_at < later.last_at
        for earlier, later in permutations(applied, 2)
    ):
        return f"some syncs of {kustomization}, whose history merges the states that it returned to"
    return ""


def _parse_history(kustomization: KubeObject) -> list[_Snapshot]:
    return [
        _Snapshot(
            digest=entry.get_text("digest"),
            first_at=first_at,
            last_at=entry.get_time("lastReconciled") or first_at,
            revision=parse_commit(
                entry.get_text("metadata", "originRevision") or entry.get_text("metadata", "revision")
            ),
            outcome=entry.get_text("lastReconciledStatus"),
            duration=_parse_go_duration(entry.get_text("lastReconciledDuration")),
            is_repeated=entry.get_int("totalReconciliations") != 1,
        )
        for entry in kustomization.get_children("status", "history")[:_MAX_HISTORY_ENTRIES]
        if (first_at := entry.get_time("firstReconciled"))
    ]


def _iter_history_syncs(kustomization: KubeObject, source: FluxSource) -> Iterator[Sync]:
    """Yield the sync that first reached each state, and the last sync that returned to it."""
    snapshots = _parse_history(kustomization)
    interval = _parse_go_duration(kustomization.get_text("spec", "interval")) or _USUAL_INTERVAL
    applied = sorted(
        (snapshot for snapshot in snapshots if snapshot.is_applied), key=lambda snapshot: snapshot.last_at
    )

    def build_sync(
        snapshot: _Snapshot,
        started_at: datetime,
        ended_at: datetime,
        previous_revision: str,
        since: datetime | None,
    ) -> Sync:
        version = describe_revisions([snapshot.revision])
        period = (
            CommitPeriod(since, ended_at + _COMMIT_CLOCK_TOLERANCE) if snapshot.is_repeated or since else None
        )
        git_range = GitRange(
            source.url,
            source.folder,
            snapshot.revision,
            previous_revision,
            period,
            can_include_other_paths=True,
        )
        return Sync(
            f"a revision up to {version}" if snapshot.is_repeated and version else version,
            started_at,
            ended_at,
            () if source.describe_commit_gap() else (git_range,),
            failure="" if snapshot.outcome == "ReconciliationSucceeded" else snapshot.outcome,
        )

    for snapshot in snapshots:
        # The recorded time is the end of the sync, and only the duration of the last reconciliation is stored.
        duration = (
            max(snapshot.duration, ASSUMED_APPLY_DURATION) if snapshot.is_repeated else snapshot.duration
        )
        started_at = snapshot.first_at - duration
        earlier = [other for other in applied if other.first_at < snapshot.first_at]
        predecessor = max(
            earlier, key=lambda other: other.get_last_time_before(snapshot.first_at), default=None
        )
        if predecessor and predecessor.last_at > snapshot.first_at:
            # Flux returned to the predecessor and overwrote its revision, so only its first time is left.
            yield build_sync(snapshot, started_at, snapshot.first_at, "", predecessor.first_at)
        else:
            yield build_sync(
                snapshot, started_at, snapshot.first_at, predecessor.revision if predecessor else "", None
            )
        interrupting = [other for other in applied if snapshot.first_at < other.last_at < snapshot.last_at]
        if (
            snapshot.is_applied
            and interrupting
            and (left_state := interrupting[-1]).digest != snapshot.digest
        ):
            # The return has no time of its own. It came within one interval after the other state was last seen.
            ended_at = min(snapshot.last_at, left_state.last_at + interval + duration)
            yield build_sync(snapshot, left_state.last_at, ended_at, left_state.revision, None)


def _iter_objects_labelled_with_owner(
    owner: KubeObject, resource: str, live_objects: Sequence[KubeObject]
) -> Iterator[ObjectRef]:
    return (
        build_ref(live_object)
        for live_object in live_objects
        if get_flux_owner(live_object.labels, resource) == (owner.namespace, owner.name)
    )


def iter_inventory_objects(kustomization: KubeObject) -> Iterator[ObjectRef]:
    """Yield the objects in a Kustomization's inventory.

    The id of an entry has the form `NAMESPACE_NAME_GROUP_KIND`.
    """
    for entry in kustomization.get_children("status", "inventory", "entries"):
        parts = entry.get_text("id").split("_")
        if len(parts) == 4:
            yield ObjectRef(parts[3], parts[0], parts[1])


def _parse_go_duration(text: str) -> timedelta:
    """Parse a duration in Go's format, such as `1m2.5s`. The result is at most one day."""
    try:
        return min(abs(durationpy.from_str(text)), timedelta(days=1))
    except durationpy.DurationError:
        return timedelta()

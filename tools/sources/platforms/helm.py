"""Reads Helm releases from the labels of the Secrets in which Helm stores them.

Threat: the values of a release contain passwords. Mechanism: only the metadata of the Secrets is requested,
so no release is ever unpacked.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import InterlockError
from interlock.core.formats.mappings import group_items
from interlock.tools.sources.platforms.gitops import ASSUMED_APPLY_DURATION, Application, Sync
from interlock.tools.sources.platforms.shapes import Endpoint, EndpointState

HELM, RELEASE = "Helm", "Release"
_STATE_BY_STATUS: Mapping[str, EndpointState] = {
    "deployed": "ready", "failed": "failed", "uninstalled": "stopped", "uninstalling": "updating", "pending-install": "updating",
    "pending-upgrade": "updating", "pending-rollback": "updating",
}  # fmt: skip
_HELM_LABEL_SELECTOR, _MAX_WORKLOADS_CHECKED = "app.kubernetes.io/managed-by=Helm", 100
"""Selects objects that Helm may manage.

Objects that Argo CD renders from a chart also have this label, but have no release.
"""
_REASON_NOT_READ_MESSAGE = "Helm keeps the reason beside the values, which are not read: see helm history"


def get_helm_release_ref(kube_object: KubeObject) -> ObjectRef | None:
    """Return the Helm release that the object's annotations name, or None."""
    namespace, name = (
        kube_object.annotations.get(f"meta.helm.sh/release-{key}", "") for key in ("namespace", "name")
    )
    return ObjectRef(RELEASE, namespace, name) if namespace and name else None


def has_helm_workloads(cluster: ClusterReads) -> bool:
    """Return whether Helm has installed a Deployment or a StatefulSet.

    Callers check this before they list Helm's Secrets, because few users may list Secrets. At most 100
    objects of each kind are checked, and a kind that cannot be listed counts as having none.
    """
    for kind in ("deployments.apps", "statefulsets.apps"):
        with suppress(InterlockError):
            listing = cluster.list_metadata(
                kind, label_selector=_HELM_LABEL_SELECTOR, limit=_MAX_WORKLOADS_CHECKED
            )
            if any(map(get_helm_release_ref, listing.objects)):
                return True
    return False


def read_release_revisions(cluster: ClusterReads, namespace: str | None) -> dict[ObjectRef, list[KubeObject]]:
    """Return the Secret metadata of every revision of every release, oldest first.

    Errors from the cluster are raised to the caller.
    """
    secrets = cluster.list_metadata("secrets", namespace, label_selector="owner=helm").objects
    records = sorted(filter(_parse_revision_number, secrets), key=_parse_revision_number)
    return group_items(
        records, lambda record: ObjectRef(RELEASE, record.namespace, record.labels.get("name", ""))
    )


def build_release_application(
    release: ObjectRef, records: Sequence[KubeObject], live_objects: Sequence[KubeObject]
) -> Application:
    """Convert a Helm release to an `Application`.

    It has one sync per revision, and those of `live_objects` that belong to the release.
    """
    syncs = tuple(
        Sync(f"revision {_parse_revision_number(record)}", started_at, _estimate_revision_end_time(record, started_at), failure=_REASON_NOT_READ_MESSAGE if _get_release_status(record) == "failed" else "")
        for record in records
        if (started_at := record.created_at)
    )  # fmt: skip
    objects = (
        build_ref(live_object) for live_object in live_objects if get_helm_release_ref(live_object) == release
    )
    return Application(HELM, release, "secrets", frozenset(objects), syncs)


def build_release_endpoint(release: ObjectRef, records: Sequence[KubeObject]) -> Endpoint:
    """Return the state of a Helm release as an `Endpoint`.

    After a failed upgrade, Helm still marks the previous revision as deployed.
    """
    newest = records[-1]
    state = _STATE_BY_STATUS.get(_get_release_status(newest), "unknown")
    return Endpoint(
        source=HELM, name=release.name, namespace=release.namespace, state=state, status=_get_release_status(newest),
        why=_REASON_NOT_READ_MESSAGE if state == "failed" else "", updated=newest.created_at,
        serving=tuple(f"revision {_parse_revision_number(record)}" for record in records if _get_release_status(record) == "deployed")[-1:],
        wanted=(f"revision {_parse_revision_number(newest)}",) if state in ("failed", "updating") else (),
    )  # fmt: skip


def _estimate_revision_end_time(record: KubeObject, started_at: datetime) -> datetime:
    """Estimate when Helm finished applying a revision.

    The `modifiedAt` label is the time of the last status change. For a superseded revision that is the time
    of the next revision, so the label is used only for deployed and failed revisions. Otherwise the revision
    is assumed to have taken `ASSUMED_APPLY_DURATION`.
    """
    modified = record.labels.get("modifiedAt", "")
    if _get_release_status(record) in ("deployed", "failed") and modified.isdecimal() and len(modified) <= 10:
        return max(datetime.fromtimestamp(int(modified), UTC), started_at)
    return started_at + ASSUMED_APPLY_DURATION


def _parse_revision_number(record: KubeObject) -> int:
    number = record.labels.get("version", "")
    return int(number) if number.isdecimal() else 0


def _get_release_status(record: KubeObject) -> str:
    return record.labels.get("status", "")

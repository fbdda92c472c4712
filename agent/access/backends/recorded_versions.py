"""Finds the recorded version that a change request names."""

from __future__ import annotations

from collections.abc import Mapping

from interlock.approvals.contract.model import Target
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import NotFound
from interlock.core.history.versions import ObjectVersion


def find_recorded_version(
    clusters: Mapping[str, ClusterReads], target: Target, version_id: str
) -> ObjectVersion:
    """Return a version of the target, read with the requester's readers.

    Raises NotFound if the history has no such version, and Forbidden if the requester may not read it.
    """
    for record in (
        clusters[target.cluster].read_history(target.kind, target.namespace, name=target.name).records
    ):
        if record.id == version_id:
            return ObjectVersion.from_record(record)
    raise NotFound(
        f"the history has no version {version_id} of {target}", hint="object_history lists the versions"
    )

"""Assesses the objects that an action writes, among their neighbours in the live cluster."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import override

from interlock.approvals.clusters.label_grants import iter_label_grants
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import Assessment, ObjectVersions
from interlock.core.assessment.cluster import ClusterChange
from interlock.core.assessment.live_objects import LiveObjects, Objects
from interlock.core.assessment.model import ChangeFinding, sort_findings
from interlock.core.clusters.object_diff import Object, diff_objects, normalize_object
from interlock.core.clusters.objects import KubeObject, build_ref
from interlock.core.clusters.revisions import list_revisions
from interlock.core.errors import Unreachable

_RESTORABLE_RULES = ("new-access", "new-image", "weakened")
"""A workload that gets these back from a kept revision gains nothing new. Access to the node is a harm even then."""


@dataclass(frozen=True)
class WriteFindings:
    """The findings of a write, and a warning for each neighbour that could not be read."""

    findings: tuple[ChangeFinding, ...] = ()
    warnings: tuple[str, ...] = ()
    has_unread_neighbours: bool = False


class _Neighbours(LiveObjects):
    """A cluster that does not answer stops the preview, so that it cannot lower the risk."""

    @override
    def list_objects(self, kind: str, namespace: str) -> Objects | None:
        if kind == "Secret":
            return None  # The approvals never read Secrets.
        was_reachable = self.reader is not None
        objects = super().list_objects(kind, namespace)
        if was_reachable and self.reader is None:
            raise Unreachable(f"cluster {self.name} does not answer")
        if objects and kind == "NetworkPolicy":  # One that only a finalizer keeps will protect nothing.
            return {
                ref: policy
                for ref, policy in objects.items()
                if not policy.get_text("metadata", "deletionTimestamp")
            }
        return objects


def assess_written_objects(
    versions: Sequence[ObjectVersions],
    context: ActionContext,
    revision_objects: Sequence[Sequence[KubeObject]] = (),
) -> WriteFindings:
    """Assess the writes as one change. Raises Unreachable if the cluster does not answer.

    `revision_objects` has the kept revisions of each written object, in the order of `versions`.
    """
    needs_neighbours = any(_can_affect_neighbours(*pair) for pair in versions)
    neighbours = _Neighbours(context.cluster_reader if needs_neighbours else None)
    findings = _list_findings(versions, neighbours)
    if any(finding.is_harm and finding.rule in _RESTORABLE_RULES for finding in findings):
        former_identities: set[str] = set()
        for (before, _), revisions in zip(versions, revision_objects, strict=False):
            former_identities |= _collect_former_effects(before, revisions)
        findings = sort_findings(
            finding.model_copy(update={"level": "note"}) if finding.identity in former_identities else finding
            for finding in findings
        )
    label_grants = [finding for pair in versions for finding in iter_label_grants(pair, neighbours)]
    findings = sort_findings((*findings, *label_grants))
    warnings = tuple(f"not checked: {gap}" for gap in dict.fromkeys(neighbours.iter_gaps()))
    return WriteFindings(findings, warnings, has_unread_neighbours=neighbours.has_unread_lists)


def add_findings(assessment: Assessment, findings: Sequence[ChangeFinding]) -> Assessment:
    """Return an action's own assessment with the findings of its write."""
    if assessment.is_removal_final:
        findings = [
            finding.model_copy(update={"is_final": True}) if finding.rule == "removed" else finding
            for finding in findings
        ]
    return replace(assessment, findings=sort_findings((*assessment.findings, *findings)))


def _list_findings(versions: Sequence[ObjectVersions], live: LiveObjects) -> tuple[ChangeFinding, ...]:
    from interlock.core.assessment.objects import assess_cluster_change

    old_objects = [KubeObject(normalize_object(before)) for before, _ in versions if before]
    new_objects = [KubeObject(normalize_object(after)) for _, after in versions if after]
    change = ClusterChange(
        live,
        before={build_ref(old_object): old_object for old_object in old_objects},
        after={build_ref(new_object): new_object for new_object in new_objects},
        environments={},
        is_pruned=False,
    )
    findings = assess_cluster_change(change).findings
    return tuple(finding.model_copy(update={"cluster": ""}) for finding in findings)


def _can_affect_neighbours(before: Object, after: Object) -> bool:
    if KubeObject(after).kind == "ScaledObject":
        return True  # KEDA scales its target to the number in an annotation.
    return any("annotations" not in change.path for change in diff_objects(before, after).changes)


def _collect_former_effects(before: Object, revision_objects: Sequence[KubeObject]) -> set[str]:
    """Return the identities of the restorable findings that a rollback to a kept revision has."""
    spec = KubeObject(before).get_child("spec").raw
    identities: set[str] = set()
    for revision in list_revisions(revision_objects):
        restored = {**before, "spec": {**spec, "template": dict(revision.template)}}
        findings = _list_findings([(before, restored)], LiveObjects())
        identities.update(finding.identity for finding in findings if finding.rule in _RESTORABLE_RULES)
    return identities

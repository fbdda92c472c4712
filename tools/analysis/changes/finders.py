"""Finds the changes that a cluster shows: rollouts, scalings, new objects, edits and changes of node
conditions.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from functools import cache
from itertools import pairwise
from typing import Literal

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.history_records import RESOURCE_BY_VERSIONED_KIND
from interlock.core.clusters.object_diff import TextChange
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.clusters.prefetch import prefetch_lists
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.revisions import (
    REVISION_RESOURCES,
    Revision,
    find_rollback_time,
    get_last_rollout_activity,
    list_revisions,
)
from interlock.core.clusters.rules.kinds import pluralize_kind
from interlock.core.errors import Forbidden, InterlockError, NotServed
from interlock.core.evidence.gaps import report_error_gap, report_gap
from interlock.core.history.versions import ObjectVersion
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.changes.edits import (
    build_change,
    build_replica_field_changes,
    find_last_edit,
    find_last_manual_scaling,
    join_field_descriptions,
    name_workload_writer,
)
from interlock.tools.analysis.changes.fields import build_template_field_changes
from interlock.tools.analysis.changes.model import Change, FieldChange
from interlock.tools.analysis.changes.recorded_changes import merge_recorded_changes
from interlock.tools.analysis.changes.template_diffs import diff_pod_templates
from interlock.tools.sources.kubernetes.eventlines import KubeEvent, list_events, parse_kube_event

ChangeCategory = Literal["rollout", "scaling", "creation", "edit", "node"]
ALL_CHANGE_CATEGORIES: tuple[ChangeCategory, ...] = ("rollout", "scaling", "creation", "edit", "node")
CATEGORY_BY_CHANGE_KIND = {"rollback": "rollout", "removal": "edit"}
CREATION_RESOURCES = ("deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch", "services", "configmaps",
           "secrets", "horizontalpodautoscalers.autoscaling", "persistentvolumeclaims", "networkpolicies.networking.k8s.io",
           "ingresses.networking.k8s.io", "resourcequotas", "poddisruptionbudgets.policy", "namespaces", "nodes")  # fmt: skip
EDIT_RESOURCES = ("configmaps", "secrets", "networkpolicies.networking.k8s.io", "ingresses.networking.k8s.io", "resourcequotas",
          "poddisruptionbudgets.policy", "cronjobs.batch", "horizontalpodautoscalers.autoscaling",
          "services")  # fmt: skip
SCALABLE_RESOURCES = ("deployments.apps", "statefulsets.apps")
WORKLOAD_RESOURCES = (*SCALABLE_RESOURCES, "daemonsets.apps", "cronjobs.batch")
FULLY_READ_RESOURCES = ("nodes",)
"""Resources that are always read in full, in one request, because their conditions are needed too."""
_OWNER_RESOURCES = {
    "replicasets.apps": ("deployments",), "controllerrevisions.apps": ("statefulsets", "daemonsets"), "pods": ("statefulsets", "daemonsets"),
}  # fmt: skip
"""Maps each helper resource, such as ReplicaSets, to the workload resources whose changes it shows."""
_MAX_FULL_READS = 10
"""Maximum number of edited objects that are read in full to get their new values.

The newest edits come first.
"""
_SCALING_EVENT_PATTERN = compile_linear(
    r"(?: from (?P<before>\d+))? to (?P<new>\d+)(?: from (?P<old>\d+))?$|^New size: (?P<size>\d+)"
)
_REPLICA_SET_PATTERN = compile_linear(r"replica set (\S+)")
_SCALING_REASONS = ("ScalingReplicaSet", "SuccessfulRescale")
_MIN_LARGE_CLUSTER_DEPLOYMENTS, _MAX_CONCURRENT_READS = 300, 8
_ROLLOUT_WINDOW = timedelta(minutes=15)
_RESCALE_WINDOW = timedelta(seconds=10)
_REVISION_HASH_LABEL = "controller-revision-hash"


class ChangeReader:
    """Lists cluster objects for the change finders, and adds failed reads to `limits`.

    With `target_refs`, resources that are unrelated to those objects are not listed.
    """

    def __init__(
        self,
        cluster: ClusterReads,
        namespace: str,
        limits: list[str],
        target_refs: frozenset[ObjectRef] | None = None,
    ) -> None:
        self.cluster, self.namespace, self.limits, self.target_refs = (
            cluster,
            namespace or None,
            limits,
            target_refs,
        )
        self._target_resources = {pluralize_kind(ref.kind) for ref in target_refs or ()}
        self.window_start: datetime | None = None

    @property
    def is_large_cluster_scan(self) -> bool:
        """Whether the changes of a whole cluster with many Deployments are requested."""
        if self.namespace or self.target_refs is not None:
            return False
        return len(self.list_objects("deployments.apps")) >= _MIN_LARGE_CLUSTER_DEPLOYMENTS

    def list_replicasets(self) -> Sequence[KubeObject]:
        """List the ReplicaSets. In a large cluster, skip the namespaces without a rollout in the window."""
        window_start = self.window_start
        if window_start is None or not self.is_large_cluster_scan:
            return self.list_objects("replicasets.apps")
        deployments = self.list_objects("deployments.apps")
        active_namespaces = {
            deployment.namespace
            for deployment in deployments
            if (get_last_rollout_activity(deployment) or window_start) >= window_start
        }
        if 4 * len(active_namespaces) > len({deployment.namespace for deployment in deployments}):
            return self.list_objects("replicasets.apps")
        replicaset_lists = map_in_threads(
            lambda namespace: ChangeReader(self.cluster, namespace, self.limits).list_objects(
                "replicasets.apps"
            ),
            sorted(active_namespaces),
            _MAX_CONCURRENT_READS,
        )
        return [replicaset for replicasets in replicaset_lists for replicaset in replicasets]

    def list_objects(self, kind: str, *, in_full: bool = True) -> Sequence[KubeObject]:
        """List the objects of a kind.

        Without `in_full`, read only their metadata, which shows when they were created and who edited them.
        `FULLY_READ_RESOURCES` are always read in full. The result is empty if the kind is unrelated to
        `target_refs`, or if a failed read was added to `limits`.
        """
        if self.target_refs is not None and self._target_resources.isdisjoint(
            _OWNER_RESOURCES.get(kind) or [kind.partition(".")[0]]
        ):
            return ()
        read = (
            self.cluster.list_objects
            if in_full or kind in FULLY_READ_RESOURCES
            else self.cluster.list_metadata
        )
        try:
            return read(kind, self.namespace).objects
        except InterlockError as error:
            self.record_read_failure(error)
            return ()

    def list_versions(self, since: datetime) -> list[ObjectVersion]:
        """List the versions that the history has of the requested objects."""
        versions: list[ObjectVersion] = []
        for kind, resource in RESOURCE_BY_VERSIONED_KIND.items():
            if kind == "Job":  # A Job's start and end are a run, and no change.
                continue
            names = (
                [""]
                if self.target_refs is None
                else [ref.name for ref in self.target_refs if ref.kind == kind]
            )
            for name in names:
                try:
                    page = self.cluster.read_history(resource, self.namespace, name=name, since=since)
                except Forbidden:  # the live read of the same objects reports the refusal
                    break
                versions += map(ObjectVersion.from_record, page.records)
                if page.has_more:
                    self.limits.append(
                        f"only the newest {len(page.records)} recorded versions of {resource} were read"
                    )
        return versions

    def record_read_failure(self, error: InterlockError) -> None:
        """Add a failed read to `limits`.

        Without `target_refs`, errors other than NotServed and Forbidden are raised again. So an unreachable
        cluster fails a list of changes, but not a diagnosis.
        """
        if self.target_refs is None and not isinstance(error, NotServed | Forbidden):
            raise error
        self.limits.append(report_error_gap("changes", error))

    def is_target(self, ref: ObjectRef) -> bool:
        """Return whether the changes of this object were requested."""
        return self.target_refs is None or ref in self.target_refs

    def list_target_objects(self) -> list[KubeObject]:
        """List the requested objects. For Secrets, only the metadata is read."""
        all_objects = (
            kube_object
            for kind in CREATION_RESOURCES
            for kube_object in self.list_objects(kind, in_full=kind != "secrets")
        )
        return [kube_object for kube_object in all_objects if self.is_target(build_ref(kube_object))]


def prefetch_change_lists(cluster: ClusterReads, namespaces: Sequence[str]) -> None:
    """Read in parallel what `find_changes_in_window` lists in each of these namespaces."""
    resources = (*SCALABLE_RESOURCES, "replicasets.apps", "horizontalpodautoscalers.autoscaling", "events")
    metadata_resources = [name for name in CREATION_RESOURCES if name not in ("namespaces", "nodes")]
    prefetch_lists(cluster, namespaces, resources, metadata_resources=metadata_resources)


def find_changes_in_window(
    reader: ChangeReader,
    since: datetime,
    now: datetime,
    categories: Sequence[ChangeCategory] = ALL_CHANGE_CATEGORIES,
) -> list[Change]:
    """Return the changes between `since` and `now`, newest first."""
    reader.window_start = since
    if (
        reader.namespace
        and reader.target_refs is None
        and {"rollout", "scaling", "creation"} <= {*categories}
    ):
        prefetch_change_lists(reader.cluster, [reader.namespace])
    changes = [
        change
        for category in categories
        for change in _FINDERS_BY_CATEGORY[category](reader)
        if change.at and since <= change.at <= now and reader.is_target(change.subject)
    ]
    versions = (version for version in reader.list_versions(since) if version.at <= now)
    changes = [
        change
        for change in merge_recorded_changes(changes, versions)
        if CATEGORY_BY_CHANGE_KIND.get(change.kind, change.kind) in categories
    ]
    changes.sort(key=lambda change: (change.at, change.lines), reverse=True)
    return list(_fill_in_new_values(reader.cluster, list(_name_workload_writers(reader, changes))))


def _name_workload_writers(reader: ChangeReader, changes: Sequence[Change]) -> Iterator[Change]:
    @cache
    def index_workloads(resource: str) -> dict[str, KubeObject]:
        workloads = reader.list_objects(resource, in_full=resource in SCALABLE_RESOURCES)
        return {str(workload): workload for workload in workloads}

    for change in changes:
        resource = f"{pluralize_kind(change.subject.kind)}.apps"
        lacks_writer = change.kind in ("rollout", "scaling") and not change.actor and not change.automatic
        if (
            lacks_writer
            and resource in WORKLOAD_RESOURCES
            and (workload := index_workloads(resource).get(str(change.subject)))
        ):
            yield name_workload_writer(change, workload)
        else:
            yield change


def _find_rollouts(reader: ChangeReader) -> Iterator[Change]:
    """Yield the newest rollout of each Deployment, StatefulSet and DaemonSet, and the one that it rolled back.

    If the reader has target objects, yield only their rollouts, including earlier ones. A rollout is skipped
    if its time or the revision before it is unknown.
    """
    revision_objects = [*reader.list_replicasets()]
    # Read each kind in the same way as the other finders, so that no list is requested twice.
    if any(
        reader.list_objects(kind, in_full=kind in SCALABLE_RESOURCES)
        for kind in ("statefulsets.apps", "daemonsets.apps")
    ):
        revision_objects += reader.list_objects("controllerrevisions.apps")
    revision_objects_by_owner: dict[ObjectRef, list[KubeObject]] = {}
    for revision_object in revision_objects:
        if revision_object.controller and revision_object.controller[0] in REVISION_RESOURCES:
            kind, name = revision_object.controller
            revision_objects_by_owner.setdefault(ObjectRef(kind, revision_object.namespace, name), []).append(
                revision_object
            )
    for owner in filter(reader.is_target, revision_objects_by_owner):
        revision_pairs = _pair_revisions(list_revisions(revision_objects_by_owner[owner]))
        if revision_pairs and not reader.target_refs:
            previous, newest = revision_pairs[-1]
            revision_pairs = (
                revision_pairs[-2:] if _is_rollback_revision(newest, previous) else revision_pairs[-1:]
            )
        for previous, revision in revision_pairs:
            is_rollback = _is_rollback_revision(revision, previous)
            if revision is not revision_pairs[-1][1] and (
                is_rollback or revision.number != previous.number + 1
            ):
                continue  # the cluster no longer has this revision's time, or the template before it
            at = (
                _find_rollback_time(reader, owner, revision, previous) if is_rollback else revision.created_at
            )
            if at:
                verb_phrase = "went back to an earlier revision as" if is_rollback else "rolled out"
                differences = diff_pod_templates(previous.template, revision.template)
                yield build_change(
                    "rollback" if is_rollback else "rollout", owner, at, f"{verb_phrase} revision {revision.number}{_format_template_differences(differences)}",
                    revision=revision.number or None, previous_revision=previous.number or None, note=revision.change_cause,
                    fields=build_template_field_changes(differences, revision.template),
                )  # fmt: skip


def _pair_revisions(revisions: Sequence[Revision]) -> list[tuple[Revision, Revision]]:
    """Pair each revision with the one before. A rollback renumbers a ReplicaSet, which lists its former numbers."""
    revision_by_number = {
        int(number): replace(revision, number=int(number))
        for revision in revisions
        for number in revision.earlier_numbers.split(",")
        if number.isdecimal() and len(number) < 10 and int(number) < revision.number
    }
    history = sorted([*revision_by_number.values(), *revisions], key=lambda revision: revision.number)
    return list(pairwise(history))


def _is_rollback_revision(revision: Revision, previous: Revision) -> bool:
    """Return whether a revision is an older one that was restored.

    A ReplicaSet lists its earlier revision numbers. A ControllerRevision only gets a new number and keeps its
    creation time.
    """
    if revision.holder.kind == "ReplicaSet":
        return bool(revision.earlier_numbers)
    return bool(revision.created_at and previous.created_at and revision.created_at < previous.created_at)


def _find_rollback_time(
    reader: ChangeReader, owner: ObjectRef, revision: Revision, previous: Revision
) -> datetime | None:
    """Return when a rollback happened, or None.

    A Deployment has the time in its conditions. For other workloads, the creation time of the first recreated
    pod is used. `managedFields` alone are not enough: older servers keep the old time when a manager rewrites
    its own fields.
    """
    if owner.kind == "Deployment":
        deployments = reader.list_objects("deployments.apps")
        deployment = next((candidate for candidate in deployments if str(candidate) == str(owner)), None)
        return _find_deployment_rollback_time(reader, deployment, previous) if deployment else None
    # StatefulSet pods are labelled with the revision's name, DaemonSet pods with its hash.
    hashes = (revision.holder.name, revision.holder.labels.get(_REVISION_HASH_LABEL, ""))
    pod_creation_times = (
        pod.created_at
        for pod in reader.list_objects("pods", in_full=False)
        if (pod.namespace, pod.controller) == (owner.namespace, (owner.kind, owner.name))
        and pod.labels.get(_REVISION_HASH_LABEL) in hashes
    )
    return min(
        (at for at in pod_creation_times if at and previous.created_at and at > previous.created_at),
        default=None,
    )


def _find_deployment_rollback_time(
    reader: ChangeReader, deployment: KubeObject, previous: Revision
) -> datetime | None:
    """Return the time. If it is unknown and may be in the reader's window, report that as a gap."""
    if rolled_back_at := find_rollback_time(deployment, [previous.holder]):
        return rolled_back_at
    latest_time = get_last_rollout_activity(deployment)
    if latest_time and reader.window_start and latest_time < reader.window_start:
        return None
    gap_text = f"when {deployment} went back to an earlier revision: its objects do not have that time"
    reader.limits.append(report_gap("changes", "unknown_shape", gap_text))
    return None


def _format_template_differences(differences: Sequence[TextChange]) -> str:
    spec_first = sorted(differences, key=lambda change: change.path.startswith("metadata."))
    descriptions = [str(change) for change in spec_first]
    return f": {join_field_descriptions(descriptions)}" if descriptions else ""


def _find_scalings(reader: ChangeReader) -> Iterator[Change]:
    for kind in SCALABLE_RESOURCES:
        yield from filter(None, map(find_last_manual_scaling, reader.list_objects(kind)))
    autoscaler_scalings = list(_find_autoscaler_scalings(reader))
    yield from autoscaler_scalings
    if reader.target_refs is not None and not reader.namespace:  # only nodes were requested
        return
    try:
        events = _list_possible_scaling_events(reader)
    except InterlockError as error:
        reader.record_read_failure(error)
        return
    events_by_subject: dict[ObjectRef, list[KubeEvent]] = {}
    for event in events:
        if event.reason in _SCALING_REASONS and event.last:
            events_by_subject.setdefault(ObjectRef(event.kind, event.namespace, event.name), []).append(event)
    for subject, subject_events in events_by_subject.items():
        rescalings = _list_rescalings(subject, autoscaler_scalings, events_by_subject)
        for event in subject_events:
            is_automatic = (
                event.reason == "SuccessfulRescale"
                or _is_scaling_part_of_rollout(event, subject_events)
                or _is_scaling_requested_by_autoscaler(event, rescalings)
            )
            yield build_change(
                "scaling",
                subject,
                event.at,
                f"{event.reason}: {event.message}",
                automatic=is_automatic,
                fields=_parse_replica_change(event),
            )


def _parse_replica_change(event: KubeEvent) -> tuple[FieldChange, ...]:
    size_match = _SCALING_EVENT_PATTERN.search(event.message)
    if not size_match:
        return ()
    old_size = size_match["old"] or size_match["before"] or None
    return build_replica_field_changes(old_size, size_match["new"] or size_match["size"])


def _list_rescalings(
    workload: ObjectRef,
    autoscaler_scalings: Sequence[Change],
    events_by_subject: Mapping[ObjectRef, Sequence[KubeEvent]],
) -> list[tuple[datetime, str | None]]:
    """Return when the workload's autoscalers set which size, from their status and their events."""
    rescalings = []
    for scaling in autoscaler_scalings:
        if scaling.subject != workload or scaling.at is None:
            continue
        rescalings.append((scaling.at, scaling.fields[0].new))
        autoscaler = ObjectRef("HorizontalPodAutoscaler", workload.namespace, scaling.actor)
        for event in events_by_subject.get(autoscaler, ()):
            rescalings += [(event.at, field.new) for field in _parse_replica_change(event)]
    return rescalings


def _is_scaling_requested_by_autoscaler(
    event: KubeEvent, rescalings: Sequence[tuple[datetime, str | None]]
) -> bool:
    """Return whether the Deployment controller only carried out the size that an autoscaler had just set."""
    sizes = [field.new for field in _parse_replica_change(event)]
    return any(size in sizes and abs(event.at - at) <= _RESCALE_WINDOW for at, size in rescalings)


def _list_possible_scaling_events(reader: ChangeReader) -> list[KubeEvent]:
    """List events, oldest first. The server of a large cluster selects them by reason."""
    if not reader.is_large_cluster_scan:
        return list_events(reader.cluster, reader.namespace, with_expired=True)[1]
    events = (
        parse_kube_event(raw_event)
        for reason in _SCALING_REASONS
        for raw_event in reader.cluster.list_objects("events", field_selector=f"reason={reason}").objects
    )
    return sorted(events, key=lambda event: (event.at, event.raw.name))


def _is_scaling_part_of_rollout(event: KubeEvent, deployment_events: Sequence[KubeEvent]) -> bool:
    """Return whether another ReplicaSet of the Deployment was scaled at about the same time."""
    nearby_matches = (
        _REPLICA_SET_PATTERN.search(other.message)
        for other in deployment_events
        if abs(other.at - event.at) <= _ROLLOUT_WINDOW
    )
    return len({match[1] for match in nearby_matches if match}) > 1


def _find_autoscaler_scalings(reader: ChangeReader) -> Iterator[Change]:
    """Yield the last scaling of each autoscaler.

    It is read from the status, because scaling events expire after an hour.
    """
    for autoscaler in reader.list_objects("horizontalpodautoscalers.autoscaling"):
        target, last_scale_time = (
            autoscaler.get_child("spec", "scaleTargetRef"),
            autoscaler.get_time("status", "lastScaleTime"),
        )
        if last_scale_time:
            replica_count = autoscaler.get_int("status", "desiredReplicas") or autoscaler.get_int(
                "status", "currentReplicas"
            )
            target_ref = ObjectRef(target.get_text("kind"), autoscaler.namespace, target.get_text("name"))
            description = f"scaled to {replica_count} by its autoscaler {autoscaler.name}"
            fields = build_replica_field_changes(None, replica_count)
            yield build_change(
                "scaling",
                target_ref,
                last_scale_time,
                description,
                actor=autoscaler.name,
                automatic=True,
                fields=fields,
            )


def _find_object_creations(reader: ChangeReader) -> Iterator[Change]:
    for kind in CREATION_RESOURCES:
        if reader.namespace and kind in ("namespaces", "nodes"):
            continue
        yield from (
            build_change("creation", kube_object, kube_object.created_at, "created")
            for kube_object in reader.list_objects(kind, in_full=False)
            if kube_object.created_at
        )


def find_job_creations(reader: ChangeReader, since: datetime, now: datetime) -> list[Change]:
    """Return the Jobs that were created in the window, such as a migration. Scheduled runs are routine."""
    return [
        build_change("creation", job, job.created_at, "created")
        for job in reader.list_objects("jobs.batch", in_full=False)
        if job.created_at and since <= job.created_at <= now and not _is_scheduled_run(job)
    ]


def _is_scheduled_run(job: KubeObject) -> bool:
    is_manual = job.annotations.get("cronjob.kubernetes.io/instantiate") == "manual"
    return job.controller is not None and job.controller[0] == "CronJob" and not is_manual


def _find_object_edits(reader: ChangeReader) -> Iterator[Change]:
    for kind in EDIT_RESOURCES:
        yield from filter(None, map(find_last_edit, reader.list_objects(kind, in_full=False)))


def _fill_in_new_values(cluster: ClusterReads, changes: Sequence[Change]) -> Iterator[Change]:
    """Yield the changes, and add the new values to edits whose old values are known.

    Metadata alone does not have the new values, so the object is read in full, for the first
    `_MAX_FULL_READS` such edits.
    """
    remaining_reads = _MAX_FULL_READS
    for change in changes:
        lacks_new_values = change.kind == "edit" and any(
            field.old and not field.known for field in change.fields
        )
        remaining_reads -= lacks_new_values
        yield (
            _fetch_last_edit_with_values(cluster, change.subject)
            if lacks_new_values and remaining_reads >= 0
            else None
        ) or change


def _fetch_last_edit_with_values(cluster: ClusterReads, ref: ObjectRef) -> Change | None:
    try:
        return find_last_edit(cluster.get(ref.kind.lower(), ref.name, ref.namespace))
    except InterlockError:
        return None


def _find_node_condition_changes(reader: ChangeReader) -> Iterator[Change]:
    for node in reader.list_objects("nodes") if not reader.namespace else ():
        for condition in node.get_children("status", "conditions"):
            at = condition.get_time("lastTransitionTime")
            if at and at >= (reader.window_start or at):
                name, status = condition.get_text("type"), condition.get_text("status")
                condition_change = FieldChange(
                    path=f"status.conditions[{name}]", name=name, new=status, known=False
                )
                description = f"condition {name} became {status}"
                yield build_change("node", node, at, description, automatic=True, fields=(condition_change,))


_FINDERS_BY_CATEGORY: dict[ChangeCategory, Callable[[ChangeReader], Iterator[Change]]] = {
    "rollout": _find_rollouts,
    "scaling": _find_scalings,
    "creation": _find_object_creations,
    "edit": _find_object_edits,
    "node": _find_node_condition_changes,
}

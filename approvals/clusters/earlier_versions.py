"""Reads from the cluster what an object was a short while ago.

Threat: a requester, or the chat service, makes up an earlier version to get fewer approvers.

Mechanism: only revisions, completed Jobs and the record of `kubectl apply` count. No action writes those with
content of the requester's choice. The recorded history is not read, because the chat service writes it.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime
from itertools import pairwise

from interlock.approvals.clusters.applied_version import find_applied_version
from interlock.approvals.clusters.workloads import list_revision_objects
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import Target
from interlock.approvals.contract.writers import FIELD_MANAGER
from interlock.core.assessment.routine import MAX_VERSION_AGE, EarlierVersion
from interlock.core.clusters.object_diff import Object, diff_objects, normalize_object
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.revisions import REVISION_RESOURCES, list_revisions
from interlock.core.errors import Forbidden, NotFound, NotServed
from interlock.core.history.versions import find_change_writers, iter_content_entries

_JOB_DEFAULTS: Object = {
    "backoffLimit": 6,
    "completionMode": "NonIndexed",
    "completions": 1,
    "manualSelector": False,
    "parallelism": 1,
    "podReplacementPolicy": "TerminatingOrFailed",
    "suspend": False,
}
"""The server sets these in a Job, but not in a CronJob's template."""


def iter_earlier_versions(target: Target, after: Object, context: ActionContext) -> Iterator[EarlierVersion]:
    """Yield the versions that a write could return to. Raises Unreachable if the cluster does not answer."""
    try:
        subject = context.cluster.get(target.kind, target.name, target.namespace)
    except NotFound:
        return
    if _may_undo_approved_write(subject, after, context.clock.now()):
        return
    with suppress(Forbidden, NotServed):  # Without the evidence, the change needs its usual approvers.
        if subject.kind in REVISION_RESOURCES:
            yield from _iter_replaced_revisions(subject, context)
        elif subject.kind == "CronJob":
            yield from _iter_completed_jobs(subject, context)
    if applied_version := find_applied_version(subject, after):
        yield applied_version


def _may_undo_approved_write(subject: KubeObject, after: Object, now: datetime) -> bool:
    """People approved what Interlock wrote, perhaps because the earlier value was wrong."""
    writers = find_change_writers(subject, normalize_object(subject.raw), normalize_object(after))
    if any(writer.get_text("manager") == FIELD_MANAGER for writer in writers):
        return True
    if all(change.before is not None for change in diff_objects(subject.raw, after).changes):
        return False
    # A removed field has no owner, so any recent write of Interlock may have removed it.
    own_entries = (
        entry for entry in iter_content_entries(subject) if entry.get_text("manager") == FIELD_MANAGER
    )
    return any(now - (entry.get_time("time") or now) <= MAX_VERSION_AGE for entry in own_entries)


def _iter_replaced_revisions(workload: KubeObject, context: ActionContext) -> Iterator[EarlierVersion]:
    revisions = list_revisions(list_revision_objects(context, workload))
    for revision, successor in pairwise(revisions):
        if successor.created_at:
            spec = {**workload.get_child("spec").raw, "template": dict(revision.template)}
            content = {**workload.raw, "spec": spec}
            yield EarlierVersion(content, used_at=successor.created_at, source="which a kept revision has")


def _iter_completed_jobs(cron_job: KubeObject, context: ActionContext) -> Iterator[EarlierVersion]:
    for job in context.cluster.list_objects("jobs.batch", cron_job.namespace).objects:
        owner_uids = [owner.get_text("uid") for owner in job.get_children("metadata", "ownerReferences")]
        completed_at = job.get_time("status", "completionTime")  # Kubernetes sets it only after a success.
        if completed_at and cron_job.uid in owner_uids and _has_same_pod_metadata(cron_job, job):
            content = _replace_job_spec(cron_job, job)
            yield EarlierVersion(content, used_at=completed_at, source="with which a Job completed")


def _has_same_pod_metadata(cron_job: KubeObject, job: KubeObject) -> bool:
    current_metadata = cron_job.get_child("spec", "jobTemplate", "spec", "template", "metadata")
    normalized_job = KubeObject(normalize_object({**job.raw, "kind": "Job"}))  # A list's items may lack it.
    earlier_metadata = normalized_job.get_child("spec", "template", "metadata")
    return all(
        current_metadata.get_string_map(section) == earlier_metadata.get_string_map(section)
        for section in ("labels", "annotations")
    )


def _replace_job_spec(cron_job: KubeObject, job: KubeObject) -> Object:
    """Return the CronJob with the Job's spec, without the selector, labels and defaults that the server gave the Job."""
    job_template = cron_job.get_child("spec", "jobTemplate")
    pod_template = dict(job_template.get_child("spec", "template").raw)
    pod_template["spec"] = job.get_value("spec", "template", "spec")
    job_spec = {**job.get_child("spec").raw, "template": pod_template}
    job_spec.pop("selector", None)
    for name, default in _JOB_DEFAULTS.items():
        if job_spec.get(name) == default and job_template.get_value("spec", name) is None:
            del job_spec[name]
    spec = {**cron_job.get_child("spec").raw, "jobTemplate": {**job_template.raw, "spec": job_spec}}
    return {**cron_job.raw, "spec": spec}

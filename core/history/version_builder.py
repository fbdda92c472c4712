"""Decides whether a watched object is a new version, and builds that version."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.core.clusters.history_records import JOBS, build_record_id
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView
from interlock.core.history.versions import (
    Content,
    ObjectVersion,
    extract_content,
    find_change_writers,
    find_newest_write,
    list_hidden_changes,
    redact_content,
)
from interlock.core.redaction import Redactor

_ORDERING_STEP = timedelta(microseconds=1)


@dataclass(frozen=True)
class VersionBuilder:
    """Builds the versions of one cluster's objects. `stored` is always the object's newest stored version."""

    cluster: str
    redactor: Redactor

    def build_from_change(
        self, old: KubeObject | None, new: KubeObject, stored: ObjectVersion | None, seen_at: datetime
    ) -> ObjectVersion:
        """Build the version for a change that a watch delivered."""
        content = extract_content(new)
        redacted = redact_content(content, self.redactor)
        if old is None:
            writer = find_newest_write(new)
            version = self._build_version(
                new, content, redacted, min(new.created_at or seen_at, seen_at), stored, [writer]
            )
            return version.model_copy(update={"change": "created"})
        old_content = extract_content(old)
        redacted_old = redact_content(old_content, self.redactor)
        previous_write_time = find_newest_write(old).get_time("time")
        writers = find_change_writers(new, old_content, content) or _find_later_write(
            new, previous_write_time
        )
        at = min(_find_write_time(writers, previous_write_time) or seen_at, seen_at)
        hidden_paths = list_hidden_changes(old_content, content, redacted_old, redacted)
        return self._build_version(new, content, redacted, at, stored, writers[:1]).model_copy(
            update={
                "previous_content": redacted_old,
                "hidden_changes": tuple(map(self.redactor.clean_text, hidden_paths)),
            }
        )

    def build_from_list(
        self, kube_object: KubeObject, stored: ObjectVersion | None, seen_at: datetime
    ) -> ObjectVersion | None:
        """Build the version for a listed object, or return None if `stored` has its content already."""
        content = extract_content(kube_object)
        if stored and stored.content == content:
            return None
        redacted = redact_content(content, self.redactor)
        if stored is None or stored.content is None:
            writer = find_newest_write(kube_object)
            at = min(writer.get_time("time") or kube_object.created_at or seen_at, seen_at)
            version = self._build_version(kube_object, content, redacted, at, None, [writer])
            return version.model_copy(update={"change": "baseline"})
        if stored.content == redacted:
            return None
        writers = find_change_writers(kube_object, stored.content, redacted) or _find_later_write(
            kube_object, stored.at
        )
        at = min(_find_write_time(writers, stored.at) or seen_at, seen_at)
        return self._build_version(kube_object, content, redacted, at, stored, writers).model_copy(
            update={"previous_content": stored.content, "is_after_gap": True}
        )

    def build_deletion(
        self, stored: ObjectVersion, seen_at: datetime, last_state: KubeObject | None = None
    ) -> ObjectVersion:
        """`last_state` is the object as the watch delivered it, or None if the deletion was missed."""
        outcome = _describe_job_outcome(last_state) if last_state and last_state.resource == JOBS else ""
        return ObjectVersion(
            id=build_record_id((stored.id, "deleted")),
            kind=stored.kind,
            namespace=stored.namespace,
            name=stored.name,
            at=max(seen_at, stored.at + _ORDERING_STEP),
            change="deleted",
            previous_content=stored.content,
            previous_id=stored.id,
            is_after_gap=last_state is None,
            cron_job=stored.cron_job,
            outcome=self.redactor.clean_text(outcome),
        )

    def _build_version(
        self,
        kube_object: KubeObject,
        content: Content,
        redacted: Content,
        at: datetime,
        stored: ObjectVersion | None,
        writers: list[JsonView],
    ) -> ObjectVersion:
        managers = dict.fromkeys(filter(None, (writer.get_text("manager") for writer in writers)))
        resource_version = kube_object.get_text("metadata", "resourceVersion")
        return ObjectVersion(
            id=build_record_id((self.cluster, str(kube_object), kube_object.uid, resource_version)),
            kind=kube_object.kind,
            namespace=kube_object.namespace,
            name=kube_object.name,
            at=max(at, stored.at + _ORDERING_STEP) if stored else at,
            change="updated",
            manager=self.redactor.clean_text(" and ".join(managers)),
            subresource=writers[0].get_text("subresource") if len(writers) == 1 else "",
            content=redacted,
            previous_id=stored.id if stored else "",
            is_redacted=redacted != content,
            cron_job=_find_cron_job(kube_object),
        )


def _find_cron_job(kube_object: KubeObject) -> str:
    owners = kube_object.get_children("metadata", "ownerReferences") if kube_object.resource == JOBS else []
    return next((owner.get_text("name") for owner in owners if owner.get_text("kind") == "CronJob"), "")


def _describe_job_outcome(job: KubeObject) -> str:
    if job.has_condition("Failed"):
        return f"failed ({job.get_condition('Failed').get_text('reason') or 'no reason given'})"
    return "succeeded" if job.has_condition("Complete") else "not finished"


def _find_later_write(kube_object: KubeObject, previous_write_time: datetime | None) -> list[JsonView]:
    """Return the newest `managedFields` entry if it is new. A removed field has no owner to identify its writer."""
    newest_write = [find_newest_write(kube_object)]
    return newest_write if _find_write_time(newest_write, previous_write_time) else []


def _find_write_time(writers: list[JsonView], previous_write_time: datetime | None) -> datetime | None:
    """Return the server's time of a change, or None if its `managedFields` entry has no new time."""
    at = writers[0].get_time("time") if writers else None
    return at if at and (previous_write_time is None or at > previous_write_time) else None

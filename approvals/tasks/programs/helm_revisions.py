"""Reads the revisions of a Helm release from its Secrets, and chooses the one to return to."""

from __future__ import annotations

import gzip
import json
from base64 import b64decode
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

import httpx  # noqa: TID251 - this program runs in a Job, outside Interlock's services
import yaml

from interlock.approvals.tasks.programs import TaskFailed

Manifest = dict[str, Any]
_ONCE_DEPLOYED_STATUSES = ("deployed", "superseded")
_LISTED_REVISIONS = 5


class _ManifestLoader(yaml.SafeLoader):
    """Reads a date and a lone `=` as text, as Kubernetes does."""


for _tag in ("timestamp", "value"):
    _ManifestLoader.add_constructor(f"tag:yaml.org,2002:{_tag}", lambda _, node: node.value)


@dataclass(frozen=True)
class Revision:
    """One revision. `packed_release` holds its values, and is unpacked only on demand."""

    number: int
    status: str
    created_at: str
    packed_release: str = field(repr=False)

    def list_objects(self) -> list[Manifest]:
        """Return the objects that the chart rendered, without its hooks."""
        manifests: list[Manifest] = []
        for document in filter(None, yaml.load_all(self._unpack().get("manifest", ""), _ManifestLoader)):
            is_list = document["kind"].endswith("List") and "items" in document
            manifests += (document["items"] or []) if is_list else [document]
        return manifests

    def has_rollback_hooks(self) -> bool:
        events = {event for hook in self._unpack().get("hooks") or () for event in hook.get("events") or ()}
        return not events.isdisjoint({"pre-rollback", "post-rollback"})

    def is_rollback(self) -> bool:
        # Helm records a rollback only in the description.
        return str(self._unpack()["info"].get("description", "")).startswith("Rollback ")

    def uses_server_side_apply(self) -> bool:
        return self._unpack().get("apply_method") == "ssa"

    def _unpack(self) -> Manifest:
        release: Manifest = json.loads(gzip.decompress(b64decode(b64decode(self.packed_release))))
        return release


def read_revisions(client: httpx.Client, namespace: str, release: str) -> list[Revision]:
    """Return the revisions, oldest first. Raises TaskFailed if there is none."""
    response = client.get(
        f"/api/v1/namespaces/{namespace}/secrets", params={"labelSelector": f"owner=helm,name={release}"}
    )
    if not response.is_success:
        raise TaskFailed(f"the revisions were not read: the API server answered {response.status_code}")
    revisions = [
        Revision(
            number=int(secret["metadata"]["labels"]["version"]),
            status=secret["metadata"]["labels"]["status"],
            created_at=secret["metadata"]["creationTimestamp"],
            packed_release=secret["data"]["release"],
        )
        for secret in response.json()["items"]
    ]
    if not revisions:
        raise TaskFailed(f"no Secret in {namespace} holds a Helm release {release}")
    return sorted(revisions, key=lambda revision: revision.number)


def choose_target_revision(
    revisions: Sequence[Revision], *, seen_at: str, from_revision: str, to_revision: str
) -> Revision:
    """Return the revision to restore. Raises TaskFailed, with the history, if the request does not fit it."""
    *earlier_revisions, current = revisions
    if problem := _find_binding_problem(current, seen_at, from_revision):
        raise _build_refusal(problem, revisions)
    candidates = [revision for revision in earlier_revisions if revision.status in _ONCE_DEPLOYED_STATUSES]
    if not candidates:
        raise _build_refusal("the release has no earlier revision that was deployed", revisions)
    if to_revision == "previous":
        if current.is_rollback():
            problem = f"revision {current.number} is itself a rollback; name the target in to_revision"
            raise _build_refusal(problem, revisions)
        return candidates[-1]
    for candidate in candidates:
        if str(candidate.number) == to_revision:
            return candidate
    raise _build_refusal(f"{to_revision} is not an earlier revision that was deployed", revisions)


def _find_binding_problem(current: Revision, seen_at: str, from_revision: str) -> str:
    if from_revision not in ("newest", str(current.number)):
        return f"the newest revision is {current.number}, not {from_revision}"
    # Times have whole seconds, so a revision of the same second counts as newer.
    is_newer = datetime.fromisoformat(current.created_at) >= datetime.fromisoformat(seen_at)
    if is_newer:
        return f"revision {current.number} is newer than the request, which is bound to {seen_at}"
    if current.status.startswith("pending-"):
        if from_revision == "newest":
            return f"revision {current.number} is {current.status}; if no Helm runs any more, name it in from_revision"
    elif current.status not in ("deployed", "failed"):
        return f"revision {current.number} is {current.status}"
    return ""


def _build_refusal(problem: str, revisions: Sequence[Revision]) -> TaskFailed:
    history_lines = [
        f"revision {revision.number}: {revision.status}, created {revision.created_at}"
        for revision in revisions[-_LISTED_REVISIONS:]
    ]
    return TaskFailed("\n".join([f"nothing was changed, because {problem}", *history_lines]))

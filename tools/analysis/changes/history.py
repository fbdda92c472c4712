"""Reads the revisions of a Deployment from its ReplicaSets, and those of a StatefulSet or DaemonSet from its
ControllerRevisions.
"""

from __future__ import annotations

from dataclasses import dataclass

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.revisions import REVISION_RESOURCES, Revision, list_revisions
from interlock.core.errors import BadInput, Forbidden, NotServed
from interlock.tools.sources.kubernetes.names import find_object
from interlock.tools.sources.kubernetes.owned_objects import list_owned_objects

_RESOURCE_BY_KIND = {kind: f"{kind.lower()}s.apps" for kind in REVISION_RESOURCES}
_KIND_BY_SHORT_NAME = {"deploy": "Deployment", "sts": "StatefulSet", "ds": "DaemonSet"}


@dataclass(frozen=True)
class RevisionHistory:
    """The revisions of one workload, oldest first. `limits` lists what could not be read."""

    kind: str
    namespace: str
    name: str
    revisions: tuple[Revision, ...]
    workload: KubeObject | None = None
    limits: tuple[str, ...] = ()

    @property
    def subject(self) -> str:
        """The workload's kind, namespace and name, in the form that evidence uses."""
        return f"{self.kind} {self.namespace}/{self.name}"


def read_revision_history(reader: ClusterReads, namespace: str, kind: str, name: str) -> RevisionHistory:
    """Read the revisions of a workload. Without a namespace, the only workload with that name is used.

    Raises BadInput if the kind has no rollouts. Raises NotFound with the closest names if there is no such
    workload.
    """
    kind = parse_rollout_kind(kind)
    limits: list[str] = []
    workload = _find_workload_if_readable(reader, namespace, kind, name, limits)
    namespace = workload.namespace if workload else namespace
    revisions = _read_workload_revisions(reader, namespace, kind, name, workload, limits)
    return RevisionHistory(kind, namespace, name, revisions, workload, tuple(limits))


def parse_rollout_kind(name: str) -> str:
    """Return the workload kind for a singular, plural or short name.

    Raises BadInput if that kind has no rollouts.
    """
    normalized_name = name.lower().removesuffix(".apps")
    for kind in REVISION_RESOURCES:
        if (
            normalized_name in (kind.lower(), f"{kind.lower()}s")
            or _KIND_BY_SHORT_NAME.get(normalized_name) == kind
        ):
            return kind
    raise BadInput(f"a {name} has no rollouts", hint="kind is one of: deployment, statefulset, daemonset")


def _find_workload_if_readable(
    reader: ClusterReads, namespace: str, kind: str, name: str, limits: list[str]
) -> KubeObject | None:
    try:
        return find_object(reader, _RESOURCE_BY_KIND[kind], name, namespace)
    except (NotServed, Forbidden) as error:
        if not namespace:
            raise
        limits.append(f"{kind} {namespace}/{name} itself was not looked at: {error.message}")
        return None


def _read_workload_revisions(
    reader: ClusterReads, namespace: str, kind: str, name: str, workload: KubeObject | None, limits: list[str]
) -> tuple[Revision, ...]:
    def is_owned_by_workload(revision_object: KubeObject) -> bool:
        return _is_controlled_by_workload(revision_object, kind, name, workload)

    try:
        if workload:
            revision_objects = list_owned_objects(
                reader, REVISION_RESOURCES[kind], workload, is_owned_by_workload
            )
        else:
            candidates = reader.list_objects(REVISION_RESOURCES[kind], namespace).objects
            revision_objects = list(filter(is_owned_by_workload, candidates))
    except (NotServed, Forbidden) as error:
        resource_name = REVISION_RESOURCES[kind].partition(".")[0]
        limits.append(
            f"earlier revisions were not looked at: {resource_name} cannot be seen ({error.message})"
        )
        return ()
    return list_revisions(revision_objects)


def _is_controlled_by_workload(
    revision_object: KubeObject, kind: str, name: str, workload: KubeObject | None
) -> bool:
    """Return whether the workload controls the object.

    The uids are compared if both are known, because a recreated workload keeps its name but gets a new uid.
    """
    for owner in revision_object.get_children("metadata", "ownerReferences"):
        if (owner.get_text("kind"), owner.get_text("name")) == (kind, name) and owner.get_bool(
            "controller"
        ) is not False:
            uid = owner.get_text("uid")
            return not uid or workload is None or not workload.uid or uid == workload.uid
    return False

"""recent_changes: what was rolled out, scaled, created or edited within a window, newest first, over a namespace or all."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Literal

from pydantic import Field, JsonValue

from interlock.core.clock import format_time
from interlock.core.clusters.objects import JsonView, KubeObject, ObjectRef
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.revisions import KEEPERS, Revision, revisions
from interlock.core.errors import Forbidden, NotServed
from interlock.core.evidence import QueryLocator
from interlock.tools.changes.applied import applied_before, written_paths
from interlock.tools.changes.templates import template_diff
from interlock.tools.kubernetes.eventlines import list_events
from interlock.tools.kubernetes.names import missing_namespace
from interlock.tools.tool import Args, Context, Result, Tool

What = Literal["rollout", "scaling", "creation", "edit", "node"]
ALL: tuple[What, ...] = ("rollout", "scaling", "creation", "edit", "node")
CREATED = ("deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch", "services", "configmaps",
           "secrets", "horizontalpodautoscalers.autoscaling", "persistentvolumeclaims", "networkpolicies.networking.k8s.io",
           "ingresses.networking.k8s.io", "resourcequotas", "poddisruptionbudgets.policy", "namespaces", "nodes")  # fmt: skip
EDITED = ("configmaps", "secrets", "networkpolicies.networking.k8s.io", "ingresses.networking.k8s.io", "resourcequotas",
          "poddisruptionbudgets.policy", "cronjobs.batch", "horizontalpodautoscalers.autoscaling",
          "services")  # fmt: skip
SCALED = ("deployments.apps", "statefulsets.apps")
WHOLE = ("nodes",)
"""Read once and whole, since their conditions are asked for as well."""
MOST_FIELDS = 3
_REVISION_HASH = "controller-revision-hash"


class RecentArgs(Args):
    """Which window."""

    minutes: int = Field(60, ge=1, le=43_200, description="how far back")
    namespace: str = Field("", description="empty: all namespaces")
    what: tuple[What, ...] = Field(
        (), description="rollout, scaling, creation, edit, node; empty: all of them"
    )
    cluster: str = Field("", description="empty: the default cluster")


@dataclass(frozen=True)
class Recent:
    """One change."""

    at: datetime
    text: str


class RecentChanges(Tool[RecentArgs]):
    """Finds changes by time."""

    name = "recent_changes"
    title = "What changed within a window"
    description = (
        "Every rollout (with what it changed), scaling, new object, edit of a ConfigMap or Secret, and change of a "
        "node's conditions within the last minutes, newest first, each with its time."
    )
    systems = ("kubernetes",)
    cost = "moderate"
    args = RecentArgs

    def run(self, args: RecentArgs, context: Context) -> Result:
        """Look at everything that carries a time."""
        cluster = context.cluster(args.cluster)
        if args.namespace and (unknown := missing_namespace(cluster, args.namespace)):
            raise unknown
        since = context.clock.now() - timedelta(minutes=args.minutes)
        reads = _RecentReads(cluster, args.namespace)
        changes = [
            change
            for what in args.what or ALL
            for change in _FINDERS[what](reads)
            if since <= change.at <= context.clock.now()
        ]
        changes.sort(key=lambda change: (change.at, change.text), reverse=True)
        where = f" in namespace {args.namespace}" if args.namespace else ""
        named = " and ".join(args.what) or "any kind"
        head = f"changes of {named}{where} since {format_time(since)}: {len(changes)}"
        lines: list[JsonValue] = [head, *(f"{format_time(c.at)} {c.text}" for c in changes)]
        return Result(
            kind="report",
            subject="",
            data={"count": len(changes), "lines": lines},
            locators=(QueryLocator(system="kubernetes", query=head.partition(":")[0]),),
            limits=tuple(dict.fromkeys(reads.limits)),
            summary=f"{len(changes)} changes",
        )

    def render(self, data: JsonValue) -> str:
        """One change a line."""
        return "\n".join(JsonView(data if isinstance(data, dict) else {}).names("lines"))


class _RecentReads:
    """Lists kinds, and keeps apart those that could not be read."""

    def __init__(self, cluster: ClusterReads, namespace: str) -> None:
        self.cluster = cluster
        self.namespace = namespace or None
        self.limits: list[str] = []

    def objects(self, kind: str, *, whole: bool = True) -> Sequence[KubeObject]:
        """The objects of a kind, or their metadata, which tells when they were made and by whom edited."""
        read = self.cluster.list if whole or kind in WHOLE else self.cluster.metadata
        try:
            return read(kind, self.namespace).objects
        except (NotServed, Forbidden) as error:
            self.limits.append(f"not looked at: {error.message}")
            return ()


def _rollouts(reads: _RecentReads) -> Iterator[Recent]:
    """The newest rollout of each Deployment, StatefulSet and DaemonSet."""
    holders = [*reads.objects("replicasets.apps")]
    # Each kind as the other finders read it, so that no list is asked for twice.
    if any(reads.objects(kind, whole=kind in SCALED) for kind in ("statefulsets.apps", "daemonsets.apps")):
        holders += reads.objects("controllerrevisions.apps")
    by_owner: dict[ObjectRef, list[KubeObject]] = {}
    for item in holders:
        if item.controller and item.controller[0] in KEEPERS:
            kind, name = item.controller
            by_owner.setdefault(ObjectRef(kind, item.namespace, name), []).append(item)
    for owner, own in by_owner.items():
        *earlier, newest = revisions(own)
        if not earlier:
            continue
        before = earlier[-1]
        back = _was_taken_up_again(newest, before)
        at = _went_back(reads, owner, newest, before) if back else newest.created
        if at:
            how = "went back to an earlier revision as" if back else "rolled out"
            yield Recent(at, f"{owner} {how} revision {newest.number}{_what(before, newest)}")


def _was_taken_up_again(newest: Revision, before: Revision) -> bool:
    """A ReplicaSet lists its earlier numbers; a ControllerRevision only gets a new one, and stays as old as it is."""
    if newest.holder.kind == "ReplicaSet":
        return bool(newest.earlier)
    return bool(newest.created and before.created and newest.created < before.created)


def _went_back(reads: _RecentReads, owner: ObjectRef, newest: Revision, before: Revision) -> datetime | None:
    """When a rollback was done. A Deployment says so; of the others only the first pod that was made again tells.

    `managedFields` do not: older servers leave their time as it is when a manager writes its own fields again.
    """
    if owner.kind == "Deployment":
        deployment = next((d for d in reads.objects("deployments.apps") if str(d) == str(owner)), None)
        conditions = deployment.nodes("status", "conditions") if deployment else []
        return next((c.time("lastUpdateTime") for c in conditions if c.text("type") == "Progressing"), None)
    # The pods of a StatefulSet bear the revision's name, those of a DaemonSet its hash.
    hashes = (newest.holder.name, newest.holder.labels.get(_REVISION_HASH, ""))
    made = (
        pod.created
        for pod in reads.objects("pods", whole=False)
        if (pod.namespace, pod.controller) == (owner.namespace, (owner.kind, owner.name))
        and pod.labels.get(_REVISION_HASH) in hashes
    )
    return min((at for at in made if at and before.created and at > before.created), default=None)


def _what(before: Revision, after: Revision) -> str:
    said = [str(change) for change in template_diff(before.template, after.template)]
    more = f" and {len(said) - MOST_FIELDS} more fields" if len(said) > MOST_FIELDS else ""
    return f": {', '.join(said[:MOST_FIELDS])}{more}" if said else ""


def _scalings(reads: _RecentReads) -> Iterator[Recent]:
    yield from _by_hand(reads)
    yield from _by_autoscalers(reads)
    try:
        _, events = list_events(reads.cluster, reads.namespace)
    except (NotServed, Forbidden) as error:
        reads.limits.append(f"not looked at: {error.message}")
        return
    for event in events:
        if event.reason in ("ScalingReplicaSet", "SuccessfulRescale") and event.last:
            yield Recent(
                event.last, f"{event.kind} {event.namespace}/{event.name} {event.reason}: {event.message}"
            )


def _by_hand(reads: _RecentReads) -> Iterator[Recent]:
    """Who set the number of pods last, where that was no autoscaler; events of it are gone after an hour."""
    for kind in SCALED:
        for item in reads.objects(kind):
            times = [
                (at, entry.text("manager"), applied_before(item, entry))
                for entry in item.nodes("metadata", "managedFields")
                if entry.text("subresource") == "scale"
                and not entry.text("manager").startswith("kube-")
                and (at := entry.time("time"))
            ]
            if newest := max(times, default=None):
                number = item.number("spec", "replicas")
                yield Recent(newest[0], f"{item} scaled to {number} by {newest[1]}{newest[2]}")


def _by_autoscalers(reads: _RecentReads) -> Iterator[Recent]:
    """When an autoscaler changed the number of pods last; events of it are gone after an hour."""
    for item in reads.objects("horizontalpodautoscalers.autoscaling"):
        target, last = item.node("spec", "scaleTargetRef"), item.time("status", "lastScaleTime")
        if last:
            number = item.number("status", "desiredReplicas") or item.number("status", "currentReplicas")
            scaled = f"{target.text('kind')} {item.namespace}/{target.text('name')}"
            yield Recent(last, f"{scaled} scaled to {number} by its autoscaler {item.name}")


def _creations(reads: _RecentReads) -> Iterator[Recent]:
    kinds = [k for k in CREATED if not (reads.namespace and k in ("namespaces", "nodes"))]
    for kind in kinds:
        yield from (
            Recent(item.created, f"{item} created")
            for item in reads.objects(kind, whole=False)
            if item.created
        )


def _edits(reads: _RecentReads) -> Iterator[Recent]:
    for kind in EDITED:
        for item in reads.objects(kind, whole=False):
            times = [
                (at, m.text("manager"), _keys(m) + applied_before(item, m))
                for m in item.nodes("metadata", "managedFields")
                if (at := m.time("time")) and _is_edit(kind, m)
            ]
            newest = max(times, default=None)
            if newest and newest[0] != item.created:
                yield Recent(newest[0], f"{item} edited by {newest[1]}{newest[2]}")


def _is_edit(kind: str, entry: JsonView) -> bool:
    """Whether an entry of `managedFields` wrote more than a status."""
    written = set(entry.node("fieldsV1").raw)
    told = bool(written & {"f:data", "f:binaryData", "f:stringData", "f:spec"})
    # Controllers write the status of a job at every run; of the other kinds a bare entry is an edit too.
    return not entry.text("subresource") and (told or (not written and not kind.startswith("cronjobs")))


def _keys(entry: JsonView) -> str:
    """`: KEY, KEY` for the values that an entry of `managedFields` wrote last."""
    groups = ("f:data",) if "apply" in entry.text("manager") else ("f:data", "f:spec")
    names = sorted({path[-1] for path in written_paths(entry, groups)})
    more = f" and {len(names) - MOST_FIELDS} more" if len(names) > MOST_FIELDS else ""
    return f": {', '.join(names[:MOST_FIELDS])}{more}" if names else ""


def _nodes(reads: _RecentReads) -> Iterator[Recent]:
    for item in reads.objects("nodes") if not reads.namespace else ():
        for condition in item.nodes("status", "conditions"):
            at = condition.time("lastTransitionTime")
            if at:
                yield Recent(
                    at, f"{item} condition {condition.text('type')} became {condition.text('status')}"
                )


_FINDERS: dict[What, Callable[[_RecentReads], Iterator[Recent]]] = {
    "rollout": _rollouts,
    "scaling": _scalings,
    "creation": _creations,
    "edit": _edits,
    "node": _nodes,
}


TOOL = RecentChanges()

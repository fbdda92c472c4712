"""The pod templates of a Deployment over time: what the last rollout changed, and whether it was taken back."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from pydantic import JsonValue

from interlock.core.clusters.object_diff import TextChange
from interlock.core.clusters.objects import JsonView, ObjectRef
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.revisions import Revision, only_restarts
from interlock.core.errors import InterlockError
from interlock.core.patterns import linear
from interlock.tools.changes.history import history
from interlock.tools.changes.templates import template_diff
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.inputs.views import Pod
from interlock.tools.diagnose.model import ChangedField, Moment, Rollout, Statement, the_object
from interlock.tools.tool import ToolCall

_ROLLED = ("Deployment", "StatefulSet", "DaemonSet")
_HOLDERS = {"StatefulSet": "controllerrevisions", "DaemonSet": "controllerrevisions"}


@dataclass(frozen=True)
class RolloutChange:
    """The step from one template to the next; `number` is the revision, 0 where only pods tell of it."""

    number: int
    new: str
    new_hash: str
    at: datetime | None
    fields: tuple[TextChange, ...]
    need: ToolCall
    previous: int = 0
    cause: str = ""
    pod: ObjectRef | None = None
    template: Mapping[str, JsonValue] = field(default_factory=dict, repr=False, compare=False)
    """The newer one, which tells the flag that a changed argument belongs to."""

    @property
    def rollout(self) -> Rollout:
        """The change as data, in short words."""
        whole = dict(_whole_containers(self.fields))
        fields = tuple(
            ChangedField(
                f.path, whole.get(f.path.partition("]")[0]) or _of_flag(f, self.template) or short(f)
            )
            for f in self.fields
        )
        return Rollout(fields, self.number, self.previous, self.at, self.cause)

    def moments(self, ref: ObjectRef) -> tuple[Moment, ...]:
        """When the revision was made; where only pods tell of it, when its first known pod was."""
        if self.at is None or not self.fields:
            return ()
        if self.pod is None:
            return (Moment(self.at, self.statements(ref)[0]),)
        return (
            Moment(
                self.at, Statement(f"{self.pod} was created with image {self.fields[0].new}", (self.need,))
            ),
        )

    def statements(self, ref: ObjectRef) -> list[Statement]:
        """One sentence a field."""
        which = f"Revision {self.number} of {ref}" if self.number else f"ReplicaSet {self.new} of {ref}"
        return [Statement(f"{which} changed {_words(field)}", (self.need,)) for field in self.fields]


def _words(field: TextChange) -> str:
    old, new = field.sides
    return f"{field.path} from {old} to {new}"


_SHORT = (
    (linear(r"\.resources\.(limits|requests)\.(\w+)$"), lambda m: f"{m[2]} {m[1].removesuffix('s')}"),
    (linear(r"ontainers\[[^\]]*\]\.image$"), lambda m: "image"),
    (linear(r"\.env\[([^\]]+)\]"), lambda m: f"variable {m[1]}"),
    (linear(r"\.((?:liveness|readiness|startup)Probe)\.(?:.*\.)?(\w+)$"), lambda m: f"{m[1]} {m[2]}"),
    (linear(r"ontainers\[[^\]]*\]\.(.+)$"), lambda m: m[1]),
    (linear(r"\.annotations\.checksum/(.+)$"), lambda m: f"checksum of {m[1]}"),
    (linear(r"^(?:spec|metadata)\.(.+)$"), lambda m: m[1]),
)


def short(field: TextChange) -> str:
    """`memory limit 512Mi -> 128Mi`: the field in the words people use for it."""
    name = next(
        (words(match) for pattern, words in _SHORT if (match := pattern.search(field.path))), field.path
    )
    return f"{name} {str(field).removeprefix(f'{field.path}: ')}"


_IMAGE = linear(r"^(?P<path>spec\.(?:initC|c)ontainers\[(?P<name>[^\]]*))\]\.image$")


def _whole_containers(fields: tuple[TextChange, ...]) -> Iterator[tuple[str, str]]:
    """The start of the paths of each container that came or went, and the words for all its fields."""
    for change in fields:
        image = _IMAGE.search(change.path)
        if image and change.old is None:
            yield image["path"], f"added container {image['name']} with image {change.new}"
        elif image and change.new is None:
            yield image["path"], f"removed container {image['name']}"


_ARGUMENT = linear(r"ontainers\[([^\]]*)\]\.(args|command)\[(\d+)\]$")


def _of_flag(change: TextChange, template: Mapping[str, JsonValue]) -> str:
    """`--max-model-len 16384 -> 4096` for an argument whose flag is known; else ''."""
    at = _ARGUMENT.search(change.path)
    if at is None or change.old is None or change.new is None:
        return ""
    old, new = change.sides
    flag, _, value = new.partition("=")
    if flag.startswith("-"):
        same = value and old.startswith(f"{flag}=")
        return f"{flag} {old.removeprefix(f'{flag}=')} -> {value}" if same else ""
    containers = JsonView(template).nodes("spec", "containers")
    given = next((c.names(at[2]) for c in containers if c.text("name") == at[1]), [])
    before = given[int(at[3]) - 1] if 0 < int(at[3]) < len(given) else ""
    return f"{before} {old} -> {new}" if before.startswith("-") and "=" not in before else ""


def revisions_of(scene: DiagnosisContext, ref: ObjectRef) -> tuple[Revision, ...]:
    """The revisions of a workload, oldest first; none where they cannot be seen."""
    if scene.cluster is None or not scene.seen(_HOLDERS.get(ref.kind, "replicasets"), ref.namespace):
        return ()
    if ref not in scene.revisions:
        scene.revisions[ref] = _read(scene.cluster, ref)
    return scene.revisions[ref]


def _read(cluster: ClusterReads, ref: ObjectRef) -> tuple[Revision, ...]:
    try:
        return history(cluster, ref.namespace, ref.kind, ref.name).revisions
    except InterlockError:
        return ()


def last_change(scene: DiagnosisContext, ref: ObjectRef) -> RolloutChange | None:
    """The last rollout of a workload, from its revisions or, where there are none, from its pods."""
    if ref.kind == "Deployment" and len(scene.replicasets_of(ref)) == 1:
        return None
    revisions = revisions_of(scene, ref)
    if len(revisions) < 2:
        return None if revisions else _of_pods(scene, ref)
    old, new = revisions[-2], revisions[-1]
    changed = (c for c in template_diff(old.template, new.template) if not only_restarts(c.path))
    fields = tuple(sorted(changed, key=lambda change: _weight(change.path)))
    labels = new.holder.labels
    return RolloutChange(
        new.number, new.holder.name, labels.get("pod-template-hash") or labels.get("controller-revision-hash", ""),
        _begun(old, new), fields, ToolCall.of("rollout_history", name=ref.name, namespace=ref.namespace, kind=ref.kind.lower()),
        old.number, new.cause, template=new.template,
    )  # fmt: skip


def late_changes(
    scene: DiagnosisContext, within: timedelta
) -> Iterator[tuple[ObjectRef, datetime, RolloutChange]]:
    """Each workload whose last rollout began no longer ago than this, with the time and the change."""
    for ref in scene.workloads:
        change = last_change(scene, ref) if ref.kind in _ROLLED else None
        if change and change.at and scene.now - change.at <= within:
            yield ref, change.at, change


def _begun(old: Revision, new: Revision) -> datetime | None:
    """When a revision began; not known of one whose ReplicaSet is older, because it was rolled back to."""
    again = old.created and new.created and new.created < old.created
    return None if again else new.created


def _weight(path: str) -> tuple[int, str]:
    order = (".image", ".resources", "Probe", ".env", ".args", ".command", "volumes", "nodeSelector")
    return next(
        (i for i, part in enumerate(order) if part in path), 9 if path.startswith("metadata") else 8
    ), path


def rolled_back(scene: DiagnosisContext, ref: ObjectRef) -> Statement | None:
    """A sentence when the newest revision is an older ReplicaSet again."""
    if ref.kind == "Deployment" and len(scene.replicasets_of(ref)) == 1:
        return None
    revisions = revisions_of(scene, ref)
    newest = revisions[-1] if revisions else None
    if newest is None or newest.created is None:
        return None
    later = [r for r in revisions[:-1] if r.created and r.created > newest.created]
    if not later or any(r.replicas for r in later):
        return None
    return Statement(
        f"{ref} was rolled back, after the rollback revision {newest.number} is {newest.holder} again, {later[-1].holder} is scaled to 0"
    )


def _of_pods(scene: DiagnosisContext, ref: ObjectRef) -> RolloutChange | None:
    by_hash: dict[str, Pod] = {}
    for pod in sorted(scene.pods_of(ref), key=lambda pod: pod.raw.created or scene.now):
        if pod.template_hash:
            by_hash.setdefault(pod.template_hash, pod)
    if len(by_hash) < 2:
        return None
    old, new = list(by_hash.values())[-2:]
    images = {c.name: c.image for c in old.containers}
    fields = tuple(
        TextChange(f"spec.containers[{c.name}].image", images[c.name], c.image)
        for c in new.containers
        if c.name in images and images[c.name] != c.image
    )
    return RolloutChange(
        0, new.replicaset, new.template_hash, new.raw.created, fields, the_object(new.ref), pod=new.ref
    )

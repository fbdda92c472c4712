"""The rules for writing a Namespace itself, which only an open cluster allows.

Threat: a label turns Pod Security off, or an owner reference lets the garbage collector delete the namespace.
Guarantee: only labels and annotations change, and the enforced level never falls. `admission.yaml` says the same.
Left to the signers: what webhooks and network policies select by a label.
"""

from __future__ import annotations

from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import PolicyDenied

LABEL_WARNING = "admission webhooks and network policies may select this namespace by its labels"
_LEVEL_LABEL = "pod-security.kubernetes.io/enforce"
_VERSION_LABEL = f"{_LEVEL_LABEL}-version"
_RANK_BY_LEVEL = {"baseline": 1, "restricted": 2}


def require_allowed_namespace_edit(before: KubeObject, after: KubeObject) -> None:
    """Raise PolicyDenied unless only labels and annotations change, and Pod Security stays as strict."""
    hint = "make this change in Git or by hand"
    for change in diff_objects(before.raw, after.raw).changes:
        if change.path[:2] not in (("metadata", "labels"), ("metadata", "annotations")):
            message = (
                f"only the labels and annotations of a namespace may be edited, not {change.dotted_path}"
            )
            raise PolicyDenied(message, rule="edit-fields", hint=hint)
    if _weakens_pod_security(before, after):
        raise PolicyDenied(
            f"an edit never weakens the Pod Security of {before}", rule="edit-fields", hint=hint
        )


def list_new_namespace_harms(namespace: KubeObject) -> tuple[ChangeFinding, ...]:
    """The label overrides the cluster's default level, which Interlock cannot read."""
    if namespace.labels.get(_LEVEL_LABEL) != "privileged":
        return ()
    text = f"Admits privileged pods to the new namespace {namespace.name}."
    return (
        ChangeFinding(rule="weakened", level="review", subject=str(namespace), text=text, key="pod-security"),
    )


def _weakens_pod_security(before: KubeObject, after: KubeObject) -> bool:
    old_level = before.labels.get(_LEVEL_LABEL, "")
    new_level = after.labels.get(_LEVEL_LABEL, "")
    is_raised = _RANK_BY_LEVEL.get(new_level, 0) > _RANK_BY_LEVEL.get(old_level, 0)
    # An earlier version of a level has fewer rules.
    keeps_version = after.labels.get(_VERSION_LABEL, "latest") in (
        "latest",
        before.labels.get(_VERSION_LABEL),
    )
    return not (is_raised or (new_level == old_level and keeps_version))

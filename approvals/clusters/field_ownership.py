"""Finds the changed fields that Argo CD or Flux would set back.

Both restore only what the manifests in Git declare. A client-side apply records that in an annotation, and a
server-side apply in `managedFields`. Without either record, every change but a restart counts as undone.
"""

from __future__ import annotations

from collections.abc import Iterator

from pydantic import JsonValue

from interlock.approvals.clusters.field_merge import NAMED_LISTS, find_entry_key, index_entries
from interlock.approvals.contract.writers import FIELD_MANAGER
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.core.clusters.object_diff import FieldChange, Object, diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView, parse_json_view

LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration"
_RESTART_PATH = ("spec", "template", "metadata", "annotations", RESTARTED_AT_ANNOTATION)
_GITOPS_MANAGERS = ("argocd-controller", "kustomize-controller", "helm-controller")
_MERGED_LISTS = (*NAMED_LISTS, "volumeMounts")


def list_reverted_fields(subject: KubeObject, after: Object, system: str) -> tuple[str, ...]:
    """Return the paths that `system` would set back if the object became `after`."""
    from interlock.core.history.versions import find_change_writers

    has_field_record = any(map(_is_field_record, subject.get_children("metadata", "managedFields")))
    manifest = parse_json_view(subject.annotations.get(LAST_APPLIED_ANNOTATION, "")).get_value()
    if system == "argocd" and manifest and not has_field_record:
        # The lists of a custom resource are applied whole.
        merges_lists = "." not in subject.get_text("apiVersion")
        paths = _iter_reverted_paths((), manifest, dict(subject.raw), dict(after), merges_lists=merges_lists)
        return tuple(FieldChange(path, None, None).dotted_path for path in paths)
    changes = diff_objects(subject.raw, after).changes
    managers = {
        entry.get_text("manager") for entry in find_change_writers(subject, dict(subject.raw), dict(after))
    }
    if all(change.path == _RESTART_PATH for change in changes):
        is_reverted = not managers.isdisjoint(_GITOPS_MANAGERS)
    else:
        # A change by hand takes a field away from the GitOps manager, although Git may still declare it.
        is_reverted = not has_field_record or bool(managers - {FIELD_MANAGER})
    return tuple(change.dotted_path for change in changes) if is_reverted else ()


def _is_field_record(entry: JsonView) -> bool:
    manager = entry.get_text("manager")
    if manager == "helm-controller":
        return True
    return manager in _GITOPS_MANAGERS and entry.get_text("operation") == "Apply"


def _iter_reverted_paths(
    path: tuple[str, ...], declared: JsonValue, before: JsonValue, after: JsonValue, *, merges_lists: bool
) -> Iterator[tuple[str, ...]]:
    if after in (before, declared):
        return
    if merges_lists and path and path[-1] in _MERGED_LISTS and isinstance(declared, list):
        key = find_entry_key(path[-1], declared)
        if key:
            declared, before, after = (_index_list(entries, key) for entries in (declared, before, after))
    if not isinstance(declared, dict) or not isinstance(after, dict):
        yield path
        return
    for name, declared_value in declared.items():
        old_value = before.get(name) if isinstance(before, dict) else None
        yield from _iter_reverted_paths(
            (*path, name), declared_value, old_value, after.get(name), merges_lists=merges_lists
        )


def _index_list(entries: JsonValue, key: str) -> JsonValue:
    if not isinstance(entries, list):
        return None
    return {f"[{identity}]": entry for identity, entry in index_entries(entries, key).items()}

"""Shows each step the cluster as the earlier steps will leave it. Nothing here changes a cluster.

The simulation covers the objects that the steps write, and not what controllers do in response.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, Literal, cast

from pydantic import JsonValue

from interlock.approvals.clusters.autoscaling import find_autoscaled_path
from interlock.approvals.clusters.field_merge import iter_patch_operations
from interlock.approvals.clusters.patches import apply_merge_patch
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import ApiStatusError
from interlock.approvals.contract.writers import PatchType, Previewer, ResponseBody
from interlock.approvals.contract.writes import (
    Create,
    Delete,
    Evict,
    Patch,
    Write,
    predict_object_after_write,
)
from interlock.core.clusters.object_diff import Object
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads, Listing
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.mappings import nest_mapping

ObjectKey = tuple[str, str, str]
"""The resource's full name, the namespace and the name."""
_OTHER_SPELLING_BY_RESOURCE = {
    "serviceaccounts": "serviceaccount",
    # The server reports the missing Role of a binding under the resource of the request.
    "roles.rbac.authorization.k8s.io": "rolebindings.rbac.authorization.k8s.io",
}


class SimulatedCluster:
    """A reader that returns the predicted version of each written object. None stands for a deleted one."""

    def __init__(self, context: ActionContext) -> None:
        self._live_context = context
        self.predictions: dict[ObjectKey, Object | None] = {}
        self.created_keys: set[ObjectKey] = set()
        self._originals: dict[ObjectKey, Object] = {}
        self._rewritten_keys: set[ObjectKey] = set()
        self._autoscaled_paths: dict[ObjectKey, tuple[str, ...]] = {}
        self.context = replace(context, cluster_reader=cast("ClusterReads", self))

    def __getattr__(self, name: str) -> object:
        return getattr(self.live, name)

    @property
    def live(self) -> ClusterReads:
        return self._live_context.cluster

    def get(self, resource: str, name: str, namespace: str | None = None) -> KubeObject:
        """Return one object as the earlier steps will leave it."""
        key = (self.live.discovery.resolve_resource_type(resource).full_name, namespace or "", name)
        if key not in self.predictions:
            return self.live.get(resource, name, namespace)
        prediction = self.predictions[key]
        if prediction is None:
            raise NotFound(f"an earlier step deletes {resource} {name}")
        if key in self.created_keys:
            return KubeObject(prediction)
        # A status update moves the version, and a dry run must be locked to the current one.
        live_object = self.live.get(resource, name, namespace)
        for path in (("metadata", "resourceVersion"), self._autoscaled_paths.get(key)):
            if path:
                live_field = nest_mapping(path[:-1], {path[-1]: live_object.get_value(*path)})
                prediction = _merge_fields(prediction, live_field)
        return KubeObject(prediction)

    def list_objects(self, resource: str, namespace: str | None = None, **options: Any) -> Listing:  # noqa: ANN401
        """List the objects that exist now, as the earlier steps will leave them."""
        listing = self.live.list_objects(resource, namespace, **options)
        documents = [
            self.predictions.get((listing.type.full_name, subject.namespace, subject.name), subject.raw)
            for subject in listing.objects
        ]
        if not options.get("label_selector") and not options.get("field_selector"):
            documents += [
                self.predictions[key]
                for key in sorted(self.created_keys)
                if key[0] == listing.type.full_name and namespace in (None, key[1])
            ]
        return replace(listing, objects=tuple(KubeObject(document) for document in documents if document))

    def list_rewritten_objects(self) -> list[tuple[Object, Object]]:
        """Return each object that several steps write, as it is now and as the last of them leaves it."""
        return [(self._originals[key], self.predictions[key] or {}) for key in sorted(self._rewritten_keys)]

    def record_write(self, write: Write, before: Object, dry_run_result: Object | None = None) -> None:
        """Make a step's write visible to the later steps. Raises BadInput if it cannot be previewed."""
        match write:
            case Patch() | Delete():
                key = (write.kind, write.namespace, write.name)
            case Evict():
                key = ("pods", write.namespace, write.name)
            case Create() if name := JsonView(write.body).get_text("metadata", "name"):
                key = (write.kind, write.namespace, name)
            case _:
                return
        if key in self.created_keys:
            raise BadInput(
                "an object that an earlier step creates cannot be changed again",
                hint="put all its fields into the step that creates it",
            )
        if isinstance(write, Create):
            self.created_keys.add(key)
        if key in self._originals:
            self._rewritten_keys.add(key)
        self._originals.setdefault(key, before)
        # The count follows the autoscaler, until a step sets it.
        if self._autoscaled_paths.get(key) != ():
            self._autoscaled_paths[key] = find_autoscaled_path(write, KubeObject(before), self.context)
        self.predictions[key] = dry_run_result or predict_object_after_write(write, before)


class CumulativePreviewer:
    """Sends a step's dry run together with the earlier steps' patches of the same object."""

    only_dry_runs: Literal[True] = True

    def __init__(
        self, previewer: Previewer, cluster: SimulatedCluster, *, may_skip_creations: bool = False
    ) -> None:
        self._may_skip_creations = may_skip_creations
        self.skipped_keys: set[ObjectKey] = set()
        self._previewer = previewer
        self._cluster = cluster
        self._patches: dict[ObjectKey, list[JsonValue]] = {}
        self._edited_keys: set[ObjectKey] = set()
        self.patch_result: Object | None = None

    def __getattr__(self, name: str) -> object:
        return getattr(self._previewer, name)

    def patch(
        self,
        kind: str,
        namespace: str,
        name: str,
        body: JsonValue,
        patch_type: PatchType,
        resource_version: str,
    ) -> ResponseBody:
        """Return the object as it will be after the earlier steps and this patch."""
        before = self._cluster.get(kind, name, namespace or None).raw
        after = predict_object_after_write(Patch(kind, namespace, name, body, patch_type), before)
        step_patch = compute_merge_patch(before, after or {})
        earlier_patches = self._patches.setdefault((kind, namespace, name), [])
        if patch_type == "edit":
            self._edited_keys.add((kind, namespace, name))
        if earlier_patches:
            live_object = self._cluster.live.get(kind, name, namespace or None).raw
            final_object = _merge_fields(live_object, *earlier_patches, step_patch)
            if (kind, namespace, name) in self._edited_keys:
                body = list(iter_patch_operations(live_object, final_object))
                patch_type = "edit"
            else:
                body = compute_merge_patch(live_object, final_object)
                patch_type = "merge"
        self.patch_result = self._previewer.patch(kind, namespace, name, body, patch_type, resource_version)
        earlier_patches.append(step_patch)
        return self.patch_result

    def create(self, kind: str, namespace: str, body: Mapping[str, JsonValue]) -> ResponseBody:
        """Return the new object. If an earlier step frees its name, the dry run uses another name."""
        name = JsonView(body).get_text("metadata", "name")
        if (kind, namespace, name) not in self._cluster.predictions:
            try:
                return self._previewer.create(kind, namespace, body)
            except ApiStatusError as error:
                if not (self._may_skip_creations and self._lacks_created_object(error, namespace)):
                    raise
            self.skipped_keys.add((kind, namespace, name))
            return body
        renamed_body = _merge_fields(body, {"metadata": {"name": f"{name[:40]}dryrun"}})
        return _merge_fields(
            self._previewer.create(kind, namespace, renamed_body), {"metadata": {"name": name}}
        )

    def _lacks_created_object(self, error: ApiStatusError, namespace: str) -> bool:
        """Return whether the server's refusal says that an object is missing which an earlier step creates."""
        for resource, created_namespace, name in self._cluster.created_keys:
            spellings = (resource, _OTHER_SPELLING_BY_RESOURCE.get(resource, resource))
            is_named = any(f' {word} "{name}" not found' in f" {error.message}" for word in spellings)
            if is_named and created_namespace in ("", namespace):
                return True
        return False


def compute_merge_patch(before: Object, after: Object) -> dict[str, JsonValue]:
    """Return the JSON merge patch that turns `before` into `after`."""
    patch: dict[str, JsonValue] = {key: None for key in before if key not in after}
    for key, new_value in after.items():
        old_value = before.get(key)
        if old_value == new_value:
            continue
        if isinstance(old_value, dict) and isinstance(new_value, dict):
            patch[key] = compute_merge_patch(old_value, new_value)
        else:
            patch[key] = new_value
    return patch


def _merge_fields(document: Object, *patches: JsonValue) -> Object:
    merged_document: JsonValue = dict(document)
    for patch in patches:
        merged_document = apply_merge_patch(merged_document, patch)
    assert isinstance(merged_document, dict)
    return merged_document

"""Finds the literal behind each field by trial: it edits one candidate, renders the source, and compares the
result with the original.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cached_property

from interlock.approvals.pull_requests.repositories import Splice
from interlock.core.clusters.object_diff import FieldChange, diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.tools.iac.edits.fields import (
    EditRefused,
    compute_literal_replacement,
    get_value_at_path,
    is_resource_quantity_field,
    is_same_field_value,
    require_scalar_replacements,
)
from interlock.tools.iac.edits.literals import (
    Literal,
    build_literal_splice,
    decode_text_file,
    parse_helm_template_literals,
    parse_yaml_literals,
)
from interlock.tools.iac.edits.model import FileEdit
from interlock.tools.iac.edits.rendering import DeliverySource
from interlock.tools.iac.rendering.basis.manifests import Manifest

MAX_TRIALS = 12
"""Maximum number of trial edits for one field. Each trial runs Helm or Kustomize."""
FieldLocation = tuple[str, tuple[str, ...]]
"""The label of an object and a path inside that object."""
_EDITABLE_SUFFIXES = (".yaml", ".yml", ".json", "/Kustomization")
_KEY_SYNONYMS = {"replicas": ("replica", "count"), "image": ("image", "tag", "digest", "version")}


def diff_rendered_manifests(before: Sequence[Manifest], after: Sequence[Manifest]) -> set[FieldLocation]:
    """Return every location at which two renderings differ."""
    old, new = _index_manifests_by_label(before), _index_manifests_by_label(after)
    locations: set[FieldLocation] = {(label, ()) for label in old.keys() ^ new.keys()}
    for label in old.keys() & new.keys():
        if old[label].document != new[label].document:
            paths = [change.path for change in diff_objects(old[label].document, new[label].document).changes]
            locations |= {(label, path) for path in paths or [()]}
    return locations


class RenderBaseline:
    """The rendering of an unedited source, which edits are compared with."""

    def __init__(self, source: DeliverySource) -> None:
        self.source = source
        self.original_manifests = source.render_manifests()

    def find_unexpected_differences(
        self, after: Sequence[Manifest], expected: frozenset[FieldLocation] = frozenset()
    ) -> set[FieldLocation]:
        """Return the locations at which a rendering differs, except for `expected` and for values that a
        chart generates at random.
        """
        locations = diff_rendered_manifests(self.original_manifests, after) - expected
        return locations and locations - self._random_locations

    @cached_property
    def _random_locations(self) -> set[FieldLocation]:
        return (
            diff_rendered_manifests(self.original_manifests, self.source.render_manifests())
            if self.source.is_chart
            else set()
        )


class LiteralSearch:
    """The search for the literals that set one object's fields in one source."""

    def __init__(self, baseline: RenderBaseline, subject: KubeObject, changes: Sequence[FieldChange]) -> None:
        """Find the object's manifest and verify that the repository has the same values as the cluster.

        Raises EditRefused if it does not, if there is not exactly one manifest, or if a field is overridden
        by Argo CD or Flux or is not a number or string.
        """
        self._baseline, self._subject, self._changes = baseline, subject, changes
        self._source = source = baseline.source
        matching_manifests = source.find_manifests_for_object(baseline.original_manifests, subject)
        if len(matching_manifests) != 1:
            raise EditRefused(f"{source} makes {subject} {len(matching_manifests)} times, not once")
        self._manifest = matching_manifests[0]
        self._label = next(
            label
            for label, manifest in _index_manifests_by_label(baseline.original_manifests).items()
            if manifest is self._manifest
        )
        self._location = (
            self._manifest.path if self._manifest.path in source.plain_manifest_files else str(source)
        )
        require_scalar_replacements(changes, self._location)
        for change in changes:
            self._require_field_in_sync(change)

    def find_file_edit(self) -> FileEdit:
        """Return the edit that changes the requested fields and nothing else.

        Raises EditRefused, with the name of the file, if there is no such edit.
        """
        edit, rendered = FileEdit("", ()), self._baseline.original_manifests
        for change in self._changes:
            if not self._is_change_applied(rendered, change):  # one YAML anchor may set two of the fields
                edit, rendered = self._extend_edit_with_change(edit, change)
        return edit

    def _require_field_in_sync(self, change: FieldChange) -> None:
        repository_value = get_value_at_path(self._manifest.document, change.path)
        if override := self._source.delivery.find_override_for_field(change.path[-1]):
            raise EditRefused(
                f"{self._source.delivery.declared_by} applies {override} on top of {self._location}"
            )
        if repository_value is None:
            raise EditRefused(f"{self._location} does not set {change.dotted_path}: only values are replaced")
        if is_same_field_value(change, repository_value, change.after):
            raise EditRefused(
                f"{self._location} has {change.dotted_path} at {repository_value} already",
                hint="sync it, or wait for the sync",
            )
        if not is_same_field_value(change, repository_value, change.before):
            raise EditRefused(
                f"{self._location} gives {change.dotted_path} as {repository_value}, and the cluster has {change.before}",
                hint="it is not synced, or the value is computed on its way: sync it, or change it by hand",
            )

    def _extend_edit_with_change(
        self, edit: FileEdit, change: FieldChange
    ) -> tuple[FileEdit, list[Manifest]]:
        candidates = sorted(self._iter_candidate_splices(change), key=lambda candidate: -candidate[0])
        failure = ""
        for _, path, splice in candidates[:MAX_TRIALS]:
            existing_splices = edit.splices if path == edit.path else ()
            if any(existing_splice.start == splice.start for existing_splice in existing_splices):
                continue
            trial = FileEdit(path, (*existing_splices, splice))
            try:
                rendered = self._source.render_manifests(trial.apply_to_files(self._source.files))
            except BadInput as error:
                failure = failure or f" ({error.message})"
                continue
            if self._is_change_applied(rendered, change):
                self._require_no_other_differences(rendered, f"{path}:{splice.line}")
                if edit.path not in ("", path):
                    raise EditRefused(
                        f"the values are in two files, {edit.path} and {path}", hint="request each by itself"
                    )
                return trial, rendered
        if len(candidates) > MAX_TRIALS:
            raise EditRefused(
                f"{len(candidates)} literals of {self._location} could be {change.dotted_path}; {MAX_TRIALS} were tried"
            )
        raise EditRefused(
            f"{change.dotted_path} is computed, or set outside of {self._location}: no one literal gives it{failure}"
        )

    def _require_no_other_differences(self, rendered: Sequence[Manifest], location: str) -> None:
        expected = frozenset(
            (self._label, change.path)
            for change in self._changes
            if self._is_change_applied(rendered, change)
        )
        if unexpected := sorted(self._baseline.find_unexpected_differences(rendered, expected)):
            label, path = unexpected[0]
            # Not every requester may see the objects of another namespace.
            other_manifest = _index_manifests_by_label(self._baseline.original_manifests).get(label)
            is_same_namespace = other_manifest is not None and other_manifest.namespace in (
                "",
                self._subject.namespace,
            )
            description = (
                f"{FieldChange(path, None, None).dotted_path} of {label}"
                if is_same_namespace
                else "another object"
            )
            raise EditRefused(f"the value at {location} is shared: it also sets {description}")

    def _is_change_applied(self, rendered: Sequence[Manifest], change: FieldChange) -> bool:
        manifest = _index_manifests_by_label(rendered).get(self._label)
        return manifest is not None and is_same_field_value(
            change, get_value_at_path(manifest.document, change.path), change.after
        )

    def _iter_candidate_splices(self, change: FieldChange) -> Iterator[tuple[int, str, Splice]]:
        source = self._source
        paths = (
            [*reversed(source.value_files), *source.templates]
            if source.is_chart
            else sorted(source.input_files)
        )
        paths = [self._manifest.path] if self._manifest.path in source.plain_manifest_files else paths
        is_numeric = is_resource_quantity_field(change) or not isinstance(change.after, str)
        for path in paths:
            file = decode_text_file(source.files[path]) if f"/{path}".endswith(_EDITABLE_SUFFIXES) else None
            parse_literals = parse_helm_template_literals if path in source.templates else parse_yaml_literals
            for literal in parse_literals(file.text) if file else ():
                value = compute_literal_replacement(change, literal.text)
                if (
                    file
                    and value is not None
                    and (splice := build_literal_splice(file, literal, value, is_numeric=is_numeric))
                ):
                    yield self._score_candidate_literal(literal, change), path, splice

    def _score_candidate_literal(self, literal: Literal, change: FieldChange) -> int:
        """Score how likely it is that a literal sets the field.

        The score affects only the order of the trials.
        """
        keys = [key.lower() for key in literal.keys]
        steps = [step.lower() for step in change.path if not step.startswith("[")]
        synonyms = _KEY_SYNONYMS.get(steps[-1], (steps[-1],))
        name = self._subject.name
        score = 0
        if any(synonym in key for key in keys[-1:] for synonym in (*synonyms, "value")):
            score += 4
        if keys[-2:] == steps[-2:]:
            score += 2
        if name in literal.document_names:
            score += 3
        if any(document_name in name for document_name in literal.document_names):
            score += 1
        if any(key in name.replace("-", "") for key in keys if len(key) > 2):
            score += 2
        return score


def _index_manifests_by_label(manifests: Sequence[Manifest]) -> dict[str, Manifest]:
    label_counts: Counter[str] = Counter()
    manifest_by_label = {}
    for manifest in manifests:
        qualified_name = f"{manifest.namespace}/{manifest.name}" if manifest.namespace else manifest.name
        label = f"{manifest.kind} {qualified_name}"
        label_counts[label] += 1
        manifest_by_label[label if label_counts[label] == 1 else f"{label} ({label_counts[label]})"] = (
            manifest
        )
    return manifest_by_label

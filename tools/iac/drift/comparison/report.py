"""Compares each object that the code declares with the cluster and builds a drift report.

Guarantees: The report contains no value of a Secret, and no value whose name suggests a secret. It says only
that such a value differs. Anything that could not be compared is reported as a limit, never as "no drift".
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from itertools import groupby

from pydantic import JsonValue

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.sanitize import SECRET_PLACEHOLDER
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.placeholders import is_known
from interlock.core.redaction.names import SecretLikelihood, rate_secret_likelihood
from interlock.core.redaction.secret_values import should_redact_value
from interlock.core.text.wording import format_name_list
from interlock.tools.iac.drift.comparison.compare import FieldDrift, find_field_drift
from interlock.tools.iac.drift.comparison.live_objects import LiveObjects
from interlock.tools.iac.drift.comparison.manual_edits import (
    FieldEdit,
    find_edit_that_changed_field,
    find_manually_added_fields,
    list_manual_edits,
    read_last_restart_time,
)
from interlock.tools.iac.rendering.basis.manifests import Manifest
from interlock.tools.iac.rendering.basis.unknowns import format_placeholders

MAX_VALUE_LENGTH = 200
SECRET_VALUES_NOTE = "values of Secrets are not read: only the names of their keys are compared"  # noqa: S105 - a sentence
_SUBSTITUTION_PATTERN = re.compile(r"\$\{\w{1,200}[^{}]{0,200}\}")
"""Matches a `${...}` variable that Flux or envsubst substitutes."""
_SECRET_KIND = "Secret"  # noqa: S105 - a kind
_MASK = "(not shown)"
_HIDDEN_PATH = "a field that depends on a secret"
_GROUPING_LABELS = (
    "app.kubernetes.io/instance",
    "app.kubernetes.io/part-of",
    "argocd.argoproj.io/instance",
    "kustomize.toolkit.fluxcd.io/name",
    "app.kubernetes.io/managed-by",
)


@dataclass(frozen=True)
class LocatedDrift:
    """A field that differs, its line in the code, and the manual edit that changed it, if known."""

    difference: FieldDrift
    line: int
    edit: FieldEdit | None


@dataclass(frozen=True)
class ObjectComparison:
    """The result of comparing one declared object with the cluster.

    `live_object` is None if the cluster does not have the object.
    """

    manifest: Manifest
    namespace: str
    live_object: KubeObject | None
    changes: tuple[LocatedDrift, ...] = ()
    notes: tuple[str, ...] = ()
    expected_differences: tuple[str, ...] = ()
    """The notes about differences that are not drift."""

    @property
    def state(self) -> str:
        """The outcome of the comparison: `same`, `differs` or `missing`."""
        if self.live_object is None:
            return "missing"
        return "differs" if self.changes else "same"

    def __str__(self) -> str:
        namespace_prefix = f"{self.namespace}/" if self.namespace else ""
        return f"{self.manifest.kind} {namespace_prefix}{self.manifest.name}"


@dataclass
class Report:
    """A drift report: the compared objects, the objects that exist only in the cluster, and messages about
    anything that was not compared.
    """

    comparisons: list[ObjectComparison] = field(default_factory=list)
    undeclared_objects: list[KubeObject] = field(default_factory=list)
    limits: list[str] = field(default_factory=list)


def build_drift_report(manifests: Iterable[Manifest], live_objects: LiveObjects) -> Report:
    """Compare all manifests with the cluster.

    If an object is declared several times, the declaration with the fewest differences is used, and the
    report says so.
    """
    report = Report()
    sorted_manifests = sorted(
        manifests, key=lambda manifest: _build_object_identity_key(manifest, live_objects)
    )
    for _, group in groupby(
        sorted_manifests, key=lambda manifest: _build_object_identity_key(manifest, live_objects)
    ):
        declarations = list(group)
        outcomes = [
            _compare_manifest_with_cluster(manifest, live_objects, report.limits) for manifest in declarations
        ]
        comparisons = [comparison for comparison in outcomes if comparison is not None]
        if comparisons:
            closest = min(comparisons, key=lambda comparison: len(comparison.changes))
            other_paths = [manifest.path for manifest in declarations if manifest is not closest.manifest]
            duplicate_notes = (
                (f"also declared in {', '.join(dict.fromkeys(other_paths))}",) if other_paths else ()
            )
            report.limits += (
                f"{closest} was compared as {_get_manifest_origin_path(closest.manifest)} has it; as {_get_manifest_origin_path(other.manifest)} has it, "
                f"it differs in {format_name_list([change.difference.path for change in other.changes])}: name one of them"
                for other in comparisons
                if len(other.changes) > len(closest.changes)
            )
            report.comparisons.append(replace(closest, notes=(*closest.notes, *duplicate_notes)))
    if any(comparison.manifest.kind == _SECRET_KIND for comparison in report.comparisons):
        report.limits.append(SECRET_VALUES_NOTE)
    return report


def _get_manifest_origin_path(manifest: Manifest) -> str:
    return manifest.rendered_by or manifest.note or manifest.path


def _is_variable_substitution(difference: FieldDrift) -> bool:
    """Return whether the code's value is unknown before deployment, or contains a variable and the live value
    has the same text around the substituted part.
    """
    if not is_known(difference.code):
        return True
    if (
        not isinstance(difference.code, str)
        or difference.live is None
        or not _SUBSTITUTION_PATTERN.search(difference.code)
    ):
        return False
    prefix, *_, suffix = _SUBSTITUTION_PATTERN.split(difference.code)
    return str(difference.live).startswith(prefix) and str(difference.live).endswith(suffix)


def _build_object_identity_key(manifest: Manifest, live_objects: LiveObjects) -> tuple[str, str, str, str]:
    return manifest.api_group, manifest.kind, live_objects.resolve_namespace(manifest), manifest.name


def _compare_manifest_with_cluster(
    manifest: Manifest, live_objects: LiveObjects, limits: list[str]
) -> ObjectComparison | None:
    if not is_known(f"{manifest.namespace} {manifest.name}"):
        limits.append(
            f"a {manifest.kind} ({manifest.path}) not compared: its name is unknown before deployment"
        )
        return None
    match = live_objects.find_live_object(manifest)
    if match.limit:
        limits.append(f"{manifest.kind} {manifest.name} ({manifest.path}) not compared: {match.limit}")
        return None
    if match.live_object is None:
        return ObjectComparison(manifest, match.namespace, None)
    code_fields, live_fields = _prepare_fields_for_comparison(manifest, match.live_object)
    field_edits = list_manual_edits(match.live_object)
    differences = [
        *find_field_drift(code_fields, live_fields),
        *find_manually_added_fields(field_edits, code_fields, live_fields),
    ]
    limits += (
        f"{manifest.kind} {manifest.name} {_redact_code_value(difference, manifest).path} not compared: a deployment tool fills in its variable"
        for difference in differences
        if _is_variable_substitution(difference)
    )
    differences = [difference for difference in differences if not _is_variable_substitution(difference)]
    expected_differences = list(_iter_restart_notes(match.live_object))
    if autoscaler_name := _find_autoscaler_for_replica_drift(differences, match.live_object, live_objects):
        differences = [difference for difference in differences if difference.path != "spec.replicas"]
        expected_differences.append(
            f"spec.replicas is set by HorizontalPodAutoscaler {autoscaler_name}: not drift"
        )
    changes = tuple(
        LocatedDrift(
            _mask_secret_values(_redact_code_value(difference, manifest), manifest.kind),
            manifest.find_field_line(difference.code_location),
            find_edit_that_changed_field(field_edits, live_fields, difference.live_location),
        )
        for difference in _deduplicate_differences(differences)
    )
    notes = tuple(filter(None, (manifest.note, *expected_differences)))
    return ObjectComparison(
        manifest,
        match.namespace,
        match.live_object,
        changes,
        notes=notes,
        expected_differences=tuple(expected_differences),
    )


def _prepare_fields_for_comparison(
    manifest: Manifest, live_object: KubeObject
) -> tuple[dict[str, JsonValue], dict[str, JsonValue]]:
    code, live = dict(manifest.document), dict(live_object.raw)
    if manifest.kind == _SECRET_KIND:
        secret_key_names = [
            key
            for field_name in ("data", "stringData")
            if isinstance(secret_data := code.get(field_name), dict)
            for key in secret_data
        ]
        code.pop("stringData", None)
        if secret_key_names:
            code["data"] = dict.fromkeys(secret_key_names, SECRET_PLACEHOLDER)
    return code, live


def _iter_restart_notes(live_object: KubeObject) -> Iterator[str]:
    if restart_time := read_last_restart_time(live_object):
        yield f"restarted at {restart_time} by kubectl rollout restart: not drift"


def _find_autoscaler_for_replica_drift(
    differences: list[FieldDrift], live_object: KubeObject, live_objects: LiveObjects
) -> str:
    return (
        live_objects.find_autoscaler_name(live_object)
        if any(difference.path == "spec.replicas" for difference in differences)
        else ""
    )


def _deduplicate_differences(differences: list[FieldDrift]) -> Iterator[FieldDrift]:
    """Yield each differing field once.

    A manually added field is often an entry that the comparison has already found.
    """
    added_paths: set[tuple[str | int, ...]] = set()
    for difference in differences:
        prefixes = (difference.live_location[:length] for length in range(len(difference.live_location) + 1))
        if difference.drift_type != "not in the code" or not any(
            prefix in added_paths for prefix in prefixes
        ):
            yield difference
        if difference.drift_type == "not in the code":
            added_paths.add(difference.live_location)


def _redact_code_value(difference: FieldDrift, manifest: Manifest) -> FieldDrift:
    """Return the difference with the path and the value that the redacted files render."""
    if manifest.render_redacted is None:
        return difference
    value: JsonValue = dict(manifest.render_redacted())
    hidden_words = _collect_words(manifest.document) - _collect_words(value)
    if hidden_words & _collect_words(difference.path):  # it holds keys, and the names of list entries
        difference = replace(difference, path=_HIDDEN_PATH)
    if difference.code is None or manifest.kind == _SECRET_KIND:
        return difference
    for step in difference.code_location:
        children = dict(enumerate(value)) if isinstance(value, list) else value
        if not isinstance(children, dict) or step not in children:
            return replace(difference, path=_HIDDEN_PATH, code=_MASK)
        value = children[step]  # type: ignore[index]
    if value == difference.code:
        return difference
    shown_value = json.loads(format_placeholders(json.dumps(value)))
    live = difference.live
    if isinstance(live, str) and isinstance(shown_value, str):  # a hidden line that is equal is no difference
        shown_lines = dict(zip(str(difference.code).split("\n"), shown_value.split("\n"), strict=False))
        live = "\n".join(shown_lines.get(line, line) for line in live.split("\n"))
    return replace(difference, code=shown_value, live=live)


def _collect_words(value: object) -> set[str]:
    return set(re.findall(r"\w+", str(value)))


def _mask_secret_values(difference: FieldDrift, kind: str) -> FieldDrift:
    """Return the difference with its values masked if they belong to a Secret or their name suggests a
    secret.
    """
    if kind == _SECRET_KIND or _has_secret_like_name(difference):
        return replace(
            difference,
            code=None if difference.code is None else _MASK,
            live=None if difference.live is None else _MASK,
        )
    return difference


def _has_secret_like_name(difference: FieldDrift) -> bool:
    path = difference.path
    env_name = path.rpartition(".env[")[2].partition("]")[0] if ".env[" in path else ""
    last_key = path.rpartition("[")[2].rstrip("]") if path.endswith("]") else path.rpartition(".")[2]
    is_value = any(part in path for part in (".env[", "data.", "data[", "annotations"))
    return is_value and (
        rate_secret_likelihood(env_name) is not SecretLikelihood.NO
        or rate_secret_likelihood(last_key) is SecretLikelihood.SURE
        or any(
            should_redact_value(env_name or last_key, str(side))
            for side in (difference.code, difference.live)
        )
    )


def find_undeclared_objects(report: Report, labelled_objects: Iterable[KubeObject]) -> list[KubeObject]:
    """Return the labelled objects that the code does not declare and that no controller owns.

    `labelled_objects` are the live objects that carry the same labels as the objects in the code.
    """
    declared_keys = {
        (comparison.manifest.kind, comparison.namespace, comparison.manifest.name)
        for comparison in report.comparisons
    }
    return [
        live_object
        for live_object in labelled_objects
        if (live_object.kind, live_object.namespace, live_object.name) not in declared_keys
        and live_object.controller is None
    ]


def find_shared_grouping_labels(manifests: Iterable[Manifest]) -> dict[str, str]:
    """Return the grouping labels, such as `app.kubernetes.io/instance`, with one value in all manifests."""
    label_maps = [JsonView(manifest.document).get_string_map("metadata", "labels") for manifest in manifests]
    return {
        key: values.pop()
        for key in _GROUPING_LABELS
        if label_maps
        and len(values := {manifest_labels.get(key, "") for manifest_labels in label_maps}) == 1
        and "" not in values
    }


def format_drift_value(value: JsonValue) -> str:
    """Format a value on one line, truncated to `MAX_VALUE_LENGTH` characters."""
    if value is None:
        return "(not set)"
    text = value if isinstance(value, str) else json.dumps(value, sort_keys=True)
    text = " ".join(text.split()) or '""'
    return text if len(text) <= MAX_VALUE_LENGTH else f"{text[:MAX_VALUE_LENGTH]}... ({len(text)} characters)"

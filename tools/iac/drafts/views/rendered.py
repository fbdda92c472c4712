"""Shows the whole objects of each affected unit, or its evaluated values if it has no objects.

The renderers got only redacted files. The data of a Secret, and each field that a review hides, is hidden too.
"""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Iterator
from typing import Any

import yaml
from pydantic import JsonValue

from interlock.tools.iac.drafts.preview.hidden_fields import HIDDEN_VALUE
from interlock.tools.iac.drafts.preview.secret_fields import SecretFields, find_secret_fields
from interlock.tools.iac.drafts.preview.terraform_pruning import is_pruned, widen_unit
from interlock.tools.iac.drafts.preview.units import LATE_NOTE
from interlock.tools.iac.drafts.review.loaded_changes import LoadedChange
from interlock.tools.iac.drafts.review.sensitive_values import SensitiveValues
from interlock.tools.iac.drafts.views.files import SIDES, FilePair, build_plain_path, collect_secret_paths
from interlock.tools.iac.drafts.views.scope import ChangeScope
from interlock.tools.iac.rendering.basis.layers import iter_leaves
from interlock.tools.iac.rendering.basis.manifests import Manifest
from interlock.tools.iac.rendering.basis.model import Evaluation
from interlock.tools.iac.rendering.basis.unknowns import format_placeholders
from interlock.tools.iac.rendering.kubernetes.secret_digests import SECRET_SECTIONS
from interlock.tools.iac.repositories.change_views import View


class _BlockDumper(yaml.SafeDumper):
    """Writes an embedded file line by line, so that it can be searched and compared."""

    def represent_scalar(self, tag: str, value: str, style: str | None = None) -> yaml.ScalarNode:
        return super().represent_scalar(tag, value, "|" if "\n" in value else style)


def build_rendered_view(change: LoadedChange) -> View:
    scope = ChangeScope(change)
    view = View(gaps=scope.gaps)
    secret_paths = collect_secret_paths(change.trees.before, change.trees.after)
    folders: set[str] = set()
    deadline = time.monotonic() + change.compare_trees().max_seconds
    for reviewed_unit in scope.units:
        if is_pruned(reviewed_unit.pair) and time.monotonic() >= deadline:
            view.gaps.append(f"{reviewed_unit.label}: {LATE_NOTE}")
            continue
        unit = widen_unit(reviewed_unit)
        target = unit.pair.target
        if target.deployer == "manifests" and not secret_paths.isdisjoint(target.paths):
            view.gaps.append(f"{unit.label}: a Secret is made from its files")
            continue
        folder = _claim_name(build_plain_path(target.environment, target.unit), folders)
        secret_fields = find_secret_fields(unit)
        before = dict(_iter_files(unit.before, secret_fields, change.sensitive_values))
        after = dict(_iter_files(unit.after, secret_fields, change.sensitive_values))
        pair = FilePair(change, before, after)
        for side in SIDES:
            view.files |= pair.map_readers(side, f"{side}/{folder}/")
        if unit.error or not (unit.before.is_complete and unit.after.is_complete):
            for name in before.keys() ^ after.keys():  # what one side failed to render was not removed
                del view.files[f"diff/{folder}/{name}"]
    return view


def _claim_name(name: str, used_names: set[str]) -> str:
    unique_name = f"{name}~{len(used_names)}" if name in used_names else name
    used_names.add(unique_name)
    return unique_name


def _iter_files(
    evaluation: Evaluation, secret_fields: SecretFields, sensitive_values: SensitiveValues
) -> Iterator[tuple[str, bytes]]:
    names: set[str] = set()
    for subject, manifest in evaluation.manifests.items():
        name = _claim_name(build_plain_path(format_placeholders(subject)), names)
        yield f"{name}.yaml", _format_document(_hide_secret_fields(subject, manifest, secret_fields))
    if evaluation.settings and not evaluation.manifests:
        values: dict[str, dict[str, JsonValue]] = {}
        for setting in evaluation.settings:
            field = (setting.subject, setting.key)
            is_secret = secret_fields.has_field(*field) or sensitive_values.has_field(*field)
            values.setdefault(setting.subject, {})[setting.key] = HIDDEN_VALUE if is_secret else setting.value
        yield "values.yaml", _format_document(values)


def _hide_secret_fields(subject: str, manifest: Manifest, secret_fields: SecretFields) -> object:
    # JSON also separates the values that a YAML anchor shares.
    document: Any = json.loads(json.dumps(dict(manifest.document), default=str))
    document.pop("sops", None)
    for key, path, _ in list(iter_leaves(document)):
        is_secret_data = manifest.kind == "Secret" and path[0] in SECRET_SECTIONS
        if is_secret_data or secret_fields.has_field(subject, key):
            parent = document
            for step in path[:-1]:
                parent = parent[step]
            parent[path[-1]] = HIDDEN_VALUE
    return document


def _format_document(document: object) -> bytes:
    plain_document = json.loads(json.dumps(document, default=str))  # YAML refuses our subclasses of list
    text = yaml.dump(
        plain_document, Dumper=_BlockDumper, sort_keys=False, allow_unicode=True, width=sys.maxsize
    )
    return format_placeholders(text).encode()

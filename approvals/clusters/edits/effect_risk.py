"""Rates an edit or a restore as the named actions with the same effect are rated, under `rate_by_effect`.

Guarantee: a field gets a lower risk only if a named action of that risk can make the same change, or if
`urgent_fixes` accepts it as a variable's new value.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from interlock.approvals.clusters.edits.field_rules import (
    WORKLOADS,
    assess_changed_fields,
    collect_variable_paths,
    is_medium_risk,
)
from interlock.approvals.clusters.field_checks import map_images_by_container
from interlock.approvals.contract.model import Assessment, Risk, Target, find_highest_risk
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.core.clusters.object_diff import Diff, FieldChange, Object, diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.revisions import list_revisions
from interlock.core.formats.json_view import JsonView

_TEMPLATE_PATH = ("spec", "template")
_RESTART_PATH = (*_TEMPLATE_PATH, "metadata", "annotations", RESTARTED_AT_ANNOTATION)
_CONTAINER_FIELD = re.compile(
    r"spec\.template\.spec\.(?:initC|c)ontainers\[(?P<container>[^]]+)\]"
    r"\.(?:(?P<image>image)|resources\.(?:limits|requests)\.(?:cpu|memory))"
)


def assess_effect(
    target: Target, diff: Diff, revision_objects: Sequence[KubeObject], *, accepts_variables: bool = False
) -> Assessment:
    """Rate the difference of an existing object. The rules of the implied actions still apply."""
    templates = [revision.template for revision in list_revisions(revision_objects) if revision.number]
    _, after = diff.changes[0].objects or ({}, {})
    is_rollback = any(_is_based_on_template(after, template, templates) for template in templates)
    risk_by_path = {
        change.path: _rate_field(target.kind, change, templates, is_rollback=is_rollback)
        for change in diff.changes
    }
    variable_paths = collect_variable_paths(target.kind, diff) if accepts_variables else frozenset()
    sets_variable = any(risk_by_path[path] == "high" for path in variable_paths)
    for path in variable_paths:
        risk_by_path[path] = "medium"
    risk = find_highest_risk(*risk_by_path.values())
    implied_actions = {
        replace(implied, risk=risk) if implied.action == "restore-version" and risk != "high" else implied
        for implied in assess_changed_fields(target, diff).implied_actions
    }
    return Assessment(
        risk,
        tuple(sorted(implied_actions)),
        replaces_action_risk=True,
        sets_variable=sets_variable,
        minor_paths=frozenset(path for path, field_risk in risk_by_path.items() if field_risk != "high"),
    )


def _rate_field(
    resource: str, change: FieldChange, templates: Sequence[Object], *, is_rollback: bool
) -> Risk:
    if is_medium_risk(resource, change):
        is_pause = change.path == ("spec", "paused") and change.after is True
        return "low" if is_pause or change.path[:2] == ("metadata", "annotations") else "medium"
    is_template_field = resource in WORKLOADS and change.path[:2] == _TEMPLATE_PATH
    if is_template_field and (is_rollback or _has_named_action(change, templates)):
        return "medium"
    return "high"


def _is_based_on_template(workload: Object, template: Object, templates: Sequence[Object]) -> bool:
    """Return whether a rollback to the template, and then named actions, lead to the workload's template."""
    new_template = JsonView(workload).get_value(*_TEMPLATE_PATH)
    diff = diff_objects({"spec": {"template": dict(template)}}, {"spec": {"template": new_template}})
    return all(_has_named_action(change, templates) for change in diff.changes)


def _has_named_action(change: FieldChange, templates: Sequence[Object]) -> bool:
    """Return whether `rollout-restart`, `set-resources` or `set-image` can make this change of a template."""
    match = _CONTAINER_FIELD.fullmatch(change.dotted_path)
    if match is None:
        return change.path == _RESTART_PATH
    if not match["image"]:
        return True
    former_images = [map_images_by_container(JsonView(template)) for template in templates]
    return any(images.get(match["container"], "") == change.after for images in former_images)

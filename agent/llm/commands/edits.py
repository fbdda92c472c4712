"""Translates `kubectl patch` and `kubectl set env` into the fields of `patch-object`."""

from __future__ import annotations

import json
from fnmatch import fnmatchcase

from pydantic import JsonValue

from interlock.agent.llm.commands.kubectl import KubectlCommand
from interlock.approvals.clusters.field_merge import DIRECTIVE, Document, compute_fields
from interlock.approvals.clusters.patches import apply_json_patch, apply_merge_patch
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_template import get_pod_spec
from interlock.core.errors import BadInput
from interlock.core.formats.documents import parse_yaml

_JSON_OPERATIONS = ("add", "replace", "remove", "test")


def translate_patch(command: KubectlCommand, target: KubeObject) -> Document:
    """Return the fields that the patch changes. The result is empty if the patch does not apply."""
    patch_text = command.flags.get("-p") or command.flags.get("--patch", "")
    try:
        patch: JsonValue = json.loads(json.dumps(parse_yaml(patch_text, "the patch")))
    except BadInput, TypeError, ValueError:  # YAML also has dates, which JSON lacks.
        return {}
    patch_type = command.flags.get("--type", "strategic")
    after: JsonValue = None
    if patch_type == "strategic" and isinstance(patch, dict):
        return patch
    if patch_type == "merge":
        after = apply_merge_patch(dict(target.raw), patch)
    elif patch_type == "json" and isinstance(patch, list):
        after = _apply_operations(target, patch)
    return compute_fields(target.raw, after) if isinstance(after, dict) else {}


def translate_set_env(command: KubectlCommand, target: KubeObject) -> Document:
    """Return the fields that set `NAME=VALUE` and remove `NAME-`. The result is empty if nothing is selected."""
    variables: list[JsonValue] = []
    for operand in command.operands:
        name, is_assignment, value = operand.partition("=")
        if operand == "-" or any(character in value for character in "$`<"):
            return {}  # The shell or the reader is meant to fill this in.
        if is_assignment:
            variables.append({"name": name, "value": value})
        elif name.endswith("-"):
            variables.append({"name": name[:-1], DIRECTIVE: "delete"})
    pattern = command.flags.get("-c") or command.flags.get("--containers", "*")
    names = [container.get_text("name") for container in get_pod_spec(target).get_children("containers")]
    containers: list[JsonValue] = [
        {"name": name, "env": variables} for name in names if fnmatchcase(name, pattern)
    ]
    if not variables or not containers:
        return {}
    fields: Document = {"spec": {"template": {"spec": {"containers": containers}}}}
    return {"spec": {"jobTemplate": fields}} if target.kind == "CronJob" else fields


def _apply_operations(target: KubeObject, operations: list[JsonValue]) -> JsonValue:
    supported_operations = [
        operation
        for operation in operations
        if isinstance(operation, dict)
        and operation.get("op") in _JSON_OPERATIONS
        and str(operation.get("path")).startswith("/")
    ]
    if supported_operations != operations:
        return None
    try:
        return apply_json_patch(dict(target.raw), supported_operations)
    except BadInput:
        return None

"""Finds the catalogue action that does exactly what a kubectl command does, so that the action can be offered
as a button.

A command gets no action if it has a flag that the action cannot express.
"""

from __future__ import annotations

import re

from pydantic import JsonValue

from interlock.agent.answers.offers import Command
from interlock.agent.investigation.reader import Reader
from interlock.agent.llm.commands.edits import translate_patch, translate_set_env
from interlock.agent.llm.commands.kubectl import KubectlCommand
from interlock.core.clusters.objects import KubeObject, ObjectRef

Arguments = dict[str, JsonValue]
_FLAGS_BY_VERB = {
    "scale": {"--replicas"},
    "rollout undo": {"--to-revision"},
    "set resources": {"--limits", "--requests", "-c", "--containers"},
    "set env": {"-c", "--containers"},
    "patch": {"-p", "--patch", "--type"},
}
_EDIT_TRANSLATORS = {"patch": translate_patch, "set env": translate_set_env}
_NAME_ONLY_ACTIONS = {
    ("delete", "Pod"): "delete-pod",
    ("delete", "Job"): "delete-job",
    ("cordon", "Node"): "cordon",
    ("uncordon", "Node"): "uncordon",
    ("rollout pause", "Deployment"): "rollout-pause",
    ("rollout resume", "Deployment"): "rollout-resume",
}


def find_catalogue_action(command: KubectlCommand, target: KubeObject, reader: Reader) -> Command | None:
    """Return the catalogue action that does the same as the command for one object.

    Return None if the catalogue has no equivalent.
    """
    if command.flags.keys() - {"-n", "--namespace", "--context", *_FLAGS_BY_VERB.get(command.verb, ())}:
        return None
    reference = ObjectRef(target.kind, target.namespace, target.name)
    target_arguments: Arguments = {"namespace": target.namespace} if target.namespace else {}
    target_arguments["name"] = target.name
    if translate_command := _EDIT_TRANSLATORS.get(command.verb):
        fields = translate_command(command, target)
        if not fields or not target.namespace:
            return None
        return Command(
            "patch-object",
            reference,
            {"kind": _format_edit_kind(target), **target_arguments, "fields": fields},
        )
    if command.verb == "delete" and _needs_delete_object(target):
        return Command("delete-object", reference, {"kind": _format_edit_kind(target), **target_arguments})
    if action := _NAME_ONLY_ACTIONS.get((command.verb, target.kind)):
        return Command(action, reference, target_arguments)
    arguments = _build_action_arguments(command, target, reader)
    if arguments is None:
        return None
    return Command(
        command.verb.replace(" ", "-"), reference, {"kind": target.kind, **target_arguments, **arguments}
    )


def _needs_delete_object(target: KubeObject) -> bool:
    if target.kind == "Job":
        return bool(target.get_int("status", "active"))
    return bool(target.namespace) and target.kind != "Pod"


def _format_edit_kind(target: KubeObject) -> str:
    """Return the kind as an edit takes it. An irregular plural of a custom resource fails validation later."""
    group = target.get_text("apiVersion").rpartition("/")[0]
    if "." not in group or group == "networking.k8s.io":
        return target.kind
    stem = re.sub(r"(?<![aeiou])y$", "ie", target.kind.lower())
    suffix = "es" if stem.endswith(("s", "x", "ch", "sh")) else "s"
    return f"{stem}{suffix}.{group}"


def _build_action_arguments(command: KubectlCommand, target: KubeObject, reader: Reader) -> Arguments | None:
    match command.verb:
        case "rollout restart":
            return {}
        case "scale" if (replicas := command.flags.get("--replicas", "")).isdecimal():
            return {"replicas": int(replicas)}
        case "rollout undo":
            revision = _resolve_rollback_revision(command.flags.get("--to-revision", "0"), target, reader)
            return {"revision": revision} if revision else None
        case "set image" if len(command.assignments) == 1:
            container, _, image = command.assignments[0].partition("=")
            return {"container": container, "image": image}
        case "set resources":
            return _parse_set_resources_arguments(command, target)
    return None


def _resolve_rollback_revision(revision_text: str, target: KubeObject, reader: Reader) -> int:
    """Return the revision that kubectl rolls back to, or 0 if it is unknown.

    The text `0` means the revision before the current one.
    """
    if revision_text != "0":
        return int(revision_text) if revision_text.isdecimal() else 0
    history = reader.list_rollout_revisions(ObjectRef(target.kind, target.namespace, target.name))
    return int(history[1].change.revision or 0) if len(history) > 1 else 0


def _parse_set_resources_arguments(command: KubectlCommand, target: KubeObject) -> Arguments | None:
    containers = [
        container.get_text("name")
        for container in target.get_children("spec", "template", "spec", "containers")
    ]
    container = command.flags.get("-c") or command.flags.get("--containers")
    if container is None and len(containers) == 1:
        container = containers[0]
    if container not in containers:
        return None
    arguments: Arguments = {"container": container}
    for field in ("limits", "requests"):
        if amounts := command.flags.get(f"--{field}"):
            arguments[field] = dict(amount.partition("=")[::2] for amount in amounts.split(","))
    return arguments

"""Turns one of five fixed phrases, such as `scale web to 4`, into an offer. The phrase must be the whole message."""

from __future__ import annotations

import re
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.agent.answers.offers import Command
from interlock.agent.investigation.names import ROLLOUT_KINDS
from interlock.agent.investigation.reader import Reader
from interlock.agent.report.reply import Reply, Statement
from interlock.agent.report.subject import Subject
from interlock.approvals.record.request_phrases import describe_change_request
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import BadInput
from interlock.core.text.wording import format_name_list

Arguments = dict[str, JsonValue]
_MAX_PHRASE_LENGTH = 400
_NAME = r"[a-z0-9][a-z0-9.-]*"
_TARGET = rf"(?:(?P<kind>deployment|statefulset|daemonset|node)[ /])?(?P<name>{_NAME})(?: in (?:namespace )?(?P<inner>{_NAME}))?"
_PHRASE_BY_ACTION = {
    "scale": rf"scale {_TARGET} to (?P<replicas>\d{{1,4}})(?: replicas?| pods?)?",
    "rollout-undo": rf"roll ?back {_TARGET}(?: to revision (?P<revision>\d{{1,9}}))?",
    "rollout-restart": rf"restart {_TARGET}",
    "set-resources": (
        rf"set the (?P<resource>memory|cpu) (?P<bound>limit|request) of {_TARGET}"
        r" to (?P<amount>\d{1,6}(?:\.\d{1,3})?) ?(?P<unit>mi|gi|m)?"
    ),
    "drain": rf"drain {_TARGET}",
}


@dataclass(frozen=True)
class TypedFix:
    """The action of a phrase, and the values that its pattern names."""

    action: str
    values: dict[str, str]


def parse_typed_fix(text: str) -> TypedFix | None:
    words = " ".join(text[: _MAX_PHRASE_LENGTH + 1].lower().replace("`", "").split()).rstrip(".!")
    for action, phrase in _PHRASE_BY_ACTION.items() if len(text) <= _MAX_PHRASE_LENGTH else ():
        pattern = rf"(?:please )?{phrase}(?: in (?:namespace )?(?P<outer>{_NAME}))?(?:,? please)?"
        if match := re.fullmatch(pattern, words):
            return TypedFix(action, match.groupdict(""))
    return None


def offer_typed_fix(fix: TypedFix, reader: Reader, context: Subject, *, can_request: bool) -> Reply:
    """Offer the fix, or say why not. `context` is the subject of the thread or the channel."""
    if not can_request:
        hint = f"Where approvals are on, `interlock request {fix.action}` asks people for it."
        return Reply((Statement(f"I changed nothing and cannot: I only read. {hint}"),))
    try:
        command = _build_command(fix, _find_target(fix, reader, context), reader)
    except BadInput as error:
        hint = f"`interlock request {fix.action} --help` shows all arguments."
        return Reply((Statement(f"I changed nothing: {error.message}."), Statement(hint)))
    place = f" in {command.target.namespace}" if command.target.namespace else ""
    request = describe_change_request(command.action, command.arguments)
    text = f"I changed nothing: people decide on changes. The request{place} would be: {request}."
    return Reply((Statement(text),), commands=(command,))


def _find_target(fix: TypedFix, reader: Reader, context: Subject) -> ObjectRef:
    name = fix.values["name"]
    namespaces = {fix.values["inner"], fix.values["outer"]} - {""}
    kinds = ("Node",) if fix.action == "drain" else ROLLOUT_KINDS
    targets = [
        ref
        for ref in reader.names.find_exact_names(name)
        if ref.name == name and ref.kind in kinds and fix.values["kind"] in ("", ref.kind.lower())
        if namespaces <= {ref.namespace}
    ]
    targets = [ref for ref in targets if ref.namespace in context.namespaces] or targets
    if not targets:
        place = "".join(f" in {namespace}" for namespace in sorted(namespaces))
        raise BadInput(f"I can read no {'node' if fix.action == 'drain' else 'workload'} named {name}{place}")
    if targets[1:]:
        raise BadInput(f"{name} can mean {format_name_list(list(map(str, targets)))}; add “in NAMESPACE”")
    return targets[0]


def _build_command(fix: TypedFix, target: ObjectRef, reader: Reader) -> Command:
    if fix.action == "drain":
        return Command(fix.action, target, {"name": target.name})
    arguments: Arguments = {"namespace": target.namespace, "name": target.name, "kind": target.kind}
    if fix.action == "scale":
        replicas = int(fix.values["replicas"])
        if replicas and (command := _move_autoscaler_limits(target, replicas, reader)):
            return command
        arguments["replicas"] = replicas
    elif fix.action == "rollout-undo":
        arguments["revision"] = int(fix.values["revision"] or _find_previous_revision(target, reader))
    elif fix.action == "set-resources":
        arguments |= _build_resource_arguments(fix, target, reader)
    return Command(fix.action, target, arguments)


def _move_autoscaler_limits(target: ObjectRef, replicas: int, reader: Reader) -> Command | None:
    """An autoscaler would undo a new count of pods, so its limits change instead."""
    for row in reader.list_objects("horizontalpodautoscalers", target.namespace).rows:
        if row.get_text("target") == f"{target.kind}/{target.name}":
            autoscaler = ObjectRef("HorizontalPodAutoscaler", target.namespace, row.get_text("name"))
            arguments: Arguments = {
                "namespace": target.namespace,
                "name": autoscaler.name,
                "min_replicas": replicas,
            }
            max_replicas = reader.get_object(autoscaler).fields.get_int("spec", "maxReplicas") or 0
            if not (reader.get_object(target).desired_replicas or 0) <= replicas <= max_replicas:
                arguments["max_replicas"] = replicas
            return Command("hpa-limits", autoscaler, arguments)
    return None


def _find_previous_revision(target: ObjectRef, reader: Reader) -> int:
    revisions = sorted(
        filter(None, (cited.change.revision for cited in reader.list_rollout_revisions(target)))
    )
    if len(revisions) < 2:
        raise BadInput(f"I can read no earlier revision of {target.name}")
    return revisions[-2]


def _build_resource_arguments(fix: TypedFix, target: ObjectRef, reader: Reader) -> Arguments:
    resource, unit = fix.values["resource"], fix.values["unit"]
    containers = reader.get_object(target).containers
    if len(containers) != 1:
        raise BadInput(
            f"the phrase works for a workload with one container, and {target.name} has {len(containers)}"
        )
    if (resource == "memory") != (unit in ("mi", "gi")):  # Kubernetes reads `512m` as half a byte.
        raise BadInput("memory needs the unit Mi or Gi, and CPU the unit m or none")
    quantity = fix.values["amount"] + (unit.title() if resource == "memory" else unit)
    return {"container": containers[0].get_text("name"), f"{fix.values['bound']}s": {resource: quantity}}

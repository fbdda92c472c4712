"""Parses a command such as `scale web to 4` into an action from the action catalogue.

If a word or an argument is ambiguous, no action is returned.
"""

from __future__ import annotations

from pydantic import JsonValue

from interlock.agent.answers.offers import Command
from interlock.agent.builtin.intents.resources import find_workload_autoscaler
from interlock.agent.builtin.language.vocabulary import NEGATIONS
from interlock.agent.builtin.model import ParsedQuestion
from interlock.agent.context.names import ROLLOUT_KINDS
from interlock.agent.context.reader import Reader
from interlock.agent.question.words import parse_word_set
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear

Arguments = dict[str, JsonValue]
COMMAND_VERBS = parse_word_set("""
    scale restart bounce roll rollback undo revert set raise increase lower reduce bump cordon uncordon drain delete evict
    suspend unsuspend pause resume run rerun
""")
"""The verbs that can start a command."""
_NUMBER_WORDS = ("zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten")
_REPLICA_COUNT_PATTERN = compile_linear(
    rf"(?i)(?:\bto |replicas[= ])(\d{{1,4}}|{'|'.join(_NUMBER_WORDS)})(?: (?:replicas?|pods?|instances?))?(?:[.!?]?$|,? (?:in|now|please)\b)"
)
_REVISION_PATTERN = compile_linear(r"(?i)\b(?:revision|rev)[ =](\d{1,9})\b")
_RESOURCE_AMOUNT_PATTERN = compile_linear(
    r"(?i)\bto (\d{1,6}(?:\.\d{1,3})?) ?(mi|gi|m)?(?:[.!?]?$|,? (?:in|now|please)\b)"
)
_ACTIONS_BY_KIND = {
    "Node": {"uncordon": "uncordon", "drain": "drain", "cordon": "cordon"},
    "Pod": {"delete": "delete-pod", "evict": "evict-pod"},
    "Job": {"delete": "delete-job"},
    "CronJob": {
        "suspend": "cronjob-suspend", "pause": "cronjob-suspend", "resume": "cronjob-resume",
        "unsuspend": "cronjob-resume", "run": "cronjob-run", "rerun": "cronjob-run",
    },
}  # fmt: skip


def parse_action_command(question: ParsedQuestion, reader: Reader) -> Command | None:
    """Parse a message into the action that it requests for one named object.

    Return None if the message has a negation, does not name exactly one object that actions apply to, matches
    no action, or has a missing or ambiguous argument.
    """
    targets = [ref for ref in question.subjects if ref.kind in (*ROLLOUT_KINDS, *_ACTIONS_BY_KIND)]
    if len(targets) != 1 or not NEGATIONS.isdisjoint(question.tokens):
        return None
    target = targets[0]
    if target.kind in ROLLOUT_KINDS:
        return _parse_workload_command(question, target, reader)
    action = next(
        (
            action_name
            for verb, action_name in _ACTIONS_BY_KIND[target.kind].items()
            if question.contains_any_phrase(verb)
        ),
        "",
    )
    return _build_command(action, target, {}) if action else None


def _parse_workload_command(question: ParsedQuestion, target: ObjectRef, reader: Reader) -> Command | None:
    kind_argument: Arguments = {"kind": target.kind}
    if question.contains_any_phrase("memory", "cpu"):
        resource_arguments = _parse_cpu_or_memory_arguments(question, target, reader)
        return (
            _build_command("set-resources", target, {**kind_argument, **resource_arguments})
            if resource_arguments
            else None
        )
    if question.contains_any_phrase("scale"):
        return _parse_scale_command(question, target, reader)
    if question.contains_any_phrase("rollback", "undo", "revert") or (
        question.contains_any_phrase("roll") and question.contains_any_phrase("back")
    ):
        revision = _resolve_rollback_revision(question, target, reader)
        return (
            _build_command("rollout-undo", target, {**kind_argument, "revision": revision})
            if revision
            else None
        )
    return (
        _build_command("rollout-restart", target, kind_argument)
        if question.contains_any_phrase("restart", "bounce")
        else None
    )


def _parse_scale_command(question: ParsedQuestion, target: ObjectRef, reader: Reader) -> Command | None:
    """Parse a command to scale a workload. Return None if it gives no replica count.

    An autoscaler would undo a new replica count. So if the workload has an autoscaler and the count is not 0,
    the command changes the autoscaler's limits instead.
    """
    if not (count_match := _REPLICA_COUNT_PATTERN.search(question.text)):
        return None
    replicas = (
        int(count_match[1]) if count_match[1].isdecimal() else _NUMBER_WORDS.index(count_match[1].lower())
    )
    hpa = find_workload_autoscaler(target, reader) if replicas else None
    if hpa is None:
        return _build_command("scale", target, {"kind": target.kind, "replicas": replicas})
    limits: Arguments = {"min_replicas": replicas}
    if replicas > (hpa.fields.get_int("spec", "maxReplicas") or 0) or replicas < (
        reader.get_object(target).desired_replicas or 0
    ):
        limits["max_replicas"] = replicas
    return _build_command("hpa-limits", hpa.ref, limits)


def _resolve_rollback_revision(question: ParsedQuestion, target: ObjectRef, reader: Reader) -> int | None:
    """Return the revision that the message names, or else the previous revision.

    Return None if there is no previous revision, or for a target such as `to 1.4.0` or `to yesterday`, which
    is not a known revision.
    """
    if revision_match := _REVISION_PATTERN.search(question.text):
        return int(revision_match[1])
    if question.contains_any_phrase("to") and not question.contains_any_phrase("previous", "last", "prior"):
        return None
    revision_numbers = [
        revision.change.revision
        for revision in reader.list_rollout_revisions(target)
        if revision.change.revision
    ]
    return sorted(revision_numbers)[-2] if len(revision_numbers) > 1 else None


def _parse_cpu_or_memory_arguments(
    question: ParsedQuestion, target: ObjectRef, reader: Reader
) -> Arguments | None:
    """Parse the arguments for setting a CPU or memory request or limit. Return None if they are ambiguous.

    A memory amount must have the unit Mi or Gi, because Kubernetes reads `512m` as half a byte.
    """
    amount_match, containers = (
        _RESOURCE_AMOUNT_PATTERN.search(question.text),
        reader.get_object(target).containers,
    )
    if (
        not amount_match
        or len(containers) != 1
        or (question.contains_any_phrase("memory") and question.contains_any_phrase("cpu"))
    ):
        return None
    resource, unit = (
        "memory" if question.contains_any_phrase("memory") else "cpu",
        (amount_match[2] or "").lower(),
    )
    if (resource == "memory") != (unit in ("mi", "gi")):
        return None
    quantity = amount_match[1] + (unit.title() if resource == "memory" else unit)
    setting_names = ["requests"] if question.contains_any_phrase("request", "requests") else []
    setting_names += (
        ["limits"] if question.contains_any_phrase("limit", "limits") or not setting_names else []
    )
    return {
        "container": containers[0].get_text("name"),
        **{setting_name: {resource: quantity} for setting_name in setting_names},
    }


def _build_command(action: str, target: ObjectRef, arguments: Arguments) -> Command:
    namespace_argument: Arguments = {"namespace": target.namespace} if target.namespace else {}
    return Command(action, target, {**namespace_argument, "name": target.name, **arguments})

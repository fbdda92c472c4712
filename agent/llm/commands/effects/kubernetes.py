"""Judges a kubectl command by its verb and by the kinds that it deletes."""

from __future__ import annotations

import re

from interlock.agent.llm.commands.effects.model import (
    Effect,
    EffectRule,
    Judgement,
    apply_first_rule,
    quote_name,
)
from interlock.agent.llm.commands.kubectl import KubectlCommand

_SELECTION_FLAGS = frozenset({"--all", "-A", "--all-namespaces", "-l", "--selector", "--field-selector"})
_SCOPE_FLAGS = frozenset({"-n", "--namespace", "--context"})
_KINDS_PATTERN = re.compile(r"[a-z][a-z.,]*")
_POD_KINDS = frozenset({"po", "pod", "pods"})
_DATA_LOSS_BY_KINDS = {
    ("ns", "namespace", "project"): "with every workload, Secret and volume claim in it",
    ("pvc", "pv", "persistentvolumeclaim", "persistentvolume"): "and the data on the volumes, unless their reclaim policy is Retain",
    ("crd", "customresourcedefinition"): "with every object of that kind in the cluster",
    ("secret", "cm", "configmap"): "with the values in it",
}  # fmt: skip
_LOSS_BY_KINDS = {
    **_DATA_LOSS_BY_KINDS,
    ("deploy", "deployment", "sts", "statefulset", "ds", "daemonset", "all"): "with its pods and its rollout history",
    ("svc", "service", "ing", "ingress"): "with its address, so that its traffic stops",
    ("po", "pod", "job"): "with the running work, local files and logs",
}  # fmt: skip
_VERB_RULES = (
    EffectRule(r"(?:replace|apply) .*--force", Effect.DESTROYS, "may delete the objects, with their state, to create them again", affects_data=False),
    EffectRule(r"apply .*--prune", Effect.DESTROYS, "deletes the objects that the files do not list", affects_data=False),
    EffectRule(r"(?:patch|replace) .*finalize(?:rs)?", Effect.DESTROYS, "lets a deletion finish without its protection or clean-up", affects_data=False),
    EffectRule(r"drain .*--(?:delete-emptydir-data|delete-local-data|force)", Effect.DESTROYS, "evicts all pods of the node, and loses their local data or the pods that have no controller", affects_data=False),
    EffectRule(r"drain|taint .*NoExecute", Effect.CHANGES, "evicts the pods of the node"),
    EffectRule(r"scale .*--replicas=0", Effect.CHANGES, "stops all pods of the workload"),
    EffectRule(r"(?:apply|create) .*https?://.*", Effect.UNKNOWN, "the downloaded manifest"),
    EffectRule(r"get|describe|logs|top|events|explain|diff|wait|version|cluster-info|api-\w+|kustomize|port-forward|auth (?:can-i|whoami)|rollout (?:status|history)|config (?:view|get-\w+|current-context)", Effect.READS),
    EffectRule(r"apply|create|replace|patch|edit|set|scale|autoscale|label|annotate|rollout|(?:un)?cordon|taint|expose|run|debug|exec|cp|config|certificate|delete", Effect.CHANGES),
)  # fmt: skip


def judge_kubectl(command: KubectlCommand) -> Judgement:
    if command.flags.get("--dry-run", "none") not in ("none", "false"):
        return Judgement(Effect.READS)
    if command.verb == "delete" and (command.operands or command.flags):
        return _judge_deletion(command)
    flags = [f"{name}={value}" for name, value in command.flags.items()]
    text = " ".join([command.verb, *command.operands, *flags])
    return apply_first_rule(_VERB_RULES, text) or Judgement(
        Effect.UNKNOWN, quote_name(f"kubectl {command.verb}")
    )


def _judge_deletion(command: KubectlCommand) -> Judgement:
    if not command.operands:
        return Judgement(
            Effect.DESTROYS,
            "deletes every object in the given files, with the data that they own",
            affects_data=False,
        )
    typed_operands = [operand for operand in command.operands if "/" in operand] or command.operands[0].split(
        ","
    )
    kinds = {operand.lower().partition("/")[0].partition(".")[0] for operand in typed_operands}
    is_selection = not _SELECTION_FLAGS.isdisjoint(command.flags)
    if (
        kinds <= _POD_KINDS
        and len(command.objects) == 1
        and not is_selection
        and "--force" not in command.flags
    ):
        return Judgement(Effect.CHANGES, "ends the pod, and its local files and logs go with it")
    kinds |= {kind.removesuffix("s") for kind in kinds}
    losses = (loss for names, loss in _LOSS_BY_KINDS.items() if kinds.intersection(names))
    target = quote_name(" ".join(command.operands))
    if is_selection:
        target = f"all selected {target}"
    loss = next(losses, "with everything that it owns")
    affects_data = any(kinds.intersection(names) for names in _DATA_LOSS_BY_KINDS)
    names_only_kinds = bool(_KINDS_PATTERN.fullmatch(" ".join(command.operands)))
    lacks_target = names_only_kinds and _SCOPE_FLAGS.issuperset(command.flags)
    consequence = f"deletes {target} {loss}"
    return Judgement(Effect.DESTROYS, consequence, affects_data=affects_data, lacks_target=lacks_target)

"""Parses a kubectl command line into its verb, objects and flags."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

_FLAGS_WITH_VALUE = frozenset(
    """
    -n --namespace -l --selector -c --container --containers -o --output -p --patch -f --filename -L --type --replicas
    --to-revision --revision --context --kubeconfig --tail --since --since-time --timeout --limits --requests --from --image
    --field-selector --sort-by --for --grace-period --as --keys --current-replicas -k --kustomize --cluster --user
    --server --token --request-timeout
    """.split()  # noqa: SIM905 - a list of forty strings would take forty lines
)
_LOGS_SWITCHES = ("-f", "-p")
_COMMAND_GROUPS = ("rollout", "set", "create", "auth", "config")
_POD_VERBS = ("logs", "exec", "attach", "port-forward")
_NODE_VERBS = ("cordon", "uncordon", "drain")
_CHANGING_VERBS = ("scale", "set", "patch", "edit", "label", "annotate", "rollout undo", "rollout pause")
_OBJECT_VERBS = ("get", "describe", "delete", "wait", "top", "taint", "rollout", *_CHANGING_VERBS)
_OBJECT_NAME_PATTERN = re.compile(r"[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?")


@dataclass(frozen=True)
class KubectlCommand:
    """A parsed kubectl command.

    `verb` has one or two words, such as `rollout undo`. `objects` holds each kind and name as written;
    placeholders are omitted.
    """

    verb: str
    objects: tuple[tuple[str, str], ...]
    flags: dict[str, str]
    assignments: tuple[str, ...]
    """Arguments of the form `key=value`."""
    operands: tuple[str, ...] = ()

    @property
    def namespace(self) -> str:
        """The namespace as written, or '' if the command has none."""
        return self.flags.get("-n") or self.flags.get("--namespace", "")

    @property
    def is_checkable(self) -> bool:
        """Whether the command names no other kubeconfig or server, and has no placeholder as its namespace."""
        return self.flags.keys().isdisjoint({"--kubeconfig", "--cluster", "--server"}) and (
            not self.namespace or bool(_OBJECT_NAME_PATTERN.fullmatch(self.namespace))
        )

    @property
    def changes_specification(self) -> bool:
        """Whether the command edits fields that a manifest defines."""
        return self.verb.startswith(_CHANGING_VERBS) and "--dry-run" not in self.flags

    @property
    def creates_objects(self) -> bool:
        """Whether the command creates objects.

        If it does, later commands may name an object that does not exist yet.
        """
        return self.verb.startswith(("create", "apply", "run", "expose", "autoscale", "debug"))


def parse_kubectl_command(argv: Sequence[str]) -> KubectlCommand:
    """Parse an argument list that begins with `kubectl`."""
    words: list[str] = []
    flags: dict[str, str] = {}
    arguments = iter(argv[1:])
    for argument in arguments:
        if argument == "--":
            break
        if not argument.startswith("-"):
            words.append(argument)
            continue
        name, has_value, value = argument.partition("=")
        is_switch = words[:1] == ["logs"] and name in _LOGS_SWITCHES
        takes_next = name in _FLAGS_WITH_VALUE and not has_value and not is_switch
        flags[name] = next(arguments, "") if takes_next else value
    verb_length = 2 if words and words[0] in _COMMAND_GROUPS else 1
    verb, operands = " ".join(words[:verb_length]), words[verb_length:]
    assignments = tuple(word for word in operands if "=" in word)
    objects = _parse_object_operands(verb, [word for word in operands if "=" not in word])
    literal_objects = tuple(
        (kind, name) for kind, name in objects if _OBJECT_NAME_PATTERN.fullmatch(name) and kind.isascii()
    )
    return KubectlCommand(verb, literal_objects, flags, assignments, tuple(operands))


def _parse_object_operands(verb: str, operands: Sequence[str]) -> list[tuple[str, str]]:
    if verb in _NODE_VERBS:
        return [("node", operand.removeprefix("node/")) for operand in operands]
    if verb in _POD_VERBS:
        return [_split_kind_and_name(operand, "pod") for operand in operands[:1]]
    if not operands or not verb.startswith(_OBJECT_VERBS):
        return []
    if "/" in operands[0]:
        return [_split_kind_and_name(operand, "") for operand in operands if "/" in operand]
    kind, *names = operands
    return [] if "," in kind else [(kind, name) for name in names]


def _split_kind_and_name(operand: str, default_kind: str) -> tuple[str, str]:
    kind, _, name = operand.rpartition("/")
    return kind or default_kind, name

"""Checks that the flags and objects in an answer's commands exist, and that nothing will undo their changes.

Objects are read with tool calls, with the user's permissions. Flags are compared with the help text of the
installed program, as in the runbook linter. Flags are not checked if the program is not installed.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from interlock.agent.answers.offers import Command
from interlock.agent.investigation.calls import CompletedCall
from interlock.agent.investigation.reader import Reader
from interlock.agent.llm.commands.catalogue import find_catalogue_action
from interlock.agent.llm.commands.contexts import ClusterContexts
from interlock.agent.llm.commands.kubectl import KubectlCommand, parse_kubectl_command
from interlock.approvals.clusters.ownership import find_gitops_owner_in_metadata
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import NotFound, UnknownName

MAX_COMMANDS, MAX_OBJECTS = 12, 4
_GITOPS_NAMES = {"argocd": "Argo CD", "flux": "Flux"}
_BUILT_IN_APIS = ("v1", "apps/v1", "batch/v1")
_HELM_RELEASE_ANNOTATION = "meta.helm.sh/release-name"
Argv = tuple[str, ...]


@dataclass(frozen=True)
class CommandWarning:
    """A warning about a command, for the reader of the answer.

    `is_error` means that the command cannot work as written.
    """

    text: str
    evidence_id: str = ""
    is_error: bool = False
    is_certain: bool = True
    """False if only a help text shows the error. Help omits hidden flags, plug-ins and other versions."""
    unknown_command: str = ""


@dataclass(frozen=True)
class CommandReview:
    """The warnings about a command, and the catalogue actions that are equivalent to the command."""

    warnings: tuple[CommandWarning, ...] = ()
    actions: tuple[Command, ...] = ()
    is_change: bool = False


@dataclass(frozen=True)
class CommandReviewer:
    """Reviews the commands in the answer to one question.

    `has_code` is true if infrastructure code can be searched.
    """

    reader: Reader
    cache_dir: Path | None = None
    has_code: bool = False
    contexts: ClusterContexts = field(default_factory=ClusterContexts)

    def review_commands(self, commands: Sequence[Argv]) -> dict[Argv, CommandReview]:
        """Review the first `MAX_COMMANDS` distinct commands, in the order in which they appear in the answer.

        A command of a program other than kubectl gets an entry only if it contradicts that program's help
        text.
        """
        from interlock.tools.knowledge.runbook_lint.programs import (
            check_command_against_help,
            open_program_manuals,
        )

        commands = list(dict.fromkeys(commands))[:MAX_COMMANDS]
        reviews, objects_may_be_new = {}, False
        with open_program_manuals({argv[0] for argv in commands}, self.cache_dir) as manuals_by_program:
            for argv in commands:
                manual = manuals_by_program[argv[0]]
                usage = check_command_against_help(argv, manual) if manual else None
                if usage and usage.problem:
                    hint = f" ({usage.hint})" if usage.hint else ""
                    text = f"by the help installed here, {usage.problem}{hint}"
                    warning = CommandWarning(
                        text, is_error=True, is_certain=False, unknown_command=usage.unknown_command
                    )
                    reviews[argv] = CommandReview((warning,))
                elif argv[0] == "kubectl":
                    command = parse_kubectl_command(argv)
                    reviews[argv] = self._review_kubectl_command(
                        command, objects_may_be_new=objects_may_be_new
                    )
                    objects_may_be_new = objects_may_be_new or command.creates_objects
        return reviews

    def _review_kubectl_command(self, command: KubectlCommand, *, objects_may_be_new: bool) -> CommandReview:
        warnings: list[CommandWarning] = []
        actions: list[Command] = []
        cluster = self.contexts.cluster
        if "--context" in command.flags:
            cluster = self.contexts.find_cluster(command.flags["--context"])
        needs_cluster = "--context" in command.flags or bool(self.contexts.context_by_cluster)
        is_checkable = command.is_checkable and (bool(cluster) or not needs_cluster)
        for kind, name in command.objects[:MAX_OBJECTS] if is_checkable else ():
            call = self.reader.calls.call_tool(
                "kubernetes_get", kind=kind, name=name, namespace=command.namespace, cluster=cluster
            )
            if call.evidence is None:
                is_absent = call.error_type in (NotFound, UnknownName)
                if is_absent and not objects_may_be_new and "--ignore-not-found" not in command.flags:
                    warnings.append(CommandWarning(call.error, is_error=True))
                continue
            target = KubeObject(call.data.raw)
            if not command.namespace and target.namespace not in ("", "default"):
                warnings.append(
                    CommandWarning(f"{target} needs `-n {target.namespace}`", call.display_id, True)
                )
            if cluster != self.contexts.cluster:
                continue  # the further reads and the offers are for the cluster of the question
            if command.changes_specification:
                warnings += self._warn_if_manager_reverts_change(command, target, call)
            if action := find_catalogue_action(command, target, self.reader):
                actions.append(action)
        is_change = command.changes_specification or command.verb.startswith(("delete", "rollout restart"))
        return CommandReview(tuple(warnings), tuple(actions), is_change)

    def _warn_if_manager_reverts_change(
        self, command: KubectlCommand, target: KubeObject, call: CompletedCall
    ) -> Iterator[CommandWarning]:
        if command.verb == "scale":
            yield from self._warn_if_autoscaled(target)
        owners = target.get_children("metadata", "ownerReferences")
        operator = next(
            (owner for owner in owners if owner.get_text("apiVersion") not in _BUILT_IN_APIS), None
        )
        if gitops_owner := find_gitops_owner_in_metadata(target):
            text = f"{_GITOPS_NAMES[gitops_owner.system]} manages {target}, and a sync undoes this. Change it in Git too"
            yield CommandWarning(text, call.display_id)
        elif operator and target.kind != "Pod":
            owner = f"{operator.get_text('kind')} {operator.get_text('name')}"
            yield CommandWarning(f"{owner} owns {target}, and its controller undoes this", call.display_id)
        elif code_warning := self._warn_if_defined_in_code(target):
            yield code_warning
        elif release := target.annotations.get(_HELM_RELEASE_ANNOTATION):
            text = f"the next upgrade of the Helm release {release} can undo this. Change its values too"
            yield CommandWarning(text, call.display_id)

    def _warn_if_autoscaled(self, target: KubeObject) -> Iterator[CommandWarning]:
        for row in self.reader.list_objects("horizontalpodautoscalers", target.namespace).rows:
            arguments = {"kind": "hpa", "name": row.get_text("name"), "namespace": target.namespace}
            call = self.reader.calls.call_tool("kubernetes_get", **arguments)
            scale_target = call.data.get_child("spec", "scaleTargetRef")
            if (scale_target.get_text("kind"), scale_target.get_text("name")) == (target.kind, target.name):
                text = f"the autoscaler {row.get_text('name')} sets the replicas of {target}, and undoes this"
                yield CommandWarning(text, call.display_id)

    def _warn_if_defined_in_code(self, target: KubeObject) -> CommandWarning | None:
        if not self.has_code:
            return None
        arguments = {"kind": target.kind.lower(), "name": target.name, "namespace": target.namespace}
        call = self.reader.calls.call_tool("iac_owner", **arguments)
        statements = call.data.get_children("statements")
        if call.evidence is None or not statements or statements[0].get_text("about") != "owner":
            return None
        text = f"{call.evidence.locators[0]} defines {target}, and its next apply undoes this. Change it there too"
        return CommandWarning(text, call.display_id)

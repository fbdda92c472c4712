"""The action that runs one command in a pod of an open namespace.

Threat: a command does what the team's rules keep an edit from doing, or reaches a node or Interlock's credentials.
Mechanism: an unlisted command also meets the rules for editing a pod template, and such pods are closed.
Left to the signers: what the command does. Nothing can preview that.
"""

from __future__ import annotations

from typing import Annotated, override

from pydantic import AfterValidator, Field, JsonValue

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.debug_container import build_debug_container
from interlock.approvals.contract.action import Action, retry_on_conflict
from interlock.approvals.contract.command_writes import EXEC_ACTION, AddDebugContainer, RunCommand
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    Assessment,
    EffectStatus,
    Name,
    ObjectArgs,
    Preconditions,
    Preview,
    PreviewSource,
    Target,
    UndoRequest,
    WriteIntent,
    WriteOutcome,
)
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.tasks.job_marks import ACCOUNT_PREFIX
from interlock.core.assessment.rights import list_node_access
from interlock.core.clusters.object_diff import Diff, FieldChange
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.own_objects import has_own_labels
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.json_view import JsonView
from interlock.core.policy.change_rules import ImpliedAction
from interlock.core.text.untrusted import Untrusted

MAX_COMMAND_CHARACTERS = 1_000
"""Every surface shows a command of this size whole."""
MAX_TIMEOUT_SECONDS = 120
"""A command must end within one lease of its executor."""
_DEFAULT_CONTAINER_ANNOTATION = "kubectl.kubernetes.io/default-container"


def _require_reviewable_command(command: list[str]) -> list[str]:
    from interlock.core.history.versions import has_placeholder
    from interlock.core.redaction import Redactor

    line = " ".join(command)
    if not command[0].strip():
        raise ValueError("the first entry names the program")
    if len(line) > MAX_COMMAND_CHARACTERS:
        raise ValueError(f"more than {MAX_COMMAND_CHARACTERS} characters; make a longer script a task")
    if has_placeholder(line):
        raise ValueError("a redaction marker is never run; read the value inside the pod")
    redactor = Redactor()
    if redactor.clean_value([*command])[1] or redactor.clean_text(line) != line:
        raise ValueError(
            "this holds a secret, personal data or invisible characters, which a card would mask; "
            "read the value inside the pod"
        )
    return command


class ExecArgs(ObjectArgs):
    """A pod, and the command to run in it."""

    name: Name = Field(description="the pod's name")
    command: Annotated[list[str], AfterValidator(_require_reviewable_command)] = Field(
        min_length=1, max_length=50, description='the program and its arguments, such as `["df", "-h"]`'
    )
    container: str = Field(
        "", pattern=r"^[a-z0-9-]{0,63}$", description="required if the pod has several and no default"
    )
    image: str = Field(
        "",
        pattern=r"^\S{0,400}$",
        description="for a container without tools: one of `approvals.edits.debug_images`",
    )
    timeout_seconds: int = Field(30, ge=1, le=MAX_TIMEOUT_SECONDS, description="how long Interlock waits")


class Exec(Action[ExecArgs]):
    """Run one [command in a pod](../guides/commands.md) of an open namespace, without a terminal or input."""

    name = EXEC_ACTION
    title = "Run a command in a pod"
    effect_description = "the command exits with code 0"
    undo_description = "nothing"
    risks = ("low", "high")
    risk_description = "high unless the team lists the command"
    can_be_gitops_managed = False
    previewed_args = ("command", "container", "image")
    args = ExecArgs

    @override
    def resolve_target(self, args: ExecArgs) -> Target:
        return Target(args.cluster, "pods", args.namespace, args.name)

    @override
    def normalize_args(self, args: ExecArgs, context: ActionContext) -> ExecArgs:
        if args.container:
            return args
        container = _select_container(args, self.fetch_target(args, context))
        return args.model_copy(update={"container": container.get_text("name")})

    @override
    def read_current_state(self, args: ExecArgs, context: ActionContext) -> ObservedState:
        _require_granted_command(args, context.edits)
        pod = self.fetch_target(args, context)
        _reject_closed_pod(pod)
        container = _select_container(args, pod)
        name = container.get_text("name")
        _require_running_container(pod, name)
        return ObservedState(pod, container.get_text("image"), path=f"spec.containers[{name}].image")

    @override
    def write(self, args: ExecArgs, observed: ObservedState) -> AddDebugContainer | RunCommand:
        """Return the first write. After a debug container, the executor sends `build_command_write`."""
        pod = observed.object
        if not args.image:
            return build_command_write(args, pod)
        container = build_debug_container(
            pod, _select_container(args, pod), image=args.image, timeout_seconds=args.timeout_seconds
        )
        return AddDebugContainer(args.namespace, args.name, pod.uid, container)

    @override
    def preview_with_dry_run(
        self, args: ExecArgs, context: ActionContext, previewer: Previewer, *, allow_owned: bool = False
    ) -> Preview:
        def attempt_preview() -> Preview:
            observed = self._observe_target(args, context)
            if args.image:  # Pod Security may refuse the container, and a webhook may add rights to it.
                changed_pod = self.send_dry_run(self.write(args, observed), observed, previewer)
                _reject_closed_pod(KubeObject(changed_pod))
            return self._preview_command(args, context, observed, "reckoned")

        return retry_on_conflict(attempt_preview)

    @override
    def preview_offline(
        self, args: ExecArgs, context: ActionContext, *, allow_owned: bool = False
    ) -> Preview:
        return self._preview_command(args, context, self._observe_target(args, context), "replay")

    @override
    def assess_preview(
        self, args: ExecArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        if args.command in context.edits.low_risk_commands:
            return Assessment("low")
        return Assessment("high", list_template_edit_actions(args.namespace))

    @override
    def warnings(self, args: ExecArgs, observed: ObservedState) -> tuple[str, ...]:
        warnings = [
            "the effect of a command cannot be previewed, and nothing undoes it",
            "a command can reveal the pod's secrets; only those that Interlock recognises are redacted",
        ]
        if args.image:
            warnings.append(
                f"it runs in an unprivileged ephemeral container from {args.image}, which ends by itself "
                "and stays in the pod's spec until the pod is deleted"
            )
        return tuple(warnings)

    @override
    def compute_blast_radius(
        self, args: ExecArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        account = observed.object.get_text("spec", "serviceAccountName") or "default"
        notes = (
            f"whatever the pod and its ServiceAccount {account} can reach",
            f"Interlock waits for {args.timeout_seconds} s; the command may go on after that",
        )
        return BlastRadius(pods=(f"{args.namespace}/{args.name}",), notes=notes)

    @override
    def determine_write_outcome(
        self, args: ExecArgs, context: ActionContext, preconditions: Preconditions, digest: Digest
    ) -> WriteOutcome:
        return "unknown"

    @override
    def check_effect(self, args: ExecArgs, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        return EffectStatus("unknown", Untrusted("a command leaves nothing to read back"))

    @override
    def build_undo_request(self, args: ExecArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(None, reason="a command has no undo")

    def _preview_command(
        self, args: ExecArgs, context: ActionContext, observed: ObservedState, source: PreviewSource
    ) -> Preview:
        pod = observed.object
        shown_values: dict[str, JsonValue] = {
            "command": [*args.command],
            "container": _select_container(args, pod).get_text("name"),
        }
        writes = [self.write(args, observed)]
        if args.image:
            shown_values["debug_image"] = args.image
            writes.append(build_command_write(args, pod))
        lines = [FieldChange((name,), None, value, kind="parameter") for name, value in shown_values.items()]
        diff = Diff(tuple(lines))
        return self._build_preview(args, context, observed, None, diff, source=source, writes=tuple(writes))


def build_command_write(args: ExecArgs, pod: KubeObject) -> RunCommand:
    return RunCommand(
        namespace=args.namespace,
        name=args.name,
        uid=pod.uid,
        container="" if args.image else _select_container(args, pod).get_text("name"),
        command=tuple(args.command),
        timeout_seconds=args.timeout_seconds,
    )


def list_template_edit_actions(namespace: str) -> tuple[ImpliedAction, ...]:
    """Return the actions whose rules apply to a new command in a pod template."""
    return (ImpliedAction("patch-object", "high", namespace),)


def _require_granted_command(args: ExecArgs, edits: EditSettings) -> None:
    if not edits.is_open(args.namespace):
        hint = f"an administrator opens it with `interlock init --edits --open {args.namespace}`"
        if args.namespace in edits.protected_namespaces:
            hint = "approvals.edits.protected_namespaces keeps it closed"
        raise PolicyDenied(
            f"a command runs only in an open namespace, and {args.namespace} is not open",
            rule="exec-closed",
            hint=hint,
        )
    if args.image and args.image not in edits.debug_images:
        raise PolicyDenied(
            f"{args.image} is no debug image",
            rule="exec-image",
            hint=f"approvals.edits.debug_images lists: {', '.join(edits.debug_images) or 'none'}",
        )


def _reject_closed_pod(pod: KubeObject) -> None:
    if node_access := list_node_access(pod):
        reason = f"has {node_access[0]}"
    elif has_own_labels(pod) or pod.get_text("spec", "serviceAccountName").startswith(ACCOUNT_PREFIX):
        reason = "belongs to Interlock"
    elif pod.labels.get("app.kubernetes.io/part-of") in ("argocd", "flux"):
        reason = "is a part of Argo CD or Flux"
    else:
        return
    raise PolicyDenied(
        f"no command runs in {pod}, because it {reason}", rule="exec-closed", hint="read its logs instead"
    )


def _select_container(args: ExecArgs, pod: KubeObject) -> JsonView:
    containers = pod.get_children("spec", "containers")
    name = args.container or pod.annotations.get(_DEFAULT_CONTAINER_ANNOTATION, "")
    if not name and len(containers) == 1:
        return containers[0]
    all_containers = [*containers, *pod.get_children("spec", "initContainers")]
    container_by_name = {container.get_text("name"): container for container in all_containers}
    if name not in container_by_name:
        problem = f"has no container {name}" if name else "has several containers"
        raise BadInput(f"{pod} {problem}", hint=f"give `container` as one of: {', '.join(container_by_name)}")
    return container_by_name[name]


def _require_running_container(pod: KubeObject, name: str) -> None:
    statuses = [
        *pod.get_children("status", "containerStatuses"),
        *pod.get_children("status", "initContainerStatuses"),
    ]
    if not any(
        status.get_text("name") == name and "running" in status.get_child("state").raw for status in statuses
    ):
        raise BadInput(
            f"the container {name} of {pod} is not running", hint="read its logs and events instead"
        )


ACTIONS = (Exec(),)

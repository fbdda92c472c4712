"""Words a request from its arguments alone. An offer's button and the title of its change use the same phrase."""

from __future__ import annotations

import json
import shlex
from collections.abc import Mapping

from pydantic import JsonValue

from interlock.approvals.contract.command_writes import EXEC_ACTION
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.approvals.tasks.rollback_phrase import describe_release_rollback
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import join_first_names

PULL_REQUEST, PULL_REQUEST_UNDO = "pull-request", "pull-request-undo"
PULL_REQUEST_DRAFT = "pull-request-draft"
_ACTION_TEMPLATES = {
    "rollout-undo": "roll {name} back to revision {revision}",
    "patch-object": "edit {kind} {name}",
    "create-object": "create {kind} {name}",
    "delete-object": "delete {kind} {name}",
    "rollout-restart": "restart {name}",
    "rollout-resume": "resume the rollout of {name}",
    "rollout-pause": "pause the rollout of {name}",
    "scale": "scale {name} to {replicas}",
    "set-image": "set the image of {name} to {tag}",
    "hpa-limits": "let the autoscaler {name} keep {range} pods",
    "delete-job": "delete the Job {name}",
    "argocd-sync": "sync {name}",
    "flux-reconcile": "reconcile {name}",
    "restore-version": "restore an earlier version of {name}",
    "delete-pod": "delete the pod {name}",
    "evict-pod": "evict the pod {name}",
    "restart-statefulset-pod": "replace the pod {name}-{ordinal}",
    "cronjob-resume": "resume {name}",
    "cronjob-suspend": "suspend {name}",
    "silence-expire": "end a silence",
    "gitops-pause": "pause the sync of {name}",
    "gitops-resume": "resume the sync of {name}",
    "end-change": "end {change} now",
    "keep-change": "keep {change}",
    "cronjob-run": "run {name} now",
    "rerun-job": "run the Job {name} again",
}
PHRASE_WORDING = " ".join(
    [
        *_ACTION_TEMPLATES.values(),
        "for another until again in Git, then at least and at most, the limit and request none",
        "the Helm release to its previous revision",
        "in the container of the pod with the tools of",
        "apply a manifest, take back and more",
    ]
)
"""The words that a phrase adds to those of a stored request."""


def describe_change_request(action: str, args: Mapping[str, JsonValue]) -> str:
    """Describe a change request as an imperative clause, such as `roll web back to revision 3`."""
    if duration := describe_duration(action, args):
        return describe_change_request(action, {**args, "until": ""}) + duration
    direct_action, direct_args = unwrap_pull_request_action(action, args)
    if direct_action != action:
        return f"{describe_change_request(direct_action, direct_args.raw)} {'in Git' if action == PULL_REQUEST else 'again in Git'}"
    if action == PULL_REQUEST_DRAFT:
        return " ".join(direct_args.get_text("title").split())
    name = direct_args.get_text("name")
    if action == "steps":
        return _describe_steps(args)
    if action == "apply":
        return describe_applied_objects(args)
    if action == "run-task":
        return describe_release_rollback(direct_args) or _describe_task(direct_args)
    if action == EXEC_ACTION:
        return describe_command(direct_args)
    if action == "silence":
        return f"silence {', '.join(map(describe_matcher, direct_args.get_children('matchers')))}"
    if action == "set-resources":
        return _describe_resource_change(direct_args)
    min_replicas, max_replicas = direct_args.get_text("min_replicas"), direct_args.get_text("max_replicas")
    template_values = {
        "name": name,
        "change": direct_args.get_text("change"),
        "kind": direct_args.get_text("kind"),
        "revision": direct_args.get_text("revision"),
        "ordinal": direct_args.get_text("ordinal"),
        "replicas": direct_args.get_text("replicas"),
        "tag": direct_args.get_text("image").rpartition("/")[2],
        "range": " and ".join(
            filter(
                None,
                [min_replicas and f"at least {min_replicas}", max_replicas and f"at most {max_replicas}"],
            )
        ),
    }
    return (
        _ACTION_TEMPLATES[action].format_map(template_values)
        if action in _ACTION_TEMPLATES
        else f"{action} {name}".rstrip()
    )


def describe_duration(action: str, args: Mapping[str, JsonValue]) -> str:
    """Return the end of a phrase, such as ` for 2h`, or '' for a lasting change."""
    until = JsonView(args).get_text("until")
    if not until:
        return ""
    if "T" in until:
        return f" until {until}"
    return f" for another {until}" if action == "keep-change" else f" for {until}"


def _describe_steps(args: Mapping[str, JsonValue]) -> str:
    """Name each step's namespace if they differ."""
    steps = list_request_steps("steps", args)
    namespaces = [JsonView(step_args).get_text("namespace") for _, step_args in steps]
    has_one_place = len(set(namespaces)) == 1
    return ", then ".join(
        describe_change_request(*step) + ("" if has_one_place or not namespace else f" in {namespace}")
        for step, namespace in zip(steps, namespaces, strict=True)
    )


def describe_applied_objects(args: Mapping[str, JsonValue]) -> str:
    """Return a phrase such as `apply Deployment web, Service web and 3 more`."""
    edits = [JsonView(step_args) for _, step_args in list_request_steps("apply", args)]
    names = join_first_names([f"{edit.get_text('kind')} {edit.get_text('name')}" for edit in edits])
    return f"take back {names}" if args.get("steps") else f"apply {names or 'a manifest'}"


def describe_matcher(matcher: JsonView) -> str:
    operators = ("=~", "!~") if matcher.get_bool("is_regex") else ("=", "!=")
    is_negated = matcher.get_bool("is_equal") is False
    return f"{matcher.get_text('name')}{operators[is_negated]}{matcher.get_text('value')}"


def describe_command(args: JsonView) -> str:
    """Return a phrase such as `run “df -h” in the pod web-1`."""
    command = args.get_string_list("command")
    line = shlex.join(command)
    if line != " ".join(line.split()):  # A message folds line breaks, which mean something to a shell.
        line = json.dumps(command, ensure_ascii=False)
    place = f"the pod {args.get_text('name')}"
    if container := args.get_text("container"):
        place = f"the container {container} of {place}"
    if image := args.get_text("image"):
        place += f" with the tools of {image}"
    return f"run “{line}” in {place}"


def _describe_task(args: JsonView) -> str:
    description = f"run {args.get_text('task')}"
    if parameters := args.get_child("parameters").raw:
        description += f" ({', '.join(f'{name} {value}' for name, value in parameters.items())})"
    return description


def _describe_resource_change(args: JsonView) -> str:
    """Describe a `set-resources` request, such as `set the memory limit and request of web to 1Gi, the cpu
    limit to 2`.
    """
    bounds_by_amount: dict[tuple[str, str], list[str]] = {}
    for bound in ("limit", "request"):
        for resource, amount in args.get_child(f"{bound}s").raw.items():
            bounds_by_amount.setdefault((resource, str(amount or "none")), []).append(bound)
    clauses = (
        f"the {resource} {' and '.join(bounds)}{'' if index else ' of ' + args.get_text('name')} to {amount}"
        for index, ((resource, amount), bounds) in enumerate(bounds_by_amount.items())
    )
    return f"set {', '.join(clauses)}"


def unwrap_pull_request_action(action: str, args: Mapping[str, JsonValue]) -> tuple[str, JsonView]:
    """Return the action that changes the object, and its arguments.

    For a pull request, this is the wrapped action.
    """
    args_view = JsonView(args)
    is_pull_request = action in (PULL_REQUEST, PULL_REQUEST_UNDO)
    return (
        (args_view.get_text("change"), args_view.get_child("arguments"))
        if is_pull_request
        else (action, args_view)
    )


def list_request_targets(action: str, args: Mapping[str, JsonValue]) -> set[tuple[str, str]]:
    """Return the namespace and name of each object that a request names. A task counts with its parameters."""
    targets = set()
    for step in list_request_steps(action, args):
        _, step_args = unwrap_pull_request_action(*step)
        if name := step_args.get_text("name"):
            targets.add((step_args.get_text("namespace"), name))
        elif task := step_args.get_text("task"):
            targets.add(("", f"{task} {sorted(step_args.get_child('parameters').raw.items())}"))
    return targets

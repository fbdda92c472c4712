"""Describes, for a model, the actions that this installation has turned on."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Iterator
from itertools import starmap
from typing import Any, Literal, get_args, get_origin

from pydantic.fields import FieldInfo

from interlock.approvals.contract.action import Action
from interlock.approvals.contract.command_writes import EXEC_ACTION
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.pull_requests.action import PullRequestAction
from interlock.approvals.registry import load_all_actions
from interlock.approvals.sequences.arguments import APPLY_ACTION
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.catalogue import Task

_EDIT_VERB_BY_ACTION = {"patch-object": "patch", "create-object": "create", "delete-object": "delete"}
_SILENCE_ACTIONS = ("silence", "silence-expire")
_ACTIONS_BUILT_BY_CODE = ("pull-request-draft", "steps")
_ARGUMENTS_SET_BY_CODE = ("cluster", "bound_to", "seen_at", "requested_at", "restarted_at", "until")
_END_SENTENCE = (
    "`until` (2h, 3d or a UTC time) in `args` makes a change of fields go back by itself; set no reminder."
)
_APPLY_LINE = (
    "- apply(manifest*, namespace): YAML text of whole objects, each created or merged where patch-object and "
    "create-object may; fields left out stay; no Secret, no `until`, and no other step beside it"
)
_OPEN_SENTENCE = (
    "Open namespaces (CLUSTER/NAMESPACE; * also allows creating, labelling and deleting namespaces): {places}. There, offer any "
    "change of an object instead of a kubectl command, except of Secrets, of Argo CD's or Flux's objects, and access to a node."
)
_OBVIOUS_ARGUMENTS = ("cluster", "namespace", "kind", "name")


def describe_enabled_actions(
    settings: ApprovalsSettings, can_see_place: Callable[[str, str], bool] = lambda *_: True
) -> str:
    """List each action with its arguments, what may be edited, and the tasks of all clusters.

    `can_see_place` says whether the asker may see a cluster's namespace.
    """
    header = "one name alone from this list; * marks what `args` must have:"
    lines: list[str] = []
    tasks = settings.task_catalogue.list_usable_tasks()
    # In split mode, it is enough that the approvals service knows the Alertmanager.
    enabled_actions = list_enabled_actions(settings, assumes_alertmanager=settings.split)
    plain_actions = [
        action for action in enabled_actions if action.name not in (*_EDIT_VERB_BY_ACTION, APPLY_ACTION)
    ]
    for name, action in load_all_actions().items():
        if name in _EDIT_VERB_BY_ACTION:
            lines += _describe_edit(action, settings)
        elif name == EXEC_ACTION and settings.edits.open:
            lines += _describe_commands(settings.edits)
        elif name == APPLY_ACTION and action in enabled_actions:
            lines.append(_APPLY_LINE)
        elif name == "run-task" and tasks:
            lines += [
                f"{_format_signature(action)}, with these tasks:",
                *map(_describe_task, tasks),
            ]
    open_places = [
        place for place in settings.edits.open if place.endswith("/*") or can_see_place(*place.rsplit("/", 1))
    ]
    if settings.edits.open:
        lines.append(_OPEN_SENTENCE.format(places=", ".join(open_places) or "none that the asker may see"))
    return "\n".join([header, *_describe_plain_actions(plain_actions), *lines, _END_SENTENCE])


def list_enabled_actions(
    settings: ApprovalsSettings, *, assumes_alertmanager: bool = False
) -> list[Action[Any]]:
    """Return the actions that the settings turn on, without tasks, drafts and steps."""
    actions = []
    for name, action in load_all_actions().items():
        if verb := _EDIT_VERB_BY_ACTION.get(name):
            is_enabled = bool(_list_edit_scopes(verb, settings))
        elif name == APPLY_ACTION:
            is_enabled = any(_list_edit_scopes(verb, settings) for verb in ("patch", "create"))
        elif name in _SILENCE_ACTIONS:
            is_enabled = assumes_alertmanager or settings.alertmanager is not None
        elif name == EXEC_ACTION:
            is_enabled = bool(settings.edits.open)
        elif name == "rerun-job":
            is_enabled = settings.edits.rerun_jobs or bool(settings.edits.open)
        elif name in ("gitops-pause", "gitops-resume"):
            is_enabled = settings.edits.gitops_pause
        elif name == "pull-request-page":
            is_enabled = any(forge.documents for forge in settings.forges.values())
        else:
            is_enabled = bool(settings.forges) or not isinstance(action, PullRequestAction)
        if is_enabled and name not in ("run-task", *_ACTIONS_BUILT_BY_CODE):
            actions.append(action)
    return actions


def _describe_plain_actions(actions: Iterable[Action[Any]]) -> list[str]:
    """Return one line for all actions that have the same arguments."""
    names_by_arguments: dict[str, list[str]] = {}
    for action in actions:
        arguments = f"({_format_arguments(action)}) {action.risk_description}".rstrip()
        names_by_arguments.setdefault(arguments, []).append(action.name)
    return [f"- {'|'.join(names)}{arguments}" for arguments, names in names_by_arguments.items()]


def _describe_commands(edits: EditSettings) -> Iterator[str]:
    yield (
        "exec runs `command`, a list of arguments, in the pod `name` of an open namespace, with no shell or input. "
        "Offer it only for what no tool reads. You get its output once the requester hands it over."
    )
    if edits.low_risk_commands:
        yield f"  Low risk, exactly so: {', '.join(map(json.dumps, edits.low_risk_commands))}"
    if edits.debug_images:
        yield f"  `image`, for a container without tools: {', '.join(edits.debug_images)}"


def _describe_task(task: Task) -> str:
    if not task.settings.clusters:
        return task.render_text()
    return f"{task.render_text()}\n  Only in these clusters: {', '.join(task.settings.clusters)}"


def _list_edit_scopes(verb: str, settings: ApprovalsSettings) -> list[str]:
    kinds = [kind for kind in settings.edits.kinds if settings.edits.find_grant(verb, kind)]
    return ["any kind in an open namespace", *kinds] if settings.edits.open else kinds


def _describe_edit(action: Action[Any], settings: ApprovalsSettings) -> Iterator[str]:
    verb = _EDIT_VERB_BY_ACTION[action.name]
    kinds = _list_edit_scopes(verb, settings)
    if not kinds:
        return
    yield f"{_format_signature(action)}, for {', '.join(kinds)}"
    for name, field in action.args.model_fields.items():
        if field.description and name not in (*_OBVIOUS_ARGUMENTS, "bound_to", "until", *action.history_args):
            yield f"  {name}: {field.description}"


def _format_signature(action: Action[Any]) -> str:
    return f"- {action.name}({_format_arguments(action)})"


def _format_arguments(action: Action[Any]) -> str:
    names = [
        _format_argument(name, field)
        for name, field in action.args.model_fields.items()
        if name not in (*_ARGUMENTS_SET_BY_CODE, *action.history_args)
    ]
    return ", ".join(names)


def _format_argument(name: str, field: FieldInfo) -> str:
    marked_name = f"{name}*" if field.is_required() else name
    entry_type = get_args(field.annotation)[0] if get_origin(field.annotation) is list else None
    if entry_fields := getattr(entry_type, "model_fields", None):
        entry_arguments = ", ".join(starmap(_format_argument, entry_fields.items()))
        return f"{marked_name}=[{{{entry_arguments}}}]"
    if get_origin(field.annotation) is not Literal:
        return marked_name
    return f"{marked_name}={'|'.join(map(str, get_args(field.annotation)))}"

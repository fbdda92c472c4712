"""Describes, for a model, the actions that this installation has turned on."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, Literal, get_args, get_origin

from pydantic.fields import FieldInfo

from interlock.approvals.framework.action import Action
from interlock.approvals.framework.pull_requests import PullRequestAction
from interlock.approvals.registry import load_all_actions
from interlock.approvals.settings import ApprovalsSettings

_EDIT_VERB_BY_ACTION = {"patch-object": "patch", "create-object": "create", "delete-object": "delete"}
_ACTIONS_BUILT_BY_CODE = ("pull-request-draft", "steps")
_OBVIOUS_ARGUMENTS = ("cluster", "namespace", "kind", "name")


def describe_enabled_actions(settings: ApprovalsSettings, cluster: str) -> str:
    """List each action with its arguments, the kinds that may be edited, and the tasks."""
    lines = ["one of these, without its arguments; * marks those that `args` must have:"]
    tasks = settings.task_catalogue.list_usable_tasks(cluster)
    for name, action in load_all_actions().items():
        if name in _EDIT_VERB_BY_ACTION:
            lines += _describe_edit(action, settings)
        elif name == "run-task" and tasks:
            lines += [
                f"{_format_signature(action)}, with these tasks:",
                *(task.render_text() for task in tasks),
            ]
        elif isinstance(action, PullRequestAction) and not settings.forges:
            continue
        elif name not in ("run-task", *_ACTIONS_BUILT_BY_CODE):
            lines.append(_format_signature(action))
    return "\n".join(lines)


def _describe_edit(action: Action[Any], settings: ApprovalsSettings) -> Iterator[str]:
    verb = _EDIT_VERB_BY_ACTION[action.name]
    kinds = [kind for kind in settings.edits.kinds if settings.edits.find_grant(verb, kind)]
    if not kinds:
        return
    yield f"{_format_signature(action)}, for {', '.join(kinds)}"
    for name, field in action.args.model_fields.items():
        if field.description and name not in (*_OBVIOUS_ARGUMENTS, "bound_to", *action.history_args):
            yield f"  {name}: {field.description}"


def _format_signature(action: Action[Any]) -> str:
    names = [
        _format_argument(name, field)
        for name, field in action.args.model_fields.items()
        if name not in ("cluster", "bound_to", "seen_at", *action.history_args)
    ]
    return f"- {action.name}({', '.join(names)})"


def _format_argument(name: str, field: FieldInfo) -> str:
    marked_name = f"{name}*" if field.is_required() else name
    if get_origin(field.annotation) is not Literal:
        return marked_name
    return f"{marked_name}={'|'.join(map(str, get_args(field.annotation)))}"

"""Reads the tasks that a runbook names in its front matter. They count only where its actions would count."""

from __future__ import annotations

import json
from contextlib import suppress
from dataclasses import replace

from pydantic import JsonValue, ValidationError

from interlock.approvals.tasks.template import ParameterName, TaskName
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.strict_model import StrictModel
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.runbook_actions import parse_front_matter, read_declared_actions
from interlock.tools.tool import Result

_MAX_TASKS = 5


class RunbookTask(StrictModel):
    """A task that a page names, with the parameters that the page fixes."""

    page: str
    task: TaskName
    parameters: dict[ParameterName, str | int]


def add_runbook_tasks(result: Result, library: KnowledgeBase) -> Result:
    """Add the tasks that the result's trusted pages name. The limits say why others do not count."""
    if not isinstance(result.data, dict):
        return result
    tasks: list[JsonValue] = []
    limits = [*result.limits]
    for path in dict.fromkeys(
        piece.get_text("path") for piece in JsonView(result.data).get_children("pieces")
    ):
        # The index may still list a page that is gone.
        with suppress(InterlockError):
            page_tasks, problem = _read_page_tasks(library, path)
            tasks += [task.model_dump(mode="json") for task in page_tasks]
            if problem:
                limits.append(f"the tasks of {path} do not count: {problem}")
    if tasks:
        result = replace(result, data={**result.data, "tasks": tasks})
    return replace(result, limits=tuple(limits))


def parse_runbook_tasks(data: JsonValue) -> list[RunbookTask]:
    """Return the tasks in the data of a runbook tool. One whose name was redacted is left out."""
    tasks = []
    for entry in view_json(data).get_children("tasks"):
        with suppress(ValidationError):
            tasks.append(RunbookTask.model_validate(entry.raw))
    return tasks


def format_runbook_tasks(data: JsonValue) -> list[str]:
    """Return one line for each task in the data of a runbook tool."""
    return [
        f"{task.page} names the task {task.task} with {json.dumps(task.parameters)}"
        for task in parse_runbook_tasks(data)
    ]


def _read_page_tasks(library: KnowledgeBase, path: str) -> tuple[list[RunbookTask], str]:
    page = library.page(path)
    entries = parse_front_matter(page.lines).get("tasks")
    if not entries:
        return [], ""
    if isinstance(entries, dict) and len(entries) <= _MAX_TASKS:
        if reason := read_declared_actions(library, page).untrusted_reason:
            return [], reason
        with suppress(ValidationError):
            return [
                RunbookTask(page=path, task=name, parameters=values or {}) for name, values in entries.items()
            ], ""
    return [], f"write up to {_MAX_TASKS} as `tasks: {{NAME: {{PARAMETER: VALUE}}}}`"

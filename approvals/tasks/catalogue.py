"""Loads the tasks that the settings enable. A file is read at each use, so a changed one makes proposals stale."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from pydantic import ValidationError

from interlock.approvals.tasks.job_marks import ACCOUNT_PREFIX
from interlock.approvals.tasks.requests.bound_request import SEND_PROGRAM, BoundRequest, bind_request
from interlock.approvals.tasks.requests.settings import RequestSettings
from interlock.approvals.tasks.settings import HELM_ROLLBACK, TaskSettings, find_task_refusal
from interlock.approvals.tasks.template import TaskTemplate, describe_validation_error
from interlock.core.errors import BadInput, UnknownName
from interlock.core.formats.text_file import read_text_file
from interlock.core.own_files.file_format import FileFormat
from interlock.core.own_files.reader import parse_own_yaml
from interlock.core.own_files.task_formats import OPTIONAL_LIMITS

SHIPPED_COMMAND = ("python3", "-m", "interlock.approvals.tasks.programs")
_MAX_FILE_BYTES = 64_000
_REQUEST_DEADLINE_SECONDS = 300
_TEMPLATE_FORMAT = FileFormat(lambda _: TaskTemplate, OPTIONAL_LIMITS)


@dataclass(frozen=True)
class Task:
    """A template that is bound to a namespace and a Secret."""

    name: str
    settings: TaskSettings
    template: TaskTemplate
    request: BoundRequest | None = None

    @property
    def namespace(self) -> str:
        return self.settings.namespace

    @property
    def account(self) -> str:
        """The name of the task's own ServiceAccount."""
        return f"{ACCOUNT_PREFIX}{self.name}"

    @property
    def is_helm_rollback(self) -> bool:
        """Whether it rolls back the Helm releases of its namespace."""
        return self.settings.uses == HELM_ROLLBACK

    @property
    def description(self) -> str:
        """What the task does, and on which server."""
        if self.settings.server:
            return f"{self.template.description} Server: {self.settings.server}."
        return self.template.description

    def require_supported_server(self) -> None:
        """Raise BadInput if the task would fail on its server after the approval."""
        if refusal := find_task_refusal(self.settings.uses, self.settings.host or self.settings.server):
            raise BadInput(f"the task {self.name} is withheld: {refusal}")

    def can_run_in(self, cluster: str) -> bool:
        """Return whether the task is enabled for the cluster."""
        return not self.settings.clusters or cluster in self.settings.clusters

    def render_text(self) -> str:
        """Describe the task and its parameters for a person or a model."""
        lines = [f"{self.name} (namespace {self.namespace}): {self.description}"]
        for name, parameter in self.template.parameters.items():
            details = [parameter.description, parameter.describe_type()]
            if parameter.default is not None:
                details.append(f"default {parameter.default}")
            lines.append(f"  {name}: {'; '.join(filter(None, details))}")
        if self.request:
            call = self.request.declaration.call
            lines.append(f"  It sends {call.method} {call.path} once, and Interlock reports the outcome.")
        return "\n".join(lines)


@dataclass(frozen=True)
class TaskCatalogue:
    """The enabled tasks. `image` runs the shipped ones."""

    settings_by_name: Mapping[str, TaskSettings] = field(default_factory=dict)
    image: str = ""

    def load_task(self, name: str) -> Task:
        """Return a task. Raises UnknownName if it is not enabled, and BadInput if its file is invalid."""
        if name not in self.settings_by_name:
            raise UnknownName(
                "task",
                name,
                self.settings_by_name,
                fallback_hint="enable it in approvals.tasks (`interlock manual guides/tasks`)",
            )
        settings = self.settings_by_name[name]
        if settings.request:
            return self._load_request_task(name, settings.request)
        if settings.uses:
            return Task(name, settings, load_shipped_template(settings.uses, self.image))
        return Task(name, settings, settings.template or load_template_file(Path(settings.file)))

    def _load_request_task(self, name: str, request_settings: RequestSettings) -> Task:
        try:
            request = bind_request(request_settings)
        except BadInput as error:
            raise BadInput(f"the task {name} cannot be used: {error.message}", hint=error.hint) from None
        template = TaskTemplate(
            description=request.declaration.description,
            image=self.image,
            command=[*SHIPPED_COMMAND, SEND_PROGRAM, request.format_program_argument()],
            parameters=dict(request.parameters),
            risk=request.declaration.risk,
            deadline_seconds=_REQUEST_DEADLINE_SECONDS,
            memory="256Mi",
        )
        return Task(name, self.settings_by_name[name], template, request)

    def is_declared_request(self, name: str) -> bool:
        return name in self.settings_by_name and self.settings_by_name[name].request is not None

    def load_all_tasks(self) -> list[Task]:
        """Return every enabled task. Raises BadInput if a file is invalid."""
        return [self.load_task(name) for name in sorted(self.settings_by_name)]

    def list_usable_tasks(self, cluster: str = "") -> list[Task]:
        """Return the tasks that can be requested, in `cluster` if it is given. Invalid and withheld ones are skipped."""
        tasks = []
        for name in sorted(self.settings_by_name):
            with suppress(BadInput):
                task = self.load_task(name)
                task.require_supported_server()
                tasks.append(task)
        return [task for task in tasks if not cluster or task.can_run_in(cluster)]

    def find_helm_rollback(self, cluster: str, namespace: str) -> Task | None:
        """Return the task that rolls back the Helm releases of a namespace, or None."""
        for name, settings in sorted(self.settings_by_name.items()):
            if settings.uses == HELM_ROLLBACK and settings.namespace == namespace:
                task = self.load_task(name)
                if task.can_run_in(cluster):
                    return task
        return None


def load_template_file(path: Path) -> TaskTemplate:
    """Read a team's task. Raises BadInput, naming the file and the fields, if it is invalid."""
    text = read_text_file(path, "the task", max_bytes=_MAX_FILE_BYTES)
    document = parse_own_yaml(text, f"the task {path}", _TEMPLATE_FORMAT)
    try:
        return TaskTemplate.model_validate(document.value)
    except ValidationError as error:
        raise BadInput(
            f"the task {path} is invalid: {describe_validation_error(error)}",
            hint="`interlock manual guides/tasks` has an example",
        ) from None


@cache
def load_shipped_template(name: str, image: str) -> TaskTemplate:
    """Return the shipped template of this name, to be run in `image`."""
    path = Path(__file__).with_name("shipped.yaml")
    templates = parse_own_yaml(path.read_text(encoding="utf-8"), path.name).value
    assert isinstance(templates, dict)
    return TaskTemplate(**templates[name], image=image, command=[*SHIPPED_COMMAND, name])

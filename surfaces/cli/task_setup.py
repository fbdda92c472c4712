"""Builds the settings for `interlock init --tasks`: the shipped tasks for each server that Interlock reads."""

from __future__ import annotations

import re
from pathlib import Path
from typing import get_args

from pydantic import JsonValue

from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.settings import ShippedTaskName, find_task_refusal
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.text_file import read_text_file
from interlock.core.settings import Settings
from interlock.surfaces.cli.settings_insertion import insert_settings, parse_settings_text

TASK_NAMESPACE = "ops-tasks"
_MAX_SERVER_NAME_LENGTH = 27


def build_task_setup(settings_file: Path | None, image: str) -> tuple[str, list[str]]:
    """Return the settings text with a starting set of tasks, and the Secrets that they need. Raises BadInput."""
    old_text = read_text_file(settings_file, "settings file", may_be_empty=True) if settings_file else ""
    old_settings = JsonView(parse_settings_text(old_text))
    approvals = old_settings.get_child("approvals").raw
    if "tasks" in approvals or "task_image" in approvals:
        raise BadInput(f"{settings_file} already sets up tasks", hint="edit approvals.tasks there")
    tasks: dict[str, JsonValue] = {}
    secret_names: list[str] = []
    for section in ("databases", "queues", "platforms"):
        sources = old_settings.get_child(section, "sources")
        for server in sources.raw:
            secret_name = _choose_secret_name(server, secret_names)
            if server_tasks := _bind_shipped_tasks(sources.get_child(server), server, secret_name):
                tasks |= server_tasks
                secret_names.append(secret_name)
    if not tasks:
        raise BadInput(
            "the settings name no server that has shipped tasks",
            hint="connect PostgreSQL, MySQL, PgBouncer, Redis, RabbitMQ or MLflow first, or see `interlock manual guides/tasks`",
        )
    new_keys: dict[str, JsonValue] = {"task_image": image, "tasks": tasks}
    if "steps" not in approvals:
        new_keys["steps"] = True
    Settings({"approvals": new_keys}).get_section(ApprovalsSettings)
    return insert_settings(old_text, ["approvals"], new_keys), secret_names


def _choose_secret_name(server: str, used_names: list[str]) -> str:
    name = re.sub("[^a-z0-9]+", "-", server.lower())[:_MAX_SERVER_NAME_LENGTH].strip("-")
    if name in used_names or not name[:1].isalpha():
        return f"server-{len(used_names) + 1}"
    return name


def _bind_shipped_tasks(source: JsonView, server: str, secret_name: str) -> dict[str, JsonValue]:
    kind = source.get_text("kind")
    binding = {"namespace": TASK_NAMESPACE, "secret": secret_name, "server": server}
    return {
        f"{secret_name}{name.removeprefix(kind)}": {"uses": name, **binding}
        for name in get_args(ShippedTaskName)
        if name.startswith(f"{kind}-") and not find_task_refusal(name, source.get_text("host"))
    }

"""The marks of a task's Job. The mutator checks them, so this module imports no template and no settings."""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView

TASK_LABEL = "interlock.io/task"
ACCOUNT_PREFIX = "interlock-task-"


def is_task_job(body: Mapping[str, JsonValue]) -> bool:
    """Return whether the body is a Job that runs under its task's account, with a deadline and no retry."""
    job = JsonView(body)
    task_name = job.get_text("metadata", "labels", TASK_LABEL)
    return (
        job.get_text("kind") == "Job"
        and job.get_text("spec", "template", "spec", "serviceAccountName") == f"{ACCOUNT_PREFIX}{task_name}"
        and job.get_int("spec", "backoffLimit") == 0
        and bool(job.get_int("spec", "activeDeadlineSeconds"))
    )

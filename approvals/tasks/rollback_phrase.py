"""Words a request for a Helm rollback. A button and a verdict know only the request, not the task's settings."""

from __future__ import annotations

from interlock.approvals.tasks.settings import HELM_ROLLBACK
from interlock.core.formats.json_view import JsonView

_ROLLBACK_PARAMETERS = frozenset({"release", "from_revision", "to_revision"})


def describe_release_rollback(args: JsonView) -> str:
    """Return a verb phrase for the arguments of `run-task`, or '' unless the task is named as a Helm rollback."""
    parameters = args.get_child("parameters")
    release = parameters.get_text("release")
    has_rollback_name = f"{args.get_text('task')}-".startswith(f"{HELM_ROLLBACK}-")
    if not has_rollback_name or not release or not _ROLLBACK_PARAMETERS.issuperset(parameters.raw):
        return ""
    revision = parameters.get_text("to_revision")
    destination = "its previous revision" if revision in ("", "previous") else f"revision {revision}"
    return f"roll the Helm release {release} back to {destination}"

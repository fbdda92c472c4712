"""Reads from a CI system's variables whether its pull request may come from a fork."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import parse_json_or_none, view_json
from interlock.core.formats.text_file import read_text_file


def may_build_fork(environment: Mapping[str, str]) -> bool:
    """Ask GitHub, Gitea and Forgejo Actions, GitLab CI, Jenkins and Azure Pipelines."""
    if event_path := environment.get("GITHUB_EVENT_PATH"):
        return _may_be_fork_event(Path(event_path))
    if project_id := environment.get("CI_MERGE_REQUEST_PROJECT_ID"):
        return environment.get("CI_MERGE_REQUEST_SOURCE_PROJECT_ID") != project_id
    is_azure_fork = environment.get("SYSTEM_PULLREQUEST_ISFORK", "").lower() == "true"
    return is_azure_fork or bool(environment.get("CHANGE_FORK"))


def _may_be_fork_event(path: Path) -> bool:
    try:
        event = view_json(parse_json_or_none(read_text_file(path).encode()))
    except InterlockError:
        return True
    repository = event.get_text("repository", "full_name")
    if not repository or event.get_child("issue"):  # the event of a comment names no head
        return True
    if pull_request := event.get_child("pull_request"):
        return pull_request.get_text("head", "repo", "full_name") != repository
    if run := event.get_child("workflow_run"):
        return run.get_text("head_repository", "full_name") != repository
    return False

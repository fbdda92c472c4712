"""Turns `init --team --helm-rollback` into tasks, and tells a team with Helm releases about that option."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from hashlib import sha256

from pydantic import JsonValue

from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.tasks.settings import HELM_ROLLBACK
from interlock.core.errors import BadInput
from interlock.core.text.wording import join_first_names
from interlock.surfaces.cli.discovery.search import DiscoveredSources
from interlock.surfaces.cli.discovery.starting_policy import find_admission_obstacle

_MAX_TASK_NAME_LENGTH = 40
_HASH_LENGTH = 6


def validate_writable_namespaces(namespaces: Sequence[str], option: str) -> None:
    """Raise BadInput if the option names a malformed or protected namespace."""
    for namespace in namespaces:
        if not is_namespace_name(namespace):
            raise BadInput(f"{option} takes the name of one namespace", hint="repeat it for more")
        if namespace in EditSettings().protected_namespaces:
            raise BadInput(f"{option} cannot name {namespace}, which is a protected namespace")


def build_rollback_tasks(namespaces: Sequence[str]) -> dict[str, JsonValue]:
    """Return one entry of `approvals.tasks` for each namespace."""
    return {
        _name_task(namespace): {"uses": HELM_ROLLBACK, "namespace": namespace} for namespace in namespaces
    }


def describe_helm_rollback(namespaces: Sequence[str], sources: DiscoveredSources) -> Iterator[str]:
    """Say where rollbacks are enabled, and where else they could be."""
    obstacle = find_admission_obstacle(sources.cluster_version)
    if namespaces:
        yield f"helm rollback: on in {', '.join(namespaces)}; its Job can read the Secrets there (`interlock manual guides/tasks`)"
        if obstacle:
            yield f"     warning: the installation may fail, because {obstacle}"
    excluded_namespaces = {*namespaces, *EditSettings().protected_namespaces}
    candidates = [
        namespace
        for namespace in sources.helm_namespaces
        if namespace not in excluded_namespaces and is_namespace_name(namespace)
    ]
    if candidates and not obstacle:
        yield f"Helm releases: in {join_first_names(candidates, 10)}"
        yield f"     hint: to let people approve `helm rollback` there, add --helm-rollback {candidates[0]}"


def is_namespace_name(text: str) -> bool:
    return bool(re.fullmatch(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?", text))


def _name_task(namespace: str) -> str:
    name = f"{HELM_ROLLBACK}-{namespace}"
    if len(name) <= _MAX_TASK_NAME_LENGTH:
        return name
    suffix = sha256(namespace.encode()).hexdigest()[:_HASH_LENGTH]
    return name[: _MAX_TASK_NAME_LENGTH - _HASH_LENGTH] + suffix

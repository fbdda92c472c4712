"""Lists the names of workloads and namespaces, for completion and for the hint after a misspelt name."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING

import click

from interlock.core.errors import InterlockError, NotFound, Unreachable, find_similar_names

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime

_KIND_BY_RESOURCE = {
    "deployments": "deployment",
    "statefulsets": "statefulset",
    "daemonsets": "daemonset",
    "cronjobs": "cronjob",
    "services": "service",
    "namespaces": "namespace",
}
_MAX_NAMES_PER_KIND = 2000


def read_object_names(runtime: Runtime, cluster: str = "") -> dict[str, str]:
    """Return the names that the user may list, each with a description such as `deployment in shop`.

    The reads pass the policy and the audit log like those of a question. A kind that cannot be read is left out.
    """
    from interlock.core.formats.json_view import view_json

    tool_runner = runtime.calls(runtime.principal, "", cluster=cluster)
    descriptions: dict[str, str] = {}
    for resource, kind in _KIND_BY_RESOURCE.items() if tool_runner.cluster_names else ():
        try:
            evidence = tool_runner.call_tool(
                "kubernetes_list", {"kind": resource, "names_only": True, "limit": _MAX_NAMES_PER_KIND}
            )
        except Unreachable:
            break
        except InterlockError:
            continue
        for row in view_json(evidence.data).get_children("rows"):
            namespace = row.get_text("namespace")
            descriptions.setdefault(row.get_text("name"), f"{kind} in {namespace}" if namespace else kind)
    return descriptions


def print_name_suggestions(runtime: Runtime, names: Sequence[str]) -> None:
    """Print a hint on standard error for each name that does not exist but resembles one that does."""
    for hint in _format_name_suggestions(runtime, names):
        click.echo(f"hint: {hint}", err=True)


@contextmanager
def suggest_names_if_not_found(runtime: Runtime, names: Sequence[str]) -> Iterator[None]:
    """Give a NotFound error of the block a hint with similar names, if there are any."""
    try:
        yield
    except NotFound as error:
        error.hint = "; ".join(_format_name_suggestions(runtime, names)) or error.hint
        raise


def _format_name_suggestions(runtime: Runtime, names: Sequence[str]) -> list[str]:
    known_names: dict[str, str] = {}
    if any(names):
        with suppress(InterlockError):
            known_names = read_object_names(runtime)
    hints = []
    for name in names:
        # A pod's name begins with that of its workload, so it is not a misspelling.
        if (
            not name
            or name in known_names
            or any(
                name.startswith(f"{known_name}-") and any(map(str.isdigit, name))
                for known_name in known_names
            )
        ):
            continue
        if similar_names := find_similar_names(name, known_names):
            hints.append(f"nothing is named {name!r}; did you mean {' or '.join(similar_names)}?")
    return hints

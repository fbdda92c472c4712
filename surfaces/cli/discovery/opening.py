"""Turns `init --open` and `--open-cluster` into entries of `approvals.edits`, and says what they allow.

Guarantee: without one of these options, or an answer, no namespace, API group or command is added.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass

import click
from pydantic import JsonValue

from interlock.approvals.clusters.edits.open_role import ServedGroups, find_served_groups
from interlock.approvals.edit_settings import EVERY_NAMESPACE, NAMESPACES, STARTING_COMMANDS
from interlock.core.clusters.reader import ClusterReader
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import BadInput, Forbidden
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import join_first_names
from interlock.surfaces.cli.discovery.helm_rollback import is_namespace_name
from interlock.surfaces.cli.discovery.search import open_cluster_reader, print_outside_text
from interlock.surfaces.cli.discovery.starting_policy import find_admission_obstacle

ListAdditions = dict[str, list[JsonValue]]
"""The new entries for each list of `approvals.edits`."""
_POD_SECURITY_LABEL = "pod-security.kubernetes.io/enforce"
_ENFORCING_LEVELS = ("baseline", "restricted")
_MAX_NAMESPACES = 20_000
_MAX_SHOWN_NAMES = 10


@dataclass(frozen=True)
class OpeningLimits:
    """What an installation may open."""

    namespaces_by_cluster: dict[str, Sequence[str]]
    """The clusters for changes, each with the only namespaces that may be changed. Empty means all."""
    protected_namespaces: Sequence[str]
    can_open_cluster: bool

    def resolve_places(self, names: Sequence[str]) -> list[str]:
        """Return each name as `CLUSTER/NAMESPACE`. Raises BadInput for one that cannot be opened."""
        return [*dict.fromkeys(map(self._resolve_place, names))]

    def _resolve_place(self, name: str) -> str:
        cluster, _, namespace = name.rpartition("/")
        clusters = [*self.namespaces_by_cluster]
        if namespace != EVERY_NAMESPACE and not is_namespace_name(namespace):
            raise BadInput(
                f"{name!r} names no namespace", hint="write --open NAMESPACE, and repeat it for more"
            )
        if namespace in self.protected_namespaces:
            raise BadInput(f"{namespace} is a protected namespace, so it stays closed")
        if not clusters:
            raise BadInput(
                "there is no cluster to open", hint="set KUBECONFIG, or run `interlock init` first"
            )
        if not cluster and len(clusters) == 1:
            cluster = clusters[0]
        if cluster not in clusters:
            raise BadInput(
                f"{name} does not name one of the clusters for changes: {', '.join(clusters)}",
                hint=f"write --open '{clusters[0]}/{namespace}'",
            )
        if namespace == EVERY_NAMESPACE and not self.can_open_cluster:
            raise BadInput(
                "opening a whole cluster needs the split installation or solo mode",
                hint="name single namespaces with --open NAMESPACE",
            )
        writable_namespaces = self.namespaces_by_cluster[cluster]
        if writable_namespaces and namespace not in writable_namespaces:
            raise BadInput(
                f"this installation may change only {', '.join(writable_namespaces)}",
                hint=f"write --open {writable_namespaces[0]}, or widen that limit first",
            )
        return f"{cluster}/{namespace}"


def prepare_opening(
    places: Sequence[str],
    limits: OpeningLimits,
    clusters: ClustersSettings,
    *,
    old_edits: JsonView,
    is_interactive: bool,
) -> ListAdditions:
    """Read the places' clusters, print what opening them means, and return the entries that `old_edits` lacks."""
    if not places:
        return {}
    namespaces_by_cluster: dict[str, list[str]] = {}
    for place in places:
        cluster, _, namespace = place.rpartition("/")
        namespaces_by_cluster.setdefault(cluster, []).append(namespace)
    api_groups: set[str] = set()
    lines = [
        f"open: {', '.join(places)}. There, signed changes can do whatever the namespace's accounts and operators "
        "can do, which includes using its Secrets (`interlock manual operate/starting-policy`)"
    ]
    for cluster, namespaces in namespaces_by_cluster.items():
        with closing(open_cluster_reader(cluster, clusters)) as reader:
            if obstacle := find_admission_obstacle(reader.version()):
                raise BadInput(
                    f"nothing can be opened in {cluster}: {obstacle}", hint="upgrade the cluster first"
                )
            served_groups = find_served_groups(reader)
            api_groups.update(served_groups.custom)
            lines += _describe_groups(cluster, served_groups)
            lines += _describe_namespaces(reader, namespaces, limits.protected_namespaces)
    for line in lines:
        print_outside_text(line)
    additions: ListAdditions = {}
    for key, entries in (("open", places), ("api_groups", sorted(api_groups))):
        additions[key] = [entry for entry in entries if entry not in old_edits.get_string_list(key)]
    if "low_risk_commands" not in old_edits.raw:
        additions["low_risk_commands"] = _offer_commands(is_interactive=is_interactive)
    return {key: entries for key, entries in additions.items() if entries}


def _describe_groups(cluster: str, groups: ServedGroups) -> Iterator[str]:
    yield f"     custom resources in {cluster}: {', '.join(groups.custom) or 'none'}"
    if groups.aggregated:
        yield f"     left out, because an aggregated API may skip admission policies: {', '.join(groups.aggregated)}"
    if groups.unread:
        yield f"     not read, and so left out: {', '.join(groups.unread)}"


def _describe_namespaces(
    reader: ClusterReader, names: Sequence[str], protected_namespaces: Sequence[str]
) -> Iterator[str]:
    """Warn of a namespace that does not exist, or in which an account could start a privileged pod."""
    try:
        namespaces = reader.list_metadata(NAMESPACES, limit=_MAX_NAMESPACES).objects
    except Forbidden as error:
        yield f"     warning: whether Pod Security is enforced was not read: {error.message}"
        return
    levels = {namespace.name: namespace.labels.get(_POD_SECURITY_LABEL) for namespace in namespaces}
    if EVERY_NAMESPACE in names:
        names = [name for name in levels if name not in protected_namespaces]
        yield "     warning: a new namespace enforces Pod Security only by its label, or by the cluster's default"
    for name in names:
        if name not in levels:
            yield f"     warning: the namespace {name} does not exist; create it first, or correct its name"
    if unguarded_names := [
        name for name in names if name in levels and levels[name] not in _ENFORCING_LEVELS
    ]:
        yield (
            f"     warning: no label enforces Pod Security in {join_first_names(unguarded_names, _MAX_SHOWN_NAMES)}, "
            "so an account or operator there may reach a node"
        )
        yield f"     hint: kubectl label namespace {unguarded_names[0]} {_POD_SECURITY_LABEL}=baseline --overwrite"


def _offer_commands(*, is_interactive: bool) -> list[JsonValue]:
    command_list = ", ".join(" ".join(command) for command in STARTING_COMMANDS)
    if is_interactive and not click.confirm(
        f"Rate these commands in a pod as low risk: {command_list}?", default=True
    ):
        return []
    click.echo(f"     low-risk commands in a pod: {command_list} (approvals.edits.low_risk_commands)")
    return [[*command] for command in STARTING_COMMANDS]

"""Shows what a team has opened, and the API groups that a cluster serves and the executor's role lacks."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.health import Health
from interlock.approvals.clusters.edits.open_role import RBAC_GROUP, ROLE_LABELS, find_served_groups
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import format_unread

_CHECK = "open namespaces"
_APPLY_STEP = "run `helm upgrade`, or `interlock init --edits` and apply its manifests"


def check_open_places(services: SourceServices) -> Iterator[Health]:
    """Yield, for each cluster with an open namespace, whether the role covers what the cluster serves."""
    approvals = services.settings.get_section(ApprovalsSettings)
    if services.replay:
        return
    for cluster in dict.fromkeys(place.rpartition("/")[0] for place in approvals.edits.open):
        edits = approvals.edits.select_cluster(cluster)
        try:
            reader = services.clusters.get_reader(cluster, services.principal)
            yield from _check_cluster_role(reader, edits, is_solo=approvals.solo)
        except InterlockError as error:
            detail = f"the API groups of {cluster}: {format_unread(error.message)}"
            yield Health(_CHECK, "warn", detail, error.hint or "")


def _check_cluster_role(cluster: ClusterReads, edits: EditSettings, *, is_solo: bool) -> Iterator[Health]:
    places = ", ".join(f"{cluster.name}/{namespace}" for namespace in edits.open_namespaces)
    yield Health(_CHECK, "ok", f"any change can be requested in {places}")
    role_groups = _read_role_groups(cluster)
    if not role_groups:
        if not is_solo:  # One person usually writes with their own credential.
            yield Health(_CHECK, "warn", f"{cluster.name} has no role for open namespaces", _APPLY_STEP)
        return
    served_groups = find_served_groups(cluster)
    if new_groups := [group for group in served_groups.custom if group not in role_groups]:
        step = _APPLY_STEP
        if unlisted_groups := [group for group in new_groups if group not in edits.api_groups]:
            step = f"add {', '.join(unlisted_groups)} to approvals.edits.api_groups, then {step}"
        yield Health(
            _CHECK, "warn", f"{cluster.name} serves groups that the role lacks: {', '.join(new_groups)}", step
        )
    for group in served_groups.aggregated:
        detail = f"{group} in {cluster.name} is an aggregated API, which may skip the admission policy"
        if group in role_groups:
            yield Health(
                _CHECK, "warn", detail, f"remove it from approvals.edits.api_groups, then {_APPLY_STEP}"
            )
        else:
            yield Health(_CHECK, "ok", f"{detail}, so the role leaves it out")
    if served_groups.unread:
        yield Health(
            _CHECK, "warn", f"not read in {cluster.name}: the API groups {', '.join(served_groups.unread)}"
        )


def _read_role_groups(cluster: ClusterReads) -> set[str]:
    selector = ",".join(f"{key}={value}" for key, value in ROLE_LABELS.items())
    roles = cluster.list_objects(f"clusterroles.{RBAC_GROUP}", label_selector=selector).objects
    rules = [rule for role in roles for rule in role.get_children("rules")]
    return {
        group
        for rule in rules
        if "patch" in rule.get_string_list("verbs")
        for group in rule.get_string_list("apiGroups")
    }

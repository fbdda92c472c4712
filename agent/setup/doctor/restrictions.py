"""Provides the check of `interlock doctor` for restrictions that match nothing, as after a misspelled name.

Names that Interlock cannot list are not checked: people, sources, providers, and the groups of a SCIM directory.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from datetime import datetime
from functools import cached_property
from typing import get_args
from zoneinfo import ZoneInfo

from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.health import Health
from interlock.agent.incidents.view import TOOL as INCIDENTS_TOOL
from interlock.approvals.client.change_readers import TOOL as CHANGES_TOOL
from interlock.approvals.edit_settings import NO_EDITS
from interlock.approvals.registry import load_all_actions
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clock import SystemClock
from interlock.core.clusters.reader import Listing
from interlock.core.errors import InterlockError
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.settings import IdentitySettings
from interlock.core.policy.access import is_in_access_list
from interlock.core.policy.bundle import PolicyManifest, load_policy_bundle
from interlock.core.policy.change_rules import Risk
from interlock.core.policy.restricting_names import RestrictingName, iter_restricting_names
from interlock.core.policy.settings import AccessSettings, PolicySettings
from interlock.core.policy.source_access import KNOWLEDGE_TOOL
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.sources.logs.settings import LogsSettings
from interlock.tools.summaries import load_tool_summaries

_CHECK_NAME = "restrictions"
_HINT = "correct the name, unless it is for later use"
_READS_WITHOUT_A_TOOL = (KNOWLEDGE_TOOL, INCIDENTS_TOOL, CHANGES_TOOL, "conversation")


def check_restrictions(runtime: SourceServices) -> Iterator[Health]:
    """Yield a warning for each name in a restriction that matches nothing, and for each freeze that is over."""
    protected_namespaces = runtime.settings.get_section(ApprovalsSettings).edits.protected_namespaces
    names = [
        RestrictingName("approvals.edits.protected_namespaces", "namespace", namespace)
        for namespace in protected_namespaces
        if namespace not in NO_EDITS.protected_namespaces
    ]
    access = runtime.settings.get_section(PolicySettings).access
    for entry, namespaces in access.namespaces.items():
        setting = f"policy.access.namespaces.{entry}"
        names += [RestrictingName(setting, "namespace", namespace) for namespace in namespaces]
    if access.namespaces and not runtime.store_problem:
        yield from _check_namespace_groups(runtime, access)
    manifest = None
    if folder := runtime.settings.get_section(PolicySettings).bundle:
        bundle = load_policy_bundle(folder)
        manifest = bundle.header
        names += iter_restricting_names(bundle)
        yield from _check_freeze_periods(manifest, SystemClock().now())
    switches = manifest.changes if manifest else runtime.settings.get_section(PolicySettings).changes
    names += [
        RestrictingName("changes.not_production", "namespace", place.namespace, clusters=(place.cluster,))
        for place in switches.not_production
        if place.namespace
    ]
    known_names = _KnownNames(runtime, manifest)
    for name in dict.fromkeys(names):
        if problem := known_names.find_problem(name):
            yield Health(
                _CHECK_NAME, "warn", f"{name.restriction}: the {name.kind} {name.name!r} {problem}", _HINT
            )


def _check_namespace_groups(runtime: SourceServices, access: AccessSettings) -> Iterator[Health]:
    """Warn of each group with namespaces whose known members all read everything through another group."""
    signins = LastSignIns(runtime.store, SystemClock()).list_recent_signins()
    for entry in access.namespaces:
        members = [
            signin for signin in signins if is_in_access_list([entry], signin.principal, signin.groups)
        ]
        if members and all(
            is_in_access_list(access.full_readers, member.principal, member.groups) for member in members
        ):
            detail = f"policy.access.namespaces.{entry}: all members who signed in may read every namespace"
            yield Health(_CHECK_NAME, "warn", detail, "name narrower groups in ask, request and approve")


def _check_freeze_periods(manifest: PolicyManifest, now: datetime) -> Iterator[Health]:
    for freeze in manifest.changes.freezes:
        end_times = [period.until.replace(tzinfo=ZoneInfo(period.zone)) for period in freeze.dated]
        if not freeze.weekly and max(end_times) < now:
            detail = f"the freeze {freeze.name}: all its periods are over"
            yield Health(_CHECK_NAME, "warn", detail, "correct its dates, or remove it")


class _KnownNames:
    """The names that exist. A cluster is asked for its namespaces at most once, and only if needed."""

    def __init__(self, runtime: SourceServices, manifest: PolicyManifest | None) -> None:
        self._runtime = runtime
        self._manifest = manifest
        self._listings: dict[str, Listing | None] = {}

    def find_problem(self, name: RestrictingName) -> str:
        """Return what is wrong with the name, or ''."""
        if name.kind == "namespace":
            return self._find_namespace_problem(name)
        candidates = self._names_by_kind.get(name.kind)
        if candidates is None or any(map(name.matches_name, candidates)):
            return ""
        if name.kind == "group":
            return "matches nothing in policy.yaml or in recent sign-ins"
        return "matches nothing"

    @cached_property
    def _cluster_names(self) -> set[str]:
        return {
            *self._runtime.clusters.names,
            *self._runtime.settings.get_section(ApprovalsSettings).clusters,
        }

    @cached_property
    def _names_by_kind(self) -> dict[str, Collection[str] | None]:
        assert self._manifest is not None  # The settings name only namespaces.
        settings = self._runtime.settings
        source_tools = [name for source in self._runtime.sources for name in source.tools]
        return {
            "action": load_all_actions(),
            "cluster": {*self._cluster_names, "*"},
            "environment": self._manifest.environments,
            "group": self._list_groups(self._manifest),
            "logindex": settings.get_section(LogsSettings).sources,
            "risk": get_args(Risk),
            "tool": {*load_tool_summaries(), *source_tools, *_READS_WITHOUT_A_TOOL},
            "workspace": settings.get_section(TerraformSettings).workspaces,
        }

    def _list_groups(self, manifest: PolicyManifest) -> set[str] | None:
        if self._runtime.settings.get_section(IdentitySettings).directory or self._runtime.store_problem:
            return None
        signins = LastSignIns(self._runtime.store, SystemClock()).list_recent_signins()
        return set(manifest.groups).union(*(signin.groups for signin in signins))

    def _find_namespace_problem(self, name: RestrictingName) -> str:
        clusters = self._cluster_names.intersection(name.clusters) or self._cluster_names
        unlisted_clusters = []
        for cluster in sorted(clusters):
            listing = self._list_namespaces(cluster)
            if listing and any(name.matches_name(namespace.name) for namespace in listing.objects):
                return ""
            if listing is None or listing.warnings or not listing.complete:
                unlisted_clusters.append(cluster)
        if unlisted_clusters:
            return f"was not checked: the namespaces of {', '.join(unlisted_clusters)} cannot all be listed"
        return "matches nothing"

    def _list_namespaces(self, cluster: str) -> Listing | None:
        if cluster not in self._listings:
            try:
                reader = self._runtime.clusters.get_reader(cluster, self._runtime.principal)
                self._listings[cluster] = reader.list_metadata("namespaces")
            except InterlockError:
                self._listings[cluster] = None
        return self._listings[cluster]

"""Makes decisions with a policy bundle's Cedar policies, which are parsed once.

The default is deny, and a `forbid` overrides every `permit`. Each decision names the policies that produced
it. Groups for reading may come from a token's claims. Groups for changes come only from the group directory:
the SCIM service, or else the groups that the bundle defines.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cache, cached_property, lru_cache
from typing import TYPE_CHECKING, NamedTuple, Protocol

from pydantic import JsonValue

from interlock.core.authorization import EVERY_NAMESPACE, NO_PERMIT_RULE, Act, AuthzDecision, AuthzRequest
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.formats.json_view import JsonView, iter_keyed_mappings
from interlock.core.identity import Principal

if TYPE_CHECKING:
    import cedarpy

    from interlock.core.policy.bundle import Bundle

_ENTITY_TYPES_BY_FIELD = {
    "clusters": "Cluster",
    "workspaces": "Workspace",
    "log_indexes": "LogIndex",
    "sources": "Source",
}
_CHANGE_ACTS: frozenset[Act] = frozenset({"request", "decide", "breakGlass"})
_DIRECTORY_ONLY_ACTS = _CHANGE_ACTS | {"connect"}
"""Acts for which the groups in a token's claims are ignored."""
_NAMESPACE_PLACEHOLDER = "~"
"""A character that no valid namespace contains, so no policy names it."""


class GroupDirectory(Protocol):
    """A source of group memberships that tokens cannot influence."""

    def get_groups(self, principal: str) -> frozenset[str]:
        """Return the principal's groups. The set is empty for an unknown principal.

        Raises Unreachable if the source does not respond and no recent data is cached. Nobody can decide on a
        change then.
        """


class BundleGroups:
    """The group memberships that the bundle itself defines."""

    def __init__(self, bundle: Bundle) -> None:
        self._members = {name: frozenset(members) for name, members in bundle.header.groups.items()}

    def get_groups(self, principal: str) -> frozenset[str]:
        """Return the groups that list this id."""
        return frozenset(name for name, members in self._members.items() if principal in members)


class _CedarRequest(NamedTuple):
    """All that a bundle's decision depends on. The groups are looked up for each request, so none can go stale."""

    principal_type: str
    principal_id: str
    groups: frozenset[str]
    act: Act
    resource_type: str
    resource_id: str
    context: tuple[tuple[str, str], ...]


class CedarPolicy:
    """The policy that enforces a bundle."""

    def __init__(self, bundle: Bundle, directory: GroupDirectory | None = None) -> None:
        import cedarpy

        self.bundle = bundle
        self._directory = directory or BundleGroups(bundle)
        self._cedar = cedarpy
        self._schema = _parse_cedar_schema()
        self._policies = _parse_cedar_policies(bundle.text)
        self._system_entities = _build_system_entities(bundle)
        self.by_namespace = '"attr": "namespace"' in json.dumps(dict(bundle.policies))
        self._get_cached_entities = lru_cache(maxsize=1024)(self._build_cedar_entities)
        self._get_cached_decision = lru_cache(maxsize=1024)(self._evaluate_policies)

    def rule(self, principal: Principal, ask: AuthzRequest) -> AuthzDecision:
        """Decide on a request by evaluating the Cedar policies.

        A read of `EVERY_NAMESPACE` is allowed only if it is allowed in every namespace. The request is
        refused if the principal has no id or any policy fails to evaluate.
        """
        if ask.act == "read" and ask.namespace == EVERY_NAMESPACE and self.by_namespace:
            return self._authorize_in_every_namespace(principal, ask)
        if not principal.id:
            return AuthzDecision(allowed=False, rule="no-identity", version=self.bundle.digest)
        return self._get_cached_decision(
            _CedarRequest(
                principal_type=f"Interlock::{'Person' if principal.kind == 'person' else 'Service'}",
                principal_id=principal.id,
                groups=self._get_groups_for_act(principal, ask.act),
                act=ask.act,
                resource_type=f"Interlock::{ask.kind}",
                resource_id=ask.resource,
                context=tuple(_build_cedar_context(principal, ask).items()),
            )
        )

    def _evaluate_policies(self, cedar_request: _CedarRequest) -> AuthzDecision:
        request = {
            "principal": {"type": cedar_request.principal_type, "id": cedar_request.principal_id},
            "action": {"type": "Interlock::Action", "id": cedar_request.act},
            "resource": {"type": cedar_request.resource_type, "id": cedar_request.resource_id},
            "context": dict(cedar_request.context),
        }
        entities = self._get_cached_entities(
            cedar_request.principal_type, cedar_request.principal_id, cedar_request.groups
        )
        cedar_response = self._cedar.is_authorized(request, self._policies, entities)
        if cedar_response.diagnostics.errors:
            # Cedar skips a policy that fails to evaluate, and a skipped forbid could allow a forbidden
            # request.
            return AuthzDecision(allowed=False, rule="policy-error", version=self.bundle.digest)
        policy_ids = sorted(
            str(policy_id) for policy_id in cedar_response.diagnostics.id_annotations_by_reason.values()
        )
        return AuthzDecision(
            cedar_response.allowed, ", ".join(policy_ids) or NO_PERMIT_RULE, self.bundle.digest
        )

    def get_groups_for_reading(self, principal: Principal) -> frozenset[str]:
        """Return the groups that apply to reads and budgets: those from the directory and those from the
        token.

        Raises Unreachable if the directory does not respond.
        """
        return self._get_groups_for_act(principal, "read")

    def get_groups_for_deciding(self, principal: str) -> frozenset[str]:
        """Return the groups that apply to deciding on changes, which come only from the directory.

        Raises Unreachable if the directory does not respond.
        """
        return self._directory.get_groups(principal)

    def list_rule_digests(self, act: Act) -> tuple[str, ...]:
        """Return a digest of each policy whose scope includes this act. Its name is left out."""
        return tuple(map(compute_json_digest, self._iter_rules(act)))

    @cached_property
    def read_rules_json(self) -> str:
        """The policies that can change a tool's result. They treat alike the people whom they do not name."""
        return json.dumps([*self._iter_rules("read"), *self._iter_rules("send")])

    def _iter_rules(self, act: Act) -> Iterator[JsonValue]:
        for policy in self.bundle.policies.values():
            scope = JsonView(policy).get_child("action")
            named_acts = [
                entity.get_text("id")
                for entity in (scope.get_child("entity"), *scope.get_children("entities"))
            ]
            if scope.get_text("op") == "All" or act in named_acts:
                yield {**policy, "annotations": None}

    def _authorize_in_every_namespace(self, principal: Principal, request: AuthzRequest) -> AuthzDecision:
        for namespace in self._sample_namespaces:
            decision = self.rule(principal, replace(request, namespace=namespace))
            if not decision.allowed:
                break
        return decision

    @cached_property
    def _sample_namespaces(self) -> tuple[str, ...]:
        """One namespace name for each case that the policies can distinguish.

        Policies compare a namespace with strings and patterns.
        """
        nodes = [node.raw for _, node in iter_keyed_mappings(list(self.bundle.policies.values()))]
        literals = {value for node in nodes if isinstance(value := node.get("Value"), str)}
        patterns = {
            _build_name_matching_pattern(parts)
            for node in nodes
            if isinstance(parts := node.get("pattern"), list)
        }
        combined_patterns = {first + second for first in patterns for second in patterns}
        return tuple(
            sorted({_NAMESPACE_PLACEHOLDER, *literals, *patterns, *combined_patterns} - {EVERY_NAMESPACE})
        )

    def _get_groups_for_act(self, principal: Principal, act: Act) -> frozenset[str]:
        directory_groups = self._directory.get_groups(principal.id)
        return (
            directory_groups
            if act in _DIRECTORY_ONLY_ACTS
            else directory_groups | frozenset(principal.groups)
        )

    def _build_cedar_entities(
        self, principal_type: str, principal_id: str, groups: frozenset[str]
    ) -> cedarpy.Entities:
        parents = [{"type": "Interlock::Group", "id": group} for group in sorted(groups)]
        principal_entity = {
            "uid": {"type": principal_type, "id": principal_id},
            "attrs": {},
            "parents": parents,
        }
        group_entities = [{"uid": parent, "attrs": {}, "parents": []} for parent in parents]
        return self._cedar.Entities.from_json_str(
            json.dumps([principal_entity, *group_entities, *self._system_entities]), self._schema
        )


def _build_name_matching_pattern(parts: Sequence[object]) -> str:
    """Return a name that matches a `like` pattern, which is given in Cedar's JSON format."""
    return "".join(
        str(part["Literal"]) if isinstance(part, dict) else _NAMESPACE_PLACEHOLDER for part in parts
    )


def _build_cedar_context(principal: Principal, request: AuthzRequest) -> dict[str, str]:
    if request.act == "send":
        return {"purpose": request.tool, "cluster": request.cluster, "source": request.source}
    common_fields = {"namespace": request.namespace, "surface": principal.surface}
    return (
        {"action": request.tool, "risk": request.risk, **common_fields}
        if request.act in _CHANGE_ACTS
        else {"tool": request.tool, **common_fields}
    )


def _build_system_entities(bundle: Bundle) -> list[JsonValue]:
    """Build Cedar entities for the bundle's environments and the systems that they list.

    A system is a cluster, workspace, log index or source. Each system has its environments as parents.
    """
    parents: dict[tuple[str, str], list[JsonValue]] = {}
    for name, environment in bundle.header.environments.items():
        for field, kind in _ENTITY_TYPES_BY_FIELD.items():
            for system in getattr(environment, field):
                parents.setdefault((kind, system), []).append({"type": "Interlock::Environment", "id": name})
    environments: list[JsonValue] = [
        {"uid": {"type": "Interlock::Environment", "id": name}, "attrs": {}, "parents": []}
        for name in bundle.header.environments
    ]
    systems: list[JsonValue] = [
        {"uid": {"type": f"Interlock::{kind}", "id": system}, "attrs": {}, "parents": parent_environments}
        for (kind, system), parent_environments in parents.items()
    ]
    return environments + systems


@lru_cache(maxsize=8)
def _parse_cedar_policies(text: str) -> cedarpy.PolicySet:
    import cedarpy

    return cedarpy.PolicySet.from_str(text)


@cache
def _parse_cedar_schema() -> cedarpy.Schema:
    import cedarpy

    from interlock.core.policy.bundle import read_cedar_schema

    return cedarpy.Schema.from_str(read_cedar_schema())

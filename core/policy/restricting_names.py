"""Lists the names on which the restrictions of a bundle depend, so that `doctor` can look for each."""

from __future__ import annotations

import glob
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from pydantic import JsonValue

from interlock.core.formats.json_view import iter_keyed_mappings
from interlock.core.policy.bundle import Bundle, PolicyManifest
from interlock.core.policy.change_rules import matches_any_pattern


@dataclass(frozen=True)
class RestrictingName:
    """A name in a restriction. `kind` is a Cedar type or context key in lower case, such as `namespace`.

    `pattern` is set if the name is one. `clusters` are those in which the restriction applies; empty means all.
    """

    restriction: str
    kind: str
    name: str
    pattern: str = ""
    clusters: tuple[str, ...] = ()

    def matches_name(self, name: str) -> bool:
        return matches_any_pattern(name, [self.pattern]) if self.pattern else name == self.name


def iter_restricting_names(bundle: Bundle) -> Iterator[RestrictingName]:
    """Yield the names in change rules, environments, budgets, `forbid` statements and all Cedar conditions."""
    yield from _iter_manifest_names(bundle.header)
    for policy_id, policy in bundle.policies.items():
        # A permit restricts by its conditions, as in `context.namespace != "vault"`.
        part: JsonValue = dict(policy) if policy["effect"] == "forbid" else policy["conditions"]
        for _, node in iter_keyed_mappings([part]):
            yield from _iter_cedar_names(f"the {policy['effect']} {policy_id}", node.raw)


def _iter_manifest_names(manifest: PolicyManifest) -> Iterator[RestrictingName]:
    changes = manifest.changes
    for kind, selections in (("rule", changes.rules), ("freeze", changes.freezes), ("cap", changes.caps)):
        for selection in selections:
            restriction = f"the {kind} {selection.name}"
            for action in selection.actions:
                yield RestrictingName(restriction, "action", action, pattern=action)
            clusters = _list_selected_clusters(manifest, selection.environments)
            for namespace in selection.namespaces:
                yield RestrictingName(
                    restriction, "namespace", namespace, pattern=namespace, clusters=clusters
                )
    for rule in changes.rules:
        yield from (RestrictingName(f"the rule {rule.name}", "group", group) for group in rule.groups)
    for budget in manifest.budgets:
        yield RestrictingName("a budget", "group", budget.group)
    for name, environment in manifest.environments.items():
        members_by_kind = {
            "cluster": environment.clusters,
            "workspace": environment.workspaces,
            "logindex": environment.log_indexes,
        }
        for kind, members in members_by_kind.items():
            yield from (RestrictingName(f"the environment {name}", kind, member) for member in members)


def _list_selected_clusters(manifest: PolicyManifest, patterns: tuple[str, ...]) -> tuple[str, ...]:
    names = [name for name in manifest.environments if matches_any_pattern(name, patterns)]
    return tuple(cluster for name in names for cluster in manifest.environments[name].clusters)


def _iter_cedar_names(restriction: str, node: Mapping[str, Any]) -> Iterator[RestrictingName]:
    """Yield the names in one node of Cedar's JSON format: an entity, or a comparison with a key of the context."""
    if "type" in node and "id" in node:
        entity_type = node["type"].removeprefix("Interlock::")
        if entity_type != "Action":  # The schema checks these.
            yield RestrictingName(restriction, entity_type.lower(), node["id"])
    operands = [node.get("left", {}), node.get("right", {})]
    for operand, other_operand in (operands, reversed(operands)):
        kind = operand.get(".", {}).get("attr")
        if kind and "pattern" in node:
            pattern = "".join(
                glob.escape(part["Literal"]) if isinstance(part, dict) else "*" for part in node["pattern"]
            )
            yield RestrictingName(restriction, kind, pattern, pattern=pattern)
        for literal in other_operand.get("Set", [other_operand]) if kind else ():
            name = literal.get("Value")
            if name and isinstance(name, str):
                yield RestrictingName(restriction, kind, name)

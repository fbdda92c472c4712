"""RoleBindings that miss a ServiceAccount because they name its namesake in another namespace."""

from __future__ import annotations

from dataclasses import dataclass

from interlock.core.clusters.objects import JsonView, KubeObject, ObjectRef
from interlock.tools.diagnose.inputs.context import DiagnosisContext

_ACCOUNT = "system:serviceaccount:"


@dataclass(frozen=True)
class Misbound:
    """A binding, the account that it should name, and the namespace that it names instead."""

    binding: ObjectRef
    account: ObjectRef
    instead: str


def misbound(scene: DiagnosisContext, user: str, verb: str, resource: str, namespace: str) -> Misbound | None:
    """The binding of the namespace that would allow the request if it named the right account."""
    home, _, name = user.removeprefix(_ACCOUNT).partition(":")
    if not user.startswith(_ACCOUNT) or not namespace:
        return None
    for binding in scene.if_seen("rolebindings", namespace):
        named = [
            subject.text("namespace") or namespace
            for subject in binding.nodes("subjects")
            if subject.text("kind") == "ServiceAccount" and subject.text("name") == name
        ]
        if not named or home in named:
            continue
        role = _role(scene, binding)
        # Every namespace has an account `default`: that name alone proves nothing.
        if any(_allows(rule, verb, resource) for rule in role.nodes("rules")) if role else name != "default":
            ref = ObjectRef("RoleBinding", namespace, binding.name)
            return Misbound(ref, ObjectRef("ServiceAccount", home, name), named[0])
    return None


def _role(scene: DiagnosisContext, binding: KubeObject) -> KubeObject | None:
    shared = binding.text("roleRef", "kind") == "ClusterRole"
    roles = scene.everywhere("clusterroles") if shared else scene.if_seen("roles", binding.namespace)
    return next((role for role in roles if role.name == binding.text("roleRef", "name")), None)


def _allows(rule: JsonView, verb: str, resource: str) -> bool:
    return bool({verb, "*"} & set(rule.names("verbs")) and {resource, "*"} & set(rule.names("resources")))

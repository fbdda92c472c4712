"""Finds the scope of a question: its namespaces, the workloads that it names, and the dependencies of those
workloads.

A dependency is a Service that appears in a workload's settings, such as `DB_HOST=postgres.data`.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.agent.investigation.names import CONTROLLER_KINDS, find_implied_namespace
from interlock.agent.investigation.reader import Reader
from interlock.agent.investigation.search import Passage, parse_search_passages
from interlock.core.clusters.objects import ObjectRef
from interlock.core.formats.json_view import JsonView

MAX_NAMESPACES, MAX_DEPENDENCIES = 2, 4
_MAX_PASSAGES = 400
_HOSTNAME_PATTERN = re.compile(
    r"(?<![\w.-])([a-z0-9][a-z0-9-]*)(?:\.([a-z0-9-]+)(?:\.svc[a-z.]*)?)?(?![\w.-])"
)


@dataclass(frozen=True)
class Scope:
    """The part of the cluster that a question is about.

    If `namespaces` is empty, the scope is the whole cluster. If `workloads` is empty, the scope is everything
    in `namespaces`.
    """

    namespaces: tuple[str, ...] = ()
    workloads: tuple[ObjectRef, ...] = ()
    local_dependencies: tuple[ObjectRef, ...] = ()
    remote_dependencies: tuple[ObjectRef, ...] = ()
    """The Services in other namespaces that the named workloads use.

    If those workloads have no dependencies, the Services that any workload in the scope uses.
    """

    def includes_object(self, reference: ObjectRef) -> bool:
        """Return whether an object is in the scope or is one of its dependencies.

        The kind is ignored, because a workload and its Service share a name.
        """
        if not self.namespaces or (not self.workloads and reference.namespace in self.namespaces):
            return True
        members = (*self.workloads, *self.local_dependencies, *self.remote_dependencies)
        return any(
            (member.namespace, member.name) == (reference.namespace, reference.name) for member in members
        )


def resolve_question_scope(
    reader: Reader, question: str, alert: Mapping[str, JsonValue] | None = None
) -> Scope:
    """Return the scope of a question or an alert.

    A name that exists in several namespaces does not narrow the scope by itself. If more than
    `MAX_NAMESPACES` namespaces are involved, the scope is the whole cluster.
    """
    mentions = reader.names.find_object_mentions(question)
    named_namespaces = [mention.objects[0].name for mention in mentions if mention.is_namespace]
    if alert_namespace := JsonView(dict(alert or {})).get_text("labels", "namespace"):
        named_namespaces = (
            [alert_namespace] if ObjectRef("Namespace", "", alert_namespace) in reader.names.objects else []
        )
    exact_matches = [mention.objects for mention in mentions if mention.is_exact]
    named_namespaces = named_namespaces or [
        ref.name for objects in exact_matches for ref in objects if ref.kind == "Namespace"
    ]
    has_unique_name = any(len({ref.namespace for ref in objects}) == 1 for objects in exact_matches)
    if (
        not named_namespaces
        and not has_unique_name
        and (implied_namespace := find_implied_namespace(mentions))
    ):
        named_namespaces = [implied_namespace]
    workloads: list[ObjectRef] = []
    for objects in exact_matches:
        candidates = [reader.names.find_owning_workload(ref) for ref in objects if ref.namespace]
        local_candidates = [ref for ref in candidates if ref.namespace in named_namespaces]
        if len({ref.namespace for ref in local_candidates or candidates}) == 1 and (
            local_candidates or not _includes_namespace_object(objects)
        ):
            workloads.append((local_candidates or candidates)[0])
    namespaces = tuple(dict.fromkeys([*named_namespaces, *(workload.namespace for workload in workloads)]))
    if len(namespaces) > MAX_NAMESPACES:
        return Scope()
    workload_dependencies = _find_transitive_dependencies(reader, namespaces, workloads)
    all_dependencies = _find_transitive_dependencies(reader, namespaces, [])
    remote = dict.fromkeys(
        ref for ref in (workload_dependencies or all_dependencies) if ref.namespace not in namespaces
    )
    local_dependencies = tuple(ref for ref in workload_dependencies if ref.namespace in namespaces)
    return Scope(namespaces, tuple(workloads), local_dependencies, tuple(remote))


def read_workload_settings(reader: Reader, namespace: str) -> list[Passage]:
    """Return the environment variables, arguments and ConfigMap values of all workloads in a namespace."""
    call = reader.calls.call_tool(
        "kubernetes_search",
        words=[],
        namespace=namespace,
        name="",
        logs=False,
        settings=True,
        limit=_MAX_PASSAGES,
    )
    return parse_search_passages(call)


def _includes_namespace_object(objects: tuple[ObjectRef, ...]) -> bool:
    return any(ref.kind == "Namespace" for ref in objects)


def _find_transitive_dependencies(
    reader: Reader, namespaces: tuple[str, ...], workloads: list[ObjectRef]
) -> list[ObjectRef]:
    """Return the Services that the workloads call, directly or indirectly.

    If no workloads are given, start from all workloads in the namespaces.
    """
    settings_by_namespace = {namespace: read_workload_settings(reader, namespace) for namespace in namespaces}
    values = "\n".join(setting.value for settings in settings_by_namespace.values() for setting in settings)
    reader.names.include_namespaces({*namespaces, *(host[2] for host in _HOSTNAME_PATTERN.finditer(values))})
    services = {ref for ref in reader.names.objects if ref.kind == "Service"}
    services_by_caller: dict[tuple[str, str], list[ObjectRef]] = defaultdict(list)
    for namespace, settings in settings_by_namespace.items():
        for setting in settings:
            services_by_caller[namespace, setting.owner.name] += find_services_in_setting(setting, services)
    pending = [
        (ref.namespace, ref.name) for ref in workloads if ref.kind in (*CONTROLLER_KINDS, "Service")
    ] or list(services_by_caller)
    dependencies: dict[ObjectRef, None] = {}
    while pending:
        for service in services_by_caller.pop(pending.pop(0), ()):
            dependencies[service] = None
            pending.append((service.namespace, service.name))
    return list(dependencies)


def find_services_in_setting(setting: Passage, services: set[ObjectRef]) -> Iterator[ObjectRef]:
    """Yield those of `services` that a setting's value names."""
    for host in _HOSTNAME_PATTERN.finditer(setting.value if setting.kind == "setting" else ""):
        if (service := ObjectRef("Service", host[2] or setting.holder.namespace, host[1])) in services:
            yield service

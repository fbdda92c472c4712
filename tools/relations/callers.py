"""Finds the workloads that refer to a Service by its address, in their environment, their arguments or a
ConfigMap that they read.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence, Set

from interlock.core.clusters.objects import JsonView, KubeObject, ObjectRef
from interlock.core.clusters.pod_template import get_pod_spec
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.relations import Dependant
from interlock.core.errors import Forbidden, NotServed, UnknownName
from interlock.tools.diagnose.inputs.graph import build_object_ref
from interlock.tools.diagnose.inputs.hosts import (
    is_cluster_internal_host,
    iter_hosts_in_text,
    parse_service_host,
)
from interlock.tools.kubernetes.uses import UsesArgs, describe_object_usage
from interlock.tools.relations.namespace_context import NamespaceContext

CALLER_KINDS = ("deployments", "statefulsets", "daemonsets", "cronjobs")
# A bare Service name counts only if the variable's name suggests that it holds an address.
ADDRESS_VARIABLE_PATTERN = re.compile(
    r"HOST|ADDR|URL|URI|SERVICE|SERVER|ENDPOINT|UPSTREAM|BROKER|DSN", re.IGNORECASE
)


def find_service_callers(
    context: NamespaceContext, services: Set[ObjectRef], backing_workloads: Set[ObjectRef]
) -> Iterator[Dependant]:
    """Yield the workloads in the namespace that refer to one of the Services.

    `backing_workloads` run behind these Services and are skipped.
    """
    config_map_references = _find_config_maps_naming_services(context, services)
    for kind in CALLER_KINDS:
        for workload in context.list_objects(kind):
            if build_object_ref(workload) not in backing_workloads:
                yield from _describe_service_references(context, workload, services, config_map_references)


def count_callers_in_other_namespaces(
    context: NamespaceContext, reads: ClusterReads, namespace: str, services: Set[ObjectRef]
) -> Iterator[Dependant]:
    """Yield one dependant that counts the workloads in other namespaces that refer to the Services.

    The workloads are not named, and only their environment and arguments are searched. Yield nothing if there
    are none. If listing them is forbidden, the dependant says so.
    """
    count = 0
    for kind in CALLER_KINDS if services else ():
        try:
            workloads = reads.list_objects(kind).objects
        except (NotServed, UnknownName):
            continue
        except Forbidden as error:
            yield Dependant("other namespaces", f"not looked at: {error.message}")
            return
        count += sum(
            bool(_find_services_named_by_workload(context, workload, services))
            for workload in workloads
            if workload.namespace != namespace
        )
    if count:
        names = " or ".join(f"Service {service.name}" for service in sorted(services))
        yield Dependant(
            f"{count} workload{'s' if count > 1 else ''} of other namespaces", f"named {names} by address"
        )


def _describe_service_references(
    context: NamespaceContext,
    workload: KubeObject,
    services: Set[ObjectRef],
    config_map_references: Sequence[tuple[str, ObjectRef]],
) -> Iterator[Dependant]:
    for service in sorted(_find_services_named_by_workload(context, workload, services)):
        yield Dependant(str(workload), f"names {service} in its environment or arguments")
    for name, service in config_map_references:
        if describe_object_usage(workload, UsesArgs.model_validate({"kind": "configmap", "name": name})):
            yield Dependant(str(workload), f"reads ConfigMap {name}, which names {service}")


def _find_config_maps_naming_services(
    context: NamespaceContext, services: Set[ObjectRef]
) -> list[tuple[str, ObjectRef]]:
    """Return pairs of a ConfigMap's name and a Service that the ConfigMap refers to.

    References in Secrets are not found, because Secret values are never read.
    """
    config_maps = [
        (config_map.name, service)
        for config_map in (context.list_objects("configmaps") if services else ())
        for key, value in config_map.get_string_map("data").items()
        for service in sorted(_parse_service_references(context, key, value, config_map.namespace) & services)
    ]
    return list(dict.fromkeys(config_maps))


def _find_services_named_by_workload(
    context: NamespaceContext, workload: KubeObject, services: Set[ObjectRef]
) -> Set[ObjectRef]:
    service_sets = [
        _parse_service_references(context, key, text, workload.namespace) & services
        for key, text in iter_env_vars_and_args(get_pod_spec(workload))
    ]
    return frozenset[ObjectRef]().union(*service_sets)


def _parse_service_references(
    context: NamespaceContext, key: str, text: str, namespace: str
) -> Set[ObjectRef]:
    hosts = {host for host, _ in iter_hosts_in_text(text)}
    if ADDRESS_VARIABLE_PATTERN.search(key):
        hosts |= {text.strip()}
    return frozenset(
        ObjectRef("Service", *parse_service_host(host, namespace))
        for host in hosts
        if is_cluster_internal_host(host, context, namespace)
    )


def iter_env_vars_and_args(spec: JsonView) -> Iterator[tuple[str, str]]:
    """Yield the name and value of each environment variable in a pod spec.

    Commands and arguments are yielded with an empty name.
    """
    for container in (*spec.get_children("initContainers"), *spec.get_children("containers")):
        for variable in container.get_children("env"):
            yield variable.get_text("name"), variable.get_text("value")
        for argument in (*container.get_string_list("command"), *container.get_string_list("args")):
            yield "", argument

"""Searches clusters for stores, servers and repositories, and prints each result and each failed read.

It lists Services, Applications, GitRepositories, IngressClasses and workloads. It reads no Secret.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from dataclasses import dataclass
from functools import partial

import click

from interlock.approvals.clusters.ownership import find_gitops_owner_in_metadata
from interlock.core.clusters.connect import build_cluster_transport
from interlock.core.clusters.namespace_fallback import PermittedTransport
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReader
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import Forbidden, InterlockError, NotServed, UnknownName
from interlock.core.redaction import Redactor
from interlock.surfaces.cli.discovery.repositories import (
    DEPLOYER_RESOURCES,
    MAX_REPOSITORIES,
    DiscoveredForge,
    group_repositories,
)
from interlock.surfaces.cli.discovery.servers import describe_servers
from interlock.surfaces.cli.discovery.stores import (
    DiscoveredStore,
    choose_working_store,
    group_store_candidates,
)
from interlock.tools.sources.platforms.helm import get_helm_release_ref

_MAX_OBJECTS = 20_000
_MAX_STORES = 24
_DEFAULT_CLASS_ANNOTATION = "ingressclass.kubernetes.io/is-default-class"


@dataclass(frozen=True)
class DiscoveredSources:
    """The stores, working or not, and the Git hosts of a known kind.

    `ingress_class` is set if an Ingress must name its class. `cluster_version` is '' if it was not read.
    """

    stores: tuple[DiscoveredStore, ...] = ()
    forges: tuple[DiscoveredForge, ...] = ()
    ingress_class: str = ""
    cluster_version: str = ""
    helm_namespaces: tuple[str, ...] = ()
    """The namespaces with workloads that Helm installed, and that GitOps does not manage."""
    namespaces: tuple[str, ...] = ()
    """All namespaces of a team's cluster, if they were read."""


@dataclass(frozen=True)
class SourceSearch:
    """A search in `namespaces`, or in all. `forge_kind` is for Git hosts whose name does not tell their kind."""

    namespaces: Sequence[str]
    forge_kind: str
    for_chart: bool
    tenant: str = ""

    def find_sources(self, clusters: ClustersSettings) -> DiscoveredSources:
        stores: list[DiscoveredStore] = []
        deployers: list[KubeObject] = []
        ingress_class = ""
        cluster_version = ""
        helm_namespaces: tuple[str, ...] = ()
        namespaces: tuple[str, ...] = ()
        for name in clusters.named:
            click.echo(f"looking for services in {name}")
            try:
                with closing(open_cluster_reader(name, clusters)) as reader:
                    if self.for_chart:
                        cluster_version = reader.version()
                    services = self._list_objects(reader, "services")
                    stores += _find_stores(name, services, clusters, self.tenant)
                    for line in describe_servers(services, for_chart=self.for_chart):
                        click.echo(line)
                    deployers += self._find_deployers(reader)
                    if self.for_chart:
                        ingress_class = _choose_ingress_class(reader)
                        helm_namespaces = self._find_helm_namespaces(reader)
                        with suppress(InterlockError):
                            namespaces += tuple(
                                entry.name for entry in reader.list_metadata("namespaces").objects
                            )
            except InterlockError as error:
                print_outside_text(f"not read: {name}: {error.message}")
        forges = group_repositories(deployers, self.forge_kind)
        for forge in forges:
            _print_forge(forge)
        return DiscoveredSources(
            stores=tuple(stores),
            forges=tuple(forge for forge in forges if forge.kind),
            ingress_class=ingress_class,
            cluster_version=cluster_version,
            helm_namespaces=helm_namespaces,
            namespaces=namespaces,
        )

    def _find_deployers(self, reader: ClusterReader) -> list[KubeObject]:
        deployers = []
        for product, resource in DEPLOYER_RESOURCES.items():
            try:
                objects = self._list_objects(reader, resource)
            except NotServed, UnknownName:
                continue
            click.echo(f"{product}: installed, and needs no settings")
            deployers += objects
        return deployers

    def _find_helm_namespaces(self, reader: ClusterReader) -> tuple[str, ...]:
        namespaces = set()
        for resource in ("deployments.apps", "statefulsets.apps"):
            with suppress(NotServed, UnknownName):
                for workload in self._list_objects(reader, resource):
                    release = get_helm_release_ref(workload)
                    if release and not find_gitops_owner_in_metadata(workload):
                        namespaces.add(release.namespace)
        return tuple(sorted(namespaces))

    def _list_objects(self, reader: ClusterReader, resource: str) -> list[KubeObject]:
        objects: list[KubeObject] = []
        for namespace in self.namespaces or [""]:
            try:
                listing = reader.list_objects(resource, namespace or None, limit=_MAX_OBJECTS)
            except Forbidden as error:
                print_outside_text(f"not read: {error.message}; name your namespaces with --namespace")
                continue
            if listing.warnings or not listing.complete:
                click.echo(f"not read: some {resource}; name the namespaces to search with --namespace")
            objects += listing.objects
        return objects


def open_cluster_reader(name: str, clusters: ClustersSettings) -> ClusterReader:
    transport, namespace = build_cluster_transport(name, clusters.named[name], clusters, None, os.environ)
    return ClusterReader(name, PermittedTransport(transport, [namespace] if namespace else []))


def _find_stores(
    cluster: str, services: Sequence[KubeObject], clusters: ClustersSettings, tenant: str
) -> list[DiscoveredStore]:
    groups = group_store_candidates(cluster, services, tenant)
    if not groups:
        click.echo(f"stores: none among the {len(services)} Services that were read")
    if len(groups) > _MAX_STORES:
        click.echo(f"not tested: {len(groups) - _MAX_STORES} more stores; choose some with --namespace")
    choose_store = partial(choose_working_store, clusters=clusters, environment=os.environ)
    with ThreadPoolExecutor(_MAX_STORES) as pool:
        stores = list(pool.map(choose_store, groups[:_MAX_STORES]))
    for store in stores:
        result = f"is left out: {store.problem}" if store.problem else "answers"
        print_outside_text(f"{store.kind.name}: {store.url} {result}")
        if store.problem and store.kind.has_tenants and not tenant:
            click.echo("     hint: if it has tenants, name yours with --tenant")
    return stores


def _choose_ingress_class(reader: ClusterReader) -> str:
    """Return the only class of a cluster that has no default one. Most controllers ignore an Ingress without it."""
    classes = reader.list_objects("ingressclasses.networking.k8s.io", None, limit=_MAX_OBJECTS).objects
    if any(entry.annotations.get(_DEFAULT_CLASS_ANNOTATION) == "true" for entry in classes):
        return ""
    names = [entry.name for entry in classes]
    print_outside_text(f"ingress classes: {', '.join(names) or 'none'}")
    if len(names) == 1:
        return names[0]
    click.echo("     hint: there is no default class, so set ingress.className in the values")
    return ""


def _print_forge(forge: DiscoveredForge) -> None:
    click.echo(f"repositories at {forge.origin}: {', '.join(forge.repositories[:MAX_REPOSITORIES])}")
    if len(forge.repositories) > MAX_REPOSITORIES:
        click.echo(f"     left out: the {len(forge.repositories) - MAX_REPOSITORIES} least used")
    if not forge.kind:
        click.echo("     hint: to use them, name the kind of this host with --forge")


def print_outside_text(text: str) -> None:
    click.echo("".join(filter(str.isprintable, Redactor().clean_text(text))))

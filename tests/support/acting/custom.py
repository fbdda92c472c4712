"""A stage whose server holds the resources of Argo CD and Flux; their controllers are played while it is waited for."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from typing import Any

from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.permits import FLUX_KINDS
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.core.clusters.connect import build_cluster_reader_from_url
from interlock.core.connections.endpoint import Endpoint
from tests.fakes.custom_kube import CustomKube, Definition, custom_kube
from tests.fakes.gitops_schemas import SCHEMAS, SPECS
from tests.support.acting.stage import NAME, Stage

FLUX = ("Kustomization", "HelmRelease", "GitRepository", "HelmRepository", "OCIRepository")
SOURCE = {"repoURL": "https://git.example.org/shop", "path": "deploy", "targetRevision": "main"}
VALUES = {"repoURL": "https://git.example.org/values", "path": "shop", "targetRevision": "main"}


@dataclass
class CustomStage(Stage):
    """`api` holds the objects; `controller` is what happens each time somebody waits."""

    api: CustomKube = field(kw_only=True)
    controller: Callable[[], None] = field(default=lambda: None, kw_only=True)

    def tick(self, seconds: float) -> bool:
        """One round of the controller."""
        self.controller()
        return False

    def application(self, *, status: Any = None, **spec: Any) -> None:
        """An Application named shop, of one source unless `sources` are given."""
        sources = {} if "sources" in spec else {"source": SOURCE}
        said = {"destination": {"namespace": "shop"}, "project": "default", **sources, **spec}
        self.api.add("Application", "shop", spec=said, **({"status": status} if status else {}))

    def flux(self, kind: str, **spec: Any) -> None:
        """An object of Flux named shop."""
        self.api.add(kind, "shop", spec=SPECS[kind] | spec)

    def reconciled(self, kind: str, at: str | None, *conditions: tuple[str, str, str], **status: Any) -> None:
        """What a controller of Flux writes: (type, status, reason) of each condition."""
        said = [
            {"type": t, "status": s, "reason": r, "message": f"{t} said", "lastTransitionTime": "2026-11-23"}
            for t, s, r in conditions
        ]
        handled = {"lastHandledReconcileAt": at} if at else {}
        self.api.controller(kind, "shop", {"status": {**handled, "conditions": said, **status}})


def definitions() -> Iterator[Definition]:
    """The kinds that the catalogue acts on."""
    # An Application has no status subresource (its definition says `subresources: {}`).
    group, schema = "argoproj.io", SCHEMAS["Application"]
    yield Definition("Application", "applications", group, "v1alpha1", schema, status=False)
    for kind, resource in zip(FLUX, FLUX_KINDS, strict=True):
        plural, _, group = resource.partition(".")
        yield Definition(kind, plural, group, "v2" if kind == "HelmRelease" else "v1", SCHEMAS[kind])


@contextmanager
def custom_stage() -> Iterator[CustomStage]:
    """A running one."""
    with custom_kube(*definitions()) as api:
        endpoint = Endpoint(api.url)
        with (
            closing(build_cluster_reader_from_url(NAME, api.url)) as reads,
            closing(HttpMutator(endpoint)) as mutator,
            closing(ClusterPreviewer(endpoint)) as previewer,
        ):
            yield CustomStage(None, "shop", endpoint, reads, mutator, previewer, api=api)  # type: ignore[arg-type]

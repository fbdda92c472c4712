"""The gate before a forge: Argo CD delivers the Deployment `web` of the board from a repository. The mutator is the real one."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from interlock.approvals.gate.connector import ClusterConnection
from interlock.approvals.gate.execution.executor import Credentials, Executor, create_http_mutator
from interlock.approvals.pull_requests.actions.pull_request import build_pull_request_args
from interlock.approvals.pull_requests.forges.endpoints import build_forge_write_endpoint
from interlock.approvals.pull_requests.forges.reads import create_repository_readers
from interlock.approvals.pull_requests.repositories import Forges
from interlock.approvals.record.changes import Change
from interlock.approvals.settings import ForgeSettings
from interlock.core.connections.endpoint import Endpoint
from interlock.core.store import Store
from interlock.tools.iac.drafts.source_editor import PreviewingEditor
from tests.fakes.forges import ENVIRONMENT
from tests.support.confined_calls import THREAD_CALLER
from tests.support.gate.world import World

FILE = "apps/shop/web.yaml"
MANIFEST = """\
# The shop's front end.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
        - name: app
          image: registry.example/web:1.5
          resources:
            requests:
              memory: 128Mi
            limits:
              memory: 128Mi  # see the load test
"""
WEB = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "web"}
MORE_MEMORY = {**WEB, "container": "app", "limits": {"memory": "256Mi"}}
TRACKED = {"argocd.argoproj.io/tracking-id": "shop:apps/Deployment:shop/web"}
SOURCE = {"repoURL": "http://git.example/release/gitops.git", "path": "apps/shop", "targetRevision": "HEAD"}


class GitWorld(World):
    """`forge` is an entry of `approvals.forges`."""

    def __init__(
        self,
        store: Store,
        folder: Path,
        forge: Mapping[str, Any],
        environment: Mapping[str, str] = ENVIRONMENT,
        **more: Any,
    ) -> None:
        self.forge_settings = ForgeSettings.model_validate(forge)
        self.environment = environment
        self.repositories = create_repository_readers(
            {"git": self.forge_settings}, environment, THREAD_CALLER
        )
        self.editor = PreviewingEditor(caller=THREAD_CALLER)
        super().__init__(store, folder, **more)
        self.deliver(SOURCE)
        self.sync(MANIFEST)

    def close(self) -> None:
        for each in self.repositories:
            each.close()

    def deliver(self, source: Mapping[str, Any], name: str = "shop") -> None:
        """An Application with this source."""
        spec = {"source": dict(source), "destination": {"namespace": "shop"}}
        self.board.put("applications.argoproj.io", "argocd", name, kind="Application", spec=spec)

    def sync(self, manifest: str | bytes) -> None:
        """Argo CD applies the Deployment."""
        key, spec = ("deployments.apps", "shop", "web"), yaml.safe_load(manifest)["spec"]
        if key in self.board.objects:
            self.board.edit(*key, {"spec": spec})
        else:
            self.board.put(*key, kind="Deployment", metadata={"annotations": dict(TRACKED)}, spec=spec)

    def open_connection(self, cluster: str) -> ClusterConnection:
        connection = super().open_connection(cluster)
        forges = Forges(self.repositories, self.redactor.clean_text, self.editor)
        return replace(connection, context=replace(connection.context, repositories=forges))

    def another(self, **more: Any) -> Executor:
        held = Credentials(
            Endpoint("http://127.0.0.1:1"),
            forges=lambda _: build_forge_write_endpoint(self.forge_settings, self.environment),
        )
        return super().another(
            **{"mutator": create_http_mutator, "forge_credentials": lambda _: held, **more}
        )

    def ask(
        self, action: str = "set-resources", args: Mapping[str, Any] = MORE_MEMORY, **more: Any
    ) -> Change:
        """Ana asks for a change as a pull request."""
        request = build_pull_request_args(action, args, **more)
        return self.change_client.request_change(
            self.who("ana"), "pull-request", request, reason="it runs out of memory"
        )

    def carry_out(self, change: Change) -> Change:
        """People sign until it is approved, and the executor runs."""
        for name in ("ben", "cho"):
            if self.state(change) == "PROPOSED":
                self.say(name, change)
        assert self.state(change) == "APPROVED", self.change_client.get_redacted_change(change.id).note
        self.executor.execute_change(change.id)
        return self.change_client.get_redacted_change(change.id)


def marked(tool: str, name: str, namespace: str) -> dict[str, dict[str, str]]:
    return {
        "labels": {f"{tool}.toolkit.fluxcd.io/name": name, f"{tool}.toolkit.fluxcd.io/namespace": namespace}
    }


def owned_by(world: GitWorld, metadata: dict[str, dict[str, str]]) -> None:
    world.board.objects["deployments.apps", "shop", "web"]["metadata"] |= {"annotations": {}, **metadata}


def by_flux(world: GitWorld, path: str, **reference: str) -> None:
    spec = {"path": path, "sourceRef": {"kind": "GitRepository", "name": "main"}}
    world.board.put(
        "kustomizations.kustomize.toolkit.fluxcd.io", "flux", "apps", kind="Kustomization", spec=spec
    )
    source = {"url": "ssh://git@git.example/release/gitops", "ref": {"branch": "main", **reference}}
    world.board.put(
        "gitrepositories.source.toolkit.fluxcd.io", "flux", "main", kind="GitRepository", spec=source
    )

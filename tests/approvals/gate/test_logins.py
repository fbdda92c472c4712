"""A credential plugin's login that runs out: a dry run is repeated once with the next one, and without one no change leaves."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

import pytest

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.contract.writers import ClusterWriter, ResponseBody
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.core.clusters.connect import resolve_cluster_endpoint
from interlock.core.clusters.settings import ClusterSettings
from interlock.core.connections.endpoint import Endpoint
from tests.fakes.custom_kube import Definition, custom_kube
from tests.fakes.rotating_api import PLUGIN, RotatingApi, rotating_api
from tests.support.gate.world import MovableClock


@pytest.fixture
def api(tmp_path: Path) -> Iterator[RotatingApi]:
    with custom_kube(Definition("Deployment", "deployments", "apps", "v1", {})) as kube:
        kube.add("Deployment", "api", spec={"replicas": 1})
        with rotating_api(tmp_path, kube.url) as running:
            yield running


def endpoint(api: RotatingApi, clock: MovableClock) -> Endpoint:
    settings = ClusterSettings(kubeconfig=str(api.kubeconfig), context="plugin")
    path = f"{api.folder / 'bin'}:{os.environ['PATH']}"
    return resolve_cluster_endpoint("prod", settings, [PLUGIN], {"PATH": path}, clock)[0]


def scale(writer: ClusterWriter, version: str = "100") -> ResponseBody:
    return writer.patch("deployments.apps", "shop", "api", {"spec": {"replicas": 2}}, "merge", version)


def test_a_refused_dry_run_is_repeated_once_with_a_new_login(api: RotatingApi) -> None:
    with closing(ClusterPreviewer(endpoint(api, MovableClock(datetime.now(UTC))))) as previewer:
        scale(previewer)
        api.rotate()
        assert scale(previewer)["spec"] == {"replicas": 2}
    assert (api.refused, api.runs()) == (1, 2)


def test_no_change_leaves_with_an_expired_login_that_cannot_be_renewed(api: RotatingApi) -> None:
    clock = MovableClock(datetime.now(UTC))
    with closing(HttpMutator(endpoint(api, clock))) as mutator:
        scale(mutator)
        answered = api.answered
        (api.folder / "credential").unlink()
        clock.pass_by(hours=2)
        with pytest.raises(NotSent, match="nothing was sent"):
            scale(mutator, "101")
    assert (api.answered, api.refused) == (answered, 0)

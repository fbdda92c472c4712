"""From the live object to its file, by Flux and by the settings for Terraform."""

from __future__ import annotations

from collections.abc import Callable

import pytest
import yaml

from interlock.approvals.pull_requests.repositories import format_proposal_branch_name
from interlock.tools.iac.edits.chart_values import NOT_RENDERED_NOTE
from tests.fakes.forges import REPOSITORY, Forge
from tests.support.gate.git_world import FILE, SOURCE, GitWorld, by_flux, marked, owned_by
from tests.support.workload_sources import format_resource

RELEASE = """\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web}
spec:
  values:
    cache: {resources: {limits: {memory: 128Mi}}}
    resources: {limits: {memory: 128Mi}}
"""


def test_a_flux_kustomization_leads_to_the_manifest_unless_it_follows_a_tag(world: GitWorld) -> None:
    owned_by(world, marked("kustomize", "apps", "flux"))
    by_flux(world, "./apps")
    card = world.ask().card
    assert card and FILE in card.diff[1]
    by_flux(world, "./apps", tag="v3")
    assert "follows v3, which is no branch" in world.ask().note


@pytest.mark.parametrize("more", [{}, {"postRenderers": [{"kustomize": {}}]}])
def test_a_helm_release_of_flux_is_edited_in_its_values(
    world: GitWorld, forge: Forge, more: dict[str, object]
) -> None:
    forge.push({"releases/web.yaml": RELEASE})
    owned_by(world, marked("helm", "web", "shop"))
    by_flux(world, "./releases")
    spec, metadata = yaml.safe_load(RELEASE)["spec"] | more, marked("kustomize", "apps", "flux")
    world.board.put(
        "helmreleases.helm.toolkit.fluxcd.io", "shop", "web", kind="HelmRelease", metadata=metadata, spec=spec
    )
    change = world.ask()
    if more:
        assert "HelmRelease shop/web changes what its values say" in change.note
        return
    assert change.card and change.card.warnings == (NOT_RENDERED_NOTE,)
    content = forge.files(format_proposal_branch_name(world.carry_out(change).digest))["releases/web.yaml"]
    assert content.decode() == "256Mi".join(RELEASE.rsplit("128Mi", 1))


def test_values_in_an_application_are_edited_where_that_application_is_declared(
    world: GitWorld, forge: Forge
) -> None:
    source = {
        "repoURL": "https://charts.example",
        "chart": "web",
        "helm": {"valuesObject": {"resources": {"limits": {"memory": "128Mi"}}}},
    }
    declared = {
        "apiVersion": "argoproj.io/v1alpha1",
        "kind": "Application",
        "metadata": {"name": "shop"},
        "spec": {"source": source},
    }
    forge.push({"root/shop.yaml": yaml.safe_dump(declared)})
    world.deliver(source)
    world.deliver(SOURCE | {"path": "root"}, "root")
    tracked = {"argocd.argoproj.io/tracking-id": "root:argoproj.io/Application:argocd/shop"}
    world.board.objects["applications.argoproj.io", "argocd", "shop"]["metadata"]["annotations"] = tracked
    change = world.ask()
    assert change.card, change.note
    assert change.card.diff[1].startswith("[root/shop.yaml:") and change.card.diff[1].endswith(
        '"memory: 256Mi"'
    )


def test_an_object_without_gitops_is_looked_for_in_the_clusters_terraform(
    world_with: Callable[..., GitWorld], forge: Forge
) -> None:
    forge.push({"infra/main.tf": format_resource()})
    world = world_with(terraform={"prod": {"repository": REPOSITORY, "folder": "infra"}})
    owned_by(world, {})
    done = world.carry_out(world.ask())
    assert forge.files(format_proposal_branch_name(done.digest))["infra/main.tf"].decode() == format_resource(
        memory='"256Mi"'
    )


def test_an_object_that_nothing_keeps_is_changed_directly(world: GitWorld) -> None:
    owned_by(world, {})
    assert "request the change directly" in world.ask().note

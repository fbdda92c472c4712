"""The kinds of generated deployments, each with its generator and the real programs that render it."""

from __future__ import annotations

from tests.support.deployments import charts, oracle, overlays
from tests.support.deployments.fields import Outcome, compare_deployment
from tests.support.deployments.layers import Chooser
from tests.support.deployments.terraform_agreement import check_root
from tests.support.deployments.tool_agreement import check_review, check_tools

_DEPLOYMENT_KINDS = {
    "Argo CD, local chart": (charts.generate_local_application, oracle.render_helm_application),
    "Argo CD, remote chart": (charts.generate_remote_application, oracle.render_helm_application),
    "Flux HelmRelease": (charts.generate_flux_release, oracle.render_flux_release),
    "Helmfile": (charts.generate_helmfile, oracle.render_helmfile),
    "Argo CD, Kustomize": (overlays.generate_argocd_overlay, oracle.render_argocd_overlay),
    "Flux, Kustomize": (overlays.generate_flux_overlay, oracle.render_flux_overlay),
    "manifests": (overlays.generate_manifests, oracle.render_manifests),
}
KINDS = (*_DEPLOYMENT_KINDS, "Terraform")


def generate_case(
    kind: str, seed: int, *, is_edited: bool = False
) -> tuple[dict[str, str], oracle.Rendering]:
    """Return the files of a case, and what the real programs make of them."""
    generate_files, render = _DEPLOYMENT_KINDS[kind]
    files = generate_files(Chooser(seed, is_edited=is_edited))
    return files, oracle.render_files(files, render)


def get_kind(seed: int) -> str:
    return KINDS[seed % len(KINDS)]


def check_case(seed: int, *, asks_tools: bool) -> Outcome:
    """Compare every value of a case. With `asks_tools`, also ask `values`, `drift`, `owner` and the reviews."""
    kind = get_kind(seed)
    if kind == "Terraform":
        return check_root(seed, asks_tools=asks_tools)
    outcome = Outcome()
    files, rendering = generate_case(kind, seed)
    compare_deployment(files, rendering, outcome)
    if asks_tools and not rendering.refusal:
        check_tools(files, rendering, seed, outcome)
        check_review(files, rendering, *generate_case(kind, seed, is_edited=True), outcome)
    return outcome

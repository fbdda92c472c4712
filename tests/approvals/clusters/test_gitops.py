"""What GitOps keeps is left to GitOps: refused by default, and asked for in its own words."""

from __future__ import annotations

from typing import Any

import pytest

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.relations import Dependant, ManagedBy
from interlock.core.errors import InterlockError, PolicyDenied
from tests.support.acting.stage import Stage, workload
from tests.support.cluster.harness import MERGE

ARGO_MARK = {"argocd.argoproj.io/tracking-id": "shop:apps/Deployment:shop/web"}
FLUX_MARK = {
    "kustomize.toolkit.fluxcd.io/name": "shop",
    "kustomize.toolkit.fluxcd.io/namespace": "flux-system",
}


def scaled(stage: Stage) -> Any:
    return stage.named(kind="Deployment", name="web", replicas=1)


def marked(stage: Stage, part: str, marks: dict[str, str]) -> None:
    path = f"/apis/apps/v1/namespaces/{stage.namespace}/deployments/web"
    stage.cluster.must("PATCH", path, {"metadata": {part: marks}}, content_type=MERGE)


@pytest.mark.parametrize(
    ("part", "marks", "system"),
    [("annotations", ARGO_MARK, "argocd"), ("labels", FLUX_MARK, "flux")],
)
def test_an_object_that_gitops_keeps_is_refused_unless_policy_allows_it(
    part: str, marks: dict[str, str], system: str, stage: Stage
) -> None:
    workload(stage, replicas=0)
    marked(stage, part, marks)
    with pytest.raises(PolicyDenied, match=f"{system} .shop. would undo") as refused:
        stage.preview("scale", scaled(stage))
    assert refused.value.rule == "gitops-owned"
    assert refused.value.hint and "repository" in refused.value.hint
    shown = stage.preview("scale", scaled(stage), allow_owned=True)
    assert shown.owner is not None and shown.owner.system == system


def test_an_object_that_gitops_took_over_after_the_preview_is_not_changed(stage: Stage) -> None:
    workload(stage, replicas=0)
    shown = stage.preview("scale", scaled(stage))
    marked(stage, "annotations", ARGO_MARK)
    with pytest.raises(PolicyDenied):
        stage.apply("scale", scaled(stage), shown)
    assert stage.intents == []


def test_what_stands_further_off_is_asked_of_the_surroundings(stage: Stage) -> None:
    workload(stage, replicas=0)
    subject = f"Deployment {stage.namespace}/web"
    stage.around.felt[subject] = (Dependant("Service shop", "selects its pods"),)
    assert stage.preview("scale", scaled(stage)).radius.dependants == stage.around.felt[subject]
    stage.around.owned[subject] = ManagedBy("helm", "shop", f"{subject} is of a release", reverts=False)
    assert stage.preview("scale", scaled(stage)).owner == stage.around.owned[subject]
    stage.around.owned[subject] = ManagedBy("terraform", "shop", f"{subject} is in code", reverts=True)
    with pytest.raises(PolicyDenied):
        stage.preview("scale", scaled(stage))


def test_surroundings_that_cannot_tell_refuse_the_change(stage: Stage) -> None:
    class Blind:
        def find_manager(self, cluster: str, subject: KubeObject) -> ManagedBy | None:
            raise InterlockError("the graph could not be read")

        def list_dependants(self, cluster: str, subject: KubeObject) -> tuple[Dependant, ...]:
            return ()

    workload(stage, replicas=0)
    stage.around = Blind()  # type: ignore[assignment]
    with pytest.raises(InterlockError, match="could not be read"):
        stage.preview("scale", scaled(stage))


def test_a_server_without_argo_cd_says_so(stage: Stage) -> None:
    with pytest.raises(InterlockError, match=r"does not hold|not found"):
        stage.preview("argocd-sync", stage.named(name="absent", revision="main"))

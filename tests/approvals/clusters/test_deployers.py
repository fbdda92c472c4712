"""Who deploys an object, whether that deployer is paused, and what the mutator may write for a pause or a rerun."""

from dataclasses import replace

import pytest

from interlock.approvals.clusters.ownership import (
    PAUSE_ACTION,
    RESUME_ACTION,
    find_managing_system,
    is_deployer_paused,
)
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import NotSent
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.permits import (
    FLUX_KINDS,
    require_permitted_patch,
    require_stamped_cronjob_job,
)
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import Forbidden, NotServed
from tests.support.gate.board import Board
from tests.support.gate.world import FixedSurroundings

APPLICATIONS = "applications.argoproj.io"
INSTANCE = {"app.kubernetes.io/instance": "shop"}
HELM, CODE = ManagedBy("helm", "shop", "", reverts=False), ManagedBy("terraform", "shop", "", reverts=False)


def build_workload(**metadata):
    return KubeObject(
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": "web", "namespace": "shop", **metadata},
        }
    )


def find_owner(subject, error=None, owner=None):
    def open_hub():
        if error:
            raise error("it is not read")
        return hub

    board, hub = Board(), Board(name="hub")
    status = {"resources": [{"group": "apps", "kind": "Deployment", "namespace": "shop", "name": "web"}]}
    hub.put(
        APPLICATIONS,
        "argocd",
        "all",
        kind="Application",
        spec={"destination": {"name": "prod"}},
        status=status,
    )
    site = GitOpsSite(board, frozenset({"prod"}), open_hub)
    return find_managing_system(
        ActionContext(None, FixedSurroundings({"web": owner}), board, gitops_site=site), subject
    )


def test_the_hub_is_asked_unless_the_object_is_known_to_be_reverted():
    evidence = "Application argocd/all on the hub lists Deployment shop/web"
    assert find_owner(build_workload(), owner=HELM) == ManagedBy("argocd", "all", evidence, reverts=True)
    reverting_owner = replace(HELM, reverts=True)
    assert find_owner(build_workload(), owner=reverting_owner) == reverting_owner
    assert find_owner(build_workload(), NotServed, HELM) == HELM
    assert find_owner(KubeObject(build_workload().raw | {"kind": "Other"}), owner=HELM) == HELM
    assert find_owner(KubeObject({}), RuntimeError) is None
    context = ActionContext(None, FixedSurroundings({"web": HELM}), Board())
    for site in (None, GitOpsSite(context.cluster)):
        assert find_managing_system(replace(context, gitops_site=site), build_workload()) == HELM


def test_the_tracking_label_counts_while_the_hub_may_not_be_read():
    evidence = (
        "Deployment shop/web has app.kubernetes.io/instance, and the hub's Applications may not be read"
        " (add the hub to approvals.clusters)"
    )
    for owner in (None, CODE):
        assert find_owner(build_workload(labels=INSTANCE), Forbidden, owner) == ManagedBy(
            "argocd", "shop", evidence, reverts=True
        )
    assert find_owner(build_workload(labels=INSTANCE), Forbidden, HELM) == HELM
    assert find_owner(build_workload(), Forbidden) is None
    controller = {"kind": "Pool", "name": "a", "controller": True}
    assert find_owner(build_workload(labels=INSTANCE, ownerReferences=[controller]), Forbidden) is None


@pytest.mark.parametrize(
    ("resource", "name", "spec", "is_paused"),
    [
        (APPLICATIONS, "shop", {"destination": {"name": "in-cluster"}}, True),
        (APPLICATIONS, "other", {"destination": {"name": "in-cluster"}}, False),
        (APPLICATIONS, "shop", {"destination": {"name": "dev"}}, False),
        (
            APPLICATIONS,
            "shop",
            {"destination": {"name": "in-cluster"}, "syncPolicy": {"automated": {}}},
            False,
        ),
        (FLUX_KINDS[0], "shop", {"suspend": True}, True),
        (FLUX_KINDS[0], "other", {"suspend": True}, False),
        (FLUX_KINDS[0], "shop", {}, False),
    ],
)
def test_a_pause_counts_only_for_what_its_deployer_deploys_here(resource, name, spec, is_paused):
    board = Board()
    board.put(
        resource, "a", name, kind="Application" if resource == APPLICATIONS else "Kustomization", spec=spec
    )
    subject = build_workload(
        labels={"kustomize.toolkit.fluxcd.io/name": "shop", "kustomize.toolkit.fluxcd.io/namespace": "a"},
        annotations={"argocd.argoproj.io/tracking-id": "shop:apps/Deployment:shop/web"},
    )
    context = ActionContext(None, None, board, paused_deployers=((resource, "a", name),))
    assert is_deployer_paused(context, subject) is is_paused
    assert (PAUSE_ACTION, RESUME_ACTION) == ("gitops-pause", "gitops-resume")


def test_a_pause_adds_one_field_of_a_deployer_to_what_may_be_written():
    edits, suspension = EditSettings(gitops_pause=True), {"spec": {"suspend": True}}
    require_permitted_patch(APPLICATIONS, {"spec": {"syncPolicy": {"automated": None}}}, edits)
    for resource in FLUX_KINDS[:2]:
        require_permitted_patch(resource, suspension, edits)
    for resource, other_edits in ((FLUX_KINDS[2], edits), (FLUX_KINDS[0], EditSettings())):
        with pytest.raises(NotSent):
            require_permitted_patch(resource, suspension, other_edits)


def test_only_a_stamped_job_passes_as_a_rerun():
    def send_body(kind, annotations, edits):
        require_stamped_cronjob_job({"kind": kind, "metadata": {"annotations": annotations}}, edits)

    edits, mark, stamp = (
        EditSettings(rerun_jobs=True),
        {"interlock.io/rerun-of": "a"},
        {PROPOSAL_ANNOTATION: "b"},
    )
    send_body("Job", mark | stamp, edits)
    for arguments in (
        ("Pod", mark | stamp, edits),
        ("Job", mark, edits),
        ("Job", stamp, edits),
        ("Job", mark | stamp, EditSettings()),
    ):
        with pytest.raises(NotSent):
            send_body(*arguments)

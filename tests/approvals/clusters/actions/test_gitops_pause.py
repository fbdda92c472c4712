"""What a pause of Argo CD or Flux writes, and when it is refused."""

from dataclasses import replace

import pytest

from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import NothingToDo
from interlock.approvals.contract.model import Target
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.registry import find_action
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput, PolicyDenied
from tests.support.gate.board import Board
from tests.support.gate.ends import APPLICATIONS, SYNC_POLICY
from tests.support.gate.world import FixedSurroundings, MovableClock

RESOURCES = {
    "Application": APPLICATIONS,
    "Kustomization": "kustomizations.kustomize.toolkit.fluxcd.io",
    "HelmRelease": "helmreleases.helm.toolkit.fluxcd.io",
}
TRACKING = {"annotations": {"argocd.argoproj.io/tracking-id": "root:argoproj.io/Application:argocd/mail"}}
POLICY_RULE = {"group": "argoproj.io", "kind": "Application", "jsonPointers": ["/spec/syncPolicy"]}
RESPECTING_POLICY = SYNC_POLICY | {"syncOptions": ["RespectIgnoreDifferences=true"]}


@pytest.fixture
def context():
    context = ActionContext(MovableClock(), FixedSurroundings(), Board())
    return replace(context, edits=EditSettings(gitops_pause=True))


def add_deployer(context, kind="Application", name="mail", **body):
    spec = {"destination": {"name": "in-cluster"}, "syncPolicy": SYNC_POLICY} if kind == "Application" else {}
    return context.cluster.put(RESOURCES[kind], "argocd", name, kind=kind, **({"spec": spec} | body))


def observe_deployer(context, name="gitops-pause", kind="Application", **args):
    action = find_action(name)
    parsed_args = action.parse_args(
        {"cluster": "prod", "namespace": "argocd", "kind": kind, "name": "mail", **args}
    )
    return action, parsed_args, action.read_current_state(parsed_args, context)


def find_reverting_parent(context, kind="Application"):
    try:
        observe_deployer(context, kind=kind)
    except PolicyDenied as refusal:
        return refusal.message.partition(" would revert")[0]
    return None


@pytest.mark.parametrize("kind", RESOURCES)
def test_a_pause_writes_one_field_and_its_undo_has_the_earlier_policy(context, kind):
    deployer = add_deployer(context, kind)
    action, args, observed = observe_deployer(context, kind=kind)
    assert action.resolve_target(args) == Target("prod", RESOURCES[kind], "argocd", "mail")
    assert (observed.fields, observed.path) == (deployer["spec"], "spec")
    is_argo = kind == "Application"
    assert action.build_fields(args) == {
        "spec": {"syncPolicy": {"automated": None}} if is_argo else {"suspend": True}
    }
    assert action.warnings(args, observed) == ("what is merged meanwhile is deployed when the pause ends",)
    undo = action.build_undo_request(args, observed, "digest")
    assert (undo.action, undo.args["name"]) == ("gitops-resume", "mail")
    assert undo.args["automated"] == (SYNC_POLICY["automated"] if is_argo else {})
    assert action.can_be_gitops_managed is False


@pytest.mark.parametrize(
    ("kind", "automated", "risk"),
    [
        ("Application", {"enabled": True, "prune": True, "selfHeal": True, "allowEmpty": False}, "high"),
        ("Application", {}, "medium"),
        ("HelmRelease", {}, "medium"),
    ],
)
def test_resuming_restores_a_policy_and_cannot_end(context, kind, automated, risk):
    add_deployer(context, kind, spec={"suspend": True})
    options = {"automated": automated} if automated else {}
    action, args, observed = observe_deployer(context, "gitops-resume", kind, **options)
    policy = {"syncPolicy": {"automated": {"enabled": None} | automated}}
    assert action.build_fields(args) == {"spec": policy if kind == "Application" else {"suspend": None}}
    assert observed.fields == {"suspend": True}
    assert (action.assess_risk(args), action.can_end) == (risk, False)
    undo = action.build_undo_request(args, observed, "digest")
    assert (undo.action, undo.reason) == (None, "request gitops-pause with an end")
    add_deployer(context, kind)
    with pytest.raises(NothingToDo):
        observe_deployer(context, "gitops-resume", kind)


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ({"spec": {}}, "needs no pause"),
        ({"operation": {}}, "sync in progress"),
        ({"metadata": {"deletionTimestamp": "2026-11-23T12:00:00Z"}}, "being deleted"),
    ],
)
def test_a_deployer_that_is_not_at_rest_is_refused(context, body, message):
    add_deployer(context, **body)
    with pytest.raises(BadInput, match=message):
        observe_deployer(context)


def test_a_pause_is_off_until_enabled(context):
    add_deployer(context)
    with pytest.raises(PolicyDenied, match="pause-disabled"):
        observe_deployer(replace(context, edits=EditSettings()))


@pytest.mark.parametrize(
    ("rule", "is_ignored"),
    [
        ({"jsonPointers": ["/spec/syncPolicy"]}, True),
        ({"jsonPointers": ["/spec/syncPolicy/automated"], "name": "mail", "namespace": "argocd"}, True),
        ({"jsonPointers": ["/spec/source"]}, False),
        (POLICY_RULE | {"name": "other"}, False),
        (POLICY_RULE | {"namespace": "other"}, False),
    ],
)
def test_an_application_set_must_ignore_the_sync_policy(context, rule, is_ignored):
    owners = [{"kind": "ApplicationSet", "name": "all", "controller": True}]
    add_deployer(context, metadata={"ownerReferences": owners})
    spec = {"ignoreApplicationDifferences": [{"name": "other"}, rule]}
    context.cluster.put("applicationsets.argoproj.io", "argocd", "all", kind="ApplicationSet", spec=spec)
    assert find_reverting_parent(context) == (None if is_ignored else "ApplicationSet argocd/all")


@pytest.mark.parametrize(
    ("parent_spec", "is_left_alone"),
    [
        ({"syncPolicy": RESPECTING_POLICY, "ignoreDifferences": [POLICY_RULE]}, True),
        ({"syncPolicy": RESPECTING_POLICY, "ignoreDifferences": [POLICY_RULE | {"kind": "*"}]}, True),
        ({"syncPolicy": RESPECTING_POLICY, "ignoreDifferences": [POLICY_RULE | {"kind": "Service"}]}, False),
        ({"syncPolicy": RESPECTING_POLICY, "ignoreDifferences": [POLICY_RULE | {"group": "*"}]}, True),
        ({"syncPolicy": RESPECTING_POLICY, "ignoreDifferences": [POLICY_RULE | {"group": ""}]}, False),
        ({"syncPolicy": SYNC_POLICY, "ignoreDifferences": [POLICY_RULE]}, False),
        ({}, True),
    ],
)
def test_a_parent_application_must_be_paused_or_respect_its_exceptions(context, parent_spec, is_left_alone):
    add_deployer(context, name="idle", spec={})
    add_deployer(context, metadata=TRACKING)
    assert find_reverting_parent(context) == "argocd (root)"
    add_deployer(context, name="root", spec=parent_spec)
    assert find_reverting_parent(context) == (None if is_left_alone else "argocd (root)")


def test_an_application_that_deploys_itself_reverts_its_pause(context):
    tracking = {"argocd.argoproj.io/tracking-id": "mail:argoproj.io/Application:argocd/mail"}
    spec = {"syncPolicy": RESPECTING_POLICY, "ignoreDifferences": [POLICY_RULE]}
    add_deployer(context, spec=spec, metadata={"annotations": tracking})
    assert find_reverting_parent(context) == "argocd (mail)"


@pytest.mark.parametrize("system", ["argocd", "flux", "operator"])
@pytest.mark.parametrize("field", ["f:suspend", "f:path"])
def test_a_parent_of_flux_reverts_only_a_field_that_it_declares(context, system, field):
    manager = "argocd-controller" if system == "argocd" else "kustomize-controller"
    record = {"manager": manager, "operation": "Apply", "fieldsV1": {"f:spec": {field: {}}}}
    add_deployer(
        context, "Kustomization", spec={"suspend": False, "path": "x"}, metadata={"managedFields": [record]}
    )
    add_deployer(context, name="root", spec={})
    context.relations.owned["mail"] = ManagedBy(system, "root", "its labels", reverts=True)
    is_reverted = field == "f:suspend" or system == "operator"
    assert find_reverting_parent(context, "Kustomization") == (f"{system} (root)" if is_reverted else None)
    context.relations.owned["mail"] = ManagedBy(system, "root", "its labels", reverts=False)
    assert find_reverting_parent(context, "Kustomization") is None


def test_only_argo_is_asked_whether_it_leaves_an_application_alone(context):
    add_deployer(context)
    add_deployer(context, name="root", spec={})
    context.relations.owned["mail"] = ManagedBy("operator", "root", "its labels", reverts=True)
    assert find_reverting_parent(context) == "operator (root)"


def test_a_parent_that_an_earlier_step_paused_reverts_nothing(context):
    labels = {"kustomize.toolkit.fluxcd.io/name": "root", "kustomize.toolkit.fluxcd.io/namespace": "argocd"}
    add_deployer(context, metadata={"labels": labels})
    add_deployer(context, "Kustomization", "root", spec={"suspend": True})
    assert find_reverting_parent(context) == "flux (root)"
    paused_context = replace(context, paused_deployers=((RESOURCES["Kustomization"], "argocd", "root"),))
    assert find_reverting_parent(paused_context) is None


@pytest.mark.parametrize(
    ("name", "texts", "risks"),
    [
        ("gitops-pause", ("Pause Argo CD or Flux", "automated sync is off", "gitops-resume"), ("medium",)),
        (
            "gitops-resume",
            ("Resume Argo CD or Flux", "automated sync is on", "gitops-pause with an end"),
            ("medium", "high"),
        ),
    ],
)
def test_the_card_and_the_reference_describe_both_actions(name, texts, risks):
    action = find_action(name)
    assert (action.title, action.effect_description.partition(",")[0], action.undo_description) == texts
    assert action.risks == risks


def test_a_pause_names_the_kustomizations_that_stop_with_it(context):
    def add_kustomization(namespace, name, source, *dependencies):
        spec = {
            "sourceRef": {"kind": "GitRepository", "name": source, "namespace": "argocd"},
            "dependsOn": [{"name": dependency, "namespace": "argocd"} for dependency in dependencies],
        }
        context.cluster.put(RESOURCES["Kustomization"], namespace, name, kind="Kustomization", spec=spec)

    add_kustomization("argocd", "mail", "fleet", "storefront")
    add_kustomization("argocd", "storefront", "fleet", "mail")
    add_kustomization("argocd", "search", "other", "storefront")
    add_kustomization("argocd", "billing", "other", "mail")
    add_kustomization("vault", "keys", "fleet", "mail")
    action, args, observed = observe_deployer(context, kind="Kustomization")
    (reason,) = action.assess_preview(args, observed, Diff(), context).reasons
    assert "storefront" in reason
    assert "search" in reason
    assert "1 Kustomization in other namespaces" in reason
    assert "billing" not in reason
    assert "keys" not in reason

"""A command counts as an edit of its pod's template, and its debug container has no right."""

from dataclasses import replace

import pytest

from interlock.approvals.clusters.command_reach import find_command, read_as_template_edit
from interlock.approvals.clusters.debug_container import build_debug_container, is_container_started
from interlock.approvals.contract.command_writes import AddDebugContainer, RunCommand
from interlock.approvals.contract.errors import NotSent
from interlock.approvals.contract.model import Preview, Target
from interlock.approvals.gate.command_permits import DEBUG_RESTRICTIONS
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView
from tests.approvals.clusters.edits.shop import Shop

COMMAND = RunCommand("shop", "web", "uid", "app", ("nc", "db", "80"), 30)
PREVIEW = Preview(Target("prod", "pods", "shop", "web"), "reckoned", Diff(()), None, None)


def set_controller(document, kind, name="web", api_version="apps/v1"):
    controller = {"apiVersion": api_version, "kind": kind, "name": name, "controller": True}
    document["metadata"]["ownerReferences"] = [{"kind": "Other", "name": "other"}, controller]


@pytest.fixture
def shop():
    shop = Shop()
    set_controller(shop.get_object("Pod"), "Deployment")
    return shop


def test_the_command_is_found_behind_its_debug_container():
    writes = (AddDebugContainer("shop", "web", "uid", {}), COMMAND)
    assert find_command(replace(PREVIEW, writes=writes)) == COMMAND
    assert find_command(replace(PREVIEW, writes=writes[:1])) is None


def test_the_arguments_are_new_values_beside_the_pod_and_its_controllers(shop):
    pod = shop.get_object("Pod")
    deployment = shop.get_object("Deployment")
    values = {"metadata": {"namespace": "shop"}, "spec": {"command": ["nc", "db", "80", "nc db 80"]}}
    edit = read_as_template_edit(PREVIEW, COMMAND, shop.context)
    assert edit.versions == ((pod, pod), (deployment, deployment), ({}, values))


@pytest.mark.parametrize(
    ("kind", "name", "api_version"),
    [("Deployment", "gone", "apps/v1"), ("Pool", "web", "example.com/v1"), ("Node", "web", "v1")],
)
def test_a_missing_or_foreign_controller_allows_no_edit(shop, kind, name, api_version):
    set_controller(shop.get_object("Pod"), kind, name, api_version)
    assert read_as_template_edit(PREVIEW, COMMAND, shop.context) is None


@pytest.mark.parametrize(("depth", "is_followed"), [(3, True), (4, False)])
def test_only_a_short_chain_of_controllers_is_followed(shop, depth, is_followed):
    document = shop.get_object("Pod")
    for number in range(depth):
        set_controller(document, "Job", f"job-{number}", "batch/v1")
        document = shop.cluster.put("jobs.batch", "shop", f"job-{number}")
    assert bool(read_as_template_edit(PREVIEW, COMMAND, shop.context)) is is_followed


def test_a_template_that_gitops_sets_back_allows_no_edit(shop):
    labels = shop.get_object("Deployment")["metadata"]["labels"]
    labels["app.kubernetes.io/managed-by"] = "Helm"
    shop.get_object("Deployment")["metadata"]["annotations"]["meta.helm.sh/release-name"] = "web"
    assert read_as_template_edit(PREVIEW, COMMAND, shop.context)
    labels |= {f"kustomize.toolkit.fluxcd.io/{key}": "apps" for key in ("name", "namespace")}
    assert read_as_template_edit(PREVIEW, COMMAND, shop.context) is None


@pytest.mark.parametrize(
    ("pod_context", "container_context", "user"),
    [
        ({}, {"privileged": True}, {}),
        ({"runAsUser": 1, "runAsGroup": 2}, {"runAsUser": 3}, {"runAsUser": 3, "runAsGroup": 2}),
        ({"runAsNonRoot": True}, {}, {"runAsNonRoot": True, "runAsUser": 65534}),
        ({"runAsNonRoot": True}, {"runAsUser": 3}, {"runAsNonRoot": True, "runAsUser": 3}),
    ],
)
def test_a_debug_container_only_sleeps_and_has_the_user_of_its_target(pod_context, container_context, user):
    pod = KubeObject({"spec": {"securityContext": pod_context}})
    target = JsonView({"name": "app", "securityContext": container_context})
    assert build_debug_container(pod, target, image="tools:1", timeout_seconds=10) == {
        "image": "tools:1",
        "command": ["sleep", "40"],
        "targetContainerName": "app",
        "securityContext": {**DEBUG_RESTRICTIONS, **user},
    }


def check_start(**state):
    statuses = [{"name": "earlier", "state": {"running": {}}}, {"name": "debug", "state": state}]
    return is_container_started(KubeObject({"status": {"ephemeralContainerStatuses": statuses}}), "debug")


def test_a_debug_container_is_awaited_while_it_starts():
    assert check_start(running={})
    for reason in ("", "ContainerCreating", "PodInitializing"):
        assert not check_start(waiting={"reason": reason})


@pytest.mark.parametrize(
    ("state", "reason"),
    [
        ({"terminated": {"reason": "StartError", "message": "no sleep"}}, "`sleep`: no sleep"),
        ({"terminated": {"reason": "StartError"}}, "`sleep`: StartError"),
        ({"waiting": {"reason": "ErrImagePull", "message": "not found"}}, "start: ErrImagePull: not found"),
    ],
)
def test_a_debug_container_that_cannot_start_says_why(state, reason):
    with pytest.raises(NotSent, match=reason):
        check_start(**state)

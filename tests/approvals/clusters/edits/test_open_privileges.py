"""Which new rights an open namespace allows, and which access to a node stays closed."""

import pytest

from interlock.approvals.clusters.edits.privileges import list_closed_node_access, reject_new_privileges
from interlock.approvals.contract.model import Target
from interlock.approvals.edit_settings import EditSettings
from interlock.core.errors import PolicyDenied

TARGET = Target("prod", "pods", "shop", "web")


def build_pod(container=None, **spec):
    return {"kind": "Pod", "spec": {"containers": [{"name": "app", **(container or {})}], **spec}}


def is_allowed(after, before=None, place="prod/shop", **settings):
    edits = EditSettings(open=[place], **settings).select_cluster("prod")
    try:
        reject_new_privileges(TARGET, before or build_pod(), after, edits)
    except PolicyDenied:
        return False
    return True


@pytest.mark.parametrize(
    ("pod", "setting"),
    [
        (build_pod(serviceAccountName="admin"), "service_accounts"),
        (build_pod({"envFrom": [{"secretRef": {"name": "admin"}}]}), "secrets"),
    ],
)
def test_an_open_namespace_allows_an_account_or_a_secret_unless_a_filled_list_lacks_it(pod, setting):
    assert is_allowed(pod)
    assert not is_allowed(pod, place="prod/blog")
    assert not is_allowed(pod, **{setting: ["shop/other", "blog/*", "blog/admin"]})
    assert is_allowed(pod, **{setting: ["shop/admin"]})
    assert is_allowed(pod, **{setting: ["shop/*"]})


def test_an_allowed_right_hides_no_other():
    assert not is_allowed(build_pod(serviceAccountName="admin", hostPID=True))
    assert not is_allowed(
        build_pod({"envFrom": [{"secretRef": {"name": "a"}}]}, serviceAccountName="a"), secrets=["a/b"]
    )
    assert not is_allowed(
        build_pod({"envFrom": [{"secretRef": {"name": "a"}}]}, serviceAccountName="a"),
        service_accounts=["a/b"],
    )
    assert not is_allowed(build_pod(serviceAccountName="interlock-task-sql"))


def test_a_lifted_restriction_is_open_and_access_to_the_node_is_not():
    assert is_allowed(build_pod(), build_pod(securityContext={"runAsNonRoot": True}))
    assert not is_allowed(build_pod(hostPID=True))
    assert is_allowed(build_pod(hostPID=True), host_access=["shop/web"])


@pytest.mark.parametrize(
    "after", [build_pod({"image": "b"}, hostPID=True), build_pod(hostPID=True, nodeName="b")]
)
def test_a_pod_with_access_to_its_node_is_changed_only_if_it_is_listed(after):
    before = build_pod(hostPID=True)
    assert list_closed_node_access(TARGET, before, after, EditSettings())
    assert list_closed_node_access(TARGET, before, after, EditSettings(host_access=["shop/web"])) == []
    assert list_closed_node_access(TARGET, after, after | {"metadata": {"labels": {}}}, EditSettings()) == []

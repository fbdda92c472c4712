"""The last checks before a write to an open namespace, a debug container or a command is sent."""

import pytest

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.edit_settings import OPEN_GRANT, EditSettings
from interlock.approvals.gate.command_permits import (
    require_permitted_command,
    require_permitted_debug_container,
)
from interlock.approvals.gate.permits import (
    RERUN_ANNOTATION,
    Permit,
    is_named_by_stamp,
    require_permitted_cluster_request,
    require_permitted_edit,
    require_stamped_cronjob_job,
    require_write_permit,
)
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION

EDITS = EditSettings(open=["prod/shop"], debug_images=["tools:1"]).select_cluster("prod")
STAMP = "0123456789abcdef" * 4
RESTRICTIONS = {
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "seccompProfile": {"type": "RuntimeDefault"},
}
CONTAINER = {
    "name": "debug",
    "image": "tools:1",
    "command": ["sleep", "60"],
    "targetContainerName": "app",
    "securityContext": {**RESTRICTIONS, "runAsUser": 7, "runAsGroup": 7, "runAsNonRoot": True},
}


def test_a_command_and_a_debug_container_go_only_to_an_open_namespace():
    require_permitted_command("shop", EDITS)
    require_permitted_debug_container("shop", CONTAINER, EDITS)
    with pytest.raises(NotSent, match="bank is not open"):
        require_permitted_command("bank", EDITS)
    with pytest.raises(NotSent, match="bank is not open"):
        require_permitted_debug_container("bank", CONTAINER, EDITS)


@pytest.mark.parametrize(
    "fields",
    [{"image": "other:1"}, {"volumeMounts": []}, {"securityContext": {**RESTRICTIONS, "privileged": True}}],
)
def test_a_debug_container_has_a_listed_image_and_no_further_field(fields):
    with pytest.raises(NotSent, match="unprivileged"):
        require_permitted_debug_container("shop", CONTAINER | fields, EDITS)


def test_a_named_action_has_a_permit_for_its_own_write():
    assert require_write_permit("evict", "pods") == Permit("evict", "pods")


@pytest.mark.parametrize(
    ("name", "stamp", "is_named"),
    [
        ("web-0123456789", STAMP, True),
        ("web0123456789", STAMP, False),
        ("web", STAMP, False),
        ("web-", "", False),
    ],
)
def test_an_object_of_a_named_action_ends_with_the_start_of_its_stamp(name, stamp, is_named):
    assert (
        is_named_by_stamp({"metadata": {"name": name, "annotations": {PROPOSAL_ANNOTATION: stamp}}})
        is is_named
    )


def test_a_rerun_needs_its_stamp_and_an_open_namespace():
    def require_rerun(namespace, stamp):
        annotations = {RERUN_ANNOTATION: "backup", PROPOSAL_ANNOTATION: stamp}
        job = {"kind": "Job", "metadata": {"namespace": namespace, "annotations": annotations}}
        require_stamped_cronjob_job(job, EDITS)

    require_rerun("shop", STAMP)
    for arguments in (("bank", STAMP), ("shop", "")):
        with pytest.raises(NotSent, match="a rerun needs"):
            require_rerun(*arguments)


def test_an_edit_needs_a_grant():
    body = [{"op": "add", "path": "/data/mode", "value": "new"}]
    require_permitted_edit("configmaps", body, OPEN_GRANT)
    with pytest.raises(NotSent):
        require_permitted_edit("configmaps", body, None)


@pytest.mark.parametrize(
    ("permit", "path", "other_path"),
    [
        (Permit("patch", "nodes"), "/api/v1/nodes/a", "/api/v1/namespaces/shop/nodes/a"),
        (Permit("patch", "namespaces"), "/api/v1/namespaces/a", "/api/v1/namespaces/a/finalize"),
        (Permit("patch", "pods"), "/api/v1/namespaces/a/pods/b", "/api/v1/namespaces/a/pods/b/status"),
        (
            Permit("patch", "pods", subresource="ephemeralcontainers"),
            "/api/v1/namespaces/a/pods/b/ephemeralcontainers",
            "/api/v1/namespaces/a/pods/b",
        ),
    ],
)
def test_a_permit_covers_one_path_and_no_other_subresource(permit, path, other_path):
    require_permitted_cluster_request("PATCH", path, {}, dry_run=False, permits=(permit,))
    with pytest.raises(NotSent):
        require_permitted_cluster_request("PATCH", other_path, {}, dry_run=False, permits=(permit,))

"""An approval of the demo never runs outside the demo."""

import shutil

import pytest

from interlock.agent.runtime import open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import SystemClock
from interlock.core.errors import InterlockError
from interlock.surfaces.demo.roles import APPROVER, build_role_principal
from interlock.surfaces.demo.runtime import open_demo_runtime

pytestmark = pytest.mark.system
ROLLBACK = {
    "cluster": "demo",
    "kind": "Deployment",
    "namespace": "wisteria",
    "name": "acquirer",
    "revision": 1,
}


def test_an_installation_with_the_demos_database_key_and_settings_refuses_its_approval(tmp_path):
    environment = {
        "INTERLOCK_STATE_DIR": str(tmp_path / "state"),
        "INTERLOCK_CACHE_DIR": str(tmp_path / "cache"),
    }
    with open_demo_runtime(environment=environment) as demo:
        change = demo.approvals.change_client.request_change(
            demo.principal, "rollout-undo", ROLLBACK, reason="try"
        )
        approver = Approver(
            demo.people.resolve_principal(build_role_principal(APPROVER)), SystemClock().now(), "", "cli"
        )
        assert (
            demo.approvals.workflow.submit_decision(approver, change.id, change.digest, "approve", "ok").state
            == "APPROVED"
        )
        shutil.copytree(demo.state_dir, tmp_path / "copy")

        # The worst case: the cluster has the same name and the same objects, and takes writes.
        with open_runtime(
            demo.settings,
            principal=demo.principal,
            state_dir=tmp_path / "copy",
            cache_dir=tmp_path / "cache",
            environment={},
        ) as installation:
            try:
                outcome = installation.approvals.execute_approved_change(change.id).note
            except InterlockError as error:
                outcome = error.message
        assert "sign" in outcome or "seal" in outcome
        assert demo.demo.state_file.read().objects == {}

        assert demo.approvals.execute_approved_change(change.id).state == "SUCCEEDED"

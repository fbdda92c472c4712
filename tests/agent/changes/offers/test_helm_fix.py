"""A model offers a Helm rollback, and the follow-up watches the release's workloads."""

from __future__ import annotations

import json
import shutil

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.changes.follow_up.follower import ChangeFollower
from interlock.agent.changes.offers.requests import request_offered_change
from interlock.core.clock import SystemClock
from tests.approvals.tasks.gate import IMAGE, build_step
from tests.support.demo_runtime import DEMO, ask, opened, settings_in

pytestmark = pytest.mark.system


def test_an_offered_rollback_is_bound_and_follows_the_workloads_of_its_release(tmp_path, cache):
    replay = shutil.copytree(DEMO, tmp_path / "demo")
    deployments_file = replay / "cluster/ml-platform/deployments.apps.json"
    deployments = json.loads(deployments_file.read_text())
    for deployment in deployments["items"]:
        metadata = deployment["metadata"]
        metadata.setdefault("labels", {})["app.kubernetes.io/managed-by"] = "Helm"
        metadata["annotations"]["meta.helm.sh/release-name"] = metadata["name"]
        metadata["annotations"]["meta.helm.sh/release-namespace"] = "ml-platform"
    deployments_file.write_text(json.dumps(deployments))
    settings = settings_in(tmp_path)
    tasks = {"rollback": {"uses": "helm-rollback", "namespace": "ml-platform"}}
    settings["approvals"] |= {"task_image": IMAGE, "tasks": tasks}
    step = build_step("run-task", "ml-platform", task="rollback", parameters={"release": "feature-store"})
    calls = [("offer_fix", {"steps": [step], "reason": "a bad upgrade"})]

    def reply(messages, tools):
        return Says(calls=(calls.pop(),)) if tools and calls else Says("Press the button.")

    with opened(tmp_path, cache, settings, replay, lambda: ScriptedModel(script=reply)) as runtime:
        turn = ask(runtime, "how do I repair feature-store?")
        assert turn.answer_json["offers"][0]["args"]["seen_at"]
        change, _ = request_offered_change(runtime, runtime.principal, turn.reference, 0)
        follower = ChangeFollower(runtime, runtime.approvals.change_client, SystemClock())
        assert follower.diagnose_target_symptom(change).subjects == ("Deployment ml-platform/feature-store",)

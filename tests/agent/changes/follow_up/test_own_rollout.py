"""A change that begins while its target is diagnosed must not take its own starting pods for the symptom."""

from __future__ import annotations

from contextlib import ExitStack
from threading import Lock

import pytest

from interlock.approvals.record.follow_ups import FollowUpStore
from interlock.core.identity import Principal
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from tests.fakes.changing import ANA, bundle, sections
from tests.fakes.faulty_network import forward_request
from tests.fakes.http_service import served
from tests.support.demo_runtime import opened
from tests.support.fix_threads import WEB, Thread, build_cluster
from tests.support.follow_ups import FollowUpClock
from tests.support.measured_fixes import Shop
from tests.support.verdict_courses import EXECUTION

pytestmark = pytest.mark.system


def build_unready_cluster():
    cluster = build_cluster()
    for pod in cluster.objects["shop", "pods"]:
        pod["status"]["containerStatuses"][0]["ready"] = False
        for condition in pod["status"]["conditions"]:
            condition["status"] = "False"
    return cluster


@pytest.mark.parametrize("begins_during_diagnosis", [False, True])
def test_unready_pods_are_the_symptom_only_if_the_change_had_not_begun(
    tmp_path, cache, begins_during_diagnosis
):
    ids_to_execute = []
    lock = Lock()

    def answer_request(request):
        with lock:
            if ids_to_execute and "pods" in request.path:
                thread.move(ids_to_execute.pop(), *EXECUTION)
        return forward_request(server.url, request)

    with ExitStack() as stack:
        replay = Replay.load(build_unready_cluster().write(tmp_path / "cluster"))
        server = stack.enter_context(create_replay_server(replay))
        settings = sections(stack.enter_context(served(answer_request)), bundle(tmp_path), split=True)
        runtime = stack.enter_context(opened(tmp_path, cache, settings, replay=None))
        thread = Thread(runtime, Shop(), FollowUpClock(runtime))
        args = {"cluster": "toy", "namespace": "shop", **WEB}
        change = runtime.approvals.change_client.request_change(
            Principal(ANA), "rollout-restart", args, reason="fix"
        )
        if begins_during_diagnosis:
            ids_to_execute.append(change.id)
        thread.clock.passes(0.1, change.id)
        _, symptom = FollowUpStore(runtime.store, runtime.clock).get(change.id)

    assert not ids_to_execute
    assert symptom.subjects == (() if begins_during_diagnosis else ("Deployment shop/web",))

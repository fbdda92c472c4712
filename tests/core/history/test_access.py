"""A user learns nothing from the history or the cache of a namespace that they may not read."""

import json
import random

import pytest

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from tests.core.history.recording import (
    ANA,
    build_log,
    open_product,
    put_config_map,
    put_event,
    record,
    write_policy,
)
from tests.fakes.watched_kube import WatchedKube

BO = Principal("oidc:bo")
NAMESPACES = ("alpha", "beta", "gamma", "delta")


def make_history(api, recording, rng, namespaces):
    """Leave in each namespace an old value, a deleted event and a dead pod's line that carry its marker."""
    for namespace in namespaces:
        marker = f"zq{namespace}"
        for number in range(rng.randint(1, 3)):
            put_config_map(api, {"MODE": f"{marker}{number}"}, namespace=namespace)
        put_config_map(api, {"MODE": "now"}, namespace=namespace)
        put_event(api, "gone", marker, namespace=namespace)
        api.delete("Event", namespace, "gone")
        recording.recorder.add_log(build_log(marker, namespace=namespace))
    recording.step()


def list_calls():
    calls = [("recent_changes", {}), ("kubernetes_events", {"limit": 2}), ("log_search", {"workload": "api"})]
    for namespace in NAMESPACES:
        calls += [
            ("object_history", {"kind": "configmap", "name": "settings", "namespace": namespace}),
            ("pod_logs", {"pod": "api-7d9f-old", "namespace": namespace}),
            ("kubernetes_events", {"namespace": namespace}),
        ]
    return calls


def read_everything(runtime, principal):
    runner, texts = runtime.calls(principal, ""), []
    for call in list_calls():
        try:
            evidence = runner.call_tool(*call)
            texts.append(json.dumps([evidence.data, evidence.limits]))
        except InterlockError as error:
            texts.append(f"{error.message} {error.hint}")
    return texts


def list_seen_namespaces(runtime, principal):
    text = "\n".join(read_everything(runtime, principal))
    return {namespace for namespace in NAMESPACES if f"zq{namespace}" in text}


@pytest.mark.system
@pytest.mark.parametrize(("seed", "restriction"), [(1, "policy"), (2, "policy"), (3, "cluster")])
def test_a_forbidden_namespace_changes_nothing_that_the_user_reads(tmp_path, seed, restriction):
    rng = random.Random(seed)
    forbidden = set(rng.sample(NAMESPACES, rng.randint(1, 3)))
    allowed = set(NAMESPACES) - forbidden
    with WatchedKube() as api:
        api.namespaces_by_user = {"ana": {*NAMESPACES, None, ""}, "bo": allowed}
        options = {"cluster": {"impersonate": True, "users": {ANA.id: "ana", BO.id: "bo"}}}
        if restriction == "policy":
            options = {"policy": write_policy(tmp_path / "policy", forbidden)}
        for namespace in NAMESPACES:
            api.put("Namespace", "", namespace)
        with open_product(api, tmp_path, **options) as runtime, record(api, runtime.store) as recording:
            make_history(api, recording, rng, sorted(allowed))
            before = read_everything(runtime, BO)
            make_history(api, recording, rng, sorted(forbidden))
            # The first call names the time of its window.
            assert read_everything(runtime, BO)[1:] == before[1:]
            assert list_seen_namespaces(runtime, BO) == allowed
            assert list_seen_namespaces(runtime, ANA) == set(NAMESPACES)
            lines = runtime.call_tool("log_search", {"workload": "api"})
            assert not can_all_see_call_results(runtime, [BO], lines.list_call_records())

"""The next step takes the cause away, and never the last pod that serves."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.diagnose.model import Finding, Statement
from interlock.tools.analysis.diagnose.triage.advice import build_finding_remedy
from tests.tools.analysis.diagnose.dump import Dump, ago, waiting
from tests.tools.analysis.diagnose.scenarios import APP, NS, H, two_nodes

OLD = "5c5c5c5c5"
NO_KEY = f"couldn't find key RATES_URL in ConfigMap {NS}/cart-config"
CHECKSUM = "checksum/config"


def rolled_out(d: Dump, old: Any, new: Any, *, ready: int = 0, wanted: int = 1) -> None:
    """Two revisions, the second of ten minutes ago; what is given goes into container or annotations."""
    d.deployment(APP, NS, wanted, ready, **new.get("container", {}))
    for hash_, revision, age, held in ((OLD, 3, 9000.0, old), (H, 4, 10.0, new)):
        made = d.replicaset(APP, NS, hash_, revision, wanted, age, held.get("container", {}))
        made["spec"]["template"]["metadata"]["annotations"] = held.get("annotations", {})


def step(told: Any) -> str:
    (brief,) = told.verdict["brief_facts"]
    return str(brief["next"])


def asked(diagnose: Any, d: Dump, tmp_path: Path) -> Any:
    return diagnose(d.write(tmp_path / "x"), namespace=NS, kind="deployment", name=APP)


def test_a_key_that_went_from_a_configmap_is_put_back_and_nothing_rolled_back(
    diagnose: Any, tmp_path: Path
) -> None:
    d = two_nodes().well(APP, NS, OLD, "old11")
    rolled_out(d, {"annotations": {CHECKSUM: "aa"}}, {"annotations": {CHECKSUM: "bb"}}, ready=1)
    d.pod(f"{APP}-{H}-aaaaa", NS, APP, H, age=10, phase="Pending",
          state=waiting("CreateContainerConfigError", NO_KEY))  # fmt: skip
    told = asked(diagnose, d, tmp_path)
    assert step(told) == "put key RATES_URL back in ConfigMap cart-config"


def test_a_secret_that_was_deleted_is_put_back(diagnose: Any, tmp_path: Path) -> None:
    d = two_nodes().well(APP, NS, H, "bbbbb")
    d.deployment(APP, NS, 2, 1)
    d.pod(f"{APP}-{H}-aaaaa", NS, APP, H, age=10, phase="Pending",
          state=waiting("CreateContainerConfigError", 'secret "cart-db" not found'))  # fmt: skip
    assert step(asked(diagnose, d, tmp_path)) == "put Secret cart-db back"


def test_a_reference_that_the_last_rollout_added_can_be_rolled_back(diagnose: Any, tmp_path: Path) -> None:
    key = {"configMapKeyRef": {"name": "cart-config", "key": "RATES_URL"}}
    new = {"container": {"env": [{"name": "RATES_URL", "valueFrom": key}]}}
    d = two_nodes()
    rolled_out(d, {}, new)
    d.pod(f"{APP}-{H}-aaaaa", NS, APP, H, age=10, phase="Pending",
          state=waiting("CreateContainerConfigError", NO_KEY))  # fmt: skip
    assert step(asked(diagnose, d, tmp_path)).startswith("roll back to revision 3 or create key RATES_URL")


def test_a_program_that_misses_a_setting_after_its_configuration_changed_gets_it_back(
    diagnose: Any, tmp_path: Path
) -> None:
    source = {"envFrom": [{"configMapRef": {"name": "cart-config"}}]}
    d = two_nodes()
    rolled_out(d, {"annotations": {CHECKSUM: "aa"}}, {"annotations": {CHECKSUM: "bb"}, "container": source})
    d.objects[NS, "replicasets"][0]["spec"]["template"]["spec"]["containers"][0] |= source
    ended = {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": ago(1)}}
    pod = f"{APP}-{H}-aaaaa"
    d.pod(pod, NS, APP, H, age=10, restarts=6, state=waiting("CrashLoopBackOff"), last=ended)
    d.log(NS, pod, (1, "KeyError: 'RATES_URL'"))
    told = asked(diagnose, d, tmp_path)
    assert step(told) == "put RATES_URL back in ConfigMap cart-config"
    assert "The main suspect is revision 4, which brought a new config." in told.data["brief"]


@pytest.mark.parametrize("strategy", ["Recreate", "RollingUpdate"])
def test_a_rollout_that_would_stop_the_only_pod_that_serves_is_not_advised_for_now(
    strategy: str, diagnose: Any, tmp_path: Path
) -> None:
    limits = {"resources": {"limits": {"memory": "128Mi"}}}
    d = two_nodes().well(APP, NS, H, "bbbbb", age=9, spec=limits)
    rolled_out(d, {"container": {"resources": {"limits": {"memory": "512Mi"}}}}, {"container": limits},
               ready=1, wanted=2)  # fmt: skip
    d.objects[NS, "deployments"][0]["spec"]["strategy"] = {"type": strategy}
    killed = {"terminated": {"exitCode": 137, "reason": "OOMKilled", "finishedAt": ago(1)}}
    d.pod(
        f"{APP}-{H}-aaaaa",
        NS,
        APP,
        H,
        age=9,
        restarts=6,
        state=waiting("CrashLoopBackOff"),
        last=killed,
        spec=limits,
    )
    said = step(asked(diagnose, d, tmp_path))
    if strategy == "Recreate":
        assert said.startswith("raise the memory limit at a time when it may stop")
    else:
        assert said == "roll back to revision 3 or raise the memory limit"


@pytest.mark.parametrize(("others", "said"), [(0, ""), (1, " or move pods away")])
def test_pods_are_not_moved_from_a_node_that_carries_the_only_one_that_serves(
    others: int, said: str, diagnose: Any, tmp_path: Path
) -> None:
    d = Dump().node("node-a", pressure="MemoryPressure", since=20).node("node-b")
    d.well(APP, NS, H, "aaaaa").well(APP, NS, H, *["bbbbb"][:others], node="node-b")
    d.deployment(APP, NS, 1 + others)
    told = diagnose(d.write(tmp_path / "x"), kind="node", name="node-a")
    assert step(told) == f"free memory on the node{said}"


def test_the_one_stuck_pod_of_a_workload_is_offered_for_eviction() -> None:
    workload = ObjectRef("Deployment", NS, APP)
    facts = {"only": "cart-1", "does": "waits for its volume"}
    finding = Finding(
        "volume_elsewhere", "infrastructure", workload, workload, Statement("It waits."), facts=facts
    )
    [remedy] = build_finding_remedy(finding)
    assert (remedy.action, remedy.arguments) == ("evict-pod", {"name": "cart-1", "namespace": NS})

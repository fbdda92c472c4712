"""A yes or no belongs to what was asked, and a change that is told has to do with the trouble."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from fakes.small_cluster import DAY, HOUR, SmallCluster, ago, crashing, from_secret, pod_name

Brief = Callable[..., str]
REFUSED = "ERROR redis berth-cache:6379 HSET: OOM command not allowed when used memory > 'maxmemory'"
NO_PLACE = "0/1 nodes are available: 1 Insufficient cpu."


@pytest.fixture
def harbour() -> SmallCluster:
    cluster = SmallCluster()
    cluster.node("node-a")
    return cluster.workload("tide-table", "harbour", 2)


def with_a_full_cache(cluster: SmallCluster, changed: float) -> SmallCluster:
    """berth-api cannot write for half an hour; an unrelated release came right before that."""
    policy, before = ({"args": ["--maxmemory-policy", value]} for value in ("noeviction", "allkeys-lru"))
    cluster.workload("berth-cache", "harbour", 1, age=changed, container=policy, before=before)
    cluster.workload("pilot-web", "harbour", 1, age=35, before={"image": "registry.test/pilot-web:0.9"})
    cluster.workload("berth-api", "harbour", 1)
    served = [(minutes, "INFO berth booked") for minutes in range(80, 30, -5)]
    return cluster.log("harbour", pod_name("berth-api"), *served, *((m, REFUSED) for m in range(30, 0, -2)))


def test_the_change_of_a_peer_that_the_error_names_goes_before_a_coincidence(
    harbour: SmallCluster, brief: Brief
) -> None:
    said = brief(with_a_full_cache(harbour, 2 * HOUR), "why does berth-api fail?")
    assert "berth-cache (--maxmemory-policy allkeys-lru -> noeviction)" in said and "pilot-web" not in said
    assert "Next: take back the change of berth-cache or " in said


def test_a_peer_that_was_changed_days_ago_is_not_blamed(harbour: SmallCluster, brief: Brief) -> None:
    assert "noeviction" not in brief(with_a_full_cache(harbour, 2 * DAY), "why does berth-api fail?")


def test_errors_are_pasted(harbour: SmallCluster, brief: Brief) -> None:
    assert "OOM command not allowed" in brief(
        with_a_full_cache(harbour, DAY), "paste me the berth-api errors"
    )


def test_what_people_have_to_do_gets_no_yes_from_a_failure(harbour: SmallCluster, brief: Brief) -> None:
    said = brief(
        with_a_full_cache(harbour, DAY), "why does berth-api fail?", "do they have to book the berth again"
    )
    assert not said.startswith(("Yes", "No"))


def test_a_lost_node_is_not_blamed_for_a_trouble_elsewhere(harbour: SmallCluster, brief: Brief) -> None:
    harbour.node("node-b", "Unknown", "NodeStatusUnknown", "Kubelet stopped posting node status.", since=20)
    harbour.workload("crane-plan", "harbour", 2, **crashing())
    said = brief(harbour, "why does crane-plan fail?", "is that cause of the dead node?")
    assert said.startswith("Nothing shows that node-b did") and "killed for memory" in said


def test_who_saw_pending_pods_is_told_why_they_wait(harbour: SmallCluster, brief: Brief) -> None:
    unplaced = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": NO_PLACE}
    waits = {"ready": False, "phase": "Pending", "conditions": [unplaced | {"lastTransitionTime": ago(30)}]}
    harbour.workload("dredger", "harbour", 1, node="", **waits)
    said = brief(harbour, "are we out of capacity? seeing pending pods")
    assert "dredger" in said and "no node has enough cpu" in said


def test_measured_memory_is_a_verified_claim(harbour: SmallCluster, brief: Brief) -> None:
    used = {"containers": [{"name": "tide-table", "usage": {"memory": "300Mi"}}]}
    for number in range(2):
        harbour.add("PodMetrics", "pods.metrics.k8s.io", pod_name("tide-table", number), "harbour", used)
    assert "uses 300 MiB" in brief(harbour, "how much memory does tide-table use?")


def test_a_job_that_is_late_is_a_verified_claim(harbour: SmallCluster, brief: Brief) -> None:
    harbour.cron_job("ferry-import", "harbour", "0 * * * *", ran=DAY, succeeded=DAY - 10)
    assert "ferry-import" in brief(harbour, "what is wrong with ferry-import?")


def test_a_crash_after_an_edit_shows_the_last_line_of_the_log(harbour: SmallCluster, brief: Brief) -> None:
    harbour.secret("relay", "harbour", edit_age=51)
    harbour.workload("pager", "harbour", 1, container=from_secret("relay"), **crashing("Error"))
    harbour.log("harbour", pod_name("pager"), (3, "FATAL the relay sent us away"))
    said = brief(harbour, "why does pager crash?")
    assert 0 < said.index("the relay sent us away") < said.index("Secret relay")


def test_a_mail_server_that_refuses_the_login(harbour: SmallCluster, brief: Brief) -> None:
    harbour.workload("pager", "harbour", 1, **crashing("Error"))
    harbour.log(
        "harbour",
        pod_name("pager"),
        (3, 'FATAL login failed: "535 5.7.8 Authentication credentials invalid"'),
    )
    assert "has a credential that" in brief(harbour, "why does pager crash?")


def test_the_variable_of_a_service_link_is_named(harbour: SmallCluster, brief: Brief) -> None:
    harbour.service("tug-mail", "harbour", {"app": "tug-mail"}, ip="10.96.4.15")
    harbour.workload("tug-mail", "harbour", 1, **crashing("Error"))
    refused = "ValueError: invalid literal for int() with base 10: 'tcp://10.96.4.15:80'"
    harbour.log("harbour", pod_name("tug-mail"), (3, refused))
    assert "expects a number in TUG_MAIL_PORT" in brief(harbour, "why does tug-mail crash?")


@pytest.mark.parametrize(("ready", "answer"), [("True", "No: "), ("Unknown", "Yes: ")])
@pytest.mark.parametrize("question", ["did we lose a node?", "any nodes down?"])
def test_whether_a_node_is_lost(
    question: str, ready: str, answer: str, harbour: SmallCluster, brief: Brief
) -> None:
    harbour.node("node-b", ready)
    assert brief(harbour, question).startswith(answer)


def test_what_a_config_map_holds(harbour: SmallCluster, brief: Brief) -> None:
    harbour.settings("quay", "harbour", {"BERTHS": "12", "NIGHT_SHIFT": "off"})
    said = brief(harbour, "whats in the quay configmap")
    assert "BERTHS=12" in said and "NIGHT_SHIFT=off" in said


def test_a_guessed_bug_is_denied_where_the_cause_is_another(harbour: SmallCluster, brief: Brief) -> None:
    harbour.workload("crane-plan", "harbour", 2, **crashing())
    assert brief(harbour, "crane-plan keeps dying. Is it a bug in the new crane-plan?").startswith("No: ")


def test_the_crash_of_a_pod_without_an_owner_shows_its_last_line(harbour: SmallCluster, brief: Brief) -> None:
    harbour.pod("sonar-probe", "harbour", "sonar-probe", "", restarts=5, **crashing("Error"))
    del harbour.objects["harbour", "pods"][-1]["metadata"]["ownerReferences"]
    harbour.log("harbour", "sonar-probe", (3, "FATAL the transducer is silent"))
    assert "Its log says: “the transducer is silent”" in brief(harbour, "what is broken?")


def test_lunch_is_none_of_ours_and_no_reason_to_refuse(harbour: SmallCluster, brief: Brief) -> None:
    assert brief(harbour, "any good lunch ideas for the team").startswith("That is nothing I can look up")
    assert (
        "nothing is wrong" in brief(harbour, "does anything need my attention before I go to lunch").lower()
    )

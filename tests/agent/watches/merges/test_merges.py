"""The verdict on a merge depends on its own workloads, and good news needs proof."""

import json
from datetime import UTC, datetime, timedelta

import pytest

from interlock.agent.intake.watches import FollowedMerge, Subscriber, Watch
from interlock.agent.watches.merges.commits import find_pull_request
from interlock.agent.watches.merges.status import ReadMergeStatus
from interlock.agent.watches.merges.verdict import check_merge
from interlock.core.errors import BadInput
from tests.fakes.memory_kube import ANA, open_runtime_with, shift_times_to_now
from tests.fakes.small_cluster import ago
from tests.support.merges import DEPLOYERS, LINK, REPOSITORY, open_merge_world

pytestmark = pytest.mark.system


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with open_merge_world(tmp_path_factory.mktemp("merges")) as merge_world:
        yield merge_world


@pytest.fixture
def runtime(world, tmp_path):
    with open_runtime_with(tmp_path, world.build_settings()) as opened_runtime:
        yield opened_runtime


def follow_merge(runtime, minutes=25 * 60):
    """Check the merge now and once more later, and return the last check."""
    now = datetime.now(UTC)
    merge = FollowedMerge(repository=REPOSITORY, number=7)
    for at in (now, now + timedelta(minutes=minutes)):
        watch = Watch(
            id="w", owner=ANA.id, subscriber=Subscriber(user="U", channel="C"), created=now, merge=merge
        )
        tool_runner = runtime.calls(ANA, "", more={"watch": ReadMergeStatus()})
        check = check_merge(tool_runner, watch, timedelta(minutes=10), at)
        merge = check.merge
    return check


@pytest.mark.matrix
@pytest.mark.parametrize("deployer", DEPLOYERS)
@pytest.mark.parametrize(("fault", "verdict"), [("", "unchanged"), ("crash", "worse")])
def test_neither_the_deployer_nor_an_unrelated_failure_changes_the_verdict(
    world, runtime, deployer, fault, verdict
):
    world.arrange(deployer, fault, has_bystander=True)
    check = follow_merge(runtime)
    assert check.verdict == verdict, check
    assert not any(harm.other_cause for harm in check.harms)
    assert "mail" not in str(check.details)


@pytest.mark.parametrize("deployer", DEPLOYERS)
def test_a_merge_that_is_not_deployed_gets_neither_praise_nor_blame(world, runtime, deployer):
    world.arrange(deployer, "crash", is_deployed=False)
    assert follow_merge(runtime).verdict in ("not_deployed", "unproven")


@pytest.mark.parametrize("path", ["/pulls/", ".diff", "/applications", "/deployments", "/pods", "/log"])
def test_a_failing_source_gives_no_good_news(world, runtime, path):
    world.arrange(fault="errors")
    world.failing_path = path
    assert follow_merge(runtime).verdict in ("unproven", "worse")


@pytest.mark.parametrize(
    ("situation", "verdict", "text"),
    [
        ({"fault": "errors"}, "worse", "status=500"),
        ({"fault": "errors", "onset": 60}, "unproven", "no rise since the merge"),
        ({"fault": "errors", "onset": 9}, "unproven", "began before the merge"),
        ({"later_sync": 4.4}, "unproven", "on top of it, for the same workloads: pull request 8"),
        ({"fault": "errors", "later_sync": 4.4}, "worse", "Also changed around that time: pull request 8"),
        ({"fault": "errors", "later_sync": 1}, "worse", "Also changed around that time: pull request 8"),
    ],
)
def test_only_harm_that_began_with_the_merge_counts(world, runtime, situation, verdict, text):
    world.arrange(**situation)
    check = follow_merge(runtime)
    assert check.verdict == verdict, check
    assert text in str(check.list_report_lines())
    assert all(bool(harm.other_cause) is (situation.get("later_sync") == 4.4) for harm in check.harms)


@pytest.mark.parametrize(("fault", "minutes"), [("", 9), ("crash", 0.5)])
def test_a_state_must_last_before_it_is_reported(world, runtime, fault, minutes):
    world.arrange(fault=fault)
    assert follow_merge(runtime, minutes).verdict is None


def test_a_link_must_be_that_of_a_connected_pull_request(world, runtime):
    world.arrange()
    platforms = runtime.platforms.seen_by(runtime.policy, ANA)
    for reference in ("7", "#7", LINK, f"{LINK}/files"):
        assert find_pull_request(platforms, reference, "")[2].number == 7
    for reference in ("", "0", LINK.replace("git.", "other."), LINK.replace("team", "other")):
        with pytest.raises(BadInput):
            find_pull_request(platforms, reference, "")


def read_objects(world, plural):
    return world._objects[plural]


@pytest.mark.parametrize(
    "status",
    [
        {"operationState": {"phase": "Failed"}},
        {"operationState": {"phase": "Running"}},
        {"operationState": {"phase": "Succeeded"}, "sync": {"status": "OutOfSync"}},
    ],
)
def test_the_news_is_no_better_than_that_of_the_deployer(world, runtime, status):
    world.arrange()
    read_objects(world, "applications")[0]["status"] |= status
    assert follow_merge(runtime).verdict == "unproven"


def test_a_failed_upgrade_is_a_harm(world, runtime):
    world.arrange("helm")
    read_objects(world, "helmreleases")[0]["status"]["conditions"][0]["status"] = "False"
    assert follow_merge(runtime).verdict == "unproven"
    read_objects(world, "helmreleases")[0]["status"]["history"][0]["status"] = "failed"
    assert [harm.ref.kind for harm in follow_merge(runtime).harms] == ["HelmRelease"]


def test_a_workload_that_was_unavailable_before_blames_no_merge(world, runtime):
    world.arrange(fault="crash")
    condition = {"type": "Available", "status": "False", "lastTransitionTime": ago(30)}
    read_objects(world, "deployments")[0]["status"]["conditions"] = [condition]
    assert follow_merge(runtime).verdict == "unproven"


@pytest.mark.parametrize("deployer", ["argo", "helm"])
def test_a_later_edit_that_the_diagnosis_names_is_listed_and_prevents_the_revert(world, runtime, deployer):
    world.arrange(deployer, fault="crash", onset=1.5)
    [deployment] = read_objects(world, "deployments")
    [pod] = read_objects(world, "pods")
    edited_set = read_objects(world, "replicasets")[0]
    template_hash = edited_set["metadata"]["name"].rpartition("-")[2]
    merged_set = json.loads(json.dumps(edited_set).replace(template_hash, "6b7c8d9f44"))
    merged_set["spec"]["replicas"] = 0
    merged_set["status"] = {"replicas": 0}
    merged_set["metadata"]["uid"] = "uid-merged"
    read_objects(world, "replicasets").append(merged_set)
    for owner in (deployment, edited_set):
        owner["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = "3"
    for holder in (deployment["spec"]["template"], edited_set["spec"]["template"], pod):
        holder["spec"]["containers"][0]["resources"] = {"limits": {"memory": "16Mi"}}
    edited_set["metadata"]["creationTimestamp"] = shift_times_to_now(ago(2))
    pod["metadata"]["creationTimestamp"] = pod["status"]["startTime"] = shift_times_to_now(ago(2))
    pod["status"]["containerStatuses"][0]["lastState"]["terminated"].update(
        startedAt=shift_times_to_now(ago(1.1)), finishedAt=shift_times_to_now(ago(1))
    )
    check = follow_merge(runtime)
    assert check.verdict == "worse", check.details
    assert check.other_changes.startswith("Also changed around that time: Deployment shop/api at ")
    assert all("the diagnosis names the rollout" in harm.other_cause for harm in check.harms)


def test_timing_alone_blames_no_merge(world, runtime):
    world.arrange(has_bystander=True)
    path = "apps/shop/OWNERS"
    diff = f"diff --git a/{path} b/{path}\n--- a/{path}\n+++ b/{path}\n@@ -1,1 +1,1 @@\n-ops\n+shop\n"
    world.history[1] = world.history[1] | {"diff": diff}
    [harm] = follow_merge(runtime).harms
    assert "only its timing" in harm.other_cause

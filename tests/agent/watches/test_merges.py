"""The verdict on a merge depends on its own workloads, and good news needs proof."""

from datetime import UTC, datetime, timedelta

import pytest

from interlock.agent.question.watches import FollowedMerge, Subscriber, Watch
from interlock.agent.watches.merges.commits import find_pull_request
from interlock.agent.watches.merges.status import ReadMergeStatus
from interlock.agent.watches.merges.verdict import check_merge
from interlock.core.errors import BadInput
from tests.fakes.memory_kube import ANA, open_runtime_with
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


@pytest.mark.matrix(keep=3)
@pytest.mark.parametrize("deployer", DEPLOYERS)
@pytest.mark.parametrize(("fault", "verdict"), [("", "unchanged"), ("crash", "worse")])
def test_neither_the_deployer_nor_an_unrelated_failure_changes_the_verdict(
    world, runtime, deployer, fault, verdict
):
    world.arrange(deployer, fault, has_bystander=True)
    check = follow_merge(runtime)
    assert check.verdict == verdict, check
    assert "mail" not in str(check.details)


@pytest.mark.matrix(keep=1)
@pytest.mark.parametrize("deployer", DEPLOYERS)
def test_a_merge_that_is_not_deployed_gets_neither_praise_nor_blame(world, runtime, deployer):
    world.arrange(deployer, "crash", is_deployed=False)
    assert follow_merge(runtime).verdict in ("not_deployed", "unproven")


@pytest.mark.matrix(keep=1)
@pytest.mark.parametrize("path", ["/pulls/", ".diff", "/applications", "/deployments", "/pods", "/log"])
def test_a_failing_source_gives_no_good_news(world, runtime, path):
    world.arrange(fault="errors")
    world.failing_path = path
    assert follow_merge(runtime).verdict in ("unproven", "worse")


@pytest.mark.matrix(keep=1)
@pytest.mark.parametrize(
    ("situation", "verdict", "text"),
    [
        ({"fault": "errors"}, "worse", "status=500"),
        ({"fault": "errors", "onset": 60}, "unproven", "no rise since the merge"),
        ({"fault": "errors", "onset": 9}, "unproven", "began before the merge"),
        ({"later_sync": 4.4}, "unproven", "on top of it, for the same workloads: pull request 8"),
        ({"fault": "errors", "later_sync": 4.4}, "unproven", "began after a later merge"),
        ({"fault": "errors", "later_sync": 1}, "worse", "Check pull request 8 too"),
    ],
)
def test_only_harm_that_began_with_the_merge_counts(world, runtime, situation, verdict, text):
    world.arrange(**situation)
    check = follow_merge(runtime)
    assert check.verdict == verdict, check
    assert text in str(check.details)


@pytest.mark.matrix(keep=1)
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

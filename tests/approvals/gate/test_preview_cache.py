"""The checks of one proposal ask each question once, and never share the answer to another question."""

from dataclasses import replace

import pytest

from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import Conflict
from interlock.approvals.gate.connector import ClusterConnection
from interlock.approvals.gate.preview_cache import cache_connection
from interlock.core.clock import SystemClock
from interlock.core.errors import Forbidden, NotFound, NotServed, PolicyDenied, Unreachable
from tests.support.gate.board import Board, DryRuns
from tests.support.gate.world import FakeAccessReviewer, FixedSurroundings

KIND = "deployments.apps"


@pytest.fixture
def board():
    board = Board()
    board.workload()
    return board


@pytest.fixture
def connection(board):
    context = ActionContext(SystemClock(), FixedSurroundings(), board)
    return ClusterConnection(context, FakeAccessReviewer(refused={"eve"}), DryRuns(board))


def patch_web(connection, version):
    return connection.previewer.patch(KIND, "shop", "web", {}, "merge", version)


def test_reads_and_dry_runs_are_made_once_for_the_same_arguments(board, connection):
    points = []
    board.reached = points.append
    cached_connection = cache_connection(connection)
    cluster = cached_connection.context.cluster
    for _ in range(2):
        version = cluster.get(KIND, "web", "shop").get_text("metadata", "resourceVersion")
        assert cluster.list_objects(KIND, "shop").objects == cluster.list_metadata(KIND, "shop").objects
        assert not cluster.list_objects(KIND, "shop", label_selector="a=b").objects
        assert patch_web(cached_connection, version)["kind"] == "Deployment"
    assert points == ["read"] * 4 + ["dry run"]
    assert cluster.name == "prod"


@pytest.mark.parametrize(
    ("error_class", "count"), [(NotFound, 1), (NotServed, 1), (Forbidden, 1), (Unreachable, 2)]
)
def test_a_refusal_is_repeated_and_a_passing_error_is_not(board, connection, error_class, count):
    points = []

    def fail_read(point):
        points.append(point)
        raise error_class("no")

    board.reached = fail_read
    cluster = cache_connection(connection).context.cluster
    for _ in range(2):
        with pytest.raises(error_class):
            cluster.get(KIND, "web", "shop")
    assert len(points) == count


def test_after_a_conflict_the_object_is_read_anew(board, connection):
    cached_connection = cache_connection(connection)
    old_object = cached_connection.context.cluster.get(KIND, "web", "shop")
    board.edit(KIND, "shop", "web", {"spec": {"replicas": 9}})
    with pytest.raises(Conflict):
        patch_web(cached_connection, old_object.get_text("metadata", "resourceVersion"))
    assert cached_connection.context.cluster.get(KIND, "web", "shop").get_int("spec", "replicas") == 9


def test_relations_share_the_reads_and_a_recording_still_has_no_previewer(connection):
    assert cache_connection(connection).context.relations is connection.context.relations
    cached_connection = cache_connection(
        replace(connection, previewer=None, build_relations=lambda reader: [reader])
    )
    assert cached_connection.context.relations == [cached_connection.context.cluster]
    assert cached_connection.previewer is None


def test_only_a_granted_right_of_the_same_person_and_groups_is_not_reviewed_again(connection):
    reviewer = cache_connection(connection).access_reviewer
    reviewer.require_access("ana", ["sre"], ["get"])
    reviewer.require_access("ana", ["sre"], ["get", "patch"])
    reviewer.require_access("ana", [], ["get"])
    for _ in range(2):
        with pytest.raises(PolicyDenied):
            reviewer.require_access("eve", ["sre"], ["get"])
    assert [rights for _, rights in connection.access_reviewer.asked] == [
        ("get",),
        ("patch",),
        *[("get",)] * 3,
    ]

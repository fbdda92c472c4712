"""How many pods a change ends, and what that means for their volumes."""

import pytest

from tests.core.assessment.objects import (
    TARGET,
    VOLUME_LOSS,
    build_autoscaler,
    build_database,
    build_object,
    list_harms,
    list_notes,
    patch_object,
)


def build_scaled_object(minimum, maximum, paused_count=None):
    limits = {"minReplicaCount": minimum, "maxReplicaCount": maximum}
    annotations = {"autoscaling.keda.sh/paused-replicas": paused_count} if paused_count else {}
    return build_object("ScaledObject", "db", {"annotations": annotations}, spec=TARGET | limits)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (build_autoscaler(3, 3), build_autoscaler(1, 1)),
        (None, build_autoscaler(1, 1)),
        (build_scaled_object(3, 3), build_scaled_object(1, 1)),
        (build_scaled_object(3, 3), build_scaled_object(3, 3, paused_count="1")),
    ],
)
def test_an_autoscaler_that_ends_pods_deletes_their_volumes_unless_they_are_retained(before, after):
    assert list_harms(before, after, [build_database("Delete")]) == [VOLUME_LOSS]
    assert list_notes(before, after, [build_database("Retain")]) == [
        "Ends 2 of the 3 pods of the StatefulSet db, and leaves 1."
    ]


def test_a_lower_minimum_puts_volumes_at_risk_and_a_higher_maximum_does_not():
    neighbours = [build_database("Delete")]
    assert list_harms(build_autoscaler(3, 5), build_autoscaler(1, 5), neighbours) == [
        "Lets the StatefulSet db shrink to 1 pod, which deletes the volumes of the pods that end."
    ]
    assert list_notes(build_autoscaler(3, 5), build_autoscaler(3, 9), neighbours) == []


def test_handing_the_count_to_an_autoscaler_deletes_no_volume():
    database = build_database("Delete")
    without_count = patch_object(database, spec={"replicas": None})
    assert list_notes(database, without_count, [build_autoscaler(3, 5)]) == []
    assert list_harms(database, without_count) == [VOLUME_LOSS]


def test_a_statefulset_that_is_not_seen_may_lose_volumes():
    notes = list_notes(build_autoscaler(3, 3), build_autoscaler(1, 1))
    assert "May delete volumes of the StatefulSet db: its retention policy was not read." in notes


@pytest.mark.parametrize(("before", "declared_count"), [(None, 30), (build_autoscaler(30, 30), None)])
def test_without_a_cluster_the_declared_pods_are_counted(before, declared_count):
    neighbours = [build_database("Retain", declared_count)]
    assert list_harms(before, build_autoscaler(8, 8), neighbours) == [
        "Ends 22 of the 30 pods of the StatefulSet db, and leaves 8."
    ]
    assert list_notes(before, build_autoscaler(8, 40), neighbours) == []

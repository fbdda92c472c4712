"""A new choice removes only the alternative that it replaces."""

import pytest

from interlock.approvals.clusters.edits.alternatives import remove_excluded_fields


def test_a_volume_loses_its_earlier_source():
    live = {"volumes": [{"name": "data", "emptyDir": {}}]}
    fields = remove_excluded_fields({"volumes": [{"name": "data", "configMap": {"name": "a"}}]}, live)
    assert fields == {"volumes": [{"name": "data", "configMap": {"name": "a"}, "emptyDir": None}]}


@pytest.mark.parametrize(
    ("fields", "live"),
    [
        ({"type": "NodePort"}, {"type": "ClusterIP", "clusterIP": "10.0.0.1"}),
        ({"type": "RollingUpdate"}, {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1}}),
        ({"type": "Blue", "green": {"size": 2}}, {"type": "Green", "green": {"size": 1}}),
        (
            {"volumes": [{"name": "a", "emptyDir": {"medium": "Memory"}}]},
            {"volumes": [{"name": "a", "emptyDir": {}}]},
        ),
    ],
)
def test_other_fields_stay(fields, live):
    assert remove_excluded_fields(fields, live) == fields

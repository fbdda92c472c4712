"""A bound can be rated although the block or the container that held it is gone."""

import pytest

from interlock.core.assessment.bounds import list_bound_changes, list_harms_of_bounds

LIMITED = {"resources": {"limits": {"memory": "1Gi"}}}


def build_deployment(**pod_spec):
    metadata = {"namespace": "shop", "name": "web"}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": metadata,
        "spec": {"template": {"spec": pod_spec}},
    }


def test_a_cut_is_found_beside_a_limit_that_went_with_its_block():
    before = build_deployment(containers=[{"name": "app", **LIMITED}, {"name": "proxy", **LIMITED}])
    proxy = {"name": "proxy", "resources": {"limits": {"memory": "8Mi"}}}
    after = build_deployment(containers=[{"name": "app", "resources": {}}, proxy])
    [harm] = list_harms_of_bounds(after, list_bound_changes(before, after))
    assert harm.key == "proxy memory"


@pytest.mark.parametrize("key", ["containers", "initContainers"])
def test_the_limit_of_a_removed_container_is_no_harm(key):
    after = build_deployment(containers=[{"name": "app"}])
    before = build_deployment(
        **{"containers": [{"name": "app"}], key: [{"name": "app"}, {"name": "old", **LIMITED}]}
    )
    assert list_harms_of_bounds(after, list_bound_changes(before, after)) == []
